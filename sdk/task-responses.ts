// Converts tasks, attempts, counts and dead letters from wire messages to the SDK's types.

import type {
  Attempt__Output,
  CountTasksResponse__Output,
  DeadLetter__Output,
  Explanation__Output,
  Task__Output,
} from '../proto/index.ts'
import type { TaskCount } from './client-types.ts'
import { messageOf } from './message-target.ts'
import type {
  Attempt,
  AttemptError,
  DeadLetter,
  DeliveryGuarantee,
  Explanation,
  InFlightAttempt,
  Task,
  TaskResult,
  TaskState,
  WebhookOfTask,
} from './task-types.ts'
import { dateOf, msOf, optionalName, shortName } from './wire-values.ts'

/** Bytes are copied: views into a frame would keep all of it in memory. */
export function taskOf(wire: Task__Output): Task {
  return {
    namespace: wire.namespace,
    taskId: wire.taskId,
    queue: wire.queue,
    concurrencyKey: wire.concurrencyKey,
    fairness: wire.fairness
      ? { key: wire.fairness.key, weight: wire.fairness.weight || 1 }
      : undefined,
    orderingKey: wire.orderingKey,
    webhook: webhookOf(wire.target),
    message: messageOf(wire.target),
    worker: wire.target?.worker ? { handler: wire.target.worker.handler } : undefined,
    payload: new Uint8Array(wire.payload),
    contentType: wire.contentType,
    scheduleTime: dateOf(wire.scheduleTime),
    priority: wire.priority,
    labels: wire.labels,
    metadata: wire.metadata,
    retry: retryOf(wire.retryPolicy),
    startDeadlineMs: msOf(wire.startDeadline),
    attemptTimeoutMs: msOf(wire.attemptTimeout),
    deliveryGuarantee: guaranteeOf(wire.deliveryGuarantee),
    retentionMs: msOf(wire.retention),
    state: shortName('TASK_STATE_', wire.state),
    etag: wire.etag,
    version: Number(wire.version),
    createTime: dateOf(wire.createTime),
    updateTime: dateOf(wire.updateTime),
    nextAttemptTime: dateOf(wire.nextAttemptTime),
    attemptCount: wire.attemptCount,
    inFlightAttempt: inFlightOf(wire.inFlightAttempt),
    lastError: attemptErrorOf(wire.lastError),
    startTime: dateOf(wire.startTime),
    endTime: dateOf(wire.endTime),
    endReason: optionalName('END_REASON_', wire.endReason),
    scheduleId: wire.scheduleId === '' ? undefined : wire.scheduleId,
    nominalTime: dateOf(wire.nominalTime),
    skipReason: optionalName('SKIP_REASON_', wire.skipReason),
    deadLetterReason: optionalName('DEAD_LETTER_REASON_', wire.deadLetterReason),
    result: wire.result === null ? undefined : resultOf(wire.result),
    expireTime: dateOf(wire.expireTime),
    redriveCount: wire.redriveCount,
    triggerSource: shortName('TRIGGER_SOURCE_', wire.triggerSource),
    shard: wire.shard,
  }
}

function webhookOf(target: Task__Output['target'] | undefined): WebhookOfTask | undefined {
  const webhook = target?.webhook
  if (webhook === null || webhook === undefined) return undefined
  const method = optionalName('HTTP_METHOD_', webhook.method) ?? 'POST'
  return { url: webhook.url, method, headers: webhook.headers }
}

function guaranteeOf(value: string): DeliveryGuarantee {
  return value === 'DELIVERY_GUARANTEE_AT_MOST_ONCE' ? 'AT_MOST_ONCE' : 'AT_LEAST_ONCE'
}

export function retryOf(wire: Task__Output['retryPolicy']): Task['retry'] {
  if (wire === null) return undefined
  return {
    maxAttempts: wire.maxAttempts,
    maxAgeMs: msOf(wire.maxAge),
    minBackoffMs: msOf(wire.minBackoff),
    maxBackoffMs: msOf(wire.maxBackoff),
    backoffMultiplier: wire.backoffMultiplier,
    jitter: wire.jitter,
  }
}

export function inFlightOf(wire: Task__Output['inFlightAttempt']): InFlightAttempt | undefined {
  if (wire === null) return undefined
  return {
    attemptNumber: wire.attemptNumber,
    executor: wire.executor,
    leaseToken: wire.leaseToken,
    startTime: dateOf(wire.startTime),
    deadlineTime: dateOf(wire.deadlineTime),
    cancelRequested: wire.cancelRequested,
    progress: wire.progress,
  }
}

function attemptErrorOf(wire: Task__Output['lastError']): AttemptError | undefined {
  if (wire === null) return undefined
  return {
    kind: shortName('FAILURE_KIND_', wire.kind),
    message: wire.message,
    httpStatus: wire.httpStatus,
    errorType: wire.errorType,
    stack: wire.stack,
    attemptNumber: wire.attemptNumber,
    time: dateOf(wire.time),
  }
}

export function resultOf(wire: NonNullable<Task__Output['result']>): TaskResult {
  return {
    data: new Uint8Array(wire.data),
    contentType: wire.contentType,
    httpStatus: wire.httpStatus,
    truncated: wire.truncated,
    attemptNumber: wire.attemptNumber,
    time: dateOf(wire.time),
  }
}

export function attemptOf(wire: Attempt__Output): Attempt {
  return {
    taskId: wire.taskId,
    attemptNumber: wire.attemptNumber,
    executor: wire.executor,
    leaseToken: wire.leaseToken,
    dueTime: dateOf(wire.dueTime),
    startTime: dateOf(wire.startTime),
    endTime: dateOf(wire.endTime),
    outcome: optionalName('ATTEMPT_OUTCOME_', wire.outcome),
    error: attemptErrorOf(wire.error),
    result: wire.result === null ? undefined : resultOf(wire.result),
  }
}

export function countOf(answer: CountTasksResponse__Output): TaskCount {
  const byState: Partial<Record<TaskState, number>> = {}
  for (const { state, count } of answer.byState) {
    byState[shortName('TASK_STATE_', state)] = Number(count)
  }
  return { count: Number(answer.count), byState, lowerBound: answer.lowerBound }
}

export function explanationOf({ code, message, time }: Explanation__Output): Explanation {
  return { code, message, time: dateOf(time) }
}

export function deadLetterOf(letter: DeadLetter__Output): DeadLetter {
  if (letter.task === null) throw new TypeError('a dead letter has its task')
  return {
    task: taskOf(letter.task),
    reason: shortName('DEAD_LETTER_REASON_', letter.reason),
    since: dateOf(letter.deadLetterTime),
    attempts: letter.attempts.map(attemptOf),
    expireTime: dateOf(letter.expireTime),
  }
}
