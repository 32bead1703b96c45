// A background job that periodically reads the whole state store, to find bit rot while peers can
// still repair it. If it finds damage, the node stops, and its next start quarantines the damaged
// Raft groups. A second job checks new tables, so that the next start may skip them (STORAGE-40).

import type { Clock } from '#base/clock'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { StateStore } from '#storage'

/** The delay before a process's first scrub. The start has checked the most doubtful files. */
const scrubFirstMs: number = 10 * 60 * 1000
/**
 * The time from the end of one scrub to the start of the next. It is chosen so that damage is found
 * within a day.
 */
const scrubIntervalMs: number = 12 * 60 * 60 * 1000
/**
 * The read rate of a scrub, which leaves disk bandwidth for other work. A gigabyte takes about two
 * minutes.
 */
export const scrubBytesPerSecondMax: number = 8 << 20
/** Delay between reporting damage and stopping for it, so that the caller can record it. */
const scrubAfterReportMs: number = 5_000

export interface ScrubberOptions {
  readonly store: StateStore
  readonly clock: Clock
}

/**
 * Creates the job that checks new tables. They are mostly still in the page cache, and its rate has
 * to keep up with LevelDB's merges.
 */
export function createNewTablesJob(store: StateStore): BackgroundJob {
  const run = async (): Promise<void> => {
    await store.scrub({ onlyNew: true, bytesPerSecondMax: 128 << 20 })
  }
  // Only a store on a real disk has a compactor, and tables.
  const isEnabled = (): boolean => store.compactor !== undefined
  return { name: 'check new tables', everyMs: 10_000, waitsForPeak: true, isEnabled, run }
}

export class Scrubber {
  private readonly options: ScrubberOptions
  private dueMs: number

  constructor(options: ScrubberOptions) {
    this.options = options
    this.dueMs = options.clock.monotonicMs() + scrubFirstMs
  }

  /** The job has no fixed interval, because `scheduleSoon` brings its next run forward. */
  backgroundJobs(): BackgroundJob[] {
    const isEnabled = () => this.options.clock.monotonicMs() >= this.dueMs
    return [{ name: 'scrub', waitsForPeak: true, isEnabled, run: () => this.scrub() }]
  }

  /** Rejects if it finds damage, which stops the node. */
  private async scrub(): Promise<void> {
    const { store, clock } = this.options
    this.dueMs = Number.POSITIVE_INFINITY
    await store.scrub({ bytesPerSecondMax: scrubBytesPerSecondMax })
    // Keep an earlier time that `scheduleSoon` has set meanwhile, because this scrub may have read
    // the damaged data before the damage occurred.
    this.dueMs = Math.min(this.dueMs, clock.monotonicMs() + scrubIntervalMs)
  }

  /**
   * Schedules a scrub soon. It is called when an on-demand scrub has reported damage, so that this
   * job finds the damage too and stops the node.
   */
  scheduleSoon(): void {
    // The operator may restart the node before that scrub has reached the damage.
    this.options.store.distrustTables?.()
    this.dueMs = Math.min(this.dueMs, this.options.clock.monotonicMs() + scrubAfterReportMs)
  }
}
