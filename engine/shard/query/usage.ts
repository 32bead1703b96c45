// Measures the resource usage of a namespace or queue on one shard, and sums it over shards, for
// quotas.

import { type Machine, type TaskState, taskStates } from '#machine'
import type { NamespaceBytes } from '../payload-bytes.ts'
import type { QueueRateTracker } from '../queue-rates.ts'

export interface UsageQuery {
  readonly namespace: string
  /** The queue to measure, or '' for all queues. */
  readonly queue: string
  /** Whether to count schedules too, which needs a scan. */
  readonly countsSchedules: boolean
}

/** This is sent between nodes. */
export interface Usage {
  /** The number of tasks that are waiting for an attempt, due or not. */
  readonly waiting: number
  readonly inFlight: number
  /** A node of 0.12.0 does not send this. */
  readonly deadLetters?: number
  readonly scheduleCount: number
  /** The size of the stored payloads, excluding changes that have not been flushed. */
  readonly payloadBytes: number
  /**
   * The number of attempts started in the last minute. `written` counts client writes in that time.
   */
  readonly started: number
  readonly written: number
}

export function measureShardUsage(
  machine: Machine,
  { namespace, queue }: UsageQuery,
  known: {
    readonly rates: QueueRateTracker
    readonly nowMs: number
    readonly scheduleCount: number
    readonly payloadBytes: NamespaceBytes
  },
): Usage {
  const countOf = (state: TaskState): number => {
    const position = taskStates[state].record
    if (queue !== '') return machine.countsOf(namespace, queue)?.[position] ?? 0
    const own = machine.counts().filter((each) => each.namespace === namespace)
    return own.reduce((sum, { counts }) => sum + (counts[position] ?? 0), 0)
  }
  return {
    waiting: countOf('PENDING') + countOf('RETRYING'),
    inFlight: countOf('CLAIMED') + countOf('RUNNING'),
    deadLetters: countOf('FAILED'),
    scheduleCount: known.scheduleCount,
    payloadBytes: known.payloadBytes.find(([name]) => name === namespace)?.[1] ?? 0,
    ...known.rates.sumNamespace(namespace, known.nowMs),
  }
}

export function sumUsage(parts: readonly Usage[]): Usage {
  const sum = (field: keyof Usage): number =>
    parts.reduce((total, part) => total + (part[field] ?? 0), 0)
  return {
    waiting: sum('waiting'),
    inFlight: sum('inFlight'),
    deadLetters: sum('deadLetters'),
    scheduleCount: sum('scheduleCount'),
    payloadBytes: sum('payloadBytes'),
    started: sum('started'),
    written: sum('written'),
  }
}
