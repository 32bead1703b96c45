// The shards that live on this node: started, led, maintained, stopped together.
// Owns: their parts and the executor's slots.  Does not: decide placement (directory/) or serve
// clients.

import type { GroupId, LogIndex, NodeId, Term } from '#base/brand'
import type { Clock } from '#base/clock'
import type { RandomInt } from '#base/prng'
import { DisabledTargets } from '#engine/catalog/disabled-targets'
import type { Holds } from '#engine/catalog/holds'
import type { ResourceReader, ResourceStore } from '#engine/catalog/resource-store'
import { type QueueMessage, ResourceView } from '#engine/catalog/resource-view'
import { RetentionCounts } from '#engine/catalog/retention-counts'
import { restoreGroup } from '#engine/cluster/membership/restore-group'
import type { Topology } from '#engine/cluster/metadata/topology'
import type { Router } from '#engine/cluster/router'
import type { Executor } from '#engine/delivery/attempt'
import { CircuitBreakers } from '#engine/delivery/circuit-breaker'
import { durationMs } from '#engine/kernel/wire-time'
import type { ClockQuorum } from '#engine/scheduler/clock-quorum'
import type { ExecutorSession } from '#engine/scheduler/executor-session'
import { LeaderScheduler } from '#engine/scheduler/leader-scheduler'
import { GrantLimits } from '#engine/scheduler/limits/grant-limits'
import { LimitView } from '#engine/scheduler/limits/limit-view'
import { allowanceLimits } from '#engine/scheduler/limits/rate-limiter'
import {
  concurrencyKeys,
  type LimitedResource,
  ResourceQueues,
} from '#engine/scheduler/limits/resource-queues'
import { limitWaitList } from '#engine/scheduler/limits/wait-list-names'
import { LocalShard } from '#engine/scheduler/local-shard'
import type { ScheduleCache } from '#engine/scheduler/schedules/schedule-times'
import type { WaitReasons } from '#engine/scheduler/stats/task-hold'
import { isWorkerSession } from '#engine/scheduler/work-calls'
import { WorkStealingSource } from '#engine/scheduler/work-stealing'
import { WorkerMatcher, type WorkerMatcherOptions } from '#engine/scheduler/worker-matcher'
import { FlushTurns } from '#engine/shard/flush-scheduler'
import { Proposer } from '#engine/shard/proposer'
import { asMembership, ShardReplica } from '#engine/shard/replica'
import type { RevokedLease, TaskRecord } from '#machine'
import { apiLimits, shardOf } from '#proto'
import { createRaftNode, type Membership, type RaftConfig, type RestoredState } from '#raft/core'
import type { GroupHandle, Host } from '#raft/host'
import type { RecoveredGroup } from '#raft/host/ports'
import type { StateStore } from '#storage'
import { AdaptiveRate } from './adaptive-rate.ts'
import type { Replica } from './leaderships.ts'
import { NodeExecutor } from './node-executor.ts'
import { raftConfigOfShard } from './raft-options.ts'
import type { RunningMember } from './replica-manager.ts'
import { SlowStart } from './slow-start.ts'
import type { WakeupScheduler } from './wakeup-scheduler.ts'
import { WorkStealer } from './work-stealer.ts'

/** Leases that nothing runs under are looked for this often. */
const sweepIntervalMs = 2_000

export interface ShardSetOptions {
  readonly self: NodeId
  readonly sessionId: number
  readonly sessionTtlMs: number
  readonly host: Host
  readonly store: StateStore
  readonly recovered: ReadonlyMap<GroupId, RecoveredGroup>
  readonly clock: Clock
  readonly random: RandomInt
  readonly clocks: ClockQuorum
  readonly quorumBoundedClock: Clock
  readonly holds: Holds
  readonly resources: () => ResourceReader
  readonly shardCount: () => number
  /** There is no other node. */
  readonly isAlone: () => boolean
  readonly router: () => Router
  readonly pulse: WakeupScheduler
  readonly executor: Executor
  /** An operator wants this node to take no more. */
  readonly isDrained: () => boolean
  readonly webhook: { readonly concurrency: number; readonly connectionsPerOrigin: number }
  /** There once the node has its directory. */
  readonly door: () => ResourceStore
  /** Tells another node that leases of its executor are gone. */
  readonly revoke: (node: NodeId, group: GroupId, leases: readonly RevokedLease[]) => void
  readonly raftConfig: RaftConfig
  /** Every node knows what is new in the commands of shards (TOPOLOGY-17). */
  readonly hasNews: () => boolean
  readonly currentSession: (node: NodeId) => number | undefined
  readonly schedules: ScheduleCache
  readonly onFatal: (error: unknown) => void
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  readonly onLeader: (group: GroupId, leading: boolean, term: number) => void
}

