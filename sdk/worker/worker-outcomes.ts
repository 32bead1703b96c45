// The errors that a worker's handler may throw, and their conversion to reported outcomes.

import { parseExactJson } from '../../proto/read/exact-json.ts'
import {
  type MessageInputs,
  readDuration,
  readTemporalDuration,
  type TemporalDuration,
  type TemporalTime,
} from '../../proto/index.ts'
import { shareAcrossCopies } from '../base/class-brands.ts'
import { describeThrown, readProperty } from '../base/thrown-values.ts'
import { dateOf, isTimeObject, unwrapReading, wireDuration, wireTime } from '../base/wire-values.ts'
import { checkOptions, toggle } from '../base/option-names.ts'

/**
 * Throw this to fail the attempt and postpone the retry by at least `delay`. That is a number of
 * milliseconds, a text such as `90s` or a `Temporal.Duration`, and can be up to 366 days.
 */
export class RetryAfter extends Error {
  static {
    shareAcrossCopies(RetryAfter, 'RetryAfter')
  }

  override readonly name: string = 'RetryAfter'
  readonly delayMs: number

  constructor(
    delay: number | string | TemporalDuration,
    message = 'try again later',
    options?: ErrorOptions,
  ) {
    super(message, options)
    this.delayMs = parseDelay(delay)
  }
}

/** Throw this to fail the task without further retries. The task becomes a dead letter. */
export class NonRetryableError extends Error {
  static {
    shareAcrossCopies(NonRetryableError, 'NonRetryableError')
  }

  override readonly name: string = 'NonRetryableError'
}

/** A handler has returned something that breaks its contract. A retry would repeat its work. */
export class InvalidResult extends NonRetryableError {
  override readonly name: string = 'InvalidResult'
}

/**
 * The worker could not read a job's input, and has not called its handler. The server offers the
 * task to workers of other versions before it makes it a dead letter.
 */
export class UnreadablePayload extends NonRetryableError {
  override readonly name: string = 'InvalidPayload'
}

/** The worker could run the job only by ignoring a field of its input, and gives the task back. */
export class UnknownField extends UnreadablePayload {
  override readonly name: string = 'UnknownField'
}

/** The handler would begin a step without having asked for a stored wait, so its job goes back. */
export class UnknownWait extends UnreadablePayload {
  override readonly name: string = 'UnknownWait'
}

/** Returns whether an error only gives a task back, and so is no failure of its handler. */
export function givesTaskBack(thrown: unknown): boolean {
  return thrown instanceof UnknownField || thrown instanceof UnknownWait
}

/** Makes a handler's error permanent. The error keeps its own type, message and stack. */
export class UnretriedError extends NonRetryableError {
  readonly thrown: unknown

  constructor(thrown: unknown) {
    const { name, message, stack } = describeThrown(thrown)
    super(message)
    Object.assign(this, { name, stack })
    this.thrown = thrown
  }
}

function parseDelay(delay: number | string | TemporalDuration): number {
  const read = typeof delay === 'string' ? readDuration(delay) : readTemporalDuration(delay)
  return read === undefined ? (delay as number) : unwrapReading(read, 'delay')
}

export interface SnoozeOptions {
  /**
   * Resets the count of attempts that the retry policy limits. Attempt numbers still keep
   * increasing. Defaults to false.
   */
  readonly resetAttempts?: boolean
}

/**
 * Throw this to postpone the task. The attempt is not a failure, and does not count towards the
 * retry limit.
 */
export class Snooze extends Error {
  static {
    shareAcrossCopies(Snooze, 'Snooze')
  }

  override readonly name: string = 'Snooze'
  /**
   * When to run the task again, as a delay in milliseconds or as a time. It must be 1 second to 366
   * days away.
   */
  readonly until: number | Date
  readonly resetAttempts: boolean

  /** A delay can also be a text such as `5m`, and both can come from `Temporal`. */
  constructor(
    until: number | string | Date | TemporalTime | TemporalDuration,
    options: SnoozeOptions = {},
  ) {
    super('the task is put off')
    checkOptions(options, { resetAttempts: toggle })
    if (until instanceof Date) this.until = until
    else
      this.until = isTimeObject(until)
        ? (dateOf(wireTime(until, 'until')) as Date)
        : parseDelay(until)
    this.resetAttempts = options.resetAttempts ?? false
  }
}

