// Turns a streaming worker's credits into orders, and the leased tasks into assignments.

import type { Clock } from '#base/clock'
import type { ResourceView } from '#engine/catalog/resource-view'
import type { Router } from '#engine/cluster/router'
import type { WorkOrder, WorkPick } from '#engine/dispatch/workers/work-calls'
import type { TaskTracer } from '#engine/shard/task-tracer'
import type { TaskRecord } from '#machine'
import { adaptInput, buildAssignment, type InputOptions } from './assignment.ts'
import type { ConnectedWorker } from './connected-worker.ts'
import type { Leases, Taker } from './dispatcher.ts'
import { sessionLifeMs } from './session-life.ts'
import type { WorkerCohort } from './worker-cohort.ts'
import { buildNotStartedReport } from './worker-reports.ts'
import { withholdSteps } from './step-guard.ts'

/**
 * A grant that took longer than this fraction of the worker's TTL to arrive is released instead of
 * assigned. A session lasts only about a quarter longer than the TTL, so it could otherwise expire
 * while the worker still trusts the lease (WORKER-3).
 */
const lateShare = 0.25
/**
 * A worker that has been silent for this fraction of its TTL has missed a keepalive, and gets no
 * more tasks. Its connection may be dead, and at 0.6 the SDK moves to another node.
 */
const silentShare = 0.4

export interface StreamTakerOptions extends InputOptions {
  readonly nodeId: number
  readonly clock: Clock
  readonly router: Router
  readonly tracer?: TaskTracer | undefined
  readonly view?: ResourceView
  readonly onSettled: () => void
}

export class StreamTaker implements Taker {
  readonly cohort: WorkerCohort
  readonly worker: ConnectedWorker
  readonly #options: StreamTakerOptions

  constructor(worker: ConnectedWorker, cohort: WorkerCohort, options: StreamTakerOptions) {
    this.cohort = cohort
    this.worker = worker
    this.#options = options
  }

  hasRoom(): boolean {
    const { room, lastMessageAtMs, info } = this.worker
    return (
      room > 0 && this.#options.clock.monotonicMs() - lastMessageAtMs <= info.ttlMs * silentShare
    )
  }

  reserve(): undefined {
    this.worker.reservedCredits += 1
  }

  buildOrders(picks: readonly WorkPick[]): WorkOrder[] {
    const { sessionId, workerId, ttlMs, reportsTimeouts } = this.worker.info
    const { interests, version } = this.cohort
    const order = {
      sessionId,
      nodeId: this.#options.nodeId,
      ttlMs: sessionLifeMs(ttlMs),
      worker: workerId,
      version,
      mayOverrun: reportsTimeouts || undefined,
      interests,
      isShared: this.worker.reservedCredits > 1 || this.worker.runsAtLeast(1) || undefined,
      picks,
      count: picks.length,
    }
    return [order]
  }

  settle(orders: readonly WorkOrder[], leases: Leases): void {
    const worker = this.worker
    for (const { count } of orders) worker.reservedCredits -= count
    for (const task of leases.tasks) this.#assign(task, leases)
    // The shard may have granted the leases despite the error. Mark it, so that session renewals
    // find and release them (WORKER-2).
    if (leases.error !== undefined) {
      const untilMs = this.#options.clock.monotonicMs() + worker.info.ttlMs
      worker.doubts.awaitLostGrant(leases.link.group, untilMs)
    }
    this.#options.onSettled()
  }

  #assign(task: TaskRecord, { link, clockMs, tookMs, waived }: Leases): void {
    const worker = this.worker
    const { clock } = this.#options
    const { lease, key } = task
    if (lease === undefined || withholdSteps(task, worker.info, link)) return
    const { token } = lease
    if (worker.isClosed || worker.isDraining || tookMs > worker.info.ttlMs * lateShare) {
      const report = buildNotStartedReport(
        clock.wallMs(),
        'its worker had gone, or it came too late',
      )
      link
        .touch({ type: 'result', result: { key, token, report } })
        .catch(() => worker.doubts.raise(link.group, 'answerLost'))
      return
    }
    worker.credits -= 1
    worker.hold({ key, token, shard: link.group, isShared: lease.isShared === true })
    const assignment = buildAssignment(task, link.group, clockMs, this.#options)
    const grant = { task, worker: worker.info, waived }
    worker.stream.send({ assignment: adaptInput(assignment, grant, this.#options) })
  }
}
