// Queues as resources: made, changed, paused, listed.
// Owns: what a pause means in the record, and that `default` is always there.  Does not: keep
// tasks, or hold them back (the leaders of the shards do, by ResourceView).

import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import {
  definitionOnly,
  isPaused,
  putOf,
  queueCodec,
  type QueueName,
} from '#engine/catalog/queue-record'
import type { ResourceChange } from '#engine/catalog/resource-table'
import type { Resource } from '#engine/catalog/resource-view'
import { SchedulerError } from '#engine/kernel/errors'
import { labelsMatch, parseSelector } from '#engine/kernel/label-selector'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import type { Started } from '../operations/operation-service.ts'
import { mergeMasked } from '../request/field-mask.ts'
import { checkPaging } from '../request/paging.ts'
import { checkText } from '../request/policy-input.ts'
import {
  change,
  checkEtag,
  etagOf,
  notFound,
  pageOf,
  refresh,
  type ResourceContext,
} from '../request/resource-calls.ts'
import type { QueueUsers } from '../request/schedule-users.ts'
import type { CallContext } from '../request/status.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { checkQueueCount } from '../tasks/task-quotas.ts'
import { checkQueue, checkQueueId, queueFields } from './queue-input.ts'
import {
  type QueueStats,
  type QueueWorker,
  type StatsReader,
  statsToWire,
} from './queue-stats-reader.ts'

type Queue = MessageOutputs['Queue']
type Named = Pick<MessageOutputs['GetQueueRequest'], 'namespace' | 'queueId'>

const reasonCharsMax = 256
const queueOrders = ['queue_id', 'queue_id desc', 'create_time', 'create_time desc'] as const
/** GetQueue waits so long for the numbers of all shards, then answers without them. */
const statsWaitMs = 2_000
/** Every shard is asked for the numbers of each queue of a page. */
const fullPageMax = 100
/** Queues whose numbers are asked for at a time. */
const askedTogether = 10

export interface QueueContext extends ResourceContext {
  readonly stats: StatsReader
  readonly workers: (place: { namespace: string; queue: string }) => Promise<readonly QueueWorker[]>
  /** Whether an operation is under way that ends with the queue's deletion. */
  readonly isBeingDeleted: (name: QueueName) => boolean
  readonly users: QueueUsers
}

export class QueueService {
  private readonly context: QueueContext

  constructor(context: QueueContext) {
    this.context = context
  }

