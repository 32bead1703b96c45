// A success is late if its node or worker reports it after the shard has given the attempt up, for
// example because the lease expired. This file decides what such a report means, and attempts.ts
// applies it.
//   LEASE-9. A late success completes its task if the task waits for another attempt. If a later
//       attempt is in flight, that one's lease keeps the success, which completes the task unless
//       the later attempt succeeds too. If the task has ended, the success is only recorded on its
//       own attempt. It never changes a final state.

import { isRuleActive } from '../level.ts'
import type { AttemptRecord, TaskRecord } from '../records/records.ts'
import type { AttemptOutcome } from '../records/states.ts'
import type { State } from '../state.ts'
import { hasEnded, isWaiting } from '../tasks/task-rules.ts'

const unknownOutcomes: readonly AttemptOutcome[] = ['LEASE_EXPIRED', 'TIMED_OUT', 'BROKEN_OFF']

export function hasUnknownOutcome({ outcome }: AttemptRecord): boolean {
  return unknownOutcomes.includes(outcome)
}

/** Whether the attempt ended with an unknown result, and none has been reported since. */
export function maySucceedLate({ outcome, details, lateSuccessAtMs }: AttemptRecord): boolean {
  if (lateSuccessAtMs !== undefined || outcome === 'SUCCEEDED') return false
  // A retry rule may have turned a timeout into a permanent failure.
  return unknownOutcomes.includes(outcome) || outcome === 'CANCELLED' || details?.kind === 'TIMEOUT'
}

/** Whether a late success of this attempt completes the task, now or when its lease ends. */
export function isCompletedBy(state: State, task: TaskRecord, attempt: AttemptRecord): boolean {
  if (hasEnded(task) || mayHaveHadOtherContent(task, attempt)) return false
  // A task that has a success already is only waiting for the children that it started. A retry
  // that is blocked by a redriven child or predecessor does complete, because the same success
  // would have completed the task if it had arrived in time.
  if (isRuleActive(state, 'lateSuccessesPrevail')) return !hasSucceeded(task)
  // At older levels any later grant overtakes the success. An attempt that its worker snoozed or
  // gave back is not in the list of attempts.
  if (!isWaiting(task) || (task.extra?.released?.token ?? 0) > attempt.token) return false
  return attempt.token === task.attempts.at(-1)?.token
}

/** Returns the attempt whose success counts, which need not be the last, or else the last one. */
export function findDecidingAttempt({
  attempts,
}: Pick<TaskRecord, 'attempts'>): AttemptRecord | undefined {
  return attempts.findLast(({ outcome }) => outcome === 'SUCCEEDED') ?? attempts.at(-1)
}

export function hasSucceeded(task: TaskRecord): boolean {
  return findDecidingAttempt(task)?.outcome === 'SUCCEEDED'
}

/** Finds an attempt that did the task's work, but was reported too late to complete the task. */
export function findUncountedSuccess(task: TaskRecord): AttemptRecord | undefined {
  return task.attempts.findLast(
    (attempt) =>
      attempt.lateSuccessAtMs !== undefined &&
      attempt.outcome !== 'SUCCEEDED' &&
      !mayHaveHadOtherContent(task, attempt),
  )
}

/** Whether a redrive would repeat work that is known to have succeeded. */
export function isKnownDone(task: TaskRecord): boolean {
  // If an attempt is recorded as a success, the task failed because of its children. A
  // redrive then only waits for them again, and repeats no work.
  return !hasSucceeded(task) && findUncountedSuccess(task) !== undefined
}

/**
 * Returns whether the task's content may have been replaced since the attempt ended. If a
 * success of the old content completed the task, the new content would never be delivered.
 */
function mayHaveHadOtherContent({ extra }: TaskRecord, { attempt, token }: AttemptRecord): boolean {
  if (token <= (extra?.revision?.outdatedToken ?? 0)) return true
  // Before feature level 13 a debounced edit left no revision, but restarted the count and the age.
  if (extra?.reservation === undefined) return false
  return extra.agesFromMs !== undefined && attempt <= extra.attemptsBefore
}
