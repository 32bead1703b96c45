// The requesting side of work stealing. It fills this node's free executor slots with due tasks
// from leaders on other nodes (dispatch/executors/work-stealing.ts). A lease is "idle" if this node
// holds it but runs no attempt for it, for example because the response that granted it was lost.
//   STEAL-2. A request whose response was lost is never retried, because twice as many leases as
//       free slots could be granted. Instead, the next request asks for a list of this node's
//       leases, and the idle ones are released.
//   STEAL-3. The lifetime of the leases in a response is counted from when the request was sent,
//       not from when the response arrived (LEADER-3).
//   STEAL-4. Local shards come first: nothing is stolen while their tasks wait for a slot, and some
//       slots stay reserved for them.

import type { RaftGroupId } from '#base/brand'
import { pause } from '#base/clock'
import type { OfferAnswer } from '#engine/cluster/node-calls'
import { SchedulerError } from '#engine/kernel/errors'
import type { OfferedLease, StealAnswer } from '#engine/dispatch/executors/steal-calls'
import type { TaskRecord } from '#machine'
import type { NodeExecutor, NodeExecutorOptions } from './node-executor.ts'

export const stealLimits = {
  /** The maximum number of tasks in one request. */
  orderMax: 128,
  /** The maximum number of offered leases in one request. It bounds the size of the response. */
  offersMax: 32,
  /** One in this many slots is never used for stolen work. */
  ownPart: 8,
  /** The minimum interval between requests to one shard. */
  orderEveryMs: 20,
  /** An advertised backlog is assumed to last this long. */
  backlogTtlMs: 1_500,
  orderTimeoutMs: 3_000,
} as const

export interface WorkStealerOptions
  extends Pick<NodeExecutorOptions, 'nodeId' | 'sessionId' | 'ttlMs' | 'clock' | 'router'> {
  readonly executor: NodeExecutor
  readonly isLedHere: (raftGroup: RaftGroupId) => boolean
  /**
   * Returns whether every proposal that this node made as the shard's former leader has been
   * applied, or never will be.
   */
  readonly isSettled: (raftGroup: RaftGroupId) => boolean
  /**
   * Returns whether this node must not steal, because due tasks of its own shards are waiting for
   * slots or because it is stopping, is drained or stands aside.
   */
  readonly isBusy: () => boolean
  /**
   * Returns the latest known version of a granted task, or undefined if its lease has already
   * ended.
   */
  readonly newest: (raftGroup: RaftGroupId, task: TaskRecord) => TaskRecord | undefined
  readonly onFatal: (error: unknown) => void
}

type Offer = PromiseWithResolvers<OfferAnswer['outcome']> & { readonly lease: OfferedLease }

export class WorkStealer {
  /** The leases that peers have offered, and that have not been requested yet. Each has a slot. */
  private readonly offers = new Map<RaftGroupId, Offer[]>()
  private readonly options: WorkStealerOptions
  /** When each advertised backlog expires. */
  private readonly backlogs = new Map<RaftGroupId, number>()
  private readonly needsLeaseCheck = new Set<RaftGroupId>()
  private readonly looping = new Set<RaftGroupId>()
  private readonly requesting = new Set<RaftGroupId>()
  private isStopped = false
  /** The number of attempts stolen since the node started. */
  takenCount = 0

  constructor(options: WorkStealerOptions) {
    this.options = options
  }

  /** Records the shards in which a peer advertises a backlog, and starts stealing from them. */
  recordBacklogs(raftGroups: readonly number[]): void {
    const untilMs = this.options.clock.monotonicMs() + stealLimits.backlogTtlMs
    for (const raftGroup of raftGroups as readonly RaftGroupId[]) {
      this.backlogs.set(raftGroup, untilMs)
      this.startLoop(raftGroup)
    }
  }

  /**
   * Schedules a check for idle leases on a shard. It does nothing while a request is in flight,
   * because that request may have been granted the leases.
   */
  checkIdleLeases(raftGroup: RaftGroupId): void {
    if (this.requesting.has(raftGroup)) return
    this.needsLeaseCheck.add(raftGroup)
    this.startLoop(raftGroup)
  }

  /** Takes a lease that its holder cannot use. It rejects if the outcome is unknown. */
  async takeOffered(raftGroup: RaftGroupId, lease: OfferedLease): Promise<OfferAnswer['outcome']> {
    if (this.isStopped || this.options.executor.slots.reserve(1) === 0) return 'BUSY'
    const offer: Offer = { ...Promise.withResolvers(), lease }
    this.offers.set(raftGroup, [...(this.offers.get(raftGroup) ?? []), offer])
    this.startLoop(raftGroup)
    return await offer.promise
  }

  stop(): void {
    this.isStopped = true
  }

