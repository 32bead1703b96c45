// Tells whether a node is in a peak: its replicas see many attempts start late. Work that no task
// waits for is put off then (docs/internals/decisions/0066-housekeeping-waits-for-the-peak.md).
// A backlog alone is no peak, since a pause or a rate limit may hold it while the node is idle.
//   PEAK-1. A peak ends after `lengthMsMax`, and the next begins only after a calm of `calmMs`. So
//       no load puts work off for longer.

export const peakLimits = {
  /** So many late attempts within `windowMs` make a peak, or prolong it by that time. */
  lateCount: 500,
  windowMs: 2_000,
  lengthMsMax: 60_000,
  calmMs: 10_000,
} as const

/** All times are monotonic. */
export class Peak {
  #lateCount = 0
  #countedFromMs = Number.NEGATIVE_INFINITY
  #fromMs = Number.NEGATIVE_INFINITY
  #untilMs = Number.NEGATIVE_INFINITY

  /** Takes what an entry of any shard did. */
  note(lateStartCount: number, nowMs: number): void {
    const { lateCount, windowMs, calmMs } = peakLimits
    if (nowMs - this.#countedFromMs > windowMs) this.#lateCount = 0
    if (this.#lateCount === 0) this.#countedFromMs = nowMs
    this.#lateCount += lateStartCount
    if (this.#lateCount < lateCount) return
    this.#lateCount = 0
    if (nowMs - this.#untilMs >= calmMs) this.#fromMs = nowMs
    this.#untilMs = nowMs + windowMs
  }

  isOn(nowMs: number): boolean {
    return nowMs < this.#untilMs && nowMs - this.#fromMs < peakLimits.lengthMsMax
  }
}
