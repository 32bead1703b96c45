// The registry of the shard replicas on this node, and of the parts that they share, such as the
// executor. It opens and stops replicas, and assemble-shard.ts connects each to those parts.

import type { RaftGroupId, LogIndex, NodeId, Term } from '#base/brand'
import { DisabledTargets } from '#engine/catalog/disabled-targets'
import { ActivePauses } from '#engine/catalog/active-pauses'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { type QueueMessage, ResourceView } from '#engine/catalog/resource-view'
import { drainOf, type Topology } from '#engine/cluster/metadata/topology'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { durationMs } from '#engine/kernel/wire-time'
import { NodeHistory } from '#engine/shard/history/node-history'
import { LaneTurns } from '#engine/dispatch/slots/lane-turns'
import type { LocalShard } from '#engine/leader/local-shard'
import { EarlyConnections } from '#engine/leader/early-connections'
import type { Prefetcher } from '#engine/leader/prefetcher'
import { ScheduleCache, createTimeSources } from '#engine/leader/schedules/schedule-times'
import { queuedHostsMax } from '#engine/delivery/handshake-backlog'
import { UpcomingHosts } from '#engine/leader/upcoming-hosts'
import { type BacklogBudget, unlimitedBudget } from '#engine/shard/backlog-budget'
import { FlushScheduler } from '#engine/shard/flush-scheduler'
import { asMembership } from '#engine/shard/flusher'
import { ShardReplica } from '#engine/shard/replica'
import { apiLimits } from '#proto'
import type { Membership, RestoredState } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import { TaskCounters } from '../counters/metrics-counters.ts'
import type { NodeContext } from './node-context.ts'
import { NodeLimits } from './node-limits.ts'
import { EgressFailover } from '../executor/egress-failover.ts'
import { NodeExecutor } from '../executor/node-executor.ts'
import { RelayDesk } from '../executor/relay-desk.ts'
import {
  createBackfillJob,
  createCatchUpJob,
  createDueRowReader,
  createFlushJobs,
  createLoadJob,
  createOldBacklogJob,
  createOldIndexJob,
  createPrefetcher,
  createRemovalJob,
} from './replica-jobs.ts'
import type { RunningMember } from './replica-manager.ts'
import { SlowStart } from '#engine/dispatch/slots/slow-start'
import { WorkStealer } from '../executor/work-stealer.ts'
import { DispatchLoop } from './dispatch-loop.ts'
import { LeaseUpkeep, type RunningShard } from './lease-upkeep.ts'
import { assembleShard } from './assemble-shard.ts'
import { BacklogWatch } from './backlog-watch.ts'

export interface NodeParts extends NodeContext {
  readonly shards: ShardSet
}

export class ShardSet {
  readonly locals = new Map<RaftGroupId, LocalShard>()
  readonly shards = new Map<RaftGroupId, RunningShard>()
  readonly node: NodeContext
  readonly pauses: ActivePauses
  readonly schedules: ScheduleCache
  readonly prefetcher: Prefetcher
  private readonly early: EarlyConnections
  readonly limits: NodeLimits
  readonly queues: ResourceView
  readonly slotTurns = new LaneTurns()
  readonly dispatch: DispatchLoop
  readonly leases: LeaseUpkeep
  readonly slowStart: SlowStart
  readonly executing: NodeExecutor
  readonly egress: EgressFailover
  readonly relays: RelayDesk
  readonly stealer: WorkStealer
  readonly counters: TaskCounters
  readonly backlog: BacklogWatch
  readonly history: NodeHistory
  readonly flushScheduler = new FlushScheduler()

