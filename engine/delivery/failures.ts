// Classifies network errors and words them for operators. Each message starts with "never sent" or
// "outcome unknown", to show whether the receiver may have processed the request.

import type { FailureKind, ResultDetails } from '#machine'
import type { AttemptReport } from './attempt.ts'

type Outcome = AttemptReport['outcome']

export interface Failure {
  readonly outcome: Outcome
  readonly kind: FailureKind
  readonly error: string
}

/**
 * Classifies an error that occurred before the response began. `wasSent` says whether at least part
 * of the request was sent. `status` is that of a response whose headers could not be parsed.
 */
export function classifyNetworkError(
  error: Error,
  context: {
    readonly place: string
    readonly wasSent: boolean
    readonly status?: number | undefined
  },
): Failure {
  const { place, status } = context
  const cause = firstCause(error)
  const code = codeOf(cause)
  if (!context.wasSent) {
    const why = `never sent: ${explainUnsent(place, code, cause)}`
    return { outcome: chooseUnsentOutcome(code), kind: classifyUnsent(code), error: why }
  }
  const outcome = isTimeout(code) ? 'TIMED_OUT' : 'BROKEN_OFF'
  const when = status === undefined ? 'before its answer' : `after the status ${status}`
  const why = `outcome unknown: ${explainUnanswered(place, code, cause)} ${when}`
  return { outcome, kind: outcome === 'TIMED_OUT' ? 'TIMEOUT' : 'CONNECT', error: why }
}

/** The error type of an attempt whose connection had been idle, and closed at once (REUSE-5). */
export const staleConnectionType = 'StaleConnection'

/** Takes an attempt's report or record. */
export function isStaleConnection(end: { readonly details?: ResultDetails | undefined }): boolean {
  return end.details?.errorType === staleConnectionType && end.details.kind === 'CONNECT'
}

export function isConnectionClosed(error: Error): boolean {
  return ['UND_ERR_SOCKET', 'ECONNRESET', 'EPIPE'].includes(codeOf(error))
}

/** Describes a failure to connect, for requests that are not task attempts. */
export function describeConnectFailure(error: Error, place: string): string {
  const cause = firstCause(error)
  return explainUnsent(place, codeOf(cause), cause)
}

function classifyUnsent(code: string): FailureKind {
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'DNS'
  if (code === 'ERR_ADDRESS_REFUSED') return 'BLOCKED'
  if (code === 'UND_ERR_INVALID_ARG') return 'CONFIGURATION'
  return isTls(code) ? 'TLS' : 'CONNECT'
}

/**
 * A refused address is retryable: an operator may allow its network, node by node, and DNS may
 * change. Only an invalid request fails permanently.
 */
function chooseUnsentOutcome(code: string): Outcome {
  return code === 'UND_ERR_INVALID_ARG' ? 'FAILED_PERMANENT' : 'FAILED_RETRYABLE'
}

function isTimeout(code: string): boolean {
  return code === 'ETIMEDOUT' || code.endsWith('_TIMEOUT')
}

function explainUnsent(place: string, code: string, cause: Error): string {
  if (code === 'ECONNREFUSED') return `${place} refused the connection (${code})`
  if (code === 'ENOTFOUND') return `the name in ${place} does not exist (${code})`
  if (code === 'EAI_AGAIN') return `no name server answered for ${place} (${code})`
  if (isTimeout(code)) return `no connection to ${place} in time (${cause.message})`
  if (code === 'ERR_ADDRESS_REFUSED') return cause.message
  if (code === 'UND_ERR_INVALID_ARG') return `the request can not be made (${cause.message})`
  if (isTls(code)) return `the TLS handshake with ${place} failed (${code}: ${cause.message})`
  return `no connection to ${place} (${formatWithCode(code, cause)})`
}

function explainUnanswered(place: string, code: string, cause: Error): string {
  // Use the parser error's message. Only some versions of undici name the violated rule in the
  // error code.
  if (cause.name === 'HTTPParserError') return `${place} sent invalid HTTP/1.1 (${cause.message})`
  if (code === 'UND_ERR_HEADERS_OVERFLOW') return `${place} sent too many headers (${code})`
  return `${place} ended the connection (${formatWithCode(code, cause)})`
}

/** Matches Node's TLS error codes, and OpenSSL's codes for rejected certificates. */
function isTls(code: string): boolean {
  return /CERT|^ERR_(TLS|SSL)|^EPROTO$|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$|^HOSTNAME_/.test(code)
}

function formatWithCode(code: string, cause: Error): string {
  if (code === '') return cause.message
  return cause.message.includes(code) ? cause.message : `${code}: ${cause.message}`
}

/** Returns the error for the first address, if several addresses were tried. */
function firstCause(error: Error): Error {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : undefined
  return first instanceof Error ? first : error
}

function codeOf(error: Error): string {
  return 'code' in error && typeof error.code === 'string' ? error.code : ''
}
