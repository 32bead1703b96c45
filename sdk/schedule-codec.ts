// Converts schedules from the SDK's types to wire messages.

import {
  type Schedule as WireSchedule,
  type ScheduleFilter,
  type ScheduleSpec as WireSpec,
  snakeCase,
  type Task as WireTask,
} from '../proto/index.ts'
import { invalidArgument } from './errors.ts'
import { checkSchedule, checkScheduleSettings, checkTimes } from './input-checks.ts'
import type {
  ScheduleFilterOptions,
  ScheduleInput,
  ScheduleSettings,
  ScheduleTimes,
  TaskTemplate,
} from './schedule-types.ts'
import { targetOf, wireChangesOf, wireTaskOf } from './task-codec.ts'
import { idFromRequestId, newRequestId } from './task-id.ts'
import {
  definedKeys,
  pick,
  type Span,
  type TimeInput,
  wireDuration,
  wireEnum,
  wireEnums,
  wireTime,
} from './wire-values.ts'

/** A schedule to create, with its id. */
export function wireScheduleOf(
  input: ScheduleInput,
  requestId: string = newRequestId(),
): WireSchedule & { readonly scheduleId: string } {
  checkSchedule(input, '')
  return {
    ...settingsOf(input),
    namespace: input.namespace ?? '',
    scheduleId: input.scheduleId || idFromRequestId(requestId),
    spec: specOf(input),
    taskTemplate: templateOf(input.task),
    initialPauseReason: input.pausedFor ?? '',
  }
}

/** The update mask of a whole definition. */
export const definitionPaths: readonly string[] = [
  'description',
  'labels',
  'metadata',
  'spec',
  'task_template',
  'overlap_policy',
  'max_concurrent_runs',
  'buffer_limit',
  'catchup',
  'jitter',
  'max_runs',
  'pause_policy',
  'completion',
  'retention',
  'callbacks',
]

/** The update mask paths that differ from the SDK's field name in snake_case. */
const maskNames: Readonly<Record<string, string>> = {
  overlap: 'overlap_policy',
  jitterMs: 'jitter.max',
  jitterMode: 'jitter.mode',
  pauseAfterFailures: 'pause_policy.after_consecutive_failures',
  resumeAfterMs: 'pause_policy.resume_after',
  deleteAfterMs: 'completion',
  retentionMs: 'retention.max_age',
}

const catchupNames: Readonly<Record<string, string>> = {
  mode: 'catchup.mode',
  windowMs: 'catchup.window',
  maxRuns: 'catchup.max_catchup_runs',
  graceMs: 'catchup.misfire_grace',
}

/** The message and its update mask. */
export function wireScheduleChangesOf(changes: ScheduleSettings): {
  readonly schedule: WireSchedule
  readonly paths: string[]
} {
  checkScheduleSettings(changes, '')
  const { catchup = {}, task: template, ...plain } = changes
  const spec = specOf(changes)
  const paths = definedKeys(plain).map(
    (name) => maskNames[name] ?? snakeCase(name in spec ? `spec.${name}` : name),
  )
  // The jitter's length and mode can change separately; the mask selects which.
  const schedule: WireSchedule = { ...settingsOf(changes), jitter: jitterOf(changes), spec }
  paths.push(...definedKeys(catchup).flatMap((name) => catchupNames[name] ?? []))
  if (template !== undefined) {
    const { task, paths: fields } = wireChangesOf(template)
    schedule.taskTemplate = templateFields(task)
    paths.push(...fields.map((path) => `task_template.${path}`))
  }
  if (paths.length === 0) throw invalidArgument('changes', 'are empty: say what to change')
  return { schedule, paths }
}

function settingsOf(input: ScheduleSettings): WireSchedule {
  const { catchup = {}, jitterMs = 0 } = input
  const deleteAfter = wireDuration(input.deleteAfterMs, 'deleteAfterMs')
  const maxAge = wireDuration(input.retentionMs, 'retentionMs')
  const { mode, windowMs, maxRuns, graceMs } = catchup
  return {
    description: input.description ?? '',
    labels: { ...input.labels },
    metadata: { ...input.metadata },
    overlapPolicy: wireEnum('OVERLAP_POLICY_', input.overlap),
    maxConcurrentRuns: input.maxConcurrentRuns ?? 0,
    bufferLimit: input.bufferLimit ?? 0,
    catchup: {
      mode: wireEnum('CATCHUP_MODE_', mode),
      window: wireDuration(windowMs, 'catchup.windowMs'),
      maxCatchupRuns: maxRuns ?? 0,
      misfireGrace: wireDuration(graceMs, 'catchup.graceMs'),
    },
    jitter: jitterMs === 0 ? null : jitterOf(input),
    maxRuns: input.maxRuns ?? 0,
    pausePolicy: {
      afterConsecutiveFailures: input.pauseAfterFailures ?? 0,
      resumeAfter: wireDuration(input.resumeAfterMs, 'resumeAfterMs'),
    },
    completion: deleteAfter && { deleteAfter },
    retention: maxAge && { maxAge },
    callbacks: (input.callbacks ?? []).map((callback) => ({
      events: wireEnums('CALLBACK_EVENT_', callback.events),
      target: targetOf(callback.webhook),
      consecutiveFailures: callback.consecutiveFailures,
      includePayload: callback.includePayload ?? false,
    })),
  }
}

