// Maps an attempt's outcome to a health signal for the circuit breaker of its host.

import type { AttemptRecord, FailureKind } from '#machine'
import type { HostSignal } from './circuit-breaker.ts'
import { isStaleConnection } from './failures.ts'

/**
 * `attempt` is the stored attempt, after the retry rules have been applied. It is undefined if the
 * record has been deleted.
 */
export function toHostSignal(attempt: AttemptRecord | undefined): HostSignal {
  switch (attempt?.outcome) {
    case 'SUCCEEDED':
      return 'ANSWERED'
    case 'TARGET_DISABLED':
      return attempt.status > 0 ? 'ANSWERED' : 'NONE'
    case 'THROTTLED':
      return 'THROTTLED'
    case 'TIMED_OUT':
    case 'BROKEN_OFF':
      return isStaleConnection(attempt) ? 'NONE' : 'SILENT'
    case 'FAILED_RETRYABLE':
    case 'FAILED_PERMANENT':
      return failureKindToSignal(attempt.details?.kind ?? 'NONE')
    default:
      return 'NONE'
  }
}

/** Returns whether the attempt failed before it had a connection to send its request on. */
export function hasFailedToConnect(attempt: AttemptRecord | undefined): boolean {
  const isUnknown = attempt?.outcome === 'TIMED_OUT' || attempt?.outcome === 'BROKEN_OFF'
  return !isUnknown && ['CONNECT', 'DNS', 'TLS'].includes(attempt?.details?.kind ?? '')
}

function failureKindToSignal(kind: FailureKind): HostSignal {
  if (['CONNECT', 'DNS', 'TLS', 'TIMEOUT'].includes(kind)) return 'SILENT'
  return ['HTTP_STATUS', 'BROKER'].includes(kind) ? 'ANSWERED' : 'NONE'
}
