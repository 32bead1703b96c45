// Reduces sample tasks and schedules to the fields that proto/job-options.ts makes options of
// jobs. Every option appears in each place where it can be given.

import { internalRoot, type JobOption, listJobOptions } from '#proto'
import type { JobSample } from './route.ts'
import { fillPlaceholders, type JsonObject, buildSamples } from './samples.ts'

/** `expected` holds the fields that the server has to return for the new resource. */
type Case = JobSample & { readonly expected: JsonObject }

const options = listJobOptions(internalRoot())
const target = { worker: { handler: 'sample' } }

/** A job's schedule has exactly one of these, and its interval has no anchor or phase. */
const recurrences: readonly JsonObject[] = [
  { cron: ['5 4 * * 3', '7 6 * * 5'] },
  { intervals: [{ every: '18000s' }] },
  { rrules: ['FREQ=MONTHLY;BYDAY=-1FR'] },
]

function pickOptions(json: unknown, scope: JobOption['scope']): JsonObject {
  const isOption = (name: string): boolean =>
    options.some((option) => option.scope === scope && option.field === name)
  return Object.fromEntries(Object.entries(json as JsonObject).filter(([name]) => isOption(name)))
}

export function buildJobSamples(prefix: string, host: string): Case[] {
  const fill = (kind: JobSample['kind'], use: string): JsonObject[] =>
    buildSamples(kind, 'request').map((one, at) =>
      fillPlaceholders(one, { tag: `${prefix}-${use}-${at}`, host }),
    )
  const tasks = ['defined', 'called'].flatMap((use) =>
    fill('Task', use).map((task): Case => {
      const [shared, own] = [pickOptions(task, 'job'), pickOptions(task, 'call')]
      const [definition, value] = use === 'defined' ? [shared, own] : [{}, { ...shared, ...own }]
      return { kind: 'Task', definition, value, expected: { ...shared, ...own, target } }
    }),
  )
  const schedules = fill('Schedule', 'scheduled').map((schedule, at): Case => {
    const times = pickOptions(schedule['spec'], 'schedule')
    for (const name of recurrences.flatMap(Object.keys)) delete times[name]
    const spec = { ...times, ...recurrences[at % recurrences.length] }
    const value = { ...pickOptions(schedule, 'schedule'), spec, scheduleId: `${prefix}-job-${at}` }
    const definition = pickOptions(schedule['taskTemplate'], 'job')
    // The job's labels become those of the schedule, which passes them on to its runs.
    const { labels = {}, ...template } = definition
    const expected = { ...value, labels, taskTemplate: { ...template, target } }
    return { kind: 'Schedule', definition, value, expected }
  })
  return [...tasks, ...schedules]
}
