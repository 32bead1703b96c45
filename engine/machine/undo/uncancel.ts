// Takes back the cancel of a task that a bulk operation has marked (cancel-marks.ts). The task
// waits again with its attempts, its due time and its place in its ordering key. A dead letter
// becomes a dead letter again, and does not run.
//   UNDO-2. A task that waits for others keeps its mark until FinishUncancel, and its wait does not
//       end before that. A large group comes back over many log entries. Its parent would otherwise
//       run, or fail, as soon as the first children had finished. A waiter that was not cancelled
//       itself gets the mark when the first of its tasks comes back.

import type { FinishUncancel, Outcome, UncancelTask } from '../command.ts'
import { ancestorsOf } from '../groups/ancestors.ts'
import { countAnew, countRedrive, editBarrier, endWaitIfComplete } from '../groups/barriers.ts'
import { type Barrier, hasBarrier } from '../records/family-records.ts'
import type { CancelMark, Failure, Reservation, TaskRecord } from '../records/records.ts'
import { taskStates } from '../records/states.ts'
import { noteUncancelledRun, wasJitteredAtPause } from '../schedules/jittered-runs.ts'
import {
  mustWait,
  refuseIfTooManyWait,
  rejoinSchedule,
  scheduleOf,
} from '../schedules/run-slots.ts'
import {
  addExtra,
  addFamily,
  amendCancelMark,
  changeTask,
  nowMs,
  ok,
  setCancelMark,
  type State,
} from '../state.ts'
import { exclusiveKeyOf, findLiveReservation, reserve } from '../tasks/idempotency.ts'
import { computeDueMsAfterEdit, markIfMayHaveRunBeforeRestore } from '../tasks/lost-period.ts'
import { refuseIfAncestorCancelled, refuseIfDedupeKeyTaken } from '../tasks/write-preconditions.ts'
import { dueAtMs, hasEnded } from '../tasks/task-rules.ts'
import { buildCancelMark, clearCancelMark } from './cancel-marks.ts'
import { collectEndedCalls } from '../steps/step-waits.ts'
import { presentMs } from '../timers/present.ts'

export function uncancelTask(state: State, { key, operation }: UncancelTask): Outcome {
  const task = state.tasks.read(key)
  if (task === undefined) return { ok: false, code: 'TASK_NOT_FOUND', version: 0 }
  const { version } = task
  if (task.state !== 'CANCELLED') return ok(version, true)
  const mark = task.extra?.cancelMark
  if (mark?.operation !== operation) return { ok: false, code: 'TASK_ENDED', version }
  if (mark.failure !== undefined) return restoreDeadLetter(state, task, mark, mark.failure)
  if (task.lease !== undefined) return { ok: false, code: 'TASK_IN_FLIGHT', version }
  if (task.origin?.run !== undefined && scheduleOf(state, task) === undefined) {
    return { ok: false, code: 'SCHEDULE_NOT_FOUND', version }
  }
  const reservation = computeRemainingReservation(state, task)
  const refused =
    refuseIfIncomplete(state, task, mark) ??
    refuseIfAncestorCancelled(state, task) ??
    refuseIfHeldByPause(state, task) ??
    refuseIfTooManyWait(state, task) ??
    (reservation && refuseIfDedupeKeyTaken(state, task))
  if (refused !== undefined) return refused
  resumeWaiting(state, task, mark)
  noteUncancelledRun(state, task)
  if (reservation && !findLiveReservation(state, reservation.key)) reserve(state, reservation, key)
  countRedrive(state, task, 'cancelled', (waiter, barrier) => {
    if (hasEnded(waiter) || waiter.extra?.cancelMark !== undefined || !mayGetTasksBack(barrier))
      return
    amendCancelMark(state, waiter, buildCancelMark(waiter, operation))
  })
  return ok(task.version)
}

export function finishUncancel(state: State, { key, operation }: FinishUncancel): Outcome {
  const task = state.tasks.read(key)
  if (task?.extra?.cancelMark?.operation !== operation || task.state === 'CANCELLED') {
    return ok(task?.version ?? 0, true)
  }
  clearCancelMark(state, task)
  collectEndedCalls(state, task)
  endWaitIfComplete(state, task)
  return ok(task.version)
}

/** Unlike a task that waits again, a dead letter needs neither its schedule nor its parent. */
function restoreDeadLetter(
  state: State,
  task: TaskRecord,
  mark: CancelMark,
  { endedAtMs, endReason, endNote }: Failure,
): Outcome {
  const refused =
    (mark.removedCount > 0 ? refuseIfIncomplete(state, task, mark) : undefined) ??
    refuseIfAncestorCancelled(state, task)
  if (refused !== undefined) return refused
  changeTask(state, task, 'FAILED', (t) => {
    t.endedAtMs = endedAtMs
    t.endReason = endReason
    addExtra(t, { endNote })
    setCancelMark(t, undefined)
  })
  countAnew(state, task, 'cancelled')
  return ok(task.version)
}

