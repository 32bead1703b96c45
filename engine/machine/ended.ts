// Follow-ups of a task's end: its reservation, its callbacks, its family and its schedule.
// `changeTask` queues each end. They are handled after the command, when all records are whole.
//   TASK-3. Every end is handled here once, in order, before the next command. A redriven task ends
//       again and is handled again.

import { countEnd } from './barriers.ts'
import { notifyEnd } from './callbacks.ts'
import { releaseReservation } from './idempotency.ts'
import { handlerStopped, runEnded } from './schedule-runs.ts'
import type { State } from './state.ts'
import { sweepChildren } from './sweep.ts'

/** Runs between two commands. A follow-up may end more tasks; the same loop handles them. */
export function settleEnded(state: State): void {
  const { ended, stopped } = state
  if (stopped.length > 0) for (const task of stopped.splice(0)) handlerStopped(state, task)
  if (ended.length === 0) return
  // The task's record may already be removed.
  for (const task of ended) {
    if (task.extra !== undefined) releaseReservation(state, task)
    notifyEnd(state, task)
    if (task.extra?.family !== undefined) {
      if (task.state === 'CANCELLED') sweepChildren(state, task)
      countEnd(state, task)
    }
    if (task.origin?.run !== undefined) runEnded(state, task)
  }
  ended.length = 0
}

/** Between two timers of one command: the next may be a deadline or a removal in that family. */
export function settleEndedMembers(state: State): void {
  if (state.ended.some(({ extra }) => extra?.family !== undefined)) settleEnded(state)
}
