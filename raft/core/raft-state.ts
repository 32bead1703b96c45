// A replica's state and role transitions, as the message handlers see them. raft.ts implements it.

import type { LogIndex, NodeId, Term } from '#base/brand'
import type { RaftConfig } from './config.ts'
import type { Leadership } from './leadership.ts'
import type { RaftLog } from './log.ts'
import type { MembershipHistory } from './membership-history.ts'
import type { PeerMessage } from './messages.ts'
import type { Outbox } from './outbox.ts'
import type { PendingReads } from './read-index.ts'
import type { Membership, Role, SnapshotMeta } from './types.ts'

/** Term, vote and role are read-only here: a handler changes them only through a transition. */
export interface RaftState {
  readonly config: RaftConfig
  readonly self: NodeId
  readonly log: RaftLog
  readonly history: MembershipHistory
  readonly outbox: Outbox
  readonly reads: PendingReads
  readonly term: Term
  readonly vote: NodeId | 0
  readonly role: Role
  /** Undefined unless this replica is the leader. */
  readonly leadership: Leadership | undefined
  leader: NodeId | 0
  membership: Membership
  /** The number of ticks since this replica started. */
  readonly ticks: number
  /** Ticks since the last message from the leader or, on a leader, since its last quorum check. */
  electionElapsed: number
  readonly electionTimeout: number
  /** True if the leader of this term has sent TimeoutNow to transfer its leadership here. */
  mayTakeOver: boolean
  /** Replies to this replica's campaign. */
  readonly votes: Map<NodeId, boolean>
  readonly votesOf: (node: NodeId) => boolean | undefined
  send(message: PeerMessage): void
  becomeFollower(term: Term, leader: NodeId | 0): void
  becomePreCandidate(): void
  becomeCandidate(): void
  becomeLeader(): void
  /** Records a message from the leader of this term. */
  follow(leader: NodeId): void
  voteFor(node: NodeId): void
  /** Returns `leadership`, and asserts that this replica is the leader. */
  leading(): Leadership
  hasCommittedOwnTerm(): boolean
  commitAsLeader(index: LogIndex): void
  /** Replaces the log with the leader's snapshot; the host then installs it. */
  restore(snapshot: SnapshotMeta): void
}
