// Converts schedules, occurrences and previews from wire messages to the SDK's types.

import type { Schedule__Output, Task__Output } from '../proto/index.ts'
import type { ResponseOf } from './methods.ts'
import type {
  MatchingTime,
  Occurrence,
  Schedule,
  ScheduleExplanation,
  SchedulePause,
  ScheduleStats,
  TemplateOfSchedule,
} from './schedule-types.ts'
import { explanationOf, taskOf } from './task-responses.ts'
import {
  counts,
  dateOf,
  msOf,
  optionalName,
  pick,
  resourceOf,
  shortName,
  unset,
} from './wire-values.ts'

export function scheduleOf(wire: Schedule__Output): Schedule {
  const spec = wire.spec ?? unset('ScheduleSpec')
  const stats = wire.stats ?? unset('ScheduleStats')
  const { catchup } = wire
  const task = templateOf(wire.taskTemplate)
  return {
    ...resourceOf(wire),
    ...pick(wire, 'scheduleId', 'labels', 'metadata', 'maxConcurrentRuns', 'bufferLimit', 'shard'),
    ...counts(wire, 'version', 'maxRuns'),
    ...pick(spec, 'cron', 'rrules'),
    intervals: spec.intervals.map((interval) => ({
      everyMs: msOf(interval.every) ?? 0,
      anchor: optionalName('INTERVAL_ANCHOR_', interval.anchor) ?? 'EPOCH',
      phaseMs: msOf(interval.phase) ?? 0,
    })),
    calendars: spec.calendars.map(({ calendarId, mode }) => ({
      calendarId,
      mode: optionalName('CALENDAR_MODE_', mode) ?? 'EXCLUDE',
    })),
    times: datesOf(spec.times),
    timeZone: spec.timeZone || 'UTC',
    startTime: dateOf(spec.startTime),
    endTime: dateOf(spec.endTime),
    task,
    webhook: task.webhook,
    message: task.message,
    jitterMs: msOf(wire.jitter?.max) ?? 0,
    overlap: optionalName('OVERLAP_POLICY_', wire.overlapPolicy) ?? 'SKIP',
    catchup: {
      mode: optionalName('CATCHUP_MODE_', catchup?.mode ?? 'CATCHUP_MODE_ONCE') ?? 'ONCE',
      windowMs: msOf(catchup?.window) ?? 0,
      maxRuns: catchup?.maxCatchupRuns ?? 0,
      graceMs: msOf(catchup?.misfireGrace) ?? 0,
    },
    state: shortName('SCHEDULE_STATE_', wire.state),
    pause: pauseOf(wire.pause),
    nextTimes: datesOf(wire.nextTimes),
    nextRunTime: dateOf(wire.nextRunTime),
    lastNominalTime: dateOf(wire.lastNominalTime),
    lastTaskId: wire.lastTaskId || undefined,
    lastTaskState: optionalName('TASK_STATE_', wire.lastTaskState),
    runningTaskIds: wire.runningTaskIds,
    runCount: Number(stats.runCount),
    stats: statsOf(stats),
  }
}

function templateOf(wire: Schedule__Output['taskTemplate']): TemplateOfSchedule {
  // A template's fields have the names and meanings of a task's.
  const task = taskOf({ ...unset('Task'), ...wire })
  return {
    ...pick(task, 'queue', 'webhook', 'message', 'worker', 'payload', 'contentType'),
    ...pick(task, 'labels', 'metadata', 'priority', 'concurrencyKey', 'fairness'),
    ...pick(task, 'retry', 'startDeadlineMs', 'attemptTimeoutMs', 'deliveryGuarantee'),
  }
}

export function pauseOf(wire: Schedule__Output['pause']): SchedulePause | undefined {
  if (wire === null) return undefined
  const { reason, pausedBy: by } = wire
  return { reason, by, since: dateOf(wire.pauseTime), until: dateOf(wire.until) }
}

function statsOf(wire: NonNullable<Schedule__Output['stats']>): ScheduleStats {
  const skipped = wire.skipped.map(({ reason, count }) => {
    return [shortName('SKIP_REASON_', reason), Number(count)] as const
  })
  return {
    ...counts(wire, 'completedCount', 'failedCount', 'cancelledCount', 'missedCount'),
    ...pick(wire, 'consecutiveFailures', 'bufferedCount', 'runningCount'),
    skipped: Object.fromEntries(skipped),
  }
}

function datesOf(times: Schedule__Output['nextTimes']): Date[] {
  return times.flatMap((time) => dateOf(time) ?? [])
}

type WireMatching = ResponseOf<'ListScheduleMatchingTimes'>['times'][number]

export function matchingTimesOf(times: readonly WireMatching[]): MatchingTime[] {
  return times.flatMap((time) => {
    const nominalTime = dateOf(time.nominalTime)
    if (nominalTime === undefined) return []
    const { localTime, note } = time
    const skipReason = optionalName('SKIP_REASON_', time.skipReason)
    return { nominalTime, localTime, runTime: dateOf(time.runTime), skipReason, note }
  })
}

export function occurrenceOf(wire: Task__Output): Occurrence | undefined {
  const nominalTime = dateOf(wire.nominalTime)
  if (nominalTime === undefined) return undefined
  return {
    taskId: wire.taskId,
    nominalTime,
    state: shortName('TASK_STATE_', wire.state),
    skipReason: optionalName('SKIP_REASON_', wire.skipReason),
    triggerSource: shortName('TRIGGER_SOURCE_', wire.triggerSource),
    missedCount: wire.missedCount,
    endTime: dateOf(wire.endTime),
  }
}

export function scheduleExplanationOf(wire: ResponseOf<'ExplainSchedule'>): ScheduleExplanation {
  return {
    summary: wire.summary,
    explanations: wire.explanations.map(explanationOf),
    nextTimes: matchingTimesOf(wire.nextTimes),
  }
}
