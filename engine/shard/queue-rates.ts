// Tracks each queue's start rate, failure rate and dispatch delay over the last minute. The figures
// are kept only in memory. After a restart, replaying the log restores the recent ones.

import { idOf, joinKey, keyPrefix } from '#machine'
import { activityColumns, activityCounts, activityShape, CounterRing } from './activity.ts'
import { toDelayBucket, delayBuckets } from './dispatch-delay.ts'
import { type EntrySummary, isFailure, type QueueSummary } from './entry-summary.ts'
import { NamespaceActivity } from './namespace-activity.ts'

export const rateLimits = {
  /** The window over which rates are reported. */
  windowMs: 60_000,
  /**
   * The number of queues tracked per shard. The queue that has been idle longest is evicted first.
   */
  queuesMax: 1_000,
} as const

/**
 * `written` counts the changes that clients make in a namespace. It is kept under the queue name
 * ''.
 */
const columns = { started: 0, failed: 1, written: 2 } as const
const countsShape = { stepMs: 1_000, stepsMax: rateLimits.windowMs / 1_000, columns: 3 }
const delaysShape = {
  stepMs: 10_000,
  stepsMax: rateLimits.windowMs / 10_000,
  columns: delayBuckets,
}

/** This is sent between nodes. */
export interface QueueRates {
  /** Attempts that started, and that failed, in the window. */
  readonly started: number
  readonly failed: number
  /** The histogram of the dispatch delays of the started attempts. */
  readonly lateness: readonly number[] // released name
}

interface TrackedQueue {
  lastMs: number
  readonly counts: CounterRing
  readonly delays: CounterRing
}

export class QueueRateTracker {
  private readonly queues = new Map<string, TrackedQueue>()
  /** The whole shard's activity in the last hour. It has no data from before `sinceMs`. */
  readonly activity: CounterRing & { sinceMs: number }
  /** The activity of each namespace, keyed by its key prefix, such as `shop/`. */
  readonly namespaceActivity = new NamespaceActivity()

  constructor(nowMs: number) {
    this.activity = Object.assign(new CounterRing(activityShape), { sinceMs: nowMs })
  }

  note({ atMs, queues, writes }: EntrySummary): void {
    for (const queue of queues.values()) this.noteQueue(queue, atMs)
    for (const { kind: prefix, count } of writes) {
      this.track(prefix, atMs).counts.add(columns.written, atMs, count)
    }
  }

  readRates(namespace: string, queue: string, nowMs: number): QueueRates {
    const found = this.queues.get(joinKey(namespace, queue))
    const started = found?.counts.total(columns.started, nowMs) ?? 0
    const failed = found?.counts.total(columns.failed, nowMs) ?? 0
    const delays =
      found && Array.from({ length: delayBuckets }, (_, at) => found.delays.total(at, nowMs))
    return { started, failed, lateness: delays ?? [] } // released name
  }

  /** Lists the tracked queues as `namespace/queue`. */
  trackedQueues(): Iterable<string> {
    return [...this.queues.keys()].filter((name) => idOf(name) !== '')
  }

  /** Sums the started attempts and client writes of all queues of a namespace. */
  sumNamespace(namespace: string, nowMs: number): { started: number; written: number } {
    let [started, written] = [0, 0]
    for (const [name, { counts }] of this.queues) {
      if (!name.startsWith(keyPrefix(namespace))) continue
      started += counts.total(columns.started, nowMs)
      written += counts.total(columns.written, nowMs)
    }
    return { started, written }
  }

  private noteQueue(queue: QueueSummary, atMs: number): void {
    const { counts, delays } = this.track(queue.name, atMs)
    const ofNamespace = this.namespaceActivity.countsAt(queue.prefix, atMs)
    const addActivity = (column: number, count: number): void => {
      this.activity.add(column, atMs, count)
      ofNamespace[column] = (ofNamespace[column] ?? 0) + count
    }
    addActivity(activityColumns.created, queue.createdCount)
    for (const { delayMs, count } of queue.starts) {
      const bucket = toDelayBucket(delayMs)
      counts.add(columns.started, atMs, count)
      delays.add(bucket, atMs, count)
      addActivity(activityColumns.started, count)
      addActivity(activityCounts.length + bucket, count)
    }
    for (const { outcome, count } of queue.attempts) {
      if (!isFailure(outcome)) continue
      counts.add(columns.failed, atMs, count)
      addActivity(activityColumns.failed, count)
    }
    for (const { kind, count } of queue.finished) {
      if (kind === 'COMPLETED') addActivity(activityColumns.completed, count)
    }
  }

  private track(name: string, atMs: number): TrackedQueue {
    let found = this.queues.get(name)
    if (found === undefined) {
      if (this.queues.size >= rateLimits.queuesMax) this.evictIdlest()
      const [counts, delays] = [new CounterRing(countsShape), new CounterRing(delaysShape)]
      found = { lastMs: atMs, counts, delays }
      this.queues.set(name, found)
    }
    found.lastMs = Math.max(found.lastMs, atMs)
    return found
  }

  private evictIdlest(): void {
    let idlest = ''
    let sinceMs = Number.POSITIVE_INFINITY
    for (const [name, { lastMs }] of this.queues) {
      if (lastMs >= sinceMs) continue
      idlest = name
      sinceMs = lastMs
    }
    this.queues.delete(idlest)
  }
}
