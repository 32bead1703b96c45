// The worker gateway keeps the connections of this node's workers, and passes on their results.
// dispatcher.ts leases their tasks from the shard leaders, worker-sessions.ts renews the leases,
// and lease-revoker.ts revokes them. The shards own the leases, so the gateway's state can safely
// be lost. README.md defines the words of this folder.
//   WORKER-3. A worker stops trusting its leases before its sessions expire. The worker counts its
//       TTL from sending a keepalive. The sessions are renewed later than that, and for longer than
//       the TTL (see session-life.ts and LEADER-3).
//   WORKER-4. A worker that is silent for its TTL is disconnected, and its sessions are not
//       renewed.

import type { RaftGroupId } from '#base/brand'
import type { Clock, Timer } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { ResourceView } from '#engine/catalog/resource-view'
import type { Router } from '#engine/cluster/router'
import type { AttemptReport } from '#engine/delivery/attempt'
import { SchedulerError } from '#engine/kernel/errors'
import { toDuration } from '#engine/kernel/wire-time'
import type { HeldTask, Interest, WorkerVersions } from '#engine/dispatch/workers/work-calls'
import type { TaskTracer } from '#engine/shard/task-tracer'
import { splitKey } from '#machine'
import { shardOf } from '#proto'
import type { WriteGate } from '#engine/api/request/write-gate'
import type { AdoptedQueues } from './adopted-queues.ts'
import type { InputOptions } from './assignment.ts'
import { ConnectedWorker } from './connected-worker.ts'
import { Dispatcher } from './dispatcher.ts'
import { GatewayAuditor, type GatewayAuditOptions } from './gateway-auditor.ts'
import { PollingWorkers } from './polling-workers.ts'
import { ShardLink, toInterestKey, type Touched } from './shard-link.ts'
import { StreamTaker } from './stream-taker.ts'
import type { WaitingPoll } from './waiting-poll.ts'
import type { WorkerCohort } from './worker-cohort.ts'
import { WorkerSessions } from './worker-sessions.ts'
import { formatVersion } from '#engine/api/workers/worker-versions'
import { LeaseRevoker } from './lease-revoker.ts'

/** The time between two checks for silent workers. */
const checkIntervalMs = 500
/** A worker may stay this long on a node that is cut off. */
const cutOffStayMs = 3_000

export interface GatewayOptions extends InputOptions {
  readonly nodeId: number
  readonly router: Router
  readonly clock: Clock
  readonly random: RandomInt
  readonly shardCount: () => number
  readonly tracer?: TaskTracer | undefined
  /**
   * The metadata for warning workers about queues that do not exist. It is optional.
   */
  readonly view?: ResourceView
  /** Finds who else could read a task. If this is absent, an unreadable task fails at once. */
  readonly findVersions?: (held: HeldTask, report: AttemptReport) => Promise<WorkerVersions>
  /** If this is absent, a worker gets tasks only from the queues that it names. */
  readonly adopted?: AdoptedQueues
  /** Returns whether this node misses shards that another node may reach. */
  readonly isCutOff?: () => boolean
  /** Results on streams and the heartbeats of receivers pass through this, like other writes. */
  readonly writeGate?: WriteGate
  /** If this is absent, a mismatch in the gateway's accounts is thrown. */
  readonly audit?: GatewayAuditOptions
}

export class WorkerGateway {
  readonly options: GatewayOptions
  readonly workers = new Map<string, ConnectedWorker>()
  readonly pollers: PollingWorkers
  readonly dispatcher: Dispatcher
  readonly sessions: WorkerSessions
  readonly polls: Map<WaitingPoll, WorkerCohort> = new Map()
  readonly auditor: GatewayAuditor
  private readonly revoker: LeaseRevoker
  private readonly takers = new Map<ConnectedWorker, StreamTaker>()
  private readonly links = new Map<RaftGroupId, ShardLink>()
  private linkList: readonly ShardLink[] | undefined
  private timer: Timer | undefined
  private stopGraceMs = 0
  private catalogGeneration: number | undefined
  isStopping = false

