// Turns the entries of Celery beat, as celery-script.ts prints them, into schedules for jobs.

import { z } from 'zod'
import { apiLimits, namePatterns } from '#proto'
import { celeryScriptUsage } from './celery-script.ts'
import {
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
  type Draft,
  translateEntry,
  toValidId,
  type Imported,
} from './draft.ts'
import { type ImportOptions, intervalTiming, longestWindow, refuse, type Timing } from './draft.ts'
import { dialects, translateCron } from './foreign-cron.ts'
import { createIdCounter } from './schedule-id.ts'

const entry = z.object({
  name: z.string().min(1),
  task: z.string().min(1),
  /** Null stands for Celery's default queue. */
  queue: z.string().nullish(),
  schedule: z.object({
    /** The values that each of the five cron fields matches, starting with the minute. */
    crontab: z.array(z.array(z.int()).min(1)).length(5).optional(),
    zone: z.string().default(''),
    seconds: z.number().positive().max(1e9).optional(),
    at: z.string().optional(),
    other: z.string().default('none'),
  }),
  payload: z.string().default('{}'),
  payloadError: z.string().optional(),
  options: z
    .looseObject({
      expires: z.union([z.number(), z.string()]).optional(),
      time_limit: z.number().optional(),
      soft_time_limit: z.number().optional(),
    })
    .default({}),
  /** The setting `beat_cron_starting_deadline`, in seconds. */
  deadline: z.number().nullish(),
  // Only django-celery-beat has these.
  /** Set if the entry has a row, but the application names this other scheduler class. */
  otherScheduler: z.string().nullish(),
  enabled: z.boolean().default(true),
  oneOff: z.boolean().default(false),
  start: z.string().nullish(),
  end: z.string().nullish(),
})

type BeatEntry = z.infer<typeof entry>

/** What the script prints for an entry that Celery itself cannot read. */
const unreadable = z.object({ error: z.string() })

/** Celery beat adds this task itself to delete old results, so it is not imported. */
const cleanupTask = 'celery.backend_cleanup'

