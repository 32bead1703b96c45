// Holds a shard's stored records as bytes, from when they are read on the thread pool until the
// state machine asks for them. The machine is synchronous, so whoever is about to use it loads the
// records first. Otherwise the whole node would stand still for each read of the disk.
//
//   machine ──▶ its decoded records ──▶ this cache ──▶ a blocking read of the store
//                                           ▲
//               entries, grants, queries and due timers load rows here
//
//   READ-3. The machine never sees an outdated row. It hides a record's row from the record's first
//       change to the end of the flush, and at that moment the row is dropped, even if its read is
//       still under way. A snapshot replaces the cache together with the machine.
//   READ-4. Loading is only a hint. A record that was not loaded is read at once when it is needed.

import type { RaftGroupId } from '#base/brand'
import {
  createMachine,
  type DueRow,
  type OwnedMachine,
  occurrenceKey,
  type RecordChange,
  type RecordLoader,
  type RecordReader,
  type RecordType,
  type ShardMeta,
} from '#machine'
import { keys, type ReadPriority, readPriorities, splitIntoReads, type StateStore } from '#storage'
import type { CacheBounds } from './backlog-budget.ts'
import { decodeOutcomeList } from './codec/outcome-codec.ts'
import { decodeReservation, decodeSchedule, decodeTask } from './codec/record-codec.ts'
import { type CachedRow, type RowBudget, rowBudgetOf } from './row-budget.ts'

/** The longest chain of records that `gather` follows, as from a task to its ancestors. */
const roundsMax = 6

const keyBuilders = {
  task: keys.taskKey,
  schedule: keys.scheduleKey,
  reservation: keys.reservationKey,
  outcomes: keys.outcomesKey,
} as const

/** The promise never rejects. It is undefined if there is nothing to wait for. */
export type Loading = Promise<void> | undefined

interface Wanted {
  readonly type: RecordType
  readonly key: string
  readonly dueMs?: number
}

export interface RowCacheOptions {
  readonly store: StateStore
  readonly group: RaftGroupId
  readonly meta: ShardMeta
  /** Called when records have arrived that the leader's scheduler has asked for. */
  readonly onArrival: () => void
  readonly budget?: RowBudget
  readonly bounds?: Partial<CacheBounds>
}