/** Ends the attempt of a job that waits for a sleep or a call. The server decides for how long. */
export class Suspension extends Snooze {
  constructor() {
    super(0)
    this.message = 'the job waits for its steps'
  }
}

/** The reason why a handler's signal was aborted. */
export type AbortCause =
  | 'CANCELLED'
  | 'TIMED_OUT'
  /** Another worker holds the lease, or may soon. */
  | 'LEASE_LOST'
  /** The schedule's overlap policy has terminated this run. */
  | 'TERMINATED'
  /** A later occurrence is waiting. The handler should end soon; its outcome is still reported. */
  | 'REPLACED'
  /** `stop()` was called, and its deadline has passed. */
  | 'WORKER_STOPPED'

/** The `reason` of a handler's aborted signal. */
export class AttemptAborted extends Error {
  static {
    shareAcrossCopies(AttemptAborted, 'AttemptAborted')
  }

  override readonly name: string = 'AttemptAborted'
  override readonly cause: AbortCause

  constructor(cause: AbortCause) {
    super(abortMessages[cause])
    this.cause = cause
  }
}

const abortMessages: Readonly<Record<AbortCause, string>> = {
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

/**
 * Converts the value that a handler threw into the outcome to report. `cause` is set if its signal
 * had been aborted.
 */
export function errorToOutcome(thrown: unknown, cause?: AbortCause): ReportedOutcome {
  try {
    return thrownOutcome(thrown, cause)
  } catch (error) {
    // The thrown error had an invalid delay.
    return thrownOutcome(error)
  }
}

/**
 * Builds the outcome for a handler that is still running when its worker shuts down. The retry is
 * delayed by one lease time, within which the process usually exits.
 */
export function buildAbandonedOutcome(leaseTtlMs: number): ReportedOutcome {
  const message = 'the worker stopped, and its handler did not end when it was told to'
  return {
    failed: { message, interrupted: true, retryAfter: wireDuration(leaseTtlMs, 'leaseTtlMs') },
  }
}

function thrownOutcome(thrown: unknown, cause?: AbortCause): ReportedOutcome {
  if (thrown instanceof Suspension) return { snoozed: { awaitsSteps: true } }
  if (thrown instanceof Snooze) return snoozed(thrown)
  const error = describeThrown(thrown)
  const reason = readProperty(thrown, 'cause')
  const retryAfterMs = thrown instanceof RetryAfter ? capDelay(thrown.delayMs) : undefined
  const permanent = thrown instanceof NonRetryableError
  // An abort can surface as any error. These two, however, are deliberate, so they do not count as
  // an interruption.
  const isVerdict = permanent || thrown instanceof RetryAfter
  return {
    failed: {
      message: error.message.slice(0, messageCharsMax),
      errorType: error.name.slice(0, errorTypeCharsMax),
      stack: error.stack.slice(0, stackCharsMax),
      permanent,
      unreadable: thrown instanceof UnreadablePayload,
      interrupted: cause === 'WORKER_STOPPED' && !isVerdict,
      timedOut: reason instanceof AttemptAborted && reason.cause === 'TIMED_OUT',
      retryAfter: wireDuration(retryAfterMs, 'delayMs'),
    },
  }
}

/** Caps a delay at a century. Infinity cannot be encoded, and means "as long as possible". */
const capDelay = (ms: number): number => (ms > centuryMs ? centuryMs : ms)
const centuryMs = 36_525 * 86_400_000

function snoozed({ until, resetAttempts }: Snooze): ReportedOutcome {
  if (until instanceof Date) return { snoozed: { until: wireTime(until, 'until'), resetAttempts } }
  return { snoozed: { delay: wireDuration(capDelay(until), 'until'), resetAttempts } }
}

/** Decodes a payload according to its content type. Malformed JSON fails the task permanently. */
export function decodedPayload(bytes: Uint8Array, contentType: string): unknown {
  const type = contentType.split(';')[0]?.trim().toLowerCase() ?? ''
  if (type.startsWith('text/')) return Buffer.from(bytes).toString()
  if (type !== 'application/json' && !type.endsWith('+json')) return bytes
  if (bytes.length === 0) return undefined
  try {
    return parseExactJson(Buffer.from(bytes).toString())
  } catch (cause) {
    throw new NonRetryableError(`the payload is not the ${type} that it says it is`, { cause })
  }
}
