// Decides whether a due task may still start. A retry was allowed when it was planned, but a pause,
// a limit or an outage may have held it up since, and an update may have changed its policy.
//   ATTEMPT-7. No retry starts after its task's maximum age, apart from `retryDispatchMs`. Users
//       set that age because their receiver forgets idempotency keys, and would do the work twice.

import { rulesSince } from '#base/feature-levels'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { isBlocked } from '../records/family-records.ts'
import { type TaskDefinition, type TaskRecord, unsentKinds } from '../records/records.ts'
import { addExtra, changeTask, markEnded, type State } from '../state.ts'
import { computeLatestStepRetryMs, listBackoffs } from '../steps/step-backoffs.ts'
import {
  ageBeginsMs,
  countedAttempts,
  dueAtMs,
  isUnstarted,
  isSuspended,
} from '../tasks/task-rules.ts'
import { hasUnknownOutcome } from './late-success.ts'

/**
 * Computes the last moment at which the task's next attempt may start, or Infinity. The start
 * deadline bounds a first attempt, and the maximum age a retry. `level` is the shard's level.
 */
export function computeLatestStartMs(task: TaskRecord, level: number): number {
  const { state, definition } = task
  const { startDeadlineMs, retry } = definition
  if (isUnstarted(task)) {
    return startDeadlineMs > 0 ? dueAtMs(definition) + startDeadlineMs : Infinity
  }
  if (state !== 'RETRYING' || retry.maxAgeMs === 0) return Infinity
  // A task that was only given back unsent is RETRYING, but still waits for its first attempt.
  const wasTried = task.attemptCount > 0 || (task.extra?.snoozeCount ?? 0) > 0
  if (!wasTried || level < rulesSince.retriesAreCheckedAtStart) return Infinity
  // A job that wakes up repeats nothing, so a backlog or an outage must not make it fail.
  const ownEndMs = isSuspended(task) ? Infinity : ageBeginsMs(task) + retry.maxAgeMs
  // A failing step has its own age (STEP-15).
  const endMs = Math.min(ownEndMs, computeLatestStepRetryMs(task))
  return Math.max(endMs, Math.min(task.nextAttemptAtMs, endMs) + limits.retryDispatchMs)
}

/** A task that waits for other tasks is never too late, because its due time moves afterwards. */
export function isTooLateToStart(task: TaskRecord, clockMs: number, level: number): boolean {
  return clockMs > computeLatestStartMs(task, level) && !isBlocked(task)
}

/**
 * Prevents a new definition from making a task's retry older. The age counts from the due time,
 * so a client that moved a retry into the past to hurry it up could otherwise make it fail. Call
 * this inside `changeTask`, before the definition is replaced.
 */
export function keepAge(state: State, task: TaskRecord, to: TaskDefinition): void {
  const agesFromMs = Math.min(ageBeginsMs(task), state.clockMs)
  const hasAged = task.state === 'RETRYING' && ageBeginsMs({ ...task, definition: to }) < agesFromMs
  if (hasAged && isRuleActive(state, 'retriesAreCheckedAtStart')) addExtra(task, { agesFromMs })
}

/**
 * Fails a RETRYING task that was changed to AT_MOST_ONCE after an attempt that may have reached the
 * target (ATTEMPT-2). Returns whether it did.
 */
export function failIfSentOnce(state: State, task: TaskRecord): boolean {
  if (task.definition.guarantee !== 'AT_MOST_ONCE') return false
  if (!isRuleActive(state, 'retriesAreCheckedAtStart')) return false
  const { attemptsBefore = 0, redriveCount = 0 } = task.extra ?? {}
  const sent = task.attempts.filter((one) => {
    // A connection that breaks after the request has the same kind as one that was refused.
    const mayBeSent = hasUnknownOutcome(one) && isRuleActive(state, 'brokenRequestsCountAsSent')
    if (!mayBeSent && unsentKinds.includes(one.details?.kind ?? 'NONE')) return false
    // The retry policy ignores an interrupted attempt, but only a redrive allows its repetition.
    return one.attempt > attemptsBefore || (redriveCount === 0 && hasUnknownOutcome(one))
  })
  if (sent.length === 0) return false
  changeTask(state, task, 'FAILED', (t) => {
    markEnded(state, t, sent.some(hasUnknownOutcome) ? 'OUTCOME_UNKNOWN' : 'MAX_ATTEMPTS')
    addExtra(t, { endNote: 'it was changed to at-most-once after an attempt' })
  })
  return true
}

/**
 * Fails a RETRYING task whose limit on attempts was lowered after its retry was planned. Returns
 * whether it did. The update itself leaves the task waiting, so that a mistake can be corrected.
 */
export function failIfOutOfAttempts(state: State, task: TaskRecord): boolean {
  const { maxAttempts } = task.definition.retry
  // After a neighbour's timeout, the task's own count is not that of a failing step (STEP-15).
  const stepCounts = listBackoffs(task.extra?.steps).map(({ attemptCount }) => attemptCount)
  const usedCount = Math.max(countedAttempts(task), ...stepCounts)
  if (maxAttempts === 0 || usedCount < maxAttempts) return false
  if (!isRuleActive(state, 'attemptsAreCheckedAtStart')) return false
  changeTask(state, task, 'FAILED', (t) => {
    markEnded(state, t, 'MAX_ATTEMPTS')
    addExtra(t, { endNote: 'its limit on attempts was lowered while it waited for a retry' })
  })
  return true
}
