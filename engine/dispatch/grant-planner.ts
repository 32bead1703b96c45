// Plans the leases of a leader's ready tasks in each pass of leader-scheduler.ts. The tasks that
// may start (ready-sorter.ts) are granted to this node's executor or handed to a node that steals
// work, once they have their permits. `asOfMs` is the time that a majority of clocks has reached,
// and `startedMs` is the monotonic time at which the pass began.
//   LEADER-2. An executor sees a task only after its grant is committed and applied here.

import { assert } from '#base/assert'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { isTooLateToStart, namespaceOf, type TaskRecord } from '#machine'
import { InheritedBacklog } from './inherited-backlog.ts'
import { LaneFiller } from './lane-filler.ts'
import { isMostlyBlocked, ReadySorter } from './ready-sorter.ts'
import type { LeadingShard } from './slots/lane-turns.ts'
import type { DispatchOptions } from './dispatch-options.ts'
import { takeTasksBehindRefused } from './admissions/tasks-behind-refused.ts'
import { HandshakeWaits } from './admissions/handshake-waits.ts'
import type { BreakerQueues } from './admissions/breaker-queues.ts'
import { isAwaited } from './pass/awaited-tasks.ts'
import type { TimeSlice } from './pass/time-slice.ts'
import { SlotLanes } from './slots/slot-lanes.ts'
import { AskingTasks } from './limits/asking-tasks.ts'
import { nameWaitList } from './limits/shard-limits.ts'
import { mergePlans, createPlan, type WorkPlan } from './pass/work-plan.ts'

/** The maximum number of leases that one log entry grants. */
const grantsPerEntryMax = 256
/** The approximate size of one grant in an entry. */
const grantBytes = 48

/** What the planner needs from the scheduling loop. */
interface Leader {
  readonly advancer: { readonly earliestMs: number; noteParked(task: TaskRecord): void }
  readonly isActive: () => boolean
  readonly canGrant: () => boolean
  /** Called when a pass takes slots of this node's executor. */
  readonly onGrant: (startedMs: number) => void
}

export class GrantPlanner {
  /**
   * True if this pass found ready tasks, but other shards had taken all executor slots. The shard
   * then keeps its turn at those, or it would lose it in each pass in which it starts schedules.
   */
  isWaitingItsTurn = false
  /** True if the last pass reported an awaited result, which may have made another task due. */
  #followsAwaitedResult = false
  /** True if an earlier pass has taken tasks for the calls of other nodes that are waiting now. */
  #hasTakenForCalls = false
  /** The executor's slots that this shard holds for its next entry, and for `#asking`. */
  #slotCount = 0
  readonly #options: DispatchOptions
  readonly #leader: Leader
  readonly #shard: LeadingShard
  /** The ready tasks line up for this node's slots, and for those of nodes that steal work. */
  readonly #localLanes: SlotLanes
  readonly #remoteLanes: SlotLanes
  readonly #backlog: InheritedBacklog
  readonly #lanes: LaneFiller
  readonly #handshakes: HandshakeWaits | undefined
  readonly #sorter: ReadySorter
  /** These tasks wait for their permits, each with a slot of this node. */
  readonly #asking: AskingTasks
  /** These were taken for other nodes, whose calls wait until all of them have an answer. */
  readonly #stolen: AskingTasks
  /** The tasks that wait for the circuit breakers of hosts, and for those of concurrency keys. */
  readonly #breakerQueues: readonly BreakerQueues[]

