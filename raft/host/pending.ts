// The pending proposals and reads of one Raft group. Matches log positions to the waiting callers.
//   HOST-3. Every accepted proposal and every read is answered exactly once.

import { assert } from '#base/assert'
import type { LogIndex, NodeId, Term } from '#base/brand'

/**
 * How a proposal ended:
 * - `applied`: it was committed, and applied on this replica.
 * - `refused`: it never entered a log.
 * - `dropped`: it will never be applied, for example because another entry replaced it.
 * - `unknown`: it may or may not be applied.
 */
export type ProposalOutcome =
  | { readonly type: 'applied'; readonly index: LogIndex; readonly result: unknown }
  | { readonly type: 'refused'; readonly reason: string; readonly leader: NodeId | 0 }
  | { readonly type: 'dropped' }
  | { readonly type: 'unknown' }

export type ReadOutcome =
  | { readonly type: 'ready' }
  | { readonly type: 'refused'; readonly reason: string; readonly leader: NodeId | 0 }

export interface Waiter<T> {
  readonly deadlineMs: number
  readonly settle: (outcome: T) => void
}

interface PendingProposal extends Waiter<ProposalOutcome> {
  readonly index: LogIndex
  readonly term: Term
}

interface PendingRead {
  readonly index: LogIndex
  readonly waiters: readonly Waiter<ReadOutcome>[]
}

/** A placeholder for settled slots, so that the queue does not keep a caller's closure alive. */
const settledPlaceholder: PendingProposal = {
  index: 0 as LogIndex,
  term: 0 as Term,
  deadlineMs: 0,
  settle: () => {},
}

export class PendingProposals {
  // Sorted by index: a leader appends in order, and `add` settles overtaken proposals first.
  private queue: PendingProposal[] = []
  private head = 0

  get size(): number {
    return this.queue.length - this.head
  }

  add(index: LogIndex, term: Term, waiter: Waiter<ProposalOutcome>): void {
    // A new term may reuse the indexes of waiting proposals. Their outcome is unknown: until this
    // term commits, another leader could still commit them (paper, figure 8).
    while (this.size > 0 && (this.queue[this.queue.length - 1] as PendingProposal).index >= index) {
      const overtaken = this.queue.pop() as PendingProposal
      assert(overtaken.term < term, 'an index is proposed once per term')
      overtaken.settle({ type: 'unknown' })
    }
    this.queue.push({ index, term, deadlineMs: waiter.deadlineMs, settle: waiter.settle })
  }

  /** Settles the proposals up to `index`, now that the entry there was applied with `result`. */
  settleApplied(index: LogIndex, term: Term, result: unknown): void {
    while (this.size > 0) {
      const first = this.queue[this.head] as PendingProposal
      if (first.index > index) return
      this.removeFirst()
      if (first.index < index) first.settle({ type: 'unknown' })
      else if (first.term === term) first.settle({ type: 'applied', index, result })
      else first.settle({ type: 'dropped' })
      this.shrink()
    }
  }

  /** A snapshot replaced the entries up to `index`, so their outcomes are unknown. */
  overtakenBySnapshot(index: LogIndex): void {
    while (this.size > 0 && (this.queue[this.head] as PendingProposal).index <= index) {
      const first = this.queue[this.head] as PendingProposal
      this.removeFirst()
      first.settle({ type: 'unknown' })
    }
    this.shrink()
  }

  /** Settles proposals whose deadline has passed. They may still be applied. */
  expire(nowMs: number): void {
    if (this.size === 0) return
    const kept: PendingProposal[] = []
    for (let i = this.head; i < this.queue.length; i += 1) {
      const proposal = this.queue[i] as PendingProposal
      if (proposal.deadlineMs > nowMs) kept.push(proposal)
      else proposal.settle({ type: 'unknown' })
    }
    this.queue = kept
    this.head = 0
  }

  close(): void {
    this.expire(Number.POSITIVE_INFINITY)
  }

  private removeFirst(): void {
    this.queue[this.head] = settledPlaceholder
    this.head += 1
  }

  private shrink(): void {
    if (this.head < 1024 || this.head * 2 < this.queue.length) return
    this.queue = this.queue.slice(this.head)
    this.head = 0
  }
}

export class PendingReads {
  /** Reads without a ReadIndex request yet; those of one round share a request. */
  private fresh: Waiter<ReadOutcome>[] = []
  private readonly asked = new Map<number, readonly Waiter<ReadOutcome>[]>()
  private confirmed: PendingRead[] = []

  get isEmpty(): boolean {
    return this.fresh.length === 0 && this.asked.size === 0 && this.confirmed.length === 0
  }

  get freshCount(): number {
    return this.fresh.length
  }

  get size(): number {
    let count = this.fresh.length
    for (const waiters of this.asked.values()) count += waiters.length
    for (const { waiters } of this.confirmed) count += waiters.length
    return count
  }

  add(waiter: Waiter<ReadOutcome>): void {
    this.fresh.push(waiter)
  }

  /** Assigns all fresh reads to the ReadIndex request `requestId`. */
  assignRequest(requestId: number): void {
    this.asked.set(requestId, this.fresh)
    this.fresh = []
  }

  refuseFresh(reason: string, leader: NodeId | 0): void {
    for (const waiter of this.fresh) waiter.settle({ type: 'refused', reason, leader })
    this.fresh = []
  }

  confirm(requestId: number, index: LogIndex, applied: LogIndex): void {
    const waiters = this.asked.get(requestId)
    if (waiters === undefined) return
    this.asked.delete(requestId)
    if (index <= applied) for (const waiter of waiters) waiter.settle({ type: 'ready' })
    else this.confirmed.push({ index, waiters })
  }

  drop(requestId: number, leader: NodeId | 0): void {
    const waiters = this.asked.get(requestId)
    if (waiters === undefined) return
    this.asked.delete(requestId)
    for (const waiter of waiters) {
      waiter.settle({ type: 'refused', reason: 'leadershipLost', leader })
    }
  }

  releaseUpTo(applied: LogIndex): void {
    if (this.confirmed.length === 0) return
    const waiting: PendingRead[] = []
    for (const read of this.confirmed) {
      if (read.index > applied) waiting.push(read)
      else for (const waiter of read.waiters) waiter.settle({ type: 'ready' })
    }
    this.confirmed = waiting
  }

  expire(nowMs: number): void {
    const live = (waiter: Waiter<ReadOutcome>): boolean => {
      if (waiter.deadlineMs > nowMs) return true
      waiter.settle({ type: 'refused', reason: 'timeout', leader: 0 })
      return false
    }
    this.fresh = this.fresh.filter(live)
    for (const [requestId, waiters] of this.asked) {
      const kept = waiters.filter(live)
      if (kept.length === 0) this.asked.delete(requestId)
      else this.asked.set(requestId, kept)
    }
    this.confirmed = this.confirmed
      .map((read) => ({ index: read.index, waiters: read.waiters.filter(live) }))
      .filter((read) => read.waiters.length > 0)
  }

  close(): void {
    this.expire(Number.POSITIVE_INFINITY)
  }
}
