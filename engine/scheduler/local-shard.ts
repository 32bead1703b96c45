// Implements the calls to a shard (shard-calls.ts) on the local replica. The same handlers serve
// this node's API and requests from other nodes; cluster/router.ts finds the leader.

import { defined } from '#base/assert'
import { type RaftGroupId, nodeOf } from '#base/brand'
import type { Clock } from '#base/clock'
import type { RetentionCounts } from '#engine/catalog/retention-counts'
import { notLeaderError, overloaded, type SchedulerError } from '#engine/kernel/errors'
import type { ProducerWait } from '#engine/kernel/load/producer-wait'
import { countCreations, isWaitBegun } from '#engine/shard/codec/command-codec'
import { findDeadLetters } from '#engine/shard/query/dead-letters'
import { DueCounter } from '#engine/shard/query/due-counter'
import { type FailureGroups, groupFailures } from '#engine/shard/query/failure-groups'
import { type CountedJobs, countJobs } from '#engine/shard/query/job-counts'
import { findNewest } from '#engine/shard/query/newest-tasks'
import { readOccurrencePage } from '#engine/shard/query/occurrence-scan'
import { ScheduleIndex } from '#engine/shard/query/schedule-index'
import { countSchedules, scanSchedules } from '#engine/shard/query/schedule-scan'
import { type CountedTasks, countTasks } from '#engine/shard/query/task-counts'
import type { TaskSource } from '#engine/shard/query/task-scan'
import { searchTasks } from '#engine/shard/query/task-search'
import { type Usage, measureShardUsage } from '#engine/shard/query/usage'
import { type EventsRequest, readEvents } from '#engine/shard/read-events'
import type { ShardReplica } from '#engine/shard/replica'
import { readTaskViews } from '#engine/shard/task-view'
import { TaskWaits } from '#engine/shard/task-waits'
import {
  type DueOfQueue,
  childKey,
  joinKey,
  readTaskOrBufferedRun,
  type RecordReader,
} from '#machine'
import type { RaftGroupHandle } from '#raft/host'
import type { StateStore } from '#storage'
import {
  type ForecastQuery,
  type ShardForecast,
  ShardForecaster,
} from './forecast/shard-forecast.ts'
import type { LimitView } from './limits/limit-view.ts'
import type { ShardLimits } from './limits/shard-limits.ts'
import type { Proposer } from './proposer.ts'
import type { TimeSources } from './schedules/schedule-times.ts'
import { countQueueKeys, type QueueKeys } from '#engine/shard/stats/queue-keys'
import { computeShardQueueStats, type ShardQueueStats } from './backlog/queue-stats.ts'
import {
  type RetainedRequest,
  RetainedScan,
  type RetainedTasks,
} from '#engine/shard/stats/retained-tasks'
import {
  ConditionReader,
  type ConditionsQuery,
  type ShardConditions,
} from './backlog/shard-conditions.ts'
import {
  findHoldWithDetails,
  countHeldByReason,
  findHold,
  receiversWithLimits,
  type HoldReason,
  type WaitReasons,
} from './backlog/task-hold.ts'
import type {
  AnswerOf,
  Consistency,
  DeadLetterAnswer,
  EventsAnswer,
  ListAnswer,
  ListRequest,
  ReadRequest,
  RequestOf,
  ShardHandlers,
  WriteAnswer,
  WriteRequest,
} from './shard-calls.ts'
import type { StealAnswer, StealRequest } from './steal-calls.ts'
import type {
  AwaitWorkAnswer,
  AwaitWorkRequest,
  LeaseWorkAnswer,
  LeaseWorkRequest,
  TouchWorkAnswer,
  TouchWorkRequest,
} from './work-calls.ts'
import type { WorkStealingSource } from './work-stealing.ts'
import type { WorkerMatcher } from './worker-matcher.ts'

export interface DueNow {
  readonly queues: ReadonlyMap<string, DueOfQueue>
  /** False while a backlog is still being counted, so that `queues` may be too low. */
  readonly isWhole: boolean
  readonly held: ReadonlyMap<HoldReason, number>
}

