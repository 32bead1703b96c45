// Maps a schedule's record to the Schedule message of the public API.

import { withoutInputForm } from '#engine/kernel/input-form'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { tzdataVersion } from '#engine/schedule/index'
import { resumeTimeline, type ScheduleTimes } from '#engine/leader/schedules/schedule-times'
import { decodeSchedule, type ScheduleMessage } from '#engine/shard/codec/schedule-spec'
import { specToWire } from '#engine/shard/codec/task-spec'
import { formatEtag, visibleState } from '#engine/shard/task-output'
import {
  findJitterEndMs,
  idOf,
  lifeOf,
  occurrenceKey,
  type ScheduleLife,
  type ScheduleRecord,
  skipReasons,
  splitKey,
  type TaskRecord,
} from '#machine'
import { apiLimits, type MessageOutputs, wholeMessage } from '#proto'
import { findRememberedRun, runOutcomeToWire } from './last-outcomes.ts'
import { toExportedSpec } from './portable-spec.ts'
import { summarizeSpec } from './schedule-summary.ts'

/** The maximum length of `running_task_ids`. */
const runningNamedMax = 100

interface ScheduleView {
  readonly shard: number
  readonly clockMs: number
  /** If false, the message omits the payload, metadata and running tasks, and has one next time. */
  readonly full: boolean
  /** The compiled times, or undefined if this node cannot evaluate the schedule. */
  readonly times: ScheduleTimes | undefined
  /** The task of the newest occurrence, if it is still retained. */
  readonly lastTask: TaskRecord | undefined
  /** Whether the message is for an export, or for the comparison with a resource file. */
  readonly isPortable?: boolean | undefined
}

export function scheduleToWire(schedule: ScheduleRecord, view: ScheduleView): Output<'Schedule'> {
  const { namespace, id } = splitKey(schedule.key)
  const life = lifeOf(schedule)
  const stored = view.times?.stored ?? decodeSchedule(schedule.spec)
  const { message, localDays = false } = stored
  const template = templateToWire(schedule, message)
  const { pause } = life
  const { lastTask } = view
  const lastState = lastTask
    ? visibleState(lastTask, view.clockMs)
    : findRememberedRun(life, life.lastTaskMs)?.state
  const runId = (nominalMs: number): string => idOf(occurrenceKey(schedule.key, nominalMs))
  return {
    ...message,
    namespace,
    scheduleId: id,
    spec: view.isPortable ? toExportedSpec(schedule, stored, view.clockMs) : message.spec,
    metadata: view.full ? message.metadata : {},
    taskTemplate: view.full ? template : { ...template, payload: new Uint8Array(0), metadata: {} },
    state: stateOf(schedule),
    etag: formatEtag(schedule.version),
    version: String(schedule.version),
    createTime: toTimestamp(schedule.createdAtMs),
    updateTime: toTimestamp(schedule.updatedAtMs),
    pause: pause === undefined ? null : pauseToWire(pause),
    nextTimes: nextTimes(schedule, view).flatMap((ms) => toTimestamp(ms) ?? []),
    nextRunTime: toTimestamp(nextRunMs(schedule, view.times, view.clockMs)),
    lastNominalTime: toTimestamp(schedule.lastNominalMs),
    lastTaskId: life.lastTaskMs === 0 ? '' : runId(life.lastTaskMs),
    lastTaskState: `TASK_STATE_${lastState ?? 'UNSPECIFIED'}`,
    remainingRuns: String(remainingRuns(life)),
    runningTaskIds: view.full ? life.runs.slice(0, runningNamedMax).map(runId) : [],
    stats: statsToWire(schedule.key, life),
    tzdataVersion,
    shard: view.shard,
    expireTime: toTimestamp(expiresMs(life)),
    specSummary: message.spec === null ? '' : summarizeSpec(schedule.key, message.spec, localDays),
  }
}

function pauseToWire({
  reason,
  by,
  atMs,
  untilMs,
}: NonNullable<ScheduleLife['pause']>): Output<'PauseInfo'> {
  return { reason, pausedBy: by, pauseTime: toTimestamp(atMs), until: toTimestamp(untilMs) }
}

export function stateOf(schedule: ScheduleRecord): ScheduleMessage['state'] {
  if (lifeOf(schedule).isExhausted) return 'SCHEDULE_STATE_COMPLETED'
  return schedule.paused ? 'SCHEDULE_STATE_PAUSED' : 'SCHEDULE_STATE_ACTIVE'
}

/** Reconstructs the fields that the client defined, including the payload. */
export function toSubmittedSchedule(schedule: ScheduleRecord): ScheduleMessage {
  const { message } = decodeSchedule(schedule.spec)
  return { ...message, taskTemplate: templateToWire(schedule, message) }
}

