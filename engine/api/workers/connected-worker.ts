// The state of a worker process that has a stream open to this node: its queues, leases and
// credits. Credits are the flow control: the worker sends one for each task that it can take.
//   WORKER-1. A worker never gets more assignments than it gave credits. To ensure that, credits
//       are reserved while a lease request to a shard is in flight.

import type { RaftGroupId } from '#base/brand'
import type { Output } from '#engine/kernel/wire-types'
import type { Interest } from '#engine/scheduler/work-calls'
import { joinKey } from '#machine'

export interface WorkerInfo {
  readonly namespace: string
  readonly workerId: string
  readonly sessionId: number
  readonly queues: readonly string[]
  readonly handlers: readonly string[]
  readonly ttlMs: number
  readonly capacity: number
  readonly clientVersion: string
  readonly labels: Readonly<Record<string, string>>
  readonly address: string
  readonly connectedAtMs: number
  /** True if the worker reports when the handler of a cancelled task has stopped. */
  readonly reportsStops: boolean
  /**
   * True if the worker also reports when a timed-out handler has stopped. The next attempt can then
   * wait for that, so that two handlers never run at once (LEASE-10).
   */
  readonly reportsTimeouts: boolean
}

export interface WorkerLease {
  readonly key: string
  readonly token: number
  readonly shard: RaftGroupId
  /**
   * True while the worker's result is on its way to the shard. If the shard says in that time that
   * the lease has ended, no revocation is sent to the worker.
   */
  isReporting: boolean
  /** True if the worker was asked to stop the attempt. It keeps the lease until it reports. */
  isAsked: boolean
}

interface WorkerStream {
  /** Sends a PollTasksResponse. */
  readonly send: (message: Output<'PollTasksResponse'>) => void
  readonly end: () => void
  /** Returns true while earlier messages are still buffered. The worker then gets no more tasks. */
  readonly isBacklogged: () => boolean
}

export class ConnectedWorker {
  readonly info: WorkerInfo
  readonly interests: readonly Interest[]
  readonly leases = new Map<string, WorkerLease>()
  /** Shards that may have granted leases unknown to this node, because a response was lost. */
  readonly shardsWithUnknownLeases = new Set<RaftGroupId>()
  /**
   * Shards whose leases could not be reconciled when the worker reconnected. An unknown lease there
   * may be from the earlier connection, so its handler may have run.
   */
  readonly unreconciledShards = new Set<RaftGroupId>()
  readonly stream: WorkerStream
  credits = 0
  isDraining = false
  /** True once the stream has ended. Calls to shards may still be in flight (WORKER-10). */
  isClosed = false
  /** The number of handlers that are ignoring a request to stop, as of the last keepalive. */
  overdueCount = 0
  /** The monotonic time of the worker's last message. */
  lastMessageAtMs: number
  lastMessageWallMs: number
  /** The credits that are reserved for lease requests in flight (WORKER-1). */
  reservedCredits = 0
  /** Leases unknown to this node that a shard has reported once. */
  private unknownLeases = new Set<string>()

  constructor(info: WorkerInfo, stream: WorkerStream & { readonly nowMs: number }) {
    const { namespace, queues, handlers } = info
    this.info = info
    this.interests = queues.map((queue) => ({ namespace, queue, handlers }))
    this.stream = stream
    this.lastMessageAtMs = stream.nowMs
    this.lastMessageWallMs = info.connectedAtMs
  }

  get name(): string {
    return joinKey(this.info.namespace, this.info.workerId)
  }

  /** The number of further tasks that may be leased for this worker now. */
  get room(): number {
    if (this.isDraining || this.stream.isBacklogged()) return 0
    return Math.max(0, this.credits - this.reservedCredits)
  }

  addCredits(count: number): void {
    this.credits = Math.min(this.info.capacity, this.credits + count)
  }

  hold(lease: Omit<WorkerLease, 'isReporting' | 'isAsked'>): void {
    const before = this.leases.get(lease.key)
    const isAsked = before?.token === lease.token && before.isAsked
    this.leases.set(lease.key, { ...lease, isReporting: false, isAsked })
    this.unknownLeases.delete(`${lease.key} ${lease.token}`)
  }

  drop(key: string, token: number): void {
    if (this.leases.get(key)?.token === token) this.leases.delete(key)
  }

  /** Records that the shard has no lease of this worker which the node does not know. */
  markReconciled(shard: RaftGroupId): void {
    this.shardsWithUnknownLeases.delete(shard)
    this.unreconciledShards.delete(shard)
  }

  /** The shards where the worker has a session to renew. */
  shards(): ReadonlySet<RaftGroupId> {
    const shards = new Set(this.shardsWithUnknownLeases)
    for (const { shard } of this.leases.values()) shards.add(shard)
    return shards
  }

  /**
   * Records that a shard listed this lease for the worker, and returns true the second time that
   * the lease is unknown to this node. The first time, its grant may still be on the way here.
   * After that it is an orphan and must be released.
   */
  isOrphan(key: string, token: number): boolean {
    if (this.leases.get(key)?.token === token) return false
    const name = `${key} ${token}`
    if (this.unknownLeases.delete(name)) return true
    this.unknownLeases.add(name)
    return false
  }
}
