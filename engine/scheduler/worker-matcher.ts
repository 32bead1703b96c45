// Matches a shard's due tasks with pull workers, on the shard's leader. Workers connect to a
// gateway on any node (api/workers/). Gateways long-poll for work (`await`), lease it (`lease`),
// and send renewals, progress and results (`touch`). Leases and touches wait here for the leader
// scheduler's next log entry. Nothing in this file is durable: a new leader starts empty.
//   LEADER-6. A gateway sees a task only after its grant is committed and applied here (LEADER-2).

import type { Holds } from '#engine/catalog/holds'
import { overloaded } from '#engine/kernel/errors'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { readTaskView } from '#engine/shard/task-view'
import {
  type Command,
  contentBytes,
  levelsGained,
  hasMissedStartDeadline,
  namespaceOf,
  type TaskRecord,
  timeoutAtMs,
} from '#machine'
import { AttemptTimeouts, buildTimeoutReport } from './attempt-timeouts.ts'
import { CallQueue, buildRedirectError, type PendingCall } from './call-queue.ts'
import type { GrantLimits } from './limits/grant-limits.ts'
import type { ResourceQueues } from './limits/resource-queues.ts'
import { limitCondition, pauseCondition, StartConditions } from './limits/start-conditions.ts'
import { MissedStarts } from './missed-starts.ts'
import { findStopReason } from './stop-reasons.ts'
import { unreadableLimits, UnreadableTasks } from './unreadable-tasks.ts'
import {
  type AwaitWorkAnswer,
  type AwaitWorkRequest,
  type HeldTask,
  isWorkerSession,
  type LeaseWorkAnswer,
  type LeaseWorkRequest,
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
} from './work-plan.ts'
import { planTouch } from './worker-updates.ts'
import { workerWaitListOf, WorkerWaitLists } from './worker-wait-lists.ts'

export const workLimits = {
  /** The maximum number of tasks that one log entry grants to workers. */
  grantsPerEntryMax: 256,
  /** The approximate size limit for the tasks in one response. The last task may exceed it. */
  answerBytesMax: 4 << 20,
  /** The maximum number of tasks examined for one worker, including those that are held back. */
  looksPerOrderMax: 1_000,
  /** The maximum number of calls that wait for an entry. Beyond it, gateways are refused. */
  callsWaitingMax: 10_000,
  /** The approximate size limit for the reports in one log entry. */
  reportBytesPerEntryMax: 1 << 20,
  /** The maximum number of waiting long polls. Beyond it, the oldest is answered early. */
  pollsMax: 1_000,
} as const

export interface WorkerMatcherOptions extends LeaderContext {
  readonly holds: Pick<Holds, 'pausedScopeOf' | 'isHeld'>
  /** The rate and concurrency limits of queues and keys. */
  readonly limits: Pick<
    GrantLimits,
    'scopesOf' | 'hostScopeOf' | 'findBlockingLimit' | 'take' | 'roomAt'
  >
  /**
   * Holds back the tasks of a concurrency key (such as one customer's tasks) after an attempt with
   * that key has signalled overload. If this is absent, such signals do not delay other tasks.
   */
  readonly keys?: ResourceQueues
  /** Returns a uniform random number in [0, 65536), which is used as the jitter of a retry. */
  readonly random: () => number
  readonly agingMsOf: (namespace: string, queue: string) => number
}

type LeaseCall = PendingCall<LeaseWorkRequest, LeaseWorkAnswer>
type TouchCall = PendingCall<TouchWorkRequest, TouchWorkAnswer>

/** The state of planning one lease call. */
interface Matching {
  readonly waitLists: WorkerWaitLists
  readonly asOfMs: number
  /** How many more tasks fit into the entry. `bytesLeft` is the room in the call's response. */
  tasksLeft: number
  bytesLeft: number
}

interface Poll {
  readonly request: AwaitWorkRequest
  readonly finish: (answer: AwaitWorkAnswer) => void
}

