// The creation index: one index term per namespace that has every task, so that any filter can be
// read in order of creation. An entry comes and goes with its record; no transition touches it.
// Owns: when a state has this index, and its backfill.  Does not: pace it (node/replica-jobs.ts).
//   INDEX-4. In state format 3 every stored task has its entry exactly once, except for those that
//       the meta row's `backfill` has not reached. Entries and progress are written in one batch.

import { assert } from '#base/assert'
import type { GroupId } from '#base/brand'
import { namespaceOf } from '#machine'
import { IndexWriter, keys, type StateBatch, type StateStore } from '#storage'
import { decodeMeta, decodeTask, type StateFormat, type StoredMeta } from './codec/record-codec.ts'
import { indexTermOf } from './index-terms.ts'

/** From this state format on, flushes maintain the index. */
export const creationIndexFormat = 3

export const backfillLimits = {
  /** Records that one step reads. A flush of the shard waits for the step. */
  recordsMax: 1_000,
  /** Their bytes; a last read may go beyond. */
  bytesMax: 2 << 20,
  /** Bytes that are decoded in one turn of the event loop. */
  bytesPerRead: 64 << 10,
} as const

interface ShardStore {
  readonly store: StateStore
  readonly group: GroupId
}

/** Whether the index has every stored task. */
export function hasCreationIndex({ store, group }: ShardStore): boolean {
  const bytes = store.get(keys.metaKey(group))
  if (bytes === undefined) return false
  const { format, backfill } = decodeMeta(bytes)
  return (format ?? 1) >= creationIndexFormat && backfill === undefined
}

/** Whether there is work for the backfill, once the format is allowed. */
export function lacksEntries({ format, backfill, shard }: StoredMeta): boolean {
  return (format ?? 1) < creationIndexFormat ? shard.taskCount > 0 : backfill !== undefined
}

/** The format of the flush that follows `stored`, and what it leaves to the backfill. */
export function formatAfter(
  stored: StoredMeta,
  allowed: StateFormat,
): Pick<StoredMeta, 'format' | 'backfill'> {
  const { backfill, shard } = stored
  const before = stored.format ?? 1
  const format = allowed > before ? allowed : before
  if (format === 1) return {}
  const begins = before < creationIndexFormat && format >= creationIndexFormat
  if (begins && shard.taskCount > 0) {
    return { format, backfill: { belowNumber: shard.nextNumber, afterKey: '' } }
  }
  return backfill === undefined ? { format } : { format, backfill }
}

/**
 * Indexes the next of the tasks that are older than the index, and returns the meta row that says
 * so. The store must hold exactly `stored` until the batch is written: a flush in between could
 * remove a task, and leave its entry behind.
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
  for await (const rows of store.scan({ ...range, limitRows, bytesPerRead })) {
    for (const { value } of rows) {
      const { key, number } = decodeTask(value)
      afterKey = key
      readBytes += value.length
      // A younger task got its entry from the flush that stored it.
      if (number >= backfill.belowNumber) continue
      index.add(indexTermOf.created(namespaceOf(key)), number, key)
    }
    if (readBytes >= bytesMax) break
  }
  index.writeTo(batch, limitRows)
  assert(index.blocksLeft === 0, 'the pages of one step fit a batch')
  return readBytes === 0 ? stored : { ...stored, backfill: { ...backfill, afterKey } }
}
