// Counts the reads that the main thread makes itself, and concludes from their duration whether the
// store is "cold": whether its rows come from the disk rather than from the kernel's page cache.
//
// A cached row takes a few microseconds, far less than a trip through the thread pool. So callers
// read beforehand only while the store is cold. The duration of such a trip mostly shows how busy
// the event loop is, so the verdict simply lapses, and a few more slow reads renew it.

import type { Clock } from '#base/clock'

export const coldLimits = {
  /** A read has waited for the disk if it took this long, plus `slowMsPerByte` for its value. */
  slowMs: 0.15,
  slowMsPerByte: 1e-5,
  /** This many slow reads make the store cold. */
  slowReadsMin: 16,
  /** This many fast reads cancel a slow one, which may only have lost the CPU to another thread. */
  fastReadsPerSlow: 32,
  coldForMs: 300_000,
  /** While no read has been slow lately, only one in this many is timed. */
  readsPerSample: 7,
} as const

export interface BlockingReadCounts {
  readonly fastCount: number
  readonly slowCount: number
  /** The duration of the slow reads. */
  readonly totalMs: number
}

export class BlockingReads implements BlockingReadCounts {
  fastCount = 0
  slowCount = 0
  totalMs = 0
  readonly #clock: Pick<Clock, 'monotonicMs'>
  #evidence = 0
  #coldUntilMs: number | undefined

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  get isCold(): boolean {
    return this.#coldUntilMs !== undefined && this.#clock.monotonicMs() < this.#coldUntilMs
  }

  /** Call this before a read, and pass the result to `end`. */
  begin(): number | undefined {
    const isSample = this.fastCount % coldLimits.readsPerSample === 0
    return isSample || this.#evidence > 0 || this.isCold ? this.#clock.monotonicMs() : undefined
  }

  end(fromMs: number | undefined, valueBytes: number): void {
    const { slowMs, slowMsPerByte, slowReadsMin, fastReadsPerSlow, coldForMs } = coldLimits
    const tookMs = fromMs === undefined ? 0 : this.#clock.monotonicMs() - fromMs
    if (tookMs === 0 || tookMs < slowMs + valueBytes * slowMsPerByte) {
      this.fastCount += 1
      if (this.#evidence > 0) this.#evidence -= 1
      return
    }
    this.slowCount += 1
    this.totalMs += tookMs
    this.#evidence += fastReadsPerSlow
    if (this.#evidence < slowReadsMin * fastReadsPerSlow) return
    this.#evidence = 0
    this.#coldUntilMs = this.#clock.monotonicMs() + coldForMs
  }
}
