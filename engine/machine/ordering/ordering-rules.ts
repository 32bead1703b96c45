// Enforces ordering keys: tasks with the same key run one at a time, in order. Every replica
// checks this when it applies a grant. The sorted lists themselves are in ordering-keys.ts.

import type { LeaseIndex } from '../attempts/leases.ts'
import type { DueRow } from '../machine.ts'
import type { Order } from './ordering-keys.ts'
import type { TaskRecord } from '../records/records.ts'
import { buildDueExtra, timerOfTask } from '../tasks/task-rules.ts'
import type { Timers } from '../timers/timers.ts'

/** The part of a shard's state that decides which task may start. */
export interface OrderState {
  clockMs: number
  readonly leases: LeaseIndex
  readonly timers: Timers
  readonly order: Order
}

/**
 * Adds a task's new timer to the list of its ordering key. A first attempt that is too far in the
 * future to be held in memory is registered later, when its timer is loaded from disk.
 */
export function registerOrder(state: OrderState, row: DueRow): void {
  const turn = row.extra?.turn
  if (turn === undefined) return
  if (turn.isBetween || row.dueMs < state.timers.boundMs) state.order.add(row)
}

export function restoreHolder(state: OrderState, task: TaskRecord): void {
  if (task.lease === undefined) registerOrder(state, timerOfTask(task))
  else state.leases.add(task)
}

/**
 * Returns whether another task with the same ordering key is in flight or comes first (ORDER-7).
 * A grant is checked against the shard clock, even if that is ahead of `asOfMs`. A leader that
 * judged otherwise would propose the refused grant again and again.
 */
export function isBlockedByOrder(state: OrderState, task: TaskRecord, asOfMs: number): boolean {
  if (task.definition.extra?.orderingKey === undefined) return false
  const turn = buildDueExtra(task)?.turn
  if (turn === undefined) return false
  const clockMs = Math.max(asOfMs, state.clockMs)
  return (
    state.leases.countAt(turn.orderingKey) > 0 || state.order.isBehind(turn, task.number, clockMs)
  )
}

/** Returns the key of the task that blocks this one, so that users can be shown why it waits. */
export function findTaskAhead(state: OrderState, task: TaskRecord): string | undefined {
  const turn = buildDueExtra(task)?.turn
  if (turn === undefined) return undefined
  const underWay = state.leases.firstAt(turn.orderingKey)
  return underWay ?? state.order.findAhead(turn, task.number, state.clockMs)
}