export interface RunningShard {
  readonly local: LocalShard
  readonly duties: LeaderScheduler
  readonly session: ExecutorSession
  readonly surplus: WorkStealingSource
  /** The nodes of its first placement; the first is the preferred leader. */
  readonly nodes: readonly NodeId[]
}

export class ShardSet {
  readonly locals = new Map<GroupId, LocalShard>()
  readonly shards = new Map<GroupId, RunningShard>()
  private readonly o: ShardSetOptions
  private readonly limits: LimitView
  private readonly queues: ResourceView
  /** How much of the executor each host may have. */
  readonly gates: CircuitBreakers
  /** How much each concurrency key may have, as far as answers lowered it. */
  private readonly keyGates = new CircuitBreakers({ concurrency: Infinity, perHostMax: Infinity })
  /** How many attempts it starts while clients wait. */
  private readonly rate: AdaptiveRate
  readonly executing: NodeExecutor
  readonly taker: WorkStealer
  private sweptAtMs = 0
  private flushFrom = 0
  private readonly flushTurns = new FlushTurns()
  private slotsCame = false
  private calls = 0

  constructor(options: ShardSetOptions) {
    this.o = options
    const { concurrency, connectionsPerOrigin: perHostMax } = options.webhook
    this.gates = new CircuitBreakers({ concurrency, perHostMax })
    const { clock, isAlone, holds, quorumBoundedClock } = options
    const slowStart = new SlowStart(quorumBoundedClock, () => holds.clusterResumedMs)
    this.rate = new AdaptiveRate(clock, { waiting: () => this.dueCount(), isAlone, slowStart })
    options.pulse.watch(() => {
      let calls = 0
      for (const local of this.locals.values()) calls += local.callCount
      const hasCallers = calls > this.calls
      this.calls = calls
      const nextMs = this.rate.stepped(options.clock.monotonicMs(), hasCallers)
      if (nextMs > 0) this.slotCame()
      return nextMs
    })
    this.executing = this.createExecutor()
    this.taker = this.createTaker()
    this.limits = new LimitView({ table: options.resources })
    const { resources } = options
    this.queues = new ResourceView({
      get table() {
        return resources()
      },
    })
  }

  /** All that are placed here are started and have a leader. */
  areLed({ shards, placement }: Topology): boolean {
    const here = placement.filter((nodes) => nodes.includes(this.o.self)).length
    if (shards === 0 || this.shards.size < here) return false
    return [...this.shards.values()].every(({ local }) => local.handle.leader !== 0)
  }

  replicas(): readonly Replica[] {
    return [...this.shards.values()].map(({ local, nodes }) => ({ handle: local.handle, nodes }))
  }

