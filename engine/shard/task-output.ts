// Converts task and attempt records to the messages of the public API, and to callback payloads.

import { hideSecretsFromReceiver } from '#engine/kernel/secret-names'
import { withoutInputForm } from '#engine/kernel/input-form'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import {
  type AttemptRecord,
  type CallbackCause,
  type EndReason,
  type FailureKind,
  findAttemptDueMs,
  findDecidingAttempt,
  hasEnded,
  hasFailedWaiting,
  formatIdempotencyKey,
  idOf,
  isContentInDoubt,
  type Lease,
  occurrenceKey,
  type OccurrenceOutcome,
  hasDefaultRetention,
  neverMs,
  retainedUntilMs,
  type SkipReason,
  splitKey,
  stateAt,
  type TaskRecord,
  timeoutAtMs,
  type VisibleTaskState,
  unsentKinds,
} from '#machine'
import { apiCodec, toJson, wholeMessage } from '#proto'
import { specToWire } from './codec/task-spec.ts'
import { parentToWire, progressToWire } from './family-output.ts'
import { lastFailureKind, triggerSourceOf } from './task-view.ts'
import { summarizeSteps } from './step-output.ts'

type Task = Output<'Task'>
type InFlightAttempt = Output<'InFlightAttempt'>

const deadLetterReasons: Readonly<Partial<Record<EndReason, Task['deadLetterReason']>>> = {
  MAX_ATTEMPTS: 'DEAD_LETTER_REASON_MAX_ATTEMPTS',
  MAX_AGE: 'DEAD_LETTER_REASON_MAX_AGE',
  PERMANENT_ERROR: 'DEAD_LETTER_REASON_PERMANENT_ERROR',
  OUTCOME_UNKNOWN: 'DEAD_LETTER_REASON_OUTCOME_UNKNOWN',
  TARGET_DISABLED: 'DEAD_LETTER_REASON_TARGET_DISABLED',
  DEPENDENCY_FAILED: 'DEAD_LETTER_REASON_DEPENDENCY_FAILED',
  WAIT_TIMEOUT: 'DEAD_LETTER_REASON_WAIT_TIMEOUT',
}

/** The state at the shard's time: a waiting task whose time has come is READY. */
export function visibleState(task: TaskRecord, clockMs: number): VisibleTaskState {
  return stateAt(task, clockMs)
}

export interface TaskView {
  readonly shard: number
  readonly clockMs: number
  /** True for the FULL view. The BASIC view leaves out the payload, headers and result. */
  readonly full: boolean
  /**
   * The reader is a worker or callback receiver, and must see neither headers nor the secrets in a
   * URL's query.
   */
  readonly isForReceiver?: boolean
}

