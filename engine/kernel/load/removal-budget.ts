// Limits how many expired tasks a shard's next entry removes. Retention is usually a whole number
// of days, so the tasks of an earlier midnight expire just when tonight's are due. Every replica
// must remove a task at the same entry, so this upkeep is counted in tasks instead of time.
//   PEAK-5. Each task that finishes earns one removal, so the store stops growing under any steady
//       load. Early in a peak it earns almost none (PEAK-2). Further removals get only
//       the time that the thread has to spare, however overdue they are.

import { loadLimits } from './load-limits.ts'
import type { LoadMeter } from './load-meter.ts'

export class RemovalBudget {
  readonly #load: LoadMeter
  #earned = 0

  constructor(load: LoadMeter) {
    this.#load = load
  }

  noteFinished(count: number): void {
    this.#earned += count * (this.#load.isPeak ? this.#load.upkeepClaim : 1)
  }

  get limit(): number {
    const extra = loadLimits.removalsPerEntry * this.#load.spare
    return Math.max(Math.floor(this.#earned + extra), this.#load.defers('interruptible') ? 0 : 1)
  }

  /** Deducts the limit that an entry carries. Without a limit, nothing is saved for later. */
  spend(limit: number = Infinity): void {
    this.#earned = Math.max(0, this.#earned - limit)
  }
}
