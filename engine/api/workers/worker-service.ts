// The single calls of WorkerService, for workers that can not stream.
// Owns: their checks and answers.  Does not: keep anything: a lease has a session of its own, and
// reports find it by task and token, so every node answers them all.

import type { GroupId } from '#base/brand'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { AttemptReport } from '#engine/delivery/attempt'
import { reportMsMax } from '#engine/delivery/webhook/response-rules'
import { Violations } from '#engine/kernel/violations'
import { toDuration, type WireTimestamp } from '#engine/kernel/wire-time'
import type { HeldTask } from '#engine/scheduler/work-calls'
import { taskToWire } from '#engine/shard/task-output'
import type { TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import type { CallContext, Handler } from '../request/status.ts'
import { checkNamespace, checkRequestId, checkSpan } from '../request/validate.ts'
import { notFound } from '../tasks/task-calls.ts'
import { checkTaskId } from '../tasks/task-input.ts'
import type { WorkerGateway } from './gateway.ts'
import { type LeaseRequest, leaseTasks } from './lease-tasks.ts'
import { staleLease } from './poll-stream.ts'
import { sessionLifeMs, silenceMs } from './session-life.ts'
import type { Touched } from './shard-link.ts'
import { sessionOf } from './worker-hello.ts'
import {
  accepted,
  completed,
  failed,
  keptProgress,
  notBegun,
  snoozed,
  type WireCompleted,
  type WireFailed,
  type WireSnoozed,
} from './worker-reports.ts'

interface ReportRequest {
  readonly report?: {
    readonly namespace?: string
    readonly taskId?: string
    readonly leaseToken?: string
    readonly reportToken?: string
  } | null
  readonly requestId?: string
  readonly completed?: WireCompleted | null
  readonly failed?: WireFailed | null
  readonly snoozed?: WireSnoozed | null
  readonly progress?: { readonly progress?: string } | null
  readonly leaseTtl?: WireTimestamp | null
}

interface Held extends HeldTask {
  readonly shard: GroupId
}

export function workerHandlers(
  gateway: WorkerGateway,
  reportTokens: ReportTokens,
): Readonly<Record<string, Handler>> {
  const service = new WorkerService(gateway, reportTokens)
  return {
    'WorkerService/LeaseTasks': (request, call) => service.lease(request, call),
    'WorkerService/CompleteTask': (request) => service.complete(request),
    'WorkerService/FailTask': (request) => service.fail(request),
    'WorkerService/SnoozeTask': (request) => service.snooze(request),
    'WorkerService/HeartbeatTask': (request, call) => service.heartbeat(request, call),
    'WorkerService/ReleaseTask': (request) => service.release(request),
  }
}

class WorkerService {
  private readonly gateway: WorkerGateway
  private readonly reportTokens: ReportTokens

  constructor(gateway: WorkerGateway, reportTokens: ReportTokens) {
    this.gateway = gateway
    this.reportTokens = reportTokens
  }

  async lease(request: LeaseRequest, call: CallContext): Promise<object> {
    return { assignments: await leaseTasks(this.gateway, request, call) }
  }

  async complete(request: ReportRequest): Promise<object> {
    return await this.end(request, (_, nowMs) => completed(request.completed ?? {}, nowMs))
  }

  async fail(request: ReportRequest): Promise<object> {
    return await this.end(request, (v, nowMs) => {
      if (!request.failed) v.add('failed', 'is required: say what went wrong')
      return failed(request.failed ?? {}, v, nowMs)
    })
  }

  async snooze(request: ReportRequest): Promise<object> {
    return await this.end(request, (v, nowMs) => {
      if (!request.snoozed) v.add('snoozed', 'is required: say until when')
      return snoozed(request.snoozed ?? {}, v, nowMs)
    })
  }

  async release(request: ReportRequest): Promise<object> {
    await this.end(request, (_, nowMs) => notBegun(nowMs, 'the worker gave it back'))
    return {}
  }

  private async end(
    request: ReportRequest,
    reportOf: (v: Violations, nowMs: number) => AttemptReport,
  ): Promise<object> {
    const v = new Violations()
    const held = this.heldOf(v, request)
    const report = reportOf(v, this.gateway.o.clock.wallMs())
    v.check()
    const touched = await this.gateway.report(undefined, held, report)
    if (touched.task === undefined) throw notFound(held.key)
    if (!touched.isGood) throw staleLease(held)
    const { task, clockMs } = touched
    return { task: taskToWire(task, { shard: held.shard, clockMs, full: false }) }
  }

  private heldOf(v: Violations, { report, requestId }: ReportRequest): Held {
    checkRequestId(v, requestId)
    if (report?.reportToken) return this.heldByReceiver(v, report)
    const namespace = checkNamespace(v, 'report.namespace', report?.namespace)
    const taskId = checkTaskId(v, 'report.task_id', report?.taskId)
    const token = Number(report?.leaseToken ?? 0)
    if (!Number.isSafeInteger(token) || token < 1) {
      v.add('report.lease_token', 'is required: the token of the assignment')
    }
    const key = `${namespace}/${taskId}`
    return { key, token, shard: this.gateway.shardOf(key) }
  }

  private heldByReceiver(v: Violations, report: NonNullable<ReportRequest['report']>): Held {
    const named = this.reportTokens.open(report.reportToken ?? '')
    if (named === undefined) {
      v.add(
        'report.report_token',
        'is not one of this cluster, or its key file is gone: send what the request had in ' +
          'its header task-report-token',
      )
      throw v.toError()
    }
    const { taskId } = report
    if (taskId && taskId !== named.key.slice(named.key.indexOf('/') + 1)) {
      v.add('report.task_id', 'is not the task of report.report_token; leave it out')
    }
    return { ...named, byReceiver: true, shard: this.gateway.shardOf(named.key) }
  }

  async heartbeat(request: ReportRequest, call: CallContext): Promise<object> {
    const v = new Violations()
    const held = this.heldOf(v, request)
    const span = held.byReceiver === true ? reportSpan : ttlSpan
    const ttlMs = checkSpan(v, { field: 'lease_ttl', value: request.leaseTtl }, span)
    v.check()
    const progress = keptProgress(request.progress?.progress)
    if (held.byReceiver === true) return await this.goesOn(held, { ttlMs, progress })
    const { key, token, shard } = held
    const task = await this.read(held, call)
    const { lease, state } = task
    if (lease?.token !== token) {
      if (state === 'CANCELLED') return { cancelRequested: true, leaseTtl: null }
      throw staleLease(held)
    }
    const link = this.gateway.link(shard)
    const { sessionId: id } = lease
    const ofStream = id === sessionOf(`${key.slice(0, key.indexOf('/'))}/${lease.worker ?? ''}`)
    if (ofStream && ttlMs > 0) {
      const why = new Violations()
      why.add('lease_ttl', 'belongs to the stream that the task was assigned on; leave it out')
      throw why.toError()
    }
    const session = ttlMs > 0 ? { id, ttlMs: sessionLifeMs(ttlMs) } : { id }
    const touch = { key, token, started: true, progress }
    const [renewed, touched] = await Promise.all([
      link.touch({ type: 'session', session }),
      link.touch({ type: 'touch', touch }),
    ])
    if (isCancelled(touched)) return { cancelRequested: true, leaseTtl: null }
    if (!renewed.isGood || !touched.isGood) throw staleLease(held)
    // No heartbeat makes an attempt longer than it may take. The clock of an idle shard rests.
    const nowMs = Math.max(touched.clockMs, this.gateway.o.clock.wallMs())
    const leftMs = Math.max(0, lease.deadlineMs - nowMs)
    const lifeMs = Math.min(renewed.ttlMs, leftMs)
    return { cancelRequested: false, leaseTtl: toDuration(silenceMs(lifeMs)) }
  }

  /** The receiver of a webhook works on, and perhaps takes longer. */
  private async goesOn(
    held: Held,
    { ttlMs, progress }: { readonly ttlMs: number; readonly progress: string | undefined },
  ): Promise<object> {
    const link = this.gateway.link(held.shard)
    const { key, token } = held
    const attempt = { key, token, byReceiver: true } as const
    const touch = { ...attempt, started: true, progress }
    const told = [link.touch({ type: 'touch', touch })]
    if (ttlMs > 0) {
      const report = accepted(this.gateway.o.clock.wallMs(), ttlMs)
      told.push(link.touch({ type: 'result', result: { ...attempt, report } }))
    }
    const touched = (await Promise.all(told)).at(-1) as Touched
    if (isCancelled(touched)) return { cancelRequested: true, leaseTtl: null }
    const { task, clockMs, isGood } = touched
    if (!isGood || task?.lease === undefined) throw staleLease(held)
    return { cancelRequested: false, leaseTtl: toDuration(task.lease.deadlineMs - clockMs) }
  }

  private async read({ key, shard }: Held, call: CallContext): Promise<TaskRecord> {
    const { router, clock } = this.gateway.o
    const request = { tasks: [key], schedules: [], stale: false }
    const { tasks } = await router.read(shard, request, clock.monotonicMs() + call.timeoutMs)
    const [task] = tasks
    if (task === undefined) throw notFound(key)
    return task
  }
}

function isCancelled({ isGood, task }: Touched): boolean {
  return !isGood && task?.state === 'CANCELLED'
}

const reportSpan = { unset: 0, min: 1_000, max: reportMsMax }

const ttlSpan = {
  unset: 0,
  min: apiLimits.leaseTasksTtlMsMin,
  max: apiLimits.leaseTasksTtlMsMax,
}
