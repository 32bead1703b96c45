// One replica inside the Raft host: its queues of messages, proposals and committed entries, and
// the rules for how much of its log stays in memory. Inputs wait here for the next round, in which
// the host processes all Raft groups and makes one disk write for them (round.ts).

import { assert } from '#base/assert'
import type { RaftGroupId, LogIndex, NodeId } from '#base/brand'
import type { Entry, LeadershipChange, PeerMessage, RaftNode, RaftOutput } from '#raft/core'
import { ApplyQueue, entryOverheadBytes } from './apply-queue.ts'
import type { CatchUp } from './catch-up.ts'
import {
  PendingProposals,
  PendingReads,
  type ProposalOutcome,
  type ReadOutcome,
  type Waiter,
} from './pending.ts'
import type { SleepNotice, StateMachine } from './ports.ts'

/** The limit on one Raft group's messages that wait for a round. Further ones are dropped. */
export const mailboxMessagesMax = 4096
/** The limit on one Raft group's proposals that wait for a round. */
export const proposalsQueuedMax = 8192
/** The limit on one Raft group's unanswered reads, at any stage. */
export const readsQueuedMax = 10_000
/** Log bytes retained below the flushed state, so that a follower can lag without a snapshot. */
export const retainedBytesMin: number = 1 << 20
/** Log bytes retained for a live follower that lags; beyond this it gets a snapshot. */
export const retainedBytesMax: number = 32 << 20
/**
 * Log bytes retained for a follower that receives a snapshot. Under load the ordinary limit is
 * passed during the transfer, and every further snapshot would be outdated too.
 */
export const retainedBytesCatchUpMax: number = 96 << 20
/**
 * The limit on one Raft group's log in memory. It is reached only when flushes stall (a hung disk,
 * a blocked state machine). Proposals are then refused and appends dropped.
 */
export const logBytesMax: number = 128 << 20
/** The bytes of entries that `applySlice` applies at a time: a few milliseconds of work. */
export const applySliceBytes: number = 8 << 10
/** A slice is at least this fraction of the due bytes, so that a replica always catches up. */
const applyShareMin = 1 / 32

interface QueuedProposal {
  readonly payload: Uint8Array
  readonly waiter: Waiter<ProposalOutcome>
}

/** How much of its flushed log a Raft group keeps. `HostOptions` describes the fields. */
export interface LogRetention {
  readonly retainedBytes: number
  readonly laggingBytesMax: number
  readonly catchUpBytesMax: number
}

export interface RaftGroupOptions {
  readonly id: RaftGroupId
  readonly core: RaftNode
  readonly machine: StateMachine
  readonly onLeadership: (change: LeadershipChange) => void
  /** If true, a follower may wait for the next tick before it applies entries (HOST-11). */
  readonly followsLazily?: boolean
  /** While this returns true, a lazy follower builds up a backlog of entries (HOST-12). */
  readonly mayPostpone?: () => boolean
}

export class RaftGroup {
  readonly id: RaftGroupId
  /** This replica's member id. */
  readonly self: NodeId
  readonly core: RaftNode
  readonly machine: StateMachine
  readonly onLeadership: (change: LeadershipChange) => void
  readonly mayPostpone: () => boolean
  /** The monotonic clock. */
  readonly nowMs: () => number

  mailbox: PeerMessage[] = []
  proposals: QueuedProposal[] = []
  readonly pendingProposals: PendingProposals = new PendingProposals()
  readonly pendingReads: PendingReads = new PendingReads()

  /** Committed entries that wait for their turn, or for the state machine to load records. */
  readonly applyQueue: ApplyQueue = new ApplyQueue()
  /** Callers who wait until the entries up to an index are applied, in the order of the indexes. */
  private readonly appliedWaiters: { readonly index: number; readonly resolve: () => void }[] = []
  /** The number of this replica's outputs that are not on disk yet. */
  writesInFlight = 0
  /** True while a snapshot is being installed. The replica processes no input meanwhile. */
  installing = false
  /** True while a snapshot is being received and stored beside the live state (staged). */
  staging = false
  /**
   * True while a staged snapshot waits for the next round. It must not be overwritten until then.
   */
  hasStagedSnapshot = false
  droppedMessages = 0

