// What a handler gives back, as it is sent and stored.
// Owns: that whatever a handler returned can be sent by any server.  Does not: send it.
//   RECEIVER-9. A handler that returned has done the work, unless its answer has a status from 300
//       on: what of the answer can not be sent is left out, and told to `onError`.

import { apiLimits } from '../../proto/limits.ts'
import { isAnswer, keptResultOf } from '../kept-result.ts'

/**
 * Nothing is `{ status: 204 }`. A status from 200 to 299 says that it is done, for good. A
 * `Response` is an answer, too.
 */
export interface Answer {
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  /** Bytes, text and streams as they are; all else as JSON. Cut after 64 KiB. */
  readonly body?: unknown
}

export interface WireAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

/** More than schedd keeps, so that it marks as cut what is cut here. */
const bodyBytesMax = apiLimits.responseBytesMax + 4
/** Of all headers: clients refuse answers with many. */
const headerCharsMax = 8 * 1024

const noBytes = new Uint8Array()
const bodiless: ReadonlySet<number> = new Set([204, 205, 304])

/** `tell` hears what was left out. Never rejects. */
export async function wireAnswerOf(
  returned: unknown,
  tell: (why: string) => void,
): Promise<WireAnswer> {
  try {
    const answer = (typeof returned === 'object' ? returned : null) ?? {}
    const { status: given, headers: named, body } = answer as Record<string, unknown>
    const isEmpty = body === undefined || body === null
    const status = statusOf(given, tell) ?? (isEmpty ? 204 : 200)
    const headers = headersOf(named, tell)
    if (isEmpty || bodiless.has(status)) return { status, headers, body: noBytes }
    // It is decoded when it is read.
    if (isAnswer(answer)) delete headers['content-encoding']
    const { data, contentType } = await keptResultOf(body, bodyBytesMax)
    return { status, headers: { 'content-type': contentType, ...headers }, body: data }
  } catch (error) {
    tell(`the answer was left out: ${String(error)}`)
    return { status: 204, headers: {}, body: noBytes }
  }
}

function statusOf(given: unknown, tell: (why: string) => void): number | undefined {
  if (given === undefined) return undefined
  const status = typeof given === 'string' ? Number(given) : given
  if (Number.isInteger(status) && Number(status) >= 200 && Number(status) <= 599) {
    return Number(status)
  }
  const shown = typeof given === 'number' || typeof given === 'string' ? given : typeof given
  tell(`the status ${shown} is not between 200 and 599: the work counts as done`)
  return undefined
}

/** Those that frame a message are the server's. */
const framing: ReadonlySet<string> = new Set([
  'connection',
  'content-length',
  'keep-alive',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
])

/** In lower case, without what servers refuse to send. */
function headersOf(named: unknown, tell: (why: string) => void): Record<string, string> {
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
    else tell(`the header ${name} was left out: it can not be sent`)
  }
  return headers
}

/**
 * Whether schedd takes it for the end of the task. One that will be reported later is none: should
 * the report not come, the next attempt has to work.
 */
export function isFinal({ status, headers }: WireAnswer): boolean {
  const isLater = status === 202 && headers['task-report-within'] !== undefined
  return status >= 200 && status < 300 && !isLater
}

interface StoredAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly base64: string
}

export function storedOf({ status, headers, body }: WireAnswer): string {
  const stored: StoredAnswer = { status, headers, base64: Buffer.from(body).toString('base64') }
  return JSON.stringify(stored)
}

export function answerOfStored(text: string): WireAnswer {
  const { status, headers, base64 } = JSON.parse(text) as StoredAnswer
  // Earlier versions stored headers as they were given.
  return { status, headers: headersOf(headers, () => {}), body: Buffer.from(base64, 'base64') }
}
