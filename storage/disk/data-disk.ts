// Measures the disk of a data directory against its budget (disk-budget.ts), and keeps the reserve
// file. On a volume of its own, a node that has run out of space has nothing else that could be
// deleted, and tasks can be deleted only while it runs.
//   SPACE-2. The reserve file holds no data, and grows only into space that the node does not need.

import { appendFile, readdir, rm, stat, statfs, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { createPrng } from '#base/prng'
import { toVolume, type Volume } from '#base/volume'
import { holdsData } from './data-directory.ts'
import {
  ampleBytes,
  chooseFileSizes,
  computeDiskBudget,
  computeRoomBytes,
  type DiskBudget,
  enlargeWriteBuffer,
  type FileSizes,
  isTooFull,
} from './disk-budget.ts'

/** One check adds at most this much to the reserve file. */
const reserveStepBytes: number = 4 << 20
/** A folder with more files is not measured. Every budget has reached its bound by then. */
const measuredFilesMax = 256

async function statVolume(path: string): Promise<Volume> {
  const volume = toVolume(await statfs(path))
  // Some virtual file systems report no size at all.
  if (volume.totalBytes === 0) return { freeBytes: Infinity, totalBytes: Infinity }
  return volume
}

export interface DiskCheck {
  /** Whether the disk is too full for any new work. */
  readonly isFull: boolean
  /** How many bytes of new work fit. It is infinite on a disk with ample space (SPACE-1). */
  readonly roomBytes: number
}

export class DataDisk {
  readonly #path: string
  readonly #reserveFile: string
  readonly #prng = createPrng(1)
  #mayHaveReserve = true
  readonly readVolume: () => Promise<Volume>

  /** `path` is the data directory. A test may supply the size of an imaginary volume. */
  constructor(path: string, readVolume: () => Promise<Volume> = () => statVolume(path)) {
    this.#path = path
    this.#reserveFile = join(path, 'reserve')
    this.readVolume = readVolume
  }

  /** `memoryBytes` is the memory of the machine or container. By default it counts as small. */
  async chooseFileSizes(memoryBytes = 0): Promise<FileSizes> {
    const { freeBytes, totalBytes } = await this.readVolume()
    return enlargeWriteBuffer(chooseFileSizes(totalBytes), { memoryBytes, freeBytes })
  }

  /**
   * Measures the room for new work, and builds the reserve step by step. A node whose disk never
   * gets near its end writes no reserve.
   */
  async check(wasFull: boolean, unflushedBytes = 0): Promise<DiskCheck> {
    const { freeBytes, totalBytes } = await this.readVolume()
    if (freeBytes >= 2 * ampleBytes && this.#mayHaveReserve) await this.#deleteReserve()
    if (freeBytes >= ampleBytes) return { isFull: false, roomBytes: Infinity }
    const budget = await this.#computeBudget(totalBytes)
    const reservedBytes = await measureFile(this.#reserveFile)
    const unneededBytes = freeBytes - budget.mergeBytes - budget.marginBytes
    const growth = Math.min(budget.reserveBytes - reservedBytes, unneededBytes, reserveStepBytes)
    if (growth > 0) await this.#growReserve(growth)
    if (reservedBytes > 2 * budget.reserveBytes)
      await truncate(this.#reserveFile, budget.reserveBytes)
    return {
      isFull: isTooFull(budget, freeBytes + reservedBytes, wasFull),
      roomBytes: computeRoomBytes(budget, { freeBytes, reservedBytes, unflushedBytes }),
    }
  }

  /** Returns whether LevelDB could still merge its tables after `bytes` more were written. */
  async hasRoomFor(bytes: number): Promise<boolean> {
    const { freeBytes, totalBytes } = await this.readVolume()
    if (freeBytes - bytes >= ampleBytes) return true
    const { mergeBytes, marginBytes } = await this.#computeBudget(totalBytes)
    return freeBytes - bytes >= mergeBytes + marginBytes / 2
  }

  /** Call this before a start. It deletes the reserve file if the start may need its space. */
  async releaseReserveIfNeeded(): Promise<void> {
    // If the setting names somebody else's folder by mistake, the file is not ours to delete.
    if (!holdsData(this.#path) || (await this.hasRoomFor(0))) return
    await this.#deleteReserve()
  }

  /**
   * Computes the free space with which a stopped node can start and delete tasks. It assumes the
   * worst: the whole write-ahead log is replayed into the store, and nothing compresses.
   */
  async computeStartBytes(): Promise<number> {
    const { totalBytes } = await this.readVolume()
    const logBytes = await measureFolder(join(this.#path, 'wal'))
    const { mergeBytes, marginBytes } = await this.#computeBudget(totalBytes)
    return logBytes + (await this.measureStateLogs()) + mergeBytes + marginBytes
  }

  /** Measures LevelDB's own logs. It copies them into a table at a start and in a compaction. */
  measureStateLogs(): Promise<number> {
    return measureFolder(join(this.#path, 'state'), '.log')
  }

  async #growReserve(bytes: number): Promise<void> {
    this.#mayHaveReserve = true
    // The bytes are random, because a file system that compresses would give zeros no space.
    const noise = new Uint32Array(Math.ceil(bytes / 4)).map(() => this.#prng.next())
    await appendFile(this.#reserveFile, new Uint8Array(noise.buffer)).catch(() => {
      // Another program may have taken the space. The next check tries again.
    })
  }

  async #deleteReserve(): Promise<void> {
    this.#mayHaveReserve = false
    await rm(this.#reserveFile, { force: true })
  }

  async #computeBudget(totalBytes: number): Promise<DiskBudget> {
    return computeDiskBudget(totalBytes, await measureFolder(join(this.#path, 'state')))
  }
}

/** A missing file counts as empty, because a compaction may delete one at any moment. */
async function measureFile(path: string): Promise<number> {
  return (await stat(path).catch(() => undefined))?.size ?? 0
}

async function measureFolder(path: string, suffix = ''): Promise<number> {
  const names = (await readdir(path).catch(() => [])).filter((name) => name.endsWith(suffix))
  if (names.length > measuredFilesMax) return ampleBytes
  const sizes = await Promise.all(names.map((name) => measureFile(join(path, name))))
  return sizes.reduce((sum, size) => sum + size, 0)
}
