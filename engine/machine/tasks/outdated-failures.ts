// A job's failure handler runs as a callback, which may wait or be retried for days. By then the
// job may have been redriven, and a handler that suspends the customer of a failed charge would
// act on a charge that has been paid.
//   CALLBACK-3. No attempt of a job's failure handler begins while the failed task is unfinished
//       again, or is known to have succeeded. If the task fails again, that has its own callback.
//       The same holds if a copy runs in the task's place.
//
// Other callbacks report an event, and are delivered whatever has happened since.

import { isKnownDone } from '../attempts/late-success.ts'
import { isRuleActive } from '../level.ts'
import type { TaskRecord } from '../records/records.ts'
import { addExtra, changeTask, markEnded, type State } from '../state.ts'
import { findSuperseder } from './copies.ts'
import { listLineage } from './lineage.ts'
import { hasEnded } from './task-rules.ts'

/** Cancels the callback to a failure handler if its failure is over. Returns whether it did. */
export function cancelIfFailureIsOver(state: State, callback: TaskRecord): boolean {
  const cause = callback.extra?.cause
  if (cause?.event !== 'DEAD_LETTER' && cause?.event !== 'MISSED') return false
  if (!isRuleActive(state, 'failureHandlersCheckTheirJob')) return false
  const task = state.tasks.read(cause.task.key)
  // If the task has been deleted, or its id reused, nothing shows that the failure is over.
  if (task?.number !== cause.task.number) return false
  // The clients name a job's failure handler after the job.
  const job = task.definition.extra?.handler ?? ''
  if (job === '' || callback.definition.extra?.handler !== `${job}:failure`) return false
  const ofCopy = findSuperseder(task, listLineage(state.tasks, task))?.outcome
  const isDone = task.state === 'COMPLETED' || isKnownDone(task) || ofCopy === 'SUCCEEDED'
  if (hasEnded(task) && !isDone && ofCopy !== 'UNFINISHED') return false
  const endNote = `the job that had failed has ${isDone ? 'succeeded' : 'been redriven'} since`
  changeTask(state, callback, 'CANCELLED', (t) => {
    markEnded(state, t, 'REPLACED')
    addExtra(t, { endNote })
  })
  return true
}
