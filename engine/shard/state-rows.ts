// Maps a shard's records to rows of the state store: reads them, and encodes change sets.

import type { RaftGroupId } from '#base/brand'
import { shardsSince } from '#base/feature-levels'
import {
  type ChangeSet,
  holdsLeaseOrOrderingKey,
  type Machine,
  type RecordChange,
  type RecordReader,
  workLane,
} from '#machine'
import { IndexWriter, keys, LargeWrite, type StateBatch, type StateStore } from '#storage'
import { encodeDueHead } from './codec/due-codec.ts'
import { decodeOutcomeList, encodeOutcomeList } from './codec/outcome-codec.ts'
import { packTask } from './codec/packed-task.ts'
import {
  decodeReservation,
  decodeSchedule,
  decodeTask,
  encodeMeta,
  encodeReservation,
  encodeSchedule,
  encodeTask,
  type StateFormat,
  type StoredMeta,
} from './codec/record-codec.ts'
import { DeadLetterWriter } from './dead-letter-index.ts'
import type { RowCache } from './row-cache.ts'
import { indexChange, indexEnd } from './task-index.ts'

/** A shard's state: the store holds the flushed records, the machine the newer changes. */
export interface TaskSource {
  readonly group: RaftGroupId
  readonly store: StateStore
  readonly machine: Machine
  /** Loads records for the machine. Without it, they are read when they are needed. */
  readonly rows?: RowCache
}

export function recordReader(store: StateStore, raftGroup: RaftGroupId): RecordReader {
  return {
    readTask(key) {
      const bytes = store.get(keys.lendTaskKey(raftGroup, key))
      return bytes === undefined ? undefined : decodeTask(bytes, key)
    },
    readSchedule(key) {
      const bytes = store.get(keys.scheduleKey(raftGroup, key))
      return bytes === undefined ? undefined : decodeSchedule(bytes)
    },
    readReservation(key) {
      const bytes = store.get(keys.reservationKey(raftGroup, key))
      return bytes === undefined ? undefined : decodeReservation(bytes)
    },
    readOutcomeList(key) {
      const bytes = store.get(keys.outcomesKey(raftGroup, key))
      return bytes === undefined ? undefined : decodeOutcomeList(bytes)
    },
  }
}

/** A slice encodes this many changes, or writes this many index blocks. */
const changesPerSlice = 100
const blocksPerSlice = 250
/** A slice ends early when it has encoded this many bytes. */
const sliceBytesMax = 8 << 20
/**
 * Records that do not fit into a batch of this size are written ahead of it. Applying pauses before
 * a flush gets so large (FLUSH-1), unless a single entry changes very many large records.
 */
export const flushBatchBytesMax: number = 80 << 20

interface FlushOptions {
  readonly group: RaftGroupId
  /** The store, which must already contain every earlier flush of the shard. */
  readonly store: StateStore
  /** The new meta row. Its format is the one that is written. */
  readonly stored: StoredMeta
  /** Resolves when the next slice may be encoded. */
  readonly nextSlice: () => Promise<void>
}

/** Where the changes of one flush go. */
interface Flush {
  readonly batch: StateBatch
  /** This is absent while the node may be rolled back to a build that ignores undo rows. */
  readonly overflow: LargeWrite | undefined
  readonly group: RaftGroupId
  readonly format: StateFormat
  readonly stored: StoredMeta
  readonly due: IndexWriter
  readonly terms: IndexWriter
  readonly dead: DeadLetterWriter
}

/**
 * Encodes a change set, yielding between slices to keep latency low. It takes effect atomically
 * when the caller writes `batch`.
 */