export class WorkerMatcher {
  private readonly options: WorkerMatcherOptions
  private readonly leases: CallQueue<LeaseCall>
  private readonly touches: CallQueue<TouchCall>
  private readonly polls = new Set<Poll>()
  /** For each wait list, the value of `arrivals` when a task last entered it. */
  private readonly arrivedAt = new Map<string, number>()
  private arrivals = 0
  private term = 0
  private waking = false
  private readonly starts: MissedStarts
  private readonly timeouts: AttemptTimeouts
  private readonly conditions: StartConditions
  private readonly unreadable: UnreadableTasks
  private rotation = 0
  /**
   * The longest TTL of a worker session opened here in this term. The scheduler needs it to protect
   * sessions from clock jumps (LEADER-5).
   */
  longestTtlMs = 0

  constructor(options: WorkerMatcherOptions) {
    this.options = options
    this.leases = new CallQueue(options)
    this.touches = new CallQueue(options)
    this.starts = new MissedStarts(options)
    this.timeouts = new AttemptTimeouts(options)
    this.unreadable = new UnreadableTasks(options.clock)
    const { holds, limits, keys, machine } = options
    const ofKeys = keys === undefined ? [] : [keys.condition(machine)]
    this.conditions = new StartConditions([
      pauseCondition(holds),
      ...ofKeys,
      limitCondition(limits, machine),
    ])
  }

  // ---- called by the leader scheduler

  lead(term: number): void {
    this.term = term
    this.arrivals = 0
    this.arrivedAt.clear()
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
    this.unreadable.clear()
    this.finishPolls()
  }

  /**
   * Wakes the long polls for a due task, and returns the list in which it waits for a worker.
   * Limits are checked later, when a worker takes it.
   */
  waitListFor(task: TaskRecord): string {
    const waitList = workerWaitListOf(task)
    this.starts.note(task)
    this.announce(waitList)
    return waitList
  }

  /** Notifies gateways that these sessions have lost leases. */
  notifyRevoked(sessionIds: readonly number[]): void {
    if (sessionIds.some(isWorkerSession)) this.finishPolls()
  }

  plan(asOfMs: number): WorkPlan | undefined {
    const missed = this.starts.plan(asOfMs)
    const touches = this.touches.plan(workLimits.reportBytesPerEntryMax, (call) =>
      this.planTouch(call, asOfMs),
    )
    // Timeouts come after the results, so a result that has arrived wins against its timeout.
    return mergePlans([missed, ...touches, this.planTimeouts(asOfMs), ...this.planLeases(asOfMs)])
  }

  // ---- called by gateways

  lease(request: LeaseWorkRequest, timeoutMs: number): Promise<LeaseWorkAnswer> {
    return this.enqueue(this.leases, request, timeoutMs)
  }

  touch(request: TouchWorkRequest, timeoutMs: number): Promise<TouchWorkAnswer> {
    return this.enqueue(this.touches, request, timeoutMs)
  }

