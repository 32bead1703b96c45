// Estimates, for the forecast, how many tasks per second a queue, a namespace and the cluster can
// start. The capacity is the lower of the configured limits and the rate that the shards measured
// while they drained a backlog.

import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import { isPaused } from '#engine/catalog/queue-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { ShardForecast } from '#engine/leader/forecast/shard-forecast'
import {
  type Burst,
  type QueueThroughput,
  computeDrainRate,
  type Throughput,
} from '#engine/leader/forecast/throughput-meter'
import { type LimitView, type ScopeLimit, toHostScope } from '#engine/dispatch/scopes/limit-view'
import { idOf, keyPrefix, namespaceOf, splitKey } from '#machine'

export const capacityLimits = {
  /** A backlog or burst needs at least this many starts to count as a measurement. */
  startsMin: 100,
  /**
   * A measured cluster rate below this many starts per second is ignored. Such a backlog was held
   * up by its receivers and not by the cluster.
   */
  clusterRateMin: 500,
  /** A measured rate is used only if it is below this fraction of the configured rate. */
  measuredShareMax: 0.8,
  /** The minimum number of samples needed to estimate which hosts a queue calls. */
  hostSamplesMin: 32,
  /**
   * A host's connection limit is not the bottleneck if it allows a node more than this many calls
   * per second.
   */
  hostRateMax: 10_000,
} as const

export interface Capacity {
  /** What the capacity applies to: '' for the cluster, `namespace/` or `namespace/queue`. */
  readonly scope: string
  /** The number of tasks that can start per second, or Infinity if that is unknown. */
  readonly rate: number
  readonly basis: 'NOT_MEASURED' | 'RATE_LIMIT' | 'CONCURRENCY_LIMIT' | 'MEASURED'
  readonly measuredMs: number
  /** The webhook host whose connection limit is the bottleneck, if there is one. */
  readonly host?: string
  readonly slowStartMs: number
  /** The end of the pause. It is 0 if there is no pause, and Infinity for an indefinite pause. */
  readonly pausedUntilMs: number
  /** The queue's `overdue_after` setting: the delay after which its tasks count as late. */
  readonly overdueMs: number | undefined
  /**
   * True if `rate` ignores a concurrency limit because no attempt duration has been measured yet.
   */
  readonly lacksDuration: boolean
}

export interface CapacityContext {
  readonly store: ResourceStore
  readonly view: ResourceView
  readonly limits: LimitView
}

type Rate = Pick<Capacity, 'rate' | 'basis' | 'measuredMs' | 'host'>

const unknown: Rate = { rate: Infinity, basis: 'NOT_MEASURED', measuredMs: 0 }

export class Capacities {
  readonly #context: CapacityContext
  readonly #parts: readonly ShardForecast[]
  readonly #byQueue: ReadonlyMap<string, readonly QueueThroughput[]>
  readonly #nowMs: number
  /**
   * Maps each host to the rate per node that its connection limit allows, with one entry for each
   * shard that reported a rate.
   */
  readonly #hostRates: ReadonlyMap<string, readonly (readonly [string, number])[]>
  /**
   * The largest fraction of the shards that one node leads. Tasks are spread evenly over the
   * shards, so that node finishes last.
   */
  readonly #busiestShare: number

