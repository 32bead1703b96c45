// Makes undici accept two kinds of response that it refuses, although a client has to take them: a
// `100 Continue` that was not asked for (RFC 9110, 15.2), and a header that is folded over several
// lines (RFC 9112, 5.2). A receiver that sends either has done the work, and would get every
// webhook again until it ended as a dead letter. For the same reason, it keeps the status of a
// response whose headers the parser rejects, which undici would discard.
//
// undici has no option for this, so this file adjusts its parser, once for each connection.
// Filtering the socket instead would scan every response twice. undici's version is pinned, and
// lenient-parser.test.ts fails if an upgrade changes what is used here.

import type { Socket } from 'node:net'
import { errors, util } from 'undici'
import type { AnswerHeaders } from './response-rules.ts'

/** The private parts of undici's HTTP/1.1 parser that are used here. */
interface Parser {
  /** The address of llhttp's state in the WebAssembly memory. */
  readonly ptr: number
  readonly llhttp?: {
    readonly llhttp_set_lenient_headers?: (ptr: number, isOn: number) => void
    readonly llhttp_get_status_code: (ptr: number) => number
  }
  readonly socket: Socket
  /** The names and values that have been read so far, in turn. */
  readonly headers: Buffer[]
  readonly headersSize: number
  readonly headersMaxSize: number
  /** The announced length of the body, or -1. */
  contentLength: number
  onHeadersComplete(status: number, isUpgrade: boolean, keepsAlive: boolean): number
  trackHeader(byteCount: number): void
  createError(errorNumber: number, rest: Buffer): Error
}

/** What the parser had read of a response when it rejected the headers. */
export interface PartialHead {
  readonly status: number
  readonly headers: AnswerHeaders
  /** The text of the remaining headers, or undefined if not all of it is known. */
  readonly unread: string | undefined
}

/**
 * llhttp raises these errors only after it has read a whole status code. At any other error, its
 * status may be incomplete, or be that of the connection's previous response.
 */
const headerErrors = {
  STRICT: 2,
  LF_EXPECTED: 3,
  UNEXPECTED_CONTENT_LENGTH: 4,
  INVALID_HEADER_TOKEN: 10,
  INVALID_CONTENT_LENGTH: 11,
  INVALID_TRANSFER_ENCODING: 15,
  CR_EXPECTED: 25,
  UNEXPECTED_SPACE: 30,
}

const partialHeads = new WeakMap<Error, PartialHead>()

/** Returns undefined unless the error is about the headers that follow a valid status code. */
export function findPartialHead(error: Error): PartialHead | undefined {
  return partialHeads.get(error)
}

/** The symbol under which undici attaches its parser to a socket. */
let parserKey: symbol | undefined

/** Call this after the socket was handed to undici, which has then attached its parser. */
export function makeParserLenient(socket: Socket): void {
  parserKey ??= Object.getOwnPropertySymbols(socket).find((one) => one.description === 'parser')
  const parser = parserKey && (Reflect.get(socket, parserKey) as Parser | null)
  if (!parser?.llhttp?.llhttp_set_lenient_headers) return
  // This relaxes only the characters of a header's value. The rules on the length of a body stay
  // strict, so a response still cannot be mistaken for that of the next request.
  parser.llhttp.llhttp_set_lenient_headers(parser.ptr, 1)
  parser.onHeadersComplete = skipContinue
  parser.createError = createError
  parser.trackHeader = trackHeader
}

const originalOf = (parser: Parser): Parser => Object.getPrototypeOf(parser) as Parser

/** undici skips every informational response except 100, so that one is passed on as 102. */
function skipContinue(this: Parser, status: number, isUpgrade: boolean, keepsAlive: boolean) {
  const passed = status === 100 ? 102 : status
  return originalOf(this).onHeadersComplete.call(this, passed, isUpgrade, keepsAlive)
}

function createError(this: Parser, errorNumber: number, rest: Buffer): Error {
  // Once it has seen a length, undici would report every flaw as a body of the wrong length.
  this.contentLength = -1
  const error = originalOf(this).createError.call(this, errorNumber, rest)
  if (Object.values(headerErrors).includes(errorNumber)) recordPartialHead(this, error, rest)
  return error
}

/** undici fails the socket in the same way, but with an error that cannot be tied to the status. */
function trackHeader(this: Parser, byteCount: number): void {
  if (!this.socket.destroyed && this.headersSize + byteCount >= this.headersMaxSize) {
    const error = new errors.HeadersOverflowError()
    recordPartialHead(this, error)
    this.socket.destroy(error)
  }
  originalOf(this).trackHeader.call(this, byteCount)
}

function recordPartialHead({ llhttp, ptr, headers }: Parser, error: Error, rest?: Buffer): void {
  const status = llhttp?.llhttp_get_status_code(ptr) ?? 0
  // The last name may have no value yet.
  const pairs = headers.slice(0, headers.length - (headers.length % 2))
  const text = `${headers[pairs.length]?.toString('latin1') ?? ''}${rest?.toString('latin1') ?? ''}`
  const end = text.search(/\n\r?\n/)
  // After a space before a colon, the parser has discarded that header's name.
  const unread = end === -1 || /^[ \t]*:/.test(text) ? undefined : text.slice(0, end)
  partialHeads.set(error, { status, headers: util.parseHeaders(pairs), unread })
}
