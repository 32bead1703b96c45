// Atomic write batches of the state store, the checksummed value format, and the size limits.
//   STORAGE-7. No value is returned unless its checksum (over version, key and payload) matches.
//       LevelDB itself returns flipped bits silently (docs/internals/storage-layout.md).
//
//   value = version u8 (1), crc u32 (crc32 of key and payload, started with the version), payload

import { crc32 } from 'node:zlib'
import type { Level } from 'level'
import { assert } from '#base/assert'
import type { Scratch } from '#base/scratch'
import { asBuffer } from './key-bytes.ts'
import { countsKey, keyBytesMax, nodePrefix, ownerOf, parseKey, prefixOf } from './keys.ts'
import { StateDamageError } from '../disk/state-errors.ts'

export type Database = Level<Uint8Array, Uint8Array>

export const stateLimits = {
  valueBytesMax: 16 * 1024 * 1024,
  /**
   * The limit on queued batches. They are written one at a time (STORAGE-6). Each of up to 1,024
   * shards may flush at the same moment, and snapshots write too.
   */
  writesQueuedMax: 4_096,
  pageRowsMax: 1_000,
  /** A search of a cold store reads small pages, so that more urgent reads get between them. */
  coldPageRowsMax: 128,
  /** Rows per page when a whole range is copied or sent; `pageBytesMax` still applies. */
  wholePageRowsMax: 8_000,
  pageBytesMax: 1024 * 1024,
  clearRowsPerBatch: 16_000,
  /**
   * An open view keeps every row that was overwritten since it was opened. Each of up to 1,024
   * shards may load timers at the same moment; as many views again are for counting due tasks, and
   * as many for snapshots and forecasts.
   */
  viewsOpenMax: 3_072,
} as const

/**
 * A batch sits in memory twice while it is written, so callers must keep it small. The store does
 * not refuse a large one: it holds committed changes, so the refusal would recur at every start.
 */
export interface StateBatch {
  /** Adds a row. Key and value are copied at once, so the caller may reuse their bytes. */
  put(key: Uint8Array, value: Uint8Array): void
  del(key: Uint8Array): void
  /** Operations so far. */
  readonly size: number
  /** Bytes of keys and payloads so far. */
  readonly bytes: number
}

const valueVersion = 1
const valueHeadBytes = 5

/** The version is the CRC's start value, so it is covered as well. */
function checksum(key: Uint8Array, payload: Uint8Array): number {
  return crc32(payload, crc32(key, valueVersion))
}

export function decodeStoredValue(key: Uint8Array, stored: Uint8Array): Uint8Array {
  if (stored.length < valueHeadBytes) throw new StateDamageError('a value is cut short', { key })
  const version = stored[0]
  if (version !== valueVersion) {
    throw new StateDamageError(`a value has the unknown version ${version}`, { key })
  }
  const payload = stored.subarray(valueHeadBytes)
  if (asBuffer(stored).readUInt32BE(1) !== checksum(key, payload)) {
    throw new StateDamageError('a value does not match its checksum', { key })
  }
  return payload
}

/** Encodes a value as it is stored on disk, with its version and checksum. */
export function encodeStoredValue(key: Uint8Array, payload: Uint8Array): Buffer {
  return frameInto(Buffer.alloc(valueHeadBytes + payload.length), key, payload)
}

function frameInto(stored: Buffer, key: Uint8Array, payload: Uint8Array): Buffer {
  stored[0] = valueVersion
  stored.writeUInt32BE(checksum(key, payload), 1)
  stored.set(payload, valueHeadBytes)
  return stored
}

export class LevelBatch implements StateBatch {
  // LevelDB's chained batch costs the event loop 0.8 µs a row, and an array of operations 1.2 µs.
  // It also copies at put(), so one scratch buffer serves all values, where the array would need an
  // allocation for each.
  readonly chained: ReturnType<Database['batch']>
  size = 0
  bytes = 0
  private readonly scratch: Scratch
  /** The Raft groups whose rows this batch changes. `nodePrefix` represents the node's own rows. */
  readonly touched = new Set<number>()
  /** The batch's changes to the node metadata. The value undefined deletes an entry. */
  readonly metadata = new Map<string, Uint8Array | undefined>()
  private lastPrefix = -1

  constructor(db: Database, scratch: Scratch) {
    this.chained = db.batch()
    this.scratch = scratch
  }

  put(key: Uint8Array, value: Uint8Array): void {
    assert(value.length <= stateLimits.valueBytesMax, 'a value stays within valueBytesMax')
    this.countOperation(key.length, key.length + value.length)
    const stored = this.scratch.lend(valueHeadBytes + value.length)
    this.chained.put(key, frameInto(stored, key, value))
    this.trackChange(key, value)
  }

  del(key: Uint8Array): void {
    this.countOperation(key.length, key.length)
    this.chained.del(key)
    this.trackChange(key, undefined)
  }

  /**
   * Adds the row that counts each Raft group's batches, by which a lost batch is detected
   * (STORAGE-22). Call this last, when `touched` is final.
   */
  seal(counts: Uint8Array): void {
    const key = countsKey()
    this.chained.put(key, encodeStoredValue(key, counts))
  }

  private trackChange(key: Uint8Array, value: Uint8Array | undefined): void {
    const prefix = prefixOf(key)
    if (prefix === this.lastPrefix && prefix !== nodePrefix) return
    this.lastPrefix = prefix
    this.touched.add(ownerOf(key) ?? nodePrefix)
    const parsed = prefix === nodePrefix ? parseKey(key) : undefined
    if (parsed?.type === 'node') this.metadata.set(parsed.name, value && new Uint8Array(value))
  }

  private countOperation(keyBytes: number, bytes: number): void {
    assert(keyBytes > 0, 'a key is not empty')
    assert(keyBytes <= keyBytesMax, 'a key stays within keyBytesMax', () => keyBytes)
    this.size += 1
    this.bytes += bytes
  }
}
