// Late successes: an executor reports that an attempt has succeeded after the shard gave it up.
// This file says what such a report means, and attempts.ts applies it.
//   LEASE-9. A late success completes its task if the task still waits for the next attempt. If
//       that attempt has been granted, or the task has ended, the success is only recorded on its
//       own attempt. It never changes a final state.

import type { AttemptRecord, TaskRecord } from './records.ts'
import type { AttemptOutcome } from './states.ts'
import { isWaiting } from './tasks.ts'

const unknownOutcomes: readonly AttemptOutcome[] = ['LEASE_EXPIRED', 'TIMED_OUT', 'BROKEN_OFF']

/** Whether the attempt ended with an unknown result, and none has been reported since. */
export function maySucceedLate({ outcome, details, lateSuccessAtMs }: AttemptRecord): boolean {
  if (lateSuccessAtMs !== undefined || outcome === 'SUCCEEDED') return false
  // A retry rule may have turned a timeout into a permanent failure.
  return unknownOutcomes.includes(outcome) || outcome === 'CANCELLED' || details?.kind === 'TIMEOUT'
}

/** Whether a late success of this attempt completes the task. */
export function isCompletedBy(task: TaskRecord, attempt: AttemptRecord): boolean {
  // That includes a retry that waits for a redriven member: a success in time would have counted.
  if (!isWaiting(task)) return false
  return attempt.token === task.attempts.at(-1)?.token && !mayHaveHadOtherContent(task, attempt)
}

/** The attempt that has done the task's work, although it was too late to complete the task. */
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
  // After a success that counted, a redrive only lets the task wait for its children again.
  return task.attempts.at(-1)?.outcome !== 'SUCCEEDED' && findUncountedSuccess(task) !== undefined
}

/**
 * A debounced edit gives a retrying task new content, and restarts its attempts and its age. If the
 * success of the old content completed the task, that edit would never be delivered.
 */
function mayHaveHadOtherContent({ extra }: TaskRecord, { attempt }: AttemptRecord): boolean {
  if (extra?.reservation === undefined) return false
  return extra.agesFromMs !== undefined && attempt <= extra.attemptsBefore
}