export function taskToWire(task: TaskRecord, view: TaskView): Task {
  const { namespace, id } = splitKey(task.key)
  const { definition, origin, lease, extra } = task
  const spec = specToWire(definition.spec)
  const last = task.attempts.at(-1)
  const first = task.attempts[0]
  const success = task.state === 'COMPLETED' ? findDecidingAttempt(task) : undefined
  const expiresMs = task.endedAtMs > 0 ? retainedUntilMs(task) : neverMs
  return {
    ...spec,
    namespace,
    taskId: id,
    queue: definition.queue,
    target: targetToWire(spec.target, view),
    payload: view.full ? resolvePayload(task, spec.payload, view.shard) : noBytes,
    contentType: withoutInputForm(spec.contentType),
    scheduleTime: toTimestamp(definition.fireAtMs),
    priority: definition.priority,
    metadata: view.full ? spec.metadata : {},
    retryPolicy: retryToWire(definition, spec.retryPolicy),
    startDeadline: definition.startDeadlineMs > 0 ? toDuration(definition.startDeadlineMs) : null,
    attemptTimeout: toDuration(definition.attemptTimeoutMs),
    deliveryGuarantee: `DELIVERY_GUARANTEE_${definition.guarantee}`,
    dedupe: dedupeToWire(task),
    // A client that copies this task must not turn our default into a limit for dead letters.
    retention: hasDefaultRetention(definition) ? null : toDuration(definition.retentionMs),
    callbacks: spec.callbacks.map((callback) => ({
      ...callback,
      target: targetToWire(callback.target, view),
    })),
    state: `TASK_STATE_${visibleState(task, view.clockMs)}`,
    etag: formatEtag(task.version),
    version: String(task.version),
    createTime: toTimestamp(task.createdAtMs),
    updateTime: toTimestamp(task.updatedAtMs),
    nextAttemptTime: toTimestamp(task.nextAttemptAtMs),
    attemptCount: task.attemptCount,
    inFlightAttempt: inFlightToWire(task),
    lastError: lastErrorToWire(task),
    startTime: toTimestamp(extra?.firstStartMs ?? first?.startedAtMs ?? lease?.grantedAtMs ?? 0),
    endTime: toTimestamp(task.endedAtMs),
    endReason: endReasonToWire(task.endReason),
    scheduleId: origin === undefined ? '' : idOf(origin.scheduleKey),
    nominalTime: origin === undefined ? null : toTimestamp(origin.nominalMs),
    triggerSource: `TRIGGER_SOURCE_${triggerSourceOf(task)}`,
    skipReason: skipReasonToWire(origin?.run?.skipReason),
    missedCount: (origin?.run ?? origin?.missed)?.missedCount ?? 0,
    firstMissedTime: toTimestamp((origin?.run ?? origin?.missed)?.firstMissedMs ?? 0),
    deadLetterReason: deadLetterReasons[task.endReason] ?? 'DEAD_LETTER_REASON_UNSPECIFIED',
    result: success ? resultToWire(success, view.full) : null,
    expireTime: expiresMs < neverMs ? toTimestamp(expiresMs) : null,
    shard: view.shard,
    snoozeCount: extra?.snoozeCount ?? 0,
    redriveCount: extra?.redriveCount ?? 0,
    lastStartTime:
      last === first && extra?.firstStartMs === undefined
        ? null
        : toTimestamp(last?.startedAtMs ?? 0),
    parent: parentToWire(task),
    awaited: progressToWire(task, 'before'),
    started: progressToWire(task, 'started'),
    eventCount: extra?.collected?.events.length ?? 0,
    renewedIdempotencyKey: extra?.revision?.keyIndex ? formatIdempotencyKey(task) : '',
    contentInDoubt: isContentInDoubt(task),
    snoozed: task.state === 'RETRYING' && extra?.snoozeKind !== undefined,
    steps: summarizeSteps(task),
    pauseReason: origin?.run?.pauseReason ?? '',
  }
}

/**
 * Converts the outcome that a schedule remembers of a run. The schedule's template may have changed
 * since, so nothing is filled in from it.
 */
export function outcomeToTask(
  scheduleKey: string,
  outcome: OccurrenceOutcome,
  shard: number,
): Task {
  const { namespace, id: scheduleId } = splitKey(scheduleKey)
  const { nominalMs, endReason, attemptCount, error, range } = outcome
  const lastError = error && {
    kind: `FAILURE_KIND_${error.kind === 'NONE' ? 'UNSPECIFIED' : error.kind}` as const,
    httpStatus: error.status,
    errorType: error.type,
  }
  return wholeMessage('Task', {
    namespace,
    taskId: idOf(occurrenceKey(scheduleKey, nominalMs)),
    state: `TASK_STATE_${outcome.state}`,
    attemptCount,
    lastError: lastError ? wholeMessage('AttemptError', lastError) : null,
    endTime: toTimestamp(outcome.endedAtMs),
    endReason: endReasonToWire(endReason),
    scheduleId,
    nominalTime: toTimestamp(nominalMs),
    triggerSource: `TRIGGER_SOURCE_${outcome.source}`,
    skipReason: skipReasonToWire(outcome.skipReason),
    missedCount: range ? range.count - 1 : (outcome.missedCount ?? 0),
    firstMissedTime: toTimestamp(range?.firstMs ?? 0),
    deadLetterReason: deadLetterReasons[endReason] ?? 'DEAD_LETTER_REASON_UNSPECIFIED',
    shard,
    remembered: true,
    pauseReason: outcome.pauseReason ?? '',
  })
}

