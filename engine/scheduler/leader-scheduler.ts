// The scheduling loop of a shard's leader. It advances the shard's replicated clock, grants leases
// on due tasks and records their results. Each step (`pump`) plans one log entry. Only one such
// entry per shard is in flight at a time, and work that accumulates meanwhile shares the next one.
//
// The "machine" is the shard's replicated state machine. The "approved time" is the time that a
// majority of the voters' clocks has reached. An executor holds its leases under one session with a
// TTL, and "sparing" the sessions extends them by as much as the clock advances. Due tasks that may
// not start yet are held in wait lists. In this folder, `asOfMs` is the shard clock at the moment
// when the planned entry is applied.
//   LEADER-1. The scheduler holds no durable state: it only proposes, and the machine decides.
//   LEADER-2. An executor sees a task only after its grant is committed and applied here.
//   LEADER-4. While leases are held the shard clock stays current, so a session never expires
//       because it was renewed against a stale clock.
//   LEADER-5. A session loses no more of its TTL than the time elapsed on the leader's monotonic
//       clock, plus clockLagMaxMs. When the approved time jumps (a late ping, a clock that was
//       set), at once or gradually, the sessions are extended (clock-jumps.ts).

import { type NodeId, nodeOf } from '#base/brand'
import { commandToFields } from '#engine/shard/codec/command-codec'
import {
  type Command,
  contentBytes,
  type Machine,
  hasMissedStartDeadline,
  namespaceOf,
  type TaskRecord,
} from '#machine'
import { trackAdvance, type ClockJumpTracker, withReading } from './clock-jumps.ts'
import { clockLagMaxMs } from './executor-session.ts'
import { InheritedBacklog } from './inherited-backlog.ts'
import { LaneFiller } from './lane-filler.ts'
import type { Contender } from './limits/lane-turns.ts'
import type { LeaderSchedulerOptions } from './leader-options.ts'
import { planLevel } from './level-plan.ts'
import { ArchiveWait } from './limits/archive-wait.ts'
import type { ResourceQueues } from './limits/resource-queues.ts'
import { externalWaitLists, pauseCondition, StartConditions } from './limits/start-conditions.ts'
import { computeRemovalLimit } from './removal-pace.ts'
import { ScheduleDriver, scheduleDriverLimits } from './schedules/schedule-driver.ts'
import { SlotLine } from './limits/slot-line.ts'
import { StallWatch } from './stall-watch.ts'
import { WaitTimeouts } from './wait-timeouts.ts'
import { isWorkerSession } from './work-calls.ts'
import { mergePlans, createPlan, type WorkPlan } from './work-plan.ts'

/** The maximum number of leases that one log entry grants. */
export const grantsPerEntryMax = 256
/**
 * The minimum time between two clock advances. It limits the rate of log entries, and adds up to
 * this much dispatch delay.
 */
export const advanceIntervalMs = 3
/** How long the scheduler waits for its entry to be applied. */
const entryTimeoutMs = 5_000
/**
 * The maximum number of tasks that one step moves into or out of a wait list. It limits how long
 * the step blocks the event loop.
 */
export const holdsPerStepMax = 5_000
/** A step also stops taking ready tasks once their payloads add up to this. */
const bytesPerStepMax = 16 << 20
/**
 * The size of a step's first batch of ready tasks. It is small because each task costs a read,
 * which is wasted if no task may start.
 */
const firstBatchSize = 16
/** The delay before the leader retries a refused entry. */
const afterRefusalMs = 20
/** The node's other shards leave no room for a shard whose entry takes longer than this. */
const stuckAfterMs = 500
/** During a load peak, results wait up to this long to share an entry with other commands. */
export const resultsWaitMsMax = 50

/** The approximate sizes of an entry without its commands, and of one grant. */
const entryBytes = 64
const grantBytes = 48

