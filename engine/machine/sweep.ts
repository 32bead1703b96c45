// Cancels the descendants of a cancelled task: as many as the entry's budget allows, and the rest
// by a timer, so that a million of them stall no replica and a new leader has nothing to take over.
//   GROUP-3. No attempt begins below a cancelled task, even where the sweep has not arrived yet.

import { childAt } from './ancestors.ts'
import type { Sweep } from './family-records.ts'
import { setReminder } from './idempotency.ts'
import { follows } from './level.ts'
import type { ReservationRecord, TaskRecord } from './records.ts'
import { amendTask, type State } from './state.ts'
import { cancelNow } from './task-commands.ts'
import { hasEnded } from './tasks.ts'

const byParent = { hash: 0, reason: '', end: 'PARENT_CANCELLED' } as const
/** Ends the key of a reservation that serves as a sweep's timer. */
const timerSuffix = '@sweep'

/** Begins or continues. The newest go first, so a follower goes before its predecessor. */
export function sweepChildren(state: State, parent: TaskRecord): void {
  const family = parent.extra?.family
  let next = family?.sweep?.next ?? family?.lastChild ?? ''
  if (next === '') return
  while (next !== '' && state.expiriesLeft > 0) {
    state.expiriesLeft -= 1
    const child = childAt(state.tasks, next, parent.number)
    next = child?.extra?.family?.link?.previous ?? ''
    if (child === undefined || child.state === 'CANCELLED') continue
    // One that has failed, or was forced to run, may have unfinished children of its own.
    if (hasEnded(child)) sweepChildren(state, child)
    else cancelNow(state, child, byParent)
  }
  const rest: Sweep = { next, dueMs: Math.max(state.clockMs, 1) }
  amendTask(state, parent, { sweep: next === '' ? undefined : rest })
  // A record has one timer (TASK-2), and the lease needs it until the parent's handler has stopped,
  // which may take hours (LEASE-7). So a reservation that expires at once stands in for the timer.
  if (next !== '' && parent.lease !== undefined && follows(state, 'sweepsIgnoreLeases')) {
    setReminder(state, { key: parent.key + timerSuffix, task: parent.key }, rest.dueMs)
  }
}

/** Continues the sweep, if any, for which an expired reservation was the timer. */
export function resumeSweep(state: State, { key, task }: ReservationRecord): void {
  const parent = key.endsWith(timerSuffix) ? state.tasks.read(task) : undefined
  if (parent?.extra?.family?.sweep !== undefined && key === task + timerSuffix) {
    sweepChildren(state, parent)
  }
}
