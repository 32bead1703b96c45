// Decides when committed entries are applied. That happens after a round has sent its messages and
// started its write, so that the network and the disk work meanwhile. Durability needs only the
// log, so a "lazy" follower, whose state nobody reads, can apply entries much later. Below, a turn
// is one of the event loop, and the owner is the code that added the Raft group to the host.
//   HOST-11. Entries that somebody may wait for are applied in the turn of their commit, as far as
//       its time allows. Those of a lazy follower are due at the next tick, unless its owner lets
//       it postpone them. They then form a backlog, which the owner works off when it has time.

import type { Clock } from '#base/clock'
import { BacklogBudget } from './backlog-budget.ts'
import type { RaftGroup } from './raft-group.ts'

/** The time that one turn may spend on lazy followers. It always applies at least one slice. */
const lazyMsPerTurn = 1

export class Applier {
  readonly #clock: Clock
  readonly #onApplied: (group: RaftGroup) => void
  readonly #awaited = new Set<RaftGroup>()
  /** Lazy followers with queued entries wait in `#lazy`. The next tick moves them to `#due`. */
  readonly #lazy = new Set<RaftGroup>()
  readonly #due = new Set<RaftGroup>()
  /**
   * The followers that have a backlog. Each stays here until its queue is empty, even if it may no
   * longer postpone entries.
   */
  readonly #backlogged = new Set<RaftGroup>()
  readonly #budget = new BacklogBudget()
  /** The number of bytes that each follower with a backlog may leave in its queue. */
  #shares = new Map<RaftGroup, number>()

  constructor(clock: Clock, onApplied: (group: RaftGroup) => void) {
    this.#clock = clock
    this.#onApplied = onApplied
  }

  get hasWork(): boolean {
    return this.#awaited.size > 0 || this.#due.size > 0
  }

  hasBacklog(group: RaftGroup): boolean {
    return this.#backlogged.has(group) && !group.applyQueue.isEmpty
  }

  computeBacklogShare(group: RaftGroup): number {
    return this.hasBacklog(group)
      ? group.applyQueue.bytes / (this.#shares.get(group) ?? Infinity)
      : 0
  }

  /** Registers a Raft group that has committed entries in its queue. */
  add(group: RaftGroup): void {
    if (group.isAwaited) this.#awaited.add(group)
    else this.#lazy.add(group)
  }

  /** Continues after the state machine has had to wait. A backlog stays postponed (HOST-11). */
  resume(group: RaftGroup): void {
    if (!this.hasBacklog(group)) {
      if (group.applySlice() && !group.isAwaited) this.#due.add(group)
    } else if (group.applyQueue.bytes > (this.#shares.get(group) ?? 0)) this.#due.add(group)
  }

  tick(): void {
    for (const group of this.#lazy) {
      if (group.mayPostpone()) this.#backlogged.add(group)
      else if (!this.hasBacklog(group)) this.#due.add(group)
    }
    this.#lazy.clear()
    if (this.#backlogged.size > 0) this.#boundBacklogs()
  }

  #boundBacklogs(): void {
    for (const group of this.#backlogged)
      if (!this.hasBacklog(group)) this.#backlogged.delete(group)
    this.#shares = this.#budget.divide(this.#backlogged)
    for (const [group, shareBytes] of this.#shares) {
      if (group.applyQueue.bytes > shareBytes) this.#due.add(group)
    }
  }

  applyAwaited(untilMs: number): void {
    this.#apply(this.#awaited, untilMs)
  }

  applyDue(): void {
    if (this.#due.size > 0) this.#apply(this.#due, this.#clock.monotonicMs() + lazyMsPerTurn)
  }

  /**
   * Applies entries until `untilMs`. The Raft groups take turns slice by slice, so that one long
   * queue delays neither API calls nor the other Raft groups.
   */
  #apply(groups: Set<RaftGroup>, untilMs: number): void {
    for (const group of groups) {
      groups.delete(group)
      if (this.applySlice(group)) groups.add(group)
      if (this.#clock.monotonicMs() >= untilMs) return
    }
  }

  /** Applies one slice of the Raft group's queue, and returns whether another must follow. */
  applySlice(group: RaftGroup): boolean {
    if (group.installing || group.isClosed) return false
    const hasMore = this.hasBacklog(group) ? this.#applyFromBacklog(group) : group.applySlice()
    this.#onApplied(group)
    return hasMore
  }

  #applyFromBacklog(group: RaftGroup): boolean {
    const { bytes } = group.applyQueue
    const fromMs = this.#clock.monotonicMs()
    // When the whole backlog is needed, apply it in slices of the smallest size. A fixed fraction
    // of it per slice would take so long that the node's other Raft groups stall.
    const hasMore = group.isAwaited
      ? group.applySlice(0, 0)
      : group.applySlice(this.#shares.get(group))
    this.#budget.noteApplied(bytes - group.applyQueue.bytes, this.#clock.monotonicMs() - fromMs)
    if (group.applyQueue.isEmpty) this.#backlogged.delete(group)
    return hasMore
  }
}
