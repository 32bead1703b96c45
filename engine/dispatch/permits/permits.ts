// Gets the permits that a shard's limited tasks need, and gives back those that it cannot spend.
//
// A line of webhooks or messages always queues at the coordinator, and each permit makes one of its
// tasks ready again. A line for workers asks only once a worker wants one of its tasks, so tasks
// without a free worker take nothing from a limit. If the line is refused, it queues too, and then
// offers workers only as many tasks as it has permits. A task that asks in place (asking-tasks.ts)
// is reported as a line of one task, which is withdrawn if the answer brings no permit.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { type Clock, type Timer, waitAtMost } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import { buildDueExtra, namespaceOf, qualifyQueue, type TaskRecord } from '#machine'
import type { TaskLine, WaitingTask, WaitingTasks } from '../lines/waiting-tasks.ts'
import { CoordinatorLink, type Silence } from './coordinator-link.ts'
import { HeldPermits } from './held-permits.ts'
import { LineDemand } from './line-demand.ts'
import {
  classifyScope,
  concernsLine,
  findChangedScopes,
  type LimitSummary,
  type LimitScope,
  type LimitView,
  type ScopeType,
} from '../limits/limit-view.ts'
import {
  type Blocker,
  type LineReport,
  type PermitAnswer,
  type PermitGrant,
  type PermitReport,
  permitLimits,
} from '../limits/permit-calls.ts'
import { ScopeUses } from './scope-uses.ts'
import { type WaitCount, WaitCounts } from './wait-counts.ts'

/** How often unspent permits are checked for their age. */
const expiryCheckMs = 25
/**
 * A lease that is given back within this time gets its whole tokens back. That covers a worker that
 * declines a job at once. With a deduction for the round trip, a fast rate would get nothing back.
 */
const fullRefundMs = 250

export interface PermitsOptions {
  readonly shard: RaftGroupId
  readonly term: number
  /** The reports are numbered from here. */
  readonly firstSequence: number
  readonly view: LimitView
  readonly clock: Clock
  readonly due: DueTasks
  readonly waiting: WaitingTasks
  readonly agingMsOf: (namespace: string, queue: string) => number
  readonly homeOf: (namespace: string) => RaftGroupId
  /** How long each coordinator has left this node without an answer, by its shard. */
  readonly silences: Map<RaftGroupId, Silence>
  readonly send: (home: RaftGroupId, report: PermitReport) => Promise<PermitAnswer>
  /** Runs the leader scheduler soon. */
  readonly requestPass: () => void
}

/** Some tasks of one line that a limit holds back. */
export interface LimitWait extends Blocker {
  readonly type: ScopeType
  readonly line: TaskLine
  readonly count: number
  /** True while the coordinator has yet to answer, so the limit may well have room. */
  readonly isUnchecked: boolean
}

interface PermitRequest {
  readonly task: TaskRecord
  readonly scopes: readonly LimitScope[] | undefined
}

interface OpenRequest {
  readonly key: string
  /** True once the task has stopped waiting for the answer. */
  isLate: boolean
  /** The line that it has joined then, if any. */
  line: TaskLine | undefined
}

type Link = CoordinatorLink<LineDemand>

/** An instance serves one leadership of the shard. */
export class Permits {
  readonly held: HeldPermits
  readonly #options: PermitsOptions
  readonly #links = new Map<RaftGroupId, Link>()
  readonly #demands = new Map<TaskLine, LineDemand>()
  readonly #waits = new WaitCounts()
  /** The scopes in which a lease has begun or ended since the last reports. */
  readonly #leaseChanges = new Set<LimitScope>()
  /** The tasks that have asked in place and have no answer yet, by the ids of their requests. */
  readonly #requests = new Map<number, OpenRequest>()
  #lineCount = 0
  #limits: LimitSummary | undefined
  #isReportPlanned = false
  #isStopped = false
  #expiry: Timer | undefined

  constructor(options: PermitsOptions) {
    this.#options = options
    this.held = new HeldPermits(options.clock, () => this.planReports())
    for (const line of options.waiting.listLines()) this.noteChange(line)
    this.planReports()
  }

