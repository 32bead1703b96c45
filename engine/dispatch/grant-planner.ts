// Sorts a leader's ready tasks in each pass of leader-scheduler.ts. Those that may start are
// granted to this node's executor or handed to a node that steals work. The others are parked on
// wait lists until there is room for them. `asOfMs` is the time that a majority of clocks has
// reached, and `startedMs` is the monotonic time at which the pass began.
//   LEADER-2. An executor sees a task only after its grant is committed and applied here.

import { assert } from '#base/assert'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { isWaitList } from '#engine/dispatch/lanes/wait-list'
import { contentBytes, isTooLateToStart, namespaceOf, type TaskRecord } from '#machine'
import { InheritedBacklog } from './inherited-backlog.ts'
import { LaneFiller } from './lane-filler.ts'
import type { Contender } from './slots/lane-turns.ts'
import type { DispatchOptions } from './dispatch-options.ts'
import { ArchiveWait } from './wait-lists/archive-wait.ts'
import { takeBlockedFollowers } from './hosts/blocked-followers.ts'
import { HandshakeWaits } from './hosts/handshake-waits.ts'
import type { ResourceQueues } from './hosts/resource-queues.ts'
import { isAwaited } from './pass/awaited-tasks.ts'
import { pauseCondition, StartConditions } from './pass/start-conditions.ts'
import { SlotLanes } from './slots/slot-lanes.ts'
import { WaitTimeouts } from './wait-lists/wait-timeouts.ts'
import { AskingTasks } from './permits/asking-tasks.ts'
import { nameWaitList } from './permits/shard-limits.ts'
import type { Overflow } from './memory/overflow.ts'
import { mergePlans, createPlan, type WorkPlan } from './pass/work-plan.ts'

/** The maximum number of leases that one log entry grants. */
const grantsPerEntryMax = 256
/**
 * The maximum number of tasks that one pass moves into or out of a wait list. It limits how long
 * the pass blocks the event loop.
 */
const parkedPerPassMax = 5_000
/**
 * Once `largeBacklogFrom` tasks are ready on a node, its leaders together move only this many in a
 * pass. A task of another queue needs several passes to start, so they must be short. Jobs are
 * moved up to three times in a pass.
 */
const parkedInBacklogMax = { jobs: 256, others: 4_096 } as const
const largeBacklogFrom = 16_384
/** A pass also stops taking ready tasks once their payloads add up to this. */
const bytesPerPassMax = 16 << 20
/**
 * The size of a pass's first batch of ready tasks. It is small because each task costs a read,
 * which is wasted if no task may start.
 */
const firstBatchSize = 16
/** The approximate size of one grant in an entry. */
const grantBytes = 48

/** What the planner needs from the scheduling loop. */
interface Leader {
  readonly advancer: { readonly earliestMs: number; noteParked(task: TaskRecord): void }
  readonly isActive: () => boolean
  readonly canGrant: () => boolean
  /** Called when a pass plans grants for this node's executor. */
  readonly onGrant: (startedMs: number) => void
}

export class GrantPlanner {
  /** True if this pass found ready tasks, but other shards had taken all executor slots. */
  isWaitingItsTurn = false
  #hasLargeBacklog = false
  /** True if the last pass reported an awaited result, which may have made another task due. */
  #followsAwaitedResult = false
  /** True if an earlier pass has taken tasks for the calls of other nodes that are waiting now. */
  #hasTakenForCalls = false
  /** The executor's slots that this shard holds for its next entry, and for `#asking`. */
  #slotCount = 0
  readonly #options: DispatchOptions
  readonly #leader: Leader
  readonly #contender: Contender
  /** The ready tasks line up for this node's slots, and for those of nodes that steal work. */
  readonly #localLanes: SlotLanes
  readonly #remoteLanes: SlotLanes
  readonly #backlog: InheritedBacklog
  readonly #lanes: LaneFiller
  readonly #conditions: StartConditions
  readonly #archiveWait: ArchiveWait
  readonly #overflow: Overflow
  readonly #handshakes: HandshakeWaits | undefined
  readonly #waitTimeouts: WaitTimeouts
  /** These tasks wait for their permits, each with a slot of this node. */
  readonly #asking: AskingTasks
  /** These were taken for other nodes, whose calls wait until all of them have an answer. */
  readonly #stolen: AskingTasks
  /** The resources that attempts occupy: hosts and concurrency keys. */
  readonly #resources: readonly ResourceQueues[]

