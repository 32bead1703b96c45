// Implements the unary methods of WorkerService, for workers that cannot stream and for webhook
// receivers that report their result later. The methods are stateless. A request identifies its
// lease by task and token, so any node can handle it.

import type { RaftGroupId } from '#base/brand'
import { waitAtMost } from '#base/clock'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { AttemptReport } from '#engine/delivery/attempt'
import { reportMsMax } from '#engine/delivery/webhook/response-rules'
import { defaultNamespace } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import { toDuration } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { findStopReason } from '#engine/dispatch/workers/stop-reasons'
import type { HeldTask, TouchedTask } from '#engine/dispatch/workers/work-calls'
import { taskToWire } from '#engine/shard/task-output'
import { idOf, joinKey, siblingKey, type TaskRecord, timeoutAtMs } from '#machine'
import type { CallContext } from '#engine/api/request/context'
import type { Methods, RequestOf } from '#engine/api/request/methods'
import {
  checkTaskId,
  checkNamespace,
  checkRequestId,
  checkSpan,
} from '#engine/api/request/validate'
import { notFound } from '#engine/api/tasks/calls/task-calls'
import type { WorkerGateway } from './gateway.ts'
import { leaseTasks, leaseTtlSpan, prepareNextLease } from './lease-tasks.ts'
import { staleLeaseError } from './poll-stream.ts'
import { sessionLifeMs, silenceMs } from './session-life.ts'
import { linkLimits, type Touched } from './shard-link.ts'
import { warnOfMissingQueues, deriveSessionId } from './worker-hello.ts'
import { recordLastProgress, buildProgressTouch } from './worker-progress.ts'
import {
  buildAcceptedReport,
  buildSuccessReport,
  buildFailureReport,
  buildNotStartedReport,
  buildSnoozeReport,
} from './worker-reports.ts'

type ReportRequest = Pick<RequestOf<'ReleaseTask'>, 'report'> & { readonly requestId?: string }
type AttemptName = NonNullable<ReportRequest['report']>

interface Held extends HeldTask {
  readonly shard: RaftGroupId
}

interface WorkerContext {
  readonly gateway: WorkerGateway
  readonly reportTokens: ReportTokens
}

export const workerMethods: Methods<'WorkerService', WorkerContext> = {
  HeartbeatTask: heartbeat,

  LeaseTasks: async ({ gateway }, request, call) => ({
    assignments: await leaseTasks(gateway, request, call),
    mayMissTasks: gateway.mayMissTasks(),
    warnings: warnOfMissingQueues(
      gateway.options.view,
      request.namespace || defaultNamespace,
      request.queues,
    ),
  }),

  CompleteTask: complete,

  FailTask: (context, request) =>
    endAttempt(context, request, (v, nowMs) => {
      if (!request.failed) v.add('failed', 'is required: say what went wrong')
      return buildFailureReport(request.failed ?? {}, v, nowMs)
    }),

  SnoozeTask: (context, request) =>
    endAttempt(context, request, (v, nowMs) => {
      if (!request.snoozed) v.add('snoozed', 'is required: say until when')
      return buildSnoozeReport(request.snoozed ?? {}, v, nowMs)
    }),

  async ReleaseTask(context, request) {
    await endAttempt(context, request, (_, nowMs) =>
      buildNotStartedReport(nowMs, 'the worker gave it back'),
    )
    return {}
  },
}

