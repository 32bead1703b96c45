// Task definitions as msgpack arrays: the part that commands and stored records share.
// A field's place is for ever; new fields go to the end and older readers ignore them.

import { assert } from '#base/assert'
import {
  type Callback,
  type CallbackEvent,
  countedStates,
  type DefinitionExtra,
  type DeliveryGuarantee,
  type Fairness,
  type RetryPolicy,
  type TaskDefinition,
  type TaskState,
} from '#machine'

/**
 * Of tasks that say nothing of retries. Only their age ends them: a receiver that is away for an
 * hour, a deploy that goes wrong on a Friday evening or a credential that ran out must not cost
 * work, and three days reach over a weekend. Waits grow from a second to ten minutes, so that work
 * goes on soon after the receiver does: a task that fails to its end is tried about 450 times, a
 * cost that a counted number of attempts would save by giving up what could still be done.
 *
 * A definition carries it in full from the moment that its node takes it in, so replicas of every
 * version read the same policy from the same entry.
 */
export const defaultRetryPolicy: RetryPolicy = {
  maxAttempts: 0,
  minBackoffMs: 1_000,
  maxBackoffMs: 600_000,
  multiplierPercent: 200,
  jitterPercent: 20,
  maxAgeMs: 3 * 86_400_000,
}

/**
 * What 0 stands for in a stored definition, for ever: the default of the first release. Its ten
 * attempts were over after eight minutes. Tasks and schedules that were made with it keep it.
 */
export const firstRetryPolicy: RetryPolicy = {
  maxAttempts: 10,
  minBackoffMs: 1_000,
  maxBackoffMs: 3_600_000,
  multiplierPercent: 200,
  jitterPercent: 20,
  maxAgeMs: 3 * 86_400_000,
}

type RetryFields = [number, number, number, number, number, number]

/** [events by code, includesPayload, definition] */
export type CallbackFields = [number[], number, DefinitionFields]

/**
 * [jitterMs, basicSpec, callbacks, concurrencyKey?, [[state, ms], …]?, handler?, fairness?,
 * orderingKey?]; '' is no key, no retentions before a handler are none, and 0 is no handler and no
 * fairness = [key, weight].
 */
type ExtraFields = [
  number,
  Uint8Array,
  CallbackFields[],
  string?,
  [number, number][]?,
  (string | 0)?,
  ([string, number] | 0)?,
  string?,
]

/** [fireAtMs, queue, priority, retry, timeout, startDeadline, guarantee, retention, spec, more?] */
export type DefinitionFields = [
  number,
  string,
  number,
  RetryFields | 0,
  number,
  number,
  number,
  number,
  Uint8Array,
  ExtraFields?,
]

/** Codes of the events of callbacks: their places, for ever. */
export const callbackEvents: readonly CallbackEvent[] = [
  'SUCCESS',
  'ATTEMPT_FAILURE',
  'DEAD_LETTER',
  'CANCELLED',
  'MISSED',
  'CONSECUTIVE_FAILURES',
  'RECOVERY',
]

export function callbackToFields(callback: Callback): CallbackFields {
  const events = callback.events.map((event) => callbackEvents.indexOf(event))
  return [events, callback.includesPayload ? 1 : 0, definitionToFields(callback.definition)]
}

export function callbackFromFields([events, includesPayload, f]: CallbackFields): Callback {
  const named = events.map((code) => {
    const event = callbackEvents[code]
    assert(event !== undefined, 'a stored event of a callback is known')
    return event
  })
  return {
    events: named,
    includesPayload: includesPayload === 1,
    definition: definitionFromFields(f),
  }
}

function extraToFields(extra: DefinitionExtra): ExtraFields {
  const { jitterMs, basicSpec, callbacks, concurrencyKey, retentions } = extra
  const { handler, fairness, orderingKey } = extra
  const fields: ExtraFields = [jitterMs, basicSpec, callbacks.map(callbackToFields)]
  const saysFairness = fairness !== undefined || orderingKey !== undefined
  const saysHandler = handler !== undefined || saysFairness
  const saysMore = retentions !== undefined || saysHandler
  if (concurrencyKey !== undefined || saysMore) fields.push(concurrencyKey ?? '')
  if (saysMore) {
    const kept = retentions ?? []
    fields.push(kept.map(({ state, ms }): [number, number] => [countedStates.indexOf(state), ms]))
  }
  if (saysHandler) fields.push(handler ?? 0)
  if (saysFairness) fields.push(fairness === undefined ? 0 : [fairness.key, fairness.weight])
  if (orderingKey !== undefined) fields.push(orderingKey)
  return fields
}

