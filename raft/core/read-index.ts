// ReadIndex (thesis 6.4): the linearizable reads that wait for a quorum, or for the leader's reply.
//
// Reads that arrive between two outputs share one context, a sequence number that is closed when a
// heartbeat carries it. A peer that echoes this context, or a newer one, still accepted this leader
// after those reads arrived.
//   READINDEX-1. Request ids and contexts are never used twice; ids not even after a restart, if
//       the seed differs. Reuse let an old answer confirm a new read (etcd #20418).
//   READINDEX-2. A read's index is at least the commit index at the moment of the request.
//   READINDEX-3. A leader gives no index before it has committed an entry of its own term: until
//       then it may not know what its predecessors committed (PITFALL-14).

import { assert } from '#base/assert'
import type { LogIndex, NodeId } from '#base/brand'

export interface PendingRead extends WaitingRead {
  readonly index: LogIndex
  readonly context: number
}

interface WaitingRead {
  readonly requestId: number
  /** The forwarding follower, or 0 for this replica. */
  readonly from: NodeId | 0
}

interface ForwardedRead {
  readonly requestId: number
  readonly sinceTick: number
}

const none: readonly never[] = []

export class PendingReads {
  #nextRequestId: number
  /** The context that reads coming in now will get; contexts below are closed. */
  #openContext = 1
  /** The reads that wait for a quorum, in ascending order of context. */
  #registered: PendingRead[] = []
  #beforeOwnCommit: WaitingRead[] = []
  /** The reads that wait for the leader's reply, in ascending order of request id and tick. */
  #forwarded: ForwardedRead[] = []

  constructor(firstRequestId: number) {
    this.#nextRequestId = firstRequestId
  }

  get count(): number {
    return this.#registered.length + this.#beforeOwnCommit.length + this.#forwarded.length
  }

  newRequestId(): number {
    assert(Number.isSafeInteger(this.#nextRequestId), 'request ids are safe integers')
    return this.#nextRequestId++
  }

  // -------------------------------------------------------------------------------- at the leader

  register(read: WaitingRead, committed: LogIndex): void {
    this.#registered.push({ ...read, index: committed, context: this.#openContext })
  }

  keepUntilOwnCommit(read: WaitingRead): void {
    this.#beforeOwnCommit.push(read)
  }

  ownTermCommitted(committed: LogIndex): void {
    for (const read of this.#beforeOwnCommit) this.register(read, committed)
    this.#beforeOwnCommit = []
  }

  /** True if there are reads whose context no heartbeat has carried yet. */
  get hasUnsent(): boolean {
    return this.#registered.at(-1)?.context === this.#openContext
  }

  get hasRegistered(): boolean {
    return this.#registered.length > 0
  }

  /** The context that the leader itself confirms, which is always the newest. */
  get ownContext(): number {
    return this.#openContext
  }

  /** The newest context that was ever sent. */
  get sentContext(): number {
    return this.#openContext - 1
  }

  /** Closes the open context if it has reads, and returns the context for the next heartbeat. */
  closeContext(): number {
    if (this.hasUnsent) this.#openContext++
    return this.#openContext - 1
  }

  /** Takes the reads that a quorum has confirmed. */
  takeConfirmed(context: number): readonly PendingRead[] {
    let count = 0
    for (const read of this.#registered) {
      if (read.context > context) break
      count++
    }
    return count === 0 ? none : this.#registered.splice(0, count)
  }

  // ------------------------------------------------------------------------------- at a follower

  addForwarded(requestId: number, tick: number): void {
    this.#forwarded.push({ requestId, sinceTick: tick })
  }

  /** Removes a forwarded read that the leader answered. Returns false if it was not pending. */
  removeForwarded(requestId: number): boolean {
    const position = this.#forwarded.findIndex((read) => read.requestId === requestId)
    if (position < 0) return false
    this.#forwarded.splice(position, 1)
    return true
  }

  /** Takes the reads forwarded at or before `tick`: the request or its reply was lost. */
  takeExpired(tick: number): readonly number[] {
    const first = this.#forwarded[0]
    if (first === undefined || first.sinceTick > tick) return none
    const kept = this.#forwarded.findIndex((read) => read.sinceTick > tick)
    const expired = this.#forwarded.splice(0, kept < 0 ? this.#forwarded.length : kept)
    return expired.map((read) => read.requestId)
  }

  // ---------------------------------------------------------------------------------- at any role

  /** Drops all reads when the role or leader changes. Returns the ids of this replica's own. */
  dropAll(): readonly number[] {
    if (this.count === 0) return none
    const own: number[] = []
    for (const read of this.#registered) if (read.from === 0) own.push(read.requestId)
    for (const read of this.#beforeOwnCommit) if (read.from === 0) own.push(read.requestId)
    for (const read of this.#forwarded) own.push(read.requestId)
    this.#registered = []
    this.#beforeOwnCommit = []
    this.#forwarded = []
    // Skip the open context, so that it cannot identify other reads later (READINDEX-1).
    this.#openContext++
    return own
  }
}
