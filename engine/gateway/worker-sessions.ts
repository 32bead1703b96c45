// Renews the sessions of streaming workers, and compares each shard's list of leases with this
// node's. A session keeps all of one worker's leases on one shard alive.
//   WORKER-10. Only a worker's open stream may end the leases that it does not know. Once it has
//       closed, the worker may have got them through another node.
//   WORKER-14. A shard that is down costs a worker only its leases at that shard. Hellos and
//       keepalives are answered without it, if the worker understands such an answer.

import type { RaftGroupId } from '#base/brand'
import { type Clock, waitAtMost } from '#base/clock'
import type { HeldTask } from '#engine/dispatch/workers/work-calls'
import { idOf } from '#machine'
import type { ConnectedWorker, WorkerLease } from './connected-worker.ts'
import { sessionLifeMs } from './session-life.ts'
import { linkLimits, type ShardLink, type Touch } from './shard-link.ts'
import { buildLostLeaseReport, buildNotStartedReport } from './worker-reports.ts'

export interface WorkerSessionsOptions {
  readonly clock: Clock
  readonly links: () => readonly ShardLink[]
  readonly link: (shard: RaftGroupId) => ShardLink
  readonly shardOf: (key: string) => RaftGroupId
  readonly onLost: (worker: ConnectedWorker, lease: WorkerLease) => void
}

interface Resumption {
  /** The leases that the worker has named, but has lost. */
  readonly lost: readonly HeldTask[]
  readonly unrenewedShards: RaftGroupId[]
}

/** Builds a renewal. It includes the TTL, since an earlier connection may have set another. */
export function buildRenewal({ info }: ConnectedWorker): Touch {
  return { type: 'session', session: { id: info.sessionId, ttlMs: sessionLifeMs(info.ttlMs) } }
}

export class WorkerSessions {
  readonly #options: WorkerSessionsOptions

  constructor(options: WorkerSessionsOptions) {
    this.#options = options
  }

  /**
   * Renews the worker's session at each of its shards, and calls `answer` with those that have not
   * confirmed in time. It calls `answer` again whenever one of them catches up. A worker that does
   * not renew by shard is answered only once all its leases are renewed.
   */
  async renew(
    worker: ConnectedWorker,
    answer?: (unrenewedShards: RaftGroupId[]) => void,
  ): Promise<void> {
    const { clock, link } = this.#options
    const unrenewed = new Set([...worker.leases.values()].map(({ shard }) => shard))
    const answerIfUnderstood = (): void => {
      if (worker.info.renewsByShard || unrenewed.size === 0) answer?.([...unrenewed])
    }
    let isOverdue = false
    const shards = new Set([...worker.doubts.listShards(), ...unrenewed])
    const renewals = [...shards].map(async (shard) => {
      await this.#renewAt(worker, link(shard))
      if (unrenewed.delete(shard) && isOverdue) answerIfUnderstood()
    })
    this.#markSharedLeases(worker)
    await waitAtMost(clock, linkLimits.overdueMs, Promise.allSettled(renewals))
    isOverdue = true
    answerIfUnderstood()
  }

  /** Renews the leases that a hello names, and settles those of the worker that it leaves out. */
  async resume(worker: ConnectedWorker, held: readonly HeldTask[]): Promise<Resumption> {
    const { links, shardOf } = this.#options
    const byShard = Map.groupBy(held, ({ key }) => shardOf(key))
    const unrenewedShards: RaftGroupId[] = []
    const resumptions = links().map(async (link) => {
      const own = byShard.get(link.group) ?? []
      const hasAnswered = await this.#resumeAt(worker, link, own)
      if (!hasAnswered && own.length > 0) unrenewedShards.push(link.group)
    })
    await Promise.all(resumptions)
    return { lost: held.filter((lease) => !worker.holds(lease)), unrenewedShards }
  }