  /** Throws DataLossError when the replica is not what it was. */
  async start(
    group: GroupId,
    nodes: readonly NodeId[],
    { id, bootstrap }: RunningMember,
  ): Promise<void> {
    const { o, flushTurns } = this
    const { clock, store, onFatal } = o
    const replica = await ShardReplica.open({ group, store, clock, bootstrap, onFatal, flushTurns })
    const restored = await this.restore(replica, bootstrap)
    const core = createRaftNode(raftConfigOfShard(o, id), restored)
    // No turn passes between here and the end: no leadership is announced before the duties exist.
    const parts: { duties?: LeaderScheduler } = {}
    const handle = o.host.addGroup({
      id: group,
      core,
      machine: replica,
      onLeadership: (change) => {
        this.locals.get(group)?.leadershipChanged()
        if (change.role === 'leader') parts.duties?.lead(change.term)
        else parts.duties?.follow()
        o.onLeader(group, change.role === 'leader', change.term)
        if (parts.duties !== undefined) o.pulse.soon(parts.duties)
      },
    })
    const proposer = new Proposer(handle, o.quorumBoundedClock, o.hasNews)
    const session = this.executing.sessionWith(group)
    const pump = (): void => {
      if (parts.duties !== undefined) o.pulse.soon(parts.duties)
    }
    const grants = this.limitsOf(group, replica, () => parts.duties)
    const hosts = this.turnsAt(this.gates)
    const keys = this.turnsAt(this.keyGates, concurrencyKeys)
    const desks = this.desksOf(handle, replica, { pump, limits: grants, keys })
    const duties = new LeaderScheduler({
      ...desks,
      handle,
      replica,
      proposer,
      session,
      clock,
      clocks: o.clocks,
      slots: this.executing.slots,
      currentSession: o.currentSession,
      holds: o.holds,
      ...{ limits: grants, hosts, keys },
      agingMsOf: (namespace, queue) => agingMs(this.queues.queue(namespace, queue)?.message),
      schedules: o.schedules,
      warn: o.warn,
      wakeAt: (wallMs) => o.pulse.wakeAt(wallMs),
    })
    parts.duties = duties
    replica.bind(handle, () => o.pulse.soon(duties))
    replica.listen({
      revoked: (leases) => {
        desks.work.revoked(leases.map(({ sessionId }) => sessionId))
        this.executing.revoke(group, leases)
        if (handle.isLeader) this.revokeElsewhere(group, leases)
      },
    })
    o.pulse.add(duties)
    const more = { limits: this.limits, bounds: new RetentionCounts(this.queues), ...desks }
    const local = new LocalShard({
      ...{ handle, replica, proposer, store, clock, ...more },
      reasons: this.reasonsOf(replica, grants, { hosts, keys }),
    })
    this.locals.set(group, local)
    this.shards.set(group, { local, duties, session, nodes, surplus: desks.surplus })
    const isFirst = restored.hardState.term === 0 && bootstrap.voters.length > 0
    if (isFirst && nodes[0] === o.self) handle.campaign()
  }

  /**
   * Ends a replica that is no member any more. False: attempts run here whose results its group has
   * not recorded yet; ask again.
   */
  async end(group: GroupId): Promise<boolean> {
    const shard = this.shards.get(group)
    if (shard === undefined) return true
    if (shard.session.hasWork) return false
    this.shards.delete(group)
    this.locals.delete(group)
    shard.duties.follow()
    this.o.pulse.remove(shard.duties)
    await this.o.host.removeGroup(group)
    await shard.local.replica.stop()
    return true
  }

  private limitsOf(
    group: GroupId,
    replica: ShardReplica,
    duties: () => LeaderScheduler | undefined,
  ): GrantLimits {
    const { o } = this
    const { clock } = o
    return new GrantLimits({
      view: this.limits,
      clock,
      homeOf: (place) => shardOf('', place, o.shardCount()) as GroupId,
      used: (place) => replica.machine.leasesAt(place),
      waiting: (place) => replica.machine.heldCount(limitWaitList(place)),
      placeLeases: (placeOf) => replica.machine.placeLeases(placeOf),
      ask: async (home, asks) => {
        const deadlineMs = clock.monotonicMs() + allowanceLimits.timeoutMs
        const request = { shard: group, asks }
        return (await o.router().call(home, 'allowances', request, deadlineMs)).allowances
      },
      onNews: () => {
        const waiting = duties()
        if (waiting !== undefined) o.pulse.soon(waiting)
      },
    })
  }

