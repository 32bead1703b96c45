// A granted task as what an executor runs.

import type { Attempt, Content, MessageDestination, WebhookRequest } from '#engine/delivery/attempt'
import {
  httpMethods,
  type Spec,
  type SpecMessage,
  type SpecWebhook,
} from '#engine/shard/codec/task-spec'
import { payloadOf } from '#engine/shard/task-output'
import type { TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import { filledIn } from './payload-template.ts'

/** The attempt that the task's lease allows, or why it can never be made. */
export function attemptOf(task: TaskRecord, spec: Spec, shard: number): Attempt | string {
  const { lease, definition, origin } = task
  if (lease === undefined) return 'the task has no lease'
  const { webhook, queue } = spec.target ?? {}
  const slash = task.key.indexOf('/')
  const told = {
    taskId: task.key.slice(slash + 1),
    attempt: lease.attempt,
    scheduledMs: origin?.nominalMs ?? definition.fireAtMs,
    scheduleId: origin === undefined ? '' : origin.scheduleKey.slice(slash + 1),
  }
  const payload = payloadOf(task, spec.payload, shard)
  const body = webhook?.templatePayload === true ? filledIn(payload, told) : payload
  if (body === undefined) return 'the payload is not UTF-8, so that nothing can be filled in'
  const facts = {
    ...told,
    namespace: task.key.slice(0, slash),
    maxAttempts: definition.retry.maxAttempts,
    token: lease.token,
    timeoutMs: definition.attemptTimeoutMs,
  }
  const content: Omit<Content, 'headers'> = {
    body,
    contentType: spec.contentType,
    ...(spec.traceContext ? { trace: spec.traceContext } : {}),
  }
  if (webhook) return { ...facts, webhook: { ...content, ...requestOf(webhook) } }
  const orderingKey = definition.extra?.orderingKey ?? ''
  const destination = queue ? destinationOf(queue, orderingKey) : undefined
  if (!queue || destination === undefined) return 'the task has no target that a node delivers to'
  const { connection, headers } = queue
  return { ...facts, message: { ...content, connection, headers, destination } }
}

function requestOf(webhook: SpecWebhook): Omit<WebhookRequest, keyof Omit<Content, 'headers'>> {
  const { url, headers, signingSecret = '', credential = '', unsigned = false } = webhook
  return {
    url,
    method: httpMethods[webhook.method] || 'POST',
    headers,
    responseBytesMax: keptBytesOf(webhook.responseBytesMax ?? 0),
    ...{ signingSecret, credential, unsigned },
  }
}

/** What is in order here stays so there: it goes to one partition, in one group. */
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

function keptBytesOf(asked: number): number {
  if (asked === 0) return apiLimits.responseBytesDefault
  return Math.max(0, Math.min(asked, apiLimits.responseBytesMax))
}
