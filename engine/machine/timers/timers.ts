// A shard's timers in memory. All timers are stored in the due index on disk, and the window of
// those that are due soon is loaded into three timing wheels. `fire` holds the FIRE and SCHEDULE
// timers, which only show the leader what is due, so popping them changes no record. The others are
// handled when a log entry advances the clock: `removal` holds the RETENTION timers, which may be
// postponed, and `expiry` holds the rest.
//   WHEEL-6. Every record's timer that is due before `boundMs` is in a wheel or was popped, except
//       for rows that a load in progress has not delivered yet, and those that were left on disk
//       to save memory (`mayBeOnDisk`).

import { assert, defined } from '#base/assert'
import type { DueRow } from '../machine.ts'
import { qualifyQueue } from '../qualified-name.ts'
import type { MemoryAccount } from '../store/memory-accounts.ts'
import { TaskAccounts } from './task-accounts.ts'
import { TimingWheel } from './timing-wheel.ts'
import { UnreadRemovals } from './unread-removals.ts'

export class Timers {
  fire: TimingWheel = new TimingWheel()
  /**
   * The tasks and schedules that are due by the shard clock, but that its leader has put aside
   * until the present clocks reach their time (PRESENT-2).
   */
  readonly aheadOfPresent: TimingWheel = new TimingWheel()
  readonly expiry: TimingWheel = new TimingWheel({ isBounded: true })
  readonly removal: TimingWheel = new TimingWheel({ isBounded: true })
  readonly unreadRemovals: UnreadRemovals = new UnreadRemovals()
  readonly unreadReservations: UnreadRemovals = new UnreadRemovals()
  /**
   * This is set while an old backlog is loading (WHEEL-9). All timers of its queues are kept in a
   * wheel of their own until then, so that no task passes an older or more urgent one on disk.
   * The same holds for the timers of reloading accounts (BACKLOG-4).
   */
  #withheld: { queues: ReadonlySet<string>; wheel: TimingWheel } | undefined
  readonly accounts: TaskAccounts = new TaskAccounts()
  #loadedUntilMs = 0
  #boundMs = 0
  readonly #pruneFrom: number
  readonly #pruneAt = new Map<TimingWheel, number>()

  constructor(pruneFromTimers: number) {
    this.#pruneFrom = pruneFromTimers
    for (const wheel of [this.fire, this.expiry, this.removal]) {
      this.#pruneAt.set(wheel, pruneFromTimers)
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
    if (row.kind === 'RESERVATION') return row.dueMs >= this.unreadReservations.fromMs
    const isIncomplete = this.isLoadingBacklog || this.accounts.incomplete.size > 0
    return isIncomplete && this.#wheelOf(row) === this.fire
  }

  /** The wheels that hold the timers of waiting tasks. */
  get fireWheels(): TimingWheel[] {
    return this.#withheld ? [this.fire, this.#withheld.wheel] : [this.fire]
  }

  /** Returns a test of whether a task's timer is listed now, and still is when it is tested. */
  createLookup(): (row: DueRow, queue: string) => boolean {
    const lookups = this.fireWheels.map((wheel) => wheel.createLookup())
    return (row, queue) => lookups.some((has) => has(row, queue))
  }

  /** Caps these accounts, and drops as many of their timers as it can deduct from the counts. */
  evict(counts: Map<MemoryAccount, number>): void {
    for (const account of counts.keys()) this.accounts.cap(account)
    for (const wheel of this.fireWheels.toReversed()) wheel.evict(counts)
  }

  get isLoadingBacklog(): boolean {
    return this.#withheld !== undefined
  }

  /** Returns a time before which `expiry` and `removal` have no timer, not even on disk. */
  findFirstMaintenanceMs(): number {
    const loaded = [this.expiry, this.removal].map((wheel) => wheel.nextDueMs() ?? Infinity)
    const unread = [this.unreadRemovals.fromMs, this.unreadReservations.fromMs]
    return Math.min(this.#loadedUntilMs, ...loaded, ...unread)
  }

  beginBacklog(queues: readonly string[]): void {
    this.#withheld = { queues: new Set(queues), wheel: new TimingWheel() }
  }

  /**
   * Releases the withheld timers. Moving a million blocks the node for half a second, so the larger
   * wheel stays. After a reload, that may be the one with another tenant's coming peak.
   */
  endBacklog(): void {
    const { wheel: withheld } = defined(this.#withheld, 'a backlog is loading')
    const [smaller, wheel] =
      withheld.size < this.fire.size ? [withheld, this.fire] : [this.fire, withheld]
    this.#withheld = undefined
    this.accounts.endReload()
    smaller.moveTo(wheel)
    this.#pruneAt.delete(this.fire)
    this.#pruneAt.set(wheel, Math.max(2 * wheel.size, this.#pruneFrom))
    this.fire = wheel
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

  /** Adds a timer of the old backlog. Any other kind was set after the start, and is in memory. */
  loadOld(row: DueRow, queueId?: string): void {
    const isOld = this.#wheelOf(row) === this.fire && row.extra?.turn === undefined
    if (isOld) this.#insert(row, queueId)
  }

  endLoad(): void {
    this.#loadedUntilMs = this.#boundMs
    // Loaded timers are not stale, and pruning a million of them would block the node.
    this.#pruneAt.set(this.fire, Math.max(2 * this.fire.size, this.#pruneFrom))
  }

  /**
   * Drops the stale timers of each wheel that has doubled in size. They accumulate because a task
   * that changes leaves its old timer behind.
   */
  prune(isStale: (row: DueRow) => boolean): void {
    for (const [wheel, size] of this.#pruneAt) {
      if (wheel.size <= size || this.#loadedUntilMs < this.#boundMs) continue
      wheel.prune(isStale)
      this.#pruneAt.set(wheel, Math.max(2 * wheel.size, this.#pruneFrom))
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
    if (row.kind !== 'FIRE' || queueId === undefined) return this.#wheelOf(row).insert(row)
    const queue = qualifyQueue(row.key, queueId)
    const account =
      row.extra?.turn === undefined
        ? this.accounts.admit(queue, row.priority, row.extra?.fairnessKey ?? '')
        : this.accounts.exempt.find(queue, row.priority, undefined)
    if (account === undefined) return
    const withheld = this.#withheld
    if (withheld && (withheld.queues.has(queue) || account.state === 'reloading'))
      withheld.wheel.insert(row, account)
    else this.fire.insert(row, account)
  }

  #wheelOf(row: DueRow): TimingWheel {
    if (row.kind === 'RETENTION') return this.removal
    return row.kind === 'FIRE' || row.kind === 'SCHEDULE' ? this.fire : this.expiry
  }
}
