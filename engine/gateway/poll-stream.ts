// Implements PollTasks, the bidirectional stream of one worker. The worker sends a hello, and then
// credits (requests for tasks), reports and keepalives. The node sends assignments and responses.
// There is backpressure in both directions.
//   WORKER-5. A keepalive is answered only after a renewal of the worker's leases that began after
//       the keepalive arrived. If several keepalives are waiting, only the newest is answered.

import type { ServerDuplexStream } from '@grpc/grpc-js'
import type { AttemptReport } from '#engine/delivery/attempt'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import { toDuration } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { findStopReason } from '#engine/dispatch/workers/stop-reasons'
import type { HeldTask } from '#engine/dispatch/workers/work-calls'
import { idOf, joinKey, type TaskRecord } from '#machine'
import { type MessageOutputs, statusObject } from '#proto'
import { assertDecoded } from '#engine/api/request/bounded-requests'
import type { Demand } from '#engine/api/request/context'
import { toRichStatus } from '#engine/api/request/status'
import { ConnectedWorker } from './connected-worker.ts'
import type { WorkerGateway } from './gateway.ts'
import { ResponseBatcher } from './response-batcher.ts'
import { checkHello, warnOfMissingQueues, type WireHello } from './worker-hello.ts'
import { recordLastProgress, buildProgressTouch } from './worker-progress.ts'
import {
  buildSuccessReport,
  buildFailureReport,
  buildNotStartedReport,
  buildSnoozeReport,
} from './worker-reports.ts'

export const streamLimits = {
  /** The node stops reading a worker's stream while this many of its reports are unanswered. */
  reportsMax: 1_000,
} as const

type PollRequest = MessageOutputs['PollTasksRequest']
type WireReport = NonNullable<PollRequest['report']>

export type PollCall = ServerDuplexStream<PollRequest, Output<'PollTasksResponse'>>

export class PollStream {
  private readonly gateway: WorkerGateway
  private readonly call: PollCall
  private readonly demand: Demand
  private worker: ConnectedWorker | undefined
  private batcher: ResponseBatcher | undefined
  private greeted = false
  /** The messages that wait for the welcome. This is undefined once that has been sent. */
  private early: Output<'PollTasksResponse'>[] | undefined = []
  private reports = 0
  private isOver = false
  private renewing = false
  /** True if the worker is stopping, and some of its leases may not say so yet. */
  private mustMarkLeases = false
  /** The sequence number of the newest keepalive that arrived during the current renewal. */
  private next: string | undefined
  private finish: (error?: Error) => void = () => {}

  constructor(gateway: WorkerGateway, call: PollCall, demand: Demand) {
    this.gateway = gateway
    this.call = call
    this.demand = demand
  }