export class LeaderScheduler {
  private readonly options: LeaderSchedulerOptions
  /**
   * The monotonic time at which this shard last planned local grants or schedule runs. The node
   * uses it to let its shards take turns.
   */
  grantedAtMs = 0
  private leading = false
  private term = 0
  private inFlight: WorkPlan | undefined
  private advancedAtMs = Number.NEGATIVE_INFINITY
  private reportedAtMs = Number.NEGATIVE_INFINITY
  /** True if this step found ready tasks, but other shards had taken all executor slots. */
  private isWaitingItsTurn = false
  private reconcile = false
  /** The longest TTL among the sessions found in the machine in this term. */
  private inheritedTtlMs = 0
  /** The latest due time in the wait lists: the clock must reach it even if nothing starts. */
  private heldDueMs = 0
  /**
   * Tracks jumps of the shard clock (LEADER-5). It is undefined until the first advance of this
   * term, which always spares the sessions.
   */
  private jumps: ClockJumpTracker | undefined

  /** The monotonic time from which this shard counts as unable to grant leases. */
  private stuckFromMs = Infinity

  private readonly contender: Contender
  /** The ready tasks line up for this node's slots, and for those of nodes that steal work. */
  private readonly localLine: SlotLine
  private readonly remoteLine: SlotLine
  private readonly backlog: InheritedBacklog
  private readonly stalls: StallWatch
  private readonly lanes: LaneFiller
  private readonly schedules: ScheduleDriver
  private readonly conditions: StartConditions
  private readonly archiveWait: ArchiveWait | undefined
  private readonly waitTimeouts: WaitTimeouts | undefined
  /** The resources that attempts occupy: hosts and concurrency keys. */
  private readonly resources: readonly ResourceQueues[]

  constructor(options: LeaderSchedulerOptions) {
    this.options = options
    const { clock, warn, schedules: cache, wakeAt, allowsOwedRuns = () => true } = options
    const machine = (): Machine => options.replica.machine
    this.stalls = new StallWatch(options.stepGapMsMax ?? Number.POSITIVE_INFINITY)
    const canGrant = (): boolean =>
      this.active && (this.stuckFromMs === Infinity || clock.monotonicMs() < this.stuckFromMs)
    this.contender = { machine, agingMsOf: this.agingMsOf, canGrant }
    this.localLine = new SlotLine(this.contender, options.slotTurns)
    this.remoteLine = new SlotLine(this.contender)
    this.remoteLine.join()
    this.backlog = new InheritedBacklog(machine, () => this.localLine.shardCount)
    this.lanes = new LaneFiller({ machine, clock, wakeAt, isActive: () => this.active })
    const { holds, limits, hosts, keys, archive } = options
    this.schedules = new ScheduleDriver({ machine, clock, cache, warn, allowsOwedRuns, holds })
    this.resources = [hosts, keys].filter((queues) => queues !== undefined)
    options.replica.listen({
      applied: (_entry, summary) => {
        if (this.leading) hosts?.receivers.note(summary)
      },
    })
    this.waitTimeouts = hosts && new WaitTimeouts({ machine, clock, wakeAt }, hosts)
    const appliedIndex = (): number => machine().appliedIndex
    const wakeIn = (ms: number): void => wakeAt(clock.wallMs() + ms)
    this.archiveWait = archive && new ArchiveWait({ archive, appliedIndex, wakeIn })
    this.conditions = new StartConditions([
      pauseCondition(holds),
      ...(this.archiveWait ? [this.archiveWait] : []),
      externalWaitLists,
      ...this.resources.map((queues) => queues.condition(machine)),
      limits.condition,
    ])
  }

  lead(term: number): void {
    this.leading = true
    this.term = term
    this.jumps = undefined
    this.reconcile = true
    this.heldDueMs = 0
    this.inheritedTtlMs = 0
    this.stalls.lead()
    this.localLine.join()
    this.backlog.lead()
    for (const queues of this.resources) queues.lead(this.contender)
    const { limits, replica, work, stealing } = this.options
    replica.machine.setWeightOverrides((queue, key) => limits.view.weightOf(queue, key))
    work?.lead(term)
    stealing?.lead()
  }

