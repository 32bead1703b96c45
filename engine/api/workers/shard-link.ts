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
  HeldTask,
  Interest,
  LeaseWorkAnswer,
  ReportedTask,
  TouchedTask,
  TouchWorkAnswer,
  TouchWorkRequest,
  WorkMark,
  WorkOrder,
} from '#engine/scheduler/work-calls'
import { logBytes, type TaskRecord } from '#machine'

export const linkLimits = {
  /** How long a poll waits for work. It must be below the timeout of calls between nodes. */
  pollMs: 2_000,
  /** The maximum number of tasks in one order. */
  orderMax: 100,
  /** The maximum number of orders in one call. */
  ordersPerCallMax: 64,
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
  readonly router: Router
  readonly clock: Clock
  /** The queues and handlers that connected workers serve, by name. */
  readonly interests: () => ReadonlyMap<string, Interest>
  /** The leases of this shard that connected workers hold. */
  readonly leases: () => readonly HeldTask[]
  readonly onWork: (link: ShardLink) => void
  readonly onGone: (gone: AwaitWorkAnswer['gone']) => Promise<void>
}

export class ShardLink {
  readonly group: RaftGroupId
  private readonly options: ShardLinkOptions
  /**
   * Maps each interest that has waiting tasks to the value of `noticeCount` when the shard last
   * reported it. That lets `lease` recognise a notice that arrived during its call.
   */
  private readonly waiting = new Map<string, number>()
  private noticeCount = 0
  private queue: Waiting[] = []
  private touching = false
  private scheduled = false
  private run = 0
  /** The names of the interests that the current poll covers. */
  private polled: ReadonlySet<string> = new Set()
  isLeasing = false

  constructor(options: ShardLinkOptions) {
    this.group = options.group
    this.options = options
  }

  hasWorkFor(name: string): boolean {
    return this.waiting.has(name)
  }

  // ---- work

  /** Starts a poll, unless the running one covers these interests. */
  start(names: readonly string[]): void {
    if (this.run > 0 && names.every((name) => this.polled.has(name))) return
    this.run += 1
    this.poll(this.run).catch(() => {})
  }

  stop(): void {
    this.run += 1
    this.polled = new Set()
  }

  private async poll(run: number): Promise<void> {
    const { router, clock, group } = this.options
    let after: WorkMark | undefined
    for (;;) {
      const interests = this.options.interests()
      if (run !== this.run) return
      if (interests.size === 0) {
        this.run = 0
        this.polled = new Set()
        return
      }
      const names = [...interests.keys()]
      // Reset the poll's position, since a new interest may already have tasks waiting.
      if (names.some((name) => !this.polled.has(name))) after = undefined
      this.polled = new Set(names)
      try {
        const { pollMs: waitMs } = linkLimits
        const leases = this.options.leases()
        const request = { interests: [...interests.values()], leases, after, waitMs }
        const answer = await router.call(
          group,
          'awaitWork',
          request,
          clock.monotonicMs() + waitMs * 2,
        )
        if (run !== this.run) return
        after = answer.mark
        await this.onPolled(answer, names)
      } catch {
        after = undefined
        await pause(clock, linkLimits.retryDelayMs)
      }
    }
  }

  private async onPolled(
    { waiting, gone }: AwaitWorkAnswer,
    names: readonly string[],
  ): Promise<void> {
    for (const at of waiting) {
      this.noticeCount += 1
      this.waiting.set(names[at] ?? '', this.noticeCount)
    }
    if (waiting.length > 0) this.options.onWork(this)
    if (gone.length > 0) await this.options.onGone(gone)
  }

  /**
   * Leases tasks. If an order is not filled, its interests are assumed to have no more tasks until
   * the shard reports otherwise.
   */
  async lease(
    orders: readonly { readonly order: WorkOrder; readonly names: readonly string[] }[],
  ): Promise<LeaseWorkAnswer> {
    const { router, clock, group } = this.options
    const { noticeCount } = this
    const leaseWork = { orders: orders.map(({ order }) => order) }
    const deadlineMs = clock.monotonicMs() + linkLimits.leaseTimeoutMs
    const answer = await router.call(group, 'leaseWork', leaseWork, deadlineMs)
    // A truncated response leaves tasks waiting, and the shard will not announce them again. Keep
    // the interests marked as having work.
    if (answer.isCut) return answer
    for (const { order, names } of orders) {
      const got = answer.tasks.filter(({ lease }) => lease?.sessionId === order.sessionId).length
      if (got === order.count) continue
      for (const name of names)
        if ((this.waiting.get(name) ?? 0) <= noticeCount) this.waiting.delete(name)
    }
    return answer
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
