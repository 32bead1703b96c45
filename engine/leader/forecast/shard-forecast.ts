// Computes one shard's part of the load forecast: how many tasks and schedule runs fall due in each
// time slot, and how fast past backlogs have drained. Tasks come from a histogram that is kept up
// to date. Runs come from a cached "plan", which may include a what-if (a hypothetical change to
// schedules).
//   FORECAST-2. A call waits for a bounded time. Counting continues in the background in short
//       slices, and the response says up to which time it is complete.

import { type Clock, nextTurn } from '#base/clock'
import { setBounded } from '#engine/kernel/caches'
import { readHeapBytes, readMemoryPlan } from '#engine/kernel/memory-plan'
import type { ShardReplica } from '#engine/shard/replica'
import { idOf, namespaceOf, type RecordChange, siblingKey } from '#machine'
import type { StateStore } from '#storage'
import type { LimitView } from '#engine/dispatch/scopes/limit-view'
import { plainSources, type TimeSources } from '../schedules/schedule-times.ts'
import { hasBlockedTasks } from './due-rows.ts'
import { pacerOf } from './pacer.ts'
import { findBusyQueues } from './queue-plan.ts'
import { RunPlan, type RunSource } from './run-plan.ts'
import { type GroupQuery, groupSchedules } from './schedule-groups.ts'
import type { Span } from '#engine/kernel/time-span'
import type { QueueSlots, SlotCounts } from './slot-counts.ts'
import { TaskHistogram } from './task-histogram.ts'
import { type QueueThroughput, type Throughput, ThroughputMeter } from './throughput-meter.ts'

export const shardForecastLimits = {
  /** A call waits this long for counting to finish. */
  waitMs: 2_000,
  /**
   * A replica that gets no query for this long has probably lost the leadership, and drops its
   * counts.
   */
  unaskedMaxMs: 600_000,
  /** The maximum number of cached plans. Each combination of namespace and what-if needs one. */
  plansMax: 16,
  /**
   * This many are kept even beyond the memory plan: the periodic check's, and a user's with and
   * without a what-if. A plan may take longer to build than a call waits, and must survive until
   * the caller asks again.
   */
  plansMin: 3,
  /** The maximum number of plans built at once. A call that would need another gets no runs. */
  buildsMax: 4,
  /** A plan that cost no more than this, in the unit of `workCosts`, is rebuilt for each call. */
  freshWorkMax: 20_000,
  /**
   * A costlier plan is reused for this long per unit of work, which is 100 times its build time.
   */
  reuseMsPerWork: 0.1,
  /** A plan covers this much more time than was requested, and is never reused for longer. */
  reuseMaxMs: 3_600_000,
  /**
   * The maximum number of task slots in a response, and likewise of run slots. Queues that do not
   * fit are left out.
   */
  slotsMax: 300_000,
  /** A small node allows one slot for this much heap, since the responses of all shards meet there. */
  heapBytesPerSlot: 2_048,
  /**
   * The maximum number of sources (sets of similar schedules) in a response. The largest are kept.
   */
  sourcesMax: 200,
} as const

/** The request for a shard's forecast. It is sent between nodes. */
export interface ForecastQuery extends GroupQuery, Span {
  /** The queue to forecast, or '' for all. */
  readonly queue: string
  /**
   * If this is set, the query asks only which schedules cause the runs in this part of the span.
   */
  readonly focus: Span | undefined
}

/** A shard's response to a `ForecastQuery`. It is sent between nodes. */
export interface ShardForecast extends Throughput {
  /** The waiting tasks by queue and slot, including those that are already due. */
  readonly taskSlots: readonly QueueSlots[]
  /** The queues in `taskSlots` whose counts are estimated from a sample. */
  readonly sampledQueues?: readonly string[]
  /**
   * True if some tasks wait for other tasks. They have no due time yet, so they are not counted.
   */
  readonly hasBlockedTasks?: boolean
  readonly runSlots: readonly QueueSlots[]
  readonly sources: readonly RunSource[]
  /** Everything that is due before this is counted. */
  readonly countedUntilMs: number
  /** The schedules were read this long ago. */
  readonly planAgeMs: number
  readonly approximateCount: number
  readonly changedIds: readonly string[]
  readonly changedCount: number
  /** Only 0.12.0 reads this. Without it, it refuses a what-if by time zone or current jitter. */
  readonly narrowsWhatIf?: true
  readonly queues: readonly QueueThroughput[]
  /**
   * The leader's node. `hostRates` has the webhooks per second that this node's connections to each
   * of the queues' hosts allow.
   */
  readonly nodeId?: number
  readonly hostRates?: readonly (readonly [host: string, rate: number])[]
}

interface Options {
  readonly replica: ShardReplica
  readonly store: StateStore
  readonly clock: Clock
  readonly timeSources?: TimeSources
  readonly limits?: Pick<LimitView, 'limitOf'>
  readonly isSlowStart?: (atMs: number) => boolean
  readonly hostRateOf?: (host: string) => number | undefined
  readonly nodeId?: number
}

