// The catalog record of a cluster-wide pause; holds.ts enforces it.
// The record outlives the pause, so that every leader knows when its slow start began.

import { Packr } from 'msgpackr'
import { timestampMs } from '#engine/kernel/wire-time'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceChange, ResourceRecord } from './resource-table.ts'

export type PauseInfo = MessageOutputs['PauseInfo']

export interface ClusterPause {
  readonly pause: PauseInfo
  /** Wall clock; 0: nobody has resumed it. */
  readonly resumedMs: number
}

export interface ClusterPauseRecord extends ClusterPause {
  readonly version: number
}

const recordKey = 'cluster'
const packr = new Packr({ useRecords: false })
const codec = apiCodec('PauseInfo')

/** Undefined: it was never paused. */
export function clusterPauseOf(table: ResourceReader): ClusterPauseRecord | undefined {
  const record = table.get('clusterPause', recordKey)
  return record && { ...decodeClusterPause(record), version: record.version }
}

export function decodeClusterPause({ value }: Pick<ResourceRecord, 'value'>): ClusterPause {
  const [, pause, resumedMs] = packr.unpack(value) as [number, Uint8Array, number]
  return { pause: codec.decode(pause), resumedMs }
}

/** `before`: the record that the change is conditional on; undefined: there is none. */
export function putClusterPause(
  before: ClusterPauseRecord | undefined,
  { pause, resumedMs }: ClusterPause,
): ResourceChange {
  const value = packr.pack([1, codec.encode(pause), resumedMs])
  return { kind: 'clusterPause', key: recordKey, expected: before?.version ?? 'absent', value }
}

/** When the pause ends or ended; Infinity: it lasts until it is resumed. */
export function endOfPause({ pause, resumedMs }: ClusterPause): number {
  return resumedMs > 0 ? resumedMs : (timestampMs(pause.until) ?? Number.POSITIVE_INFINITY)
}

/** Null: the cluster is not paused. */
export function clusterPauseInForce(table: ResourceReader, nowMs: number): PauseInfo | null {
  const found = clusterPauseOf(table)
  if (found === undefined || found.resumedMs > 0) return null
  return nowMs < endOfPause(found) ? found.pause : null
}

/** Describes the pause for operators. */
export function pauseWarning({ reason, pausedBy, pauseTime, until }: PauseInfo): string {
  const textOf = (time: PauseInfo['until']): string =>
    new Date(timestampMs(time) ?? 0).toISOString()
  const by = pausedBy === '' ? '' : ` by ${pausedBy}`
  const why = reason === '' ? '' : ` (${reason})`
  const end = until === null ? 'until "schedctl cluster resume"' : `until ${textOf(until)}`
  return `the cluster is paused since ${textOf(pauseTime)}${by}${why}: nothing starts ${end}`
}