  follow(): void {
    this.localLine.leave()
    this.backlog.end()
    this.leading = false
    this.options.limits.follow()
    for (const queues of this.resources) queues.reset()
    this.options.work?.follow()
    this.options.stealing?.follow()
  }

  /** True if this node leads and has applied an entry of its term, so the machine is up to date. */
  get active(): boolean {
    return this.leading && this.options.replica.appliedTerm >= this.term
  }

  /** True if no proposal is in flight that could still start an attempt on this node. */
  get isSettled(): boolean {
    return this.inFlight === undefined
  }

  /** Identifies the entry in flight, if there is one. */
  get entryInFlight(): object | undefined {
    return this.inFlight
  }

  /**
   * True if tasks wait for a host or a concurrency key. The end of an attempt in any of the node's
   * shards may then let them start.
   */
  get waitsForResources(): boolean {
    return (
      this.active &&
      this.resources.some((queues) => queues.hasWaitingTasks(this.options.replica.machine))
    )
  }

  /** Plans and proposes the next entry. It is cheap when there is nothing to do. */
  pump(): void {
    if (!this.active || this.inFlight !== undefined) return
    const { machine } = this.options.replica
    for (const queues of this.resources) queues.begin(machine, this.backlog.readsMax)
    this.options.limits.begin(this.term)
    const startedMs = this.options.clock.monotonicMs()
    const oldSessions = this.reconcile ? this.planOldSessions() : undefined
    const nowMs = this.options.clocks.approvedMs(this.options.handle.voters.map(nodeOf))
    if (nowMs !== undefined) this.watchForStall(nowMs)
    this.isWaitingItsTurn = false
    // Grants need an approved time: a session opened against the clock from before an outage would
    // expire as soon as the clock advances.
    const due = nowMs === undefined ? undefined : this.planDue(nowMs, startedMs)
    const report = this.shouldDeferReport(due, startedMs) ? undefined : this.planReport(nowMs)
    if (report !== undefined) this.reportedAtMs = startedMs
    const plan = this.addClockAdvance(mergePlans([oldSessions, report, due]), nowMs, startedMs)
    if (plan === undefined || plan.commands.length === 0) {
      this.stuckFromMs = nowMs === undefined ? startedMs : Infinity
      // Callers that requested work still get an empty answer.
      plan?.settle(undefined, [])
      return
    }
    this.inFlight = plan
    this.stuckFromMs = Math.min(this.stuckFromMs, startedMs + stuckAfterMs)
    const bytes = entryBytes + plan.bytes
    const options = { bytes, deadlineMs: startedMs + entryTimeoutMs, isLeaderCommand: true }
    this.options.proposer.propose(plan.commands, options, (error, outcomes) => {
      this.inFlight = undefined
      if (error === undefined && nowMs !== undefined) this.stuckFromMs = Infinity
      // The entry may have been applied anyway, leaving this node leases without attempts.
      if (error !== undefined) this.reconcile = true
      if (error !== undefined) this.stalls.noteFailure()
      plan.settle(error, outcomes)
      this.options.limits.permits?.settle()
      for (const queues of this.resources) queues.settleGrants(this.options.replica.machine)
      // An applied entry triggers the next step by itself. After an error, wait briefly, because an
      // immediate retry would be refused again.
      if (error !== undefined) this.options.wakeAt(this.options.clock.wallMs() + afterRefusalMs)
    })
  }

  /**
   * Detects a stall of this leader, and then postpones the workers' timeouts. The monotonic clock
   * must be read after `nowMs` was, since the process may also stall within a step.
   */
  private watchForStall(nowMs: number): void {
    const { clock, replica, work } = this.options
    const { clockMs, appliedIndex } = replica.machine
    const hasStalled = this.stalls.step(clock.monotonicMs(), Math.max(nowMs, clockMs), appliedIndex)
    if (hasStalled) work?.postponeTimeouts()
  }

