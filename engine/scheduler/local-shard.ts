// Defines the calls that can be made to a shard, and implements them on the local replica. The same
// handlers serve this node's API and requests from other nodes; cluster/router.ts finds the leader.
// Several optional fields are missing from the responses of nodes with an older release.

import { defined } from '#base/assert'
import { type RaftGroupId, nodeOf } from '#base/brand'
import type { Clock } from '#base/clock'
import type { RetentionCounts } from '#engine/catalog/retention-counts'
import { notLeaderError, overloaded, type SchedulerError } from '#engine/kernel/errors'
import { type CommandFields, isWaitBegun } from '#engine/shard/codec/command-codec'
import {
  type DeadCursor,
  type DeadLetterQuery,
  findDeadLetters,
} from '#engine/shard/query/dead-letters'
import { DueCounter } from '#engine/shard/query/due-counter'
import {
  type FailureGroups,
  type FailureQuery,
  groupFailures,
} from '#engine/shard/query/failure-groups'
import { type CountedJobs, countJobs, type JobCountQuery } from '#engine/shard/query/job-counts'
import { findNewest, type NewestQuery, type NewestTasks } from '#engine/shard/query/newest-tasks'
import { readOccurrencePage } from '#engine/shard/query/occurrence-scan'
import {
  type FoundSchedules,
  ScheduleIndex,
  type ScheduleSearch,
} from '#engine/shard/query/schedule-index'
import { countSchedules, scanSchedules } from '#engine/shard/query/schedule-scan'
import { type CountedTasks, countTasks, type TaskCountQuery } from '#engine/shard/query/task-counts'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import type { TaskSource } from '#engine/shard/query/task-scan'
import { searchTasks } from '#engine/shard/query/task-search'
import { type Usage, measureShardUsage, type UsageQuery } from '#engine/shard/query/usage'
import { type EventsRequest, type FoundEvents, readEvents } from '#engine/shard/read-events'
import type { ShardReplica } from '#engine/shard/replica'
import { readTaskViews } from '#engine/shard/task-view'
import { type TaskWait, TaskWaits } from '#engine/shard/task-waits'
import {
  type DueOfQueue,
  childKey,
  joinKey,
  type Outcome,
  type ScheduleRecord,
  type TaskRecord,
} from '#machine'
import type { RaftGroupHandle } from '#raft/host'
import type { StateStore } from '#storage'
import {
  type ForecastQuery,
  type ShardForecast,
  ShardForecaster,
} from './forecast/shard-forecast.ts'
import type { LimitView } from './limits/limit-view.ts'
import type { LimitCalls, ShardLimits } from './limits/shard-limits.ts'
import type { ReceiverStats } from './limits/receiver-stats.ts'
import type { Proposer } from './proposer.ts'
import type { TimeSources } from './schedules/schedule-times.ts'
import { countQueueKeys, type QueueKeys, type QueueKeysQuery } from '#engine/shard/stats/queue-keys'
import {
  type QueueStatsQuery,
  computeShardQueueStats,
  type ShardQueueStats,
} from './backlog/queue-stats.ts'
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
  type TaskHold,
  type WaitReasons,
} from './backlog/task-hold.ts'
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

export interface Call<Request, Answer> {
  readonly request: Request
  readonly answer: Answer
}

/** Every call to a shard's leader. The property names of requests and answers are a wire format. */
export interface ShardCalls extends LimitCalls {
  write: Call<WriteRequest, WriteAnswer>
  read: Call<ReadRequest, WriteAnswer>
  list: Call<ListRequest, ListAnswer>
  count: Call<TaskCountQuery & Consistency, CountedTasks>
  deadLetters: Call<DeadLetterQuery & Consistency, DeadLetterAnswer>
  newest: Call<NewestQuery & Consistency, NewestTasks & { readonly clockMs: number }>
  failures: Call<FailureQuery & Consistency, FailureGroups>
  jobs: Call<JobCountQuery & Consistency, CountedJobs>
  schedules: Call<ScheduleSearch & Consistency, FoundSchedules & { readonly clockMs: number }>
  receivers: Call<{ readonly namespace: string }, { readonly receivers: readonly ReceiverStats[] }>
  queueStats: Call<QueueStatsQuery & Consistency, ShardQueueStats>
  queueKeys: Call<QueueKeysQuery & Consistency, QueueKeys>
  usage: Call<UsageQuery & Consistency, Usage>
  /** Collects the data for the list of problems and for notification rules. */
  conditions: Call<ConditionsQuery, ShardConditions>
  /** Finds finished tasks for the background job that limits their number. */
  retained: Call<RetainedRequest, RetainedTasks>
  forecast: Call<ForecastQuery, ShardForecast>
  events: Call<EventsRequest, EventsAnswer>
  awaitWork: Call<AwaitWorkRequest, AwaitWorkAnswer>
  leaseWork: Call<LeaseWorkRequest, LeaseWorkAnswer>
  touchWork: Call<TouchWorkRequest, TouchWorkAnswer>
  steal: Call<StealRequest, StealAnswer>
}

export type ShardCallName = keyof ShardCalls
export type RequestOf<N extends ShardCallName> = ShardCalls[N]['request']
export type AnswerOf<N extends ShardCallName> = ShardCalls[N]['answer']
export type ShardHandlers = {
  readonly [N in ShardCallName]: (request: RequestOf<N>, timeoutMs: number) => Promise<AnswerOf<N>>
}

