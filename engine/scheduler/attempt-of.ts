// Builds the attempt that an executor runs from a leased task.

import { isUtf8 } from 'node:buffer'
import type { Attempt, Content, MessageDestination, WebhookRequest } from '#engine/delivery/attempt'
import {
  httpMethods,
  type Spec,
  type SpecMessage,
  type SpecWebhook,
} from '#engine/shard/codec/task-spec'
import { payloadOf } from '#engine/shard/task-output'
import type { TraceHeaders } from '#engine/shard/task-tracer'
import { idOf, namespaceOf, type TaskRecord } from '#machine'
import { apiLimits } from '#proto'

/** The attempt that the task's lease allows, or why it can never be made. */
export function attemptOf(
  task: TaskRecord,
  spec: Spec,
  shard: number,
  trace: TraceHeaders | undefined = spec.traceContext ?? undefined,
): Attempt | string {
  const { lease, definition, origin } = task
  if (lease === undefined) return 'the task has no lease'
  const { webhook, queue } = spec.target ?? {}
  const values = {
    taskId: idOf(task.key),
    attempt: lease.attempt,
    scheduledMs: origin?.nominalMs ?? definition.fireAtMs,
    scheduleId: origin === undefined ? '' : idOf(origin.scheduleKey),
  }
  const payload = payloadOf(task, spec.payload, shard)
  const body = webhook?.templatePayload === true ? filledIn(payload, values) : payload
  if (body === undefined) return 'the payload is not UTF-8, so that nothing can be filled in'
  const common = {
    ...values,
    namespace: namespaceOf(task.key),
    maxAttempts: definition.retry.maxAttempts,
    token: lease.token,
    timeoutMs: definition.attemptTimeoutMs,
  }
  const content: Omit<Content, 'headers'> = {
    body,
    contentType: spec.contentType,
    ...(trace === undefined || namesTrace((webhook ?? queue)?.headers) ? {} : { trace }),
  }
  if (webhook) return { ...common, webhook: { ...content, ...requestOf(webhook) } }
  const orderingKey = definition.extra?.orderingKey ?? ''
  const destination = queue ? destinationOf(queue, orderingKey) : undefined
  if (!queue || destination === undefined) return 'the task has no target that a node delivers to'
  const { connection, headers } = queue
  return { ...common, message: { ...content, connection, headers, destination } }
}

/** The target's own `traceparent` wins: receivers discard both if a request has two. */
function namesTrace(headers: Readonly<Record<string, string>> = {}): boolean {
  return Object.keys(headers).some((name) => name.toLowerCase() === 'traceparent')
}

function requestOf(webhook: SpecWebhook): Omit<WebhookRequest, keyof Omit<Content, 'headers'>> {
  const { url, headers, signingSecret = '', credential = '', unsigned = false } = webhook
  return {
    url,
    method: httpMethods[webhook.method] || 'POST',
    headers,
    responseBytesMax: responseBytesOf(webhook.responseBytesMax ?? 0),
    ...{ signingSecret, credential, unsigned },
  }
}

/** The ordering key is the default partition or message group, so the broker keeps the order. */
function destinationOf(message: SpecMessage, orderingKey: string): MessageDestination | undefined {
  const { rabbitmq, nats, redisStream, kafka, sqs } = message
  if (rabbitmq) return { type: 'RABBITMQ', ...rabbitmq }
  if (nats) return { type: 'NATS', ...nats }
  if (redisStream) return { type: 'REDIS', ...redisStream }
  if (kafka) return { type: 'KAFKA', topic: kafka.topic, key: kafka.key || orderingKey }
  if (!sqs) return undefined
  const { queueUrl, messageGroupId } = sqs
  return { type: 'SQS', queueUrl, messageGroupId: messageGroupId || orderingKey }
}

function responseBytesOf(requested: number): number {
  if (requested === 0) return apiLimits.responseBytesDefault
  return Math.max(0, Math.min(requested, apiLimits.responseBytesMax))
}

export interface TemplateValues {
  readonly taskId: string
  readonly attempt: number
  readonly scheduleId: string
  readonly scheduledMs: number
}

const namePattern = /\{\{(task_id|attempt|schedule_id|scheduled_time)\}\}/g

/**
 * Fills in placeholders such as `{{attempt}}`; unknown ones stay. Undefined: the payload is not
 * UTF-8. None of the values needs escaping within JSON.
 */
export function filledIn(payload: Uint8Array, values: TemplateValues): Uint8Array | undefined {
  if (!isUtf8(payload)) return undefined
  const byName: Readonly<Record<string, () => string>> = {
    task_id: () => values.taskId,
    attempt: () => String(values.attempt),
    schedule_id: () => values.scheduleId,
    scheduled_time: () => new Date(values.scheduledMs).toISOString(),
  }
  const text = Buffer.from(payload).toString()
  return Buffer.from(text.replace(namePattern, (all, name: string) => byName[name]?.() ?? all))
}
