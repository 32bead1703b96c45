// Warns about options of a task or task template that conflict with each other. These are not
// errors, because existing programs already send such combinations.

import type { WireRetryPolicy, WireTask } from '#engine/kernel/wire-types'
import type { RetryPolicy, TaskDefinition } from '#machine'
import { unusedOptionWarning, type Warning } from '#engine/api/request/warnings'
import { describeDuration } from '#engine/api/service/time-words'
import { disputeWarnings } from './ambiguous-jobs.ts'

type Named = Pick<WireTask, 'retryPolicy' | 'attemptTimeout' | 'callbacks'>

/** Returns the warnings for a valid task that `withJobPolicy` has returned. */
export function newTaskWarnings(
  path: string,
  task: WireTask,
  definition: TaskDefinition,
): Warning[] {
  const warnings = taskWarnings(path, task.asGiven ?? task, definition)
  return task.jobDispute === undefined ? warnings : [...disputeWarnings(path, task), ...warnings]
}

/**
 * Returns the warnings for a valid task. `named` holds the options that the request itself sets,
 * and `definition` also includes the inherited ones. Inherited options alone cause no warning,
 * because a queue's defaults have to serve tasks of all kinds.
 */
export function taskWarnings(
  path: string,
  named: Named,
  definition: TaskDefinition,
  isOccurrence = false,
): Warning[] {
  const { retryPolicy: policy, attemptTimeout, callbacks = [] } = named
  if (!policy && !attemptTimeout && callbacks.length === 0) return []
  const { retry, attemptTimeoutMs, guarantee, startDeadlineMs, extra } = definition
  const warnings = policy
    ? checkOptionsForTarget(`${path}retry_policy`, policy, extra?.handler !== undefined)
    : []
  if (guarantee === 'AT_LEAST_ONCE') {
    warnings.push(...ageWarnings(path, named, retry, attemptTimeoutMs))
  } else if ((policy?.maxAttempts ?? 0) > 1) {
    const why = 'with AT_MOST_ONCE, which ends the task at its first failure; use AT_LEAST_ONCE'
    warnings.push(unusedOptionWarning(`${path}retry_policy.max_attempts`, why))
  } else if (policy?.waits?.length) {
    warnings.push(
      unusedOptionWarning(`${path}retry_policy.waits`, 'with AT_MOST_ONCE, which never retries'),
    )
  }
  const listed = policy?.waits?.length ?? 0
  if (guarantee === 'AT_LEAST_ONCE' && retry.maxAttempts > 0 && retry.maxAttempts <= listed) {
    const why = `from its wait ${retry.maxAttempts} on, since max_attempts ends the task`
    warnings.push(unusedOptionWarning(`${path}retry_policy.waits`, why))
  }
  for (const [at, { events = [] }] of callbacks.entries()) {
    const isOnlyMissed = events.every((event) => event === 'CALLBACK_EVENT_MISSED')
    if (!isOnlyMissed || isOccurrence || startDeadlineMs > 0) continue
    const why = 'since only a task with a start_deadline can be MISSED; set one'
    warnings.push(unusedOptionWarning(`${path}callbacks[${at}]`, why))
  }
  return warnings
}

/** Warns if the retry policy's `max_age` leaves no time for the retries that it asks for. */
export function ageWarnings(
  path: string,
  named: Named,
  retry: RetryPolicy,
  attemptTimeoutMs: number,
): Warning[] {
  const { maxAgeMs, maxAttempts } = retry
  if (maxAgeMs === 0 || maxAttempts === 1) return []
  const warnCutShort = (field: string, what: string): Warning[] => {
    const age = `retry_policy.max_age (${describeDuration(maxAgeMs)})`
    return [
      { code: 'RETRIES_CUT_SHORT', field: path + field, message: `${what} ${age}; raise that` },
    ]
  }
  const { retryPolicy: policy } = named
  const wanted = maxAttempts || 2
  const hasOwnWaits = policy?.rules?.some(({ backoff }) => backoff) === true
  const fitting = policy && !hasOwnWaits ? countAttemptsWithinAge(retry, wanted) : wanted
  if (fitting === 1)
    return warnCutShort('retry_policy', 'never retries, since its first wait is longer than')
  if (fitting < wanted) {
    return warnCutShort(
      'retry_policy.max_attempts',
      `is never reached: only ${fitting} attempts fit into`,
    )
  }
  const isTooLong = named.attemptTimeout && policy?.maxAge && attemptTimeoutMs >= maxAgeMs
  return isTooLong
    ? warnCutShort('attempt_timeout', 'leaves no time to retry a timeout within')
    : []
}

/** Counts how many attempts fit in `maxAgeMs` if each fails at once and each wait is minimal. */
function countAttemptsWithinAge(retry: RetryPolicy, wanted: number): number {
  const { minBackoffMs, maxBackoffMs, multiplierPercent, jitterPercent, maxAgeMs } = retry
  let [count, ageMs, waitMs] = [1, 0, minBackoffMs]
  for (; count < wanted; count += 1) {
    ageMs +=
      (retry.waitsMs?.[count - 1] ?? retry.waitsMs?.at(-1) ?? waitMs) * (1 - jitterPercent / 100)
    if (ageMs > maxAgeMs) break
    waitMs = Math.min(maxBackoffMs, (waitMs * multiplierPercent) / 100)
  }
  return count
}

/** Warns about retry options that do not apply to the task's kind of target. */
function checkOptionsForTarget(
  field: string,
  policy: WireRetryPolicy,
  isForWorker: boolean,
): Warning[] {
  const warnings: Warning[] = []
  const obeyed = 'for a worker, whose own delay is always obeyed; bound it in the handler'
  if (isForWorker && policy.ignoreRetryAfter)
    warnings.push(unusedOptionWarning(`${field}.ignore_retry_after`, obeyed))
  if (isForWorker && policy.maxRetryAfter)
    warnings.push(unusedOptionWarning(`${field}.max_retry_after`, obeyed))
  for (const [at, rule] of (policy.rules ?? []).entries()) {
    const { httpStatuses = [], errorTypes = [], kinds = [] } = rule
    if (kinds.length + (isForWorker ? errorTypes : httpStatuses).length > 0) continue
    const why = isForWorker
      ? 'for a worker, which has no HTTP status; name error_types or kinds'
      : 'for this target, since only workers have error types; name http_statuses or kinds'
    warnings.push(unusedOptionWarning(`${field}.rules[${at}]`, why))
  }
  return warnings
}
