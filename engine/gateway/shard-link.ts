// Makes the calls to one shard on behalf of all workers that are connected to this node. At most
// one long poll for work, one lease request and one batch of touches are in flight at a time.
//
// - An "interest" is a queue together with the handlers that a worker has for it.
// - An "order" asks the shard to lease a number of tasks to one worker.
// - A "touch" is a session renewal, a progress report or the result of an attempt.
//   WORKER-2. A lease request is never retried after a lost response: the worker could get more
//       tasks than it has credits. The next renewal finds such leases and releases them.
//   WORKER-11. A poll never asks again about what the last one was told. A leader on this node
//       answers without a turn of the event loop, so the same question would hang the node.

import type { RaftGroupId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { Router } from '#engine/cluster/router'
import type {
  AwaitWorkAnswer,
  AwaitWorkRequest,
  HeldTask,
  Interest,
  LeaseWorkAnswer,
  ReportedTask,
  TouchedTask,
  TouchWorkAnswer,
  TouchWorkRequest,
  WorkMark,
  WorkOrder,
} from '#engine/dispatch/workers/work-calls'
import { joinKey, logBytes, type TaskRecord } from '#machine'
import { ShardOffers } from './shard-offers.ts'

export const linkLimits = {
  /** How long a poll waits for work. It must be below the timeout of calls between nodes. */
  pollMs: 2_000,
  /** One of this many polls asks for all sessions, so that the ended ones are forgotten. */
  pollsPerFullList: 200,
  /**
   * Free slots wait for a shard's lease call if that shard has the most urgent task. A frozen shard
   * must not stop all workers, so after this time its offers are ignored until the call ends.
   */
  overdueMs: 500,
  /** The maximum number of touches in one call. */
  itemsPerCallMax: 256,
  /** The approximate maximum size of the results and log lines in one call. */
  bytesPerCallMax: 1 << 20,
  /** The timeout of a batch of touches, including retries after a change of leader. */
  touchTimeoutMs: 10_000,
  leaseTimeoutMs: 5_000,
  /** The delay before a failed poll is retried. */
  retryDelayMs: 200,
} as const

export type Touch =
  | { readonly type: 'session'; readonly session: TouchWorkRequest['sessions'][number] }
  | { readonly type: 'touch'; readonly touch: TouchedTask }
  | { readonly type: 'result'; readonly result: ReportedTask }

/** The outcome of a touch: a session's liveness and leases, or the touched task. */
export interface Touched {
  readonly isGood: boolean
  /** How long the session lives after a renewal. */
  readonly ttlMs: number
  readonly leases: TouchWorkAnswer['sessions'][number]['leases']
  readonly task: TaskRecord | undefined
  readonly clockMs: number
}

interface Waiting {
  readonly touch: Touch
  readonly resolve: (touched: Touched) => void
  readonly reject: (error: unknown) => void
}

export interface ShardLinkOptions {
  readonly group: RaftGroupId
  readonly nodeId: number
  readonly router: Router
  readonly clock: Clock
  /** The queues and handlers that connected workers serve, by name. */
  readonly interests: () => ReadonlyMap<string, Interest>
  /** The leases of this shard that connected workers hold. */
  readonly leases: () => readonly HeldTask[]
  readonly onWork: () => void
  readonly onGone: (gone: AwaitWorkAnswer['gone']) => void
}

export function toInterestKey({ namespace, queue, handlers }: Interest): string {
  return `${joinKey(namespace, queue)}/${handlers.toSorted().join(',')}`
}

export class ShardLink {
  readonly group: RaftGroupId
  readonly offers: ShardOffers
  /**
   * The offers whose tasks the shard keeps for workers of another version (`nameOffer`). They are
   * not ordered again before its next announcement (WORKER-11).
   */
  readonly keptOffers: Set<string> = new Set()
  /** Why the shard could not be reached. Its next announcement clears this. */
  failure: unknown
  /** Whether the shard answers the polls. Unlike `failure`, it also covers the first poll. */
  isAnswering = false
  /** Resolves once the dispatcher has handed out the tasks of the last lease call. */
  grantsDelivered: Promise<void> = Promise.resolve()
  private readonly options: ShardLinkOptions
  private queue: Waiting[] = []
  private touching = false
  private scheduled = false
  private run = 0
  private isStopped = false
  /** The names of the interests that the current poll covers. */
  private polled: ReadonlySet<string> = new Set()
  /** The monotonic time at which the lease call in flight began. */
  private leasesSinceMs: number | undefined

  constructor(options: ShardLinkOptions) {
    this.group = options.group
    this.offers = new ShardOffers(options.group)
    this.options = options
  }

  get isLeasing(): boolean {
    return this.leasesSinceMs !== undefined
  }

  get isOverdue(): boolean {
    const sinceMs = this.leasesSinceMs
    return (
      sinceMs !== undefined && this.options.clock.monotonicMs() - sinceMs > linkLimits.overdueMs
    )
  }

  // ---- work

  /** Starts a poll, unless the running one covers these interests. */
  start(names: readonly string[]): void {
    if (!this.pollsFor(names)) this.restart(0)
  }

  pollsFor(names: readonly string[]): boolean {
    return names.every((name) => this.polled.has(name))
  }

  stop(): void {
    this.isStopped = true
    this.run += 1
  }

  /** Fetches the offers as they are now, unless the shard is known to be down. */
  async refresh(interests: readonly Interest[]): Promise<void> {
    if (this.failure !== undefined) return
    const request = {
      nodeId: this.options.nodeId,
      interests,
      leases: [],
      after: undefined,
      waitMs: 0,
    }
    try {
      this.takeAnnouncement(await this.awaitWork(request), interests.map(toInterestKey))
    } catch (error) {
      if (this.failure === undefined) this.fail(error)
    }
  }

  private restart(delayMs: number): void {
    if (this.isStopped) return
    this.run += 1
    const { run } = this
    this.poll(run, delayMs).catch((error: unknown) => {
      if (run === this.run) this.fail(error)
    })
  }

  /** Withdraws the shard's offers, so that no worker waits for it, until it answers a poll. */
  private fail(error: unknown): void {
    this.failure = error
    this.isAnswering = false
    this.offers.keepOnly(() => false)
    this.restart(linkLimits.retryDelayMs)
  }

  private async poll(run: number, delayMs: number): Promise<void> {
    if (delayMs > 0) await pause(this.options.clock, delayMs)
    let after: WorkMark | undefined
    for (let count = 1; run === this.run; count += 1) {
      const interests = this.options.interests()
      const names = [...interests.keys()]
      this.polled = new Set(names)
      this.offers.keepOnly((name) => interests.has(name))
      if (interests.size === 0) {
        this.failure = undefined
        this.isAnswering = false
        return
      }
      const answer = await this.awaitWork({
        nodeId: this.options.nodeId,
        interests: [...interests.values()],
        leases: this.options.leases(),
        after,
        waitMs: linkLimits.pollMs,
      })
      if (run !== this.run) return
      this.takeAnnouncement(answer, names, after === undefined)
      after = count % linkLimits.pollsPerFullList === 0 ? undefined : answer.mark
      if (answer.gone.length > 0) this.options.onGone(answer.gone)
    }
  }

  private awaitWork(request: AwaitWorkRequest): Promise<AwaitWorkAnswer> {
    const { router, clock, group } = this.options
    const deadlineMs = clock.monotonicMs() + request.waitMs + linkLimits.pollMs
    return router.call(group, 'awaitWork', request, deadlineMs)
  }

  private takeAnnouncement(
    answer: AwaitWorkAnswer,
    names: readonly string[],
    isComplete = true,
  ): void {
    const { mark, sessions, waiting, gatewayCount } = answer
    this.offers.updateSessions(mark, sessions, isComplete)
    this.offers.update(answer, names, gatewayCount)
    if (waiting.length > 0 || this.keptOffers.size > 0) this.options.onWork()
    this.failure = undefined
    this.isAnswering = true
    this.keptOffers.clear()
  }

  /** Leases tasks. The answer says what the shard has left for the same interests. */
  async lease(orders: readonly WorkOrder[]): Promise<LeaseWorkAnswer> {
    const { router, clock, group } = this.options
    const interests = [...new Set(orders.flatMap((order) => order.interests))]
    this.leasesSinceMs = clock.monotonicMs()
    const deadlineMs = this.leasesSinceMs + linkLimits.leaseTimeoutMs
    for (const { sessionId } of orders) this.offers.addSession(sessionId)
    try {
      // A poll may hold other shards' grants until this call ends, so a pause of the cluster waits
      // for all of its tries (PAUSE-3).
      const answer = await router.trackLeaseRequest(() =>
        router.call(group, 'leaseWork', { orders, interests }, deadlineMs),
      )
      this.offers.update(answer, interests.map(toInterestKey))
      return answer
    } catch (error) {
      this.fail(error)
      throw error
    } finally {
      this.leasesSinceMs = undefined
    }
  }

  /** Only the audit calls this, if the link counts a call that the dispatcher does not know. */
  forgetLeaseCall(): void {
    this.leasesSinceMs = undefined
  }

  // ---- touches

  /** Sends the touch with the next batch. Rejects if the outcome is unknown. */
  touch(touch: Touch): Promise<Touched> {
    return new Promise((resolve, reject) => {
      this.queue.push({ touch, resolve, reject })
      if (this.touching || this.scheduled) return
      this.scheduled = true
      this.options.clock.soon(() => {
        this.scheduled = false
        this.flush()
      })
    })
  }

  private flush(): void {
    if (this.touching || this.queue.length === 0) return
    this.touching = true
    const batch = this.takeBatch()
    this.send(batch).then(
      () => this.onSent(),
      (error: unknown) => {
        for (const { reject } of batch) reject(error)
        this.onSent()
      },
    )
  }

  private onSent(): void {
    this.touching = false
    this.flush()
  }

  private takeBatch(): Waiting[] {
    let count = 0
    let bytes = 0
    for (const { touch } of this.queue) {
      if (count === linkLimits.itemsPerCallMax || bytes >= linkLimits.bytesPerCallMax) break
      count += 1
      if (touch.type === 'result') bytes += touch.result.report.response.length
      if (touch.type === 'touch') bytes += logBytes(touch.touch.output)
    }
    return this.queue.splice(0, count)
  }

  private async send(batch: readonly Waiting[]): Promise<void> {
    const { router, clock, group } = this.options
    const of = (type: Touch['type']): Waiting[] => batch.filter(({ touch }) => touch.type === type)
    const [sessions, touches, results] = [of('session'), of('touch'), of('result')]
    const all = batch.map(({ touch }) => touch)
    const request: TouchWorkRequest = {
      sessions: all.flatMap((one) => (one.type === 'session' ? [one.session] : [])),
      touches: all.flatMap((one) => (one.type === 'touch' ? [one.touch] : [])),
      results: all.flatMap((one) => (one.type === 'result' ? [one.result] : [])),
    }
    const deadlineMs = clock.monotonicMs() + linkLimits.touchTimeoutMs
    const answer = await router.call(group, 'touchWork', request, deadlineMs)
    const { clockMs, tasks } = answer
    for (const [at, { resolve }] of sessions.entries()) {
      const { isAlive = false, leases = [], ttlMs = 0 } = answer.sessions[at] ?? {}
      resolve({ isGood: isAlive, ttlMs, leases, task: undefined, clockMs })
    }
    const good = [...answer.touches, ...answer.results]
    for (const [at, { resolve }] of [...touches, ...results].entries()) {
      resolve({ isGood: good[at] === true, ttlMs: 0, leases: [], task: tasks[at], clockMs })
    }
  }
}
