// Detects a stall: a period in which a shard could not record results, because its leader's process
// or disk froze, or it had no leader or no majority. The leader's scheduler normally takes several
// passes a second, so all of these show up as a long gap between two passes.
//   LEADER-11. A stall counts against no executor session and no lease. Sessions are extended by
//       its length, and a lease from before the stall lasts until `leaseGraceMs` after it, so that
//       delayed results can arrive.

import type { Clock } from '#base/clock'
import { limits, type SparedLeases } from '#machine'

/**
 * The shortest gap that counts as a stall. Sessions survive a shorter one without help, because
 * they are renewed after a third of their TTL.
 */
const stallMsMin = 1_000

/**
 * Returns the longest gap between passes that is not a stall. It is infinite for a test cluster's
 * clock, which skips time without any stall.
 */
export function choosePassGapMsMax(clock: Clock): number {
  return clock.expect === undefined ? stallMsMin : Infinity
}

export class StallWatch {
  /** True if the sessions have yet to be extended by the length of a stall. */
  isRefundDue = false
  private readonly gapMsMax: number
  /** The monotonic time of the last pass at which the shard was known to work. */
  private workedAtMs = Number.NEGATIVE_INFINITY
  private isFailing = false
  private spared: SparedLeases | undefined

  /** A gap of more than `gapMsMax` between two passes counts as a stall. */
  constructor(gapMsMax: number) {
    this.gapMsMax = gapMsMax
  }

  /**
   * Called on becoming leader. The shard was without a leader for an unknown time, so the first
   * pass is treated as the end of a stall.
   */
  lead(): void {
    this.workedAtMs = Number.NEGATIVE_INFINITY
    this.isFailing = false
  }

  /** Records a pass at the shard time `asOfMs`, and returns whether a stall came before it. */
  beginPass(monotonicMs: number, asOfMs: number, appliedIndex: number): boolean {
    const hasStalled = monotonicMs - this.workedAtMs > this.gapMsMax
    // A pass after a failure does not prove that the shard works: a leader whose entries are
    // refused at once takes many passes, but records nothing.
    if (!this.isFailing) this.workedAtMs = monotonicMs
    this.isFailing = false
    if (hasStalled) {
      this.isRefundDue = true
      this.spared = { token: appliedIndex, untilMs: asOfMs + limits.leaseGraceMs }
    } else if (this.spared !== undefined && this.spared.untilMs <= asOfMs) this.spared = undefined
    return hasStalled
  }

  /** Records that the last pass's entry was refused, or was not applied in time. */
  noteFailure(): void {
    this.isFailing = true
  }

  /** The leases from before the last stall, which must not expire in this pass. */
  get sparedLeases(): SparedLeases | undefined {
    return this.spared
  }
}
