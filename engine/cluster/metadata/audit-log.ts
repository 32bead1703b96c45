// Who did what, as rows of the directory's state: on every node, never in memory as a whole.
// Owns: rows, what is kept.  Does not: know what is worth a row (api/audit/audit-trail.ts).
//   AUDIT-1. A row is written in the batch that writes the applied index: a crash loses none, and a
//        replica that was away gets them with its log or its snapshot.
//   AUDIT-2. No row holds the value of a credential: those of older versions are written anew.

import { Packr } from 'msgpackr'
import type { GroupId } from '#base/brand'
import { keys, type StateBatch, type StateStore } from '#storage'
import { withoutHeaderValue } from './audit-secrets.ts'

export const auditLimits = {
  /** Rows that are kept at most; the oldest go. */
  keptMax: 1_000_000,
  /** Bytes that are kept at most. */
  keptBytesMax: 1 << 30,
  /** Old rows that one flush removes. */
  removedPerFlushMax: 1_000,
  /** Rows that one flush looks through for values of credentials. */
  lookedThroughPerFlushMax: 2_000,
  /** Rows that one page of a list looks at, wanted or not. */
  rowsPerPageMax: 10_000,
} as const

/** Names that are written down with what was done. */
export interface AuditRecord {
  readonly id: string
  readonly atMs: number
  readonly actor: string
  readonly source: string
  readonly method: string
  readonly namespace: string
  readonly resource: string
  readonly status: number
  readonly requestId: string
  readonly change: string
}

export interface AuditPosition {
  readonly index: number
  readonly place: number
}

export interface AuditTotals {
  readonly count: number
  readonly bytes: number
  /**
   * No row up to this index holds the value of a credential. Absent in what older versions wrote:
   * they may have written some since.
   */
  readonly hiddenTo?: number
}

/** Rows without the values that they had. */
export interface HiddenRows {
  readonly rows: readonly (readonly [key: Uint8Array, value: Uint8Array])[]
  /** Undefined: there are no more. */
  readonly to: number | undefined
}

interface Row extends AuditPosition {
  readonly record: AuditRecord
}

const packr = new Packr({ useRecords: false })
const dayMs = 86_400_000

export class AuditLog {
  private readonly store: StateStore
  private readonly group: GroupId
  private readonly keptMs: number
  private totals: AuditTotals
  /** Not on disk yet, ascending. */
  private recent: Row[] = []
  private flushing: Row[] = []
  /** The rows that were there at the start hold no values of credentials (AUDIT-2). */
  isHidden = false

  constructor(options: {
    readonly store: StateStore
    readonly group: GroupId
    readonly totals: AuditTotals | undefined
    readonly keptDays: number
  }) {
    this.store = options.store
    this.group = options.group
    this.totals = options.totals ?? { count: 0, bytes: 0 }
    this.keptMs = options.keptDays * dayMs
  }

  append(index: number, records: readonly AuditRecord[]): void {
    for (const [place, record] of records.entries()) {
      this.recent.push({ index, place, record: withoutHeaderValue(record) })
    }
  }

  /** The oldest rows, if they are too old or too many: to be asked for before a flush is cut. */
  async outdated(nowMs: number): Promise<readonly Uint8Array[]> {
    const { keptMax, keptBytesMax, removedPerFlushMax: limitRows } = auditLimits
    const found: Uint8Array[] = []
    let { count, bytes } = this.totals
    for await (const page of this.store.scan({ ...keys.auditRange(this.group), limitRows })) {
      for (const { key, value } of page) {
        const { atMs } = packr.unpack(value) as AuditRecord
        const isKept = atMs >= nowMs - this.keptMs && count <= keptMax && bytes <= keptBytesMax
        if (isKept) return found
        found.push(key)
        count -= 1
        bytes -= value.length
      }
    }
    return found
  }

