// Bounds the memory of the rows that all row caches of a node hold (row-cache.ts).
//   READ-5. Rows that are read on demand displace only each other. Rows that are read ahead
//       displace nothing, because the oldest of them are needed first. Their reader stops
//       at the budget instead.

import { type Linked, LinkedList } from '#base/linked-list'
import { memoized } from '#engine/kernel/caches'
import { readHeapBytes, readMemoryPlan } from '#engine/kernel/memory-plan'
import type { ReadPriority, StateStore } from '#storage'

export const rowLimits = {
  demandBytesMax: 32 << 20,
  /** A node with a small heap uses `heapShare` of its size, though most of a row is outside it. */
  aheadBytesMax: 512 << 20,
  heapShare: 1 / 6,
  /** The memory of a row's key, buffer and bookkeeping. */
  overheadBytes: 350,
  /** A larger value is not held. Reading it has put it into the kernel's page cache. */
  valueBytesMax: 16 << 10,
  /** A row that no flush has replaced by then, as in a paused queue, gives up its room. */
  keptAfterDueMs: 300_000,
} as const

export interface CachedRow extends Linked<CachedRow> {
  readonly key: string
  /** The table that finds this row by its key. */
  readonly table: Map<string, CachedRow>
  /** The read that will bring the value. It is undefined once the value has arrived. */
  read: { readonly priority: ReadPriority; readonly done: Promise<void> } | undefined
  value: Uint8Array | 'absent' | 'large'
  bytes: number
  /** The time for which the row is read ahead, or undefined if it is read on demand. */
  dueMs: number | undefined
}

interface Pool {
  readonly rows: LinkedList<CachedRow>
  bytes: number
}

export class RowBudget {
  readonly #aheadBytesMax: number
  readonly #demandBytesMax = Math.min(rowLimits.demandBytesMax, readMemoryPlan().demandRowBytesMax)
  readonly #demand: Pool = { rows: new LinkedList(), bytes: 0 }
  readonly #ahead: Pool = { rows: new LinkedList(), bytes: 0 }

  constructor(heapBytes: number = readHeapBytes()) {
    this.#aheadBytesMax = Math.min(rowLimits.aheadBytesMax, heapBytes * rowLimits.heapShare)
  }

  get bytes(): number {
    return this.#demand.bytes + this.#ahead.bytes
  }

  get hasRoomAhead(): boolean {
    return this.#ahead.bytes < this.#aheadBytesMax
  }

  /** Gives a row the value that has been read for it. */
  fill(row: CachedRow, value: Uint8Array | undefined): void {
    const valueBytes = value?.length ?? 0
    const isLarge = valueBytes > rowLimits.valueBytesMax
    row.read = undefined
    row.value = isLarge ? 'large' : (value ?? 'absent')
    // A large value that is read ahead counts in full, or it would flood the page cache.
    row.bytes = rowLimits.overheadBytes + (isLarge && row.dueMs === undefined ? 0 : valueBytes)
    this.#link(row)
    const demand = this.#demand
    while (demand.bytes > this.#demandBytesMax) this.drop(demand.rows.first as CachedRow)
  }

  /** Protects a row that was read on demand as if it had been read ahead. */
  keepFor(row: CachedRow, dueMs: number): void {
    if (row.dueMs !== undefined) return
    if (row.read === undefined) this.#unlink(row)
    row.dueMs = dueMs
    if (row.read === undefined) this.#link(row)
  }

  drop(row: CachedRow): void {
    row.table.delete(row.key)
    if (row.read === undefined) this.#unlink(row)
  }

  dropOverdue(nowMs: number): void {
    const { rows } = this.#ahead
    const untilMs = nowMs - rowLimits.keptAfterDueMs
    while (rows.first?.dueMs !== undefined && rows.first.dueMs < untilMs) this.drop(rows.first)
  }

  #link(row: CachedRow): void {
    const pool = row.dueMs === undefined ? this.#demand : this.#ahead
    pool.rows.push(row)
    pool.bytes += row.bytes
  }

  #unlink(row: CachedRow): void {
    const pool = row.dueMs === undefined ? this.#demand : this.#ahead
    pool.rows.remove(row)
    pool.bytes -= row.bytes
  }
}

/** Returns the node's budget. Its shards share it, because they share the store. */
export const rowBudgetOf: (store: StateStore) => RowBudget = memoized(
  (_store: StateStore) => new RowBudget(),
)