  private startLoop(raftGroup: RaftGroupId): void {
    if (this.looping.has(raftGroup)) return
    this.looping.add(raftGroup)
    this.stealLoop(raftGroup).catch((error: unknown) => this.options.onFatal(error))
  }

  /**
   * Sends one request at a time, for as long as the shard has a backlog or offered leases, or
   * idle leases need to be checked.
   */
  private async stealLoop(raftGroup: RaftGroupId): Promise<void> {
    while (!this.isStopped) {
      if (this.options.isLedHere(raftGroup)) {
        this.backlogs.delete(raftGroup)
        this.needsLeaseCheck.delete(raftGroup)
      }
      const hasBacklog = (this.backlogs.get(raftGroup) ?? 0) > this.options.clock.monotonicMs()
      const isInDoubt = this.needsLeaseCheck.has(raftGroup) && this.options.isSettled(raftGroup)
      const mustAsk = isInDoubt || Boolean(this.offers.get(raftGroup)?.length)
      if (!hasBacklog) this.backlogs.delete(raftGroup)
      if (!hasBacklog && !mustAsk) break
      const count = hasBacklog ? this.room : 0
      if (count > 0 || mustAsk) await this.requestTasks(raftGroup, count, isInDoubt)
      await pause(this.options.clock, stealLimits.orderEveryMs)
    }
    this.looping.delete(raftGroup)
  }

  /** The share of free slots for one shard with a backlog. */
  private get room(): number {
    const { executor, isBusy } = this.options
    if (isBusy()) return 0
    const spare = executor.room - Math.floor(executor.concurrency / stealLimits.ownPart)
    return Math.min(Math.ceil(spare / Math.max(1, this.backlogs.size)), stealLimits.orderMax)
  }

  private async requestTasks(
    raftGroup: RaftGroupId,
    wanted: number,
    isInDoubt: boolean,
  ): Promise<void> {
    const { nodeId, sessionId, ttlMs, clock, router, executor, isLedHere } = this.options
    const { slots } = executor
    const session = executor.sessionWith(raftGroup)
    const { settledCount } = session
    const count = slots.reserve(wanted)
    const askedAtMs = clock.monotonicMs()
    const deadlineMs = askedAtMs + stealLimits.orderTimeoutMs
    const offers = this.offers.get(raftGroup)?.splice(0, stealLimits.offersMax) ?? []
    const offered = offers.map(({ lease }) => lease)
    const order = { nodeId, sessionId, ttlMs, count, isInDoubt, offered }
    const wasLedHere = isLedHere(raftGroup)
    this.requesting.add(raftGroup)
    try {
      const answer = await router().call(raftGroup, 'steal', order, deadlineMs)
      if (answer.tasks.length > 0) session.recordRenewal(askedAtMs)
      for (const { lease, resolve } of offers)
        resolve(answer.released?.includes(lease.key) ? 'TAKEN' : 'REFUSED')
      // A leader's own grants change the count all the time, but its replica shows every release.
      if (session.settledCount === settledCount || (wasLedHere && isLedHere(raftGroup))) {
        this.startGranted(raftGroup, answer, offered)
        if (isInDoubt) this.needsLeaseCheck.delete(raftGroup)
      } else {
        // This node became the shard's leader during the request, and may have released these
        // leases as idle. Their attempts must not start (STEAL-2).
        for (const { number, lease } of answer.tasks)
          session.releaseLease(number, lease?.token ?? 0)
      }
      if (!answer.hasMore) this.backlogs.delete(raftGroup)
    } catch (error) {
      for (const { reject } of offers) reject(error)
      if (!(error instanceof SchedulerError)) throw error
      this.backlogs.delete(raftGroup)
      if (error.tryAgain === 'sameRequestId') this.needsLeaseCheck.add(raftGroup)
      // After a final refusal, idle leases are left to expire.
      else if (error.tryAgain === 'no') this.needsLeaseCheck.delete(raftGroup)
    } finally {
      this.requesting.delete(raftGroup)
      slots.release(count + offers.length)
    }
  }

  private startGranted(
    raftGroup: RaftGroupId,
    answer: StealAnswer,
    offered: readonly OfferedLease[],
  ): void {
    const { tasks, standing } = answer
    const session = this.options.executor.sessionWith(raftGroup)
    for (const { task, token } of standing) {
      if (!session.isRunning(task, token)) session.releaseLease(task, token)
    }
    for (const task of tasks) {
      const now = this.options.newest(raftGroup, task)
      if (now === undefined || session.isRunning(now.number, now.lease?.token ?? 0)) continue
      session.start(now, answer, offered.find(({ key }) => key === task.key)?.failedNodes)
      this.takenCount += 1
    }
  }
}
