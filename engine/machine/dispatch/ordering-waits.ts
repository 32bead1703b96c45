// Enforces ordering keys: tasks with the same key run one at a time, in order. A due task that is
// blocked by an earlier one is parked on a wait list, and is moved to the ready queue when its turn
// comes. The sorted lists themselves are in ordering-keys.ts.

import type { LeaseIndex } from '../attempts/leases.ts'
import type { DueRow } from '../machine.ts'
import type { Order } from './ordering-keys.ts'
import { buildShare, enqueue, computeParkedPosition } from './queue-assignment.ts'
import type { ReadyLanes } from './ready.ts'
import type { TaskRecord } from '../records/records.ts'
import { buildDueExtra, timerOfTask } from '../tasks/task-rules.ts'
import type { Timers } from '../timers/timers.ts'
import { orderWaitList } from './wait-list.ts'

/** The part of a shard's state that decides which task may start. */
export interface QueueState {
  clockMs: number
  readonly leases: LeaseIndex
  readonly timers: Timers
  readonly ready: ReadyLanes
  readonly order: Order
}

/**
 * Adds a task's new timer to the list of its ordering key. A first attempt that is too far in the
 * future to be held in memory is registered later, when its timer is loaded from disk.
 */
export function registerOrder(state: QueueState, row: DueRow): void {
  const turn = row.extra?.turn
  if (turn === undefined) return
  if (turn.isBetween || row.dueMs < state.timers.boundMs) state.order.add(row)
}

export function restoreHolder(state: QueueState, task: TaskRecord): void {
  if (task.lease === undefined) registerOrder(state, timerOfTask(task))
  else state.leases.add(task)
}

/**
 * Returns whether another task with the same ordering key is in flight or comes first (ORDER-7).
 * A grant is checked against the shard clock, even if that is ahead of `asOfMs`. A leader that
 * judged otherwise would propose the refused grant again and again.
 */
export function isBlockedByOrder(state: QueueState, task: TaskRecord, asOfMs: number): boolean {
  if (task.definition.extra?.orderingKey === undefined) return false
  const turn = buildDueExtra(task)?.turn
  if (turn === undefined) return false
  const clockMs = Math.max(asOfMs, state.clockMs)
  return (
    state.leases.countAt(turn.orderingKey) > 0 || state.order.isBehind(turn, task.number, clockMs)
  )
}

/** Returns the key of the task that blocks this one, so that users can be shown why it waits. */
export function findTaskAhead(state: QueueState, task: TaskRecord): string | undefined {
  const turn = buildDueExtra(task)?.turn
  if (turn === undefined) return undefined
  const underWay = state.leases.firstAt(turn.orderingKey)
  return underWay ?? state.order.findAhead(turn, task.number, state.clockMs)
}

/** Sends a due row to the ready lanes or, if it is blocked, to the wait list. */
export function enqueueInOrder(
  state: QueueState,
  row: DueRow,
  queue: string,
  asOfMs: number,
): void {
  const turn = row.extra?.turn
  if (turn === undefined) {
    enqueue(state.ready, row, queue)
    return
  }
  // The timer is stale: the task has a different timer now, or none.
  if (!state.order.has(row)) return
  const isFree = state.leases.countAt(turn.orderingKey) === 0
  if (isFree && !state.order.isBehind(turn, row.number, asOfMs)) enqueue(state.ready, row, queue)
  else {
    state.ready.addParked(row.key, orderWaitList, {
      lane: row.priority,
      share: buildShare(queue, row.extra),
    })
    state.order.lastDueMs = Math.max(state.order.lastDueMs, row.dueMs)
  }
}

/** Parks a task that the leader took from the ready queue and then found to be blocked. */
export function holdForTurn(state: QueueState, task: TaskRecord): void {
  state.ready.park(task.key, orderWaitList, computeParkedPosition(task))
  state.order.lastDueMs = Math.max(state.order.lastDueMs, task.nextAttemptAtMs)
}

/**
 * Wakes the next task of the ordering key `among` if it may start now. Call this after any task
 * with that key has changed.
 */
export function wakeNext(state: QueueState, orderingKey: string | undefined): void {
  if (orderingKey === undefined || state.leases.countAt(orderingKey) > 0) return
  for (const key of state.order.listUnblocked(orderingKey, state.clockMs)) {
    if (state.ready.waitListOf(key) === orderWaitList) return state.ready.releaseKey(key)
  }
}
