// A state store that keeps its rows in a sorted array and answers reads as LevelDB does. The test
// kit runs its node on this store, and the simulation extends it with delays, crashes and damage.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { compareBytes } from '#base/order'
import { backlogRange } from './backlog-keys.ts'
import { installKey, type KeyRange, raftGroupRange, stagedRange } from './keys.ts'
import { type StateBatch, stateLimits } from './state-batch.ts'
import type { ReadView, Row, ScanRange, StateStore, Values } from './state-store.ts'

interface Change {
  readonly key: Uint8Array
  /** The new value, or undefined if the row is removed. */
  readonly value: Uint8Array | undefined
}

/** A batch copies its keys and values, because callers reuse their buffers. */
class MemoryBatch implements StateBatch {
  readonly changes: Change[] = []
  bytes = 0

  get size(): number {
    return this.changes.length
  }

  put(key: Uint8Array, value: Uint8Array): void {
    assert(value.length <= stateLimits.valueBytesMax, 'a value stays within valueBytesMax')
    this.add({ key: Buffer.from(key), value: Buffer.from(value) })
  }

  del(key: Uint8Array): void {
    this.add({ key: Buffer.from(key), value: undefined })
  }

  private add(change: Change): void {
    assert(change.key.length > 0, 'a key is not empty')
    this.changes.push(change)
    this.bytes += change.key.length + (change.value?.length ?? 0)
  }
}

/** The rows are separate from the store so that they can outlive it, as the files on a disk do. */
export class SortedRows {
  private rows: Row[] = []

  /** A write replaces the array and never changes it, so a view can simply keep it. */
  get current(): readonly Row[] {
    return this.rows
  }

  /** Replaces all rows by the given ones, which must be sorted. */
  replace(rows: Row[]): void {
    this.rows = rows
  }

  /** Merges the batch in one pass. Inserting row by row would move the whole array each time. */
  apply(batch: StateBatch): void {
    assert(batch instanceof MemoryBatch, 'a batch comes from this store')
    const { rows } = this
    const changes = batch.changes.toSorted((a, b) => compareBytes(a.key, b.key))
    if (changes[0] === undefined) return
    const first = findPosition(rows, changes[0].key)
    const merged: Row[] = []
    let next = first
    for (const { key, value } of changes) {
      for (const at = findPosition(rows, key); next < at; next += 1) merged.push(rows[next] as Row)
      if (hasKey(rows[next], key)) next += 1
      // The sort is stable, so the last change of a key wins.
      if (hasKey(merged.at(-1), key)) merged.pop()
      if (value !== undefined) merged.push({ key, value })
    }
    this.rows = rows.slice(0, first).concat(merged, rows.slice(next))
  }
}

export class MemoryStateStore implements StateStore {
  damagedRaftGroups: StateStore['damagedRaftGroups'] = []
  failure: StateStore['failure']
  isCold = false
  private readonly rows: SortedRows
  private readonly views = new Set<ReadView>()

  constructor(rows: SortedRows = new SortedRows()) {
    this.rows = rows
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.throwIfFailed()
    return this.readValue(this.rows.current, key)
  }

  async getMany(keys: readonly Uint8Array[]): Promise<Values> {
    this.throwIfFailed()
    return keys.map((key) => this.readValue(this.rows.current, key))
  }

  batch(): StateBatch {
    this.throwIfFailed()
    return new MemoryBatch()
  }

  async write(batch: StateBatch): Promise<void> {
    this.rows.apply(batch)
  }

  scan(range: ScanRange, view?: ReadView): AsyncIterable<readonly Row[]> {
    return view?.scan(range) ?? this.readPages(selectRows(this.rows.current, range))
  }

  view(): ReadView {
    this.throwIfFailed()
    assert(this.views.size < stateLimits.viewsOpenMax, 'views stay within viewsOpenMax')
    const { current } = this.rows
    const isCold = (): boolean => this.isCold
    const view: ReadView = {
      get: (key) => this.readValue(current, key),
      getMany: async (keys) => keys.map((key) => this.readValue(current, key)),
      get isCold() {
        return isCold()
      },
      scan: (range) => this.readPages(selectRows(current, range)),
      close: async () => {
        this.views.delete(view)
      },
    }
    this.views.add(view)
    return view
  }

  async sizeOf(range: KeyRange): Promise<number> {
    this.throwIfFailed()
    const rows = selectRows(this.rows.current, range)
    return rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
  }

  async clear(range: KeyRange): Promise<void> {
    this.throwIfFailed()
    for (const page of splitIntoPages(selectRows(this.rows.current, range))) {
      const batch = this.batch()
      for (const { key } of page) batch.del(key)
      await this.write(batch)
    }
  }

  async eraseRaftGroup(group: RaftGroupId): Promise<void> {
    const batch = this.batch()
    batch.del(installKey(group))
    await this.write(batch)
    await this.clear(backlogRange(group))
    await this.clear(stagedRange(group))
    await this.clear(raftGroupRange(group))
  }

  async scrub(): ReturnType<StateStore['scrub']> {
    return { tables: 0, bytes: 0 }
  }

  async close(): Promise<void> {}

  /** Runs for every row that is read. The simulation overrides it to report damaged rows. */
  protected checkRow(_row: Row): void {}

  protected throwIfFailed(): void {
    if (this.failure !== undefined) throw this.failure
  }

  private readValue(rows: readonly Row[], key: Uint8Array): Uint8Array | undefined {
    const row = rows[findPosition(rows, key)]
    if (!hasKey(row, key)) return undefined
    this.checkRow(row)
    return row.value
  }

  private async *readPages(rows: readonly Row[]): AsyncGenerator<readonly Row[]> {
    this.throwIfFailed()
    for (const page of splitIntoPages(rows)) {
      this.throwIfFailed()
      for (const row of page) this.checkRow(row)
      yield page
    }
  }
}

function selectRows(rows: readonly Row[], range: ScanRange): Row[] {
  const { limitRows = Number.POSITIVE_INFINITY, reverse = false } = range
  const from = findPosition(rows, range.from)
  const until = findPosition(rows, range.until)
  if (reverse) return rows.slice(Math.max(from, until - limitRows), until).toReversed()
  return rows.slice(from, Math.min(until, from + limitRows))
}

function* splitIntoPages(rows: readonly Row[]): Generator<readonly Row[]> {
  let page: Row[] = []
  let bytes = 0
  for (const row of rows) {
    bytes += row.key.length + row.value.length
    if (page.push(row) < stateLimits.pageRowsMax && bytes <= stateLimits.pageBytesMax) continue
    yield page
    page = []
    bytes = 0
  }
  if (page.length > 0) yield page
}

function hasKey(row: Row | undefined, key: Uint8Array): row is Row {
  return row !== undefined && compareBytes(row.key, key) === 0
}

/** Returns the position of the key, or the position at which it would be inserted. */
function findPosition(rows: readonly Row[], key: Uint8Array): number {
  let from = 0
  let until = rows.length
  while (from < until) {
    const middle = (from + until) >> 1
    if (compareBytes((rows[middle] as Row).key, key) < 0) from = middle + 1
    else until = middle
  }
  return from
}
