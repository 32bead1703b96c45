// The replicated settings of a concurrency key, which a queue's tasks share in order to be limited
// together. Only keys with their own limit, weight or pause have a record.

import { timestampMs } from '#engine/kernel/wire-time'
import { childKey, joinKey, keyPrefix } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'
import { buildRemovals, type ResourceChange } from './resource-table.ts'

export type KeyMessage = MessageOutputs['Key']

export interface KeyScope {
  readonly namespace: string
  readonly queueId: string
}

export interface KeyName extends KeyScope {
  readonly key: string
}

export const keyCodec = apiCodec('Key')

const nothing = new Uint8Array(0)

/** Builds `namespace/queue/key`. The first two parts have no slash, so the key may contain any. */
export function recordKey({ namespace, queueId, key }: KeyName): string {
  return childKey(joinKey(namespace, queueId), key)
}

export function readKeyRecord(
  table: ResourceReader,
  name: KeyName,
): { readonly message: KeyMessage; readonly version?: number } {
  const record = table.get('key', recordKey(name))
  if (record === undefined) return { message: keyCodec.decode(nothing) }
  return { message: keyCodec.decode(record.value), version: record.version }
}

/** Lists the queue's concurrency keys that have a record, in sorted order. */
export function listRecordedKeys(
  table: ResourceReader,
  { namespace, queueId }: KeyScope,
): string[] {
  const prefix = keyPrefix(joinKey(namespace, queueId))
  return table.list('key', prefix).map(({ key }) => key.slice(prefix.length))
}

/** Returns the key's current pause, or null if it is not paused. */
export function pauseInForce(key: KeyMessage, nowMs: number): KeyMessage['pause'] {
  const untilMs = timestampMs(key.pause?.until)
  return untilMs !== undefined && untilMs <= nowMs ? null : key.pause
}

/** The maximum number of keys that one change removes. */
const removedMax = 900

/**
 * Builds the next batch of removals for the keys of a queue or namespace. It is empty at the end.
 */
export function buildKeyRemovals(
  table: ResourceReader,
  { namespace, queueId }: { readonly namespace: string; readonly queueId?: string },
): ResourceChange[] {
  const prefix =
    queueId === undefined ? keyPrefix(namespace) : keyPrefix(joinKey(namespace, queueId))
  return buildRemovals(table.list('key', prefix).slice(0, removedMax))
}
