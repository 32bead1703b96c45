// The options that define a schedule, and their conversion to SDK fields. The options of its task
// template are in task-options.ts.

import type { SchedulerError, ScheduleSettings, ScheduleTimes, TaskChanges } from '#sdk'
import { type Options, repeatable } from './command.ts'
import { UsageError } from './failure.ts'
import { flags } from './flags.ts'
import { setOf } from './pairs.ts'
import { needsOption, taskFieldsOf, taskOptions } from './task-options.ts'
import { durationOf, parseDuration, parseTime, timeOf } from './times.ts'
import { countOf, nameOf, withoutUndefined } from './values.ts'

export const timesOptions = {
  '--cron <expression>': repeatable('5 fields, 6 with seconds first, or @hourly …'),
  '--every <duration>': repeatable('interval: 5m, or 1h,anchor=start,phase=10s'),
  '--rrule <rule>': repeatable('RFC 5545 rule, such as FREQ=MONTHLY;BYDAY=-1FR'),
  '--time <time>': repeatable('a single time'),
  '--exclude-cron <expression>': repeatable('times to exclude'),
  '--exclude-time <time>': repeatable('a single time to exclude'),
  '--calendar <id[=mode]>': repeatable('apply a calendar: exclude (default), only, next-day'),
  '--tz, --time-zone <name>': 'zone for cron, rules, calendars and times: Europe/Berlin, UTC',
  '--start <time>': 'earliest time',
  '--end <time>': 'latest time, inclusive',
  '--dst-gap <policy>': 'for local times that do not exist: shift-forward (default), skip',
  '--dst-overlap <policy>': 'for local times that occur twice: first (default), last, both',
}

export const overlapHelp = 'skip, buffer-one, buffer-all, cancel-other, terminate-other, allow-all'

/** Here --label and --metadata belong to the schedule, not to its task template. */
export const scheduleOptions = {
  ...timesOptions,
  ...taskOptions,
  ...flags.description,
  '--task-label <key=value>': repeatable('label for the tasks only; --label applies to both'),
  '--task-metadata <key=value>': repeatable("metadata for the tasks; --metadata is the schedule's"),
  '--overlap <policy>': `if the previous run is unfinished: ${overlapHelp}`,
  '--max-concurrent <count>': 'concurrent runs allowed before --overlap applies',
  '--buffer <count>': 'maximum occurrences that buffer-all keeps waiting',
  '--catchup <mode>': 'missed occurrences to run: skip (none), once (the newest), all',
  '--catchup-window <duration>': 'skip occurrences missed longer ago than this',
  '--catchup-max <count>': 'with --catchup all: run only this many, the newest',
  '--catchup-grace <duration>': 'delay after which an occurrence counts as missed',
  '--jitter <duration>': 'delay each run by up to this duration',
  '--jitter-mode <mode>': 'stable (default; the same delay every time) or random',
  '--max-runs <count>': 'end after this many runs, not counting manual ones',
  '--pause-after-failures <count>': 'pause after this many consecutive failures',
  '--resume-after <duration>': 'resume this long after an automatic pause',
  '--delete-after <duration>': 'delete the schedule this long after it ends',
  '--retention <duration>': 'how long to retain its finished tasks',
  '--on-failures <url>': 'webhook to notify of consecutive failures',
  '--on-failures-count <count>': 'failures that trigger --on-failures (default: 2)',
  '--on-recovery <url>': 'webhook to notify when a run succeeds again',
}

type DefinitionOptions = Options<typeof scheduleOptions>

export const overlapNames = [
  'SKIP',
  'BUFFER_ONE',
  'BUFFER_ALL',
  'CANCEL_OTHER',
  'TERMINATE_OTHER',
  'ALLOW_ALL',
] as const
export const dstGapNames = ['SHIFT_FORWARD', 'SKIP'] as const
export const dstOverlapNames = ['FIRST', 'LAST', 'BOTH'] as const
export const catchupNames = ['SKIP', 'ONCE', 'ALL'] as const
export const jitterModeNames = ['STABLE', 'RANDOM'] as const

