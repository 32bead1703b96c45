// SchedulerError, and its construction from gRPC failures and from errors inside batch responses.
//   CLIENT-2. `tryAgain` is 'no' only if it is certain that a retry would not help: a write whose
//       response is missing has 'sameRequestId'.

import { type Metadata, status } from '@grpc/grpc-js'
import {
  decodeStatus,
  richStatus,
  type RichStatus,
  type Status,
  statusDetailsKey,
} from '../../proto/index.ts'
import { shareAcrossCopies } from './class-brands.ts'

/**
 * Whether retrying the call may help. `sameRequestId` means that the write may already have been
 * applied, so retry it only with the same request id.
 */
export type TryAgain = 'yes' | 'no' | 'sameRequestId'

export interface FieldViolation {
  readonly field: string
  readonly description: string
  /**
   * A stable code, if the violation has one. `QUEUE_NOT_FOUND` means that the field names a queue
   * that does not exist. The error's `metadata.missing_queues` then lists those, with commas.
   */
  readonly reason?: string
}

export interface SchedulerErrorDetails {
  readonly tryAgain: TryAgain
  readonly violations?: readonly FieldViolation[]
  readonly metadata?: Readonly<Record<string, string>>
  readonly requestId?: string | undefined
  readonly endpoint?: string | undefined
  readonly retryAfterMs?: number
  readonly answered?: boolean
  readonly cause?: unknown
}

/** The error that every SDK call rejects with. */
export class SchedulerError extends Error {
  static {
    shareAcrossCopies(SchedulerError, 'SchedulerError')
  }

  override readonly name = 'SchedulerError'
  /**
   * The error code. It either comes from the server, such as `TASK_NOT_FOUND` or `OVERLOADED` (see
   * docs/reference/errors.md), or from the client:
   * - `UNAVAILABLE`: no node responded.
   * - `DEADLINE_EXCEEDED`: a read took too long.
   * - `OUTCOME_UNKNOWN`: a write was sent, but no response arrived.
   * - `CANCELLED`: the caller's signal was aborted.
   */
  readonly code: string
  readonly tryAgain: TryAgain
  /** The invalid fields and how to fix them, if the code is `INVALID_ARGUMENT`. */
  readonly violations: readonly FieldViolation[]
  /** Details from the server, such as the leader, the current etag or the name of a limit. */
  readonly metadata: Readonly<Record<string, string>>
  /** The request id of a failed write. Pass it as `requestId` to retry the write safely. */
  readonly requestId: string | undefined
  /** The last node that was tried. */
  readonly endpoint: string | undefined
  /** The minimum wait that the server requests before a retry, or 0. */
  readonly retryAfterMs: number
  /** True if a node returned the error, false if the client raised it. */
  readonly answered: boolean

  constructor(code: string, message: string, details: SchedulerErrorDetails) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.code = code
    this.tryAgain = details.tryAgain
    this.violations = details.violations ?? []
    this.metadata = details.metadata ?? {}
    this.requestId = details.requestId
    this.endpoint = details.endpoint
    this.retryAfterMs = details.retryAfterMs ?? 0
    this.answered = details.answered ?? false
  }
}

/** Identifies the failed call. A read has no request id. */
export type CallInfo = Pick<SchedulerErrorDetails, 'requestId' | 'endpoint'>

/** Builds the error for an argument that the client rejects before sending anything. */
export function invalidArgument(field: string, description: string): SchedulerError {
  return new SchedulerError('INVALID_ARGUMENT', `${field}: ${description}`, {
    tryAgain: 'no',
    violations: [{ field, description }],
  })
}

interface GrpcFailure {
  readonly code: number
  readonly details: string
  readonly metadata?: Metadata
}

/** What the client knows about its way to a node, which decides the advice in an error. */
interface Path {
  /** The HTTP proxy that the call used, if any. */
  readonly proxy?: string | undefined
  /** True if the client does not use TLS, and no node has ever answered it. */
  readonly mayNeedTls?: boolean
}

/** Converts the failure of a whole gRPC call. */
export function convertCallError(
  failure: GrpcFailure,
  callInfo: CallInfo,
  path: Path = {},
): SchedulerError {
  const bytes = failure.metadata?.get(statusDetailsKey)[0]
  const rich = Buffer.isBuffer(bytes) ? decodeStatus(bytes) : undefined
  if (rich !== undefined) return convertStatusError(rich, callInfo)
  return convertTransportError(failure, callInfo, path)
}

/**
 * Converts the error of one item in a batch. In field names, the item's position in the batch is
 * replaced by `path`, its position in the caller's request.
 */
