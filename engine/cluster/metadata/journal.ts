// The journal command (cluster events, audit records, node health), and the events that follow from
// pausing or resuming a queue or the cluster.

import { decodeClusterPause } from '#engine/catalog/cluster-pause'
import type { ChangeResources, ResourceRecord } from '#engine/catalog/resource-table'
import type { ClusterEventType, LoggedEvent } from '#engine/shard/event-log'
import { idOf } from '#machine'
import { apiCodec } from '#proto'
import type { AuditRecord } from './audit-log.ts'

export interface NodeLevel {
  readonly node: number
  readonly level: number
}

/** Node health as last recorded; the lists are ascending. */
export interface NodeHealth {
  readonly down: readonly number[]
  readonly skewed: readonly number[]
  /** The last reported feature levels. */
  readonly levels?: readonly NodeLevel[]
}

export const allHealthy: NodeHealth = { down: [], skewed: [] }

export interface Note {
  readonly type: 'Note'
  readonly events: readonly LoggedEvent[]
  readonly audits: readonly AuditRecord[]
  /** Node health after these events, stored under this name. Absent: unchanged. */
  readonly signs?: NodeHealth
}

export function metadataEvent(
  type: ClusterEventType,
  atMs: number,
  of: { readonly key?: string; readonly message: string; readonly shard?: number },
): LoggedEvent {
  const { key = '', message, shard } = of
  const about = shard === undefined ? {} : { shard }
  return { type, atMs, key, queue: idOf(key), state: undefined, attempt: 0, message, ...about }
}

/** `before`: the queues that the set changes, as they were. */
export function resourceEvents(
  { changes, atMs }: ChangeResources,
  before: ReadonlyMap<string, ResourceRecord | undefined>,
): LoggedEvent[] {
  const events: LoggedEvent[] = []
  for (const { kind, key, value } of changes) {
    if (value === undefined) continue
    if (kind === 'clusterPause') events.push(clusterEvent(value, atMs))
    if (kind !== 'queue') continue
    const was = before.get(key)
    const wasPaused = was !== undefined && queueOf(was.value).state === 'QUEUE_STATE_PAUSED'
    const { state, pause } = queueOf(value)
    const isPaused = state === 'QUEUE_STATE_PAUSED'
    if (wasPaused === isPaused) continue
    const type = isPaused ? 'QUEUE_PAUSED' : 'QUEUE_RESUMED'
    events.push(metadataEvent(type, atMs, { key, message: pause?.reason ?? '' }))
  }
  return events
}

function clusterEvent(value: Uint8Array, atMs: number): LoggedEvent {
  const { pause, resumedMs } = decodeClusterPause({ value })
  return resumedMs > 0
    ? metadataEvent('CLUSTER_RESUMED', atMs, { message: '' })
    : metadataEvent('CLUSTER_PAUSED', atMs, { message: pause.reason })
}

function queueOf(value: Uint8Array) {
  return apiCodec('Queue').decode(value)
}
