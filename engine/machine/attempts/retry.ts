// Decides on retries and computes exponential backoff. All replicas must get the same result, so
// the arithmetic uses integers and the random jitter is carried in the command.

import { assert } from '#base/assert'
import { limits } from '../limits.ts'
import type { EndReason, RetryPolicy, TaskRecord } from '../records/records.ts'
import { ageBeginsMs, countedAttempts, dueAtMs } from '../tasks/task-rules.ts'

const jitterSteps = 65_536

export type RetryDecision =
  | { readonly again: true; readonly atMs: number }
  | { readonly again: false; readonly reason: EndReason }

/** Decides whether and when a task gets another attempt. */
export function decideRetry(task: TaskRecord, notBeforeMs: number): RetryDecision {
  const { retry } = task.definition
  if (retry.maxAttempts > 0 && countedAttempts(task) >= retry.maxAttempts) {
    return { again: false, reason: 'MAX_ATTEMPTS' }
  }
  // The due time may have moved while the attempt ran, and the retry must not be early either.
  const atMs = Math.max(notBeforeMs, dueAtMs(task.definition))
  if (retry.maxAgeMs > 0 && atMs > ageBeginsMs(task) + retry.maxAgeMs) {
    return { again: false, reason: 'MAX_AGE' }
  }
  return { again: true, atMs }
}

/** Returns whether the maximum age allows a retry after a failure at that time, at any jitter. */
export function hasTimeForRetry(task: TaskRecord, failedAtMs: number): boolean {
  const { retry } = task.definition
  if (retry.maxAgeMs === 0) return true
  const longest = { attempt: countedAttempts(task), jitter: jitterSteps - 1, retryAfterMs: 0 }
  return failedAtMs + backoffMs(retry, longest) <= ageBeginsMs(task) + retry.maxAgeMs
}

/** How long to wait after attempt number `attempt`. */
export function backoffMs(
  policy: RetryPolicy,
  after: { readonly attempt: number; readonly jitter: number; readonly retryAfterMs: number },
): number {
  assert(after.jitter >= 0 && after.jitter < jitterSteps, 'jitter is drawn from [0, 65536)')
  const listedMs = policy.waitsMs?.[Math.min(Math.max(after.attempt, 1), policy.waitsMs.length) - 1]
  const maxMs =
    listedMs === undefined ? Math.min(policy.maxBackoffMs, limits.backoffMaxMs) : limits.waitMaxMs
  const middleMs = Math.min(
    listedMs ?? computeExponentialDelayMs(policy, maxMs, after.attempt),
    maxMs,
  )
  const spanMs = divFloor(middleMs * Math.min(policy.jitterPercent, 100), 100)
  // Spread the delay over [middle - span, middle + span], with the range cut off at the maximum.
  // Capping each delay afterwards would give many retries exactly the maximum, and they would all
  // be due in the same millisecond.
  const fromMs = middleMs - spanMs
  const untilMs = Math.min(middleMs + spanMs, maxMs)
  const policyMs = fromMs + divFloor((untilMs - fromMs) * after.jitter, jitterSteps)
  return Math.max(policyMs, Math.min(after.retryAfterMs, limits.retryAfterMaxMs))
}

function computeExponentialDelayMs(policy: RetryPolicy, maxMs: number, attempt: number): number {
  const percent = Math.min(policy.multiplierPercent, limits.multiplierPercentMax)
  let delayMs = Math.min(policy.minBackoffMs, maxMs)
  for (let grown = 1; grown < attempt; grown += 1) {
    const nextMs = Math.min(divFloor(delayMs * percent, 100), maxMs)
    // Stop once the delay no longer grows, since the number of attempts may be unbounded.
    if (nextMs === delayMs) return delayMs
    delayMs = nextMs
  }
  return delayMs
}

/** Divides and rounds down exactly. A floating-point quotient may round up to the next integer. */
function divFloor(dividend: number, divisor: number): number {
  assert(Number.isSafeInteger(dividend), 'integer arithmetic stays exact', () => dividend)
  return (dividend - (dividend % divisor)) / divisor
}
