// DeleteQueue: deletes an empty queue at once. With `force`, it marks the queue DRAINING and starts
// an operation that cancels its tasks first (queue-steps.ts).
//   RESOURCE-4. A queue is deleted only when it has no unfinished task and no dead letter, and no
//       schedule names it. A task that was accepted at the same moment still runs.

import { buildKeyRemovals } from '#engine/catalog/key-record'
import { buildDrainChange } from '#engine/catalog/queue-record'
import type { ResourceChange } from '#engine/catalog/resource-table'
import { defaultQueue } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { lifeOf, type QualifiedName, type ScheduleRecord } from '#machine'
import { findActiveOperation, findOperationByRequestId } from '../operations/operation-service.ts'
import { formatCount } from '../problems/problem.ts'
import type {
  CallContext,
  ResourceContext,
  ServiceContext,
  ShardContext,
} from '../request/context.ts'
import type { RequestOf } from '../request/methods.ts'
import { commitChanges, checkEtag, refresh } from '../request/resource-calls.ts'
import { findMatchingSchedules } from '../request/schedule-users.ts'
import { checkRequestId } from '../request/validate.ts'
import { startAdminOperation } from '../service/admin-operation.ts'
import { checkName, type ResourceName } from '../service/crud.ts'
import { busyError } from '../service/errors.ts'
import { liveCount, readQueueNumbers } from './queue-stats-reader.ts'

const kind = 'OPERATION_KIND_DELETE_QUEUE'
const cancelledStates = ['PENDING', 'READY', 'RETRYING', 'CLAIMED', 'RUNNING', 'FAILED']

export async function deleteQueue(
  context: ServiceContext,
  request: RequestOf<'DeleteQueue'>,
  call: CallContext,
): Promise<Output<'DeleteQueueResponse'>> {
  const v = new Violations()
  const requestId = checkRequestId(v, request.requestId)
  const name = checkName(v, 'queue', request)
  const { namespace, id, key } = name
  if (id === defaultQueue) v.add('queue_id', 'the queue default can not be deleted')
  v.check()
  await refresh(context, call)
  const known = request.force ? findOperationByRequestId(context, requestId, call) : undefined
  if (known !== undefined) return { operation: known }
  const found = context.view.queue(namespace, id)
  if (found === undefined && request.allowMissing) return { operation: null }
  if (found !== undefined) {
    checkEtag(request.etag, found.record?.version ?? 0, `queue ${key}`)
    const users = await findSchedulesUsingQueue(context, name, call)
    if (users.length > 0) {
      const problem = `schedules send their tasks to queue ${key}: ${users.join(', ')}`
      throw busyError('queue', key, `${problem}; change or delete them first`)
    }
    if (request.force) return await startDeletion(context, name, requestId, call)
    const numbers = await readQueueNumbers(context, name, call)
    const [live, dead] = [liveCount(numbers), numbers.byState.FAILED]
    const metadata = { kind: 'queue', id: key, overridden_by: 'force' }
    const refuse = (why: string): SchedulerError =>
      new SchedulerError('RESOURCE_BUSY', `${why} first, or delete it with force`, { metadata })
    if (live > 0) {
      const problem = `queue ${key} holds ${live} ${live === 1 ? 'task that has' : 'tasks that have'} not ended`
      throw refuse(`${problem}; cancel them`)
    }
    if (dead > 0) {
      const problem = `queue ${key} holds ${formatCount(dead, 'dead letter')}`
      throw refuse(`${problem}; redrive, cancel or purge its dead letters`)
    }
  }
  // Remove the settings of the queue's concurrency keys first, so that a later queue with the same
  // id cannot inherit them.
  const keys = (): ResourceChange[] =>
    buildKeyRemovals(context.store.table, { namespace, queueId: id })
  const write = { call, requestId, method: 'DeleteQueue' }
  while (keys().length > 0) await commitChanges(context, { ...write, requestId: '' }, keys)
  await commitChanges(context, write, () => {
    const expected = context.view.queue(namespace, id)?.record?.version ?? 'any'
    return [{ kind: 'queue', key, expected, value: undefined }]
  })
  return { operation: null }
}

/** Marks the queue as DRAINING and starts the operation that deletes it, in one atomic write. */
async function startDeletion(
  context: ResourceContext,
  name: ResourceName,
  requestId: string,
  call: CallContext,
): Promise<Output<'DeleteQueueResponse'>> {
  const active = findActiveDeletion(context, name)
  if (active !== undefined) return { operation: active }
  const { namespace, id, key } = name
  const details = { filter: { queues: [id], states: cancelledStates }, queue: id }
  const what = `cancels the tasks of queue ${key} and deletes it`
  const alongside = (): ResourceChange[] => {
    const found = context.view.queue(namespace, id)
    return found === undefined ? [] : [buildDrainChange(name, found)]
  }
  const operation = { kind, namespace, details, what, alongside } as const
  return await startAdminOperation(context, operation, { requestId }, call)
}

export function findActiveDeletion(
  context: ResourceContext,
  name: QualifiedName,
): Output<'Operation'> | undefined {
  return findActiveOperation(context, kind, ({ namespace, details }) => {
    return namespace === name.namespace && details['queue'] === name.id
  })
}

/** Returns the ids of a few schedules that send their tasks or callbacks to the queue. */
export function findSchedulesUsingQueue(
  context: ShardContext,
  { namespace, id }: QualifiedName,
  call: CallContext,
): Promise<readonly string[]> {
  const isUser = (schedule: ScheduleRecord): boolean => listQueuesUsedBy(schedule).includes(id)
  return findMatchingSchedules(context, { namespace, isUser }, call)
}

export function listQueuesUsedBy(schedule: ScheduleRecord): string[] {
  const { queue, extra } = schedule.template
  const callbacks = [...lifeOf(schedule).policy.callbacks, ...(extra?.callbacks ?? [])]
  return [queue, ...callbacks.map(({ definition }) => definition.queue)]
}
