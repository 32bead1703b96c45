// Turns Quartz's cron triggers and simple triggers into schedules for workers.

import { z } from 'zod'
import { apiLimits } from '#proto'
import { quoteInput } from '#proto/read'
import type { Json } from '../output/output.ts'
import {
  count,
  integer,
  labelEntry,
  buildPayloadFields,
  validateShape,
  parseTimeOrRefuse,
  translateEnd,
} from './documents.ts'
import {
  chooseFallbackZone,
  type Draft,
  translateEntry,
  toValidId,
  type Imported,
} from './draft.ts'
import { type ImportOptions, intervalTiming, longestAttempt, longestWindow } from './draft.ts'
import { refuse, type Timing } from './draft.ts'
import { dialects, splitCronFields, translateCron } from './foreign-cron.ts'
import { readTriggers } from './quartz-triggers.ts'
import { toIanaZone } from './quartz-zones.ts'
import { toScheduleId } from './schedule-id.ts'

const numberOrText = z.union([integer, z.string()]).optional()

const trigger = z.object({
  trigger_name: z.string(),
  trigger_group: z.string().default('DEFAULT'),
  trigger_type: z.string(),
  trigger_state: z.string().default(''),
  job_name: z.string(),
  job_group: z.string().default('DEFAULT'),
  job_class_name: z.string().optional(),
  description: z.string().optional(),
  priority: integer.default(5),
  calendar_name: z.string().optional(),
  start_time: numberOrText,
  start_delay: count.optional(),
  end_time: numberOrText,
  misfire_instr: numberOrText,
  cron_expression: z.string().optional(),
  time_zone_id: z.string().optional(),
  repeat_count: integer.optional(),
  repeat_interval: count.default(0),
  is_nonconcurrent: z.union([z.boolean(), z.number(), z.string()]).optional(),
  data: z.record(z.string(), z.string()).optional(),
})

type Trigger = z.infer<typeof trigger>

export function importQuartz(text: string, options: ImportOptions): Imported {
  const tool = 'the query in docs/guides/migrate.md#quartz, or complete the XML'
  const entries = readTriggers(text).map((row, at) =>
    translateEntry(labelEntry(row, ['trigger_name'], at), (notes) =>
      translateTrigger(validateShape(trigger, row, tool), options, notes),
    ),
  )
  const notes = [
    `schedd loads no classes. Start a worker on the queue ${options.queue}.`,
    'Jobs without a trigger are left out. A run is stopped after 24 hours.',
    'Runs that may overlap add up while no worker is connected.',
  ]
  return { notes, entries }
}

const qualifyName = (group: string, name: string): string =>
  group === 'DEFAULT' ? name : `${group}.${name}`

function translateTrigger(given: Trigger, options: ImportOptions, notes: string[]): Draft {
  if (given.calendar_name !== undefined) {
    refuse(
      `the days of its calendar ${quoteInput(given.calendar_name)} are not in the file`,
      'import it without the calendar, then add one made with "schedctl calendar create"',
    )
  }
  const handler = toValidId(qualifyName(given.job_group, given.job_name))
  const timing = translateTiming(given, options, notes)
  if (given.job_class_name) notes.push(`The handler ${handler} replaces ${given.job_class_name}.`)
  if (given.data === undefined)
    notes.push("The job's data is not read from this file: add a payload.")
  if (given.priority !== 5) notes.push(`Its priority, ${given.priority}, is not kept.`)
  const isAlone = /^(1|t|true|y)$/i.test(String(given.is_nonconcurrent))
  if (isAlone)
    notes.push('Its runs do not overlap each other, but may overlap those of other triggers.')
  if (given.is_nonconcurrent === undefined) {
    notes.push('Runs may overlap. For @DisallowConcurrentExecution, set OVERLAP_POLICY_BUFFER_ONE.')
  }
  const repeats = given.repeat_count ?? -1
  const isCounted = timing.interval && repeats >= 0 && timing.startMs === undefined
  return {
    id: toScheduleId(qualifyName(given.trigger_group, given.trigger_name)),
    timing,
    wasDisabled: /PAUSED|ERROR/.test(given.trigger_state),
    schedule: {
      description: given.description,
      overlapPolicy: isAlone ? 'OVERLAP_POLICY_BUFFER_ONE' : 'OVERLAP_POLICY_ALLOW_ALL',
      catchup: translateMisfirePolicy(given, notes),
      maxRuns: isCounted ? repeats + 1 : undefined,
    },
    template: {
      target: { worker: { handler } },
      ...buildPayloadFields(Buffer.from(JSON.stringify(given.data ?? {}))),
      retryPolicy: { maxAttempts: 1 },
      attemptTimeout: longestAttempt,
    },
  }
}

