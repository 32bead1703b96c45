// Validates a submitted task and converts it to the stored definition. Creation, updates, schedule
// templates, callbacks and overrides all use this parser. A field that cannot be honoured causes an
// error that names it, and is never ignored.

import { defaultQueue } from '#engine/kernel/default-names'
import { durationMs, timestampMs, type WireTimestamp } from '#engine/kernel/wire-time'
import type { WireTask } from '#engine/kernel/wire-types'
import { encodeSpec, hasRareFields, type Spec } from '#engine/shard/codec/task-spec'
import {
  type Callback,
  type DefinitionExtra,
  type DeliveryGuarantee,
  type TaskDefinition,
  withRetention,
} from '#machine'
import { apiLimits, findDueTimeProblem, namePatterns } from '#proto'
import type { ShardContext } from '#engine/api/request/context'
import { checkLabels, checkMetadata } from '#engine/api/request/label-input'
import { parseRetryPolicy } from '#engine/api/request/retry-input'
import {
  checkPayload,
  checkSpan,
  type InputContext,
  type Span,
  tooMany,
} from '#engine/api/request/validate'
import { checkMessage } from './message-input.ts'
import {
  checkConcurrencyKey,
  checkTraceContext,
  parseFairness,
  chooseJitterMs,
} from './task-extras.ts'
import { checkWebhook } from './webhook-input.ts'

/**
 * Parses a task. Errors are added to `context.violations`, and then the result must not be used.
 */
export function parseTaskDefinition(task: WireTask, context: InputContext): TaskDefinition {
  const { violations: v, path } = context
  const target = checkTarget(task, context)
  const { payload = noPayload, labels = {}, metadata = {} } = task
  checkContent(task, context)
  const contentType = task.contentType || (isJson(payload) ? 'application/json' : '')
  checkContentType(contentType, context)
  const span = (field: string, value: WireTimestamp | null | undefined, s: Span): number =>
    checkSpan(v, { field: `${path}${field}`, value }, s)
  checkTraceContext(task, context)
  const content = { target, payload, contentType, labels, metadata }
  const more = hasRareFields(task) ? task : undefined
  const hasExtra = more || target.worker || task.inheritedRetentions?.length
  const extra = hasExtra ? parseExtraFields(task, context, content) : undefined
  const definition: TaskDefinition = {
    fireAtMs: parseDueTime(task, context),
    queue: task.queue || defaultQueue,
    priority: task.priority ?? 0,
    retry: parseRetryPolicy(task.retryPolicy, context),
    attemptTimeoutMs: span('attempt_timeout', task.attemptTimeout, {
      unset: apiLimits.attemptTimeoutMsDefault,
      min: apiLimits.attemptTimeoutMsMin,
      max: target.worker ? attemptTimeoutWorkerMsMax : attemptTimeoutPushMsMax,
    }),
    startDeadlineMs: span('start_deadline', task.startDeadline, {
      unset: 0,
      min: apiLimits.startDeadlineMsMin,
      max: apiLimits.startDeadlineMsMax,
    }),
    guarantee: parseGuarantee(task.deliveryGuarantee, context),
    retentionMs: span('retention', task.retention, {
      unset: apiLimits.retentionMsDefault,
      min: apiLimits.retentionMsMin,
      max: apiLimits.retentionMsMax,
    }),
    spec: encodeSpec(content, more),
  }
  const whole = extra === undefined ? definition : { ...definition, extra }
  return task.retention ? withRetention(whole, definition.retentionMs) : whole
}

/** Checks the fields that overrides can replace, except for the target. */
export function checkContent(task: WireTask, context: InputContext): void {
  const { violations: v, path } = context
  const { payload = noPayload, priority = 0, queue } = task
  checkPayload(payload, context)
  checkLabels(task.labels, context)
  checkMetadata(task.metadata, context)
  if (!Number.isInteger(priority) || priority < 0 || priority > apiLimits.priorityMax) {
    v.add(`${path}priority`, `must be 0 to ${apiLimits.priorityMax}; 9 is the most urgent`)
  }
  if (queue && !namePatterns.queueId.test(queue)) {
    v.add(`${path}queue`, 'must be 1 to 100 of [A-Za-z0-9_.-]')
  }
}