/** Starts the report and the next lease in the same turn, so that they share a round of the log. */
async function complete(
  context: WorkerContext,
  request: RequestOf<'CompleteTask'>,
  call: CallContext,
): Promise<Output<'CompleteTaskResponse'>> {
  const report = (): Promise<Output<'FailTaskResponse'>> =>
    endAttempt(context, request, (_, nowMs) => buildSuccessReport(request.completed ?? {}, nowMs))
  if (!request.next) return { ...(await report()), assignments: [] }
  const v = new Violations()
  const held = parseLeaseReference(context, v, request)
  v.check()
  const leaseNext = prepareNextLease(context.gateway, held, request.next, call)
  const [reporting, leasing] = [report(), leaseNext()]
  // A refusal waits for the lease, which the worker then has to find (WORKER-6). The lease is not
  // given back, because a retry may already have received it.
  const both = Promise.allSettled([reporting, leasing])
  const hasLeased = (await leasing.catch(() => [])).length > 0
  // The next task's timeout is running, so it must not wait for a shard that may be down. The error
  // makes the worker fetch that task, and repeat its report separately.
  if (hasLeased && !(await waitAtMost(context.gateway.options.clock, linkLimits.overdueMs, both))) {
    const advice = 'repeat the report, and send next to LeaseTasks to get its tasks'
    throw new SchedulerError('NO_LEADER', `shard ${held.shard} has not confirmed yet; ${advice}`)
  }
  return { ...(await reporting), assignments: await leasing }
}

async function endAttempt(
  context: WorkerContext,
  request: ReportRequest & Partial<Pick<RequestOf<'FailTask'>, 'failed'>>,
  reportOf: (v: Violations, nowMs: number) => AttemptReport,
): Promise<Output<'FailTaskResponse'>> {
  const v = new Violations()
  const held = parseLeaseReference(context, v, request)
  const report = reportOf(v, context.gateway.options.clock.wallMs())
  v.check()
  recordLastProgress(context.gateway, held, request.report?.lastProgress)
  const isUnreadable = request.failed?.unreadable === true
  const touched = await context.gateway.report(undefined, held, report, isUnreadable)
  if (touched.task === undefined) throw notFound(held.key)
  if (!touched.isGood) throw staleLeaseError(held, touched.task)
  const { task, clockMs } = touched
  return {
    task: taskToWire(task, { shard: held.shard, clockMs, full: false, isForReceiver: true }),
  }
}

export function parseLeaseReference(
  context: WorkerContext,
  v: Violations,
  { report, requestId }: ReportRequest,
): Held {
  checkRequestId(v, requestId)
  if (report?.reportToken) return parseReportToken(context, v, report)
  const namespace = checkNamespace(v, 'report.namespace', report?.namespace)
  const taskId = checkTaskId(v, 'report.task_id', report?.taskId)
  const token = Number(report?.leaseToken ?? 0)
  if (!Number.isSafeInteger(token) || token < 1) {
    v.add('report.lease_token', 'is required: the token of the assignment')
  }
  const key = joinKey(namespace, taskId)
  return { key, token, shard: context.gateway.shardOf(key) }
}

function parseReportToken(context: WorkerContext, v: Violations, report: AttemptName): Held {
  const named = context.reportTokens.verify(report.reportToken)
  if (named === undefined) {
    v.add(
      'report.report_token',
      'is not one of this cluster, or its key file is gone: send what the request had in ' +
        'its header task-report-token',
    )
    throw v.toError()
  }
  const { taskId } = report
  if (taskId && taskId !== idOf(named.key)) {
    v.add('report.task_id', 'is not the task of report.report_token; leave it out')
  }
  return { ...named, byReceiver: true, shard: context.gateway.shardOf(named.key) }
}

