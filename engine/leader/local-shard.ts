// Implements the calls to a shard (shard-calls.ts) on the local replica. It serves writes and
// lookups by key, and passes the calls of workers and limits to the leader's parts. Lists and
// counts are in shard-queries.ts. The same handlers serve this node's API and requests from other
// nodes; cluster/router.ts finds the leader.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import type { ProducerWait } from '#engine/kernel/load/producer-wait'
import { countCreations, isWaitBegun } from '#engine/shard/codec/command-codec'
import type { ShardReplica } from '#engine/shard/replica'
import { readTaskViews } from '#engine/shard/task-view'
import { type TaskWait, TaskWaits } from '#engine/shard/task-waits'
import { outcomeListKeys, readTaskOrBufferedRun, type RecordReader } from '#machine'
import type { RaftGroupHandle } from '#raft/host'
import type { WaitingTasks } from '#engine/dispatch/lines/waiting-tasks'
import type { Overflow } from '#engine/dispatch/memory/overflow'
import type { ShardLimits } from '#engine/dispatch/limits/shard-limits'
import type { Proposer } from './proposer.ts'
import {
  explainWaitReason,
  findWaitReason,
  type WaitSources,
  waitsForHandshake,
  waitsForMemory,
} from './reports/wait-reason.ts'
import type {
  AnswerOf,
  ReadRequest,
  RequestOf,
  ShardHandlers,
  WriteAnswer,
  WriteRequest,
} from './shard-calls.ts'
import type { StealAnswer, StealRequest } from '#engine/dispatch/executors/steal-calls'
import type {
  AwaitWorkAnswer,
  AwaitWorkRequest,
  LeaseWorkAnswer,
  LeaseWorkRequest,
  TouchWorkAnswer,
  TouchWorkRequest,
} from '#engine/dispatch/workers/work-calls'
import type { WorkStealingSource } from '#engine/dispatch/executors/work-stealing'
import type { WorkerMatcher } from '#engine/dispatch/workers/worker-matcher'
import { buildReadError, ReadGate } from './read-gate.ts'
import { ShardQueries, type ShardQueriesOptions } from './shard-queries.ts'

/** Lookups are refused while this many wait for the disk, since log entries queue behind them. */
const loadingKeysMax = 1_000
/**
 * How long a leader lets a wait run before it asks for a read index. If that is refused, the router
 * repeats the whole wait elsewhere, so the time must fit into the margin before a call's deadline.
 */
const unconfirmedWaitMsMax = 250

const noReasons: WaitSources = {
  limitWaitOf: () => undefined,
  limitWaits: () => [],
  throttledUntilMs: () => 0,
  hostReasonAt: () => 'BUSY',
  hostDelaysOf: () => [],
  receiversOf: () => [],
}

interface LocalShardOptions extends ShardQueriesOptions {
  readonly proposer: Proposer
  /** The shard answers no call below this feature level (MIGRATION-4). */
  readonly minimumLevel?: number
  readonly limiter?: ShardLimits
  readonly waiting?: WaitingTasks
  readonly overflow?: Overflow
  readonly stealing?: WorkStealingSource
  /** Explains why tasks wait. By default the reasons are unknown. */
  readonly reasons?: WaitSources
  readonly producerWait?: ProducerWait
  /** Called with the number of tasks that a client's committed write has asked to create. */
  readonly onCreations?: (count: number) => void
}

export class LocalShard implements Omit<ShardHandlers, keyof ShardQueries> {
  readonly group: RaftGroupId
  readonly handle: RaftGroupHandle
  readonly replica: ShardReplica
  readonly queries: ShardQueries
  readonly reasons: WaitSources
  private readonly options: LocalShardOptions
  private readonly waits: TaskWaits
  private readonly gate: ReadGate
  private loadingKeyCount = 0