export function convertItemError(object: Status, callInfo: CallInfo, path: string): SchedulerError {
  const rename = (text: string): string => text.replace(/^(?:tasks|schedules)\[\d+\]\./, path)
  return convertStatusError(richStatus(object), callInfo, rename)
}

function convertStatusError(
  rich: RichStatus,
  callInfo: CallInfo,
  rename = (text: string) => text,
): SchedulerError {
  const details: { -readonly [K in keyof SchedulerErrorDetails]: SchedulerErrorDetails[K] } = {
    tryAgain: 'no',
    answered: true,
    ...callInfo,
  }
  let code: string = status[rich.code] ?? 'UNKNOWN'
  for (const detail of rich.details) {
    if (detail.type === 'ErrorInfo') {
      const { try_again: tryAgain, ...metadata } = detail.metadata
      code = detail.reason
      details.metadata = metadata
      details.tryAgain = isTryAgain(tryAgain) ? tryAgain : 'no'
    } else if (detail.type === 'RetryInfo') {
      details.retryAfterMs = detail.retryDelayMs
    } else if (detail.type === 'BadRequest') {
      details.violations = detail.fieldViolations.map((one) => ({
        ...one,
        field: rename(one.field),
      }))
    }
  }
  return new SchedulerError(code, rename(rich.message), details)
}

const isTryAgain = (text: string | undefined): text is TryAgain =>
  text === 'yes' || text === 'no' || text === 'sameRequestId'

/** Converts a failure of the connection or of gRPC itself, which has no status from the server. */
function convertTransportError(
  failure: GrpcFailure,
  callInfo: CallInfo,
  { proxy, mayNeedTls = false }: Path,
): SchedulerError {
  const isNeverSent = neverSent.test(failure.details)
  const maybeDone = callInfo.requestId === undefined || isNeverSent ? 'yes' : 'sameRequestId'
  const way = proxy === undefined ? '' : ` through the proxy ${proxy} (${proxyAdvice})`
  const node = `${callInfo.endpoint ?? 'the node'}${way}`
  const { code } = failure
  // The request could not be serialized, for example because of an unknown enum value.
  const [, unwritten] = /^Request message serialization failure: (.*)$/s.exec(failure.details) ?? []
  if (unwritten !== undefined) return invalidArgument('request', unwritten)
  if (code === deadlineExceeded && isNeverSent) {
    const message = `no connection to ${node} in time`
    return new SchedulerError('UNAVAILABLE', message, { ...callInfo, tryAgain: 'yes' })
  }
  if (code === deadlineExceeded) {
    const name = callInfo.requestId === undefined ? 'DEADLINE_EXCEEDED' : 'OUTCOME_UNKNOWN'
    const message = `no answer from ${node} in time`
    return new SchedulerError(name, message, { ...callInfo, tryAgain: maybeDone })
  }
  if (isLostConnection(failure)) {
    const message = `no answer from ${node}: ${extractReason(failure.details, mayNeedTls)}`
    return new SchedulerError('UNAVAILABLE', message, { ...callInfo, tryAgain: maybeDone })
  }
  const name = status[code] ?? 'UNKNOWN'
  return new SchedulerError(name, failure.details, { ...callInfo, tryAgain: 'no', answered: true })
}

const proxyAdvice = 'from https_proxy, http_proxy or grpc_proxy; hosts in no_proxy bypass it'

/** gRPC's messages for a call that never got a connection. A test checks them against gRPC. */
const neverSent = new RegExp(
  'No connection established|Name resolution failed|closed before call started|' +
    '[Ww]aiting for (LB pick|name resolution|metadata filters)',
)

const whereToPutCa = "(SCHEDD_AUTHORITY, the option tls, or schedctl's --authority)"

/** The usual mistakes in reaching a node, by what gRPC, HTTP and OpenSSL report for them. */
const mistakes: readonly (readonly [RegExp, string])[] = [
  // The HTTP/2 client reports a protocol error when the server responds in HTTP/1.
  [
    /Protocol error/,
    "it does not speak gRPC; give the node's client port (7400), or its admin port (7402) as a URL",
  ],
  [/Parse Error/, "it looks like a gRPC port; give the URL of the node's admin port (7402)"],
  [
    /wrong version number|packet length too long/,
    'the node does not use TLS: write http://, or give no CA',
  ],
  [
    /self.signed certificate|unable to (verify the first|get local issuer)|signature failure/,
    'its certificate is not signed by a CA that this client trusts: ' +
      `give the cluster's CA file ${whereToPutCa}`,
  ],
]

