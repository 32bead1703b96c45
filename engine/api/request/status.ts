// Adapts the API's promise-based methods to grpc-js handlers. It computes each call's deadline, and
// converts engine errors to gRPC statuses with error details.

import {
  type handleServerStreamingCall,
  type handleUnaryCall,
  Metadata,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceError,
  status,
} from '@grpc/grpc-js'
import { type Clock, systemClock } from '#base/clock'
import { errorTable, type FieldViolation, SchedulerError } from '#engine/kernel/errors'
import { onceClosed } from '#engine/kernel/load/message-budget'
import {
  apiLimits,
  encodeStatus,
  namePatterns,
  type RichStatus,
  type StatusDetail,
  statusDetailsKey,
} from '#proto'
import { isClosedStore } from '#storage'
import { assertDecoded } from './bounded-requests.ts'
import { readTraceHeaders } from './caller-trace.ts'
import type { CallContext, Demand, Proof } from './context.ts'

export type { Handler } from './methods.ts'

/**
 * Serves a stream until the promise settles or the caller disconnects. `demand` authorizes the
 * messages that the caller sends on it.
 */
export type StreamHandler = (
  call: ServerWritableStream<never, object>,
  demand: Demand,
) => Promise<void>

/** The `domain` of the google.rpc.ErrorInfo details that this server sends. */
const errorDomain = 'schedd'

export function toRichStatus(error: unknown): RichStatus {
  // A call can outlast its node's store. Another node can answer it, but a write may have happened.
  if (isClosedStore(error))
    return toRichStatus(new SchedulerError('OUTCOME_UNKNOWN', 'the node stopped during the call'))
  if (!(error instanceof SchedulerError)) {
    const message = error instanceof Error ? error.message : String(error)
    return { code: status.INTERNAL, message: `internal error: ${message}`, details: [] }
  }
  const details: StatusDetail[] = [
    {
      type: 'ErrorInfo',
      reason: error.code,
      domain: errorDomain,
      metadata: { ...error.metadata, ...listMissingQueues(error), try_again: error.tryAgain },
    },
  ]
  if (error.violations.length > 0) {
    details.push({ type: 'BadRequest', fieldViolations: error.violations.map(toWireViolation) })
  }
  if (error.retryAfterMs > 0) {
    details.push({ type: 'RetryInfo', retryDelayMs: error.retryAfterMs })
  }
  return { code: errorTable[error.code].grpc, message: error.message, details }
}

function toWireViolation({ field, description, missingQueue }: FieldViolation) {
  return { field, description, ...(missingQueue !== undefined && { reason: 'QUEUE_NOT_FOUND' }) }
}

/**
 * Names the missing queues in the error's metadata, since google.rpc's violations have no place for
 * data. An invalid name is left out: it cannot be created, and may be long or contain a comma.
 */
function listMissingQueues({ violations }: SchedulerError): { missing_queues?: string } {
  const names = violations
    .map(({ missingQueue = '' }) => missingQueue)
    .filter((name) => namePatterns.queueId.test(name))
  return names.length === 0 ? {} : { missing_queues: [...new Set(names)].join(',') }
}

function toServiceError(error: unknown): Partial<ServiceError> {
  const rich = toRichStatus(error)
  const metadata = new Metadata()
  metadata.set(statusDetailsKey, encodeStatus(rich))
  return { code: rich.code, details: rich.message, message: rich.message, metadata }
}

/** How long a call may take when its client named no deadline. */
export const defaultDeadlineMs = 10_000
/** The longest deadline of a call, long polls excepted. */
export const deadlineMaxMs = 60_000
/** The longest deadline of a long poll: the longest wait, plus time for the reply. */
export const waitMaxMs: number = apiLimits.waitMsMax + 10_000
/** A long poll reserves this much of its time for the reply. */
export const responseMarginMs = 500

/** Creates a call context whose deadline is `timeoutMs` from now. */
export function createCallContext(
  clock: Clock,
  timeoutMs: number,
  more: Omit<CallContext, 'timeoutMs' | 'untilMs'> = {},
): CallContext {
  return { timeoutMs, untilMs: clock.monotonicMs() + timeoutMs, ...more }
}

interface CallLimits {
  readonly clock: Clock
  readonly maxMs: number
  readonly readsTrace?: boolean
  /** Extracts the caller's credentials. It is absent when access control is off. */
  readonly proofOf?: ((call: ServerUnaryCall<unknown, unknown>) => Proof) | undefined
}

export function unary<Q, A>(
  limits: CallLimits,
  handle: (request: Q, context: CallContext) => Promise<A>,
  onError: (path: string, error: unknown) => void,
): handleUnaryCall<Q, A> {
  return (call, done) => {
    // The decoder replaces an oversized request with an error (see bounded-requests.ts).
    if (call.request instanceof SchedulerError) return done(toServiceError(call.request))
    const proof = limits.proofOf?.(call)
    const from = proof === undefined ? {} : { proof }
    const context = createCallContext(limits.clock, timeLeftMs(call, limits), {
      ...from,
      peer: call.getPeer(),
      hasHungUp: () => call.cancelled,
      onSent: (act) => onceClosed(call, act),
      ...(limits.readsTrace === true && {
        trace: readTraceHeaders((name) => call.metadata.get(name)),
      }),
    })
    handle(call.request, context).then(
      (answer) => done(null, answer),
      (error: unknown) => {
        if (!(error instanceof SchedulerError)) onError(call.getPath(), error)
        done(toServiceError(error))
      },
    )
  }
}

/** The stream ends when its handler does: with OK, or with the handler's error. */
export function serverStream(
  handle: StreamHandler,
  onError: (path: string, error: unknown) => void,
): handleServerStreamingCall<never, object> {
  return (call) => {
    const serve = async (): Promise<void> => {
      assertDecoded(call.request)
      await handle(call, () => {})
    }
    serve().then(
      () => call.end(),
      (error: unknown) => {
        if (!(error instanceof SchedulerError)) onError(call.getPath(), error)
        call.emit('error', toServiceError(error))
      },
    )
  }
}

function timeLeftMs(call: ServerUnaryCall<unknown, unknown>, { maxMs }: CallLimits): number {
  const deadline = call.getDeadline()
  const atMs = deadline instanceof Date ? deadline.getTime() : deadline
  // Use the system clock and not the injected clock, because gRPC computed the deadline from it.
  return chooseTimeoutMs(atMs - systemClock.wallMs(), maxMs)
}

/** Returns how long a call may take. `askedMs` is infinite if its client set no deadline. */
export function chooseTimeoutMs(askedMs: number, maxMs: number): number {
  if (Number.isFinite(askedMs)) return Math.min(Math.max(1, askedMs), maxMs)
  // A long poll gets the maximum, since its request has a timeout.
  return maxMs > deadlineMaxMs ? maxMs : defaultDeadlineMs
}
