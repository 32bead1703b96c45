// What this node's executor does with free slots: it runs what other leaders have no room for.
// Owns: where there is a surplus, as far as it was heard; the orders under way.  Does not: grant
// (scheduler/work-stealing.ts), run or report (node-executor.ts).
//   STEAL-2. An order is never asked again when its answer was lost: what was granted would run
//       twice as much as there is room for. The next one asks what stands, and gives back what
//       nothing runs under.
//   STEAL-3. Trust in the leases of an answer counts from when the order left (LEADER-3).
//   STEAL-4. Own shards come first: nothing is ordered while a task of theirs waits for a slot, and
//       some slots stay free for them.

import type { GroupId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { Router } from '#engine/cluster/router'
import { SchedulerError } from '#engine/kernel/errors'
import type { StealAnswer } from '#engine/scheduler/steal-calls'
import type { TaskRecord } from '#machine'
import type { NodeExecutor } from './node-executor.ts'

export const takerLimits = {
  /** Tasks in one order. */
  orderMax: 128,
  /** Of all slots one in so many is never filled with the work of other leaders. */
  ownPart: 8,
  /** A shard is asked this often at most. */
  orderEveryMs: 20,
  /** A surplus that was heard of is there for so long, unless it is heard of again. */
  heardForMs: 1_500,
  orderTimeoutMs: 3_000,
} as const

export interface WorkStealerOptions {
  readonly nodeId: number
  readonly sessionId: number
  readonly ttlMs: number
  readonly clock: Clock
  readonly router: () => Router
  readonly executor: NodeExecutor
  readonly isLedHere: (group: GroupId) => boolean
  /** What this node proposed for the shard when it led is applied, or never will be. */
  readonly isSettled: (group: GroupId) => boolean
  /** Due tasks of shards that are led here wait for slots; or this node is to take no more. */
  readonly isBusy: () => boolean
  /** The task as this node knows it by now; undefined: its lease is gone already. */
  readonly newest: (group: GroupId, task: TaskRecord) => TaskRecord | undefined
  readonly onFatal: (error: unknown) => void
}

export class WorkStealer {
  private readonly o: WorkStealerOptions
  /** Until when there is a surplus, as far as is known. */
  private readonly heard = new Map<GroupId, number>()
  private readonly doubts = new Set<GroupId>()
  private readonly asking = new Set<GroupId>()
  private readonly ordering = new Set<GroupId>()
  private isStopped = false
  /** Attempts that were taken since the start. */
  takenCount = 0

  constructor(options: WorkStealerOptions) {
    this.o = options
  }

  /** A peer says in which of its shards more is due than it has room for. */
  hear(groups: readonly number[]): void {
    const untilMs = this.o.clock.monotonicMs() + takerLimits.heardForMs
    for (const group of groups as readonly GroupId[]) {
      this.heard.set(group, untilMs)
      this.ask(group)
    }
  }

  /** Leases of this node seem to stand that nothing runs under: unless they are on their way. */
  doubt(group: GroupId): void {
    if (this.ordering.has(group)) return
    this.doubts.add(group)
    this.ask(group)
  }

  stop(): void {
    this.isStopped = true
  }

  private ask(group: GroupId): void {
    if (this.asking.has(group)) return
    this.asking.add(group)
    this.askOn(group)
      .catch((error: unknown) => this.o.onFatal(error))
      .finally(() => this.asking.delete(group))
  }

  /** One order after the other, while there is something to have or to clear up. */
  private async askOn(group: GroupId): Promise<void> {
    while (!this.isStopped && !this.o.isLedHere(group)) {
      const isThere = (this.heard.get(group) ?? 0) > this.o.clock.monotonicMs()
      const isInDoubt = this.doubts.has(group) && this.o.isSettled(group)
      if (!isThere) this.heard.delete(group)
      if (!isThere && !isInDoubt) return
      const count = isThere ? this.room : 0
      if (count > 0 || isInDoubt) await this.order(group, count, isInDoubt)
      await pause(this.o.clock, takerLimits.orderEveryMs)
    }
    this.doubts.delete(group)
  }

  /** For one of the shards that have a surplus. */
  private get room(): number {
    const { executor, isBusy } = this.o
    if (isBusy()) return 0
    const spare = executor.room - Math.floor(executor.concurrency / takerLimits.ownPart)
    return Math.min(Math.ceil(spare / Math.max(1, this.heard.size)), takerLimits.orderMax)
  }

  private async order(group: GroupId, wanted: number, isInDoubt: boolean): Promise<void> {
    const { nodeId, sessionId, ttlMs, clock, router, executor } = this.o
    const { slots } = executor
    const session = executor.sessionWith(group)
    const { settledCount } = session
    const count = slots.reserve(wanted)
    const askedAtMs = clock.monotonicMs()
    const deadlineMs = askedAtMs + takerLimits.orderTimeoutMs
    const order = { nodeId, sessionId, ttlMs, count, isInDoubt }
    this.ordering.add(group)
    try {
      const answer = await router().call(group, 'steal', order, deadlineMs)
      if (answer.tasks.length > 0) session.renewed(askedAtMs)
      if (session.settledCount === settledCount) {
        this.begin(group, answer)
        if (isInDoubt) this.doubts.delete(group)
      } else {
        // This node led meanwhile: what it found without a run it gave back (STEAL-2).
        for (const { number, lease } of answer.tasks) session.giveBack(number, lease?.token ?? 0)
      }
      if (!answer.hasMore) this.heard.delete(group)
    } catch (error) {
      if (!(error instanceof SchedulerError)) throw error
      this.heard.delete(group)
      if (error.tryAgain === 'sameRequestId') this.doubts.add(group)
      // An older build knows no such order: what stands ends with its lease.
      else if (error.tryAgain === 'no') this.doubts.delete(group)
    } finally {
      this.ordering.delete(group)
      slots.release(count)
    }
  }

  private begin(group: GroupId, { tasks, standing, clockMs }: StealAnswer): void {
    const session = this.o.executor.sessionWith(group)
    for (const { task, token } of standing) {
      if (!session.isRunning(task, token)) session.giveBack(task, token)
    }
    for (const task of tasks) {
      const now = this.o.newest(group, task)
      if (now === undefined) continue
      session.start(now, clockMs)
      this.takenCount += 1
    }
  }
}
