// The scheduling loop of a shard's leader. It advances the shard's replicated clock
// (clock-advancer.ts), grants leases on due tasks (grant-planner.ts) and records their results.
// Each pass (`runPass`) plans one log entry. Only one such entry per shard is in flight at a time,
// and work that accumulates meanwhile shares the next one.
//
// The "machine" is the shard's replicated state machine. The "approved time" is the time that a
// majority of the voters' clocks has reached. An executor holds its leases under one session with a
// TTL. In this folder, `asOfMs` is the approved time of a pass. The planned entry advances the
// shard clock to it, unless that clock has run ahead because most clocks were wrong (PRESENT-2).
//   LEADER-1. The scheduler holds no durable state: it only proposes, and the machine decides.

import { type NodeId, nodeOf } from '#base/brand'
import { rulesSince } from '#base/feature-levels'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { Command } from '#machine'
import { Auditor } from '#engine/dispatch/pass/auditor'
import { ClockAdvancer } from './clock-advancer.ts'
import { GrantPlanner } from '#engine/dispatch/grant-planner'
import type { LeaderSchedulerOptions } from './leader-options.ts'
import { planLevel } from './level-plan.ts'
import { ScheduleDriver, scheduleDriverLimits } from './schedules/schedule-driver.ts'
import { StallWatch } from './stall-watch.ts'
import { isWorkerSession } from '#engine/dispatch/workers/work-calls'
import { mergePlans, createPlan, type WorkPlan } from '#engine/dispatch/pass/work-plan'

/** How long the scheduler waits for its entry to be applied. */
const entryTimeoutMs = 5_000
/** The delay before the leader retries a refused entry. */
const afterRefusalMs = 20
/** The node's other shards leave no room for a shard whose entry takes longer than this. */
const stuckAfterMs = 500

/** One pass queues at most this many of the tasks that have waited for the present. */
const putAsidePerPassMax = 500

