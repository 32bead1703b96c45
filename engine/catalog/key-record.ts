// The catalog record of a concurrency key. Only keys with a limit, a weight or a pause have one.

import { timestampMs } from '#engine/kernel/wire-time'
import { childKey, joinKey, keyPrefix } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'
import { removalsOf, type ResourceChange } from './resource-table.ts'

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

/** Queue ids have no slash, so the key follows the second one and may contain any character. */
export function recordKey({ namespace, queueId, key }: KeyName): string {
  return childKey(joinKey(namespace, queueId), key)
}

export function keyRecordOf(
  table: ResourceReader,
  name: KeyName,
): { readonly message: KeyMessage; readonly version?: number } {
  const record = table.get('key', recordKey(name))
  if (record === undefined) return { message: keyCodec.decode(nothing) }
  return { message: keyCodec.decode(record.value), version: record.version }
}

/** Keys of a queue that have a record, in order. */
export function recordedKeys(table: ResourceReader, { namespace, queueId }: KeyScope): string[] {
  const prefix = keyPrefix(joinKey(namespace, queueId))
  return table.list('key', prefix).map(({ key }) => key.slice(prefix.length))
}

/** The pause in force; null: the key is not paused. */
export function pauseInForce(key: KeyMessage, nowMs: number): KeyMessage['pause'] {
  const untilMs = timestampMs(key.pause?.until)
  return untilMs !== undefined && untilMs <= nowMs ? null : key.pause
}

/** Keys that are removed in one change; more take several. */
const removedMax = 900

/** The next changes that remove the keys of a queue or namespace; empty: none are left. */
export function keyRemovals(
  table: ResourceReader,
  { namespace, queueId }: { readonly namespace: string; readonly queueId?: string },
): ResourceChange[] {
  const prefix =
    queueId === undefined ? keyPrefix(namespace) : keyPrefix(joinKey(namespace, queueId))
  return removalsOf(table.list('key', prefix).slice(0, removedMax))
}
