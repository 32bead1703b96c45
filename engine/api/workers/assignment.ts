// Builds the message that hands a leased task to a worker.

import { toDuration } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { progressToWire } from '#engine/shard/family-output'
import { leaseToWire, taskToWire } from '#engine/shard/task-output'
import type { TaskTracer } from '#engine/shard/task-tracer'
import { countedAttempts, idOf, limits, type TaskRecord } from '#machine'
import { findReportedWait } from '../tasks/awaited-tasks.ts'

export function buildAssignment(
  task: TaskRecord,
  shard: number,
  clockMs: number,
  tracer?: TaskTracer,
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
    overrunLimit: lease?.overrun === undefined ? null : toDuration(limits.overrunMsMax),
    mayLeaseNext: false,
  }
}
