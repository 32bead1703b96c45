// The state store: the rows of all Raft groups of a node in one LevelDB, with ordered, durable
// writes.
//   STORAGE-1. A crash at any byte leaves a prefix of the written batches, each whole or absent.
//   STORAGE-5. Every batch is synced before write() resolves. When LevelDB rotates its log, an
//       unsynced batch in the old file could be lost while a later one survives. On macOS,
//       LevelDB's sync stops at the drive's cache, so this does not hold in a power failure.
//   STORAGE-6. Writes reach LevelDB one at a time, in call order; its thread pool could swap two.
//   STORAGE-8. The first failure is final: every later call throws it, and the node stops.

import { resolve } from 'node:path'
import type { Iterator, IteratorOptions } from 'level'
import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { pause, systemClock } from '#base/clock'
import { Scratch } from '#base/scratch'
import type { DamagedRaftGroup } from '#raft/host/ports'
import { isLost } from '../disk/files.ts'
import { type BlockingReadCounts, BlockingReads } from './blocking-reads.ts'
import { backlogRange } from './backlog-keys.ts'
import { HeldFiles } from '../disk/held-files.ts'
import {
  countsKey,
  raftGroupRange,
  installKey,
  type KeyRange,
  nodeMetadataKey,
  nodeMetadataRange,
  parseKey,
  stagedRange,
} from './keys.ts'
import { readMetadataCopy, writeMetadataCopy } from './node-metadata.ts'
import { type ReadPriority, ReadQueue, splitIntoReads } from './read-queue.ts'
import {
  type Database,
  LevelBatch,
  decodeStoredValue,
  type StateBatch,
  stateLimits,
} from './state-batch.ts'
import type { CheckReport } from './state-check.ts'
import { StateCompactor } from './state-compactor.ts'
import { countsAfter, decodeCounts, encodeCounts } from './state-counts.ts'
import {
  StateDamageError,
  type StateFailure,
  StateLockedError,
  toStateFailure,
} from '../disk/state-errors.ts'
import { openDatabase, type StateStoreOptions } from './state-opening.ts'
import { noteSuspicion } from '../disk/state-quarantine.ts'
import {
  damagedEntry,
  listDamaged,
  encodeGeneration,
  generationEntry,
  readGeneration,
} from './state-salvage.ts'
import { VerifiedTables } from './verified-tables.ts'

export { type StateBatch, stateLimits } from './state-batch.ts'

