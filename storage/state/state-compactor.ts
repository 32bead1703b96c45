// Makes LevelDB drop deleted and overwritten rows. By itself it merges tables only when enough new
// data arrives, so an idle store would keep the space of deleted tasks for ever.
//   SPACE-3. A pass compacts a few tables at a time. LevelDB deletes the inputs of a merge only at
//       its end, so one merge of a large range would need as much free space as the range holds.
//   SPACE-7. The disk's budget assumes memtables of the usual size. When space gets scarce, a large
//       memtable is therefore written out before it outgrows that size.

import { pause, systemClock } from '#base/clock'
import type { DataDisk } from '../disk/data-disk.ts'
import { ampleBytes, type FileSizes } from '../disk/disk-budget.ts'
import { currentManifest, type TableInfo } from './state-check.ts'

/** The size of one slice of a pass, in full tables. */
const tablesPerSlice = 4
/** Merging a slice rewrites about this many tables at most, including those that it overlaps. */
const tablesPerMergeMax = 16
/** A write waits this long at most for a compaction, which may have nothing to free. */
const holdMsMax = 5_000
const pollMs = 100

/** These sort before and after every key of the store (keys.ts). */
const firstKey: Uint8Array = Uint8Array.of(0)
const lastKey: Uint8Array = Uint8Array.of(0xff, 0xff, 0xff)

interface CompactorOptions {
  readonly directory: string
  readonly disk: DataDisk
  readonly sizes: FileSizes
  /** LevelDB's own compaction. It always begins by writing the memtable to a table. */
  readonly compactRange: (from: Uint8Array, through: Uint8Array) => Promise<void>
  /** Returns LevelDB's table of levels: a line with the number, the files and the MiB of each. */
  readonly readStats: () => string
  readonly writeEmptyBatch: () => Promise<void>
  readonly hasOpenViews: () => boolean
  readonly isClosed: () => boolean
}

export class StateCompactor {
  /** The size of all batches since the store was opened. */
  writtenBytes = 0
  readonly #options: CompactorOptions
  #checkedAtBytes = 0
  #pass: Promise<boolean> | undefined
  #writingOut: Promise<void> | undefined
  #isHoldingWrite = false

  constructor(options: CompactorOptions) {
    this.#options = options
  }

  /** An open view, such as that of a backup, keeps the rows that were deleted since it began. */
  get hasOpenViews(): boolean {
    return this.#options.hasOpenViews()
  }

