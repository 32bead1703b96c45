// Runs one webhook attempt, from waiting for a connection to reporting the result. Each attempt is
// reported exactly once (DELIVERY-1).
//   DELIVERY-2. Nothing is sent after the report.
//   DELIVERY-8. Once a status is received, it decides the outcome even if reading the body fails.
//       So does a 2xx status whose headers are malformed. Finished work is not repeated just
//       because the rest of its response could not be read.
//   REUSE-5. If a connection that was idle closes right after our write, the attempt counts, but
//       neither host nor node is blamed. The retry starts at once, unless it is the last. It and
//       the task's later attempts get new connections, so a request that crashes its receiver is
//       retried with a backoff. If the immediate retry cannot connect, it does not count, and the
//       wait that it skipped follows.

import type { Dispatcher } from 'undici'
import { assert, AssertionFailure, defined } from '#base/assert'
import type { Clock } from '#base/clock'
import type { FailureKind, ResultDetails } from '#machine'
import type { AttemptReport, WebhookAttempt } from '../attempt.ts'
import { classifyNetworkError, isConnectionClosed, staleConnectionType } from '../failures.ts'
import type { InFlightAttempt } from '../in-flight.ts'
import { mayBeSent } from '../lease-deadline.ts'
import { setHeader } from './authentication.ts'
import type { Destination } from './destination.ts'
import { findPartialHead } from './lenient-parser.ts'
import type { PreparedRequest, RequestPreparer } from './request.ts'
import { reportTokenHeader } from './request-headers.ts'
import {
  describeErrorResponse,
  type AnswerHeaders,
  contentTypeOf,
  classifyResponse,
  mayBeReadTimeout,
  mayHidePromise,
  type Outcome,
  reportWithinMs,
  retryAfterMs,
  snoozeMs,
} from './response-rules.ts'

/**
 * The maximum number of bytes that are read of a response body. The connection is closed if there
 * are more.
 */
export const responseBytesMax = 1024 * 1024

export interface DeliveryOwner {
  readonly clock: Clock
  readonly preparer: Pick<RequestPreparer, 'buildHeaders'>
  /** Says why the delivery has got no connection within `waitMs`. */
  explainWait(delivery: Delivery, waitMs: number): string
  /** Called once, when the report is ready. */
  reported(delivery: Delivery): void
}

/** The connection that carries a delivery's request. */
export interface Carrier {
  /** Whether the socket was opened ahead, was aged, or was briefly idle before this request. */
  readonly history: 'EARLY' | 'AGED' | 'IDLE' | 'ACTIVE'
  /**
   * Called once when the request has ended, which may be long after the report. `clean` says
   * whether the connection can be reused.
   */
  settled(clean: boolean): void
}

type Stage = 'WAITING' | 'CONNECTING' | 'SENT' | 'ANSWERING' | 'REPORTED'

const noBytes = new Uint8Array(0)
const noHeaders: AnswerHeaders = {}

/** Passed to `abort` after the report, so its message is never shown. */
const cutOff = new Error('cut off')

/**
 * The longest time for which an attempt waits for a free connection. This wait plus the attempt's
 * timeout must end before the lease does, which is `leaseGraceMs` after the timeout. If the lease
 * ended during the request, the request would be repeated.
 */
export const connectionWaitMsMax = 5_000
/** A connection that closes later than this was probably open when the request arrived. */
const staleWithinMs = 1_000

export class Delivery implements Dispatcher.DispatchHandler, InFlightAttempt {
  readonly attempt: WebhookAttempt
  /** The index in the list of attempts in flight, which in-flight.ts maintains. */
  position = -1
  queuedMs = 0
  sentMs = Infinity
  /** Whether the request was sent, and got no response or one that suggests it was not read. */
  wasLost = false
  /** Whether the receiver had probably dropped the connection before the request (REUSE-5). */
  wasStale = false
  /**
   * The current deadline on the monotonic clock. It first limits the wait for a connection, and
   * then the request.
   */
  deadlineMs: number
  private readonly done: (report: AttemptReport) => void
  private report: AttemptReport | undefined
  private readonly owner: DeliveryOwner
  private stage: Stage = 'WAITING'
  /** The OAuth server whose token the attempt is waiting for, or ''. */
  tokenHost = ''
  token = ''
  private readonly prepared: PreparedRequest
  private hasReportToken = false
  private carrier: Carrier | undefined
  private startedAtMs: number
  private controller: Dispatcher.DispatchController | undefined
  private status = 0
  private headers: AnswerHeaders = noHeaders
  private response: Uint8Array = noBytes
  private receivedBytes = 0
  private isCut = false

  constructor(
    owner: DeliveryOwner,
    attempt: WebhookAttempt,
    prepared: PreparedRequest,
    done: (report: AttemptReport) => void,
  ) {
    this.owner = owner
    this.attempt = attempt
    this.prepared = prepared
    this.done = done
    this.startedAtMs = owner.clock.wallMs()
    this.deadlineMs = owner.clock.monotonicMs() + this.waitMs
  }

  get destination(): Destination {
    return this.prepared.destination
  }

