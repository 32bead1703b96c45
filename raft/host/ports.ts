// The interfaces that the Raft host depends on: the disk (LogStore), the peers (Transport) and the
// StateMachine. A round is one iteration of the host, with one write for all Raft groups. To stage
// a snapshot is to store it beside the live state, before it is installed.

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

/** One Raft group's writes in one round. The fields take effect in this order. */
export interface RaftGroupWrite {
  /** Makes the log write and sync even if there is nothing to store, to time the disk. */
  readonly isProbe?: boolean
  readonly group: RaftGroupId
  /**
   * First erases the Raft group, including its term, vote and damage record. This is safe only for
   * a replica that restarts under a member id that has never voted.
   */
  readonly erase?: true | undefined
  /** The log now starts after this snapshot. All its existing entries are dropped first. */
  readonly snapshot?: SnapshotMeta | undefined
  /** Contiguous entries, which replace everything from `entries[0].index` on. */
  readonly entries: readonly Entry[]
  readonly hardState?: HardState | undefined
}

/** One Raft group's log after a restart. */
export interface RecoveredRaftGroup {
  readonly group: RaftGroupId
  readonly hardState: HardState
  readonly snapshot: SnapshotMeta
  readonly entries: readonly Entry[]
}

/**
 * A Raft group that may have lost acknowledged data on this disk. It must not restart under the
 * same member id: it could vote twice in a term, or count in a quorum for entries that it lost.
 */
export interface DamagedRaftGroup {
  readonly group: RaftGroupId
  /** A description for operators: the file, the offset and what is wrong. */
  readonly reason: string
}

/**
 * One write-ahead log for all Raft groups of a node. `write` resolves after the bytes are fsynced,
 * and must not be called again before that (HOST-2). If it rejects, the node stops: a failed fsync
 * is never retried.
 */
export interface LogStore {
  /** Returns the Raft groups on disk, in order of id. Call it once, right after opening. */
  recovered(): readonly RecoveredRaftGroup[]
  /**
   * Returns the Raft groups that were found damaged at this or an earlier opening. `recovered`
   * omits them, and `write` refuses them until an `erase`. An expected Raft group that is in
   * neither list is damaged too.
   */
  damagedRaftGroups(): readonly DamagedRaftGroup[]
  write(round: readonly RaftGroupWrite[]): Promise<void>
  /**
   * Allows the entries up to `snapshot.index` to be deleted, because the state up to there is
   * durable. It takes effect with the next write. A segment file is freed when no Raft group needs
   * it any more.
   */
  release(group: RaftGroupId, snapshot: SnapshotMeta): void
  /**
   * Makes the next write begin a new segment file, so that the current one can be freed before it
   * is full. A log without files omits this.
   */
  sealSegment?(): void
  close(): Promise<void>
}

// ------------------------------------------------------------------------------------------- peers

/** A point-in-time image of a state machine. It stays readable until it is closed. */
export interface SnapshotCut {
  readonly meta: SnapshotMeta
  /**
   * Yields the image as opaque chunks, skipping the first `from`. Each call gives the same ones.
   */
  chunks(from: number): AsyncIterable<Uint8Array>
  /** The estimated share of the image that has been read, up to 1. It is 0 while unknown. */
  readonly readShare?: number
  close(): Promise<void>
}

/** Identifies one snapshot transfer. */
export interface SnapshotHead {
  readonly meta: SnapshotMeta
  /** The sending leader's term. */
  readonly term: Term
  /**
   * A name that is unique to the sender, term, log position and image. Chunks of transfers with
   * different names are never mixed.
   */
  readonly name: string
}

/** A snapshot transfer, or the remainder of one. */
export interface SnapshotStream extends SnapshotHead {
  /** The position of the first of `chunks`. */
  readonly first: number
  /** The chunks in order. Iteration throws when the connection breaks. */
  readonly chunks: AsyncIterable<Uint8Array>
}