/** Lookups are refused while this many wait for the disk, since log entries queue behind them. */
const loadingKeysMax = 1_000

const noReasons: WaitReasons = {
  limitWaitOf: () => undefined,
  limitWaits: () => [],
  throttledUntilMs: () => 0,
  hostReasonAt: () => 'BUSY',
  hostDelaysOf: () => [],
  receiversOf: () => [],
}

interface LocalShardOptions {
  readonly handle: RaftGroupHandle
  readonly replica: ShardReplica
  readonly proposer: Proposer
  readonly store: StateStore
  readonly clock: Clock
  /** The configured rate and concurrency limits. By default nothing is limited. */
  readonly limits?: Pick<LimitView, 'limitOf'>
  readonly limiter?: ShardLimits
  readonly work?: WorkerMatcher
  readonly bounds?: RetentionCounts
  readonly stealing?: WorkStealingSource
  /** Explains why tasks wait. By default the reasons are unknown. */
  readonly reasons?: WaitReasons
  /** The calendars that forecasts evaluate schedules with. By default there are none. */
  readonly timeSources?: TimeSources
  readonly producerWait?: ProducerWait
  /** Called with the number of tasks that a client's committed write has asked to create. */
  readonly onCreations?: (count: number) => void
  readonly isSlowStart?: (atMs: number) => boolean
  readonly hostRateOf?: (host: string) => number | undefined
  readonly nodeId?: number
}

export class LocalShard implements ShardHandlers {
  readonly group: RaftGroupId
  readonly handle: RaftGroupHandle
  readonly replica: ShardReplica
  private readonly options: LocalShardOptions
  private readonly waits: TaskWaits
  private readonly dueCounter: DueCounter
  private readonly conditionReader: ConditionReader
  private readonly forecaster: ShardForecaster
  private readonly scheduleIndex: ScheduleIndex
  private readonly retainedScan: RetainedScan | undefined
  readonly reasons: WaitReasons
  private loadingKeyCount = 0

  constructor(options: LocalShardOptions) {
    const { handle, replica, clock, bounds } = options
    this.options = options
    this.group = handle.id
    this.handle = handle
    this.replica = replica
    this.waits = new TaskWaits(() => replica.machine, clock.forCallers ?? clock)
    this.reasons = options.reasons ?? noReasons
    this.retainedScan = bounds && new RetainedScan(bounds, replica.endedRuns)
    this.dueCounter = new DueCounter(clock.forCallers ?? clock)
    this.conditionReader = new ConditionReader(clock, this.dueCounter)
    this.forecaster = new ShardForecaster(options)
    this.scheduleIndex = new ScheduleIndex(clock.forCallers ?? clock)
    replica.listen({
      touched: (touched) => this.waits.touched(touched),
      applied: (_entry, _summary, events) => this.conditionReader.note(replica.machine, events),
      flushed: (changes) => this.scheduleIndex.applyFlushedChanges(changes),
    })
  }

  /** Proposes the commands, and waits until they are committed and applied on this replica. */
  write(request: WriteRequest, timeoutMs: number): Promise<WriteAnswer> {
    return new Promise((resolve, reject) => {
      const deadlineMs = this.options.clock.monotonicMs() + timeoutMs
      const { commands, bytes } = request
      const reports = isWaitBegun(commands) ? this.options.stealing?.reports : undefined
      const proposer = reports ?? this.options.proposer
      proposer.propose(commands, { bytes, deadlineMs }, (error, outcomes) => {
        if (error !== undefined) {
          reject(error)
          return
        }
        const { machine } = this.replica
        this.options.onCreations?.(countCreations(commands))
        const throttleMsPerTask = this.options.producerWait?.msPerTask ?? 0
        resolve({
          outcomes,
          tasks: request.returnTasks.map((key) => machine.readTask(key)),
          schedules: request.returnSchedules.map((key) => machine.readSchedule(key)),
          clockMs: machine.clockMs,
          ...(throttleMsPerTask > 0 && { throttleMsPerTask }),
        })
      })
    })
  }