function jitterOf({ jitterMs, jitterMode }: ScheduleSettings): NonNullable<WireSchedule['jitter']> {
  const mode = `JITTER_MODE_${jitterMode ?? 'STABLE'}` as const
  return { max: wireDuration(jitterMs, 'jitterMs'), mode }
}

export function scheduleFilterOf(filter: ScheduleFilterOptions): ScheduleFilter {
  return {
    states: wireEnums('SCHEDULE_STATE_', filter.states),
    labelSelector: filter.labelSelector ?? '',
    scheduleIdPrefix: filter.scheduleIdPrefix ?? '',
    scheduleIdContains: filter.scheduleIdContains ?? '',
    queues: [...(filter.queues ?? [])],
    target: filter.target ?? '',
    minConsecutiveFailures: filter.minConsecutiveFailures ?? 0,
    nextRunFrom: wireTime(filter.nextRunFrom, 'nextRunFrom'),
    nextRunUntil: wireTime(filter.nextRunUntil, 'nextRunUntil'),
    overdueBy: wireDuration(filter.overdueByMs, 'overdueByMs'),
  }
}

/** Only the times, to preview an unsaved schedule. */
export function wireTimesOf(times: ScheduleTimes): WireSpec {
  checkTimes(times, '')
  return specOf(times)
}

function specOf(input: ScheduleTimes): WireSpec {
  return {
    cron: listOf(input.cron),
    intervals: (input.intervals ?? []).map((interval, i) => ({
      every: wireDuration(interval.everyMs, `intervals[${i}].everyMs`),
      anchor: `INTERVAL_ANCHOR_${interval.anchor ?? 'EPOCH'}` as const,
      phase: wireDuration(interval.phaseMs, `intervals[${i}].phaseMs`),
    })),
    rrules: listOf(input.rrules),
    calendars: (input.calendars ?? []).map(({ calendarId, mode = 'EXCLUDE' }) => {
      return { calendarId, mode: `CALENDAR_MODE_${mode}` as const }
    }),
    times: timesOf(input.times, 'times'),
    excludeCron: listOf(input.excludeCron),
    excludeTimes: timesOf(input.excludeTimes, 'excludeTimes'),
    startTime: wireTime(input.startTime, 'startTime'),
    endTime: wireTime(input.endTime, 'endTime'),
    timeZone: input.timeZone ?? '',
    dstGapPolicy: wireEnum('DST_GAP_POLICY_', input.dstGapPolicy),
    dstOverlapPolicy: wireEnum('DST_OVERLAP_POLICY_', input.dstOverlapPolicy),
  }
}

const listOf = (value: string | readonly string[] = []): string[] => [value].flat()

function timesOf(times: readonly TimeInput[] | undefined, field: string): Span[] {
  return (times ?? []).flatMap((time, i) => wireTime(time, `${field}[${i}]`) ?? [])
}

function templateOf(template: TaskTemplate): NonNullable<WireSchedule['taskTemplate']> {
  if (typeof template !== 'object' || template === null) {
    throw invalidArgument('task', 'is required: what the occurrences are like')
  }
  for (const name of ['at', 'delayMs', 'retentionMs', 'taskId', 'namespace']) {
    if (!(name in template)) continue
    throw invalidArgument(
      `task.${name}`,
      'is of a single task; occurrences take it from the schedule',
    )
  }
  return templateFields(wireTaskOf({ ...template, taskId: '-' }))
}

/** The fields that a template shares with a task. */
function templateFields(task: WireTask): NonNullable<WireSchedule['taskTemplate']> {
  return {
    ...pick(task, 'queue', 'target', 'payload', 'contentType', 'priority', 'labels', 'metadata'),
    ...pick(task, 'retryPolicy', 'startDeadline', 'attemptTimeout', 'deliveryGuarantee'),
    ...pick(task, 'concurrencyKey', 'fairness'),
    callbacks: task.callbacks ?? [],
  }
}