export function importCelery(text: string, options: ImportOptions): Imported {
  if (!/"beat"\s*:/.test(text)) {
    refuse(
      "it is not the JSON of schedctl's script; Python and dumpdata are not read",
      `in your application's folder and environment, run: ${celeryScriptUsage}`,
    )
  }
  const nextId = createIdCounter()
  const entries = parseEntries(text, ['beat'])
    .map((item, at) => [item, labelEntry(item, ['name'], at)] as const)
    .filter(([, origin]) => origin !== cleanupTask)
    .map(([item, origin]) =>
      translateEntry(origin.replace(/(?<=\w)\(.+/s, '(…)'), (notes) => {
        const { error } = unreadable.safeParse(item).data ?? {}
        if (error !== undefined) {
          refuse(`Celery cannot read it: ${error}`, 'correct it, and run the script again')
        }
        const given = validateShape(entry, item, celeryScriptUsage)
        // An entry that `add_periodic_task` added without a name is named after its call, with all
        // arguments. The payload has them by name, which shows which of them are secret.
        const isCall = given.name.startsWith(`${given.task}(`)
        const id = nextId(`celery.${given.name}`, isCall ? given.payload : undefined)
        return { id, ...translateBeatEntry(given, options, notes) }
      }),
    )
  const notes = [
    "Each task needs a job that has the task's name, and parameters with the same names.",
    "A run has one attempt: self.retry() and the job's own options are not in these schedules.",
    'A time that a change of clocks skips runs an hour later; one that it repeats runs once.',
    'With every hour selected, a skipped time does not run and a repeated one runs twice.',
  ]
  return { notes, entries }
}

function translateBeatEntry(
  given: BeatEntry,
  options: ImportOptions,
  notes: string[],
): Omit<Draft, 'id'> {
  const { queue: _, expires, time_limit: hard, soft_time_limit: soft, ...others } = given.options
  const limitSeconds = hard ?? soft
  if (given.payloadError !== undefined) {
    refuse(
      `its arguments cannot be written by name as JSON: ${given.payloadError}`,
      'give them as "kwargs" of plain values, and run the script again',
    )
  }
  if ('countdown' in others || 'eta' in others) {
    refuse('"countdown" or "eta" moves its runs', 'put the later time into its schedule')
  }
  const handler = toValidId(given.task)
  if (handler !== given.task) notes.push(`Its job is ${handler}: the task's name is not valid.`)
  const lost = Object.keys(others)
  if (lost.length > 0) notes.push(`These options are not kept: ${lost.join(', ')}.`)
  if (limitSeconds === undefined) notes.push('It had no time limit; a run is stopped after a day.')
  else if (soft !== undefined) {
    const fate = hard === undefined ? 'is now its timeout' : `is not kept; its timeout is ${hard}s`
    notes.push(`Its soft_time_limit of ${soft}s ${fate}.`)
  }
  if (given.otherScheduler) {
    notes.push(
      `It has a row of django-celery-beat, but beat_scheduler is ${given.otherScheduler}. ` +
        'Unless beat is started with "-S django", it does not read that row.',
    )
  }
  const { attemptTimeoutMsMin, attemptTimeoutWorkerMsMax: timeoutMsMax } = apiLimits
  const timeoutMs = limitSeconds === undefined ? timeoutMsMax : limitSeconds * 1_000
  const timeouts = [attemptTimeoutMsMin, timeoutMsMax] as const
  const deadlines = [apiLimits.startDeadlineMsMin, apiLimits.startDeadlineMsMax] as const
  return {
    timing: translateTiming(given, options, notes),
    wasDisabled: !given.enabled,
    // Celery beat does not wait for the previous run, and catches up after downtime with one run.
    schedule: {
      overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
      catchup: { mode: 'CATCHUP_MODE_ONCE', window: chooseWindow(given, notes) },
      maxRuns: given.oneOff ? 1 : undefined,
    },
    template: {
      queue: given.queue ? validateQueue(given.queue, notes) : options.queue,
      target: { worker: { handler } },
      ...buildPayloadFields(Buffer.from(given.payload), 'application/json'),
      retryPolicy: { maxAttempts: 1 },
      attemptTimeout: clampDuration('The time limit', timeoutMs, timeouts, notes),
      startDeadline:
        typeof expires === 'number'
          ? clampDuration('"expires"', expires * 1_000, deadlines, notes)
          : undefined,
    },
  }
}

/** Beat drops a missed run after its starting deadline, which applies only to crontabs. */
function chooseWindow({ deadline, schedule }: BeatEntry, notes: string[]): string {
  if (typeof deadline !== 'number' || schedule.crontab === undefined) return longestWindow
  const limits = [apiLimits.catchupWindowMsMin, apiLimits.catchupWindowMsMax] as const
  return clampDuration('beat_cron_starting_deadline', deadline * 1_000, limits, notes)
}

/**
 * Validates the name of a queue, and notes that it must exist. The import does not create it,
 * because the application declares the queues of its jobs, with their settings.
 */
function validateQueue(queue: string, notes: string[]): string {
  if (!namePatterns.resourceId.test(queue)) {
    refuse(`its queue "${queue}" is not a valid name`, 'use letters, digits, "_", "." and "-"')
  }
  notes.push(`The queue ${queue} must exist. Name it in the job, and start the worker first.`)
  return queue
}

function translateTiming(given: BeatEntry, options: ImportOptions, notes: string[]): Timing {
  const { crontab, zone, seconds, at, other } = given.schedule
  const { expires } = given.options
  const msOf = (time: unknown): number | undefined =>
    typeof time === 'string' ? parseTimeOrRefuse(time, options.timeZone) : undefined
  // If "expires" is an absolute time, Celery drops all later runs, so it acts as an end time.
  const bounds = { startMs: msOf(given.start), ...translateEnd(given.end ?? expires, msOf, notes) }
  if (at !== undefined)
    return { atMs: parseTimeOrRefuse(at, options.timeZone), timeZone: 'UTC', ...bounds }
  if (seconds !== undefined) {
    const from = bounds.startMs === undefined ? 'midnight UTC of 1970-01-01' : 'its start time'
    notes.push(`Beat counted the interval from the last run; schedd counts it from ${from}.`)
    return { ...intervalTiming(Math.round(seconds * 1_000), bounds.startMs ?? 0), ...bounds }
  }
  if (crontab === undefined) {
    refuse(
      other === 'solar' ? 'it follows the sun' : `its schedule is of the class ${other}`,
      'let a daily job compute the time, and enqueue the task for then',
    )
  }
  const fields = crontab.map((values) => values.join())
  // If no time zone is configured, Celery may use the machine's, and then reports no IANA name.
  const isNamed = /^[A-Za-z][\w/+-]*$/.test(zone) && zone !== 'None'
  const timeZone = isNamed ? zone : chooseFallbackZone("beat's machine", options, notes)
  return { ...translateCron(fields, dialects.celery, notes), timeZone, ...bounds }
}