  // quiescence.ts uses the following fields to put an idle Raft group to sleep. Sleeping replicas
  // exchange sleep notices instead of heartbeats.
  isAsleep = false
  /** On a leader: consecutive idle ticks, and the last log index during them. */
  idleTicks = 0
  idleIndex = 0 as LogIndex
  /**
   * The tick of the last sleep notice or acknowledgement from each node. A follower tracks only its
   * leader, and a leader tracks all members.
   */
  readonly lastNoticeTicks: Map<NodeId, number> = new Map()
  /** On a leader: the tick of each node's last heartbeat reply. */
  readonly lastReplyTicks: Map<NodeId, number> = new Map()
  /** A sleep notice that this follower accepted and has yet to acknowledge. */
  noticeToAcknowledge: { readonly to: NodeId; readonly note: SleepNotice } | undefined

  /** True once the host has stopped or has removed this replica. No further round will run. */
  private closed = false

  /** The members that catch up from a snapshot, for which more of the log is retained. */
  readonly catchingUp: Map<NodeId, CatchUp> = new Map()
  private sizes: { index: LogIndex; bytes: number }[] = []
  private retainedBytes = 0
  private readonly retainedBytesMin: number
  private readonly laggingBytesMax: number
  private readonly catchUpBytesMax: number
  private readonly followsLazily: boolean

  constructor(options: RaftGroupOptions & LogRetention & { nowMs: () => number }) {
    this.id = options.id
    this.core = options.core
    this.self = options.core.status().self
    this.machine = options.machine
    this.retainedBytesMin = options.retainedBytes
    this.laggingBytesMax = Math.min(retainedBytesMax, options.laggingBytesMax)
    this.catchUpBytesMax = Math.min(retainedBytesCatchUpMax, options.catchUpBytesMax)
    this.onLeadership = options.onLeadership
    this.nowMs = options.nowMs
    this.followsLazily = options.followsLazily === true
    this.mayPostpone = options.mayPostpone ?? (() => false)
  }

  get isClosed(): boolean {
    return this.closed
  }

  /**
   * Whether inputs may be fed to the core outside a round. If a tick fed it a staged snapshot, the
   * log would be gone before `installing` is set, and `appliedMeta` would fail.
   */
  get mayStepEarly(): boolean {
    return !this.installing && !this.hasStagedSnapshot
  }

  /** True if no message, proposal, read, write, apply or snapshot is pending. */
  get isIdle(): boolean {
    if (this.mailbox.length > 0 || this.proposals.length > 0) return false
    if (this.pendingProposals.size > 0 || !this.pendingReads.isEmpty) return false
    if (!this.applyQueue.isEmpty || this.writesInFlight > 0) return false
    return !this.installing && !this.staging && !this.hasStagedSnapshot
  }

  receive(message: PeerMessage): void {
    const isMore = message.type === 'AppendEntries' && message.entries.length > 0
    if (this.mailbox.length >= mailboxMessagesMax || (isMore && this.isFull)) {
      this.droppedMessages += 1
      return
    }
    this.mailbox.push(message)
  }

  queueProposal(payload: Uint8Array, waiter: Waiter<ProposalOutcome>): void {
    if (this.closed) {
      waiter.settle({ type: 'refused', reason: 'stopping', leader: 0 })
      return
    }
    if (this.proposals.length >= proposalsQueuedMax) {
      waiter.settle({ type: 'refused', reason: 'proposalQueueFull', leader: this.core.leader })
      return
    }
    if (this.isFull) {
      waiter.settle({ type: 'refused', reason: 'logFull', leader: this.core.leader })
      return
    }
    this.proposals.push({ payload, waiter })
  }

