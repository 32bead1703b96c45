// Matches a shard's due tasks with pull workers, on the shard's leader. Workers connect to a
// gateway on any node (engine/gateway/). Gateways long-poll for work (`await`), lease it (`lease`),
// and send renewals, progress and results (`touch`). Leases and touches wait here for the leader
// scheduler's next log entry. Nothing in this file is durable: a new leader starts empty.
//   LEADER-6. A gateway sees a task only after its grant is committed and applied here (LEADER-2).

import type { ActivePauses } from '#engine/catalog/active-pauses'
import { overloaded } from '#engine/kernel/errors'
import { commandToFields } from '#engine/shard/codec/command-codec'
import type { RowCache } from '#engine/shard/row-cache'
import { readTaskView } from '#engine/shard/task-view'
import { isWaitList, waitListKey } from '#engine/dispatch/lanes/wait-list'
import { type Command, isTooLateToStart, siblingKey, type TaskRecord, timeoutAtMs } from '#machine'
import { AttemptTimeouts } from './attempt-timeouts.ts'
import { CallQueue, buildRedirectError, type PendingCall } from '../pass/call-queue.ts'
import type { BreakerQueues } from '../admissions/breaker-queues.ts'
import type { ShardLimits } from '../limits/shard-limits.ts'
import { pauseCondition, StartConditions } from '../pass/start-conditions.ts'
import type { TimeSlice } from '../pass/time-slice.ts'
import { MissedStarts } from './missed-starts.ts'
import { TaskPicker } from './task-picker.ts'
import { OverrunTally } from './overrun-tally.ts'
import { UnreadableTasks } from './unreadable-tasks.ts'
import type { TaskLine, WaitingTask, WaitingTasks } from '../lines/waiting-tasks.ts'
import { WorkAnnouncer } from './work-announcer.ts'
import {
  type AwaitWorkAnswer,
  type AwaitWorkRequest,
  isWorkerSession,
  type LeaseWorkAnswer,
  type LeaseWorkRequest,
  tasksPerLeaseMax,
  type TouchWorkAnswer,
  type TouchWorkRequest,
  type WorkOrder,
} from './work-calls.ts'
import {
  itemBytes,
  mergePlans,
  type LeaderContext,
  settleGrant,
  type WorkPlan,
} from '../pass/work-plan.ts'
import { buildTimeoutRequest, planTouch } from './worker-updates.ts'

export const workLimits = {
  /** The approximate size limit for the tasks in one response. The last task may exceed it. */
  answerBytesMax: 4 << 20,
  /** The maximum number of tasks that one pass parks behind those that it finds held back. */
  parkedPerPassMax: 1_000,
  /** The maximum number of calls that wait for an entry. Beyond it, gateways are refused. */
  callsWaitingMax: 10_000,
  /** The approximate size limit for the reports in one log entry. */
  reportBytesPerEntryMax: 1 << 20,
  /** A poll fails if it needs a pass of the scheduler, and that does not come in this time. */
  passWaitMsMax: 2_000,
} as const

export interface WorkerMatcherOptions extends LeaderContext {
  readonly pauses: Pick<ActivePauses, 'pausedScopeOf' | 'isPaused' | 'isPausedOnPurpose'>
  /** The lines in which jobs wait for workers, whether or not they have limits. */
  readonly waiting: WaitingTasks
  readonly limits: ShardLimits
  readonly rows?: () => RowCache
  /**
   * Holds back the tasks of a concurrency key (such as one customer's tasks) after an attempt with
   * that key has signalled overload. If this is absent, such signals do not delay other tasks.
   */
  readonly keys?: BreakerQueues
  /** Returns a uniform random number in [0, 65536), which is used as the jitter of a retry. */
  readonly random: () => number
}

/** The tasks that have been taken out of their lines for one order. */
interface FilledOrder {
  readonly order: WorkOrder
  readonly tasks: readonly WaitingTask[]
}

type LeaseCall = PendingCall<readonly FilledOrder[], TaskRecord[]>
type TouchCall = PendingCall<TouchWorkRequest, TouchWorkAnswer>

