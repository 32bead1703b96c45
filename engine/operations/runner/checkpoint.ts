// Tracks the progress of one long-running operation for the operation runner, and saves it in the
// metadata group. Every write is conditional on the record's version, so a runner notices when the
// operation was cancelled or a new leader has taken it over (OPERATION-3).

import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '#base/clock'
import {
  decodeOperation,
  encodeOperation,
  hasEnded,
  type OperationRecord,
} from '#engine/catalog/operation-record'
import type { ResourceStore } from '#engine/catalog/resource-store'

const writeTimeoutMs = 10_000

interface Catalog {
  readonly store: ResourceStore
  readonly clock: Clock
}

interface Stored {
  readonly id: string
  readonly version: number
  readonly value: Uint8Array
}

export class Checkpoint {
  /** The latest progress, which may not have been saved yet. */
  record: OperationRecord
  /** True if the operation was cancelled and the runner still has to write its final state. */
  isStopping: boolean
  writtenAtMs: number
  private readonly catalog: Catalog
  /** The last saved record, or undefined if this runner no longer owns the operation. */
  private stored: Stored | undefined

  private constructor(catalog: Catalog, stored: Stored) {
    this.catalog = catalog
    this.stored = stored
    this.record = decodeOperation(stored.value)
    this.isStopping = this.record.operation.stopping
    this.writtenAtMs = catalog.clock.monotonicMs()
  }

  /** Loads an operation's checkpoint. Returns undefined if the operation is gone or has ended. */
  static open(catalog: Catalog, id: string): Checkpoint | undefined {
    const found = catalog.store.table.get('operation', id)
    const checkpoint = found && new Checkpoint(catalog, { ...found, id })
    return checkpoint && !hasEnded(checkpoint.record.operation) ? checkpoint : undefined
  }

  /**
   * Returns whether this runner still owns the operation. Any write by someone else ends the
   * ownership, except a cancellation request, which sets `isStopping`.
   */
  isOurs(): boolean {
    const { stored } = this
    if (stored === undefined) return false
    const found = this.catalog.store.table.get('operation', stored.id)
    if (found?.version === stored.version) return true
    const isStop =
      found !== undefined && !this.isStopping && differsOnlyByStopRequest(found.value, stored.value)
    this.stored = isStop ? { ...found, id: stored.id } : undefined
    this.isStopping ||= isStop
    return isStop
  }

  /** Saves the record. It tries twice, because a cancellation can make one write conflict. */
  async write(record: OperationRecord): Promise<void> {
    if (!(await this.tryWrite(record))) await this.tryWrite(record)
  }

  async tryWrite(record: OperationRecord): Promise<boolean> {
    if (!this.isOurs() || this.stored === undefined) return false
    const stopping = this.isStopping && !hasEnded(record.operation)
    const value = encodeOperation({ ...record, operation: { ...record.operation, stopping } })
    const refusable = this.stored
    const version = await putOperation(this.catalog, { ...refusable, value })
    if (version === undefined) {
      // If the write was refused although the version is unchanged, for example because the table
      // is full, a retry would fail in the same way. Give up ownership instead.
      if (this.isOurs() && this.stored === refusable) this.stored = undefined
      return false
    }
    this.stored = { id: refusable.id, version, value }
    this.record = record
    this.writtenAtMs = this.catalog.clock.monotonicMs()
    return true
  }
}

function differsOnlyByStopRequest(value: Uint8Array, before: Uint8Array): boolean {
  const [now, was] = [decodeOperation(value), decodeOperation(before)]
  const stopping = { ...was.operation, stopping: true }
  return isDeepStrictEqual(
    [now.operation, now.cursor, now.begun],
    [stopping, was.cursor, was.begun],
  )
}

/**
 * Writes an operation's record, or deletes it if there is no `value`. Returns the new version, or
 * undefined if the write was refused.
 */
export async function putOperation(
  { store, clock }: Catalog,
  { id, version, value }: Omit<Stored, 'value'> & { readonly value?: Uint8Array },
): Promise<number | undefined> {
  const change = { kind: 'operation', key: id, expected: version, value } as const
  const set = { changes: [change], requestHash: 0, atMs: clock.wallMs() }
  const outcome = await store.change(set, writeTimeoutMs)
  return outcome.ok ? outcome.versions[0] : undefined
}
