// Gets the permits that a shard's limited tasks need, and gives back those that it cannot spend.
// A task comes to its permit by one of three protocols, each of which can be read by itself:
//
//   webhook-lines.ts      A line of webhooks or messages queues at the coordinator.
//   job-lines.ts          A line of jobs asks when a worker wants one, and queues if it is refused.
//   in-place-requests.ts  A webhook or message that only its key limits asks without a line.
//
// This file has what they share. It decides when the links to the coordinators send their reports
// (coordinator-link.ts), and passes each answer and each expired permit to its protocol.
// permit.ts lists the states of a permit.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import type { Clock, Timer } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { namespaceOf, type TaskRecord } from '#machine'
import type { TaskLine, WaitingTask, WaitingTasks } from '../lines/waiting-tasks.ts'
import { CoordinatorLink, type Silence } from './coordinator-link.ts'
import { HeldPermits } from './held-permits.ts'
import { InPlaceRequests, type PermitRequest } from './in-place-requests.ts'
import { JobLines } from './job-lines.ts'
import { isForWorkers, LineDemand, type LineProtocol, type Link } from './line-demand.ts'
import type { UnspentPermit } from './permit.ts'
import {
  classifyScope,
  concernsLine,
  findChangedScopes,
  type LimitSummary,
  type LimitScope,
  type LimitView,
  type ScopeType,
} from '../scopes/limit-view.ts'
import {
  type Blocker,
  type PermitAnswer,
  type PermitGrant,
  type PermitReport,
} from '../coordinator/permit-calls.ts'
import { ScopeUses } from './scope-uses.ts'
import { type WaitCount, WaitCounts } from './wait-counts.ts'
import { WebhookLines } from './webhook-lines.ts'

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

/** An instance serves one leadership of the shard. */
export class Permits {
  readonly held: HeldPermits
  readonly #options: PermitsOptions
  readonly #webhookLines: WebhookLines
  readonly #jobLines: JobLines
  readonly #inPlace: InPlaceRequests
  readonly #links = new Map<RaftGroupId, Link>()
  readonly #demands = new Map<TaskLine, LineDemand>()
  readonly #waits = new WaitCounts()
  /** The scopes in which a lease has begun or ended since the last reports. */
  readonly #leaseChanges = new Set<LimitScope>()
  #lastId = 0
  #limits: LimitSummary | undefined
  #isReportPlanned = false
  #isStopped = false
  #expiry: Timer | undefined

  constructor(options: PermitsOptions) {
    const { clock, view, due, waiting, agingMsOf, homeOf, requestPass } = options
    const planReports = (): void => this.planReports()
    const held = new HeldPermits(clock, planReports)
    this.#options = options
    this.held = held
    this.#webhookLines = new WebhookLines({ held, due, waiting, requestPass })
    this.#jobLines = new JobLines({
      held,
      clock,
      waiting,
      planReports,
      demands: this.#demands,
      findOrCreateDemand: (line) => this.#findOrCreateDemand(line),
      isStopped: () => this.#isStopped,
    })
    this.#inPlace = new InPlaceRequests({
      held,
      clock,
      view,
      waiting,
      agingMsOf,
      homeOf,
      planReports,
      linkTo: (home) => this.#linkTo(home),
      takeId: () => this.#takeId(),
      giveToLine: (link, line, grant) => this.#giveToLine(link, this.#demands.get(line), grant),
    })
    for (const line of waiting.listLines()) this.noteChange(line)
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
    const demand = isForWorkers(line) ? this.#demands.get(line) : this.#findOrCreateDemand(line)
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

  /** Gives a job that is being reserved for a worker one of its line's permits, if there is one. */
  claim(job: WaitingTask): void {
    this.#jobLines.claim(job)
  }

  /** Asks for the permits that these reserved jobs lack, and resolves once they have an answer. */
  ask(jobs: readonly WaitingTask[]): Promise<void> {
    return this.#jobLines.ask(jobs)
  }

  /** Returns whether the coordinator of the task's limits has been answering. */
  canAsk({ key }: TaskRecord): boolean {
    return !this.#linkTo(this.#options.homeOf(namespaceOf(key))).isAway
  }

  /** Asks for the permits of tasks that are in no line. */
  askInPlace<T extends PermitRequest>(
    asking: readonly T[],
    onAnswer: (answered: readonly T[]) => void,
  ): void {
    this.#inPlace.ask(asking, onAnswer)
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
    if (isForWorkers(line) && line.offeredMax === Infinity) return
    const demand = this.#demands.get(line)
    const isReported =
      demand?.isQueueing === true && (!demand.hasChanged || demand.link.changed.has(demand))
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
      if (view.scopesOfLine(demand.line).length === 0) this.#protocolOf(demand).dismiss(demand)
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
      this.#protocolOf(demand).dismiss(demand)
    }
    this.#planExpiry()
  }

  #takeGrant(link: Link, grant: PermitGrant): void {
    if (this.#inPlace.takeGrant(link, grant)) return
    const demand = link.demands.get(grant.id)
    demand?.noteGranted(grant.count)
    this.#giveToLine(link, demand, grant)
  }

  /** The line may have shrunk or ended since its report, so the rest of the grant is refunded. */
  #giveToLine(link: Link, demand: LineDemand | undefined, { scopes, count }: PermitGrant): void {
    const neededCount = Math.min(count, demand?.count ?? 0)
    link.refund(scopes, count - neededCount)
    if (demand !== undefined) this.#protocolOf(demand).takePermits(demand, scopes, neededCount)
  }

  #planExpiry(): void {
    if (this.held.unspent.size === 0) return
    const { clock } = this.#options
    this.#expiry ??= clock.after(expiryCheckMs, () => {
      const nowMs = clock.monotonicMs()
      this.#expiry = undefined
      for (const permit of this.held.unspent) if (nowMs >= permit.untilMs) this.#expire(permit)
      this.#planExpiry()
    })
  }

  #expire(permit: UnspentPermit): void {
    switch (permit.type) {
      case 'offered':
        return this.#jobLines.expire(permit)
      case 'released':
        return this.#webhookLines.expire(permit)
      // Whoever holds such a task finds that it lacks its permit, and puts it back.
      case 'reserved':
      case 'inPlace':
        return this.held.giveBack(permit)
    }
  }

  #protocolOf({ state }: LineDemand): LineProtocol {
    return state === 'webhooks' ? this.#webhookLines : this.#jobLines
  }

  #takeId(): number {
    this.#lastId += 1
    return this.#lastId
  }

  #findOrCreateDemand(line: TaskLine): LineDemand {
    const known = this.#demands.get(line)
    if (known !== undefined) return known
    const link = this.#linkTo(this.#options.homeOf(line.namespace))
    const demand = new LineDemand(this.#takeId(), line, link, this.#options.view)
    this.#demands.set(line, demand)
    link.demands.set(demand.id, demand)
    return demand
  }

  #linkTo(home: RaftGroupId): Link {
    return this.#links.get(home) ?? this.#addLink(home)
  }

  #addLink(home: RaftGroupId): Link {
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
