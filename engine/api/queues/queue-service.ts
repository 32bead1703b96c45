// Implements QueueService, which defines, lists, pauses and drains queues. The queue `default`
// always exists. This service only writes the queues' records. The shard leaders read them and
// enforce the limits and pauses.

import {
  clearOutputFields,
  isPaused,
  buildQueuePut,
  queueCodec,
} from '#engine/catalog/queue-record'
import type { Resource } from '#engine/catalog/resource-view'
import { SchedulerError } from '#engine/kernel/errors'
import { labelsMatch, parseSelector } from '#engine/kernel/label-selector'
import { Violations } from '#engine/kernel/violations'
import { timestampMs } from '#engine/kernel/wire-time'
import { joinKey } from '#machine'
import type { MessageOutputs } from '#proto'
import { startOperation } from '../operations/operation-service.ts'
import type { ResourceContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import {
  commitChanges,
  checkEtag,
  notFound,
  paginateMessages,
  refresh,
  type WriteCall,
} from '../request/resource-calls.ts'
import { isStale } from '../request/shard-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import { checkNamespaceOrAll, checkPause, runValidation } from '../service/checks.ts'
import {
  checkName,
  createResource,
  type EditableType,
  getResource,
  readResource,
  type ResourceName,
  updateResource,
  withRecordFields,
} from '../service/crud.ts'
import { choosePause, warnIfPauseKept } from '../service/repeated-pause.ts'
import { checkQueueCount } from '../tasks/calls/task-quotas.ts'
import { findActiveDeletion, deleteQueue, findSchedulesUsingQueue } from './queue-deletion.ts'
import { checkQueue } from './queue-input.ts'
import { type QueueContext, readQueueStats, withStats } from './queue-stats-reader.ts'
import { queueWarnings } from './queue-warnings.ts'
import { warnOfStaleDefaults } from './stale-defaults.ts'

type Queue = MessageOutputs['Queue']
const queueOrders = ['queue_id', 'queue_id desc', 'create_time', 'create_time desc']
/** The maximum page size when statistics are requested. Each queue costs a query to every shard. */
const fullPageMax = 100
const running = 'QUEUE_STATE_RUNNING'
/** CreateQueue resets these fields, because only methods such as PauseQueue may set them. */
const initialState = { state: 'QUEUE_STATE_UNSPECIFIED', pause: null, drain: null } as const

const queues: EditableType<Queue> = {
  kind: 'queue',
  message: 'Queue',
  find: ({ view }, { namespace, id }) => view.queue(namespace, id),
  complete: (queue, update) => (update === undefined ? { ...queue, ...initialState } : queue),
  check: checkQueue,
  encode: ({ namespace, id }, queue) =>
    queueCodec.encode(clearOutputFields({ ...queue, namespace, queueId: id })),

  /** Only a new record counts against the quota, so a retried creation still succeeds. */
  admit(context, { namespace, id }) {
    if (context.view.queue(namespace, id)?.record === undefined) checkQueueCount(context, namespace)
  },

  /**
   * Converts a queue to its API message with its effective state. An expired pause is omitted even
   * if the record still has it. A queue that is both paused and draining shows as PAUSED.
   */
  toWire(resource, { clock }) {
    const queue = { ...withRecordFields(resource), version: String(resource.record?.version ?? 0) }
    if (isPaused(queue, clock.wallMs())) return queue
    const isDraining = queue.state === 'QUEUE_STATE_DRAINING' || queue.drain !== null
    return { ...queue, state: isDraining ? 'QUEUE_STATE_DRAINING' : running, pause: null }
  },
}

export const queueMethods: Methods<'QueueService', QueueContext> = {
  DeleteQueue: deleteQueue,

  async CreateQueue(context, request, call) {
    const { resource, repeated } = await createResource(queues, context, request, call)
    return { queue: resource, existing: repeated, warnings: queueWarnings(resource) }
  },

  async UpdateQueue(context, request, call) {
    // Take the old queue from the update itself. Before that, this node's view may be behind.
    let before: Queue | undefined
    const check: typeof queues.check = (v, next, current) => {
      before = current
      queues.check(v, next, current)
    }
    const queue = await updateResource({ ...queues, check }, context, request, call)
    // With validate_only, `queue` is the unchanged queue, so warnings about it would mislead.
    if (request.validateOnly) return { queue, warnings: [] }
    const stale = await warnOfStaleDefaults(context, before ?? queue, queue, call)
    return { queue, warnings: [...queueWarnings(queue), ...stale] }
  },

  async GetQueue(context, request, call) {
    const queue = await getResource(queues, context, request, call)
    if (request.view === 'VIEW_BASIC' || isStale(request)) return { queue }
    return { queue: (await withStats(context, [queue], call))[0] ?? queue }
  },

  async GetQueueStats(context, { namespace, queueId }, call) {
    const queue = await getResource(queues, context, { namespace, queueId }, call)
    return { stats: await readQueueStats(context, queue, call) }
  },

  async ListQueues(context, request, call) {
    const v = new Violations()
    const scope = checkNamespaceOrAll(v, request.namespace)
    const paging = checkPaging(v, request)
    const order = request.orderBy || 'queue_id'
    if (!queueOrders.includes(order)) v.add('order_by', `must be one of ${queueOrders.join(', ')}`)
    const { states = [], queueIdPrefix = '', labelSelector = '' } = request.filter ?? {}
    const selector = parseSelector(v, 'filter.label_selector', labelSelector)
    v.check()
    if (!isStale(request)) await refresh(context, call)
    const { view } = context
    const names = scope === '-' ? view.namespaces().map((one) => one.message.namespace) : [scope]
    const found = names
      .flatMap((name) => view.queues(name))
      .map((resource) => queues.toWire(resource, context))
      .filter((queue) => queue.queueId.startsWith(queueIdPrefix))
      .filter((queue) => states.length === 0 || states.includes(queue.state))
      .filter((queue) => labelsMatch(selector, queue.labels))
    // The sort key is unique, so the order is the same for every page.
    const keyOf = ({ namespace, queueId, createTime }: Queue): string => {
      const id = scope === '-' ? joinKey(namespace, queueId) : queueId
      const isByTime = order.startsWith('create_time')
      return isByTime ? `${String(timestampMs(createTime) ?? 0).padStart(15, '0')} ${id}` : id
    }
    const isFull = request.view === 'VIEW_FULL'
    const pageSize = isFull ? Math.min(paging.pageSize, fullPageMax) : paging.pageSize
    const descending = order.endsWith(' desc')
    const { items, nextPageToken } = paginateMessages(
      found,
      { ...paging, pageSize, descending },
      keyOf,
      { message: 'Queue', toWire: (one) => one },
    )
    const hasStats = isFull && !isStale(request)
    return { queues: hasStats ? await withStats(context, items, call) : items, nextPageToken }
  },

  async PauseQueue(context, request, call) {
    const pause = runValidation((v) => checkPause(v, request, context.clock.wallMs()))
    const { queue } = await setState(context, request, { call, method: 'PauseQueue' }, (now) => ({
      state: 'QUEUE_STATE_PAUSED',
      // A caller who gives the etag has seen the current pause.
      pause: request.etag === '' ? choosePause(now.pause, pause) : pause,
    }))
    return { queue, warnings: warnIfPauseKept(queue.pause, pause) }
  },

  ResumeQueue: (context, request, call) =>
    setState(context, request, { call, method: 'ResumeQueue' }, () => ({
      state: running,
      pause: null,
    })),

  async DrainQueue(context, request, call) {
    const drain = runValidation((v) => checkPause(v, request, context.clock.wallMs()))
    const { queue } = await setState(context, request, { call, method: 'DrainQueue' }, () => ({
      drain,
    }))
    const name = { namespace: queue.namespace, id: queue.queueId }
    return { queue, scheduleIds: await findSchedulesUsingQueue(context, name, call) }
  },

  UndrainQueue: (context, request, call) =>
    setState(context, request, { call, method: 'UndrainQueue' }, () => ({ drain: null })),

  async PurgeQueue(context, request, call) {
    const { namespace, queueId } = await getResource(queues, context, request, call)
    const details = { filter: { queues: [queueId], states: ['PENDING', 'READY', 'RETRYING'] } }
    const what = `cancels what waits in queue ${joinKey(namespace, queueId)}`
    const kind = 'OPERATION_KIND_PURGE_QUEUE'
    return await startOperation(context, { kind, namespace, details, what }, request.options, call)
  },
}

async function setState(
  context: ResourceContext,
  request: { readonly etag: string; readonly requestId: string },
  write: Omit<WriteCall, 'requestId'>,
  patch: (current: Queue) => Partial<Queue>,
): Promise<{ readonly queue: Queue }> {
  const v = new Violations()
  const requestId = checkRequestId(v, request.requestId)
  const name = checkName(v, 'queue', request)
  v.check()
  await commitChanges(context, { ...write, requestId }, () => {
    const found = findQueue(context, name)
    checkEtag(request.etag, found.record?.version ?? 0, `queue ${name.key}`)
    if (findActiveDeletion(context, name) !== undefined) {
      throw new SchedulerError('RESOURCE_BUSY', `queue ${name.key} is being deleted`)
    }
    return [buildQueuePut(name, found, { ...found.message, ...patch(found.message) })]
  })
  return { queue: readResource(queues, context, name) }
}

export function findQueue({ view }: ResourceContext, name: ResourceName): Resource<Queue> {
  const found = view.queue(name.namespace, name.id)
  if (found === undefined) throw notFound('queue', name.key)
  return found
}
