// One Raft replica: its state, its role transitions and its outputs. Message handling is in
// handlers.ts; the log and its invariants are in log.ts.
//   RAFT-1. The term only grows; term and vote are on disk before any message that relies on them
//       is sent.
//   RAFT-2. A replica casts one vote per term.
//   RAFT-5. A leader only appends to its own log.
//   RAFT-7. A replica's own vote and own entries count for a quorum only once they are on disk.
//   RAFT-8. Entries are written atomically with the commit index known at the time. A restarted
//       replica with a membership entry thus knows that the previous one committed, and does not
//       campaign with an older membership: two changes apart, majorities need not overlap.
//   RAFT-9. The commit of a membership entry is written at once. Otherwise a power cut could make a
//       group forget that former members are gone, and wait for their votes for ever.

import { assert } from '#base/assert'
import { logIndex, type LogIndex, type NodeId, type Term } from '#base/brand'
import { createPrng, type Prng } from '#base/prng'
import { assertConfig, type RaftConfig } from './config.ts'
import { takeOverIfReady } from './follower.ts'
import { dispatch } from './handlers.ts'
import { advanceCommit } from './leader.ts'
import { Leadership } from './leadership.ts'
import { entryBytes } from './log-slice.ts'
import { RaftLog } from './log.ts'
import { MembershipHistory } from './membership-history.ts'
import { assertMembership, isVoter } from './membership.ts'
import type { MembershipChange, Message, PeerMessage } from './messages.ts'
import type { ProposeResult, RaftNode, RaftStatus, ReadIndexResult } from './node.ts'
import { Outbox } from './outbox.ts'
import { OutputState } from './output-state.ts'
import type { RaftOutput } from './output.ts'
import {
  appendEmpty,
  leaveJointIfDue,
  proposeCommand,
  proposeMembership,
  switchMembership,
} from './proposing.ts'
import { isQuiet } from './quiescence.ts'
import type { RaftState } from './raft-state.ts'
import { PendingReads } from './read-index.ts'
import { releaseReads, requestRead } from './reading.ts'
import { hasAppendsToSend, sendAppends, sendHeartbeats } from './replication.ts'
import { admit } from './terms.ts'
import type { Entry, EntryId, Membership, RestoredState, Role, SnapshotMeta } from './types.ts'
import { countVote, termAfter } from './voting.ts'

export function createRaftNode(config: RaftConfig, restored: RestoredState): RaftNode {
  assertConfig(config)
  return new Raft(config, restored)
}

/** Handlers see a {@link RaftState}; the host sees a {@link RaftNode}. */
export class Raft implements RaftNode, RaftState {
  readonly config: RaftConfig
  readonly self: NodeId
  readonly log: RaftLog
  readonly history: MembershipHistory
  readonly outbox: Outbox = new Outbox()
  readonly reads: PendingReads
  term: Term
  vote: NodeId | 0
  role: Role = 'follower'
  leader: NodeId | 0 = 0
  membership: Membership
  ticks = 0
  electionElapsed = 0
  electionTimeout = 0
  mayTakeOver = false
  readonly votes: Map<NodeId, boolean> = new Map()
  readonly votesOf = (node: NodeId): boolean | undefined => this.votes.get(node)
  readonly #prng: Prng
  readonly #reported: OutputState
  #leadership: Leadership | undefined = undefined

  constructor(config: RaftConfig, restored: RestoredState) {
    this.config = config
    this.self = config.self
    // Replicas that were given the same seed by mistake must still not campaign in lockstep.
    this.#prng = createPrng(config.seed ^ Math.imul(config.self, 0x9e3779b1))
    this.log = new RaftLog(restored)
    this.history = new MembershipHistory(restored)
    this.membership = restored.membership
    assertMembership(this.membership)
    this.term = restored.hardState.term
    this.vote = restored.hardState.vote
    // Request ids start at a random number, so that a restart does not reuse them (READINDEX-1). At
    // least half of the safe integers remain for counting up.
    this.reads = new PendingReads(this.#prng.range(1, 2 ** 52))
    this.#reported = new OutputState(restored.hardState)
    this.#drawElectionTimeout()
  }

  // --------------------------------------------------------------------------------------- inputs

  step(message: Message): void {
    if (message.type === 'Tick') this.#countTick()
    if ('from' in message && !admit(this, message)) return
    dispatch(this, message)
  }

  #countTick(): void {
    this.ticks++
    // A forwarded read is dropped after an election timeout, and a later answer is ignored.
    const expired = this.reads.takeExpired(this.ticks - this.config.electionTicks)
    if (expired.length > 0) this.outbox.readsDropped(expired)
  }

