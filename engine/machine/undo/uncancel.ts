// Takes back the cancel of a task that a bulk operation has marked (cancel-marks.ts). The task
// waits again with its attempts, its due time and its place in its ordering key.
//   UNDO-2. A task that waits for others keeps its mark until FinishUncancel, and its wait does not
//       end before that. A large group comes back over many log entries. Its parent would otherwise
//       run, or fail, as soon as the first children had finished.

import type { FinishUncancel, Outcome, UncancelTask } from '../command.ts'
import { ancestorsOf } from '../groups/ancestors.ts'
import { countRedrive, endWaitIfComplete } from '../groups/barriers.ts'
import { hasBarrier } from '../records/family-records.ts'
import type { CancelMark, Reservation, TaskRecord } from '../records/records.ts'
import { taskStates } from '../records/states.ts'
import {
  mustWait,
  refuseIfTooManyWait,
  rejoinSchedule,
  scheduleOf,
} from '../schedules/run-slots.ts'
import { addExtra, addFamily, changeTask, nowMs, ok, setCancelMark, type State } from '../state.ts'
import { exclusiveKeyOf, findLiveReservation, reserve } from '../tasks/idempotency.ts'
import { refuseIfAncestorCancelled, refuseIfDedupeKeyTaken } from '../tasks/task-commands.ts'
import { clearCancelMark } from './cancel-marks.ts'

export function uncancelTask(state: State, { key, operation }: UncancelTask): Outcome {
  const task = state.tasks.read(key)
  if (task === undefined) return { ok: false, code: 'TASK_NOT_FOUND', version: 0 }
  const { version } = task
  if (task.state !== 'CANCELLED') return ok(version, true)
  const mark = task.extra?.cancelMark
  if (mark?.operation !== operation) return { ok: false, code: 'TASK_ENDED', version }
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
  if (reservation && !findLiveReservation(state, reservation.key)) reserve(state, reservation, key)
  countRedrive(state, task, 'cancelled')
  return ok(task.version)
}

export function finishUncancel(state: State, { key, operation }: FinishUncancel): Outcome {
  const task = state.tasks.read(key)
  if (task?.extra?.cancelMark?.operation !== operation || task.state === 'CANCELLED') {
    return ok(task?.version ?? 0, true)
  }
  clearCancelMark(state, task)
  endWaitIfComplete(state, task)
  return ok(task.version)
}

function resumeWaiting(state: State, task: TaskRecord, mark: CancelMark): void {
  const wasRunning = taskStates[mark.state].isLeased
  const dueMs = wasRunning ? nowMs(state) : mark.nextAttemptAtMs
  const life = scheduleOf(state, task)?.life
  const needsSlot = life !== undefined && mustWait(life, task)
  changeTask(state, task, needsSlot || mark.state === 'PENDING' ? 'PENDING' : 'RETRYING', (t) => {
    t.endedAtMs = 0
    t.endReason = 'NONE'
    t.nextAttemptAtMs = dueMs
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

/** Refuses a task if an ancestor is gone, or a record that it needs to run (GROUP-4). */
function refuseIfIncomplete(state: State, task: TaskRecord, mark: CancelMark): Outcome | undefined {
  const top = ancestorsOf(state.tasks, task).at(-1) ?? task
  if (mark.removedCount === 0 && top.extra?.family?.link === undefined) return undefined
  return { ok: false, code: 'GROUP_REFUSED', version: task.version, fault: 'INCOMPLETE' }
}

/**
 * Refuses an occurrence that was cancelled in the buffer of a schedule that is paused now. It would
 * come back like a redriven run, which a pause does not hold.
 */
function refuseIfHeldByPause(state: State, task: TaskRecord): Outcome | undefined {
  const wasBuffered = task.extra?.slot === 'AWAITED' && task.extra.redriveCount === 0
  if (!wasBuffered || scheduleOf(state, task)?.paused !== true) return undefined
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
