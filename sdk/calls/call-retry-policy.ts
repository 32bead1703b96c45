// The policy by which the client retries failed API calls. These pure functions decide on backoff
// and timeouts. They have nothing to do with the retries of tasks.
//   CLIENT-3. A write is retried only with its original request id, so it is never applied twice.
//   CLIENT-4. No backoff extends past the deadline: a call that cannot succeed fails at once.

import type { TryAgain } from '../base/errors.ts'

/**
 * No attempt starts with less time left than this, because it would usually end with an unknown
 * outcome.
 */
export const attemptMsMin = 20

export interface RetryPolicy {
  /** The upper bound of the random wait before the first retry, in milliseconds. Defaults to 20. */
  readonly delayMsFirst: number
  /** The longest backoff between two attempts, in milliseconds. Defaults to 1,000. */
  readonly delayMsMax: number
  /** The factor by which the backoff's upper bound grows with each retry. Defaults to 2. */
  readonly multiplier: number
  /**
   * The maximum number of attempts of one call, including the first. By default, the client retries
   * until the call's deadline.
   */
  readonly attemptsMax: number
}

export const defaultRetryPolicy: RetryPolicy = {
  delayMsFirst: 20,
  delayMsMax: 1_000,
  multiplier: 2,
  attemptsMax: Infinity,
}

/** Merges the caller's changes into the defaults. Throws RangeError for invalid values. */
export function resolveRetryPolicy(changes: Partial<RetryPolicy> = {}): RetryPolicy {
  const policy = { ...defaultRetryPolicy, ...changes }
  if (!(policy.delayMsFirst >= 0)) throw new RangeError('retry.delayMsFirst must be 0 or more')
  if (!(policy.delayMsMax >= policy.delayMsFirst)) {
    throw new RangeError('retry.delayMsMax must not be below retry.delayMsFirst')
  }
  if (!(policy.multiplier >= 1)) throw new RangeError('retry.multiplier must be 1 or more')
  if (!(policy.attemptsMax >= 1)) throw new RangeError('retry.attemptsMax must be 1 or more')
  return policy
}

export interface Failure {
  readonly tryAgain: TryAgain
  readonly retryAfterMs: number
  /**
   * Whether the error named a different node as the leader. The first retry then needs no backoff.
   */
  readonly newLeader: boolean
}

export interface Attempts {
  /** The number of attempts that have failed so far, at least 1. */
  readonly count: number
  /** False for a write that cannot be retried safely. */
  readonly repeatable: boolean
  readonly leftMs: number
  /** A random number in [0, 1) for the jitter. */
  readonly random: number
}

export type Decision =
  { readonly type: 'giveUp' } | { readonly type: 'retry'; readonly afterMs: number }

const giveUp: Decision = { type: 'giveUp' }

export function decideRetry(policy: RetryPolicy, failure: Failure, attempts: Attempts): Decision {
  if (failure.tryAgain === 'no') return giveUp
  if (failure.tryAgain === 'sameRequestId' && !attempts.repeatable) return giveUp
  if (attempts.count >= policy.attemptsMax) return giveUp
  const isHop = failure.newLeader && attempts.count === 1
  const afterMs = isHop
    ? 0
    : Math.max(failure.retryAfterMs, delayMs(policy, attempts.count, attempts.random))
  return afterMs + attemptMsMin <= attempts.leftMs ? { type: 'retry', afterMs } : giveUp
}

/**
 * Computes an exponential backoff with full jitter, so that callers that failed together do not
 * retry together.
 */
export function delayMs(policy: RetryPolicy, failedCount: number, random: number): number {
  const steps = Math.min(failedCount - 1, 64)
  const bound = Math.min(policy.delayMsMax, policy.delayMsFirst * policy.multiplier ** steps)
  return bound * random
}

/**
 * The timeout doubles with each attempt that timed out. A slow node drops requests whose deadline
 * has passed, so with a fixed timeout it might never answer any.
 */
export function attemptTimeoutMs(firstMs: number, timeoutCount: number): number {
  return firstMs * 2 ** Math.min(timeoutCount, 16)
}
