// Defines `Note`, the metadata group's command that records cluster events, audit records and node
// health. Also derives the events for pausing or resuming a queue or the cluster, and for the end of
// a backup.

import { decodeClusterPause } from '#engine/catalog/cluster-pause'
import { decodeOperation, hasEnded } from '#engine/catalog/operation-record'
import type { ChangeResources, ResourceRecord } from '#engine/catalog/resource-table'
import type { ClusterEventType, LoggedEvent } from '#engine/shard/event-log'
import { idOf } from '#machine'
import { apiCodec } from '#proto'
import type { AuditRecord } from './audit-log.ts'

export interface NodeLevel {
  readonly node: number
  readonly level: number
}

/** The last recorded health of the nodes. The lists are sorted by node id. */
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
  /** The node health after these events, or absent if unchanged. The name is a stored format. */
  readonly signs?: NodeHealth
}

export function createMetadataEvent(
  type: ClusterEventType,
  atMs: number,
  of: { readonly key?: string; readonly message: string; readonly shard?: number },
): LoggedEvent {
  const { key = '', message, shard } = of
  const about = shard === undefined ? {} : { shard }
  return { type, atMs, key, queue: idOf(key), state: undefined, attempt: 0, message, ...about }
}

/** Returns the pause and resume events of a change. `before` has its queues' previous records. */
export function derivePauseEvents(
  { changes, atMs }: ChangeResources,
  before: ReadonlyMap<string, ResourceRecord | undefined>,
): LoggedEvent[] {
  const events: LoggedEvent[] = []
  for (const { kind, key, value } of changes) {
    if (value === undefined) continue
    if (kind === 'clusterPause') events.push(createClusterPauseEvent(value, atMs))
    if (kind !== 'queue') continue
    const was = before.get(key)
    const wasPaused = was !== undefined && decodeQueue(was.value).state === 'QUEUE_STATE_PAUSED'
    const { state, pause } = decodeQueue(value)
    const isPaused = state === 'QUEUE_STATE_PAUSED'
    if (wasPaused === isPaused) continue
    const type = isPaused ? 'QUEUE_PAUSED' : 'QUEUE_RESUMED'
    events.push(createMetadataEvent(type, atMs, { key, message: pause?.reason ?? '' }))
  }
  return events
}

/**
 * Returns the events of the backups that a change ends. `before` has its operations' previous
 * records.
 */
export function deriveBackupEvents(
  { changes, atMs }: ChangeResources,
  before: ReadonlyMap<string, ResourceRecord | undefined>,
): LoggedEvent[] {
  return changes.flatMap(({ kind, key, value }): LoggedEvent[] => {
    const was = before.get(key)
    if (kind !== 'operation' || value === undefined || was === undefined) return []
    const { operation, request } = decodeOperation(value)
    if (request.kind !== 'OPERATION_KIND_BACKUP') return []
    if (hasEnded(decodeOperation(was.value).operation)) return []
    const { backupId, location, verifies } = request.details
    const backup = `${verifies ? 'verification of ' : ''}${String(backupId)} at ${String(location)}`
    if (operation.state === 'OPERATION_STATE_FAILED') {
      const message = `${backup}: ${operation.error?.message}`
      return [createMetadataEvent('BACKUP_FAILED', atMs, { message })]
    }
    if (operation.state !== 'OPERATION_STATE_SUCCEEDED' || verifies) return []
    return [createMetadataEvent('BACKUP_COMPLETED', atMs, { message: backup })]
  })
}

function createClusterPauseEvent(value: Uint8Array, atMs: number): LoggedEvent {
  const { pause, resumedMs } = decodeClusterPause({ value })
  return resumedMs > 0
    ? createMetadataEvent('CLUSTER_RESUMED', atMs, { message: '' })
    : createMetadataEvent('CLUSTER_PAUSED', atMs, { message: pause.reason })
}

function decodeQueue(value: Uint8Array) {
  return apiCodec('Queue').decode(value)
}
