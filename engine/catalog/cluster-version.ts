// What the nodes of the cluster agreed to be able to do, once somebody has said so.
// Owns: the record.  Does not: hold back what is newer (cluster/metadata/feature-levels.ts), change
// it (api/cluster/upgrade-service.ts).

import { Packr } from 'msgpackr'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange } from './resource-table.ts'

export interface ClusterVersion {
  /** Of schedd, for people. */
  readonly version: string
  /** Commands that are newer wait (TOPOLOGY-18). */
  readonly level: number
}

const recordKey = 'cluster'
const packr = new Packr({ useRecords: false })

/** Undefined: nobody ever did; what all nodes know is in use. */
export function clusterVersionOf(table: ResourceReader): ClusterVersion | undefined {
  const record = table.get('clusterVersion', recordKey)
  if (record === undefined) return undefined
  const [, version, level] = packr.unpack(record.value) as [number, string, number]
  return { version, level }
}

/** Based on the record that the table has now. */
export function putClusterVersion(
  table: ResourceReader,
  { version, level }: ClusterVersion,
): ResourceChange {
  const value = packr.pack([1, version, level])
  const expected = table.get('clusterVersion', recordKey)?.version ?? 'absent'
  return { kind: 'clusterVersion', key: recordKey, expected, value }
}
