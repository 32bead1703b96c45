// How fast the tasks of a queue, a namespace and the cluster can start: the lowest of what is
// configured and what the shards have measured.

import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import { isPaused } from '#engine/catalog/queue-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { ShardForecast } from '#engine/scheduler/forecast/shard-forecast'
import {
  type Burst,
  type QueueThroughput,
  rateOf,
  type Throughput,
} from '#engine/scheduler/forecast/throughput-meter'
import { type LimitView, type ScopeLimit, scopeOfHost } from '#engine/scheduler/limits/limit-view'
import { idOf, keyPrefix, namespaceOf, splitKey } from '#machine'

export const capacityLimits = {
  /** A smaller backlog or burst is no measurement. */
  startsMin: 100,
  /** A backlog that drained more slowly than this per second was held up by its receivers. */
  clusterRateMin: 500,
  /** A measured rate replaces a configured one only below this share of it. */
  measuredShareMax: 0.8,
  /** Fewer samples do not show which hosts a queue calls. */
  hostSamplesMin: 32,
  /** Connections that allow a node more than this per second are not what holds it back. */
  hostRateMax: 10_000,
} as const

export interface Capacity {
  /** '' for the cluster, `namespace/` or `namespace/queue`. */
  readonly scope: string
  /** Starts per second; Infinity: unknown. */
  readonly rate: number
  readonly basis: 'NOT_MEASURED' | 'RATE_LIMIT' | 'CONCURRENCY_LIMIT' | 'MEASURED'
  readonly measuredMs: number
  /** The host whose connections are the concurrency limit. */
  readonly host?: string
  readonly slowStartMs: number
  /** 0: not paused. Infinity: paused without an end. */
  readonly pausedUntilMs: number
  /** The queue's own idea of late. */
  readonly overdueMs: number | undefined
  /** It has a concurrency limit that the rate does not account for yet. */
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
  /** What each host's connections allow a node, once for each shard that knows. */
  readonly #hostRates: ReadonlyMap<string, readonly (readonly [string, number])[]>
  /** Tasks spread evenly over the shards, so the node that leads the most finishes last. */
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

  ofQueue(scope: string): Capacity {
    const { namespace, id } = splitKey(scope)
    const { record, message } = this.#context.view.queue(namespace, id) ?? {}
    const measures = this.#byQueue.get(scope) ?? []
    const limited = configured(this.#context.limits.limitOf(scope), measures)
    // A backlog from before the last change may have drained under other limits.
    const changedMs = Math.max(record?.updatedMs ?? 0, this.#hostsChangedMs(measures))
    const measured = this.#measured(measures, changedMs)
    const byHost = this.#byConnections(measures)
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

  ofNamespace(namespace: string): Capacity {
    const { view, limits } = this.#context
    const scope = keyPrefix(namespace)
    const limit = limits.limitOf(scope)
    const all = limit === undefined ? [] : [...this.#byQueue.values()].flat()
    const measures = all.filter(({ queue }) => namespaceOf(queue) === namespace)
    const pausedUntilMs = view.namespace(namespace)?.message.paused === true ? Infinity : 0
    return { ...configured(limit, measures), scope, pausedUntilMs, overdueMs: undefined }
  }

  ofCluster(): Capacity {
    // A backlog that waited for a host says nothing once that host's limit has changed.
    const isOutdated = ({ drain, queues }: ShardForecast): boolean =>
      drain !== undefined &&
      this.#hostsChangedMs(queues.filter((one) => one.drain?.fromMs === drain.fromMs)) >
        drain.fromMs
    const measured = this.#measured(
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

  /** The rate of a queue at which the first of its hosts has all connections busy. */
  #byConnections(measures: readonly QueueThroughput[]): Rate {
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

  /** When the limit of one of their hosts was last set; 0: none has one. */
  #hostsChangedMs(measures: readonly QueueThroughput[]): number {
    return measures
      .flatMap(({ hosts = [] }) => hosts)
      .filter(([host]) => host !== '')
      .map(([host]) => this.#context.store.table.get('hostLimit', scopeOfHost(host)))
      .reduce((latestMs, record) => Math.max(latestMs, record?.updatedMs ?? 0), 0)
  }

  /** Tasks spread evenly over the shards, so one without a measurement counts as the average. */
  #measured(all: readonly Throughput[], sinceMs: number): Rate {
    const drains = all.flatMap(({ drain }) => (drain && drain.fromMs >= sinceMs ? [drain] : []))
    if (sum(drains.map(({ startCount }) => startCount)) < capacityLimits.startsMin) return unknown
    const rate = (sum(drains.map(rateOf)) / drains.length) * this.#parts.length
    const measuredMs = Math.max(...drains.map(({ fromMs, busyMs }) => fromMs + busyMs))
    const later = all.flatMap(({ bursts = [] }) => bursts).filter((one) => one.fromMs > measuredMs)
    return [...Map.groupBy(later, ({ minute }) => minute).values()]
      .flatMap(rateOfBurst)
      .reduce((a, b) => (b.rate > a.rate ? b : a), { rate, basis: 'MEASURED', measuredMs })
  }
}

/** From the shards' parts of it. It ran on time, so the capacity is at least this. */
function rateOfBurst(parts: readonly Burst[]): Rate[] {
  const count = sum(parts.map((part) => part.count))
  if (count < capacityLimits.startsMin) return []
  const untilMs = Math.max(...parts.map((part) => part.untilMs))
  const spanMs = Math.max(1, untilMs - Math.min(...parts.map((part) => part.fromMs)))
  return [{ rate: (count * 1_000) / spanMs, basis: 'MEASURED', measuredMs: untilMs }]
}

/** By Little's law, a concurrency limit allows that many attempts per duration of one. */
function configured(limit: ScopeLimit | undefined, measures: readonly QueueThroughput[]) {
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
