// Builds an aged store once, and finds it again later. It is a LevelDB database with the rows of
// sixteen shards. The product's own encoder writes them, but no node or Raft log is involved.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Level } from 'level'
import type { RaftGroupId } from '#base/brand'
import { freePorts } from '#engine/kernel/free-ports'
import { type NamespaceBytes, updatePayloadBytes } from '#engine/shard/payload-bytes'
import { encodeChanges } from '#engine/shard/state-rows'
import { type RecordChange, TaskCounts } from '#machine'
import { MemoryStateStore } from '#storage'
import type { Database } from '../../storage/state/state-batch.ts'
import { hostCount } from '../scenarios/midnight.ts'
import { ShardRecords } from './records.ts'
import { type Samples, takeSamples } from './samples.ts'
import { shardCount, type StoreShape } from './shape.ts'
import { SortedRows } from './sorted-rows.ts'

export interface AgedStore {
  /** The folder of the database. */
  readonly state: string
  /** The loopback ports that its webhooks call. */
  readonly ports: readonly number[]
}

/** This is a multiple of an index page's 32 numbers, so no page has to be read back. */
const numbersPerFlush = 1_024

let samples: Promise<Samples> | undefined

export async function findOrBuildStore(directory: string, shape: StoreShape): Promise<AgedStore> {
  const kind = shape.isCampaign ? 'aged-campaign' : 'aged'
  const folder = join(
    directory,
    `schedd-${kind}-${shape.history}-${shape.midnight}-${shape.backlog}`,
  )
  const state = join(folder, 'state')
  // This file is written last, so it also shows that the build is complete.
  const portsFile = join(folder, 'ports.json')
  if (existsSync(portsFile))
    return { state, ports: JSON.parse(readFileSync(portsFile, 'utf8')) as number[] }
  console.log(`  building ${folder}, which later runs reuse; delete it when you are done`)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  const originals = await (samples ??= takeSamples(directory))
  const ports = await freePorts(hostCount)
  const urls = ports.map((port) => `http://127.0.0.1:${port}/hook`)
  const database = openPlainDatabase(state)
  await database.open()
  for (let shard = 1; shard <= shardCount; shard += 1) {
    const rows = await encodeShard(shard as RaftGroupId, shape, originals, urls)
    await rows.writeTo(database)
  }
  await database.close()
  // Opening it again turns LevelDB's log into a table.
  await database.open()
  await database.close()
  writeFileSync(portsFile, JSON.stringify(ports))
  return { state, ports }
}

/** The tables get about the same size and blocks as those of a node. */
export function openPlainDatabase(folder: string): Database {
  const sizes = { writeBufferSize: 28 << 20, maxFileSize: 16 << 20, blockSize: 8 << 10 }
  return new Level(folder, { keyEncoding: 'view', valueEncoding: 'view', ...sizes })
}

async function encodeShard(
  group: RaftGroupId,
  shape: StoreShape,
  originals: Samples,
  urls: readonly string[],
): Promise<SortedRows> {
  const records = new ShardRecords(group, originals, urls)
  const rows = new SortedRows()
  const options = {
    group,
    store: new MemoryStateStore(),
    nextSlice: async () => {},
  }
  const counts = new TaskCounts([])
  let taskCount = 0
  let payloadBytes: NamespaceBytes = []
  let changes: RecordChange[] = []
  const flush = async (): Promise<void> => {
    payloadBytes = updatePayloadBytes(payloadBytes, changes)
    const { nextNumber } = records
    const meta = { ...originals.meta.shard, nextNumber, taskCount, counts: counts.snapshot() }
    const stored = { ...originals.meta, shard: meta, payloadBytes }
    await encodeChanges(rows, { meta, changes }, { ...options, stored })
    changes = []
  }
  for (const change of records.generate(shape)) {
    changes.push(change)
    if (change.type === 'task' && change.record !== undefined) {
      counts.add(change.record, change.record.definition.queue, change.record.state)
      taskCount += 1
    }
    if (records.nextNumber % numbersPerFlush === 0) await flush()
  }
  await flush()
  return rows
}
