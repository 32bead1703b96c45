// Implements ListAwaitedTasks, with which a running attempt reads the results of its task's
// children or predecessors. Holding the task's lease authorizes the call, so a worker needs no role
// that can read other tasks.

import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { taskToWire } from '#engine/shard/task-output'
import { wholeMessage } from '#proto'
import type { ShardContext } from '#engine/api/request/context'
import type { Methods } from '#engine/api/request/methods'
import { checkPaging, decodeToken, encodeToken, fingerprint } from '#engine/api/request/paging'
import { readShard } from '#engine/api/request/shard-calls'
import { findReportedWait, readAwaited } from '#engine/api/tasks/groups/awaited-tasks'
import { parseTaskFilter } from '#engine/api/tasks/reads/filter-input'
import { notFound } from '#engine/api/tasks/calls/task-calls'
import type { WorkerGateway } from './gateway.ts'
import { staleLeaseError } from './poll-stream.ts'
import { parseLeaseReference } from './worker-service.ts'

interface AwaitedContext extends ShardContext {
  readonly gateway: WorkerGateway
  readonly reportTokens: ReportTokens
}

export const awaitedMethods: Methods<'WorkerService', AwaitedContext> = {
  async ListAwaitedTasks(context, request, call) {
    const v = new Violations()
    const held = parseLeaseReference(context, v, request)
    const { key, shard, byReceiver = false } = held
    const { pageSize: limit, pageToken } = checkPaging(v, request)
    const filter = wholeMessage('TaskFilter', { states: request.states })
    const { states = [] } = parseTaskFilter({ v, field: 'request' }, filter)
    const queryId = fingerprint([key, states])
    const isOwn = ([id, cursor]: readonly string[]): boolean =>
      id === queryId && typeof cursor === 'string'
    const [, after = ''] = decodeToken(v, pageToken, isOwn) ?? []
    v.check()
    const [task] = (await readShard(context, shard, { tasks: [key] }, call)).tasks
    if (task === undefined) throw notFound(key)
    // Lease tokens are easy to guess, so a bare token is accepted only for a worker's lease.
    // Otherwise a worker could pose as the receiver of a webhook.
    const isHeld =
      task.lease?.token === held.token && (byReceiver || task.lease.worker !== undefined)
    if (!isHeld) throw staleLeaseError(held, task)
    const wait = findReportedWait(task) ?? ({ task, stage: 'before' } as const)
    const query = { ...wait, shard, states, limit, after }
    const { tasks, clockMs, next } = await readAwaited(context, query, call)
    const view = { shard, clockMs, full: true }
    return {
      tasks: tasks.map((one) => awaitedToWire(taskToWire(one, view), byReceiver)),
      nextPageToken: next === undefined ? '' : encodeToken([queryId, next]),
    }
  },
}

function awaitedToWire(task: Output<'Task'>, hidesPayload: boolean): Output<'AwaitedTask'> {
  const { taskId, state, endReason, result, lastError, contentType } = task
  const name = task.parent?.name ?? ''
  const handler = task.target?.worker?.handler ?? ''
  const payload = hidesPayload ? new Uint8Array(0) : task.payload
  return { name, taskId, state, endReason, result, lastError, handler, payload, contentType }
}
