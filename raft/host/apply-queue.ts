// The committed entries of one Raft group that its state machine has not applied yet.

import type { Entry } from '#raft/core'

/** An entry counts this much beyond its payload, for its fixed costs in time and memory. */
export const entryOverheadBytes = 64

export class ApplyQueue {
  #entries: Entry[] = []
  #bytes = 0
  #membershipCount = 0

  get isEmpty(): boolean {
    return this.#entries.length === 0
  }

  get bytes(): number {
    return this.#bytes
  }

  get hasMembershipChange(): boolean {
    return this.#membershipCount > 0
  }

  push(entry: Entry): void {
    this.#entries.push(entry)
    this.#count(entry, 1)
  }

  /** Returns the oldest entries, as few as add up to `bytes`, and leaves them in the queue. */
  peek(bytes: number): readonly Entry[] {
    let count = 0
    for (let sum = 0; count < this.#entries.length && sum < bytes; count += 1) {
      sum += (this.#entries[count] as Entry).payload.length + entryOverheadBytes
    }
    return this.#entries.slice(0, count)
  }

  removeOldest(count: number): void {
    for (const entry of this.#entries.splice(0, count)) this.#count(entry, -1)
  }

  clear(): void {
    this.removeOldest(this.#entries.length)
  }

  #count({ kind, payload }: Entry, sign: 1 | -1): void {
    this.#bytes += sign * (payload.length + entryOverheadBytes)
    if (kind === 'membership') this.#membershipCount += sign
  }
}
