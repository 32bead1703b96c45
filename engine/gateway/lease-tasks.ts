// Implements LeaseTasks, a long poll for workers that do not keep a stream open. Each task is
// leased under its own session (the shard's record that keeps leases alive), so the worker may send
// its next call to any node. The `next` of CompleteTask is such a poll too, but does not wait.
//   WORKER-6. Session ids are derived from the request id, so a retry finds the tasks that an
//       earlier attempt of the request leased. Shards announce their sessions, so only a retry has
//       to ask for those tasks.

import { alignWait, waitAtMost } from '#base/clock'
import { defaultNamespace } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import type { HeldTask, Interest } from '#engine/dispatch/workers/work-calls'
import { joinKey, namespaceOf, type TaskRecord } from '#machine'
import { apiLimits, type MessageOutputs } from '#proto'
import type { CallContext } from '#engine/api/request/context'
import { checkLabels } from '#engine/api/request/label-input'
import { responseMarginMs } from '#engine/api/request/status'
import { checkNamespace, checkRequestId, checkSpan } from '#engine/api/request/validate'
import { adaptInput, buildAssignment } from './assignment.ts'
import type { Leases } from './dispatcher.ts'
import type { WorkerGateway } from './gateway.ts'
import type { PollingWorker } from './polling-workers.ts'
import { sessionLifeMs } from './session-life.ts'
import { linkLimits, type ShardLink } from './shard-link.ts'
import { WaitingPoll } from './waiting-poll.ts'
import {
  checkInterests,
  checkWorkerId,
  clientVersionCharsMax,
  deriveSessionId,
} from './worker-hello.ts'
import type { WorkerCohort } from './worker-cohort.ts'
import { buildNotStartedReport } from './worker-reports.ts'
import { formatVersion } from '#engine/api/workers/worker-versions'
import { withholdSteps } from './step-guard.ts'

type LeaseRequest = Partial<MessageOutputs['LeaseTasksRequest']>

export const leaseTtlSpan = {
  unset: apiLimits.leaseTasksTtlMsDefault,
  min: apiLimits.leaseTasksTtlMsMin,
  max: apiLimits.leaseTasksTtlMsMax,
}

/** A worker without a free slot sends this value as `max_tasks`. */
const noTasks = -1
/**
 * A poll with a shorter wait asks all shards for their offers first. A script that creates a task
 * and then polls without a wait could otherwise be answered before the task has been announced.
 */
const announcedWithinMs = 500
/** The answer to a result waits this long at most for a turn at the tasks that are on offer. */
const nextTurnMsMax = 100

interface LeaseQuery {
  readonly worker: PollingWorker
  readonly interests: readonly Interest[]
  readonly sessions: readonly number[]
  readonly ttlMs: number
  readonly mayOverrun: true | undefined
  readonly isRepeatable: boolean
  /** Whether the poll came with a result. It then relies on the offers that are already known. */
  readonly isNext: boolean
  readonly untilMs: number
  readonly deadlineMs: number
  readonly hasHungUp: () => boolean
}

interface Leased extends HeldTask {
  readonly assignment: Output<'WorkerAssignment'>
}

export async function leaseTasks(
  gateway: WorkerGateway,
  request: LeaseRequest,
  call: CallContext,
): Promise<Output<'WorkerAssignment'>[]> {
  const v = new Violations()
  const wanted = parseLeaseRequest(gateway, request, call, { v, path: '' })
  // The answer could be cut off by the node's exit, so the worker should poll another node.
  gateway.refuseIfStopping()
  const { worker, ttlMs } = wanted
  const leased = await gateway.pollers.trackPoll(worker, ttlMs, () => poll(gateway, wanted, call))
  // If the caller has disconnected, release the leases, unless the call has a request id. In that
  // case a retry may already have received them.
  if (!wanted.hasHungUp() || wanted.isRepeatable) return leased.map(({ assignment }) => assignment)
  const report = buildNotStartedReport(gateway.options.clock.wallMs(), 'its worker had hung up')
  await Promise.all(leased.map((held) => gateway.report(undefined, held, report)))
  return []
}

/** Checks the `next` of a result for `held`, and returns the function that leases its tasks. */
export function prepareNextLease(
  gateway: WorkerGateway,
  held: HeldTask,
  request: LeaseRequest,
  call: CallContext,
): () => Promise<Output<'WorkerAssignment'>[]> {
  const v = new Violations()
  // A call with a report token has passed the guard without credentials.
  if (held.byReceiver === true) v.add('next', 'cannot go with report.report_token; leave it out')
  if ((request.namespace || defaultNamespace) !== namespaceOf(held.key))
    v.add('next.namespace', 'must be the namespace of the report')
  if (!request.requestId) v.add('next.request_id', 'is required, so that a retry finds the tasks')
  if (request.wait) v.add('next.wait', 'would delay the answer to the result; leave it out')
  const wanted = parseLeaseRequest(gateway, request, call, { v, path: 'next.' })
  const { worker, ttlMs } = wanted
  return async () => {
    const leased = await gateway.pollers.trackPoll(worker, ttlMs, () => poll(gateway, wanted, call))
    return leased.map(({ assignment }) => assignment)
  }
}

