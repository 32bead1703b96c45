// Judges the times of a task on a shard whose clock has run ahead of the present. A record does not
// say whether a client named its due time, or whether that was "now" by a wrong clock. But it has
// the times of its writes, and a write that seems to lie in the future was made by such a clock.
//   PRESENT-2. A time that a client or a schedule has named waits for the present, even if the
//       shard clock has passed it. A task that was due at once, or that has already begun, goes on.

import { limits } from '../limits.ts'
import type { TaskRecord } from '../records/records.ts'
import { isOwn } from '../records/schedule-records.ts'
import type { StepRecord } from '../records/step-records.ts'
import { isTimed, listWaitingSteps } from '../steps/step-list.ts'
import { isInFuture } from '../timers/present.ts'
import { dueAtMs, isSuspended } from './task-rules.ts'

export interface ClockReadings {
  /** The time at which the shard clock has stopped. */
  readonly clockMs: number
  readonly presentMs: number
}

/** Computes when a task that is due by the shard clock may start by the present clocks. */
export function computeEarliestStartMs(task: TaskRecord, readings: ClockReadings): number {
  const { nextAttemptAtMs, state, definition, extra } = task
  const { presentMs } = readings
  if (nextAttemptAtMs <= presentMs) return nextAttemptAtMs
  const isDue = hasWrongDueTime(task, readings)
  if (state === 'PENDING') return isDue ? presentMs : nextAttemptAtMs
  const dueMs = isDue ? presentMs : dueAtMs(definition)
  const sleeps = isSuspended(task) && extra?.steps?.hasUnseenEnd !== true ? listSleeps(task) : []
  if (sleeps.length > 0)
    return Math.max(dueMs, Math.min(nextAttemptAtMs, ...sleeps.map(({ endedAtMs }) => endedAtMs)))
  // The wrong clock has measured such a backoff from its beginning to its end, so it has passed.
  return Math.max(dueMs, hasWrongRetryTime(task, readings) ? presentMs : nextAttemptAtMs)
}

/** Returns whether the task's due time lies in the future only because a clock was wrong. */
export function hasWrongDueTime(task: TaskRecord, { clockMs, presentMs }: ClockReadings): boolean {
  const { definition, createdAtMs, updatedAtMs, lease } = task
  const { fireAtMs } = definition
  if (fireAtMs <= presentMs) return false
  // The wrong clock has started this task. Holding back its retries would not undo that.
  const begunMs = task.state === 'PENDING' ? 0 : Math.max(updatedAtMs, lease?.grantedAtMs ?? 0)
  if (isInFuture(begunMs, presentMs) && !isInFuture(fireAtMs, begunMs)) return true
  if (isFutureRun(task, presentMs)) return false
  // Before feature level 15, a shard makes callbacks, runs and tasks that have waited for others
  // due at its clock's time. For any other task, that is a date which a client happened to name.
  const isMadeDue = task.extra?.cause ?? task.origin ?? task.extra?.family?.before
  if (fireAtMs === clockMs && isMadeDue !== undefined) return true
  const isDueWhenWritten = (writtenMs: number): boolean =>
    isInFuture(writtenMs, presentMs) &&
    Math.abs(fireAtMs - writtenMs) <= limits.clockDifferenceMsMax
  return isDueWhenWritten(createdAtMs) || isDueWhenWritten(updatedAtMs)
}

/** Returns whether the wait before a retry counts from the time of a wrong clock. */
export function hasWrongRetryTime(task: TaskRecord, readings: ClockReadings): boolean {
  // Before feature level 15, a released task is due at the shard clock's time.
  if (task.nextAttemptAtMs === readings.clockMs) return true
  return isInFuture(task.updatedAtMs, readings.presentMs)
}

/** Returns whether a schedule has created this task for a time that has yet to come. */
export function isFutureRun({ origin }: TaskRecord, presentMs: number): boolean {
  const source = origin?.run?.source ?? 'SCHEDULE'
  return origin !== undefined && origin.nominalMs > presentMs && isOwn(source)
}

/**
 * Returns whether the task was created for a later time under a wrong clock. If the client gave a
 * delay, that time is too late. If it gave a date, it is right. The record does not say which.
 */
export function hasDoubtfulDelay(task: TaskRecord, presentMs: number): boolean {
  const { state, createdAtMs, definition, origin } = task
  if (state !== 'PENDING' || origin !== undefined) return false
  const isFromWrongClock = isInFuture(Math.min(createdAtMs, findDelayStartMs(task)), presentMs)
  return isFromWrongClock && isInFuture(definition.fireAtMs, createdAtMs)
}

/** Any write may have named a new due time, but the events that a digest collects do not. */
export function findDelayStartMs({ createdAtMs, updatedAtMs, extra }: TaskRecord): number {
  return extra?.collected === undefined ? updatedAtMs : createdAtMs
}

/** Lists the sleeps that began under a wrong clock, and are in doubt in the same way. */
export function listDoubtfulSleeps(task: TaskRecord, presentMs: number): StepRecord[] {
  return listSleeps(task).filter(({ startedAtMs }) => isInFuture(startedAtMs, presentMs))
}

/** To a clock, the timeout of a wait for a signal is a sleep like any other. */
function listSleeps(task: TaskRecord): StepRecord[] {
  return listWaitingSteps(task).filter(isTimed)
}
