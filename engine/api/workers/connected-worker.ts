// A worker connected to this node: its queues, its credits (flow control) and its leases.
//   WORKER-1. A worker never gets more assignments than it gave credits: credits are reserved
//       while a lease request is in flight.

import type { GroupId } from '#base/brand'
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
  /** It reports when a cancelled handler has ended. */
  readonly reportsStops: boolean
  /** It also reports when a handler has ended after its timeout (LEASE-10). */
  readonly reportsTimeouts: boolean
}

export interface WorkerLease {
  readonly key: string
  readonly token: number
  readonly shard: GroupId
  /** The worker's result is in flight, so a report that the lease has ended is no revocation. */
  isReporting: boolean
  /** The worker was asked to end the attempt, and keeps the lease until it reports. */
  isAsked: boolean
}

interface WorkerStream {
  /** Sends a PollTasksResponse. */
  readonly send: (message: Output<'PollTasksResponse'>) => void
  readonly end: () => void
  /** Backpressure: earlier messages are still buffered, so the worker gets no more tasks. */
  readonly isBacklogged: () => boolean
}

export class ConnectedWorker {
  readonly info: WorkerInfo
  readonly interests: readonly Interest[]
  readonly leases = new Map<string, WorkerLease>()
  /** Shards that may have granted leases unknown to this node, because a response was lost. */
  readonly doubtful = new Set<GroupId>()
  /** Shards that may still have leases of an earlier connection, whose handlers may have run. */
  readonly unresumed = new Set<GroupId>()
  readonly stream: WorkerStream
  credits = 0
  isDraining = false
  /** Handlers that ignore the request to stop, by its last keepalive. */
  overdueCount = 0
  /** Monotonic. */
  heardAtMs: number
  heardWallMs: number
  /** Credits of lease requests in flight (WORKER-1). */
  reservedCredits = 0
  /** Leases unknown to this node that a shard has reported once. */
  private unknownLeases = new Set<string>()

  constructor(info: WorkerInfo, stream: WorkerStream & { readonly nowMs: number }) {
    const { namespace, queues, handlers } = info
    this.info = info
    this.interests = queues.map((queue) => ({ namespace, queue, handlers }))
    this.stream = stream
    this.heardAtMs = stream.nowMs
    this.heardWallMs = info.connectedAtMs
  }

  get name(): string {
    return joinKey(this.info.namespace, this.info.workerId)
  }

  /** Credits that are not reserved. */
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

  /** The shards where the worker has a session to renew. */
  shards(): ReadonlySet<GroupId> {
    const shards = new Set(this.doubtful)
    for (const { shard } of this.leases.values()) shards.add(shard)
    return shards
  }

  /**
   * True when a shard reports an unknown lease of this worker's session for the second time: no
   * assignment is in flight then, and the lease must be released.
   */
  isOrphan(key: string, token: number): boolean {
    if (this.leases.get(key)?.token === token) return false
    const name = `${key} ${token}`
    if (this.unknownLeases.delete(name)) return true
    this.unknownLeases.add(name)
    return false
  }
}
