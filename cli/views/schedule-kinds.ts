// Table columns and detail views of schedules, their matching times and their occurrences.

import { countShownAttempts, type Message } from '#proto/fields'
import {
  duration,
  enumName,
  formatAttemptError,
  map,
  listNewerFieldDetails,
  state,
  formatCallback,
  formatTarget,
  text,
  describeWait,
} from './task-kinds.ts'
import {
  type Details,
  type Json,
  type Kind,
  defineKind,
  type MessageKind,
  type CellFormatter,
} from '../output/output.ts'
import { kebabCase } from '../input/values.ts'

type Schedule = Message<'Schedule'>

export const scheduleKind: MessageKind = defineKind('Schedule', {
  name: 'schedule',
  plural: 'schedules',
  idField: 'scheduleId',
  columns: [
    { header: 'SCHEDULE', cell: (one) => text(one.scheduleId) },
    { header: 'STATE', cell: (one, show) => state('SCHEDULE_STATE_', one.state, show) },
    { header: 'WHEN', cell: (one) => describeTimes(one).join('; ') },
    { header: 'NEXT', cell: formatNextRun },
    { header: 'LAST', cell: formatLastRun },
    { header: 'SUCCEEDED', cell: (one, show) => show.time(one.stats?.lastSuccess?.endTime) },
    { header: 'FAILED', cell: (one, show) => show.time(one.stats?.lastFailure?.endTime) },
    { header: 'RUNS', cell: (one) => text(one.stats?.runCount ?? 0) },
    { header: 'TARGET', cell: (one) => formatTarget(one.taskTemplate ?? {}) },
    { header: 'ZONE', wide: true, cell: zoneOf },
    {
      header: 'OVERLAP',
      wide: true,
      cell: (one) => formatEnumOption('OVERLAP_POLICY_', one.overlapPolicy),
    },
    { header: 'CATCHUP', wide: true, cell: (one) => describeCatchup(one) },
    { header: 'FAILURES', wide: true, cell: formatFailures },
    { header: 'NAMESPACE', wide: true, cell: (one) => text(one.namespace) },
    { header: 'CREATED', wide: true, cell: (one, show) => show.time(one.createTime) },
    { header: 'SHARD', wide: true, cell: (one) => text(one.shard) },
    { header: 'LABELS', wide: true, cell: (one) => map(one.labels) },
  ],
  details: (schedule, show) => [
    ['schedule', text(schedule.scheduleId)],
    ['namespace', text(schedule.namespace)],
    ['description', text(schedule.description)],
    ['state', state('SCHEDULE_STATE_', schedule.state, show)],
    ['pause', describePause(schedule, show)],
    ...timesDetails(schedule),
    ...policyDetails(schedule),
    ...listRunDetails(schedule, show),
    ...templateDetails(schedule.taskTemplate ?? {}),
    ...listNewerFieldDetails('Schedule', schedule),
    ['labels', map(schedule.labels)],
    ['metadata', map(schedule.metadata)],
    ['tasks kept', duration(schedule.retention?.maxAge)],
    ['callbacks', (schedule.callbacks ?? []).map(describeCallback).join('; ')],
    ['created', show.time(schedule.createTime)],
    ['changed', show.time(schedule.updateTime)],
    ['deleted', show.time(schedule.expireTime)],
    ['etag', text(schedule.etag)],
    ['shard', text(schedule.shard)],
  ],
})

/** Formats an enum value as options spell it: `OVERLAP_POLICY_BUFFER_ONE` becomes `buffer-one`. */
function formatEnumOption(prefix: string, value: unknown): string {
  return kebabCase(enumName(prefix, value))
}

function describeTimes(schedule: Schedule): string[] {
  const spec = schedule.spec ?? {}
  const times = spec.times ?? []
  const shown = times.length > 3 ? [...times.slice(0, 3), `${times.length - 3} more times`] : times
  return [
    ...(spec.cron ?? []),
    ...(spec.intervals ?? []).map(describeInterval),
    ...(spec.rrules ?? []),
    ...shown,
  ]
}

