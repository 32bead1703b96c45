// The unstable log: tracks which entries are durable and which writes are still in flight.
//   UNSTABLE-1. Entries up to `durable` are on disk and are those of the log in memory.
//   UNSTABLE-2. durable <= handedOut <= last index. The next output starts above `handedOut`.
//   UNSTABLE-3. A completed write never marks an entry as durable if the log has replaced that
//       entry since. Comparing index and term is not enough: (12, term 1) may be replaced by (12,
//       term 2) and that again by (12, term 1) while all three writes are in flight. When the first
//       completes, the second is still going to overwrite it (PITFALL-17).

import { assert } from '#base/assert'
import { logIndex, type LogIndex, type NodeId, type Term } from '#base/brand'
import type { EntryId, HardState } from './types.ts'

interface Write {
  readonly mark: EntryId
  /** After this write, entries up to here are on disk as they are in memory. */
  claim: LogIndex
  readonly term: Term
  readonly vote: NodeId | 0
}

const zero: LogIndex = logIndex(0)

export class UnstableLog {
  durable: LogIndex
  handedOut: LogIndex
  /** Term and vote as they are on disk. */
  durableTerm: Term
  durableVote: NodeId | 0
  readonly #writes: Write[] = []

  constructor(last: LogIndex, hardState: HardState) {
    this.durable = last
    this.handedOut = last
    this.durableTerm = hardState.term
    this.durableVote = hardState.vote
  }

  /** Records that the log replaced all entries from index `from` on. */
  truncate(from: LogIndex): void {
    const kept = logIndex(from - 1)
    if (this.durable > kept) this.durable = kept
    if (this.handedOut > kept) this.handedOut = kept
    for (const write of this.#writes) if (write.claim > kept) write.claim = kept
  }

  /** Records that the log now begins after a snapshot that is not on disk yet. */
  restore(snapshotIndex: LogIndex): void {
    this.durable = zero
    this.handedOut = snapshotIndex
    for (const write of this.#writes) write.claim = zero
  }

  /**
   * Records that the host was given the log up to `mark.index`, and this term and vote, to write.
   */
  handOut(mark: EntryId, hardState: { readonly term: Term; readonly vote: NodeId | 0 }): void {
    assert(mark.index >= this.handedOut, 'outputs are handed out in order')
    this.handedOut = mark.index
    this.#writes.push({ mark, claim: mark.index, term: hardState.term, vote: hardState.vote })
  }

  /**
   * Records that the write with this mark, and all before it, are on disk. Returns false if that
   * was already known.
   */
  markPersisted(mark: EntryId): boolean {
    const position = this.#find(mark)
    const write = this.#writes[position]
    if (write === undefined) return false
    for (let i = 0; i <= position; i++) {
      const claim = this.#writes[i]?.claim ?? zero
      if (claim > this.durable) this.durable = claim
    }
    this.durableTerm = write.term
    this.durableVote = write.vote
    this.#writes.splice(0, position + 1)
    return true
  }

  get writesInFlight(): number {
    return this.#writes.length
  }

  /**
   * Finds the write of a mark by object identity. A copy of a mark matches the oldest equal write,
   * which is always safe.
   */
  #find(mark: EntryId): number {
    const byIdentity = this.#writes.findIndex((write) => write.mark === mark)
    if (byIdentity >= 0) return byIdentity
    return this.#writes.findIndex(
      (write) => write.mark.index === mark.index && write.mark.term === mark.term,
    )
  }
}
