// Slows long reads of the store in a peak, such as backups. Most of their work is done by LevelDB's
// binding, outside any slice that upkeep-budget.ts could time, so they report an estimate instead.
//   PEAK-7. In a peak, long scans together get no more time than other upkeep earns.

import { type Clock, pause } from '#base/clock'
import { loadLimits } from './load-limits.ts'
import type { LoadMeter } from './load-meter.ts'

/** A scan awaits this after each page, with the main thread's estimated time for that page. */
export type ScanRest = (costMs: number) => Promise<void> | undefined

export class ScanBudget {
  readonly #clock: Clock
  readonly #load: LoadMeter
  #paidUntilMs = 0

  constructor(clock: Clock, load: LoadMeter) {
    this.#clock = clock
    this.#load = load
  }

  /** A scan that costs less than one turn's upkeep never rests. */
  begin(): ScanRest {
    let totalMs = 0
    return (costMs) => {
      totalMs += costMs
      if (totalMs <= loadLimits.turnMsMax || !this.#load.defers('interruptible')) return undefined
      const nowMs = this.#clock.monotonicMs()
      this.#paidUntilMs = Math.max(nowMs, this.#paidUntilMs) + costMs / this.#load.upkeepRatio
      return pause(this.#clock, this.#paidUntilMs - nowMs)
    }
  }
}
