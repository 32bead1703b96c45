// The state of a worker process that has a stream open to this node: its queues, leases and
// credits. Credits are the flow control: the worker sends one for each task that it can take.
//   WORKER-1. A worker never gets more assignments than it gave credits. To ensure that, credits
//       are reserved while a lease request to a shard is in flight.

import type { RaftGroupId } from '#base/brand'
import type { Output } from '#engine/kernel/wire-types'
import type { HeldTask, Interest } from '#engine/dispatch/workers/work-calls'
import { joinKey } from '#machine'
import { DoubtfulLeases } from './doubtful-leases.ts'
import type { WorkerInfo } from '#engine/api/workers/worker-info'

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
  /** True once the shard has been told that other tasks run beside this one (ATTEMPT-8). */
  isShared?: boolean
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
  readonly doubts: DoubtfulLeases = new DoubtfulLeases()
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
    this.doubts.forget(lease)
  }

  drop(key: string, token: number): void {
    if (this.leases.get(key)?.token === token) this.leases.delete(key)
  }

  holds({ key, token }: HeldTask): boolean {
    return this.leases.get(key)?.token === token
  }

  /** Returns whether at least this many of its attempts have no result yet. */
  runsAtLeast(count: number): boolean {
    let runningCount = 0
    for (const { isReporting } of this.leases.values()) {
      if (!isReporting) runningCount += 1
      if (runningCount >= count) return true
    }
    return false
  }
}
