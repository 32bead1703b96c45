// One attempt's message, from its wait for the broker to its report: stage, deadline and outcome.
// It is reported exactly once, at the first of confirmation, failure, deadline and stop
// (DELIVERY-1), and never published afterwards (DELIVERY-2).

import { assert, defined } from '#base/assert'
import type { Clock } from '#base/clock'
import { defaultNamespace } from '#engine/kernel/default-names'
import { type FailureKind, joinKey } from '#machine'
import type { AttemptReport, MessageAttempt, RunningAttempt } from '../attempt.ts'
import { mayBeSent } from '../lease-deadline.ts'
import { isReservedHeader } from '../webhook/request-headers.ts'
import type { OutgoingMessage, PublishOutcome, Receipt } from './publisher.ts'

interface Owner {
  /** Called once, when the attempt has its report. */
  reported(pending: PendingPublish): void
}

type Done = (report: AttemptReport) => void

/** The queue that holds a message until it is reported. */
export interface Holder {
  /** Called once, at the report: the message is no longer to be published or awaited. */
  forget(pending: PendingPublish): void
  /** Why it is not published yet. */
  whyWaiting(): { readonly error: string; readonly kind: FailureKind }
}

/**
 * A message waits for its broker at most this long. Together with its timeout it has to stay below
 * the end of its lease (`leaseGraceMs` beyond the timeout), as a webhook's wait does.
 */
const brokerWaitMsMax = 5_000

const failures: Record<PublishOutcome, { outcome: AttemptReport['outcome']; prefix: string }> = {
  UNSENT: { outcome: 'FAILED_RETRYABLE', prefix: 'never sent' },
  REFUSED: { outcome: 'FAILED_RETRYABLE', prefix: 'not taken' },
  IMPOSSIBLE: { outcome: 'FAILED_PERMANENT', prefix: 'never sent' },
  UNKNOWN: { outcome: 'BROKEN_OFF', prefix: 'outcome unknown' },
}
const noBytes = new Uint8Array(0)

/** The broker can have a message only at LEFT: a driver may queue it again. */
type Stage = 'WAITING' | 'IN_DRIVER' | 'LEFT'

export class PendingPublish implements RunningAttempt {
  readonly attempt: MessageAttempt
  readonly message: OutgoingMessage
  /** The index in the owner's list of attempts in flight; the owner maintains it. */
  position = -1
  /** On the monotonic clock: first for the wait for the broker, then for its confirmation. */
  deadlineMs: number
  private readonly clock: Clock
  private readonly owner: Owner
  private readonly done: Done
  private holder: Holder | undefined
  private startedAtMs: number
  private stage: Stage = 'WAITING'
  private report: AttemptReport | undefined

  constructor(attempt: MessageAttempt, clock: Clock, owner: Owner, done: Done) {
    const { namespace, taskId, token, timeoutMs } = attempt
    const { destination, contentType, body } = attempt.message
    this.attempt = attempt
    this.message = {
      taskId,
      // Namespaces may share a stream, and a task id is unique only within its own. In the default
      // namespace the id stands alone, as in older builds, so that duplicates are dropped whichever
      // build sent the first. No task id has a slash.
      deduplicationId: namespace === defaultNamespace ? taskId : joinKey(namespace, taskId),
      token,
      destination,
      contentType,
      body,
      timeoutMs,
      headers: messageHeaders(attempt),
      isWanted: () => !this.isReported,
      tryLeave: () => this.tryLeave(),
    }
    this.clock = clock
    this.owner = owner
    this.done = done
    this.startedAtMs = clock.wallMs()
    this.deadlineMs = clock.monotonicMs() + Math.min(timeoutMs, brokerWaitMsMax)
  }

  get awaitsAnswer(): boolean {
    return this.stage === 'LEFT' && !this.isReported
  }

  get isReported(): boolean {
    return this.report !== undefined
  }

  /** Passes the report to the attempt's callback. */
  emitReport(): void {
    this.done(defined(this.report, 'the attempt has a report'))
  }

  heldBy(holder: Holder): void {
    this.holder = holder
  }

  /** Call right before a driver gets the message. False: it must not, and was reported. */
  begin(): boolean {
    assert(!this.isReported, 'a reported attempt is not published (DELIVERY-2)')
    if (!this.isTrusted()) return false
    this.stage = 'IN_DRIVER'
    this.startedAtMs = this.clock.wallMs()
    this.deadlineMs = this.clock.monotonicMs() + this.attempt.timeoutMs
    return true
  }

  private tryLeave(): boolean {
    assert(this.stage !== 'WAITING', 'only a driver lets a message leave')
    // The session may have ended while it waited there.
    if (this.isReported || !this.isTrusted()) return false
    this.stage = 'LEFT'
    return true
  }

