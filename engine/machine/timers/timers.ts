// The timers in memory: three timing wheels over the loaded window of the due index.
// `fire` holds FIRE and SCHEDULE timers, hints for the leader whose removal changes no record.
// The others act in `apply`: `removal` holds RETENTION timers, which may wait, `expiry` the rest.
//   WHEEL-6. Every record's timer that is due before `boundMs` is in a wheel or was popped, except
//       for rows that a load in progress has not delivered yet.

import { assert } from '#base/assert'
import type { DueRow } from '../machine.ts'
import { TimingWheel } from './timing-wheel.ts'

export class Timers {
  readonly fire: TimingWheel = new TimingWheel()
  readonly expiry: TimingWheel = new TimingWheel()
  readonly removal: TimingWheel = new TimingWheel()
  #loadedUntilMs = 0
  #boundMs = 0
  readonly #sweepFrom: number
  readonly #sweepAt = new Map<TimingWheel, number>()

  constructor(sweepFromTimers: number) {
    this.#sweepFrom = sweepFromTimers
    for (const wheel of [this.fire, this.expiry, this.removal]) {
      this.#sweepAt.set(wheel, sweepFromTimers)
    }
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
    for (const [wheel, size] of this.#sweepAt) {
      if (wheel.size <= size) continue
      wheel.sweep(isStale)
      this.#sweepAt.set(wheel, Math.max(2 * wheel.size, this.#sweepFrom))
    }
  }

  /** The next due timer that acts in `apply`, in the order of WHEEL-5 across both wheels. */
  popExpired(clockMs: number, withRemovals: boolean): DueRow | undefined {
    const removal = withRemovals ? this.removal.peek(clockMs) : undefined
    if (removal === undefined) return this.expiry.pop(clockMs)
    const other = this.expiry.peek(clockMs) ?? removal
    const isOtherFirst = (other.dueMs - removal.dueMs || other.number - removal.number) < 0
    return (isOtherFirst ? this.expiry : this.removal).pop(clockMs)
  }

  #wheelOf(row: DueRow): TimingWheel {
    if (row.kind === 'RETENTION') return this.removal
    return row.kind === 'FIRE' || row.kind === 'SCHEDULE' ? this.fire : this.expiry
  }
}