  constructor(options: GatewayOptions) {
    this.options = options
    this.pollers = new PollingWorkers(options.clock)
    this.dispatcher = new Dispatcher({
      clock: options.clock,
      links: () => this.allLinks(),
      link: (shard) => this.link(shard),
      audit: () => this.auditor.auditIfDue(),
    })
    this.auditor = new GatewayAuditor(
      {
        clock: options.clock,
        dispatcher: this.dispatcher,
        workers: this.workers,
        streamTakers: this.takers,
        polls: this.polls,
        links: this.links,
        addTaker: (worker) => this.addTaker(worker),
        removeTaker: (worker) => this.removeTaker(worker),
      },
      options.audit,
    )
    this.revoker = new LeaseRevoker({
      clock: options.clock,
      workers: this.workers,
      report: (held, report) => this.report(undefined, held, report),
    })
    this.sessions = new WorkerSessions({
      clock: options.clock,
      links: () => this.allLinks(),
      link: (shard) => this.link(shard),
      shardOf: (key) => this.shardOf(key),
      onLost: (worker, lease) => this.revoker.revoke(worker, lease, { reason: 'LEASE_LOST' }),
    })
  }

  shardOf(key: string): RaftGroupId {
    const { namespace, id } = splitKey(key)
    return shardOf(namespace, id, this.options.shardCount()) as RaftGroupId
  }

  /** Throws until this node has learned the number of shards, which never changes afterwards. */
  allLinks(): readonly ShardLink[] {
    this.linkList ??= Array.from({ length: this.options.shardCount() }, (_, at) =>
      this.link((at + 1) as RaftGroupId),
    )
    return this.linkList
  }

  link(raftGroup: RaftGroupId): ShardLink {
    const known = this.links.get(raftGroup)
    if (known !== undefined) return known
    const { router, clock, nodeId } = this.options
    const link: ShardLink = new ShardLink({
      group: raftGroup,
      nodeId,
      router,
      clock,
      interests: () => this.dispatcher.listInterests(),
      leases: () => this.revoker.leasesAt(raftGroup),
      onWork: () => this.dispatcher.dispatch(),
      onGone: (gone) => this.revoker.revokeGone(gone),
    })
    this.links.set(raftGroup, link)
    return link
  }

  // ---- connections

  /** Registers a worker. An existing connection with the same worker id is closed. */
  add(worker: ConnectedWorker): void {
    const before = this.workers.get(worker.name)
    this.workers.set(worker.name, worker)
    if (before !== undefined) {
      const reason = 'another connection has the same worker_id'
      before.stream.send({ goAway: { reason, grace: toDuration(0) } })
      before.stream.end()
      this.remove(before)
    }
    this.addTaker(worker)
    this.scheduleCheck()
  }

  private addTaker(worker: ConnectedWorker): void {
    const version = formatVersion(worker.info.labels)
    const cohort = this.dispatcher.openCohort(this.listInterests(worker), version)
    const onSettled = (): void => {
      if (this.isStopping) this.sendAwayIfSettled(worker)
    }
    const taker = new StreamTaker(worker, cohort, { ...this.options, onSettled })
    this.takers.set(worker, taker)
    this.dispatcher.add(taker, cohort)
  }

  private listInterests({ interests, info }: ConnectedWorker): readonly Interest[] {
    return [...interests, ...(this.options.adopted?.listInterests(info) ?? [])]
  }

  /** A deploy can change which queues a connected worker adopts (JOB-6). */
  private followCatalog(): void {
    const generation = this.options.view?.generation
    if (generation === this.catalogGeneration) return
    this.catalogGeneration = generation
    for (const [worker, { cohort }] of [...this.takers]) {
      const names = this.listInterests(worker).map(toInterestKey)
      if (names.join('\n') === cohort.names.join('\n')) continue
      this.removeTaker(worker)
      this.addTaker(worker)
    }
  }

  remove(worker: ConnectedWorker): void {
    worker.isClosed = true
    if (this.workers.get(worker.name) === worker) this.workers.delete(worker.name)
    this.removeTaker(worker)
  }

  private removeTaker(worker: ConnectedWorker): void {
    const taker = this.takers.get(worker)
    if (taker === undefined) return
    this.takers.delete(worker)
    this.dispatcher.remove(taker)
    this.dispatcher.closeCohort(taker.cohort)
  }

