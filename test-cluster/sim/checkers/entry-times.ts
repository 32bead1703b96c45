// Records when the simulation observed that log entries had been applied. A lease token is the log
// index of its grant, so checkers use this to find out when an attempt was granted.

import type { RaftGroupId } from '#base/brand'

/** Some replica had applied the entries up to `index` by the time `ms`. */
interface Mark {
  readonly index: number
  readonly ms: number
}

export class EntryTimes {
  private readonly marks = new Map<RaftGroupId, Mark[]>()

  /** Records that some replica of the Raft group has applied everything up to `index`. */
  applied(group: RaftGroupId, index: number, ms: number): void {
    const marks = this.marks.get(group) ?? []
    this.marks.set(group, marks)
    if (index > (marks.at(-1)?.index ?? 0)) marks.push({ index, ms })
  }

  /** Returns when the entry was first seen applied, or undefined if it never was. */
  seenMs(group: RaftGroupId, index: number): number | undefined {
    return this.marks.get(group)?.[this.findMark(group, index)]?.ms
  }

  /** Returns the time of the last mark before the entry was applied, if there is one. */
  notYetMs(group: RaftGroupId, index: number): number | undefined {
    return this.marks.get(group)?.[this.findMark(group, index) - 1]?.ms
  }

  /** Finds the position of the first mark at or after `index`. */
  private findMark(group: RaftGroupId, index: number): number {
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
