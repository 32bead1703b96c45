// `client.queues`: queues, their concurrency keys and their dead letters.

import type { MessageInputs } from '../../proto/index.ts'
import { checkDeadLetterFilter, type OwnOptions, repairFields } from './bulk-checks.ts'
import type { Calls } from '../calls/calls.ts'
import type {
  NamespaceOptions,
  PolicyChange,
  ReadOptions,
  RepairOptions,
} from '../calls/client-types.ts'
import { answered } from '../base/errors.ts'
import { checkLimit, checkQueueSettings } from '../generated/checks.ts'
import { keyOf, operationOf, queueOf, queueStatsOf } from '../generated/from-wire.ts'
import {
  deadLetterPolicyPaths,
  jitterPaths,
  queuePaths,
  rateLimitPaths,
  retentionPolicyPaths,
  retryPolicyPaths,
  queueToWire,
  rateLimitToWire,
  taskFilterToWire,
} from '../generated/to-wire.ts'
import type {
  ReturnedBegunOperation,
  Limit,
  Queue,
  QueueInput,
  QueueKey,
  QueueSettings,
  QueueStats,
} from '../generated/types.ts'
import { toWireBulkOptions } from './operation-client.ts'
import type { CallOptions } from '../calls/options.ts'
import type {
  DeadLetterFilter,
  DrainedQueue,
  DrainQueueOptions,
  ListQueuesOptions,
  PauseQueueOptions,
  QueueChangeOptions,
} from './queue-types.ts'
import type { BulkScheduleOptions } from './schedule-types.ts'
import { elsewhere, flag } from '../base/shape.ts'
import { toWirePolicy } from '../tasks/policy-change.ts'
import { deepMaskOf, pageOf, wireEnums, wireTime } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, onlyNames, toggle } from '../base/option-names.ts'
import {
  changeFields,
  namespaceFields,
  pageFields,
  policyFields,
  readFields,
} from '../calls/call-fields.ts'

export type BulkOptions = BulkScheduleOptions