  async read(request: ReadRequest, timeoutMs: number): Promise<WriteAnswer> {
    // Loading comes first, because a snapshot could replace the state while it takes its time.
    if (this.replica.rows.isCold) await this.loadForRead(request)
    await this.prepareRead(request, timeoutMs)
    if (request.wait !== undefined) await this.waits.waitUntil(request.wait)
    const { machine } = this.replica
    const tasks = readTaskViews(machine, request.tasks, request.dedupeKeys)
    const areReserved = request.dedupeKeys?.map((key) => machine.readReservation(key) !== undefined)
    const describe = request.explains === true ? findHoldWithDetails : findHold
    return {
      outcomes: [],
      tasks,
      ...(areReserved && { areReserved }),
      schedules: request.schedules.map((key) => machine.readSchedule(key)),
      clockMs: machine.clockMs,
      ...(this.handle.isLeader
        ? { holds: tasks.map((task) => task && describe(machine, task, this.reasons)) }
        : {}),
    }
  }

  private async loadForRead(request: ReadRequest): Promise<void> {
    if (this.loadingKeyCount >= loadingKeysMax) throw buildReadError(this.handle, 'tooManyReads', 0)
    const loading = this.replica.rows.gather((records) => visitRead(records, request), 'urgent')
    if (loading === undefined) return
    const count =
      request.tasks.length + request.schedules.length + (request.dedupeKeys?.length ?? 0)
    this.loadingKeyCount += count
    await loading
    this.loadingKeyCount -= count
  }

  async list(request: ListRequest, timeoutMs: number): Promise<ListAnswer> {
    await this.prepareRead(request, timeoutMs)
    switch (request.kind) {
      case 'task':
        return await this.listTasks(request)
      case 'schedule':
        return await this.listSchedules(request)
      case 'occurrence':
        return await this.listOccurrences(request)
    }
  }

  async count(request: RequestOf<'count'>, timeoutMs: number): Promise<CountedTasks> {
    await this.prepareRead(request, timeoutMs)
    const written = (): Promise<void> => this.replica.waitUntilFlushed()
    return await countTasks(this.source, request, written, this.dueCounter)
  }

  async deadLetters(query: RequestOf<'deadLetters'>, timeoutMs: number): Promise<DeadLetterAnswer> {
    await this.prepareRead(query, timeoutMs)
    const found = await findDeadLetters(this.source, query, this.awaitWritten)
    return { ...found, clockMs: this.replica.machine.clockMs }
  }

  async newest(query: RequestOf<'newest'>, timeoutMs: number): Promise<AnswerOf<'newest'>> {
    await this.prepareRead(query, timeoutMs)
    const found = await findNewest(this.source, query, this.awaitWritten)
    return { ...found, clockMs: this.replica.machine.clockMs }
  }

  async failures(query: RequestOf<'failures'>, timeoutMs: number): Promise<FailureGroups> {
    await this.prepareRead(query, timeoutMs)
    return await groupFailures(this.source, query, this.awaitWritten)
  }

  async jobs(query: RequestOf<'jobs'>, timeoutMs: number): Promise<CountedJobs> {
    await this.prepareRead(query, timeoutMs)
    return await countJobs(this.source, query, () => this.replica.waitUntilFlushed())
  }

  async schedules(
    query: RequestOf<'schedules'>,
    timeoutMs: number,
  ): Promise<AnswerOf<'schedules'>> {
    await this.prepareRead(query, timeoutMs)
    await this.replica.waitUntilFlushed()
    const found = await this.scheduleIndex.search(this.source, query)
    return { ...found, clockMs: this.replica.machine.clockMs }
  }

  async receivers({ namespace }: RequestOf<'receivers'>): Promise<AnswerOf<'receivers'>> {
    this.assertIsLeader()
    return { receivers: receiversWithLimits(this.reasons, namespace) }
  }

  async queueStats(request: RequestOf<'queueStats'>, timeoutMs: number): Promise<ShardQueueStats> {
    await this.prepareRead(request, timeoutMs)
    const { namespace, queue } = request
    const { source, reasons } = this
    await this.dueCounter.catchUp(source)
    const rates = this.replica.rates.readRates(namespace, queue, this.options.clock.wallMs())
    return computeShardQueueStats(source.machine, request, { rates, reasons })
  }

