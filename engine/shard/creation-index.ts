// The creation index lists every task of a namespace, so that any filter can be read in order of
// creation. An entry is added and removed with its record, and no state transition touches it. This
// file decides whether a shard has the index, and backfills it for tasks that are older than the
// index. The same backfill builds the end index (end-index.ts), and node/replicas/replica-jobs.ts
// paces it.
//   INDEX-4. From state format 3 on, every stored task has its entry exactly once, unless the meta
//       row's `backfill` has not reached it. Entries and progress are written in one batch.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { namespaceOf } from '#machine'
import { IndexWriter, keys, type StateBatch, type StateStore } from '#storage'
import { decodeMeta, decodeTask, type StateFormat, type StoredMeta } from './codec/record-codec.ts'
import { addEndEntry, endIndexFormat } from './end-index.ts'
import { indexTermOf } from './index-terms.ts'

/** From this state format on, flushes maintain the index. */
export const creationIndexFormat = 3

export const backfillLimits = {
  /**
   * The number of records that one backfill step reads. The shard's next flush waits for the step.
   */
  recordsMax: 1_000,
  /** The number of bytes that one step reads. The last read may exceed it. */
  bytesMax: 2 << 20,
  /** Bytes that are decoded in one turn of the event loop. */
  bytesPerRead: 64 << 10,
} as const

interface ShardStore {
  readonly store: StateStore
  readonly group: RaftGroupId
}

/** Whether the index has every stored task. */
export function hasCreationIndex(shard: ShardStore): boolean {
  const { format, backfill } = readMeta(shard)
  return (format ?? 1) >= creationIndexFormat && (backfill?.belowNumber ?? 0) === 0
}

/** Whether the end index has every stored task that has ended. */
export function hasEndIndex(shard: ShardStore): boolean {
  const { format, backfill } = readMeta(shard)
  return (format ?? 1) >= endIndexFormat && backfill === undefined
}

function readMeta({ store, group }: ShardStore): Partial<StoredMeta> {
  const bytes = store.get(keys.metaKey(group))
  return bytes === undefined ? {} : decodeMeta(bytes)
}

/** Returns whether stored tasks are missing from the indexes of the format `wanted`. */
export function lacksEntries(
  { format, backfill, shard }: StoredMeta,
  wanted: StateFormat,
): boolean {
  return backfill !== undefined || ((format ?? 1) < wanted && shard.taskCount > 0)
}

/**
 * Chooses the state format of the next flush after `stored`. If that flush introduces an index,
 * the result also says which existing tasks have to be backfilled.
 */
export function chooseNextFormat(
  stored: StoredMeta,
  allowed: StateFormat,
): Pick<StoredMeta, 'format' | 'backfill'> {
  const { backfill, shard } = stored
  const before = stored.format ?? 1
  // A backfill has only one cursor, so the next format waits until it is finished.
  const format = allowed > before && backfill === undefined ? allowed : before
  if (format === 1) return {}
  const begins = format > before && format >= creationIndexFormat
  if (begins && shard.taskCount > 0) {
    const belowNumber = before < creationIndexFormat ? shard.nextNumber : 0
    return { format, backfill: { belowNumber, afterKey: '' } }
  }
  return backfill === undefined ? { format } : { format, backfill }
}

/**
 * Adds index entries for the next batch of tasks that are older than the index, and returns the
 * meta row that records the progress. No flush may change the store until the batch is written,
 * because it could remove a task and leave its new entry behind.
 */
export async function backfillInto(
  batch: StateBatch,
  { store, group }: ShardStore,
  { backfill, ...stored }: StoredMeta,
): Promise<StoredMeta> {
  if (backfill === undefined) return stored
  const index = new IndexWriter({
    store,
    makesPages: true,
    keyOf: (term, number) => keys.indexEntryKey(group, term, number),
  })
  const { recordsMax: limitRows, bytesMax, bytesPerRead } = backfillLimits
  const range = keys.taskRange(group, { after: backfill.afterKey })
  let [afterKey, readBytes] = [backfill.afterKey, 0]
  for await (const rows of store.scan({ ...range, limitRows, bytesPerRead, priority: 'soon' })) {
    for (const { value } of rows) {
      const task = decodeTask(value)
      const { key, number } = task
      afterKey = key
      readBytes += value.length
      if ((stored.format ?? 1) >= endIndexFormat) addEndEntry(index, namespaceOf(key), task)
      // A younger task got its entry from the flush that stored it.
      if (number >= backfill.belowNumber) continue
      index.add(indexTermOf.created(namespaceOf(key)), number, key)
    }
    if (readBytes >= bytesMax) break
  }
  if (store.isCold) await index.loadPages(store, index.blocksLeft)
  index.writeTo(batch, index.blocksLeft)
  assert(index.blocksLeft === 0, 'the pages of one step fit a batch')
  return readBytes === 0 ? stored : { ...stored, backfill: { ...backfill, afterKey } }
}