function endReasonToWire(reason: EndReason): Task['endReason'] {
  if (reason === 'NONE') return 'END_REASON_UNSPECIFIED'
  return `END_REASON_${reason === 'CANCELLED_BY_CLIENT' ? 'CANCELLED_BY_REQUEST' : reason}`
}

/**
 * Builds the task's last error. If the task ended while waiting, the error says what it waited for.
 */
export function lastErrorToWire(task: TaskRecord): Output<'AttemptError'> | null {
  const { extra, state, endedAtMs } = task
  const last = findDecidingAttempt(task)
  const message = extra?.endNote ?? ''
  if (message !== '' && (state === 'FAILED' || state === 'EXPIRED')) {
    const nothing = { httpStatus: 0, errorType: '', attemptNumber: 0, stack: '' }
    const kind = hasFailedWaiting(task) ? 'FAILURE_KIND_DEPENDENCY' : 'FAILURE_KIND_CONNECT'
    return { ...nothing, kind, message, time: toTimestamp(endedAtMs) }
  }
  const isError = last !== undefined && last.outcome !== 'SUCCEEDED' && last.outcome !== 'CANCELLED'
  return isError ? attemptError(last) : null
}

function skipReasonToWire(reason: SkipReason = 'NONE'): Task['skipReason'] {
  return `SKIP_REASON_${reason === 'NONE' ? 'UNSPECIFIED' : reason}`
}

const noBytes = new Uint8Array(0)

function targetToWire(
  target: Task['target'],
  view: Pick<TaskView, 'full' | 'isForReceiver'>,
): Task['target'] {
  if (target === null || (view.full && view.isForReceiver !== true)) return target
  const { webhook, queue } = target
  if (webhook) {
    // One receiver must not learn the token of another, such as a chat that is told of a failure.
    const url = view.isForReceiver ? hideSecretsFromReceiver(webhook.url) : webhook.url
    return { ...target, webhook: { ...webhook, url, headers: {} } }
  }
  return queue ? { ...target, queue: { ...queue, headers: {} } } : target
}

/**
 * Returns the payload to deliver. Unless the task has a payload of its own, a callback delivers its
 * event, and a digest delivers the JSON array of its collected events.
 */
export function resolvePayload(task: TaskRecord, payload: Uint8Array, shard: number): Uint8Array {
  if (task.extra === undefined || payload.length > 0) return payload
  const { cause, collected } = task.extra
  if (collected !== undefined) return joinJsonArray(collected.events)
  return cause === undefined ? payload : buildEventPayload(task, cause, shard)
}

/** Joins JSON texts into an array without parsing them, so that numbers keep all their digits. */
function joinJsonArray(items: readonly Uint8Array[]): Uint8Array {
  const parts = items.flatMap((item, at) => [Buffer.from(at === 0 ? '[' : ','), item])
  return Buffer.concat([...parts, Buffer.from(']')])
}

export const formatEtag = (version: number): string => `v${version}`

/** Parses the version from an etag, or returns undefined if the etag is malformed. */
export function parseEtagVersion(etag: string): number | undefined {
  const match = /^v(\d{1,15})$/.exec(etag)
  return match === null ? undefined : Number(match[1])
}

export function retryToWire(
  { retry }: TaskRecord['definition'],
  policy: Task['retryPolicy'],
): Task['retryPolicy'] {
  const grows = retry.waitsMs === undefined
  return {
    maxAttempts: retry.maxAttempts === 0 ? -1 : retry.maxAttempts,
    minBackoff: grows ? toDuration(retry.minBackoffMs) : null,
    maxBackoff: grows ? toDuration(retry.maxBackoffMs) : null,
    backoffMultiplier: grows ? retry.multiplierPercent / 100 : 0,
    waits: retry.waitsMs?.map(toDuration) ?? [],
    jitter: retry.jitterPercent / 100,
    maxAge: retry.maxAgeMs === 0 ? null : toDuration(retry.maxAgeMs),
    ignoreRetryAfter: policy?.ignoreRetryAfter ?? false,
    maxRetryAfter: policy?.maxRetryAfter ?? null,
    rules: policy?.rules ?? [],
  }
}

/**
 * Converts the attempt in flight. A cancelled task still has one until its worker stops (LEASE-7).
 */
