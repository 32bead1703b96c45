// Decides when committed entries are applied: after the round's messages and its write have left,
// so that the network and the disk work meanwhile. Durability needs only the log, so a follower
// whose state nobody reads can apply them much later.
//   HOST-11. Entries that somebody may wait for are applied in the turn of their commit, as far as
//       its time allows. Those of a lazy follower are due at the next tick, unless its owner lets
//       it postpone them. They then form a backlog, which the owner works off when it has time.

import type { Clock } from '#base/clock'
import { BacklogBudget } from './backlog-budget.ts'
import type { RaftGroup } from './raft-group.ts'

/** Time that one turn spends on lazy followers, beyond the first slice. */
const lazyMsPerTurn = 1
/** One slice of a backlog is applied this often, so that the speed of catching up is known. */
export const sampleEveryTicks = 8

export class Applier {
  readonly #clock: Clock
  readonly #onApplied: (group: RaftGroup) => void
  readonly #awaited = new Set<RaftGroup>()
  /** Lazy followers before and after their tick. */
  readonly #lazy = new Set<RaftGroup>()
  readonly #due = new Set<RaftGroup>()
  /** A follower stays in here until its queue is empty, also when it may postpone no longer. */
  readonly #backlogged = new Set<RaftGroup>()
  readonly #budget = new BacklogBudget()
  /** The bytes that each of those followers may leave in its queue. */
  #shares = new Map<RaftGroup, number>()
  #tickCount = 0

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

  /** The group has queued entries. */
  add(group: RaftGroup): void {
    if (group.isAwaited) this.#awaited.add(group)
    else this.#lazy.add(group)
  }

  tick(): void {
    this.#tickCount += 1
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
    const [first] = this.#backlogged
    if (first === undefined || this.#tickCount % sampleEveryTicks !== 0) return
    this.#due.add(first)
    // The group moves to the end of the set, so that the groups take turns.
    this.#backlogged.delete(first)
    this.#backlogged.add(first)
  }

  applyAwaited(untilMs: number): void {
    this.#apply(this.#awaited, untilMs)
  }

  applyDue(): void {
    if (this.#due.size > 0) this.#apply(this.#due, this.#clock.monotonicMs() + lazyMsPerTurn)
  }

  /** Groups take turns slice by slice, so that a long queue holds up neither calls nor others. */
  #apply(groups: Set<RaftGroup>, untilMs: number): void {
    for (const group of groups) {
      groups.delete(group)
      if (this.applySlice(group)) groups.add(group)
      if (this.#clock.monotonicMs() >= untilMs) return
    }
  }

  /** Returns whether another slice must follow. */
  applySlice(group: RaftGroup): boolean {
    if (group.installing || group.isClosed) return false
    const hasMore = this.hasBacklog(group) ? this.#applyFromBacklog(group) : group.applySlice()
    this.#onApplied(group)
    return hasMore
  }

  #applyFromBacklog(group: RaftGroup): boolean {
    const { bytes } = group.applyQueue
    const fromMs = this.#clock.monotonicMs()
    // A whole backlog is applied in slices of the smallest size. A fixed share of it would make
    // turns so long that the node's other groups stall.
    const hasMore = group.isAwaited
      ? group.applySlice(0, 0)
      : group.applySlice(this.#shares.get(group))
    this.#budget.noteApplied(bytes - group.applyQueue.bytes, this.#clock.monotonicMs() - fromMs)
    if (group.applyQueue.isEmpty) this.#backlogged.delete(group)
    return hasMore
  }
}
