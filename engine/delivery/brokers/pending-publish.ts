// Tracks one attempt to publish a message, from its wait for the broker to its report. The attempt
// is reported exactly once, at the first of confirmation, failure, deadline and shutdown
// (DELIVERY-1). The message is never published after that (DELIVERY-2).

import { assert, defined } from '#base/assert'
import type { Clock } from '#base/clock'
import { defaultNamespace } from '#engine/kernel/default-names'
import { type FailureKind, joinKey } from '#machine'
import type { AttemptReport, MessageAttempt, RunningAttempt } from '../attempt.ts'
import { mayBeSent } from '../lease-deadline.ts'
import { formatInstant, isReservedHeader } from '../webhook/request-headers.ts'
import type { PartitionLeaders } from '../partitions.ts'
import type { OutgoingMessage, PublishOutcome, Receipt } from './publisher.ts'
import { SendGate } from './send-gate.ts'

interface Owner {
  /** Called once, when the attempt has its report. */
  reported(pending: PendingPublish): void
}

type Done = (report: AttemptReport) => void

/** The queue that holds a message until it is reported. */
export interface Holder {
  /** The last known leaders of each Kafka topic. */
  readonly leaders: ReadonlyMap<string, PartitionLeaders>
  /**
   * Called once, when the attempt is reported. The queue must then stop publishing or awaiting the
   * message.
   */
  forget(pending: PendingPublish): void
  /** Returns whether loading the driver has left a message too little time to reach its broker. */
  hasWaitedForDriver(sinceMs: number): boolean
  /** Returns why the queue has not published the message yet. */
  whyWaiting(): { readonly error: string; readonly kind: FailureKind }
}

/**
 * The longest time for which a message waits for its broker. This wait plus the attempt's timeout
 * must end before the lease does, which is `leaseGraceMs` after the timeout. The same holds for a
 * webhook's wait.
 */
const brokerWaitMsMax = 5_000

/** A task waits this long if too many messages are ahead of its own. */
const noRoomBackoffMs = 1_000

const failures: Record<
  Exclude<PublishOutcome, 'POSTPONED'>,
  { outcome: AttemptReport['outcome']; prefix: string }
> = {
  UNSENT: { outcome: 'FAILED_RETRYABLE', prefix: 'never sent' },
  REFUSED: { outcome: 'FAILED_RETRYABLE', prefix: 'not taken' },
  IMPOSSIBLE: { outcome: 'FAILED_PERMANENT', prefix: 'never sent' },
  UNKNOWN: { outcome: 'BROKEN_OFF', prefix: 'outcome unknown' },
}
const noBytes = new Uint8Array(0)

/** A deadline that is noticed this late shows that the process stood still. */
const stallMs = 200
/** After a stall, the driver's thread gets this long to pass on the confirmations that it finds. */
const catchUpMs = 1_000

export class PendingPublish implements RunningAttempt {
  readonly attempt: MessageAttempt
  readonly message: OutgoingMessage
  /** The index in the owner's list of attempts in flight; the owner maintains it. */
  position = -1
  /**
   * The current deadline on the monotonic clock. It first limits the wait for the broker, and then
   * the wait for the confirmation.
   */
  deadlineMs: number
  private readonly clock: Clock
  private readonly owner: Owner
  private readonly done: Done
  private holder: Holder | undefined
  private startedAtMs: number
  /** When the wait for the broker began, on the monotonic clock. */
  private readonly queuedAtMs: number
  /** A driver may buffer a message, so the broker can have it only once it has passed the gate. */
  private readonly gate: SendGate
  private isInDriver = false
  private hasStalled = false
  private report: AttemptReport | undefined