export interface SnapshotAnswer {
  /** True if the snapshot is complete and durable beside the live state. */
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
  /** Receives all messages of one network frame, in the order in which they were sent. */
  onMessages(from: NodeId, messages: readonly RaftGroupMessage[]): void
  /** Receives a peer's batched heartbeats, before the other messages of the same frame. */
  onBeat(from: NodeId, beat: NodeBeat): void
  /**
   * Called when the connection to a peer is lost, and for every failed attempt to connect. Messages
   * may have been dropped. `isRefused` means that the peer's machine refused the connection, so its
   * process has ended.
   */
  onUnreachable(peer: NodeId, isRefused?: boolean): void
  /** Stages an incoming snapshot. Returns undefined if another transfer is in progress. */
  onSnapshot(route: SnapshotRoute, stream: SnapshotStream): Promise<SnapshotAnswer | undefined>
  /** Returns how many chunks of this snapshot are staged, or undefined during another transfer. */
  onSnapshotAsked(route: SnapshotRoute, head: SnapshotHead): number | undefined
}

export interface RaftGroupMessage {
  readonly group: RaftGroupId
  readonly message: PeerMessage
}

/** The limit on messages and sleep notices in one `NodeBeat`. Any more go into further beats. */
export const beatMessagesMax = 4_096

export interface BeatMessage {
  readonly group: RaftGroupId
  readonly message: Heartbeat | HeartbeatReply
}

/** Says that a Raft group is idle in this term, with its whole log committed up to `index`. */
export interface SleepNotice {
  readonly group: RaftGroupId
  readonly term: Term
  readonly index: LogIndex
}

/** The heartbeats and heartbeat replies of all Raft groups to one peer. */
export interface NodeBeat {
  readonly messages: readonly BeatMessage[]
  /** Notices for the Raft groups that the sender leads and that may sleep (quiescence.ts). */
  readonly sleeps: readonly SleepNotice[]
  /** Acknowledgements of the receiver's notices that the sender accepted since its last beat. */
  readonly asleep: readonly SleepNotice[]
}

/**
 * The network between nodes. It may lose and reorder messages, and drops them when its queue is
 * full. Raft recovers from all of these.
 */
export interface Transport {
  start(handler: TransportHandler): void
  /** Queues a message for `to` until `flush()`. */
  send(to: NodeId, group: RaftGroupId, message: PeerMessage): void
  /** Queues a beat for the node `to` until `flush()`. */
  sendBeat(to: NodeId, beat: NodeBeat): void
  /** Sends what is queued, one frame per peer. */
  flush(): void
  /** Streams a snapshot. Returns undefined if the connection broke at an unknown position. */
  sendSnapshot(route: SnapshotRoute, stream: SnapshotStream): Promise<SnapshotAnswer | undefined>
  /** Asks how many chunks of this snapshot the peer has. Returns undefined without an answer. */
  askSnapshot(route: SnapshotRoute, head: SnapshotHead): Promise<number | undefined>
  close(): Promise<void>
}

// ----------------------------------------------------------------------------------- state machine

/** The replicated state machine of one Raft group, as the host drives it. */
export interface StateMachine {
  /** Last index whose effects are in memory. */
  readonly appliedIndex: LogIndex
  /**
   * Applies entries in order, pushes one result for each it took and returns how many it took.
   * It takes fewer if it must load or flush records first, and then calls `resume` (see `attach`).
   */
  apply(entries: readonly Entry[], results: unknown[]): number
  /** The host calls this first. The machine calls `resume` when a partial `apply` can continue. */
  attach(resume: () => void): void
  /**
   * Takes a consistent image of the state at or after the current `appliedIndex`. Its `meta` has
   * the exact index. Returns undefined while the state is being replaced. The caller closes the
   * image.
   */
  cutSnapshot(): Promise<SnapshotCut | undefined>
  /** Puts a streamed image beside the live state, checked and durable. */
  stageSnapshot(stream: SnapshotStream): Promise<SnapshotAnswer>
  /** How many chunks of the stream of this name are staged and durable. */
  stagedChunks(name: string): number
  /** Replaces the state by the staged image, crash-safely. Then `appliedIndex === meta.index`. */
  installSnapshot(meta: SnapshotMeta): Promise<void>
}