  await(request: AwaitWorkRequest): Promise<AwaitWorkAnswer> {
    if (!this.options.handle.isLeader)
      return Promise.reject(buildRedirectError(this.options.handle))
    const now = this.buildPollAnswer(request)
    if (now.waiting.length > 0 || now.gone.length > 0) return Promise.resolve(now)
    return new Promise((resolve) => {
      const poll: Poll = {
        request,
        finish: (answer) => {
          timer.cancel()
          this.polls.delete(poll)
          resolve(answer)
        },
      }
      const timer = this.options.clock.after(request.waitMs, () =>
        poll.finish(this.buildPollAnswer(request)),
      )
      this.polls.add(poll)
      const [oldest] = this.polls
      if (this.polls.size > workLimits.pollsMax)
        oldest?.finish(this.buildPollAnswer(oldest.request))
    })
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

  // ---- long polls

  private announce(waitList: string): void {
    this.arrivals += 1
    this.arrivedAt.set(waitList, this.arrivals)
    this.wakePolls()
  }

  private finishPolls(): void {
    for (const poll of this.polls) poll.finish(this.buildPollAnswer(poll.request))
  }

  /** Answers the polls that have work, once for all tasks that arrive in this event-loop turn. */
  private wakePolls(): void {
    if (this.waking || this.polls.size === 0) return
    this.waking = true
    this.options.clock.soon(() => {
      this.waking = false
      const waitLists = new WorkerWaitLists(this.options.machine().waitLists())
      for (const poll of this.polls) {
        const waiting = this.findInterestsWithWork(poll.request, waitLists)
        if (waiting.length > 0) poll.finish({ ...this.emptyAnswer(), waiting })
      }
    })
  }

  private emptyAnswer(): AwaitWorkAnswer {
    const mark = { term: this.term, arrivals: this.arrivals }
    return { waiting: [], gone: [], mark }
  }

  private buildPollAnswer(request: AwaitWorkRequest): AwaitWorkAnswer {
    const machine = this.options.machine()
    const waitLists = new WorkerWaitLists(machine.waitLists())
    const gone = request.leases.flatMap(({ key, token, isAsked }) => {
      // A token is the log index of its grant. A new leader may not have applied it yet, and
      // a deposed one may never have seen it. Neither knows anything about the lease (WORKER-9).
      if (token > machine.appliedIndex) return []
      const stop = findStopReason(machine.readTask(key), token)
      const isKnown = stop?.isHeld === true && isAsked === true
      return stop === undefined || isKnown ? [] : [{ key, token, ...stop }]
    })
    return { ...this.emptyAnswer(), gone, waiting: this.findInterestsWithWork(request, waitLists) }
  }

  /**
   * An interest is a queue and the handlers that a worker serves in it. Returns the positions in
   * `interests` of those for which a task has arrived since `after`, the mark of the gateway's
   * previous poll. Without a mark from this Raft term, every waiting task counts as new.
   */
  private findInterestsWithWork(
    { interests, after }: AwaitWorkRequest,
    waitLists: WorkerWaitLists,
  ): number[] {
    const known = after?.term === this.term ? after.arrivals : -1
    return interests.flatMap((interest, at) => {
      const hasArrivals = (name: string): boolean => (this.arrivedAt.get(name) ?? 0) > known
      return waitLists.findKeys([interest]).some(hasArrivals) ? [at] : []
    })
  }

  // ---- grants, renewals and reports

  private planLeases(asOfMs: number): WorkPlan[] {
    if (this.leases.size === 0) return []
    const waitLists = new WorkerWaitLists(this.options.machine().waitLists())
    return this.leases.plan(workLimits.grantsPerEntryMax * itemBytes, (call, entryBytesLeft) => {
      const tasksLeft = entryBytesLeft / itemBytes
      const bytesLeft = Math.min(call.request.bytesMax ?? Infinity, workLimits.answerBytesMax)
      return this.planLease(call, { waitLists, asOfMs, tasksLeft, bytesLeft })
    })
  }

  private planLease({ request, resolve, reject }: LeaseCall, matching: Matching): WorkPlan {
    const commands: Command[] = []
    const granted: { at: number; tasks: TaskRecord[] }[] = []
    const before = matching.tasksLeft
    let isCut = false
    for (const order of request.orders) {
      const { tasks, ...found } = this.takeTasksFor(order, matching)
      isCut ||= found.isCut
      if (tasks.length === 0) continue
      const { sessionId, nodeId, ttlMs, worker, mayOverrun } = order
      this.noteTtl(sessionId, ttlMs)
      commands.push({ type: 'OpenSession', sessionId, nodeId, ttlMs })
      granted.push({ at: commands.length, tasks })
      const keys = tasks.map(({ key }) => key)
      commands.push({ type: 'GrantLeases', sessionId, start: false, keys, worker, mayOverrun })
    }
    return {
      commands: commands.map(commandToFields),
      bytes: (before - matching.tasksLeft) * itemBytes,
      settle: (error, outcomes) => {
        const tasks = granted.flatMap((grant) =>
          settleGrant(this.options.machine(), grant.tasks, outcomes[grant.at], readTaskView),
        )
        for (const { lease } of tasks) if (lease) this.timeouts.scheduleScan(timeoutAtMs(lease))
        // The entry may have been applied despite the error, so scan for timeouts of its leases.
        if (error !== undefined) this.timeouts.scheduleScan(0)
        if (error !== undefined) reject(error)
        else resolve({ tasks, isCut, clockMs: this.options.machine().clockMs })
      },
    }
  }

  /** Takes tasks for one worker. `isCut` is true if a limit was reached and more may be waiting. */
  private takeTasksFor(
    order: WorkOrder,
    matching: Matching,
  ): { tasks: TaskRecord[]; isCut: boolean } {
    const { waitLists, asOfMs } = matching
    const machine = this.options.machine()
    const tasks: TaskRecord[] = []
    const missed: { key: string; waitList: string }[] = []
    let examined = 0
    let isCut = false
    this.rotation += 1
    const gainedAt = (waitList: string): number => this.computePriorityBoost(waitList, asOfMs)
    for (const waitList of waitLists.sortByUrgency(order.interests, this.rotation, gainedAt)) {
      while (tasks.length < order.count) {
        const { tasksLeft, bytesLeft } = matching
        isCut = tasksLeft <= 0 || bytesLeft <= 0 || examined === workLimits.looksPerOrderMax
        if (isCut) break
        const [task] = machine.takeHeld(waitList, 1, asOfMs)
        if (task === undefined) break
        examined += 1
        if (hasMissedStartDeadline(task, asOfMs)) {
          missed.push({ key: task.key, waitList })
          this.starts.note(task)
          continue
        }
        const mayPass = missed.length < unreadableLimits.passedOverMax
        if (mayPass && this.unreadable.isKeptFrom(order.version, task, asOfMs)) {
          missed.push({ key: task.key, waitList })
          this.unreadable.offerAgainLater(waitList, () => this.announce(waitList))
          continue
        }
        // A pause or a limit may hold the task back although a worker is free.
        const elsewhere = this.conditions.admit(task, asOfMs)
        if (elsewhere !== undefined) {
          machine.holdReady(task.key, elsewhere)
          continue
        }
        tasks.push(task)
        matching.tasksLeft -= 1
        matching.bytesLeft -= contentBytes(task) + itemBytes
      }
    }
    // Tasks past their start deadline stay in their wait list until MissedStarts expires them, and
    // so do those that are kept for workers of another version.
    for (const { key, waitList } of missed) machine.holdReady(key, waitList)
    return { tasks, isCut }
  }

  private computePriorityBoost(waitList: string, asOfMs: number): number {
    const task = this.options.machine().firstHeld(waitList)
    if (task === undefined) return 0
    const agingMs = this.options.agingMsOf(namespaceOf(task.key), task.definition.queue)
    return levelsGained(task, asOfMs, agingMs)
  }

  /**
   * Ends each attempt that has timed out, unless it may overrun. In an overrun, the attempt keeps
   * its lease past the timeout until the worker reports that the handler has stopped, so that the
   * retry does not overlap that handler (LEASE-10).
   */
  private planTimeouts(asOfMs: number): WorkPlan | undefined {
    const over = this.timeouts.take(asOfMs)
    if (over.length === 0) return undefined
    const report = buildTimeoutReport(this.options.clock.wallMs())
    const mayOverrun = ({ key }: HeldTask): boolean => {
      const task = this.options.machine().readTask(key)
      // An overrun only serves to delay the retry, and a cancelled task is never retried.
      return task?.lease?.overrun === 'ALLOWED' && task.state !== 'CANCELLED'
    }
    const request = {
      sessions: [],
      touches: over
        .filter(mayOverrun)
        .map((held) => ({ ...held, started: false, hasTimedOut: true })),
      results: over.filter((held) => !mayOverrun(held)).map((held) => ({ ...held, report })),
    }
    const call = { request, resolve: () => this.finishPolls(), reject: () => {} }
    return this.planTouch(call, asOfMs)
  }

  private planTouch({ request, resolve, reject }: TouchCall, asOfMs: number): WorkPlan {
    for (const { id, ttlMs = 0 } of request.sessions) this.noteTtl(id, ttlMs)
    const { machine, random } = this.options
    const parts = { machine, random, unreadable: this.unreadable }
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
