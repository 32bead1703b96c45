// Runs a Raft group's state machine without Raft, so that a restore can apply archived log entries
// to it.
//   ARCHIVE-9. A restore does not undo changes that the archive shows after the restored point if
//       undoing them would do harm. A revoked API key stays revoked. An AT_MOST_ONCE task that was
//       started, or was moved to a time at which the old cluster still ran, is treated as possibly
//       run. The tokens of a slow rate stay spent.

import { unpack } from 'msgpackr'
import type { RaftGroupId, LogIndex, Term } from '#base/brand'
import { systemClock } from '#base/clock'
import { compareText } from '#base/order'
import { buildRemovals } from '#engine/catalog/resource-table'
import { noMembership } from '#engine/cluster/membership/member-record'
import {
  encodeMetadataCommand,
  type MetadataCommand,
  MetadataMachine,
} from '#engine/cluster/metadata/metadata-machine'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import { commandToFields, encodeBatch } from '#engine/shard/codec/command-codec'
import type { IndexedStateHash } from '#engine/shard/state-hash-ring'
import { flushBytesMax, flushRecordsMax } from '#engine/shard/flush-policy'
import { ShardReplica } from '#engine/shard/replica'
import type { Command, Machine } from '#machine'
import type { Entry, SnapshotMeta } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import type { StateStore } from '#storage'
import { EarlyStarts, type LostTimes } from './early-starts.ts'
import type { LostTasks } from './lost-tasks.ts'
import { SpentTokens } from './spent-tokens.ts'

export interface OfflineRaftGroup {
  /** The state machine, if the Raft group is a shard. */
  readonly machine?: Machine
  appliedIndex(): LogIndex
  apply(entry: Entry): Promise<void>
  /** Returns the time at which the entry was proposed, or 0 if the entry does not record it. */
  timeOf(entry: Entry): number
  stateHashAt(index: number): IndexedStateHash | undefined
  /** Inspects an entry after the restored point for changes that must not be undone. */
  inspectLaterEntry(entry: Entry, lostTasks?: LostTasks): void
  /** Applies what `inspectLaterEntry` has found (ARCHIVE-9). */
  keepIrreversible(lost: LostTimes): Promise<void>
  /** Flushes the state to the store. */
  close(): Promise<void>
}

export function openOfflineRaftGroup(
  store: StateStore,
  id: RaftGroupId,
): Promise<OfflineRaftGroup> {
  return id === metadataGroupId ? openMetadata(store) : openShard(store, id)
}

export function openMetadataMachine(store: StateStore): Promise<MetadataMachine> {
  const nothing = (): void => {}
  return MetadataMachine.open({
    store,
    bootstrap: noMembership,
    // With the clock at 0, no audit record expires during the restore. The running node removes old
    // ones later.
    wallMs: () => 0,
    auditKeptDays: 1,
    onChange: nothing,
    onResources: nothing,
    onFatal: nothing,
  })
}

async function openMetadata(store: StateStore): Promise<OfflineRaftGroup> {
  const machine = await openMetadataMachine(store)
  machine.bind(createStubHandle(() => machine.durable))
  const revoked = new Set<string>()
  const commandOf = ({ kind, payload }: Entry): MetadataCommand | undefined =>
    kind === 'command' ? (unpack(payload) as MetadataCommand) : undefined
  return {
    appliedIndex: () => machine.appliedIndex,
    apply: async (entry) => void machine.apply([entry], []),
    timeOf(entry) {
      const command = commandOf(entry)
      if (command?.type === 'ChangeResources') return command.set.atMs
      if (command?.type !== 'Note') return 0
      return Math.max(0, ...[...command.events, ...command.audits].map(({ atMs }) => atMs))
    },
    stateHashAt: () => undefined,
    inspectLaterEntry(entry) {
      const command = commandOf(entry)
      if (command?.type !== 'ChangeResources') return
      for (const { kind, key, value } of command.set.changes) {
        if (kind === 'apiKey' && value === undefined) revoked.add(key)
      }
    },
    async keepIrreversible({ fromMs: atMs }) {
      for (const key of [...revoked].sort(compareText)) {
        const records = (['apiKey', 'apiKeyUse'] as const).flatMap(
          (kind) => machine.resources.get(kind, key) ?? [],
        )
        const set = { changes: buildRemovals(records), requestHash: 0, atMs }
        const payload = encodeMetadataCommand({ type: 'ChangeResources', set })
        machine.apply([buildNextEntry(machine.durable, payload)], [])
      }
    },
    close: () => machine.flush(),
  }
}

async function openShard(store: StateStore, raftGroup: RaftGroupId): Promise<OfflineRaftGroup> {
  const failure = Promise.withResolvers<never>()
  // Avoid an unhandled rejection. The promise is awaited only while something waits for the store.
  failure.promise.catch(() => {})
  const options = { group: raftGroup, store, clock: systemClock, bootstrap: noMembership }
  const replica = await ShardReplica.open({ ...options, onFatal: failure.reject })
  const { machine, entries: coder } = replica
  const position = (): SnapshotMeta => {
    return { index: replica.appliedIndex, term: replica.appliedTerm, membership: noMembership }
  }
  replica.bind(createStubHandle(position), () => {})
  const apply = async (entry: Entry): Promise<void> => {
    while (replica.apply([entry], []) === 0) {
      await Promise.race([new Promise<void>((resolve) => replica.attach(resolve)), failure.promise])
    }
    const isFull = machine.dirtyCount >= flushRecordsMax || machine.dirtyBytes >= flushBytesMax
    if (isFull) await replica.flush()
  }
  const early = new EarlyStarts(machine)
  const tokens = new SpentTokens()
  return {
    machine,
    appliedIndex: () => replica.appliedIndex,
    apply,
    timeOf: (entry) => coder.decode(entry).atMs,
    stateHashAt: (index) => replica.stateHashes.at(index),
    inspectLaterEntry(entry, lostTasks) {
      const batch = coder.decode(entry)
      for (const command of batch.commands) {
        early.inspect(command)
        tokens.inspect(command)
      }
      lostTasks?.inspect(machine, batch)
    },
    async keepIrreversible(lost) {
      const run = (command: Command): Promise<void> =>
        apply(buildNextEntry(position(), encodeBatch(lost.fromMs, [commandToFields(command)])))
      for (const command of early.commands(lost)) await run(command)
      for (const command of tokens.commands()) await run(command)
    },
    close: () => Promise.race([failure.promise, replica.stop()]),
  }
}

function buildNextEntry(
  at: { readonly index: number; readonly term: Term },
  payload: Uint8Array,
): Entry {
  return { index: (at.index + 1) as LogIndex, term: at.term, kind: 'command', payload }
}

/** Creates a stub Raft handle with the only two methods that a state machine calls. */
function createStubHandle(appliedMeta: () => SnapshotMeta): RaftGroupHandle {
  const handle: Pick<RaftGroupHandle, 'appliedMeta' | 'flushed'> = {
    appliedMeta,
    flushed: () => {},
  }
  return handle as RaftGroupHandle
}