export class QueueClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  async create(input: QueueInput, options: CallOptions = {}): Promise<Queue> {
    checkOptions(options, this.calls.callFields)
    const { queueId, namespace = this.calls.namespace, ...settings } = input
    const queue = { ...toWireQueue(settings).queue, queueId, namespace }
    return queueOf(await this.calls.fetch('CreateQueue', 'queue', { queue }, options))
  }

  async get(queueId: string, options: ReadOptions = {}): Promise<Queue> {
    checkOptions(options, readFields)
    const request = { ...this.calls.readScope(options), queueId }
    return queueOf(await this.calls.fetch('GetQueue', 'queue', request, options))
  }

  /** Iterates in id order, fetching pages on demand. */
  async *all(options: ListQueuesOptions = {}): AsyncGenerator<Queue, void, undefined> {
    checkOptions(options, { ...onlyNames('labelSelector', 'prefix', 'states'), ...pageFields })
    const { states, labelSelector = '', prefix: queueIdPrefix = '' } = options
    const filter = { states: wireEnums('QUEUE_STATE_', states), labelSelector, queueIdPrefix }
    const request = { ...this.calls.scope(options), ...pageOf(options), filter }
    yield* this.calls.list('ListQueues', request, options, (page) => page.queues.map(queueOf))
  }

  /**
   * Changes only the given fields, also inside limits and policies; `limit: {}` removes all limits.
   * With `allowMissing`, creates the queue if it does not exist.
   */
  async update(
    queueId: string,
    changes: QueueSettings,
    options: QueueChangeOptions & { readonly allowMissing?: boolean } = {},
  ): Promise<Queue> {
    checkOptions(options, { allowMissing: toggle, ...changeFields })
    const { queue, paths } = toWireQueue(changes)
    const { etag = '', allowMissing = false } = options
    const named = { ...queue, ...this.identifyQueue(queueId, options), etag }
    const request = { queue: named, updateMask: { paths }, allowMissing }
    return queueOf(await this.calls.fetch('UpdateQueue', 'queue', request, options))
  }

  /**
   * Deletes an empty queue. With `force`, it starts and returns an operation that also cancels and
   * deletes the queue's tasks.
   */
  async delete(
    queueId: string,
    options: QueueChangeOptions & {
      readonly force?: boolean
      readonly allowMissing?: boolean
    } = {},
  ): Promise<ReturnedBegunOperation | undefined> {
    checkOptions(options, { force: toggle, allowMissing: toggle, ...changeFields })
    const { force = false, allowMissing = false, etag = '' } = options
    const request = { ...this.identifyQueue(queueId, options), force, allowMissing, etag }
    const { operation } = await this.calls.call('DeleteQueue', request, options)
    return operation === null ? undefined : operationOf(operation)
  }

  /** Pauses a queue. None of its tasks start until it is resumed or the time `until` is reached. */
  async pause(queueId: string, options: PauseQueueOptions = {}): Promise<Queue> {
    checkOptions(options, { ...onlyNames('reason', 'until'), ...changeFields })
    const { reason = '', etag = '' } = options
    const until = wireTime(options.until, 'until')
    const request = { ...this.identifyQueue(queueId, options), reason, until, etag }
    return queueOf(await this.calls.fetch('PauseQueue', 'queue', request, options))
  }

  async resume(queueId: string, options: QueueChangeOptions = {}): Promise<Queue> {
    checkOptions(options, changeFields)
    const request = { ...this.identifyQueue(queueId, options), etag: options.etag ?? '' }
    return queueOf(await this.calls.fetch('ResumeQueue', 'queue', request, options))
  }

  /** Makes the queue refuse new tasks with QUEUE_DRAINING. Its existing tasks still run. */
  async drain(queueId: string, options: DrainQueueOptions = {}): Promise<DrainedQueue> {
    checkOptions(options, { reason: elsewhere, ...changeFields })
    const { reason = '', etag = '' } = options
    const request = { ...this.identifyQueue(queueId, options), reason, etag }
    const { queue, scheduleIds } = await this.calls.call('DrainQueue', request, options)
    return { queue: queueOf(answered(queue, 'DrainQueue')), scheduleIds }
  }

  /** Makes a draining queue accept new tasks again. */
  async undrain(queueId: string, options: QueueChangeOptions = {}): Promise<Queue> {
    checkOptions(options, changeFields)
    const request = { ...this.identifyQueue(queueId, options), etag: options.etag ?? '' }
    return queueOf(await this.calls.fetch('UndrainQueue', 'queue', request, options))
  }

  /** Starts an operation (see `client.operations`) that cancels all waiting tasks. */
  async purge(queueId: string, options: BulkOptions = {}): Promise<ReturnedBegunOperation> {
    const request = { ...this.identifyQueue(queueId, options), options: toWireBulkOptions(options) }
    return operationOf(await this.calls.fetch('PurgeQueue', 'operation', request, options))
  }

  async stats(queueId: string, options: NamespaceOptions = {}): Promise<QueueStats> {
    checkOptions(options, namespaceFields)
    const request = this.identifyQueue(queueId, options)
    return queueStatsOf(await this.calls.fetch('GetQueueStats', 'stats', request, options))
  }

  /** Iterates over the keys that have a limit, a pause or tasks. */
  async *keys(
    queueId: string,
    options: NamespaceOptions & { readonly prefix?: string; readonly onlyHeld?: boolean } = {},
  ): AsyncGenerator<QueueKey, void, undefined> {
    checkOptions(options, { prefix: elsewhere, onlyHeld: toggle, ...namespaceFields })
    const { prefix = '', onlyHeld = false } = options
    const request = { ...this.identifyQueue(queueId, options), keyPrefix: prefix, onlyHeld }
    yield* this.calls.list('ListKeys', request, options, (page) => page.keys.map(keyOf))
  }

  /** Overrides the queue's `keyLimit` for one key; undefined removes the override. */
  async limitKey(
    queueId: string,
    key: string,
    limit: Limit | undefined,
    options: NamespaceOptions = {},
  ): Promise<QueueKey> {
    checkOptions(options, namespaceFields)
    if (limit !== undefined) checkLimit(limit, 'limit')
    const wire = limit === undefined ? null : rateLimitToWire(limit)
    const request = { ...this.identifyQueue(queueId, options), key, limit: wire }
    return keyOf(await this.calls.fetch('SetKeyLimit', 'key', request, options))
  }

  async pauseKey(
    queueId: string,
    key: string,
    options: Omit<PauseQueueOptions, 'etag'> = {},
  ): Promise<QueueKey> {
    checkOptions(options, { ...onlyNames('reason', 'until'), ...namespaceFields })
    const until = wireTime(options.until, 'until')
    const request = {
      ...this.identifyQueue(queueId, options),
      key,
      reason: options.reason ?? '',
      until,
    }
    return keyOf(await this.calls.fetch('PauseKey', 'key', request, options))
  }

  async resumeKey(queueId: string, key: string, options: NamespaceOptions = {}): Promise<QueueKey> {
    checkOptions(options, namespaceFields)
    const request = { ...this.identifyQueue(queueId, options), key }
    return keyOf(await this.calls.fetch('ResumeKey', 'key', request, options))
  }

  /** Starts an operation that redrives the matching dead letters. Its `notes` list those left out. */
  async redriveAll(
    filter: DeadLetterFilter,
    options: BulkOptions & PolicyChange & RepairOptions = {},
  ): Promise<ReturnedBegunOperation> {
    const selected = this.buildDeadLetterRequest(filter, options, {
      ...policyFields,
      ...repairFields,
    })
    const { force = false, skipCompensated = false } = options
    const request = { ...selected, overrides: toWirePolicy(options), force, skipCompensated }
    return operationOf(await this.calls.fetch('RedriveDeadLetters', 'operation', request, options))
  }

  /**
   * Starts an operation that deletes all matching dead letters or, with `onlySettled`, only those
   * whose work a rerun has done.
   */
  async purgeDeadLetters(
    filter: DeadLetterFilter,
    options: BulkOptions & { readonly onlySettled?: boolean } = {},
  ): Promise<ReturnedBegunOperation> {
    const selected = this.buildDeadLetterRequest(filter, options, { onlySettled: flag })
    const request = { ...selected, onlySettled: options.onlySettled ?? false }
    return operationOf(await this.calls.fetch('PurgeDeadLetters', 'operation', request, options))
  }

  private buildDeadLetterRequest(of: DeadLetterFilter, options: BulkOptions, own?: OwnOptions) {
    checkDeadLetterFilter(of)
    const { queue = '', ...filter } = of
    const namespace = options.namespace ?? this.calls.namespace
    return {
      namespace,
      queueId: queue,
      filter: taskFilterToWire(filter),
      options: toWireBulkOptions(options, own),
    }
  }

  private identifyQueue(queueId: string, options: NamespaceOptions) {
    return { ...this.calls.scope(options), queueId }
  }
}

/** Validates queue settings, and converts them to the API's message and update mask. */
export function toWireQueue(settings: QueueSettings): {
  queue: MessageInputs['Queue']
  paths: string[]
} {
  checkQueueSettings(settings, '')
  const paths = deepMaskOf(settings, queuePaths, {
    limit: rateLimitPaths,
    keyLimit: rateLimitPaths,
    retry: retryPolicyPaths,
    jitter: jitterPaths,
    retention: retentionPolicyPaths,
    deadLetters: deadLetterPolicyPaths,
  })
  return { queue: queueToWire(settings), paths }
}
