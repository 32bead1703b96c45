// The handle through which the engine uses its replica of a Raft group: proposals, reads,
// leadership and log compaction. Requests are processed in the host's next round (round.ts).

import { assert } from '#base/assert'
import type { RaftGroupId, LogIndex, NodeId, Term } from '#base/brand'
import type { TransferProgress } from '#base/transfer-progress'
import type { Entry, MembershipChange, ProposeResult, RaftStatus, SnapshotMeta } from '#raft/core'
import type { RaftGroup } from './raft-group.ts'
import type { ProposalOutcome, ReadOutcome } from './pending.ts'
import type { LogStore } from './ports.ts'
import type { Quiescence } from './quiescence.ts'
import type { RoundRunner } from './round.ts'

interface CatchUpStatus {
  readonly index: LogIndex
  readonly sending: TransferProgress | undefined
}

export interface RaftGroupHandle {
  readonly id: RaftGroupId
  readonly isLeader: boolean
  readonly leader: NodeId | 0
  readonly voters: readonly NodeId[]
  /** True if no other replica can lead, so there is no reason to wait for an election timeout. */
  readonly isOnlyVoter: boolean
  /** True while the Raft group is quiescent. A proposal or a read wakes it (HOST-8). */
  readonly isAsleep: boolean
  /** True for a leader without work that has heard from all members within an election timeout. */
  readonly isIdleLeader: boolean
  /**
   * Proposes a command, and calls `settle` once with the outcome. An entry that is not applied by
   * `deadlineMs`, on the monotonic clock, has the outcome `unknown`.
   */
  propose(payload: Uint8Array, deadlineMs: number, settle: (outcome: ProposalOutcome) => void): void
  /** Calls `act` just before the next round, which then includes its proposals. */
  beforeRound(act: () => void): void
  /**
   * Prepares a linearizable read. The outcome is `ready` once the local state has all writes that
   * were acknowledged before the call.
   */
  read(deadlineMs: number, settle: (outcome: ReadOutcome) => void): void
  /** Whether this replica has postponed entries as a follower, and not applied them all since. */
  readonly hasBacklog: boolean
  /** The size of that backlog, as a share of its bound (HOST-12). */
  readonly backlogShare: number
  /** Applies a few milliseconds' worth of the backlog. */
  applyFromBacklog(): void
  /** Applies the backlog as fast as possible. Await this before reading a follower's state. */
  catchUp(): Promise<void>
  campaign(): void
  transferLeadership(target: NodeId): void
  proposeMembership(change: MembershipChange): ProposeResult
  status(): RaftStatus
  /**
   * Describes the snapshot from which a follower of this leader is catching up: its log index and,
   * while it is being sent, its progress.
   */
  findCatchUp(peer: NodeId): CatchUpStatus | undefined
  /**
   * Returns the applied position, which a flush of the state records. It is undefined while a
   * snapshot is being installed, and the caller must then skip the flush.
   */
  appliedMeta(): SnapshotMeta | undefined
  readonly term: Term
  /** The newest entry in the log, which may not be committed yet. */
  readonly lastIndex: LogIndex
  /** The oldest entry that the log still has. */
  readonly firstIndex: LogIndex
  /**
   * Returns the applied entries after `index` that the log still has: as many as fit into
   * `bytesMax`, but at least one.
   */
  appliedEntries(index: number, bytesMax: number): readonly Entry[]
  /**
   * Reports that the state is durable up to `meta.index`. The log up to there is released, except
   * for the entries that the host's option `keptAfter` retains.
   */
  flushed(meta: SnapshotMeta): void
  /**
   * Releases the entries that `keptAfter` retained at the last flush and no longer retains. The
   * call is cheap if there are none.
   */
  releaseLog(): void
}

interface HostParts {
  readonly runner: RoundRunner
  readonly log: LogStore
  readonly sleep: Quiescence
  readonly keptAfter: (group: RaftGroupId) => number
}

export class HostedRaftGroup implements RaftGroupHandle {
  readonly id: RaftGroupId
  readonly #group: RaftGroup
  readonly #host: HostParts
  #durable: SnapshotMeta | undefined
  #releasedIndex = 0

  constructor(group: RaftGroup, host: HostParts) {
    this.id = group.id
    this.#group = group
    this.#host = host
  }