function describeInterval(interval: Message<'IntervalSpec'>): string {
  const anchor = formatEnumOption('INTERVAL_ANCHOR_', interval.anchor)
  const from = { start: ' from its start', completion: ' after the end of a run' }[anchor] ?? ''
  const phase = interval.phase === undefined ? '' : ` plus ${duration(interval.phase)}`
  return `every ${duration(interval.every)}${from}${phase}`
}

function zoneOf(schedule: Schedule): string {
  return text(schedule.spec?.timeZone) || 'UTC'
}

function timesDetails(schedule: Schedule): Details {
  const spec = schedule.spec ?? {}
  const calendars = (spec.calendars ?? []).map((use) => {
    const mode = formatEnumOption('CALENDAR_MODE_', use.mode)
    return `${text(use.calendarId)}${mode === '' ? '' : `=${mode}`}`
  })
  const excluded = [spec.excludeCron, spec.excludeDates, spec.excludeTimes].flatMap(
    (one) => one ?? [],
  )
  return [
    ['when', describeTimes(schedule).join('; ')],
    ['in words', text(schedule.specSummary)],
    ['excluded', excluded.join('; ')],
    ['calendars', calendars.join(', ')],
    ['time zone', zoneOf(schedule)],
    ['dst gap', formatEnumOption('DST_GAP_POLICY_', spec.dstGapPolicy)],
    ['dst overlap', formatEnumOption('DST_OVERLAP_POLICY_', spec.dstOverlapPolicy)],
    ['start', text(spec.startTime)],
    ['end', text(spec.endDate ?? spec.endTime)],
  ]
}

function policyDetails(schedule: Schedule): Details {
  const jitter = schedule.jitter ?? {}
  const jitterMode = formatEnumOption('JITTER_MODE_', jitter.mode)
  const pause = schedule.pausePolicy ?? {}
  const failures = Number(pause.afterConsecutiveFailures ?? 0)
  const again =
    pause.resumeAfter === undefined ? '' : `, again after ${duration(pause.resumeAfter)}`
  const { deleteAfter } = schedule.completion ?? {}
  return [
    ['overlap', describeOverlap(schedule)],
    ['catch-up', describeCatchup(schedule)],
    ['jitter', jitter.max === undefined ? '' : `${duration(jitter.max)} ${jitterMode}`.trim()],
    ['max runs', Number(schedule.maxRuns ?? 0) > 0 ? text(schedule.maxRuns) : ''],
    ['pauses', failures > 0 ? `automatically after ${failures} failures in a row${again}` : ''],
    [
      'after its end',
      schedule.completion === undefined ? '' : `deleted after ${duration(deleteAfter ?? '0s')}`,
    ],
  ]
}

function describeOverlap(schedule: Schedule): string {
  const name = formatEnumOption('OVERLAP_POLICY_', schedule.overlapPolicy)
  const runs = Number(schedule.maxConcurrentRuns ?? 1)
  const beside = runs > 1 ? `, from ${runs} runs on` : ''
  const waits = name === 'buffer-all' ? `, up to ${text(schedule.bufferLimit)} wait` : ''
  return `${name}${beside}${waits}`
}

function describeCatchup(schedule: Schedule): string {
  const catchup = schedule.catchup ?? {}
  const mode = formatEnumOption('CATCHUP_MODE_', catchup.mode)
  const most = mode === 'all' ? `, at most ${text(catchup.maxCatchupRuns)}` : ''
  const window = catchup.window === undefined ? '' : ` within ${duration(catchup.window)}`
  return `${mode}${window}${most}`
}

function describePause(schedule: Schedule, show: CellFormatter): string {
  if (schedule.pause === undefined) return ''
  const pause = schedule.pause ?? {}
  const since = pause.pauseTime === undefined ? '' : `since ${show.time(pause.pauseTime)}`
  const until = pause.until === undefined ? '' : `resumes ${show.time(pause.until)}`
  const by = pause.pausedBy === 'auto' ? 'automatically' : text(pause.pausedBy)
  return [text(pause.reason), by, since, until].filter(Boolean).join(', ')
}

