// Translates the errors of SQS into those that all drivers share (BROKER-2).

import type { BatchResultErrorEntry } from '@aws-sdk/client-sqs'
import { toAccessDeniedError, toConnectError, toNotReadyError } from './driver-support.ts'
import { messageOf, OpenError, PublishError, toUnsentError } from './publisher.ts'

/** Matches the names of the errors for a key or token that is wrong, revoked or expired. */
const isBadCredential = /Token|Signature|UnrecognizedClient|InvalidSecurity|RequestExpired/
const isOversized = /must be shorter than|BatchRequestTooLong|MessageTooLong/

/** Returns why a publisher cannot be opened, or undefined if the error does not prevent that. */
export function classifyOpenError(error: unknown, place: string): OpenError | undefined {
  if (error instanceof OpenError) return error
  const { status, name, text } = parseError(error)
  if (status === 0) return toConnectError(error, place)
  // AccessDenied still proves that the credential is valid. The user may have permission only to
  // send.
  if (name.startsWith('AccessDenied')) return undefined
  if (status >= 500 || status === 429 || name.includes('Throttl')) {
    return toNotReadyError(place, text, error)
  }
  if (status === 401 || status === 403 || isBadCredential.test(name)) {
    return toAccessDeniedError(place, text, error)
  }
  return new OpenError('CONFIGURATION', `${place} does not answer like SQS (${text})`, error)
}

/** Classifies the failure of a whole request. */
export function classifyRequestError(cause: unknown, place: string): PublishError {
  if (cause instanceof PublishError) return cause
  if (cause instanceof OpenError) return toUnsentError(cause)
  const { status, name, text } = parseError(cause)
  // After a 5xx status or an unreadable answer, the messages may have been accepted.
  if (status < 400 || status >= 500) {
    return new PublishError('UNKNOWN', `SQS did not confirm it: ${text}`, { cause })
  }
  // Every request is a login, so this is the same failure as a refused login to another broker.
  if (isBadCredential.test(name)) return toUnsentError(toAccessDeniedError(place, text, cause))
  const outcome = status === 413 || isOversized.test(text) ? 'IMPOSSIBLE' : 'REFUSED'
  return new PublishError(outcome, `SQS refused it: ${text}`, { cause })
}

/** Classifies the failure of one message in a request that succeeded. */
export function classifyEntryError(entry: BatchResultErrorEntry): PublishError {
  const text = `${entry.Code ?? ''} ${entry.Message ?? ''}`.trim()
  if (!entry.SenderFault) return new PublishError('UNKNOWN', `SQS did not confirm it: ${text}`)
  const outcome = isOversized.test(text) ? 'IMPOSSIBLE' : 'REFUSED'
  return new PublishError(outcome, `SQS refused it: ${text}`)
}

interface LibraryError {
  readonly name?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
  readonly $response?: { readonly body: Uint8Array | string }
}

/** The status is 0 if there was no answer. */
function parseError(error: unknown): { status: number; name: string; text: string } {
  const { name = '', $metadata, $response } = error as LibraryError
  const status = $metadata?.httpStatusCode ?? 0
  if (status === 0) return { status, name, text: messageOf(error) }
  if (name !== 'SyntaxError' && name !== 'Unknown') {
    // After its first line, an error about a signature quotes the request with its session token.
    const [reason] = messageOf(error).split('\n')
    return { status, name, text: `${name}: ${reason}` }
  }
  // A proxy answers with an error page, and some compatible services refuse a key in XML.
  const body = Buffer.from($response?.body ?? '').toString()
  const code = /<Code>([\w.]{1,100})</.exec(body)?.[1] ?? ''
  return { status, name: code, text: `HTTP status ${status} ${code}`.trim() }
}