export function inFlightToWire({ lease, state }: TaskRecord): InFlightAttempt | null {
  return lease ? { ...leaseToWire(lease), cancelRequested: state === 'CANCELLED' } : null
}

export function leaseToWire(lease: Lease): Omit<InFlightAttempt, 'cancelRequested'> {
  const isStarted = lease.worker === undefined || lease.startedAtMs !== undefined
  return {
    attemptNumber: lease.attempt,
    executor: executorName(lease.nodeId, lease.worker),
    sessionId: String(lease.sessionId),
    leaseToken: String(lease.token),
    grantTime: toTimestamp(lease.grantedAtMs),
    startTime: toTimestamp(isStarted ? lease.grantedAtMs : 0),
    ...attemptProgressToWire(lease),
    deadlineTime: toTimestamp(timeoutAtMs(lease)),
    leaseExpireTime: toTimestamp(lease.expiresAtMs ?? 0),
    earlierTarget: earlierTargetToWire(lease),
    payloadReplaceTime: toTimestamp(lease.payloadReplacedAtMs ?? 0),
  }
}

function attemptError(attempt: AttemptRecord): Output<'AttemptError'> {
  const kind = lastFailureKind({ attempts: [attempt] })
  return {
    kind: `FAILURE_KIND_${kind ?? 'UNSPECIFIED'}`,
    message: attempt.error,
    httpStatus: attempt.status,
    errorType: attempt.details?.errorType ?? '',
    attemptNumber: attempt.attempt,
    time: toTimestamp(attempt.endedAtMs),
    stack: '',
  }
}

/** A worker's failure stores its stack trace as the response. */
function readStackTrace({ details, response }: AttemptRecord): string {
  return details?.kind === 'WORKER' ? Buffer.from(response).toString() : ''
}

/** The response to an attempt, successful or not. */
export function resultToWire(attempt: AttemptRecord, full: boolean): Output<'TaskResult'> {
  return {
    data: full ? attempt.response : noBytes,
    contentType: attempt.details?.contentType ?? '',
    httpStatus: attempt.status,
    receipt: '',
    truncated: attempt.details?.truncated ?? false,
    attemptNumber: attempt.attempt,
    time: toTimestamp(attempt.endedAtMs),
  }
}

/** Whether a failure of this kind happens before anything reaches the receiver. */
export function isUndelivered(kind: FailureKind = 'NONE'): boolean {
  return unsentKinds.includes(kind)
}

export function outcomeToWire({ outcome, details }: AttemptRecord): Output<'Attempt'>['outcome'] {
  const failed = outcome === 'FAILED_RETRYABLE' || outcome === 'FAILED_PERMANENT'
  if (failed && isUndelivered(details?.kind)) return 'ATTEMPT_OUTCOME_UNDELIVERABLE'
  if (outcome === 'NOT_SENT') return 'ATTEMPT_OUTCOME_RELEASED'
  if (outcome === 'BROKEN_OFF') return 'ATTEMPT_OUTCOME_FAILED_RETRYABLE'
  if (outcome === 'TARGET_DISABLED') return 'ATTEMPT_OUTCOME_FAILED_PERMANENT'
  return `ATTEMPT_OUTCOME_${outcome}`
}

export function attemptToWire(
  task: TaskRecord,
  attempt: AttemptRecord,
  full: boolean,
): Output<'Attempt'> {
  const { namespace, id } = splitKey(task.key)
  const succeeded = attempt.outcome === 'SUCCEEDED'
  const { details } = attempt
  return {
    namespace,
    taskId: id,
    attemptNumber: attempt.attempt,
    executor: executorName(attempt.nodeId, attempt.worker),
    leaseToken: String(attempt.token),
    dueTime: toTimestamp(findAttemptDueMs(task, attempt)),
    target:
      earlierTargetToWire(attempt) ??
      targetToWire(specToWire(task.definition.spec).target, { full: false }),
    payloadReplaceTime: toTimestamp(attempt.payloadReplacedAtMs ?? 0),
    idempotencyKey: formatIdempotencyKey(task, attempt.earlierKeyIndex),
    grantTime: toTimestamp(details?.grantedAtMs ?? 0),
    startTime: toTimestamp(attempt.startedAtMs),
    endTime: toTimestamp(attempt.endedAtMs),
    outcome: outcomeToWire(attempt),
    error: succeeded
      ? null
      : { ...attemptError(attempt), stack: full ? readStackTrace(attempt) : '' },
    result: full ? resultToWire(attempt, true) : null,
    retryAfter: details?.retryAfterMs ? toDuration(details.retryAfterMs) : null,
    nextAttemptTime: toTimestamp(details?.nextAttemptAtMs ?? 0),
    lateSuccessTime: toTimestamp(attempt.lateSuccessAtMs ?? 0),
    ...attemptProgressToWire(attempt),
  }
}

