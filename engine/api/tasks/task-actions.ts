// TaskService methods that move a task through its lifecycle: reschedule, run now, cancel, retry
// and delete. The machine decides whether a transition is allowed.

import { contentBits } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { visibleState } from '#engine/shard/task-output'
import type { Command } from '#machine'
import { apiLimits } from '#proto'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkText } from '../request/policy-input.ts'
import { deadlineOf, guardsOf, hashOf, isRefused, writeOf } from '../request/shard-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import {
  accepted,
  changeReply,
  failedItem,
  foundToWire,
  inFlight,
  locateBatch,
  locateTask,
  type TaskContext,
  type TaskName,
  writeTask,
  writtenAt,
  type WrittenTask,
} from './task-calls.ts'
import { fireAt, momentOf } from './task-input.ts'

/** Only the engine retries a delete without a request id, and soon if at all. */
const unnamedMemoryMs = 60_000

export const taskActionMethods: Methods<'TaskService', TaskContext> = {
  async RescheduleTask(context, request, call) {
    const { v, base, submit } = beginAction(context, 'reschedule', request, call)
    if (request.scheduleTime === null && request.delay === null) {
      v.add('schedule_time', 'is required: give schedule_time or delay')
    }
    const fireAtMs = fireAt(request, { violations: v, path: '', ...momentOf(context) })
    return changeReply(await submit({ type: 'RescheduleTask', ...base, fireAtMs }))
  },

  async RunTask(context, request, call) {
    const { base, submit } = beginAction(context, 'run', request, call)
    const written = await submit({ type: 'RunTask', ...base, atMs: context.clock.wallMs() })
    return { task: changeReply(written).task }
  },

  async RetryTask(context, request, call) {
    const { v, base, submit } = beginAction(context, 'retry', request, call)
    const fireAtMs = fireAt(request, { violations: v, path: '', ...momentOf(context) })
    return { task: changeReply(await submit({ type: 'RetryTask', ...base, fireAtMs })).task }
  },

  async DeleteTask(context, request, call) {
    const { base, submit } = beginAction(context, 'delete', request, call)
    const { outcome } = await submit({
      type: 'DeleteTask',
      ...base,
      force: request.force,
      memoryMs: request.requestId === '' ? unnamedMemoryMs : apiLimits.requestIdMemoryMs,
      creationMemoryMs: apiLimits.creationMemoryMs,
    })
    const isMissing = request.allowMissing && isRefused(outcome, 'TASK_NOT_FOUND')
    return { inFlightAttempt: isMissing ? null : inFlight(undefined, accepted(outcome, base.key)) }
  },

  async CancelTask(context, request, call) {
    const { v, base, submit } = beginAction(context, 'cancel', request, call)
    checkText({ v, field: 'reason' }, request.reason, apiLimits.reasonCharsMax)
    const written = await submit(cancellation(base.key, base, request.reason))
    const { outcome, task } = written
    if (task === undefined || !isRefused(outcome, 'TASK_ENDED')) return changeReply(written)
    // Cancelling a task that has ended succeeds, and returns it unchanged.
    return { task: foundToWire({ ...written, task }, false), inFlightAttempt: null }
  },

  async BatchCancelTasks(context, request, call) {
    const v = new Violations()
    const { reason, returnTasks } = request
    const requestId = checkRequestId(v, request.requestId)
    checkText({ v, field: 'reason' }, reason, apiLimits.reasonCharsMax)
    const { namespace, byShard } = locateBatch(context, v, request)
    context.quotas.admitChanges(namespace, request.taskIds.length)
    const results: Output<'BatchCancelTasksResult'>[] = []
    const writes = [...byShard].map(async ([shard, group]) => {
      const commands = group.map(({ id, key, position }) => {
        const ownId = requestId === '' ? '' : `${requestId} ${position}`
        const requestHash = hashOf(context, 'cancel', ownId, contentBits(id, reason))
        return cancellation(key, { expectedVersion: 0, requestHash }, reason)
      })
      const write = { ...writeOf(commands), returnTasks: group.map(({ key }) => key) }
      try {
        const answer = await context.router.call(shard, 'write', write, deadlineOf(context, call))
        for (const [at, name] of group.entries()) {
          results[name.position] = cancelResult(name.id, writtenAt(answer, at, name), returnTasks)
        }
      } catch (error) {
        for (const { position, id } of group) results[position] = notCancelled(id, error)
      }
    })
    await Promise.all(writes)
    return { results }
  },
}

/** Checks the fields that all actions have. `submit` throws the violations, or writes. */
function beginAction(
  context: TaskContext,
  kind: string,
  request: TaskName & { readonly requestId: string; readonly etag: string },
  call: CallContext,
) {
  const v = new Violations()
  const guards = guardsOf(context, v, kind, request)
  const name = locateTask(context, v, request)
  const submit = (command: Command): Promise<WrittenTask> => {
    v.check()
    context.quotas.admitChanges(name.namespace)
    return writeTask(context, name, command, call)
  }
  return { v, base: { key: name.key, ...guards }, submit }
}

export function cancellation(key: string, guards: ReturnType<typeof guardsOf>, reason = '') {
  return { type: 'CancelTask', key, ...guards, ...(reason === '' ? {} : { reason }) } as const
}

function cancelResult(
  taskId: string,
  written: WrittenTask,
  returnsTask: boolean,
): Output<'BatchCancelTasksResult'> {
  const { outcome, task, key, clockMs } = written
  const hasEnded = isRefused(outcome, 'TASK_ENDED')
  try {
    return {
      taskId,
      error: null,
      state: `TASK_STATE_${task === undefined ? 'UNSPECIFIED' : visibleState(task, clockMs)}`,
      inFlightAttempt: hasEnded ? null : inFlight(task, accepted(outcome, key)),
      task: returnsTask && task !== undefined ? foundToWire({ ...written, task }, false) : null,
    }
  } catch (error) {
    return notCancelled(taskId, error)
  }
}

function notCancelled(taskId: string, error: unknown): Output<'BatchCancelTasksResult'> {
  return { ...failedItem(taskId, error), state: 'TASK_STATE_UNSPECIFIED', inFlightAttempt: null }
}
