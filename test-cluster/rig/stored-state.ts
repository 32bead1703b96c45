// Reads the shards that a node has on disk, using the engine's codecs. The node must be stopped.

import type { RaftGroupId } from '#base/brand'
import { decodeMeta, decodeTask } from '#engine/shard/codec/record-codec'
import { readLastInstalledIndex } from '#engine/shard/shard-snapshot'
import type { TaskRecord } from '#machine'
import { keys, openStateStore, type StateStore } from '#storage'

export interface StoredShard {
  readonly appliedIndex: number
  /** The log index of the last snapshot received from a peer, or 0 if there was none. */
  readonly installedIndex: number
  /** Each task's record as JSON, by key. */
  readonly tasks: ReadonlyMap<string, string>
  readonly records: ReadonlyMap<string, TaskRecord>
}

/** The shards of a node, from its `state` folder. */
export async function readStoredShards(
  stateFolder: string,
  shardCount: number,
): Promise<Map<number, StoredShard>> {
  const store = await openStateStore(stateFolder)
  const shards = new Map<number, StoredShard>()
  try {
    for (let shard = 1; shard <= shardCount; shard += 1) {
      const group = shard as RaftGroupId
      const meta = store.get(keys.metaKey(group))
      if (meta === undefined) continue
      const { appliedIndex } = decodeMeta(meta).shard
      const records = await readTasks(store, group)
      const tasks = new Map([...records].map(([key, task]) => [key, JSON.stringify(task)]))
      const installedIndex = readLastInstalledIndex(store, group)
      shards.set(shard, { appliedIndex, installedIndex, tasks, records })
    }
  } finally {
    await store.close()
  }
  return shards
}

async function readTasks(store: StateStore, group: RaftGroupId): Promise<Map<string, TaskRecord>> {
  const records = new Map<string, TaskRecord>()
  for await (const page of store.scan(keys.taskRange(group, { prefix: '' }))) {
    for (const task of page.map((row) => decodeTask(row.value))) records.set(task.key, task)
  }
  return records
}