export function checkContentType(contentType: string, { violations, path }: InputContext): void {
  if (contentType.length <= contentTypeCharsMax && /^[\t\x20-\x7e]*$/.test(contentType)) return
  const description = `must be at most ${contentTypeCharsMax} printable ASCII characters`
  violations.add(`${path}content_type`, description)
}

export function checkTarget(task: WireTask, context: InputContext): Spec['target'] {
  const { worker, queue } = task.target ?? {}
  if (queue) return { queue: checkMessage(queue, context) }
  if (!worker) return { webhook: checkWebhook(task, context) }
  // An empty name selects the worker's only handler.
  const { handler = '' } = worker
  if (!/^[A-Za-z0-9_.:~-]{0,128}$/.test(handler)) {
    const field = `${context.path}target.worker.handler`
    context.violations.add(field, 'must be 1 to 128 of [A-Za-z0-9_.:~-], or empty')
  }
  return { worker: { handler } }
}

/**
 * Parses the less common fields that the state machine needs. Most tasks have none of them, and
 * then this returns undefined so that nothing is stored.
 */
function parseExtraFields(
  task: WireTask,
  context: InputContext,
  content: Spec,
): DefinitionExtra | undefined {
  const { violations: v, path } = context
  const { concurrencyKey = '', orderingKey = '', inheritedRetentions: retentions = [] } = task
  const callbacks = parseCallbacks(task, context, taskEvents)
  checkConcurrencyKey(v, `${path}concurrency_key`, concurrencyKey)
  checkConcurrencyKey(v, `${path}ordering_key`, orderingKey)
  const jitterMs = orderingKey === '' ? chooseJitterMs(task.jitter, context) : 0
  const fairness = parseFairness(task, context)
  const { worker } = content.target
  const extra = {
    jitterMs,
    callbacks,
    basicSpec:
      callbacks.length === 0
        ? noPayload
        : encodeSpec({ ...content, payload: noPayload, metadata: {} }, task),
    ...(worker && { handler: worker.handler ?? '' }),
    ...(fairness && { fairness }),
    ...(orderingKey === '' ? {} : { orderingKey }),
    ...(concurrencyKey === '' ? {} : { concurrencyKey }),
    ...(retentions.length === 0 ? {} : { retentions }),
  }
  return worker || !isPlain(extra) ? extra : undefined
}

/** Returns whether `extra` holds only default values, and so can be omitted. */
export function isPlain(extra: DefinitionExtra): boolean {
  const { jitterMs, callbacks, basicSpec: _, ...optional } = extra
  const hasOptional = Object.values(optional).some((value) => value !== undefined)
  return jitterMs === 0 && callbacks.length === 0 && !hasOptional
}

