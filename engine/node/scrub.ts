// Background scrub: reads the whole state periodically, to find bit rot while peers can repair it.
// On damage the node stops; its next start quarantines the damaged groups.

import type { Clock } from '#base/clock'
import type { StateStore } from '#storage'

/** Delay of a process's first scrub; every start verifies the files anyway. */
const scrubFirstMs: number = 10 * 60 * 1000
/** From the end of one scrub to the next: rot is found within a day. */
const scrubIntervalMs: number = 12 * 60 * 60 * 1000
/** Leaves disk bandwidth for other work: a gigabyte takes about two minutes. */
export const scrubBytesPerSecondMax: number = 8 << 20
/** Delay between reporting damage and stopping for it, so that the caller can record it. */
const scrubAfterReportMs: number = 5_000

export interface ScrubberOptions {
  readonly store: StateStore
  readonly clock: Clock
  readonly onDamage: (error: unknown) => void
}

export class Scrubber {
  private readonly options: ScrubberOptions
  private dueMs: number
  private running = false
  private stopped = false

  constructor(options: ScrubberOptions) {
    this.options = options
    this.dueMs = options.clock.monotonicMs() + scrubFirstMs
  }

  /** Called every fraction of a second. */
  maintain(): void {
    const { store, clock, onDamage } = this.options
    if (this.running || this.stopped || clock.monotonicMs() < this.dueMs) return
    this.running = true
    this.dueMs = Number.POSITIVE_INFINITY
    store
      .scrub({ bytesPerSecondMax: scrubBytesPerSecondMax })
      .catch((error: unknown) => {
        if (!this.stopped) onDamage(error)
      })
      .finally(() => {
        this.running = false
        // Keep a time set by `hasten`: this scrub may already have passed the damage.
        this.dueMs = Math.min(this.dueMs, clock.monotonicMs() + scrubIntervalMs)
      })
  }

  /** An on-demand scrub has reported damage: scrub soon, which stops the node. */
  hasten(): void {
    this.dueMs = Math.min(this.dueMs, this.options.clock.monotonicMs() + scrubAfterReportMs)
  }

  stop(): void {
    this.stopped = true
  }
}