  /** Asks workers to reconnect to another node. They keep their leases. */
  stop(graceMs: number): void {
    this.isStopping = true
    this.stopGraceMs = graceMs
    this.dispatcher.stop()
    for (const poll of this.polls.keys()) poll.end()
    for (const worker of this.workers.values()) this.sendAwayIfSettled(worker)
  }

  /**
   * A worker is sent away only after the grants on their way to it. Otherwise its next node
   * would find leases that the worker does not hold, and would have to assume that they had run.
   * That costs each task an attempt, and an at-most-once task would never run.
   */
  private sendAwayIfSettled(worker: ConnectedWorker, reason = 'the node stops'): void {
    if (worker.reservedCredits > 0) return
    worker.isDraining = true
    worker.stream.send({
      goAway: { reason, grace: toDuration(this.stopGraceMs) },
    })
  }

  /**
   * Call this after `stop` and before closing the connections, since a lost grant costs an attempt.
   */
  waitForGrants(): Promise<void> {
    return this.dispatcher.waitForGrants()
  }

  /** Throws the error that makes a worker try another node, if this one is stopping. */
  refuseIfStopping(): void {
    if (this.isStopping) throw new SchedulerError('STOPPING', 'the node stops')
  }

  close(): void {
    this.timer?.cancel()
    this.dispatcher.stop()
    for (const poll of this.polls.keys()) poll.end()
    for (const link of this.links.values()) link.stop()
    for (const worker of this.workers.values()) worker.stream.end()
    this.workers.clear()
  }

  // ---- results

  /** Reports an attempt's result to its shard, which may refuse it as stale. */
  async report(
    worker: ConnectedWorker | undefined,
    held: HeldTask,
    report: AttemptReport,
    isUnreadable = false,
  ): Promise<Touched> {
    const { key, token } = held
    const lease = worker?.leases.get(key)
    if (lease?.token === token) lease.isReporting = true
    if (worker === undefined) this.pollers.recordReport(held)
    try {
      const { byReceiver } = held
      const plain = { key, token, report, ...(byReceiver === true ? { byReceiver } : {}) }
      const mayGiveBack = isUnreadable && byReceiver !== true
      const unreadable = mayGiveBack ? await this.options.findVersions?.(held, report) : undefined
      const result = unreadable === undefined ? plain : { ...plain, unreadable }
      const touched = await this.link(this.shardOf(key)).touch({ type: 'result', result })
      worker?.drop(key, token)
      if (worker === undefined) this.pollers.recordLeaseEnd(held)
      return touched
    } catch (error) {
      if (lease !== undefined) lease.isReporting = false
      throw error
    }
  }

  // ---- periodic checks

  private scheduleCheck(): void {
    if (this.timer !== undefined) return
    this.timer = this.options.clock.after(checkIntervalMs, () => {
      this.timer = undefined
      this.dropSilent()
      this.sendAwayIfCutOff()
      this.followCatalog()
      if (this.workers.size > 0) this.scheduleCheck()
    })
  }

  /** Whether due tasks may be out of this node's reach. Workers do not count that time as idle. */
  mayMissTasks(): boolean {
    return this.options.isCutOff?.() === true || this.allLinks().some((link) => !link.isAnswering)
  }

  /**
   * An idle worker would never notice that its node is cut off, since its keepalives need no shard.
   * Workers are still admitted for a moment: if the other nodes are dead, they have nowhere better
   * to go, and some shards may still work here.
   */
  private sendAwayIfCutOff(): void {
    if (this.options.isCutOff?.() !== true) return
    const nowMs = this.options.clock.wallMs()
    for (const worker of this.workers.values()) {
      if (!worker.isDraining && Math.abs(nowMs - worker.info.connectedAtMs) >= cutOffStayMs)
        this.sendAwayIfSettled(worker, 'the node is cut off from its peers')
    }
  }

  private dropSilent(): void {
    const nowMs = this.options.clock.monotonicMs()
    for (const worker of [...this.workers.values()]) {
      if (nowMs - worker.lastMessageAtMs <= worker.info.ttlMs) continue
      this.remove(worker)
      worker.stream.end()
    }
    this.dispatcher.dispatch()
  }
}