/** Only the fields that were given. */
export function timesOf(options: Options<typeof timesOptions>): ScheduleTimes {
  return withoutUndefined({
    cron: options.cron,
    intervals: options.every?.map(intervalOf),
    rrules: options.rrule,
    calendars: options.calendar?.map(calendarOf),
    times: options.time?.map((text) => parseTime(text, '--time')),
    excludeCron: options.excludeCron,
    excludeTimes: options.excludeTime?.map((text) => parseTime(text, '--exclude-time')),
    timeZone: options.timeZone,
    startTime: timeOf(options.start, '--start'),
    endTime: timeOf(options.end, '--end'),
    dstGapPolicy: nameOf(options.dstGap, '--dst-gap', dstGapNames),
    dstOverlapPolicy: nameOf(options.dstOverlap, '--dst-overlap', dstOverlapNames),
  })
}

export const hasTimes = (times: ScheduleTimes): boolean =>
  (times.cron ?? times.intervals ?? times.rrules ?? times.times) !== undefined

/** `5m`, `1h,anchor=start,phase=10s`. */
function intervalOf(text: string): NonNullable<ScheduleTimes['intervals']>[number] {
  const [every = '', ...more] = text.split(',')
  let anchor: 'EPOCH' | 'START' | 'COMPLETION' | undefined
  let phaseMs: number | undefined
  for (const part of more) {
    const [name, value = ''] = part.split('=')
    if (name === 'anchor') {
      anchor = nameOf(value, '--every: anchor', ['EPOCH', 'START', 'COMPLETION'])
    } else if (name === 'phase') phaseMs = parseDuration(value, '--every: phase')
    else {
      throw new UsageError(
        `--every: "${part}" is not known`,
        'after the duration come anchor=epoch|start|completion and phase=<duration>',
        'write for example --every 1h,anchor=start,phase=10s',
      )
    }
  }
  return { everyMs: parseDuration(every, '--every'), ...withoutUndefined({ anchor, phaseMs }) }
}

function calendarOf(text: string): NonNullable<ScheduleTimes['calendars']>[number] {
  const [calendarId = '', mode] = text.split('=')
  const named = nameOf(mode, '--calendar', ['EXCLUDE', 'ONLY', 'NEXT_DAY'])
  return { calendarId, ...withoutUndefined({ mode: named }) }
}

/** Splits the given options into the schedule's own settings and its task template. */
export async function scheduleOf(options: DefinitionOptions): Promise<{
  readonly settings: Omit<ScheduleSettings, 'task'>
  readonly task: TaskChanges
}> {
  const { label: _, metadata: __, ...ofTask } = options
  const task = {
    ...(await taskFieldsOf(ofTask)),
    ...withoutUndefined({
      labels: setOf(options.taskLabel, '--task-label'),
      metadata: setOf(options.taskMetadata, '--task-metadata'),
    }),
  }
  return { settings: { ...timesOf(options), ...policiesOf(options) }, task }
}

function policiesOf(options: DefinitionOptions): Omit<ScheduleSettings, 'task'> {
  const catchup = withoutUndefined({
    mode: nameOf(options.catchup, '--catchup', catchupNames),
    windowMs: durationOf(options.catchupWindow, '--catchup-window'),
    maxRuns: countOf(options.catchupMax, '--catchup-max'),
    graceMs: durationOf(options.catchupGrace, '--catchup-grace'),
  })
  return withoutUndefined({
    description: options.description,
    labels: setOf(options.label, '--label'),
    metadata: setOf(options.metadata, '--metadata'),
    overlap: nameOf(options.overlap, '--overlap', overlapNames),
    maxConcurrentRuns: countOf(options.maxConcurrent, '--max-concurrent'),
    bufferLimit: countOf(options.buffer, '--buffer'),
    catchup: Object.keys(catchup).length === 0 ? undefined : catchup,
    jitterMs: durationOf(options.jitter, '--jitter'),
    jitterMode: nameOf(options.jitterMode, '--jitter-mode', jitterModeNames),
    maxRuns: countOf(options.maxRuns, '--max-runs'),
    pauseAfterFailures: countOf(options.pauseAfterFailures, '--pause-after-failures'),
    resumeAfterMs: durationOf(options.resumeAfter, '--resume-after'),
    deleteAfterMs: durationOf(options.deleteAfter, '--delete-after'),
    retentionMs: durationOf(options.retention, '--retention'),
    callbacks: callbacksOf(options),
  })
}