  stop(): void {
    this.#isStopped = true
    this.#expiry?.cancel()
    this.#options.due.leases.onChange = undefined
    for (const link of this.#links.values()) link.stop()
    for (const line of this.#demands.keys()) {
      line.offeredMax = Infinity
      this.#options.waiting.update(line)
    }
  }

  /** Called whenever a line has changed. */
  noteChange(line: TaskLine): void {
    if (this.#isStopped) return
    const demand = line.handler === undefined ? this.#demandOf(line) : this.#demands.get(line)
    if (demand === undefined) return
    this.#waits.update(demand)
    if (demand.hasChanged) demand.link.changed.add(demand)
    if (demand.isOver) {
      this.#demands.delete(line)
      demand.link.demands.delete(demand.id)
      for (const permit of demand.offered.splice(0)) this.held.giveBack(permit)
    }
    this.planReports()
  }

  /** Called when a coordinator asks for a report. */
  reportTo(home: RaftGroupId): void {
    this.#linkTo(home).isReportDue = true
    this.planReports()
  }

  /**
   * Sends each coordinator what has changed, once for all changes in this turn of the event loop.
   * A pass that parks thousands of tasks thus causes one report. Without limits, it sets no timer.
   */
  planReports(): void {
    const { view, clock } = this.#options
    if (this.#isReportPlanned || (this.#links.size === 0 && view.namespaces.size === 0)) return
    this.#isReportPlanned = true
    clock.soon(() => {
      if (!this.#isStopped) this.#report()
      this.#isReportPlanned = false
    })
  }

  // ---- starting tasks

  /**
   * Gives a task that is being reserved for a worker one of its line's permits, if there is one.
   */
  claim({ key, line }: WaitingTask): void {
    const demand = this.#demands.get(line)
    const permit = demand?.offered.shift()
    if (demand === undefined || permit === undefined) return
    this.held.assign(permit, key)
    this.#update(demand)
  }

  /** Asks for the permits that these reserved tasks lack. The lines of refused tasks then queue. */
  async ask(tasks: readonly WaitingTask[]): Promise<void> {
    const asked = [...Map.groupBy(tasks, ({ line }) => this.#demandOf(line))]
    for (const [demand, some] of asked) for (const task of some) demand.startAsking(task)
    const answers = Promise.all(asked.map(([demand]) => demand.link.ask(demand)))
    this.planReports()
    await waitAtMost(this.#options.clock, permitLimits.askMs, answers)
    if (this.#isStopped) return
    for (const [demand, some] of asked) {
      const refused = some.filter((task) => demand.stopAsking(task))
      if (refused.length > 0) this.#enterQueue(demand)
    }
  }

  /** Returns whether the coordinator of the task's limits has been answering. */
  canAsk({ key }: TaskRecord): boolean {
    return !this.#linkTo(this.#options.homeOf(namespaceOf(key))).isAway
  }

  /**
   * Asks for the permits of tasks that are in no line. `onAnswer` is called with those of each
   * coordinator, once that has answered or has taken too long.
   */
  askInPlace<T extends PermitRequest>(
    asking: readonly T[],
    onAnswer: (answered: readonly T[]) => void,
  ): void {
    const { clock, homeOf, waiting } = this.#options
    for (const [home, some] of Map.groupBy(asking, ({ task }) => homeOf(namespaceOf(task.key)))) {
      const link = this.#linkTo(home)
      const requests = some.map((one) => this.#addRequest(one))
      this.planReports()
      const answered = link.request(requests).then(() => {
        const refused = requests.filter(({ id }) => this.#requests.delete(id))
        if (refused.length > 0) void link.request(refused.map((one) => ({ ...one, count: 0 })))
        this.planReports()
      })
      void waitAtMost(clock, permitLimits.askMs, answered).then(() => {
        onAnswer(some)
        for (const { id } of requests) {
          const unanswered = this.#requests.get(id)
          if (unanswered === undefined) continue
          unanswered.isLate = true
          unanswered.line = waiting.find(unanswered.key)?.line
        }
      })
    }
  }

  #addRequest({ task, scopes = [] }: PermitRequest): LineReport {
    const { view, agingMsOf } = this.#options
    const { key, definition, nextAttemptAtMs: dueMs } = task
    const { fairnessKey = '', weight = 1 } = buildDueExtra(task) ?? {}
    const queue = qualifyQueue(key, definition.queue)
    this.#lineCount += 1
    this.#requests.set(this.#lineCount, { key, isLate: false, line: undefined })
    return {
      id: this.#lineCount,
      target: queue,
      scopes,
      count: 1,
      queue,
      priority: definition.priority,
      key: fairnessKey,
      weight: view.weightOf(queue, fairnessKey) || weight,
      dueMs,
      agingMs: agingMsOf(namespaceOf(key), definition.queue),
    }
  }

  /**
   * Gives back the tokens of a lease whose handler was never called. What the rate has earned while
   * the lease was held is deducted, since a full bucket would have lost that. Otherwise the leases
   * that had piled up in a dead connection would all start at once, beyond the burst (LIMIT-1).
   */
  refundStart(task: TaskRecord, heldMs: number): void {
    const { view, homeOf } = this.#options
    for (const scope of view.scopesOfTask(task)) {
      const ratePerSecond = view.limitOf(scope)?.ratePerSecond ?? Infinity
      if (ratePerSecond === Infinity) continue
      const earned = (ratePerSecond * Math.max(0, heldMs - fullRefundMs)) / 1_000
      this.#linkTo(homeOf(namespaceOf(task.key))).refund([scope], 1 - earned)
    }
    this.planReports()
  }

  // ---- explanations

  findWait(line: TaskLine | undefined): LimitWait | undefined {
    const demand = line && this.#demands.get(line)
    const blocker = demand?.findBlocker()
    if (demand === undefined || blocker === undefined) return undefined
    const waitMs = Math.max(0, demand.blockedUntilMs - this.#options.clock.monotonicMs())
    const type = classifyScope(blocker.scope)
    const isUnchecked = demand.blocker === undefined && (demand.hasChanged || demand.link.isSending)
    return { ...blocker, type, waitMs, line: demand.line, count: demand.queuedCount, isUnchecked }
  }

  listWaits(queue?: string): WaitCount[] {
    return this.#waits.list(queue)
  }

  audit(isFull: boolean): void {
    // Without a limit, a shard has no coordinator and so can hold nothing.
    if (this.#links.size === 0) return
    const links = [...this.#links.values()]
    this.held.audit(links, this.#demands.values(), isFull)
    const willExpire = this.held.unspent.size === 0 || this.#expiry !== undefined
    assert(willExpire, 'DISPATCH-3: unspent permits expire')
    for (const link of links) {
      const willReport = link.demands.size === 0 || link.isAwake || this.#isReportPlanned
      assert(willReport, 'DISPATCH-3: a shard with waiting lines keeps reporting')
    }
    const demandCount = links.reduce((sum, { demands }) => sum + demands.size, 0)
    assert(demandCount === this.#demands.size, 'DISPATCH-3: each waiting line has a coordinator')
  }

  auditLine(line: TaskLine): void {
    if (line.handler !== undefined && line.offeredMax === Infinity) return
    const demand = this.#demands.get(line)
    const isReported =
      demand?.isQueued === true && (!demand.hasChanged || demand.link.changed.has(demand))
    assert(isReported, 'DISPATCH-3: the coordinator hears of a limited line', () => line.name)
  }

  // ---- reports and answers

  #report(): void {
    const { view, homeOf } = this.#options
    if (view.summary !== this.#limits) this.#followView()
    for (const scope of this.#leaseChanges) {
      if (this.#hasSlots(scope)) this.#linkTo(homeOf(namespaceOf(scope))).uses.touch(scope)
    }
    this.#leaseChanges.clear()
    for (const link of this.#links.values()) link.report()
  }

  #hasSlots(scope: LimitScope): boolean {
    return (this.#options.view.limitOf(scope)?.concurrentMax ?? Infinity) < Infinity
  }

  /**
   * Reports again whatever a change of the limits concerns, and no other line. Otherwise each edit
   * of one customer's limit would send all blocked ones again. A new leader reports everything.
   */
  #followView(): void {
    const { view, due, homeOf } = this.#options
    const changed = this.#limits && findChangedScopes(this.#limits, view.summary)
    this.#limits = view.summary
    due.leases.setHostScope((task) => view.hostScopeOf(task))
    const noteLease = (scope: LimitScope): void => void this.#leaseChanges.add(scope)
    due.leases.onChange = view.namespaces.size > 0 ? noteLease : undefined
    for (const scope of due.leases.listScopes()) noteLease(scope)
    for (const namespace of view.namespaces) this.#linkTo(homeOf(namespace))
    for (const link of this.#links.values()) link.uses.touchAll()
    for (const demand of this.#demands.values()) {
      if (changed !== undefined && !concernsLine(changed, demand.line)) continue
      demand.link.repeat(demand)
      if (view.scopesOfLine(demand.line).length === 0) this.#leaveQueue(demand)
    }
  }

  #takeAnswer(link: Link, { grants, dismissed, blockers }: PermitAnswer): void {
    for (const grant of grants) this.#takeGrant(link, grant)
    for (const [id, blocker] of blockers) {
      const demand = link.demands.get(id)
      if (demand === undefined) continue
      demand.blocker = blocker
      demand.blockedUntilMs = this.#options.clock.monotonicMs() + (blocker.waitMs ?? 0)
      this.#waits.update(demand)
    }
    for (const demand of dismissed.flatMap((id) => link.demands.get(id) ?? [])) {
      this.#leaveQueue(demand)
    }
    this.#planExpiry()
  }

  #takeGrant(link: Link, { id, scopes, count }: PermitGrant): void {
    const request = this.#requests.get(id)
    this.#requests.delete(id)
    if (request?.isLate === false) {
      const permit = this.held.add({ link, demand: undefined, scopes, untilMs: 0, key: undefined })
      return this.held.assign(permit, request.key)
    }
    // A task that has given up waiting has joined its line, which now gets the permit. On a node
    // with long passes, asking again would take seconds. The task itself may have left the line
    // already, with the permit for which another had asked.
    const line = request?.line
    const demand = line === undefined ? link.demands.get(id) : this.#demands.get(line)
    const neededCount = Math.min(count, demand?.count ?? 0)
    link.refund(scopes, count - neededCount)
    if (demand === undefined) return
    if (request === undefined) demand.noteGranted(count)
    const { offeredMs, validMs } = permitLimits
    // An unclaimed permit blocks its limit, so it waits only briefly for a worker. But the offer
    // and the order must travel first, and on a slow network every permit would expire meanwhile.
    // An expiry also dismisses many lines, which must all be reported again, so each line adds a
    // millisecond. The wait never exceeds a permit's validity.
    const waitMs = offeredMs + 4 * link.roundTripMs + link.demands.size
    const untilMs = this.#options.clock.monotonicMs() + Math.min(waitMs, validMs)
    for (let i = 0; i < neededCount; i += 1) {
      const permit = this.held.add({ link, demand, scopes, untilMs, key: undefined })
      const asking = demand.firstAsking
      if (asking !== undefined) demand.stopAsking(asking)
      if (asking === undefined) demand.offered.push(permit)
      else this.held.assign(permit, asking.key)
    }
    if (demand.line.handler === undefined) this.#releaseOffered(demand)
    else this.#update(demand)
  }

  /** Makes one webhook or message of the line ready for each of its permits. */
  #releaseOffered({ line, offered }: LineDemand): void {
    const { waiting, requestPass } = this.#options
    for (const permit of offered.splice(0, line.tasks.size)) {
      const key = waiting.releaseFirst(line)
      if (key === undefined) this.held.giveBack(permit)
      else this.held.assign(permit, key)
    }
    requestPass()
  }

  #planExpiry(): void {
    if (this.held.unspent.size === 0) return
    const { clock } = this.#options
    this.#expiry ??= clock.after(expiryCheckMs, () => {
      const nowMs = clock.monotonicMs()
      this.#expiry = undefined
      for (const permit of this.held.unspent) {
        if (nowMs < permit.untilMs) continue
        const { demand, key } = permit
        if (demand !== undefined && key === undefined) {
          if (demand.line.handler !== undefined) demand.link.unclaimed.add(demand.target)
          this.#leaveQueue(demand)
          continue
        }
        this.held.giveBack(permit)
        if (demand !== undefined && key !== undefined) this.#returnToLine(key, demand.line)
      }
      this.#planExpiry()
    })
  }

  /**
   * Returns a task whose permit has expired from the ready lanes to the head of its line. On a node
   * without free slots, no pass would find that it lacks a permit. The line's next permit would
   * then go to a later task, which would start first. A task that waits for its host stays there,
   * and joins its line when the host releases it.
   */
  #returnToLine(key: string, { handler, queue }: TaskLine): void {
    const { due, waiting } = this.#options
    if (handler !== undefined || due.lanes.waitListOf(key) !== undefined) return
    const task = due.takeTask(key, due.machine.clockMs)
    if (task === undefined) return
    const isForWorker = task.definition.extra?.handler !== undefined
    if (isForWorker) due.putBackReady(key)
    else waiting.park(task, waitListKey({ type: 'limit', scope: queue }))
  }

  /**
   * Queues a refused line, and its neighbours too unless only its own key's limit has refused it.
   * If a full queue has jobs of a thousand keys, workers would otherwise order one job of each key
   * in vain, instead of those of other queues. That ends when a permit finds no free worker.
   */
  #enterQueue({ line, blocker, isQueued }: LineDemand): void {
    const isShared =
      !isQueued && blocker !== undefined && !blocker.scope.startsWith(`${line.queue}/`)
    for (const one of [line, ...(isShared ? this.#options.waiting.listNeighbours(line) : [])]) {
      const demand = this.#demandOf(one)
      demand.isQueued = true
      demand.blocker ??= blocker
      this.#update(demand)
    }
  }

  /**
   * Gives back the permits that wait in a line. A line for workers then offers all of its tasks
   * again, and asks when a worker wants one.
   */
  #leaveQueue(demand: LineDemand): void {
    const { line, offered } = demand
    for (const permit of offered.splice(0)) this.held.giveBack(permit)
    if (line.handler === undefined) return this.#options.waiting.update(line)
    demand.isQueued = false
    this.#update(demand)
  }

  #update({ line, isQueued, offered }: LineDemand): void {
    line.offeredMax = isQueued ? offered.length : Infinity
    this.#options.waiting.update(line)
  }

  #demandOf(line: TaskLine): LineDemand {
    const known = this.#demands.get(line)
    if (known !== undefined) return known
    const link = this.#linkTo(this.#options.homeOf(line.namespace))
    this.#lineCount += 1
    const demand = new LineDemand(this.#lineCount, line, link, this.#options.view)
    this.#demands.set(line, demand)
    link.demands.set(demand.id, demand)
    return demand
  }

  #linkTo(home: RaftGroupId): Link {
    const known = this.#links.get(home)
    if (known !== undefined) return known
    const { shard, term, clock, view, due, send, firstSequence, silences } = this.#options
    const silence = silences.get(home) ?? { sinceMs: Infinity }
    silences.set(home, silence)
    const link: Link = new CoordinatorLink({
      clock,
      uses: new ScopeUses(view, due),
      silence,
      send: (report) =>
        send(home, {
          ...report,
          sequence: firstSequence + report.sequence,
          shard,
          term,
          clockMs: due.machine.clockMs,
        }),
      onAnswer: (answer) => this.#takeAnswer(link, answer),
      wake: () => this.planReports(),
    })
    this.#links.set(home, link)
    return link
  }
}