  private get waitMs(): number {
    return Math.min(this.attempt.timeoutMs, connectionWaitMsMax)
  }

  /** Builds and signs the request, for the connection that has been assigned. */
  buildRequest(): Dispatcher.DispatchOptions {
    const { attempt, prepared } = this
    const { method, body } = attempt.webhook
    const headers = this.owner.preparer.buildHeaders(attempt, prepared)
    if (prepared.oauth) setHeader(headers, ['authorization', `Bearer ${this.token}`])
    this.hasReportToken = headers.includes(reportTokenHeader)
    return {
      path: prepared.destination.path,
      method,
      headers,
      body: body.length === 0 ? null : body,
    }
  }

  emitReport(): void {
    this.done(defined(this.report, 'the report exists before it is passed on'))
  }

  /**
   * Called when a connection has been assigned, even if it is still being opened. The attempt's
   * timeout starts now.
   */
  connecting(carrier: Carrier, monotonicMs: number): void {
    assert(this.stage === 'WAITING', 'a delivery gets one connection')
    this.stage = 'CONNECTING'
    this.carrier = carrier
    this.startedAtMs = this.owner.clock.wallMs()
    this.deadlineMs = monotonicMs + this.attempt.timeoutMs
  }

  /** Takes the OAuth token once it has arrived. The attempt then waits for a connection. */
  authorize(token: string): void {
    this.token = token
    this.tokenHost = ''
  }

  get awaitsAnswer(): boolean {
    return this.stage === 'SENT' || this.stage === 'ANSWERING'
  }

  get isReported(): boolean {
    return this.stage === 'REPORTED'
  }

  /** Whether the response has a header that undici takes the connection's idle timeout from. */
  get announcesIdleTimeout(): boolean {
    return /timeout=\d/.test(String(this.headers['keep-alive']))
  }

  get announcesClose(): boolean {
    return this.headers['connection'] === 'close'
  }

  expire(): void {
    const { place } = this.destination
    const { timeoutMs } = this.attempt
    if (this.stage === 'WAITING' && this.tokenHost !== '') {
      const why = `never sent: no token from ${this.tokenHost} within ${this.waitMs} ms`
      this.fail('FAILED_RETRYABLE', why, 'CONFIGURATION')
    } else if (this.stage === 'WAITING') {
      this.release(this.owner.explainWait(this, this.waitMs))
    } else if (this.stage === 'CONNECTING') {
      const why = `never sent: no connection to ${place} within ${timeoutMs} ms`
      this.fail('FAILED_RETRYABLE', why, 'CONNECT')
    } else if (this.stage === 'SENT') {
      const why = `outcome unknown: no answer from ${place} within ${timeoutMs} ms`
      this.wasLost = true
      this.fail('TIMED_OUT', why, 'TIMEOUT')
    } else if (this.stage === 'ANSWERING') this.abortResponse()
  }

  release(why: string): void {
    this.fail('NOT_SENT', `never sent: ${why}`, 'NONE')
  }

  stop(): void {
    const why = 'cut off, since the node stops'
    if (this.stage === 'ANSWERING') this.abortResponse()
    else if (this.stage !== 'SENT') this.release(why)
    else this.fail('TIMED_OUT', `outcome unknown: ${why}`, 'TIMEOUT', { isInterrupted: true })
  }

  cut(why: string): void {
    if (this.stage === 'ANSWERING') this.abortResponse()
    else this.fail('BROKEN_OFF', `cut off: ${why}`, 'CONNECT')
  }

  /** Reports a failure without a response, and aborts the request. */
  fail(outcome: Outcome, error: string, kind: FailureKind, more?: Partial<AttemptReport>): void {
    if (this.stage === 'REPORTED') return
    this.finish(outcome, kind, { error, ...more })
    this.controller?.abort(cutOff)
  }

  // ---------------------------------------------------------------------- called by the connection

  onRequestStart(controller: Dispatcher.DispatchController): void {
    if (this.stage === 'REPORTED') {
      controller.abort(cutOff)
      return
    }
    const nowMs = this.owner.clock.monotonicMs()
    this.controller = controller
    if (!mayBeSent(this.attempt, nowMs)) return this.release('its session was not renewed in time')
    this.stage = 'SENT'
    this.sentMs = nowMs
  }

  onResponseStart(
    _controller: Dispatcher.DispatchController,
    status: number,
    headers: AnswerHeaders,
  ): void {
    // Skip informational responses such as 103 Early Hints.
    if (status < 200 || this.stage === 'REPORTED') return
    this.stage = 'ANSWERING'
    this.status = status
    this.headers = headers
  }

  onResponseData(_controller: Dispatcher.DispatchController, chunk: Buffer): void {
    if (this.stage === 'REPORTED') return
    const room = this.attempt.webhook.responseBytesMax - this.response.length
    if (room > 0) this.appendResponseBytes(chunk, room)
    this.receivedBytes += chunk.length
    if (this.receivedBytes > responseBytesMax) this.abortResponse()
  }

  onResponseEnd(): void {
    if (this.stage !== 'REPORTED') this.finishByStatus()
    this.carrier?.settled(true)
  }