  get isLeader(): boolean {
    return this.#group.core.role === 'leader'
  }

  get isAsleep(): boolean {
    return this.#group.isAsleep
  }

  get isIdleLeader(): boolean {
    return this.#host.sleep.isIdleLeader(this.#group)
  }

  get leader(): NodeId | 0 {
    return this.#group.core.leader
  }

  get voters(): readonly NodeId[] {
    return this.#group.core.membership.voters
  }

  get isOnlyVoter(): boolean {
    const { voters, votersOutgoing } = this.#group.core.membership
    return votersOutgoing.length === 0 && voters.length === 1 && voters[0] === this.#group.self
  }

  propose(
    payload: Uint8Array,
    deadlineMs: number,
    settle: (outcome: ProposalOutcome) => void,
  ): void {
    this.#wake().queueProposal(payload, { deadlineMs, settle })
  }

  beforeRound(act: () => void): void {
    this.#host.runner.beforeRound(act)
  }

  read(deadlineMs: number, settle: (outcome: ReadOutcome) => void): void {
    this.#wake().queueRead({ deadlineMs, settle })
  }

  get hasBacklog(): boolean {
    return this.#host.runner.applier.hasBacklog(this.#group)
  }

  get backlogShare(): number {
    return this.#host.runner.applier.computeBacklogShare(this.#group)
  }

  applyFromBacklog(): void {
    const { runner } = this.#host
    runner.guard(() => runner.applier.applySlice(this.#group))
    runner.flushSoon()
  }

  async catchUp(): Promise<void> {
    if (this.hasBacklog) await this.#wake().whenApplied()
  }

  campaign(): void {
    this.#wake().core.step({ type: 'Campaign' })
  }

  transferLeadership(target: NodeId): void {
    this.#wake().core.step({ type: 'TransferLeadership', target })
  }

  proposeMembership(change: MembershipChange): ProposeResult {
    return this.#wake().core.proposeMembership(change)
  }

  status(): RaftStatus {
    return this.#group.core.status()
  }

  findCatchUp(peer: NodeId): CatchUpStatus | undefined {
    const nowMs = this.#group.nowMs()
    const catchUp = this.#group.catchingUp.get(peer)
    if (catchUp === undefined || catchUp.isAbandoned(nowMs)) return undefined
    return { index: catchUp.index, sending: catchUp.measure(nowMs) }
  }

  appliedMeta(): SnapshotMeta | undefined {
    const { installing, core } = this.#group
    if (installing) return undefined
    return this.#metaAt(core.applied)
  }

  get term(): Term {
    return this.#group.core.term
  }

  get lastIndex(): LogIndex {
    return this.#group.core.lastIndex
  }

  get firstIndex(): LogIndex {
    return this.#group.core.firstIndex
  }

  appliedEntries(index: number, bytesMax: number): readonly Entry[] {
    return this.#group.core.appliedAfter(index, bytesMax)
  }

  #metaAt(index: LogIndex): SnapshotMeta {
    const { core } = this.#group
    const term = core.termAt(index)
    const membership = core.membershipAt(index)
    assert(term !== undefined, 'the term of the applied index is known')
    assert(membership !== undefined, 'the membership at the applied index is known')
    return { index, term, membership }
  }

  flushed(durable: SnapshotMeta): void {
    this.#durable = durable
    this.#release(durable)
  }

  releaseLog(): void {
    const durable = this.#durable
    if (durable === undefined || this.#group.installing || this.#group.isClosed) return
    // A snapshot may have replaced the log since the flush.
    if (durable.index >= Math.max(this.firstIndex, this.#releasedIndex + 1)) this.#release(durable)
  }

  #release(durable: SnapshotMeta): void {
    const group = this.#group
    const kept = this.#host.keptAfter(group.id)
    if (kept < Math.max(this.firstIndex, this.#releasedIndex)) return
    const meta = kept < durable.index ? this.#metaAt(kept as LogIndex) : durable
    this.#releasedIndex = meta.index
    group.compact(group.findCompactionIndex(meta.index))
    this.#host.log.release(group.id, meta)
  }

  /** Wakes the replica and schedules it for the next round, which handles the caller's input. */
  #wake(): RaftGroup {
    this.#host.sleep.wakeUp(this.#group)
    this.#host.runner.wake(this.#group)
    return this.#group
  }
}
