// One attempt's message on its way: from waiting for its broker to its report.
// Owns: its stage, its deadline, the words of its report.  Does not: choose publishers
// (publish-queue.ts), know the other attempts (message-executor.ts).
//   DELIVERY-1. Exactly one report, whatever comes first: confirmation, failure, deadline or stop.
//   DELIVERY-2. Nothing is published after the report.

import { assert, defined } from '#base/assert'
import type { FailureKind } from '#machine'
import type { AttemptReport, MessageAttempt, RunningAttempt } from '../attempt.ts'
import { mayBeSent } from '../lease-deadline.ts'
import type { OutgoingMessage, Passage, PublishOutcome, Receipt } from './publisher.ts'

export interface PendingPublishOwner {
  wallMs(): number
  monotonicMs(): number
  /** Once: the attempt has its report. */
  reported(shipment: PendingPublish): void
}

/** Who holds a shipment that is not reported yet. */
export interface Holder {
  /** Once, if the report comes first: it is not to be published, or not waited for. */
  forget(shipment: PendingPublish): void
  /** Why it is not published yet. */
  whyWaiting(): { readonly error: string; readonly kind: FailureKind }
}

/**
 * A message waits for its broker at most this long. Together with its timeout it has to stay below
 * the end of its lease (`leaseGraceMs` beyond the timeout), as a webhook's wait does.
 */
export const brokerWaitMsMax = 5_000

const outcomes: Readonly<Record<PublishOutcome, AttemptReport['outcome']>> = {
  UNSENT: 'FAILED_RETRYABLE',
  REFUSED: 'FAILED_RETRYABLE',
  IMPOSSIBLE: 'FAILED_PERMANENT',
  UNKNOWN: 'BROKEN_OFF',
}
const beginnings: Readonly<Record<PublishOutcome, string>> = {
  UNSENT: 'never sent',
  REFUSED: 'not taken',
  IMPOSSIBLE: 'never sent',
  UNKNOWN: 'outcome unknown',
}
const noBytes = new Uint8Array(0)

/** Only what has left may be at the broker: a driver may let it wait once more. */
type Stage = 'WAITING' | 'IN_DRIVER' | 'LEFT'

export class PendingPublish implements RunningAttempt {
  readonly attempt: MessageAttempt
  readonly message: OutgoingMessage
  /** In the list of those in flight; its owner's. */
  position = -1
  /** By the monotonic clock: of the wait for the broker, then of its confirmation. */
  deadlineMs: number
  private readonly owner: PendingPublishOwner
  private readonly done: (report: AttemptReport) => void
  private holder: Holder | undefined
  private startedAtMs: number
  private stage: Stage = 'WAITING'
  private report: AttemptReport | undefined

  constructor(options: {
    readonly attempt: MessageAttempt
    readonly message: Omit<OutgoingMessage, keyof Passage>
    readonly owner: PendingPublishOwner
    readonly done: (report: AttemptReport) => void
  }) {
    this.attempt = options.attempt
    this.message = {
      ...options.message,
      isWanted: () => !this.isReported,
      tryLeave: () => this.tryLeave(),
    }
    this.owner = options.owner
    this.done = options.done
    this.startedAtMs = this.owner.wallMs()
    this.deadlineMs =
      this.owner.monotonicMs() + Math.min(options.attempt.timeoutMs, brokerWaitMsMax)
  }

  get isReported(): boolean {
    return this.report !== undefined
  }

  /** Calls the one that waits for the report. */
  tell(): void {
    this.done(defined(this.report, 'only what has its report is told'))
  }

  heldBy(holder: Holder): void {
    this.holder = holder
  }

  /** Asked right before a driver is given it; false: it must not be, and has its report. */
  begin(): boolean {
    assert(!this.isReported, 'what has its report is not published (DELIVERY-2)')
    if (!this.isTrusted()) return false
    this.stage = 'IN_DRIVER'
    this.startedAtMs = this.owner.wallMs()
    this.deadlineMs = this.owner.monotonicMs() + this.attempt.timeoutMs
    return true
  }

  private tryLeave(): boolean {
    assert(this.stage !== 'WAITING', 'only a driver lets a message leave')
    // The session may have ended while it waited there.
    if (this.isReported || !this.isTrusted()) return false
    this.stage = 'LEFT'
    return true
  }

  /** False: it has its report. */
  private isTrusted(): boolean {
    if (mayBeSent(this.attempt, this.owner.monotonicMs())) return true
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
    // What has not left the driver never will (DELIVERY-2): of that everybody knows.
    const isHere = outcome === 'UNKNOWN' && this.stage !== 'LEFT'
    const known = isHere ? 'UNSENT' : outcome
    this.finish(outcomes[known], `${beginnings[known]}: ${why}`, kind)
  }

  /** The deadline passed. */
  expire(): void {
    const { timeoutMs } = this.attempt
    if (this.stage === 'LEFT') {
      const why = `no confirmation from the broker within ${timeoutMs} ms`
      this.finish('TIMED_OUT', `outcome unknown: ${why}`, 'TIMEOUT')
      return
    }
    if (this.stage === 'IN_DRIVER') {
      const why = `it had no turn at the broker within ${timeoutMs} ms`
      this.finish('FAILED_RETRYABLE', `never sent: ${why}`, 'CONNECT')
      return
    }
    const { error, kind } = this.holder?.whyWaiting() ?? { error: 'it waited', kind: 'CONNECT' }
    this.finish('FAILED_RETRYABLE', `never sent: ${error}`, kind)
  }

  /** For reasons of this node: the attempt does not count. */
  release(why: string): void {
    this.finish('NOT_SENT', `never sent: ${why}`, 'NONE')
  }

  /** As `release`, but not before this time has passed. */
  putOff(why: string, backoffMs: number): void {
    this.finish('SNOOZED', `never sent: ${why}`, 'NONE', { backoffMs })
  }

  /** The node stops, and waits no longer. */
  stop(): void {
    if (this.stage !== 'LEFT') this.release('the node stops')
    else this.finish('TIMED_OUT', 'outcome unknown: cut off, since the node stops', 'TIMEOUT')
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
      endedAtMs: Math.max(this.owner.wallMs(), this.startedAtMs),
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
