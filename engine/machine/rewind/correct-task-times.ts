// Applies CorrectTaskTimes, which repairs the times that a wrong clock has written into a task once
// the shard clock has been rewound. tasks/wrong-times.ts recognises them.
//   REWIND-2. A correction makes no task start before a time that was named for it, unless the
//       operator has said that the wrong clock computed such times. A second one changes nothing.

import type { CorrectTaskTimes, Outcome } from '../command.ts'
import { editBarrier } from '../groups/barriers.ts'
import { sweepChildren } from '../groups/cancel-descendants.ts'
import { limits } from '../limits.ts'
import { barrierOf, isBlocked, stageOf } from '../records/family-records.ts'
import type { TaskRecord } from '../records/records.ts'
import {
  addExtra,
  amendEnd,
  amendFamily,
  changeTask,
  ok,
  discardTask,
  type State,
} from '../state.ts'
import { restartWrongBackoffs } from '../steps/step-backoffs.ts'
import { hasReceivedSignals } from '../steps/step-list.ts'
import { wakeIfSooner } from '../steps/step-waits.ts'
import { exclusiveKeyOf, reserve } from '../tasks/idempotency.ts'
import { isRestored } from '../tasks/lost-period.ts'
import {
  isParked,
  dueAtMs,
  hasEnded,
  isSnoozed,
  isSuspended,
  withoutJitter,
} from '../tasks/task-rules.ts'
import { notFound } from '../tasks/write-preconditions.ts'
import {
  type ClockReadings,
  findDelayStartMs,
  hasDoubtfulDelay,
  hasWrongDueTime,
  hasWrongRetryTime,
  isFutureRun,
  listDoubtfulSleeps,
} from '../tasks/wrong-times.ts'
import { isInFuture, presentMs } from '../timers/present.ts'
import { withdrawFutureRun } from './correct-schedule-times.ts'

export function correctTaskTimes(state: State, command: CorrectTaskTimes): Outcome {
  const task = state.tasks.read(command.key)
  if (task === undefined) return notFound
  const readings = { clockMs: command.rewoundFromMs, presentMs: presentMs(state) }
  const changes = [correctDedupeWindow(state, task), correctFamilyTimers(state, task)]
  if (withdrawFutureRun(state, task))
    return { ...ok(task.version), ...(hasReceivedSignals(task) && { signalledRuns: [task.key] }) }
  if (hasEnded(task)) changes.push(correctEnd(state, task))
  else changes.push(correctWaits(state, task, readings, command.movesDelays))
  return ok(task.version, !changes.includes(true))
}

/** No window can end later than one that begins now. */
function correctDedupeWindow(state: State, task: TaskRecord): boolean {
  const wanted = exclusiveKeyOf(task)
  const held = wanted && state.reservations.read(wanted.key)
  if (wanted === undefined || held?.task !== task.key) return false
  if (!isInFuture(held.untilMs - wanted.windowMs, presentMs(state))) return false
  reserve(state, wanted, task.key)
  return true
}

/** The rest of a cancel, and the next look at a record that relatives need, use the shard clock. */
function correctFamilyTimers(state: State, task: TaskRecord): boolean {
  const { sweep, keptUntilMs = 0 } = task.extra?.family ?? {}
  const renewedMs = presentMs(state) + limits.retentionRenewalMs
  const isKeptTooLong = !isParked(task) && isInFuture(keptUntilMs, renewedMs)
  const isSweepLate = isInFuture(sweep?.dueMs ?? 0, presentMs(state))
  if (isKeptTooLong) amendFamily(state, task, { keptUntilMs: renewedMs })
  if (isSweepLate) sweepChildren(state, task)
  return isKeptTooLong || isSweepLate
}

/** A task's retention counts from its end, which was stamped with the shard clock. */
function correctEnd(state: State, task: TaskRecord): boolean {
  const nowMs = presentMs(state)
  if (!isInFuture(task.endedAtMs, nowMs)) return false
  if (!isFutureRun(task, nowMs)) {
    amendEnd(state, task, Math.min(task.updatedAtMs, nowMs))
    return true
  }
  // The record of a run that was early has to outlast its time, or the run would be repeated. So
  // does the record of a range of skipped times, some of which have really passed by now.
  const { firstMissedMs = 0 } = task.origin?.run ?? {}
  if (task.state !== 'SKIPPED' || (firstMissedMs !== 0 && firstMissedMs <= nowMs)) return false
  // These times will still take place, so the schedule must not remember them as skipped.
  discardTask(state, task)
  return true
}

