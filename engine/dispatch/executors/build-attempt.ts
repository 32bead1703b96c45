// Turns a leased task into the attempt that this node's executor runs: a complete webhook request
// or broker message, with its payload, headers and trace context.

import { isUtf8 } from 'node:buffer'
import type { Attempt, MessageDestination } from '#engine/delivery/attempt'
import { isStaleConnection } from '#engine/delivery/failures'
import type { LeaseDeadline } from '#engine/delivery/lease-deadline'
import { type AttemptRules, mayEndUnanswered } from '#engine/delivery/retry-rules'
import { buildStoredRequest } from '#engine/delivery/webhook/stored-request'
import { hash53 } from '#engine/kernel/hash'
import { decodeSpec, type SpecMessage } from '#engine/shard/codec/task-spec'
import { readWebhookTarget, type SpecParts } from '#engine/shard/codec/spec-parts'
import { resolvePayload } from '#engine/shard/task-output'
import type { TraceHeaders } from '#engine/shard/task-tracer'
import {
  findCreationHash,
  formatIdempotencyKey,
  hasTimeForRetry,
  idOf,
  namespaceOf,
  type ShardMeta,
  type Tally,
  type TaskRecord,
} from '#machine'

/** No two clusters have both in common, unless they were restored from the same backup. */
export interface ClusterIdentity {
  readonly clusterName: string
  readonly createdMs: number
}

interface AttemptContext {
  readonly shard: number
  readonly stampedFrom?: ShardMeta['stampedFrom']
  readonly cluster?: ClusterIdentity | undefined
  readonly restoredAtMs?: number | undefined
  readonly rules?: AttemptRules
  readonly trust?: LeaseDeadline
  /** Trace headers to send instead of the trace context that is stored with the task. */
  readonly trace?: TraceHeaders | undefined
}

/** Builds the attempt for the task's lease, or returns a message that says why it is impossible. */
export function buildAttempt(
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
    renewedKey: task.extra?.revision?.keyIndex ? formatIdempotencyKey(task) : undefined,
    attempt: lease.attempt,
    // Receivers compare the maximum with the attempt's number. That number includes attempts that
    // do not count towards the limit, so they are added here too. A maximum of 0 means no limit.
    maxAttempts: maxAttempts === 0 ? 0 : maxAttempts + (task.extra?.attemptsBefore ?? 0),
    token: lease.token,
    scheduledMs: origin?.nominalMs ?? definition.fireAtMs,
    scheduleId: origin === undefined ? '' : idOf(origin.scheduleKey),
    awaited: formatTally(task.extra?.family?.before),
    timeoutMs: definition.attemptTimeoutMs,
    trust: context.trust,
  }
  const { contentType } = spec
  const payload = resolvePayload(task, spec.payload, context.shard)
  const ownTrace = context.trace ?? spec.traceContext
  if (spec.webhook !== undefined) {
    const target = readWebhookTarget(spec.webhook)
    const body = target.templatePayload ? fillPlaceholders(payload, base) : payload
    if (body === undefined) return 'the payload is not UTF-8, so that nothing can be filled in'
    const trace = selectTraceHeaders(target.headers, ownTrace)
    return Object.assign(base, {
      isRepeatable:
        definition.guarantee === 'AT_LEAST_ONCE' &&
        (maxAttempts === 0 || base.attempt < base.maxAttempts) &&
        hasTimeForRetry(task, lease.deadlineMs) &&
        !(context.rules && mayEndUnanswered(context.rules)),
      needsNewConnection: task.attempts.some(isStaleConnection),
      stamp: buildWebhookStamp(task, lease.token, context),
      webhook: buildStoredRequest(target, { body, contentType, trace }),
    })
  }
  const { queue } = decodeSpec(definition.spec).target ?? {}
  const destination = queue && buildDestination(queue, definition.extra?.orderingKey ?? '')
  if (!queue || !destination) return 'the task has no target that a node delivers to'
  const { connection, headers } = queue
  const trace = selectTraceHeaders(headers, ownTrace)
  const message = { body: payload, contentType, headers, trace, connection, destination }
  const isStamped = task.number >= (context.stampedFrom ?? Number.POSITIVE_INFINITY)
  const revision = task.extra?.revision
  if (!isStamped && revision === undefined) return Object.assign(base, { message })
  // A broker must not take new content for a repeat of the old (CONTENT-2).
  const creationStamp = buildCreationStamp(task) + (revision ? `+${revision.index}` : '')
  return Object.assign(base, { creationStamp, message })
}

