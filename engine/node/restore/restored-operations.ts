// What becomes of the operations that were under way at the restored point. The old cluster went on
// with them, so they must not start its at-most-once tasks again (RESTORED-1).

import { decodeOperation, encodeOperation, hasEnded } from '#engine/catalog/operation-record'
import type { StoredResources } from '#engine/catalog/resource-table'
import { toTimestamp } from '#engine/kernel/wire-time'

/** The schedule that owns the old cluster's backups is left out too. */
export function restoredOperations(resources: StoredResources, lostMs: number): StoredResources {
  const records = resources.records.flatMap((record) => {
    if (record.kind !== 'operation') return record.kind === 'backupSchedule' ? [] : [record]
    const value = restored(record.value, lostMs)
    return value === undefined ? [] : [{ ...record, value }]
  })
  return { ...resources, records }
}

function restored(value: Uint8Array, lostMs: number): Uint8Array | undefined {
  const record = decodeOperation(value)
  const { operation, request } = record
  if (hasEnded(operation)) return value
  switch (request.kind) {
    case 'OPERATION_KIND_BACKUP':
      return undefined
    case 'OPERATION_KIND_BACKFILL': {
      const details = { ...request.details, lostMs }
      return encodeOperation({ ...record, request: { ...request, details } })
    }
    // A redrive overrides the doubt, so only a person may ask for it.
    case 'OPERATION_KIND_REDRIVE': {
      const end = { state: 'OPERATION_STATE_CANCELLED', endTime: toTimestamp(lostMs) } as const
      return encodeOperation({ ...record, operation: { ...operation, ...end } })
    }
    default:
      return value
  }
}