function formatNextRun(schedule: Schedule, show: CellFormatter): string {
  return schedule.state === 'SCHEDULE_STATE_ACTIVE' ? show.time(schedule.nextRunTime) : ''
}

function formatLastRun(schedule: Schedule, show: CellFormatter): string {
  const at = show.time(schedule.lastNominalTime)
  const ended = enumName('TASK_STATE_', schedule.lastTaskState)
  return [at, ended].filter(Boolean).join(' ')
}

function formatRunOutcome(run: Message<'RunOutcome'> | undefined, show: CellFormatter): string {
  if (run === undefined) return ''
  return [show.time(run.endTime), text(run.taskId), text(run.errorMessage)]
    .filter(Boolean)
    .join(', ')
}

function formatFailures(schedule: Schedule): string {
  const stats = schedule.stats ?? {}
  const inRow = Number(stats.consecutiveFailures ?? 0)
  return `${text(stats.failedCount ?? 0)}${inRow > 1 ? ` (${inRow} in a row)` : ''}`
}

function listRunDetails(schedule: Schedule, show: CellFormatter): Details {
  const stats = schedule.stats ?? {}
  const left = Number(schedule.remainingRuns ?? 0)
  const counts: [string, unknown][] = [
    ['completed', stats.completedCount],
    ['failed', stats.failedCount],
    ['completed after a redrive', stats.recoveredCount],
    ['expired', stats.expiredCount],
    ['cancelled', Number(stats.cancelledCount ?? 0) - Number(stats.expiredCount ?? 0)],
    ['running', stats.runningCount],
    ['waiting', stats.bufferedCount],
    ['missed', stats.missedCount],
  ]
  const nonZero = counts.filter(([, count]) => Number(count ?? 0) > 0)
  const inRow = Number(stats.consecutiveFailures ?? 0)
  const skipped = (stats.skipped ?? []).map(({ reason, count }) => {
    return `${text(count)} ${enumName('SKIP_REASON_', reason)}`
  })
  const runs = [text(stats.runCount ?? 0), ...nonZero.map(([name, n]) => `${text(n)} ${name}`)]
  const times = schedule.nextTimes ?? []
  return [
    ['next', times.length > 3 ? [...times.slice(0, 3), '…'].join(', ') : times.join(', ')],
    ['next run', formatNextRun(schedule, show)],
    ['last', formatLastRun(schedule, show)],
    ['last task', text(schedule.lastTaskId)],
    ['last success', formatRunOutcome(stats.lastSuccess, show)],
    ['last failure', formatRunOutcome(stats.lastFailure, show)],
    ['runs', runs.join(', ')],
    ['failures', inRow > 1 ? `${inRow} in a row` : ''],
    ['skipped', skipped.join(', ')],
    ['runs left', left > 0 ? text(left) : ''],
    ['running', (schedule.runningTaskIds ?? []).join(', ')],
  ]
}

function templateDetails(template: Message<'TaskTemplate'>): Details {
  const payload = Buffer.from(text(template.payload), 'base64')
  return [
    ['target', formatTarget(template)],
    ['queue', text(template.queue)],
    ['priority', text(template.priority)],
    ['payload', payload.length === 0 ? '' : `${payload.length} bytes`],
    ['retries', describeRetries(template.retryPolicy ?? {})],
    ['attempt timeout', duration(template.attemptTimeout)],
    ['start deadline', duration(template.startDeadline)],
    ['guarantee', enumName('DELIVERY_GUARANTEE_', template.deliveryGuarantee)],
    ['task labels', map(template.labels)],
    ['task metadata', map(template.metadata)],
  ]
}

