// Implements the methods of TaskService that move a task through its lifecycle: reschedule, run
// now, cancel, retry and delete. The shard's state machine decides whether a transition is allowed.

import { hashContent } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { visibleState } from '#engine/shard/task-output'
import type { Command } from '#machine'
import { apiLimits } from '#proto'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkText } from '../request/policy-input.ts'
import {
  deadlineOf,
  buildCommandGuards,
  computeRequestHash,
  isRefused,
  type Located,
  readShard,
  buildWriteRequest,
} from '../request/shard-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import { isPostponement, refuseHeldSignals } from './calls/held-signals.ts'
import { redriveById } from './redrive-call.ts'
import { familyPrefix } from './groups/child-id.ts'
import { waitersFirst } from './groups/family-order.ts'
import {
  buildNamedCancelCommand,
  requireAccepted,
  buildChangeReply,
  failedItem,
  foundToWire,
  describeInFlightAttempt,
  locateBatch,
  locateTask,
  type TaskContext,
  type TaskName,
  writeTask,
  extractWrittenTask,
  type WrittenTask,
} from './calls/task-calls.ts'
import { parseDueTime, readRequestTime } from './input/task-input.ts'

/**
 * How long a shard remembers a deletion without a request id. Only the engine itself retries such a
 * request, and it does so promptly.
 */
export const unnamedMemoryMs = 60_000

/** The maximum number of tasks to read or cancel in one call to a shard. Each may be large. */
const tasksPerCallMax = 100

export const taskActionMethods: Methods<'TaskService', TaskContext> = {
  async RescheduleTask(context, request, call) {
    const { v, name, base, submit } = beginAction(context, 'reschedule', request, call)
    if (request.scheduleTime === null && request.delay === null) {
      v.add('schedule_time', 'is required: give schedule_time or delay')
    }
    const fireAtMs = parseDueTime(request, { violations: v, path: '', ...readRequestTime(context) })
    v.check()
    if (isPostponement(fireAtMs, context.clock.wallMs())) {
      const [task] = (await readShard(context, name.shard, { tasks: [name.key] }, call)).tasks
      const field = request.delay === null ? 'schedule_time' : 'delay'
      if (task !== undefined) refuseHeldSignals(field, task, context.clock.wallMs())
    }
    const written = await submit({ type: 'RescheduleTask', ...base, fireAtMs })
    return { ...buildChangeReply(written), warnings: [] }
  },

  async RunTask(context, request, call) {
    const { base, submit } = beginAction(context, 'run', request, call)
    const written = await submit({
      type: 'RunTask',
      ...base,
      atMs: context.clock.wallMs(),
      endsSleep: true,
    })
    return { task: buildChangeReply(written).task }
  },

  async RetryTask(context, request, call) {
    return { task: (await redriveById(context, request, call)).task }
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
    return {
      inFlightAttempt: isMissing
        ? null
        : describeInFlightAttempt(undefined, requireAccepted(outcome, base.key)),
    }
  },

  async CancelTask(context, request, call) {
    const { v, base, submit } = beginAction(context, 'cancel', request, call)
    checkText({ v, field: 'reason' }, request.reason, apiLimits.reasonCharsMax)
    const written = await submit(buildNamedCancelCommand(base.key, base, request.reason))
    const { outcome, task } = written
    if (task === undefined || !isRefused(outcome, 'TASK_ENDED')) return buildChangeReply(written)
    // Cancelling a task that has ended in another way succeeds, and returns it unchanged.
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
    type Name = Located & { position: number }
    const commandFor = ({ id, key, position }: Name): Command => {
      const ownId = requestId === '' ? '' : `${requestId} ${position}`
      const requestHash = computeRequestHash(context, 'cancel', ownId, hashContent(id, reason))
      return buildNamedCancelCommand(key, { expectedVersion: 0, requestHash }, reason)
    }
    const cancel = async (shard: Name['shard'], names: readonly Name[]): Promise<void> => {
      const keys = names.map(({ key }) => key)
      const write = { ...buildWriteRequest(names.map(commandFor)), returnTasks: keys }
      const answer = await context.router.call(shard, 'write', write, deadlineOf(context, call))
      for (const [at, name] of names.entries()) {
        const written = extractWrittenTask(answer, at, name)
        results[name.position] = cancelResult(name.id, written, returnTasks)
      }
    }
    const writes = [...byShard].map(async ([shard, names]) => {
      try {
        const sorted = await sortForCancel(context, names, call)
        while (sorted.length > 0) await cancel(shard, sorted.splice(0, tasksPerCallMax))
      } catch (error) {
        for (const { position, id } of names) results[position] ??= buildCancelFailure(id, error)
      }
    })
    await Promise.all(writes)
    return { results }
  },
}

/**
 * Sorts the tasks of one shard so that each is cancelled before the tasks that it waits for, whose
 * end would otherwise start or fail it (GROUP-10). Only child tasks have to be read for this, and
 * they are recognisable by their ids.
 */
async function sortForCancel<Name extends Located>(
  context: TaskContext,
  names: readonly Name[],
  call: CallContext,
): Promise<Name[]> {
  const children = names.filter(({ id }) => id.startsWith(familyPrefix(id)))
  const passes = new Map<string, number>()
  while (children[0] !== undefined) {
    const { shard } = children[0]
    const keys = children.splice(0, tasksPerCallMax).map(({ key }) => key)
    const { tasks } = await readShard(context, shard, { tasks: keys }, call)
    for (const task of tasks) if (task !== undefined) passes.set(task.key, waitersFirst(task))
  }
  return names.toSorted((a, b) => (passes.get(a.key) ?? 0) - (passes.get(b.key) ?? 0))
}

/**
 * Validates the fields that all actions share. The returned `submit` throws any violations
 * collected so far, and otherwise writes the command.
 */
function beginAction(
  context: TaskContext,
  kind: string,
  request: TaskName & { readonly requestId: string; readonly etag: string },
  call: CallContext,
) {
  const v = new Violations()
  const guards = buildCommandGuards(context, v, kind, request)
  const name = locateTask(context, v, request)
  const submit = (command: Command): Promise<WrittenTask> => {
    v.check()
    context.quotas.admitChanges(name.namespace)
    return writeTask(context, name, command, call)
  }
  return { v, name, base: { key: name.key, ...guards }, submit }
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
      inFlightAttempt: hasEnded
        ? null
        : describeInFlightAttempt(task, requireAccepted(outcome, key)),
      task: returnsTask && task !== undefined ? foundToWire({ ...written, task }, false) : null,
    }
  } catch (error) {
    return buildCancelFailure(taskId, error)
  }
}

function buildCancelFailure(taskId: string, error: unknown): Output<'BatchCancelTasksResult'> {
  return { ...failedItem(taskId, error), state: 'TASK_STATE_UNSPECIFIED', inFlightAttempt: null }
}
