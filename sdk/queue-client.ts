// Queues through the client: `client.queues`.
// Owns: one method per call, of queues, their keys and their dead letters.  Does not: route or
// repeat calls (calls.ts).

import { randomUUID } from 'node:crypto'
import type { Calls } from './calls.ts'
import type { NamespaceOptions, ReadOptions } from './client-types.ts'
import { answered } from './errors.ts'
import type { CallOptions } from './options.ts'
import { keyOf, queueOf, queueStatsOf, wireLimitOf, wireQueueOf } from './queue-codec.ts'
import type {
  DeadLetterFilter,
  DrainedQueue,
  DrainQueueOptions,
  Limit,
  ListQueuesOptions,
  PauseQueueOptions,
  Queue,
  QueueChangeOptions,
  QueueInput,
  QueueKey,
  QueueSettings,
  QueueStats,
} from './queue-types.ts'
import { operationOf } from './schedule-answers.ts'
import type { BegunOperation, BulkScheduleOptions } from './schedule-types.ts'
import { assertMeans, filterOf } from './task-filter.ts'
import { wireTime } from './wire-values.ts'

export type BulkOptions = BulkScheduleOptions

export class QueueClient {
  private readonly calls: Calls
  private readonly namespace: string

  constructor(calls: Calls, namespace: string) {
    this.calls = calls
    this.namespace = namespace
  }

  async create(input: QueueInput, options: CallOptions = {}): Promise<Queue> {
    const { queueId, namespace = this.namespace, ...settings } = input
    const queue = { ...wireQueueOf(settings).queue, queueId, namespace }
    const answer = await this.calls.call('CreateQueue', { queue }, options)
    return queueOf(answered(answer.queue, 'CreateQueue'))
  }

  async get(queueId: string, options: ReadOptions = {}): Promise<Queue> {
    const consistency = options.stale === true ? 'READ_CONSISTENCY_STALE' : 0
    const request = { ...this.named(queueId, options), consistency } as const
    const { queue } = await this.calls.call('GetQueue', request, options)
    return queueOf(answered(queue, 'GetQueue'))
  }

  /** In the order of their ids, page by page as they are taken. */
  async *all(options: ListQueuesOptions = {}): AsyncGenerator<Queue, void, undefined> {
    const { states = [], labelSelector = '', prefix = '', pageSize = 0 } = options
    const filter = {
      states: states.map((state) => `QUEUE_STATE_${state}` as const),
      labelSelector,
      queueIdPrefix: prefix,
    }
    const namespace = options.namespace ?? this.namespace
    let pageToken = options.pageToken ?? ''
    do {
      const request = { namespace, filter, pageSize, pageToken }
      const page = await this.calls.call('ListQueues', request, options)
      yield* page.queues.map(queueOf)
      pageToken = page.nextPageToken
    } while (pageToken !== '')
  }

  /** Changes what is given, and nothing else. With `allowMissing` it is made if there is none. */
  async update(
    queueId: string,
    changes: QueueSettings,
    options: QueueChangeOptions & { readonly allowMissing?: boolean } = {},
  ): Promise<Queue> {
    const { queue, paths } = wireQueueOf(changes)
    const { etag = '', allowMissing = false } = options
    const named = { ...queue, ...this.named(queueId, options), etag }
    const request = { queue: named, updateMask: { paths }, allowMissing }
    const answer = await this.calls.call('UpdateQueue', request, options)
    return queueOf(answered(answer.queue, 'UpdateQueue'))
  }

  /**
   * Only if it is empty; with `force` its tasks are cancelled and deleted first, as the operation
   * that is the answer.
   */
  async delete(
    queueId: string,
    options: QueueChangeOptions & {
      readonly force?: boolean
      readonly allowMissing?: boolean
    } = {},
  ): Promise<BegunOperation | undefined> {
    const { force = false, allowMissing = false, etag = '' } = options
    const request = { ...this.named(queueId, options), force, allowMissing, etag }
    const { operation } = await this.calls.call('DeleteQueue', request, options)
    return operation === null ? undefined : operationOf(operation)
  }

  /** None of its tasks starts until it is resumed, or until `until`. */
  async pause(queueId: string, options: PauseQueueOptions = {}): Promise<Queue> {
    const { reason = '', etag = '' } = options
    const until = wireTime(options.until, 'until') ?? null
    const request = { ...this.named(queueId, options), reason, until, etag }
    const { queue } = await this.calls.call('PauseQueue', request, options)
    return queueOf(answered(queue, 'PauseQueue'))
  }

  async resume(queueId: string, options: QueueChangeOptions = {}): Promise<Queue> {
    const request = { ...this.named(queueId, options), etag: options.etag ?? '' }
    const { queue } = await this.calls.call('ResumeQueue', request, options)
    return queueOf(answered(queue, 'ResumeQueue'))
  }

