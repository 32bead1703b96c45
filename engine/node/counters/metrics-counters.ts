// Counts what happens to tasks, by queue, since this process started.
//   METRICS-1. A log entry is counted only by the process that led its term. A term has at most one
//       leader, so no follower, later leader or replay after a restart counts it again.
//   METRICS-2. A bounded number of queues has series of their own; the rest share one set.

import type { QueueSummary } from '#engine/shard/entry-summary'
import type { ShardReplica } from '#engine/shard/replica'
import type { AttemptOutcome, RepeatCause, SkipReason, TaskState } from '#machine'
import { Histogram } from './metrics-histogram.ts'

/** The counters of a deleted queue stay this long, so that their last values are scraped. */
export const deletedQueueKeptMs = 600_000

/**
 * The name under which all queues beyond the limit are counted. No real namespace or queue can have
 * this name.
 */
export const otherQueues = '(other)/(other)'

const boundsMs = [5, 10, 25, 50, 100, 250, 500, 1e3, 2_500, 5e3, 1e4, 3e4, 6e4, 3e5, 18e5]

export class QueueCounters {
  created = 0
  retries = 0
  readonly attempts = new Map<AttemptOutcome, number>()
  readonly repeated = new Map<RepeatCause, number>()
  readonly finished = new Map<TaskState, number>()
  readonly skipped = new Map<SkipReason, number>()
  readonly delay: Histogram = new Histogram(boundsMs)
  readonly duration: Histogram = new Histogram(boundsMs)
  /** When a scrape first found the queue deleted. */
  deletedAtMs: number | undefined

  add(queue: QueueSummary): void {
    this.created += queue.createdCount
    this.retries += queue.retriedCount
    for (const { delayMs, count } of queue.starts) this.delay.observe(delayMs, count)
    queue.durationsMs.forEach((durationMs) => this.duration.observe(durationMs))
    for (const { outcome, count } of queue.attempts) increase(this.attempts, outcome, count)
    for (const { kind, count } of queue.released) increase(this.attempts, kind, count)
    for (const { kind, count } of queue.repeated) increase(this.repeated, kind, count)
    for (const { kind, count } of queue.finished) increase(this.finished, kind, count)
    for (const { kind, count } of queue.skipped) increase(this.skipped, kind, count)
  }
}

function increase<Key>(counts: Map<Key, number>, key: Key, by: number): void {
  counts.set(key, (counts.get(key) ?? 0) + by)
}

const zeroCounters = new QueueCounters()

export class TaskCounters {
  electionsWon = 0
  readonly #queuesMax: number
  /** The counters of the queues that have had activity, by `namespace/queue`. */
  readonly #active = new Map<string, QueueCounters>()
  readonly #others = new QueueCounters()

  constructor(queuesMax: number) {
    this.#queuesMax = queuesMax
  }

  /**
   * Starts counting a replica's entries. The returned function must be called with each term that
   * the replica leads, and only entries of those terms are counted (METRICS-1). A leader that has
   * stepped down still counts its own entries that commit later.
   */
  watch(replica: Pick<ShardReplica, 'listen'>): (term: number) => void {
    const ledTerms: number[] = []
    replica.listen({
      applied: ({ term }, { queues }) => {
        while ((ledTerms[0] ?? term) < term) ledTerms.shift()
        if (ledTerms[0] !== term) return
        for (const queue of queues.values()) this.#countersOf(queue.name).add(queue)
      },
    })
    return (term) => {
      this.electionsWon += 1
      ledTerms.push(term)
    }
  }

  /**
   * Returns the series for a scrape, by `namespace/queue`. Idle queues are listed with zeros as
   * long as the limit leaves room after the active ones (METRICS-2). `existing` names all queues of
   * the cluster.
   */
  series(existing: readonly string[], nowMs: number): Map<string, QueueCounters> {
    this.#forgetDeleted(new Set(existing), nowMs)
    const series = new Map(this.#active)
    for (const name of existing) {
      if (series.size < this.#queuesMax && !series.has(name)) series.set(name, zeroCounters)
    }
    return series.set(otherQueues, this.#others)
  }

  #forgetDeleted(existing: ReadonlySet<string>, nowMs: number): void {
    for (const [name, counters] of this.#active) {
      counters.deletedAtMs = existing.has(name) ? undefined : (counters.deletedAtMs ?? nowMs)
      if (nowMs - (counters.deletedAtMs ?? nowMs) < deletedQueueKeptMs) continue
      this.#active.delete(name)
    }
  }

  #countersOf(name: string): QueueCounters {
    if (!this.#active.has(name) && this.#active.size < this.#queuesMax) {
      this.#active.set(name, new QueueCounters())
    }
    return this.#active.get(name) ?? this.#others
  }
}
