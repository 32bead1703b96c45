// Prepares a Raft replica when its node starts. It checks the replica's log and its stored state
// against each other, to detect that either has lost data.
//   NODE-1. A replica whose log or state lost acknowledged data does not start, because it could
//       vote twice or forget entries that it has acknowledged. It is rebuilt from its peers as a
//       new member.

import type { RaftGroupId, LogIndex, Term } from '#base/brand'
import { readLastInstalledIndex } from '#engine/shard/shard-snapshot'
import type { Membership, RestoredState, SnapshotMeta } from '#raft/core'
import type { DamagedRaftGroup, RaftGroupWrite, RecoveredRaftGroup } from '#raft/host/ports'
import type { StateStore } from '#storage'
import { noMembership } from './member-record.ts'

/** The data directory, or one replica in it, cannot be used as it is. */
export class DataLossError extends Error {
  override readonly name = 'DataLossError'
  readonly code = 'DATA_LOST'
  /** True if restarting with the same files cannot help. */
  readonly isFinal: boolean

  constructor(message: string, { isFinal = false }: { readonly isFinal?: boolean } = {}) {
    super(message)
    this.isFinal = isFinal
  }
}

const remedy =
  'No other node has its data: with one replica of each shard nothing can be rebuilt. Give the ' +
  'node its files back as they were when it stopped (docs/operate/restore.md, ' +
  '"A node with damaged data")'

/** Creates the error for damaged replicas that no peer can rebuild (NODE-1). */
export function createUnrebuildableError(losses: readonly DamagedRaftGroup[]): DataLossError {
  const reasons = losses.map(({ group, reason }) => `group ${group}: ${reason}`)
  return new DataLossError(`${reasons.join('; ')}. ${remedy}`, { isFinal: true })
}

/** Writes to the write-ahead log, serialized with the Raft host's own writes. */
export type WriteLog = (writes: readonly RaftGroupWrite[]) => Promise<void>

/**
 * Initializes a member with an empty log and state. With `afresh`, it first erases old data. It is
 * safe to repeat after a crash at any point.
 */
export async function beginRaftGroup(options: {
  readonly group: RaftGroupId
  readonly afresh: boolean
  readonly write: WriteLog
  readonly store: StateStore
}): Promise<RecoveredRaftGroup> {
  const { group, afresh, write, store } = options
  const zero = 0 as LogIndex
  const hardState = { term: 0 as Term, vote: 0 as const, commit: zero }
  if (afresh) {
    await write([{ group, erase: true, entries: [], hardState }])
    await store.eraseRaftGroup(group)
  } else await write([{ group, entries: [], hardState }])
  const snapshot = { index: zero, term: 0 as Term, membership: noMembership }
  return { group, hardState, snapshot, entries: [] }
}

export interface RestoreOptions {
  readonly group: RaftGroupId
  readonly recovered: RecoveredRaftGroup | undefined
  /** The stored state's applied index, with the term and the membership at that index. */
  readonly durable: SnapshotMeta
  readonly bootstrap: Membership
  readonly write: WriteLog
  readonly store: StateStore
}

/**
 * Returns the state from which Raft resumes. Throws {@link DataLossError} if the log and the stored
 * state do not fit together, which means that one of them has lost data (NODE-1).
 */
export async function restoreRaftGroup(options: RestoreOptions): Promise<RestoredState> {
  const { group, recovered, durable, bootstrap, write, store } = options
  if (recovered === undefined) {
    throw new DataLossError(`the local log of Raft group ${group} is missing`)
  }
  const snapshot =
    recovered.snapshot.index === 0
      ? { ...recovered.snapshot, membership: bootstrap }
      : recovered.snapshot
  const { hardState, entries } = recovered
  const last = snapshot.index + entries.length
  if (durable.index < snapshot.index) {
    throw new DataLossError(
      `the state of group ${group} ends at index ${durable.index}, but the log starts after ` +
        `${snapshot.index}: state was lost`,
    )
  }
  const state = { hardState, applied: durable.index, membership: durable.membership }
  if (durable.index <= last && findTerm(snapshot, entries, durable.index) === durable.term) {
    return { ...state, snapshot, entries }
  }
  if (readLastInstalledIndex(store, group) !== durable.index) {
    throw new DataLossError(
      `the state of group ${group} has entry ${durable.index} of term ${durable.term}, but the ` +
        `log, which ends at ${last}, does not: a part of the log was lost`,
    )
  }
  // The node crashed between installing a snapshot and logging it. Any later entries in the log
  // were never committed.
  await write([{ group, snapshot: durable, entries: [] }])
  return { ...state, snapshot: durable, entries: [] }
}

function findTerm(
  snapshot: SnapshotMeta,
  entries: RecoveredRaftGroup['entries'],
  index: LogIndex,
): Term | undefined {
  if (index === snapshot.index) return snapshot.term
  return entries[index - snapshot.index - 1]?.term
}
