// What became of a worker's attempt, as executors report it.
// Owns: the checks of what a worker says, and what is said of one that says nothing.

import type { AttemptReport } from '#engine/delivery/attempt'
import { retryAfterMsMax } from '#engine/delivery/webhook/response-rules'
import type { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs, type WireTimestamp } from '#engine/kernel/wire-time'
import { apiLimits } from '#proto'
import { checkSpan } from '../request/validate.ts'

export interface WireCompleted {
  readonly data?: Uint8Array
  readonly contentType?: string
  readonly truncated?: boolean
}

export interface WireFailed {
  readonly message?: string
  readonly errorType?: string
  readonly stack?: string
  readonly permanent?: boolean
  readonly retryAfter?: WireTimestamp | null
}

export interface WireSnoozed {
  readonly delay?: WireTimestamp | null
  readonly until?: WireTimestamp | null
  readonly resetAttempts?: boolean
}

/** Characters of an error type, for the retry rules. */
const errorTypeCharsMax = 128
/** Bytes of a stack that are kept. */
const stackBytesMax = 8 * 1024
/** For how long a worker may put a task off. */
const snoozeMsMin = 1_000
const snoozeMsMax = 366 * 86_400_000
const progressBytesMax = 1_024

const nothing = new Uint8Array(0)

function ended(nowMs: number): Omit<AttemptReport, 'outcome'> {
  const said = { status: 0, error: '', response: nothing, retryAfterMs: 0 }
  return { ...said, startedAtMs: nowMs, endedAtMs: nowMs }
}

/** The work is done: what is too long is cut, never refused. */
export function completed(said: WireCompleted, nowMs: number): AttemptReport {
  const { data = nothing, contentType = '', truncated = false } = said
  const max = apiLimits.responseBytesMax
  const details = {
    kind: 'NONE',
    errorType: '',
    truncated: truncated || data.length > max,
    contentType: contentType.slice(0, apiLimits.contentTypeCharsMax) || 'application/json',
  } as const
  return { ...ended(nowMs), outcome: 'SUCCEEDED', response: data.subarray(0, max), details }
}

export function failed(said: WireFailed, v: Violations, nowMs: number): AttemptReport {
  const { message = '', stack = '', permanent = false, retryAfter } = said
  const errorType = (said.errorType ?? '').slice(0, errorTypeCharsMax)
  const retryAfterMs = checkSpan(
    v,
    { field: 'failed.retry_after', value: retryAfter },
    { unset: 0, min: 0, max: retryAfterMsMax },
  )
  const bytes = Buffer.from(stack)
  return {
    ...ended(nowMs),
    outcome: permanent ? 'FAILED_PERMANENT' : 'FAILED_RETRYABLE',
    error: message === '' ? 'the worker reported a failure without a message' : message,
    response: bytes.subarray(0, stackBytesMax),
    retryAfterMs,
    details: {
      kind: 'WORKER',
      errorType,
      truncated: bytes.length > stackBytesMax,
      contentType: stack === '' ? '' : 'text/plain',
    },
  }
}

export function snoozed(said: WireSnoozed, v: Violations, nowMs: number): AttemptReport {
  const delayMs = durationMs(said.delay)
  const untilMs = timestampMs(said.until)
  if ((delayMs === undefined) === (untilMs === undefined)) {
    v.add('snoozed.delay', 'give delay or until, one of them')
  }
  const backoffMs = delayMs ?? Math.max(snoozeMsMin, (untilMs ?? 0) - nowMs)
  if (!(backoffMs >= snoozeMsMin && backoffMs <= snoozeMsMax)) {
    const field = delayMs === undefined ? 'snoozed.until' : 'snoozed.delay'
    v.add(field, 'must be 1 second to 366 days from now')
  }
  return {
    ...ended(nowMs),
    outcome: 'SNOOZED',
    backoffMs,
    resetsAttempts: said.resetAttempts === true,
    agesAnew: true,
  }
}

/** Cut, not refused: with the word of how far it is a worker would lose its lease. */
export function keptProgress(progress: string | undefined): string | undefined {
  if (progress === undefined || Buffer.byteLength(progress) <= progressBytesMax) return progress
  // As a stream decodes: a character that is cut through waits for its rest.
  return new TextDecoder().decode(Buffer.from(progress).subarray(0, progressBytesMax), {
    stream: true,
  })
}

/** The receiver of a webhook goes on, and will report within `withinMs`. */
export function accepted(nowMs: number, withinMs: number): AttemptReport {
  return { ...ended(nowMs), outcome: 'ACCEPTED', backoffMs: withinMs }
}

/** The handler was never called. */
export function notBegun(nowMs: number, why: string): AttemptReport {
  return { ...ended(nowMs), outcome: 'NOT_SENT', error: `never begun: ${why}` }
}

/** The worker came back without it: nobody knows how far it came. */
export function vanished(nowMs: number): AttemptReport {
  const error = 'the worker connected again and holds the lease no more'
  return { ...ended(nowMs), outcome: 'BROKEN_OFF', error, details: lostDetails }
}

export function timedOut(nowMs: number): AttemptReport {
  const error = 'the worker did not end it within the attempt timeout'
  return { ...ended(nowMs), outcome: 'TIMED_OUT', error, details: timeoutDetails }
}

const lostDetails = {
  kind: 'LEASE_LOST',
  errorType: '',
  contentType: '',
  truncated: false,
} as const
const timeoutDetails = { ...lostDetails, kind: 'TIMEOUT' } as const