async function heartbeat(
  context: WorkerContext,
  request: RequestOf<'HeartbeatTask'>,
  call: CallContext,
): Promise<Output<'HeartbeatTaskResponse'>> {
  const v = new Violations()
  const held = parseLeaseReference(context, v, request)
  const span = held.byReceiver === true ? reportSpan : ttlSpan
  const ttlMs = checkSpan(v, { field: 'lease_ttl', value: request.leaseTtl }, span)
  v.check()
  const touch = buildProgressTouch(held, request.progress, context.gateway.options.clock.wallMs())
  if (held.byReceiver === true) {
    // Unlike a worker's heartbeat, this one promises a deadline that may outlast a cutover.
    const extend = () => receiverHeartbeat(context, held, ttlMs, touch)
    return await (context.gateway.options.writeGate?.(extend) ?? extend())
  }
  const { key, token, shard } = held
  const { router, clock } = context.gateway.options
  const read = { tasks: [key], schedules: [], stale: false }
  const { tasks } = await router.call(shard, 'read', read, clock.monotonicMs() + call.timeoutMs)
  const [task] = tasks
  if (task === undefined) throw notFound(key)
  const { lease } = task
  if (lease?.token !== token) return answerEndedLease(context, held, task)
  const link = context.gateway.link(shard)
  const { sessionId: id } = lease
  const workerName = siblingKey(key, lease.worker ?? '')
  const ofStream = id === deriveSessionId(workerName)
  if (ofStream && ttlMs > 0) {
    throw invalid('lease_ttl', 'belongs to the stream that the task was assigned on; leave it out')
  }
  const session = ttlMs > 0 ? { id, ttlMs: sessionLifeMs(ttlMs) } : { id }
  const marks = {
    ...(request.stopping && { isStopping: true }),
    ...(context.gateway.pollers.runsOtherTask(workerName, key) && { isShared: true }),
  }
  const [renewed, touched] = await Promise.all([
    link.touch({ type: 'session', session }),
    link.touch({ type: 'touch', touch: { ...touch, ...marks } }),
  ])
  if (!renewed.isGood || touched.task?.lease?.token !== token) {
    return answerEndedLease(context, held, touched.task)
  }
  // A heartbeat never extends the attempt's timeout, so cap the TTL at the time left. The shard's
  // clock does not advance while it is idle, so use this node's clock if that is later.
  const nowMs = Math.max(touched.clockMs, clock.wallMs())
  const leftMs = Math.max(0, lease.deadlineMs - nowMs)
  const trustMs = silenceMs(Math.min(renewed.ttlMs, leftMs))
  context.gateway.pollers.recordRenewal(held, Math.min(renewed.ttlMs, timeoutAtMs(lease) - nowMs))
  return heartbeatAnswer(touched.task, token, trustMs)
}

/** Handles a heartbeat from a webhook's receiver, which may extend its deadline by `ttlMs`. */
async function receiverHeartbeat(
  context: WorkerContext,
  held: Held,
  ttlMs: number,
  touch: TouchedTask,
): Promise<Output<'HeartbeatTaskResponse'>> {
  const link = context.gateway.link(held.shard)
  const { key, token } = held
  const attempt = { key, token, byReceiver: true } as const
  const touches = [link.touch({ type: 'touch', touch })]
  if (ttlMs > 0) {
    const report = buildAcceptedReport(context.gateway.options.clock.wallMs(), ttlMs)
    touches.push(link.touch({ type: 'result', result: { ...attempt, report } }))
  }
  const { task, clockMs, isGood } = (await Promise.all(touches)).at(-1) as Touched
  if (!isGood || task?.lease === undefined) return answerEndedLease(context, held, task)
  return heartbeatAnswer(task, token, task.lease.deadlineMs - clockMs)
}

/** Answers a heartbeat for an ended lease. It throws STALE_LEASE unless the task was cancelled. */
function answerEndedLease(
  context: WorkerContext,
  held: Held,
  task: TaskRecord | undefined,
): Output<'HeartbeatTaskResponse'> {
  context.gateway.pollers.recordLeaseEnd(held)
  if (task?.state !== 'CANCELLED') throw staleLeaseError(held, task)
  return heartbeatAnswer(task, held.token, undefined)
}

function heartbeatAnswer(
  task: TaskRecord,
  token: number,
  ttlMs: number | undefined,
): Output<'HeartbeatTaskResponse'> {
  const reason = findStopReason(task, token)?.reason
  return {
    cancelRequested: task.state === 'CANCELLED',
    leaseTtl: ttlMs === undefined ? null : toDuration(ttlMs),
    stopReason: `REVOCATION_REASON_${reason ?? 'UNSPECIFIED'}`,
  }
}

const reportSpan = { unset: 0, min: 1_000, max: reportMsMax }
const ttlSpan = { ...leaseTtlSpan, unset: 0 }
