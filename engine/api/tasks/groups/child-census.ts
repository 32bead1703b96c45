// Finds the families that an undo must hold back because the record of a child is missing. A
// cancelled parent counts such removals in its mark, but not those that happen while its own record
// is gone. So the undo compares each parent's tallies with the children that are stored.

import { groupBarrierOf, sumTally, type TaskRecord } from '#machine'
import { familyPrefix } from './child-id.ts'

export class ChildCensus {
  /** Both maps are keyed by the parent's number. */
  private readonly parents = new Map<number, { family: string; childCount: number }>()
  private readonly children = new Map<number, Set<number>>()

  /** Counts a stored task. Adding it again changes nothing. */
  add({ key, number, state, extra }: TaskRecord): void {
    if (extra?.family === undefined) return
    const { link, started } = extra.family
    if (link !== undefined) {
      const siblings = this.children.get(link.parentNumber) ?? new Set<number>()
      this.children.set(link.parentNumber, siblings.add(number))
    }
    // An undo can revive a failed parent too. The shard refuses one that has counted a removal.
    if (state !== 'FAILED' && extra.cancelMark?.removedCount !== 0) return
    const group = groupBarrierOf(extra.family)
    const childCount = (group ? sumTally(group) : 0) + (started ? sumTally(started) : 0)
    if (childCount > 0) this.parents.set(number, { family: familyPrefix(key), childCount })
  }

  /** Returns the key prefixes of the families in which some child has not been seen. */
  findIncomplete(): Set<string> {
    const incomplete = new Set<string>()
    for (const [number, { family, childCount }] of this.parents) {
      if ((this.children.get(number)?.size ?? 0) < childCount) incomplete.add(family)
    }
    return incomplete
  }
}
