// Converts a request's retry policy to the state machine's format, and fills in the defaults.

import { durationMs } from '#engine/kernel/wire-time'
import type { WireRetryPolicy } from '#engine/kernel/wire-types'
import { defaultRetryPolicy } from '#engine/shard/codec/definition-codec'
import type { RetryPolicy } from '#machine'
import { apiLimits } from '#proto'
import { checkRetryPolicy } from './policy-input.ts'
import type { InputContext } from './validate.ts'

export function parseRetryPolicy(
  policy: WireRetryPolicy | null | undefined,
  { violations: v, path }: InputContext,
): RetryPolicy {
  if (policy === null || policy === undefined) return defaultRetryPolicy
  const field = `${path}retry_policy`
  checkRetryPolicy({ v, field }, policy)
  if (policy.waits?.length) return parsePolicyWithWaits(policy)
  const attempts = policy.maxAttempts || apiLimits.attemptsDefault
  const isCounted = attempts !== apiLimits.attemptsUnlimited
  const multiplier = policy.backoffMultiplier || apiLimits.backoffMultiplierDefault
  const minBackoffMs = durationMs(policy.minBackoff) ?? apiLimits.minBackoffMsDefault
  const maxBackoffMs =
    durationMs(policy.maxBackoff) ?? findDefaultMaxBackoffMs(minBackoffMs, isCounted)
  if (maxBackoffMs < minBackoffMs) v.add(`${field}.max_backoff`, 'must not be below min_backoff')
  return {
    maxAttempts: isCounted ? attempts : 0,
    minBackoffMs,
    maxBackoffMs,
    multiplierPercent: Math.round(multiplier * 100),
    jitterPercent: Math.round((policy.jitter ?? apiLimits.retryJitterDefault) * 100),
    // A policy with an attempt count has no default age limit, which could cut its attempts short.
    maxAgeMs: durationMs(policy.maxAge) ?? (isCounted ? 0 : apiLimits.retryAgeMsDefault),
  }
}

function parsePolicyWithWaits({
  waits = [],
  maxAttempts,
  jitter = 0,
  maxAge,
}: WireRetryPolicy): RetryPolicy {
  const waitsMs = waits.map((wait) => durationMs(wait) ?? 0)
  const attempts = maxAttempts || waitsMs.length + 1
  return {
    // With a list of waits, the backoff fields are used only to retry an at-most-once task whose
    // request could not be sent at all.
    minBackoffMs: Math.min(...waitsMs),
    maxBackoffMs: Math.max(...waitsMs),
    multiplierPercent: 100,
    maxAttempts: attempts === apiLimits.attemptsUnlimited ? 0 : attempts,
    jitterPercent: Math.round(jitter * 100),
    maxAgeMs: durationMs(maxAge) ?? 0,
    waitsMs,
  }
}

/**
 * Caps the retry age at the shortest gap between a schedule's upcoming times, `timesMs`. This is
 * the default for manual and backfilled runs that block later runs. The state machine computes the
 * age of each scheduled run (engine/machine/schedules/run-age.ts).
 */
export function capRetryAgeAtNextRun(policy: RetryPolicy, timesMs: readonly number[]): RetryPolicy {
  let maxAgeMs = policy.maxAgeMs
  for (const [at, timeMs] of timesMs.entries()) {
    const beforeMs = timesMs[at - 1]
    if (beforeMs !== undefined) maxAgeMs = Math.min(maxAgeMs, timeMs - beforeMs)
  }
  return { ...policy, maxAgeMs: Math.max(maxAgeMs, apiLimits.retryAgeOfRunsMsMin) }
}

/**
 * A task stores its policy with the defaults filled in, and two of those depend on other fields. If
 * an edit kept them, the default age of 3 days would cut a new number of attempts short, and the
 * default `max_backoff` would contradict a longer `min_backoff`. So we unset both, unless the edit
 * gives them. A value that equals its default counts as one, unless it overrides an `inherited` one.
 *
 * `edited` must share the durations that it has kept with `stored`.
 */
export function unsetDerivedDefaults(
  edited: WireRetryPolicy,
  stored: WireRetryPolicy,
  inherited?: WireRetryPolicy | null,
): WireRetryPolicy {
  const wasCounted = stored.maxAttempts !== apiLimits.attemptsUnlimited
  const isKeptDefault = (field: 'maxAge' | 'maxBackoff', defaultMs: number): boolean =>
    edited[field] === stored[field] &&
    durationMs(stored[field]) === defaultMs &&
    !inherited?.[field]
  const becomesCounted = !wasCounted && (edited.maxAttempts ?? 0) > 0
  const defaultMaxMs = findDefaultMaxBackoffMs(durationMs(stored.minBackoff) ?? 0, wasCounted)
  return {
    ...edited,
    ...(becomesCounted && isKeptDefault('maxAge', apiLimits.retryAgeMsDefault) && { maxAge: null }),
    ...(isKeptDefault('maxBackoff', defaultMaxMs) && { maxBackoff: null }),
  }
}

function findDefaultMaxBackoffMs(minBackoffMs: number, isCounted: boolean): number {
  const capMs = isCounted ? apiLimits.maxBackoffCountedMsDefault : apiLimits.maxBackoffMsDefault
  return Math.max(minBackoffMs, capMs)
}