function describeRetries(policy: Message<'RetryPolicy'>): string {
  const attempts = Number(policy.maxAttempts ?? 0)
  const parts = [
    attempts > 0 ? `${attempts} attempts` : '',
    policy.maxAge === undefined ? '' : `within ${duration(policy.maxAge)}`,
    policy.minBackoff === undefined ? '' : `from ${duration(policy.minBackoff)}`,
    policy.maxBackoff === undefined ? '' : `up to ${duration(policy.maxBackoff)} apart`,
  ]
  return parts.filter(Boolean).join(', ')
}

function describeCallback(callback: Message<'Callback'>): string {
  const events = (callback.events ?? []).map((event) => formatEnumOption('CALLBACK_EVENT_', event))
  const count = Number(callback.consecutiveFailures ?? 0)
  const of = count > 0 ? ` (${count})` : ''
  return `${events.join(', ')}${of} to ${formatCallback(callback)}`
}

export const scheduleCountKind: Kind = {
  name: 'count',
  plural: 'counts',
  idField: 'state',
  columns: [
    { header: 'STATE', cell: (one, show) => state('SCHEDULE_STATE_', one['state'], show) },
    { header: 'SCHEDULES', cell: (one) => text(one['count'] ?? 0) },
  ],
}

export const matchingTimeKind: Kind = {
  name: 'time',
  plural: 'times',
  idField: 'nominalTime',
  columns: [
    { header: 'TIME', cell: (one) => text(one['nominalTime']) },
    { header: 'LOCAL', cell: (one) => text(one['localTime']) },
    { header: 'FROM NOW', cell: (one, show) => show.time(one['nominalTime']) },
    { header: 'WITH JITTER', cell: (one) => text(one['runTime']) },
    { header: 'NOTE', cell: formatNote },
  ],
}

function formatNote(time: Json): string {
  const reason = enumName('SKIP_REASON_', time['skipReason'])
  return [reason === '' ? '' : `SKIPPED: ${reason}`, text(time['note'])].filter(Boolean).join('; ')
}

export const occurrenceKind: MessageKind = defineKind('Task', {
  name: 'task',
  plural: 'occurrences',
  idField: 'taskId',
  columns: [
    { header: 'NOMINAL TIME', cell: (task) => text(task.nominalTime) },
    { header: 'STATE', cell: (task, show) => state('TASK_STATE_', task.state, show) },
    { header: 'WHY', cell: explainOccurrence },
    { header: 'SOURCE', cell: (task) => formatEnumOption('TRIGGER_SOURCE_', task.triggerSource) },
    { header: 'ATTEMPTS', cell: (task) => text(countShownAttempts(task)) },
    { header: 'ENDED', cell: (task, show) => show.time(task.endTime) },
    { header: 'TASK', isWhole: true, cell: (task) => text(task.taskId) },
    { header: 'STARTED', wide: true, cell: (task, show) => show.time(task.startTime) },
    { header: 'QUEUE', wide: true, cell: (task) => text(task.queue) },
    { header: 'LABELS', wide: true, cell: (task) => map(task.labels) },
  ],
})

/**
 * Gives the skip reason, the missed occurrences that the task replaces, and its last error. A
 * remembered run has lost the error's message, so the type that its worker gave it stands in.
 */
function explainOccurrence(task: Message<'Task'>): string {
  const missed = Number(task.missedCount ?? 0)
  const error = enumName('TASK_STATE_', task.state) === 'COMPLETED' ? {} : (task.lastError ?? {})
  const others = task.skipReason ? `like the ${missed} before it` : `for ${missed} missed`
  const parts = [
    [enumName('SKIP_REASON_', task.skipReason), text(task.pauseReason)].filter(Boolean).join(': '),
    missed > 0 ? `${others} since ${text(task.firstMissedTime)}` : '',
    describeWait(task),
    (task.remembered && error.errorType) || formatAttemptError(error),
    task.remembered && !task.skipReason ? 'remembered outcome' : '',
  ]
  return parts.filter(Boolean).join('; ')
}