  /** Counts the due tasks by `namespace/queue`, and those that are held back by reason. */
  async dueNow(waitMs: number): Promise<DueNow> {
    const { source } = this
    const isWhole = await this.dueCounter.catchUpWithin(source, waitMs)
    const held = countHeldByReason(source.machine, this.reasons)
    return { queues: source.machine.dueCounts.readAll(), isWhole, held }
  }

  async queueKeys(request: RequestOf<'queueKeys'>, timeoutMs: number): Promise<QueueKeys> {
    await this.prepareRead(request, timeoutMs)
    const answer = await countQueueKeys(this.source, request, () => this.replica.waitUntilFlushed())
    const scope = joinKey(request.namespace, request.queue)
    for (const counts of answer.found) {
      counts.throttledUntilMs = this.reasons.throttledUntilMs(childKey(scope, counts.key))
    }
    return answer
  }

  leadershipChanged(): void {
    this.conditionReader.reset()
  }

  async permits(report: RequestOf<'permits'>): Promise<AnswerOf<'permits'>> {
    return await this.limiter().answerReport(report)
  }

  async requestReport({ home }: RequestOf<'requestReport'>): Promise<object> {
    this.limiter().reportTo(home)
    return {}
  }

  async allowances(request: RequestOf<'allowances'>): Promise<AnswerOf<'allowances'>> {
    return { allowances: this.limiter().answerAllowances(request) }
  }

  private limiter(): ShardLimits {
    this.assertIsLeader()
    return defined(this.options.limiter, 'a served shard has limits')
  }

  async usage(request: RequestOf<'usage'>, timeoutMs: number): Promise<Usage> {
    await this.prepareRead(request, timeoutMs)
    this.replica.flusher.policy.keepRecent()
    if (request.countsSchedules) await this.replica.flush()
    const scheduleCount = request.countsSchedules ? await countSchedules(this.source, request) : 0
    const { machine, rates, durable } = this.replica
    const known = {
      rates,
      nowMs: this.options.clock.wallMs(),
      payloadBytes: durable.payloadBytes ?? [],
    }
    return measureShardUsage(machine, request, { ...known, scheduleCount })
  }

  async conditions(query: ConditionsQuery, timeoutMs: number): Promise<ShardConditions> {
    await this.readIndex(timeoutMs)
    this.assertIsLeader()
    const { replica, reasons } = this
    const known = { rates: replica.rates, reasons, written: () => replica.waitUntilFlushed() }
    const answer = await this.conditionReader.answer({ ...this.source, ...known }, query)
    if (query.readsDetails !== true) return answer
    const unreadable = this.options.work?.unreadable.countWaiting(this.options.clock.wallMs()) ?? []
    return { ...answer, unreadable }
  }

  async retained(request: RetainedRequest): Promise<RetainedTasks> {
    // A new leader may have committed entries left to apply. Apply them first, because the caller
    // deletes tasks on the basis of these counts.
    await this.handle.catchUp()
    this.assertIsLeader()
    const scan = defined(this.retainedScan, 'a served shard has retention bounds')
    const written = (): Promise<void> => this.replica.waitUntilFlushed()
    const { clock } = this.options
    const { isPostponed } = this.replica
    return await scan.answer(
      { ...this.source, nowMs: clock.wallMs(), clock, written, isPostponed },
      request,
    )
  }

  async forecast(query: ForecastQuery): Promise<ShardForecast> {
    this.assertIsLeader()
    await this.handle.catchUp()
    return await this.forecaster.answer(query)
  }

  awaitWork(request: AwaitWorkRequest): Promise<AwaitWorkAnswer> {
    return this.matcher().await(request)
  }

  leaseWork(request: LeaseWorkRequest, timeoutMs: number): Promise<LeaseWorkAnswer> {
    return this.matcher().lease(request, timeoutMs)
  }

  touchWork(request: TouchWorkRequest, timeoutMs: number): Promise<TouchWorkAnswer> {
    return this.matcher().touch(request, timeoutMs)
  }

