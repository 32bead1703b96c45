// The state of all groups of a node, on LevelDB. Owns: the order and the durability of writes,
// reads, views.  Does not: know what a value means (the engine's records) or how it is checked
// (state-batch.ts, STORAGE-7).
//   STORAGE-1. A crash at any byte leaves a prefix of the written batches, each whole or absent.
//   STORAGE-5. Every batch is synced before write() resolves. LevelDB starts a new log file now and
//       then; an unsynced batch in the old file could be lost while a younger one in the new file
//       survives.
//   STORAGE-6. Writes reach LevelDB one at a time, in the order of the calls: two in its thread
//       pool may swap.
//   STORAGE-8. The first failure is the last: from then on every call throws it, and the node
//       stops.

import { resolve } from 'node:path'
import type { Iterator, IteratorOptions } from 'level'
import { assert } from '#base/assert'
import type { GroupId } from '#base/brand'
import { pause, systemClock } from '#base/clock'
import type { DamagedGroup } from '#raft/host/ports'
import {
  allFactsRange,
  countsKey,
  groupRange,
  installKey,
  nodeMetadataKey,
  parseKey,
  stagedRange,
} from './keys.ts'
import { readFactSheet, writeFactSheet } from './node-metadata.ts'
import { LevelBatch, openValue, Scratch, type StateBatch, stateLimits } from './state-batch.ts'
import { type CheckReport, checkTablesOnline } from './state-check.ts'
import { countsAfter, decodeCounts, encodeCounts } from './state-counts.ts'
import {
  StateDamageError,
  type StateFailure,
  StateLockedError,
  toStateFailure,
} from './state-errors.ts'
import { type Database, openSound } from './state-opening.ts'
import { noteSuspicion } from './state-quarantine.ts'
import {
  damagedFact,
  damagedIn,
  encodeGeneration,
  generationFact,
  generationOf,
} from './state-salvage.ts'

export { type StateBatch, stateLimits } from './state-batch.ts'

export interface Row {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

export interface ScanRange {
  readonly from: Uint8Array
  readonly until: Uint8Array
  readonly limitRows?: number
  readonly reverse?: boolean
  /** All of it is wanted: pages as large as they may be, since each one is a turn of its own. */
  readonly isWhole?: boolean
}

export interface ReadView {
  get(key: Uint8Array): Uint8Array | undefined
  scan(range: ScanRange): AsyncIterable<readonly Row[]>
  close(): Promise<void>
}

export interface StateStore {
  /**
   * The payload; undefined: absent. Throws StateDamageError when it is not what was written
   * (STORAGE-7).
   */
  get(key: Uint8Array): Uint8Array | undefined
  /** An empty batch. Hand each one to {@link write}: an abandoned one stays in memory. */
  batch(): StateBatch
  /** Atomic, and on disk when it resolves (STORAGE-5). The batch is used up. */
  write(batch: StateBatch): Promise<void>
  /** Rows in `[from, until)` in key order, in pages, all of one moment. */
  scan(range: ScanRange, view?: ReadView): AsyncIterable<readonly Row[]>
  /** The state of this moment, until closed. */
  view(): ReadView
  /** What the range takes in files, about: the last few MiB written are not in them yet. */
  sizeOf(range: { from: Uint8Array; until: Uint8Array }): Promise<number>
  /** Removes a range in synced batches. A crash leaves some of it: call again. */
  clear(range: { from: Uint8Array; until: Uint8Array }): Promise<void>
  /**
   * Groups whose rows were damaged and are gone, at this opening or at an earlier one, until
   * {@link eraseGroup}. Nothing of them is here any more.
   */
  readonly damagedGroups: readonly DamagedGroup[]
  /** Forgets a group durably: its rows, what is staged for it, and that it was damaged. */
  eraseGroup(group: GroupId): Promise<void>
  /** Reads every live table file and checks every block; fails the store if one is damaged. */
  scrub(options?: ScrubOptions): Promise<CheckReport>
  /** Set once (STORAGE-8): the node has to stop. */
  readonly failure: StateFailure | undefined
  close(): Promise<void>
}

export interface ScrubOptions {
  /** The scrub takes its time, so that others have the disk. */
  readonly bytesPerSecondMax?: number
}

export interface StateStoreOptions {
  /** The second home of the node's facts (node-metadata.ts). */
  readonly metadataCopyFile?: string
  /** Measured with 273-byte records: 140 bytes a row on disk instead of 302. */
  readonly compression?: boolean
  /** Whose it is. Absent: nobody else has the same state. */
  readonly node?: number
  readonly writeBufferBytes?: number
  readonly cacheBytes?: number
  readonly maxFileBytes?: number
  /**
   * What is read before LevelDB may touch it: everything, or all but the data blocks (see scrub).
   */
  readonly verify?: 'full' | 'structure'
}

/**
 * Opens or creates the state in `directory`. LevelDB never sees damage: sound groups are saved into
 * a fresh state and the damaged one is put aside. Throws STATE_DAMAGED when even that can not be.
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
 * Directories that this process has open. LevelDB would refuse a second opening as well, but in
 * doing so it closes a handle of the LOCK file, and with that the process loses its lock against
 * others.
 */
const openHere = new Set<string>()

async function open(directory: string, options: StateStoreOptions): Promise<StateStore> {
  const db = await openSound(directory, options)
  const store = new LevelStateStore(db, directory, options.metadataCopyFile)
  try {
    await store.start()
    return store
  } catch (error) {
    await store.close()
    throw error
  }
}

// ------------------------------------------------------------------------------------------- store

type ScanOptions = IteratorOptions<Uint8Array, Uint8Array>

class LevelStateStore implements StateStore {
  failure: StateFailure | undefined
  private readonly db: Database
  private readonly directory: string
  private readonly metadataCopyFile: string | undefined
  private facts = new Map<string, Uint8Array>()
  private counts = new Map<number, number>()
  private readonly scratch = new Scratch()
  /** Ends when every write called so far has ended (STORAGE-6). */
  private lastWrite: Promise<void> = Promise.resolve()
  private writesQueued = 0
  private writing = false
  private viewsOpen = 0
  private isClosed = false

