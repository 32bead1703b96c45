// Notices when a shard could not record results for a while: its leader's process or disk stood
// still, or it had no leader or no majority. All of these look the same from the leader scheduler,
// which otherwise takes several steps a second: two of its steps lie far apart.
//   LEADER-11. A stall counts against no session and no lease. Sessions get the time back, and a
//       lease from before the stall lasts until `leaseGraceMs` after it, so that results which
//       were held up can arrive.

import type { Clock } from '#base/clock'
import { limits, type SparedLeases } from '#machine'

/** Sessions survive a shorter gap without help: they are renewed after a third of their TTL. */
const stallMsMin = 1_000

/** Returns undefined for a test cluster's clock, which skips time without any stall. */
export function chooseStepGapMsMax(clock: Clock): number | undefined {
  return clock.expect === undefined ? stallMsMin : undefined
}

export class StallWatch {
  /** Whether sessions are still to be refunded the time of a stall. */
  isRefundDue = false
  private readonly gapMsMax: number
  /** The monotonic time of the last step at which the shard was known to work. */
  private workedAtMs = Number.NEGATIVE_INFINITY
  private isFailing = false
  private spared: SparedLeases | undefined

  /** Steps that lie more than `gapMsMax` apart have a stall between them. */
  constructor(gapMsMax: number) {
    this.gapMsMax = gapMsMax
  }

  /** A new leader cannot know how long the shard had none, so its first step ends a stall. */
  lead(): void {
    this.workedAtMs = Number.NEGATIVE_INFINITY
    this.isFailing = false
  }

  /** Records a step at the shard time `asOfMs`, and returns whether a stall came before it. */
  step(monotonicMs: number, asOfMs: number, appliedIndex: number): boolean {
    const hasStalled = monotonicMs - this.workedAtMs > this.gapMsMax
    // A leader whose entries are refused at once takes many steps, but records nothing.
    if (!this.isFailing) this.workedAtMs = monotonicMs
    this.isFailing = false
    if (hasStalled) {
      this.isRefundDue = true
      this.spared = { token: appliedIndex, untilMs: asOfMs + limits.leaseGraceMs }
    } else if (this.spared !== undefined && this.spared.untilMs <= asOfMs) this.spared = undefined
    return hasStalled
  }

  /** The last step's entry was refused, or was not applied in time. */
  noteFailure(): void {
    this.isFailing = true
  }

  /** The leases that must not reach their deadline in this step. */
  get sparedLeases(): SparedLeases | undefined {
    return this.spared
  }
}
