// Predicts task delays. It adds up the tasks that each shard expects to fall due, and passes them
// through the limits of their queue, their namespace and the cluster (backlog-model.ts).

import { type Clock, nextTurn } from '#base/clock'
import type { ShardForecast } from '#engine/leader/forecast/shard-forecast'
import type { Span } from '#engine/kernel/time-span'
import { type QueueSlots, slotMs } from '#engine/leader/forecast/slot-counts'
import { namespaceOf } from '#machine'
import { type Arrivals, type Backlog, simulateLimit } from './backlog-model.ts'
import type { Capacities, Capacity } from './capacity.ts'

/** The delay above which a task counts as late, unless the request or the queue sets another. */
export const lateDefaultMs = 60_000

export interface PredictionQuery extends Span {
  readonly nowMs: number
  readonly lateMs: number | undefined
}

/** A backlog that makes tasks late. Unlike in `Backlog`, its times are wall-clock times. */
export interface LatePeriod extends Backlog {
  readonly capacity: Capacity
  readonly isPaused: boolean
}

/** The predicted load and delays. Each Float64Array has one entry per time slot of `slotMs`. */
export class Prediction {
  readonly tasks: Float64Array
  readonly runs: Float64Array
  readonly delaysMs: Float64Array
  starts: Float64Array
  overdueCount = 0
  readonly latePeriods: LatePeriod[] = []
  /** The cluster's capacity, followed by the limits of queues and namespaces with due tasks. */
  readonly limits: Capacity[] = []
  readonly #query: PredictionQuery
  readonly #nowSlot: number

  private constructor(query: PredictionQuery) {
    this.#query = query
    this.#nowSlot = Math.floor((query.nowMs - query.fromMs) / slotMs)
    this.tasks = this.#zeros()
    this.runs = this.#zeros()
    this.delaysMs = this.#zeros()
    this.starts = this.#zeros()
  }

  static async compute(
    parts: readonly ShardForecast[],
    query: PredictionQuery,
    { capacities, clock }: { readonly capacities: Capacities; readonly clock: Clock },
  ): Promise<Prediction> {
    const prediction = new Prediction(query)
    const tasks = groupByQueue(parts.flatMap(({ taskSlots }) => taskSlots))
    const runs = groupByQueue(parts.flatMap(({ runSlots }) => runSlots))
    const names = new Set([...tasks.keys(), ...runs.keys()].sort())
    const ofCluster = prediction.#zeros()
    for (const [namespace, queues] of Map.groupBy(names, namespaceOf)) {
      const ofNamespace = prediction.#zeros()
      for (const queue of queues) {
        await nextTurn(clock)
        const arrivals = prediction.#collectArrivals(tasks.get(queue) ?? [], runs.get(queue) ?? [])
        addTo(ofNamespace, prediction.#applyLimit(arrivals, capacities.forQueue(queue)))
      }
      const capacity = capacities.forNamespace(namespace)
      addTo(ofCluster, prediction.#applyLimit(prediction.#toArrivals(ofNamespace), capacity))
    }
    const cluster = capacities.forCluster()
    prediction.starts = prediction.#applyLimit(prediction.#toArrivals(ofCluster), cluster)
    prediction.limits.unshift(cluster)
    prediction.latePeriods.sort((a, b) => b.delayMs - a.delayMs || a.fromMs - b.fromMs)
    return prediction
  }

  #collectArrivals(tasks: readonly QueueSlots[], runs: readonly QueueSlots[]): Arrivals {
    const nowSlot = this.#nowSlot
    const counts = this.#zeros()
    let [overdue, waitedMs] = [0, 0]
    forEachSlot(tasks, (slot, count) => {
      add(counts, Math.max(slot, nowSlot), count)
      if (slot >= nowSlot) return add(this.tasks, slot, count)
      overdue += count
      waitedMs += count * (nowSlot - slot) * slotMs
    })
    forEachSlot(runs, (slot, count) => {
      // The shard may have computed these schedule runs a while ago. Runs that have fallen due
      // since then are already counted as tasks.
      if (slot < nowSlot) return
      add(counts, slot, count)
      add(this.runs, slot, count)
    })
    this.overdueCount += overdue
    return { counts, nowSlot, waitedMs: overdue === 0 ? 0 : waitedMs / overdue }
  }

  /** Applies one limit, records the resulting delays, and returns the starts in each slot. */
  #applyLimit(arrivals: Arrivals, capacity: Capacity): Float64Array {
    const { fromMs, lateMs = capacity.overdueMs ?? lateDefaultMs } = this.#query
    const { rate, scope, lacksDuration, pausedUntilMs } = capacity
    if (scope !== '' && (rate < Infinity || lacksDuration)) this.limits.push(capacity)
    if (rate === Infinity && pausedUntilMs === 0) return arrivals.counts
    const served = simulateLimit(
      arrivals,
      { ...capacity, resumesMs: pausedUntilMs - fromMs },
      lateMs,
    )
    served.delaysMs.forEach((delayMs, slot) => {
      if (delayMs < Infinity) this.delaysMs[slot] = Math.max(this.delaysMs[slot] ?? 0, delayMs)
    })
    for (const backlog of served.backlogs) {
      this.latePeriods.push({
        ...backlog,
        fromMs: fromMs + backlog.fromMs,
        untilMs: fromMs + backlog.untilMs,
        peakMs: fromMs + backlog.peakMs,
        capacity,
        isPaused: fromMs + backlog.fromMs < pausedUntilMs,
      })
    }
    return served.starts
  }

  #toArrivals(counts: Float64Array): Arrivals {
    return { counts, nowSlot: this.#nowSlot, waitedMs: 0 }
  }

  #zeros(): Float64Array {
    return new Float64Array((this.#query.untilMs - this.#query.fromMs) / slotMs)
  }
}

function groupByQueue(all: readonly QueueSlots[]): Map<string, QueueSlots[]> {
  return Map.groupBy(all, ({ queue }) => queue)
}

export function forEachSlot(
  all: readonly QueueSlots[],
  visit: (slot: number, count: number) => void,
): void {
  for (const { slots, counts } of all) slots.forEach((slot, at) => visit(slot, counts[at] ?? 0))
}

function add(sums: Float64Array, slot: number, count: number): void {
  sums[slot] = (sums[slot] ?? 0) + count
}

function addTo(sums: Float64Array, counts: Float64Array): void {
  for (let slot = 0; slot < counts.length; slot += 1) add(sums, slot, counts[slot] ?? 0)
}
