// Decides whether the clock of a test cluster has to wait for a worker, because the worker is
// running a task or is about to take a due one. Workers run in real time, and connect by a stream
// or by long polls.

import { systemClock } from '#base/clock'
import type { Handler } from '#engine/api/request/methods'
import type { WorkerGateway } from '#engine/gateway/gateway'
import { SchedulerError } from '#engine/kernel/errors'
import { durationMs } from '#engine/kernel/wire-time'
import type { WorkAnnouncer } from '#engine/dispatch/workers/work-announcer'
import type { Interest } from '#engine/dispatch/workers/work-calls'
import type { Machine } from '#machine'
import type { MessageOutputs } from '#proto'

/** A worker that has neither a poll open nor a task for this long, in real time, has stopped. */
const pollGapMsMax = 2_000
const tickMs = 100

type LeaseRequest = Partial<MessageOutputs['LeaseTasksRequest']>
type LeaseAnswer = MessageOutputs['LeaseTasksResponse']

interface Poller {
  readonly interests: readonly Interest[]
  /** Lease tokens by task key. */
  readonly leases: Map<string, number>
  openCount: number
  /** The watch's `tickedMs` when the worker last had a poll open or a task. */
  seenMs: number
}

export interface WorkerWatchOptions {
  readonly gateway: WorkerGateway
  readonly machines: () => readonly Machine[]
  readonly announcers: readonly WorkAnnouncer[]
  readonly attemptWaitMs: number
}

function namePoller({ namespace, workerId, queues = [], handlers = [] }: LeaseRequest): string {
  return JSON.stringify([namespace || 'default', workerId, queues, handlers])
}

export class WorkerWatch {
  private readonly options: WorkerWatchOptions
  private readonly pollers = new Map<string, Poller>()
  /** The real time at which the clock began to wait for each lease and each offer. */
  private awaited = new Map<string, number>()
  /**
   * Times the gaps between polls. A stall of the whole machine counts as one tick. On a real clock,
   * it would look as if a worker had stopped, and the test's time would move on without that worker.
   */
  private tickedMs = 0
  /** The ticks go on until this value of `tickedMs`, by which every gap has run out. */
  private tickUntilMs = 0

  constructor(options: WorkerWatchOptions) {
    this.options = options
  }

  /**
   * Wraps the LeaseTasks handler to track polling workers. A call without `wait` is assumed to come
   * from the test itself, and the clock does not wait for it.
   */
  wrapLeaseTasks(leaseTasks: Handler): Handler {
    return async (request, call) => {
      const asked: LeaseRequest = request
      if ((durationMs(asked.wait) ?? 0) <= 0) return await leaseTasks(request, call)
      return await this.track(this.getOrCreatePoller(asked), () => leaseTasks(request, call))
    }
  }

  /** Wraps the CompleteTask handler to track the next tasks of the workers that use long polls. */
  wrapCompleteTask(completeTask: Handler, leaseTasks: Handler): Handler {
    return async (request, call) => {
      const { next }: Partial<MessageOutputs['CompleteTaskRequest']> = request
      const poller = next && this.pollers.get(namePoller(next))
      if (!poller) return await completeTask(request, call)
      try {
        return await this.track(poller, () => completeTask(request, call))
      } catch (error) {
        // The worker is about to fetch the task that was leased with its refused result.
        if (error instanceof SchedulerError && error.code !== 'INVALID_ARGUMENT')
          await this.track(poller, () => leaseTasks(next as never, call))
        throw error
      }
    }
  }

  private async track(poller: Poller, lease: () => ReturnType<Handler>): Promise<LeaseAnswer> {
    poller.openCount += 1
    try {
      const answer = (await lease()) as LeaseAnswer
      for (const { task, attempt } of answer.assignments) {
        poller.leases.set(`${task?.namespace}/${task?.taskId}`, Number(attempt?.leaseToken))
      }
      return answer
    } finally {
      poller.openCount -= 1
      this.markSeen(poller)
    }
  }

  private markSeen(poller: Poller): void {
    if (this.tickedMs >= this.tickUntilMs) this.scheduleTick()
    poller.seenMs = this.tickedMs
    this.tickUntilMs = this.tickedMs + pollGapMsMax
  }

  private scheduleTick(): void {
    systemClock.after(tickMs, () => {
      this.tickedMs += tickMs
      if (this.tickedMs < this.tickUntilMs) this.scheduleTick()
    })
  }

  /** Returns whether any outstanding work has been waited for less than `attemptWaitMs`. */
  isBusy(): boolean {
    const nowMs = systemClock.monotonicMs()
    const names = [...this.listStreamWork(), ...this.listPollerWork()]
    this.awaited = new Map(names.map((name) => [name, this.awaited.get(name) ?? nowMs]))
    return [...this.awaited.values()].some(
      (sinceMs) => nowMs - sinceMs < this.options.attemptWaitMs,
    )
  }

  /** Simulates the keepalives that connected workers would send during the next `stepMs`. */
  keepAlive(stepMs: number): void {
    const { gateway } = this.options
    for (const worker of gateway.workers.values()) {
      worker.lastMessageAtMs = gateway.options.clock.monotonicMs() + stepMs
      // A renewal fails only when the node stops.
      gateway.sessions.renew(worker).catch(() => {})
    }
  }

  private getOrCreatePoller(asked: LeaseRequest): Poller {
    const { namespace, queues = [], handlers = [] } = asked
    const name = namePoller(asked)
    const poller = this.pollers.get(name) ?? {
      interests: queues.map((queue) => ({ namespace: namespace || 'default', queue, handlers })),
      leases: new Map<string, number>(),
      openCount: 0,
      seenMs: 0,
    }
    this.pollers.set(name, poller)
    return poller
  }

  private *listStreamWork(): Generator<string> {
    for (const worker of this.options.gateway.workers.values()) {
      for (const { key, token } of worker.leases.values()) yield `${key} ${token}`
      const isFull = worker.leases.size >= worker.info.capacity
      if (!worker.isDraining && !isFull) yield* this.listDueWork(worker.interests)
    }
  }

  private *listPollerWork(): Generator<string> {
    const machines = this.options.machines()
    for (const [name, poller] of this.pollers) {
      if (poller.openCount > 0 || poller.leases.size > 0) this.markSeen(poller)
      for (const [key, token] of poller.leases) {
        if (machines.some((one) => one.leaseTokenOf(one.readTask(key)?.number ?? 0) === token))
          yield `${key} ${token}`
        else poller.leases.delete(key)
      }
      if (this.tickedMs - poller.seenMs >= pollGapMsMax) this.pollers.delete(name)
      else yield* this.listDueWork(poller.interests)
    }
  }

  /**
   * Returns a name for each offer that matches `interests`. The name includes the number of tasks,
   * so the wait starts again whenever a worker makes progress.
   */
  private listDueWork(interests: readonly Interest[]): string[] {
    return this.options.announcers.flatMap((announcer, shard) =>
      interests
        .flatMap((interest) => announcer.listOffers(interest))
        .map(({ queue, priority, key, count }) => `${shard} ${queue} ${priority} ${key} ${count}`),
    )
  }
}
