// Worker gateway: assigns tasks from shard leaders to the workers connected to this node, renews
// their sessions and revokes their leases. All of its state may be lost: the shards own the leases.
//   WORKER-3. A worker trusts its leases for less time than its sessions live: they were renewed
//       after its keepalive, and outlive the time for which it may be silent (LEADER-3).
//   WORKER-4. A worker that is silent for that long is disconnected and no longer renewed.

import type { GroupId } from '#base/brand'
import type { Clock, Timer } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { ResourceView } from '#engine/catalog/resource-view'
import type { Router } from '#engine/cluster/router'
import type { AttemptReport } from '#engine/delivery/attempt'
import { toDuration } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import type {
  AwaitWorkAnswer,
  HeldTask,
  Interest,
  Stop,
  WorkOrder,
} from '#engine/scheduler/work-calls'
import { leaseToWire, taskToWire } from '#engine/shard/task-output'
import type { TaskTracer } from '#engine/shard/task-tracer'
import { countedAttempts, idOf, joinKey, limits, splitKey, type TaskRecord } from '#machine'
import { shardOf } from '#proto'
import { ConnectedWorker, type WorkerLease } from './connected-worker.ts'
import { PollingWorkers } from './polling-workers.ts'
import { sessionLifeMs } from './session-life.ts'
import { linkLimits, ShardLink, type Touch, type Touched } from './shard-link.ts'
import { notBegun, vanished } from './worker-reports.ts'

/**
 * A grant older than this share of the worker's TTL is released instead of assigned: counted from
 * the grant, a session outlives the worker's trust by only a quarter (WORKER-3).
 */
const lateShare = 0.25
/** Interval of the check for silent workers. */
const checkIntervalMs = 500

export interface GatewayOptions {
  readonly nodeId: number
  readonly router: Router
  readonly clock: Clock
  readonly random: RandomInt
  readonly shardCount: () => number
  readonly tracer?: TaskTracer | undefined
  /** Absent: workers are not told of queues that do not exist. */
  readonly view?: ResourceView
}

type Order = { worker: ConnectedWorker; order: WorkOrder; names: string[] }

export class WorkerGateway {
  readonly options: GatewayOptions
  readonly workers = new Map<string, ConnectedWorker>()
  readonly pollers: PollingWorkers
  /** The shard that gave work last comes last, so that a busy one starves no other. */
  private readonly links = new Map<GroupId, ShardLink>()
  private timer: Timer | undefined
  private turn = 0
  isStopping = false

  constructor(options: GatewayOptions) {
    this.options = options
    this.pollers = new PollingWorkers(options.clock)
  }

  shardOf(key: string): GroupId {
    const { namespace, id } = splitKey(key)
    return shardOf(namespace, id, this.options.shardCount()) as GroupId
  }

  allShards(): GroupId[] {
    return Array.from({ length: this.options.shardCount() }, (_, at) => (at + 1) as GroupId)
  }

  link(group: GroupId): ShardLink {
    const known = this.links.get(group)
    if (known !== undefined) return known
    const { router, clock } = this.options
    const link = new ShardLink({
      group,
      router,
      clock,
      interests: () => this.interests(),
      leases: () => this.leasesAt(group),
      onWork: (one) => this.dispatch(one),
      onGone: (gone) => this.revokeGone(gone),
    })
    this.links.set(group, link)
    return link
  }

  // ---- connections

  /** Replaces a connected worker of the same name. */
  add(worker: ConnectedWorker): void {
    const before = this.workers.get(worker.name)
    this.workers.set(worker.name, worker)
    if (before !== undefined) {
      const reason = 'another connection has the same worker_id'
      before.stream.send({ goAway: { reason, grace: toDuration(0) } })
      before.stream.end()
    }
    const names = worker.interests.map(nameOf)
    for (const group of this.allShards()) this.link(group).start(names)
    this.scheduleCheck()
  }

  remove(worker: ConnectedWorker): void {
    if (this.workers.get(worker.name) === worker) this.workers.delete(worker.name)
  }

  /** Asks workers to reconnect to another node. They keep their leases. */
  stop(graceMs: number): void {
    this.isStopping = true
    for (const worker of this.workers.values()) {
      worker.isDraining = true
      const grace = { seconds: String(Math.floor(graceMs / 1_000)), nanos: 0 }
      worker.stream.send({ goAway: { reason: 'the node stops', grace } })
    }
  }

  close(): void {
    this.timer?.cancel()
    for (const link of this.links.values()) link.stop()
    for (const worker of this.workers.values()) worker.stream.end()
    this.workers.clear()
  }

  private interests(): Map<string, Interest> {
    const all = new Map<string, Interest>()
    for (const worker of this.workers.values()) {
      for (const interest of worker.interests) all.set(nameOf(interest), interest)
    }
    return all
  }

  private leasesAt(group: GroupId): WorkerLease[] {
    const found: WorkerLease[] = []
    for (const { leases } of this.workers.values()) {
      for (const lease of leases.values()) if (lease.shard === group) found.push(lease)
    }
    return found
  }

  // ---- assignments