  /** Where workers, and other nodes' executors, get what is due. */
  private desksOf(
    handle: GroupHandle,
    replica: ShardReplica,
    of: Pick<WorkerMatcherOptions, 'pump' | 'limits' | 'keys'>,
  ): { readonly work: WorkerMatcher; readonly surplus: WorkStealingSource } {
    const { clock, holds, random, pulse } = this.o
    const machine = (): ShardReplica['machine'] => replica.machine
    const work = new WorkerMatcher({
      handle,
      machine,
      clock,
      holds,
      random: () => random(0, 65_536),
      ...of,
      wakeAt: (wallMs) => pulse.wakeAt(wallMs),
    })
    const isFull = (): boolean => this.executing.room <= 0
    const surplus = new WorkStealingSource({ handle, machine, clock, isFull, pump: of.pump })
    return { work, surplus }
  }

  handles(): GroupHandle[] {
    return [...this.shards.values()].map(({ local }) => local.handle)
  }

  private async restore(replica: ShardReplica, bootstrap: Membership): Promise<RestoredState> {
    const { o } = this
    const { shard, membership } = replica.durable
    const restored = restoreGroup({
      group: replica.group,
      recovered: o.recovered.get(replica.group),
      durable: {
        index: shard.appliedIndex as LogIndex,
        term: shard.appliedTerm as Term,
        membership: asMembership(membership),
      },
      bootstrap,
      write: (writes) => o.host.write(writes),
      store: o.store,
    })
    try {
      return await restored
    } catch (error) {
      await replica.stop()
      throw error
    }
  }

  private createExecutor(): NodeExecutor {
    const { o } = this
    return new NodeExecutor({
      sessionId: o.sessionId,
      nodeId: o.self,
      ttlMs: o.sessionTtlMs,
      clock: o.clock,
      executor: o.executor,
      rate: this.rate,
      router: o.router,
      targets: new DisabledTargets({ door: o.door, clock: o.clock, warn: o.warn }),
      random: () => o.random(0, 65_536),
      isLedHere: (group) => this.shards.get(group)?.duties.active === true,
      onResult: (group) => this.resultCame(group),
    })
  }

  private createTaker(): WorkStealer {
    const { o } = this
    return new WorkStealer({
      sessionId: o.sessionId,
      nodeId: o.self,
      ttlMs: o.sessionTtlMs,
      clock: o.clock,
      router: o.router,
      executor: this.executing,
      isLedHere: (group) => this.locals.get(group)?.handle.isLeader === true,
      isSettled: (group) => this.shards.get(group)?.duties.isSettled !== false,
      isBusy: () => o.isDrained() || this.waitingCount() > 0,
      newest: (group, task) => this.newest(group, task),
      onFatal: o.onFatal,
    })
  }

  /** Shards that are led here and have more due than this node can run. */
  surplus(): GroupId[] {
    return [...this.shards].filter(([, { surplus }]) => surplus.hasSurplus).map(([group]) => group)
  }

  /** Tasks that are due in the shards that are led here, and that nothing holds back. */
  private waitingCount(): number {
    let count = 0
    for (const { local } of this.shards.values()) {
      if (local.handle.isLeader) count += local.replica.machine.readyCount
    }
    return count
  }

  /** Those, and what was not collected yet: a herd is known for one by its first step. */
  private dueCount(): number {
    let count = this.waitingCount()
    for (const { local } of this.shards.values()) {
      if (local.handle.isLeader) count += local.replica.machine.uncollectedCount()
    }
    return count
  }

  /** A task that another leader granted to this node, as it is known here by now. */
  private newest(group: GroupId, granted: TaskRecord): TaskRecord | undefined {
    const token = granted.lease?.token ?? 0
    const replica = this.shards.get(group)?.local.replica
    if (replica === undefined || replica.appliedIndex < token) return granted
    const task = replica.machine.readTask(granted.key)
    return task?.lease?.token === token ? task : undefined
  }

  /** Who has a replica would see for itself, but later: followers need not hurry. */
  private revokeElsewhere(group: GroupId, leases: readonly RevokedLease[]): void {
    const sessions = this.locals.get(group)?.replica.machine.sessions
    const byNode = new Map<NodeId, RevokedLease[]>()
    for (const lease of leases) {
      const node = (sessions?.get(lease.sessionId)?.nodeId ?? 0) as NodeId
      if (node === 0 || node === this.o.self || isWorkerSession(lease.sessionId)) continue
      byNode.set(node, [...(byNode.get(node) ?? []), lease])
    }
    for (const [node, theirs] of byNode) this.o.revoke(node, group, theirs)
  }

