// How a shard's state follows the order of its tasks.
// Owns: when a task is known to wait, whether it is its turn, who comes next.  Does not: keep the
// order (order.ts).

import type { DueRow } from './machine.ts'
import { heldPosition, heldPositionOf, lineUp } from './queue-assignment.ts'
import type { TaskRecord } from './records.ts'
import type { State } from './state.ts'
import { dueExtraOf, timerOfTask } from './tasks.ts'

/** Due tasks wait here until it is their turn. No namespace has such a name. */
export const orderWaitList = 'order|'

/** A record has this timer now; what is due beyond the window is known when its row is loaded. */
export function noteTurn(state: State, row: DueRow): void {
  const turn = row.extra?.turn
  if (turn === undefined) return
  if (turn.isBetween || row.dueMs < state.timers.boundMs) state.order.add(row)
}

export function restoreHolder(state: State, task: TaskRecord): void {
  if (task.lease === undefined) noteTurn(state, timerOfTask(task))
  else state.leases.add(task)
}

/** ORDER-7: another task of its key is under way, or comes before it. */
export function isOutOfTurn(state: State, task: TaskRecord, clockMs: number): boolean {
  if (task.definition.extra?.orderingKey === undefined) return false
  const turn = dueExtraOf(task)?.turn
  if (turn === undefined) return false
  return state.leases.countAt(turn.among) > 0 || state.order.isBehind(turn, task.number, clockMs)
}

/** The task for whose sake it is not its turn; undefined: it is. For explanations. */
export function taskAhead(state: State, task: TaskRecord): string | undefined {
  const turn = dueExtraOf(task)?.turn
  if (turn === undefined) return undefined
  const underWay = state.leases.firstAt(turn.among)
  return underWay ?? state.order.ahead(turn, task.number, state.clockMs)?.key
}

/** A due row goes to the lanes, or aside until it is its turn. */
export function lineUpInTurn(state: State, row: DueRow, asOfMs: number): void {
  const turn = row.extra?.turn
  if (turn === undefined) {
    lineUp(state.ready, row)
    return
  }
  // Its record has another timer now, or none.
  if (!state.order.has(row)) return
  const isFree = state.leases.countAt(turn.among) === 0
  if (isFree && !state.order.isBehind(turn, row.number, asOfMs)) lineUp(state.ready, row)
  else {
    state.ready.park(row.key, orderWaitList, heldPositionOf(row))
    state.order.lastDueMs = Math.max(state.order.lastDueMs, row.dueMs)
  }
}

/** A task that was taken out of turn waits aside. */
export function holdForTurn(state: State, task: TaskRecord): void {
  state.ready.hold(task.key, orderWaitList, heldPosition(task))
  state.order.lastDueMs = Math.max(state.order.lastDueMs, task.nextAttemptAtMs)
}

/** Something of these tasks has changed: perhaps it is another one's turn. */
export function callNext(state: State, among: string | undefined): void {
  if (among === undefined || state.leases.countAt(among) > 0) return
  for (const row of state.order.of(among)) {
    if (state.ready.placeOf(row.key) === orderWaitList) {
      state.ready.unhold(row.key)
      lineUp(state.ready, row)
      return
    }
    if (row.extra?.turn?.isBetween === true || row.dueMs <= state.clockMs) return
  }
}
