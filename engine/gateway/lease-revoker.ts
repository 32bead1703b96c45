// Tells a streaming worker to stop a handler when the shard says that its attempt is over, for
// example because the task was cancelled or the lease was lost.
//   WORKER-9. A lease is revoked as lost only on the word of a leader that has applied its grant.

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { AttemptReport } from '#engine/delivery/attempt'
import type { AwaitWorkAnswer, HeldTask, Stop } from '#engine/dispatch/workers/work-calls'
import { idOf } from '#machine'
import { ConnectedWorker, type WorkerLease } from './connected-worker.ts'
import { ShardLink } from './shard-link.ts'
import { buildNotStartedReport } from './worker-reports.ts'
import { buildRenewal } from './worker-sessions.ts'

interface LeaseRevokerOptions {
  readonly clock: Clock
  readonly workers: ReadonlyMap<string, ConnectedWorker>
  /** Reports a result on a worker's behalf. */
  readonly report: (held: HeldTask, report: AttemptReport) => Promise<unknown>
}

export class LeaseRevoker {
  readonly #options: LeaseRevokerOptions

  constructor(options: LeaseRevokerOptions) {
    this.#options = options
  }

  /** Lists the leases that a poll asks the shard about. */
  leasesAt(raftGroup: RaftGroupId): WorkerLease[] {
    const found: WorkerLease[] = []
    for (const { leases } of this.#options.workers.values()) {
      for (const lease of leases.values()) {
        // `revokeGone` ignores a lease whose result is being reported. If a poll asked about it,
        // the shard would answer "gone" at once, again and again (WORKER-11).
        if (lease.shard === raftGroup && !lease.isReporting) found.push(lease)
      }
    }
    return found
  }

  async revokeGone(link: ShardLink, gone: AwaitWorkAnswer['gone']): Promise<void> {
    const checks: Promise<void>[] = []
    for (const worker of this.#options.workers.values()) {
      const lost: WorkerLease[] = []
      for (const stop of gone) {
        const lease = worker.leases.get(stop.key)
        if (lease?.token !== stop.token || lease.isReporting) continue
        if (stop.reason === 'LEASE_LOST') lost.push(lease)
        else this.revoke(worker, lease, stop)
      }
      if (lost.length > 0) checks.push(this.#revokeIfLost(worker, link, lost))
    }
    await Promise.all(checks)
  }

  /**
   * Confirms through the log that the leases are lost (WORKER-9). Right after a handover, a leader
   * before 0.8.0 calls every lease lost whose grant it has not applied yet. If we believed it, the
   * handler would be aborted, and a later renewal would release the lease as never begun. The job
   * would then run twice and list one attempt.
   */
  async #revokeIfLost(
    worker: ConnectedWorker,
    link: ShardLink,
    suspects: readonly WorkerLease[],
  ): Promise<void> {
    const { leases } = await link.touch(buildRenewal(worker))
    const tokens = new Map(leases.map(({ key, token }) => [key, token]))
    for (const lease of suspects) {
      const isRunning = worker.leases.get(lease.key) === lease && !lease.isReporting
      if (isRunning && tokens.get(lease.key) !== lease.token)
        this.revoke(worker, lease, { reason: 'LEASE_LOST' })
    }
  }

  revoke(worker: ConnectedWorker, lease: WorkerLease, { reason, isHeld }: Stop): void {
    const { key, token } = lease
    lease.isAsked = reason === 'REPLACED' || (isHeld === true && worker.info.reportsStops)
    if (!lease.isAsked) worker.drop(key, token)
    if (!lease.isAsked && isHeld === true) {
      // This worker does not report stopped handlers, so the lease would last until the attempt
      // times out. Release it on the worker's behalf. If that report is lost, the next renewal
      // finds the lease.
      worker.doubts.raise(lease.shard, 'answerLost')
      const report = buildNotStartedReport(this.#options.clock.wallMs(), 'it was cancelled')
      this.#options.report({ key, token }, report).catch(() => {})
    }
    const taskId = idOf(key)
    const leaseToken = String(token)
    worker.stream.send({
      revocation: { taskId, leaseToken, reason: `REVOCATION_REASON_${reason}` },
    })
  }
}