  /** Returns whether the shard has answered. */
  async #resumeAt(
    worker: ConnectedWorker,
    link: ShardLink,
    held: readonly HeldTask[],
  ): Promise<boolean> {
    const { clock } = this.#options
    const shard = link.group
    worker.doubts.raise(shard, 'inherited')
    // The worker's last node may not have noticed that the connection is dead, and may still be
    // leasing tasks into it.
    if (worker.info.reconnects)
      worker.doubts.awaitLostGrant(shard, clock.monotonicMs() + worker.info.ttlMs)
    const renewal = link.touch(buildRenewal(worker))
    const session =
      held.length > 0 && !worker.info.renewsByShard
        ? await renewal
        : await waitAtMost(clock, linkLimits.pollMs, renewal).catch(() => undefined)
    if (session === undefined) {
      // The worker is believed until the shard is back. Only a task's last lease can stand.
      for (const lease of held.toSorted((a, b) => a.token - b.token))
        worker.hold({ ...lease, shard })
      return false
    }
    // The worker has given up on this hello, so its list of leases is out of date (WORKER-10).
    if (worker.isClosed) return true
    const standing = session.isGood ? session.leases : []
    const tokens = new Map(standing.map(({ key, token }) => [key, token]))
    for (const { key, token } of held)
      if (tokens.get(key) === token) worker.hold({ key, token, shard })
    const unknown = standing.filter((lease) => !worker.holds(lease))
    if (unknown.length === 0) worker.doubts.settle(shard, clock.monotonicMs())
    else if (worker.info.answersInquiries) void this.#resolveUnknown(worker, link, unknown)
    else for (const lease of unknown) this.#endLease(link, lease, 'mayHaveRun')
    return true
  }

  async #renewAt(worker: ConnectedWorker, link: ShardLink): Promise<void> {
    const { clock, onLost } = this.#options
    const shard = link.group
    const before = [...worker.leases.values()].filter((lease) => lease.shard === shard)
    const { isGood, leases } = await link.touch(buildRenewal(worker))
    if (worker.isClosed) return
    if (!isGood) for (const lease of before) if (worker.holds(lease)) onLost(worker, lease)
    const unknown = isGood ? leases.filter((lease) => !worker.holds(lease)) : []
    // The doubt lasts until a renewal no longer lists the lease, since its release may be lost.
    if (unknown.length === 0) {
      if (!isGood || !link.isLeasing) worker.doubts.settle(shard, clock.monotonicMs())
    } else void this.#resolveUnknown(worker, link, unknown)
  }

  /**
   * Asks the worker about leases that this node does not know, or judges them in its place. The
   * lease call in flight may be about to deliver some of them. Such a task would be released and
   * then run, so this waits for that call (WORKER-13).
   */
  async #resolveUnknown(
    worker: ConnectedWorker,
    link: ShardLink,
    listed: readonly HeldTask[],
  ): Promise<void> {
    await link.grantsDelivered
    const shard = link.group
    const unknown = listed.filter((lease) => !worker.holds(lease))
    if (worker.isClosed || unknown.length === 0) return
    // The next renewal must look again, even if the worker holds nothing else there by then.
    worker.doubts.raise(shard, 'answerLost')
    if (worker.info.answersInquiries) {
      const leases = unknown.map(({ key, token }) => ({
        taskId: idOf(key),
        leaseToken: `${token}`,
      }))
      return worker.stream.send({ inquiry: { shard, leases } })
    }
    for (const lease of unknown) {
      const verdict = worker.doubts.judge(shard, lease)
      if (verdict !== 'undecided') this.#endLease(link, lease, verdict)
    }
  }

  #endLease(link: ShardLink, { key, token }: HeldTask, as: 'neverBegun' | 'mayHaveRun'): void {
    const nowMs = this.#options.clock.wallMs()
    const report =
      as === 'mayHaveRun'
        ? buildLostLeaseReport(nowMs)
        : buildNotStartedReport(nowMs, 'the grant was confirmed too late')
    link.touch({ type: 'result', result: { key, token, report } }).catch(() => {})
  }

  /** Tells the shard of a task that began alone that it now has neighbours (ATTEMPT-8). */
  #markSharedLeases(worker: ConnectedWorker): void {
    if (!worker.runsAtLeast(2)) return
    for (const lease of worker.leases.values()) {
      if (lease.isShared === true || lease.isReporting) continue
      lease.isShared = true
      const touch = { key: lease.key, token: lease.token, started: false, isShared: true }
      const marking = this.#options.link(lease.shard).touch({ type: 'touch', touch })
      marking.catch(() => (lease.isShared = false))
    }
  }
}
