// Stores and lists the audit log. Its rows are part of the metadata group's state, so every node
// has them. They are keyed by Raft log index and position within the entry (`place`), and are never
// loaded as a whole.
//   AUDIT-1. A row is written in the same batch as the applied index: a crash loses none, and a
//       lagging replica gets them from the log or a snapshot.
//   AUDIT-2. No row holds a credential's value; rows written by older versions are redacted.

import { pack, unpack } from 'msgpackr'
import type { RaftGroupId } from '#base/brand'
import { keys, type StateBatch, type StateStore } from '#storage'

export const auditLimits = {
  /** The maximum number of rows. Beyond it, the oldest are removed. */
  keptMax: 1_000_000,
  /** The maximum total size of the rows. */
  keptBytesMax: 1 << 30,
  /** The maximum number of old rows that one flush removes. */
  removedPerFlushMax: 1_000,
  /** The maximum number of rows that one flush scans for credential values to redact. */
  scannedPerFlushMax: 2_000,
  /** The maximum number of rows, matching or not, that are scanned for one page of a list. */
  rowsPerPageMax: 10_000,
} as const

/** One audited call. The property names are a stored format. */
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
  /** The fields that an update changed. It is absent before feature level 9. */
  readonly fields?: readonly AuditedField[]
  /** The id of the operation that the call has started. It is absent before feature level 17. */
  readonly operation?: string
}

/** A changed field. Its values are JSON, or empty if the field is unset. */
export type AuditedField = readonly [path: string, before: string, after: string]

export interface AuditPosition {
  readonly index: number
  readonly place: number
}

export interface AuditTotals {
  readonly count: number
  readonly bytes: number
  /** Rows up to this index are redacted. Older versions drop the field, forcing a new scan. */
  readonly hiddenTo?: number
}

/** Redacted replacements of stored rows. */
export interface RedactedRows {
  readonly rows: readonly (readonly [key: Uint8Array, value: Uint8Array])[]
  /** The log index up to which the scan has got, or undefined if it has reached the end. */
  readonly to: number | undefined
}

interface Row extends AuditPosition {
  readonly record: AuditRecord
}

const dayMs = 86_400_000

export class AuditLog {
  private readonly store: StateStore
  private readonly group: RaftGroupId
  private readonly keptMs: number
  private totals: AuditTotals
  /** The rows that are not on disk yet, oldest first. */
  private recent: Row[] = []
  private flushing: Row[] = []
  /** True once all rows that existed at startup have been redacted (AUDIT-2). */
  isRedacted = false

  constructor(options: {
    readonly store: StateStore
    readonly group: RaftGroupId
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
      this.recent.push({ index, place, record: redactHeaderValue(record) })
    }
  }

  /** Returns the keys of rows beyond the retention limits. Call it before a flush. */
  async findExpiredKeys(nowMs: number): Promise<readonly Uint8Array[]> {
    const { keptMax, keptBytesMax, removedPerFlushMax: limitRows } = auditLimits
    const found: Uint8Array[] = []
    let { count, bytes } = this.totals
    // Usually even the oldest row is kept, and then no other needs to be read.
    const range = { ...keys.auditRange(this.group), limitRows, firstPageRows: 1 }
    for await (const page of this.store.scan(range)) {
      for (const { key, value } of page) {
        const { atMs } = unpack(value) as AuditRecord
        const isKept = atMs >= nowMs - this.keptMs && count <= keptMax && bytes <= keptBytesMax
        if (isKept) return found
        found.push(key)
        count -= 1
        bytes -= value.length
      }
    }
    return found
  }

  /** Redacts the next batch of old rows (AUDIT-2). Call it before a flush. */
  async redactNextBatch(): Promise<RedactedRows> {
    if (this.isRedacted) return { rows: [], to: undefined }
    const rows: [Uint8Array, Uint8Array][] = []
    const { until } = keys.auditRange(this.group)
    const from = keys.auditKey(this.group, { index: (this.totals.hiddenTo ?? 0) + 1, place: 0 })
    const limitRows = auditLimits.scannedPerFlushMax
    let looked = 0
    let last = 0
    for await (const page of this.store.scan({ from, until, limitRows })) {
      for (const { key, value } of page) {
        looked += 1
        const parsed = keys.parseKey(key)
        if (parsed?.type === 'audit') last = parsed.index
        const record = unpack(value) as AuditRecord
        const without = redactHeaderValue(record)
        if (without !== record) rows.push([key, pack(without)])
      }
    }
    // The last entry may have more rows, so the next batch scans it again.
    return { rows, to: looked < limitRows ? undefined : last - 1 }
  }

