// What a shard's leader answers: writes and reads, for this node's API and for other nodes alike.
// Owns: nothing.  Does not: find the leader (router.ts).

import { defined } from '#base/assert'
import { type GroupId, nodeOf } from '#base/brand'
import type { Clock } from '#base/clock'
import type { RetentionCounts } from '#engine/catalog/retention-counts'
import { SchedulerError } from '#engine/kernel/errors'
import { type CommandFields, isWaitBegun } from '#engine/shard/codec/command-codec'
import type { Proposer } from '#engine/shard/proposer'
import {
  type DeadCursor,
  type DeadLetterQuery,
  findDeadLetters,
} from '#engine/shard/query/dead-letters'
import { type DueOfQueue, DueTally } from '#engine/shard/query/due-tally'
import { scanOccurrences } from '#engine/shard/query/occurrence-scan'
import { type KeptRequest, KeptScan, type KeptTasks } from '#engine/shard/query/retained-tasks'
import { scanSchedules } from '#engine/shard/query/schedule-scan'
import { type CountedTasks, countTasks, type TaskCountQuery } from '#engine/shard/query/task-counts'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import type { TaskSource } from '#engine/shard/query/task-scan'
import { searchTasks } from '#engine/shard/query/task-search'
import { type Usage, usageOf, type UsageQuery } from '#engine/shard/query/usage'
import { type EventsRequest, type FoundEvents, readEvents } from '#engine/shard/read-events'
import type { ShardReplica } from '#engine/shard/replica'
import { taskView } from '#engine/shard/task-view'
import { type TaskWait, TaskWaits } from '#engine/shard/task-waits'
import type { Outcome, ScheduleRecord, TaskRecord } from '#machine'
import type { GroupHandle } from '#raft/host'
import { keys, type StateStore } from '#storage'
import type { LimitView } from './limits/limit-view.ts'
import { type AllowanceRequest, RateLimiterHome } from './limits/rate-limiter-home.ts'
import type { Allowance } from './limits/rate-limiter.ts'
import { queueKeys, type QueueKeys, type QueueKeysQuery } from './stats/queue-keys.ts'
import { type QueueStatsQuery, shardQueueStats, type ShardQueueStats } from './stats/queue-stats.ts'
import {
  explainedHold,
  heldByReason,
  holdOf,
  type HoldReason,
  type TaskHold,
  type WaitReasons,
} from './stats/task-hold.ts'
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

export interface WriteRequest {
  readonly commands: readonly CommandFields[]
  /** Estimate of their encoded size. */
  readonly bytes: number
  /** Keys of tasks to return as they are after the write. */
  readonly returnTasks: readonly string[]
  readonly returnSchedules: readonly string[]
}

export interface WriteAnswer {
  readonly outcomes: readonly Outcome[]
  readonly tasks: readonly (TaskRecord | undefined)[]
  readonly schedules: readonly (ScheduleRecord | undefined)[]
  /** Shard time of the answer: what READY means in it. */
  readonly clockMs: number
  /** Of a read, what each task waits for. Absent: not known. */
  readonly holds?: readonly (TaskHold | undefined)[]
}

export interface ReadRequest {
  readonly tasks: readonly string[]
  readonly schedules: readonly string[]
  /** False: linearizable, by a read index; true: what this replica has. */
  readonly stale: boolean
  /** Answers when this task is in one of the states, is gone, or the time is up. */
  readonly wait?: TaskWait
  /** Tells all that is known of what the tasks wait for. */
  readonly explains?: boolean
}

export interface CountRequest extends TaskCountQuery {
  readonly stale: boolean
}

export interface CountAnswer extends CountedTasks {
  readonly tasks: readonly TaskRecord[]
  readonly schedules: readonly ScheduleRecord[]
}

export interface DeadLetterRequest extends DeadLetterQuery {
  readonly stale: boolean
}

export interface DeadLetterAnswer {
  readonly tasks: readonly TaskRecord[]
  readonly schedules: readonly ScheduleRecord[]
  readonly next: DeadCursor | undefined
  readonly clockMs: number
}

export interface QueueStatsRequest extends QueueStatsQuery {
  readonly stale: boolean
}

export interface QueueStatsAnswer extends ShardQueueStats {
  readonly tasks: readonly []
  readonly schedules: readonly []
}

export interface DueNow {
  readonly queues: ReadonlyMap<string, DueOfQueue>
  readonly held: ReadonlyMap<HoldReason, number>
}

