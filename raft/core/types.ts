// The data types of one Raft group, named as in the Raft paper.

import type { LogIndex, NodeId, Term } from '#base/brand'

/** `empty` is the entry that a new leader commits first (paper 8). */
export type EntryKind = 'command' | 'empty' | 'membership'

export interface Entry {
  readonly index: LogIndex
  readonly term: Term
  readonly kind: EntryKind
  /** Opaque to the core for `command`; for `membership` see membership-codec.ts. */
  readonly payload: Uint8Array
}

/** Identifies an entry. Logs that share an index and term are equal up to there (RAFT-6). */
export interface EntryId {
  readonly index: LogIndex
  readonly term: Term
}

/** State that must be on disk before any message that relies on it is sent (RAFT-1). */
export interface HardState {
  readonly term: Term
  /** The candidate voted for in this term, or 0. */
  readonly vote: NodeId | 0
  /** A lower bound of the commit index, current as of the entries written with it (RAFT-8). */
  readonly commit: LogIndex
}

/** Voters and learners. Joint while `votersOutgoing` is not empty (thesis 4.3). */
export interface Membership {
  readonly voters: readonly NodeId[]
  readonly votersOutgoing: readonly NodeId[]
  readonly learners: readonly NodeId[]
  /** Voters of the outgoing set that become learners when the joint state is left. */
  readonly learnersNext: readonly NodeId[]
  /** The leader leaves the joint state by itself as soon as it is applied. */
  readonly autoLeave: boolean
}

/** A snapshot's log position: it replaces every entry up to and including `index`. */
export interface SnapshotMeta {
  readonly index: LogIndex
  readonly term: Term
  readonly membership: Membership
}

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader'

/** The state read from disk. A new replica has zeros, no entries and the initial membership. */
export interface RestoredState {
  readonly hardState: HardState
  /** The snapshot the log starts after; index 0 for a log that starts at entry 1. */
  readonly snapshot: SnapshotMeta
  /** Contiguous from `snapshot.index + 1`, all of them durable. */
  readonly entries: readonly Entry[]
  /** Last index whose effects are in the state machine: `snapshot.index <= applied <= last`. */
  readonly applied: LogIndex
  /** The membership in force at `applied`. */
  readonly membership: Membership
}
