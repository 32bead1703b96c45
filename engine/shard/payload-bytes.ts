// A shard's stored payload bytes by namespace, for quotas. Unflushed changes are not counted.
//   PAYLOAD-1. The sums always match the records on disk: both are written in one batch.

import { namespaceOf, type RecordChange } from '#machine'
import { payloadLengthOf } from './codec/spec-parts.ts'

export type NamespaceBytes = readonly (readonly [namespace: string, bytes: number])[]

/** The sums after a flush, without the namespaces that store nothing. */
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
    const namespace = namespaceOf(key)
    sums.set(namespace, (sums.get(namespace) ?? 0) + is - was)
  }
  return [...sums].filter(([, bytes]) => bytes !== 0)
}
