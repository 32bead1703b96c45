// Counts the measurements of log entries by queue and by receiver. This is all that a task costs
// the history.

import { hostOfTask } from '#engine/delivery/host-of'
import { type Measurement, namespaceOf, QueueNamer } from '#machine'
import { columns, type Counts, emptyCounts, type Rows, type Tally } from './step-counts.ts'

type Attempted = Extract<Measurement, { type: 'attempted' }>

export class OpenTally implements Tally {
  readonly queues: Rows = new Map()
  readonly receivers: Rows = new Map()
  readonly sinceMs: Map<string, number> = new Map()
  readonly #names = new QueueNamer()
  #atMs = 0

  get rowCount(): number {
    return this.queues.size + this.receivers.size
  }

  add(atMs: number, measurements: readonly Measurement[]): void {
    this.#atMs = atMs
    for (const one of measurements) {
      const counts = this.#row(this.queues, this.#names.of(one.key, one.queue)[1])
      switch (one.type) {
        case 'created':
          increase(counts, columns.created, 1)
          break
        case 'skipped':
          increase(counts, columns.skipped, one.count)
          break
        case 'started':
          increase(counts, columns.started, 1)
          increase(counts, columns.delaySumMs, one.delayMs)
          counts[columns.delayMaxMs] = Math.max(counts[columns.delayMaxMs] ?? 0, one.delayMs)
          break
        case 'attempted':
          this.#attempted(counts, one)
          break
        case 'finished':
          if (one.state === 'FAILED') increase(counts, columns.failed, 1)
          if (one.state === 'EXPIRED') increase(counts, columns.expired, 1)
          break
        case 'released':
      }
    }
  }

  #attempted(ofQueue: Counts, attempt: Attempted): void {
    if (attempt.outcome === 'CANCELLED') return
    addAttempt(ofQueue, attempt)
    // An attempt that was lost with its node says nothing about the receiver.
    const host = attempt.outcome === 'LEASE_EXPIRED' ? '' : hostOfTask(attempt)
    if (host !== '') addAttempt(this.#row(this.receivers, host), attempt)
  }

  #row(rows: Rows, name: string): Counts {
    const known = rows.get(name)
    if (known !== undefined) return known
    const namespace = namespaceOf(name)
    if (!this.sinceMs.has(namespace)) this.sinceMs.set(namespace, this.#atMs)
    const counts = emptyCounts()
    rows.set(name, counts)
    return counts
  }
}

function addAttempt(counts: Counts, { outcome, durationMs }: Attempted): void {
  increase(counts, outcome === 'SUCCEEDED' ? columns.succeeded : columns.failedAttempts, 1)
  increase(counts, columns.durationSumMs, durationMs)
}

function increase(counts: Counts, column: number, by: number): void {
  counts[column] = (counts[column] ?? 0) + by
}
