// Tells a streaming worker to stop a handler when the shard says that its attempt is over, for
// example because the task was cancelled or the lease was lost.
//   WORKER-9. A lease is revoked as lost only on the word of a leader that has applied its grant.

import type { RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { AttemptReport } from '#engine/delivery/attempt'
import type { AwaitWorkAnswer, HeldTask, Stop } from '#engine/dispatch/workers/work-calls'
import { idOf } from '#machine'
import { ConnectedWorker, type WorkerLease } from './connected-worker.ts'
import { buildNotStartedReport } from './worker-reports.ts'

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

  revokeGone(gone: AwaitWorkAnswer['gone']): void {
    for (const worker of this.#options.workers.values()) {
      for (const stop of gone) {
        const lease = worker.leases.get(stop.key)
        if (lease?.token === stop.token && !lease.isReporting) this.revoke(worker, lease, stop)
      }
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