export interface AllowanceAnswer {
  /** One for each place that was asked for, in the same order. */
  readonly allowances: readonly Allowance[]
  readonly tasks: readonly []
  readonly schedules: readonly []
}

export interface QueueKeysRequest extends QueueKeysQuery {
  readonly stale: boolean
}

export interface QueueKeysAnswer extends QueueKeys {
  readonly tasks: readonly []
  readonly schedules: readonly []
}

export interface KeptAnswer extends KeptTasks {
  readonly tasks: readonly []
  readonly schedules: readonly []
}

export interface UsageRequest extends UsageQuery {
  readonly stale: boolean
}

export interface UsageAnswer extends Usage {
  readonly tasks: readonly []
  readonly schedules: readonly []
}

export interface ListRequest {
  /** Occurrences: those of the schedule that the filter names, the newest first. */
  readonly kind: 'task' | 'schedule' | 'occurrence'
  /** Of schedules: '' stands for all, and `afterId` then names the namespace too. */
  readonly namespace: string
  /** Ids after this one; '' from the start. Of occurrences: nominal times before this one. */
  readonly afterId: string
  /** Records looked at, matching or not: bounds the work of one call. */
  readonly scanMax: number
  readonly limit: number
  /** Of tasks, rough bytes; a last one may go beyond. Absent: as much as one message holds. */
  readonly bytesMax?: number
  /** Which tasks; schedules are all meant. */
  readonly filter: TaskFilter
  readonly stale: boolean
}

export interface ListAnswer {
  readonly tasks: readonly TaskRecord[]
  readonly schedules: readonly ScheduleRecord[]
  /** Where the next page starts; undefined: there is none. */
  readonly nextAfterId: string | undefined
  readonly clockMs: number
}

export interface EventsAnswer extends FoundEvents {
  /** Of each event, the task as it is now, in the same order; absent: it is gone, or none. */
  readonly tasks: readonly (TaskRecord | undefined)[]
  readonly schedules: readonly []
  readonly clockMs: number
}

const noReasons: WaitReasons = {
  limitKindAt: () => undefined,
  isThrottledKey: () => false,
  throttledUntilMs: () => 0,
  hostReasonAt: () => undefined,
  hostDelaysOf: () => [],
}

export class LocalShard {
  readonly group: GroupId
  readonly handle: GroupHandle
  readonly replica: ShardReplica
  private readonly proposer: Proposer
  private readonly store: StateStore
  private readonly clock: Clock
  private readonly work: WorkerMatcher | undefined
  private readonly surplus: WorkStealingSource | undefined
  private readonly waits: TaskWaits
  private readonly dueTally: DueTally
  private readonly desk: RateLimiterHome
  private readonly kept: KeptScan | undefined
  private readonly reasons: WaitReasons

  constructor(options: {
    readonly handle: GroupHandle
    readonly replica: ShardReplica
    readonly proposer: Proposer
    readonly store: StateStore
    readonly clock: Clock
    /** Absent: nothing is limited. */
    readonly limits?: Pick<LimitView, 'limitOf'>
    readonly work?: WorkerMatcher
    readonly bounds?: RetentionCounts
    readonly surplus?: WorkStealingSource
    /** Absent: nothing is known of why tasks wait. */
    readonly reasons?: WaitReasons
  }) {
    this.group = options.handle.id
    this.handle = options.handle
    this.replica = options.replica
    this.proposer = options.proposer
    this.store = options.store
    this.clock = options.clock
    this.work = options.work
    this.surplus = options.surplus
    this.waits = new TaskWaits(() => this.replica.machine, this.clock)
    this.reasons = options.reasons ?? noReasons
    this.desk = new RateLimiterHome(options.limits ?? { limitOf: () => undefined }, this.clock)
    const { bounds } = options
    this.kept = bounds && new KeptScan(bounds, this.replica.endedRuns)
    this.dueTally = new DueTally(() => this.replica.machine, this.clock)
    this.replica.listen({ touched: (keys) => this.waits.touched(keys) })
  }

