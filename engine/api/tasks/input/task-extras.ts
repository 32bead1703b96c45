// Validation of a task's less common fields: dedupe key, jitter, fairness and trace context.

import { hash } from 'node:crypto'
import { defaultQueue } from '#engine/kernel/default-names'
import { hash53 } from '#engine/kernel/hash'
import type { Violations } from '#engine/kernel/violations'
import { durationMs } from '#engine/kernel/wire-time'
import type { WireJitter, WireTask } from '#engine/kernel/wire-types'
import { type Fairness, joinKey, limits, type Reservation } from '#machine'
import { apiLimits } from '#proto'
import { checkDuration, checkText } from '#engine/api/request/policy-input'
import type { InputContext } from '#engine/api/request/validate'

const conflicts: Readonly<Record<string, Reservation['onConflict']>> = {
  DEDUPE_CONFLICT_UNSPECIFIED: 'REJECT',
  DEDUPE_CONFLICT_REJECT: 'REJECT',
  DEDUPE_CONFLICT_RETURN_EXISTING: 'RETURN_EXISTING',
  DEDUPE_CONFLICT_REPLACE: 'REPLACE',
  DEDUPE_CONFLICT_DEBOUNCE: 'DEBOUNCE',
  DEDUPE_CONFLICT_COLLECT: 'COLLECT',
}

const dedupeRange = { min: apiLimits.dedupeWindowMsMin, max: apiLimits.dedupeWindowMsMax }
export const jitterRange = { min: 0, max: apiLimits.jitterMsMax }

export const sha256Hex = (text: string): string => hash('sha256', text)

/** Validates the dedupe options, if any, and builds the reservation that claims the task's key. */
export function parseDedupe(
  task: WireTask,
  namespace: string,
  { violations: v, path }: InputContext,
): Reservation | undefined {
  const { dedupe } = task
  if (dedupe === null || dedupe === undefined) return undefined
  const key = dedupe.key ?? ''
  const bytes = Buffer.byteLength(key)
  const max = apiLimits.dedupeKeyBytesMax
  if (bytes === 0 || bytes > max || !key.isWellFormed()) {
    v.add(`${path}dedupe.key`, `must be 1 to ${max} bytes of UTF-8`)
  }
  if (task.taskId) {
    v.add(`${path}task_id`, 'has to be empty with a dedupe key: the server makes the id')
  }
  // A dedupe key is scoped to the ordering key: a replacement must be in the same sequence.
  const ordered = task.orderingKey ? `#${sha256Hex(task.orderingKey)}` : ''
  checkDuration({ v, field: `${path}dedupe.window` }, dedupe.window, dedupeRange)
  const onConflict = conflicts[dedupe.onConflict ?? 'DEDUPE_CONFLICT_UNSPECIFIED']
  if (onConflict === undefined) {
    const known = 'REJECT, RETURN_EXISTING, REPLACE, DEBOUNCE, COLLECT'
    v.add(`${path}dedupe.on_conflict`, `${dedupe.onConflict} is unknown: use ${known}`)
  }
  const isDebounced = onConflict === 'DEBOUNCE'
  if (dedupe.maxWait && !isDebounced) {
    v.add(`${path}dedupe.max_wait`, 'applies only to DEBOUNCE, where edits postpone the task')
  }
  checkDuration({ v, field: `${path}dedupe.max_wait` }, dedupe.maxWait, dedupeRange)
  checkCollecting(v, `${path}dedupe.`, dedupe)
  // With COLLECT, events merge into one digest task, so the key includes the destination. Otherwise
  // an event could join a digest for another target, or be replaced by an ordinary task.
  const collected =
    onConflict === 'COLLECT' ? `+${sha256Hex(formatDestination(task)).slice(0, 26)}` : ''
  const reservation = {
    key: `${joinKey(namespace, task.queue || defaultQueue)}${ordered}${collected}\n${key}`,
    windowMs: durationMs(dedupe.window) ?? 0,
    onConflict: onConflict ?? 'REJECT',
  }
  return isDebounced ? { ...reservation, maxWaitMs: durationMs(dedupe.maxWait) ?? 0 } : reservation
}