  /** Called when a worker has gained credits: any shard may have tasks for it. */
  hasRoom(): void {
    for (const link of [...this.links.values()]) this.dispatch(link)
  }

  private dispatch(link: ShardLink): void {
    if (link.isLeasing) return
    link.isLeasing = true
    const done = (): void => {
      link.isLeasing = false
    }
    this.leaseAll(link).then(done, done)
  }

  private async leaseAll(link: ShardLink): Promise<void> {
    for (;;) {
      const orders = this.ordersFor(link)
      if (orders.length === 0) return
      this.links.delete(link.group)
      this.links.set(link.group, link)
      await this.lease(link, orders)
    }
  }

  /** Round robin, so that no worker is always first. */
  private ordersFor(link: ShardLink): Order[] {
    const all = [...this.workers.values()]
    const orders: Order[] = []
    this.turn += 1
    for (let i = 0; i < all.length && orders.length < linkLimits.ordersPerCallMax; i += 1) {
      const worker = all[(this.turn + i) % all.length] as ConnectedWorker
      if (worker.room === 0) continue
      const interests = worker.interests.filter((one) => link.hasWorkFor(nameOf(one)))
      if (interests.length === 0) continue
      const { sessionId, workerId, ttlMs } = worker.info
      const count = Math.min(worker.room, linkLimits.orderMax)
      const order = {
        sessionId,
        nodeId: this.options.nodeId,
        ttlMs: sessionLifeMs(ttlMs),
        worker: workerId,
        interests,
        count,
        ...(worker.info.reportsTimeouts && { mayOverrun: true }),
      }
      orders.push({ worker, order, names: interests.map(nameOf) })
    }
    return orders
  }

  private async lease(link: ShardLink, orders: readonly Order[]): Promise<void> {
    const { clock } = this.options
    const requestedAtMs = clock.monotonicMs()
    for (const { worker, order } of orders) worker.reservedCredits += order.count
    try {
      const { tasks, clockMs } = await link.lease(orders)
      const lateMs = clock.monotonicMs() - requestedAtMs
      for (const task of tasks) {
        const found = orders.find(({ order }) => order.sessionId === task.lease?.sessionId)
        if (found !== undefined) this.assign(found.worker, task, { link, clockMs, lateMs })
      }
    } catch (error) {
      // The leases may have been granted (WORKER-2).
      for (const { worker } of orders) worker.doubtful.add(link.group)
      throw error
    } finally {
      for (const { worker, order } of orders) worker.reservedCredits -= order.count
    }
  }

  private assign(
    worker: ConnectedWorker,
    task: TaskRecord,
    of: { readonly link: ShardLink; readonly clockMs: number; readonly lateMs: number },
  ): void {
    const { link, clockMs, lateMs } = of
    const { lease, key } = task
    if (lease === undefined) return
    const { token } = lease
    const isHere = this.workers.get(worker.name) === worker && !worker.isDraining
    if (!isHere || lateMs > worker.info.ttlMs * lateShare) {
      const report = notBegun(
        this.options.clock.wallMs(),
        'its worker had gone, or it came too late',
      )
      link.touch({ type: 'result', result: { key, token, report } }).catch(() => {})
      return
    }
    worker.credits -= 1
    worker.hold({ key, token, shard: link.group })
    worker.stream.send({ assignment: assignmentOf(task, link.group, clockMs, this.options.tracer) })
  }

  // ---- results and renewals

  /** Reports an attempt's result to its shard, which may refuse it as stale. */
  async report(
    worker: ConnectedWorker | undefined,
    held: HeldTask,
    report: AttemptReport,
  ): Promise<Touched> {
    const { key, token } = held
    const lease = worker?.leases.get(key)
    if (lease?.token === token) lease.isReporting = true
    try {
      const { byReceiver } = held
      const result = { key, token, report, ...(byReceiver === true ? { byReceiver } : {}) }
      const touched = await this.link(this.shardOf(key)).touch({ type: 'result', result })
      worker?.drop(key, token)
      if (worker === undefined) this.pollers.ended(held)
      return touched
    } catch (error) {
      if (lease !== undefined) lease.isReporting = false
      throw error
    }
  }

  /** Renews the worker's session at each of its shards. Rejects if an outcome is unknown. */
  async renew(worker: ConnectedWorker): Promise<void> {
    const shards = [...worker.shards()]
    await Promise.all(shards.map((shard) => this.renewAt(worker, this.link(shard))))
  }

  private async renewAt(worker: ConnectedWorker, link: ShardLink): Promise<void> {
    const before = [...worker.leases.values()].filter(({ shard }) => shard === link.group)
    const { isGood, leases } = await link.touch(this.renewal(worker))
    if (!isGood) {
      for (const lease of before) this.revoke(worker, lease, { reason: 'LEASE_LOST' })
      worker.doubtful.delete(link.group)
      return
    }
    let isDoubtful = link.isLeasing
    for (const { key, token } of leases) {
      if (worker.leases.get(key)?.token === token) continue
      if (!worker.isOrphan(key, token) || link.isLeasing) {
        isDoubtful = true
        continue
      }
      const nowMs = this.options.clock.wallMs()
      const report = worker.unresumed.has(link.group)
        ? vanished(nowMs)
        : notBegun(nowMs, 'the grant was confirmed too late')
      link.touch({ type: 'result', result: { key, token, report } }).catch(() => {})
    }
    if (!isDoubtful) worker.doubtful.delete(link.group)
  }

