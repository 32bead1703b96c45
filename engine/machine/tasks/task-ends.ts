// Handles the consequences of a task's end: frees its dedupe key, inserts its callbacks, and
// updates its parent, siblings, children, copies and schedule. `changeTask` only queues each ended
// task. The queue is processed after the command, when all records are consistent.
//   TASK-3. Every end is handled here once, in order, before the next command. A failed task that
//       is redriven ends again, and is handled again.

import { countEnd } from '../groups/barriers.ts'
import { notifyEnd } from './callbacks.ts'
import { decideIfKept } from './dead-letters.ts'
import { isLostToPause } from '../schedules/paused-runs.ts'
import { reportEndToLineage } from './lineage.ts'
import { releaseReservation } from './idempotency.ts'
import { rememberCompletedCopy } from '../schedules/remembered-outcomes.ts'
import { handleHandlerStopped, handleRunEnded } from '../schedules/schedule-runs.ts'
import type { State } from '../state.ts'
import { sweepChildren } from '../groups/cancel-descendants.ts'
import { reportEndToCaller } from '../steps/step-waits.ts'

/**
 * Processes the queue of ended tasks. Any further tasks that this ends are handled by the same
 * loop.
 */
export function processEndedTasks(state: State): void {
  const { ended, stopped } = state
  if (stopped.length > 0) for (const task of stopped.splice(0)) handleHandlerStopped(state, task)
  if (ended.length === 0) return
  // The task's record may already be removed.
  for (const task of ended) {
    decideIfKept(state, task)
    if (task.extra !== undefined) releaseReservation(state, task)
    if (!isLostToPause(state, task)) notifyEnd(state, task)
    if (task.extra?.lineage !== undefined) reportEndToLineage(state, task)
    if (task.extra?.family !== undefined) {
      if (task.state === 'CANCELLED') sweepChildren(state, task)
      countEnd(state, task)
      if (task.extra.family.link?.stage === 'called') reportEndToCaller(state, task)
    }
    if (task.origin?.run !== undefined) handleRunEnded(state, task)
    else if (task.state === 'COMPLETED') rememberCompletedCopy(state, task)
  }
  ended.length = 0
  if (state.endedByPause.size > 0) state.endedByPause.clear()
}

/**
 * Processes the queue early if a parent or child task has ended. This runs between two timers of
 * one command, because the next timer may time out or remove a task that depends on that end.
 */
export function processEndedFamilyTasks(state: State): void {
  if (state.ended.some(({ extra }) => extra?.family !== undefined)) processEndedTasks(state)
}
