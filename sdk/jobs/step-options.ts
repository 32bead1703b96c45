// Finds the options that a step does not know, and says what to write instead. A new step with such
// an option is refused. A stored one only warns, because its job would otherwise be stranded.

import { findClosestName } from '../../proto/index.ts'
import { callOnlyOptions, taskOptions } from './generated-options.ts'

const knownOptions = {
  run: [],
  sleep: [],
  call: [],
  waitFor: ['timeout', 'schema'],
  enqueue: [...Object.keys(callOnlyOptions), ...Object.keys(taskOptions)],
} satisfies Record<string, string[]>

export type StepMethod = keyof typeof knownOptions

const usages: Readonly<Record<StepMethod, string>> = {
  run: "It takes no options, and follows the job's retry and timeout",
  sleep: 'It takes no options',
  call: 'It takes no options, so pass them to job.with(input, options)',
  waitFor: 'It takes timeout and schema',
  enqueue: 'It takes id, ifExists, dedupe and orderingKey, and job.with takes the other options',
}

const filterAdvice =
  'a signal goes to one job, so let the sender choose the job, and check the value afterwards'

/** These are the options of Inngest's `waitForEvent`. */
const waitAdvice = new Map([
  ['event', "give the step the signal's name, and send it with handle.signal(name, value)"],
  ['if', filterAdvice],
  ['match', filterAdvice],
])

export function findUnknownOptions(method: StepMethod, options: unknown): string[] {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) return []
  const known: readonly string[] = knownOptions[method]
  return Object.entries(options)
    .filter(([name, value]) => value !== undefined && !known.includes(name))
    .map(([name]) => name)
}

export function explainUnknownOptions(method: StepMethod, names: readonly string[]): string {
  const advice = names.flatMap((name) => adviseOn(method, name) ?? [])
  const unknown = `step.${method} does not know ${names.join(', ')}`
  return [unknown, usages[method], ...advice].join('. ')
}

function adviseOn(method: StepMethod, name: string): string | undefined {
  if (method === 'waitFor' && waitAdvice.has(name))
    return `Instead of Inngest's ${name}: ${waitAdvice.get(name)}`
  const meant = findClosestName(name, knownOptions[method])
  return meant && `Instead of ${name}, write ${meant}`
}
