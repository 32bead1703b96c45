// Gets the permits that a shard's limited tasks need, and gives back those that it cannot spend.
//   LIMIT-4. A task in a limited scope starts only with a permit for exactly its scopes.
//   LIMIT-37. A permit of a single key does not expire while its task only waits for its turn on
//       a busy node. Asking again would make the node busier, and the turns still rarer. It
//       does expire once a more urgent task of that key has asked for a permit.
//
// A line of webhooks or messages always queues at the coordinator, and each permit makes one of its
// tasks ready again. A line for workers asks only once a worker wants one of its tasks, so tasks
// without a free worker take nothing from a limit. If the line is refused, it queues too, and then
// offers workers only as many tasks as it has permits.

import { assert } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { type Clock, type Timer, waitAtMost } from '#base/clock'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import { isWaiting, namespaceOf, type TaskRecord } from '#machine'
import type { TaskLine, WaitingTask, WaitingTasks } from '../lines/waiting-tasks.ts'
import { PermitRequestWindow } from './permit-request-window.ts'
import { CoordinatorLink } from './coordinator-link.ts'
import { LineDemand, type Permit } from './line-demand.ts'
import {
  classifyScope,
  concernsLine,
  findChangedScopes,
  hasOnlyKeyLimit,
  type LimitSummary,
  type LimitScope,
  type LimitView,
  type ScopeType,
} from '../limits/limit-view.ts'
import {
  type Blocker,
  type PermitAnswer,
  type PermitGrant,
  type PermitReport,
  permitLimits,
} from '../limits/permit-calls.ts'
import { ScopeUses } from './scope-uses.ts'
import { type WaitCount, WaitCounts } from './wait-counts.ts'

/** How often unspent permits are checked for their age. */
const expiryCheckMs = 25
/** A lease that is given back within this time gets its whole tokens back. */
const fullRefundMs = 250
/**
 * A shard stops renewing the permits of a priority that has started nothing for this long. Lower
 * values make a saturated node request the same permits again. Higher ones let a stuck shard keep a
 * customer's slot from other nodes.
 */
const permitRenewalIdleMsMax = 5_000

export interface PermitsOptions {
  readonly shard: RaftGroupId
  readonly term: number
  /** The reports are numbered from here. */
  readonly firstSequence: number
  readonly view: LimitView
  readonly clock: Clock
  readonly due: DueTasks
  readonly waiting: WaitingTasks
  readonly homeOf: (namespace: string) => RaftGroupId
  readonly send: (home: RaftGroupId, report: PermitReport) => Promise<PermitAnswer>
  /** Runs the leader scheduler soon. */
  readonly requestPass: () => void
}

/** Some tasks of one line that a limit holds back. */
export interface LimitWait extends Blocker {
  readonly type: ScopeType
  readonly line: TaskLine
  readonly count: number
}

type Link = CoordinatorLink<LineDemand>

/** An instance serves one leadership of the shard. */
export class Permits {
  readonly requestWindow: PermitRequestWindow = new PermitRequestWindow()
  readonly #options: PermitsOptions
  readonly #links = new Map<RaftGroupId, Link>()
  readonly #demands = new Map<TaskLine, LineDemand>()
  readonly #waits = new WaitCounts()
  readonly #unspent = new Set<Permit>()
  /** The unspent permits that have been given to a task, by its key. */
  readonly #byTask = new Map<string, Permit>()
  /** The permits whose leases are in the log entry in flight. */
  #planned: Permit[] = []
  /** The scopes in which a lease has begun or ended since the last reports. */
  readonly #leaseChanges = new Set<LimitScope>()
  /** When a permit was last spent, by priority. */
  readonly #spentAtMs: number[] = []
  #lineCount = 0
  #limits: LimitSummary | undefined
  #isReportPlanned = false
  #isStopped = false
  #expiry: Timer | undefined

