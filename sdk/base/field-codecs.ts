// Hand-written conversions and checks for the fields that the SDK's code generator cannot handle.
// The code in sdk/generated calls them.

import { stringifyExactJson } from '../../proto/read/exact-json.ts'
import type { MessageInputs, MessageOutputs } from '../../proto/index.ts'
import { invalidArgument } from './errors.ts'
import { findJsonLoss, formatPath, type Loss, newSurvey } from './json-loss.ts'
import { definedKeys, msOf, noBytes, shortName, wireDuration } from './wire-values.ts'

/** Bytes are sent unchanged, strings as UTF-8 (by default `text/plain`), anything else as JSON. */
export type Payload = Uint8Array | string | number | bigint | boolean | object | null

/** An HTTP status, or an inclusive range of statuses. */
export type HttpStatuses = number | readonly [first: number, last: number]

export type TargetKind = 'webhook' | 'queue' | 'worker'

export function payloadOf(input: { readonly payload?: Payload; readonly contentType?: string }): {
  payload: Uint8Array
  contentType: string
} {
  const { payload } = input
  const given = input.contentType
  if (payload === undefined) return { payload: noBytes, contentType: given ?? '' }
  if (payload instanceof Uint8Array) return { payload, contentType: given ?? '' }
  if (typeof payload === 'string') {
    const contentType = given ?? (payload === '' ? '' : 'text/plain; charset=utf-8')
    return { payload: Buffer.from(payload), contentType }
  }
  if (payload instanceof ArrayBuffer) {
    return { payload: new Uint8Array(payload), contentType: given ?? '' }
  }
  return {
    payload: Buffer.from(serializePayload(payload)),
    contentType: given ?? 'application/json',
  }
}

/** Serializes a payload, and refuses one with a part that JSON would empty, such as a Set. */
function serializePayload(payload: unknown): string {
  let text: string | undefined
  let loss: Loss | undefined
  try {
    // This throws on a circular value, so the search below ends without a limit.
    text = stringifyExactJson(payload)
    loss = findJsonLoss(payload, newSurvey(), Infinity)
  } catch (error) {
    throw invalidArgument('payload', `can not be written as JSON: ${(error as Error).message}`)
  }
  if (text === undefined) throw invalidArgument('payload', 'can not be written as JSON')
  if (loss === undefined) return text
  const advice = loss.what.endsWith('Promise')
    ? 'await it'
    : 'give a list, a plain object, text, a finite number or null'
  const field = formatPath(['payload', ...loss.path])
  throw invalidArgument(field, `${loss.what}, which JSON cannot hold: ${advice}`)
}

type Targets = { readonly [Kind in 'webhook' | 'message' | 'worker']?: unknown }

export function requireOneTarget({ webhook, message, worker }: Targets): void {
  if (message === undefined && worker === undefined) {
    if (typeof webhook === 'string' || (typeof webhook === 'object' && webhook !== null)) return
    const fix = 'give a URL, or an object with "url"'
    throw invalidArgument('webhook', `is required, or message, or worker: ${fix}`)
  }
  if (webhook !== undefined) {
    throw invalidArgument(message ? 'message' : 'worker', 'and webhook are two targets: give one')
  }
  if (message !== undefined && worker !== undefined) {
    throw invalidArgument('message', 'and worker are two targets: give one')
  }
}

/** Checks that a broker message sets exactly one of the destination fields in `kinds`. */
export function requireOneDestination(message: object, kinds: readonly string[]): void {
  const { length } = definedKeys(message).filter((name) => kinds.includes(name))
  if (length !== 1) throw invalidArgument('message', `has ${length} destinations; give one`)
}

export function wireStatusRange(statuses: HttpStatuses): MessageInputs['HttpStatusRange'] {
  const [first, last] = typeof statuses === 'number' ? [statuses, statuses] : statuses
  return { first, last }
}

export function statusRangeOf({ first, last }: MessageOutputs['HttpStatusRange']): HttpStatuses {
  return last > first ? [first, last] : first
}

type WireAge = MessageInputs['StateRetention']

export function wireAges(msByState: object | undefined, field: string): WireAge[] {
  return Object.entries(msByState ?? {}).map(([state, ms]) => ({
    state: `TASK_STATE_${state}` as NonNullable<WireAge['state']>,
    maxAge: wireDuration(ms as number, `${field}.${state}`),
  }))
}

export function agesOf(ages: readonly MessageOutputs['StateRetention'][]): Record<string, number> {
  return Object.fromEntries(
    ages.map(({ state, maxAge }) => [shortName('TASK_STATE_', state), msOf(maxAge) ?? 0]),
  )
}

export function skipCountsOf(all: readonly MessageOutputs['SkipCount'][]): Record<string, number> {
  return Object.fromEntries(
    all.map(({ reason, count }) => [shortName('SKIP_REASON_', reason), Number(count)]),
  )
}