  constructor(node: NodeContext) {
    this.node = node
    this.counters = new TaskCounters(node.config.metrics.queuesMax)
    this.limits = new NodeLimits(node, {
      agingMsOf: this.agingMsOf,
      onRoom: () => this.dispatch.onRoom(),
    })
    const { clock, quorumBoundedClock } = node
    const budget = this.computeBacklogBudget
    this.backlog = new BacklogWatch({ clock, warn: node.warn, shards: this.locals, budget })
    const file = node.environment.historyFile?.(node.files)
    this.history = NodeHistory.open({ clock: quorumBoundedClock, file, warn: node.warn })
    // The table is read lazily, because the metadata group starts later.
    const table = (): ResourceReader => node.resources.table
    const refresh = (timeoutMs: number): Promise<void> => node.resources.refresh(timeoutMs)
    const pauses = new ActivePauses(
      { table, refresh, isCurrent: () => node.metadata.isCurrent },
      quorumBoundedClock,
    )
    this.pauses = pauses
    const view = (): ResourceView => new ResourceView(node.resources)
    this.schedules = new ScheduleCache(createTimeSources(view, node.environment.random))
    const targets = new DisabledTargets({ store: () => node.resources, clock, warn: node.warn })
    this.early = this.createEarlyConnections()
    const upcoming = this.createUpcomingHosts(targets)
    this.prefetcher = createPrefetcher(node, this.locals, this.schedules, upcoming)
    const slowStart = new SlowStart(quorumBoundedClock, () => pauses.clusterResumedMs)
    this.slowStart = slowStart
    const session = {
      sessionId: node.sessionId,
      nodeId: node.self,
      ttlMs: node.config.timing.sessionTtlMs,
      clock,
      router: () => node.router,
    }
    this.egress = new EgressFailover({
      ...session,
      self: node.self,
      cluster: () => node.cluster,
      listPeers: () => listSendingPeers(node),
      // The allowed hosts and the secrets come from the metadata, so it must have caught up.
      steal: async (raftGroup, lease) =>
        node.startedMetadata?.isCurrent === true
          ? await this.stealer.takeOffered(raftGroup, lease)
          : 'REFUSED',
      connections: this.limits.connections,
      limits: this.limits.view,
      refund: ({ group, task }, heldMs) =>
        this.shards.get(group)?.limits.permits?.refundStart(task, heldMs),
      warn: node.warn,
      onFatal: node.onFatal,
    })
    this.relays = new RelayDesk({
      ...session,
      local: node.executor,
      hasRoom: () => node.startedMetadata?.isCurrent === true && this.executing.room > 0,
      onEnd: () => this.dispatch.onSlotFree(),
    })
    this.executing = new NodeExecutor({
      ...session,
      egress: this.egress,
      executor: node.executor,
      slotsMax: () => node.config.webhook.concurrency,
      connections: this.limits.connections,
      slowStart,
      tracer: node.environment.tracer,
      targets,
      cluster: () => node.startedMetadata?.state,
      onStart: (task) => upcoming?.noteStart(task),
      random: this.jitter,
      isLedHere: (raftGroup) => this.shards.get(raftGroup)?.scheduler.active === true,
      onResult: (raftGroup) => this.onResult(raftGroup),
    })
    this.dispatch = new DispatchLoop(node, this.shards, slowStart)
    this.leases = new LeaseUpkeep(node, this)
    this.stealer = new WorkStealer({
      ...session,
      executor: this.executing,
      isLedHere: (raftGroup) => this.locals.get(raftGroup)?.handle.isLeader === true,
      isSettled: (raftGroup) => this.shards.get(raftGroup)?.scheduler.isSettled !== false,
      isBusy: () =>
        node.stopping ||
        node.isMigrating ||
        node.isDrained() ||
        node.health.aside.isAside ||
        this.waitingCount() > 0 ||
        // Stolen tasks do not pass this node's wait list for handshakes.
        (node.executor.handshakes?.room ?? Infinity) < queuedHostsMax / 2,
      newest: (raftGroup, task) => this.leases.readLatestTask(raftGroup, task),
      onFatal: node.onFatal,
    })
    this.queues = new ResourceView({
      get table() {
        return table()
      },
    })
  }

  private createEarlyConnections(): EarlyConnections {
    const { node, pauses, locals } = this
    return new EarlyConnections({
      self: node.self,
      clock: node.clock,
      pauses,
      listLed: () => {
        const led = [...locals.values()].filter(({ handle }) => handle.isLeader)
        return new Set(led.map(({ replica }) => replica.machine))
      },
      closeUnused: (webhooks) => node.executor.closeUnused?.(webhooks),
    })
  }

  private createUpcomingHosts(targets: DisabledTargets): UpcomingHosts | undefined {
    const { node, pauses, limits } = this
    const idleConnectionsMax = node.environment.idleConnectionsMax?.()
    if (idleConnectionsMax === undefined) return undefined
    return new UpcomingHosts({
      idleConnectionsMax,
      pauses,
      targets,
      connections: limits.connections,
      early: this.early,
      connectAhead: (webhooks) => {
        if (node.config.webhook.connectAhead) node.executor.connectAhead?.(webhooks)
      },
    })
  }

  /** Returns whether every shard placed on this node has started and has a leader. */
  areLed({ shards, placement }: Topology): boolean {
    const here = placement.filter((nodes) => nodes.includes(this.node.self)).length
    if (shards === 0 || this.shards.size < here) return false
    return [...this.shards.values()].every(({ local }) => local.handle.leader !== 0)
  }

  readonly jitter = (): number =>
    this.node.environment.jitter ?? this.node.environment.random(0, 65_536)

  /** Starts a shard's replica. Throws DataLossError if the replica has lost data. */
  async start(
    raftGroup: RaftGroupId,
    nodes: readonly NodeId[],
    { id, bootstrap }: RunningMember,
  ): Promise<void> {
    const replica = await this.openReplica(raftGroup, bootstrap)
    const restored = await this.restore(replica, bootstrap)
    const shard = assembleShard(this, replica, id, restored)
    this.locals.set(raftGroup, shard.local)
    this.shards.set(raftGroup, shard)
    const isFirst = restored.hardState.term === 0 && bootstrap.voters.length > 0
    if (isFirst && nodes[0] === this.node.self) shard.local.handle.campaign()
  }