function checkCollecting(
  v: Violations,
  path: string,
  dedupe: NonNullable<WireTask['dedupe']>,
): void {
  const { maxCount = 0, onConflict, window } = dedupe
  if (onConflict !== 'DEDUPE_CONFLICT_COLLECT') {
    if (maxCount !== 0) v.add(`${path}max_count`, 'applies only to COLLECT')
    return
  }
  if (window) v.add(`${path}window`, 'does not apply to COLLECT: delay says how long to collect')
  if (maxCount < 0 || maxCount > limits.collectedEventsMax) {
    v.add(`${path}max_count`, `must be 1 to ${limits.collectedEventsMax}, or 0 for none`)
  }
}

/** Builds a string that identifies the task's destination, ignoring its headers. */
function formatDestination({ target }: WireTask): string {
  const { webhook, worker, queue } = target ?? {}
  const { connection, rabbitmq, nats, redisStream, kafka, sqs } = queue ?? {}
  const topic =
    rabbitmq?.exchange ?? nats?.subject ?? redisStream?.key ?? kafka?.topic ?? sqs?.queueUrl
  const route = rabbitmq?.routingKey ?? kafka?.key ?? sqs?.messageGroupId
  return JSON.stringify([webhook?.url, worker?.handler, connection, topic, route])
}

/** Validates the jitter and chooses the task's offset within its window, in milliseconds. */
export function chooseJitterMs(
  jitter: WireJitter | null | undefined,
  context: InputContext,
): number {
  if (jitter === null || jitter === undefined) return 0
  const { violations: v, path } = context
  checkDuration({ v, field: `${path}jitter.max` }, jitter.max, jitterRange)
  const maxMs = durationMs(jitter.max) ?? 0
  const mode = jitter.mode ?? 'JITTER_MODE_UNSPECIFIED'
  if (typeof mode !== 'string')
    v.add(`${path}jitter.mode`, `${String(mode)} is unknown: STABLE or RANDOM`)
  if (!(maxMs > 0 && maxMs <= apiLimits.jitterMsMax)) return 0
  const source = context.jitter
  if (source === undefined) return 0
  if (mode === 'JITTER_MODE_RANDOM') return source.random(0, maxMs)
  return hash53(source.stableKey) % maxMs
}

/** Validates a key's length and encoding. It accepts '', so callers must check required keys. */
export function checkConcurrencyKey(v: Violations, field: string, key: string): void {
  const max = apiLimits.keyBytesMax
  if (key === '' || (Buffer.byteLength(key) <= max && key.isWellFormed())) return
  v.add(field, `must be at most ${max} bytes of UTF-8`)
}

/**
 * Parses the key and weight with which the task gets its fair share of the queue. Without them, the
 * task's concurrency key is used, if it has one.
 */
export function parseFairness(
  { fairness }: WireTask,
  { violations: v, path }: InputContext,
): Fairness | undefined {
  if (fairness === null || fairness === undefined) return undefined
  const { key = '', weight = 0 } = fairness
  if (key === '') v.add(`${path}fairness.key`, 'is required: name the tenant that shares the queue')
  checkConcurrencyKey(v, `${path}fairness.key`, key)
  const { fairnessWeightMax: max } = apiLimits
  if (!Number.isInteger(weight) || weight < 0 || weight > max) {
    v.add(`${path}fairness.weight`, `must be 1 to ${max}; 0 stands for 1`)
  }
  return { key, weight: Math.max(1, weight) }
}

export function checkTraceContext(task: WireTask, { violations: v, path }: InputContext): void {
  const { traceContext } = task
  if (traceContext === null || traceContext === undefined) return
  for (const name of ['traceparent', 'tracestate'] as const) {
    const field = `${path}trace_context.${name}`
    checkText({ v, field }, traceContext[name], apiLimits[`${name}CharsMax`])
    if (!/^[\x20-\x7e]*$/.test(traceContext[name] ?? '')) v.add(field, 'must be printable ASCII')
  }
}
