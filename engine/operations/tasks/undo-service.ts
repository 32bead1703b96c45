// Implements the two halves of `schedctl op undo`. UndeleteTasks stores records that the caller has
// taken from the archive, and UncancelTasks starts the operation that makes cancelled tasks wait
// again. The nodes cannot read the archive themselves, because they lack its private key.

import { decodeOperation, hasEnded as isOver } from '#engine/catalog/operation-record'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { invalid, Violations } from '#engine/kernel/violations'
import { decodeTransferredTask } from '#engine/shard/codec/transferred-task'
import { hasEnded, idOf, namespaceOf, type Outcome, type TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import { checkBulk, startOperation } from '#engine/api/operations/operation-service'
import { claimDiskRoom } from '#engine/api/request/disk-admission'
import type { Methods } from '#engine/api/request/methods'
import { notFound, refresh } from '#engine/api/request/resource-calls'
import { buildWriteRequest, deadlineOf, locate } from '#engine/api/request/shard-calls'
import { checkNamespace } from '#engine/api/request/validate'
import type { UncancelDetails } from './uncancel-step.ts'

const cancellingKinds = /_(CANCEL_TASKS|PURGE_QUEUE|DELETE_QUEUE)$/

export const undoMethods: Methods<'OperationService'> = {
  async UncancelTasks(context, request, call) {
    const { cancelledBy: id, rerun: reruns, groupIds, options } = request
    const v = new Violations()
    const namespace = checkBulk(v, { ...request, filter: null })
    if (id === '') v.add('cancelled_by', 'is required: the id of the operation to undo')
    checkCount(v, 'group_ids', groupIds)
    if (groupIds.some(({ length }) => length > 200)) v.add('group_ids', 'must be ids of tasks')
    v.check()
    await refresh(context, call)
    const stored = context.store.table.get('operation', id)
    const undone = stored && decodeOperation(stored.value).operation
    if (undone?.namespace !== namespace) throw notFound('operation', id)
    if (!cancellingKinds.test(undone.kind)) {
      throw invalid('cancelled_by', 'must name a bulk cancel, or the purge or deletion of a queue')
    }
    if (!isOver(undone)) {
      throw new SchedulerError('RESOURCE_BUSY', `operation ${id} is under way; cancel it first`)
    }
    const details = { operation: id, reruns, groupIds } satisfies UncancelDetails
    const what = `brings back the tasks that operation ${id} cancelled`
    const kind = 'OPERATION_KIND_UNCANCEL_TASKS'
    return await startOperation(context, { kind, namespace, details, what }, options, call)
  },

  async UndeleteTasks(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    checkCount(v, 'records', request.records)
    v.check()
    const recordBytes = request.records.reduce((sum, { length }) => sum + length, 0)
    claimDiskRoom(context, recordBytes)
    await refresh(context, call)
    if (context.view.namespace(namespace) === undefined) throw notFound('namespace', namespace)
    const items = request.records.map((record, at) => {
      const task = parseRecord(record, namespace, `records[${at}]`)
      const { shard, id: taskId } = locate(context, namespace, idOf(task.key))
      return { task, shard, bytes: record.length, result: { taskId, exists: false, refusal: '' } }
    })
    const deadlineMs = deadlineOf(context, call)
    for (const [shard, own] of Map.groupBy(items, (item) => item.shard)) {
      const commands = own.map(({ task }) => {
        const requestHash = hash53(`undelete ${task.number} ${task.version}`)
        const memoryMs = apiLimits.requestIdMemoryMs
        return { type: 'UndeleteTask', task, requestHash, memoryMs } as const
      })
      const write = buildWriteRequest(
        commands,
        own.reduce((sum, { bytes }) => sum + bytes, 0),
      )
      const { outcomes } = await context.router.call(shard, 'write', write, deadlineMs)
      for (const [at, { result }] of own.entries()) Object.assign(result, toResult(outcomes[at]))
    }
    return { results: items.map(({ result }) => result) }
  },
}

function checkCount(v: Violations, field: string, { length }: readonly unknown[]): void {
  const { undoItemsMax } = apiLimits
  if (length > undoItemsMax) v.add(field, `has ${length} items, and at most ${undoItemsMax} fit`)
}

function parseRecord(record: Uint8Array, namespace: string, field: string): TaskRecord {
  const task = decodeTransferredTask(record)
  if (task === undefined) throw invalid(field, 'is damaged, or is not a record from the archive')
  if (namespaceOf(task.key) !== namespace) throw invalid(field, 'is of another namespace')
  if (!hasEnded(task) || task.lease !== undefined) throw invalid(field, 'has not ended')
  return task
}

function toResult(outcome: Outcome | undefined): { exists?: boolean; refusal?: string } {
  if (outcome?.ok !== false) return {}
  if (outcome.code === 'TASK_EXISTS') return { exists: true }
  if (outcome.code === 'TASK_NOT_FOUND') return { refusal: 'this cluster has never had that task' }
  return { refusal: 'its group has changed since the archive was read; undo again' }
}