export function templateToWire(
  { template }: Pick<ScheduleRecord, 'template'>,
  { taskTemplate }: ScheduleMessage,
): MessageOutputs['TaskTemplate'] {
  const { target, payload, contentType, labels, metadata } = specToWire(template.spec)
  if (taskTemplate !== null) {
    return { ...taskTemplate, payload, contentType: withoutInputForm(taskTemplate.contentType) }
  }
  // The oldest storage format has no template message, so derive it from the task definition.
  return {
    ...wholeMessage('TaskTemplate'),
    target,
    payload,
    contentType,
    labels,
    metadata,
    queue: template.queue,
    priority: template.priority,
    attemptTimeout: toDuration(template.attemptTimeoutMs),
    deliveryGuarantee: `DELIVERY_GUARANTEE_${template.guarantee}`,
  }
}

/**
 * Lists the schedule's next times. A paused schedule has some only if its pause has an end time.
 */
function nextTimes(schedule: ScheduleRecord, view: ScheduleView): number[] {
  const life = lifeOf(schedule)
  const { times } = view
  const count = Math.min(view.full ? apiLimits.nextTimesCount : 1, runsLeft(life))
  if (life.isExhausted || count === 0 || times === undefined) return []
  if (schedule.paused) {
    const untilMs = life.pause?.untilMs ?? 0
    return untilMs === 0
      ? []
      : times.evaluator.preview(Math.max(untilMs, life.settledMs + 1), count)
  }
  const next = findNextRunnableMs(schedule, times)
  if (next === 0) return []
  // The timeline omits a time that is relative to the end of the previous run, so start with it.
  const timeline = resumeTimeline(times.evaluator, schedule, Infinity)
  const listed = [next]
  while (listed.length < count) {
    const timeMs = timeline.next(listed.at(-1) as number)
    if (timeMs === undefined) break
    listed.push(timeMs)
  }
  return listed
}

/**
 * Finds the next scheduled time that will run, or 0 if there is none. It passes over times in a
 * past pause, which the shard may not have recorded as skipped yet.
 */
export function findNextRunnableMs(
  schedule: ScheduleRecord,
  times: ScheduleTimes | undefined,
): number {
  let nextMs = schedule.nextNominalMs
  if (times === undefined || times.evaluator.followsRuns) return nextMs
  // The leader corrects a time from other zone rules only when it is due, so look ahead to that.
  const timeline = resumeTimeline(times.evaluator, schedule, Infinity)
  if (timeline.isShifted && nextMs !== 0) nextMs = timeline.next(nextMs - 1) ?? 0
  for (const { fromMs, untilMs } of lifeOf(schedule).pauses) {
    const isOfPause = nextMs !== 0 && nextMs >= fromMs && nextMs < untilMs
    if (isOfPause) nextMs = timeline.next(untilMs - 1) ?? 0
  }
  return nextMs
}

/** Returns when the next run is due, or 0. That may be a run which waits for its jitter already. */
export function nextRunMs(
  schedule: ScheduleRecord,
  times: ScheduleTimes | undefined,
  nowMs: number,
): number {
  if (schedule.paused) return 0
  const plannedMs = computeNextOccurrenceDueMs(schedule, times) || Infinity
  const firstMs = Math.min(plannedMs, findJitterEndMs(lifeOf(schedule), nowMs))
  return firstMs === Infinity ? 0 : firstMs
}

function computeNextOccurrenceDueMs(
  schedule: ScheduleRecord,
  times: ScheduleTimes | undefined,
): number {
  const nextNominalMs = findNextRunnableMs(schedule, times)
  if (nextNominalMs === 0) return 0
  // Random jitter is not known in advance, so it is left out.
  if (times === undefined || times.jitter.isRandom) return nextNominalMs
  return nextNominalMs + times.jitterMs(nextNominalMs)
}

function remainingRuns({ policy, counts }: ScheduleLife): number {
  return policy.runsMax === 0 ? 0 : Math.max(0, policy.runsMax - counts.ownRuns)
}

/** Returns how many more runs `max_runs` allows, or Infinity if there is no limit. */
export function runsLeft(life: ScheduleLife): number {
  return life.policy.runsMax === 0 ? Infinity : remainingRuns(life)
}

function expiresMs({ endedAtMs, policy }: ScheduleLife): number {
  const { deleteAfterMs } = policy
  return endedAtMs === 0 || deleteAfterMs === undefined ? 0 : endedAtMs + deleteAfterMs
}

function statsToWire(key: string, life: ScheduleLife): Output<'ScheduleStats'> {
  const { counts } = life
  const skipped = skipReasons.flatMap((reason, at) => {
    const count = counts.skipped[at] ?? 0
    return count === 0 ? [] : [{ reason: `SKIP_REASON_${reason}`, count: String(count) } as const]
  })
  return {
    runCount: String(counts.runs),
    completedCount: String(counts.completed),
    failedCount: String(counts.failed),
    cancelledCount: String(counts.cancelled),
    skipped,
    missedCount: String(counts.missed),
    consecutiveFailures: life.failuresInRow,
    bufferedCount: life.buffer.length,
    runningCount: life.runningCount,
    lastSuccess: runOutcomeToWire(key, life.lastSuccess),
    lastFailure: runOutcomeToWire(key, life.lastFailure),
    expiredCount: String(counts.expired ?? 0),
    recoveredCount: String(life.recoveredCount ?? 0),
  }
}