  constructor(context: CapacityContext, parts: readonly ShardForecast[], nowMs: number) {
    this.#context = context
    this.#parts = parts
    this.#byQueue = Map.groupBy(
      parts.flatMap(({ queues }) => queues),
      ({ queue }) => queue,
    )
    this.#nowMs = nowMs
    this.#hostRates = Map.groupBy(
      parts.flatMap(({ hostRates = [] }) => hostRates),
      ([host]) => host,
    )
    const byNode = [...Map.groupBy(parts, ({ nodeId }) => nodeId).values()]
    this.#busiestShare = Math.max(...byNode.map(({ length }) => length)) / parts.length
  }

  forQueue(scope: string): Capacity {
    const { namespace, id } = splitKey(scope)
    const { record, message } = this.#context.view.queue(namespace, id) ?? {}
    const measures = this.#byQueue.get(scope) ?? []
    const limited = computeConfiguredRate(this.#context.limits.limitOf(scope), measures)
    // Ignore measurements from before the last change to the queue or to its hosts' limits, because
    // different limits may have applied then.
    const changedMs = Math.max(record?.updatedMs ?? 0, this.#hostsChangedMs(measures))
    const measured = this.#computeMeasuredRate(measures, changedMs)
    const byHost = this.#computeConnectionRate(measures)
    const bound = byHost.rate < limited.rate ? { ...limited, ...byHost, slowStartMs: 0 } : limited
    const isSlower = measured.rate < bound.rate * capacityLimits.measuredShareMax
    const isHeld = message !== undefined && isPaused(message, this.#nowMs)
    return {
      ...(isSlower ? { ...limited, ...measured, lacksDuration: false } : bound),
      scope,
      pausedUntilMs: isHeld ? (timestampMs(message.pause?.until) ?? Infinity) : 0,
      overdueMs: durationMs(message?.overdueAfter),
    }
  }

  forNamespace(namespace: string): Capacity {
    const { view, limits } = this.#context
    const scope = keyPrefix(namespace)
    const limit = limits.limitOf(scope)
    const all = limit === undefined ? [] : [...this.#byQueue.values()].flat()
    const measures = all.filter(({ queue }) => namespaceOf(queue) === namespace)
    const pausedUntilMs = view.namespace(namespace)?.message.paused === true ? Infinity : 0
    return { ...computeConfiguredRate(limit, measures), scope, pausedUntilMs, overdueMs: undefined }
  }

  forCluster(): Capacity {
    // A backlog that waited for a host is no longer a valid measurement once that host's limit has
    // changed.
    const isOutdated = ({ drain, queues }: ShardForecast): boolean =>
      drain !== undefined &&
      this.#hostsChangedMs(queues.filter((one) => one.drain?.fromMs === drain.fromMs)) >
        drain.fromMs
    const measured = this.#computeMeasuredRate(
      this.#parts.filter((part) => !isOutdated(part)),
      0,
    )
    const pause = clusterPauseInForce(this.#context.store.table, this.#nowMs)
    return {
      ...(measured.rate < capacityLimits.clusterRateMin ? unknown : measured),
      scope: '',
      slowStartMs: 0,
      overdueMs: undefined,
      lacksDuration: false,
      pausedUntilMs: pause === null ? 0 : (timestampMs(pause.until) ?? Infinity),
    }
  }

  /** Computes the lowest rate at which a queue would use all connections to one of its hosts. */
  #computeConnectionRate(measures: readonly QueueThroughput[]): Rate {
    const samples = measures.flatMap(({ hosts = [] }) => hosts)
    const total = sum(samples.map(([, count]) => count))
    let lowest = unknown
    if (total < capacityLimits.hostSamplesMin) return lowest
    for (const [host, ofHost] of Map.groupBy(samples, ([name]) => name)) {
      const rates = this.#hostRates.get(host)?.map(([, rate]) => rate) ?? [Infinity]
      const share = sum(ofHost.map(([, count]) => count)) / total
      const ofNode = sum(rates) / rates.length / share
      const rate = ofNode / this.#busiestShare
      if (ofNode > capacityLimits.hostRateMax || rate >= lowest.rate) continue
      lowest = { rate, basis: 'CONCURRENCY_LIMIT', measuredMs: 0, host: idOf(host) }
    }
    return lowest
  }

  /**
   * Returns when the limit of any of these queues' hosts last changed, or 0 if no host has a limit.
   */
  #hostsChangedMs(measures: readonly QueueThroughput[]): number {
    return measures
      .flatMap(({ hosts = [] }) => hosts)
      .filter(([host]) => host !== '')
      .map(([host]) => this.#context.store.table.get('hostLimit', toHostScope(host)))
      .reduce((latestMs, record) => Math.max(latestMs, record?.updatedMs ?? 0), 0)
  }

  /**
   * Computes the total rate from the backlogs that the shards drained since `sinceMs`, or from a
   * later burst if that was faster. Tasks are spread evenly over the shards, so a shard without a
   * measurement is assumed to have the average rate.
   */
  #computeMeasuredRate(all: readonly Throughput[], sinceMs: number): Rate {
    const drains = all.flatMap(({ drain }) => (drain && drain.fromMs >= sinceMs ? [drain] : []))
    if (sum(drains.map(({ startCount }) => startCount)) < capacityLimits.startsMin) return unknown
    const rate = (sum(drains.map(computeDrainRate)) / drains.length) * this.#parts.length
    const measuredMs = Math.max(...drains.map(({ fromMs, busyMs }) => fromMs + busyMs))
    const later = all.flatMap(({ bursts = [] }) => bursts).filter((one) => one.fromMs > measuredMs)
    return [...Map.groupBy(later, ({ minute }) => minute).values()]
      .flatMap(computeBurstRate)
      .reduce((a, b) => (b.rate > a.rate ? b : a), { rate, basis: 'MEASURED', measuredMs })
  }
}

/**
 * Computes the rate of a burst from each shard's part of it. The burst's tasks started on time, so
 * its rate is a lower bound for the capacity.
 */
function computeBurstRate(parts: readonly Burst[]): Rate[] {
  const count = sum(parts.map((part) => part.count))
  if (count < capacityLimits.startsMin) return []
  const untilMs = Math.max(...parts.map((part) => part.untilMs))
  const spanMs = Math.max(1, untilMs - Math.min(...parts.map((part) => part.fromMs)))
  return [{ rate: (count * 1_000) / spanMs, basis: 'MEASURED', measuredMs: untilMs }]
}

/**
 * Computes the rate that the configured limits allow. By Little's law, a concurrency limit allows a
 * rate equal to the limit divided by the mean duration of an attempt.
 */
function computeConfiguredRate(
  limit: ScopeLimit | undefined,
  measures: readonly QueueThroughput[],
) {
  const { ratePerSecond = Infinity, concurrentMax = Infinity, slowStartMs = 0 } = limit ?? {}
  const durationsMs = measures.flatMap(({ attemptMs }) => attemptMs ?? [])
  const lacksDuration = concurrentMax < Infinity && durationsMs.length === 0
  const attemptMs = durationsMs.length === 0 ? 0 : sum(durationsMs) / durationsMs.length
  const bySlots = (concurrentMax * 1_000) / attemptMs
  const rest = { ...unknown, slowStartMs: 0, lacksDuration }
  if (bySlots < ratePerSecond)
    return { ...rest, rate: bySlots, basis: 'CONCURRENCY_LIMIT' as const }
  if (ratePerSecond === Infinity) return rest
  return { ...rest, rate: ratePerSecond, basis: 'RATE_LIMIT' as const, slowStartMs }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0)
}
