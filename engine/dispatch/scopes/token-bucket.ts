// The token bucket of one rate limit. After an idle period the rate rises gradually ("slow start").
// All times are on a monotonic clock.
//   LIMIT-1. The tokens issued in any interval are at most the rate times the interval, plus one
//       full bucket.
//   LIMIT-20. Unspent tokens count towards the bucket, so a shard that cannot start its tasks does
//       not save up the rate.

import type { ScopeLimit } from './limit-view.ts'

/** A scope without demand for this long begins a new slow start. */
export const idleMs = 10_000
/**
 * A bucket holds at least the tokens of this time, even if its burst is smaller. Otherwise a high
 * rate would lose tokens whenever the coordinator's thread is busy with something else.
 */
const bucketMsMin = 100
/**
 * Unspent permits count towards the bucket (LIMIT-20), except for the whole tokens of this time.
 * Those are merely on their way to a start, and a distant shard would never reach the rate if they
 * stopped the bucket from filling.
 */
const transitMs = 50
/**
 * A bucket of one token would stop filling until a timer has fired and that token is taken, so each
 * period would be a little too long. It therefore also holds what it earns in this time.
 */
const latenessMs = 20
/** Even the slowest rate is checked this often, because timers cannot be set for months. */
const waitMsMax = 86_400_000
const never = Number.NEGATIVE_INFINITY

export class TokenBucket {
  tokens = 1
  /** True if the tokens are kept across changes of leader (LIMIT-22). */
  isStored = false
  /** The part of a stored burst that the slow start releases gradually. */
  #withheld = 0
  #filledMs: number
  #rampFromMs: number
  #wantedMs = never
  #isAwaited = false

  /** Nothing must have been issued for the scope since `sinceMs`, from when the bucket fills. */
  constructor(sinceMs: number) {
    this.#filledMs = sinceMs
    this.#rampFromMs = sinceMs
  }

  refill(limit: ScopeLimit, nowMs: number, unspent = 0): void {
    const sinceMs = nowMs - this.#filledMs
    const accrued = this.#findTokensPerMs(limit, nowMs - sinceMs / 2) * sinceMs
    const stuck = Math.max(0, unspent - Math.floor((limit.ratePerSecond * transitMs) / 1_000))
    this.tokens = Math.min(Math.max(0, capacityOf(limit) - stuck), this.tokens + accrued)
    this.#filledMs = nowMs
  }

  /** Takes over a stored bucket, which is full after `fillMs`. */
  restore(limit: ScopeLimit, nowMs: number, fillMs: number): void {
    this.tokens = Math.max(0, capacityOf(limit) - (fillMs * limit.ratePerSecond) / 1_000)
    this.#filledMs = nowMs
  }

  /** Returns how long after the last refill the bucket is full. */
  measureFillMs(limit: ScopeLimit): number {
    return (Math.max(0, capacityOf(limit) - this.tokens) * 1_000) / limit.ratePerSecond
  }

  /** Counts the tokens that may be taken now. */
  countAvailable({ slowStartMs }: ScopeLimit, nowMs: number): number {
    const leftMs = this.#rampFromMs + slowStartMs - nowMs
    if (leftMs <= 0) return this.tokens
    // A rounding error must not hold back the first token.
    return this.tokens - this.#withheld * (leftMs / slowStartMs) * (1 - 1e-9)
  }

  /** Records that a task wants a token. After an idle period, this begins a slow start. */
  noteDemand({ burst, slowStartMs }: ScopeLimit, nowMs: number): void {
    if (slowStartMs > 0 && this.isIdle(nowMs)) {
      this.#rampFromMs = nowMs
      const first = Math.min(this.tokens, Math.max(1, burst / 10))
      // A slow rate may need a day to earn the rest of its burst again, so that is only put off.
      this.#withheld = this.isStored ? this.tokens - first : 0
      if (!this.isStored) this.tokens = first
    }
    this.#wantedMs = nowMs
  }

  /** A scope is not idle while tasks wait for its tokens, however long nobody looks at it. */
  setAwaited(isAwaited: boolean, nowMs: number): void {
    if (this.#isAwaited) this.#wantedMs = nowMs
    this.#isAwaited = isAwaited
  }

  isIdle(nowMs: number): boolean {
    return !this.#isAwaited && nowMs - this.#wantedMs >= idleMs
  }

  /** Returns how long ago the slow start began, or 0 if the scope is idle. */
  measureRampMs(nowMs: number): number {
    return this.isIdle(nowMs) ? 0 : nowMs - this.#rampFromMs
  }

  /** Continues the slow start of an earlier leader's bucket, which was in use (LIMIT-14). */
  resumeRamp(rampMs: number, nowMs: number): void {
    if (this.#wantedMs === never && !this.isStored) this.tokens = 0
    this.#rampFromMs = Math.min(this.#rampFromMs, nowMs - rampMs)
    this.#wantedMs = nowMs
  }

  /** Returns how long a task should wait before it asks for a token again. */
  estimateWaitMs(limit: ScopeLimit, nowMs: number): number {
    if (this.tokens >= 1 && this.#withheld > 0) {
      const share = (1 - this.countAvailable(limit, nowMs)) / this.#withheld
      return Math.min(share * limit.slowStartMs, waitMsMax)
    }
    // The rate may rise meanwhile, so this assumes the rate at the end of the longest wait.
    const lacking = 1 - this.tokens
    const longestMs = lacking / this.#findTokensPerMs(limit, nowMs)
    const waitMs = lacking / this.#findTokensPerMs(limit, nowMs + longestMs)
    // A refill uses the rate in the middle of its period, which must not span the end of the ramp.
    const rampLeftMs = this.#rampFromMs + limit.slowStartMs - nowMs
    return Math.min(waitMs, rampLeftMs > 0 ? rampLeftMs : Infinity, waitMsMax)
  }

  /** Returns whether the bucket is idle and full, so that a new one could take its place. */
  isAtRest(limit: ScopeLimit | undefined, nowMs: number): boolean {
    if (limit === undefined || limit.ratePerSecond === Infinity) return true
    this.refill(limit, nowMs)
    return this.isIdle(nowMs) && this.tokens >= capacityOf(limit)
  }

  #findTokensPerMs({ ratePerSecond, slowStartMs }: ScopeLimit, atMs: number): number {
    const rampMs = Math.max(0, atMs - this.#rampFromMs)
    const grown = slowStartMs === 0 ? 1 : Math.min(1, 0.1 + (0.9 * rampMs) / slowStartMs)
    return (ratePerSecond * grown) / 1_000
  }
}

function capacityOf({ burst, ratePerSecond }: ScopeLimit): number {
  const perMs = ratePerSecond / 1_000
  return Math.max(burst, perMs * bucketMsMin, 1 + perMs * latenessMs)
}
