// Builds the changes that store, drain and remove the replicated record of a queue.

import { timestampMs } from '#engine/kernel/wire-time'
import { joinKey, type QualifiedName } from '#machine'
import { apiCodec } from '#proto'
import { buildKeyRemovals } from './key-record.ts'
import type { ResourceReader } from './resource-store.ts'
import { buildRemovals, type ResourceChange } from './resource-table.ts'
import type { QueueMessage, Resource, ResourceView } from './resource-view.ts'

export interface QueueName extends QualifiedName {
  /** The record's key, `namespace/id`. */
  readonly key: string
}

export const queueCodec = apiCodec('Queue')

/** Clears the output-only fields, which are not stored. */
export function clearOutputFields(queue: QueueMessage): QueueMessage {
  return { ...queue, etag: '', version: '0', createTime: null, updateTime: null, stats: null }
}

export function buildQueuePut(
  name: QueueName,
  found: Resource<QueueMessage> | undefined,
  queue: QueueMessage,
): ResourceChange {
  const expected = found?.record?.version ?? 'absent'
  return {
    kind: 'queue',
    key: name.key,
    expected,
    value: queueCodec.encode(clearOutputFields(queue)),
  }
}

export function buildDrainChange(name: QueueName, found: Resource<QueueMessage>): ResourceChange {
  return buildQueuePut(name, found, {
    ...found.message,
    state: 'QUEUE_STATE_DRAINING',
    pause: null,
  })
}

/** Builds the change that lets a queue accept tasks again after its drain was cancelled. */
export function buildUndrainChanges(
  { view }: { readonly view: ResourceView },
  { namespace, id }: QualifiedName,
): ResourceChange[] {
  const found = view.queue(namespace, id)
  if (found?.message.state !== 'QUEUE_STATE_DRAINING') return []
  const name = { namespace, id, key: joinKey(namespace, id) }
  return [buildQueuePut(name, found, { ...found.message, state: 'QUEUE_STATE_RUNNING' })]
}

/**
 * Builds the next changes that remove a queue: first its concurrency keys, then the queue itself.
 * The result is empty when nothing is left. Only a DRAINING queue is removed, since a new queue may
 * have taken its id.
 */
export function buildQueueRemoval(
  context: { readonly view: ResourceView; readonly store: { readonly table: ResourceReader } },
  namespace: string,
  id: string,
): ResourceChange[] {
  const { record, message } = context.view.queue(namespace, id) ?? {}
  if (record === undefined || message?.state !== 'QUEUE_STATE_DRAINING') return []
  const keys = buildKeyRemovals(context.store.table, { namespace, queueId: id })
  return keys.length > 0 ? keys : buildRemovals([record])
}

/** Whether tasks of the queue are held back at this time. */
export function isPaused(queue: Pick<QueueMessage, 'state' | 'pause'>, nowMs: number): boolean {
  if (queue.state !== 'QUEUE_STATE_PAUSED') return false
  return nowMs < (timestampMs(queue.pause?.until) ?? Infinity)
}