export class WorkerMatcher {
  readonly announcer: WorkAnnouncer
  private readonly options: WorkerMatcherOptions
  private readonly leases: CallQueue<LeaseCall>
  private readonly touches: CallQueue<TouchCall>
  /** The calls that wait until the next pass has sorted the due tasks into their lines. */
  private readonly passWaiters: CallQueue<PendingCall<undefined, void>>
  /** The approved time of the last pass, or 0 before the first pass of this leadership. */
  private asOfMs = 0
  private parksLeft = 0
  private readonly starts: MissedStarts
  private readonly timeouts: AttemptTimeouts
  private readonly conditions: StartConditions
  readonly unreadable: UnreadableTasks
  readonly overruns = new OverrunTally()
  /**
   * The longest TTL of a worker session opened here in this term. The scheduler needs it to protect
   * sessions from clock jumps (LEADER-5).
   */
  longestTtlMs = 0

  constructor(options: WorkerMatcherOptions) {
    this.options = options
    this.leases = new CallQueue(options)
    this.touches = new CallQueue(options)
    this.passWaiters = new CallQueue(options)
    this.announcer = new WorkAnnouncer(options)
    this.starts = new MissedStarts(options)
    this.timeouts = new AttemptTimeouts(options)
    this.unreadable = new UnreadableTasks((key) => this.options.machine().readTask(key))
    const { pauses, limits, keys, due } = options
    const ofKeys = keys === undefined ? [] : [keys.condition(due)]
    this.conditions = new StartConditions([pauseCondition(pauses), ...ofKeys, limits.condition])
  }

  // ---- called by the leader scheduler

  /** True once the scheduler has run a pass in this leadership. */
  get hasHadPass(): boolean {
    return this.asOfMs !== 0
  }

  get hasCalls(): boolean {
    return this.leases.size + this.touches.size + this.passWaiters.size > 0
  }

  get isAwaited(): boolean {
    return this.hasCalls || this.announcer.isWatched
  }

  lead(term: number): void {
    this.announcer.lead(term)
    this.asOfMs = 0
    this.longestTtlMs = 0
    this.postponeTimeouts()
  }

  /**
   * Gives running attempts extra time after a failover or a stall. They may have ended in time
   * while their workers could not report (LEADER-11).
   */
  postponeTimeouts(): void {
    this.timeouts.postpone()
  }

  follow(): void {
    this.leases.follow()
    this.touches.follow()
    this.passWaiters.follow()
    this.asOfMs = 0
    this.unreadable.clear()
    this.overruns.clear()
    this.announcer.finishPolls()
  }

  /** Lets a due task wait for a worker. Its limits are checked later, when a worker wants it. */
  park(task: TaskRecord): void {
    const { queue, priority, extra } = task.definition
    const handler = extra?.handler ?? ''
    const list = waitListKey({
      type: 'work',
      queue: siblingKey(task.key, queue),
      handler,
      priority,
    })
    this.starts.note(task)
    this.options.waiting.park(task, list)
  }

  /** Notifies gateways that these sessions have lost leases. */
  notifyRevoked(sessionIds: readonly number[]): void {
    if (sessionIds.some(isWorkerSession)) this.announcer.finishPolls()
  }

  plan(asOfMs: number, slice: TimeSlice): WorkPlan | undefined {
    this.asOfMs = asOfMs
    if (this.passWaiters.size > 0) for (const { resolve } of this.passWaiters.takeAll()) resolve()
    const missed = this.starts.plan(asOfMs, slice)
    if (this.touches.size + this.leases.size === 0)
      return mergePlans([missed, this.planTimeouts(asOfMs)])
    const touches = this.touches.plan(workLimits.reportBytesPerEntryMax, (call) =>
      this.planTouch(call, asOfMs),
    )
    // Timeouts come after the results, so a result that has arrived wins against its timeout.
    return mergePlans([missed, ...touches, this.planTimeouts(asOfMs), ...this.planLeases(asOfMs)])
  }

  // ---- called by gateways

