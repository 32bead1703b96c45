// Maps a schedule's record to the Schedule message of the public API.

import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { tzdataVersion } from '#engine/schedule/index'
import type { ScheduleTimes } from '#engine/scheduler/schedules/schedule-times'
import { decodeSchedule, type ScheduleMessage } from '#engine/shard/codec/schedule-spec'
import { specToWire } from '#engine/shard/codec/task-spec'
import { etagOf, visibleState } from '#engine/shard/task-output'
import {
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
import { summaryOf } from './schedule-summary.ts'

/** Runs named at most. */
const runningNamedMax = 100

interface ScheduleView {
  readonly shard: number
  readonly clockMs: number
  /** BASIC leaves out the payload, the metadata, the runs and all but one of the next times. */
  readonly full: boolean
  /** Undefined: its times can not be computed here. */
  readonly times: ScheduleTimes | undefined
  /** The task of the newest occurrence, if it is still retained. */
  readonly lastTask: TaskRecord | undefined
}

export function scheduleToWire(schedule: ScheduleRecord, view: ScheduleView): Output<'Schedule'> {
  const { namespace, id } = splitKey(schedule.key)
  const life = lifeOf(schedule)
  const { message, localDays = false } = view.times?.stored ?? decodeSchedule(schedule.spec)
  const template = templateToWire(schedule, message)
  const { pause } = life
  const { lastTask } = view
  const runId = (nominalMs: number): string => idOf(occurrenceKey(schedule.key, nominalMs))
  return {
    ...message,
    namespace,
    scheduleId: id,
    metadata: view.full ? message.metadata : {},
    taskTemplate: view.full ? template : { ...template, payload: new Uint8Array(0), metadata: {} },
    state: stateOf(schedule),
    etag: etagOf(schedule.version),
    version: String(schedule.version),
    createTime: toTimestamp(schedule.createdAtMs),
    updateTime: toTimestamp(schedule.updatedAtMs),
    pause: pause === undefined ? null : pauseToWire(pause),
    nextTimes: nextTimes(schedule, view).flatMap((ms) => toTimestamp(ms) ?? []),
    nextRunTime: toTimestamp(nextRunMs(schedule, view.times)),
    lastNominalTime: toTimestamp(schedule.lastNominalMs),
    lastTaskId: life.lastTaskMs === 0 ? '' : runId(life.lastTaskMs),
    lastTaskState: `TASK_STATE_${lastTask ? visibleState(lastTask, view.clockMs) : 'UNSPECIFIED'}`,
    remainingRuns: String(remainingRuns(life)),
    runningTaskIds: view.full ? life.runs.slice(0, runningNamedMax).map(runId) : [],
    stats: statsOf(life),
    tzdataVersion,
    shard: view.shard,
    expireTime: toTimestamp(expiresMs(life)),
    specSummary: message.spec === null ? '' : summaryOf(schedule.key, message.spec, localDays),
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

/** The client's fields of a schedule, the payload included. */
export function currentOf(schedule: ScheduleRecord): ScheduleMessage {
  const { message } = decodeSchedule(schedule.spec)
  return { ...message, taskTemplate: templateToWire(schedule, message) }
}

export function templateToWire(
  { template }: Pick<ScheduleRecord, 'template'>,
  { taskTemplate }: ScheduleMessage,
): MessageOutputs['TaskTemplate'] {
  const { target, payload, contentType, labels, metadata } = specToWire(template.spec)
  if (taskTemplate !== null) return { ...taskTemplate, payload }
  // A record of format 1 has the template only as a definition.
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

/** A paused schedule has next times only if the pause ends by itself. */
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
  const next = awaitedMs(schedule, times)
  if (next === 0) return []
  // A time that is counted from the end of a run is not among the listed ones.
  const listed = times.evaluator.preview(next, count)
  return listed[0] === next ? listed : [next, ...listed].slice(0, count)
}

/** The next time that runs. Times within a past pause do not, even if not yet settled. */
export function awaitedMs(schedule: ScheduleRecord, times: ScheduleTimes | undefined): number {
  let nextMs = schedule.nextNominalMs
  if (times === undefined || times.evaluator.followsRuns) return nextMs
  for (const { fromMs, untilMs } of lifeOf(schedule).pauses) {
    const isOfPause = nextMs !== 0 && nextMs >= fromMs && nextMs < untilMs
    if (isOfPause) nextMs = times.evaluator.next(untilMs - 1) ?? 0
  }
  return nextMs
}

export function nextRunMs(schedule: ScheduleRecord, times: ScheduleTimes | undefined): number {
  const nextNominalMs = awaitedMs(schedule, times)
  if (schedule.paused || nextNominalMs === 0) return 0
  const jitter = times?.stored.jitter
  // A random offset is not known before it is drawn.
  if (times === undefined || jitter?.isRandom === true) return nextNominalMs
  return nextNominalMs + times.jitterMs(nextNominalMs)
}

function remainingRuns({ policy, counts }: ScheduleLife): number {
  return policy.runsMax === 0 ? 0 : Math.max(0, policy.runsMax - counts.ownRuns)
}

/** Infinity: it has no bound. */
export function runsLeft(life: ScheduleLife): number {
  return life.policy.runsMax === 0 ? Infinity : remainingRuns(life)
}

function expiresMs({ endedAtMs, policy }: ScheduleLife): number {
  const { deleteAfterMs } = policy
  return endedAtMs === 0 || deleteAfterMs === undefined ? 0 : endedAtMs + deleteAfterMs
}

function statsOf(life: ScheduleLife): Output<'ScheduleStats'> {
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
  }
}
