// Slow start after a cluster pause: hours of backlog fall due at once, and would otherwise flood
// receivers and delay clients.

import type { Clock } from '#base/clock'

/** Duration of the slow start. */
export const slowStartMs = 10_000
/** Attempts per node in its first second; the rate doubles every second. */
export const slowStartPerSecond = 200
/** Unused rate accumulates for at most this long. */
const savedMs = 100
/** Starts that a step waits for, since a small batch costs nearly as much as a large one. */
const startsPerStep = 200

export class SlowStart {
  private readonly clock: Clock
  /** Wall clock; 0: there was no pause, or it is in force. */
  private readonly resumedMs: () => number
  private saved = 0
  private savedAtMs = 0
  /** While true, each start takes a token from `saved`. */
  private isSlow = false
  private isHeld = false

  constructor(clock: Clock, resumedMs: () => number) {
    this.clock = clock
    this.resumedMs = resumedMs
  }

  /** Attempts a second; Infinity: as many as the node can. */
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

  /** How many may be started now. */
  room(nowMs: number): number {
    const { rate } = this
    const wasSlow = this.isSlow
    this.isSlow = rate !== Number.POSITIVE_INFINITY
    if (!this.isSlow) return rate
    if (!wasSlow) {
      this.saved = 0
      this.savedAtMs = nowMs
    }
    const earned = ((nowMs - this.savedAtMs) * rate) / 1_000
    this.saved = Math.min(this.saved + earned, (rate * savedMs) / 1_000)
    this.savedAtMs = nowMs
    return Math.max(0, Math.floor(this.saved))
  }

  started(): void {
    if (this.isSlow) this.saved -= 1
  }

  /** More could be started than there was room for. */
  heldBack(): void {
    this.isHeld = true
  }

  /** After a scheduler step: the ms until the next one; 0 if nothing was held back. */
  endStep(): number {
    const { isHeld } = this
    this.isHeld = false
    return isHeld ? Math.min(savedMs, (startsPerStep * 1_000) / this.rate) : 0
  }
}