  /** It takes no new tasks; those there run. Creating one is refused as QUEUE_DRAINING. */
  async drain(queueId: string, options: DrainQueueOptions = {}): Promise<DrainedQueue> {
    const { reason = '', etag = '' } = options
    const request = { ...this.named(queueId, options), reason, etag }
    const { queue, scheduleIds } = await this.calls.call('DrainQueue', request, options)
    return { queue: queueOf(answered(queue, 'DrainQueue')), scheduleIds }
  }

  /** It takes tasks again. */
  async undrain(queueId: string, options: QueueChangeOptions = {}): Promise<Queue> {
    const request = { ...this.named(queueId, options), etag: options.etag ?? '' }
    const { queue } = await this.calls.call('UndrainQueue', request, options)
    return queueOf(answered(queue, 'UndrainQueue'))
  }

  /** Cancels all its tasks that wait, as an operation: `client.operations` follows it. */
  async purge(queueId: string, options: BulkOptions = {}): Promise<BegunOperation> {
    const request = { ...this.named(queueId, options), options: bulkOf(options) }
    const { operation } = await this.calls.call('PurgeQueue', request, options)
    return operationOf(answered(operation, 'PurgeQueue'))
  }

  async stats(queueId: string, options: NamespaceOptions = {}): Promise<QueueStats> {
    const request = this.named(queueId, options)
    const { stats } = await this.calls.call('GetQueueStats', request, options)
    return queueStatsOf(answered(stats, 'GetQueueStats'))
  }

  /** Keys that have a limit, a pause or tasks; page by page as they are taken. */
  async *keys(
    queueId: string,
    options: NamespaceOptions & { readonly prefix?: string; readonly onlyHeld?: boolean } = {},
  ): AsyncGenerator<QueueKey, void, undefined> {
    const { prefix = '', onlyHeld = false } = options
    const asked = { ...this.named(queueId, options), keyPrefix: prefix, onlyHeld }
    let pageToken = ''
    do {
      const page = await this.calls.call('ListKeys', { ...asked, pageToken }, options)
      yield* page.keys.map(keyOf)
      pageToken = page.nextPageToken
    } while (pageToken !== '')
  }

  /** Instead of the queue's `keyLimit`; without a limit that one holds again. */
  async limitKey(
    queueId: string,
    key: string,
    limit: Limit | undefined,
    options: NamespaceOptions = {},
  ): Promise<QueueKey> {
    const wire = limit === undefined ? null : wireLimitOf(limit)
    const request = { ...this.named(queueId, options), key, limit: wire }
    const answer = await this.calls.call('SetKeyLimit', request, options)
    return keyOf(answered(answer.key, 'SetKeyLimit'))
  }

  async pauseKey(
    queueId: string,
    key: string,
    options: Omit<PauseQueueOptions, 'etag'> = {},
  ): Promise<QueueKey> {
    const until = wireTime(options.until, 'until') ?? null
    const request = { ...this.named(queueId, options), key, reason: options.reason ?? '', until }
    const answer = await this.calls.call('PauseKey', request, options)
    return keyOf(answered(answer.key, 'PauseKey'))
  }

  async resumeKey(queueId: string, key: string, options: NamespaceOptions = {}): Promise<QueueKey> {
    const request = { ...this.named(queueId, options), key }
    const answer = await this.calls.call('ResumeKey', request, options)
    return keyOf(answered(answer.key, 'ResumeKey'))
  }

  /** Puts all dead letters that fit back to work, as an operation. */
  async redriveAll(filter: DeadLetterFilter, options: BulkOptions = {}): Promise<BegunOperation> {
    const request = this.deadLetters(filter, options)
    const { operation } = await this.calls.call('RedriveDeadLetters', request, options)
    return operationOf(answered(operation, 'RedriveDeadLetters'))
  }

  /** Deletes all dead letters that fit, as an operation. */
  async purgeDeadLetters(
    filter: DeadLetterFilter,
    options: BulkOptions = {},
  ): Promise<BegunOperation> {
    const request = this.deadLetters(filter, options)
    const { operation } = await this.calls.call('PurgeDeadLetters', request, options)
    return operationOf(answered(operation, 'PurgeDeadLetters'))
  }

  private deadLetters(of: DeadLetterFilter, options: BulkOptions) {
    assertMeans(of)
    const { queue = '', ...filter } = of
    const namespace = options.namespace ?? this.namespace
    return { namespace, queueId: queue, filter: filterOf(filter), options: bulkOf(options) }
  }

  private named(
    queueId: string,
    options: NamespaceOptions,
  ): { readonly namespace: string; readonly queueId: string } {
    return { namespace: options.namespace ?? this.namespace, queueId }
  }
}

function bulkOf(options: BulkOptions) {
  const { dryRun = false, maxAffected = 0, perSecond = 0, reason = '' } = options
  // These requests carry the id inside, where the client does not put it by itself.
  const requestId = options.requestId ?? randomUUID()
  return { dryRun, maxAffected, maxPerSecond: perSecond, reason, requestId }
}
