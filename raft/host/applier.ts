// Decides when committed entries are applied: after the round's messages and its write have left,
// so that the network and the disk work meanwhile.
//   HOST-11. Entries that somebody may wait for are applied in the turn of their commit, as far as
//       its time allows. Those of a lazy follower are due at the next tick.

import type { Clock } from '#base/clock'
import type { Group } from './group.ts'

/** Time that one turn spends on lazy followers, beyond the first slice. */
const lazyMsPerTurn = 1

export class Applier {
  readonly #clock: Clock
  readonly #onApplied: (group: Group) => void
  readonly #awaited = new Set<Group>()
  /** Lazy followers before and after their tick. */
  readonly #lazy = new Set<Group>()
  readonly #due = new Set<Group>()

  constructor(clock: Clock, onApplied: (group: Group) => void) {
    this.#clock = clock
    this.#onApplied = onApplied
  }

  get hasWork(): boolean {
    return this.#awaited.size > 0 || this.#due.size > 0
  }

  /** The group has queued entries. */
  add(group: Group): void {
    if (group.isAwaited) this.#awaited.add(group)
    else this.#lazy.add(group)
  }

  tick(): void {
    for (const group of this.#lazy) this.#due.add(group)
    this.#lazy.clear()
  }

  applyAwaited(untilMs: number): void {
    this.#apply(this.#awaited, untilMs)
  }

  applyDue(): void {
    if (this.#due.size > 0) this.#apply(this.#due, this.#clock.monotonicMs() + lazyMsPerTurn)
  }

  /** Slice by slice and in turn, so that a long queue holds up neither calls nor others. */
  #apply(groups: Set<Group>, untilMs: number): void {
    for (const group of groups) {
      groups.delete(group)
      if (group.installing || group.isClosed) continue
      if (group.applySlice()) groups.add(group)
      this.#onApplied(group)
      if (this.#clock.monotonicMs() >= untilMs) return
    }
  }
}
