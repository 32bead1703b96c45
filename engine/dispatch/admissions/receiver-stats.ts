// Recent statistics for each receiver (a webhook host or a broker connection): its attempts, its
// failures and the tasks that wait for it. A shard's leader counts in memory, so after a failover
// that shard's counts start from zero.

import type { HostWait } from '#engine/delivery/circuit-breaker'
import { CounterRing } from '#engine/shard/activity'
import { type AttemptGroup, type EntrySummary, reflectsOnHost } from '#engine/shard/entry-summary'
import { keyPrefix } from '#machine'

export const receiverLimits = {
  /** The window over which attempts are counted. */
  windowMs: 15 * 60_000,
  /** The maximum number of hosts tracked per shard. The one added first is evicted first. */
  hostsMax: 1_000,
} as const

const stepMs = 30_000
const columns = { attempts: 0, failures: 1 } as const
const shape = { stepMs, stepsMax: receiverLimits.windowMs / stepMs, columns: 2 }

/** One receiver's statistics, as sent between nodes. Times are on the wall clock, or 0 if unset. */
export interface ReceiverStats {
  /** A webhook's origin, or the word `connection` followed by a broker connection's name. */
  readonly host: string
  readonly attemptCount: number
  readonly failureCount: number
  readonly lastSuccessMs: number
  readonly lastFailureMs: number
  readonly lastError: string
  /** The number of due tasks that wait for the host. */
  readonly waitingCount: number
  /** Why the host gets fewer attempts than are due, or '' if nothing holds them back. */
  readonly reason: HostWait['reason'] | ''
  readonly openSinceMs: number
  readonly nextProbeMs: number
  /** The highest connection limit among the nodes. It is 0 or absent if unknown. */
  readonly connectionsMax?: number
  /** The routes that are held back. It is empty or absent if the whole host is, or nothing. */
  readonly failingRoutes?: readonly string[]
  /** The routes that answer only with errors such as 500, which hold nothing back. */
  readonly errorRoutes?: readonly string[]
  /** The routes whose tasks wait because they are slower than the rest of the host. */
  readonly slowRoutes?: readonly string[]
}

export function emptyReceiverStats(host: string): ReceiverStats {
  const counts = { attemptCount: 0, failureCount: 0, waitingCount: 0 }
  const times = { lastSuccessMs: 0, lastFailureMs: 0, openSinceMs: 0, nextProbeMs: 0 }
  return { host, ...counts, ...times, lastError: '', reason: '' }
}

interface Tracked {
  readonly counts: CounterRing
  lastSuccessMs: number
  lastFailureMs: number
  lastError: string
}

export class ReceiverTracker {
  /** The tracked hosts, keyed by `namespace/host`. */
  private readonly hosts = new Map<string, Tracked>()

  note({ queues }: EntrySummary): void {
    for (const { attempts } of queues.values()) {
      for (const group of attempts) if (reflectsOnHost(group)) this.add(group)
    }
  }

  private add({ host, outcome, count, lastEndedAtMs, lastError }: AttemptGroup): void {
    const tracked = this.hosts.get(host) ?? this.startTracking(host)
    tracked.counts.add(columns.attempts, lastEndedAtMs, count)
    if (outcome === 'SUCCEEDED') {
      tracked.lastSuccessMs = Math.max(tracked.lastSuccessMs, lastEndedAtMs)
      return
    }
    tracked.counts.add(columns.failures, lastEndedAtMs, count)
    if (lastEndedAtMs < tracked.lastFailureMs) return
    tracked.lastFailureMs = lastEndedAtMs
    tracked.lastError = lastError
  }

  /**
   * Returns the statistics of a namespace's hosts that had an attempt within the window. Those
   * without a recent failure are left out unless `isWanted` accepts their `namespace/host`.
   */
  listStats(
    namespace: string,
    nowMs: number,
    isWanted: (name: string) => boolean,
  ): ReceiverStats[] {
    const prefix = keyPrefix(namespace)
    const names: string[] = []
    for (const [name, { lastFailureMs }] of this.hosts) {
      if (!name.startsWith(prefix)) continue
      if (nowMs - lastFailureMs <= receiverLimits.windowMs || isWanted(name)) names.push(name)
    }
    return this.findStats(namespace, nowMs, names)
  }

  /** Like `listStats`, but looks only at the given names (`namespace/host`). */
  findStats(namespace: string, nowMs: number, names: Iterable<string>): ReceiverStats[] {
    const prefix = keyPrefix(namespace)
    const listed: ReceiverStats[] = []
    for (const name of names) {
      const tracked = name.startsWith(prefix) ? this.hosts.get(name) : undefined
      if (tracked === undefined) continue
      const { counts, ...last } = tracked
      const attemptCount = counts.total(columns.attempts, nowMs)
      const failureCount = counts.total(columns.failures, nowMs)
      const empty = emptyReceiverStats(name.slice(prefix.length))
      if (attemptCount > 0) listed.push({ ...empty, ...last, attemptCount, failureCount })
    }
    return listed
  }

  private startTracking(host: string): Tracked {
    const [oldest] = this.hosts.keys()
    if (this.hosts.size >= receiverLimits.hostsMax) this.hosts.delete(oldest ?? '')
    const counts = new CounterRing(shape)
    const tracked = { counts, lastSuccessMs: 0, lastFailureMs: 0, lastError: '' }
    this.hosts.set(host, tracked)
    return tracked
  }
}

/** The reasons in order of increasing severity. */
const reasonOrder: readonly ReceiverStats['reason'][] = ['', 'BUSY', 'THROTTLED', 'SILENT']

/**
 * Merges the statistics into one entry per host. Each node has its own circuit breakers, and the
 * most severe state among them is reported.
 */
export function joinReceivers(parts: readonly ReceiverStats[]): ReceiverStats[] {
  const byHost = new Map<string, ReceiverStats>()
  const earliest = (a: number, b: number): number => Math.min(a || b, b || a)
  for (const b of parts) {
    const a = byHost.get(b.host) ?? emptyReceiverStats(b.host)
    byHost.set(b.host, {
      ...(a.lastFailureMs >= b.lastFailureMs ? a : b),
      attemptCount: a.attemptCount + b.attemptCount,
      failureCount: a.failureCount + b.failureCount,
      waitingCount: a.waitingCount + b.waitingCount,
      connectionsMax: Math.max(a.connectionsMax ?? 0, b.connectionsMax ?? 0),
      failingRoutes: unite(a.failingRoutes, b.failingRoutes),
      errorRoutes: unite(a.errorRoutes, b.errorRoutes),
      slowRoutes: unite(a.slowRoutes, b.slowRoutes),
      lastSuccessMs: Math.max(a.lastSuccessMs, b.lastSuccessMs),
      reason: reasonOrder.indexOf(a.reason) > reasonOrder.indexOf(b.reason) ? a.reason : b.reason,
      openSinceMs: earliest(a.openSinceMs, b.openSinceMs),
      nextProbeMs: earliest(a.nextProbeMs, b.nextProbeMs),
    })
  }
  return [...byHost.values()]
}

function unite(a: readonly string[] = [], b: readonly string[] = []): string[] {
  return [...new Set([...a, ...b])]
}
