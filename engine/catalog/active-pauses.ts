// Tracks which pauses are in force, for the cluster, namespaces, queues and concurrency
// keys. A pause keeps due tasks from starting, and does not affect running attempts. The set is
// rebuilt when the replicated resources change or a timed pause ends.

import type { Clock } from '#base/clock'
import { memoized } from '#engine/kernel/caches'
import { timestampMs } from '#engine/kernel/wire-time'
import { childKey, keyPrefix, siblingKey, type TaskDefinition } from '#machine'
import { apiCodec } from '#proto'
import { readClusterPause, endOfPause } from './cluster-pause.ts'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceRecord } from './resource-table.ts'
import { type Refresh, UnknownQueues } from './unknown-queues.ts'

/** A paused scope: `namespace/`, `namespace/queue`, `namespace/queue/key` or the cluster. */
export type PausedScope = string

/** The scope of a cluster-wide pause. It is unique, because a namespace's name is never empty. */
export const clusterScope: PausedScope = '/'

export class ActivePauses {
  private readonly table: () => ResourceReader
  /**
   * Returns whether this node's metadata has caught up. Until then the cluster counts as paused,
   * because there may be a pause that this node has not seen.
   */
  private readonly isCurrent: () => boolean
  private readonly unknownQueues: UnknownQueues | undefined
  private readonly clock: Clock
  private generation = -1
  private scopes: ReadonlySet<PausedScope> = new Set()
  private endsMs = Number.POSITIVE_INFINITY
  private clusterEndedMs = 0
  private isOutage = false

  constructor(
    source: {
      readonly table: () => ResourceReader
      readonly isCurrent?: () => boolean
      readonly refresh?: Refresh
    },
    clock: Clock,
  ) {
    this.table = source.table
    this.isCurrent = source.isCurrent ?? (() => true)
    this.unknownQueues = source.refresh && new UnknownQueues(source.table, source.refresh)
    this.clock = clock
  }

  /** Returns the widest paused scope that applies to the task, if any. */
  pausedScopeOf(taskKey: string, queue: string, concurrencyKey?: string): PausedScope | undefined {
    if (!this.isCurrent()) return clusterScope
    const unknown = this.unknownQueues?.holdIfUnknown(taskKey, queue)
    return unknown ?? this.findStoredPause(taskKey, queue, concurrencyKey)
  }

  /**
   * Returns whether somebody has asked to hold the task back. Waiting for the metadata is no such
   * pause, and neither is one that belongs to an outage.
   */
  isPausedOnPurpose(taskKey: string, { queue, extra }: TaskDefinition): boolean {
    const scope = this.findStoredPause(taskKey, queue, extra?.concurrencyKey)
    return scope !== undefined && !this.stopsSchedules
  }

  private findStoredPause(
    taskKey: string,
    queue: string,
    concurrencyKey?: string,
  ): PausedScope | undefined {
    const scopes = this.getPausedScopes()
    if (scopes.size === 0) return undefined
    if (scopes.has(clusterScope)) return clusterScope
    const namespace = siblingKey(taskKey, '')
    if (scopes.has(namespace)) return namespace
    const scope = siblingKey(taskKey, queue)
    if (scopes.has(scope)) return scope
    if (concurrencyKey === undefined) return undefined
    const ofKey = childKey(scope, concurrencyKey)
    return scopes.has(ofKey) ? ofKey : undefined
  }

  isPaused(scope: PausedScope): boolean {
    if (this.unknownQueues?.isHeld(scope) === true) return true
    return this.getPausedScopes().has(scope) || (scope === clusterScope && !this.isCurrent())
  }

  /** The wall-clock time at which the next timed pause ends, or Infinity if there is none. */
  get nextEndMs(): number {
    this.getPausedScopes()
    return this.endsMs
  }

  /**
   * The wall-clock time at which the last cluster pause ended, or 0 if none has or one is active.
   */
  get clusterResumedMs(): number {
    this.getPausedScopes()
    return this.clusterEndedMs
  }

  /**
   * True while the cluster is paused for a cutover or after a restore. For schedules that is part
   * of the outage. If they went on, the oldest occurrence would wait as a task, and the later ones
   * would be skipped for overlapping it, whatever the catch-up policy says.
   */
  get stopsSchedules(): boolean {
    return this.getPausedScopes().has(clusterScope) && this.isOutage
  }

  private getPausedScopes(): ReadonlySet<PausedScope> {
    const table = this.table()
    // Read the clock only if there is a timed pause. This runs for every due task, and a reading is
    // costly because it is checked against the other nodes' clocks.
    const hasEnded = this.endsMs !== Number.POSITIVE_INFINITY && this.clock.wallMs() >= this.endsMs
    return table.generation === this.generation && !hasEnded ? this.scopes : this.readScopes()
  }

  private readScopes(): ReadonlySet<PausedScope> {
    const table = this.table()
    const nowMs = this.clock.wallMs()
    this.generation = table.generation
    this.endsMs = Number.POSITIVE_INFINITY
    const scopes = new Set<PausedScope>()
    const add = (scope: PausedScope, untilMs: number): void => {
      if (untilMs <= nowMs) return
      scopes.add(scope)
      this.endsMs = Math.min(this.endsMs, untilMs)
    }
    for (const record of table.list('namespace')) add(keyPrefix(record.key), pausedUntilMs(record))
    for (const record of table.list('queue')) add(record.key, pausedUntilMs(record))
    for (const record of table.list('key')) add(record.key, pausedUntilMs(record))
    const pause = readClusterPause(table)
    const endMs = pause === undefined ? 0 : endOfPause(pause)
    // An explicit resume takes effect whatever this node's clock shows.
    if (pause?.resumedMs === 0) add(clusterScope, endMs)
    this.clusterEndedMs = scopes.has(clusterScope) ? 0 : endMs
    this.isOutage = pause?.refusal !== undefined || pause?.isAfterRestore === true
    this.scopes = scopes
    return scopes
  }
}

/**
 * Returns until when a resource is paused, or 0 if it is not. The result is cached, since a change
 * leaves most records as they are.
 */
const pausedUntilMs = memoized(({ kind, value }: ResourceRecord): number => {
  if (kind === 'namespace') return apiCodec('Namespace').decode(value).paused ? Infinity : 0
  if (kind === 'queue') {
    const { state, pause } = apiCodec('Queue').decode(value)
    return state === 'QUEUE_STATE_PAUSED' ? (timestampMs(pause?.until) ?? Infinity) : 0
  }
  const { pause } = apiCodec('Key').decode(value)
  return pause === null ? 0 : (timestampMs(pause.until) ?? Infinity)
})
