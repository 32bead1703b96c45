// A runner's hold on the record of one operation: its progress in memory, the conditional writes of
// that progress (OPERATION-3), and whether it was cancelled.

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
  /** The newest progress, written or not. */
  record: OperationRecord
  /** It was cancelled, and the runner has to write the end. */
  isStopping: boolean
  writtenAtMs: number
  private readonly catalog: Catalog
  /** Undefined: the record is no longer this runner's. */
  private stored: Stored | undefined

  private constructor(catalog: Catalog, stored: Stored) {
    this.catalog = catalog
    this.stored = stored
    this.record = decodeOperation(stored.value)
    this.isStopping = this.record.operation.stopping
    this.writtenAtMs = catalog.clock.monotonicMs()
  }

  /** Undefined: the operation has ended. */
  static open(catalog: Catalog, id: string): Checkpoint | undefined {
    const found = catalog.store.table.get('operation', id)
    const checkpoint = found && new Checkpoint(catalog, { ...found, id })
    return checkpoint && !hasEnded(checkpoint.record.operation) ? checkpoint : undefined
  }

  /** False once somebody else has written anything but the request to stop. */
  isOurs(): boolean {
    const { stored } = this
    if (stored === undefined) return false
    const found = this.catalog.store.table.get('operation', stored.id)
    if (found?.version === stored.version) return true
    const isStop = found !== undefined && !this.isStopping && isStopOf(found.value, stored.value)
    this.stored = isStop ? { ...found, id: stored.id } : undefined
    this.isStopping ||= isStop
    return isStop
  }

  /** A cancellation may get in between, once. */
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
      // A refusal that no newer version explains, such as a full table, would repeat at once.
      if (this.isOurs() && this.stored === refusable) this.stored = undefined
      return false
    }
    this.stored = { id: refusable.id, version, value }
    this.record = record
    this.writtenAtMs = this.catalog.clock.monotonicMs()
    return true
  }
}

function isStopOf(value: Uint8Array, before: Uint8Array): boolean {
  const [now, was] = [decodeOperation(value), decodeOperation(before)]
  const stopping = { ...was.operation, stopping: true }
  return isDeepStrictEqual(
    [now.operation, now.cursor, now.begun],
    [stopping, was.cursor, was.begun],
  )
}

/** Without a value it deletes the record. Returns the new version; undefined: it was refused. */
export async function putOperation(
  { store, clock }: Catalog,
  { id, version, value }: Omit<Stored, 'value'> & { readonly value?: Uint8Array },
): Promise<number | undefined> {
  const change = { kind: 'operation', key: id, expected: version, value } as const
  const set = { changes: [change], requestHash: 0, atMs: clock.wallMs() }
  const outcome = await store.change(set, writeTimeoutMs)
  return outcome.ok ? outcome.versions[0] : undefined
}
