// The replicated record of a cluster-wide pause, which holds.ts enforces. The record is kept after
// the pause, because every leader ramps its dispatch rate up from the time at which it ended.

import { Packr } from 'msgpackr'
import { memoized } from '#engine/kernel/caches'
import { timestampMs } from '#engine/kernel/wire-time'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange, ResourceRecord } from './resource-table.ts'

export type PauseInfo = MessageOutputs['PauseInfo']

export interface ClusterPause {
  readonly pause: PauseInfo
  /** The wall-clock time at which a user resumed the cluster, or 0 if nobody has. */
  readonly resumedMs: number
  /** This is set while writes are refused. It is `confirmed` once every node has said so. */
  readonly refusal?: 'requested' | 'confirmed' | undefined
  /** True from a restore until the first resume. */
  readonly isAfterRestore?: boolean | undefined
}

export interface ClusterPauseRecord extends ClusterPause {
  readonly version: number
}

type StoredFields = [
  1,
  Uint8Array,
  number,
  ClusterPause['refusal']?,
  ClusterPause['isAfterRestore']?,
]

const recordKey = 'cluster'
const packr = new Packr({ useRecords: false })
const codec = apiCodec('PauseInfo')

/** Reads the current or last pause. Returns undefined if the cluster was never paused. */
export function readClusterPause(table: ResourceReader): ClusterPauseRecord | undefined {
  const record = table.get('clusterPause', recordKey)
  return record && { ...decodeClusterPause(record), version: record.version }
}

export function decodeClusterPause({ value }: Pick<ResourceRecord, 'value'>): ClusterPause {
  const [, pause, resumedMs, refusal, isAfterRestore] = packr.unpack(value) as StoredFields
  return {
    pause: codec.decode(pause),
    resumedMs,
    ...(refusal && { refusal }),
    ...(isAfterRestore && { isAfterRestore }),
  }
}

const decodeOnce = memoized(decodeClusterPause)

export function refusesWrites(table: ResourceReader): boolean {
  const record = table.get('clusterPause', recordKey)
  return record !== undefined && decodeOnce(record).refusal !== undefined
}

/** Builds the change that stores a pause, provided that `before` is still the current record. */
export function putClusterPause(
  before: ClusterPauseRecord | undefined,
  { pause, resumedMs, refusal, isAfterRestore }: ClusterPause,
): ResourceChange {
  const fields: StoredFields = [1, codec.encode(pause), resumedMs, refusal, isAfterRestore]
  while (fields.at(-1) === undefined) fields.pop()
  const value = packr.pack(fields)
  return { kind: 'clusterPause', key: recordKey, expected: before?.version ?? 'absent', value }
}

/** Returns when the pause ends or ended, or Infinity if it lasts until it is resumed. */
export function endOfPause({ pause, resumedMs }: ClusterPause): number {
  return resumedMs > 0 ? resumedMs : (timestampMs(pause.until) ?? Number.POSITIVE_INFINITY)
}

/** Returns the current pause, or null if the cluster is not paused. */
export function clusterPauseInForce(table: ResourceReader, nowMs: number): PauseInfo | null {
  const found = readClusterPause(table)
  if (found === undefined || found.resumedMs > 0) return null
  return nowMs < endOfPause(found) ? found.pause : null
}

/** Describes the pause for operators. */
export function formatPauseWarning({ reason, pausedBy, pauseTime, until }: PauseInfo): string {
  const formatTime = (time: PauseInfo['until']): string =>
    new Date(timestampMs(time) ?? 0).toISOString()
  const by = pausedBy === '' ? '' : ` by ${pausedBy}`
  const why = reason === '' ? '' : ` (${reason})`
  const end = until === null ? 'until "schedctl cluster resume"' : `until ${formatTime(until)}`
  return `the cluster is paused since ${formatTime(pauseTime)}${by}${why}: nothing starts ${end}`
}
