// How a handler ends, as the server is told.
// Owns: what may be thrown, payloads and results.  Does not: run handlers (worker-attempt.ts).

import type { MessageInputs } from '../proto/index.ts'
import { keptResultOf, leftOut, noteOf } from './kept-result.ts'
import { wireDuration, wireTime } from './wire-values.ts'

/** The task failed and is tried again, but not before `delayMs`. */
export class RetryAfter extends Error {
  override readonly name: string = 'RetryAfter'
  readonly delayMs: number

  constructor(delayMs: number, message = 'try again later', options?: ErrorOptions) {
    super(message, options)
    this.delayMs = delayMs
  }
}

/** The task failed, and trying again makes no sense: it goes to the dead letters. */
export class NonRetryableError extends Error {
  override readonly name: string = 'NonRetryableError'
}

export interface SnoozeOptions {
  /** The retry policy counts attempts from 1 again; their numbers go on. Default false. */
  readonly resetAttempts?: boolean
}

/** No failure: the task is to be run again later. This attempt does not count. */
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
  /** It is another worker's, or may soon be. */
  | 'LEASE_LOST'
  /** The overlap policy of its schedule ended it. */
  | 'TERMINATED'
  /** A later occurrence waits: end soon; what the handler makes of it is reported. */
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

/** Of a stack, what is sent: the server keeps no more. */
const stackCharsMax = 8 * 1024
const messageCharsMax = 4 * 1024
const errorTypeCharsMax = 128

/** What a handler returned: the work is done, whatever that is (CLIENT-13). */
export async function outcomeOfResult(result: unknown): Promise<ReportedOutcome> {
  return { completed: await keptResultOf(result) }
}

/**
 * What is told instead of an end that the cluster can not take, so that the task does not wait for
 * one: done stays done, and what failed stays a failure.
 */
export function toldPlainly(outcome: ReportedOutcome, why: string): ReportedOutcome {
  const { completed, failed } = outcome
  if (completed) return { completed: noteOf(leftOut(why)) }
  if (failed) return { failed: { ...failed, errorType: '', retryAfter: null } }
  return outcomeOfError(new Error(`what became of the attempt was refused: ${why}`))
}

/** What a handler threw. */
export function outcomeOfError(thrown: unknown): ReportedOutcome {
  try {
    return thrownOutcome(thrown)
  } catch (error) {
    // A delay that is none.
    return thrownOutcome(error)
  }
}

function thrownOutcome(thrown: unknown): ReportedOutcome {
  if (thrown instanceof Snooze) return snoozed(thrown)
  const error = thrown instanceof Error ? thrown : new Error(String(thrown))
  const retryAfterMs = thrown instanceof RetryAfter ? thrown.delayMs : undefined
  return {
    failed: {
      message: error.message.slice(0, messageCharsMax),
      errorType: error.name.slice(0, errorTypeCharsMax),
      stack: (error.stack ?? '').slice(0, stackCharsMax),
      permanent: thrown instanceof NonRetryableError,
      retryAfter: wireDuration(retryAfterMs, 'delayMs') ?? null,
    },
  }
}

function snoozed({ until, resetAttempts }: Snooze): ReportedOutcome {
  const isTime = until instanceof Date
  return {
    snoozed: {
      delay: isTime ? null : (wireDuration(until, 'until') ?? null),
      until: isTime ? (wireTime(until, 'until') ?? null) : null,
      resetAttempts,
    },
  }
}

/** As the content type says. Throws what no repetition mends. */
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