  async create(request: MessageOutputs['CreateQueueRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const { queue } = request
    if (queue === null) v.add('queue', 'is required')
    v.check()
    const given = queue as Queue
    const { namespace, id, key } = this.name(v, 'queue.', given)
    checkQueue(v, given)
    v.check()
    await refresh(this.context, call)
    this.namespace(namespace)
    const fresh = { ...given, namespace, queueId: id, ...asMade }
    const value = queueCodec.encode(definitionOnly(fresh))
    if (request.validateOnly) return { queue: this.toWire(given, undefined), existing: false }
    const write = { call, requestId, method: 'CreateQueue' }
    const outcome = await change(this.context, write, () => {
      // A repetition finds its queue: the table knows its answer.
      if (this.context.view.queue(namespace, id)?.record === undefined) this.checkCount(namespace)
      return [{ kind: 'queue', key, expected: 'absent', value }]
    })
    return { queue: this.read({ namespace, id, key }), existing: outcome.repeated }
  }

  async get(request: MessageOutputs['GetQueueRequest'], call: CallContext): Promise<object> {
    const name = this.checked(request)
    if (request.consistency !== 'READ_CONSISTENCY_STALE') await refresh(this.context, call)
    const queue = this.read(name)
    if (request.view === 'VIEW_BASIC' || request.consistency === 'READ_CONSISTENCY_STALE') {
      return { queue }
    }
    const timeoutMs = Math.min(call.timeoutMs, statsWaitMs)
    const stats = await this.statsOf(name, { ...call, timeoutMs }).catch(unknownStats)
    return { queue: { ...queue, stats } }
  }

  async stats(request: MessageOutputs['GetQueueStatsRequest'], call: CallContext): Promise<object> {
    const name = this.checked(request)
    await refresh(this.context, call)
    this.read(name)
    return { stats: await this.statsOf(name, call) }
  }

  async list(request: MessageOutputs['ListQueuesRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const isOfAll = request.namespace === '-'
    const one = isOfAll ? '' : checkNamespace(v, 'namespace', request.namespace)
    const paging = checkPaging(v, request)
    const order = queueOrders.find((each) => each === (request.orderBy || 'queue_id'))
    if (order === undefined) v.add('order_by', `must be one of ${queueOrders.join(', ')}`)
    const selector = parseSelector(v, 'filter.label_selector', request.filter?.labelSelector ?? '')
    v.check()
    if (request.consistency !== 'READ_CONSISTENCY_STALE') await refresh(this.context, call)
    const states = request.filter?.states ?? []
    const prefix = request.filter?.queueIdPrefix ?? ''
    const { view } = this.context
    const names = isOfAll ? view.namespaces().map(({ message }) => message.namespace) : [one]
    const found = names
      .flatMap((name) => view.queues(name))
      .map(({ message, record }) => this.toWire(message, record))
      .filter((queue) => queue.queueId.startsWith(prefix))
      .filter((queue) => states.length === 0 || states.includes(queue.state))
      .filter((queue) => labelsMatch(selector, queue.labels))
    // Each has its own place, the same on every page.
    const keyOf = ({ namespace, queueId, createTime }: Queue): string => {
      const id = isOfAll ? `${namespace}/${queueId}` : queueId
      const isByTime = order?.startsWith('create_time') === true
      return isByTime ? `${String(timestampMs(createTime) ?? 0).padStart(15, '0')} ${id}` : id
    }
    const descending = order?.endsWith(' desc') === true
    const most = request.view === 'VIEW_FULL' ? fullPageMax : paging.pageSize
    const pageSize = Math.min(paging.pageSize, most)
    const page = pageOf(found, { ...paging, pageSize, descending }, keyOf)
    const isFull = request.view === 'VIEW_FULL' && request.consistency !== 'READ_CONSISTENCY_STALE'
    const queues = isFull ? await this.withStats(page.items, call) : page.items
    return { queues, nextPageToken: page.nextPageToken }
  }

  async update(request: MessageOutputs['UpdateQueueRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    if (request.queue === null) v.add('queue', 'is required')
    v.check()
    const changes = request.queue as Queue
    const name = this.name(v, 'queue.', changes)
    v.check()
    const mask = request.updateMask?.paths ?? []
    const plan = (): ResourceChange[] => {
      const found = this.context.view.queue(name.namespace, name.id)
      if (found === undefined && !request.allowMissing) throw notFound('queue', name.key)
      checkEtag(changes.etag, found?.record?.version ?? 0, `queue ${name.key}`)
      const current = found?.message ?? empty(name)
      const merged = mergeMasked(v, {
        message: 'Queue',
        current,
        changes,
        mask,
        changeable: queueFields,
      })
      checkQueue(v, merged)
      v.check()
      if (found?.record === undefined) this.checkCount(name.namespace)
      return [putOf(name, found, { ...merged, namespace: name.namespace, queueId: name.id })]
    }
    await refresh(this.context, call)
    this.namespace(name.namespace)
    if (request.validateOnly) {
      plan()
      return { queue: this.read(name) }
    }
    await change(this.context, { call, requestId, method: 'UpdateQueue' }, plan)
    return { queue: this.read(name) }
  }

  async pause(request: MessageOutputs['PauseQueueRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    checkText({ v, field: 'reason' }, request.reason, reasonCharsMax)
    const untilMs = timestampMs(request.until)
    const nowMs = this.context.clock.wallMs()
    if (untilMs !== undefined && untilMs <= nowMs) v.add('until', 'must be in the future')
    v.check()
    const pause = {
      reason: request.reason,
      pausedBy: '',
      pauseTime: toTimestamp(nowMs),
      until: request.until,
    }
    const patch = { state: 'QUEUE_STATE_PAUSED', pause } as Partial<Queue>
    return { queue: await this.setState(request, call, { method: 'PauseQueue', patch }) }
  }

  async resume(request: MessageOutputs['ResumeQueueRequest'], call: CallContext): Promise<object> {
    const patch = { state: 'QUEUE_STATE_RUNNING', pause: null } as Partial<Queue>
    return { queue: await this.setState(request, call, { method: 'ResumeQueue', patch }) }
  }

  /** Its state says DRAINING unless it is paused too; the record keeps both apart. */
  async drain(request: MessageOutputs['DrainQueueRequest'], call: CallContext): Promise<object> {
    const v = new Violations()
    checkText({ v, field: 'reason' }, request.reason, reasonCharsMax)
    const { namespace, id } = this.name(v, '', request)
    v.check()
    const drain = {
      reason: request.reason,
      pausedBy: '',
      pauseTime: toTimestamp(this.context.clock.wallMs()),
      until: null,
    }
    const patch = { drain } as Partial<Queue>
    const queue = await this.setState(request, call, { method: 'DrainQueue', patch })
    return { queue, scheduleIds: await this.context.users({ namespace, queue: id }, call) }
  }

  async undrain(
    request: MessageOutputs['UndrainQueueRequest'],
    call: CallContext,
  ): Promise<object> {
    const patch = { drain: null }
    return { queue: await this.setState(request, call, { method: 'UndrainQueue', patch }) }
  }

  /** Cancels what waits in the queue; the answer names the operation that does it. */
  async purge(
    request: MessageOutputs['PurgeQueueRequest'],
    call: CallContext,
    start: (started: Started, options: MessageOutputs['BulkOptions'] | null) => Promise<object>,
  ): Promise<object> {
    const v = new Violations()
    const { namespace, id, key } = this.name(v, '', request)
    v.check()
    await refresh(this.context, call)
    if (this.context.view.queue(namespace, id) === undefined) throw notFound('queue', key)
    const filter = { queues: [id], states: waitingStates }
    const what = `cancels what waits in queue ${key}`
    const kind = 'OPERATION_KIND_PURGE_QUEUE'
    return await start({ kind, namespace, details: { filter }, what }, request.options)
  }

  private async setState(
    request: Named & { readonly etag: string; readonly requestId: string },
    call: CallContext,
    to: { readonly method: string; readonly patch: Partial<Queue> },
  ): Promise<Queue> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const name = this.name(v, '', request)
    v.check()
    await change(this.context, { call, requestId, method: to.method }, () => {
      const found = this.context.view.queue(name.namespace, name.id)
      if (found === undefined) throw notFound('queue', name.key)
      checkEtag(request.etag, found.record?.version ?? 0, `queue ${name.key}`)
      if (this.context.isBeingDeleted(name)) {
        throw new SchedulerError('RESOURCE_BUSY', `queue ${name.key} is being deleted`)
      }
      return [putOf(name, found, { ...found.message, ...to.patch })]
    })
    return this.read(name)
  }

  // ------------------------------------------------------------------------------------- helpers

  private async statsOf({ namespace, id }: QueueName, call: CallContext): Promise<QueueStats> {
    const { view, clock, door, stats, workers: connected } = this.context
    const place = { namespace, queue: id }
    const [numbers, workers] = await Promise.all([stats(place, call), connected(place)])
    const queue = view.queue(namespace, id)?.message
    const nowMs = clock.wallMs()
    const isPausedNow = queue !== undefined && isPaused(queue, nowMs)
    const isTenantPaused = view.namespace(namespace)?.message.paused === true
    const ofQueue = isTenantPaused ? 'NAMESPACE' : isPausedNow ? 'QUEUE_PAUSED' : undefined
    const isAllPaused = clusterPauseInForce(door.table, nowMs) !== null
    const heldBy = isAllPaused ? 'CLUSTER_PAUSED' : ofQueue
    const ratePerSecond = queue?.rateLimit?.maxDispatchesPerSecond ?? 0
    return statsToWire(numbers, { heldBy, ratePerSecond, workers })
  }

  /** Those whose numbers do not come in time are listed without. */
  private async withStats(queues: readonly Queue[], call: CallContext): Promise<Queue[]> {
    const { clock } = this.context
    const deadlineMs = clock.monotonicMs() + Math.min(call.timeoutMs, statsWaitMs)
    const told = [...queues]
    const left = queues.entries()
    const ask = async (): Promise<void> => {
      for (const [at, queue] of left) {
        const timeoutMs = deadlineMs - clock.monotonicMs()
        if (timeoutMs <= 0) return
        const { namespace, queueId: id } = queue
        const name = { namespace, id, key: `${namespace}/${id}` }
        const stats = await this.statsOf(name, { ...call, timeoutMs }).catch(unknownStats)
        told[at] = { ...queue, stats }
      }
    }
    await Promise.all(Array.from({ length: askedTogether }, ask))
    return told
  }

  private checked(request: Named): QueueName {
    const v = new Violations()
    const name = this.name(v, '', request)
    v.check()
    return name
  }

  private name(v: Violations, path: string, named: Named): QueueName {
    const namespace = checkNamespace(v, `${path}namespace`, named.namespace)
    const id = checkQueueId(v, `${path}queue_id`, named.queueId)
    return { namespace, id, key: `${namespace}/${id}` }
  }

  private checkCount(namespace: string): void {
    checkQueueCount(this.context, namespace)
  }

  /** Throws if there is no such namespace: nothing is made in one that was mistyped. */
  private namespace(id: string): void {
    if (this.context.view.namespace(id) === undefined) throw notFound('namespace', id)
  }

  private read(name: QueueName): Queue {
    const found = this.context.view.queue(name.namespace, name.id)
    if (found === undefined) throw notFound('queue', name.key)
    return this.toWire(found.message, found.record)
  }

  /** A pause whose end has passed is over, though nobody wrote it down. */
  private toWire(queue: Queue, record: Resource<Queue>['record']): Queue {
    const nowMs = this.context.clock.wallMs()
    const paused = isPaused(queue, nowMs)
    const isDraining = queue.state === 'QUEUE_STATE_DRAINING' || queue.drain !== null
    const state = paused ? queue.state : isDraining ? 'QUEUE_STATE_DRAINING' : running
    return {
      ...queue,
      state,
      pause: paused ? queue.pause : null,
      etag: etagOf(record?.version ?? 0),
      version: String(record?.version ?? 0),
      createTime: toTimestamp(record?.createdMs ?? 0) as Queue['createTime'],
      updateTime: toTimestamp(record?.updatedMs ?? 0) as Queue['updateTime'],
    }
  }
}

/** The definition is known though a shard has no leader: the numbers are left out. */
function unknownStats(error: unknown): null {
  if (error instanceof SchedulerError && error.tryAgain !== 'no') return null
  throw error
}

const running = 'QUEUE_STATE_RUNNING'
/** Whatever was given: these have calls of their own. */
const asMade = { state: 'QUEUE_STATE_UNSPECIFIED', pause: null, drain: null } as const
const waitingStates = ['PENDING', 'READY', 'RETRYING']

function empty(name: QueueName): Queue {
  return { ...queueCodec.decode(new Uint8Array(0)), namespace: name.namespace, queueId: name.id }
}