function callbacksOf(options: DefinitionOptions): ScheduleSettings['callbacks'] {
  const { onFailures, onFailuresCount, onRecovery } = options
  if (onFailures === undefined && onFailuresCount !== undefined) {
    throw needsOption('--on-failures-count', '--on-failures', 'https://example.com/alarm')
  }
  if (onFailures === undefined && onRecovery === undefined) return undefined
  const count = countOf(onFailuresCount, '--on-failures-count') ?? 2
  const failures = { events: ['CONSECUTIVE_FAILURES'], consecutiveFailures: count } as const
  const recovery = { events: ['RECOVERY'], consecutiveFailures: count } as const
  return [
    ...(onFailures === undefined ? [] : [{ ...failures, webhook: onFailures }]),
    ...(onRecovery === undefined ? [] : [{ ...recovery, webhook: onRecovery }]),
  ]
}

/** The field path of each option, as used in update masks and in the server's errors. */
export const pathsOfOptions: Readonly<Record<string, string>> = {
  cron: 'spec.cron',
  every: 'spec.intervals',
  rrule: 'spec.rrules',
  time: 'spec.times',
  'exclude-cron': 'spec.exclude_cron',
  'exclude-time': 'spec.exclude_times',
  calendar: 'spec.calendars',
  'time-zone': 'spec.time_zone',
  start: 'spec.start_time',
  end: 'spec.end_time',
  'dst-gap': 'spec.dst_gap_policy',
  'dst-overlap': 'spec.dst_overlap_policy',
  description: 'description',
  label: 'labels',
  metadata: 'metadata',
  overlap: 'overlap_policy',
  'max-concurrent': 'max_concurrent_runs',
  buffer: 'buffer_limit',
  catchup: 'catchup.mode',
  'catchup-window': 'catchup.window',
  'catchup-max': 'catchup.max_catchup_runs',
  'catchup-grace': 'catchup.misfire_grace',
  'jitter-mode': 'jitter.mode',
  jitter: 'jitter',
  'max-runs': 'max_runs',
  'pause-after-failures': 'pause_policy.after_consecutive_failures',
  'resume-after': 'pause_policy.resume_after',
  'delete-after': 'completion',
  retention: 'retention',
  'on-failures': 'callbacks',
  queue: 'task_template.queue',
  url: 'task_template.target',
  data: 'task_template.payload',
  'content-type': 'task_template.content_type',
  priority: 'task_template.priority',
  'task-label': 'task_template.labels',
  'task-metadata': 'task_template.metadata',
  'max-attempts': 'task_template.retry_policy.max_attempts',
  'max-age': 'task_template.retry_policy.max_age',
  'min-backoff': 'task_template.retry_policy.min_backoff',
  'max-backoff': 'task_template.retry_policy.max_backoff',
  'backoff-multiplier': 'task_template.retry_policy.backoff_multiplier',
  'start-deadline': 'task_template.start_deadline',
  'attempt-timeout': 'task_template.attempt_timeout',
  'retry-jitter': 'task_template.retry_policy.jitter',
  'max-retry-after': 'task_template.retry_policy.max_retry_after',
  'ignore-retry-after': 'task_template.retry_policy.ignore_retry_after',
  unsigned: 'task_template.target.webhook.unsigned',
  'template-payload': 'task_template.target.webhook.template_payload',
  'response-bytes': 'task_template.target.webhook.response_bytes_max',
  'fairness-key': 'task_template.fairness',
  'fairness-weight': 'task_template.fairness.weight',
  'at-most-once': 'task_template.delivery_guarantee',
}

/** Rethrows a validation error in terms of options instead of request fields. */
export function blameOptions(error: unknown): never {
  const { code, endpoint, violations = [] } = error as Partial<SchedulerError>
  const [first, ...others] = violations.map(
    ({ field, description }) => `${optionOfField(field) ?? field}: ${description}`,
  )
  if (code !== 'INVALID_ARGUMENT' || first === undefined) throw error
  const from = endpoint === undefined ? code : `${code}, from ${endpoint}`
  throw new UsageError(first, [from, ...others].join('; '), 'correct the option; see --help')
}

/** `schedule.spec.cron[0]` → `--cron`. */
function optionOfField(field: string): string | undefined {
  const plain = field.replace(/^schedule\.(?=.)/, '').replaceAll(/\[\d+\]/g, '')
  let best = ''
  let bestPath = ''
  for (const [name, path] of Object.entries(pathsOfOptions)) {
    const fits = plain === path || plain.startsWith(`${path}.`)
    if (fits && path.length > bestPath.length) [best, bestPath] = [name, path]
  }
  return best === '' ? undefined : `--${best}`
}