  private get isFull(): boolean {
    return this.retainedBytes >= logBytesMax
  }

  queueRead(waiter: Waiter<ReadOutcome>): void {
    if (this.closed) waiter.settle({ type: 'refused', reason: 'stopping', leader: 0 })
    else if (this.pendingReads.size >= readsQueuedMax) {
      waiter.settle({ type: 'refused', reason: 'tooManyReads', leader: this.core.leader })
    } else this.pendingReads.add(waiter)
  }

  /** Feeds all queued messages, proposals and reads to the Raft core. */
  stepInputs(): void {
    const messages = this.mailbox
    if (messages.length > 0) {
      this.mailbox = []
      for (const message of messages) this.core.step(message)
    }
    if (this.proposals.length > 0) {
      const proposals = this.proposals
      this.proposals = []
      for (const { payload, waiter } of proposals) {
        const result = this.core.propose(payload)
        if (result.ok) this.pendingProposals.add(result.index, result.term, waiter)
        else waiter.settle({ type: 'refused', reason: result.reason, leader: result.leader })
      }
    }
    if (this.pendingReads.freshCount > 0) {
      const read = this.core.readIndex()
      if (read.ok) this.pendingReads.assignRequest(read.requestId)
      else this.pendingReads.refuseFresh(read.reason, read.leader)
    }
  }

  noteReads(output: RaftOutput): void {
    for (const id of output.readsDropped) this.pendingReads.drop(id, this.core.leader)
    for (const read of output.readStates) {
      this.pendingReads.confirm(read.requestId, read.index, this.core.applied)
    }
  }

  /** Whether something may be waiting for the queued entries, so that they must be applied now. */
  get isAwaited(): boolean {
    if (!this.followsLazily || this.core.role !== 'follower') return true
    if (this.pendingProposals.size > 0 || !this.pendingReads.isEmpty) return true
    // A follower without a leader may be elected soon.
    if (this.appliedWaiters.length > 0 || this.core.leader === 0) return true
    // A replica does not campaign until it has applied every committed membership.
    return this.applyQueue.hasMembershipChange
  }

  /** Resolves when the entries that are queued now have been applied or discarded. */
  whenApplied(): Promise<void> {
    return new Promise((resolve) =>
      this.appliedWaiters.push({ index: this.core.committed, resolve }),
    )
  }

  /** Discards the queue, because a snapshot replaces its entries or the replica is closed. */
  clearApplyQueue(): void {
    this.applyQueue.clear()
    this.resolveAppliedWaiters()
  }

  private resolveAppliedWaiters(): void {
    const waiters = this.appliedWaiters
    const applied = this.applyQueue.isEmpty ? Number.POSITIVE_INFINITY : this.core.applied
    while (waiters[0] !== undefined && waiters[0].index <= applied) waiters.shift()?.resolve()
  }

  /**
   * Applies a slice of the queue. Returns false if at most `keptBytes` are left, or if the machine
   * has to load or flush records before it can go on.
   */
  applySlice(keptBytes = 0, shareMin: number = applyShareMin): boolean {
    const queue = this.applyQueue
    if (queue.isEmpty) return false
    const entries = queue.peek(Math.max(applySliceBytes, (queue.bytes - keptBytes) * shareMin))
    const taken = this.applyNow(entries)
    queue.removeOldest(taken)
    this.resolveAppliedWaiters()
    return taken === entries.length && queue.bytes > keptBytes
  }

  private applyNow(entries: readonly Entry[]): number {
    const results: unknown[] = []
    const taken = this.machine.apply(entries, results)
    assert(results.length === taken, 'one result per applied entry')
    if (taken === 0) return 0
    const last = entries[taken - 1] as Entry
    assert(this.machine.appliedIndex === last.index, 'the machine applied as many as it returned')
    this.core.appliedTo(last.index)
    for (let i = 0; i < taken; i += 1) {
      const entry = entries[i] as Entry
      this.pendingProposals.settleApplied(entry.index, entry.term, results[i])
    }
    this.pendingReads.releaseUpTo(last.index)
    return taken
  }