/** Reduces gRPC's message to its cause, and adds the fix if the cause is a usual mistake. */
function extractReason(details: string, mayNeedTls: boolean): string {
  const [, advice] = mistakes.find(([pattern]) => pattern.test(details)) ?? []
  if (advice !== undefined) return advice
  const reason =
    /\b(?:connect|read|write|getaddrinfo) E[A-Z_]+\b/.exec(details)?.[0] ??
    details.replace(/^Name resolution failed: /, '')
  const wasClosed = /ECONNRESET|EPIPE|socket hang up|Failed to connect/.test(details)
  if (!wasClosed || !neverSent.test(details)) return reason
  const closed = 'it closed the connection, as a node does while it stops'
  if (!mayNeedTls) return closed
  // A node that requires TLS also closes a plain connection without a word.
  return `${closed}. If the node uses TLS, write https:// and give its CA file ${whereToPutCa}`
}

/** Returns the advice in an error that was caused by one of the usual mistakes. */
export function findMistake({ message }: SchedulerError): string | undefined {
  return mistakes.find(([, advice]) => message.includes(advice))?.[1]
}

/** Whether a request was sent and timed out. */
export function isTimeout({ answered, code }: SchedulerError): boolean {
  return !answered && (code === 'OUTCOME_UNKNOWN' || code === 'DEADLINE_EXCEEDED')
}

/**
 * Returns true if the call exceeded the quota of one queue or namespace. Calls for others may still
 * succeed.
 */
export function isQuotaError({ code, metadata }: SchedulerError): boolean {
  return code === 'OVERLOADED' && metadata['namespace'] !== undefined
}

const deadlineExceeded: number = status.DEADLINE_EXCEEDED
const internal: number = status.INTERNAL
const lostCodes: ReadonlySet<number> = new Set([status.UNAVAILABLE, status.CANCELLED])

/**
 * gRPC's message for the HTTP/2 error ENHANCE_YOUR_CALM. Node's server keeps counting a stream for
 * a moment after it has ended, so it refuses some calls even from a client that respects the limit
 * on concurrent streams.
 */
const streamRefused = 'Bandwidth exhausted'

/**
 * Recognizes a lost connection. gRPC reports it with different codes, depending on how the server
 * went away.
 */
function isLostConnection(failure: GrpcFailure): boolean {
  if (lostCodes.has(failure.code) || failure.details.startsWith(streamRefused)) return true
  return failure.code === internal && failure.details.startsWith('Received RST_STREAM')
}

/** Builds the error for a call that was aborted by the caller's signal. */
export function createCancelledError(signal: AbortSignal, callInfo: CallInfo): SchedulerError {
  return new SchedulerError('CANCELLED', 'the call was cancelled by its caller', {
    ...callInfo,
    tryAgain: callInfo.requestId === undefined ? 'yes' : 'sameRequestId',
    cause: signal.reason,
  })
}

/**
 * Returns the error to report after the last attempt. `maybeDone` is the error of an earlier
 * attempt that may have been applied. If there is one, the outcome stays unknown, because a later
 * transient refusal proves nothing about that attempt.
 */
export function finalError(
  last: SchedulerError,
  maybeDone: SchedulerError | undefined,
): SchedulerError {
  if (maybeDone === undefined || last.tryAgain === 'no' || last.code === 'CANCELLED') return last
  const requestId = last.requestId ?? maybeDone.requestId
  // Only writes have a request id.
  const preface = requestId === undefined ? '' : 'the write was sent, but nobody confirmed it: '
  const unknown = preface + maybeDone.message
  const message = last === maybeDone ? unknown : `${unknown}; then: ${last.message}`
  return new SchedulerError('OUTCOME_UNKNOWN', message, {
    tryAgain: 'sameRequestId',
    metadata: last.metadata,
    requestId,
    endpoint: last.endpoint ?? maybeDone.endpoint,
    retryAfterMs: last.retryAfterMs,
    answered: last.answered,
    cause: last,
  })
}

/** Replaces the batch's request id by the task's own, which its caller needs for a retry. */
export function withRequestId(error: SchedulerError, requestId: string): SchedulerError {
  if (error.requestId === undefined || error.requestId === requestId) return error
  const { tryAgain, violations, metadata, endpoint, retryAfterMs, answered, cause } = error
  const details = { tryAgain, violations, metadata, endpoint, retryAfterMs, answered, cause }
  return new SchedulerError(error.code, error.message, { ...details, requestId })
}

/** Fails early if a broken server omits a required field of its response. */
export function answered<T>(part: T, method: string): NonNullable<T> {
  if (part !== null && part !== undefined) return part
  const message = `the answer to ${method} is empty`
  throw new SchedulerError('INTERNAL', message, { tryAgain: 'no', answered: true })
}
