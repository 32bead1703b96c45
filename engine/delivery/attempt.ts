// The executor port: the attempts that the scheduler starts, and the reports that it gets back.

import type { AttemptResult, ResultDetails } from '#machine'
import type { LeaseDeadline } from './lease-deadline.ts'

/** The fields of an attempt that are independent of its target. */
export interface AttemptBase {
  readonly namespace: string
  readonly taskId: string
  /** 1 for the first try. */
  readonly attempt: number
  /** 0: no bound. */
  readonly maxAttempts: number
  /** Fencing token of the lease: grows with every grant of this task. */
  readonly token: number
  /** The requested due time, however late the attempt runs. */
  readonly scheduledMs: number
  /** The schedule that made the task, or ''. */
  readonly scheduleId: string
  /** The header `task-awaited`; absent: the task has waited for no others. */
  readonly awaited?: string | undefined
  readonly timeoutMs: number
  /** The deadline that `mayBeSent` checks (LEADER-3); absent: none. */
  readonly trust?: LeaseDeadline | undefined
  /** The connections that its namespace may have to the host; absent: the node's default. */
  readonly connectionsMax?: number | undefined
}

export interface WebhookAttempt extends AttemptBase {
  readonly webhook: WebhookRequest
  readonly message?: undefined
}

/** The attempt of a task, whose target is at hand as bytes too. */
export interface StoredWebhookAttempt extends WebhookAttempt {
  readonly webhook: StoredWebhookRequest
}

export interface MessageAttempt extends AttemptBase {
  readonly webhook?: undefined
  readonly message: BrokerMessage
}

export type Attempt = StoredWebhookAttempt | MessageAttempt

/** The payload of a webhook or a broker message. */
export interface Content {
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
  readonly contentType: string
  /** W3C trace context. */
  readonly trace?: { readonly traceparent: string; readonly tracestate: string } | undefined
}

export interface WebhookRequest extends Content {
  readonly url: string
  readonly method: string
  /** Bytes of the response body to retain. */
  readonly responseBytesMax: number
  /** Name of the secret that signs it; '' or absent: `default`, if there is one. */
  readonly signingSecret?: string
  /** Suppresses the signature even if a secret exists. */
  readonly unsigned?: boolean
  /** Name of the credential that authenticates the request; '' or absent: none. */
  readonly credential?: string
}

export interface StoredWebhookRequest extends WebhookRequest {
  /** The sched.v1.WebhookTarget that the URL, the headers and the options were read from. */
  readonly encodedTarget: Uint8Array
}

export interface BrokerMessage extends Content {
  /** Name of a connection of the task's namespace. */
  readonly connection: string
  readonly destination: MessageDestination
}

/** Where a message goes; its type is the kind of the connection that takes it. */
export type MessageDestination =
  | {
      readonly type: 'RABBITMQ'
      /** '' : the default exchange; the routing key names a queue. */
      readonly exchange: string
      readonly routingKey: string
      readonly transient: boolean
    }
  | { readonly type: 'NATS'; readonly subject: string }
  /** `maxLength`: the stream is trimmed to about this many entries; 0: never. */
  | { readonly type: 'REDIS'; readonly key: string; readonly maxLength: number }
  | { readonly type: 'KAFKA'; readonly topic: string; readonly key: string }
  | { readonly type: 'SQS'; readonly queueUrl: string; readonly messageGroupId: string }

export interface AttemptReport {
  /**
   * NOT_SENT: a local cause prevented sending, and the attempt does not count. ACCEPTED: the
   * receiver continues asynchronously and reports within `backoffMs`.
   */
  readonly outcome: AttemptResult['outcome']
  /** HTTP status, or 0. */
  readonly status: number
  /** Why it failed, in words an operator can act on; '' on success. */
  readonly error: string
  /** First bytes of the response body. */
  readonly response: Uint8Array
  readonly startedAtMs: number
  readonly endedAtMs: number
  /** The delay that the receiver requested, or 0. */
  readonly retryAfterMs: number
  /** Absent for a success with an empty response. */
  readonly details?: ResultDetails
  /** The delay set by a retry rule; for ACCEPTED, the time the receiver has to report. */
  readonly backoffMs?: number
  /** SNOOZED: the retry policy counts attempts from 1 again. */
  readonly resetsAttempts?: boolean
  /** SNOOZED: the retry policy measures the task's age from the end of the snooze. */
  readonly agesAnew?: boolean
  /** Its node or worker stopped, and cut it short. */
  readonly isInterrupted?: boolean
  /** The snooze that the receiver requested in a failure response. */
  readonly snoozeMs?: number
  /** A worker vouches that the work is done, so its success counts after the lease too. */
  readonly acceptsLate?: boolean
}

export interface RunningAttempt {
  /** Aborts the attempt: its lease is gone, so its report is irrelevant. */
  cut(why: string): void
}

/** `Carried`: an executor may run one kind of attempts only. */
export interface WebhookLimits {
  readonly concurrency: number
  readonly connectionsPerOrigin: number
  /** Networks that webhooks may reach although they are private, as CIDR. */
  readonly allowNetworks: readonly string[]
}

export interface Executor<Carried extends AttemptBase = Attempt> {
  readonly inFlight: number
  /** Attempts that may be started now. */
  readonly room: number
  /** Runs the attempt; `done` is called exactly once, later. Never throws. */
  start(attempt: Carried, done: (report: AttemptReport) => void): RunningAttempt
  /** Applies to the attempts that start from now on. Absent: it has no such limits. */
  configure?(limits: WebhookLimits): void
  /** Waits up to `graceMs` for running attempts, then aborts them (reported as TIMED_OUT). */
  stop(graceMs: number): Promise<void>
}
