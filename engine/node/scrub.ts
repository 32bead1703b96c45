// Background scrub: reads the whole state periodically, to find bit rot while peers can repair it.
// On damage the node stops; its next start quarantines the damaged groups.

import type { Clock } from '#base/clock'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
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
}

export class Scrubber {
  private readonly options: ScrubberOptions
  private dueMs: number

  constructor(options: ScrubberOptions) {
    this.options = options
    this.dueMs = options.clock.monotonicMs() + scrubFirstMs
  }

  /** The job has no fixed interval, because `hasten` brings its next run forward. */
  backgroundJobs(): BackgroundJob[] {
    const isEnabled = () => this.options.clock.monotonicMs() >= this.dueMs
    return [{ name: 'scrub', waitsForPeak: true, isEnabled, run: () => this.scrub() }]
  }

  /** Rejects if it finds damage, which stops the node. */
  private async scrub(): Promise<void> {
    const { store, clock } = this.options
    this.dueMs = Number.POSITIVE_INFINITY
    await store.scrub({ bytesPerSecondMax: scrubBytesPerSecondMax })
    // Keep a time set by `hasten`: this scrub may already have passed the damage.
    this.dueMs = Math.min(this.dueMs, clock.monotonicMs() + scrubIntervalMs)
  }

  /** An on-demand scrub has reported damage: scrub soon, which stops the node. */
  hasten(): void {
    this.dueMs = Math.min(this.dueMs, this.options.clock.monotonicMs() + scrubAfterReportMs)
  }
}