export async function encodeChanges(
  batch: StateBatch,
  { changes }: ChangeSet,
  options: FlushOptions,
): Promise<void> {
  const { group, store, stored, nextSlice } = options
  batch.put(keys.metaKey(group), encodeMeta(stored))
  const format: StateFormat = stored.format ?? 1
  const index = (keyOf: typeof keys.dueKey): IndexWriter =>
    new IndexWriter({ store, makesPages: format > 1, keyOf: (at, n) => keyOf(group, at, n) })
  const [due, terms] = [index(keys.dueKey), index(keys.indexEntryKey)]
  const dead = new DeadLetterWriter(store, group, format)
  const maySplit = (stored.shard.level ?? 0) >= shardsSince.largeWrites
  const overflow = maySplit ? new LargeWrite(store, group, batch) : undefined
  const to = { batch, overflow, group, format, stored, due, terms, dead }
  for (let from = 0; from < changes.length;) {
    from += encodeSlice(to, changes.slice(from, from + changesPerSlice))
    if (overflow !== undefined && overflow.partBytes > 0) await overflow.writePart()
    if (from < changes.length) await nextSlice()
  }
  for (const writer of [due, terms, to.dead.index]) {
    if (store.isCold) await writer.loadPages(store, blocksPerSlice)
    writer.writeTo(batch, blocksPerSlice)
    while (writer.blocksLeft > 0 && !writer.isFull) {
      await nextSlice()
      if (store.isCold) await writer.loadPages(store, blocksPerSlice)
      writer.writeTo(batch, blocksPerSlice)
    }
    while (writer.blocksLeft > 0) {
      if (store.isCold) await writer.loadPages(store, blocksPerSlice)
      const earlier = store.batch()
      writer.writeAsRows(batch, earlier, blocksPerSlice)
      await store.write(earlier)
    }
  }
}

/** Encodes the first changes, up to `sliceBytesMax`, and returns how many they were. */
function encodeSlice(to: Flush, changes: readonly RecordChange[]): number {
  const untilBytes = to.batch.bytes + sliceBytesMax
  let count = 0
  for (const change of changes) {
    encodeTimer(to, change)
    encodeRecord(to, change)
    count += 1
    if (to.batch.bytes + (to.overflow?.partBytes ?? 0) >= untilBytes) break
  }
  return count
}

function encodeTimer(to: Flush, { removeDue, putDue }: RecordChange): void {
  const { batch, group, due, stored } = to
  if (removeDue !== undefined) {
    due.remove(removeDue.dueMs, removeDue.number)
    if (holdsLeaseOrOrderingKey(removeDue)) batch.del(keys.leaseKey(group, removeDue.number))
  }
  if (putDue !== undefined) {
    // A build to which the node may be rolled back has only one lane for jobs.
    const isTooNew = putDue.priority > workLane && (stored.shard.level ?? 0) < shardsSince.jobLanes
    const head = encodeDueHead(isTooNew ? { ...putDue, priority: workLane } : putDue)
    due.add(putDue.dueMs, putDue.number, putDue.key, head)
    if (holdsLeaseOrOrderingKey(putDue)) {
      batch.put(keys.leaseKey(group, putDue.number), keys.encodeLeaseValue(putDue.key))
    }
  }
}

function encodeRecord(to: Flush, change: RecordChange): void {
  const { group, format, terms, dead } = to
  const { key } = change
  if (change.type === 'task') {
    const { record } = change
    indexChange(terms, change, format)
    indexEnd(terms, change, to.stored)
    dead.change(change)
    const value = record && (format === 1 ? encodeTask(record) : packTask(record))
    writeRow(to, keys.lendTaskKey(group, key), value)
  } else if (change.type === 'schedule') {
    writeRow(to, keys.scheduleKey(group, key), change.record && encodeSchedule(change.record))
  } else if (change.type === 'outcomes') {
    writeRow(to, keys.outcomesKey(group, key), change.record && encodeOutcomeList(change.record))
  } else {
    const value = change.record && encodeReservation(change.record)
    writeRow(to, keys.reservationKey(group, key), value)
  }
}

/**
 * Only records are written ahead, and never their removals, so every index entry still has its
 * record. The machine keeps reading the changed records from memory until the flush is complete.
 */
function writeRow(
  { batch, overflow }: Flush,
  key: Uint8Array,
  value: Uint8Array | undefined,
): void {
  if (value === undefined) batch.del(key)
  else if (overflow === undefined || batch.bytes < flushBatchBytesMax) batch.put(key, value)
  else overflow.putAhead(key, value)
}
