// A test fixture: a shard with a single replica, using the real state machine and a real LevelDB.
// It has no scheduler, so its tasks never run.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { LogIndex } from '#base/brand'
import type { RetentionCounts } from '#engine/catalog/retention-counts'
import { LocalShard } from '#engine/leader/local-shard'
import { Proposer } from '#engine/leader/proposer'
import { defaultRetryPolicy } from '#engine/shard/codec/definition-codec'
import { latestStateFormat } from '#engine/shard/codec/record-codec'
import { ShardReplica } from '#engine/shard/replica'
import type { TaskDefinition } from '#machine'
import type { RestoredState } from '#raft/core'
import { openStateStore, type StateStore } from '#storage'
import {
  soloRaftGroup,
  type SoloRaftGroup,
  soloMembership,
  FrozenClock,
  startSoloRaftGroup,
  until,
} from './solo-raft-group.ts'

/** Creates an empty directory that is deleted when the test ends. */
export function temporaryDirectory(t: TestContext): string {
  const path = mkdtempSync(join(tmpdir(), 'schedd-engine-'))
  t.after(() => rmSync(path, { recursive: true, force: true }))
  return path
}

/** Opens a store in a temporary directory, and closes it when the test ends. */
export async function temporaryStore(t: TestContext): Promise<StateStore> {
  const path = temporaryDirectory(t)
  const store = await openStateStore(path)
  t.after(() => store.close())
  return store
}

export interface SoloShard extends SoloRaftGroup {
  /** The limits on how many finished tasks queues and schedules retain, if there are any. */
  readonly bounds: RetentionCounts | undefined
  readonly store: StateStore
  readonly replica: ShardReplica
  readonly proposer: Proposer
  readonly local: LocalShard
}

/** Starts the shard, and waits until it is the leader unless `leads` is false. */
export async function startSoloShard(
  t: TestContext,
  {
    leads = true,
    bounds,
    clock = new FrozenClock(),
  }: {
    readonly leads?: boolean
    readonly bounds?: RetentionCounts
    readonly clock?: FrozenClock
  } = {},
): Promise<SoloShard> {
  const store = await temporaryStore(t)
  return await openShard(t, { store, clock, leads, bounds })
}

/**
 * Stops the shard and starts it again from its log and its stored state. Without `flush`, unflushed
 * state is lost as in a crash, and is rebuilt from the log.
 */
export async function restartSoloShard(
  t: TestContext,
  shard: SoloShard,
  { flush }: { readonly flush: boolean },
): Promise<SoloShard> {
  const { store, clock, log, replica, bounds } = shard
  if (flush) await replica.flush()
  await shard.stop()
  // A dead process writes nothing, so no flush of the old replica may end after the new one opens.
  await replica.flusher.excludeFlushes(async () => {})
  const applied = replica.durable.shard.appliedIndex as LogIndex
  return await openShard(t, { store, clock, bounds, restored: log.contents(applied) })
}

async function openShard(
  t: TestContext,
  options: {
    readonly store: StateStore
    readonly clock: FrozenClock
    readonly bounds: RetentionCounts | undefined
    readonly restored?: RestoredState
    readonly leads?: boolean
  },
): Promise<SoloShard> {
  const { store, clock, bounds, leads = true } = options
  const failures: unknown[] = []
  const replica = await ShardReplica.open({
    group: soloRaftGroup,
    store,
    clock,
    bootstrap: soloMembership,
    onFatal: (error) => failures.push(error),
    stateFormat: () => latestStateFormat,
  })
  const raftGroup = startSoloRaftGroup(replica, options)
  replica.bind(raftGroup.handle, () => {})
  const proposer = new Proposer(raftGroup.handle, clock, undefined, replica.entries.encode)
  const { handle } = raftGroup
  const parts = { handle, replica, proposer, store, clock }
  const local = new LocalShard(bounds === undefined ? parts : { ...parts, bounds })
  const last = options.restored?.entries.length ?? 0
  if (leads) {
    raftGroup.handle.campaign()
    await until(() => raftGroup.handle.isLeader && replica.appliedIndex > last)
  }
  t.after(() => raftGroup.stop())
  return { ...raftGroup, fatal: failures, bounds, store, replica, proposer, local }
}

export const anyDefinition: TaskDefinition = {
  fireAtMs: 1_800_000_000_000,
  queue: 'default',
  priority: 0,
  retry: defaultRetryPolicy,
  attemptTimeoutMs: 30_000,
  startDeadlineMs: 0,
  guarantee: 'AT_LEAST_ONCE',
  retentionMs: 3_600_000,
  spec: Buffer.from('opaque'),
}
