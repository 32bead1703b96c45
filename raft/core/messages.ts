// The inputs of a replica: messages from peers and local messages from the host.

import type { LogIndex, NodeId, Term } from '#base/brand'
import type { Entry, SnapshotMeta } from './types.ts'

interface FromPeer {
  readonly from: NodeId
  readonly to: NodeId
  /** The sender's term; for pre-votes the term it would campaign in (thesis 9.6). */
  readonly term: Term
}

/** Paper 5.2, 5.4.1; with `preVote` thesis 9.6. */
export interface RequestVote extends FromPeer {
  readonly type: 'RequestVote'
  readonly preVote: boolean
  readonly lastIndex: LogIndex
  readonly lastTerm: Term
  /** Set in a leadership transfer: voters grant it even if their leader is live (thesis 3.10). */
  readonly transfer: boolean
}

export interface RequestVoteReply extends FromPeer {
  readonly type: 'RequestVoteReply'
  readonly preVote: boolean
  readonly granted: boolean
  /**
   * The voter's commit point. Without it a denied candidate might never learn that a membership
   * change committed, and wait for ever for a voter that the change removed.
   */
  readonly commitIndex: LogIndex
  readonly commitTerm: Term
}

/** Paper 5.3. */
export interface AppendEntries extends FromPeer {
  readonly type: 'AppendEntries'
  readonly prevIndex: LogIndex
  readonly prevTerm: Term
  readonly entries: readonly Entry[]
  readonly commit: LogIndex
}

export interface AppendEntriesReply extends FromPeer {
  readonly type: 'AppendEntriesReply'
  readonly accepted: boolean
  /** Accepted: last index known to match. Rejected: the `prevIndex` that was refused. */
  readonly index: LogIndex
  /** Rejected: the index to try next, and the follower's term there (end of paper 5.3). */
  readonly hintIndex: LogIndex
  readonly hintTerm: Term
}

/** Paper 5.2. Carries no entries; `readContext` echoes the newest pending read (thesis 6.4). */
export interface Heartbeat extends FromPeer {
  readonly type: 'Heartbeat'
  readonly commit: LogIndex
  readonly readContext: number
}

export interface HeartbeatReply extends FromPeer {
  readonly type: 'HeartbeatReply'
  readonly readContext: number
}

/**
 * paper 7. The data travels beside the core: the host streams and stages it, then steps this
 * message. `from` and `term` are those of the leader that sent the stream, as they were when it
 * did.
 */
export interface InstallSnapshot extends FromPeer {
  readonly type: 'InstallSnapshot'
  readonly snapshot: SnapshotMeta
}

/** Thesis 3.10. */
export interface TimeoutNow extends FromPeer {
  readonly type: 'TimeoutNow'
}

/** A follower hands a linearizable read to the leader, which answers with the index to wait for. */
export interface ReadIndex extends FromPeer {
  readonly type: 'ReadIndex'
  readonly requestId: number
}

export interface ReadIndexReply extends FromPeer {
  readonly type: 'ReadIndexReply'
  readonly requestId: number
  readonly index: LogIndex
}

export type PeerMessage =
  | RequestVote
  | RequestVoteReply
  | AppendEntries
  | AppendEntriesReply
  | Heartbeat
  | HeartbeatReply
  | InstallSnapshot
  | TimeoutNow
  | ReadIndex
  | ReadIndexReply

/** One step of logical time. */
export interface Tick {
  readonly type: 'Tick'
  /**
   * Whether a leader sends heartbeats on this tick, so that the host can batch all its groups.
   * Absent: the replica counts `heartbeatTicks` itself.
   */
  readonly isBeat?: boolean
  /**
   * Set on the first tick after quiescence: ticks since the last sleep notice from the leader (on a
   * follower) or from the longest-silent member (on a leader).
   */
  readonly slept?: number
}

/** Start an election now, whatever the timer says. */
export interface Campaign {
  readonly type: 'Campaign'
}

/** The transport lost the connection to a peer: optimistic sends to it have to be probed again. */
export interface Unreachable {
  readonly type: 'Unreachable'
  readonly peer: NodeId
}

/** The host cut a snapshot for `peer` and has begun to stream it. */
export interface SnapshotStarted {
  readonly type: 'SnapshotStarted'
  readonly peer: NodeId
  readonly index: LogIndex
}

/** The stream ended: `delivered` says whether the peer has everything. */
export interface SnapshotEnded {
  readonly type: 'SnapshotEnded'
  readonly peer: NodeId
  readonly delivered: boolean
}

/** Transfers leadership to `target` (thesis 3.10). Naming the leader itself cancels a transfer. */
export interface TransferLeadership {
  readonly type: 'TransferLeadership'
  readonly target: NodeId
}

/**
 * The host knows that the leader is gone: its node is down or stopping. The followers may
 * then elect another one without waiting. Term, vote and election timer stay as they are.
 */
export interface ForgetLeader {
  readonly type: 'ForgetLeader'
}

export type LocalMessage =
  | Tick
  | Campaign
  | ForgetLeader
  | Unreachable
  | SnapshotStarted
  | SnapshotEnded
  | TransferLeadership

export type Message = PeerMessage | LocalMessage

/** A requested change of members. It takes effect when its entry is applied. */
export interface MembershipChange {
  /** Node by node; an empty list leaves the joint state. */
  readonly changes: readonly {
    readonly node: NodeId
    readonly action: 'addVoter' | 'addLearner' | 'remove'
  }[]
  /** `auto`: joint only when more than one voter changes. */
  readonly transition: 'auto' | 'jointImplicit' | 'jointExplicit'
}