  async lease(request: LeaseWorkRequest, timeoutMs: number): Promise<LeaseWorkAnswer> {
    const { machine, due, waiting, limits, pauses } = this.options
    const { announcer, unreadable, starts } = this
    const { orders, interests } = request
    if (this.asOfMs === 0) await this.enqueue(this.passWaiters, undefined, timeoutMs)
    const bytesMax = Math.min(request.bytesMax ?? Infinity, workLimits.answerBytesMax)
    const rows = this.options.rows?.()
    const picker = new TaskPicker({
      due: due(),
      waiting,
      limits,
      pauses,
      unreadable,
      starts,
      rows,
      asOfMs: this.asOfMs,
      bytesMax,
    })
    announcer.isPassingOver = true
    const filled = orders.map((order) => ({ order, tasks: picker.reserve(order) }))
    announcer.isPassingOver = false
    for (const { order, tasks } of filled) {
      if (order.isPoll === true && tasks[0] !== undefined)
        announcer.notePolled(tasks[0].line.queue, order)
    }
    let loadMs = 0
    if (rows?.isCold === true) {
      const fromMs = this.options.clock.monotonicMs()
      const keys = filled.flatMap((one) => one.tasks.map(({ key }) => key))
      await rows.loadTasks(keys, 'soon')
      loadMs = this.options.clock.monotonicMs() - fromMs
    }
    const tasks = await this.leaseReserved(filled, timeoutMs - loadMs)
    const { passedOver } = picker
    const waived = tasks.filter((task) => unreadable.mayIgnoreFields(task))
    const { mark, offers } = announcer.announce(interests)
    const answer = { mark, offers, tasks, passedOver, clockMs: machine().clockMs }
    return waived.length > 0 ? { ...answer, waived: waived.map(({ key }) => key) } : answer
  }

  touch(request: TouchWorkRequest, timeoutMs: number): Promise<TouchWorkAnswer> {
    return this.enqueue(this.touches, request, timeoutMs)
  }

  async await(request: AwaitWorkRequest): Promise<AwaitWorkAnswer> {
    const { handle } = this.options
    if (!handle.isLeader) throw buildRedirectError(handle)
    if (this.asOfMs === 0 || request.waitMs === 0)
      await this.enqueue(this.passWaiters, undefined, workLimits.passWaitMsMax)
    return await this.announcer.await(request)
  }

  private enqueue<Q, A>(
    queue: CallQueue<PendingCall<Q, A>>,
    request: Q,
    timeoutMs: number,
  ): Promise<A> {
    if (queue.size >= workLimits.callsWaitingMax) {
      const message = `shard ${this.options.handle.id} has ${queue.size} calls of workers waiting`
      return Promise.reject(overloaded('callsWaitingMax', message))
    }
    return new Promise((resolve, reject) => queue.add({ request, resolve, reject }, timeoutMs))
  }

  private noteTtl(session: number, ttlMs: number): void {
    if (isWorkerSession(session)) this.longestTtlMs = Math.max(this.longestTtlMs, ttlMs)
  }

  // ---- grants, renewals and reports

  /** Gets the permits of the reserved tasks, and leases those that have them. */
  private async leaseReserved(
    all: readonly FilledOrder[],
    timeoutMs: number,
  ): Promise<TaskRecord[]> {
    const { limits } = this.options
    const needsPermit = (task: WaitingTask): boolean => limits.needsPermit(task)
    const asking = all.flatMap(({ tasks }) => tasks.filter(needsPermit))
    if (asking.length > 0) await limits.permits?.ask(asking)
    const refused = new Set(asking.filter(needsPermit))
    for (const task of refused) this.putBack(task)
    const filled = all
      .map(({ order, tasks }) => ({ order, tasks: tasks.filter((task) => !refused.has(task)) }))
      .filter(({ tasks }) => tasks.length > 0)
    if (filled.length === 0) return []
    try {
      return await this.enqueue(this.leases, filled, timeoutMs)
    } catch (error) {
      for (const { tasks } of filled) for (const task of tasks) this.putBack(task)
      throw error
    }
  }

  private putBack(task: WaitingTask): void {
    const { waiting, limits } = this.options
    limits.permits?.held.release(task.key)
    waiting.putBack(task)
  }

  private planLeases(asOfMs: number): WorkPlan[] {
    if (this.leases.size === 0) return []
    this.parksLeft = workLimits.parkedPerPassMax
    return this.leases.plan(tasksPerLeaseMax * itemBytes, (call) => this.planLease(call, asOfMs))
  }

