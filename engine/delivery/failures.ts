// Why no answer came, in words that an operator can act on.
// Owns: the sentences.  Does not: decide what the attempt's failure leads to (engine/machine).
// Each begins with "never sent" or "outcome unknown": whether the receiver may have done it
// already.

import type { FailureKind } from '#machine'
import type { Outcome } from './webhook/response-rules.ts'

export interface Failure {
  readonly outcome: Outcome
  readonly kind: FailureKind
  readonly error: string
}

/** `wasSent`: at least a part of the request left. The answer has not begun. */
export function failureOf(
  error: Error,
  context: { readonly place: string; readonly wasSent: boolean },
): Failure {
  const { place } = context
  const cause = firstCause(error)
  const code = codeOf(cause)
  if (!context.wasSent) {
    const why = `never sent: ${whyUnsent(place, code, cause)}`
    return { outcome: outcomeUnsent(code), kind: kindUnsent(code), error: why }
  }
  const outcome = isTimeout(code) ? 'TIMED_OUT' : 'BROKEN_OFF'
  const why = `outcome unknown: ${whyUnanswered(place, code, cause)} before its answer`
  return { outcome, kind: outcome === 'TIMED_OUT' ? 'TIMEOUT' : 'CONNECT', error: why }
}

/** Why nothing could be asked of a place, for what is no attempt. */
export function unreachable(error: Error, place: string): string {
  const cause = firstCause(error)
  return whyUnsent(place, codeOf(cause), cause)
}

function kindUnsent(code: string): FailureKind {
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'DNS'
  if (code === 'ERR_ADDRESS_REFUSED') return 'BLOCKED'
  if (code === 'UND_ERR_INVALID_ARG') return 'CONFIGURATION'
  return isTls(code) ? 'TLS' : 'CONNECT'
}

/**
 * A refused address is one for now: an operator may allow its network, node by node, and a name may
 * lead elsewhere tomorrow. Only a request that can not be made stays so.
 */
function outcomeUnsent(code: string): Outcome {
  return code === 'UND_ERR_INVALID_ARG' ? 'FAILED_PERMANENT' : 'FAILED_RETRYABLE'
}

function isTimeout(code: string): boolean {
  return code === 'ETIMEDOUT' || code.endsWith('_TIMEOUT')
}

function whyUnsent(place: string, code: string, cause: Error): string {
  if (code === 'ECONNREFUSED') return `${place} refused the connection (${code})`
  if (code === 'ENOTFOUND') return `the name in ${place} does not exist (${code})`
  if (code === 'EAI_AGAIN') return `no name server answered for ${place} (${code})`
  if (isTimeout(code)) return `no connection to ${place} in time (${cause.message})`
  if (code === 'ERR_ADDRESS_REFUSED') return cause.message
  if (code === 'UND_ERR_INVALID_ARG') return `the request can not be made (${cause.message})`
  if (isTls(code)) return `${place} and we agree on no TLS connection (${code}: ${cause.message})`
  return `no connection to ${place} (${described(code, cause)})`
}

function whyUnanswered(place: string, code: string, cause: Error): string {
  // Its code names the rule in some versions of undici only; its message always does.
  if (cause.name === 'HTTPParserError')
    return `${place} did not keep to HTTP/1.1 (${cause.message})`
  if (code === 'UND_ERR_HEADERS_OVERFLOW') return `${place} sent too many headers (${code})`
  return `${place} ended the connection (${described(code, cause)})`
}

/** Codes of Node, and those of OpenSSL for certificates that it does not take. */
function isTls(code: string): boolean {
  return /CERT|^ERR_(TLS|SSL)|^EPROTO$|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$|^HOSTNAME_/.test(code)
}

function described(code: string, cause: Error): string {
  if (code === '') return cause.message
  return cause.message.includes(code) ? cause.message : `${code}: ${cause.message}`
}

/** Of several addresses that were tried in turn, the first one's failure. */
function firstCause(error: Error): Error {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : undefined
  return first instanceof Error ? first : error
}

function codeOf(error: Error): string {
  return 'code' in error && typeof error.code === 'string' ? error.code : ''
}
