// Turns Kafka's error codes and the errors of its library into ours.

import { codeOf, toAccessDeniedError, toConnectError } from './driver-support.ts'
import { OpenError, PublishError } from './publisher.ts'

/** The error codes after which Kafka may nevertheless have stored the batch. */
const ambiguousCodes: readonly string[] = [
  // A leader also returns this if it appended the batch but lost its leadership before the replicas
  // confirmed.
  'NOT_LEADER_OR_FOLLOWER',
  'REQUEST_TIMED_OUT',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'NETWORK_EXCEPTION',
  'UNKNOWN_SERVER_ERROR',
  'KAFKA_STORAGE_ERROR',
  'DUPLICATE_SEQUENCE_NUMBER',
]

/** The error codes with which a partition that is not ready refuses before it stores anything. */
const notReadyCodes: readonly string[] = ['NOT_ENOUGH_REPLICAS', 'LEADER_NOT_AVAILABLE']

export interface ErrorCode {
  /** The code's name in Kafka's protocol, which is NONE for a success. */
  readonly id: string
  readonly canRetry: boolean
}

/** A code that is missing, or newer than the library, says nothing about the outcome. */
export function lookUpErrorCode(
  { protocolErrors, protocolErrorsCodesById }: typeof import('@platformatic/kafka'),
  code = -1,
): ErrorCode {
  const known = protocolErrors[protocolErrorsCodesById[code] ?? '']
  return known ?? { id: 'UNKNOWN_SERVER_ERROR', canRetry: false }
}

/** Builds the error for a batch that Kafka answered with this code. */
export function toBatchError(topic: string, code: string): PublishError {
  if (notReadyCodes.includes(code))
    return new PublishError('UNSENT', `topic ${topic} is not ready: ${code}`)
  if (!ambiguousCodes.includes(code)) return toRefusal(topic, code)
  return new PublishError('UNKNOWN', `Kafka answered ${code} for topic ${topic}`)
}

export function toRefusal(topic: string, code: string): PublishError {
  const isMissing = code === 'UNKNOWN_TOPIC_OR_PARTITION'
  const why = isMissing
    ? `there is no topic ${topic}`
    : `Kafka refused it for topic ${topic}: ${code}`
  return new PublishError('REFUSED', why)
}

/** Explains why a broker could not be reached, or did not let us in. */
export function toOpenError(error: unknown, place: string): OpenError {
  const causes = listCauses(error)
  const own = causes.find((cause) => cause instanceof OpenError)
  if (own !== undefined) return own
  // Only the innermost cause counts, because the library also calls it a failed login if the
  // connection breaks during one.
  const root = causes.at(-1) as Error & { readonly apiId?: string }
  const isDenied = codeOf(root) === 'PLT_KFK_AUTHENTICATION' || /SASL/.test(root.apiId ?? '')
  const hint = root.apiId === 'ILLEGAL_SASL_STATE' ? ': this port may expect no login' : ''
  if (isDenied) return toAccessDeniedError(place, (root.apiId ?? root.message) + hint, error)
  return toConnectError(root, place)
}

/** Lists an error and its causes, with the innermost last. */
function listCauses(error: unknown): Error[] {
  if (!(error instanceof Error)) return [new Error(String(error))]
  const cause: unknown = error instanceof AggregateError ? error.errors[0] : error.cause
  return cause instanceof Error ? [error, ...listCauses(cause)] : [error]
}