async function poll(
  gateway: WorkerGateway,
  wanted: LeaseQuery,
  call: CallContext,
): Promise<Leased[]> {
  if (wanted.sessions.length === 0) return []
  const { dispatcher, options } = gateway
  const { clock } = options
  const interests = [...wanted.interests, ...(options.adopted?.listInterests(wanted.worker) ?? [])]
  const cohort = dispatcher.openCohort(interests, formatVersion(wanted.worker.labels))
  try {
    const nowMs = clock.monotonicMs()
    const isShort = !wanted.isNext && wanted.untilMs - nowMs < announcedWithinMs
    // A retry finds tasks whose timeouts are running, so it waits for no slow shard's offers.
    const known = isShort && cohort.isReady ? await findEarlierLeases(gateway, wanted) : []
    if (known.length > 0) return known
    if (isShort || !cohort.isReady) {
      const offers = Promise.all([
        cohort.watching,
        isShort ? dispatcher.refresh(cohort) : undefined,
      ])
      await waitAtMost(clock, (wanted.deadlineMs - nowMs) / 2, offers)
    }
    const found = await findEarlierLeases(gateway, wanted)
    if (found.length > 0 || gateway.isStopping) return found
    if (wanted.isNext && !dispatcher.hasWork(cohort)) return []
    const leased = await waitForLeases(gateway, cohort, wanted, call)
    if (leased.length > 0 || gateway.isStopping) return leased
    // A node that is cut off from all shards says so, and the worker then tries another.
    const failures = gateway.allLinks().map(({ failure }) => failure)
    if (failures.length > 0 && !failures.includes(undefined)) throw failures[0]
    if (options.isCutOff?.() === true && !wanted.isNext)
      throw new SchedulerError('NO_LEADER', 'this node is cut off from its peers')
    // A shard may have got a new leader meanwhile, which has announced the earlier leases.
    return await findEarlierLeases(gateway, wanted)
  } finally {
    dispatcher.closeCohort(cohort)
  }
}

async function waitForLeases(
  gateway: WorkerGateway,
  cohort: WorkerCohort,
  wanted: LeaseQuery,
  call: CallContext,
): Promise<Leased[]> {
  const { dispatcher, options } = gateway
  const { clock, nodeId } = options
  const { sessions, untilMs, deadlineMs, mayOverrun, hasHungUp } = wanted
  const { interests, version } = cohort
  const [worker, ttlMs] = [wanted.worker.workerId, sessionLifeMs(wanted.ttlMs)]
  call.assertStillMay?.()
  const waiting = new WaitingPoll({
    clock,
    order: { nodeId, ttlMs, worker, interests, mayOverrun, version, isPoll: true },
    sessions,
    untilMs,
    latestMs: wanted.isNext
      ? untilMs + nextTurnMsMax
      : (Math.max(untilMs, clock.monotonicMs()) + deadlineMs) / 2,
    hasWork: () => dispatcher.hasWork(cohort),
    isBusy: () => gateway.pollers.runsOtherTask(joinKey(wanted.worker.namespace, worker)),
    mayLease: () => {
      call.assertStillMay?.()
      return !hasHungUp()
    },
  })
  gateway.polls.set(waiting, cohort)
  dispatcher.add(waiting, cohort)
  if (clock.monotonicMs() >= untilMs) waiting.endIfIdle()
  try {
    return (await waiting.result).flatMap(({ tasks, link, clockMs, waived }) =>
      tasks.flatMap((task) =>
        toLeased(gateway, wanted.worker, task, { shard: link.group, clockMs, waived }),
      ),
    )
  } finally {
    gateway.polls.delete(waiting)
    dispatcher.remove(waiting)
  }
}

