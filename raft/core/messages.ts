// The inputs of a replica: messages from peers and local messages from the host.

import type { LogIndex, NodeId, Term } from '#base/brand'
import type { Entry, SnapshotMeta } from './types.ts'

interface FromPeer {
  readonly from: NodeId
  readonly to: NodeId
  /** The sender's term; for pre-votes the term it would campaign in (thesis 9.6). */
  readonly term: Term
}

/** A candidate's request for a vote (paper 5.2, 5.4.1), or for a pre-vote (thesis 9.6). */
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

/** The leader's request to append entries after `prevIndex` (paper 5.3). */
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
  /** The last index known to match or, in a rejection, the `prevIndex` that was refused. */
  readonly index: LogIndex
  /** In a rejection, the index to try next and the follower's term there (end of paper 5.3). */
  readonly hintIndex: LogIndex
  readonly hintTerm: Term
}

/**
 * The leader's periodic sign of life (paper 5.2). It carries no entries. The follower echoes
 * `readContext`, which confirms the pending reads (thesis 6.4).
 */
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
 * Offers a snapshot to a follower (paper 7). The data does not pass through the core: the host
 * receives and stages it, and then steps this message. `from` and `term` identify the leader at the
 * time when it sent the stream.
 */
export interface InstallSnapshot extends FromPeer {
  readonly type: 'InstallSnapshot'
  readonly snapshot: SnapshotMeta
}

/** Asks the target of a leadership transfer to campaign at once (thesis 3.10). */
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
   * Whether a leader sends heartbeats on this tick, so that the host can batch those of all its
   * Raft groups. If it is absent, the replica counts `heartbeatTicks` itself.
   */
  readonly isBeat?: boolean
  /**
   * Set on the first tick after an idle Raft group wakes. While it sleeps, nodes exchange sleep
   * notices instead of heartbeats. This is the number of ticks since the last notice from the
   * leader (on a follower) or from the member that has been silent longest (on a leader).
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

/** The host has taken a snapshot for `peer` and has begun to stream it. */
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
  /** The action for each node. An empty list means "leave the joint state". */
  readonly changes: readonly {
    readonly node: NodeId
    readonly action: 'addVoter' | 'addLearner' | 'remove'
  }[]
  /**
   * `auto` uses joint consensus only when more than one voter changes, and the other two always do.
   * The leader leaves the joint state by itself, except with `jointExplicit`.
   */
  readonly transition: 'auto' | 'jointImplicit' | 'jointExplicit'
}
