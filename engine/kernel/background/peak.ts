// Detects peaks, and decides how long each kind of work waits for one. A node is in a peak while
// many attempts of the shards that it leads start late. A backlog alone is no peak, because a pause
// may hold it while the node is idle.
//   PEAK-1. A peak postpones each kind of work for at most two to four minutes, and the next peak
//       can postpone it only after a calm. The limit differs from kind to kind, so under a load
//       that never ends they resume one after another, and never all at once.
//   PEAK-4. While the node itself is the reason that tasks are late, it is overloaded. Unlike a
//       postponement, that has no time limit, so a lagging node keeps its leaderships (NODE-8).
//   PEAK-7. If clients keep creating tasks at a rate like that of the late starts, the load is
//       steady, and work waits for only ten to twenty seconds. No idle time would follow in which
//       to catch up, and the postponed work would fill the memory and slow the node down.

import { crc32 } from 'node:zlib'

export const peakLimits = {
  /** This many late attempts within `windowMs` begin a peak, or prolong it by `windowMs`. */
  lateCount: 200,
  windowMs: 2_000,
  /** Each kind of work has its own limit between these two. */
  postponeMsMin: 120_000,
  postponeMsMax: 240_000,
  /** A load is steady with this many creations for each late start since the peak began. */
  steadyCreatedPerLate: 0.5,
  /** Under a steady load, the limits of a postponement shrink to this share. */
  steadyShare: 1 / 12,
  /** Two peaks with less time between them count as one. */
  calmMs: 10_000,
} as const

/** All times are on the monotonic clock. */
export class Peak {
  #lateCount = 0
  /** The late starts and the clients' creations since the peak began. */
  #totals = { late: 0, created: 0 }
  #countedFromMs = Number.NEGATIVE_INFINITY
  #fromMs = Number.NEGATIVE_INFINITY
  #untilMs = Number.NEGATIVE_INFINITY
  #overloadedUntilMs = Number.NEGATIVE_INFINITY

  noteLateStarts(count: number, nowMs: number): void {
    const { lateCount, windowMs, calmMs } = peakLimits
    if (nowMs - this.#countedFromMs > windowMs) this.#lateCount = 0
    if (this.#lateCount === 0) this.#countedFromMs = nowMs
    this.#lateCount += count
    if (this.#lateCount < lateCount) return
    if (nowMs - this.#untilMs >= calmMs) {
      this.#fromMs = nowMs
      this.#totals = { late: 0, created: 0 }
    }
    this.#totals.late += this.#lateCount
    this.#lateCount = 0
    this.#untilMs = nowMs + windowMs
  }

  noteCreations(count: number): void {
    this.#totals.created += count
  }

  /** Notes that a whole batch of tasks has had to wait for one step of the node's schedulers. */
  noteOverload(nowMs: number): void {
    this.#overloadedUntilMs = nowMs + peakLimits.calmMs
  }

  /** A backlog that waits for workers or receivers is a peak too, but no overload (PEAK-4). */
  isOverloaded(nowMs: number): boolean {
    return nowMs < this.#untilMs && nowMs < this.#overloadedUntilMs
  }

  /**
   * Returns whether the kind of work with this name has to wait now (PEAK-1, PEAK-7).
   * It may ask to wait for `afterMs` beyond the end of the peak.
   */
  postpones(name: string, nowMs: number, afterMs = 0): boolean {
    if (nowMs >= this.#untilMs + afterMs) return false
    const { postponeMsMin, postponeMsMax, steadyCreatedPerLate, steadyShare } = peakLimits
    const isSteady = this.#totals.created >= this.#totals.late * steadyCreatedPerLate
    const beyondMinMs = (nowMs - this.#fromMs) / (isSteady ? steadyShare : 1) - postponeMsMin
    return beyondMinMs < 0 || beyondMinMs < crc32(name) % (postponeMsMax - postponeMsMin)
  }
}
