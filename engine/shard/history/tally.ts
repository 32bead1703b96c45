// Accumulates the summaries of applied log entries by queue, receiver and job, until the counts are
// moved into a time bucket of the shard's activity history.

import {
  type AttemptGroup,
  type EntrySummary,
  type QueueSummary,
  reflectsOnHost,
} from '../entry-summary.ts'
import { namespaceOf } from '#machine'
import {
  columns,
  type Counts,
  emptyCounts,
  formatJobRowName,
  type Rows,
  type Tally,
} from './step-counts.ts'

export class OpenTally implements Tally {
  readonly queues: Rows = new Map()
  readonly receivers: Rows = new Map()
  readonly jobs: Rows = new Map()
  readonly sinceMs: Map<string, number> = new Map()
  #atMs = 0

  get rowCount(): number {
    return this.queues.size + this.receivers.size + this.jobs.size
  }

  add({ atMs, queues }: EntrySummary): void {
    this.#atMs = atMs
    for (const queue of queues.values()) this.#addQueue(queue)
  }

  #addQueue(queue: QueueSummary): void {
    const counts = this.#getOrCreateRow(this.queues, queue.name)
    increase(counts, columns.created, queue.createdCount)
    for (const { count } of queue.skipped) increase(counts, columns.skipped, count)
    for (const { delayMs, count } of queue.starts) {
      increase(counts, columns.started, count)
      increase(counts, columns.delaySumMs, delayMs * count)
      counts[columns.delayMaxMs] = Math.max(counts[columns.delayMaxMs] ?? 0, delayMs)
    }
    for (const group of queue.attempts) {
      if (group.outcome !== 'CANCELLED') addAttempts(counts, group)
      if (reflectsOnHost(group))
        addAttempts(this.#getOrCreateRow(this.receivers, group.host), group)
    }
    for (const { kind, count } of queue.finished) {
      if (kind === 'COMPLETED') increase(counts, columns.completed, count)
      if (kind === 'FAILED') increase(counts, columns.failed, count)
      if (kind === 'EXPIRED') increase(counts, columns.expired, count)
    }
    for (const ends of queue.jobs) {
      const ofJob = this.#getOrCreateRow(this.jobs, formatJobRowName(queue.name, ends.handler))
      increase(ofJob, columns.completed, ends.completedCount)
      increase(ofJob, columns.failed, ends.failedCount)
      increase(ofJob, columns.started, ends.timedCount)
      increase(ofJob, columns.durationSumMs, ends.durationSumMs)
    }
  }

  #getOrCreateRow(rows: Rows, name: string): Counts {
    const known = rows.get(name)
    if (known !== undefined) return known
    const namespace = namespaceOf(name)
    if (!this.sinceMs.has(namespace)) this.sinceMs.set(namespace, this.#atMs)
    const counts = emptyCounts()
    rows.set(name, counts)
    return counts
  }
}

function addAttempts(counts: Counts, { outcome, count, durationSumMs }: AttemptGroup): void {
  increase(counts, outcome === 'SUCCEEDED' ? columns.succeeded : columns.failedAttempts, count)
  increase(counts, columns.durationSumMs, durationSumMs)
}

function increase(counts: Counts, column: number, by: number): void {
  counts[column] = (counts[column] ?? 0) + by
}