  constructor(attempt: MessageAttempt, clock: Clock, owner: Owner, done: Done) {
    const { taskId, token, timeoutMs } = attempt
    const { destination, contentType, body } = attempt.message
    const gate = new SendGate(attempt.trust)
    this.gate = gate
    this.attempt = attempt
    this.message = {
      taskId,
      deduplicationId: buildDeduplicationId(attempt),
      token,
      destination,
      contentType,
      body,
      timeoutMs,
      headers: buildMessageHeaders(attempt),
      isWanted: () => gate.isOpen,
      tryLeave: () => gate.tryPass(clock.monotonicMs()),
      gate,
    }
    this.clock = clock
    this.owner = owner
    this.done = done
    this.startedAtMs = clock.wallMs()
    this.queuedAtMs = clock.monotonicMs()
    this.deadlineMs = this.queuedAtMs + Math.min(timeoutMs, brokerWaitMsMax)
  }

  get awaitsAnswer(): boolean {
    return this.gate.hasPassed && !this.isReported
  }

  get isReported(): boolean {
    return this.report !== undefined
  }

  /** Passes the report to the attempt's callback. */
  emitReport(): void {
    this.done(defined(this.report, 'the attempt has a report'))
  }

  setHolder(holder: Holder): void {
    this.holder = holder
  }

  /**
   * Must be called right before the message is passed to a driver. Returns false if it must not be
   * sent, in which case the attempt has been reported.
   */
  begin(): boolean {
    assert(!this.isReported, 'a reported attempt is not published (DELIVERY-2)')
    if (!mayBeSent(this.attempt, this.clock.monotonicMs())) {
      this.releaseExpiredLease()
      return false
    }
    this.isInDriver = true
    this.startedAtMs = this.clock.wallMs()
    this.deadlineMs = this.clock.monotonicMs() + this.attempt.timeoutMs
    return true
  }

  /** Reports that this node's session with the shard, and with it the lease, may have expired. */
  private releaseExpiredLease(): void {
    this.release('its session was not renewed in time')
  }

  reportSuccess(receipt: Receipt): void {
    if (this.isReported) return
    assert(this.gate.hasPassed, 'a driver asks before it sends a message (BROKER-10)')
    const isEmpty = Object.keys(receipt).length === 0
    const response = isEmpty ? noBytes : Buffer.from(JSON.stringify(receipt))
    this.finish('SUCCEEDED', '', 'NONE', { response })
  }

  reportFailure(outcome: PublishOutcome, why: string, kind: FailureKind): void {
    if (this.isReported) return
    this.gate.close()
    if (outcome === 'POSTPONED') return this.postpone(why)
    if (outcome === 'UNSENT' && this.gate.hasLeaseExpired) return this.releaseExpiredLease()
    // A message that has not left the driver never will (DELIVERY-2), so its outcome is known.
    const isUnsent = outcome === 'UNSENT' || (outcome === 'UNKNOWN' && !this.gate.hasPassed)
    const failure = failures[isUnsent ? 'UNSENT' : outcome]
    // An unsent message must not be reported with the kind BROKER. That kind means that the broker
    // answered, which would end an AT_MOST_ONCE task.
    const reported = isUnsent && kind === 'BROKER' ? 'CONNECT' : kind
    const isUnconfirmed = outcome === 'UNKNOWN' && !isUnsent
    this.finish(failure.outcome, `${failure.prefix}: ${why}`, reported, { isUnconfirmed })
  }

  /** Reports the attempt because its deadline has passed. */
  expire(): void {
    const { timeoutMs } = this.attempt
    const nowMs = this.clock.monotonicMs()
    this.gate.close()
    if (this.gate.hasPassed && nowMs > this.deadlineMs + stallMs && !this.hasStalled) {
      // The confirmation may have been waiting in the driver's socket for a long time. Timing out
      // before the driver's thread has read it would send the message again.
      this.hasStalled = true
      this.deadlineMs = nowMs + catchUpMs
    } else if (this.gate.hasPassed) {
      const why = `no confirmation from the broker within ${timeoutMs} ms`
      this.finish('TIMED_OUT', `outcome unknown: ${why}`, 'TIMEOUT', { isUnconfirmed: true })
    } else if (this.isInDriver) {
      this.reportFailure(
        'UNSENT',
        `it was still queued for the broker after ${timeoutMs} ms`,
        'CONNECT',
      )
    } else if (this.holder?.hasWaitedForDriver(this.queuedAtMs) === true) {
      this.release('the node was still loading the driver')
    } else {
      const { error, kind } = this.holder?.whyWaiting() ?? { error: 'it waited', kind: 'CONNECT' }
      this.reportFailure('UNSENT', error, kind)
    }
  }

