// Checks of what clients send: every violation names the field and how to mend it; all are reported
// at once. Owns: the collector and the checks that several requests share.

import type { RandomInt } from '#base/prng'
import { apiLimits } from '#proto'
import type { BrokerKind } from '#engine/catalog/broker-kinds'
import { type FieldViolation, SchedulerError } from '#engine/kernel/errors'

/** Violations reported at a time. */
const violationsMax = 20

export class Violations {
  private readonly list: FieldViolation[] = []

  add(field: string, description: string): void {
    if (this.list.length < violationsMax) this.list.push({ field, description })
  }

  get any(): boolean {
    return this.list.length > 0
  }

  toError(): SchedulerError {
    const [first] = this.list
    const more = this.list.length > 1 ? ` (and ${this.list.length - 1} more)` : ''
    const message = first === undefined ? 'invalid' : `${first.field}: ${first.description}${more}`
    return new SchedulerError('INVALID_ARGUMENT', message, { violations: [...this.list] })
  }

  /** Throws when something was wrong. */
  check(): void {
    if (this.any) throw this.toError()
  }
}

/** Where in its window a task is: by its name, or drawn. */
export interface JitterSource {
  readonly stableKey: string
  readonly random: RandomInt
}

export interface InputContext {
  readonly violations: Violations
  /** Path of the task in the request, for example "tasks[3]." or "task.". */
  readonly path: string
  readonly nowMs: number
  /** A delay counts from here. Absent: from `nowMs`. */
  readonly latestMs?: number | undefined
  /** Absent: the task has no jitter of its own. */
  readonly jitter?: JitterSource
  /** The template of a schedule's tasks: what is told of schedules may stand in it. */
  readonly isTemplate?: boolean
  /** The kind of a connection of the namespace, if there is one. Absent: nobody looks. */
  readonly connections?: ((id: string) => BrokerKind | undefined) | undefined
  /** What this node takes in. Absent: as by default. */
  readonly payloadBytesMax?: number | undefined
}

export function checkPayload(payload: Uint8Array, context: InputContext): void {
  const { payloadBytesDefaultMax, payloadBytesMax: most } = apiLimits
  const { violations, path, payloadBytesMax: max = payloadBytesDefaultMax } = context
  if (payload.length <= max) return
  const more = max < most ? `an operator can allow up to ${most} by tasks.payloadBytesMax, or ` : ''
  const remedy = `${more}store it elsewhere and send a reference`
  violations.add(`${path}payload`, `has ${payload.length} bytes, at most ${max}: ${remedy}`)
}

/** Said of what a later version honours: refused by name, never ignored. */
export const notYet = 'is not supported by this version yet; leave it out'

export interface Span {
  readonly unset: number
  readonly min: number
  readonly max: number
}

export function checkSpan(
  v: Violations,
  at: { readonly field: string; readonly value: WireTimestamp | null | undefined },
  span: Span,
): number {
  const ms = durationMs(at.value)
  if (ms === undefined) return span.unset
  if (!Number.isSafeInteger(ms) || ms < span.min || ms > span.max) {
    v.add(at.field, `must be ${span.min / 1_000}s to ${span.max / 1_000}s`)
  }
  return ms
}

export interface WireTimestamp {
  readonly seconds?: string | number
  readonly nanos?: number
}

/** Milliseconds, rounded up: a task is never early. Undefined: absent. */
export function timestampMs(value: WireTimestamp | null | undefined): number | undefined {
  if (value === null || value === undefined) return undefined
  return Number(value.seconds ?? 0) * 1_000 + Math.ceil((value.nanos ?? 0) / 1_000_000)
}

export const durationMs = timestampMs

export function toTimestamp(ms: number): WireTimestamp | null {
  if (ms <= 0) return null
  const seconds = Math.floor(ms / 1_000)
  return { seconds: String(seconds), nanos: (ms - seconds * 1_000) * 1_000_000 }
}

export function toDuration(ms: number): WireTimestamp {
  const seconds = Math.floor(ms / 1_000)
  return { seconds: String(seconds), nanos: Math.round((ms - seconds * 1_000) * 1_000_000) }
}

/** A 53-bit hash of a text: two 32-bit FNV-1a lanes, finished by murmur3's mixer. Never 0. */
export function hash53(text: string): number {
  let a = 0x811c9dc5
  let b = 0x9747b28c
  for (let i = 0; i < text.length; i += 1) {
    const c = text.charCodeAt(i)
    a = Math.imul(a ^ c, 0x01000193)
    b = Math.imul(b ^ (c + 0x9e37), 0x5bd1e995)
  }
  const high = mix(a) & 0x1fffff
  const low = mix(b ^ a) >>> 0
  const hash = high * 0x100000000 + low
  return hash === 0 ? 1 : hash
}

/**
 * 21 bits of anything that messages are made of: equal content has equal bits, and other content
 * other ones in all but one of two million cases. The order of a map's keys is nobody's choice, and
 * a time may be computed anew from now by a client that repeats itself: both are left out.
 */
export function contentBits(...parts: readonly unknown[]): number {
  return mix(parts.reduce((bits: number, part) => digested(bits, part), 0x811c9dc5)) & 0x1fffff
}

function digested(bits: number, value: unknown): number {
  if (value instanceof Uint8Array) {
    let h = Math.imul(bits ^ value.length, 0x01000193)
    for (const byte of value) h = Math.imul(h ^ byte, 0x01000193)
    return h
  }
  if (typeof value === 'object' && value !== null) {
    let h = Math.imul(bits ^ 0x7b, 0x01000193)
    const parts = value as Readonly<Record<string, unknown>>
    for (const key of countedKeys(parts)) h = digested(digested(h, key), parts[key])
    return h
  }
  // As of the text `${typeof value} ${value}`, without making it.
  const [type, text] = [typeof value, String(value)]
  const h = Math.imul(bits ^ (type.length + 1 + text.length), 0x01000193)
  return digestedText(Math.imul(digestedText(h, type) ^ 0x20, 0x01000193), text)
}

function digestedText(bits: number, text: string): number {
  let h = bits
  for (let i = 0; i < text.length; i += 1) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193)
  return h
}

/** Messages of a kind come with the same keys in the same order: sorted once each. */
const ordersMax = 1_000
const orders = new Map<string, { readonly of: readonly string[]; readonly order: string[] }>()

/** Those that count, in their order. */
function countedKeys(value: object): readonly string[] {
  const of = Object.keys(value)
  if (Array.isArray(value)) return of
  const [first = ''] = of
  const known = orders.get(first)
  if (known !== undefined && isSameList(known.of, of)) return known.order
  const order = of.filter((key) => !/Time$|^until$/.test(key)).sort()
  if (orders.size >= ordersMax) orders.clear()
  orders.set(first, { of, order })
  return order
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i += 1) if (a[i] !== b[i]) return false
  return true
}

function mix(value: number): number {
  let h = value
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return (h ^ (h >>> 16)) >>> 0
}
