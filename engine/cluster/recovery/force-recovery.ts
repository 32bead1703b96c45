// Makes a replica go on without the majority that it had, while nothing runs: everything that its
// log holds counts as committed, and it becomes the only member, under another number.
// Owns: that change of the disk.  Does not: choose who goes on (recovery-plan.ts).
//   RECOVERY-3. Indexes and terms go on 2^32 above what is there: the old majority may have
//       acknowledged
//        more, and given out tokens that nobody left knows of. None of them is given twice, and a
//        result under one of them is refused.
//   RECOVERY-4. Each step may be done again after a crash at any point of it; the order stands
//       until all
//        is done, and no replica takes part before.

import { type GroupId, type LogIndex, memberId, type NodeId, type Term } from '#base/brand'
import type { Clock } from '#base/clock'
import { decodeMeta, encodeMeta } from '#engine/shard/codec/record-codec'
import { ShardReplica } from '#engine/shard/replica'
import { emptyShardMeta } from '#machine'
import type { Membership, SnapshotMeta } from '#raft/core'
import type { GroupHandle } from '#raft/host'
import type { LogStore, RecoveredGroup, StateMachine } from '#raft/host/ports'
import { keys, type StateStore } from '#storage'
import { MemberRecords, membershipOf } from '../membership/member-record.ts'
import { beginGroup, DataLossError } from '../membership/restore-group.ts'
import { Directory, movedDirectory } from '../metadata/metadata-machine.ts'
import { metadataGroupId } from '../metadata/topology.ts'
import { noteNews, type RecoveryOrder } from './recovery-order.ts'

/** RECOVERY-3. */
export const recoveryRaise: number = 2 ** 32

export interface RecoveryFiles {
  readonly self: NodeId
  readonly clock: Clock
  readonly store: StateStore
  readonly log: LogStore
}

/** Afterwards the log has to be opened anew. */
export async function carryOut(files: RecoveryFiles, order: RecoveryOrder): Promise<void> {
  const { self, store, log } = files
  const records = new MemberRecords(store)
  const recovered = new Map(log.recovered().map((group) => [group.group, group]))
  for (const { group, number, emptyAfter } of order.keep) {
    const record = records.find(group)
    if (record?.state === 'live' && record.number === number) continue
    const membership = membershipOf([memberId(self, number)])
    if (emptyAfter === undefined) await goOn(files, recovered.get(group), { group, membership })
    else await beginEmpty(files, { group, membership, after: emptyAfter })
    await records.begin(group, number, membership)
  }
  const reason = 'a majority of its group was lost, and it goes on from another replica'
  const left = order.leave.map((group) => {
    return { group, number: records.find(group)?.number ?? 0, reason }
  })
  await records.lose(left)
  const { lost } = order
  const news = order.keep.map(({ group, number }) => {
    return { type: 'RecoverGroup', group, node: self, number, lost } as const
  })
  await noteNews(store, news)
}

interface NewGroup {
  readonly group: GroupId
  readonly membership: Membership
}

async function goOn(
  files: RecoveryFiles,
  recovered: RecoveredGroup | undefined,
  { group, membership }: NewGroup,
): Promise<void> {
  const { store, log } = files
  if (recovered === undefined) {
    throw new DataLossError(
      `group ${group} is to go on from this node, whose log has nothing of it`,
    )
  }
  const machine = await openMachine(files, { group, membership })
  const last = recovered.snapshot.index + recovered.entries.length
  // It was raised already, and the crash came before the log took note of it (RECOVERY-4).
  const isRaised = machine.appliedIndex >= last + recoveryRaise
  if (!isRaised) await applyAll(machine, recovered, membership)
  const raise = isRaised ? 0 : recoveryRaise
  const { term } = recovered.hardState
  const meta: SnapshotMeta = {
    index: (machine.appliedIndex + raise) as LogIndex,
    term: (term + recoveryRaise) as Term,
    membership,
  }
  await machine.close()
  const key = keys.metaKey(group)
  const stored = store.get(key)
  if (stored === undefined) throw new DataLossError(`group ${group} has no state on this node`)
  const batch = store.batch()
  batch.put(
    key,
    group === metadataGroupId ? movedDirectory(stored, meta) : movedShard(stored, meta),
  )
  await store.write(batch)
  const hardState = { term: meta.term, vote: 0, commit: meta.index } as const
  // As a member that never voted, it has none of the votes that the former one gave.
  await log.write([{ group, erase: true, snapshot: meta, entries: [], hardState }])
}

function movedShard(stored: Uint8Array, { index, term, membership }: SnapshotMeta): Uint8Array {
  const before = decodeMeta(stored)
  const shard = { ...before.shard, appliedIndex: index, appliedTerm: term }
  return encodeMeta({ ...before, shard, membership })
}

async function beginEmpty(
  { store, log }: RecoveryFiles,
  { group, membership, after }: NewGroup & { readonly after: number },
): Promise<void> {
  await beginGroup({ group, afresh: true, write: (writes) => log.write(writes), store })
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
  bind(handle: GroupHandle, onApplied: () => void): void
  flush(): Promise<void>
  close(): Promise<void>
}

async function openMachine(
  files: RecoveryFiles,
  { group, membership }: NewGroup,
): Promise<Machine> {
  const { store, clock } = files
  let failure: unknown
  const onFatal = (error: unknown): void => {
    failure = error
  }
  const close = async (): Promise<void> => {
    if (failure !== undefined) throw failure
  }
  if (group === metadataGroupId) {
    const directory = await Directory.open({
      ...{ store, bootstrap: membership, onFatal, wallMs: () => clock.wallMs() },
      // What is too old goes when the node runs.
      auditKeptDays: 3_660,
      onChange: () => {},
      onResources: () => {},
    })
    return Object.assign(directory, { close })
  }
  const replica = await ShardReplica.open({ group, store, clock, bootstrap: membership, onFatal })
  const stop = async (): Promise<void> => {
    await replica.stop()
    await close()
  }
  return Object.assign(replica, { close: stop })
}

/** Applies what the log holds, as if all of it were committed, and writes it down. */
async function applyAll(
  machine: Machine,
  { snapshot, entries }: RecoveredGroup,
  membership: Membership,
): Promise<void> {
  const termAt = (index: number): Term => entries[index - snapshot.index - 1]?.term ?? snapshot.term
  const handle: Pick<GroupHandle, 'appliedMeta' | 'flushed'> = {
    appliedMeta: () => {
      const { appliedIndex: index } = machine
      return { index, term: termAt(index), membership }
    },
    flushed: () => {},
  }
  // A machine asks nothing else of its group.
  machine.bind(handle as GroupHandle, () => {})
  const last = snapshot.index + entries.length
  while (machine.appliedIndex < last) {
    const resumed = new Promise<void>((resolve) => machine.attach(resolve))
    const from = machine.appliedIndex
    const taken = machine.apply(entries.slice(from - snapshot.index), [])
    if (from + taken < last) await resumed
  }
  await machine.flush()
}