  constructor(options: DispatchOptions, leader: Leader) {
    this.#options = options
    this.#leader = leader
    const { clock, wakeAt, hosts, keys } = options
    const { isActive, canGrant } = leader
    const due = (): DueTasks => options.replica.due
    this.#shard = { due, agingMsOf: this.#agingMsOf, canGrant }
    this.#localLanes = new SlotLanes(this.#shard, options.slotTurns)
    this.#remoteLanes = new SlotLanes(this.#shard)
    this.#remoteLanes.join()
    this.#backlog = new InheritedBacklog(due, this.#localLanes)
    const { background } = options.replica
    this.#lanes = new LaneFiller({ background, due, clock, wakeAt, isActive })
    this.#breakerQueues = [hosts, keys]
    const wakeIn = (ms: number): void => wakeAt(clock.wallMs() + ms)
    this.#handshakes =
      options.handshakes && new HandshakeWaits(options.handshakes, this.#shard, wakeIn)
    this.#sorter = new ReadySorter(options, {
      advancer: leader.advancer,
      backlog: this.#backlog,
      handshakes: this.#handshakes,
      localLanes: this.#localLanes,
    })
    this.#asking = this.#createAskingTasks(this.#localLanes)
    this.#stolen = this.#createAskingTasks(this.#remoteLanes)
  }

  #createAskingTasks(laneSet: SlotLanes): AskingTasks {
    const { hosts, limits, requestPass } = this.#options
    return new AskingTasks({
      due: this.#shard.due,
      limits,
      isPaused: (task) => this.#sorter.findPause(task) !== undefined,
      onLeave: (key) => {
        if (laneSet === this.#localLanes) this.#releaseSlots(1)
        this.#handshakes?.cancelGrant(key)
        for (const queues of this.#breakerQueues) queues.admissions.cancelGrant(key)
      },
      onAnswer: (answered) => {
        const { refused, permitted, asOfMs } = answered
        const shard = { due: this.#shard.due(), hosts, limits }
        for (const task of refused) this.#sorter.park(task, nameWaitList(task), asOfMs)
        const slice = this.#sorter.beginSlice()
        for (const task of takeTasksBehindRefused(shard, answered, grantsPerEntryMax)) {
          this.#sorter.park(task, nameWaitList(task), asOfMs)
          slice.noteMoved()
          if (slice.isOver) break
        }
        if (isMostlyBlocked(refused.length, permitted.length)) laneSet.noteRefused(refused)
        requestPass()
      },
    })
  }

  lead(): void {
    this.#localLanes.join()
    this.#backlog.lead()
    for (const queues of this.#breakerQueues) queues.lead(this.#shard)
    const { limits, replica, session, hosts } = this.#options
    session.onSuccess = (key, token) => hosts.admissions.noteSuccess(key, token)
    replica.due.lanes.storage.weightOf = (queue, key) => limits.view.weightOf(queue, key)
  }

  follow(): void {
    this.#localLanes.leave()
    this.#backlog.end()
    const { limits, session } = this.#options
    this.#asking.clear()
    this.#stolen.clear()
    this.#hasTakenForCalls = false
    limits.follow()
    this.#handshakes?.follow()
    for (const queues of this.#breakerQueues) queues.follow(session)
  }

  /** True if tasks wait for a host or a concurrency key that may have room now. */
  get waitsForBreakers(): boolean {
    return this.#leader.isActive() && this.#breakerQueues.some((queues) => queues.mayRelease)
  }

  /**
   * True if the next pass must not wait for a batch (PEAK-9), because tasks are ready, or others
   * wait for what it would start or record. On a busy node that wait is up to 250 ms,
   * which tasks that run one at a time would each pay: those behind a limit, an ordering key, a
   * single connection or a sibling in their group.
   */
  get hasBacklog(): boolean {
    const { replica, session, stealing } = this.#options
    return (
      replica.due.readyCount + stealing.wantedCount > 0 ||
      this.#lanes.isFilling ||
      this.#backlog.readsMax !== undefined ||
      this.waitsForBreakers ||
      this.#asking.hasUrgentPermit ||
      session.hasAwaitedResult ||
      this.#followsAwaitedResult
    )
  }

  /** Must be called at the start of each pass. */
  begin(term: number): void {
    const { due } = this.#options.replica
    for (const queues of this.#breakerQueues) queues.begin(due, this.#backlog.readsMax)
    this.#options.limits.begin(term)
    this.#pruneAsking()
    this.#handshakes?.begin(this.#options.clock.monotonicMs())
    this.isWaitingItsTurn = false
    this.#followsAwaitedResult = this.#options.session.hasAwaitedResult
  }

  /** Must be called once the plan of a proposed entry has been settled. */
  settle(): void {
    const isAsking = (key: string): boolean => this.#asking.has(key) || this.#stolen.has(key)
    this.#pruneAsking()
    this.#options.limits.permits?.held.settle()
    this.#handshakes?.settleGrants(isAsking)
    for (const queues of this.#breakerQueues)
      queues.admissions.settleGrants(this.#options.replica.due, isAsking)
  }

  #pruneAsking(): void {
    this.#asking.prune()
    this.#stolen.prune()
  }

  /**
   * Moves the workers' due tasks to their lines. An inherited backlog is sorted only in passes, or
   * each call of a worker would add to the work that a new leader keeps short on purpose.
   */
  offerToWorkers(asOfMs: number): void {
    if (this.#backlog.readsMax !== undefined) return
    this.#lanes.fill(asOfMs)
    this.#sorter.routeWorkerTasks(asOfMs, this.#sorter.beginSlice())
  }

  /** Plans the grants for this node's executor, and expires tasks that are too late to start. */
  planLocal(asOfMs: number, startedMs: number): WorkPlan | undefined {
    this.#backlog.beginPass(asOfMs)
    const { due } = this.#options.replica
    if (asOfMs > due.machine.clockMs && startedMs < this.#leader.advancer.earliestMs) {
      // So soon after the last advance, an entry is worthwhile only if tasks are ready already.
      // Otherwise, passes that workers bring about would write an entry for each due webhook.
      this.#lanes.fill(due.machine.clockMs)
      if (due.readyCount + this.#asking.size === 0 && !this.#sorter.mayRelease) return undefined
    }
    this.#sorter.releaseParked(asOfMs)
    this.#lanes.fill(asOfMs)
    const room = grantsPerEntryMax - this.#asking.size
    const permitted = this.#asking.takePermitted(asOfMs)
    const tasks =
      due.readyCount > 0 ? permitted.concat(this.#takeForSlots(room, asOfMs, startedMs)) : permitted
    const granted: TaskRecord[] = []
    const expired: string[] = []
    tasks.forEach((task) => {
      this.#options.limits.spendPermit(task, asOfMs)
      // This check must match the machine's. A task that the machine refuses
      // to expire would come back here for ever.
      if (isTooLateToStart(task, asOfMs, due.machine.level)) expired.push(task.key)
      else granted.push(task)
    })
    this.#releaseSlots(expired.length)
    return mergePlans([this.#planExpiry(expired), this.#planLeases(granted, startedMs)])
  }

  /**
   * Reserves a slot for each of up to `limit` ready tasks. Returns those that need nothing else,
   * and lets the others ask for their permits.
   */
  #takeForSlots(limit: number, asOfMs: number, startedMs: number): TaskRecord[] {
    const { replica } = this.#options
    const jobSlice = this.#sorter.beginSlice()
    this.#sorter.routeWorkerTasks(asOfMs, jobSlice)
    // If priorities compete, the first slots may belong to other shards, so look at all of them. A
    // shard with one ordinary task would otherwise see only a slot that is kept for an urgent one.
    const isContested = replica.due.readyCount > 0 && this.#localLanes.begin(startedMs)
    const wanted = isContested ? Infinity : replica.due.readyCount
    const slots = this.#options.slots.reserve(Math.min(limit, wanted))
    this.#slotCount += slots
    this.isWaitingItsTurn = slots === 0
    if (slots === 0) return []
    const taken = this.#sorter.takeStartable(this.#localLanes, slots, asOfMs)
    // A stored timer may not say that its task is a job. Such a job was only recognised above.
    this.#sorter.routeWorkerTasks(asOfMs, jobSlice)
    this.#releaseSlots(slots - taken.length)
    // Leasing tasks that have asked in place is no further turn. If it were, the shards that got
    // slots in one run would not go behind those that got none.
    if (taken.length > 0) this.#leader.onGrant(startedMs)
    return this.#asking.add(taken, asOfMs)
  }

  /** Plans the grants for the nodes that have asked to steal work. */
  planRemote(asOfMs: number, startedMs: number): WorkPlan | undefined {
    const { stealing } = this.#options
    const reports = stealing.reports.plan()
    if (stealing.hasCalls || this.#stolen.size > 0)
      return mergePlans([reports, this.#planSteals(asOfMs, startedMs)])
    this.#hasTakenForCalls = false
    return reports
  }

  #planSteals(asOfMs: number, startedMs: number): WorkPlan | undefined {
    const { hosts, limits, stealing } = this.#options
    const take = (count: number): TaskRecord[] => {
      this.#handshakes?.beginRemote(count)
      this.#remoteLanes.begin(startedMs)
      const taken = this.#sorter.takeStartable(this.#remoteLanes, count, asOfMs)
      this.#handshakes?.endRemote()
      hosts.admissions.markRemote(taken)
      return taken
    }
    // The calls are answered even if all their tasks were refused. Trying further ones could take
    // seconds in a blocked backlog, while the callers' slots stay reserved and offered leases wait.
    if (!this.#hasTakenForCalls) this.#stolen.add(stealing.takeWanted(take), asOfMs, true)
    this.#hasTakenForCalls = this.#stolen.isAwaitingAnswer
    if (this.#hasTakenForCalls) return undefined
    const tasks = this.#stolen.takePermitted(asOfMs, stealing.wantedCount)
    for (const task of tasks) limits.spendPermit(task, asOfMs)
    return stealing.plan(asOfMs, tasks, (task) => {
      for (const queues of this.#breakerQueues) queues.admissions.carryOver(task)
      hosts.admissions.markRemote([task])
      return this.#sorter.findPause(task) === undefined
    })
  }

  beginSlice(): TimeSlice {
    return this.#sorter.beginSlice()
  }

  planWaitTimeouts(asOfMs: number): WorkPlan | undefined {
    return this.#sorter.planWaitTimeouts(asOfMs)
  }

  audit(isFull: boolean): void {
    const { limits, replica } = this.#options
    assert(this.#slotCount === this.#asking.size, 'DISPATCH-2: a reserved slot is used or returned')
    replica.due.audit(isFull, this.#asking.size + this.#stolen.size)
    limits.audit(isFull)
    this.#handshakes?.audit()
    for (const queues of this.#breakerQueues) queues.audit(replica.due, isFull)
  }

  /** Makes all due tasks ready again, and counts anew, as the leader of a new term would. */
  rebuild(): void {
    const { limits, replica, clock, wakeAt } = this.#options
    this.follow()
    this.#releaseSlots(this.#slotCount)
    limits.reset()
    for (const queues of this.#breakerQueues) queues.admissions.returnLostAdmissions()
    replica.due.rebuild()
    this.lead()
    wakeAt(clock.wallMs() + 1)
  }

  #releaseSlots(count: number): void {
    this.#slotCount -= count
    this.#options.slots.release(count)
  }

  #planExpiry(keys: readonly string[]): WorkPlan | undefined {
    if (keys.length === 0) return undefined
    return createPlan([{ type: 'ExpireTasks', keys }], (error) => {
      if (error === undefined) return
      for (const key of keys) this.#options.replica.due.putBackReady(key)
    })
  }

  #planLeases(tasks: readonly TaskRecord[], startedMs: number): WorkPlan | undefined {
    if (tasks.length === 0) return undefined
    const { session, replica } = this.#options
    const { sessionId } = session
    const keys = tasks.map((task) => task.key)
    const areAwaited = tasks.map((task) => isAwaited(task, replica.due.lanes))
    const grant = commandToFields({ type: 'GrantLeases', sessionId, start: true, keys })
    const settle: WorkPlan['settle'] = (error, [, outcome]) => {
      const { due } = replica
      this.#releaseSlots(keys.length)
      if (error !== undefined || outcome?.ok !== true) {
        for (const key of keys) due.putBackReady(key)
        return
      }
      // Record the renewal only after the check above: a refused grant means that the session has
      // expired.
      session.recordRenewal(startedMs)
      outcome.granted?.forEach((position) => {
        const task = due.machine.readTask(keys[position] ?? '')
        if (task === undefined) return
        session.start(task, due.machine)
        if (areAwaited[position] === true) session.markAwaited(task.number)
      })
    }
    return { commands: [session.open(), grant], bytes: keys.length * grantBytes, settle }
  }

  readonly #agingMsOf = ({ key, definition }: TaskRecord): number =>
    this.#options.agingMsOf(namespaceOf(key), definition.queue)
}