  constructor(options: DispatchOptions, leader: Leader) {
    this.#options = options
    this.#leader = leader
    const { clock, wakeAt, pauses, limits, hosts, keys, archive } = options
    const { isActive, canGrant } = leader
    const due = (): DueTasks => options.replica.due
    this.#contender = { due, agingMsOf: this.#agingMsOf, canGrant }
    this.#localLanes = new SlotLanes(this.#contender, options.slotTurns)
    this.#remoteLanes = new SlotLanes(this.#contender)
    this.#remoteLanes.join()
    this.#backlog = new InheritedBacklog(due, this.#localLanes)
    const { background } = options.replica
    this.#lanes = new LaneFiller({ background, due, clock, wakeAt, isActive })
    this.#resources = [hosts, keys]
    this.#waitTimeouts = new WaitTimeouts({ due, clock, wakeAt }, hosts)
    const appliedIndex = (): number => due().machine.appliedIndex
    const wakeIn = (ms: number): void => wakeAt(clock.wallMs() + ms)
    this.#archiveWait = new ArchiveWait({ archive, appliedIndex, wakeIn })
    this.#overflow = limits.overflow
    this.#handshakes =
      options.handshakes && new HandshakeWaits(options.handshakes, this.#contender, wakeIn)
    this.#conditions = new StartConditions([
      pauseCondition(pauses),
      this.#archiveWait,
      this.#overflow,
      ...this.#resources.map((queues) => queues.condition(due)),
      ...(this.#handshakes ? [this.#handshakes] : []),
      limits.inPlaceCondition,
    ])
    this.#asking = this.#createAskingTasks(this.#localLanes)
    this.#stolen = this.#createAskingTasks(this.#remoteLanes)
  }

