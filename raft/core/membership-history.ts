// The membership at each applied index, back to the start of the log. A snapshot taken below the
// applied index needs the membership of its own index, not the current one.

import { assert } from '#base/assert'
import type { LogIndex } from '#base/brand'
import { decodeMembershipEntry } from './membership-codec.ts'
import type { Membership, RestoredState, SnapshotMeta } from './types.ts'

interface Step {
  readonly index: LogIndex
  readonly membership: Membership
}

export class MembershipHistory {
  /** The memberships in ascending order of index. The first is that at the start of the log. */
  #steps: Step[]

  constructor(restored: RestoredState) {
    const { snapshot, entries, applied, membership } = restored
    const changes = entries.filter(({ kind, index }) => kind === 'membership' && index <= applied)
    const atStart = changes.length === 0 ? membership : snapshot.membership
    this.#steps = [{ index: snapshot.index, membership: atStart }]
    for (const { index, payload } of changes) this.add(index, decodeMembershipEntry(payload).next)
    const last = this.#steps.at(-1)?.membership
    assert(
      JSON.stringify(last?.voters) === JSON.stringify(membership.voters),
      'the log leads to the membership that the state machine stored',
      () => ({ last, membership }),
    )
  }

  add(index: LogIndex, membership: Membership): void {
    assert(index > (this.#steps.at(-1)?.index ?? 0), 'memberships come into force in log order')
    this.#steps.push({ index, membership })
  }

  /**
   * Returns the membership at `index`, which must be applied, or undefined if it is before the
   * start of the log.
   */
  at(index: LogIndex): Membership | undefined {
    return this.#steps.findLast((step) => step.index <= index)?.membership
  }

  compact(start: LogIndex): void {
    const first = this.#steps.findLastIndex((step) => step.index <= start)
    if (first > 0) this.#steps.splice(0, first)
    const oldest = this.#steps[0]
    if (oldest !== undefined && oldest.index < start) {
      this.#steps[0] = { index: start, membership: oldest.membership }
    }
  }

  restore(snapshot: SnapshotMeta): void {
    this.#steps = [{ index: snapshot.index, membership: snapshot.membership }]
  }
}