  /** Reports the attempt and returns false if its session may have expired. */
  private isTrusted(): boolean {
    if (mayBeSent(this.attempt, this.clock.monotonicMs())) return true
    this.finish('NOT_SENT', 'never sent: its session was not renewed in time', 'NONE')
    return false
  }

  confirmed(receipt: Receipt): void {
    if (this.isReported) return
    assert(this.stage === 'LEFT', 'a driver asks before it sends a message (BROKER-10)')
    const isEmpty = Object.keys(receipt).length === 0
    const response = isEmpty ? noBytes : Buffer.from(JSON.stringify(receipt))
    this.finish('SUCCEEDED', '', 'NONE', { response })
  }

  failed(outcome: PublishOutcome, why: string, kind: FailureKind): void {
    if (this.isReported) return
    // A message that has not left the driver never will (DELIVERY-2), so its outcome is known.
    const isUnsent = outcome === 'UNSENT' || (outcome === 'UNKNOWN' && this.stage !== 'LEFT')
    const failure = failures[isUnsent ? 'UNSENT' : outcome]
    // BROKER means that the broker answered, which ends an AT_MOST_ONCE task.
    const reported = isUnsent && kind === 'BROKER' ? 'CONNECT' : kind
    this.finish(failure.outcome, `${failure.prefix}: ${why}`, reported)
  }

  /** The deadline passed. */
  expire(): void {
    const { timeoutMs } = this.attempt
    if (this.stage === 'LEFT') {
      const why = `no confirmation from the broker within ${timeoutMs} ms`
      this.finish('TIMED_OUT', `outcome unknown: ${why}`, 'TIMEOUT')
    } else if (this.stage === 'IN_DRIVER') {
      this.failed('UNSENT', `it had no turn at the broker within ${timeoutMs} ms`, 'CONNECT')
    } else {
      const { error, kind } = this.holder?.whyWaiting() ?? { error: 'it waited', kind: 'CONNECT' }
      this.failed('UNSENT', error, kind)
    }
  }

  /** Gives the attempt back for a reason of this node's own: it does not count. */
  release(why: string): void {
    this.finish('NOT_SENT', `never sent: ${why}`, 'NONE')
  }

  /** Like `release`, but the task waits for `backoffMs`. */
  putOff(why: string, backoffMs: number): void {
    this.finish('SNOOZED', `never sent: ${why}`, 'NONE', { backoffMs })
  }

  /** The node stops, and waits no longer. */
  stop(): void {
    if (this.stage !== 'LEFT') this.release('the node stops')
    else {
      this.finish('TIMED_OUT', 'outcome unknown: cut off, since the node stops', 'TIMEOUT')
      if (this.report) this.report = { ...this.report, isInterrupted: true }
    }
  }

  cut(why: string): void {
    if (!this.isReported) this.finish('BROKEN_OFF', `cut off: ${why}`, 'CONNECT')
  }

  private finish(
    outcome: AttemptReport['outcome'],
    error: string,
    kind: FailureKind,
    more: { readonly response?: Uint8Array; readonly backoffMs?: number } = {},
  ): void {
    assert(!this.isReported, 'an attempt is reported once (DELIVERY-1)')
    const { response = noBytes, backoffMs } = more
    const report: AttemptReport = {
      outcome,
      status: 0,
      error,
      response,
      startedAtMs: this.startedAtMs,
      // The wall clock may have been set back meanwhile.
      endedAtMs: Math.max(this.clock.wallMs(), this.startedAtMs),
      retryAfterMs: 0,
      ...(backoffMs === undefined ? {} : { backoffMs }),
    }
    const contentType = response.length > 0 ? 'application/json' : ''
    const isPlain = kind === 'NONE' && contentType === ''
    const details = { kind, errorType: '', contentType, truncated: false }
    this.report = isPlain ? report : { ...report, details }
    this.holder?.forget(this)
    this.owner.reported(this)
  }
}

/**
 * The same headers as a webhook's, so that one receiver serves both. A user's header never replaces
 * one of ours. The content type is left to the drivers: some brokers have a field for it.
 */
function messageHeaders(attempt: MessageAttempt): Record<string, string> {
  const { message, scheduleId } = attempt
  const headers: Record<string, string> = {
    'idempotency-key': attempt.taskId,
    'task-attempt': `${attempt.attempt}`,
    'task-fencing-token': `${attempt.token}`,
    'scheduled-time': new Date(attempt.scheduledMs).toISOString(),
  }
  if (scheduleId !== '') headers['schedule-id'] = scheduleId
  // Never beside a schedule's id, so SQS has room for it.
  if (attempt.awaited !== undefined) headers['task-awaited'] = attempt.awaited
  const { traceparent = '', tracestate = '' } = message.trace ?? {}
  if (traceparent !== '') headers['traceparent'] = traceparent
  if (tracestate !== '') headers['tracestate'] = tracestate
  for (const [name, value] of Object.entries(message.headers)) {
    if (!isReservedHeader(name.toLowerCase())) headers[name] = value
  }
  return headers
}