  /** Some of the rows that were there at the start (AUDIT-2): to be asked for as `outdated` is. */
  async hidden(): Promise<HiddenRows> {
    if (this.isHidden) return { rows: [], to: undefined }
    const rows: [Uint8Array, Uint8Array][] = []
    const { until } = keys.auditRange(this.group)
    const from = keys.auditKey(this.group, { index: (this.totals.hiddenTo ?? 0) + 1, place: 0 })
    const limitRows = auditLimits.lookedThroughPerFlushMax
    let looked = 0
    let last = 0
    for await (const page of this.store.scan({ from, until, limitRows })) {
      for (const { key, value } of page) {
        looked += 1
        const place = keys.parseKey(key)
        if (place?.type === 'audit') last = place.index
        const record = packr.unpack(value) as AuditRecord
        const without = withoutHeaderValue(record)
        if (without !== record) rows.push([key, packr.pack(without)])
      }
    }
    // The rest of the last entry comes with the next ones.
    return { rows, to: looked < limitRows ? undefined : last - 1 }
  }

  /** AUDIT-1. The sums as they are with this batch, at this index. */
  flushInto(
    batch: StateBatch,
    { outdated, hidden }: { readonly outdated: readonly Uint8Array[]; readonly hidden: HiddenRows },
    index: number,
  ): AuditTotals {
    let { count, bytes } = this.totals
    for (const [key, value] of hidden.rows) {
      bytes += value.length - (this.store.get(key)?.length ?? 0)
      batch.put(key, value)
    }
    const rewritten = new Map(hidden.rows.map(([key, value]) => [hexOf(key), value.length]))
    for (const key of outdated) {
      bytes -= rewritten.get(hexOf(key)) ?? this.store.get(key)?.length ?? 0
      count -= 1
      batch.del(key)
    }
    for (const row of this.recent) {
      const value = packr.pack(row.record)
      batch.put(keys.auditKey(this.group, row), value)
      bytes += value.length
      count += 1
    }
    this.flushing = this.recent
    this.recent = []
    this.isHidden = hidden.to === undefined
    this.totals = { count, bytes, hiddenTo: hidden.to ?? index }
    return this.totals
  }

  /** The flush is on disk. */
  flushed(): void {
    this.flushing = []
  }

  /** The newest first, before a position. */
  async list(query: {
    readonly before: AuditPosition | undefined
    readonly matches: (record: AuditRecord) => boolean
    readonly limit: number
  }): Promise<{ readonly records: AuditRecord[]; readonly next: AuditPosition | undefined }> {
    const records: AuditRecord[] = []
    let { before } = query
    for await (const row of this.rowsBefore(before)) {
      if (records.length >= query.limit) return { records, next: before }
      if (row === undefined) return { records, next: before }
      before = { index: row.index, place: row.place }
      if (query.matches(row.record)) records.push(withoutHeaderValue(row.record))
    }
    return { records, next: undefined }
  }

  /** Descending; undefined at the end of what one page may look at. */
  private async *rowsBefore(
    before: AuditPosition | undefined,
  ): AsyncGenerator<Row | undefined, void> {
    const inMemory = [...this.flushing, ...this.recent].reverse()
    const { from, until } = keys.auditRange(this.group)
    let end = before === undefined ? until : keys.auditKey(this.group, before)
    for (const row of inMemory) {
      if (before !== undefined && !isBefore(row, before)) continue
      yield row
      // What is written meanwhile is met once.
      end = keys.auditKey(this.group, row)
    }
    const limitRows = auditLimits.rowsPerPageMax
    let looked = 0
    for await (const page of this.store.scan({ from, until: end, reverse: true, limitRows })) {
      for (const { key, value } of page) {
        const place = keys.parseKey(key)
        if (place?.type !== 'audit') continue
        looked += 1
        yield { ...place, record: packr.unpack(value) as AuditRecord }
      }
    }
    if (looked === limitRows) yield undefined
  }
}

const hexOf = (key: Uint8Array): string => Buffer.from(key).toString('hex')

function isBefore(a: AuditPosition, b: AuditPosition): boolean {
  return a.index === b.index ? a.place < b.place : a.index < b.index
}
