// Implements the calls to a shard (shard-calls.ts) that list, count or summarize its records, and
// owns the counters and indexes that only they need.

import { defined } from '#base/assert'
import type { Clock } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { RetentionCounts } from '#engine/catalog/retention-counts'
import { findDeadLetters } from '#engine/shard/query/dead-letters'
import { DueCounter } from '#engine/shard/query/due-counter'
import { type FailureGroups, groupFailures } from '#engine/shard/query/failure-groups'
import { type CountedJobs, countJobs } from '#engine/shard/query/job-counts'
import { findNewest } from '#engine/shard/query/newest-tasks'
import { NextRuns } from '#engine/shard/query/next-runs'
import { readOccurrencePage } from '#engine/shard/query/occurrence-scan'
import { ScheduleIndex } from '#engine/shard/query/schedule-index'
import { countSchedules, scanSchedules } from '#engine/shard/query/schedule-scan'
import { type CountedTasks, countTasks } from '#engine/shard/query/task-counts'
import type { TaskSource } from '#engine/shard/query/task-scan'
import { searchTasks } from '#engine/shard/query/task-search'
import { type Usage, measureShardUsage } from '#engine/shard/query/usage'
import { type EventsRequest, readEvents } from '#engine/shard/read-events'
import type { ShardReplica } from '#engine/shard/replica'
import { type DueOfQueue, childKey, joinKey, outcomeListKeys } from '#machine'
import type { RaftGroupHandle } from '#raft/host'
import type { StateStore } from '#storage'
import {
  type ForecastQuery,
  type ShardForecast,
  ShardForecaster,
} from './forecast/shard-forecast.ts'
import type { LimitView } from '#engine/dispatch/scopes/limit-view'
import type { TimeSources } from './schedules/schedule-times.ts'
import { countQueueKeys, type QueueKeys } from '#engine/shard/stats/queue-keys'
import { computeShardQueueStats, type ShardQueueStats } from './reports/queue-stats.ts'
import type { RerunChildrenPage } from '#engine/shard/stats/rerun-children'
import {
  type RetainedRequest,
  RetainedScan,
  type RetainedTasks,
} from '#engine/shard/stats/retained-tasks'
import {
  ConditionReader,
  type ConditionsQuery,
  type ShardConditions,
} from './reports/shard-conditions.ts'
import {
  countParkedByReason,
  receiversWithLimits,
  type BlockReason,
  type WaitSources,
} from './reports/wait-reason.ts'
import type {
  AnswerOf,
  DeadLetterAnswer,
  EventsAnswer,
  ListAnswer,
  ListRequest,
  RequestOf,
} from './shard-calls.ts'
import type { WorkerMatcher } from '#engine/dispatch/workers/worker-matcher'
import type { ReadGate } from './read-gate.ts'

export interface DueNow {
  readonly queues: ReadonlyMap<string, DueOfQueue>
  /** False while a backlog is still being counted, so that `queues` may be too low. */
  readonly isWhole: boolean
  readonly held: ReadonlyMap<BlockReason, number>
}

export interface ShardQueriesOptions {
  readonly handle: RaftGroupHandle
  readonly replica: ShardReplica
  readonly store: StateStore
  readonly clock: Clock
  /** The configured rate and concurrency limits. By default nothing is limited. */
  readonly limits?: Pick<LimitView, 'limitOf'>
  readonly work?: WorkerMatcher
  readonly bounds?: RetentionCounts
  /** The calendars that forecasts evaluate schedules with. By default there are none. */
  readonly timeSources?: TimeSources
  readonly isSlowStart?: (atMs: number) => boolean
  readonly hostRateOf?: (host: string) => number | undefined
  readonly nodeId?: number
}

export class ShardQueries {
  readonly #options: ShardQueriesOptions
  readonly #handle: RaftGroupHandle
  readonly #replica: ShardReplica
  readonly #gate: ReadGate
  readonly #reasons: WaitSources
  readonly #dueCounter: DueCounter
  readonly #conditionReader: ConditionReader
  readonly #forecaster: ShardForecaster
  readonly #scheduleIndex: ScheduleIndex
  readonly #nextRuns: NextRuns
  readonly #retainedScan: RetainedScan | undefined

  constructor(options: ShardQueriesOptions, gate: ReadGate, reasons: WaitSources) {
    const { handle, replica, clock, bounds } = options
    this.#options = options
    this.#handle = handle
    this.#replica = replica
    this.#gate = gate
    this.#reasons = reasons
    this.#retainedScan = bounds && new RetainedScan(bounds, replica.endedRuns)
    this.#dueCounter = new DueCounter(clock.forCallers ?? clock, replica.background)
    this.#conditionReader = new ConditionReader(clock, this.#dueCounter)
    this.#forecaster = new ShardForecaster(options)
    this.#scheduleIndex = new ScheduleIndex(clock.forCallers ?? clock)
    this.#nextRuns = new NextRuns(clock.forCallers ?? clock, replica.flusher)
    replica.listen({
      applied: (_entry, _summary, events) => this.#conditionReader.note(replica.machine, events),
      flushed: (changes) => {
        this.#scheduleIndex.applyFlushedChanges(changes)
        this.#nextRuns.applyFlushedChanges(replica.machine, changes)
      },
    })
  }