  private planDue(nowMs: number, startedMs: number): WorkPlan | undefined {
    const { replica, hosts, stealing, work, clusterLevel } = this.options
    const asOfMs = Math.max(nowMs, replica.machine.clockMs)
    this.backlog.step(asOfMs)
    const grants = this.planGrants(asOfMs, startedMs)
    const occurrences = this.planOccurrences(asOfMs, startedMs)
    const elsewhere = stealing?.plan(asOfMs, (count) => {
      this.remoteLine.begin(startedMs)
      const taken = this.takeStartable(this.remoteLine, count, asOfMs)
      hosts?.markRemote(taken)
      return taken
    })
    return mergePlans([
      grants,
      occurrences,
      planLevel(replica.machine, clusterLevel),
      elsewhere,
      work?.plan(asOfMs),
      this.waitTimeouts?.plan(asOfMs),
    ])
  }

  private planOccurrences(asOfMs: number, startedMs: number): WorkPlan {
    const { scheduleSteps, wakeAt, clock } = this.options
    if (scheduleSteps === undefined) return this.schedules.plan(asOfMs)
    const allowed = scheduleSteps.reserve(scheduleDriverLimits.schedulesMax)
    const plan = this.schedules.plan(asOfMs, allowed)
    const count = plan.commands.length
    scheduleSteps.release(allowed - count)
    if (allowed === 0) wakeAt(clock.wallMs() + 1)
    if (count === 0) return plan
    // A shard that used all allowed schedule steps lets the other shards go first next time, unless
    // it is still waiting for its turn at the executor slots.
    if (count === allowed && !this.isWaitingItsTurn) this.grantedAtMs = startedMs
    const settle: WorkPlan['settle'] = (error) => {
      scheduleSteps.release(count)
      plan.settle(error)
    }
    return { ...plan, settle }
  }

  /**
   * Returns whether to hold results back for a later entry. This saves work during a load peak,
   * because an entry costs every replica the same for one result as for a hundred.
   */
  private shouldDeferReport(due: WorkPlan | undefined, startedMs: number): boolean {
    const { replica, wakeAt, clock } = this.options
    const leftMs = this.reportedAtMs + resultsWaitMsMax - startedMs
    if (!this.isWaitingItsTurn || leftMs <= 0 || !replica.isPostponed) return false
    wakeAt(clock.wallMs() + Math.ceil(leftMs))
    return due === undefined || due.commands.length === 0
  }

  /** Closes the sessions of dead processes, and releases this node's leases without an attempt. */
  private planOldSessions(): WorkPlan {
    const { machine } = this.options.replica
    const { session } = this.options
    this.reconcile = false
    const closings: Command[] = []
    const sessions = [...machine.sessions.values()].sort((a, b) => a.id - b.id)
    for (const { id, nodeId, ttlMs } of sessions) {
      this.inheritedTtlMs = Math.max(this.inheritedTtlMs, ttlMs)
      // Keep workers' sessions, because a worker outlives the node that it was connected to.
      if (isWorkerSession(id)) continue
      const current = this.options.currentSession(nodeId as NodeId)
      // A node's session ids grow: an id above the known one belongs to a newer process.
      if (current === undefined || id >= current) continue
      closings.push({ type: 'CloseSession', sessionId: id })
    }
    for (const lease of machine.leasesOf(session.sessionId)) {
      if (session.isRunning(lease.number, lease.token)) continue
      session.releaseLease(lease.number, lease.token)
    }
    return createPlan(closings)
  }

  /** Called when a node has restarted, so that the next step releases its old process's leases. */
  sessionsChanged(): void {
    this.reconcile = true
  }

  /** Called periodically to release leases whose grant was applied but never confirmed. */
  sweep(): void {
    if (!this.active) return
    if (this.options.session.hasIdleLease(this.options.replica.machine)) this.reconcile = true
    this.pump()
  }

