// The host's ports: the disk (LogStore), the peers (Transport) and the StateMachine.

import type { RaftGroupId, LogIndex, NodeId, Term } from '#base/brand'
import type {
  Entry,
  HardState,
  Heartbeat,
  HeartbeatReply,
  PeerMessage,
  SnapshotMeta,
} from '#raft/core'

// -------------------------------------------------------------------------------------------- disk

/** One group's writes in one round. The fields take effect in this order. */
export interface RaftGroupWrite {
  readonly group: RaftGroupId
  /**
   * First erases the group, including its term, vote and damage record. Only for a replica that
   * restarts under a member id that has never voted.
   */
  readonly erase?: true | undefined
  /** The log now starts after this snapshot: every entry of the group is dropped first. */
  readonly snapshot?: SnapshotMeta | undefined
  /** Replace everything from `entries[0].index` on; contiguous. */
  readonly entries: readonly Entry[]
  readonly hardState?: HardState | undefined
}

/** One group's log after a restart. */
export interface RecoveredRaftGroup {
  readonly group: RaftGroupId
  readonly hardState: HardState
  readonly snapshot: SnapshotMeta
  readonly entries: readonly Entry[]
}

/**
 * A group that may have lost acknowledged data on this disk. It must not restart under the same
 * member id: it could vote twice in a term, or count in a quorum for entries that it lost.
 */
export interface DamagedRaftGroup {
  readonly group: RaftGroupId
  /** For operators: file, offset and finding. */
  readonly reason: string
}

/**
 * One write-ahead log for all groups of a node. `write` resolves after the bytes are fsynced; it
 * must not be called again before that (HOST-2). If it rejects, the node stops: a failed fsync is
 * never retried.
 */
export interface LogStore {
  /** All groups found on disk, in ascending order of id. Valid once, right after opening. */
  recovered(): readonly RecoveredRaftGroup[]
  /**
   * Groups quarantined at this or an earlier opening. `recovered` omits them and `write` refuses
   * them until an `erase`. An expected group that is in neither list is damaged too.
   */
  damagedRaftGroups(): readonly DamagedRaftGroup[]
  write(round: readonly RaftGroupWrite[]): Promise<void>
  /**
   * The group's state up to `snapshot.index` is durable elsewhere: its entries up to there may go.
   * Takes effect with the next write; space returns when no group needs a segment any more.
   */
  release(group: RaftGroupId, snapshot: SnapshotMeta): void
  close(): Promise<void>
}

// ------------------------------------------------------------------------------------------- peers

/** A state machine's image of one moment, for as long as it is kept open. */
export interface SnapshotCut {
  readonly meta: SnapshotMeta
  /** Opaque and repeatable; skips the first `from` chunks. */
  chunks(from: number): AsyncIterable<Uint8Array>
  close(): Promise<void>
}

/** Identifies one snapshot transfer. */
export interface SnapshotHead {
  readonly meta: SnapshotMeta
  /** The sending leader's term. */
  readonly term: Term
  /** Unique per sender, term, log position and cut. Chunks of different names never mix. */
  readonly name: string
}

/** A snapshot transfer, or the remainder of one. */
export interface SnapshotStream extends SnapshotHead {
  /** The position of the first of `chunks`. */
  readonly first: number
  /** Ordered and checked; throws when the connection breaks. */
  readonly chunks: AsyncIterable<Uint8Array>
}

export interface SnapshotAnswer {
  /** It is complete and durable beside the live state. */
  readonly staged: boolean
  /** If not staged: the number of chunks that are durable and need not be sent again. */
  readonly chunks: number
}

export interface SnapshotRoute {
  readonly group: RaftGroupId
  readonly from: NodeId
  readonly to: NodeId
}

export interface TransportHandler {
  /** All messages of one frame, in the order in which they were sent. */
  onMessages(from: NodeId, messages: readonly RaftGroupMessage[]): void
  /** Before the messages of the frame that it came in. */
  onBeat(from: NodeId, beat: NodeBeat): void
  /**
   * The connection to a peer was lost, and messages may have been dropped. `isRefused`: its
   * machine refused to connect, so the process has ended. Called for every failed attempt.
   */
  onUnreachable(peer: NodeId, isRefused?: boolean): void
  /** Stages a snapshot beside the live state. Undefined: another one is under way. */
  onSnapshot(route: SnapshotRoute, stream: SnapshotStream): Promise<SnapshotAnswer | undefined>
  /** How many chunks of this snapshot are staged. Undefined: another one is under way. */
  onSnapshotAsked(route: SnapshotRoute, head: SnapshotHead): number | undefined
}

export interface RaftGroupMessage {
  readonly group: RaftGroupId
  readonly message: PeerMessage
}

/** Messages and sleep notices in one beat; with more groups a peer gets several beats. */
export const beatMessagesMax = 4_096

export interface BeatMessage {
  readonly group: RaftGroupId
  readonly message: Heartbeat | HeartbeatReply
}

/** A sleep notice: the group is idle in this term, with its whole log committed up to `index`. */
export interface SleepNotice {
  readonly group: RaftGroupId
  readonly term: Term
  readonly index: LogIndex
}

/** The heartbeats and heartbeat replies of all groups to one peer. */
export interface NodeBeat {
  readonly messages: readonly BeatMessage[]
  /** Groups that the sender leads and that may sleep (quiescence.ts). */
  readonly sleeps: readonly SleepNotice[]
  /** Groups that the receiver leads: notices that the sender accepted since its last beat. */
  readonly asleep: readonly SleepNotice[]
}

/** May lose and reorder messages, and drops them when its queue is full. Raft recovers. */
export interface Transport {
  start(handler: TransportHandler): void
  /** Queues for `to` until `flush()`. */
  send(to: NodeId, group: RaftGroupId, message: PeerMessage): void
  /** Queues for the node `to` until `flush()`. */
  sendBeat(to: NodeId, beat: NodeBeat): void
  /** Sends what is queued, one frame per peer. */
  flush(): void
  /** Streams a snapshot; undefined: the connection broke at an unknown position. */
  sendSnapshot(route: SnapshotRoute, stream: SnapshotStream): Promise<SnapshotAnswer | undefined>
  /** How many chunks of this snapshot the peer has; undefined: it did not answer. */
  askSnapshot(route: SnapshotRoute, head: SnapshotHead): Promise<number | undefined>
  close(): Promise<void>
}

// ----------------------------------------------------------------------------------- state machine

/** The replicated state machine of one group, as the host drives it. */
export interface StateMachine {
  /** Last index whose effects are in memory. */
  readonly appliedIndex: LogIndex
  /**
   * Applies entries in order, pushes one result for each it took and returns how many it took.
   * It takes fewer if it must load records first, and then calls `resume` (see `attach`).
   */
  apply(entries: readonly Entry[], results: unknown[]): number
  /** Given by the host before anything else: call `resume` when a stopped apply can go on. */
  attach(resume: () => void): void
  /**
   * Cuts a consistent image of the state at an index at or after `appliedIndex` of this moment; its
   * `meta` names it. Undefined while the state is being replaced. The caller closes the cut.
   */
  cutSnapshot(): Promise<SnapshotCut | undefined>
  /** Puts a streamed image beside the live state, checked and durable. */
  stageSnapshot(stream: SnapshotStream): Promise<SnapshotAnswer>
  /** How many chunks of the stream of this name are staged and durable. */
  stagedChunks(name: string): number
  /** Swaps the staged image in; crash-safe, afterwards `appliedIndex === meta.index`. */
  installSnapshot(meta: SnapshotMeta): Promise<void>
}
