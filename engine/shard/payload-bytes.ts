// How many bytes of payloads a shard keeps, by namespace: counted when records are written.
// Owns: the sums, written with the records that they are of.  Does not: count what waits to be
// written, some seconds of work; judge (api/tasks/task-quotas.ts).
//   PAYLOAD-1. The sum is that of the records on disk, at every moment.

import type { RecordChange } from '#machine'
import { payloadLengthOf } from './query/spec-part.ts'

export type NamespaceBytes = readonly (readonly [namespace: string, bytes: number])[]

/** The sums after a flush; namespaces that keep nothing are left out. */
export function payloadBytesAfter(
  before: NamespaceBytes,
  changes: readonly RecordChange[],
): NamespaceBytes {
  const sums = new Map(before)
  for (const change of changes) {
    if (change.type !== 'task') continue
    const { key, stored, record } = change
    if (stored !== undefined && stored.definition === record?.definition) continue
    const was = stored === undefined ? 0 : payloadLengthOf(stored.definition.spec)
    const is = record === undefined ? 0 : payloadLengthOf(record.definition.spec)
    if (was === is) continue
    const namespace = key.slice(0, key.indexOf('/'))
    sums.set(namespace, (sums.get(namespace) ?? 0) + is - was)
  }
  return [...sums].filter(([, bytes]) => bytes !== 0)
}
