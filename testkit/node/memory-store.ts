// The state store as a sorted array, for a node that need not outlive its process.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { compareBytes } from '#base/order'
import { keys, type ReadView, type Row, type StateBatch, type StateStore } from '#storage'

type ScanRange = Parameters<StateStore['scan']>[0]
type KeyRange = Parameters<StateStore['clear']>[0]

const pageRowsMax = 1_000

class MemoryBatch implements StateBatch {
  /** A change without a value is a deletion. Bytes are copied, because callers reuse buffers. */
  readonly changes: { readonly key: Uint8Array; readonly value?: Uint8Array }[] = []
  bytes = 0

  get size(): number {
    return this.changes.length
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.changes.push({ key: Buffer.from(key), value: Buffer.from(value) })
    this.bytes += key.length + value.length
  }

  del(key: Uint8Array): void {
    this.changes.push({ key: Buffer.from(key) })
    this.bytes += key.length
  }
}

export class MemoryStore implements StateStore {
  readonly damagedRaftGroups = []
  readonly failure = undefined
  /** The rows, sorted by key. */
  private rows: Row[] = []
  /** Open views of `rows`. While there are any, a write changes a copy. */
  private readers = new Set<ReadView>()

  get(key: Uint8Array): Uint8Array | undefined {
    return valueIn(this.rows, key)
  }

  batch(): StateBatch {
    return new MemoryBatch()
  }

  async write(batch: StateBatch): Promise<void> {
    assert(batch instanceof MemoryBatch, 'a batch comes from this store')
    if (this.readers.size > 0) {
      this.rows = [...this.rows]
      this.readers = new Set()
    }
    for (const { key, value } of batch.changes) {
      const at = positionIn(this.rows, key)
      const count = hasAt(this.rows, at, key) ? 1 : 0
      if (value === undefined) this.rows.splice(at, count)
      else this.rows.splice(at, count, { key, value })
    }
  }

  scan(range: ScanRange, view?: ReadView): AsyncIterable<readonly Row[]> {
    return view === undefined ? pagesOf(rowsIn(this.rows, range)) : view.scan(range)
  }

  view(): ReadView {
    const { rows, readers } = this
    const view: ReadView = {
      get: (key) => valueIn(rows, key),
      scan: (range) => pagesOf(rowsIn(rows, range)),
      close: async () => void readers.delete(view),
    }
    readers.add(view)
    return view
  }

  async sizeOf(range: KeyRange): Promise<number> {
    const rows = rowsIn(this.rows, range)
    return rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
  }

  async clear(range: KeyRange): Promise<void> {
    const batch = this.batch()
    for (const { key } of rowsIn(this.rows, range)) batch.del(key)
    await this.write(batch)
  }

  async eraseRaftGroup(group: RaftGroupId): Promise<void> {
    await this.clear(keys.raftGroupRange(group))
  }

  async scrub(): ReturnType<StateStore['scrub']> {
    return { tables: 0, bytes: 0 }
  }

  async close(): Promise<void> {}
}

function rowsIn(rows: readonly Row[], range: ScanRange): Row[] {
  const { limitRows = Number.POSITIVE_INFINITY, reverse = false } = range
  const from = positionIn(rows, range.from)
  const until = positionIn(rows, range.until)
  if (reverse) return rows.slice(Math.max(from, until - limitRows), until).reverse()
  return rows.slice(from, Math.min(until, from + limitRows))
}

async function* pagesOf(rows: readonly Row[]): AsyncGenerator<readonly Row[]> {
  for (let at = 0; at < rows.length; at += pageRowsMax) yield rows.slice(at, at + pageRowsMax)
}

function valueIn(rows: readonly Row[], key: Uint8Array): Uint8Array | undefined {
  const at = positionIn(rows, key)
  return hasAt(rows, at, key) ? rows[at]?.value : undefined
}

function hasAt(rows: readonly Row[], at: number, key: Uint8Array): boolean {
  const row = rows[at]
  return row !== undefined && compareBytes(row.key, key) === 0
}

/** Returns the position at which `key` is, or would be inserted, by binary search. */
function positionIn(rows: readonly Row[], key: Uint8Array): number {
  let from = 0
  let until = rows.length
  while (from < until) {
    const middle = (from + until) >> 1
    if (compareBytes(rows[middle]?.key ?? key, key) < 0) from = middle + 1
    else until = middle
  }
  return from
}
