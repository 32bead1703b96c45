// Divides the forecast's work into slices for the background scheduler, by its estimated cost.

import type { Clock } from '#base/clock'
import type { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { memoized } from '#engine/kernel/caches'

/** The cost of each kind of work, in about microseconds. */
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
  /** Work in one turn of the event loop, in the unit of `workCosts`. */
  sliceMax: 2_000,
} as const

export class Pacer {
  readonly #background: BackgroundScheduler
  readonly #clock: Clock
  #sliceWork = 0
  #lastExclusive: Promise<unknown> = Promise.resolve()
  /** All work since the start. */
  workCount = 0

  constructor(background: BackgroundScheduler) {
    this.#background = background
    this.#clock = background.clock
  }

  /** Counts work. True: the slice is used up, and the caller has to `rest`. */
  spend(work: number): boolean {
    this.workCount += work
    this.#sliceWork += work
    return this.#sliceWork >= paceLimits.sliceMax
  }

  /**
   * Runs work that may take a thousand times its `cost`, such as the search for a time that never
   * comes, and takes the excess from the slice. The next `spend` says whether it is used up.
   */
  timed<T>(cost: number, work: () => T): T {
    const fromMs = this.#clock.monotonicMs()
    const result = work()
    this.#sliceWork += Math.max(0, (this.#clock.monotonicMs() - fromMs) * 1_000 - cost)
    return result
  }

  /** Callers go on one at a time, in the order in which they came. */
  rest(): Promise<void> {
    this.#sliceWork = 0
    return this.#background.nextSlice()
  }

  /** Runs one such job at a time: each holds a view of the store, and views are limited. */
  exclusively(job: () => Promise<void>): Promise<void> {
    const done = this.#lastExclusive.then(job)
    this.#lastExclusive = done.catch(() => {})
    return done
  }
}

/** The shards of a node share one pacer. */
export const pacerOf: (background: BackgroundScheduler) => Pacer = memoized(
  (background: BackgroundScheduler) => new Pacer(background),
)