interface BuiltPlan {
  readonly plan: RunPlan
  readonly span: Span
  readonly freshUntilMs: number
}

interface CachedPlan {
  built?: BuiltPlan
  building?: Promise<void> | undefined
}

export class ShardForecaster {
  readonly #options: Options
  readonly #meter: ThroughputMeter
  readonly #plans = new Map<string, CachedPlan>()
  readonly #slotsMax = Math.min(
    shardForecastLimits.slotsMax,
    readHeapBytes() / shardForecastLimits.heapBytesPerSlot,
  )
  #buildCount = 0
  #countedFromMs = 0
  #askedMs = 0
  /** The histogram is created by the first query, so that followers do not pay for it. */
  #tasks: TaskHistogram | undefined

  constructor(options: Options) {
    const { replica, limits, isSlowStart = () => false } = options
    this.#options = options
    this.#meter = new ThroughputMeter({
      isLimited: (queue) =>
        [queue, siblingKey(queue, '')].some((scope) => limits?.limitOf(scope) !== undefined),
      isSlowStart,
    })
    replica.listen({
      flushed: (changes) => this.#onFlush(changes),
      applied: (_entry, summary) => this.#meter.note(summary),
    })
  }

  async answer(query: ForecastQuery): Promise<ShardForecast> {
    const { replica, store, clock } = this.#options
    this.#askedMs = clock.monotonicMs()
    await replica.waitUntilFlushed()
    if (this.#tasks?.isValid !== true || this.#isRecountDue(this.#tasks, query)) {
      this.#tasks = new TaskHistogram({ replica, store, pacer: pacerOf(replica.background) })
      this.#countedFromMs = query.fromMs
    }
    const tasks = this.#tasks
    const cached = this.#getOrBuildPlan(query)
    // A query with a `focus` returns no task counts, so it does not wait for them.
    const counting = query.focus === undefined ? tasks.extend(query) : undefined
    await awaitWithTimeLimit(clock, Promise.all([counting, cached.building]))
    const { plan, span } = cached.built ?? {}
    const isWanted = (queue: string): boolean => matches(query, queue)
    const sources = (await plan?.findSources(query.focus ?? query, isWanted)) ?? []
    const taskSlots = await this.#readTasks(tasks, query)
    const runSlots = await this.#read(plan?.counts, query)
    const isWhole = taskSlots.isWhole && runSlots.isWhole
    const plannedUntilMs = Math.min(span?.untilMs ?? 0, plan?.counts.limitMs ?? 0)
    const nowMs = clock.wallMs()
    const queues = this.#meter.getQueueThroughputs(nowMs).filter(({ queue }) => isWanted(queue))
    return {
      taskSlots: taskSlots.found,
      sampledQueues: taskSlots.sampledQueues,
      hasBlockedTasks: query.focus === undefined && (await this.#hasBlockedTasks(query)),
      runSlots: runSlots.found,
      sources: sources.sort((a, b) => b.count - a.count).slice(0, shardForecastLimits.sourcesMax),
      countedUntilMs: isWhole ? Math.min(tasks.countedUntilMs, plannedUntilMs) : 0,
      planAgeMs: nowMs - (span?.fromMs ?? nowMs),
      approximateCount: plan?.approximateCount ?? 0,
      changedIds: plan?.changedIds ?? [],
      changedCount: plan?.changedCount ?? 0,
      narrowsWhatIf: true,
      ...this.#meter.getShardThroughput(nowMs),
      queues,
      nodeId: this.#options.nodeId ?? 0,
      hostRates: this.#collectHostRates(queues),
    }
  }

  #hasBlockedTasks(query: ForecastQuery): Promise<boolean> {
    const { replica, store } = this.#options
    const queues = findBusyQueues(replica.durable.shard.counts ?? []).map(({ name }) => name)
    const namespaces = new Set(queues.filter((name) => matches(query, name)).map(namespaceOf))
    return hasBlockedTasks(
      { view: store, group: replica.group, pacer: pacerOf(replica.background) },
      namespaces,
    )
  }

  #collectHostRates(queues: readonly QueueThroughput[]): [string, number][] {
    const names = new Set(queues.flatMap(({ hosts = [] }) => hosts.map(([host]) => host)))
    return [...names].flatMap((host) => {
      const rate = this.#options.hostRateOf?.(host)
      return rate === undefined ? [] : [[host, rate]]
    })
  }

  #onFlush(changes: readonly RecordChange[]): void {
    if (this.#options.clock.monotonicMs() - this.#askedMs > shardForecastLimits.unaskedMaxMs) {
      this.#tasks = undefined
      this.#plans.clear()
    }
    this.#tasks?.flushed(changes)
  }

  /**
   * Returns whether to replace the histogram. One that has hit its memory limit never covers later
   * times again, so it is rebuilt periodically.
   */
  #isRecountDue({ limitMs }: TaskHistogram, { fromMs, untilMs }: Span): boolean {
    const isOld = fromMs - this.#countedFromMs >= shardForecastLimits.reuseMaxMs
    return isOld && limitMs < untilMs
  }

  /**
   * Returns the query's cache entry, and starts a build unless its plan is fresh. The old plan is
   * used until the build is done.
   */
  #getOrBuildPlan(query: ForecastQuery): CachedPlan {
    const name = JSON.stringify([query.namespace, query.whatIf])
    const cached = this.#plans.get(name) ?? {}
    setBounded(this.#plans, name, cached, shardForecastLimits.plansMax)
    const { built } = cached
    const isFresh =
      query.focus !== undefined || this.#options.clock.wallMs() < (built?.freshUntilMs ?? 0)
    if (built !== undefined && isFresh && built.span.untilMs >= query.untilMs) return cached
    if (cached.building !== undefined || this.#buildCount >= shardForecastLimits.buildsMax) {
      return cached
    }
    this.#buildCount += 1
    cached.building = this.#build(query)
      .then((plan) => void (cached.built = plan))
      .finally(() => {
        cached.building = undefined
        this.#buildCount -= 1
        this.#evictPlans()
      })
    return cached
  }

  /** Drops the plans that were used longest ago. Sixteen shards, as usual, share one budget. */
  #evictPlans(): void {
    let roomBytes = readMemoryPlan().costlyCacheBytesMax / 16
    for (const [at, [name, { built, building }]] of [...this.#plans].reverse().entries()) {
      roomBytes -= built?.plan.bytes ?? 0
      const isNeeded = at < shardForecastLimits.plansMin || building !== undefined
      if (roomBytes < 0 && !isNeeded) this.#plans.delete(name)
    }
  }

  async #build(query: ForecastQuery): Promise<BuiltPlan> {
    const { replica, store, clock, timeSources: sources = plainSources } = this.#options
    const { freshWorkMax, reuseMsPerWork, reuseMaxMs } = shardForecastLimits
    const pacer = pacerOf(replica.background)
    const span = { fromMs: clock.wallMs(), untilMs: query.untilMs + reuseMaxMs }
    const source = { store, group: replica.group, machine: replica.machine }
    const grouped = await groupSchedules(source, query, { nowMs: span.fromMs, pacer })
    const plan = await RunPlan.build(grouped, span.untilMs, { sources, pacer })
    const reuseMs = plan.workCount > freshWorkMax ? plan.workCount * reuseMsPerWork : 0
    return { plan, span, freshUntilMs: clock.wallMs() + Math.min(reuseMs, reuseMaxMs / 2) }
  }

  async #readTasks({ counts, sampled }: TaskHistogram, query: ForecastQuery) {
    const { found, isWhole } = await this.#read(counts, query)
    const sampledQueues: string[] = []
    let slotCount = found.reduce((sum, { slots }) => sum + slots.length, 0)
    for (const namespace of query.focus === undefined ? sampled.namespaces() : []) {
      if (!matches({ ...query, queue: '' }, namespace)) continue
      await nextTurn(this.#options.clock)
      for (const slots of sampled.read(namespace, query)) {
        if (!matches(query, slots.queue)) continue
        slotCount += slots.slots.length
        if (slotCount > this.#slotsMax) return { found, sampledQueues, isWhole: false }
        found.push(slots)
        sampledQueues.push(slots.queue)
      }
    }
    return { found, sampledQueues, isWhole }
  }

  async #read(counts: SlotCounts | undefined, query: ForecastQuery) {
    const found: QueueSlots[] = []
    let slotCount = 0
    if (counts === undefined || query.focus !== undefined) return { found, isWhole: true }
    for (const [at, queue] of counts.queues().entries()) {
      if (!matches(query, queue)) continue
      if (at % queuesPerTurn === queuesPerTurn - 1) await nextTurn(this.#options.clock)
      const slots = counts.read(queue, query)
      slotCount += slots.slots.length
      if (slotCount > this.#slotsMax) return { found, isWhole: false }
      if (slots.slots.length > 0) found.push(slots)
    }
    return { found, isWhole: true }
  }
}

/**
 * The number of queues read per turn of the event loop. Reading a week of one queue takes a
 * fraction of a millisecond.
 */
const queuesPerTurn = 8

function matches({ namespace, queue }: ForecastQuery, name: string): boolean {
  return [namespaceOf(name), ''].includes(namespace) && [idOf(name), ''].includes(queue)
}

/** Waits for `work`, but not longer than `waitMs`. If it fails later, the next call finds out. */
function awaitWithTimeLimit(clock: Clock, work: Promise<unknown>): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(shardForecastLimits.waitMs, () => resolve(undefined))
    void work.then(resolve, reject).finally(() => timer.cancel())
  })
}