  onResponseError(_controller: Dispatcher.DispatchController | null, error: Error): void {
    // undici passes exceptions from our own callbacks here. Rethrow a failed assertion, so that our
    // bug is not reported as the receiver's fault.
    if (error instanceof AssertionFailure) queueMicrotask(() => raise(error))
    if (this.stage === 'ANSWERING') this.abortResponse()
    else if (this.stage !== 'REPORTED') this.finishByError(error)
    this.carrier?.settled(false)
  }

  // ------------------------------------------------------------------------------------ the report

  /**
   * Stops reading a response whose body is unfinished or has failed. Its status still decides the
   * outcome (DELIVERY-8).
   */
  private abortResponse(): void {
    this.isCut = true
    this.finishByStatus()
    this.controller?.abort(cutOff)
  }

  /**
   * Of a response with malformed headers, only a success counts (DELIVERY-8). A failure stays
   * retryable, because the unread headers may say how to handle it. So does a 202 whose unread
   * headers may promise a report, because its work may still fail.
   */
  private finishByError(error: Error): void {
    const wasSent = this.stage === 'SENT'
    const head = wasSent ? findPartialHead(error) : undefined
    if (
      head !== undefined &&
      classifyResponse(head.status, head.headers) === 'SUCCEEDED' &&
      !mayHidePromise(head.status, head.headers, head.unread)
    ) {
      this.status = head.status
      this.headers = head.headers
      this.abortResponse()
      return
    }
    this.wasLost = wasSent && head === undefined
    const { place } = this.destination
    const failure = classifyNetworkError(error, { place, wasSent, status: head?.status })
    const isPrompt = this.owner.clock.monotonicMs() - this.sentMs <= staleWithinMs
    this.wasStale =
      this.wasLost && isPrompt && this.carrier?.history !== 'ACTIVE' && isConnectionClosed(error)
    this.finish(failure.outcome, failure.kind, { error: failure.error })
  }

  private appendResponseBytes(chunk: Uint8Array, room: number): void {
    const kept = this.response.length
    const bytes = new Uint8Array(kept + Math.min(room, chunk.length))
    bytes.set(this.response)
    bytes.set(chunk.length > room ? chunk.subarray(0, room) : chunk, kept)
    this.response = bytes
  }

  private buildDetails(kind: FailureKind): ResultDetails {
    const contentType = this.receivedBytes > 0 ? contentTypeOf(this.headers) : ''
    const truncated = this.isCut || this.receivedBytes > this.response.length
    return { kind, errorType: this.wasStale ? staleConnectionType : '', contentType, truncated }
  }

  private finishByStatus(): void {
    const { status, headers } = this
    // Connecting ahead uses up some of the time that a server allows for the first request. A
    // valid task must not become a dead letter because of that.
    this.wasLost = this.carrier?.history === 'EARLY' && mayBeReadTimeout(status, headers)
    const outcome = this.wasLost ? 'FAILED_RETRYABLE' : classifyResponse(status, headers)
    const withinMs = reportWithinMs(status, headers)
    if (withinMs !== 0) this.finishAccepted(withinMs)
    else if (outcome === 'SUCCEEDED') this.finish(outcome, 'NONE')
    else {
      // Read the requested delays even for a permanent failure, because a retry rule may make it
      // retryable.
      const nowMs = this.owner.clock.wallMs()
      this.finish(outcome, 'HTTP_STATUS', {
        error: describeErrorResponse(status, outcome, headers),
        retryAfterMs: retryAfterMs(headers, nowMs),
        snoozeMs: snoozeMs(headers, nowMs),
      })
    }
  }

  /**
   * Handles a response which says that the receiver continues asynchronously and will report later
   * with the request's report token. If the request had no token, the attempt fails permanently,
   * because a retry would start the same work again.
   */
  private finishAccepted(withinMs: number): void {
    if (this.hasReportToken) {
      this.finish('ACCEPTED', 'NONE', { backoffMs: withinMs })
      return
    }
    const error =
      'outcome unknown: the receiver wants to report later, but was given no task-report-token ' +
      'to report by: this node has no secrets.keyFile'
    this.finish('FAILED_PERMANENT', 'HTTP_STATUS', { error })
  }

  private finish(outcome: Outcome, kind: FailureKind, more?: Partial<AttemptReport>): void {
    assert(this.stage !== 'REPORTED', 'an attempt is reported once (DELIVERY-1)')
    this.stage = 'REPORTED'
    const endedAtMs = this.owner.clock.wallMs()
    const report: AttemptReport = {
      outcome,
      status: this.status,
      error: '',
      response: this.response,
      startedAtMs: this.startedAtMs,
      // The wall clock may have been set back meanwhile.
      endedAtMs: Math.max(endedAtMs, this.startedAtMs),
      retryAfterMs: 0,
      ...more,
    }
    const isPlain = kind === 'NONE' && this.receivedBytes === 0 && !this.isCut
    const hasDetails = !isPlain && outcome !== 'ACCEPTED'
    this.report = hasDetails ? { ...report, details: this.buildDetails(kind) } : report
    this.owner.reported(this)
  }
}

function raise(error: Error): never {
  throw error
}
