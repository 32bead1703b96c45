// The interface of one replica. index.ts explains how to drive it.

import type { LogIndex, NodeId, Term } from '#base/brand'
import type { MembershipChange, Message } from './messages.ts'
import type { RaftOutput } from './output.ts'
import type { Entry, EntryId, Membership, Role } from './types.ts'

export type ProposeResult =
  | { readonly ok: true; readonly index: LogIndex; readonly term: Term }
  | { readonly ok: false; readonly reason: ProposeRefusal; readonly leader: NodeId | 0 }

/** Why a proposal was not appended. Only one membership change may be pending at a time. */
export type ProposeRefusal =
  'notLeader' | 'transferring' | 'uncommittedLimit' | 'membershipPending' | 'membershipInvalid'

export type ReadIndexResult =
  | { readonly ok: true; readonly requestId: number }
  | {
      readonly ok: false
      readonly reason: 'noLeader' | 'tooManyReads'
      readonly leader: NodeId | 0
    }

export interface PeerStatus {
  readonly node: NodeId
  readonly match: LogIndex
  readonly next: LogIndex
  readonly state: 'probe' | 'replicate' | 'snapshot'
  /**
   * True if the peer replied within the last election timeout, and false if it has not replied for
   * two. In between it can be either.
   */
  readonly recentActive: boolean
  /** True if the peer lacks entries, and has stored none for three to four election timeouts. */
  readonly isStalled: boolean
  readonly learner: boolean
}

export interface RaftStatus {
  readonly self: NodeId
  readonly role: Role
  readonly term: Term
  readonly leader: NodeId | 0
  readonly firstIndex: LogIndex
  readonly lastIndex: LogIndex
  /** The term of the entry at `lastIndex`. */
  readonly lastTerm: Term
  readonly commit: LogIndex
  readonly applied: LogIndex
  readonly membership: Membership
  /** Empty unless this replica is the leader. */
  readonly peers: readonly PeerStatus[]
}

export interface RaftNode {
  /** Processes one message. Stale, malformed and misaddressed ones are ignored. */
  step(message: Message): void
  /** Appends a command if this replica leads. A refusal means that nothing entered the log. */
  propose(payload: Uint8Array): ProposeResult
  proposeMembership(change: MembershipChange): ProposeResult
  /**
   * Asks for a linearizable read. The answer comes as a `ReadState` (or in `readsDropped`) with the
   * returned id. Ids are made here and never used twice: reuse is what let etcd read stale
   * (#20418). A leader that has not yet committed an entry of its term keeps the read until it has.
   */
  readIndex(): ReadIndexResult
  hasOutput(): boolean
  /** True if no work is pending, so ticks may stop while all members stay up (quiescence.ts). */
  isQuiet(): boolean
  /** Takes the pending work. The caller may keep stepping while it carries that out. */
  takeOutput(): RaftOutput
  /** Reports that the output that carried `mark`, and all outputs before it, are on disk. */
  persisted(mark: EntryId): void
  /** Reports that entries up to `index` are applied. A membership entry among them takes effect. */
  appliedTo(index: LogIndex): void
  /** Drops entries up to `index <= applied`; a follower that needs them gets a snapshot. */
  compact(index: LogIndex): void
  readonly role: Role
  readonly term: Term
  readonly leader: NodeId | 0
  readonly committed: LogIndex
  readonly applied: LogIndex
  readonly firstIndex: LogIndex
  readonly lastIndex: LogIndex
  readonly membership: Membership
  termAt(index: LogIndex): Term | undefined
  /**
   * Returns the applied entries after `index` that the log still has: as many as fit into
   * `bytesMax`, but at least one.
   */
  appliedAfter(index: number, bytesMax: number): readonly Entry[]
  /** The membership after `index`; undefined if that is not applied yet, or compacted. */
  membershipAt(index: LogIndex): Membership | undefined
  status(): RaftStatus
}