  constructor(db: Database, directory: string, metadataCopyFile: string | undefined) {
    this.db = db
    this.directory = directory
    this.metadataCopyFile = metadataCopyFile
  }

  /** Reads what every batch goes on from, and sees that both homes know the same facts. */
  async start(): Promise<void> {
    const counts = this.getAt(countsKey())
    if (counts !== undefined) this.counts = decodeCounts(counts)
    for await (const page of this.scan(allFactsRange())) {
      for (const { key, value } of page) {
        const parsed = parseKey(key)
        assert(parsed?.type === 'node', 'the range of facts holds nothing else')
        this.facts.set(parsed.name, value.slice())
      }
    }
    if (this.metadataCopyFile !== undefined) await this.settleFacts(this.metadataCopyFile)
  }

  get damagedGroups(): readonly DamagedGroup[] {
    return damagedIn(this.facts)
  }

  private async settleFacts(file: string): Promise<void> {
    const sheet = await readFactSheet(file)
    const generation = generationOf(this.facts)
    if (sheet === undefined || sheet.generation < generation) {
      // A directory from before there was a second home, or a crash between the two writes.
      await writeFactSheet(file, { generation, facts: this.facts })
    } else if (sheet.generation > generation) {
      // The state is older than it was: the log decides what that means for each group.
      const batch = new LevelBatch(this.db, this.scratch)
      for (const [name, value] of sheet.facts) batch.put(nodeMetadataKey(name), value)
      await this.writeBatch(batch)
      this.facts = new Map(sheet.facts)
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.getAt(key)
  }

  batch(): StateBatch {
    this.assertSound()
    return new LevelBatch(this.db, this.scratch)
  }

  write(batch: StateBatch): Promise<void> {
    assert(batch instanceof LevelBatch, 'a batch comes from this store')
    assert(this.writesQueued < stateLimits.writesQueuedMax, 'writes stay within writesQueuedMax')
    this.writesQueued += 1
    const result = this.lastWrite.then(() => this.writeNow(batch))
    // The caller has `result`; the writes behind it are stopped by STORAGE-8.
    this.lastWrite = result.catch(() => {})
    return result
  }

  scan(range: ScanRange, view?: ReadView): AsyncIterable<readonly Row[]> {
    return view === undefined ? this.pages(range, undefined) : view.scan(range)
  }

  view(): ReadView {
    this.assertSound()
    assert(this.viewsOpen < stateLimits.viewsOpenMax, 'views stay within viewsOpenMax')
    this.viewsOpen += 1
    const snapshot = this.db.snapshot()
    let open = true
    return {
      get: (key) => this.getAt(key, snapshot),
      scan: (range) => this.pages(range, snapshot),
      close: async () => {
        if (!open) return
        open = false
        this.viewsOpen -= 1
        await snapshot.close()
      },
    }
  }

  async sizeOf(range: { from: Uint8Array; until: Uint8Array }): Promise<number> {
    this.assertSound()
    return await (this.db as Database & NodeOnly).approximateSize(range.from, range.until)
  }

  async clear(range: { from: Uint8Array; until: Uint8Array }): Promise<void> {
    this.assertSound()
    // Not LevelDB's own clear: its deletions are unsynced (STORAGE-5).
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

  async eraseGroup(group: GroupId): Promise<void> {
    // The marker goes first: without it, what is staged is nothing but remains (STORAGE-15).
    const batch = this.batch()
    batch.del(installKey(group))
    await this.write(batch)
    const damaged = damagedFact(group)
    await this.clear(stagedRange(group))
    await this.clear(groupRange(group))
    if (!this.facts.has(damaged)) return
    const last = this.batch()
    last.del(nodeMetadataKey(damaged))
    await this.write(last)
  }

  async scrub({ bytesPerSecondMax }: ScrubOptions = {}): Promise<CheckReport> {
    this.assertSound()
    const rate = bytesPerSecondMax ?? Number.POSITIVE_INFINITY
    try {
      return await checkTablesOnline(this.directory, async (bytes) => {
        this.assertSound()
        if (this.isClosed) throw new Error('the store was closed while it was scrubbed')
        await pause(systemClock, (bytes / rate) * 1000)
      })
    } catch (error) {
      throw this.fail(error)
    }
  }

  async close(): Promise<void> {
    this.isClosed = true
    await this.lastWrite
    await this.db.close()
    openHere.delete(this.directory)
  }

  private getAt(key: Uint8Array, snapshot?: Snapshot): Uint8Array | undefined {
    this.assertSound()
    try {
      const stored =
        snapshot === undefined ? this.db.getSync(key) : this.db.getSync(key, { snapshot })
      return stored === undefined ? undefined : openValue(key, stored)
    } catch (error) {
      throw this.fail(error, key)
    }
  }

  private async writeNow(batch: LevelBatch): Promise<void> {
    try {
      this.assertSound()
      assert(!this.writing, 'one write is in flight at a time (STORAGE-6)')
      this.writing = true
      await this.writeBatch(batch)
    } catch (error) {
      throw this.fail(error)
    } finally {
      this.writing = false
      this.writesQueued -= 1
    }
  }

  private async writeBatch(batch: LevelBatch): Promise<void> {
    const facts = this.factsAfter(batch)
    const counts = countsAfter(this.counts, batch.touched)
    batch.seal(encodeCounts(counts))
    await batch.chained.write({ sync: true })
    this.counts = counts
    if (facts === undefined) return
    this.facts = facts
    if (this.metadataCopyFile === undefined) return
    await writeFactSheet(this.metadataCopyFile, { generation: generationOf(facts), facts })
  }

  /** Undefined: the batch changes none. Otherwise it gets their next generation. */
  private factsAfter(batch: LevelBatch): Map<string, Uint8Array> | undefined {
    if (batch.facts.size === 0) return undefined
    if (!batch.facts.has(generationFact)) {
      const generation = encodeGeneration(generationOf(this.facts) + 1)
      batch.put(nodeMetadataKey(generationFact), generation)
    }
    const facts = new Map(this.facts)
    for (const [name, value] of batch.facts) {
      if (value === undefined) facts.delete(name)
      else facts.set(name, value)
    }
    return facts
  }

  private async *pages(range: ScanRange, snapshot: Snapshot | undefined): AsyncGenerator<Row[]> {
    this.assertSound()
    const options: ScanOptions = {
      gte: range.from,
      lt: range.until,
      reverse: range.reverse ?? false,
      limit: range.limitRows ?? -1,
      highWaterMarkBytes: stateLimits.pageBytesMax,
    }
    if (snapshot !== undefined) options.snapshot = snapshot
    const iterator = this.db.iterator<Uint8Array, Uint8Array>(options)
    const { pageRowsMax, wholePageRowsMax } = stateLimits
    const rows = range.isWhole === true ? wholePageRowsMax : pageRowsMax
    try {
      for (;;) {
        const page = await this.nextPage(iterator, rows)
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
      this.assertSound()
      const page = await iterator.nextv(rows)
      return page.map(([key, stored]) => ({ key, value: openValue(key, stored) }))
    } catch (error) {
      throw this.fail(error)
    }
  }

  private assertSound(): void {
    if (this.failure !== undefined) throw this.failure
  }

  /** Remembers a failure of the disk (STORAGE-8); anything else is our bug and passes through. */
  private fail(error: unknown, key?: Uint8Array): unknown {
    const place = key === undefined ? {} : { key }
    const failure = toStateFailure(error, { directory: this.directory, ...place })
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
  approximateSize(from: Uint8Array, until: Uint8Array): Promise<number>
}
