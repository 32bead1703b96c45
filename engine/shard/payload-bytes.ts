// A shard's stored payload bytes by namespace, for quotas. Unflushed changes are not counted.
//   PAYLOAD-1. The sums always match the records on disk: both are written in one batch.

import {
  collectedBytes,
  measureEarlyValues,
  namespaceOf,
  type RecordChange,
  type StoredTaskPart,
} from '#machine'
import { readPayloadLength } from './codec/spec-parts.ts'

export type NamespaceBytes = readonly (readonly [namespace: string, bytes: number])[]

/** The sums after a flush, without the namespaces that store nothing. */
export function updatePayloadBytes(
  before: NamespaceBytes,
  changes: readonly RecordChange[],
): NamespaceBytes {
  const sums = new Map(before)
  changes.forEach((change) => {
    if (change.type !== 'task') return
    const { key, stored, record } = change
    const isSameSpec = stored !== undefined && stored.definition === record?.definition
    const hasSameSteps =
      stored?.extra?.steps === record?.extra?.steps &&
      stored?.extra?.earlySignals === record?.extra?.earlySignals
    if (isSameSpec && hasSameSteps && stored.extra?.collected === record.extra?.collected) return
    const was = stored === undefined ? 0 : measurePayload(stored)
    const is = record === undefined ? 0 : measurePayload(record)
    if (was === is) return
    const namespace = namespaceOf(key)
    sums.set(namespace, (sums.get(namespace) ?? 0) + is - was)
  })
  return [...sums].filter(([, bytes]) => bytes !== 0)
}

export function measurePayload(task: StoredTaskPart): number {
  return (
    readPayloadLength(task.definition.spec) +
    collectedBytes(task) +
    measureEarlyValues(task) +
    (task.extra?.steps?.resultBytes ?? 0)
  )
}
