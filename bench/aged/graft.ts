// Gives the stopped nodes of an empty cluster the tasks of an aged store. Tables never change, so
// the nodes get hard links to them, and the store can be used again. Each node keeps its own
// identity and feature level, so this works for any number of nodes and for earlier versions.

import { copyFileSync, linkSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { defined } from '#base/assert'
import type { LogIndex, NodeId, RaftGroupId, Term } from '#base/brand'
import { decodeMeta, encodeMeta, type StoredMeta } from '#engine/shard/codec/record-codec'
import { createMembership } from '#engine/cluster/membership/member-record'
import { keys, openWal } from '#storage'
import {
  type Database,
  decodeStoredValue,
  encodeStoredValue,
} from '../../storage/state/state-batch.ts'
import { type AgedStore, openPlainDatabase } from './build.ts'
import { shardCount } from './shape.ts'

/** The logs begin anew at this position, as after a restore, so a new replica needs a snapshot. */
const index = 1_000_000 as LogIndex
const term = 1_000 as Term

export async function graftStore(store: AgedStore, dataFolders: readonly string[]): Promise<void> {
  // Every replica of a shard must start with the same meta row, so the first one's is kept.
  const metas = new Map<RaftGroupId, StoredMeta>()
  for (const folder of dataFolders) {
    const state = join(folder, 'state')
    const empty = openPlainDatabase(state)
    const ownRows = await empty.iterator().all()
    for (let shard = 1 as RaftGroupId; shard <= shardCount; shard++) {
      if (!metas.has(shard)) metas.set(shard, readMeta(empty, shard))
    }
    await empty.close()
    linkFiles(store.state, state)
    const aged = openPlainDatabase(state)
    await aged.open()
    const batch = aged.batch()
    for (const [key, value] of ownRows) batch.put(key, value)
    for (const [shard, own] of metas) {
      const key = keys.metaKey(shard)
      batch.put(key, encodeStoredValue(key, encodeMeta(mergeMeta(own, readMeta(aged, shard)))))
    }
    await batch.write({ sync: true })
    await aged.close()
    await restartLogs(join(folder, 'wal'), metas)
  }
}

function linkFiles(from: string, to: string): void {
  rmSync(to, { recursive: true })
  mkdirSync(to)
  for (const name of readdirSync(from)) {
    const copy = name.endsWith('.ldb') ? linkSync : copyFileSync
    copy(join(from, name), join(to, name))
  }
}

function readMeta(database: Database, shard: RaftGroupId): StoredMeta {
  const key = keys.metaKey(shard)
  const stored = defined(database.getSync(key), 'every node has flushed every shard')
  return decodeMeta(decodeStoredValue(key, stored))
}

function mergeMeta(own: StoredMeta, { shard: aged, payloadBytes = [] }: StoredMeta): StoredMeta {
  const { nextNumber, taskCount, counts } = aged
  const position = { appliedIndex: index, appliedTerm: term }
  const shard = { ...own.shard, ...position, nextNumber, taskCount, counts, sessions: [] }
  return { ...own, shard, payloadBytes }
}

async function restartLogs(
  directory: string,
  metas: ReadonlyMap<RaftGroupId, StoredMeta>,
): Promise<void> {
  const log = await openWal({ directory })
  for (const [group, { membership }] of metas) {
    const snapshot = { index, term, membership: createMembership(membership.voters as NodeId[]) }
    await log.write([{ group, snapshot, entries: [], hardState: { term, vote: 0, commit: index } }])
  }
  await log.close()
}