function extraFromFields(fields: ExtraFields): DefinitionExtra {
  const [jitterMs, basicSpec, callbacks, concurrencyKey = '', kept = [], ...few] = fields
  const [handler = 0, fairness = 0, orderingKey] = few
  const plain = { jitterMs, basicSpec, callbacks: callbacks.map(callbackFromFields) }
  const retentions = kept.map(([code, ms]) => ({ state: stateOfCode(code), ms }))
  const saysKept = fields[4] !== undefined && (fields[5] === undefined || kept.length > 0)
  return {
    ...plain,
    ...(handler === 0 ? {} : { handler }),
    ...(fairness === 0 ? {} : { fairness: fairnessOf(fairness) }),
    ...(orderingKey === undefined ? {} : { orderingKey }),
    ...(concurrencyKey === '' ? {} : { concurrencyKey }),
    ...(saysKept ? { retentions } : {}),
  }
}

const fairnessOf = ([key, weight]: readonly [string, number]): Fairness => ({ key, weight })

function stateOfCode(code: number): TaskState {
  const state = countedStates[code]
  assert(state !== undefined, 'a stored state is known')
  return state
}

const guarantees: readonly DeliveryGuarantee[] = ['AT_LEAST_ONCE', 'AT_MOST_ONCE']

function retryToFields(retry: RetryPolicy): RetryFields | 0 {
  if (isSame(retry, firstRetryPolicy)) return 0
  return [
    retry.maxAttempts,
    retry.minBackoffMs,
    retry.maxBackoffMs,
    retry.multiplierPercent,
    retry.jitterPercent,
    retry.maxAgeMs,
  ]
}

function retryFromFields(fields: RetryFields | 0): RetryPolicy {
  if (fields === 0) return firstRetryPolicy
  const retry = {
    maxAttempts: fields[0],
    minBackoffMs: fields[1],
    maxBackoffMs: fields[2],
    multiplierPercent: fields[3],
    jitterPercent: fields[4],
    maxAgeMs: fields[5],
  }
  // Most tasks have this one: a million of them need not hold it a million times.
  return isSame(retry, defaultRetryPolicy) ? defaultRetryPolicy : retry
}

function isSame(one: RetryPolicy, other: RetryPolicy): boolean {
  if (one === other) return true
  return (
    one.maxAttempts === other.maxAttempts &&
    one.minBackoffMs === other.minBackoffMs &&
    one.maxBackoffMs === other.maxBackoffMs &&
    one.multiplierPercent === other.multiplierPercent &&
    one.jitterPercent === other.jitterPercent &&
    one.maxAgeMs === other.maxAgeMs
  )
}

export function definitionToFields(definition: TaskDefinition): DefinitionFields {
  const { retry, extra } = definition
  const fields: DefinitionFields = [
    definition.fireAtMs,
    definition.queue,
    definition.priority,
    retryToFields(retry),
    definition.attemptTimeoutMs,
    definition.startDeadlineMs,
    guarantees.indexOf(definition.guarantee),
    definition.retentionMs,
    definition.spec,
  ]
  if (extra !== undefined) fields.push(extraToFields(extra))
  return fields
}

export function definitionFromFields(fields: DefinitionFields): TaskDefinition {
  const guarantee = guarantees[fields[6]]
  assert(guarantee !== undefined, 'a stored delivery guarantee is known')
  const definition: TaskDefinition = {
    fireAtMs: fields[0],
    queue: fields[1],
    priority: fields[2],
    retry: retryFromFields(fields[3]),
    attemptTimeoutMs: fields[4],
    startDeadlineMs: fields[5],
    guarantee,
    retentionMs: fields[7],
    spec: fields[8],
  }
  const extra = fields[9]
  return extra === undefined ? definition : { ...definition, extra: extraFromFields(extra) }
}
