// Checks an API key, and fetches it from the user's function if it is one that changes.

import { invalidArgument, SchedulerError } from '../base/errors.ts'
import { describeThrown } from '../base/thrown-values.ts'

const noKey = 'no key to send: '

/**
 * Trims a key, which ends in a line break if it was read from a file, and validates it. gRPC's own
 * error for an invalid value would reveal the key.
 */
export function sanitizeApiKey(key: string): string {
  const trimmed = `${key}`.trim()
  if (/^[ -~]*$/.test(trimmed)) return trimmed
  throw invalidArgument('apiKey', 'must be one line of ASCII characters: give the key alone')
}

/**
 * Calls a key function. Its failure is retryable, because an issuer's outage or a half-written file
 * must neither stop a worker nor fail a job for good.
 */
export function fetchApiKey(provide: () => string): string | undefined {
  try {
    const key: unknown = provide()
    // An async function gives no key that a node accepts, but it must not end the process.
    if (key instanceof Promise) key.catch(() => {})
    return key === undefined ? undefined : sanitizeApiKey(key as string)
  } catch (cause) {
    // The message of the user's error is left out, because it may quote the key.
    const isOurs = cause instanceof SchedulerError && cause.violations[0]?.field === 'apiKey'
    const why = isOurs ? cause.message : `apiKey has thrown ${describeThrown(cause).name}`
    throw new SchedulerError('UNAVAILABLE', noKey + why, { tryAgain: 'yes', cause })
  }
}

export const isMissingKey = ({ message }: SchedulerError): boolean => message.startsWith(noKey)