  /** Carries the current TTL: an earlier connection of the worker may have chosen another. */
  private renewal({ info }: ConnectedWorker): Touch {
    const session = { id: info.sessionId, ttlMs: sessionLifeMs(info.ttlMs) }
    return { type: 'session', session }
  }

  /**
   * Reconciles leases after a reconnect. Leases that the worker still holds stay; the others end
   * with an unknown outcome. Returns the leases that the worker holds but has lost.
   */
  async resume(worker: ConnectedWorker, held: readonly HeldTask[]): Promise<HeldTask[]> {
    const byShard = new Map<GroupId, Map<string, number>>()
    for (const group of this.allShards()) byShard.set(group, new Map())
    for (const { key, token } of held) byShard.get(this.shardOf(key))?.set(key, token)
    const lost = [...byShard].map(([shard, own]) => this.resumeAt(worker, this.link(shard), own))
    return (await Promise.all(lost)).flat()
  }

  private async resumeAt(
    worker: ConnectedWorker,
    link: ShardLink,
    held: ReadonlyMap<string, number>,
  ): Promise<HeldTask[]> {
    const shard = link.group
    let session: Touched
    try {
      session = await link.touch(this.renewal(worker))
    } catch (error) {
      // The outcome is unknown; the next renewal settles it.
      worker.unresumed.add(shard)
      if (held.size === 0) return []
      throw error
    }
    const standing = session.isGood ? session.leases : []
    const byKey = new Map(standing.map((lease) => [lease.key, lease]))
    for (const { key, token } of standing) {
      if (held.get(key) === token) worker.hold({ key, token, shard })
      else {
        const result = { key, token, report: vanished(this.options.clock.wallMs()) }
        link.touch({ type: 'result', result }).catch(() => worker.unresumed.add(shard))
      }
    }
    return [...held]
      .filter(([key, token]) => byKey.get(key)?.token !== token)
      .map(([key, token]) => ({ key, token }))
  }

  // ---- revocations

  private revokeGone(gone: AwaitWorkAnswer['gone']): void {
    for (const { key, token, ...stop } of gone) {
      for (const worker of this.workers.values()) {
        const lease = worker.leases.get(key)
        if (lease?.token === token && !lease.isReporting) this.revoke(worker, lease, stop)
      }
    }
  }

  private revoke(worker: ConnectedWorker, lease: WorkerLease, { reason, isHeld }: Stop): void {
    const { key, token } = lease
    lease.isAsked = reason === 'REPLACED' || (isHeld === true && worker.info.reportsStops)
    if (!lease.isAsked) worker.drop(key, token)
    if (!lease.isAsked && isHeld === true) {
      // No report will come, and the lease would last until the attempt timeout. If this one is
      // lost, the next renewal finds the lease.
      worker.doubtful.add(lease.shard)
      const report = notBegun(this.options.clock.wallMs(), 'it was cancelled')
      this.report(undefined, { key, token }, report).catch(() => {})
    }
    const taskId = idOf(key)
    const leaseToken = String(token)
    worker.stream.send({
      revocation: { taskId, leaseToken, reason: `REVOCATION_REASON_${reason}` },
    })
  }

  private scheduleCheck(): void {
    if (this.timer !== undefined) return
    this.timer = this.options.clock.after(checkIntervalMs, () => {
      this.timer = undefined
      this.dropSilent()
      if (this.workers.size > 0) this.scheduleCheck()
    })
  }

  private dropSilent(): void {
    const nowMs = this.options.clock.monotonicMs()
    for (const worker of [...this.workers.values()]) {
      if (nowMs - worker.heardAtMs <= worker.info.ttlMs) continue
      this.remove(worker)
      worker.stream.end()
    }
    this.hasRoom()
  }
}

function nameOf({ namespace, queue, handlers }: Interest): string {
  return `${joinKey(namespace, queue)}/${[...handlers].sort().join(',')}`
}

export function assignmentOf(
  task: TaskRecord,
  shard: number,
  clockMs: number,
  tracer?: TaskTracer,
): Output<'WorkerAssignment'> {
  const { lease, definition, key } = task
  const { maxAttempts } = definition.retry
  const isOnce = definition.guarantee === 'AT_MOST_ONCE'
  const wire = taskToWire(task, { shard, clockMs, full: true, isForReceiver: true })
  const traceContext = tracer?.headersOf(task)
  return {
    task: traceContext === undefined ? wire : { ...wire, traceContext },
    attempt: lease === undefined ? null : { ...leaseToWire(lease), cancelRequested: false },
    // An occurrence's task id is the schedule's and its nominal time.
    idempotencyKey: idOf(key),
    lastAttempt: isOnce || (maxAttempts > 0 && countedAttempts(task) >= maxAttempts),
    overrunLimit: lease?.overrun === undefined ? null : toDuration(limits.overrunMsMax),
  }
}