  private planReport(nowMs: number | undefined): WorkPlan | undefined {
    const { session } = this.options
    const report = session.takeReport(nowMs !== undefined)
    if (report === undefined) return undefined
    return {
      commands: report.commands,
      bytes: report.bytes,
      settle: (error, outcomes) => session.settleReport(report, error ? undefined : outcomes),
    }
  }

  /**
   * Adds a clock advance to the plan if one is needed, and otherwise schedules the next step. The
   * clock advances when something is due, and ahead of any other command: a session's TTL counts
   * from the shard clock, which must therefore be current (LEADER-4).
   */
  private addClockAdvance(
    others: WorkPlan | undefined,
    nowMs: number | undefined,
    startedMs: number,
  ): WorkPlan | undefined {
    const { machine } = this.options.replica
    const removalsMax = computeRemovalLimit(
      this.options.replica,
      Math.max(nowMs ?? 0, machine.clockMs),
    )
    const paced = {
      type: 'AdvanceClock',
      ...(removalsMax !== undefined && { removalsMax }),
      sparedLeases: this.stalls.sparedLeases,
    } as const
    const dueMs = this.nextDueMs(removalsMax !== 0)
    const earliestMs = this.advancedAtMs + advanceIntervalMs
    const hasOthers = others !== undefined && others.commands.length > 0
    const moves = nowMs !== undefined && nowMs > machine.clockMs
    let plan = others
    if (moves) {
      const due = dueMs !== undefined && dueMs <= nowMs && startedMs >= earliestMs
      const stale = machine.sessionLeaseCount > 0 && nowMs - machine.clockMs >= clockLagMaxMs
      if (due || stale || machine.isLostPeriodOpen || hasOthers) {
        this.advancedAtMs = startedMs
        const { spares, jumps } = trackAdvance(this.jumps, {
          from: machine.clockMs,
          to: { clockMs: nowMs, atMs: startedMs },
          ttlMs: this.ttlMs,
          lossMaxMs: clockLagMaxMs,
          coversStall: this.stalls.isRefundDue,
        })
        const advance = { ...paced, clockMs: nowMs, sparesSessions: spares }
        return mergePlans([createPlan([advance], this.buildTrackerUpdate(jumps, spares)), others])
      }
    } else if (hasOthers && this.jumps !== undefined) {
      // The clock does not advance, so a session that this entry renews counts from the old time.
      // The jump tracker needs that reading too.
      const reading = { clockMs: machine.clockMs, atMs: startedMs }
      plan = mergePlans([
        createPlan([], this.buildTrackerUpdate(withReading(this.jumps, reading, this.ttlMs))),
        plan,
      ])
    }
    if (!moves && dueMs !== undefined && dueMs <= machine.clockMs) {
      // One entry fires a bounded number of timers; the rest need another entry (WHEEL-4).
      const { clockMs } = machine
      return mergePlans([plan, createPlan([{ ...paced, clockMs, sparesSessions: false }])])
    }
    if (dueMs === undefined) return plan
    const waitMs = Math.max(dueMs - (nowMs ?? dueMs - 50), earliestMs - startedMs, 1)
    this.options.wakeAt(this.options.clock.wallMs() + waitMs)
    return plan
  }

  /**
   * Returns a callback that stores the new jump tracker if the entry succeeds. If the outcome is
   * unknown, the old tracker stays, since sparing the sessions again is harmless.
   */
  private buildTrackerUpdate(jumps: ClockJumpTracker, spares = false): WorkPlan['settle'] {
    return (error) => {
      if (error === undefined) this.jumps = jumps
      if (error === undefined && spares) this.stalls.isRefundDue = false
    }
  }

  /**
   * Returns the next time that the shard clock must reach. Tasks in wait lists count too, because
   * they only become READY when the clock reaches their due time.
   */
  private nextDueMs(withRemovals: boolean): number | undefined {
    const { machine } = this.options.replica
    const timerMs = machine.nextDueMs(withRemovals)
    if (this.heldDueMs <= machine.clockMs) return timerMs
    return Math.min(timerMs ?? this.heldDueMs, this.heldDueMs)
  }

