// The timers in memory: two timing wheels over the loaded window of the due index.
// `fire` holds FIRE and SCHEDULE timers, hints for the leader whose removal changes no record.
// `expiry` holds all other kinds, which act in `apply`.
//   WHEEL-6. Every record's timer that is due before `boundMs` is in a wheel or was popped, except
//       for rows that a load in progress has not delivered yet.

import { assert } from '#base/assert'
import type { DueRow } from './machine.ts'
import { TimingWheel } from './timing-wheel.ts'

export class Timers {
  readonly fire: TimingWheel = new TimingWheel()
  readonly expiry: TimingWheel = new TimingWheel()
  #loadedUntilMs = 0
  #boundMs = 0
  readonly #sweepFrom: number
  #sweepFireAt: number
  #sweepExpiryAt: number

  constructor(sweepFromTimers: number) {
    this.#sweepFrom = sweepFromTimers
    this.#sweepFireAt = sweepFromTimers
    this.#sweepExpiryAt = sweepFromTimers
  }

  /** Everything due before this is in the wheels. */
  get loadedUntilMs(): number {
    return this.#loadedUntilMs
  }

  /** A new timer that is due before this goes straight into a wheel. */
  get boundMs(): number {
    return this.#boundMs
  }

  /** A record got this timer. */
  set(row: DueRow): void {
    if (row.dueMs < this.#boundMs) this.#wheelOf(row).insert(row)
  }

  beginLoad(untilMs: number): void {
    assert(this.#boundMs === this.#loadedUntilMs, 'loads do not overlap')
    assert(untilMs >= this.#loadedUntilMs, 'the window only grows')
    this.#boundMs = untilMs
  }

  /** A timer that lay beyond the window until this load began. */
  load(row: DueRow): void {
    if (row.dueMs >= this.#loadedUntilMs && row.dueMs < this.#boundMs)
      this.#wheelOf(row).insert(row)
  }

  endLoad(): void {
    this.#loadedUntilMs = this.#boundMs
  }

  /** Drops stale timers when a wheel has doubled: tasks that changed leave theirs behind. */
  sweep(isStale: (row: DueRow) => boolean): void {
    if (this.fire.size > this.#sweepFireAt) {
      this.fire.sweep(isStale)
      this.#sweepFireAt = Math.max(2 * this.fire.size, this.#sweepFrom)
    }
    if (this.expiry.size > this.#sweepExpiryAt) {
      this.expiry.sweep(isStale)
      this.#sweepExpiryAt = Math.max(2 * this.expiry.size, this.#sweepFrom)
    }
  }

  #wheelOf(row: DueRow): TimingWheel {
    return row.kind === 'FIRE' || row.kind === 'SCHEDULE' ? this.fire : this.expiry
  }
}
