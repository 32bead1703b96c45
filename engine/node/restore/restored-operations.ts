// Adjusts the long-running operations that were unfinished at the point to which a cluster is
// restored. The old cluster continued them after that point, so they must not start the same
// at-most-once tasks again (RESTORED-1).

import { operationTable } from '#engine/api/request/operation-table'
import { decodeOperation, encodeOperation, hasEnded } from '#engine/catalog/operation-record'
import type { StoredResources } from '#engine/catalog/resource-table'
import { toTimestamp } from '#engine/kernel/wire-time'

/**
 * Returns the resources with their operations adjusted. It also drops the record of the backup
 * schedule, which owns the old cluster's backups.
 */
export function adjustOperationsForRestore(
  resources: StoredResources,
  lostMs: number,
): StoredResources {
  const records = resources.records.flatMap((record) => {
    if (record.kind !== 'operation') return record.kind === 'backupSchedule' ? [] : [record]
    const value = adjustOperation(record.value, lostMs)
    return value === undefined ? [] : [{ ...record, value }]
  })
  return { ...resources, records }
}

function adjustOperation(value: Uint8Array, lostMs: number): Uint8Array | undefined {
  const record = decodeOperation(value)
  const { operation, request } = record
  if (hasEnded(operation)) return value
  switch (operationTable[request.kind].atRestore) {
    case 'drop':
      return undefined
    case 'resumeInDoubt': {
      const details = { ...request.details, lostMs }
      return encodeOperation({ ...record, request: { ...request, details } })
    }
    case 'cancel': {
      const end = { state: 'OPERATION_STATE_CANCELLED', endTime: toTimestamp(lostMs) } as const
      return encodeOperation({ ...record, operation: { ...operation, ...end } })
    }
    case 'resume':
      return value
  }
}
