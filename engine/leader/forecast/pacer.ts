// Keeps the load forecast from blocking the event loop. Callers report the estimated cost of their
// work, and wait for the background scheduler's next time slice when the current one is used up.

import type { Clock } from '#base/clock'
import type { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { memoized } from '#engine/kernel/caches'
import type { ScanRest } from '#engine/kernel/load/scan-budget'

/** The estimated cost of each kind of work, in microseconds. */
export const workCosts = {
  row: 1.5,
  entry: 0.25,
  taskRecord: 30,
  schedule: 20,
  compilation: 50,
  nextTime: 2,
  addition: 0.05,
} as const

export const paceLimits = {
  /** The maximum work in one turn of the event loop, in the unit of `workCosts`. */
  sliceMax: 2_000,
} as const

export class Pacer {
  readonly #background: BackgroundScheduler
  readonly #clock: Clock
  #sliceWork = 0
  #lastExclusive: Promise<unknown> = Promise.resolve()
  /** The total work that has been charged to this pacer. */
  workCount = 0

  constructor(background: BackgroundScheduler) {
    this.#background = background
    this.#clock = background.clock
  }

  /**
   * Charges work to the slice. Returns true if it is used up, and the caller must await
   * `waitForNextSlice`.
   */
  spend(work: number): boolean {
    this.workCount += work
    this.#sliceWork += work
    return this.#sliceWork >= paceLimits.sliceMax
  }

  /**
   * Runs `work`, measures it, and charges the time beyond the estimated `cost` to the slice. This
   * is for work that may take a thousand times its estimate, such as the search for the next time
   * of a schedule that never fires. The next `spend` reports whether the slice is used up.
   */
  runTimed<T>(cost: number, work: () => T): T {
    const fromMs = this.#clock.monotonicMs()
    const result = work()
    this.#sliceWork += Math.max(0, (this.#clock.monotonicMs() - fromMs) * 1_000 - cost)
    return result
  }

  /** Waits for the next slice. Waiting callers resume one at a time, in order of arrival. */
  waitForNextSlice(): Promise<void> {
    this.#sliceWork = 0
    return this.#background.nextSlice()
  }

  beginScan(): ScanRest {
    return this.#background.beginScan()
  }

  /**
   * Runs `job` after all earlier jobs have ended. Each job holds a read view of the store, and the
   * number of open views is limited.
   */
  runExclusively(job: () => Promise<void>): Promise<void> {
    const done = this.#lastExclusive.then(job)
    this.#lastExclusive = done.catch(() => {})
    return done
  }
}

/** Returns the node's pacer, which all of its shards share. */
export const pacerOf: (background: BackgroundScheduler) => Pacer = memoized(
  (background: BackgroundScheduler) => new Pacer(background),
)
