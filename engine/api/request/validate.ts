// Validation that several requests share. A violation names the field and the remedy, and all
// violations of a request are reported together.

import type { RandomInt } from '#base/prng'
import type { BrokerKind } from '#engine/catalog/broker-kinds'
import { defaultNamespace } from '#engine/kernel/default-names'
import { Violations } from '#engine/kernel/violations'
import { durationMs, type WireTimestamp } from '#engine/kernel/wire-time'
import { apiLimits, namePatterns } from '#proto'

/**
 * The inputs for choosing a task's offset in its jitter window, which is either a hash of
 * `stableKey` or a random number.
 */
interface JitterSource {
  readonly stableKey: string
  readonly random: RandomInt
}

export interface InputContext {
  readonly violations: Violations
  /** The task's path in the request, for error messages. Examples are "tasks[3]." and "task.". */
  readonly path: string
  readonly nowMs: number
  /** The time from which a task's delay is counted. It defaults to `nowMs`. */
  readonly latestMs?: number | undefined
  /** The source of the jitter offset. If it is absent, no jitter is applied to the task. */
  readonly jitter?: JitterSource
  /** Looks up the kind of a broker connection. If it is absent, connections are not checked. */
  readonly connections?: ((id: string) => BrokerKind | undefined) | undefined
  /** This node's limit on the payload size. If it is absent, the default limit applies. */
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

export function tooMany(list: readonly unknown[], max: number): string {
  return `has ${list.length} entries, at most ${max} are allowed`
}

/** Returns a required message field, or throws all violations so far. */
export function required<T>(v: Violations, field: string, value: T | null | undefined): T {
  if (value !== null && value !== undefined) return value
  v.add(field, 'is required')
  throw v.toError()
}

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

export function checkNamespace(v: Violations, field: string, value: string | undefined): string {
  if (value === undefined || value === '') return defaultNamespace
  if (!namePatterns.namespace.test(value)) v.add(field, 'must be 1 to 63 of [a-z0-9-]')
  return value
}

export function checkTaskId(v: Violations, field: string, value = ''): string {
  if (value === '') v.add(field, 'is required')
  else if (!namePatterns.existingTaskId.test(value)) {
    v.add(field, 'must be 1 to 200 of [A-Za-z0-9_.:~-], and may continue after an "@"')
  }
  return value
}

/** Refuses to give a new task or resource an id that clients remove from the path of a URL. */
export function checkNewId(v: Violations, field: string, id: string | undefined): void {
  if (id === '.' || id === '..')
    v.add(field, `cannot be "${id}", which no URL can hold; add a letter`)
}

export function checkRequestId(v: Violations, value = '', field = 'request_id'): string {
  if (value !== '' && !namePatterns.requestId.test(value)) {
    v.add(field, 'must be 1 to 128 visible ASCII characters')
  }
  return value
}
