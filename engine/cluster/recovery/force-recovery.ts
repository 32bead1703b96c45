// Performs a forced recovery of Raft groups that have lost their majority. It runs at startup,
// before any replica, and follows the instructions that were stored earlier (`RecoveryOrder`). The
// surviving replica's whole log counts as committed, and it becomes the only member, under a new
// member number.
//   RECOVERY-3. Log indexes and terms jump by 2^32. Fencing tokens are log indexes, and the lost
//       majority may have issued some that no survivor knows. After the jump no token is issued
//       twice, and results under those tokens are refused.
//   RECOVERY-4. Every step can be repeated after a crash. The instructions stay on disk, and no
//       replica starts, until all steps are done.

import { type RaftGroupId, type LogIndex, memberId, type NodeId, type Term } from '#base/brand'
import type { Clock } from '#base/clock'
import { decodeMeta, encodeMeta } from '#engine/shard/codec/record-codec'
import { ShardReplica } from '#engine/shard/replica'
import { emptyShardMeta } from '#machine'
import type { Membership, SnapshotMeta } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import type { LogStore, RecoveredRaftGroup, StateMachine } from '#raft/host/ports'
import { keys, type StateStore } from '#storage'
import { MemberRecords, createMembership } from '../membership/member-record.ts'
import { readNumber } from '../membership/node-identity.ts'
import { beginRaftGroup, DataLossError } from '../membership/restore-raft-group.ts'
import { MetadataMachine, setMetadataPosition } from '../metadata/metadata-machine.ts'
import type { AbandonedNode } from '../metadata/recovery.ts'
import { metadataGroupId } from '../metadata/topology.ts'
import { type RecoveryOrder, storeReports } from './recovery-order.ts'

/** How far log indexes and terms jump (RECOVERY-3). */
export const recoveryRaise: number = 2 ** 32

export interface RecoveryFiles {
  readonly self: NodeId
  readonly clock: Clock
  readonly store: StateStore
  readonly log: LogStore
}

/** Carries out the recovery on this node's files. The caller must reopen the log afterwards. */
export async function forceRecovery(files: RecoveryFiles, order: RecoveryOrder): Promise<void> {
  const { self, store, log } = files
  const records = new MemberRecords(store)
  const recovered = new Map(log.recovered().map((raftGroup) => [raftGroup.group, raftGroup]))
  for (const { group, number, emptyAfter } of order.keep) {
    const record = records.find(group)
    if (record?.state === 'live' && record.number === number) continue
    const membership = createMembership([memberId(self, number)])
    if (emptyAfter === undefined)
      await continueFromLocalReplica(files, recovered.get(group), { group, membership })
    else await beginEmpty(files, { group, membership, after: emptyAfter })
    await records.begin(group, number, membership)
  }
  const reason = 'a majority of its group was lost, and it goes on from another replica'
  const left = order.leave.map((raftGroup) => {
    return { group: raftGroup, number: records.find(raftGroup)?.number ?? 0, reason }
  })
  await records.markLost(left)
  const lost = order.lost.map((given) => withIncarnation(store, given))
  const reports = order.keep.map(({ group, number }) => {
    return { type: 'RecoverGroup', group, node: self, number, lost } as const
  })
  await storeReports(store, reports)
}

/**
 * Fills in a lost node's incarnation (the id of its data directory) from this node's own records.
 * The topology lacks it if the node was lost before it first reported it. Its old directory could
 * then not be refused, and the old majority could return as a second cluster (NODE-5).
 */
function withIncarnation(store: StateStore, { node, incarnation }: AbandonedNode): AbandonedNode {
  return { node, incarnation: incarnation || (readNumber(store, `peer/${node}`) ?? 0) }
}

interface NewRaftGroup {
  readonly group: RaftGroupId
  readonly membership: Membership
}