export interface Row {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** The payloads of some keys, in their order. A key without a row has undefined. */
export type Values = (Uint8Array | undefined)[]

export interface ScanRange extends KeyRange {
  /** The default is `scan` for a range that `isWhole`, and otherwise `urgent`. */
  readonly priority?: ReadPriority | undefined
  readonly limitRows?: number
  readonly reverse?: boolean
  /**
   * Set this if the whole range will be read. Pages are then larger, which saves event-loop turns.
   */
  readonly isWhole?: boolean
  /** A page ends with the row that exceeds this size. The default is `pageBytesMax`. */
  readonly bytesPerRead?: number
  /** The size of the first page, for callers that may stop early. Each further page doubles it. */
  readonly firstPageRows?: number
}

export interface ReadView {
  get(key: Uint8Array): Uint8Array | undefined
  getMany(keys: readonly Uint8Array[], priority: ReadPriority): Promise<Values>
  readonly isCold: boolean
  scan(range: ScanRange): AsyncIterable<readonly Row[]>
  close(): Promise<void>
}

export interface StateStore {
  /** The payload, if present. Throws StateDamageError on a checksum mismatch (STORAGE-7). */
  get(key: Uint8Array): Uint8Array | undefined
  /** Reads rows in parallel and off the main thread. Each may reflect writes that end meanwhile. */
  getMany(keys: readonly Uint8Array[], priority: ReadPriority): Promise<Values>
  /** Whether {@link get} has lately waited for the disk, so that callers should read beforehand. */
  readonly isCold: boolean
  readonly blockingReads?: BlockingReadCounts
  /** Creates an empty batch. Always pass it to {@link write}: an abandoned batch leaks memory. */
  batch(): StateBatch
  /** Writes a batch atomically, and resolves when it is on disk (STORAGE-5). Do not reuse it. */
  write(batch: StateBatch): Promise<void>
  /** Pages of the rows in `[from, until)`, in key order, from one consistent snapshot. */
  scan(range: ScanRange, view?: ReadView): AsyncIterable<readonly Row[]>
  /** Opens a view of the current state, which later writes do not change. Close it after use. */
  view(): ReadView
  /** Approximate size on disk, without the writes that are not in tables yet. */
  sizeOf(range: KeyRange): Promise<number>
  /** Removes a range in several synced batches. After a crash, call it again to remove the rest. */
  clear(range: KeyRange): Promise<void>
  /** The Raft groups that lost their rows at any opening, until {@link eraseRaftGroup}. */
  readonly damagedRaftGroups: readonly DamagedRaftGroup[]
  /** Durably erases a Raft group's rows, its received snapshot and its damage record. */
  eraseRaftGroup(group: RaftGroupId): Promise<void>
  /** Reads every live table file and checks every block; fails the store if one is damaged. */
  scrub(options?: ScrubOptions): Promise<CheckReport>
  /** Makes the next start check every table (STORAGE-40). A store in memory has none. */
  distrustTables?(): void
  /** Frees the space of deleted rows. Only the store of a node on a real disk has one. */
  readonly compactor?: StateCompactor | undefined
  /** The first failure, after which every call throws and the node has to stop (STORAGE-8). */
  readonly failure: StateFailure | undefined
  close(): Promise<void>
}

export interface ScrubOptions {
  /** Throttles the scrub, to leave the disk to other work. */
  readonly bytesPerSecondMax?: number
  /** Checks only as many unverified tables as keeps the next start short. */
  readonly onlyNew?: boolean
}

/**
 * Opens or creates the state. A damaged one is quarantined before LevelDB sees it, and its intact
 * Raft groups are salvaged. Throws STATE_DAMAGED if that is impossible.
 */
export async function openStateStore(
  directory: string,
  options: StateStoreOptions = {},
): Promise<StateStore> {
  const location = resolve(directory)
  if (openHere.has(location)) throw new StateLockedError(location, { pid: process.pid })
  openHere.add(location)
  try {
    return await open(location, options)
  } catch (error) {
    openHere.delete(location)
    throw toStateFailure(error, { directory: location }) ?? error
  }
}

/**
 * Directories open in this process. LevelDB would refuse a second opening too, but would close a
 * handle of the LOCK file in doing so, which releases the process's POSIX lock.
 */
const openHere = new Set<string>()

async function open(directory: string, options: StateStoreOptions): Promise<StateStore> {
  const verified = new VerifiedTables(directory, options.verification)
  const db = await openDatabase(directory, options, verified)
  const store = new LevelStateStore(db, directory, verified, options)
  try {
    await store.start()
    return store
  } catch (error) {
    await store.close()
    throw error
  }
}

// ------------------------------------------------------------------------------------------- store

class LevelStateStore implements StateStore {
  failure: StateFailure | undefined
  readonly compactor: StateCompactor | undefined
  readonly blockingReads = new BlockingReads(systemClock)
  private readonly reads = new ReadQueue()
  private readonly heldFiles: HeldFiles | undefined
  private readonly verified: VerifiedTables
  private readonly db: Database
  private readonly directory: string
  private readonly metadataCopyFile: string | undefined
  private metadata = new Map<string, Uint8Array>()
  private counts = new Map<number, number>()
  private readonly scratch = new Scratch()
  /** Resolves when all writes so far have ended. The next write waits for it (STORAGE-6). */
  private lastWrite: Promise<void> = Promise.resolve()
  private writesQueued = 0
  private writing = false
  private viewsOpen = 0
  private isClosed = false

