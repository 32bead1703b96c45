// Makes undici accept two kinds of response that it refuses, although a client has to take them: a
// `100 Continue` that was not asked for (RFC 9110, 15.2), and a header that is folded over several
// lines (RFC 9112, 5.2). A receiver that sends either has done the work, and would get every
// webhook again until it ended as a dead letter.
//
// undici has no option for this, so this file adjusts its parser, once for each connection.
// Filtering the socket instead would scan every response twice. undici's version is pinned, and
// lenient-parser.test.ts fails if an upgrade changes what is used here.

import type { Socket } from 'node:net'

/** The private parts of undici's HTTP/1.1 parser that are used here. */
interface Parser {
  /** The address of llhttp's state in the WebAssembly memory. */
  readonly ptr: number
  readonly llhttp?: { readonly llhttp_set_lenient_headers?: (ptr: number, isOn: number) => void }
  onHeadersComplete(status: number, isUpgrade: boolean, keepsAlive: boolean): number
}

/** Call this after the socket was handed to undici, which has then attached its parser. */
export function makeParserLenient(socket: Socket): void {
  const key = Object.getOwnPropertySymbols(socket).find((one) => one.description === 'parser')
  const parser = key && (Reflect.get(socket, key) as Parser | null)
  if (!parser?.llhttp?.llhttp_set_lenient_headers) return
  // This relaxes only the characters of a header's value. The rules on the length of a body stay
  // strict, so a response still cannot be mistaken for that of the next request.
  parser.llhttp.llhttp_set_lenient_headers(parser.ptr, 1)
  parser.onHeadersComplete = skipContinue
}

/** undici skips every informational response except 100, so that one is passed on as 102. */
function skipContinue(this: Parser, status: number, isUpgrade: boolean, keepsAlive: boolean) {
  const original = Object.getPrototypeOf(this) as Parser
  return original.onHeadersComplete.call(this, status === 100 ? 102 : status, isUpgrade, keepsAlive)
}