  /** The longest session TTL. */
  private get ttlMs(): number {
    const { session, work, stealing } = this.options
    const openedMs = Math.max(work?.longestTtlMs ?? 0, stealing?.longestTtlMs ?? 0)
    return Math.max(session.ttlMs, this.inheritedTtlMs, openedMs)
  }

  private planGrants(asOfMs: number, startedMs: number): WorkPlan | undefined {
    const { machine } = this.options.replica
    if (asOfMs > machine.clockMs && startedMs < this.advancedAtMs + advanceIntervalMs) {
      // So soon after the last advance, an entry is worthwhile only if tasks are ready already.
      this.lanes.fill(machine.clockMs)
      const mayRelease = this.waitsForResources || this.archiveWait?.isInUse === true
      if (machine.readyCount === 0 && !mayRelease) return undefined
    }
    this.archiveWait?.expire(asOfMs)
    this.releaseHeld()
    this.lanes.fill(asOfMs)
    if (machine.readyCount === 0) return undefined
    this.routeWorkerTasks(asOfMs)
    // If priorities compete, the first slots may belong to other shards, so look at all of them.
    const isContested = machine.readyCount > 0 && this.localLine.begin(startedMs)
    const wanted = isContested ? Infinity : machine.readyCount
    const slots = this.options.slots.reserve(Math.min(grantsPerEntryMax, wanted))
    this.isWaitingItsTurn = slots === 0
    if (slots === 0) return undefined
    const granted: TaskRecord[] = []
    const expired: string[] = []
    for (const task of this.takeStartable(this.localLine, slots, asOfMs)) {
      // This check of the start deadline must match the machine's. A task that the machine refuses
      // to expire would come back here for ever.
      if (hasMissedStartDeadline(task, asOfMs)) expired.push(task.key)
      else granted.push(task)
    }
    // Older versions stored timers without marking those of worker tasks. Such tasks are only
    // recognised when they are taken above, so route them now.
    this.routeWorkerTasks(asOfMs)
    this.options.slots.release(slots - granted.length)
    return mergePlans([this.planExpiry(expired), this.planLeases(granted, startedMs)])
  }

  private planExpiry(keys: readonly string[]): WorkPlan | undefined {
    if (keys.length === 0) return undefined
    return createPlan([{ type: 'ExpireTasks', keys }], (error) => {
      if (error === undefined) return
      for (const key of keys) this.options.replica.machine.putBackReady(key)
    })
  }

  private planLeases(tasks: readonly TaskRecord[], startedMs: number): WorkPlan | undefined {
    if (tasks.length === 0) return undefined
    const { session, slots, replica } = this.options
    const { sessionId } = session
    const keys = tasks.map((task) => task.key)
    this.grantedAtMs = startedMs
    const grant = commandToFields({ type: 'GrantLeases', sessionId, start: true, keys })
    const settle: WorkPlan['settle'] = (error, [, outcome]) => {
      const { machine } = replica
      slots.release(keys.length)
      if (error !== undefined || outcome?.ok !== true) {
        for (const key of keys) machine.putBackReady(key)
        return
      }
      // Record the renewal only after the check above: a refused grant means that the session has
      // expired.
      session.recordRenewal(startedMs)
      for (const position of outcome.granted ?? []) {
        const task = machine.readTask(keys[position] ?? '')
        if (task !== undefined) session.start(task, machine.clockMs)
      }
    }
    return { commands: [session.open(), grant], bytes: keys.length * grantBytes, settle }
  }

  private hold(task: TaskRecord, waitList: string): void {
    const { limits, hosts } = this.options
    limits.hold(task, waitList, () => hosts?.describeOpenBreaker(waitList) === '')
    this.heldDueMs = Math.max(this.heldDueMs, task.nextAttemptAtMs)
  }