  private openReplica(raftGroup: RaftGroupId, bootstrap: Membership): Promise<ShardReplica> {
    const { node, flushScheduler } = this
    const { clock, store, onFatal, stateFormat, background } = node
    const parts = {
      group: raftGroup,
      store,
      clock,
      bootstrap,
      onFatal,
      flushScheduler,
      stateFormat,
      backlogBudget: this.computeBacklogBudget,
      stagesChunks: () => node.allows('stagedChunks'),
    }
    return ShardReplica.open({ ...parts, background, tracer: node.environment.tracer })
  }

  private readonly computeBacklogBudget = (): BacklogBudget => {
    const { topology, self, environment } = this.node
    const placedCount = topology.placement.filter((nodes) => nodes.includes(self)).length
    const count = Math.max(placedCount, this.locals.size)
    const budget = environment.backlogBudget?.(count) ?? unlimitedBudget
    // One coordinator may hold the limited lines of all nodes, and has memory for those of three.
    const nodeCount = new Set(topology.placement.flat()).size
    return { ...budget, linesMax: budget.linesMax / Math.max(1, nodeCount / 3) }
  }

  readonly agingMsOf = (namespace: string, queue: string): number =>
    agingMs(this.queues.queue(namespace, queue)?.message)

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
    this.node.wakeups.remove(shard.scheduler)
    await this.node.host.removeRaftGroup(raftGroup)
    await shard.local.replica.stop()
    return true
  }

  /** Whether a replica is still loading its backlog. Peers keep their leaderships meanwhile. */
  get isLoading(): boolean {
    return [...this.locals.values()].some(({ replica }) => replica.isLoading)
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
      return await this.node.restoreRaftGroup(replica.group, durable, bootstrap)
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
      if (local.handle.isLeader) count += local.replica.due.runnableCount
    }
    return count
  }

  /**
   * Called when an attempt has ended and freed a slot. It wakes the attempt's shard first, and then
   * all shards with ready tasks.
   */
  private onResult(raftGroup: RaftGroupId): void {
    const own = this.shards.get(raftGroup)
    if (own !== undefined) this.node.wakeups.soon(own.scheduler)
    this.dispatch.onSlotFree()
  }

  /**
   * Wakes all schedulers after a resource has changed, for example when a queue was paused or
   * resumed.
   */
  resourcesChanged(): void {
    const { wakeups } = this.node
    for (const { scheduler, limits, local } of this.shards.values()) {
      limits.resourcesChanged()
      // The nodes' batches end at different times. If a resumed backlog waited for them, one node
      // would use up its keys' limits before the others had asked for their more urgent tasks.
      if (local.replica.due.lanes.countWaitLists('pause') > 0) wakeups.withoutBatch(scheduler)
      else wakeups.soon(scheduler)
    }
  }

  /**
   * Notifies all schedulers that a peer has a new process, and therefore a new executor session.
   */
  sessionsChanged(): void {
    for (const { scheduler } of this.shards.values()) {
      scheduler.sessionsChanged()
      this.node.wakeups.soon(scheduler)
    }
  }

  backgroundJobs(): BackgroundJob[] {
    const { node, locals } = this
    return [
      ...this.dispatch.backgroundJobs(),
      ...this.leases.backgroundJobs(),
      createLoadJob(node, locals),
      createDueRowReader(this.node, this.locals),
      this.prefetcher,
      this.early,
      this.backlog,
      createRemovalJob(node, locals),
      createOldBacklogJob(node, locals),
      createOldIndexJob(node, locals),
      ...createFlushJobs(node, locals),
      createCatchUpJob(node, locals),
      createBackfillJob(node, locals),
    ]
  }

  async stop(): Promise<void> {
    this.stealer.stop()
    for (const { local } of this.shards.values()) await local.replica.stop()
    await this.history.saveNow()
  }
}

/**
 * Lists the peers that could send for this node. Other zones come first, because a zone's nodes
 * usually share their way out. Equal peers follow in a ring, so work does not come straight back.
 * A drained peer is listed only if no other is left. An isolated one may still answer pings, but it
 * reaches no leader, so every offer to it would end in doubt.
 */
export function listSendingPeers({ self, topology, peers }: NodeContext): NodeId[] {
  const { nodes } = topology
  const at = nodes.findIndex(({ id }) => id === self)
  const rank = ({ id, zone }: Topology['nodes'][number]): number =>
    2 * Number(peers.get(id as NodeId)?.isDraining === true) + Number(zone === nodes[at]?.zone)
  const living = [...nodes.slice(at + 1), ...nodes.slice(0, Math.max(0, at))]
    .sort((a, b) => rank(a) - rank(b))
    .map(({ id }) => id as NodeId)
    .filter((id) => peers.isAlive(id) && peers.get(id)?.vitals?.isolated !== true)
  const active = living.filter((id) => drainOf(topology, id) === undefined)
  return active.length > 0 ? active : living
}

function agingMs(queue: QueueMessage | undefined): number {
  return durationMs(queue?.priorityAging) ?? apiLimits.priorityAgingMsDefault
}
