// A shard's timers in memory. All timers are stored in the due index on disk, and the window of
// those that are due soon is loaded into three timing wheels. `fire` holds the FIRE and SCHEDULE
// timers, which only show the leader what is due, so popping them changes no record. The others are
// handled when a log entry advances the clock: `removal` holds the RETENTION timers, which may be
// postponed, and `expiry` holds the rest.
//   WHEEL-6. Every record's timer that is due before `boundMs` is in a wheel or was popped, except
//       for rows that a load in progress has not delivered yet, and removals that were left on disk
//       to save memory (`mayBeOnDisk`).

import { assert } from '#base/assert'
import type { DueRow } from '../machine.ts'
import { qualifyQueue } from '../qualified-name.ts'
import { TimingWheel } from './timing-wheel.ts'
import { UnreadRemovals } from './unread-removals.ts'

export class Timers {
  readonly fire: TimingWheel = new TimingWheel()
  readonly expiry: TimingWheel = new TimingWheel({ isBounded: true })
  readonly removal: TimingWheel = new TimingWheel({ isBounded: true })
  readonly unreadRemovals: UnreadRemovals = new UnreadRemovals()
  readonly unreadReservations: UnreadRemovals = new UnreadRemovals()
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

  /** Adds a record's new timer, if it is due within the window. */
  set(row: DueRow, queueId?: string): void {
    this.forgetRemoval(row.number)
    if (row.dueMs < this.#boundMs) this.#insert(row, queueId)
  }

  /** Notes that a record's earlier timer is no longer valid (WHEEL-8). */
  forgetRemoval(number: number): void {
    const { valid } = this.unreadRemovals
    if (valid.size > 0) valid.delete(number)
  }

  /** Whether a timer within the window may have been left on disk. */
  mayBeOnDisk(row: DueRow): boolean {
    if (row.kind === 'RETENTION') return row.dueMs >= this.unreadRemovals.fromMs
    return row.kind === 'RESERVATION' && row.dueMs >= this.unreadReservations.fromMs
  }

  beginLoad(untilMs: number): void {
    assert(this.#boundMs === this.#loadedUntilMs, 'loads do not overlap')
    assert(untilMs >= this.#loadedUntilMs, 'the window only grows')
    this.#boundMs = untilMs
  }

  /** Adds a timer that lies in the part of the window which is being loaded. */
  load(row: DueRow, queueId = row.extra?.queue): void {
    if (row.dueMs >= this.#loadedUntilMs && row.dueMs < this.#boundMs) this.#insert(row, queueId)
  }

  endLoad(): void {
    this.#loadedUntilMs = this.#boundMs
    // Loaded timers are not stale, and sweeping a million of them would block the node.
    this.#sweepAt.set(this.fire, Math.max(2 * this.fire.size, this.#sweepFrom))
  }

  /**
   * Drops the stale timers of each wheel that has doubled in size. They accumulate because a task
   * that changes leaves its old timer behind.
   */
  sweep(isStale: (row: DueRow) => boolean): void {
    for (const [wheel, size] of this.#sweepAt) {
      if (wheel.size <= size || this.#loadedUntilMs < this.#boundMs) continue
      wheel.sweep(isStale)
      this.#sweepAt.set(wheel, Math.max(2 * wheel.size, this.#sweepFrom))
    }
  }

  /**
   * Pops the next due timer from `expiry` or `removal`, ordered across both wheels by due time and
   * then by record number (WHEEL-5).
   */
  popExpired(clockMs: number, withRemovals: boolean): DueRow | undefined {
    this.unreadRemovals.assertNextIsLoaded(clockMs)
    this.unreadReservations.assertNextIsLoaded(clockMs)
    const removal = withRemovals ? this.removal.peek(clockMs) : undefined
    if (removal === undefined) return this.expiry.pop(clockMs)
    const other = this.expiry.peek(clockMs) ?? removal
    const isOtherFirst = (other.dueMs - removal.dueMs || other.number - removal.number) < 0
    return (isOtherFirst ? this.expiry : this.removal).pop(clockMs)
  }

  #insert(row: DueRow, queueId: string | undefined): void {
    const hasQueue = row.kind === 'FIRE' && queueId !== undefined
    this.#wheelOf(row).insert(row, hasQueue ? qualifyQueue(row.key, queueId) : '')
  }

  #wheelOf(row: DueRow): TimingWheel {
    if (row.kind === 'RETENTION') return this.removal
    return row.kind === 'FIRE' || row.kind === 'SCHEDULE' ? this.fire : this.expiry
  }
}
