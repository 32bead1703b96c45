// Converts a webhook handler's return value into an HTTP response (an answer) that any server can
// send and that a dedupe store can save.
//   RECEIVER-9. A handler that returned has done the work, unless its status is 300 or more. Parts
//       of the response that cannot be sent are dropped, and reported to `onError`.

import { apiLimits } from '../../proto/limits.ts'
import { encodeResult, isFetchResponse } from '../base/handler-result.ts'

/**
 * A handler's response. The status defaults to 200, or to 204 without a body. A 2xx status marks
 * the work as done, so that the handler does not run again for this task.
 */
export interface Answer {
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  /**
   * The response body. Bytes, text and streams are sent as they are, and anything else as JSON. It
   * is truncated after 64 KiB.
   */
  readonly body?: unknown
}

export interface WireAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

/**
 * This is slightly more than schedd stores, so that schedd still notices that a body was truncated.
 */
const bodyBytesMax = apiLimits.responseBytesMax + 4
/** The limit for all headers together. HTTP clients reject responses with very large headers. */
const headerCharsMax = 8 * 1024

const noBytes = new Uint8Array()
const bodiless: ReadonlySet<number> = new Set([204, 205, 304])

/**
 * Builds the response for a handler's return value, and reports dropped parts to `warn`. It never
 * rejects.
 */
export async function buildWireAnswer(
  returned: unknown,
  warn: (why: string) => void,
): Promise<WireAnswer> {
  try {
    const answer = (typeof returned === 'object' ? returned : null) ?? {}
    const { status: given, headers: named, body } = answer as Record<string, unknown>
    const isEmpty = body === undefined || body === null
    const status = parseStatus(given, warn) ?? (isEmpty ? 204 : 200)
    const headers = sanitizeHeaders(named, warn)
    if (isEmpty || bodiless.has(status)) return { status, headers, body: noBytes }
    // Reading a fetch response decompresses its body.
    if (isFetchResponse(answer)) delete headers['content-encoding']
    const { data, contentType } = await encodeResult(body, bodyBytesMax)
    return { status, headers: { 'content-type': contentType, ...headers }, body: data }
  } catch (error) {
    warn(`the answer was left out: ${String(error)}`)
    return { status: 204, headers: {}, body: noBytes }
  }
}

function parseStatus(given: unknown, warn: (why: string) => void): number | undefined {
  if (given === undefined) return undefined
  const status = typeof given === 'string' ? Number(given) : given
  if (Number.isInteger(status) && Number(status) >= 200 && Number(status) <= 599) {
    return Number(status)
  }
  const shown = typeof given === 'number' || typeof given === 'string' ? given : typeof given
  warn(`the status ${shown} is not between 200 and 599: the work counts as done`)
  return undefined
}

/** The HTTP server sets these itself. */
const framing: ReadonlySet<string> = new Set([
  'connection',
  'content-length',
  'keep-alive',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
])

/** Lower-cases the names, and drops headers that servers refuse to send. */
function sanitizeHeaders(named: unknown, warn: (why: string) => void): Record<string, string> {
  const headers: Record<string, string> = {}
  if (typeof named !== 'object' || named === null) return headers
  const pairs =
    Symbol.iterator in named ? (named as Iterable<[unknown, unknown]>) : Object.entries(named)
  let chars = 0
  for (const [given, value] of pairs) {
    const name = String(given).toLowerCase()
    if (framing.has(name) || value === undefined || value === null) continue
    const text = String(value)
    chars += name.length + text.length
    const isSendable = /^[\w!#$%&'*+.^`|~-]+$/.test(name) && /^[\t\x20-\x7e\x80-\xff]*$/.test(text)
    if (isSendable && chars <= headerCharsMax) headers[name] = text
    else warn(`the header ${name} was left out: it can not be sent`)
  }
  return headers
}

/**
 * Whether the response completes the task. A promise to report later does not: if the report never
 * comes, the next attempt must run the handler.
 */
export function isFinal({ status, headers }: WireAnswer): boolean {
  const isLater = status === 202 && headers['task-report-within'] !== undefined
  return status >= 200 && status < 300 && !isLater
}

type StoredAnswer = Omit<WireAnswer, 'body'> & {
  readonly base64: string
  /** The stamp of the task that was answered (stamp.ts). */
  readonly stamp?: string | undefined
}

export function serializeAnswer({ status, headers, body }: WireAnswer, stamp?: string): string {
  const base64 = Buffer.from(body).toString('base64')
  return JSON.stringify({ status, headers, base64, stamp } satisfies StoredAnswer)
}

export const parseStoredStamp = (text: string): string | undefined =>
  (JSON.parse(text) as StoredAnswer).stamp

export function parseStoredAnswer(text: string): WireAnswer {
  const { status, headers, base64 } = JSON.parse(text) as StoredAnswer
  // Earlier versions stored headers as they were given.
  return {
    status,
    headers: sanitizeHeaders(headers, () => {}),
    body: Buffer.from(base64, 'base64'),
  }
}