/**
 * Quartz.NET stores times as ticks of 100 ns since the year 1. They exceed the safe integer range,
 * so they arrive as strings.
 */
const ticksAt1970 = 621_355_968_000_000_000n

function translateTiming(given: Trigger, options: ImportOptions, notes: string[]): Timing {
  const { trigger_type: type, repeat_count: repeats, repeat_interval: everyMs } = given
  const machineZone = (): string => chooseFallbackZone("Quartz's process", options, notes)
  const msOf = (value: number | string | undefined): number | undefined => {
    if (typeof value !== 'string') return value !== undefined && value > 0 ? value : undefined
    if (/^\d{18}$/.test(value)) return Number((BigInt(value) - ticksAt1970) / 10_000n)
    return parseTimeOrRefuse(value, /(Z|[+-]\d\d:\d\d)$/.test(value) ? undefined : machineZone())
  }
  const startMs = msOf(given.start_time)
  const end = translateEnd(given.end_time, msOf, notes)
  if (given.start_delay) notes.push('Its delay after the start of the application is not kept.')
  if (type === 'CRON') {
    const fields = splitCronFields(given.cron_expression ?? '', [6, 7])
    const timeZone = toIanaZone(given.time_zone_id ?? machineZone(), notes)
    const cron = translateCron(fields, dialects.quartz, notes)
    return { ...cron, startMs, ...end, timeZone, gap: 'SKIP', overlap: 'LAST' }
  }
  if (type !== 'SIMPLE') {
    refuse(
      `triggers of the type ${quoteInput(type)} are not read`,
      'create a schedule with --every or --rrule',
    )
  }
  if (repeats === undefined) refuse('it has no repeat count', 'add it; -1 repeats for ever')
  if (repeats === 0) {
    if (startMs !== undefined) return { atMs: startMs, timeZone: 'UTC' }
    refuse('it runs once, when the application starts', 'let the application create a task then')
  }
  if (startMs === undefined) {
    notes.push('It counted from each start of the application; here the times are fixed.')
  }
  const lastMs = repeats > 0 && startMs !== undefined ? startMs + repeats * everyMs : Infinity
  // An interval's zone is UTC, so that is where a last day ends.
  const endMs = end.endDate ? Date.parse(`${end.endDate}T23:59:59.999Z`) : (end.endMs ?? Infinity)
  const timing = intervalTiming(everyMs, startMs ?? 0)
  return { ...timing, startMs, ...(lastMs < endMs ? { endMs: lastMs } : end) }
}

/** The names of misfire instructions, in the order of their numbers from -1. */
const cronMisfires = ['IGNOREMISFIREPOLICY', 'SMARTPOLICY', 'FIREONCENOW', 'DONOTHING']
const simpleMisfires = [
  'IGNOREMISFIREPOLICY',
  'SMARTPOLICY',
  'FIRENOW',
  'RESCHEDULENOWWITHEXISTINGREPEATCOUNT',
  'RESCHEDULENOWWITHREMAININGREPEATCOUNT',
  'RESCHEDULENEXTWITHREMAININGCOUNT',
  'RESCHEDULENEXTWITHEXISTINGCOUNT',
]

function translateMisfirePolicy(given: Trigger, notes: string[]): Json {
  const { misfire_instr: written = 0, repeat_count: repeats = 0 } = given
  const isCron = given.trigger_type === 'CRON'
  const names = isCron ? cronMisfires : simpleMisfires
  const name =
    typeof written === 'number'
      ? (names[written + 1] ?? '')
      : written.toUpperCase().replaceAll(/^MISFIRE_INSTRUCTION|_/g, '')
  if (!names.includes(name))
    refuse(
      `${quoteInput(written)} is not a misfire instruction for this type of trigger`,
      'correct it',
    )
  if (name === 'IGNOREMISFIREPOLICY') {
    return {
      mode: 'CATCHUP_MODE_ALL',
      window: longestWindow,
      maxCatchupRuns: apiLimits.catchupRunsMax,
    }
  }
  const isEndless = !isCron && repeats < 0
  if (/DONOTHING|NEXT/.test(name) || (name === 'SMARTPOLICY' && isEndless)) {
    return { mode: 'CATCHUP_MODE_SKIP' }
  }
  if (!isCron && repeats !== 0)
    notes.push('A missed run is made up once, and does not move later ones.')
  return { mode: 'CATCHUP_MODE_ONCE', window: longestWindow }
}
