// Turns a change of a task's record into the tracing span that the change ends: the task's
// creation, a wait or an attempt.
//   TRACE-2. A span holds names and numbers only: no payload, response, header, label, error text,
//       or path or query of a URL, any of which may be a secret.

import { type Attributes, type SpanContext, SpanKind } from '@opentelemetry/api'
import { httpMethods, type SpecMessage, type SpecTarget } from '#engine/shard/codec/task-spec'
import { executorName, outcomeToWire } from '#engine/shard/task-output'
import { lastFailureKind, triggerSourceOf } from '#engine/shard/task-view'
import {
  type AttemptRecord,
  hasEnded,
  idOf,
  type Lease,
  splitKey,
  type TaskRecord,
  type TaskTransition,
} from '#machine'
import { type TraceRules, TaskTrace } from './task-trace.ts'

export interface EndedSpan {
  readonly name: string
  readonly kind: SpanKind
  readonly context: SpanContext
  readonly parent: SpanContext | undefined
  readonly link?: SpanContext | undefined
  readonly startMs: number
  readonly endMs: number
  /** A span with `error.type` has failed. */
  readonly attributes: Attributes
}

/**
 * Returns the span that a transition ends, or undefined if it ends none or the task is not sampled.
 */
export function buildEndedSpan(
  { was, task }: TaskTransition,
  rules: TraceRules,
  nowMs: number,
): EndedSpan | undefined {
  const endedLease = task.lease === undefined || hasEnded(task) ? was?.lease : undefined
  const endsWait = was !== undefined && isWaiting(was) && !isWaiting(task)
  const isEdit = was !== undefined && was.definition.spec !== task.definition.spec
  if (was !== undefined && !endedLease && !endsWait && !isEdit) return undefined
  const trace = new TaskTrace(task, rules)
  if (!trace.isSampled) return undefined
  if (was === undefined) return buildCreationSpan('create task', task, trace, nowMs)
  if (endedLease) return buildAttemptSpan({ was, task }, endedLease, trace)
  if (endsWait) return buildWaitSpan({ was, task }, trace)
  // A debounced task moves to the trace of its last caller. Its later spans need a parent span in
  // that trace.
  const hasMoved = new TaskTrace(was, rules).creation.spanId !== trace.creation.spanId
  return hasMoved ? buildCreationSpan('update task', task, trace, nowMs) : undefined
}

interface Change {
  readonly was: TaskRecord
  readonly task: TaskRecord
}

function isWaiting(task: TaskRecord): boolean {
  return task.lease === undefined && !hasEnded(task)
}

/** Builds the span from the proposal of the change to its commit. */
function buildCreationSpan(
  name: string,
  task: TaskRecord,
  trace: TaskTrace,
  nowMs: number,
): EndedSpan {
  const attributes = taskAttributes(task)
  const trigger = triggerSourceOf(task)
  attributes['schedd.task.trigger'] = trigger
  attributes['schedd.task.due_time'] = new Date(task.definition.fireAtMs).toISOString()
  if (task.state === 'SKIPPED') attributes['schedd.skip_reason'] = task.origin?.run?.skipReason
  return {
    name,
    kind: trigger === 'API' ? SpanKind.SERVER : SpanKind.INTERNAL,
    context: trace.creation,
    parent: trace.parent,
    startMs: task.updatedAtMs,
    endMs: nowMs,
    attributes,
  }
}

/** Builds the span of a wait, which lasts until a lease is granted or the task ends without one. */
function buildWaitSpan({ was, task }: Change, trace: TaskTrace): EndedSpan {
  const attributes = taskAttributes(task)
  const endMs = task.updatedAtMs
  const isFirst = was.state === 'PENDING' && was.attemptCount === 0
  const startMs = isFirst ? was.createdAtMs : was.updatedAtMs
  if (task.lease !== undefined) {
    const dueMs = Math.max(was.nextAttemptAtMs, startMs)
    attributes['schedd.dispatch_delay_ms'] = Math.max(0, endMs - dueMs)
  } else if (task.state !== 'CANCELLED') attributes['error.type'] = task.endReason
  const context = trace.wait(task.version)
  const parent = trace.creation
  return { name: 'wait', kind: SpanKind.INTERNAL, context, parent, startMs, endMs, attributes }
}

