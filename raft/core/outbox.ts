// Collects messages and read results for the next output, and holds back those that need a write.

import type { NodeId, Term } from '#base/brand'
import type { AppendEntriesReply, PeerMessage } from './messages.ts'
import type { ReadState } from './output.ts'

const none: readonly never[] = []

/**
 * Returns whether a message promises something about this replica's disk: a vote, stored entries,
 * or a candidacy (a candidate has voted for itself). Other messages stay true after a crash.
 */
function promisesDurability(message: PeerMessage): boolean {
  if (message.type === 'AppendEntriesReply') return message.accepted
  if (message.type === 'RequestVoteReply') return message.granted && !message.preVote
  return message.type === 'RequestVote' && !message.preVote
}

export class Outbox {
  #now: PeerMessage[] = []
  #afterPersist: PeerMessage[] = []
  #readStates: ReadState[] = []
  #readsDropped: number[] = []
  #snapshotsNeeded: NodeId[] = []

  /**
   * Queues a message. It waits for the next write if it makes a promise, or if the current term is
   * not on disk yet: peers must not see a term that a crash could undo (RAFT-1).
   */
  send(message: PeerMessage, terms: { readonly term: Term; readonly durableTerm: Term }): void {
    if (message.type === 'AppendEntriesReply' && message.accepted) this.#acknowledge(message)
    else if (terms.term !== terms.durableTerm || promisesDurability(message))
      this.#afterPersist.push(message)
    else this.#now.push(message)
  }

  /** Merges consecutive acknowledgements: the highest index implies the others. */
  #acknowledge(message: AppendEntriesReply): void {
    const last = this.#afterPersist.at(-1)
    const isSame = last?.type === 'AppendEntriesReply' && last.accepted && last.to === message.to
    if (!isSame) this.#afterPersist.push(message)
    else if (last.index < message.index) this.#afterPersist[this.#afterPersist.length - 1] = message
  }

  /**
   * Drops the queued votes and acknowledgements when the term ends. The new term may change the log
   * before the next write, and they would then be false when they are sent.
   */
  forgetPromises(): void {
    if (this.#afterPersist.length === 0) return
    this.#afterPersist = this.#afterPersist.filter((message) => !promisesDurability(message))
  }

  addReadState(state: ReadState): void {
    this.#readStates.push(state)
  }

  readsDropped(requestIds: readonly number[]): void {
    for (const requestId of requestIds) this.#readsDropped.push(requestId)
  }

  requestSnapshot(node: NodeId): void {
    if (!this.#snapshotsNeeded.includes(node)) this.#snapshotsNeeded.push(node)
  }

  /** Drops the snapshot requests of a leader that stepped down. */
  forgetSnapshots(): void {
    this.#snapshotsNeeded = []
  }

  get isEmpty(): boolean {
    return (
      this.#now.length === 0 &&
      this.#afterPersist.length === 0 &&
      this.#readStates.length === 0 &&
      this.#readsDropped.length === 0 &&
      this.#snapshotsNeeded.length === 0
    )
  }

  takeNow(): readonly PeerMessage[] {
    if (this.#now.length === 0) return none
    const taken = this.#now
    this.#now = []
    return taken
  }

  takeAfterPersist(): readonly PeerMessage[] {
    if (this.#afterPersist.length === 0) return none
    const taken = this.#afterPersist
    this.#afterPersist = []
    return taken
  }

  takeReadStates(): readonly ReadState[] {
    if (this.#readStates.length === 0) return none
    const taken = this.#readStates
    this.#readStates = []
    return taken
  }

  takeReadsDropped(): readonly number[] {
    if (this.#readsDropped.length === 0) return none
    const taken = this.#readsDropped
    this.#readsDropped = []
    return taken
  }

  takeSnapshotsNeeded(): readonly NodeId[] {
    if (this.#snapshotsNeeded.length === 0) return none
    const taken = this.#snapshotsNeeded
    this.#snapshotsNeeded = []
    return taken
  }
}
