// Decides how long producers should wait after a batch of creations. A node serves calls before due
// tasks, so fast producers could otherwise starve its deliveries.
//
// The wait is advice in the response, and the clients follow it after all tasks of a call are
// stored. If the node held the call instead, the calls queued behind it would miss their deadlines.
//   PEAK-5. The wait grows only while the node is overloaded (PEAK-4), its event loop is busy,
//       tasks start seconds late, and creations exceed `createdPerStart` times the starts. So a
//       backlog of workers' tasks alone, or one that leaves the node idle, slows no producer down.

import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { EntrySummary } from '#engine/shard/entry-summary'

export const backpressureLimits = {
  /** The node is behind if attempts start this late. */
  lateMs: 2_000,
  /**
   * The event loop is busy from this utilization on. Even an overloaded node waits for its peers
   * and its disk for part of the time.
   */
  busy: 0.7,
  /** A node that is behind aims at this many creations for each start, so that it catches up. */
  createdPerStart: 0.7,
  /** The bounds of the wait for each created task. A shorter wait is rounded to zero. */
  msPerTaskMin: 0.1,
  msPerTaskMax: 30,
} as const

/**
 * In each interval, the wait is multiplied by one of these. A node that is still busy shortens it
 * slowly, because the producers would at once put it behind again.
 */
const factors = { behind: 1.4, busy: 0.9, idle: 0.5 } as const

interface BackpressureOptions {
  readonly isOverloaded: () => boolean
  /** Returns the share of the time since the previous call in which the event loop was busy. */
  readonly readUtilization: () => number
  /** Returns the number of tasks that clients have created in the shards led by this node. */
  readonly createdCount: () => number
}

export class Backpressure implements BackgroundJob {
  readonly name = 'adjust backpressure'
  readonly everyMs = 1_000
  readonly #options: BackpressureOptions
  #msPerTask = 0
  #createdBefore = 0
  #startCount = 0
  #hasLateStart = false

  constructor(options: BackpressureOptions) {
    this.#options = options
  }

  /** How long a producer should wait for each task that it has created. It is normally 0. */
  get msPerTask(): number {
    return this.#msPerTask
  }

  /** Counts the attempts that an entry has started in a shard that this node leads. */
  noteStarts({ queues }: Pick<EntrySummary, 'queues'>): void {
    for (const { starts } of queues.values()) {
      for (const { delayMs, count } of starts) {
        this.#startCount += count
        if (delayMs >= backpressureLimits.lateMs) this.#hasLateStart = true
      }
    }
  }

  /** Ends an interval. The node does not know how many producers it has, so it adjusts in steps. */
  run(): void {
    const { busy, createdPerStart, msPerTaskMin, msPerTaskMax } = backpressureLimits
    const isBusy = this.#options.readUtilization() >= busy
    const isOverloaded = this.#options.isOverloaded()
    const createdCount = this.#options.createdCount()
    const isOutrun = createdCount - this.#createdBefore > this.#startCount * createdPerStart
    if (isOverloaded && isBusy && this.#hasLateStart && isOutrun) {
      const longerMs = Math.max(this.#msPerTask * factors.behind, msPerTaskMin)
      this.#msPerTask = Math.min(longerMs, msPerTaskMax)
    } else {
      const shorterMs = this.#msPerTask * (isBusy ? factors.busy : factors.idle)
      this.#msPerTask = shorterMs < msPerTaskMin ? 0 : shorterMs
    }
    this.#createdBefore = createdCount
    this.#startCount = 0
    this.#hasLateStart = false
  }
}