  /** Resolves when the stream should end; rejects on a protocol error. */
  run(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.finish = (error) => {
        if (this.isOver) return
        this.isOver = true
        this.batcher?.flush()
        if (this.worker !== undefined) this.gateway.remove(this.worker)
        if (error === undefined) resolve()
        else reject(error)
      }
      this.call.on('data', (message: PollRequest) => {
        try {
          assertDecoded(message)
          this.receive(message)
        } catch (error) {
          this.finish(error as Error)
        }
      })
      for (const event of ['end', 'error', 'cancelled'] as const) {
        this.call.on(event, () => this.finish())
      }
      if (this.gateway.isStopping) this.finish(new SchedulerError('STOPPING', 'the node stops'))
    })
  }

  private readonly send = (message: Output<'PollTasksResponse'>): void => {
    if (this.isOver) return
    if (this.early !== undefined) this.early.push(message)
    else if (this.batcher === undefined) this.call.write(message)
    else this.batcher.send(message)
  }

  private receive(message: PollRequest): void {
    const { worker } = this
    if (this.isOver) return
    if (worker === undefined) {
      if (message.hello === null || message.hello === undefined || this.greeted) {
        throw invalid('hello', 'has to come first, and only then')
      }
      this.greeted = true
      this.handleHello(message.hello).catch((error: unknown) => this.finish(error as Error))
      return
    }
    worker.lastMessageAtMs = this.gateway.options.clock.monotonicMs()
    worker.lastMessageWallMs = this.gateway.options.clock.wallMs()
    if (message.batch) {
      const { reports, creditCount } = message.batch
      const max = streamLimits.reportsMax
      if (reports.length > max) throw invalid('batch.reports', `has more than ${max} entries`)
      for (const report of reports) this.report(worker, report)
      if (creditCount !== 0) this.credit(worker, creditCount)
    } else if (message.credit) this.credit(worker, message.credit.count ?? 0)
    else if (message.report) this.report(worker, message.report)
    else if (message.keepalive) {
      worker.overdueCount = Math.max(0, message.keepalive.overdueCount ?? 0)
      this.keepalive(worker, message.keepalive.sequence ?? '0')
      if (this.mustMarkLeases) this.markLeases(worker)
    } else if (message.drain) {
      worker.isDraining = true
      this.markLeases(worker)
    } else throw invalid('message', 'is not one that this version knows; hello comes only once')
  }

  private async handleHello(hello: WireHello): Promise<void> {
    const { clock } = this.gateway.options
    // Read no further messages until the welcome has been sent.
    this.call.pause()
    const nowMs = clock.monotonicMs()
    const { info, held } = checkHello(hello, this.call.getPeer(), clock.wallMs())
    this.demand('ROLE_WORKER', info.namespace)
    const acceptsBatches = hello.acceptsBatches === true
    if (acceptsBatches) this.batcher = new ResponseBatcher(clock, (one) => this.call.write(one))
    const end = (): void => this.finish()
    const isBacklogged = (): boolean => this.call.writableNeedDrain
    const worker = new ConnectedWorker(info, { send: this.send, end, isBacklogged, nowMs })
    this.call.on('drain', () => this.gateway.dispatcher.dispatch())
    this.worker = worker
    const { lost, unrenewedShards } = await this.gateway.sessions.resume(worker, held)
    if (this.isOver) return
    // A stop that began meanwhile has not seen this worker, and would never send it away.
    this.gateway.refuseIfStopping()
    worker.lastMessageAtMs = clock.monotonicMs()
    this.gateway.add(worker)
    const { ttlMs, sessionId } = info
    const { early = [] } = this
    this.early = undefined
    this.send({
      welcome: {
        sessionId: String(sessionId),
        acceptsBatches,
        unrenewedShards,
        leaseTtl: toDuration(ttlMs),
        keepaliveInterval: toDuration(Math.floor(ttlMs / 4)),
        lostLeases: lost.map(({ key, token }) => ({ taskId: idOf(key), leaseToken: `${token}` })),
        warnings: warnOfMissingQueues(this.gateway.options.view, info.namespace, info.queues),
      },
    })
    for (const message of early) this.send(message)
    this.call.resume()
  }

  private credit(worker: ConnectedWorker, count: number): void {
    if (!Number.isInteger(count) || count < 1) throw invalid('credit.count', 'must be at least 1')
    worker.addCredits(count)
    this.gateway.dispatcher.dispatch()
  }

  /**
   * Records in each lease that its worker is stopping. If the platform then kills the worker, its
   * tasks lose no attempt (ATTEMPT-4). After a failure, the next keepalive tries again.
   */
  private markLeases(worker: ConnectedWorker): void {
    this.mustMarkLeases = false
    for (const { key, token, shard } of worker.leases.values()) {
      const touch = { key, token, started: false, isStopping: true }
      const marking = this.gateway.link(shard).touch({ type: 'touch', touch })
      marking.catch(() => (this.mustMarkLeases = true))
    }
  }

  private keepalive(worker: ConnectedWorker, sequence: string): void {
    if (this.renewing) {
      this.next = sequence
      return
    }
    this.renewing = true
    const done = (): void => {
      this.renewing = false
      const { next } = this
      this.next = undefined
      if (next !== undefined && !this.isOver) this.keepalive(worker, next)
    }
    const leaseTtl = toDuration(worker.info.ttlMs)
    const answer = (unrenewedShards: number[]): void => {
      const mayMissTasks = this.gateway.mayMissTasks()
      this.send({ keepaliveResult: { sequence, leaseTtl, unrenewedShards, mayMissTasks } })
    }
    this.gateway.sessions.renew(worker, answer).then(done, done)
  }

  private report(worker: ConnectedWorker, message: WireReport): void {
    const sequence = message.sequence ?? '0'
    this.reports += 1
    if (this.reports >= streamLimits.reportsMax) this.call.pause()
    const answer = (error: Output<'WorkerReportResult'>['error']): void => {
      this.send({ reportResult: { sequence, error } })
      this.reports -= 1
      const hasRoom = this.reports < streamLimits.reportsMax
      if (hasRoom && this.call.isPaused() && !this.isOver) this.call.resume()
    }
    this.forward(worker, message).then(
      () => answer(null),
      (error: unknown) => answer(statusObject(toRichStatus(error))),
    )
  }

  private async forward(worker: ConnectedWorker, message: WireReport): Promise<void> {
    const { namespace } = worker.info
    const { taskId = '', leaseToken = '0' } = message.report ?? {}
    const held = { key: joinKey(namespace, taskId), token: Number(leaseToken) }
    const { gateway } = this
    if (message.started || message.progress) {
      const touch = buildProgressTouch(held, message.progress, gateway.options.clock.wallMs())
      const link = gateway.link(gateway.shardOf(held.key))
      const { isGood, task } = await link.touch({ type: 'touch', touch })
      // A cancelled handler may still send progress while it stops (LEASE-7).
      if (!isGood && task?.lease?.token !== held.token) throw staleLeaseError(held, task)
      return
    }
    const v = new Violations()
    const report = parseOutcome(message, v, gateway.options.clock.wallMs())
    v.check()
    recordLastProgress(gateway, held, message.report?.lastProgress)
    const isUnreadable = message.failed?.unreadable === true
    const send = () => gateway.report(worker, held, report, isUnreadable)
    const { isGood, task } = await (gateway.options.writeGate?.(send) ?? send())
    if (!isGood) throw staleLeaseError(held, task)
  }
}

function parseOutcome(message: WireReport, v: Violations, nowMs: number): AttemptReport {
  if (message.completed) return buildSuccessReport(message.completed, nowMs)
  if (message.failed) return buildFailureReport(message.failed, v, nowMs)
  if (message.snoozed) return buildSnoozeReport(message.snoozed, v, nowMs)
  if (message.released) return buildNotStartedReport(nowMs, 'the worker gave it back')
  throw invalid('report.outcome', 'is required: say what became of the attempt')
}

export function staleLeaseError({ key, token }: HeldTask, task?: TaskRecord): SchedulerError {
  const reason = findStopReason(task, token)?.reason ?? 'LEASE_LOST'
  const why =
    reason === 'TIMED_OUT' ? 'its attempt timed out' : 'someone else has the task, or it has ended'
  const attempt = task?.attempts.find((one) => one.token === token)
  const next =
    attempt?.lateSuccessAtMs === undefined ? 'stop' : 'its success is recorded on the attempt'
  const message = `the lease ${token} of task ${key} is not in force: ${why}; ${next}`
  const metadata = { task: key, lease_token: String(token), stop_reason: reason }
  return new SchedulerError('STALE_LEASE', message, { metadata })
}
