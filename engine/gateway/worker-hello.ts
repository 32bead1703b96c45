// Validates a worker's hello message, and derives its session id from its name.

import type { ResourceView } from '#engine/catalog/resource-view'
import { hash53 } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import { type HeldTask, workerSessionsFrom } from '#engine/dispatch/workers/work-calls'
import { joinKey } from '#machine'
import { apiLimits, type MessageOutputs, namePatterns } from '#proto'
import { checkLabels } from '#engine/api/request/label-input'
import { checkNamespace, checkSpan } from '#engine/api/request/validate'
import type { Warning } from '#engine/api/request/warnings'
import { checkResourceId } from '#engine/api/service/checks'
import type { WorkerInfo } from '#engine/api/workers/worker-info'

export type WireHello = NonNullable<MessageOutputs['PollTasksRequest']['hello']>

const handlersMax = apiLimits.workerHandlerCountMax
export const clientVersionCharsMax = 128
const handlerPattern = /^[A-Za-z0-9_.:~-]{1,128}$/
const leaseTtlSpan = {
  unset: apiLimits.workerLeaseMsDefault,
  min: apiLimits.workerLeaseMsMin,
  max: apiLimits.workerLeaseMsMax,
}

interface Hello {
  readonly info: WorkerInfo
  readonly held: readonly HeldTask[]
}

export function checkHello(hello: Partial<WireHello>, address: string, nowMs: number): Hello {
  const v = new Violations()
  const namespace = checkNamespace(v, 'hello.namespace', hello.namespace)
  const workerId = checkWorkerId(v, 'hello.worker_id', hello.workerId)
  const { queues, handlers } = checkInterests(v, hello, 'hello.')
  const ttlMs = checkSpan(v, { field: 'hello.lease_ttl', value: hello.leaseTtl }, leaseTtlSpan)
  const { capacity = 0, clientVersion = '', labels = {}, heldLeases = [] } = hello
  const max = apiLimits.workerCapacityMax
  if (!Number.isInteger(capacity) || capacity < 1 || capacity > max) {
    v.add('hello.capacity', `must be 1 to ${max}`)
  }
  // A worker may hold leases for its running attempts, and for as many finished attempts whose
  // results no node has accepted yet.
  const heldMax = 2 * max
  if (heldLeases.length > heldMax) v.add('hello.held_leases', `has more than ${heldMax} entries`)
  checkLabels(labels, { violations: v, path: 'hello.', nowMs })
  v.check()
  const held = heldLeases.map(({ taskId, leaseToken }) => ({
    key: joinKey(namespace, taskId),
    token: Number(leaseToken),
  }))
  const info: WorkerInfo = {
    namespace,
    workerId,
    queues,
    handlers,
    ttlMs,
    capacity,
    labels,
    clientVersion: clientVersion.slice(0, clientVersionCharsMax),
    sessionId: deriveSessionId(joinKey(namespace, workerId)),
    address,
    connectedAtMs: nowMs,
    reportsStops: hello.reportsStops === true || hello.reportsTimeouts === true,
    reportsTimeouts: hello.reportsTimeouts === true,
    renewsByShard: hello.renewsByShard === true,
    answersInquiries: hello.answersInquiries === true,
    reconnects: hello.reconnects === true,
  }
  return { info, held }
}

export function checkWorkerId(v: Violations, field: string, workerId = ''): string {
  if (!namePatterns.workerId.test(workerId)) {
    v.add(field, 'is required: 1 to 128 of [A-Za-z0-9_.:~-]')
  }
  return workerId
}

export function checkInterests(
  v: Violations,
  { queues = [], handlers = [] }: Partial<WireHello>,
  path: string,
): Pick<WorkerInfo, 'queues' | 'handlers'> {
  const max = apiLimits.workerQueueCountMax
  if (queues.length === 0 || queues.length > max) {
    v.add(`${path}queues`, `is required: name 1 to ${max} queues`)
  }
  for (const [at, queue] of queues.entries()) checkResourceId(v, `${path}queues[${at}]`, queue)
  if (handlers.length > handlersMax) {
    v.add(`${path}handlers`, `has more than ${handlersMax} entries; leave it empty for all`)
  }
  for (const [at, handler] of handlers.entries()) {
    if (!handlerPattern.test(handler)) {
      v.add(`${path}handlers[${at}]`, 'must be 1 to 128 of [A-Za-z0-9_.:~-]')
    }
  }
  return { queues: [...new Set(queues)], handlers: [...new Set(handlers)] }
}

/**
 * Warns about queues that do not exist. That is not an error, because a queue may be created later,
 * possibly by its first task.
 */
export function warnOfMissingQueues(
  view: ResourceView | undefined,
  namespace: string,
  queues: readonly string[],
): Warning[] {
  if (view === undefined) return []
  const warning = (field: string, what: string): Warning => ({
    code: 'QUEUE_NOT_FOUND',
    field,
    message: `there is no ${what}; the worker gets no task from it until there is`,
  })
  if (view.namespace(namespace) === undefined) {
    return [warning('namespace', `namespace ${namespace}`)]
  }
  return queues
    .filter((queue) => view.queue(namespace, queue) === undefined)
    .map((queue) => warning('queues', `queue ${queue} in namespace ${namespace}`))
}

/**
 * Derives a session id from a name. It is the same on every node, so a worker that reconnects to
 * another node keeps its leases.
 */
export function deriveSessionId(name: string): number {
  return workerSessionsFrom + (hash53(name) % workerSessionsFrom)
}
