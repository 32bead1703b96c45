// One LeaseTasks call while it waits at the dispatcher. It ends with the first round that gives it
// tasks, or when its time is up.
//   WORKER-7. The leased tasks fit into one message. If the worker could not read the response,
//       each of those tasks would lose an attempt.
//   WORKER-8. Nothing is leased once the caller has hung up.

import type { Clock, Timer } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import type { WorkOrder, WorkPick } from '#engine/dispatch/workers/work-calls'
import { apiLimits } from '#proto'
import type { Leases, Taker } from './dispatcher.ts'
import { linkLimits } from './shard-link.ts'

/** The byte budget of one response. It leaves room for the last task to overshoot (WORKER-7). */
const answerBytesMax = apiLimits.pageBytesMax - apiLimits.payloadBytesMax
/** The tasks behind an offer's first one may be this much larger, and still be leased with it. */
const spareBytes = 1_024
/** How often a poll whose time is up checks whether tasks are still on offer. */
const recheckMs = 5
/** How often a waiting poll checks whether its caller is still there. */
const checkCallerMs = 2_000
/** Grants that wait this long for another shard's get more time. The shortest timeout is 1 s. */
const heldMsMin = 250

export interface WaitingPollOptions {
  readonly clock: Clock
  /** What the orders have in common. Each is for one task, under one of `sessions`. */
  readonly order: Omit<WorkOrder, 'sessionId' | 'count' | 'picks'>
  readonly sessions: readonly number[]
  /** The monotonic end of the wait. If tasks are on offer then, it goes on until `latestMs`. */
  readonly untilMs: number
  readonly latestMs: number
  readonly hasWork: () => boolean
  /** Returns whether the worker is running a task from an earlier poll. */
  readonly isBusy: () => boolean
  /** Returns false if the caller has hung up, and throws if it has lost its rights. */
  readonly mayLease: () => boolean
}

export class WaitingPoll implements Taker {
  readonly #options: WaitingPollOptions
  readonly #result = Promise.withResolvers<Leases[]>()
  readonly #sessions: number[]
  readonly #leased: Leases[] = []
  readonly #holdTimers: Timer[] = []
  #reservedCount = 0
  #bytesLeft = answerBytesMax
  #hasOrdered = false
  #isEnding = false
  #failure: unknown
  #timer: Timer

  constructor(options: WaitingPollOptions) {
    const { clock, untilMs } = options
    this.#options = options
    this.#sessions = options.sessions.toReversed()
    this.#timer = this.#planCheck(untilMs - clock.monotonicMs())
  }

  #planCheck(leftMs: number): Timer {
    const { clock, untilMs } = this.#options
    if (leftMs <= checkCallerMs) return clock.after(Math.max(0, leftMs), () => this.endIfIdle())
    return clock.after(checkCallerMs, () => {
      // On a test clock that stands still, the time that has passed shows only in the timer.
      this.#timer = this.#planCheck(Math.min(leftMs - checkCallerMs, untilMs - clock.monotonicMs()))
      this.#checkCaller()
    })
  }

  get result(): Promise<Leases[]> {
    return this.#result.promise
  }

  hasRoom(): boolean {
    if (this.#isEnding || this.#hasOrdered) return false
    if (this.#reservedCount > 0)
      return this.#reservedCount < this.#sessions.length && this.#bytesLeft > 0
    return this.#checkCaller()
  }

  /** Ends the poll and returns false if its caller may not lease any more. */
  #checkCaller(): boolean {
    try {
      if (this.#options.mayLease()) return true
    } catch (error) {
      this.#failure = error
    }
    this.end()
    return false
  }

  reserve(bytes: number): number {
    const bytesMax = Math.max(
      bytes + spareBytes,
      Math.floor(answerBytesMax / this.#sessions.length),
    )
    this.#reservedCount += 1
    this.#bytesLeft -= bytesMax
    return bytesMax
  }

  buildOrders(picks: readonly WorkPick[]): WorkOrder[] {
    this.#hasOrdered = true
    const isShared = this.#options.isBusy() || this.#reservedCount > 1 || undefined
    return picks.map((pick) => {
      const sessionId = this.#sessions.pop() ?? 0
      return { ...this.#options.order, isShared, sessionId, count: 1, picks: [pick] }
    })
  }

  settle(orders: readonly WorkOrder[], leases: Leases): void {
    const { tasks, error } = leases
    const { clock } = this.#options
    this.#reservedCount -= orders.length
    this.#sessions.push(...orders.map(({ sessionId }) => sessionId))
    if (tasks.length > 0) this.#leased.push(leases)
    // If the sessions may now exist at that shard, only a retry of the call can find out.
    const isHarmless = error instanceof SchedulerError && error.tryAgain !== 'sameRequestId'
    if (!isHarmless) this.#failure ??= error
    if (this.#reservedCount <= 0) this.#finishRound()
    else if (tasks.length > 0)
      this.#holdTimers.push(clock.after(heldMsMin, () => extendTimeouts(leases)))
  }

  /** Sets the number of reserved slots to that of its picks, and returns whether it was another. */
  repairReservedCount(pickCount: number): boolean {
    if (this.#reservedCount === pickCount) return false
    this.#reservedCount = pickCount
    if (pickCount === 0) this.#finishRound()
    return true
  }

  /** All orders have been answered. The poll now ends, or waits for another round. */
  #finishRound(): void {
    const { clock, untilMs } = this.#options
    for (const timer of this.#holdTimers) timer.cancel()
    this.#hasOrdered = false
    this.#bytesLeft = answerBytesMax
    if (this.#isEnding || this.#leased.length > 0 || this.#failure !== undefined) this.end()
    else if (clock.monotonicMs() >= untilMs) this.endIfIdle()
  }

  /** Answers the call as soon as its orders have been answered. */
  end(): void {
    this.#isEnding = true
    this.#timer.cancel()
    if (this.#reservedCount > 0) return
    // One failing shard must not lose the leases that the others granted.
    if (this.#leased.length === 0 && this.#failure !== undefined) this.#result.reject(this.#failure)
    else this.#result.resolve(this.#leased)
  }

  /**
   * Ends a poll whose time is up, unless it is about to get a task. A poll without a wait would
   * otherwise come back empty whenever its shard is busy with another worker's order. It stays
   * while tasks are on offer, until `latestMs`.
   */
  endIfIdle(): void {
    const { clock, latestMs, hasWork } = this.#options
    this.#timer.cancel()
    if (clock.monotonicMs() >= latestMs || (this.#reservedCount === 0 && !hasWork())) this.end()
    else this.#timer = clock.after(recheckMs, () => this.endIfIdle())
  }
}

/**
 * Keeps the wait for a frozen shard from using up the timeouts of another shard's grants. The poll
 * cannot answer early and give the late grants back, since a retry of it may have received them.
 */
function extendTimeouts({ link, tasks }: Leases): void {
  for (const { key, lease } of tasks) {
    const touch = {
      key,
      token: lease?.token ?? 0,
      started: false,
      heldMsMax: linkLimits.leaseTimeoutMs,
    }
    // If this shard has failed too, its next leader gives the attempts some time.
    link.touch({ type: 'touch', touch }).catch(() => {})
  }
}