function correctWaits(
  state: State,
  task: TaskRecord,
  readings: ClockReadings,
  movesDelays: boolean,
): boolean {
  const { presentMs: nowMs } = readings
  const { version } = task
  // A change replaces the time of the last write, so everything is decided before it.
  const definition = chooseDefinition(task, readings, movesDelays)
  const retryMs = chooseRetryTime(task, readings)
  const sleeps = movesDelays ? listDoubtfulSleeps(task, nowMs) : []
  const lateStage = isInFuture(barrierOf(task)?.sinceMs ?? 0, nowMs) ? stageOf(task) : undefined
  const isMoved = definition !== task.definition || retryMs !== task.nextAttemptAtMs
  const isAgeWrong = isInFuture(task.extra?.agesFromMs ?? 0, Math.max(nowMs, task.nextAttemptAtMs))
  // The backup was made after the jump, so the old cluster may have run the task (RESTORED-1).
  const isFromBackup = isRestored(state, task.number) && isInFuture(task.createdAtMs, nowMs)
  if (isFromBackup && hasWrongDueTime(task, readings)) amendFamily(state, task, { isInDoubt: true })
  if (isMoved || isAgeWrong || sleeps.length > 0 || lateStage !== undefined) {
    changeTask(state, task, task.state, (t) => {
      const { steps, agesFromMs = 0 } = t.extra ?? {}
      const wasSnoozed = isSnoozed(t)
      // A digest's delay counts from its creation, so a second correction would move it again.
      if (isMoved && t.extra?.collected) t.createdAtMs = Math.min(t.createdAtMs, nowMs)
      t.definition = definition
      if (t.state === 'RETRYING') t.nextAttemptAtMs = Math.max(retryMs, dueAtMs(definition))
      else if (isMoved && t.nextAttemptAtMs > 0) t.nextAttemptAtMs = dueAtMs(definition)
      const ageMs = wasSnoozed && !isBlocked(t) ? t.nextAttemptAtMs : nowMs
      if (agesFromMs > ageMs) addExtra(t, { agesFromMs: ageMs })
      if (lateStage !== undefined) editBarrier(t, lateStage, { sinceMs: nowMs })
      if (steps === undefined) return
      const list = steps.list.map((step) => {
        const endedAtMs = nowMs + step.endedAtMs - step.startedAtMs
        return sleeps.includes(step) ? { ...step, startedAtMs: nowMs, endedAtMs } : step
      })
      addExtra(t, { steps: { ...steps, list } })
    })
  }
  restartWrongBackoffs(state, task)
  wakeIfSooner(state, task)
  return task.version !== version
}

function chooseDefinition(
  task: TaskRecord,
  readings: ClockReadings,
  movesDelays: boolean,
): TaskRecord['definition'] {
  const { definition } = task
  const { presentMs: nowMs } = readings
  if (hasWrongDueTime(task, readings)) {
    const atOnce = { ...definition, fireAtMs: nowMs }
    return task.state === 'PENDING' ? atOnce : withoutJitter(atOnce)
  }
  if (!movesDelays || !hasDoubtfulDelay(task, nowMs)) return definition
  const delayMs = Math.max(0, definition.fireAtMs - findDelayStartMs(task))
  return { ...definition, fireAtMs: nowMs + delayMs }
}

/** Nobody knows how much of a backoff has passed, so it begins again. */
function chooseRetryTime(task: TaskRecord, readings: ClockReadings): number {
  const { nextAttemptAtMs, updatedAtMs } = task
  const { clockMs, presentMs: nowMs } = readings
  const isRetry = task.state === 'RETRYING' && !isSuspended(task) && nextAttemptAtMs > nowMs
  if (!isRetry || !hasWrongRetryTime(task, readings)) return nextAttemptAtMs
  return nextAttemptAtMs <= clockMs ? nowMs : nowMs + Math.max(0, nextAttemptAtMs - updatedAtMs)
}
