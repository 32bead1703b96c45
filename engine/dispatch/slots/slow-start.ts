// Limits the rate of attempts for a short time after a cluster pause ends. Hours of backlog become
// due at once, and would otherwise flood the receivers and delay clients.
//   PAUSE-4. For `slowStartMs` after the cluster is resumed, a node's attempts take tokens from a
//       bucket whose rate doubles every second.

import type { Clock } from '#base/clock'

/** Duration of the slow start. */
export const slowStartMs = 10_000
/** The number of attempts that a node may start in the first second. */
export const slowStartPerSecond = 200
/** Unused rate accumulates for at most this long, so that a late pass sends no burst. */
const burstMs = 100
/**
 * The scheduler waits until about this many attempts may start, because a small batch costs nearly
 * as much as a large one.
 */
const startsPerPass = 200

export class SlowStart {
  private readonly clock: Clock
  /**
   * Returns the wall time at which the cluster was resumed, or 0 if it was never paused or is still
   * paused.
   */
  private readonly resumedMs: () => number
  private tokens = 0
  private refilledAtMs = 0
  /** While true, each start takes a token from `tokens`. */
  private isSlow = false
  private isHeld = false

  constructor(clock: Clock, resumedMs: () => number) {
    this.clock = clock
    this.resumedMs = resumedMs
  }

  /** The current limit in attempts per second, or Infinity outside a slow start. */
  get rate(): number {
    return this.rateAt(this.clock.wallMs())
  }

  rateAt(wallMs: number): number {
    const resumedMs = this.resumedMs()
    if (resumedMs === 0) return Number.POSITIVE_INFINITY
    const sinceMs = wallMs - resumedMs
    // A resume time from a clock far ahead must not throttle the node until then.
    if (Math.abs(sinceMs) >= slowStartMs) return Number.POSITIVE_INFINITY
    return slowStartPerSecond * 2 ** Math.floor(Math.max(0, sinceMs) / 1_000)
  }

  /** Returns how many attempts may be started now. */
  room(nowMs: number): number {
    const { rate } = this
    const wasSlow = this.isSlow
    this.isSlow = rate !== Number.POSITIVE_INFINITY
    if (!this.isSlow) return rate
    if (!wasSlow) {
      this.tokens = 0
      this.refilledAtMs = nowMs
    }
    const earned = ((nowMs - this.refilledAtMs) * rate) / 1_000
    this.tokens = Math.min(this.tokens + earned, (rate * burstMs) / 1_000)
    this.refilledAtMs = nowMs
    return Math.max(0, Math.floor(this.tokens))
  }

  started(): void {
    if (this.isSlow) this.tokens -= 1
  }

  /** Records that the limit held back attempts that were ready to start. */
  recordHeldBack(): void {
    this.isHeld = true
  }

  /**
   * Called after a pass of the scheduler loop. Returns the milliseconds to wait before the next
   * pass, or 0 if nothing was held back.
   */
  endPass(): number {
    const { isHeld } = this
    this.isHeld = false
    return isHeld ? Math.min(burstMs, (startsPerPass * 1_000) / this.rate) : 0
  }
}