export class RowCache implements RecordLoader {
  /** The state machine that reads through this cache. */
  readonly machine: OwnedMachine
  readonly #options: RowCacheOptions
  readonly #budget: RowBudget
  readonly #tables: Record<RecordType, Map<string, CachedRow>> = {
    task: new Map(),
    schedule: new Map(),
    reservation: new Map(),
    outcomes: new Map(),
  }
  /** The reads whose end wakes the scheduler. */
  readonly #awaitedReads = new WeakSet<object>()
  #isClosed = false

  constructor(options: RowCacheOptions) {
    this.#options = options
    this.#budget = options.budget ?? rowBudgetOf(options.store)
    const records: RecordReader = {
      readTask: (key) => {
        const bytes = this.#get('task', key)
        return bytes && decodeTask(bytes, key)
      },
      readSchedule: (key) => {
        const bytes = this.#get('schedule', key)
        return bytes && decodeSchedule(bytes)
      },
      readReservation: (key) => {
        const bytes = this.#get('reservation', key)
        return bytes && decodeReservation(bytes)
      },
      readOutcomeList: (key) => {
        const bytes = this.#get('outcomes', key)
        return bytes && decodeOutcomeList(bytes)
      },
    }
    const { meta, bounds = {} } = options
    this.machine = createMachine({ records, loader: this, meta, bounds })
  }

  get isCold(): boolean {
    return !this.#isClosed && this.#options.store.isCold
  }

  wouldBlock(type: RecordType, key: string): boolean {
    return this.isCold && !this.isAtHand(type, key)
  }

  request(type: RecordType, first: string, listNext: () => readonly string[]): void {
    const { onArrival } = this.#options
    // The scheduler asks again in each of its steps until the first record has arrived.
    if (this.#tables[type].get(first)?.read?.priority !== 'soon') {
      void this.load(type, [first, ...listNext()], 'soon')
    }
    const read = this.#tables[type].get(first)?.read
    if (read === undefined || this.#awaitedReads.has(read)) return
    this.#awaitedReads.add(read)
    void read.done.then(onArrival)
  }

  /** Loads these records if the store is cold. */
  load(type: RecordType, recordKeys: readonly string[], priority: ReadPriority): Loading {
    if (!this.isCold) return undefined
    return this.#load(
      recordKeys.map((key) => ({ type, key })),
      priority,
    )
  }

  loadTasks(taskKeys: readonly string[], priority: ReadPriority): Loading {
    return this.load('task', taskKeys, priority)
  }

  /**
   * Loads what these timers will need when they fire. It does so even if the store is not known to
   * be cold, because a node that has been quiet finds that out too late.
   */
  loadAhead(timers: readonly DueRow[]): Loading {
    const wanted = timers.flatMap(({ kind, key, dueMs }): Wanted[] => {
      if (kind === 'FIRE') return [{ type: 'task', key, dueMs }]
      if (kind !== 'SCHEDULE') return []
      const run: Wanted = { type: 'task', key: occurrenceKey(key, dueMs), dueMs }
      return [{ type: 'schedule', key, dueMs }, run]
    })
    return this.#isClosed ? undefined : this.#load(wanted, 'ahead')
  }

  /**
   * Loads the records that `visit` reads, if the store is cold. A record that is on disk looks
   * absent to it. It is called again once those have arrived, because they may name others.
   */
  gather(visit: (records: RecordReader) => void, priority: ReadPriority, round = 1): Loading {
    if (!this.isCold || round > roundsMax) return undefined
    const { machine } = this
    const wanted: Wanted[] = []
    const has = (type: RecordType, key: string): boolean => {
      if (this.isAtHand(type, key)) return true
      wanted.push({ type, key })
      return false
    }
    visit({
      readTask: (key) => (has('task', key) ? machine.readTask(key) : undefined),
      readSchedule: (key) => (has('schedule', key) ? machine.readSchedule(key) : undefined),
      readReservation: (key) =>
        has('reservation', key) ? machine.readReservation(key) : undefined,
      readOutcomeList: (key) => (has('outcomes', key) ? machine.readOutcomeList(key) : undefined),
    })
    // If a row cannot be decoded, the caller's own read will report that.
    return this.#load(wanted, priority)
      ?.then(() => this.gather(visit, priority, round + 1))
      .catch(() => {})
  }

  /** Drops the rows that a flush has replaced, and tells the machine that it has ended (READ-3). */
  confirmFlush(changes: readonly RecordChange[]): void {
    changes.forEach(({ type, key }) => {
      const row = this.#tables[type].get(key)
      if (row !== undefined) this.#budget.drop(row)
    })
    this.machine.changesWritten()
  }

  /** Drops all rows. From now on, every read goes to the store. */
  close(): void {
    this.#isClosed = true
    for (const table of Object.values(this.#tables)) {
      for (const row of table.values()) this.#budget.drop(row)
    }
  }

  #get(type: RecordType, key: string): Uint8Array | undefined {
    const row = this.#tables[type].get(key)
    if (row !== undefined && row.read === undefined && row.value !== 'large') {
      return row.value === 'absent' ? undefined : row.value
    }
    const { store, group } = this.#options
    return store.get(type === 'task' ? keys.lendTaskKey(group, key) : keyBuilders[type](group, key))
  }

  /** Whether the machine can read the record, or its absence, without the disk. */
  isAtHand(type: RecordType, key: string): boolean {
    if (this.machine.ahead.isInMemory(type, key)) return true
    const row = this.#tables[type].get(key)
    return row !== undefined && row.read === undefined
  }

  #load(wanted: readonly Wanted[], priority: ReadPriority): Loading {
    if (wanted.length === 0) return undefined
    const waits = new Set<Promise<void>>()
    const unread = new Map<CachedRow, Uint8Array>()
    const rank = readPriorities.indexOf(priority)
    for (const { type, key, dueMs } of wanted) {
      const known = this.#tables[type].get(key)
      if (known !== undefined && dueMs !== undefined) this.#budget.keepFor(known, dueMs)
      if (this.isAtHand(type, key)) continue
      // A read with a lower priority may be far back in the queue, so that row is read twice.
      if (known?.read && readPriorities.indexOf(known.read.priority) <= rank) {
        waits.add(known.read.done)
        continue
      }
      const storeKey = keyBuilders[type](this.#options.group, key)
      unread.set(known ?? addRow(this.#tables[type], key, dueMs), storeKey)
    }
    for (const some of splitIntoReads([...unread])) {
      const read = { priority, done: this.#read(some, priority) }
      for (const [row] of some) row.read = read
      waits.add(read.done)
    }
    return waits.size === 0 ? undefined : Promise.all(waits).then(() => {})
  }

  async #read(rows: readonly [CachedRow, Uint8Array][], priority: ReadPriority): Promise<void> {
    const storeKeys = rows.map(([, storeKey]) => storeKey)
    const values = await this.#options.store.getMany(storeKeys, priority).catch(() => undefined)
    // A failure of the store is final (STORAGE-8), so the caller's own read will report it.
    if (values === undefined) return this.close()
    for (const [at, [row]] of rows.entries()) {
      const isCurrent = row.table.get(row.key) === row
      if (isCurrent && row.read !== undefined) this.#budget.fill(row, values[at])
    }
  }
}

/** Marks a new row as unread until its read has been started. */
const notStarted = { priority: 'scan', done: Promise.resolve() } as const

function addRow(table: CachedRow['table'], key: string, dueMs: number | undefined): CachedRow {
  const row: CachedRow = {
    key,
    table,
    read: notStarted,
    value: 'absent',
    bytes: 0,
    dueMs,
    previous: undefined,
    next: undefined,
  }
  table.set(key, row)
  return row
}
