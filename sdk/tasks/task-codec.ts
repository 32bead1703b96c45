// Converts tasks to API messages. It adds ids, update masks and overrides to the generated
// conversions in sdk/generated. It rejects only input that encoding would lose, such as a misspelt
// field, and leaves other validation to the server.

import type { Task as WireTask, TaskOverrides } from '../../proto/index.ts'
import type { PolicyChange } from '../calls/client-types.ts'
import { toWirePolicy } from './policy-change.ts'
import { invalidArgument } from '../base/errors.ts'
import { payloadOf } from '../base/field-codecs.ts'
import { checkMessageInput, checkTaskInput, checkWebhook } from '../generated/checks.ts'
import {
  fairnessPaths,
  jitterPaths,
  queueTargetPaths,
  retryPolicyPaths,
  targetToWire,
  taskPaths,
  taskToWire,
  webhookTargetPaths,
} from '../generated/to-wire.ts'
import type { TaskChanges, TaskInput, Webhook } from '../generated/types.ts'
import { idFromRequestId, newRequestId } from '../base/task-id.ts'
import { definedKeys, deepMaskOf, maskOf, noTexts } from '../base/wire-values.ts'

/**
 * Validates a new task and converts it to its API message. A missing id is derived from
 * `requestId`. The result always has the same object shape, which makes the encoder twice as fast.
 */
export function wireTaskOf(
  input: TaskInput,
  requestId: string = newRequestId(),
): WireTask & { readonly taskId: string } {
  checkTaskInput(input, '')
  const task = taskToWire(input)
  if (input.ifExists && input.ifExists !== 'FAIL' && !input.taskId) {
    throw invalidArgument('ifExists', 'needs a taskId; for a dedupe key there is dedupe.onConflict')
  }
  // With a dedupe or ordering key, the server picks an id that is on the key's shard.
  if (!input.dedupe && !input.orderingKey) task.taskId ||= idFromRequestId(requestId)
  return task as WireTask & { readonly taskId: string }
}

/**
 * Converts changes to a task into the API's message and an update mask of the fields that are set.
 */
export function wireChangesOf(changes: TaskChanges): { task: WireTask; paths: string[] } {
  // A weight is nothing without its key, so an empty key removes the fairness as a whole.
  const ofFairness = changes.fairness?.key ? { fairness: fairnessPaths } : {}
  const parts = { retry: retryPolicyPaths, jitter: jitterPaths, ...ofFairness }
  const paths = deepMaskOf(changes, taskPaths, parts, 'is not a field that can be changed')
  if (paths.length === 0) throw invalidArgument('changes', 'are empty: say what to change')
  const task = withAnyTarget(changes, (whole) => wireTaskOf({ ...whole, taskId: '-' }))
  if (changes.payload !== undefined && !paths.includes('content_type')) paths.push('content_type')
  return { task, paths: paths.flatMap((path) => expandMaskPath(path, changes)) }
}

/**
 * Converts changes with a function that requires a target. If the changes have no target, a
 * placeholder is supplied and then removed.
 */
export function withAnyTarget<Wire extends Pick<WireTask, 'target'>>(
  changes: TaskChanges,
  convert: (whole: TaskChanges) => Wire,
): Wire {
  if ((changes.webhook ?? changes.message ?? changes.worker) !== undefined) return convert(changes)
  return { ...convert({ ...changes, webhook: '' }), target: null }
}

/** Expands the mask path of a webhook or a message, so that only the given subfields change. */
function expandMaskPath(path: string, { webhook, message }: TaskChanges): string[] {
  const under = (inner: string[]): string[] => inner.map((one) => `${path}.${one}`)
  if (path === taskPaths.webhook) return under(webhookPaths(webhook ?? ''))
  if (path === taskPaths.message) return under(messagePaths(message ?? {}))
  return path === taskPaths.worker ? ['target'] : [path]
}

/**
 * The fields of each kind of destination. Those of the address always change together, or a new
 * routing key would go to the old exchange. The setting changes only if it is given.
 */