  async list(request: ListRequest, timeoutMs: number): Promise<ListAnswer> {
    await this.#gate.prepareRead(request, timeoutMs)
    switch (request.kind) {
      case 'task':
        return await this.#listTasks(request)
      case 'schedule':
        return await this.#listSchedules(request)
      case 'occurrence':
        return await this.#listOccurrences(request)
    }
  }

  async count(request: RequestOf<'count'>, timeoutMs: number): Promise<CountedTasks> {
    await this.#gate.prepareRead(request, timeoutMs)
    const written = (): Promise<void> => this.#replica.waitUntilFlushed()
    return await countTasks(this.#source, request, written, this.#dueCounter)
  }

  async deadLetters(query: RequestOf<'deadLetters'>, timeoutMs: number): Promise<DeadLetterAnswer> {
    await this.#gate.prepareRead(query, timeoutMs)
    const found = await findDeadLetters(this.#source, query, this.#awaitWritten)
    return { ...found, clockMs: this.#replica.machine.clockMs }
  }

  async newest(query: RequestOf<'newest'>, timeoutMs: number): Promise<AnswerOf<'newest'>> {
    await this.#gate.prepareRead(query, timeoutMs)
    const found = await findNewest(this.#source, query, this.#awaitWritten)
    return { ...found, clockMs: this.#replica.machine.clockMs }
  }

  async failures(query: RequestOf<'failures'>, timeoutMs: number): Promise<FailureGroups> {
    await this.#gate.prepareRead(query, timeoutMs)
    return await groupFailures(this.#source, query, this.#awaitWritten)
  }

  async jobs(query: RequestOf<'jobs'>, timeoutMs: number): Promise<CountedJobs> {
    await this.#gate.prepareRead(query, timeoutMs)
    const counted = await countJobs(this.#source, query, () => this.#replica.waitUntilFlushed())
    if (query.nextRunsOf === undefined) return counted
    const nextRuns = await this.#nextRuns.find(this.#source, query.namespace, query.nextRunsOf)
    return { ...counted, nextRuns }
  }

  async schedules(
    query: RequestOf<'schedules'>,
    timeoutMs: number,
  ): Promise<AnswerOf<'schedules'>> {
    await this.#gate.prepareRead(query, timeoutMs)
    await this.#replica.waitUntilFlushed()
    const found = await this.#scheduleIndex.search(this.#source, query)
    return { ...found, clockMs: this.#replica.machine.clockMs }
  }

  async receivers({ namespace }: RequestOf<'receivers'>): Promise<AnswerOf<'receivers'>> {
    this.#gate.assertIsLeader()
    return { receivers: receiversWithLimits(this.#reasons, namespace) }
  }

  async queueStats(request: RequestOf<'queueStats'>, timeoutMs: number): Promise<ShardQueueStats> {
    await this.#gate.prepareRead(request, timeoutMs)
    const { namespace, queue } = request
    const source = this.#source
    await this.#dueCounter.catchUp(source)
    const written = () => this.#replica.waitUntilFlushed()
    const counted = request.countsSettled === true ? [joinKey(namespace, queue)] : []
    const [settled] = await this.#conditionReader.reportSettled({ ...source, written }, counted)
    const rates = this.#replica.rates.readRates(namespace, queue, this.#options.clock.wallMs())
    const stats = computeShardQueueStats(source.due, request, { rates, reasons: this.#reasons })
    return settled === undefined ? stats : { ...stats, settled }
  }

  /** Counts the due tasks by `namespace/queue`, and those that are held back by reason. */
  async dueNow(waitMs: number): Promise<DueNow> {
    const source = this.#source
    const isWhole = await this.#dueCounter.catchUpWithin(source, waitMs)
    const held = countParkedByReason(source.due, this.#reasons)
    return { queues: source.machine.dueCounts.readAll(), isWhole, held }
  }

  async queueKeys(request: RequestOf<'queueKeys'>, timeoutMs: number): Promise<QueueKeys> {
    await this.#gate.prepareRead(request, timeoutMs)
    const answer = await countQueueKeys(this.#source, request, () =>
      this.#replica.waitUntilFlushed(),
    )
    const scope = joinKey(request.namespace, request.queue)
    for (const counts of answer.found) {
      counts.throttledUntilMs = this.#reasons.throttledUntilMs(childKey(scope, counts.key))
    }
    return answer
  }

  leadershipChanged(): void {
    this.#conditionReader.reset()
  }

  async usage(request: RequestOf<'usage'>, timeoutMs: number): Promise<Usage> {
    await this.#gate.prepareRead(request, timeoutMs)
    this.#replica.flusher.policy.keepRecent()
    if (request.countsSchedules) await this.#replica.flush()
    const scheduleCount = request.countsSchedules ? await countSchedules(this.#source, request) : 0
    const { machine, rates, durable } = this.#replica
    const known = {
      rates,
      nowMs: this.#options.clock.wallMs(),
      payloadBytes: durable.payloadBytes ?? [],
    }
    return measureShardUsage(machine, request, { ...known, scheduleCount })
  }

  async conditions(query: ConditionsQuery, timeoutMs: number): Promise<ShardConditions> {
    await this.#gate.prepareStatistics(timeoutMs)
    const replica = this.#replica
    const reasons = this.#reasons
    const known = { rates: replica.rates, reasons, written: () => replica.waitUntilFlushed() }
    const answer = await this.#conditionReader.answer({ ...this.#source, ...known }, query)
    if (query.readsDetails !== true) return answer
    const { work, clock } = this.#options
    const unreadable = work?.unreadable.countWaiting(clock.wallMs()) ?? []
    const overruns = work?.overruns.list(replica.machine, clock.wallMs()) ?? []
    return { ...answer, unreadable, overruns }
  }

  async retained(request: RetainedRequest): Promise<RetainedTasks> {
    // A new leader may have committed entries left to apply. Apply them first, because the caller
    // deletes tasks on the basis of these counts.
    await this.#handle.catchUp()
    this.#gate.assertIsLeader()
    const scan = defined(this.#retainedScan, 'a served shard has retention bounds')
    const written = (): Promise<void> => this.#replica.waitUntilFlushed()
    const { clock } = this.#options
    const isPostponed = this.#replica.background.load.defers('interruptible')
    return await scan.answer(
      { ...this.#source, nowMs: clock.wallMs(), clock, written, isPostponed },
      request,
    )
  }

  async rerunChildren(request: RequestOf<'rerunChildren'>): Promise<RerunChildrenPage> {
    await this.#handle.catchUp()
    this.#gate.assertIsLeader()
    const written = (): Promise<void> => this.#replica.waitUntilFlushed()
    return await this.#conditionReader.rerunChildren.readPage({ ...this.#source, written }, request)
  }

  async forecast(query: ForecastQuery): Promise<ShardForecast> {
    this.#gate.assertIsLeader()
    await this.#handle.catchUp()
    return await this.#forecaster.answer(query)
  }

  /**
   * Reads events. A list and the start of a stream are linearizable. A stream continues after a
   * position that is the same on every replica, so it only needs a cheap leadership check, which
   * keeps it off a replica that has fallen behind.
   */
  async events(request: EventsRequest, timeoutMs: number): Promise<EventsAnswer> {
    const { after, backwards } = request
    if (backwards || after === undefined) await this.#gate.readIndex(timeoutMs)
    else this.#gate.assertIsLeader()
    const found = await readEvents(this.#replica.events, this.#options.clock, request)
    const taskKeys = found.events.filter(({ state }) => state !== undefined).map(({ key }) => key)
    await this.#replica.rows.loadTasks(taskKeys, 'soon')
    const { machine } = this.#replica
    const tasks = found.events.map(({ key, state }) =>
      state === undefined ? undefined : machine.readTask(key),
    )
    return { ...found, tasks, clockMs: machine.clockMs }
  }

  get #source(): TaskSource & { readonly due: DueTasks } {
    const { machine, due, rows } = this.#replica
    return { group: this.#handle.id, store: this.#options.store, machine, due, rows }
  }

  readonly #awaitWritten = (isFirst: boolean): Promise<void> =>
    isFirst ? this.#replica.waitUntilFlushed() : this.#replica.flusher.flushEarlierTerms()

  async #listTasks(request: ListRequest): Promise<ListAnswer> {
    const { machine } = this.#replica
    const query = { ...request, after: request.afterId }
    const { next: nextAfterId, ...found } = await searchTasks(
      this.#source,
      query,
      this.#awaitWritten,
    )
    return { ...found, schedules: [], nextAfterId, clockMs: machine.clockMs }
  }

  async #listOccurrences(request: ListRequest): Promise<ListAnswer> {
    const { namespace, filter, afterId, limit } = request
    await this.#replica.flush()
    const scheduleKey = joinKey(namespace, filter.scheduleId ?? '')
    const query = { scheduleKey, beforeMs: Number(afterId), limit }
    const { withOutcomes = false } = request
    if (withOutcomes)
      await this.#replica.rows.load('outcomes', outcomeListKeys(scheduleKey), 'urgent')
    const page = await readOccurrencePage(this.#source, query)
    // The outcomes are read last, so that they include a run that was removed during the scan.
    const remembered = withOutcomes && this.#replica.machine.readRememberedOutcomes(scheduleKey)
    return { ...page, ...(remembered && { remembered }), clockMs: this.#replica.machine.clockMs }
  }

  async #listSchedules(request: ListRequest): Promise<ListAnswer> {
    // Schedules are few and rarely written, so flushing first is cheaper than merging the stored
    // records with those in memory.
    await this.#replica.flush()
    const { schedules, nextAfterId } = await scanSchedules(this.#source, request)
    return { tasks: [], schedules, nextAfterId, clockMs: this.#replica.machine.clockMs }
  }
}
