// Interprets the status and headers of a webhook response: the outcome, Retry-After, a request to
// snooze the task, and a promise to report the result later.

import { apiLimits } from '#proto/limits'
import type { AttemptReport } from '../attempt.ts'

export type AnswerHeaders = Readonly<Record<string, string | readonly string[] | undefined>>

export type Outcome = AttemptReport['outcome']

/** Cap on the delay that a receiver can request. */
export const retryAfterMsMax = 7 * 24 * 60 * 60 * 1_000

/** The maximum stored length of a response's content type. */
const contentTypeCharsMax = 255

export function classifyResponse(status: number, headers: AnswerHeaders): Outcome {
  if (status >= 200 && status < 300) return 'SUCCEEDED'
  if (isMarkedNonRetryable(headers)) return 'FAILED_PERMANENT'
  return isRetryable(status) ? 'FAILED_RETRYABLE' : 'FAILED_PERMANENT'
}

/**
 * Returns whether a server may have given up reading the request. Go's server then answers 400
 * rather than 408, and so do most handlers that cannot read their body.
 */
export function mayBeReadTimeout(status: number, headers: AnswerHeaders): boolean {
  return (
    (status === 400 || status === 408) &&
    firstHeaderValue(headers['connection'])?.toLowerCase() === 'close' &&
    !isMarkedNonRetryable(headers)
  )
}

/** Returns whether the receiver asks not to be retried. */
function isMarkedNonRetryable(headers: AnswerHeaders): boolean {
  return firstHeaderValue(headers['webhook-nonretryable'])?.trim().toLowerCase() === 'true'
}

/**
 * These statuses reject the request's form, size or type, which no retry changes. All others may be
 * transient: an expired key or a wrong clock (401, 403), a deploy or a maintenance page (404, 405),
 * a lock (409, 423). Redirects are not followed, but may be gone next time.
 */
const permanentFailureStatuses: ReadonlySet<number> = new Set([
  ...[400, 406, 410, 411, 412, 413, 414, 415, 416, 417, 422, 426, 428, 431, 451],
])

const isRetryable = (status: number): boolean => !permanentFailureStatuses.has(status)

export function describeErrorResponse(
  status: number,
  outcome: Outcome,
  headers: AnswerHeaders,
): string {
  if (outcome === 'SUCCEEDED') return ''
  if (status >= 300 && status < 400) {
    const to = firstHeaderValue(headers['location'])
    // A redirect to HTTPS or to a final slash repeats the query, and this text reaches the log.
    const where = to === undefined ? '' : ` to ${to.replace(/\?.+/s, '?(hidden)').slice(0, 200)}`
    return `the receiver answered ${status}, a redirect${where}: redirects are not followed`
  }
  if (status === 410) return 'the receiver answered 410: it is gone for good'
  const wasAsked = outcome === 'FAILED_PERMANENT' && isRetryable(status)
  return `the receiver answered ${status}${wasAsked ? ' and asked not to be tried again' : ''}`
}

/** Returns the delay that the Retry-After header asks for, or 0 if there is none. */
export function retryAfterMs(headers: AnswerHeaders, nowMs: number): number {
  const after = firstHeaderValue(headers['retry-after'])
  const waitMs = after === undefined ? 0 : parseRetryAfter(after.trim(), nowMs)
  return waitMs > 0 ? Math.min(Math.ceil(waitMs), retryAfterMsMax) : 0
}

/**
 * Returns the snooze that `task-snooze-until` asks for. Returns 0 if there is none, or if the
 * response is marked as non-retryable.
 */
export function snoozeMs(headers: AnswerHeaders, nowMs: number): number {
  const until = firstHeaderValue(headers['task-snooze-until'])
  if (until === undefined || isMarkedNonRetryable(headers)) return 0
  const waitMs = parseInstant(until.trim()) - nowMs
  if (waitMs <= 0) return 0
  return Math.min(Math.max(Math.ceil(waitMs), apiLimits.snoozeMsMin), apiLimits.snoozeMsMax)
}

function parseRetryAfter(text: string, nowMs: number): number {
  if (/^\d+$/.test(text)) return Number(text) * 1_000
  // Check for one of the three forms of an HTTP date first, because Date.parse accepts many other
  // strings.
  const isDate = /^[A-Z][a-z]{2,8},? .{15,30}$/.test(text)
  const ms = isDate ? Date.parse(text.endsWith(' GMT') ? text : `${text} GMT`) : Number.NaN
  return Number.isNaN(ms) ? 0 : ms - nowMs
}

/** Parses an RFC 3339 time into Unix milliseconds. Returns 0 for any other text. */
function parseInstant(text: string): number {
  if (!/^\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:\d\d)$/.test(text)) return 0
  const ms = Date.parse(text.toUpperCase())
  return Number.isNaN(ms) ? 0 : ms
}

/** The longest that a receiver may take to report. */
export const reportMsMax = 7 * 24 * 60 * 60 * 1_000

/**
 * The time to report if `task-report-within` is malformed. The attempt does not fail then, because
 * the receiver has already accepted the work.
 */
const reportMsDefault = 60 * 60 * 1_000

/**
 * Returns the time within which the receiver promises to report, from a 202 response with
 * `task-report-within: <seconds>`. Returns 0 for any other response.
 */
export function reportWithinMs(status: number, headers: AnswerHeaders): number {
  const within = firstHeaderValue(headers['task-report-within'])
  if (status !== 202 || within === undefined) return 0
  const seconds = /^\s*(\d+(?:\.\d+)?)\s*s?\s*$/i.exec(within)?.[1] ?? ''
  const ms = Math.ceil(Number(seconds) * 1_000) || reportMsDefault
  return Math.min(Math.max(ms, 1_000), reportMsMax)
}

/**
 * Returns whether a response with malformed headers may promise a report in those that were not
 * parsed. `unread` is their text, if it is known.
 */
export function mayHidePromise(status: number, headers: AnswerHeaders, unread?: string): boolean {
  if (status !== 202 || reportWithinMs(status, headers) !== 0) return false
  return unread === undefined || /task-report-within/i.test(unread)
}

/** Returns the response's content type, truncated to the stored length. */
export function contentTypeOf(headers: AnswerHeaders): string {
  return (firstHeaderValue(headers['content-type']) ?? '').slice(0, contentTypeCharsMax)
}

function firstHeaderValue(value: string | readonly string[] | undefined): string | undefined {
  return typeof value === 'object' ? value[0] : value
}
