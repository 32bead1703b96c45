// Turns what BullMQ's getJobSchedulers() and getRepeatableJobs() return into schedules for workers.

import { z } from 'zod'
import { apiLimits } from '#proto'
import type { Json } from '../output/output.ts'
import {
  count,
  parseEntries,
  labelEntry,
  buildPayloadFields,
  validateShape,
  parseTimeOrRefuse,
  translateEnd,
} from './documents.ts'
import {
  chooseFallbackZone,
  clampDuration,
  computeShortHash,
  type Draft,
  translateEntry,
  toValidId,
} from './draft.ts'
import { type Imported, type ImportOptions, intervalTiming, longestAttempt } from './draft.ts'
import { longestWindow, refuse, type Timing } from './draft.ts'
import { dialects, splitCronFields, translateCron } from './foreign-cron.ts'
import { toScheduleId } from './schedule-id.ts'

const backoff = z.object({
  type: z.string(),
  delay: count.default(0),
  jitter: z.number().min(0).max(1).default(0),
})
const jobOptions = z.looseObject({
  attempts: count.optional(),
  backoff: z
    .union([count.transform((delay) => ({ type: 'fixed', delay, jitter: 0 })), backoff])
    .optional(),
})
const date = z.union([count, z.string()]).nullish()

const scheduler = z.object({
  key: z.string().min(1),
  name: z.string().nullish(),
  pattern: z.string().nullish(),
  /** Bull, and BullMQ before version 3, use this field instead of `pattern`. */
  cron: z.string().nullish(),
  every: count.nullish(),
  tz: z.string().nullish(),
  next: count.nullish(),
  offset: count.nullish(),
  startDate: date,
  endDate: date,
  limit: count.nullish(),
  iterationCount: count.nullish(),
  template: z.object({ data: z.unknown().optional(), opts: jobOptions.optional() }).optional(),
})

type Scheduler = z.infer<typeof scheduler>

export function importBullmq(text: string, options: ImportOptions): Imported {
  const tool = 'JSON.stringify(await queue.getJobSchedulers())'
  const entries = parseEntries(text, []).map((item, at) =>
    translateEntry(labelEntry(item, ['key'], at), (notes) =>
      translateScheduler(validateShape(scheduler, item, tool), options, notes),
    ),
  )
  const notes = [
    `Start a worker on the queue ${options.queue}, with a handler for each job's name.`,
    'As in BullMQ, at most one run waits for the one before. Unlike there, two never run at once.',
    "The queue's limits and its pause are not in the file. A run is stopped after 24 hours.",
    'Before version 5.59, BullMQ may not list a limit, startDate or offset. Add those you set.',
  ]
  return { notes, entries }
}

function translateScheduler(given: Scheduler, options: ImportOptions, notes: string[]): Draft {
  const { key, template, limit } = given
  const name = given.name || key
  // BullMQ generates the key of a repeatable job from its options, as a hash or as a list with
  // colons. Such a key would not make a readable id.
  const isGenerated = /^[0-9a-f]{32}$|^([^:]*:){4}/.test(key)
  const handler = toValidId(name)
  if (handler !== name) notes.push(`Its handler is ${handler}: the job's name is not a valid one.`)
  if (template === undefined) {
    notes.push(
      'The file has no data or options for it, so its payload is {} and it has no retries.',
    )
  }
  const { attempts: _, backoff: __, ...others } = template?.opts ?? {}
  const lost = Object.keys(others)
  if (lost.length > 0) notes.push(`These options are not kept: ${lost.join(', ')}.`)
  // `iterationCount` includes the next job, which is queued but has not run yet.
  const maxRuns = limit ? limit - Math.max((given.iterationCount ?? 0) - 1, 0) : undefined
  if (maxRuns !== undefined && maxRuns < 1) refuse('it has reached its limit', 'leave it out')
  if (maxRuns !== undefined) notes.push(`${maxRuns} of its ${limit} runs were left in this file.`)
  return {
    id: toScheduleId(`${options.queue}.${isGenerated ? `${name}-${computeShortHash(key)}` : key}`),
    timing: translateTiming(given, options, notes),
    schedule: {
      overlapPolicy: 'OVERLAP_POLICY_BUFFER_ONE',
      catchup: { mode: 'CATCHUP_MODE_ONCE', window: longestWindow },
      maxRuns,
    },
    template: {
      target: { worker: { handler } },
      ...buildPayloadFields(Buffer.from(JSON.stringify(template?.data ?? {}))),
      retryPolicy: translateRetryPolicy(template?.opts ?? {}, notes),
      attemptTimeout: longestAttempt,
    },
  }
}

function translateTiming(given: Scheduler, options: ImportOptions, notes: string[]): Timing {
  const msOf = (value: z.infer<typeof date>): number | undefined =>
    typeof value === 'string' ? parseTimeOrRefuse(value) : value || undefined
  const startMs = msOf(given.startDate)
  const nextMs = computeNextRunMs(given)
  // BullMQ still lists a scheduler that has reached its limit, with its last run in `next`. End the
  // schedule at that time, so that the run is not repeated.
  const isLast = Boolean(given.limit) && given.iterationCount === given.limit
  const end = translateEnd((isLast ? nextMs : undefined) ?? given.endDate, msOf, notes)
  const pattern = given.pattern || given.cron || ''
  // Old versions return an interval in the place of the pattern.
  const everyMs = given.every || (/^\d+$/.test(pattern) ? Number(pattern) : 0)
  if (everyMs > 0) {
    return { ...intervalTiming(everyMs, nextMs ?? given.offset ?? startMs ?? 0), startMs, ...end }
  }
  if (pattern === '') refuse('it has neither "pattern" nor "every"', 'add one of them')
  const cron = translateCron(splitCronFields(pattern, [5, 6]), dialects.bullmq, notes)
  return {
    ...cron,
    // A pattern first runs after its startDate, never at it.
    startMs: startMs && startMs + 1,
    ...end,
    timeZone: given.tz || chooseFallbackZone('its Node process', options, notes),
  }
}

/**
 * Returns the time of the next run. Some releases of BullMQ 5 list the start of the interval in
 * `next`, and run the job `offset` later.
 */
function computeNextRunMs({ next, every, offset }: Scheduler): number | undefined {
  if (!next) return undefined
  return every && next % every === 0 ? next + (offset ?? 0) : next
}

function translateRetryPolicy(options: z.infer<typeof jobOptions>, notes: string[]): Json {
  const {
    attempts = 1,
    backoff: { type, delay, jitter } = { type: 'fixed', delay: 0, jitter: 0 },
  } = options
  if (attempts <= 1) return { maxAttempts: 1 }
  const maxAttempts = Math.min(attempts, apiLimits.attemptsMax)
  if (maxAttempts < attempts)
    notes.push(`It had ${attempts} attempts; the limit is ${maxAttempts}.`)
  if (type !== 'fixed' && type !== 'exponential') {
    notes.push(`Its backoff "${type}" is code of your own; schedd's default takes its place.`)
    return { maxAttempts, maxAge: longestWindow }
  }
  const { minBackoffMsMin, minBackoffMsMax, maxBackoffMsMax } = apiLimits
  return {
    maxAttempts,
    maxAge: longestWindow,
    minBackoff: clampDuration('The backoff', delay, [minBackoffMsMin, minBackoffMsMax], notes),
    maxBackoff: `${maxBackoffMsMax / 1_000}s`,
    backoffMultiplier: type === 'fixed' ? 1 : 2,
    jitter,
  }
}