  steal(request: StealRequest, timeoutMs: number): Promise<StealAnswer> {
    return defined(this.options.stealing, 'a served shard allows stealing').enqueueRequest(
      request,
      timeoutMs,
    )
  }

  private matcher(): WorkerMatcher {
    return defined(this.options.work, 'a served shard has a worker matcher')
  }

  private get source(): TaskSource {
    const { machine, rows } = this.replica
    return { group: this.group, store: this.options.store, machine, rows }
  }

  /**
   * Reads events. A list and the start of a stream are linearizable. A stream continues after a
   * position that is the same on every replica, so it only needs a cheap leadership check, which
   * keeps it off a replica that has fallen behind.
   */
  async events(request: EventsRequest, timeoutMs: number): Promise<EventsAnswer> {
    const { after, backwards } = request
    if (backwards || after === undefined) await this.readIndex(timeoutMs)
    else this.assertIsLeader()
    const found = await readEvents(this.replica.events, this.options.clock, request)
    const taskKeys = found.events.filter(({ state }) => state !== undefined).map(({ key }) => key)
    await this.replica.rows.loadTasks(taskKeys, 'soon')
    const { machine } = this.replica
    const tasks = found.events.map(({ key, state }) =>
      state === undefined ? undefined : machine.readTask(key),
    )
    return { ...found, tasks, clockMs: machine.clockMs }
  }

  private readonly awaitWritten = (isFirst: boolean): Promise<void> =>
    isFirst ? this.replica.waitUntilFlushed() : this.replica.flusher.flushEarlierTerms()

  private assertIsLeader(): void {
    const { handle } = this
    if (!handle.isLeader) throw buildReadError(handle, 'notLeader', nodeOf(handle.leader))
  }

  /**
   * Waits until the read may be served. Even a stale read first applies the committed entries,
   * because a follower postpones that during a load peak and would be far behind.
   */
  private prepareRead({ stale }: Consistency, timeoutMs: number): Promise<void> {
    return stale ? this.handle.catchUp() : this.readIndex(timeoutMs)
  }

  private readIndex(timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.handle.read(this.options.clock.monotonicMs() + timeoutMs, (outcome) => {
        if (outcome.type === 'ready') resolve()
        else reject(buildReadError(this.handle, outcome.reason, nodeOf(outcome.leader)))
      })
    })
  }

  private async listTasks(request: ListRequest): Promise<ListAnswer> {
    const { machine } = this.replica
    const query = { ...request, after: request.afterId }
    const { next: nextAfterId, ...found } = await searchTasks(this.source, query, this.awaitWritten)
    return { ...found, schedules: [], nextAfterId, clockMs: machine.clockMs }
  }

  private async listOccurrences(request: ListRequest): Promise<ListAnswer> {
    const { namespace, filter, afterId, limit } = request
    await this.replica.flush()
    const scheduleKey = joinKey(namespace, filter.scheduleId ?? '')
    const query = { scheduleKey, beforeMs: Number(afterId), limit }
    const page = await readOccurrencePage(this.source, query)
    return { ...page, clockMs: this.replica.machine.clockMs }
  }

  private async listSchedules(request: ListRequest): Promise<ListAnswer> {
    // Schedules are few and rarely written, so flushing first is cheaper than merging the stored
    // records with those in memory.
    await this.replica.flush()
    const { schedules, nextAfterId } = await scanSchedules(this.source, request)
    return { tasks: [], schedules, nextAfterId, clockMs: this.replica.machine.clockMs }
  }
}

function visitRead(
  records: RecordReader,
  { tasks, schedules, dedupeKeys = [] }: ReadRequest,
): void {
  const holders = dedupeKeys.flatMap((key) => records.readReservation(key)?.task ?? [])
  for (const key of [...tasks, ...holders]) readTaskOrBufferedRun(records, key)
  for (const key of schedules) records.readSchedule(key)
}

function buildReadError(handle: RaftGroupHandle, reason: string, leader: number): SchedulerError {
  if (reason !== 'tooManyReads') return notLeaderError(handle.id, leader)
  return overloaded('pendingReadsMax', `shard ${handle.id} has too many reads waiting`, 50)
}
