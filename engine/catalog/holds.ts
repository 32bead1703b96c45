// The pauses in force: of the cluster, namespaces, queues and concurrency keys.
// The set is rebuilt when the catalog changes or a pause ends. Running attempts are not affected.

import type { Clock } from '#base/clock'
import { memoized } from '#engine/kernel/caches'
import { timestampMs } from '#engine/kernel/wire-time'
import { childKey, keyPrefix, siblingKey } from '#machine'
import { apiCodec } from '#proto'
import { clusterPauseOf, endOfPause } from './cluster-pause.ts'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceRecord } from './resource-table.ts'

/** A paused scope: `namespace/`, `namespace/queue`, `namespace/queue/key` or the cluster. */
export type PausedScope = string

/** Cannot collide with a namespace, whose name is never empty. */
export const clusterScope: PausedScope = '/'

export class Holds {
  private readonly table: () => ResourceReader
  /** False: the cluster may be paused, and this node has not heard of it yet. */
  private readonly isCurrent: () => boolean
  private readonly clock: Clock
  private generation = -1
  private scopes: ReadonlySet<PausedScope> = new Set()
  private endsMs = Number.POSITIVE_INFINITY
  private clusterEndedMs = 0

  constructor(
    source: { readonly table: () => ResourceReader; readonly isCurrent?: () => boolean },
    clock: Clock,
  ) {
    this.table = source.table
    this.isCurrent = source.isCurrent ?? (() => true)
    this.clock = clock
  }

  /** The paused scope that holds back such a task, if any. */
  pausedScopeOf(taskKey: string, queue: string, concurrencyKey?: string): PausedScope | undefined {
    if (!this.isCurrent()) return clusterScope
    const scopes = this.current()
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

  isHeld(scope: PausedScope): boolean {
    return this.current().has(scope) || (scope === clusterScope && !this.isCurrent())
  }

  /** When the next timed pause ends (wall clock); Infinity: there is none. */
  get nextEndMs(): number {
    this.current()
    return this.endsMs
  }

  /** When the last cluster pause ended (wall clock); 0: there was none, or it is in force. */
  get clusterResumedMs(): number {
    this.current()
    return this.clusterEndedMs
  }

  private current(): ReadonlySet<PausedScope> {
    const table = this.table()
    // This runs for every due task, and the time is costly: it takes a quorum of clocks.
    const hasEnded = this.endsMs !== Number.POSITIVE_INFINITY && this.clock.wallMs() >= this.endsMs
    if (table.generation === this.generation && !hasEnded) return this.scopes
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
    const pause = clusterPauseOf(table)
    const endMs = pause === undefined ? 0 : endOfPause(pause)
    // An explicit resume takes effect whatever this node's clock shows.
    if (pause?.resumedMs === 0) add(clusterScope, endMs)
    this.clusterEndedMs = scopes.has(clusterScope) ? 0 : endMs
    this.scopes = scopes
    return scopes
  }
}

/** 0: not paused. Decoded once per record, since a change leaves most records as they are. */
const pausedUntilMs = memoized(({ kind, value }: ResourceRecord): number => {
  if (kind === 'namespace') return apiCodec('Namespace').decode(value).paused ? Infinity : 0
  if (kind === 'queue') {
    const { state, pause } = apiCodec('Queue').decode(value)
    return state === 'QUEUE_STATE_PAUSED' ? (timestampMs(pause?.until) ?? Infinity) : 0
  }
  const { pause } = apiCodec('Key').decode(value)
  return pause === null ? 0 : (timestampMs(pause.until) ?? Infinity)
})