  /**
   * Reports that a local cause prevented sending. This does not count as one of the task's
   * attempts.
   */
  release(why: string): void {
    this.finish('NOT_SENT', `never sent: ${why}`, 'NONE')
  }

  /** Like `release`, but the task waits before it is tried again. */
  postpone(why: string): void {
    this.finish('SNOOZED', `never sent: ${why}`, 'NONE', { backoffMs: noRoomBackoffMs })
  }

  /** Reports the attempt because the node is shutting down and its grace period is over. */
  stop(): void {
    this.gate.close()
    if (!this.gate.hasPassed) this.release('the node stops')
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
    more: Partial<Pick<AttemptReport, 'response' | 'backoffMs' | 'isUnconfirmed'>> = {},
  ): void {
    assert(!this.isReported, 'an attempt is reported once (DELIVERY-1)')
    this.gate.close()
    const { response = noBytes, backoffMs, isUnconfirmed } = more
    const report: { -readonly [Field in keyof AttemptReport]: AttemptReport[Field] } = {
      outcome,
      status: 0,
      error,
      response,
      startedAtMs: this.startedAtMs,
      // The wall clock may have been set back meanwhile.
      endedAtMs: Math.max(this.clock.wallMs(), this.startedAtMs),
      retryAfterMs: 0,
    }
    if (backoffMs !== undefined) report.backoffMs = backoffMs
    if (isUnconfirmed) report.isUnconfirmed = true
    const { destination } = this.message
    const leaders = destination.type === 'KAFKA' && this.holder?.leaders.get(destination.topic)
    if (leaders) report.leaders = leaders
    const contentType = response.length > 0 ? 'application/json' : ''
    if (kind !== 'NONE' || contentType !== '') {
      report.details = { kind, errorType: '', contentType, truncated: false }
    }
    this.report = report
    this.holder?.forget(this)
    this.owner.reported(this)
  }
}

/**
 * Builds the same headers as a webhook has, so that one receiver can handle both. A user's header
 * never replaces one of ours. The content type is left to the drivers, because some brokers have a
 * separate field for it.
 */
function buildMessageHeaders(attempt: MessageAttempt): Record<string, string> {
  const { message, scheduleId } = attempt
  const headers: Record<string, string> = {
    'idempotency-key': attempt.renewedKey ?? attempt.taskId,
    'task-attempt': `${attempt.attempt}`,
    'task-fencing-token': `${attempt.token}`,
    'scheduled-time': formatInstant(attempt.scheduledMs),
  }
  if (scheduleId !== '') headers['schedule-id'] = scheduleId
  // A task never has both this header and `schedule-id`, so it fits within SQS's limit on
  // attributes.
  if (attempt.awaited !== undefined) headers['task-awaited'] = attempt.awaited
  const { traceparent = '', tracestate = '' } = message.trace ?? {}
  if (traceparent !== '') headers['traceparent'] = traceparent
  if (tracestate !== '') headers['tracestate'] = tracestate
  for (const [name, value] of Object.entries(message.headers)) {
    if (!isReservedHeader(name.toLowerCase())) headers[name] = value
  }
  return headers
}

/**
 * Builds the id by which JetStream and SQS drop a repeated message. It names the namespace, because
 * namespaces may share a stream. A task without a stamp has the id that older versions send, so
 * that its retry is dropped after an upgrade too. Names have no slash, so the forms cannot collide.
 */
export function buildDeduplicationId({ namespace, taskId, creationStamp }: MessageAttempt): string {
  const key = joinKey(namespace, taskId)
  if (creationStamp !== undefined) return `${key}/${creationStamp}`
  return namespace === defaultNamespace ? taskId : key
}
