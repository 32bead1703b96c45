// Finds the options that a step does not know. They cause a warning instead of an error, because an
// error would also fail the jobs that are already suspended at such a step.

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

/** Builds the part of the warning that follows the names of the step and its job. */
export function formatUnknownOptions(method: StepMethod, names: readonly string[]): string {
  const advice = names.flatMap((name) =>
    method === 'waitFor' && waitAdvice.has(name)
      ? [`Instead of Inngest's ${name}: ${waitAdvice.get(name)}`]
      : [],
  )
  const ignored = `ignores ${names.join(', ')}, which step.${method} does not know`
  return [ignored, usages[method], ...advice].join('. ')
}