/**
 * Builds the span of an attempt, from the grant of its lease until the lease's end is committed,
 * whatever ended it.
 */
function buildAttemptSpan({ was, task }: Change, lease: Lease, trace: TaskTrace): EndedSpan {
  const { target } = trace.spec
  const attributes = Object.assign(taskAttributes(task), targetAttributes(target))
  attributes['schedd.attempt.number'] = lease.attempt
  attributes['schedd.attempt.executor'] = executorName(lease.nodeId, lease.worker)
  const last = task.attempts.at(-1)
  if (last?.token === lease.token) Object.assign(attributes, resultAttributes(last))
  else {
    // A snoozed or released attempt does not count, and so has no attempt record.
    const isSnoozed = (task.extra?.snoozeCount ?? 0) > (was.extra?.snoozeCount ?? 0)
    attributes['schedd.attempt.outcome'] = isSnoozed ? 'SNOOZED' : 'RELEASED'
  }
  const tokenBefore = Math.max(was.attempts.at(-1)?.token ?? 0, was.extra?.released?.token ?? 0)
  return {
    name: 'attempt',
    kind: target.webhook ? SpanKind.CLIENT : SpanKind.PRODUCER,
    context: trace.attempt(lease.token),
    parent: trace.creation,
    link: tokenBefore === 0 ? undefined : trace.attempt(tokenBefore),
    startMs: lease.grantedAtMs,
    endMs: task.updatedAtMs,
    attributes,
  }
}

function taskAttributes(task: TaskRecord): Attributes {
  const { namespace, id } = splitKey(task.key)
  return {
    'schedd.namespace': namespace,
    'schedd.queue': task.definition.queue,
    'schedd.task.id': id,
    'schedd.task.state': task.state,
    'schedd.schedule.id': task.origin && idOf(task.origin.scheduleKey),
  }
}

function resultAttributes(attempt: AttemptRecord): Attributes {
  const { outcome, status, details } = attempt
  const kind = outcome === 'SNOOZED' ? undefined : lastFailureKind({ attempts: [attempt] })
  return {
    'schedd.attempt.outcome': outcomeToWire(attempt).replace('ATTEMPT_OUTCOME_', ''),
    'http.response.status_code': status > 0 ? status : undefined,
    'error.type': kind && (details?.errorType || kind),
  }
}

function targetAttributes({ webhook, queue, worker }: SpecTarget): Attributes {
  if (queue) return { 'schedd.connection': queue.connection, ...brokerAttributes(queue) }
  if (!webhook) return { 'schedd.handler': worker?.handler }
  const url = URL.parse(webhook.url)
  return {
    'http.request.method': httpMethods[webhook.method] || 'POST',
    'server.address': url?.hostname,
    'server.port': Number(url?.port) || (url?.protocol === 'https:' ? 443 : 80),
  }
}

function brokerAttributes({ rabbitmq, nats, redisStream, kafka, sqs }: SpecMessage): Attributes {
  const named = (system: string, destination: string | undefined): Attributes => ({
    'messaging.system': system,
    'messaging.destination.name': destination,
  })
  if (rabbitmq) return named('rabbitmq', rabbitmq.exchange || rabbitmq.routingKey)
  if (nats) return named('nats', nats.subject)
  if (redisStream) return named('redis', redisStream.key)
  if (kafka) return named('kafka', kafka.topic)
  const queueUrl = URL.parse(sqs?.queueUrl ?? '')
  return named('aws_sqs', queueUrl?.pathname.split('/').at(-1))
}