  /** Records the sizes of appended entries, which may replace the end of the log. */
  noteAppended(entries: readonly Entry[]): void {
    const first = entries[0]
    if (first === undefined) return
    while (this.sizes.length > 0 && (this.sizes.at(-1)?.index ?? 0) >= first.index) {
      this.retainedBytes -= this.sizes.pop()?.bytes ?? 0
    }
    for (const entry of entries) {
      const bytes = entry.payload.length + entryOverheadBytes
      this.sizes.push({ index: entry.index, bytes })
      this.retainedBytes += bytes
    }
  }

  /** Records that a snapshot replaced the whole log. */
  noteReplaced(): void {
    this.sizes = []
    this.retainedBytes = 0
  }

  /**
   * The index up to which the in-memory log may be dropped, given state durable up to `flushed`.
   * Entries that live followers need are retained, within the limits above.
   */
  findCompactionIndex(flushed: LogIndex): LogIndex {
    let needed = flushed as number
    const { peers } = this.core.status()
    for (const node of this.catchingUp.keys()) {
      if (!peers.some((peer) => peer.node === node)) this.catchingUp.delete(node)
    }
    for (const { node, match, recentActive } of peers) {
      const catchUp = this.catchingUp.get(node)
      if (recentActive) catchUp?.noteHeard(this.nowMs())
      const reached = Math.max(match, catchUp?.index ?? 0)
      if (
        match >= flushed ||
        !this.hasEntriesAfter(reached) ||
        catchUp?.isAbandoned(this.nowMs())
      ) {
        this.catchingUp.delete(node)
      }
      if (this.catchingUp.has(node)) needed = Math.min(needed, reached)
      else if (recentActive) needed = Math.min(needed, match)
    }
    const bytesMax = this.catchingUp.size > 0 ? this.catchUpBytesMax : this.laggingBytesMax
    let bytes = this.retainedBytes
    let until = this.core.firstIndex - 1
    for (const { index, bytes: size } of this.sizes) {
      if (index > flushed) break
      const wanted = index > needed && bytes <= bytesMax
      if (wanted || bytes <= this.retainedBytesMin) break
      bytes -= size
      until = index
    }
    return until as LogIndex
  }

  /** Returns whether the log can still bring a replica up to date that has reached `index`. */
  hasEntriesAfter(index: number): boolean {
    return index + 1 >= this.core.firstIndex
  }

  compact(index: LogIndex): void {
    if (index < this.core.firstIndex) return
    this.core.compact(index)
    let dropped = 0
    while (dropped < this.sizes.length && (this.sizes[dropped]?.index ?? 0) <= index) {
      this.retainedBytes -= this.sizes[dropped]?.bytes ?? 0
      dropped += 1
    }
    this.sizes.splice(0, dropped)
  }

  expire(nowMs: number): void {
    // Proposals stay queued during a snapshot install. They never entered the log.
    const late = this.proposals.filter(({ waiter }) => waiter.deadlineMs <= nowMs)
    if (late.length > 0) {
      this.proposals = this.proposals.filter(({ waiter }) => waiter.deadlineMs > nowMs)
      for (const { waiter } of late) waiter.settle({ type: 'dropped' })
    }
    this.pendingProposals.expire(nowMs)
    this.pendingReads.expire(nowMs)
  }

  close(): void {
    this.closed = true
    this.clearApplyQueue()
    for (const { waiter } of this.proposals) {
      waiter.settle({ type: 'refused', reason: 'stopping', leader: 0 })
    }
    this.proposals = []
    this.pendingProposals.close()
    this.pendingReads.close()
  }
}