function resumeWaiting(state: State, task: TaskRecord, mark: CancelMark): void {
  const wasRunning = taskStates[mark.state].isLeased
  markIfMayHaveRunBeforeRestore(state, task, viewBeforeCancel(task, mark))
  const life = scheduleOf(state, task)?.life
  const needsSlot = life !== undefined && mustWait(life, task)
  changeTask(state, task, needsSlot || mark.state === 'PENDING' ? 'PENDING' : 'RETRYING', (t) => {
    t.endedAtMs = 0
    t.endReason = 'NONE'
    if (t.extra?.slot === 'AWAITED' && !hasExpiredInBuffer(state, t)) {
      // The wait for a slot must not use up its start deadline or its maximum age.
      t.definition = {
        ...t.definition,
        fireAtMs: Math.max(t.definition.fireAtMs, presentMs(state)),
      }
    }
    // A task that was running or blocked had no time for its next attempt.
    // A suspended job runs at once, to find out what has ended in the meantime.
    const plannedMs = t.extra?.snoozeKind === 'STEPS' ? 0 : mark.nextAttemptAtMs
    const dueMs =
      plannedMs || Math.max(presentMs(state), computeDueMsAfterEdit(state, t.definition))
    t.nextAttemptAtMs = dueMs
    // The operation itself may have ended the wait, by cancelling the awaited tasks first (UNDO-2).
    const before = t.extra?.family?.before
    if (before?.state === 'PASSED' && mayGetTasksBack(before)) {
      editBarrier(t, 'before', { state: 'SEALED', sinceMs: nowMs(state) })
    }
    // The attempt that the cancel has interrupted does not count against the retry policy.
    const attemptsBefore = (t.extra?.attemptsBefore ?? 0) + Number(wasRunning)
    addExtra(t, { endNote: '', attemptsBefore })
    if (t.extra?.family !== undefined) addFamily(t, { keptUntilMs: 0 })
    if (!hasBarrier(t)) setCancelMark(t, undefined)
    // A run that waits for a slot keeps no time for its next attempt, but its backoff must hold.
    if (needsSlot && mark.state === 'RETRYING') t.definition = { ...t.definition, fireAtMs: dueMs }
    rejoinSchedule(state, t)
  })
}

/** Unlike a redriven run, a buffered occurrence expires if it waits past its start deadline. */
function hasExpiredInBuffer(state: State, { definition, extra }: TaskRecord): boolean {
  if (extra?.redriveCount !== 0 || definition.startDeadlineMs === 0) return false
  return presentMs(state) > dueAtMs(definition) + definition.startDeadlineMs
}

/** Failed tasks count too, because an undo revives those that failed for a cancelled one. */
function mayGetTasksBack({ cancelled, failed }: Barrier): boolean {
  return cancelled + failed > 0
}

/** Returns the task with its state and time before the cancel, ignoring any wait for a slot. */
function viewBeforeCancel(task: TaskRecord, mark: CancelMark): TaskRecord {
  const nextAttemptAtMs = mark.nextAttemptAtMs || dueAtMs(task.definition)
  const was = { ...task, state: mark.state, nextAttemptAtMs }
  addExtra(was, { slot: undefined })
  return was
}

/** Refuses a task if an ancestor is gone, or a record that it needs to run (GROUP-4). */
function refuseIfIncomplete(state: State, task: TaskRecord, mark: CancelMark): Outcome | undefined {
  const top = ancestorsOf(state.tasks, task).at(-1) ?? task
  if (mark.removedCount === 0 && top.extra?.family?.link === undefined) return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'INCOMPLETE' }
}

/**
 * Refuses an occurrence that was cancelled in the buffer, or during its jitter, if its schedule is
 * paused now. It would come back like a redriven run, which a pause does not hold.
 */
function refuseIfHeldByPause(state: State, task: TaskRecord): Outcome | undefined {
  const wasBuffered = task.extra?.slot === 'AWAITED' && task.extra.redriveCount === 0
  const schedule = scheduleOf(state, task)
  if (schedule?.paused !== true) return undefined
  if (!wasBuffered && !wasJitteredAtPause(schedule, task)) return undefined
  return { ok: false, code: 'RESOURCE_BUSY', version: task.version }
}

/** Returns the reservation that the task would still have if it had not been cancelled. */
function computeRemainingReservation(state: State, task: TaskRecord): Reservation | undefined {
  const reservation = exclusiveKeyOf(task)
  if (reservation === undefined || reservation.windowMs === 0) return reservation
  // Each debounced edit renews the window, and the last one may have come just before the cancel.
  const fromMs = reservation.onConflict === 'DEBOUNCE' ? task.endedAtMs : task.createdAtMs
  const windowMs = fromMs + reservation.windowMs - nowMs(state)
  return windowMs > 0 ? { ...reservation, windowMs } : undefined
}