async function continueFromLocalReplica(
  files: RecoveryFiles,
  recovered: RecoveredRaftGroup | undefined,
  { group, membership }: NewRaftGroup,
): Promise<void> {
  const { store, log } = files
  if (recovered === undefined) {
    throw new DataLossError(
      `Raft group ${group} cannot be recovered from this node, which has no log for it`,
    )
  }
  const { machine, close } = await openMachine(files, { group, membership })
  const last = recovered.snapshot.index + recovered.entries.length
  // After a crash, the state's index may already have jumped while the log's has not (RECOVERY-4).
  const isRaised = machine.appliedIndex >= last + recoveryRaise
  if (!isRaised) await applyAll(machine, recovered, membership)
  const raise = isRaised ? 0 : recoveryRaise
  const { term } = recovered.hardState
  const meta: SnapshotMeta = {
    index: (machine.appliedIndex + raise) as LogIndex,
    term: (term + recoveryRaise) as Term,
    membership,
  }
  await close()
  const key = keys.metaKey(group)
  const stored = store.get(key)
  if (stored === undefined) throw new DataLossError(`group ${group} has no state on this node`)
  const batch = store.batch()
  batch.put(
    key,
    group === metadataGroupId ? setMetadataPosition(stored, meta) : setShardPosition(stored, meta),
  )
  await store.write(batch)
  const hardState = { term: meta.term, vote: 0, commit: meta.index } as const
  // The new member has never voted, so the former member's vote is erased.
  await log.write([{ group, erase: true, snapshot: meta, entries: [], hardState }])
}

function setShardPosition(
  stored: Uint8Array,
  { index, term, membership }: SnapshotMeta,
): Uint8Array {
  const before = decodeMeta(stored)
  const shard = { ...before.shard, appliedIndex: index, appliedTerm: term }
  return encodeMeta({ ...before, shard, membership })
}

async function beginEmpty(
  { store, log }: RecoveryFiles,
  { group, membership, after }: NewRaftGroup & { readonly after: number },
): Promise<void> {
  await beginRaftGroup({ group, afresh: true, write: (writes) => log.write(writes), store })
  const index = (after + recoveryRaise) as LogIndex
  const term = recoveryRaise as Term
  const shard = { ...emptyShardMeta, appliedIndex: index, appliedTerm: term }
  const batch = store.batch()
  batch.put(keys.metaKey(group), encodeMeta({ shard, membership }))
  await store.write(batch)
  const hardState = { term, vote: 0, commit: index } as const
  const snapshot = { index, term, membership }
  await log.write([{ group, snapshot, entries: [], hardState }])
}

// -------------------------------------------------------------------------------- the machines

interface Machine extends Pick<StateMachine, 'apply' | 'attach'> {
  readonly appliedIndex: LogIndex
  bind(handle: RaftGroupHandle, onApplied: () => void): void
  flush(): Promise<void>
}

async function openMachine(
  files: RecoveryFiles,
  { group, membership }: NewRaftGroup,
): Promise<{ machine: Machine; close: () => Promise<void> }> {
  const { store, clock } = files
  let failure: unknown
  const onFatal = (error: unknown): void => {
    failure = error
  }
  const close = async (): Promise<void> => {
    if (failure !== undefined) throw failure
  }
  if (group === metadataGroupId) {
    const machine = await MetadataMachine.open({
      store,
      bootstrap: membership,
      onFatal,
      wallMs: () => clock.wallMs(),
      // Keep the audit rows for now. The running node applies the configured retention later.
      auditKeptDays: 3_660,
      onChange: () => {},
      onResources: () => {},
    })
    return { machine, close }
  }
  const replica = await ShardReplica.open({ group, store, clock, bootstrap: membership, onFatal })
  return { machine: replica, close: () => replica.stop().then(close) }
}

/** Applies the whole log as if it were committed, and flushes. */
async function applyAll(
  machine: Machine,
  { snapshot, entries }: RecoveredRaftGroup,
  membership: Membership,
): Promise<void> {
  const termAt = (index: number): Term => entries[index - snapshot.index - 1]?.term ?? snapshot.term
  const handle: Pick<RaftGroupHandle, 'appliedMeta' | 'flushed'> = {
    appliedMeta: () => {
      const { appliedIndex: index } = machine
      return { index, term: termAt(index), membership }
    },
    flushed: () => {},
  }
  // A state machine uses no other method of its handle.
  machine.bind(handle as RaftGroupHandle, () => {})
  const last = snapshot.index + entries.length
  while (machine.appliedIndex < last) {
    const resumed = new Promise<void>((resolve) => machine.attach(resolve))
    const from = machine.appliedIndex
    const taken = machine.apply(entries.slice(from - snapshot.index), [])
    if (from + taken < last) await resumed
  }
  await machine.flush()
}
