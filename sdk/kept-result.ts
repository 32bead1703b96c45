// What a handler gave back, as bytes that can be kept. The work is done by then: whatever it is, it
// becomes a result, cut where it is long, or a note that says why there is none.
// Owns: bytes, media type and bound of results.  Does not: run handlers, send anything.
//   CLIENT-13. No result makes done work a failure.

import { apiLimits } from '../proto/limits.ts'

export interface KeptResult {
  readonly data: Uint8Array
  /** '' : there is no data. */
  readonly contentType: string
  /** It is a part, or a note that stands for what could not be kept. */
  readonly truncated: boolean
}

const noResult: KeptResult = { data: new Uint8Array(0), contentType: '', truncated: false }

/** A stream that gives nothing more is left after this. */
const streamMsMax = 5_000

/**
 * Bytes and text as they are, streams and answers of `fetch` as what they hold, all else as JSON;
 * at most `bytesMax`. Never rejects.
 */
export async function keptResultOf(
  result: unknown,
  bytesMax: number = apiLimits.responseBytesMax,
): Promise<KeptResult> {
  try {
    if (result === undefined) return noResult
    if (isAnswer(result)) {
      const contentType = result.headers.get('content-type') ?? 'application/octet-stream'
      return { ...(await partOf(result.body ?? [], bytesMax)), contentType }
    }
    if (isStream(result)) {
      return { ...(await partOf(result, bytesMax)), contentType: 'application/octet-stream' }
    }
    return cut(plainBytesOf(result), bytesMax)
  } catch (error) {
    return noteOf(leftOut(error))
  }
}

/** It has to be read before anybody can keep what is in it. */
export const isUnread = (result: unknown): boolean => isAnswer(result) || isStream(result)

/** A result that says why there is no other. */
export function noteOf(text: string): KeptResult {
  const { data, contentType } = plainBytesOf(text)
  return { data: data.subarray(0, 4_096), contentType, truncated: true }
}

function plainBytesOf(result: unknown): KeptResult {
  const whole = { truncated: false }
  if (ArrayBuffer.isView(result) || result instanceof ArrayBuffer) {
    const data = ArrayBuffer.isView(result)
      ? new Uint8Array(result.buffer, result.byteOffset, result.byteLength)
      : new Uint8Array(result)
    return { ...whole, data, contentType: 'application/octet-stream' }
  }
  if (typeof result === 'string') {
    return { ...whole, data: Buffer.from(result), contentType: 'text/plain; charset=utf-8' }
  }
  const text = JSON.stringify(result) as string | undefined
  if (text === undefined) throw new TypeError(`a ${typeof result} can not be written as JSON`)
  return { ...whole, data: Buffer.from(text), contentType: 'application/json' }
}

function cut(kept: KeptResult, bytesMax: number): KeptResult {
  if (kept.data.length <= bytesMax) return kept
  const end =
    kept.contentType === 'application/octet-stream' ? bytesMax : endOf(kept.data, bytesMax)
  return { ...kept, data: kept.data.subarray(0, end), truncated: true }
}

/** Of `bytes`, so many at most that no character is cut through. */
function endOf(bytes: Uint8Array, bytesMax: number): number {
  let end = bytesMax
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1
  return end
}

/** Cut between characters. */
export function cutText(text: string, bytesMax: number): string {
  if (text.length * 3 <= bytesMax) return text
  const bytes = Buffer.from(text)
  return bytes.length <= bytesMax ? text : bytes.toString('utf8', 0, endOf(bytes, bytesMax))
}

interface FetchAnswer {
  readonly headers: { get(name: string): string | null }
  readonly body: AsyncIterable<unknown> | null
}

/** Of whichever `fetch`: there are several. */
export function isAnswer(result: unknown): result is FetchAnswer {
  if (typeof result !== 'object' || result === null) return false
  const { headers, body, arrayBuffer } = result as Partial<Record<string, unknown>>
  const isReadable = body === null || isStream(body)
  return isReadable && typeof arrayBuffer === 'function' && typeof headers === 'object'
}

/** Of the web or of Node. Other iterables may do work when they are read: they are left alone. */
function isStream(result: unknown): result is AsyncIterable<unknown> {
  if (typeof result !== 'object' || result === null) return false
  return Symbol.asyncIterator in result && ('getReader' in result || 'pipe' in result)
}

/** What comes of a stream in time, up to `bytesMax`. Whoever reads on is told that it is over. */
async function partOf(
  stream: AsyncIterable<unknown> | Iterable<unknown>,
  bytesMax: number,
): Promise<Pick<KeptResult, 'data' | 'truncated'>> {
  const chunks: Uint8Array[] = []
  let length = 0
  let isOver = false
  const read = async (): Promise<void> => {
    for await (const chunk of stream) {
      if (isOver) return
      const { data } = plainBytesOf(chunk)
      chunks.push(data)
      length += data.length
      if (length > bytesMax) return
    }
    isOver = true
  }
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, streamMsMax)
  })
  // One that breaks off has given what it has.
  await Promise.race([read().catch(() => {}), late])
  clearTimeout(timer)
  const truncated = !isOver
  isOver = true
  return { data: Buffer.concat(chunks).subarray(0, bytesMax), truncated }
}

/** In a result's place: why there is none. */
export function leftOut(error: unknown): string {
  let why = 'it can not be written'
  try {
    why = error instanceof Error ? String(error.message) : String(error)
  } catch {
    // Not even its reason can.
  }
  return `the result was left out: ${why}`
}