  /**
   * Takes up to `slots` ready tasks that may start. Tasks that may not are moved to a wait list.
   */
  private takeStartable(line: SlotLine, slots: number, asOfMs: number): TaskRecord[] {
    const { machine } = this.options.replica
    const taken: TaskRecord[] = []
    const isOverBudget = (): boolean => this.options.hosts?.isOverBudget === true
    let batchSize = firstBatchSize
    let examined = 0
    let isExhausted = false
    let bytes = 0
    while (
      taken.length < slots &&
      this.fitsStep(examined - taken.length, bytes) &&
      !isOverBudget()
    ) {
      const count = Math.min(batchSize, slots - taken.length)
      const some = line.take(count, slots - taken.length, asOfMs)
      isExhausted = some.length === 0
      if (isExhausted) break
      examined += some.length
      batchSize *= 2
      const behind: string[] = []
      for (const task of some) {
        bytes += contentBytes(task)
        // A task released from a wait list has capacity reserved, and must not queue again.
        if (isOverBudget() && !machine.wasReleased(task.key)) {
          behind.push(task.key)
          continue
        }
        this.backlog.noteRead(task)
        const waitList = this.conditions.admit(task, asOfMs)
        if (waitList === undefined) taken.push(task)
        else {
          this.hold(task, waitList)
          this.waitTimeouts?.note(task, waitList, asOfMs)
        }
      }
      for (const key of behind.toReversed()) machine.putBackReady(key)
    }
    // More tasks may be ready than one step examines, or other shards may not use their slots.
    const hasMore = line.end() || !isExhausted
    if (hasMore && taken.length < slots)
      this.options.wakeAt(this.options.clock.wallMs() + (this.options.hosts?.restMs ?? 1))
    return taken
  }

  /** Moves tasks for workers to their wait lists, even while this node's executor is full. */
  private routeWorkerTasks(asOfMs: number): void {
    const { machine } = this.options.replica
    const { work, holds, clock } = this.options
    if (work === undefined) return
    for (let count = 0, bytes = 0; this.fitsStep(count, bytes); count += 1) {
      const [task] = machine.takeWork(1, asOfMs)
      if (task === undefined) return
      bytes += contentBytes(task)
      this.backlog.noteRead(task)
      const { queue, extra } = task.definition
      const held =
        holds.pausedScopeOf(task.key, queue, extra?.concurrencyKey) ??
        this.archiveWait?.waitListFor(task, asOfMs)
      this.heldDueMs = Math.max(this.heldDueMs, task.nextAttemptAtMs)
      if (held === undefined) work.hold(task)
      else this.hold(task, held)
      if (held !== undefined) this.waitTimeouts?.note(task, held, asOfMs)
    }
    this.options.wakeAt(clock.wallMs() + 1)
  }

  private readonly agingMsOf = ({ key, definition }: TaskRecord): number =>
    this.options.agingMsOf(namespaceOf(key), definition.queue)

  private releaseHeld(): void {
    const { machine } = this.options.replica
    const { holds, clock } = this.options
    for (const waitList of machine.waitLists()) {
      const room = Math.min(Math.floor(this.conditions.roomAt(waitList)), holdsPerStepMax)
      if (room < 1) continue
      const released = machine.releaseHeld(waitList, room)
      if (released === holdsPerStepMax) this.options.wakeAt(clock.wallMs() + 1)
    }
    if (machine.waitLists().length > 0 && holds.nextEndMs !== Number.POSITIVE_INFINITY) {
      this.options.wakeAt(holds.nextEndMs)
    }
    for (const queues of this.resources) queues.release(machine, holdsPerStepMax)
    const tryInMs = Math.min(...this.resources.map((queues) => queues.nextTryInMs(machine)))
    if (tryInMs !== Number.POSITIVE_INFINITY)
      this.options.wakeAt(clock.wallMs() + Math.ceil(tryInMs))
  }

  private fitsStep(heldCount: number, bytes: number): boolean {
    return heldCount < (this.backlog.readsMax ?? holdsPerStepMax) && bytes < bytesPerStepMax
  }
}
