// Decides how much upkeep runs in each turn of the event loop. Upkeep is long work that proceeds in
// slices, such as flushes, followers' backlogs and scans. It earns time while the thread does
// anything else, the more the higher the debt is, and pays for the measured length of its slices.
// So a burst borrows memory, and a steady load settles at the debt at which upkeep keeps pace.
//   PEAK-3. While the thread is neither busy nor recovering from a peak, every turn has a slice,
//       whether it was earned or not. That always holds for urgent work, which a caller or a due
//       task is waiting for.

import { type Clock, nextTurn, pause } from '#base/clock'
import { loadLimits } from './load-limits.ts'
import type { LoadMeter } from './load-meter.ts'

interface Waiter {
  readonly resume: () => void
  readonly isUrgent: (() => boolean) | undefined
}

export class UpkeepBudget {
  readonly #clock: Clock
  readonly #load: LoadMeter
  readonly #waiting: Waiter[] = []
  #isRunning = false
  /** It is negative after a slice that took longer than what was earned. */
  #earnedMs = 0

  constructor(clock: Clock, load: LoadMeter) {
    this.#clock = clock
    this.#load = load
  }

  /**
   * Resolves when the next slice may run. Await the promise directly, because only the code up to
   * the next `await` is timed. `isUrgent` may change its answer during the wait.
   */
  nextSlice(isUrgent?: () => boolean): Promise<void> {
    return new Promise((resume) => {
      this.#waiting.push({ resume, isUrgent })
      if (!this.#isRunning) void this.#run()
    })
  }

  async #run(): Promise<void> {
    const clock = this.#clock
    this.#isRunning = true
    while (this.#waiting.length > 0) {
      const fromMs = clock.monotonicMs()
      await (this.#chooseWaiter() < 0 ? pause(clock, loadLimits.sliceMs) : nextTurn(clock))
      this.#earn((clock.monotonicMs() - fromMs) * this.#load.upkeepRatio)
      for (let at = this.#chooseWaiter(); at >= 0; at = this.#chooseWaiter()) {
        const tookMs = await this.#runSlice(at)
        // On a test clock that stands still, the earned time would never run out.
        if (this.#earnedMs <= 0 || tookMs === 0) break
      }
    }
    this.#isRunning = false
  }

  /** Returns the position of the waiter that may run now, or -1 (PEAK-3). */
  #chooseWaiter(): number {
    const mayAllRun = this.#earnedMs > 0 || this.#load.isUpkeepFree
    return this.#waiting.findIndex(({ isUrgent }) => mayAllRun || isUrgent?.() === true)
  }

  async #runSlice(at: number): Promise<number> {
    const fromMs = this.#clock.monotonicMs()
    this.#waiting.splice(at, 1)[0]?.resume()
    // The slice runs in the microtask before this function continues.
    await Promise.resolve()
    const tookMs = this.#clock.monotonicMs() - fromMs
    // Slices that were not earned are free, or urgent work could starve all other upkeep.
    if (this.#earnedMs > 0) this.#earn(-tookMs)
    return tookMs
  }

  #earn(ms: number): void {
    const { turnMsMax } = loadLimits
    this.#earnedMs = Math.min(Math.max(this.#earnedMs + ms, -turnMsMax), turnMsMax)
  }
}