/** The approximate size of an entry without its commands. */
const entryBytes = 64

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
  private reconcile = false
  /** The monotonic time from which this shard counts as unable to grant leases. */
  private stuckFromMs = Infinity
  /** The shard clock after the last entry that this node has applied as the leader. */
  private appliedClockMs = 0

  private readonly stalls: StallWatch
  private readonly advancer: ClockAdvancer
  private readonly grants: GrantPlanner
  private readonly auditor: Auditor
  private readonly schedules: ScheduleDriver

  constructor(options: LeaderSchedulerOptions) {
    this.options = options
    const { clock, warn, schedules: cache, pauses, queues, hosts } = options
    const due = (): DueTasks => options.replica.due
    this.stalls = new StallWatch(options.passGapMsMax)
    this.advancer = new ClockAdvancer(options, this.stalls)
    this.grants = new GrantPlanner(options, {
      advancer: this.advancer,
      isActive: () => this.active,
      canGrant: () =>
        this.active && (this.stuckFromMs === Infinity || clock.monotonicMs() < this.stuckFromMs),
      onGrant: (startedMs) => {
        this.grantedAtMs = startedMs
      },
    })
    this.auditor = new Auditor(this.grants, options)
    const lacksOutcomes = (): boolean =>
      options.replica.machine.level < rulesSince.schedulesRememberOccurrences
    this.schedules = new ScheduleDriver({ due, clock, cache, warn, pauses, queues, lacksOutcomes })
    options.replica.listen({
      applied: (_entry, summary) => {
        if (!this.leading) return
        hosts.receivers.note(summary)
        this.advancer.noteApplied(summary)
        this.watchForRewind()
      },
    })
  }

  lead(term: number): void {
    this.leading = true
    this.term = term
    this.reconcile = true
    this.advancer.lead()
    this.stalls.lead()
    this.grants.lead()
    this.options.work.lead(term)
    this.options.stealing.lead()
  }

  follow(): void {
    this.leading = false
    this.grants.follow()
    this.options.work.follow()
    this.options.stealing.follow()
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

  /** True if tasks wait for a host or a concurrency key that may have room now. */
  get waitsForBreakers(): boolean {
    return this.grants.waitsForBreakers
  }

  /** True if tasks that are due already wait for the next pass (PEAK-9). */
  get hasBacklog(): boolean {
    return this.grants.hasBacklog || this.options.replica.due.schedules.lanes.size > 0
  }

  /** True if workers wait for this shard's tasks, or for its answers. */
  get hasWorkers(): boolean {
    return this.options.work.isAwaited
  }

  /**
   * Offers the workers' due tasks, which takes no log entry, and plans an entry if their calls wait
   * for one. If other tasks are ready too, the node's loop decides when this shard has its turn.
   */
  serveWorkers(): void {
    const { work, replica, clocks, handle } = this.options
    if (!this.active || !work.hasHadPass) return
    const nowMs = clocks.approvedMs(handle.voters.map(nodeOf))
    if (nowMs === undefined) return
    this.grants.offerToWorkers(nowMs)
    if (work.hasCalls && replica.due.readyCount === 0) this.runPass()
  }

  /** Plans and proposes the next entry. It is cheap when there is nothing to do. */
  runPass(): void {
    if (!this.active || this.inFlight !== undefined) return
    if (this.options.replica.machine.level < this.options.minimumLevel) return this.migrate()
    // Clients can go on creating tasks as long as no entry of ours waits ahead of theirs.
    if (this.options.replica.isSearchingTimers) return
    this.grants.begin(this.term)
    const startedMs = this.options.clock.monotonicMs()
    const oldSessions = this.reconcile ? this.planOldSessions() : undefined
    const nowMs = this.options.clocks.approvedMs(this.options.handle.voters.map(nodeOf))
    if (nowMs !== undefined) this.watchForStall(nowMs)
    // Grants need an approved time: a session opened against the clock from before an outage would
    // expire as soon as the clock advances.
    const due = nowMs === undefined ? undefined : this.planDue(nowMs, startedMs)
    const report = this.planReport(nowMs)
    const others = mergePlans([oldSessions, report, due])
    const plan = this.advancer.addAdvance(others, nowMs, startedMs)
    if (plan === undefined || plan.commands.length === 0) {
      this.stuckFromMs = nowMs === undefined ? startedMs : Infinity
      // Callers that requested work still get an empty answer.
      plan?.settle(undefined, [])
      return this.audit()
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
      this.grants.settle()
      this.audit()
      // An applied entry triggers the next pass by itself. After an error, wait briefly, because an
      // immediate retry would be refused again.
      if (error !== undefined) this.options.wakeAt(this.options.clock.wallMs() + afterRefusalMs)
    })
  }

  /** Proposes the only entry that a shard below `minimumLevel` may get (MIGRATION-4). */
  private migrate(): void {
    const { replica, clusterLevel, proposer, clock, wakeAt } = this.options
    this.inFlight = planLevel(replica.machine, clusterLevel)
    if (this.inFlight === undefined) return
    const deadlineMs = clock.monotonicMs() + entryTimeoutMs
    const options = { bytes: entryBytes, deadlineMs, isLeaderCommand: true }
    proposer.propose(this.inFlight.commands, options, (error) => {
      this.inFlight = undefined
      if (error !== undefined) wakeAt(clock.wallMs() + afterRefusalMs)
    })
  }

  private audit(): void {
    if (this.active) this.auditor.afterPass(this.options.replica.machine.taskCount)
  }

  /** After a rewind, the times that this leader has noted on the shard clock are too late. */
  private watchForRewind(): void {
    const { clockMs } = this.options.replica.machine
    if (clockMs < this.appliedClockMs) {
      this.reconcile = true
      this.advancer.lead()
      this.stalls.lead()
    }
    this.appliedClockMs = clockMs
  }

  /**
   * Detects a stall of this leader, and then postpones the workers' timeouts. The monotonic clock
   * must be read after `nowMs` was, since the process may also stall within a pass.
   */
  private watchForStall(nowMs: number): void {
    const { clock, replica, work } = this.options
    const { clockMs, appliedIndex } = replica.machine
    const hasStalled = this.stalls.beginPass(
      clock.monotonicMs(),
      Math.max(nowMs, clockMs),
      appliedIndex,
    )
    if (hasStalled) work.postponeTimeouts()
  }

  private planDue(asOfMs: number, startedMs: number): WorkPlan | undefined {
    const { replica, work, clusterLevel, pauses, clock, wakeAt } = this.options
    const putAsideMs = replica.due.collectPutAside(putAsidePerPassMax, asOfMs)
    if (putAsideMs !== undefined) wakeAt(clock.wallMs() + putAsideMs - asOfMs)
    const grants = this.grants.planLocal(asOfMs, startedMs)
    const occurrences = pauses.stopsSchedules ? undefined : this.planOccurrences(asOfMs, startedMs)
    const elsewhere = this.grants.planRemote(asOfMs, startedMs)
    return mergePlans([
      grants,
      occurrences,
      planLevel(replica.machine, clusterLevel),
      elsewhere,
      work.plan(asOfMs, this.grants.beginSlice()),
      this.grants.planWaitTimeouts(asOfMs),
    ])
  }

  private planOccurrences(asOfMs: number, startedMs: number): WorkPlan | undefined {
    const { scheduleSteps } = this.options
    const allowed = scheduleSteps.reserve(scheduleDriverLimits.schedulesMax)
    const plan = this.schedules.plan(asOfMs, allowed)
    const count = plan.commands.length
    scheduleSteps.release(allowed - count)
    if (count === 0) return undefined
    // A shard that used all allowed schedule steps lets the other shards go first next time, unless
    // it is still waiting for its turn at the executor slots.
    if (count === allowed && !this.grants.isWaitingItsTurn) this.grantedAtMs = startedMs
    const settle: WorkPlan['settle'] = (error) => {
      scheduleSteps.release(count)
      plan.settle(error)
    }
    return { ...plan, settle }
  }

  /** Closes the sessions of dead processes, and releases this node's leases without an attempt. */
  private planOldSessions(): WorkPlan {
    const { machine } = this.options.replica
    const { session } = this.options
    this.reconcile = false
    const closings: Command[] = []
    const sessions = [...machine.sessions.values()].sort((a, b) => a.id - b.id)
    for (const { id, nodeId, ttlMs } of sessions) {
      this.advancer.noteSessionTtl(ttlMs)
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

  /** Called when a node has restarted, so that the next pass releases its old process's leases. */
  sessionsChanged(): void {
    this.reconcile = true
  }

  /**
   * Called periodically. A leader releases leases whose grant was applied but never confirmed, and
   * a former leader the admissions of its last attempts.
   */
  checkLeases(): void {
    const { handle, hosts, replica, session } = this.options
    if (!this.active) {
      // No task may be read while a snapshot is being installed.
      const isInstalling = handle.appliedMeta() === undefined
      return hosts.admissions.checkAsFollower(isInstalling ? undefined : replica.due, session)
    }
    if (session.hasIdleLease(replica.machine)) this.reconcile = true
    this.runPass()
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
}
