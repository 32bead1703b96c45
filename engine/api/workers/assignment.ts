// Builds the message that hands a leased task to a worker.

import type { ResourceView } from '#engine/catalog/resource-view'
import { toDuration } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { progressToWire } from '#engine/shard/family-output'
import { leaseToWire, taskToWire } from '#engine/shard/task-output'
import type { TaskTracer } from '#engine/shard/task-tracer'
import { countedAttempts, idOf, limits, namespaceOf, type TaskRecord } from '#machine'
import { findReportedWait } from '../tasks/awaited-tasks.ts'
import { countLostWorkers } from './lost-workers.ts'

export function buildAssignment(
  task: TaskRecord,
  shard: number,
  clockMs: number,
  { tracer, view }: { readonly tracer?: TaskTracer | undefined; readonly view?: ResourceView } = {},
): Output<'WorkerAssignment'> {
  const { lease, definition, key } = task
  const { maxAttempts } = definition.retry
  const isOnce = definition.guarantee === 'AT_MOST_ONCE'
  const own = taskToWire(task, { shard, clockMs, full: true, isForReceiver: true })
  const reported = findReportedWait(task)
  const wire = reported ? { ...own, awaited: progressToWire(reported.task, reported.stage) } : own
  const traceContext = tracer?.headersOf(task)
  return {
    task: traceContext === undefined ? wire : { ...wire, traceContext },
    attempt: lease === undefined ? null : { ...leaseToWire(lease), cancelRequested: false },
    // For a schedule's run, the task id consists of the schedule's id and the scheduled time.
    idempotencyKey: idOf(key),
    lastAttempt: isOnce || (maxAttempts > 0 && countedAttempts(task) >= maxAttempts),
    lostWorkerCount: countLostWorkers(task),
    mayLeaseNext: !mayHoldBackOthers(task, view),
    overrunLimit: lease?.overrun === undefined ? null : toDuration(limits.overrunMsMax),
  }
}

/**
 * Returns whether other tasks may be waiting for this one to end. The offers show them only after
 * its result, so a lease that came with that result could give their turn to a less urgent task.
 */
function mayHoldBackOthers({ key, definition }: TaskRecord, view?: ResourceView): boolean {
  const { queue, extra } = definition
  if (extra?.orderingKey !== undefined || extra?.concurrencyKey !== undefined) return true
  const namespace = namespaceOf(key)
  const ofQueue = view?.queue(namespace, queue)?.message.rateLimit?.maxConcurrentDispatches
  const ofNamespace = view?.namespace(namespace)?.message.quotas?.maxConcurrentDispatches
  return Number(ofQueue ?? 0) > 0 || Number(ofNamespace ?? 0) > 0
}