  constructor(options: PermitsOptions) {
    this.#options = options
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
      for (const permit of demand.offered.splice(0)) this.#giveBack(permit)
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
    this.#assign(permit, key)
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

  /** Returns whether the task has a valid permit for these scopes (LIMIT-4). */
  has(key: string, scopes: readonly LimitScope[]): boolean {
    const permit = this.#byTask.get(key)
    if (permit === undefined || !this.#keep(permit, this.#options.clock.monotonicMs())) return false
    return scopes.length === permit.scopes.length && scopes.every((s, i) => s === permit.scopes[i])
  }

  /** Returns the line from which a task came with its permit, if it has one. */
  findLine(key: string): TaskLine | undefined {
    return this.#byTask.get(key)?.demand.line
  }

  /** Spends the task's permit, if it has one, on a lease in the entry that is being planned. */
  spend(key: string): void {
    const permit = this.#byTask.size === 0 ? undefined : this.#byTask.get(key)
    if (permit === undefined) return
    this.#drop(permit)
    this.#planned.push(permit)
    this.#spentAtMs[permit.demand.line.priority] = this.#options.clock.monotonicMs()
    permit.demand.link.uses.addPermits('planned', permit.scopes, 1)
  }

  /** Called when that entry is applied or has failed. Its leases now count by themselves. */
  settle(): void {
    for (const { demand, scopes } of this.#planned)
      demand.link.uses.addPermits('planned', scopes, -1)
    if (this.#planned.length > 0) this.#planned = []
    this.planReports()
  }

  /** Gives back the permit of a task that does not start after all. */
  release(key: string): void {
    const permit = this.#byTask.get(key)
    if (permit !== undefined) this.#giveBack(permit)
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
      refund(this.#linkTo(homeOf(namespaceOf(task.key))), [scope], 1 - earned)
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
    return { ...blocker, type, waitMs, line: demand.line, count: demand.queuedCount }
  }

  listWaits(queue?: string): WaitCount[] {
    return this.#waits.list(queue)
  }

  audit(isFull: boolean): void {
    const { size } = this.#unspent
    assert(this.#planned.length === 0, 'DISPATCH-2: a spent permit ends with its entry')
    assert(size === 0 || this.#expiry !== undefined, 'DISPATCH-3: unspent permits expire')
    let [unspentCount, demandCount] = [0, 0]
    for (const link of this.#links.values()) {
      unspentCount += link.unspentCount
      demandCount += link.demands.size
      const willReport = link.demands.size === 0 || link.isAwake || this.#isReportPlanned
      assert(willReport, 'DISPATCH-3: a shard with waiting lines keeps reporting')
      if (isFull) link.uses.audit([...this.#unspent].filter(({ demand }) => demand.link === link))
    }
    assert(unspentCount === size, 'DISPATCH-2: each unspent permit is reported')
    assert(demandCount === this.#demands.size, 'DISPATCH-3: each waiting line has a coordinator')
    if (!isFull) return
    const offered = [...this.#demands.values()].flatMap((demand) => demand.offered)
    assert(
      offered.length + this.#byTask.size === size,
      'DISPATCH-2: a task or a line has each permit',
    )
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

  /** Reports again whatever a change of the limits concerns. A new leader reports everything. */
  #followView(): void {
    const { view, due, homeOf } = this.#options
    const changed = this.#limits && findChangedScopes(this.#limits, view.summary)
    this.#limits = view.summary
    for (const permit of this.#unspent) permit.renewableUntilMs = 0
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

  #takeAnswer(link: Link, { grants, dismissed, blockers, urgentKeys = [] }: PermitAnswer): void {
    this.requestWindow.noteAnswer()
    for (const grant of grants) this.#takeGrant(link, grant)
    if (urgentKeys.length > 0) this.#stopRenewals(new Map(urgentKeys))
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
    const { clock } = this.#options
    const demand = link.demands.get(id)
    const neededCount = Math.min(count, demand?.count ?? 0)
    refund(link, scopes, count - neededCount)
    if (demand === undefined) return
    demand.noteGranted(count)
    const { offeredMs, validMs } = permitLimits
    // A permit waits longer if the nodes are slow, or if its lapse would dismiss many lines.
    const waitMs = offeredMs + 4 * link.roundTripMs + link.demands.size
    const nowMs = clock.monotonicMs()
    const isRenewable = demand.line.handler === undefined && hasOnlyKeyLimit(demand.line, scopes)
    const renewableUntilMs = isRenewable ? nowMs + permitLimits.renewableMs : 0
    for (let i = 0; i < neededCount; i += 1) {
      const untilMs = nowMs + Math.min(waitMs, validMs)
      const permit: Permit = { demand, scopes, untilMs, renewableUntilMs, key: undefined }
      const asking = demand.firstAsking
      this.#unspent.add(permit)
      link.unspentCount += 1
      link.uses.addPermits('unspent', scopes, 1)
      if (asking !== undefined) demand.stopAsking(asking)
      if (asking === undefined) demand.offered.push(permit)
      else this.#assign(permit, asking.key)
    }
    if (demand.line.handler === undefined) this.#releaseOffered(demand)
    else this.#update(demand)
  }

  /** Makes one webhook or message of the line ready for each of its permits. */
  #releaseOffered({ line, offered }: LineDemand): void {
    const { waiting, requestPass } = this.#options
    for (const permit of offered.splice(0, line.tasks.size)) {
      const key = waiting.releaseFirst(line)
      if (key === undefined) this.#giveBack(permit)
      else this.#assign(permit, key)
    }
    requestPass()
  }

  /** Returns whether the permit is valid, after renewing it if that is needed (LIMIT-37). */
  #keep(permit: Permit, nowMs: number): boolean {
    const { key, demand, untilMs, renewableUntilMs } = permit
    if (nowMs < untilMs) return true
    if (key === undefined || nowMs >= renewableUntilMs) return false
    // If such tasks have stopped starting here, another node or priority may need the permit.
    const spentAtMs = this.#spentAtMs[demand.line.priority] ?? -Infinity
    if (nowMs - spentAtMs > permitRenewalIdleMsMax) return false
    const { due } = this.#options
    const task = due.lanes.waitListOf(key) === undefined ? due.machine.readTask(key) : undefined
    if (task === undefined || !isWaiting(task) || task.nextAttemptAtMs > due.machine.clockMs)
      return false
    permit.untilMs = Math.min(demand.link.confirmedMs + permitLimits.validMs, renewableUntilMs)
    return nowMs < permit.untilMs
  }

  /** Lets the permits expire whose keys are wanted at a higher priority. */
  #stopRenewals(priorities: ReadonlyMap<LimitScope, number>): void {
    for (const permit of this.#unspent) {
      const { priority } = permit.demand.line
      if (permit.scopes.some((scope) => (priorities.get(scope) ?? 0) > priority))
        permit.renewableUntilMs = 0
    }
  }

  #planExpiry(): void {
    if (this.#unspent.size === 0) return
    const { clock } = this.#options
    this.#expiry ??= clock.after(expiryCheckMs, () => {
      const nowMs = clock.monotonicMs()
      this.#expiry = undefined
      for (const permit of this.#unspent) {
        if (this.#keep(permit, nowMs)) continue
        const { demand, key } = permit
        if (key === undefined) {
          if (demand.line.handler !== undefined) demand.link.unclaimed.add(demand.target)
          this.#leaveQueue(demand)
          continue
        }
        this.#giveBack(permit)
        this.#returnToLine(key, demand.line)
      }
      this.#planExpiry()
    })
  }

  /**
   * Takes a task whose permit has expired out of the ready lanes. If it stayed, tasks with new
   * permits would queue behind it on a busy node, and theirs would expire too.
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

  /** Queues a refused line. A limit that is not its key's would refuse its whole set too. */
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
    for (const permit of offered.splice(0)) this.#giveBack(permit)
    if (line.handler === undefined) return this.#options.waiting.update(line)
    demand.isQueued = false
    this.#update(demand)
  }

  #update({ line, isQueued, offered }: LineDemand): void {
    line.offeredMax = isQueued ? offered.length : Infinity
    this.#options.waiting.update(line)
  }

  #assign(permit: Permit, key: string): void {
    this.release(key)
    permit.key = key
    permit.untilMs = this.#options.clock.monotonicMs() + permitLimits.validMs
    this.#byTask.set(key, permit)
  }

  #giveBack(permit: Permit): void {
    this.#drop(permit)
    refund(permit.demand.link, permit.scopes, 1)
    this.planReports()
  }

  #drop(permit: Permit): void {
    if (!this.#unspent.delete(permit)) return
    permit.demand.link.unspentCount -= 1
    permit.demand.link.uses.addPermits('unspent', permit.scopes, -1)
    if (permit.key !== undefined) this.#byTask.delete(permit.key)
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
    const { shard, term, clock, view, due, send, firstSequence } = this.#options
    const link: Link = new CoordinatorLink({
      clock,
      uses: new ScopeUses(view, due),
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

function refund({ refunds }: Link, scopes: readonly LimitScope[], count: number): void {
  if (count > 0) for (const scope of scopes) refunds.set(scope, (refunds.get(scope) ?? 0) + count)
}
