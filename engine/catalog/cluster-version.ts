// The replicated record of the version to which an upgrade was last finalized. Newer features stay
// off until the next finalization, so that nodes can still be rolled back.

import { Packr } from 'msgpackr'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange } from './resource-table.ts'

export interface ClusterVersion {
  /** The schedd version, for display. */
  readonly version: string
  /** Commands of a higher feature level are not used yet (TOPOLOGY-18). */
  readonly level: number
}

const recordKey = 'cluster'
const packr = new Packr({ useRecords: false })

/** Reads the finalized version. Returns undefined if no upgrade was ever finalized. */
export function readClusterVersion(table: ResourceReader): ClusterVersion | undefined {
  const record = table.get('clusterVersion', recordKey)
  if (record === undefined) return undefined
  const [, version, level] = packr.unpack(record.value) as [number, string, number]
  return { version, level }
}

/** Builds the change that stores `next`, provided that the record has not changed meanwhile. */
export function putClusterVersion(table: ResourceReader, next: ClusterVersion): ResourceChange {
  const value = packr.pack([1, next.version, next.level])
  const expected = table.get('clusterVersion', recordKey)?.version ?? 'absent'
  return { kind: 'clusterVersion', key: recordKey, expected, value }
}