  private planLease({ request, resolve, reject }: LeaseCall, asOfMs: number): WorkPlan {
    const commands: Command[] = []
    const granted: { at: number; tasks: TaskRecord[] }[] = []
    for (const { order, tasks: reserved } of request) {
      const tasks = reserved.flatMap((task) => this.admit(task, asOfMs) ?? [])
      if (tasks.length === 0) continue
      const { sessionId, nodeId, ttlMs, worker, mayOverrun, isShared } = order
      this.noteTtl(sessionId, ttlMs)
      commands.push({ type: 'OpenSession', sessionId, nodeId, ttlMs })
      granted.push({ at: commands.length, tasks })
      const keys = tasks.map(({ key }) => key)
      commands.push({
        type: 'GrantLeases',
        sessionId,
        start: false,
        keys,
        worker,
        mayOverrun,
        isShared,
      })
    }
    return {
      commands: commands.map(commandToFields),
      bytes: granted.reduce((sum, { tasks }) => sum + tasks.length * itemBytes, 0),
      settle: (error, outcomes) => {
        const tasks = granted.flatMap((grant) =>
          settleGrant(this.options.due(), grant.tasks, outcomes[grant.at], readTaskView),
        )
        for (const { lease } of tasks) if (lease) this.timeouts.scheduleScan(timeoutAtMs(lease))
        // The entry may have been applied despite the error, so scan for timeouts of its leases.
        if (error !== undefined) this.timeouts.scheduleScan(0)
        if (error !== undefined) reject(error)
        else resolve(tasks)
      },
    }
  }

  /** Takes a reserved task for its lease, unless it has changed or is held back by now. */
  private admit(reserved: WaitingTask, asOfMs: number): TaskRecord | undefined {
    const { key, line } = reserved
    const { waiting, limits } = this.options
    const machine = this.options.machine()
    const due = this.options.due()
    const task = waiting.find(key) === reserved ? due.takeTask(key, asOfMs) : undefined
    if (task !== undefined && isTooLateToStart(task, asOfMs, machine.level)) this.park(task)
    else if (task !== undefined) {
      const waitList = this.conditions.admit(task, asOfMs)
      if (waitList === undefined) return task
      if (isWaitList(waitList, 'limit')) this.park(task)
      else {
        due.park(key, waitList)
        this.parkLine(line, waitList, asOfMs)
      }
    }
    limits.permits?.held.release(key)
    return undefined
  }

  /**
   * Moves the rest of a line behind a task that a throttled key or a pause has held back. Only an
   * order finds that out. If 10,000 jobs of a throttled key stayed on offer, a free slot would make
   * 10,000 empty orders before it got the job behind them. The tasks return when their wait list is
   * released. A pass moves at most `parkedPerPassMax`, and the next order moves more.
   */
  private parkLine(line: TaskLine, waitList: string, asOfMs: number): void {
    const due = this.options.due()
    for (let next = line.tasks.first(); next && this.parksLeft > 0; next = line.tasks.first()) {
      this.parksLeft -= 1
      if (due.takeTask(next.key, asOfMs)) due.park(next.key, waitList)
    }
  }

  private planTimeouts(asOfMs: number): WorkPlan | undefined {
    const over = this.timeouts.take(asOfMs)
    if (over.length === 0) return undefined
    const { machine, clock } = this.options
    const request = buildTimeoutRequest(machine(), over, { asOfMs, wallMs: clock.wallMs() })
    const call = { request, resolve: () => this.announcer.finishPolls(), reject: () => {} }
    return this.planTouch(call, asOfMs)
  }

  private planTouch({ request, resolve, reject }: TouchCall, asOfMs: number): WorkPlan {
    for (const { id, ttlMs = 0 } of request.sessions) this.noteTtl(id, ttlMs)
    for (const held of request.touches)
      if (held.heldMsMax) this.timeouts.extend(held, held.heldMsMax)
    const { machine, random, limits } = this.options
    const onNeverBegun = (task: TaskRecord, heldMs: number): void =>
      limits.permits?.refundStart(task, heldMs)
    const parts = {
      machine,
      random,
      onNeverBegun,
      unreadable: this.unreadable,
      overruns: this.overruns,
    }
    const { commands, bytes, answer } = planTouch(request, parts, asOfMs)
    return {
      commands: commands.map(commandToFields),
      bytes,
      settle: (error, outcomes) => {
        if (error === undefined) resolve(answer(outcomes))
        else reject(error)
      },
    }
  }
}