  propose(payload: Uint8Array): ProposeResult {
    return proposeCommand(this, payload)
  }

  proposeMembership(change: MembershipChange): ProposeResult {
    return proposeMembership(this, change)
  }

  readIndex(): ReadIndexResult {
    return requestRead(this)
  }

  // -------------------------------------------------------------------------------------- outputs

  send(message: PeerMessage): void {
    this.outbox.send(message, { term: this.term, durableTerm: this.log.tail.durableTerm })
  }

  hasOutput(): boolean {
    const { log, outbox, leadership } = this
    if (!outbox.isEmpty || log.hasUnwritten() || log.hasCommittedToApply()) return true
    if (this.#reported.hasChanges(this)) return true
    if (leadership === undefined) return false
    return this.reads.hasUnsent || hasAppendsToSend(this, leadership)
  }

  isQuiet(): boolean {
    return !this.hasOutput() && isQuiet(this)
  }

  takeOutput(): RaftOutput {
    const { log, outbox, leadership } = this
    // Build heartbeats and appends only now, so that all proposals and reads since the previous
    // output share them.
    if (leadership !== undefined) {
      if (this.reads.hasUnsent) sendHeartbeats(this, leadership)
      sendAppends(this, leadership)
    }
    const entries = log.entriesToWrite()
    const snapshot = log.takeSnapshotToWrite()
    const hasWrite = entries.length > 0 || snapshot !== undefined
    const hardState = this.#reported.takeHardState(this, hasWrite)
    let persistMark: EntryId | undefined
    if (hasWrite || hardState !== undefined) {
      persistMark = { index: log.lastIndex, term: log.lastTerm }
      log.tail.handOut(persistMark, this)
    }
    return {
      sendNow: outbox.takeNow(),
      hardState,
      entries,
      snapshot,
      sendAfterPersist: outbox.takeAfterPersist(),
      persistMark,
      committed: log.takeCommitted(this.config.applyBytesMax),
      readStates: outbox.takeReadStates(),
      readsDropped: outbox.takeReadsDropped(),
      snapshotsNeeded: outbox.takeSnapshotsNeeded(),
      leadership: this.#reported.takeLeadership(this),
    }
  }

  persisted(mark: EntryId): void {
    const { tail } = this.log
    if (!tail.markPersisted(mark)) return
    // Now that they are on disk, this replica's own vote and entries count for a quorum (RAFT-7).
    if (this.role === 'candidate') {
      const hasOwnVote = tail.durableTerm === this.term && tail.durableVote === this.self
      if (hasOwnVote) countVote(this, this.self, true)
    } else if (this.#leadership !== undefined) {
      this.#leadership.peer(this.self)?.recordAccepted(tail.durable)
      advanceCommit(this)
    }
  }

  appliedTo(index: LogIndex): void {
    const { log } = this
    // Ignore a repeated report, or one about a state that an incoming snapshot replaces anyway.
    if (index <= log.applied || index < log.snapshotIndex) return
    const from = Math.max(log.applied, log.snapshotIndex) + 1
    log.appliedTo(index)
    for (let at = from; at <= index; at++) {
      const entry = log.entryAt(at)
      if (entry.kind === 'membership') switchMembership(this, entry)
    }
    leaveJointIfDue(this)
    takeOverIfReady(this)
  }

  compact(index: LogIndex): void {
    this.log.compact(index)
    this.history.compact(this.log.snapshotIndex)
  }

  // ---------------------------------------------------------------------------------- transitions

  becomeFollower(term: Term, leader: NodeId | 0): void {
    this.#reset(term)
    this.role = 'follower'
    this.leader = leader
  }

  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'a leader does not ask whether it could lead')
    this.#reset(this.term)
    this.role = 'preCandidate'
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'a leader does not campaign')
    this.#reset(termAfter(this.term))
    this.role = 'candidate'
    this.voteFor(this.self)
  }

  becomeLeader(): void {
    assert(this.role === 'candidate', 'only a candidate wins an election')
    this.#reset(this.term)
    this.role = 'leader'
    this.leader = this.self
    const { log } = this
    // Any entry above the commit index may be a pending membership change.
    const leadership = new Leadership(this.config, log.lastIndex)
    this.#leadership = leadership
    leadership.adopt(this.membership, logIndex(log.lastIndex + 1))
    for (const peer of leadership.peers) peer.recentActive = peer.node === this.self
    for (let at = log.committed + 1; at <= log.lastIndex; at++) {
      leadership.uncommittedBytes += entryBytes(log.entryAt(at))
    }
    appendEmpty(this)
    leadership.peer(this.self)?.recordAccepted(log.tail.durable)
  }

  #reset(term: Term): void {
    assert(term >= this.term, 'the term only grows (RAFT-1)')
    if (term > this.term) {
      this.term = term
      this.vote = 0
      this.outbox.forgetPromises()
    }
    this.leader = 0
    this.mayTakeOver = false
    this.votes.clear()
    this.electionElapsed = 0
    this.#drawElectionTimeout()
    this.#leadership = undefined
    this.outbox.forgetSnapshots()
    this.outbox.readsDropped(this.reads.dropAll())
  }

  #drawElectionTimeout(): void {
    const { electionTicks } = this.config
    this.electionTimeout = this.#prng.range(electionTicks, 2 * electionTicks)
  }

  follow(leader: NodeId): void {
    assert(this.role === 'follower', 'only a follower follows')
    this.leader = leader
    this.electionElapsed = 0
  }

  voteFor(node: NodeId): void {
    assert(this.vote === 0 || this.vote === node, 'one vote per term (RAFT-2)')
    this.vote = node
    this.electionElapsed = 0
  }

  leading(): Leadership {
    assert(this.#leadership !== undefined, 'only a leader has the state of one')
    return this.#leadership
  }

  hasCommittedOwnTerm(): boolean {
    return this.log.matches(this.log.committed, this.term)
  }

  commitAsLeader(index: LogIndex): void {
    const leadership = this.leading()
    const { log, reads } = this
    for (let at = log.committed + 1; at <= index; at++) {
      const entry = log.entryAt(at)
      leadership.uncommittedBytes -= entryBytes(entry)
      if (entry.kind !== 'command') leadership.commitToAnnounce = logIndex(at)
    }
    log.commitTo(index)
    leadership.appendsDue = true
    reads.ownTermCommitted(index)
    releaseReads(this)
  }

  restore(snapshot: SnapshotMeta): void {
    assert(this.role === 'follower', 'only a follower is restored')
    assertMembership(snapshot.membership)
    this.log.restore(snapshot)
    this.history.restore(snapshot)
    this.membership = snapshot.membership
  }

  // --------------------------------------------------------------------------------------- queries

  get committed(): LogIndex {
    return this.log.committed
  }

  get applied(): LogIndex {
    return this.log.applied
  }

  get firstIndex(): LogIndex {
    return this.log.firstIndex
  }

  get lastIndex(): LogIndex {
    return this.log.lastIndex
  }

  termAt(index: LogIndex): Term | undefined {
    return this.log.termAt(index)
  }

  appliedAfter(index: number, bytesMax: number): readonly Entry[] {
    const { log } = this
    return log.slice(Math.max(index + 1, log.firstIndex), log.applied + 1, bytesMax)
  }

  membershipAt(index: LogIndex): Membership | undefined {
    if (index > this.log.applied) return undefined
    return this.history.at(index)
  }

  get leadership(): Leadership | undefined {
    return this.#leadership
  }

  status(): RaftStatus {
    const followers = (this.#leadership?.peers ?? []).filter(({ node }) => node !== this.self)
    return {
      self: this.self,
      role: this.role,
      term: this.term,
      leader: this.leader,
      firstIndex: this.firstIndex,
      lastIndex: this.lastIndex,
      lastTerm: this.log.lastTerm,
      commit: this.committed,
      applied: this.applied,
      membership: this.membership,
      peers: followers.map(({ node, match, next, state, isLive, isStalled }) => {
        const learner = !isVoter(this.membership, node)
        return { node, match, next, state, recentActive: isLive, isStalled, learner }
      }),
    }
  }
}