  /** Returns false while the store's files cannot be opened, as when too many files are open. */
  async canOpenFiles(): Promise<boolean> {
    return (await this.#listTables()) !== undefined
  }

  /**
   * Compacts the whole store, and pauses between slices while `mustWait` returns true. It does
   * nothing and returns false if the attempt could itself fill the disk, which would stop the node.
   * A pass is optional, so it is also skipped if the disk or the tables cannot be measured.
   */
  async compact(mustWait: () => boolean): Promise<boolean> {
    const { compactRange, writeEmptyBatch, isClosed } = this.#options
    await this.#pass
    if (!(await this.#hasRoomForPass()) || isClosed()) return false
    // A memtable that overlaps no table goes straight to the bottom level, with all its dead rows,
    // and is merged only when a later table overlaps it. Even an empty batch makes such a table,
    // because every batch writes the same row (STORAGE-22).
    await compactRange(firstKey, firstKey)
    if (isClosed()) return false
    await writeEmptyBatch()
    return await this.#joinPass(mustWait)
  }

  /**
   * The store awaits this before each write. Cancelling or delivering a task stores its record
   * anew, so a purge can fill a disk that takes no new tasks. When space runs out, the write
   * therefore waits while the old copies are dropped. The Raft log keeps its changes meanwhile.
   */
  async makeRoom(bytes: number): Promise<void> {
    const { disk, sizes } = this.#options
    this.writtenBytes += bytes
    if (this.writtenBytes - this.#checkedAtBytes < sizes.writeBufferBytes / 4) return
    this.#checkedAtBytes = this.writtenBytes
    if (await this.#isMemtableTooLarge().catch(() => false)) await this.#holdFor(this.#writeOut())
    if (await disk.hasRoomFor(bytes).catch(() => true)) return
    // The write alone may still fit on a disk that a pass would fill.
    if (this.#pass === undefined && !(await this.#hasRoomForPass())) return
    await this.#holdFor(this.#joinPass(() => false))
  }

  async #holdFor(work: Promise<unknown>): Promise<void> {
    const { promise: timeout, resolve } = Promise.withResolvers<void>()
    const timer = systemClock.after(holdMsMax, resolve)
    this.#isHoldingWrite = true
    try {
      await Promise.race([work, timeout])
    } finally {
      this.#isHoldingWrite = false
      timer.cancel()
    }
  }

  /** Returns whether the memtable could exceed its budget before the next check (SPACE-7). */
  async #isMemtableTooLarge(): Promise<boolean> {
    const { disk, sizes } = this.#options
    if (sizes.largeWriteBufferBytes === undefined) return false
    if ((await disk.readVolume()).freeBytes >= 2 * ampleBytes) return false
    return (await disk.measureStateLogs()) > sizes.writeBufferBytes / 2
  }

  /** Writes the memtable to a table. LevelDB answers only when its current merge has ended too. */
  #writeOut(): Promise<void> {
    this.#writingOut ??= this.#options.compactRange(firstKey, firstKey).finally(() => {
      this.#writingOut = undefined
    })
    return this.#writingOut
  }

  #joinPass(mustWait: () => boolean): Promise<boolean> {
    this.#pass ??= this.#runPass(mustWait).finally(() => {
      this.#pass = undefined
    })
    return this.#pass
  }

  /** Returns whether the pass ran to its end. */
  async #runPass(mustWait: () => boolean): Promise<boolean> {
    const { sizes, compactRange, isClosed } = this.#options
    const tables = await this.#listTables()
    if (tables === undefined) return false
    let from = firstKey
    for (const end of listSliceEnds(tables, tablesPerSlice * sizes.tableBytes)) {
      while (!isClosed() && (this.#isBehind() || (mustWait() && !this.#isHoldingWrite)))
        await pause(systemClock, pollMs)
      if (isClosed()) return false
      await compactRange(from, end)
      from = end
    }
    return true
  }

  /**
   * Returns whether LevelDB's upper levels exceed its limits, so that it is emptying them by
   * itself. Every slice rewrites all of level 1, which holds hundreds of megabytes after a burst of
   * writes, whereas LevelDB moves it down one table at a time.
   */
  #isBehind(): boolean {
    const stats = this.#options.readStats()
    const level0Tables = Number(/^ +0 +(\d+)/m.exec(stats)?.[1] ?? 0)
    const level1Mebibytes = Number(/^ +1 +\d+ +(\d+)/m.exec(stats)?.[1] ?? 0)
    return level0Tables >= 4 || level1Mebibytes > 10
  }

  async #hasRoomForPass(): Promise<boolean> {
    const { disk, sizes } = this.#options
    const tables = await this.#listTables()
    const volume = await disk.readVolume().catch(() => undefined)
    if (tables === undefined || volume === undefined) return false
    // The tables of level 0 span all keys, so they and level 1 are merged in one piece.
    const upperBytes = sumSizes(tables.filter(({ level }) => level <= 1))
    const sliceBytes = Math.min(sumSizes(tables), tablesPerMergeMax * sizes.tableBytes)
    const neededBytes = Math.max((await disk.measureStateLogs()) + upperBytes, sliceBytes)
    return volume.freeBytes > neededBytes
  }

  /** Returns undefined if the list cannot be read, as when the process has too many open files. */
  async #listTables(): Promise<TableInfo[] | undefined> {
    const manifest = await currentManifest(this.#options.directory).catch(() => undefined)
    return manifest && [...manifest.tables.values()]
  }
}

const sumSizes = (tables: readonly TableInfo[]): number =>
  tables.reduce((sum, { size }) => sum + size, 0)

/** Returns ascending keys that divide the store into slices of about `sliceBytes`. */
function listSliceEnds(tables: readonly TableInfo[], sliceBytes: number): Uint8Array[] {
  const ends: Uint8Array[] = []
  let bytes = 0
  for (const { size, largest } of tables.toSorted((a, b) => a.largest.compare(b.largest))) {
    bytes += size
    if (bytes < sliceBytes) continue
    ends.push(largest)
    bytes = 0
  }
  return [...ends, lastKey]
}