const destinationFields: Readonly<
  Record<string, { readonly address: readonly string[]; readonly setting: Record<string, string> }>
> = {
  rabbitmq: { address: ['exchange', 'routing_key'], setting: { transient: 'transient' } },
  redisStream: { address: ['key'], setting: { maxLength: 'max_length' } },
  kafka: { address: ['topic'], setting: { key: 'key' } },
  sqs: { address: ['queue_url'], setting: { messageGroupId: 'message_group_id' } },
}

function messagePaths(message: object): string[] {
  return Object.entries(message).flatMap(([name, part]: [string, unknown]) => {
    const paths = maskOf({ [name]: part }, queueTargetPaths)
    const fields = destinationFields[name]
    if (fields === undefined || !part) return paths
    const given = definedKeys(part).flatMap((key) => fields.setting[key] ?? [])
    return [...fields.address, ...given].map((field) => `${paths[0]}.${field}`)
  })
}

function webhookPaths(webhook: Webhook | string): string[] {
  if (typeof webhook === 'string') return ['url']
  // These two are mutually exclusive, so setting one clears the other.
  const namesSigning = webhook.signingSecret !== undefined || webhook.unsigned === true
  const both = namesSigning ? { signingSecret: '', unsigned: false } : {}
  return maskOf({ ...webhook, ...both }, webhookTargetPaths)
}

/** Estimates a task's encoded size for the batch limit. The estimate is never much too low. */
export function estimateTaskBytes(task: WireTask): number {
  const { payload, target, labels, metadata } = task
  let bytes = 256 + (payload?.length ?? 0) + 3 * (target?.webhook?.url?.length ?? 0)
  bytes += mapBytes(target?.webhook?.headers) + mapBytes(labels) + mapBytes(metadata)
  // `target.queue` is a message broker target. Its destination has at most two strings, such as a
  // Kafka topic and key, of up to about 1,000 characters each. Allow 4 KiB without measuring them.
  if (target?.queue) bytes += 4_096 + mapBytes(target.queue.headers)
  return bytes
}

function mapBytes(map: Readonly<Record<string, string>> | undefined): number {
  if (map === undefined || map === noTexts) return 0
  let bytes = 0
  for (const key in map) bytes += 8 + 3 * (key.length + (map[key]?.length ?? 0))
  return bytes
}

/** Builds the overrides for a redrive or a manual run. Returns null if nothing is overridden. */
export function toWireOverrides(
  options: TaskChanges & PolicyChange & { readonly newIdempotencyKey?: boolean },
): TaskOverrides | null {
  const { payload, contentType, labels, metadata, queue, priority, webhook, message } = options
  if (webhook) checkWebhook(webhook, 'webhook')
  if (message) checkMessageInput(message, 'message')
  const target = webhook ?? message
  const first = payload ?? contentType ?? labels ?? metadata ?? queue ?? priority ?? target
  const { newIdempotencyKey = false } = options
  const policy = toWirePolicy(options)
  if (first === undefined && !newIdempotencyKey && policy === null) return null
  const given = payload === undefined ? undefined : payloadOf({ payload })
  return {
    payload: given?.payload ?? new Uint8Array(0),
    overridePayload: given !== undefined,
    newIdempotencyKey,
    ...policy,
    contentType: contentType ?? (isTextLikeJson(payload) ? (given?.contentType ?? '') : ''),
    labels: labels ?? {},
    metadata: metadata ?? {},
    queue: queue ?? '',
    target: target === undefined ? null : targetToWire(options),
    ...(priority === undefined ? {} : { priority }),
  }
}

/**
 * Returns true for a string such as '42'. It needs an explicit content type, because the server
 * would otherwise detect it as JSON.
 */
function isTextLikeJson(payload: unknown): boolean {
  if (typeof payload !== 'string') return false
  try {
    return typeof JSON.parse(payload) !== 'object' || payload.trim() === 'null'
  } catch {
    return false
  }
}