function earlierTargetToWire({ earlierTarget }: Lease | AttemptRecord): Task['target'] {
  return earlierTarget === undefined ? null : apiCodec('Target').decode(earlierTarget)
}

function attemptProgressToWire({ progress = '', output }: Lease | AttemptRecord) {
  return { progress, done: output?.done ?? 0, total: output?.total ?? 0 }
}

export function executorName(nodeId: number, worker?: string): string {
  return worker === undefined ? `node/${nodeId}` : `worker/${worker}`
}

// -------------------------------------------------------------------------------------- callbacks

/**
 * Builds a callback's Event as JSON. The bytes are the same on every node and for every attempt.
 */
function buildEventPayload(carrier: TaskRecord, cause: CallbackCause, shard: number): Uint8Array {
  const { task, includesPayload, atMs } = cause
  const { namespace, id } = splitKey(task.key)
  const last = findDecidingAttempt(task)
  // At clock 0 no task is READY, so the state shown is the one that the event led to.
  const view = { shard, clockMs: 0, full: includesPayload, isForReceiver: true }
  const event = {
    eventId: `${shard}-${carrier.number}`,
    type: `EVENT_TYPE_TASK_${hasEnded(task) ? task.state : 'RETRYING'}`,
    time: toTimestamp(atMs),
    namespace,
    taskId: id,
    scheduleId: task.origin === undefined ? '' : idOf(task.origin.scheduleKey),
    queueId: task.definition.queue,
    shard,
    taskState: `TASK_STATE_${task.state}`,
    // Omit the fields that older versions did not send. A callback's payload must be the same in
    // every attempt, even across an upgrade.
    task: { ...taskToWire(task, view), lastStartTime: null },
    attempt:
      last === undefined
        ? null
        : { ...attemptToWire(task, last, includesPayload), target: null, idempotencyKey: '' },
    message: describeCallbackEvent(cause),
  }
  return Buffer.from(JSON.stringify(toJson('Event', event as object)))
}

function describeCallbackEvent({ event, task }: CallbackCause): string {
  const { id } = splitKey(task.key)
  const last = task.attempts.at(-1)
  switch (event) {
    case 'SUCCESS':
      return `task ${id} is completed`
    case 'ATTEMPT_FAILURE':
      return `attempt ${last?.attempt ?? task.attemptCount} of task ${id} failed`
    case 'DEAD_LETTER':
      return `task ${id} has failed: ${task.endReason}`
    case 'CANCELLED':
      return `task ${id} was cancelled`
    case 'MISSED':
      return `task ${id} did not run: ${task.state}`
    case 'CONSECUTIVE_FAILURES':
      return `runs of the schedule failed in a row, ${id} the last of them`
    case 'RECOVERY':
      return `runs of the schedule succeed again, ${id} the first of them`
  }
}

/** Converts the dedupe settings. The stored key begins with the queue, which the API omits. */
function dedupeToWire({ extra }: TaskRecord): Task['dedupe'] {
  if (extra?.reservation === undefined) return null
  const { key, windowMs, onConflict, maxWaitMs = 0 } = extra.reservation
  return {
    key: key.slice(key.indexOf('\n') + 1),
    window: windowMs === 0 ? null : toDuration(windowMs),
    onConflict: `DEDUPE_CONFLICT_${onConflict}`,
    maxWait: maxWaitMs === 0 ? null : toDuration(maxWaitMs),
    maxCount: extra.collected?.countMax ?? 0,
  }
}
