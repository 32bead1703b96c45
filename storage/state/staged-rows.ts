// Stores a snapshot beside a Raft group's live rows, and copies it over them. range-install.ts
// decides when, and makes both steps safe against crashes. A staged snapshot has two forms:
//
//   chunks   key = 00, position u32; value = that chunk of the stream (range-stream.ts)
//   rows     every row under its own key, which never begins with 00
//
// LevelDB's cost is mostly per row, and whatever is staged is written, read and deleted. Chunks are
// therefore several times faster. Rows are used while a node may return to version 0.8.0 or older.

import { crc32 } from 'node:zlib'
import type { RaftGroupId } from '#base/brand'
import { readOneAhead } from '#base/read-one-ahead'
import { Scratch } from '#base/scratch'
import { raftGroupPrefix } from './key-bytes.ts'
import { liveKey, rowOfKey, stagedKey, stagedRange } from './keys.ts'
import {
  chunkBytesMax,
  frameRows,
  type RangeEnd,
  RangeReader,
  RangeStreamError,
} from './range-stream.ts'
import type { StateBatch, StateStore } from './state-store.ts'

/** A batch is written once it is this large, which bounds memory and the wait of other writes. */
export interface BatchLimits {
  readonly rowsPerBatch: number
  readonly bytesPerBatch: number
}

export type CopyListener = (copiedBytes: number, totalBytes: number) => void

export function stagedChunkKey(group: RaftGroupId, position: number): Uint8Array {
  const row = Buffer.alloc(5)
  row.writeUInt32BE(position, 1)
  return stagedKey(group, row)
}

export function isStagedAsChunks(store: StateStore, group: RaftGroupId): boolean {
  return store.get(stagedChunkKey(group, 0)) !== undefined
}

/**
 * Copies the staged snapshot into the live rows. Returns the count and the checksum of the copied
 * rows, or undefined if the staged chunks are not a whole stream.
 */
export async function copyStaged(
  store: StateStore,
  group: RaftGroupId,
  limits: BatchLimits,
  onProgress?: CopyListener,
): Promise<RangeEnd | undefined> {
  const writer = new RowWriter(store, limits)
  try {
    if (isStagedAsChunks(store, group)) return await copyChunks(store, group, writer, onProgress)
    return await copyRows(store, group, writer)
  } catch (error) {
    if (error instanceof RangeStreamError) return undefined
    throw error
  } finally {
    await writer.flush()
  }
}

async function copyChunks(
  store: StateStore,
  group: RaftGroupId,
  writer: RowWriter,
  onProgress: CopyListener | undefined,
): Promise<RangeEnd | undefined> {
  const reader = new RangeReader()
  const scratch = new Scratch()
  const prefix = raftGroupPrefix(group)
  scratch.bytes.set(prefix)
  const putLive = (row: Uint8Array, value: Uint8Array): void => {
    const key = scratch.lend(prefix.length + row.length)
    key.set(row, prefix.length)
    writer.put(key, value)
  }
  const totalBytes = await estimateChunkBytes(store, group)
  let copiedBytes = 0
  // A chunk may hold thousands of rows, so larger pages would hold up the event loop.
  const pages = store.scan({ ...stagedRange(group), isWhole: true, bytesPerRead: chunkBytesMax })
  for await (const page of readOneAhead(pages)) {
    for (const { value } of page) {
      reader.verify(value, putLive)
      copiedBytes += value.length
      if (writer.isFull) await writer.startWrite()
    }
    onProgress?.(copiedBytes, Math.max(copiedBytes, totalBytes))
  }
  return reader.end
}

/** All chunks between the header and the last two are full, so the last position gives the size. */
async function estimateChunkBytes(store: StateStore, group: RaftGroupId): Promise<number> {
  for await (const [last] of store.scan({ ...stagedRange(group), reverse: true, limitRows: 1 })) {
    if (last !== undefined) return (Buffer.from(last.key).readUInt32BE(3) - 1) * chunkBytesMax
  }
  return 0
}

async function copyRows(
  store: StateStore,
  group: RaftGroupId,
  writer: RowWriter,
): Promise<RangeEnd> {
  const sum = { rows: 0, checksum: 0 }
  const scratch = new Scratch()
  for await (const page of store.scan({ ...stagedRange(group), isWhole: true })) {
    sum.rows += page.length
    sum.checksum = crc32(frameRows(page, scratch), sum.checksum)
    for (const { key, value } of page) {
      writer.put(liveKey(group, rowOfKey(key)), value)
      if (writer.isFull) await writer.startWrite()
    }
  }
  return sum
}

/** Puts rows in synced batches, and fills the next batch while the last one is being written. */
export class RowWriter {
  readonly #store: StateStore
  readonly #limits: BatchLimits
  #batch: StateBatch | undefined
  #writing: Promise<void> | undefined

  constructor(store: StateStore, limits: BatchLimits) {
    this.#store = store
    this.#limits = limits
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#batch ??= this.#store.batch()
    this.#batch.put(key, value)
  }

  get isFull(): boolean {
    const { size = 0, bytes = 0 } = this.#batch ?? {}
    return size >= this.#limits.rowsPerBatch || bytes >= this.#limits.bytesPerBatch
  }

  /** Waits for the previous batch, and begins to write the current one. */
  async startWrite(): Promise<void> {
    await this.#writing
    if (this.#batch === undefined) return
    this.#writing = this.#store.write(this.#batch)
    this.#batch = undefined
    // The next call throws a failure, which must not count as unhandled until then.
    this.#writing.catch(() => {})
  }

  /** Resolves when all rows are on disk. */
  async flush(): Promise<void> {
    await this.startWrite()
    await this.#writing
  }
}