  /**
   * Adds the new, redacted and deleted rows to the state machine's batch (AUDIT-1), and returns the
   * new totals.
   */
  flushInto(
    batch: StateBatch,
    {
      outdated,
      hidden,
    }: { readonly outdated: readonly Uint8Array[]; readonly hidden: RedactedRows },
    index: number,
  ): AuditTotals {
    let { count, bytes } = this.totals
    for (const [key, value] of hidden.rows) {
      bytes += value.length - (this.store.get(key)?.length ?? 0)
      batch.put(key, value)
    }
    const rewritten = new Map(hidden.rows.map(([key, value]) => [toHex(key), value.length]))
    for (const key of outdated) {
      bytes -= rewritten.get(toHex(key)) ?? this.store.get(key)?.length ?? 0
      count -= 1
      batch.del(key)
    }
    for (const row of this.recent) {
      const value = pack(row.record)
      batch.put(keys.auditKey(this.group, row), value)
      bytes += value.length
      count += 1
    }
    this.flushing = this.recent
    this.recent = []
    this.isRedacted = hidden.to === undefined
    this.totals = { count, bytes, hiddenTo: hidden.to ?? index }
    return this.totals
  }

  /** Called when the batch is on disk, so that its rows can be dropped from memory. */
  flushed(): void {
    this.flushing = []
  }

  /** Lists the matching records before a position, newest first. */
  async list(query: {
    readonly before: AuditPosition | undefined
    readonly matches: (record: AuditRecord) => boolean
    readonly limit: number
  }): Promise<{ readonly records: AuditRecord[]; readonly next: AuditPosition | undefined }> {
    const records: AuditRecord[] = []
    let { before } = query
    for await (const row of this.rowsBefore(before)) {
      if (row === undefined || records.length >= query.limit) return { records, next: before }
      before = { index: row.index, place: row.place }
      if (query.matches(row.record)) records.push(redactHeaderValue(row.record))
    }
    return { records, next: undefined }
  }

  /** Yields rows newest first. It ends with undefined if the page's scan limit was reached. */
  private async *rowsBefore(
    before: AuditPosition | undefined,
  ): AsyncGenerator<Row | undefined, void> {
    const inMemory = [...this.flushing, ...this.recent].toReversed()
    const { from, until } = keys.auditRange(this.group)
    let end = before === undefined ? until : keys.auditKey(this.group, before)
    for (const row of inMemory) {
      if (before !== undefined && !isBefore(row, before)) continue
      yield row
      // A row that is flushed meanwhile must not be returned twice.
      end = keys.auditKey(this.group, row)
    }
    const limitRows = auditLimits.rowsPerPageMax
    let looked = 0
    for await (const page of this.store.scan({ from, until: end, reverse: true, limitRows })) {
      for (const { key, value } of page) {
        const parsed = keys.parseKey(key)
        if (parsed?.type !== 'audit') continue
        looked += 1
        yield { ...parsed, record: unpack(value) as AuditRecord }
      }
    }
    if (looked === limitRows) yield undefined
  }
}

/** The text that replaces a leaked credential, which any reader of the audit log may have seen. */
export const removedValue = '(removed: it could be read here; rotate this credential)'

/**
 * Redacts the value of a `header` credential, which older versions logged. Returns `record` itself
 * if there is nothing to redact.
 */
function redactHeaderValue(record: AuditRecord): AuditRecord {
  if (!record.method.endsWith('Credential') || !record.change.includes('"header"')) return record
  const change = JSON.parse(record.change) as { credential?: { header?: { value?: string } } }
  const header = change.credential?.header
  if (!header?.value || header.value === removedValue) return record
  header.value = removedValue
  return { ...record, change: JSON.stringify(change) }
}

const toHex = (key: Uint8Array): string => Buffer.from(key).toString('hex')

function isBefore(a: AuditPosition, b: AuditPosition): boolean {
  return a.index === b.index ? a.place < b.place : a.index < b.index
}