  constructor(options: LocalShardOptions) {
    const { handle, replica, clock } = options
    this.options = options
    this.group = handle.id
    this.handle = handle
    this.replica = replica
    this.waits = new TaskWaits(() => replica.machine, clock.forCallers ?? clock)
    this.reasons = options.reasons ?? noReasons
    this.gate = new ReadGate(handle, clock)
    this.queries = new ShardQueries(options, this.gate, this.reasons)
    replica.listen({ touched: (touched) => this.waits.touched(touched) })
  }

  get isBelowMinimumLevel(): boolean {
    return this.replica.machine.level < (this.options.minimumLevel ?? 0)
  }

  get overflow(): Overflow | undefined {
    return this.options.overflow
  }

  /** The lines that this replica has formed as a leader. */
  get waiting(): WaitingTasks | undefined {
    return this.options.waiting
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
    if (request.wait === undefined) await this.gate.prepareRead(request, timeoutMs)
    else await this.waitForTask(request, request.wait, timeoutMs)
    const { machine, due } = this.replica
    const tasks = readTaskViews(machine, request.tasks, request.dedupeKeys)
    const areReserved = request.dedupeKeys?.map((key) => machine.readReservation(key) !== undefined)
    const remembered = request.outcomesOf && machine.readRememberedOutcomes(request.outcomesOf)
    const describe = request.explains === true ? explainWaitReason : findWaitReason
    return {
      outcomes: [],
      tasks,
      schedules: request.schedules.map((key) => machine.readSchedule(key)),
      clockMs: machine.clockMs,
      ...(areReserved && { areReserved }),
      ...(remembered && { remembered }),
      ...(this.handle.isLeader
        ? { holds: tasks.map((task) => task && describe(due, task, this.reasons)) }
        : {}),
      ...(request.explains === true && {
        lackMemory: tasks.map((task) => task !== undefined && waitsForMemory(due, task)),
        awaitHandshakes: tasks.map((task) => task !== undefined && waitsForHandshake(due, task)),
      }),
    }
  }

  /**
   * Waits for a task's state, and leaves this replica ready for a linearizable read. A leader first
   * waits briefly, because the entry that ends a short job makes a read index unnecessary: an entry
   * that was appended after the call arrived commits behind every write that had been acknowledged
   * by then. An older entry proves nothing, since its acknowledgements may reach a deposed leader.
   */
  private async waitForTask(
    request: ReadRequest,
    wait: TaskWait,
    timeoutMs: number,
  ): Promise<void> {
    const { isLeader, term, lastIndex } = this.handle
    const untilMs = this.waits.computeEndMs(wait)
    if (isLeader) {
      const unconfirmedUntilMs = this.options.clock.monotonicMs() + unconfirmedWaitMsMax
      await this.waits.waitUntil(wait, Math.min(untilMs, unconfirmedUntilMs))
    }
    const { appliedTerm, appliedIndex } = this.replica
    const isConfirmed = isLeader && appliedTerm === term && appliedIndex > lastIndex
    if (!isConfirmed) await this.gate.prepareRead(request, timeoutMs)
    // The first wait may have run out, or ended on a stale state in which the task did not exist.
    await this.waits.waitUntil(wait, untilMs)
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

  async permits(report: RequestOf<'permits'>): Promise<AnswerOf<'permits'>> {
    return await this.limiter().answerReport(report)
  }

  async requestReport({ home }: RequestOf<'requestReport'>): Promise<object> {
    this.limiter().reportTo(home)
    return {}
  }

  private limiter(): ShardLimits {
    this.gate.assertIsLeader()
    return defined(this.options.limiter, 'a served shard has limits')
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
}

function visitRead(
  records: RecordReader,
  { tasks, schedules, dedupeKeys = [], outcomesOf }: ReadRequest,
): void {
  const holders = dedupeKeys.flatMap((key) => records.readReservation(key)?.task ?? [])
  for (const key of [...tasks, ...holders]) readTaskOrBufferedRun(records, key)
  for (const key of schedules) records.readSchedule(key)
  if (outcomesOf === undefined) return
  records.readSchedule(outcomesOf)
  for (const key of outcomeListKeys(outcomesOf)) records.readOutcomeList(key)
}
