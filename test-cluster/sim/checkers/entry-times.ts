// When entries were applied, as far as somebody looked: the times of grants, whose tokens are
// indexes.
// Owns: each replica's applied index, and when that was seen.  Does not: look.

import type { RaftGroupId } from '#base/brand'

/** Entries up to `index` were applied somewhere by then. */
interface Mark {
  readonly index: number
  readonly ms: number
}

export class EntryTimes {
  private readonly marks = new Map<RaftGroupId, Mark[]>()

  /** Some replica of the group has applied everything up to `index`. */
  applied(group: RaftGroupId, index: number, ms: number): void {
    const marks = this.marks.get(group) ?? []
    this.marks.set(group, marks)
    if (index > (marks.at(-1)?.index ?? 0)) marks.push({ index, ms })
  }

  /** When it was first seen applied; undefined: it was not. */
  seenMs(group: RaftGroupId, index: number): number | undefined {
    return this.marks.get(group)?.[this.placeOf(group, index)]?.ms
  }

  /** When somebody last saw that it was not there; undefined: nobody did. */
  notYetMs(group: RaftGroupId, index: number): number | undefined {
    return this.marks.get(group)?.[this.placeOf(group, index) - 1]?.ms
  }

  /** Of the first mark at or behind the index. */
  private placeOf(group: RaftGroupId, index: number): number {
    const marks = this.marks.get(group) ?? []
    let low = 0
    let high = marks.length
    while (low < high) {
      const middle = (low + high) >> 1
      if ((marks[middle] as Mark).index < index) low = middle + 1
      else high = middle
    }
    return low
  }
}
