// A job's failure handler runs as a callback, which may wait or be retried for days. By then the
// job may have been redriven, and a handler that suspends the customer of a failed charge would
// act on a charge that has been paid.
//   CALLBACK-3. No attempt of a job's failure handler begins while the failed task is unfinished
//       again, or is known to have succeeded. If the task fails again, that has its own callback.
//       The same holds if a copy runs in the task's place.
//
// Other callbacks report an event, and are delivered whatever has happened since.

import { isKnownDone } from '../attempts/late-success.ts'
import { ancestorsOf } from '../groups/ancestors.ts'
import { cancelDescendants } from '../groups/begin-sweep.ts'
import { isRuleActive } from '../level.ts'
import type { TaskRecord } from '../records/records.ts'
import { addExtra, changeTask, markEnded, type State } from '../state.ts'
import { listCallbacksOfEnd } from './callbacks.ts'
import { findSuperseder } from './copies.ts'
import { listLineage } from './lineage.ts'
import { hasEnded, isWaiting } from './task-rules.ts'

/** How many of a job's latest failures its removal looks at, so that one entry's work is bounded. */
const failuresMax = 100

/**
 * A handler that has failed itself stays for ever (DEAD-1), and only the job's record shows that it
 * is outdated. So we check it before that record goes. Otherwise a redrive of the queue would
 * suspend, on the eighth day, a customer who has paid.
 */
export function cancelOutdatedHandlers(state: State, job: TaskRecord): void {
  if (!job.definition.extra?.handler || !isRuleActive(state, 'deadLettersStay')) return
  const { redriveCount = 0, lineage } = job.extra ?? {}
  if (redriveCount === 0 && lineage === undefined && !isKnownDone(job)) return
  // A copy that is unfinished may still fail.
  const ofCopy = findSuperseder(job, listLineage(state.tasks, job))?.outcome
  if (job.state !== 'COMPLETED' && !isKnownDone(job) && ofCopy !== 'SUCCEEDED') return
  const callbacks = listCallbacksOfEnd(state, job, 'MISSED', redriveCount)
  for (let count = Math.max(0, redriveCount - failuresMax); count <= redriveCount; count += 1)
    callbacks.push(...listCallbacksOfEnd(state, job, 'DEAD_LETTER', count))
  for (const callback of callbacks) cancelIfOutdated(state, callback)
  state.expiriesLeft -= callbacks.length
}

/**
 * A handler may leave its work to a child, so a redriven child is checked like the handler itself.
 * This cancels an outdated handler above the task, and the task then ends as its descendant.
 */
export function cancelOutdatedHandlerAbove(state: State, task: TaskRecord): void {
  if (!task.extra?.redriveCount || !isRuleActive(state, 'deadLettersStay')) return
  const root = ancestorsOf(state.tasks, task).at(-1)
  if (root !== undefined) cancelIfOutdated(state, root)
}

/** Cancels a handler that waits or has failed, with the jobs that it has started. */
function cancelIfOutdated(state: State, callback: TaskRecord): void {
  if (isWaiting(callback)) cancelIfFailureIsOver(state, callback)
  // The handler may have failed because its children did, and those would outlive it in turn.
  else if (callback.state === 'FAILED' && cancelIfFailureIsOver(state, callback))
    cancelDescendants(state, callback)
}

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
