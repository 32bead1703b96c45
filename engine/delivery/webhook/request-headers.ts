// The headers of a webhook request. A user's header can never replace one of schedd's other than
// `User-Agent`, set a hop-by-hop header, or inject a line break.

import type { SignedHead, SigningKey } from '#engine/catalog/secrets/signing-key'
import { version } from '#engine/kernel/version'
import type { Content, WebhookAttempt } from '../attempt.ts'

const userAgent = `schedd/${version}`

// Hop-by-hop headers (RFC 9110, 7.6.1), and those that the HTTP client sets.
const connectionHeaders: ReadonlySet<string> = new Set(
  (
    'connection content-length expect host http2-settings keep-alive proxy-authenticate ' +
    'proxy-authorization proxy-connection te trailer transfer-encoding upgrade'
  ).split(' '),
)

const ownHeaders: ReadonlySet<string> = new Set(
  'content-type idempotency-key schedule-id scheduled-time trigger-source user-agent'.split(' '),
)

/** Returns whether a user's header with this name is dropped. `name` must be in lower case. */
export function isReservedHeader(name: string): boolean {
  return (
    ownHeaders.has(name) ||
    connectionHeaders.has(name) ||
    name.startsWith('webhook-') ||
    name.startsWith('task-')
  )
}

/** Works like `isReservedHeader`, for the headers of a webhook's own definition. */
export function isReservedInWebhook(name: string): boolean {
  return name !== 'user-agent' && isReservedHeader(name)
}

const validName = /^[A-Za-z0-9!#$%&'*+.^_`|~-]+$/
// A value may contain visible Latin-1 characters, spaces and tabs, but no line breaks or other
// control characters.
const validValue = /^[\t\x20-\x7e\x80-\xff]*$/

/** Carries the token with which the receiver can report the outcome later. */
export const reportTokenHeader = 'task-report-token'

const noKeys: readonly SigningKey[] = []

/** Says why a webhook's content type or own headers cannot be sent, or returns ''. */
export function explainInvalidHeader({ contentType, headers }: Content): string {
  if (!validValue.test(contentType)) return 'the content type can not be in a header'
  for (const name in headers) {
    if (!validName.test(name)) return `${JSON.stringify(name)} can not be the name of a header`
    if (!validValue.test(headers[name] ?? '') && !isReservedInWebhook(name.toLowerCase()))
      return `the value of header ${name} has a character not allowed there`
  }
  return ''
}

/**
 * Returns the headers as alternating names and values, with one signature per key. The webhook must
 * have passed `explainInvalidHeader`.
 */
export function buildWebhookHeaders(
  attempt: WebhookAttempt,
  wallMs: number,
  keys: readonly SigningKey[] = noKeys,
): string[] {
  const { taskId, renewedKey: idempotencyKey = taskId, webhook, stamp } = attempt
  const id = toMessageId(idempotencyKey)
  const timestamp = `${Math.floor(wallMs / 1_000)}`
  const headers = [
    'user-agent',
    userAgent,
    'webhook-id',
    id,
    'webhook-timestamp',
    timestamp,
    // The key is the same for all attempts. For a run of a schedule, the task id consists of the
    // schedule's id and the nominal time.
    'idempotency-key',
    idempotencyKey,
    'task-attempt',
    `${attempt.attempt}`,
    'task-fencing-token',
    `${attempt.token}`,
    'scheduled-time',
    formatInstant(attempt.scheduledMs),
  ]
  const isSigned = keys.length > 0
  if (isSigned)
    headers.push('webhook-signature', signWithAll(keys, { id, timestamp }, webhook.body))
  if (stamp !== undefined) {
    headers.push('task-stamp', stamp)
    if (isSigned) headers.push('task-stamp-signature', signStamp(keys, { id, timestamp }, stamp))
  }
  if (attempt.maxAttempts > 0) headers.push('task-max-attempts', `${attempt.maxAttempts}`)
  if (attempt.scheduleId !== '') headers.push('schedule-id', attempt.scheduleId)
  if (attempt.awaited !== undefined) headers.push('task-awaited', attempt.awaited)
  if (webhook.trace !== undefined) {
    const { traceparent, tracestate } = webhook.trace
    if (traceparent !== '') headers.push('traceparent', traceparent)
    if (tracestate !== '') headers.push('tracestate', tracestate)
  }
  if (webhook.contentType !== '') headers.push('content-type', webhook.contentType)
  addUserHeaders(headers, webhook.headers)
  return headers
}

function signWithAll(keys: readonly SigningKey[], head: SignedHead, body: Uint8Array): string {
  let signatures = ''
  for (let at = 0; at < keys.length; at += 1)
    signatures += (at === 0 ? '' : ' ') + (keys[at] as SigningKey).sign(head, body)
  return signatures
}

/**
 * Standard Webhooks signs no further headers. Without a signature of its own, whoever replays a
 * request could have it run again by changing its stamp. The signed time is no number, so that this
 * signature cannot pass for that of a request.
 */
function signStamp(
  keys: readonly SigningKey[],
  { id, timestamp }: SignedHead,
  stamp: string,
): string {
  return signWithAll(keys, { id, timestamp: `stamp-${timestamp}` }, Buffer.from(stamp))
}

/**
 * Escapes full stops, which separate the signed fields: one inside a field would make the signature
 * ambiguous. Task ids never contain `%`.
 */
function toMessageId(taskId: string): string {
  return taskId.includes('.') ? taskId.replaceAll('.', '%2E') : taskId
}

function addUserHeaders(headers: string[], userHeaders: Content['headers']): void {
  for (const name in userHeaders) {
    const value = userHeaders[name] ?? ''
    const lowerName = name.toLowerCase()
    if (lowerName === 'user-agent') headers[headers.indexOf(lowerName) + 1] = value
    else if (!isReservedHeader(lowerName)) headers.push(name, value)
  }
}

// Attempts in a burst share their due time, so the last text is cached.
let lastInstantMs = Number.NaN
let lastInstantText = ''

/** Formats a time as RFC 3339, with milliseconds. */
export function formatInstant(ms: number): string {
  if (ms !== lastInstantMs) {
    lastInstantMs = ms
    lastInstantText = new Date(ms).toISOString()
  }
  return lastInstantText
}