/** Matches every character that JSON can start with, to reject other payloads without parsing. */
const jsonStart = /^[\s{["\-\dtfn]/

/**
 * Returns whether the payload is JSON. This sets the default content type, so that receivers and
 * workers do not have to guess it.
 */
export function isJson(payload: Uint8Array): boolean {
  const first = payload[0]
  if (first === undefined || !jsonStart.test(String.fromCharCode(first))) return false
  try {
    JSON.parse(utf8.decode(payload))
    return true
  } catch {
    return false
  }
}

const utf8 = new TextDecoder('utf-8', { fatal: true })

const noPayload = new Uint8Array(0)
const { attemptTimeoutPushMsMax, attemptTimeoutWorkerMsMax, contentTypeCharsMax } = apiLimits

const taskEvents = ['SUCCESS', 'ATTEMPT_FAILURE', 'DEAD_LETTER', 'CANCELLED', 'MISSED'] as const
export const scheduleEvents = ['CONSECUTIVE_FAILURES', 'RECOVERY'] as const

/**
 * Parses callbacks into task definitions. Each callback is delivered by a separate task, whose
 * payload is generated when it is sent.
 */
export function parseCallbacks<Event extends string>(
  owner: WireTask,
  context: InputContext,
  allowed: readonly Event[],
): (Omit<Callback, 'events'> & { readonly events: Event[] })[] {
  const { violations: v, path } = context
  const { callbacks = [], priority, labels, retention } = owner
  if (callbacks.length === 0) return []
  // The callback that runs a job's failure handler is added for the caller, so it does not count.
  const failureHandler = `${owner.target?.worker?.handler ?? ''}:failure`
  const added = callbacks.findIndex(({ target }) => target?.worker?.handler === failureHandler)
  const counted = added === -1 ? callbacks : callbacks.toSpliced(added, 1)
  if (counted.length > apiLimits.callbackCountMax) {
    v.add(`${path}callbacks`, tooMany(counted, apiLimits.callbackCountMax))
    return []
  }
  return callbacks.map((callback, position) => {
    const { events: names = [], target = null, includePayload } = callback
    const queue = callback.queue || owner.queue
    const at = `${path}callbacks[${position}].`
    if (names.length === 0) v.add(`${at}events`, 'is required: say what it is for')
    const events = [...new Set(names)].flatMap((name) => {
      const event = findEvent(allowed, name)
      if (event === undefined) v.add(`${at}events`, `${name} ${describeInvalidEvent(name)}`)
      return event === undefined ? [] : [event]
    })
    const carrier = { queue, priority, labels, retention, target, contentType: 'application/json' }
    // A callback holds a snapshot of its task, so the limit for dead letters must cover it too.
    const ofFailure = owner.inheritedRetentions?.filter(({ state }) => state === 'FAILED') ?? []
    if (ofFailure.length > 0) Object.assign(carrier, { inheritedRetentions: ofFailure })
    // A worker callback inherits a long timeout, since cleanup may take as long as the task did.
    const isLong = (durationMs(owner.attemptTimeout) ?? 0) > apiLimits.attemptTimeoutMsDefault
    if (target?.worker && isLong) Object.assign(carrier, { attemptTimeout: owner.attemptTimeout })
    const definition = parseTaskDefinition(carrier as WireTask, { ...context, path: at })
    return { events, definition, includesPayload: includePayload === true }
  })
}

function findEvent<Event extends string>(
  events: readonly Event[],
  name: string,
): Event | undefined {
  return events.find((event) => name === `CALLBACK_EVENT_${event}`)
}

function describeInvalidEvent(name: string): string {
  if (findEvent(taskEvents, name))
    return 'applies to single tasks; put it into task_template.callbacks'
  return findEvent(scheduleEvents, name) ? 'applies to schedules only' : 'is not a callback event'
}

const guarantees: Readonly<Record<string | number, DeliveryGuarantee>> = {
  DELIVERY_GUARANTEE_UNSPECIFIED: 'AT_LEAST_ONCE',
  DELIVERY_GUARANTEE_AT_LEAST_ONCE: 'AT_LEAST_ONCE',
  DELIVERY_GUARANTEE_AT_MOST_ONCE: 'AT_MOST_ONCE',
  0: 'AT_LEAST_ONCE',
  1: 'AT_LEAST_ONCE',
  2: 'AT_MOST_ONCE',
}

function parseGuarantee(
  value: string | number | undefined,
  context: InputContext,
): DeliveryGuarantee {
  const found = guarantees[value ?? 0]
  if (found !== undefined) return found
  const field = `${context.path}delivery_guarantee`
  context.violations.add(field, `${value} is unknown: use AT_LEAST_ONCE or AT_MOST_ONCE`)
  return 'AT_LEAST_ONCE'
}

/** Reads the clock once for a request, so that all its tasks use the same time. */
export function readRequestTime({ clock }: ShardContext): Pick<InputContext, 'nowMs' | 'latestMs'> {
  return { nowMs: clock.wallMs(), latestMs: clock.latestMs?.() }
}

export function parseDueTime(task: WireTask, context: InputContext): number {
  const { violations: v, path, nowMs, latestMs = nowMs } = context
  const at = timestampMs(task.scheduleTime)
  const delay = durationMs(task.delay)
  if (at !== undefined && delay !== undefined) {
    v.add(`${path}delay`, 'give schedule_time or delay, not both')
    return nowMs
  }
  if (delay !== undefined && delay < 0) v.add(`${path}delay`, 'must not be negative')
  const fireAtMs = at ?? (delay !== undefined && delay > 0 ? latestMs + delay : nowMs)
  const tooOld = findDueTimeProblem(at, nowMs)
  if (tooOld !== undefined || !Number.isSafeInteger(fireAtMs) || fireAtMs < 0) {
    v.add(`${path}schedule_time`, tooOld ?? 'must be a time after 1970')
    return nowMs
  }
  if (fireAtMs > nowMs + apiLimits.horizonMs) {
    const field = at === undefined ? 'delay' : 'schedule_time'
    v.add(`${path}${field}`, 'lies more than ten years ahead; the horizon is ten years')
  }
  return fireAtMs
}