function parseLeaseRequest(
  gateway: WorkerGateway,
  request: LeaseRequest,
  call: CallContext,
  { v, path }: { readonly v: Violations; readonly path: '' | 'next.' },
): LeaseQuery {
  const namespace = checkNamespace(v, `${path}namespace`, request.namespace)
  const workerId = checkWorkerId(v, `${path}worker_id`, request.workerId)
  const { queues, handlers } = checkInterests(v, request, path)
  const requestId = checkRequestId(v, request.requestId)
  const max = apiLimits.leaseTasksMax
  const count = request.maxTasks === noTasks ? 0 : request.maxTasks || 1
  if (!Number.isInteger(count) || count < 0 || count > max) {
    v.add(`${path}max_tasks`, `must be 1 to ${max}, or ${noTasks} for none`)
  }
  const waitSpan = { unset: 0, min: 0, max: apiLimits.leaseTasksWaitMsMax }
  const waitMs = checkSpan(v, { field: `${path}wait`, value: request.wait }, waitSpan)
  const ttlMs = checkSpan(v, { field: `${path}lease_ttl`, value: request.leaseTtl }, leaseTtlSpan)
  const { labels = {} } = request
  checkLabels(labels, { violations: v, path, nowMs: 0 })
  v.check()
  const { clock, random } = gateway.options
  // Worker ids contain no newline, so these session names cannot equal that of a streaming worker.
  const name =
    requestId === '' ? `${random(0, 2 ** 31)} ${random(0, 2 ** 31)}` : `request ${requestId}`
  const base = `${joinKey(namespace, workerId)}\n${name}`
  const nowMs = clock.monotonicMs()
  const deadlineMs = nowMs + call.timeoutMs
  const overdueCount = Math.max(0, request.overdueCount ?? 0)
  return {
    worker: {
      namespace,
      workerId,
      queues,
      handlers,
      address: call.peer ?? '',
      clientVersion: call.userAgent?.slice(0, clientVersionCharsMax) ?? '',
      overdueCount,
      labels,
    },
    interests: queues.map((queue) => ({ namespace, queue, handlers })),
    sessions: Array.from({ length: count }, (_, at) => deriveSessionId(`${base}\n${at}`)),
    ttlMs,
    mayOverrun: request.reportsTimeouts || undefined,
    isRepeatable: requestId !== '',
    isNext: path !== '',
    untilMs: Math.min(nowMs + alignWait(clock, waitMs), deadlineMs - responseMarginMs),
    deadlineMs,
    hasHungUp: call.hasHungUp ?? (() => false),
  }
}

function toLeased(
  gateway: WorkerGateway,
  worker: PollingWorker,
  task: TaskRecord,
  {
    shard,
    clockMs,
    waived,
  }: Pick<Leases, 'clockMs' | 'waived'> & { readonly shard: ShardLink['group'] },
): Leased[] {
  if (withholdSteps(task, worker, gateway.link(shard))) return []
  const plain = buildAssignment(task, shard, clockMs, gateway.options)
  const assignment = adaptInput(plain, { task, worker, waived }, gateway.options)
  return [{ key: task.key, token: task.lease?.token ?? 0, assignment }]
}

async function findEarlierLeases(gateway: WorkerGateway, wanted: LeaseQuery): Promise<Leased[]> {
  const { sessions, isRepeatable } = wanted
  if (!isRepeatable) return []
  const isNamed = ({ offers }: ShardLink): boolean => offers.mayHoldLeases(sessions)
  const found = gateway
    .allLinks()
    .filter(isNamed)
    .map(async (link) => {
      try {
        return await readLeases(gateway, wanted, link)
      } catch (error) {
        // Workers repeat a failed poll with the same request id. If the shard stays down, the next
        // try must serve them from the other shards.
        if (error instanceof SchedulerError)
          for (const id of sessions) link.offers.forgetSession(id)
        throw error
      }
    })
  return found.length === 0 ? [] : (await Promise.all(found)).flat().slice(0, sessions.length)
}

async function readLeases(
  gateway: WorkerGateway,
  wanted: LeaseQuery,
  { group }: ShardLink,
): Promise<Leased[]> {
  const { router, clock } = gateway.options
  const deadlineMs = Math.min(wanted.deadlineMs, clock.monotonicMs() + linkLimits.leaseTimeoutMs)
  const request = { sessions: wanted.sessions.map((id) => ({ id })), touches: [], results: [] }
  const answer = await router.call(group, 'touchWork', request, deadlineMs)
  const held = answer.sessions.flatMap(({ isAlive, leases }) => (isAlive ? leases : []))
  if (held.length === 0) return []
  const read = { tasks: held.map(({ key }) => key), schedules: [], stale: false }
  const { tasks, clockMs } = await router.call(group, 'read', read, deadlineMs)
  // Session ids are hashes, and may collide with those of another namespace.
  const isOwn = ({ key }: TaskRecord): boolean => wanted.worker.namespace === namespaceOf(key)
  // Between the two calls a lease may have ended, and another worker may have got the task.
  const isStillHeld = ({ lease, state }: TaskRecord): boolean =>
    lease !== undefined && state !== 'CANCELLED' && wanted.sessions.includes(lease.sessionId)
  return tasks.flatMap((task) =>
    task !== undefined && isStillHeld(task) && isOwn(task)
      ? toLeased(gateway, wanted.worker, task, { shard: group, clockMs })
      : [],
  )
}