  #createAskingTasks(laneSet: SlotLanes): AskingTasks {
    const { hosts, limits, requestPass } = this.#options
    return new AskingTasks({
      due: this.#contender.due,
      limits,
      isPaused: (task) => this.#findPause(task) !== undefined,
      onLeave: (key) => {
        if (laneSet === this.#localLanes) this.#releaseSlots(1)
        this.#handshakes?.cancelGrant(key)
        for (const queues of this.#resources) queues.cancelGrant(key)
      },
      onAnswer: (answered) => {
        const { refused, permitted, asOfMs } = answered
        const shard = { due: this.#contender.due(), hosts, limits }
        const followers = takeBlockedFollowers(shard, answered, grantsPerEntryMax)
        for (const task of [...refused, ...followers]) this.#park(task, nameWaitList(task), asOfMs)
        if (isMostlyBlocked(refused.length, permitted.length)) laneSet.noteRefused(refused)
        requestPass()
      },
    })
  }

  lead(): void {
    this.#localLanes.join()
    this.#backlog.lead()
    for (const queues of this.#resources) queues.lead(this.#contender)
    const { limits, replica, session, hosts } = this.#options
    session.onSuccess = (key, token) => hosts.noteSuccess(key, token)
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
    for (const queues of this.#resources) queues.follow(session)
  }

  /** True if tasks wait for a host or a concurrency key that may have room now. */
  get waitsForResources(): boolean {
    return this.#leader.isActive() && this.#resources.some((queues) => queues.mayRelease)
  }

  /** True if tasks are ready, or others wait for what the next pass would start or record. */
  get hasBacklog(): boolean {
    const { replica, session, stealing } = this.#options
    return (
      replica.due.readyCount + stealing.wantedCount > 0 ||
      this.#lanes.isFilling ||
      this.#backlog.readsMax !== undefined ||
      this.waitsForResources ||
      this.#asking.hasUrgentPermit ||
      session.hasAwaitedResult ||
      this.#followsAwaitedResult
    )
  }

  /** Must be called at the start of each pass. */
  begin(term: number): void {
    const { due } = this.#options.replica
    for (const queues of this.#resources) queues.begin(due, this.#backlog.readsMax)
    this.#options.limits.begin(term)
    this.#sweepAsking()
    this.#handshakes?.begin(this.#options.clock.monotonicMs())
    this.isWaitingItsTurn = false
    this.#followsAwaitedResult = this.#options.session.hasAwaitedResult
  }

  /** Must be called once the plan of a proposed entry has been settled. */
  settle(): void {
    const isAsking = (key: string): boolean => this.#asking.has(key) || this.#stolen.has(key)
    this.#sweepAsking()
    this.#options.limits.permits?.held.settle()
    this.#handshakes?.settleGrants(isAsking)
    for (const queues of this.#resources) queues.settleGrants(this.#options.replica.due, isAsking)
  }

  #sweepAsking(): void {
    this.#asking.sweep()
    this.#stolen.sweep()
  }

  /** Moves the workers' due tasks to their lines. An inherited backlog is sorted only in passes. */
  offerToWorkers(asOfMs: number): void {
    if (this.#backlog.readsMax !== undefined) return
    this.#lanes.fill(asOfMs)
    this.#routeWorkerTasks(asOfMs)
  }

  /** Plans the grants for this node's executor, and expires tasks that are too late to start. */
  planLocal(asOfMs: number, startedMs: number): WorkPlan | undefined {
    this.#backlog.beginPass(asOfMs)
    const { due } = this.#options.replica
    if (asOfMs > due.machine.clockMs && startedMs < this.#leader.advancer.earliestMs) {
      // So soon after the last advance, an entry is worthwhile only if tasks are ready already.
      this.#lanes.fill(due.machine.clockMs)
      const mayRelease =
        this.#resources.some((one) => one.hasWaitLists) ||
        this.#archiveWait.isInUse ||
        (this.#handshakes?.waitingCount ?? 0) > 0
      if (due.readyCount + this.#asking.size === 0 && !mayRelease) return undefined
    }
    this.#archiveWait.expire(asOfMs)
    this.#releaseParked()
    this.#lanes.fill(asOfMs)
    const room = grantsPerEntryMax - this.#asking.size
    const tasks = this.#asking.takePermitted(asOfMs)
    if (due.readyCount > 0) tasks.push(...this.#takeForSlots(room, asOfMs, startedMs))
    const granted: TaskRecord[] = []
    const expired: string[] = []
    for (const task of tasks) {
      this.#options.limits.spendPermit(task, asOfMs)
      // This check must match the machine's. A task that the machine refuses
      // to expire would come back here for ever.
      if (isTooLateToStart(task, asOfMs, due.machine.level)) expired.push(task.key)
      else granted.push(task)
    }
    this.#releaseSlots(expired.length)
    return mergePlans([this.#planExpiry(expired), this.#planLeases(granted, startedMs)])
  }

  /**
   * Reserves a slot for each of up to `limit` ready tasks. Returns those that need nothing else,
   * and lets the others ask for their permits.
   */
  #takeForSlots(limit: number, asOfMs: number, startedMs: number): TaskRecord[] {
    const { replica } = this.#options
    this.#routeWorkerTasks(asOfMs)
    // If priorities compete, the first slots may belong to other shards, so look at all of them.
    const isContested = replica.due.readyCount > 0 && this.#localLanes.begin(startedMs)
    const wanted = isContested ? Infinity : replica.due.readyCount
    const slots = this.#options.slots.reserve(Math.min(limit, wanted))
    this.#slotCount += slots
    this.isWaitingItsTurn = slots === 0
    if (slots === 0) return []
    const taken = this.#takeStartable(this.#localLanes, slots, asOfMs)
    // A stored timer may not say that its task is a job. Such a job was only recognised above.
    this.#routeWorkerTasks(asOfMs)
    this.#releaseSlots(slots - taken.length)
    const startable = this.#asking.add(taken, asOfMs)
    if (startable.length < taken.length) this.#leader.onGrant(startedMs)
    return startable
  }

  /** Plans the grants for the nodes that have asked to steal work. */
  planRemote(asOfMs: number, startedMs: number): WorkPlan | undefined {
    const { hosts, limits, stealing } = this.#options
    const reports = stealing.reports.plan()
    const take = (count: number): TaskRecord[] => {
      this.#handshakes?.beginRemote(count)
      this.#remoteLanes.begin(startedMs)
      const taken = this.#takeStartable(this.#remoteLanes, count, asOfMs)
      this.#handshakes?.endRemote()
      hosts.markRemote(taken)
      return taken
    }
    // The calls are answered even if all their tasks were refused. Trying further ones could take
    // seconds in a blocked backlog, while the callers' slots stay reserved and offered leases wait.
    if (!this.#hasTakenForCalls) this.#stolen.add(stealing.takeWanted(take), asOfMs, true)
    this.#hasTakenForCalls = this.#stolen.isAwaitingAnswer
    if (this.#hasTakenForCalls) return reports
    const tasks = this.#stolen.takePermitted(asOfMs, stealing.wantedCount)
    for (const task of tasks) limits.spendPermit(task, asOfMs)
    const grants = stealing.plan(asOfMs, tasks, (task) => {
      for (const queues of this.#resources) queues.carryOver(task)
      hosts.markRemote([task])
      return this.#findPause(task) === undefined
    })
    return mergePlans([reports, grants])
  }

  planWaitTimeouts(asOfMs: number): WorkPlan | undefined {
    return this.#waitTimeouts.plan(asOfMs)
  }

  audit(isFull: boolean): void {
    const { limits, replica } = this.#options
    assert(this.#slotCount === this.#asking.size, 'DISPATCH-2: a reserved slot is used or returned')
    replica.due.audit(isFull, this.#asking.size + this.#stolen.size)
    limits.audit(isFull)
    this.#handshakes?.audit()
    for (const queues of this.#resources) queues.audit(replica.due, isFull)
  }

  /** Makes all due tasks ready again, and counts anew, as the leader of a new term would. */
  rebuild(): void {
    const { limits, replica, clock, wakeAt } = this.#options
    this.follow()
    this.#releaseSlots(this.#slotCount)
    limits.reset()
    for (const queues of this.#resources) queues.returnLostAdmissions()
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
    this.#leader.onGrant(startedMs)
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
      for (const position of outcome.granted ?? []) {
        const task = due.machine.readTask(keys[position] ?? '')
        if (task === undefined) continue
        session.start(task, due.machine)
        if (areAwaited[position] === true) session.markAwaited(task.number)
      }
    }
    return { commands: [session.open(), grant], bytes: keys.length * grantBytes, settle }
  }

  #findPause({ key, definition: { queue, extra } }: TaskRecord): string | undefined {
    return this.#options.pauses.pausedScopeOf(key, queue, extra?.concurrencyKey)
  }

  #park(task: TaskRecord, waitList: string, asOfMs: number): void {
    const { limits, hosts, replica } = this.#options
    // A task whose permit has lapsed comes from the head of its line, and returns there.
    const joinsLine =
      isWaitList(waitList, 'limit') && replica.due.lanes.releasedFrom(task.key) !== waitList
    const overflow = joinsLine ? this.#overflow.divert(task) : undefined
    const needsHandshake = isWaitList(waitList, 'handshake')
    const lacksConnection = (): boolean =>
      needsHandshake || hosts.describeOpenBreaker(waitList) === ''
    limits.park(task, overflow ?? waitList, lacksConnection)
    this.#leader.advancer.noteParked(task)
    this.#waitTimeouts.note(task, waitList, asOfMs)
  }

  /**
   * Takes up to `slots` ready tasks that may start. Tasks that may not are moved to a wait list.
   */
  #takeStartable(laneSet: SlotLanes, slots: number, asOfMs: number): TaskRecord[] {
    const { due } = this.#options.replica
    const taken: TaskRecord[] = []
    const parked: TaskRecord[] = []
    const admit = (task: TaskRecord): boolean => {
      this.#backlog.noteRead(task)
      const waitList = this.#conditions.admit(task, asOfMs)
      if (waitList === undefined) taken.push(task)
      else {
        parked.push(task)
        this.#park(task, waitList, asOfMs)
      }
      return waitList === undefined
    }
    const isOverBudget = (): boolean => this.#options.hosts.isOverBudget
    laneSet.takeAfterRefusals(slots, asOfMs, admit)
    let batchSize = firstBatchSize
    let isExhausted = false
    let bytes = 0
    const hasTime = (): boolean => this.#fitsPass('others', parked.length, bytes) && !isOverBudget()
    while (taken.length < slots && hasTime()) {
      const count = Math.min(batchSize, slots - taken.length)
      const some = laneSet.take(count, slots - taken.length, asOfMs)
      isExhausted = some.length === 0
      if (isExhausted) break
      batchSize *= 2
      const behind: string[] = []
      for (const task of some) {
        bytes += contentBytes(task)
        // A task released from a wait list has capacity reserved, and must not queue again.
        if (isOverBudget() && !due.lanes.wasReleased(task.key)) behind.push(task.key)
        else admit(task)
      }
      for (const key of behind.toReversed()) due.putBackReady(key, asOfMs)
    }
    // A pass also ends early at a record on disk.
    if (isMostlyBlocked(parked.length, taken.length) || !hasTime()) laneSet.noteSorting(parked)
    laneSet.takeBelowSorting(slots - taken.length, asOfMs, admit)
    // More tasks may be ready than one pass examines, or other shards may not use their slots.
    const hasMore = laneSet.end() || !isExhausted
    if (hasMore && taken.length < slots)
      this.#options.wakeAt(this.#options.clock.wallMs() + this.#options.hosts.restMs)
    return taken
  }

  /** Moves tasks for workers to their wait lists, even while this node's executor is full. */
  #routeWorkerTasks(asOfMs: number): void {
    const { due } = this.#options.replica
    const { work, clock } = this.#options
    for (let count = 0, bytes = 0; this.#fitsPass('jobs', count, bytes); count += 1) {
      const [task] = due.takeWork(1, asOfMs)
      if (task === undefined) return
      bytes += contentBytes(task)
      this.#backlog.noteRead(task)
      const waitList =
        this.#findPause(task) ??
        this.#archiveWait.waitListFor(task, asOfMs) ??
        this.#overflow.divert(task)
      this.#leader.advancer.noteParked(task)
      if (waitList === undefined) work.park(task)
      else this.#park(task, waitList, asOfMs)
    }
    this.#options.wakeAt(clock.wallMs() + 1)
  }

  readonly #agingMsOf = ({ key, definition }: TaskRecord): number =>
    this.#options.agingMsOf(namespaceOf(key), definition.queue)

  #releaseParked(): void {
    const { due } = this.#options.replica
    const { pauses, clock } = this.#options
    if (this.#conditions.release(due, parkedPerPassMax)) this.#options.wakeAt(clock.wallMs() + 1)
    if (pauses.nextEndMs !== Number.POSITIVE_INFINITY && due.lanes.waitLists('pause').length > 0) {
      this.#options.wakeAt(pauses.nextEndMs)
    }
    this.#handshakes?.release(parkedPerPassMax)
    const tryInMs = Math.min(...this.#resources.map((one) => one.release(due, parkedPerPassMax)))
    if (tryInMs !== Number.POSITIVE_INFINITY)
      this.#options.wakeAt(clock.wallMs() + Math.ceil(tryInMs))
  }

  #fitsPass(kind: 'jobs' | 'others', parkedCount: number, bytes: number): boolean {
    const { due } = this.#options.replica
    const { shardCount } = this.#localLanes
    const dueCount = due.readyCount + due.uncollectedCount()
    if (dueCount > Math.min(parkedPerPassMax, largeBacklogFrom / shardCount))
      this.#hasLargeBacklog = true
    else if (dueCount <= parkedInBacklogMax.jobs / shardCount) this.#hasLargeBacklog = false
    const countMax = this.#hasLargeBacklog
      ? parkedInBacklogMax[kind] / shardCount
      : parkedPerPassMax
    return parkedCount < (this.#backlog.readsMax ?? countMax) && bytes < bytesPerPassMax
  }
}

/** Returns whether a pass has met so many blocked tasks that it is probably sorting a backlog. */
function isMostlyBlocked(blockedCount: number, startedCount: number): boolean {
  return blockedCount >= firstBatchSize * Math.max(1, startedCount)
}
