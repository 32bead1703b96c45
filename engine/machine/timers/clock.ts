// Applies AdvanceClock, the command that moves the shard's replicated clock. It expires sessions
// and then acts on the maintenance timers that the clock has passed: deadlines of leases and waits,
// ends of retention and of reservations, and sweeps, which cancel a task's children in slices. It
// does not fire tasks. A task is due as soon as the clock has reached its time, with no write.
//   WHEEL-1. The clock never goes back, unless an operator rewinds it (rewind/rewind-clock.ts).
//   WHEEL-4. One entry acts on at most `expiriesPerEntryMax` timers, oldest first. The rest stay
//       due.
// A replica that was restored from a snapshot has only the current timer of each record, while one
// that replayed the log may also have stale timers. To keep them identical, each timer is checked
// against its record, and only valid timers count against the budget.

import { findRemovalBlocker } from '../groups/ancestors.ts'
import { expireLease } from '../attempts/attempts.ts'
import { timeOutWait } from '../groups/barriers.ts'
import type { AdvanceClock, Outcome, SparedLeases } from '../command.ts'
import { computeSizeSurcharge } from '../entry-budget.ts'
import { mix } from '../state-hash.ts'
import { processEndedFamilyTasks } from '../tasks/task-ends.ts'
import { linksChildrenToCopy } from '../tasks/copies.ts'
import { removeReservation } from '../tasks/idempotency.ts'
import { keepForChildren, keepForRelative } from '../groups/parked-records.ts'
import type { TaskRecord } from '../records/records.ts'
import { closeLostPeriod } from '../tasks/lost-period.ts'
import type { DueRow } from '../machine.ts'
import { expireSessions, extendLiveSessions } from '../attempts/sessions.ts'
import { unlinkChild } from '../groups/siblings.ts'
import { ok, type State, type StateView } from '../state.ts'
import { resumeSweep, sweepChildren } from '../groups/cancel-descendants.ts'
import { isSameRow, isTimerOf, timerOfReservation, timerOfSchedule } from '../tasks/task-rules.ts'
import { removeTask } from '../tasks/remove-task.ts'

export function advanceClock(state: State, command: AdvanceClock): Outcome {
  const jumpMs = Math.max(0, command.clockMs - state.clockMs)
  if (command.sparesSessions) extendLiveSessions(state, jumpMs)
  state.clockMs += jumpMs
  if (jumpMs > 0) closeLostPeriod(state)
  mix(state.stateHash, state.clockMs)
  expireSessions(state)
  processEndedFamilyTasks(state)
  runMaintenance(state, command.removalsMax ?? Infinity, command.sparedLeases)
  return ok(0)
}

function runMaintenance(state: State, removalsMax: number, spared?: SparedLeases): void {
  let removalCount = 0
  // Pop the timers one at a time. Acting on a timer may set another that is already due, and that
  // one must be handled in its proper order.
  while (state.expiriesLeft > 0) {
    const row = state.timers.popExpired(state.clockMs, removalCount < removalsMax)
    if (row === undefined) return
    if (!handleExpiredTimer(state, row, spared)) continue
    state.expiriesLeft -= 1
    processEndedFamilyTasks(state)
    if (row.kind === 'RETENTION') removalCount += 1
  }
}

/** Handles an expired timer. Returns false, and does nothing, if the timer is stale. */
function handleExpiredTimer(state: State, row: DueRow, spared?: SparedLeases): boolean {
  if (row.kind === 'LEASE') {
    if (isStaleLease(state, row)) return false
    state.expiriesLeft -= computeSizeSurcharge(state, state.tasks.read(row.key))
    expireLease(state, row.key, spared)
    return true
  }
  if (row.kind === 'RESERVATION') {
    const reservation = state.reservations.read(row.key)
    if (reservation === undefined || !isSameRow(timerOfReservation(reservation), row)) return false
    removeReservation(state, reservation)
    resumeSweep(state, reservation)
    return true
  }
  const task = state.tasks.read(row.key)
  if (task === undefined || !isTimerOf(task, row)) return false
  if (row.kind === 'WAIT') timeOutWait(state, task)
  else if (row.kind === 'SWEEP') sweepChildren(state, task)
  else removeOrKeep(state, task)
  state.expiriesLeft -= computeSizeSurcharge(state, task)
  return true
}

/** Removes a record whose retention has ended, unless its family still needs it. */
function removeOrKeep(state: State, task: TaskRecord): void {
  const blocker = findRemovalBlocker(state.tasks, task)
  if (blocker !== undefined) return keepForRelative(state, task, blocker)
  if (linksChildrenToCopy(state.tasks, task)) return keepForChildren(state, task)
  unlinkChild(state, task)
  removeTask(state, task)
}

function isStaleLease(state: StateView, row: DueRow): boolean {
  return state.leases.get(row.number)?.deadlineMs !== row.dueMs
}

/** Whether memory alone shows that a timer is stale. Never reads the disk. */
export function isKnownStale(state: StateView, row: DueRow): boolean {
  return row.kind === 'LEASE' ? isStaleLease(state, row) : differsFromRecord(state, row)
}

/** Whether the row's record is in memory with another timer, or was removed. */
export function differsFromRecord(state: StateView, row: DueRow): boolean {
  if (row.kind === 'SCHEDULE') {
    const schedule = state.schedules.readMemory(row.key)
    if (schedule === undefined) return state.schedules.isChanged(row.key)
    return !isSameRow(timerOfSchedule(schedule), row)
  }
  if (row.kind === 'RESERVATION') {
    const reservation = state.reservations.readMemory(row.key)
    if (reservation === undefined) return state.reservations.isChanged(row.key)
    return !isSameRow(timerOfReservation(reservation), row)
  }
  const task = state.tasks.readMemory(row.key)
  if (task === undefined) return state.tasks.isChanged(row.key)
  return !isTimerOf(task, row)
}
