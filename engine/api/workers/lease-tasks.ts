// Implements LeaseTasks, a long poll for workers that do not keep a stream open. Each task is
// leased under its own session (the shard's record that keeps leases alive), so this node needs no
// state.
//   WORKER-6. Session ids are derived from the request id, so a retry finds the tasks that an
//       earlier attempt of the request leased.
//   WORKER-7. The leased tasks fit into one message. If the worker could not read the response,
//       each of those tasks would lose an attempt.
//   WORKER-8. Nothing is leased once the caller has hung up.

import type { RaftGroupId } from '#base/brand'
import { pause } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import type { HeldTask, Interest, WorkMark } from '#engine/scheduler/work-calls'
import { itemBytes } from '#engine/scheduler/work-plan'
import { contentBytes, joinKey, namespaceOf, type TaskRecord } from '#machine'
import { apiLimits, type MessageOutputs } from '#proto'
import type { CallContext } from '../request/context.ts'
import { checkLabels } from '../request/label-input.ts'
import { responseMarginMs } from '../request/status.ts'
import { checkNamespace, checkRequestId, checkSpan } from '../request/validate.ts'
import { buildAssignment, type WorkerGateway } from './gateway.ts'
import type { PollingWorker } from './polling-workers.ts'
import { sessionLifeMs } from './session-life.ts'
import { linkLimits } from './shard-link.ts'
import { checkInterests, checkWorkerId, deriveSessionId } from './worker-hello.ts'
import { buildNotStartedReport } from './worker-reports.ts'
import { formatVersion } from './worker-versions.ts'

type LeaseRequest = Partial<MessageOutputs['LeaseTasksRequest']>

export const leaseTtlSpan = {
  unset: apiLimits.leaseTasksTtlMsDefault,
  min: apiLimits.leaseTasksTtlMsMin,
  max: apiLimits.leaseTasksTtlMsMax,
}

/** A worker without a free slot sends this value as `max_tasks`. */
const noTasks = -1

interface LeaseQuery {
  readonly worker: PollingWorker
  readonly interests: readonly Interest[]
  readonly sessions: readonly number[]
  readonly ttlMs: number
  readonly mayOverrun: true | undefined
  readonly isRepeatable: boolean
  readonly untilMs: number
  readonly deadlineMs: number
  readonly hasHungUp: () => boolean
}

/**
 * For each shard, the arrivals that a call has tried to lease. A task may wait without being
 * available to this worker, for example because it is kept for another version. Without a mark, the
 * shard would announce it at once in every round, and the call would be a busy loop (WORKER-11).
 */
type Marks = Map<RaftGroupId, WorkMark>

interface Leased extends HeldTask {
  readonly assignment: Output<'WorkerAssignment'>
}

export async function leaseTasks(
  gateway: WorkerGateway,
  request: LeaseRequest,
  call: CallContext,
): Promise<Output<'WorkerAssignment'>[]> {
  const wanted = parseLeaseRequest(gateway, request, call)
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

async function poll(
  gateway: WorkerGateway,
  wanted: LeaseQuery,
  call: CallContext,
): Promise<Leased[]> {
  if (wanted.sessions.length === 0) return []
  const found = wanted.isRepeatable ? await findEarlierLeases(gateway, wanted) : []
  if (found.length > 0) return found
  const { clock } = gateway.options
  const marks: Marks = new Map()
  while (!gateway.isStopping) {
    const leased = await gateway.options.router.trackLeaseRequest(async () => {
      call.assertStillMay?.()
      return await gateway.trackGrants(() => leaseNow(gateway, wanted, marks))
    })
    const leftMs = wanted.untilMs - clock.monotonicMs()
    if (leased.length > 0 || leftMs <= 0 || gateway.isStopping || wanted.hasHungUp()) return leased
    await waitForWork(gateway, wanted, leftMs, marks)
  }
  return []
}

function parseLeaseRequest(
  gateway: WorkerGateway,
  request: LeaseRequest,
  call: CallContext,
): LeaseQuery {
  const v = new Violations()
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const workerId = checkWorkerId(v, 'worker_id', request.workerId)
  const { queues, handlers } = checkInterests(v, request, '')
  const requestId = checkRequestId(v, request.requestId)
  const max = apiLimits.leaseTasksMax
  const count = request.maxTasks === noTasks ? 0 : request.maxTasks || 1
  if (!Number.isInteger(count) || count < 0 || count > max) {
    v.add('max_tasks', `must be 1 to ${max}, or ${noTasks} for none`)
  }
  const waitSpan = { unset: 0, min: 0, max: apiLimits.leaseTasksWaitMsMax }
  const waitMs = checkSpan(v, { field: 'wait', value: request.wait }, waitSpan)
  const ttlMs = checkSpan(v, { field: 'lease_ttl', value: request.leaseTtl }, leaseTtlSpan)
  const { labels = {} } = request
  checkLabels(labels, { violations: v, path: '', nowMs: 0 })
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
      overdueCount,
      labels,
    },
    interests: queues.map((queue) => ({ namespace, queue, handlers })),
    sessions: Array.from({ length: count }, (_, at) => deriveSessionId(`${base}\n${at}`)),
    ttlMs,
    mayOverrun: request.reportsTimeouts || undefined,
    isRepeatable: requestId !== '',
    untilMs: Math.min(nowMs + waitMs, deadlineMs - responseMarginMs),
    deadlineMs,
    hasHungUp: call.hasHungUp ?? (() => false),
  }
}