/**
 * A restored cluster creates regular runs and callbacks again, and a broker should drop those. So
 * they are stamped by what caused them. It also reuses numbers, so other stamps include the time.
 */
function buildCreationStamp(task: TaskRecord): string {
  const { createdAtMs, number, origin } = task.extra?.cause?.task ?? task
  const run = origin?.run
  const isRegularRun = run?.source === 'SCHEDULE' || run?.source === 'CATCHUP'
  return isRegularRun ? String(run.scheduleNumber) : `${createdAtMs}-${number}`
}

/** A restore and a forced recovery raise the fencing tokens by this much (BACKUP-6). */
const tokensPerGeneration = 2 ** 32

/** Matches the key of a task whose id the server has generated (new-task.ts). */
const generatedKey = /\/(?:t-|[do]-[0-9a-f]{26}@)[0-9a-f]{32}$/

/**
 * Builds the stamp by which a receiver tells a task from an earlier one with its id (RECEIVER-15).
 * It names the creating request, so a repeat of that request gets the same stamp however late it is.
 */
function buildWebhookStamp(
  task: TaskRecord,
  token: number,
  context: AttemptContext,
): string | undefined {
  const hash = findCreationHash(task)
  // The id of a run, a callback or a copy names its cause, so it returns only as a repeat.
  if (hash === undefined) return undefined
  // So does a generated id, whose webhook can therefore do without the stamp's signature.
  if (generatedKey.test(task.key)) return undefined
  // This task has replaced one whose answer a proxy may have lost. Like an update, that must not
  // have the work done again unless the client renews the key (CONTENT-1).
  if (task.extra?.revision?.hasLostAttempts === true) return undefined
  return `${nameGeneration(token, context)}:${hash.toString(36)}`
}

interface Generation {
  readonly clusterName: string | undefined
  readonly createdMs: number | undefined
  readonly restoredAtMs: number | undefined
  readonly raiseCount: number
  readonly name: string
}

/** Nearly every attempt has the generation of the one before it. */
let lastGeneration: Generation | undefined

/**
 * Names a history in which no task was lost. Only there does a new request mean new work. An
 * application that moves to another cluster creates its tasks again, and so it does after each
 * restore, even if that uses the same backup and name as the restore before.
 */
function nameGeneration(token: number, { cluster, restoredAtMs }: AttemptContext): string {
  const clusterName = cluster?.clusterName
  const createdMs = cluster?.createdMs
  const raiseCount = Math.floor(token / tokensPerGeneration)
  const last = lastGeneration
  const isSameCluster = last?.clusterName === clusterName && last?.createdMs === createdMs
  if (isSameCluster && last?.raiseCount === raiseCount && last.restoredAtMs === restoredAtMs)
    return last.name
  const name = String(hash53(`${clusterName} ${createdMs} ${restoredAtMs} ${raiseCount}`))
  lastGeneration = { clusterName, createdMs, restoredAtMs, raiseCount, name }
  return name
}

/** Formats the outcomes of the tasks that a task waited for as an RFC 8941 dictionary. */
function formatTally(tally: Tally | undefined): string | undefined {
  if (tally === undefined) return undefined
  const columns = ['completed', 'failed', 'cancelled', 'unfinished'] as const
  return columns.map((column) => `${column}=${tally[column]}`).join(', ')
}

/**
 * Returns the trace headers to add, or undefined if the target sets a `traceparent` header itself.
 * Receivers discard both values if a request has two.
 */
function selectTraceHeaders(
  headers: Readonly<Record<string, string>>,
  trace: TraceHeaders | undefined,
): TraceHeaders | undefined {
  if (trace === undefined) return undefined
  return Object.keys(headers).some((name) => name.toLowerCase() === 'traceparent')
    ? undefined
    : trace
}

/**
 * Builds the broker destination of a message. The task's ordering key is the default for Kafka's
 * message key and SQS's message group, so that the broker preserves the order.
 */
function buildDestination(
  message: SpecMessage,
  orderingKey: string,
): MessageDestination | undefined {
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
 * Fills in placeholders such as `{{attempt}}`, and leaves unknown ones as they are. Returns
 * undefined if the payload is not UTF-8. None of the values needs escaping within JSON.
 */
export function fillPlaceholders(
  payload: Uint8Array,
  values: TemplateValues,
): Uint8Array | undefined {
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
