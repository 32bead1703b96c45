// A sweep cancels the descendants of a cancelled task. It cancels as many as the log entry's work
// budget allows, and sets a timer to continue. That way a million descendants do not stall a
// replica, and a new leader has no unfinished job to take over.
//   GROUP-3. No descendant of a cancelled task begins an attempt, even if the sweep has not reached
//       it yet.

import { ancestorsOf, readChild } from './ancestors.ts'
import { computeSizeSurcharge } from '../entry-budget.ts'
import type { Sweep } from '../records/family-records.ts'
import { setReminder } from '../tasks/idempotency.ts'
import { isRuleActive } from '../level.ts'
import type { ReservationRecord, TaskRecord } from '../records/records.ts'
import { amendFamily, type State } from '../state.ts'
import { cancelNow } from '../tasks/cancel-task.ts'
import { hasEnded } from '../tasks/task-rules.ts'
import { clearCancelMark, findOperationAbove } from '../undo/cancel-marks.ts'

const byParent = { hash: 0, reason: '', end: 'PARENT_CANCELLED' } as const
/** The key suffix of a reservation record that serves as a sweep's timer. */
const timerSuffix = '@sweep'

/**
 * Begins or continues a sweep. The newest children are cancelled first, so a child is cancelled
 * before the siblings that it waits for.
 */
export function sweepChildren(state: State, parent: TaskRecord): void {
  const family = parent.extra?.family
  let next = family?.sweep?.next ?? family?.lastChild ?? ''
  if (next === '') return
  while (next !== '' && state.expiriesLeft > 0) {
    const child = readChild(state.tasks, next, parent.number)
    state.expiriesLeft -= 1 + computeSizeSurcharge(state, child)
    next = child?.extra?.family?.link?.previous ?? ''
    // The client's cancel also covers a child that a bulk operation has cancelled before (UNDO-1).
    if (child?.extra?.cancelMark && findOperationAbove(state.tasks, child) === undefined) {
      clearCancelMark(state, child)
    }
    if (child === undefined || child.state === 'CANCELLED') continue
    if (child.state === 'FAILED') cancelDeadChild(state, parent, child)
    // A child that has failed, or was forced to run early, may have unfinished children of its own.
    if (hasEnded(child)) sweepChildren(state, child)
    else cancelNow(state, child, byParent)
  }
  const rest: Sweep = { next, dueMs: Math.max(state.clockMs, 1) }
  amendFamily(state, parent, { sweep: next === '' ? undefined : rest })
  // A record has only one timer (TASK-2). The parent's lease uses it until the handler has stopped,
  // which may take hours (LEASE-7). So a reservation that expires at once serves as a second timer.
  if (next !== '' && parent.lease !== undefined && isRuleActive(state, 'sweepsIgnoreLeases')) {
    setReminder(state, { key: parent.key + timerSuffix, task: parent.key }, rest.dueMs)
  }
}

/**
 * Nobody can redrive a dead letter below a cancelled task. If it stayed, it would outlive that
 * task's record, and the next bulk redrive would then run it after all.
 */
function cancelDeadChild(state: State, parent: TaskRecord, child: TaskRecord): void {
  if (!isRuleActive(state, 'deadLettersStay')) return
  if (!ancestorsOf(state.tasks, child).some((ancestor) => ancestor.state === 'CANCELLED')) return
  // The cancel changes the parent's tally at once. Mark our object as dirty first, or the cache may
  // have dropped it, and the tally would go to a second object of the same record.
  amendFamily(state, parent, {})
  cancelNow(state, child, byParent)
}

/** Continues the sweep, if any, for which an expired reservation was the timer. */
export function resumeSweep(state: State, { key, task }: ReservationRecord): void {
  const parent = key.endsWith(timerSuffix) ? state.tasks.read(task) : undefined
  if (parent?.extra?.family?.sweep !== undefined && key === task + timerSuffix) {
    sweepChildren(state, parent)
  }
}
