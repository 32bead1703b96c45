// Builds the attempt that an executor runs from a leased task.

import { isUtf8 } from 'node:buffer'
import type { Attempt, MessageDestination } from '#engine/delivery/attempt'
import type { LeaseDeadline } from '#engine/delivery/lease-deadline'
import { storedRequest } from '#engine/delivery/webhook/stored-request'
import { decodeSpec, type SpecMessage } from '#engine/shard/codec/task-spec'
import { readWebhookTarget, type SpecParts } from '#engine/shard/codec/spec-parts'
import { payloadOf } from '#engine/shard/task-output'
import type { TraceHeaders } from '#engine/shard/task-tracer'
import { idOf, namespaceOf, type Tally, type TaskRecord } from '#machine'

interface AttemptContext {
  readonly shard: number
  readonly trust?: LeaseDeadline
  /** Replaces the task's own trace context. */
  readonly trace?: TraceHeaders | undefined
}

/** The attempt that the task's lease allows, or why it can never be made. */
export function attemptOf(
  task: TaskRecord,
  spec: SpecParts,
  context: AttemptContext,
): Attempt | string {
  const { lease, definition, origin } = task
  if (lease === undefined) return 'the task has no lease'
  const { maxAttempts } = definition.retry
  const base = {
    namespace: namespaceOf(task.key),
    taskId: idOf(task.key),
    attempt: lease.attempt,
    // Receivers compare it with the attempt's number, which includes those that do not count.
    maxAttempts: maxAttempts === 0 ? 0 : maxAttempts + (task.extra?.attemptsBefore ?? 0),
    token: lease.token,
    scheduledMs: origin?.nominalMs ?? definition.fireAtMs,
    scheduleId: origin === undefined ? '' : idOf(origin.scheduleKey),
    awaited: tallyText(task.extra?.family?.before),
    timeoutMs: definition.attemptTimeoutMs,
    trust: context.trust,
  }
  const { contentType } = spec
  const payload = payloadOf(task, spec.payload, context.shard)
  const ownTrace = context.trace ?? spec.traceContext
  if (spec.webhook !== undefined) {
    const target = readWebhookTarget(spec.webhook)
    const body = target.templatePayload ? filledIn(payload, base) : payload
    if (body === undefined) return 'the payload is not UTF-8, so that nothing can be filled in'
    const trace = traceBeside(target.headers, ownTrace)
    return Object.assign(base, { webhook: storedRequest(target, { body, contentType, trace }) })
  }
  const { queue } = decodeSpec(definition.spec).target ?? {}
  const destination = queue && destinationOf(queue, definition.extra?.orderingKey ?? '')
  if (!queue || !destination) return 'the task has no target that a node delivers to'
  const { connection, headers } = queue
  const content = { body: payload, contentType, headers, trace: traceBeside(headers, ownTrace) }
  return { ...base, message: { ...content, connection, destination } }
}

/** A dictionary of RFC 8941. */
function tallyText(tally: Tally | undefined): string | undefined {
  if (tally === undefined) return undefined
  const columns = ['completed', 'failed', 'cancelled', 'unfinished'] as const
  return columns.map((column) => `${column}=${tally[column]}`).join(', ')
}

/** The target's own `traceparent` wins: receivers discard both if a request has two. */
function traceBeside(
  headers: Readonly<Record<string, string>>,
  trace: TraceHeaders | undefined,
): TraceHeaders | undefined {
  if (trace === undefined) return undefined
  return Object.keys(headers).some((name) => name.toLowerCase() === 'traceparent')
    ? undefined
    : trace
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