  /** Proposes and waits until it is committed and applied here. */
  write(request: WriteRequest, timeoutMs: number): Promise<WriteAnswer> {
    return new Promise((resolve, reject) => {
      const deadlineMs = this.clock.monotonicMs() + timeoutMs
      const { commands, bytes } = request
      const reports = isWaitBegun(commands) ? this.surplus?.reports : undefined
      const door = reports ?? this.proposer
      door.propose(commands, { bytes, deadlineMs }, (error, outcomes) => {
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
    if (!request.stale) await this.readIndex(timeoutMs)
    if (request.wait !== undefined) await this.waits.until(request.wait)
    const { machine } = this.replica
    const tasks = request.tasks.map((key) => taskView(machine, key))
    const tell = request.explains === true ? explainedHold : holdOf
    return {
      outcomes: [],
      tasks,
      schedules: request.schedules.map((key) => machine.readSchedule(key)),
      clockMs: machine.clockMs,
      ...(this.handle.isLeader
        ? { holds: tasks.map((task) => task && tell(machine, task, this.reasons)) }
        : {}),
    }
  }

  async list(request: ListRequest, timeoutMs: number): Promise<ListAnswer> {
    if (!request.stale) await this.readIndex(timeoutMs)
    switch (request.kind) {
      case 'task':
        return await this.listTasks(request)
      case 'schedule':
        return await this.listSchedules(request)
      case 'occurrence':
        return await this.listOccurrences(request)
    }
  }

  async count(request: CountRequest, timeoutMs: number): Promise<CountAnswer> {
    if (!request.stale) await this.readIndex(timeoutMs)
    const counted = await countTasks(this.source, request, () => this.replica.written())
    return { ...counted, tasks: [], schedules: [] }
  }

  async deadLetters(request: DeadLetterRequest, timeoutMs: number): Promise<DeadLetterAnswer> {
    if (!request.stale) await this.readIndex(timeoutMs)
    const found = await findDeadLetters(this.source, request, this.written)
    return { ...found, schedules: [], clockMs: this.replica.machine.clockMs }
  }

  async queueStats(request: QueueStatsRequest, timeoutMs: number): Promise<QueueStatsAnswer> {
    if (!request.stale) await this.readIndex(timeoutMs)
    const { namespace, queue } = request
    const due = await this.dueTally.of(namespace, queue)
    const { machine, rates: book } = this.replica
    const rates = book.of(namespace, queue, this.clock.wallMs())
    const { reasons } = this
    const stats = shardQueueStats(machine, request, { due, rates, reasons })
    return { ...stats, tasks: [], schedules: [] }
  }

  /** What is due by `namespace/queue`, and of it what is held back, by reason. */
  async dueNow(): Promise<DueNow> {
    const held = heldByReason(this.replica.machine, this.reasons)
    return { queues: await this.dueTally.look(), held }
  }

  async queueKeys(request: QueueKeysRequest, timeoutMs: number): Promise<QueueKeysAnswer> {
    if (!request.stale) await this.readIndex(timeoutMs)
    const { found, ...more } = await queueKeys(this.source, request, () => this.replica.written())
    const place = `${request.namespace}/${request.queue}`
    for (const counts of found) {
      counts.throttledUntilMs = this.reasons.throttledUntilMs(`${place}/${counts.key}`)
    }
    return { found, ...more, tasks: [], schedules: [] }
  }

  /** Writes that clients have asked for since the start. */
  get callCount(): number {
    return this.proposer.callCount
  }

  /** This replica leads, or leads no more. */
  leadershipChanged(): void {
    this.desk.reset()
  }

  /** As the home of the places: only while this replica leads. */
  allowances(request: AllowanceRequest): AllowanceAnswer {
    this.checkLeads()
    const allowances = this.desk.answer(request)
    return { allowances, tasks: [], schedules: [] }
  }

  async usage(request: UsageRequest, timeoutMs: number): Promise<UsageAnswer> {
    if (!request.stale) await this.readIndex(timeoutMs)
    const scheduleCount = request.countsSchedules ? await this.countSchedules(request) : 0
    const { machine, rates, durable } = this.replica
    const known = { rates, nowMs: this.clock.wallMs(), payloadBytes: durable.payloadBytes ?? [] }
    const usage = usageOf(machine, request, { ...known, scheduleCount })
    return { ...usage, tasks: [], schedules: [] }
  }

  /** Finished tasks that are kept, for whoever sees to it that they are not too many. */
  async keptTasks(request: KeptRequest): Promise<KeptAnswer> {
    this.checkLeads()
    const kept = defined(this.kept, 'a shard that is served knows the bounds of what is kept')
    const written = (): Promise<void> => this.replica.written()
    const moment = { ...this.source, nowMs: this.clock.wallMs(), written }
    const found = await kept.answer(moment, request)
    return { ...found, tasks: [], schedules: [] }
  }

  awaitWork(request: AwaitWorkRequest): Promise<AwaitWorkAnswer> {
    return this.workDesk().await(request)
  }

  leaseWork(request: LeaseWorkRequest, timeoutMs: number): Promise<LeaseWorkAnswer> {
    return this.workDesk().lease(request, timeoutMs)
  }

  touchWork(request: TouchWorkRequest, timeoutMs: number): Promise<TouchWorkAnswer> {
    return this.workDesk().touch(request, timeoutMs)
  }

  takeSurplus(order: StealRequest, timeoutMs: number): Promise<StealAnswer> {
    const desk = defined(this.surplus, 'a shard that is served has a desk for other nodes')
    return desk.order(order, timeoutMs)
  }

  private workDesk(): WorkerMatcher {
    return defined(this.work, 'a shard that is served has a desk for workers')
  }

  private async countSchedules({ namespace }: UsageRequest): Promise<number> {
    await this.replica.flush()
    const range = keys.scheduleRange(this.group, { prefix: `${namespace}/` })
    let count = 0
    for await (const page of this.store.scan(range)) count += page.length
    return count
  }

  private get source(): TaskSource {
    return { group: this.group, store: this.store, machine: this.replica.machine }
  }

  /**
   * A list, and where a stream begins, are of the present. Who follows goes on behind a position,
   * which is the same on every replica: it is enough that this one is not left behind.
   */
  async events(request: EventsRequest, timeoutMs: number): Promise<EventsAnswer> {
    const { after, backwards } = request
    if (backwards || after === undefined) await this.readIndex(timeoutMs)
    else this.checkLeads()
    const found = await readEvents(this.replica.events, this.clock, request)
    const { machine } = this.replica
    const tasks = found.events.map(({ key, state }) =>
      state === undefined ? undefined : machine.readTask(key),
    )
    return { ...found, tasks, schedules: [], clockMs: machine.clockMs }
  }

  private readonly written = (isFirst: boolean): Promise<void> =>
    isFirst ? this.replica.written() : this.replica.writtenBefore()

  private checkLeads(): void {
    const { handle } = this
    if (!handle.isLeader) throw readRefused(handle, 'notLeader', nodeOf(handle.leader))
  }

  private readIndex(timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.handle.read(this.clock.monotonicMs() + timeoutMs, (outcome) => {
        if (outcome.type === 'ready') resolve()
        else reject(readRefused(this.handle, outcome.reason, nodeOf(outcome.leader)))
      })
    })
  }

  private async listTasks(request: ListRequest): Promise<ListAnswer> {
    const { machine } = this.replica
    const query = { ...request, after: request.afterId }
    const found = await searchTasks(this.source, query, this.written)
    const { tasks, next: nextAfterId } = found
    return { tasks, schedules: [], nextAfterId, clockMs: machine.clockMs }
  }

  private async listOccurrences(request: ListRequest): Promise<ListAnswer> {
    const { namespace, filter, afterId, limit } = request
    await this.replica.flush()
    const { machine } = this.replica
    const scheduleKey = `${namespace}/${filter.scheduleId ?? ''}`
    const source = { group: this.group, store: this.store, machine }
    const query = { scheduleKey, beforeMs: Number(afterId), limit }
    const { tasks, isCut } = await scanOccurrences(source, query)
    const schedule = machine.readSchedule(scheduleKey)
    const schedules = schedule === undefined ? [] : [schedule]
    const nextAfterId = isCut ? String(tasks.at(-1)?.origin?.nominalMs ?? 0) : undefined
    return { tasks, schedules, nextAfterId, clockMs: machine.clockMs }
  }

  private async listSchedules(request: ListRequest): Promise<ListAnswer> {
    // Few and rarely written: a flush first is cheaper than merging.
    await this.replica.flush()
    const { schedules, nextAfterId } = await scanSchedules(this.source, request)
    return { tasks: [], schedules, nextAfterId, clockMs: this.replica.machine.clockMs }
  }
}

function readRefused(handle: GroupHandle, reason: string, leader: number): SchedulerError {
  if (reason === 'tooManyReads') {
    return new SchedulerError('OVERLOADED', `shard ${handle.id} has too many reads waiting`, {
      metadata: { limit: 'pendingReadsMax' },
      retryAfterMs: 50,
    })
  }
  if (leader === 0 || leader === undefined) {
    return new SchedulerError('NO_LEADER', `shard ${handle.id} has no leader at the moment`)
  }
  return new SchedulerError('NOT_LEADER', `shard ${handle.id} is led by node ${leader}`, {
    metadata: { leader: String(leader) },
  })
}