interface Consistency {
  /** If true, the replica answers from its current state. Otherwise the read is linearizable. */
  readonly stale: boolean
}

export interface WriteRequest {
  readonly commands: readonly CommandFields[]
  /** The estimated size of the encoded commands. */
  readonly bytes: number
  /** Keys of tasks to return as they are after the write. */
  readonly returnTasks: readonly string[]
  readonly returnSchedules: readonly string[]
}

export interface WriteAnswer {
  readonly outcomes: readonly Outcome[]
  readonly tasks: readonly (TaskRecord | undefined)[]
  readonly schedules: readonly (ScheduleRecord | undefined)[]
  /** The shard's replicated clock at the response. It decides which of the tasks are READY. */
  readonly clockMs: number
  /** The router sets this if an earlier try of the write may have been applied. */
  readonly isResent?: boolean
  /**
   * Whether each of a read's `dedupeKeys` is still reserved, even if its task is gone. A 0.6.0 node
   * leaves it out.
   */
  readonly areReserved?: readonly boolean[]
  /** The reason why each task waits. It is set only for a read on the leader. */
  readonly holds?: readonly (TaskHold | undefined)[]
}

export interface ReadRequest extends Consistency {
  readonly tasks: readonly string[]
  readonly schedules: readonly string[]
  /** Delays the response until a task reaches one of the given states, is gone, or time is up. */
  readonly wait?: TaskWait
  /** If true, `holds` includes details that cost further reads. */
  readonly explains?: boolean
  /**
   * Also returns the tasks that hold these dedupe keys, after the other tasks. A 0.5.0 node leaves
   * them out.
   */
  readonly dedupeKeys?: readonly string[]
}

interface DeadLetterAnswer {
  readonly tasks: readonly TaskRecord[]
  readonly next: DeadCursor | undefined
  readonly clockMs: number
}

export interface DueNow {
  readonly queues: ReadonlyMap<string, DueOfQueue>
  /** False while a backlog is still being counted, so that `queues` may be too low. */
  readonly isWhole: boolean
  readonly held: ReadonlyMap<HoldReason, number>
}

export interface ListRequest extends Consistency {
  /** What to list. `occurrence` lists those of the filter's schedule, the newest first. */
  readonly kind: 'task' | 'schedule' | 'occurrence'
  /** For schedules, '' means all namespaces; `afterId` then includes the namespace. */
  readonly namespace: string
  /**
   * The page starts after this id, or at the beginning if it is ''. For occurrences it is a nominal
   * time, and the page has earlier ones.
   */
  readonly afterId: string
  /** The maximum number of records to examine, matching or not. It limits the work of one call. */
  readonly scanMax: number
  readonly limit: number
  /**
   * The approximate size limit for the tasks; the last one may exceed it. The default fills one
   * message.
   */
  readonly bytesMax?: number
  /** The conditions that listed tasks must meet. Schedules are not filtered. */
  readonly filter: TaskFilter
}

export interface ListAnswer {
  readonly tasks: readonly TaskRecord[]
  readonly schedules: readonly ScheduleRecord[]
  /** Where the next page starts, or undefined if this is the last page. */
  readonly nextAfterId: string | undefined
  readonly clockMs: number
}

export interface EventsAnswer extends FoundEvents {
  /** The current record of each event's task, in order; undefined if there is none. */
  readonly tasks: readonly (TaskRecord | undefined)[]
  readonly clockMs: number
}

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
  private readonly reasons: WaitReasons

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
        resolve({
          outcomes,
          tasks: request.returnTasks.map((key) => machine.readTask(key)),
          schedules: request.returnSchedules.map((key) => machine.readSchedule(key)),
          clockMs: machine.clockMs,
        })
      })
    })
  }

  async read(request: ReadRequest, timeoutMs: number): Promise<WriteAnswer> {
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

  /** The number of client writes since this replica started. */
  get callCount(): number {
    return this.options.proposer.callCount
  }

  leadershipChanged(): void {
    this.conditionReader.reset()
  }

  async permits(report: RequestOf<'permits'>): Promise<AnswerOf<'permits'>> {
    return this.limiter().answerReport(report)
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
    this.replica.flushPolicy.keepRecent()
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
    return await this.conditionReader.answer({ ...this.source, ...known }, query)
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
    return { group: this.group, store: this.options.store, machine: this.replica.machine }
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
    const { machine } = this.replica
    const tasks = found.events.map(({ key, state }) =>
      state === undefined ? undefined : machine.readTask(key),
    )
    return { ...found, tasks, clockMs: machine.clockMs }
  }

  private readonly awaitWritten = (isFirst: boolean): Promise<void> =>
    isFirst ? this.replica.waitUntilFlushed() : this.replica.flushEarlierTerms()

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
    const { tasks, next: nextAfterId } = await searchTasks(this.source, query, this.awaitWritten)
    return { tasks, schedules: [], nextAfterId, clockMs: machine.clockMs }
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

function buildReadError(handle: RaftGroupHandle, reason: string, leader: number): SchedulerError {
  if (reason !== 'tooManyReads') return notLeaderError(handle.id, leader)
  return overloaded('pendingReadsMax', `shard ${handle.id} has too many reads waiting`, 50)
}
