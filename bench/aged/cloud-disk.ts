// Imitates a cloud's disk under a store that is far larger than memory, by delaying the reads of
// LevelDB's binding. A read takes 0.5 ms, and the disk serves 3,000 a second.
//
// A row costs one read, unless this process has read or written it before. A scan pays one read for
// every 128 KiB of such rows. Missing rows are free, since LevelDB's filters rule most of them out.
// Compactions and the check of the files are free too, and a delayed read occupies no thread of
// libuv's pool. The result is therefore a lower bound.

import { setTimeout as pause } from 'node:timers/promises'
import { crc32 } from 'node:zlib'

type Value = Uint8Array | undefined
type Row = [Uint8Array, Value]

/** The classes of `classic-level`, with the methods that touch rows. */
export interface LevelPrototypes {
  readonly database: {
    _getSync: (key: Uint8Array, options: object) => Value
    _get: (key: Uint8Array, options: object) => Promise<Value>
    _getMany: (keys: Uint8Array[], options: object) => Promise<Value[]>
  }
  readonly iterator: { _nextv: (size: number, options: object) => Promise<Row[]> }
  readonly batch: { _put: (key: Uint8Array, value: Uint8Array) => void }
}

const readMs = 0.5
const readsPerMs = 3
const scanReadBytes = 128 * 1024
const taskRowKind = 0x74

export class CloudDisk {
  reads = 0
  blockingReads = 0
  /** This has one bit for each hash of a key, so that it does not burden the heap. */
  private readonly cached = new Uint8Array(2 ** 25)
  private readonly sleeper = new Int32Array(new SharedArrayBuffer(4))
  private freeAtMs = 0

  markCached(key: Uint8Array): void {
    const hash = crc32(key)
    this.cached[hash >>> 7] = (this.cached[hash >>> 7] ?? 0) | (1 << (hash & 7))
  }

  readBlocking(row: Row): void {
    if (!this.isCold(row)) return
    this.blockingReads += 1
    this.reserve(1)
    Atomics.wait(this.sleeper, 0, 0, readMs)
    this.markCached(row[0])
  }

  async read(rows: readonly Row[]): Promise<void> {
    const cold = rows.filter((row) => this.isCold(row))
    await this.waitForReads(cold.length)
    for (const [key] of cold) this.markCached(key)
  }

  async scan(rows: readonly Row[]): Promise<void> {
    const cold = rows.filter((row) => this.isCold(row))
    const bytes = cold.reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0)
    await this.waitForReads(Math.ceil(bytes / scanReadBytes))
    // A scan of the tasks would not fit into the cache, so it does not warm them.
    for (const [key] of cold) if (key[2] !== taskRowKind) this.markCached(key)
  }

  private isCold([key, value]: Row): boolean {
    if (value === undefined) return false
    const hash = crc32(key)
    return ((this.cached[hash >>> 7] ?? 0) & (1 << (hash & 7))) === 0
  }

  /** One call reads its rows one after another, and takes turns with the other calls. */
  private async waitForReads(count: number): Promise<void> {
    let doneAtMs = performance.now()
    for (let left = count; left > 0; left -= 32) {
      const reads = Math.min(left, 32)
      doneAtMs = Math.max(doneAtMs + reads * readMs, this.reserve(reads, doneAtMs))
      const waitMs = doneAtMs - performance.now()
      if (waitMs > 0) await pause(waitMs)
    }
  }

  /** Returns the time at which the disk's rate allows these reads to end. */
  private reserve(reads: number, fromMs = performance.now()): number {
    this.reads += reads
    this.freeAtMs = Math.max(this.freeAtMs, fromMs) + reads / readsPerMs
    return this.freeAtMs
  }
}

export function attachDisk(disk: CloudDisk, { database, iterator, batch }: LevelPrototypes): void {
  const { _getSync: getSync, _get: get, _getMany: getMany } = database
  const { _nextv: nextv } = iterator
  const { _put: put } = batch
  database._getSync = function (key, options) {
    const value = getSync.call(this, key, options)
    disk.readBlocking([key, value])
    return value
  }
  database._get = async function (key, options) {
    const value = await get.call(this, key, options)
    await disk.read([[key, value]])
    return value
  }
  database._getMany = async function (keys, options) {
    const values = await getMany.call(this, keys, options)
    await disk.read(keys.map((key, i) => [key, values[i]]))
    return values
  }
  iterator._nextv = async function (size, options) {
    const rows = await nextv.call(this, size, options)
    await disk.scan(rows)
    return rows
  }
  batch._put = function (key, value) {
    disk.markCached(key)
    put.call(this, key, value)
  }
}
