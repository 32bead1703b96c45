// Decides which attempts are interruptions. An interruption is an attempt that was cut short for a
// reason outside its task. It stays on record, but the retry policy does not count it.
//   ATTEMPT-4. An attempt that a stopping node or worker hands back is never counted. Neither is
//       one whose worker was killed after it had said that it is stopping, or whose worker gave it
//       up because it could not renew the lease. The task itself might be the cause of these two,
//       for example by blocking its worker's event loop. So they do count once
//       `limits.interruptionsInRowMax` attempts in a row have been broken off.
//   ATTEMPT-8. The first time that a task loses its lease, that is an interruption, if the task allows
//       retries. Its worker or node has probably died of something else, and a task in its last
//       attempt would become a dead letter without having been tried.

import type { AttemptResult } from '../command.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { AttemptRecord, TaskRecord } from '../records/records.ts'
import type { State } from '../state.ts'

/** This text is stored, and marks an attempt whose worker was back before its leases expired. */
export const restartedWorkerError = 'the worker connected again and holds the lease no more'

export function hasLostWorker({ outcome, error }: AttemptRecord | AttemptResult): boolean {
  return outcome === 'LEASE_EXPIRED' || error === restartedWorkerError
}

/** At older feature levels, only a task that shared its worker has a free loss. */
export function hasFreeLoss(state: State, { lease }: TaskRecord): boolean {
  return isRuleActive(state, 'firstLossesAreFree') || lease?.isShared === true
}

/** Returns whether the loss of the task's lease uses up no attempt (ATTEMPT-8). */
export function isLossExcused(state: State, task: TaskRecord): boolean {
  const { definition, attempts } = task
  return (
    hasFreeLoss(state, task) && definition.retry.maxAttempts !== 1 && !attempts.some(hasLostWorker)
  )
}

/** Returns whether a TIMED_OUT or BROKEN_OFF result of the task's lease uses up no attempt. */
export function isInterruption(state: State, task: TaskRecord, result: AttemptResult): boolean {
  if (!isRuleActive(state, 'stopsAreFree')) return false
  if (result.isInterrupted === true) return true
  if (hasLostWorker(result) && isLossExcused(state, task)) return true
  const wasKilled = result.outcome === 'BROKEN_OFF' && task.lease?.isStopping === true
  return (wasKilled || result.isLeaseLost === true) && !hasUsedUpInterruptions(task)
}

function hasUsedUpInterruptions({ attempts }: TaskRecord): boolean {
  const lastOther = attempts.findLastIndex(({ outcome }) => outcome !== 'BROKEN_OFF')
  return attempts.length - 1 - lastOther >= limits.interruptionsInRowMax
}