  /** A slot came free: whoever has tasks waiting may use it, first of all its own shard. */
  private resultCame(group: GroupId): void {
    const own = this.shards.get(group)
    if (own !== undefined) this.o.pulse.soon(own.duties)
    this.slotCame()
  }

  private slotCame(): void {
    // Once for all that come in this turn.
    if (this.slotsCame) return
    this.slotsCame = true
    this.o.clock.soon(() => {
      this.slotsCame = false
      for (const { duties, local } of this.shards.values()) {
        if (local.replica.machine.readyCount > 0) this.o.pulse.soon(duties)
      }
    })
  }

  private reasonsOf(
    replica: ShardReplica,
    limits: GrantLimits,
    { hosts, keys }: { readonly hosts: ResourceQueues; readonly keys: ResourceQueues },
  ): WaitReasons {
    return {
      isThrottledKey: (place) => keys.reasonAt(place) !== undefined,
      throttledUntilMs: (key) => {
        const nowMs = this.o.clock.monotonicMs()
        const untilMs = this.keyGates.shutUntilMs(key)
        return untilMs <= nowMs ? 0 : this.o.clock.wallMs() + Math.ceil(untilMs - nowMs)
      },
      limitKindAt: (place) => limits.blockedAt(place),
      hostReasonAt: (place) => hosts.reasonAt(place),
      hostDelaysOf: (queue) => hosts.delaysOf(replica.machine, queue, this.o.clock.wallMs()),
    }
  }

  private turnsAt(gates: CircuitBreakers, of?: LimitedResource): ResourceQueues {
    const monotonicMs = (): number => this.o.clock.monotonicMs()
    const options = { gates, monotonicMs, onRoom: () => this.roomCame() }
    return new ResourceQueues(of === undefined ? options : { ...options, of })
  }

  /** A host or a key has room for more: tasks of any shard may wait for it. */
  private roomCame(): void {
    for (const { duties } of this.shards.values()) {
      if (duties.waitsForTurns) this.o.pulse.soon(duties)
    }
  }

  /** Something was paused or goes on. */
  resourcesChanged(): void {
    for (const { duties } of this.shards.values()) this.o.pulse.soon(duties)
  }

  /** A peer's process was replaced. */
  sessionsChanged(): void {
    for (const { duties } of this.shards.values()) {
      duties.sessionsChanged()
      this.o.pulse.soon(duties)
    }
  }

  /** Called every fraction of a second. */
  maintain(): void {
    const nowMs = this.o.clock.monotonicMs()
    const sweep = nowMs - this.sweptAtMs >= sweepIntervalMs
    if (sweep) this.sweptAtMs = nowMs
    // One flush a time, round robin: sixteen in one turn would stop the event loop for half a
    // second.
    let mayFlush = true
    const all = [...this.shards]
    for (let i = 0; i < all.length; i += 1) {
      const at = (this.flushFrom + i) % all.length
      const replica = all[at]?.[1].local.replica
      if (replica?.maintain(mayFlush) === true) {
        mayFlush = false
        this.flushFrom = at + 1
      }
    }
    for (const [group, { duties, session, local }] of this.shards) {
      if (sweep) duties.sweep()
      if (duties.active) this.o.pulse.soon(duties)
      else if (sweep && session.hasIdleLease(local.replica.machine)) this.taker.doubt(group)
    }
    this.executing.maintain()
  }

  /** Attempts run here, or their results are not recorded yet. */
  get hasWork(): boolean {
    return this.executing.hasWork
  }

  async stop(): Promise<void> {
    this.taker.stop()
    for (const { local } of this.shards.values()) await local.replica.stop()
  }
}

function agingMs(queue: QueueMessage | undefined): number {
  return durationMs(queue?.priorityAging) ?? apiLimits.priorityAgingMsDefault
}