/** The byte budget of one response. It leaves room for the last task to overshoot (WORKER-7). */
const answerBytesMax = apiLimits.pageBytesMax - apiLimits.payloadBytesMax

/**
 * Leases tasks from one shard after another, starting at a random shard, until there are enough.
 */
async function leaseNow(
  gateway: WorkerGateway,
  wanted: LeaseQuery,
  marks: Marks,
): Promise<Leased[]> {
  const { router, random, nodeId } = gateway.options
  const shards = gateway.allShards()
  const first = random(0, shards.length)
  const left = [...wanted.sessions]
  const spend = (sessionId: number): void => {
    const at = left.indexOf(sessionId)
    if (at >= 0) left.splice(at, 1)
  }
  const assignments: Leased[] = []
  let failure: unknown
  let bytesMax = answerBytesMax
  for (const raftGroup of [...shards.slice(first), ...shards.slice(0, first)]) {
    if (gateway.isStopping) break
    const { interests, deadlineMs, mayOverrun } = wanted
    const [worker, lifeMs] = [wanted.worker.workerId, sessionLifeMs(wanted.ttlMs)]
    const version = formatVersion(wanted.worker.labels)
    const orders = left.slice(0, linkLimits.orderMax).map((sessionId) => ({
      sessionId,
      nodeId,
      ttlMs: lifeMs,
      worker,
      interests,
      count: 1,
      mayOverrun,
      version,
    }))
    if (orders.length === 0 || bytesMax <= 0 || wanted.hasHungUp()) break
    try {
      const { tasks, clockMs, isCut } = await router.call(
        raftGroup,
        'leaseWork',
        { orders, bytesMax },
        deadlineMs,
      )
      // The shard has not looked at all waiting tasks, and will not announce them again.
      if (isCut) marks.delete(raftGroup)
      for (const task of tasks) {
        spend(task.lease?.sessionId ?? 0)
        assignments.push(toLeased(gateway, task, raftGroup, clockMs))
        bytesMax -= contentBytes(task) + itemBytes
      }
    } catch (error) {
      if (!(error instanceof SchedulerError)) throw error
      failure = error
      // These sessions may now exist at this shard, so they must not be used at another.
      if (error.tryAgain === 'sameRequestId') left.splice(0, orders.length)
    }
  }
  // One failing shard must not lose the leases that the others granted.
  if (assignments.length === 0 && failure !== undefined) throw failure
  return assignments
}

function toLeased(
  gateway: WorkerGateway,
  task: TaskRecord,
  shard: number,
  clockMs: number,
): Leased {
  const assignment = buildAssignment(task, shard, clockMs, gateway.options.tracer)
  return { key: task.key, token: task.lease?.token ?? 0, assignment }
}

async function findEarlierLeases(gateway: WorkerGateway, wanted: LeaseQuery): Promise<Leased[]> {
  const { router } = gateway.options
  const sessions = wanted.sessions.map((id) => ({ id }))
  const found = await Promise.all(
    gateway.allShards().map(async (raftGroup: RaftGroupId) => {
      const request = { sessions, touches: [], results: [] }
      const answer = await router.call(raftGroup, 'touchWork', request, wanted.deadlineMs)
      const held = answer.sessions.flatMap(({ isAlive, leases }) => (isAlive ? leases : []))
      if (held.length === 0) return []
      const tasks = held.map(({ key }) => key)
      const read = { tasks, schedules: [], stale: false }
      const { tasks: records, clockMs } = await router.call(
        raftGroup,
        'read',
        read,
        wanted.deadlineMs,
      )
      // Session ids are hashes, and may collide with those of another namespace.
      const isOwn = ({ key }: TaskRecord): boolean =>
        wanted.interests.some(({ namespace }) => namespace === namespaceOf(key))
      // Between the two calls a lease may have ended, and another worker may have got the task.
      const isStillHeld = ({ lease, state }: TaskRecord): boolean =>
        lease !== undefined && state !== 'CANCELLED' && wanted.sessions.includes(lease.sessionId)
      return records.flatMap((task) =>
        task !== undefined && isStillHeld(task) && isOwn(task)
          ? [toLeased(gateway, task, raftGroup, clockMs)]
          : [],
      )
    }),
  )
  return found.flat()
}

/** Resolves when any shard has matching tasks waiting, or when one poll interval has passed. */
async function waitForWork(
  gateway: WorkerGateway,
  wanted: LeaseQuery,
  leftMs: number,
  marks: Marks,
): Promise<void> {
  const { router, clock } = gateway.options
  const waitMs = Math.max(1, Math.min(leftMs, linkLimits.pollMs))
  const { interests } = wanted
  const first = await Promise.race(
    gateway.allShards().map(async (raftGroup) => {
      const request = { interests, leases: [], after: marks.get(raftGroup), waitMs }
      try {
        const { mark } = await router.call(
          raftGroup,
          'awaitWork',
          request,
          clock.monotonicMs() + waitMs + linkLimits.retryDelayMs,
        )
        return { raftGroup, mark }
      } catch {
        await pause(clock, waitMs)
        return undefined
      }
    }),
  )
  // Only the first answer is sure to be followed by a lease request to its shard.
  if (first !== undefined) marks.set(first.raftGroup, first.mark)
}
