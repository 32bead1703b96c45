// The shard replicas on this node. Each is connected to its own leader scheduler, which grants
// leases while the replica leads, and to the executor, which all shards share.

import type { RaftGroupId, LogIndex, NodeId, Term } from '#base/brand'
import { DisabledTargets } from '#engine/catalog/disabled-targets'
import { Holds } from '#engine/catalog/holds'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { type QueueMessage, ResourceView } from '#engine/catalog/resource-view'
import { RetentionCounts } from '#engine/catalog/retention-counts'
import type { Topology } from '#engine/cluster/metadata/topology'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { durationMs } from '#engine/kernel/wire-time'
import type { ExecutorSession } from '#engine/scheduler/executor-session'
import { NodeHistory } from '#engine/shard/history/node-history'
import { LaneTurns } from '#engine/scheduler/limits/lane-turns'
import { LeaderScheduler } from '#engine/scheduler/leader-scheduler'
import type { ShardLimits } from '#engine/scheduler/limits/shard-limits'
import { LocalShard } from '#engine/scheduler/local-shard'
import type { Prefetcher } from '#engine/scheduler/prefetcher'
import { Proposer } from '#engine/scheduler/proposer'
import { ScheduleCache, createTimeSources } from '#engine/scheduler/schedules/schedule-times'
import { isWorkerSession } from '#engine/scheduler/work-calls'
import { chooseStepGapMsMax } from '#engine/scheduler/stall-watch'
import { WorkStealingSource } from '#engine/scheduler/work-stealing'
import { WorkerMatcher, type WorkerMatcherOptions } from '#engine/scheduler/worker-matcher'
import { type BacklogBudget, unlimitedBudget } from '#engine/shard/backlog/backlog'
import { FlushScheduler } from '#engine/shard/flush-scheduler'
import { asMembership, ShardReplica } from '#engine/shard/replica'
import type { RevokedLease, TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import { createRaftNode, type Membership, type RestoredState } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import type { Backpressure } from '../dispatch/backpressure.ts'
import type { BurstPace } from '../dispatch/burst-pace.ts'
import { TaskCounters } from '../counters/metrics-counters.ts'
import type { NodeContext } from './node-context.ts'
import { NodeLimits } from './node-limits.ts'
import { NodeExecutor } from '../dispatch/node-executor.ts'
import {
  createBackfillJob,
  createBacklogJobs,
  createCatchUpJob,
  createDueRowReader,
  createFlushJob,
  createLoadJob,
  createPrefetcher,
} from './replica-jobs.ts'
import type { RunningMember } from './replica-manager.ts'
import { SlowStart } from '../dispatch/slow-start.ts'
import { paceProducers, paceSteps } from './step-pacing.ts'
import { WorkStealer } from '../dispatch/work-stealer.ts'

/** The interval at which the node looks for leases that it holds without a running attempt. */
const sweepIntervalMs = 2_000

export interface NodeParts extends NodeContext {
  readonly shards: ShardSet
}

export interface RunningShard {
  readonly local: LocalShard
  readonly scheduler: LeaderScheduler
  readonly session: ExecutorSession
  readonly stealing: WorkStealingSource
  readonly work: WorkerMatcher
  readonly limits: ShardLimits
}

export class ShardSet {
  readonly locals = new Map<RaftGroupId, LocalShard>()
  readonly shards = new Map<RaftGroupId, RunningShard>()
  private readonly options: NodeContext
  private readonly holds: Holds
  private readonly schedules: ScheduleCache
  readonly prefetcher: Prefetcher
  readonly limits: NodeLimits
  private readonly queues: ResourceView
  private readonly slotTurns = new LaneTurns()
  private readonly pace: BurstPace
  readonly backpressure: Backpressure
  private readonly slowStart: SlowStart
  readonly executing: NodeExecutor
  readonly stealer: WorkStealer
  readonly counters: TaskCounters
  readonly history: NodeHistory
  private readonly flushScheduler = new FlushScheduler()
  private isWakeScheduled = false

  constructor(options: NodeContext) {
    this.options = options
    this.counters = new TaskCounters(options.config.metrics.queuesMax)
    this.limits = new NodeLimits(options, {
      agingMsOf: this.agingMsOf,
      onRoom: () => this.onRoom(),
    })
    const { clock, quorumBoundedClock } = options
    const file = options.environment.historyFile?.(options.files)
    this.history = NodeHistory.open({ clock: quorumBoundedClock, file, warn: options.warn })
    // The table is read lazily, because the metadata group starts later.
    const table = (): ResourceReader => options.resources.table
    const refresh = (timeoutMs: number): Promise<void> => options.resources.refresh(timeoutMs)
    const holds = new Holds(
      { table, refresh, isCurrent: () => options.metadata.isCurrent },
      quorumBoundedClock,
    )
    this.holds = holds
    const view = (): ResourceView => new ResourceView(options.resources)
    this.schedules = new ScheduleCache(createTimeSources(view, options.environment.random))
    this.prefetcher = createPrefetcher(options, this.locals, this.schedules)
    const slowStart = new SlowStart(quorumBoundedClock, () => holds.clusterResumedMs)
    this.slowStart = slowStart
    const session = {
      sessionId: options.sessionId,
      nodeId: options.self,
      ttlMs: options.config.timing.sessionTtlMs,
      clock,
      router: () => options.router,
    }
    this.executing = new NodeExecutor({
      ...session,
      executor: options.executor,
      connections: this.limits.connections,
      slowStart,
      tracer: options.environment.tracer,
      targets: new DisabledTargets({ store: () => options.resources, clock, warn: options.warn }),
      random: this.jitter,
      isLedHere: (raftGroup) => this.shards.get(raftGroup)?.scheduler.active === true,
      onResult: (raftGroup) => this.onResult(raftGroup),
    })
    this.pace = paceSteps(options, {
      slots: this.executing.slots,
      slowStart,
      locals: this.locals,
      areHostsFull: () =>
        [...this.shards.values()].some(
          ({ local, scheduler }) => local.replica.isPostponed && scheduler.waitsForResources,
        ),
      wakeWaiting: () => this.onSlotFree(),
    })
    this.backpressure = paceProducers(options, this.locals)
    this.stealer = new WorkStealer({
      ...session,
      executor: this.executing,
      isLedHere: (raftGroup) => this.locals.get(raftGroup)?.handle.isLeader === true,
      isSettled: (raftGroup) => this.shards.get(raftGroup)?.scheduler.isSettled !== false,
      isBusy: () =>
        options.stopping ||
        options.isDrained() ||
        options.health.aside.isAside ||
        this.waitingCount() > 0,
      newest: (raftGroup, task) => this.readLatestTask(raftGroup, task),
      onFatal: options.onFatal,
    })
    this.queues = new ResourceView({
      get table() {
        return table()
      },
    })
  }

  /** Returns whether every shard placed on this node has started and has a leader. */
  areLed({ shards, placement }: Topology): boolean {
    const here = placement.filter((nodes) => nodes.includes(this.options.self)).length
    if (shards === 0 || this.shards.size < here) return false
    return [...this.shards.values()].every(({ local }) => local.handle.leader !== 0)
  }

  private readonly jitter = (): number =>
    this.options.environment.jitter ?? this.options.environment.random(0, 65_536)

  /** Starts a shard's replica. Throws DataLossError if the replica has lost data. */
  async start(
    raftGroup: RaftGroupId,
    nodes: readonly NodeId[],
    { id, bootstrap }: RunningMember,
  ): Promise<void> {
    const { options } = this
    const { clock, store } = options
    const replica = await this.openReplica(raftGroup, bootstrap)
    const restored = await this.restore(replica, bootstrap)
    // Nothing is awaited from here on, so that `onLeadership` cannot be called before the scheduler
    // exists.
    const parts: { scheduler?: LeaderScheduler } = {}
    const pump = (): void => parts.scheduler && this.wake(parts.scheduler)
    const wakeAt = (wallMs: number): void =>
      parts.scheduler && options.wakeups.wakeAt(parts.scheduler, wallMs)
    const countTerm = this.counters.watch(replica)
    const handle = options.host.addRaftGroup({
      id: raftGroup,
      core: this.createRaftCore(id, restored),
      machine: replica,
      followsLazily: true,
      mayPostpone: () => replica.isPostponed && !this.executing.sessionWith(raftGroup).hasWork,
      onLeadership: ({ role, term }) => {
        const leading = role === 'leader'
        this.locals.get(raftGroup)?.leadershipChanged()
        if (leading) countTerm(term)
        if (leading) replica.ledTerm = term
        if (leading) parts.scheduler?.lead(term)
        else parts.scheduler?.follow()
        options.emit({ type: 'leader', group: raftGroup, leading, term })
        if (leading) options.metadata.recordLeader(raftGroup, term)
        pump()
      },
    })
    const proposer = this.createProposer(handle, replica)
    const session = this.executing.sessionWith(raftGroup)
    const limits = this.limits.createShardLimits(raftGroup, replica, proposer, pump)
    const { hosts, keys } = this.limits.createResourceQueues()
    const sources = this.createWorkSources(handle, replica, { pump, wakeAt, limits, keys })
    const scheduler = new LeaderScheduler({
      ...sources,
      handle,
      replica,
      proposer,
      session,
      clock,
      clocks: options.clocks,
      slots: this.pace,
      slotTurns: this.slotTurns,
      scheduleSteps: this.pace.scheduleSteps,
      currentSession: (node) => options.peers.sessionOf(node),
      holds: this.holds,
      limits,
      hosts,
      keys,
      archive: options.archiver.ofRaftGroup(raftGroup),
      agingMsOf: this.agingMsOf,
      clusterLevel: options.level,
      stepGapMsMax: chooseStepGapMsMax(clock),
      schedules: this.schedules,
      allowsOwedRuns: () => options.allows('owedRuns'),
      warn: options.warn,
      wakeAt,
    })
    parts.scheduler = scheduler
    replica.bind(handle, () => scheduler.active && pump())
    this.listenTo(replica, handle, sources.work)
    const local = new LocalShard({
      handle,
      replica,
      proposer,
      store,
      clock,
      ...sources,
      limits: this.limits.view,
      limiter: limits,
      timeSources: createTimeSources(() => this.queues, options.environment.random),
      backpressure: this.backpressure,
      onCreations: (count) => options.background.noteCreations(count),
      isSlowStart: (atMs) => this.slowStart.rateAt(atMs) < Infinity,
      hostRateOf: (host) => this.limits.connections.estimateRateMax(host),
      nodeId: options.self,
      bounds: new RetentionCounts(this.queues),
      reasons: this.limits.createWaitReasons(replica, limits, hosts),
    })
    this.locals.set(raftGroup, local)
    this.shards.set(raftGroup, { local, scheduler, session, limits, ...sources })
    const isFirst = restored.hardState.term === 0 && bootstrap.voters.length > 0
    if (isFirst && nodes[0] === options.self) handle.campaign()
  }

  private wake(scheduler: LeaderScheduler): void {
    if (scheduler.hasWorkers) this.options.wakeups.hurry(scheduler)
    this.options.wakeups.soon(scheduler)
  }

  private openReplica(raftGroup: RaftGroupId, bootstrap: Membership): Promise<ShardReplica> {
    const { options, flushScheduler } = this
    const { clock, store, onFatal, stateFormat, background } = options
    const parts = {
      group: raftGroup,
      store,
      clock,
      bootstrap,
      onFatal,
      flushScheduler,
      stateFormat,
      backlogBudget: () => this.computeBacklogBudget(),
      stagesChunks: () => options.allows('stagedChunks'),
    }
    return ShardReplica.open({ ...parts, background, tracer: options.environment.tracer })
  }

  private computeBacklogBudget(): BacklogBudget {
    const { environment, topology, self } = this.options
    const placedCount = topology.placement.filter((nodes) => nodes.includes(self)).length
    return environment.backlogBudget?.(Math.max(placedCount, this.locals.size)) ?? unlimitedBudget
  }

  private readonly agingMsOf = (namespace: string, queue: string): number =>
    agingMs(this.queues.queue(namespace, queue)?.message)

  /**
   * Creates a shard's Raft core. Followers learn of a commit only with the next message or
   * heartbeat. That is soon enough, because the leader answers the calls and sends lease
   * revocations itself.
   */
  private createRaftCore(self: RunningMember['id'], restored: RestoredState) {
    const seed = this.options.environment.random(0, 2 ** 31)
    return createRaftNode(
      { ...this.options.raftConfig, self, seed, announcesCommits: false },
      restored,
    )
  }

  private listenTo(replica: ShardReplica, handle: RaftGroupHandle, work: WorkerMatcher): void {
    replica.listen({
      revoked: (leases) => this.onRevoked(handle, work, leases),
      applied: ({ term }, summary) => {
        if (term === replica.ledTerm) this.backpressure.noteStarts(summary)
      },
    })
    this.history.follow(replica, () => handle.isLeader && replica.appliedTerm === replica.ledTerm)
  }

  private createProposer(handle: RaftGroupHandle, replica: ShardReplica): Proposer {
    // After a restart, the shard may know of a higher feature level than this node's metadata
    // replica has applied.
    const level = (): number => Math.max(this.options.level(), replica.machine.level)
    return new Proposer(handle, this.options.quorumBoundedClock, level, replica.entries.encode)
  }

  /**
   * Stops a replica that has left its Raft group. Returns false, without stopping it, while this
   * node has attempts whose results the shard has not recorded.
   */
  async end(raftGroup: RaftGroupId): Promise<boolean> {
    const shard = this.shards.get(raftGroup)
    if (shard === undefined) return true
    if (shard.session.hasWork) return false
    this.shards.delete(raftGroup)
    this.locals.delete(raftGroup)
    this.history.unfollow(raftGroup)
    shard.scheduler.follow()
    this.options.wakeups.remove(shard.scheduler)
    await this.options.host.removeRaftGroup(raftGroup)
    await shard.local.replica.stop()
    return true
  }

  /**
   * Creates the components that hand a shard's due tasks to workers and to the executors of other
   * nodes.
   */
  private createWorkSources(
    handle: RaftGroupHandle,
    replica: ShardReplica,
    of: Pick<WorkerMatcherOptions, 'pump' | 'wakeAt' | 'limits' | 'keys'>,
  ): { readonly work: WorkerMatcher; readonly stealing: WorkStealingSource } {
    const { clock } = this.options
    const machine = (): ShardReplica['machine'] => replica.machine
    const work = new WorkerMatcher({
      handle,
      machine,
      clock,
      holds: this.holds,
      rows: () => replica.rows,
      random: this.jitter,
      ...of,
    })
    const isFull = (): boolean => this.executing.room <= 0
    const stealing = new WorkStealingSource({ handle, machine, clock, isFull, pump: of.pump })
    return { work, stealing }
  }

  handles(): RaftGroupHandle[] {
    return [...this.shards.values()].map(({ local }) => local.handle)
  }

  private async restore(replica: ShardReplica, bootstrap: Membership): Promise<RestoredState> {
    const { shard, membership } = replica.durable
    const durable = {
      index: shard.appliedIndex as LogIndex,
      term: shard.appliedTerm as Term,
      membership: asMembership(membership),
    }
    try {
      return await this.options.restoreRaftGroup(replica.group, durable, bootstrap)
    } catch (error) {
      await replica.stop()
      throw error
    }
  }

  /** Returns the shards that this node leads and that have more due tasks than it can run. */
  backlogged(): RaftGroupId[] {
    return [...this.shards]
      .filter(([, { stealing }]) => stealing.hasBacklog)
      .map(([raftGroup]) => raftGroup)
  }

  /** Counts the due tasks that no pause or limit holds back, in the shards that this node leads. */
  private waitingCount(): number {
    let count = 0
    for (const { local } of this.shards.values()) {
      if (local.handle.isLeader) count += local.replica.machine.readyCount
    }
    return count
  }

  /**
   * Returns the latest known version of a task that another leader granted to this node. Returns
   * undefined if the local replica shows that the lease has already ended.
   */
  private readLatestTask(raftGroup: RaftGroupId, granted: TaskRecord): TaskRecord | undefined {
    const token = granted.lease?.token ?? 0
    const replica = this.shards.get(raftGroup)?.local.replica
    if (replica === undefined || replica.appliedIndex < token) return granted
    const task = replica.machine.readTask(granted.key)
    return task?.lease?.token === token ? task : undefined
  }

  private onRevoked(
    handle: RaftGroupHandle,
    work: WorkerMatcher,
    leases: readonly RevokedLease[],
  ): void {
    const raftGroup = handle.id
    work.notifyRevoked(leases.map(({ sessionId }) => sessionId))
    this.executing.revoke(raftGroup, leases)
    if (!handle.isLeader) return
    // Notify the executors on other nodes directly. Those nodes may have no replica of the shard,
    // or may apply the revocation late.
    const sessions = this.locals.get(raftGroup)?.replica.machine.sessions
    const byNode = new Map<NodeId, RevokedLease[]>()
    for (const lease of leases) {
      const node = (sessions?.get(lease.sessionId)?.nodeId ?? 0) as NodeId
      if (node === 0 || node === this.options.self || isWorkerSession(lease.sessionId)) continue
      byNode.set(node, [...(byNode.get(node) ?? []), lease])
    }
    for (const [node, theirs] of byNode)
      void this.options.cluster.tryCall(node, 'revoke', { group: raftGroup, leases: theirs })
  }

  /**
   * Called when an attempt has ended and freed a slot. It wakes the attempt's shard first, and then
   * all shards with ready tasks.
   */
  private onResult(raftGroup: RaftGroupId): void {
    const own = this.shards.get(raftGroup)
    if (own !== undefined) this.options.wakeups.soon(own.scheduler)
    this.onSlotFree()
  }

  onSlotFree(): void {
    // Wake the shards only once for all slots that come free in this event loop turn.
    if (this.isWakeScheduled) return
    this.isWakeScheduled = true
    this.options.clock.soon(() => {
      this.isWakeScheduled = false
      for (const { scheduler, local } of this.shards.values()) {
        const isWaiting = local.replica.machine.readyCount > 0 || scheduler.waitsForResources
        if (isWaiting) this.options.wakeups.soon(scheduler)
      }
    })
  }

  /**
   * Called when a host or a concurrency key has capacity again. Tasks of any shard may be waiting
   * for it.
   */
  private onRoom(): void {
    for (const { scheduler } of this.shards.values()) {
      if (scheduler.waitsForResources) this.options.wakeups.soon(scheduler)
    }
  }

  /**
   * Wakes all schedulers after a resource has changed, for example when a queue was paused or
   * resumed.
   */
  resourcesChanged(): void {
    for (const { scheduler, limits } of this.shards.values()) {
      limits.resourcesChanged()
      this.options.wakeups.soon(scheduler)
    }
  }

  /**
   * Notifies all schedulers that a peer has a new process, and therefore a new executor session.
   */
  sessionsChanged(): void {
    for (const { scheduler } of this.shards.values()) {
      scheduler.sessionsChanged()
      this.options.wakeups.soon(scheduler)
    }
  }

  backgroundJobs(): BackgroundJob[] {
    const { options, locals } = this
    return [
      { name: 'sweep leases', everyMs: sweepIntervalMs, run: () => this.sweepLeases() },
      { name: 'drive sessions', run: () => this.driveSessions() },
      createLoadJob(options, locals),
      createDueRowReader(this.options, this.locals),
      this.prefetcher,
      this.backpressure,
      ...createBacklogJobs(options, locals),
      createFlushJob(options, locals),
      createCatchUpJob(options, locals),
      createBackfillJob(options, locals),
    ]
  }

  /** Makes sure that results are reported and sessions renewed, even if nothing else happens. */
  driveSessions(): void {
    for (const { scheduler, session, local } of this.shards.values()) {
      if (scheduler.active) this.options.wakeups.soon(scheduler)
      // A follower that runs attempts for another leader keeps its replica up to date, in order to
      // learn when they are cancelled.
      else if (session.hasWork) void local.handle.catchUp()
    }
    this.executing.reportToLeaders()
  }

  /**
   * Finds the leases that this node holds without running an attempt, which happens when the
   * response to their grant was lost.
   */
  sweepLeases(): void {
    for (const [raftGroup, { scheduler, session, local }] of this.shards) {
      scheduler.sweep()
      if (!scheduler.active && session.hasIdleLease(local.replica.machine))
        this.stealer.checkIdleLeases(raftGroup)
    }
  }

  async stop(): Promise<void> {
    this.stealer.stop()
    for (const { local } of this.shards.values()) await local.replica.stop()
    await this.history.saveNow()
  }
}

function agingMs(queue: QueueMessage | undefined): number {
  return durationMs(queue?.priorityAging) ?? apiLimits.priorityAgingMsDefault
}