  constructor(
    db: Database,
    directory: string,
    verified: VerifiedTables,
    { metadataCopyFile, space }: StateStoreOptions,
  ) {
    this.db = db
    this.verified = verified
    this.directory = directory
    this.metadataCopyFile = metadataCopyFile
    this.heldFiles = space && new HeldFiles(directory, space.disk)
    this.compactor =
      space &&
      new StateCompactor({
        ...space,
        directory,
        compactRange: (from, through) => (db as Database & NodeOnly).compactRange(from, through),
        readStats: () => (db as Database & NodeOnly).getProperty('leveldb.stats'),
        writeEmptyBatch: () => this.write(this.batch()),
        hasOpenViews: () => this.viewsOpen > 0,
        isClosed: () => this.isClosed,
      })
  }

  /** Loads the batch counts and the node metadata, and reconciles the latter's two copies. */
  async start(): Promise<void> {
    const counts = this.getAt(countsKey())
    if (counts !== undefined) this.counts = decodeCounts(counts)
    for await (const page of this.scan(nodeMetadataRange())) {
      for (const { key, value } of page) {
        const parsed = parseKey(key)
        assert(parsed?.type === 'node', 'the range of metadata holds nothing else')
        this.metadata.set(parsed.name, value.slice())
      }
    }
    if (this.metadataCopyFile !== undefined) await this.reconcileMetadata(this.metadataCopyFile)
    this.heldFiles?.start()
  }

  get damagedRaftGroups(): readonly DamagedRaftGroup[] {
    return listDamaged(this.metadata)
  }

