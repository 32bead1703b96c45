// The errors that a worker's handler may throw, and their conversion to reported outcomes.

import type { MessageInputs } from '../proto/index.ts'
import { wireDuration, wireTime } from './wire-values.ts'

/** Fails the attempt; the retry waits at least `delayMs`, up to 366 days. */
export class RetryAfter extends Error {
  override readonly name: string = 'RetryAfter'
  readonly delayMs: number

  constructor(delayMs: number, message = 'try again later', options?: ErrorOptions) {
    super(message, options)
    this.delayMs = delayMs
  }
}

/** Fails the task permanently: it becomes a dead letter. */
export class NonRetryableError extends Error {
  override readonly name: string = 'NonRetryableError'
}

export interface SnoozeOptions {
  /** Resets the retry policy's attempt count; attempt numbers keep rising. Default false. */
  readonly resetAttempts?: boolean
}

/** Postpones the task without a failure. This attempt does not count. */
export class Snooze extends Error {
  override readonly name: string = 'Snooze'
  /** Milliseconds from now, or a time: 1 second to 366 days from now. */
  readonly until: number | Date
  readonly resetAttempts: boolean

  constructor(until: number | Date, { resetAttempts = false }: SnoozeOptions = {}) {
    super('the task is put off')
    this.until = until
    this.resetAttempts = resetAttempts
  }
}

/** Why an attempt is to stop. */
export type AbortCause =
  | 'CANCELLED'
  | 'TIMED_OUT'
  /** Another worker holds the lease, or may soon. */
  | 'LEASE_LOST'
  /** The overlap policy of its schedule ended it. */
  | 'TERMINATED'
  /** A later occurrence is waiting. The handler should end soon; its outcome is still reported. */
  | 'REPLACED'
  /** `stop()` was called, and its deadline has passed. */
  | 'WORKER_STOPPED'

/** The reason of a handler's signal. */
export class AttemptAborted extends Error {
  override readonly name: string = 'AttemptAborted'
  override readonly cause: AbortCause

  constructor(cause: AbortCause) {
    super(sentences[cause])
    this.cause = cause
  }
}

const sentences: Readonly<Record<AbortCause, string>> = {
  CANCELLED: 'the task was cancelled',
  TIMED_OUT: 'the attempt took longer than the task allows',
  LEASE_LOST: 'the lease was lost, or could not be renewed in time',
  TERMINATED: 'the overlap policy of the schedule ended the run',
  REPLACED: 'a later occurrence of the schedule waits for the end of this run',
  WORKER_STOPPED: 'the worker stopped before the handler had ended',
}

export type ReportedOutcome = Pick<
  MessageInputs['WorkerReport'],
  'completed' | 'failed' | 'snoozed' | 'released'
>

/** The server stores no more than this. */
const stackCharsMax = 8 * 1024
const messageCharsMax = 4 * 1024
const errorTypeCharsMax = 128

/** For a handler that ended with `thrown`, maybe after its signal was aborted for `cause`. */
export function outcomeOfError(thrown: unknown, cause?: AbortCause): ReportedOutcome {
  try {
    return thrownOutcome(thrown, cause)
  } catch (error) {
    // The thrown error had an invalid delay.
    return thrownOutcome(error)
  }
}

/**
 * For a handler that ignores the stop of its worker. Its task waits as long as its lease would have
 * lasted, in which the process usually ends.
 */
export function abandoned(leaseTtlMs: number): ReportedOutcome {
  const message = 'the worker stopped, and its handler did not end when it was told to'
  return {
    failed: { message, interrupted: true, retryAfter: wireDuration(leaseTtlMs, 'leaseTtlMs') },
  }
}

function thrownOutcome(thrown: unknown, cause?: AbortCause): ReportedOutcome {
  if (thrown instanceof Snooze) return snoozed(thrown)
  const error = thrown instanceof Error ? thrown : new Error(String(thrown))
  const retryAfterMs = thrown instanceof RetryAfter ? finite(thrown.delayMs) : undefined
  const permanent = thrown instanceof NonRetryableError
  // An abort surfaces as any error, but these two are the handler's own verdict.
  const isVerdict = permanent || thrown instanceof RetryAfter
  return {
    failed: {
      message: error.message.slice(0, messageCharsMax),
      errorType: error.name.slice(0, errorTypeCharsMax),
      stack: stackOf(error).slice(0, stackCharsMax),
      permanent,
      interrupted: cause === 'WORKER_STOPPED' && !isVerdict,
      timedOut: error.cause instanceof AttemptAborted && error.cause.cause === 'TIMED_OUT',
      retryAfter: wireDuration(retryAfterMs, 'delayMs'),
    },
  }
}

/** Infinity has no encoding, and means the longest wait that there is. */
const finite = (ms: number): number => (ms > centuryMs ? centuryMs : ms)
const centuryMs = 36_525 * 86_400_000

/** Causes can form a circle. */
const causesMax = 5

function stackOf(error: Error, causesLeft: number = causesMax): string {
  const { stack = '', cause } = error
  if (!(cause instanceof Error) || causesLeft === 0 || stack === '') return stack
  return `${stack}\nCaused by: ${stackOf(cause, causesLeft - 1)}`
}

function snoozed({ until, resetAttempts }: Snooze): ReportedOutcome {
  if (until instanceof Date) return { snoozed: { until: wireTime(until, 'until'), resetAttempts } }
  return { snoozed: { delay: wireDuration(finite(until), 'until'), resetAttempts } }
}

/** Decodes by content type. A malformed payload fails permanently. */
export function decodedPayload(bytes: Uint8Array, contentType: string): unknown {
  const type = contentType.split(';')[0]?.trim().toLowerCase() ?? ''
  if (type.startsWith('text/')) return Buffer.from(bytes).toString()
  if (type !== 'application/json' && !type.endsWith('+json')) return bytes
  if (bytes.length === 0) return undefined
  try {
    return JSON.parse(Buffer.from(bytes).toString())
  } catch (cause) {
    throw new NonRetryableError(`the payload is not the ${type} that it says it is`, { cause })
  }
}
