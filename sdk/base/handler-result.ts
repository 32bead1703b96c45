// Encodes the return value of a user's task handler as bytes. A long value is truncated, and a
// value that cannot be encoded is replaced by a note.
//   CLIENT-13. A handler's return value never turns completed work into a failure.

import { apiLimits } from '../../proto/limits.ts'
import { shareAcrossCopies } from './class-brands.ts'
import { isInTime } from './clock.ts'
import { stringifyWholeJson } from './json-loss.ts'

export interface HandlerResult {
  readonly data: Uint8Array
  /** The media type of the data, or '' if there is no data. */
  readonly contentType: string
  /** Whether the data is incomplete, or is a note that replaces the result. */
  readonly truncated: boolean
}

const noResult: HandlerResult = { data: new Uint8Array(0), contentType: '', truncated: false }

/** Stands in for a return value that cannot be stored. It is encoded as a note with the reason. */
export class OmittedResult {
  static {
    shareAcrossCopies(OmittedResult, 'OmittedResult')
  }

  readonly reason: string

  constructor(reason: string) {
    this.reason = reason
  }
}

/** The clients of all languages recognize a note by this beginning. */
export const omissionPrefix = 'the result was left out: '

/** Reading a stream is abandoned after this time. */
const streamMsMax = 5_000

/**
 * Encodes a result. Bytes and text are kept as they are, streams and fetch responses are read, and
 * anything else becomes JSON. The promise never rejects.
 */
export async function encodeResult(
  result: unknown,
  bytesMax: number = apiLimits.responseBytesMax,
): Promise<HandlerResult> {
  try {
    if (result === undefined) return noResult
    if (result instanceof OmittedResult) return buildPlaceholderResult(omissionNote(result.reason))
    if (isFetchResponse(result)) {
      const contentType = result.headers.get('content-type') ?? 'application/octet-stream'
      return { ...(await readStreamPrefix(result.body ?? [], bytesMax)), contentType }
    }
    if (isStream(result)) {
      return {
        ...(await readStreamPrefix(result, bytesMax)),
        contentType: 'application/octet-stream',
      }
    }
    return truncateResult(encodeValue(result), bytesMax)
  } catch (error) {
    return buildPlaceholderResult(omissionNote(error))
  }
}

/** Whether the value is a stream or a response that must be read first. */
export const isUnread = (result: unknown): boolean => isFetchResponse(result) || isStream(result)

/** Builds a placeholder result whose text explains why the real result is missing. */
export function buildPlaceholderResult(text: string): HandlerResult {
  const { data, contentType } = encodeValue(text)
  return { data: data.subarray(0, 4_096), contentType, truncated: true }
}

/**
 * Returns the bytes of an ArrayBuffer or a view of one, which JSON would mangle. Returns undefined
 * for any other value.
 */
export function asBinary(value: unknown): Uint8Array | undefined {
  if (value instanceof ArrayBuffer) return new Uint8Array(value)
  if (!ArrayBuffer.isView(value)) return undefined
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
}

function encodeValue(result: unknown): HandlerResult {
  const whole = { truncated: false }
  const data = asBinary(result)
  if (data !== undefined) return { ...whole, data, contentType: 'application/octet-stream' }
  if (typeof result === 'string') {
    return { ...whole, data: Buffer.from(result), contentType: 'text/plain; charset=utf-8' }
  }
  const text = stringifyWholeJson(result)
  if (text === undefined) throw new TypeError(`a ${typeof result} can not be written as JSON`)
  return { ...whole, data: Buffer.from(text), contentType: 'application/json' }
}

function truncateResult(result: HandlerResult, bytesMax: number): HandlerResult {
  if (result.data.length <= bytesMax) return result
  const end =
    result.contentType === 'application/octet-stream'
      ? bytesMax
      : findCharacterBoundary(result.data, bytesMax)
  return { ...result, data: result.data.subarray(0, end), truncated: true }
}

/** Returns the last UTF-8 character boundary at or before `bytesMax`. */
function findCharacterBoundary(bytes: Uint8Array, bytesMax: number): number {
  let end = bytesMax
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1
  return end
}

/** Truncates text to at most `bytesMax` bytes of UTF-8, without splitting a character. */
export function cutText(text: string, bytesMax: number): string {
  if (text.length * 3 <= bytesMax) return text
  const bytes = Buffer.from(text)
  return bytes.length <= bytesMax
    ? text
    : bytes.toString('utf8', 0, findCharacterBoundary(bytes, bytesMax))
}

interface FetchResponse {
  readonly headers: { get(name: string): string | null }
  readonly body: AsyncIterable<unknown> | null
}

/**
 * Recognizes a fetch response by its shape, because there are several implementations of `fetch`.
 */
export function isFetchResponse(result: unknown): result is FetchResponse {
  if (typeof result !== 'object' || result === null) return false
  const { headers, body, arrayBuffer } = result as Partial<Record<string, unknown>>
  const isReadable = body === null || isStream(body)
  return isReadable && typeof arrayBuffer === 'function' && typeof headers === 'object'
}

/**
 * Recognizes web and Node streams. Other iterables are excluded, because reading them may have side
 * effects.
 */
function isStream(result: unknown): result is AsyncIterable<unknown> {
  if (typeof result !== 'object' || result === null) return false
  return Symbol.asyncIterator in result && ('getReader' in result || 'pipe' in result)
}

/** Reads a stream up to `bytesMax` and `streamMsMax`, then closes it. */
async function readStreamPrefix(
  stream: AsyncIterable<unknown> | Iterable<unknown>,
  bytesMax: number,
): Promise<Pick<HandlerResult, 'data' | 'truncated'>> {
  const chunks: Uint8Array[] = []
  let length = 0
  let isOver = false
  const read = async (): Promise<void> => {
    for await (const chunk of stream) {
      if (isOver) return
      const { data } = encodeValue(chunk)
      chunks.push(data)
      length += data.length
      if (length > bytesMax) return
    }
    isOver = true
  }
  // A stream that fails contributes the chunks read so far.
  const reading = read().catch(() => {})
  await isInTime(reading, streamMsMax)
  const truncated = !isOver
  isOver = true
  return { data: Buffer.concat(chunks).subarray(0, bytesMax), truncated }
}

/** The text that replaces a result that could not be encoded. */
export function omissionNote(error: unknown): string {
  let why = 'it can not be written'
  try {
    why = String(error instanceof Error ? error.message : error)
  } catch {
    // Even converting the error to a string threw.
  }
  return omissionPrefix + why
}