  private async reconcileMetadata(file: string): Promise<void> {
    const backup = await readMetadataCopy(file)
    const generation = readGeneration(this.metadata)
    if (backup === undefined || backup.generation < generation) {
      // The copy is missing or damaged, or a crash came between the two writes.
      await writeMetadataCopy(file, { generation, metadata: this.metadata })
    } else if (backup.generation > generation) {
      // The state has lost its latest writes, so restore the metadata from the copy. The Raft log
      // later shows whether each Raft group can catch up.
      const batch = new LevelBatch(this.db, this.scratch)
      for (const [name, value] of backup.metadata) batch.put(nodeMetadataKey(name), value)
      await this.writeBatch(batch)
      this.metadata = new Map(backup.metadata)
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.getAt(key)
  }

  getMany(keys: readonly Uint8Array[], priority: ReadPriority): Promise<Values> {
    return this.getManyAt(keys, priority)
  }

  get isCold(): boolean {
    return this.blockingReads.isCold
  }

  batch(): StateBatch {
    this.throwIfFailed()
    return new LevelBatch(this.db, this.scratch)
  }

  write(batch: StateBatch): Promise<void> {
    assert(batch instanceof LevelBatch, 'a batch comes from this store')
    assert(this.writesQueued < stateLimits.writesQueuedMax, 'writes stay within writesQueuedMax')
    this.writesQueued += 1
    const result = this.lastWrite.then(() => this.writeNow(batch))
    // The caller sees a failure in `result`. Later writes then fail on `this.failure` (STORAGE-8).
    this.lastWrite = result.catch(() => {})
    return result
  }

  scan(range: ScanRange, view?: ReadView): AsyncIterable<readonly Row[]> {
    return view === undefined ? this.readPages(range, undefined) : view.scan(range)
  }

  view(): ReadView {
    this.throwIfFailed()
    assert(this.viewsOpen < stateLimits.viewsOpenMax, 'views stay within viewsOpenMax')
    this.viewsOpen += 1
    const snapshot = this.db.snapshot()
    let open = true
    const isCold = (): boolean => this.isCold
    return {
      get: (key) => this.getAt(key, snapshot),
      getMany: (keys, priority) => this.getManyAt(keys, priority, snapshot),
      get isCold() {
        return isCold()
      },
      scan: (range) => this.readPages(range, snapshot),
      close: async () => {
        if (!open) return
        open = false
        this.viewsOpen -= 1
        await snapshot.close()
      },
    }
  }

  async sizeOf(range: KeyRange): Promise<number> {
    this.throwIfFailed()
    return await (this.db as Database & NodeOnly).approximateSize(range.from, range.until)
  }

  async clear(range: KeyRange): Promise<void> {
    this.throwIfFailed()
    // LevelDB's own `clear` cannot be used, because it does not sync its deletions (STORAGE-5).
    const keys = this.db.keys({ gte: range.from, lt: range.until, highWaterMarkBytes: 1 << 20 })
    try {
      for (;;) {
        const page = await keys.nextv(stateLimits.clearRowsPerBatch)
        if (page.length === 0) return
        const batch = this.batch()
        for (const key of page) batch.del(key)
        await this.write(batch)
      }
    } catch (error) {
      throw this.fail(error)
    } finally {
      await keys.close()
    }
  }

  async eraseRaftGroup(group: RaftGroupId): Promise<void> {
    // Delete the snapshot's install marker first, so that a start after a crash discards the
    // snapshot's remaining rows instead of installing them (STORAGE-15).
    const batch = this.batch()
    batch.del(installKey(group))
    await this.write(batch)
    const damaged = damagedEntry(group)
    await this.clear(backlogRange(group))
    await this.clear(stagedRange(group))
    await this.clear(raftGroupRange(group))
    if (!this.metadata.has(damaged)) return
    const last = this.batch()
    last.del(nodeMetadataKey(damaged))
    await this.write(last)
  }

  async scrub({ bytesPerSecondMax, onlyNew }: ScrubOptions = {}): Promise<CheckReport> {
    this.throwIfFailed()
    const rate = bytesPerSecondMax ?? Number.POSITIVE_INFINITY
    const pace = async (bytes: number): Promise<void> => {
      this.throwIfFailed()
      if (this.isClosed) throw new Error('the store was closed while it was scrubbed')
      await pause(systemClock, (bytes / rate) * 1000)
    }
    try {
      return await (onlyNew === true ? this.verified.checkNew(pace) : this.verified.scrub(pace))
    } catch (error) {
      throw this.fail(error)
    }
  }

  distrustTables(): void {
    this.verified.distrust()
  }

  async close(): Promise<void> {
    this.isClosed = true
    await this.lastWrite
    await this.verified.close()
    await this.heldFiles?.close()
    await this.db.close()
    openHere.delete(this.directory)
  }

  private getAt(key: Uint8Array, snapshot?: Snapshot): Uint8Array | undefined {
    this.throwIfFailed()
    try {
      const fromMs = this.blockingReads.begin()
      const stored =
        snapshot === undefined ? this.db.getSync(key) : this.db.getSync(key, { snapshot })
      this.blockingReads.end(fromMs, stored?.length ?? 0)
      return stored === undefined ? undefined : decodeStoredValue(key, stored)
    } catch (error) {
      throw this.fail(error, key)
    }
  }

  private async getManyAt(
    keys: readonly Uint8Array[],
    priority: ReadPriority,
    snapshot?: Snapshot,
  ): Promise<Values> {
    this.throwIfFailed()
    try {
      // Handing a read to a thread costs more than a few rows from the page cache do.
      const isOneRead = !this.isCold && priority === 'soon' && keys.length > 0
      const reads = (isOneRead ? [[...keys]] : splitIntoReads(keys)).map((some) =>
        this.reads.run(priority, () => this.db.getMany(some, { snapshot })),
      )
      const stored: Values = (await Promise.all(reads)).flat()
      return stored.map((value, at) => value && decodeStoredValue(keys[at] as Uint8Array, value))
    } catch (error) {
      throw this.fail(error)
    }
  }

  private async writeNow(batch: LevelBatch): Promise<void> {
    try {
      this.throwIfFailed()
      assert(!this.writing, 'one write is in flight at a time (STORAGE-6)')
      this.writing = true
      await this.compactor?.makeRoom(batch.bytes)
      await this.writeBatch(batch)
    } catch (error) {
      throw this.fail(error)
    } finally {
      this.writing = false
      this.writesQueued -= 1
    }
  }

  private async writeBatch(batch: LevelBatch): Promise<void> {
    const metadata = this.metadataAfter(batch)
    const counts = countsAfter(this.counts, batch.touched)
    batch.seal(encodeCounts(counts))
    await batch.chained.write({ sync: true })
    this.counts = counts
    if (metadata === undefined) return
    this.metadata = metadata
    if (this.metadataCopyFile === undefined) return
    await writeMetadataCopy(this.metadataCopyFile, {
      generation: readGeneration(metadata),
      metadata,
    })
  }

  /**
   * Returns the node metadata after `batch`, or undefined if the batch does not change it. A batch
   * that does also gets the next generation number.
   */
  private metadataAfter(batch: LevelBatch): Map<string, Uint8Array> | undefined {
    if (batch.metadata.size === 0) return undefined
    if (!batch.metadata.has(generationEntry)) {
      const generation = encodeGeneration(readGeneration(this.metadata) + 1)
      batch.put(nodeMetadataKey(generationEntry), generation)
    }
    const metadata = new Map(this.metadata)
    for (const [name, value] of batch.metadata) {
      if (value === undefined) metadata.delete(name)
      else metadata.set(name, value)
    }
    return metadata
  }

  private async *readPages(
    range: ScanRange,
    snapshot: Snapshot | undefined,
  ): AsyncGenerator<Row[]> {
    this.throwIfFailed()
    const options: IteratorOptions<Uint8Array, Uint8Array> = {
      gte: range.from,
      lt: range.until,
      reverse: range.reverse ?? false,
      limit: range.limitRows ?? -1,
      highWaterMarkBytes: range.bytesPerRead ?? stateLimits.pageBytesMax,
    }
    if (snapshot !== undefined) options.snapshot = snapshot
    const iterator = this.db.iterator<Uint8Array, Uint8Array>(options)
    const { pageRowsMax, coldPageRowsMax, wholePageRowsMax } = stateLimits
    const { isWhole = false, priority = isWhole ? 'scan' : 'urgent' } = range
    const partRowsMax = priority === 'scan' && this.isCold ? coldPageRowsMax : pageRowsMax
    const rowsMax = isWhole ? wholePageRowsMax : partRowsMax
    try {
      for (let rows = Math.max(1, range.firstPageRows ?? rowsMax); ; rows *= 2) {
        const page = await this.reads.run(priority, () =>
          this.nextPage(iterator, Math.min(rows, rowsMax)),
        )
        if (page.length === 0) return
        yield page
      }
    } finally {
      await iterator.close()
    }
  }

  private async nextPage(
    iterator: Iterator<Database, Uint8Array, Uint8Array>,
    rows: number,
  ): Promise<Row[]> {
    try {
      this.throwIfFailed()
      const page = await iterator.nextv(rows)
      return page.map(([key, stored]) => ({ key, value: decodeStoredValue(key, stored) }))
    } catch (error) {
      throw this.fail(error)
    }
  }

  private throwIfFailed(): void {
    if (this.failure !== undefined) throw this.failure
  }

  /** Remembers a failure of the disk (STORAGE-8); anything else is our bug and passes through. */
  private fail(error: unknown, key?: Uint8Array): unknown {
    const failure = toStateFailure(error, { directory: this.directory, key })
    // An unreadable sector leaves no suspicion, but the next start has to find it too.
    if (failure?.code === 'DISK_FAILED' || isLost(error)) this.distrustTables()
    if (this.failure === undefined && failure instanceof StateDamageError) {
      noteSuspicion(this.directory, failure.what)
    }
    this.failure ??= failure
    return failure ?? error
  }
}

type Snapshot = ReturnType<Database['snapshot']>

/** The types of `level` cover only the methods that browsers have too. */
interface NodeOnly {
  getProperty(name: string): string
  compactRange(from: Uint8Array, through: Uint8Array): Promise<void>
  approximateSize(from: Uint8Array, until: Uint8Array): Promise<number>
}
