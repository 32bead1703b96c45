// The interface between the scheduler and the executors that send webhooks and broker messages. It
// defines the attempts that the scheduler starts and the reports that it gets back. Both travel
// to and from other nodes (node/executor/relay-desk.ts), so their names are a wire format.

import type { AttemptResult, ResultDetails } from '#machine'
import type { HandshakeBacklog } from './handshake-backlog.ts'
import type { LeaseDeadline } from './lease-deadline.ts'
import type { PartitionLeaders } from './partitions.ts'

/** The fields of an attempt that are independent of its target. */
export interface AttemptBase {
  readonly namespace: string
  readonly taskId: string
  /** The idempotency key, if a client has renewed it. Otherwise the key is the task's id. */
  readonly renewedKey?: string | undefined
  /** The number of this attempt, starting at 1. */
  readonly attempt: number
  /** The maximum number of attempts, or 0 if there is no limit. */
  readonly maxAttempts: number
  /** The fencing token of the lease. It grows with every lease of this task. */
  readonly token: number
  /** The requested due time, however late the attempt runs. */
  readonly scheduledMs: number
  /** The schedule that made the task, or ''. */
  readonly scheduleId: string
  /**
   * The value of the `task-awaited` header. It is absent if the task did not wait for other tasks.
   */
  readonly awaited?: string | undefined
  readonly timeoutMs: number
  /** True if the task would be retried after an unknown outcome of this attempt (REUSE-1). */
  readonly isRepeatable?: boolean
  /** True if a stale connection has already cost the task an attempt (REUSE-5). */
  readonly needsNewConnection?: boolean
  /**
   * The deadline after which the lease may have expired, so that the attempt must no longer be
   * sent. `mayBeSent` checks it (LEADER-3). If it is absent, there is no deadline.
   */
  readonly trust?: LeaseDeadline | undefined
  /**
   * The maximum number of connections from the task's namespace to the host. If it is absent, the
   * node's default applies.
   */
  readonly connectionsMax?: number | undefined
}

export interface WebhookAttempt extends AttemptBase {
  readonly webhook: WebhookRequest
  readonly message?: undefined
  /** The value of the `task-stamp` header. Without one, a known id counts as a repeat. */
  readonly stamp?: string | undefined
}

/** A webhook attempt of a stored task, which also carries its target in encoded form. */
export interface StoredWebhookAttempt extends WebhookAttempt {
  readonly webhook: StoredWebhookRequest
}

/** The parts of a webhook that choose its connection. They are known before it is due. */
export interface ExpectedWebhook
  extends Pick<AttemptBase, 'namespace' | 'timeoutMs' | 'isRepeatable' | 'connectionsMax'> {
  readonly webhook: Pick<WebhookRequest, 'url' | 'credential' | 'signingSecret' | 'unsigned'>
  /** The time until it is due. The default is 0. */
  readonly dueInMs?: number
}

export interface MessageAttempt extends AttemptBase {
  readonly webhook?: undefined
  readonly message: BrokerMessage
  /** Tells this content from earlier content with its id. It is absent before feature level 12. */
  readonly creationStamp?: string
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
  /** The maximum number of bytes of the response body that are kept. */
  readonly responseBytesMax: number
  /**
   * The name of the secret that signs the request. If it is empty or absent, the secret `default`
   * is used if it exists.
   */
  readonly signingSecret?: string
  /** Suppresses the signature even if a secret exists. */
  readonly unsigned?: boolean
  /**
   * The name of the credential that authenticates the request. If it is empty or absent, none is
   * used.
   */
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

/** The destination of a message within its broker. `type` matches the kind of the connection. */
export type MessageDestination =
  | {
      readonly type: 'RABBITMQ'
      /**
       * The name of the exchange. '' is the default exchange, for which the routing key names a
       * queue.
       */
      readonly exchange: string
      readonly routingKey: string
      readonly transient: boolean
    }
  | { readonly type: 'NATS'; readonly subject: string }
  /** The stream is trimmed to about `maxLength` entries, or never if that is 0. */
  | { readonly type: 'REDIS'; readonly key: string; readonly maxLength: number }
  | { readonly type: 'KAFKA'; readonly topic: string; readonly key: string }
  | { readonly type: 'SQS'; readonly queueUrl: string; readonly messageGroupId: string }

export interface AttemptReport {
  /**
   * How the attempt ended. NOT_SENT means that a local cause prevented sending, and the attempt
   * does not count. ACCEPTED means that the receiver continues asynchronously and will report
   * within `backoffMs`.
   */
  readonly outcome: AttemptResult['outcome']
  /** HTTP status, or 0. */
  readonly status: number
  /** Why the attempt failed, in words that an operator can act on, or '' on success. */
  readonly error: string
  /** First bytes of the response body. */
  readonly response: Uint8Array
  readonly startedAtMs: number
  readonly endedAtMs: number
  /** The delay that the receiver requested, or 0. */
  readonly retryAfterMs: number
  /**
   * The kind of failure and facts about the response. It is absent for a success with an empty
   * response.
   */
  readonly details?: ResultDetails
  /** The delay set by a retry rule; for ACCEPTED, the time the receiver has to report. */
  readonly backoffMs?: number
  /** For the outcome SNOOZED, whether the retry policy counts attempts from 1 again. */
  readonly resetsAttempts?: boolean
  /**
   * For the outcome SNOOZED, whether the retry policy measures the task's age from the end of the
   * snooze.
   */
  readonly agesAnew?: boolean
  /** If true, a snooze lasts until the task's steps can continue. */
  readonly awaitsSteps?: boolean
  /** True if the attempt was aborted because its node or worker shut down. */
  readonly isInterrupted?: boolean
  /** True if the attempt was aborted because its worker could not renew the lease. */
  readonly isLeaseLost?: boolean
  /** True for a snooze whose worker could not read the input, and so ran no handler (JOB-4). */
  readonly isUnread?: boolean
  /** True if a message was sent to a broker, which neither confirmed nor refused it. */
  readonly isUnconfirmed?: boolean
  /** The leaders of a Kafka message's topic, from which the routes of other messages follow. */
  readonly leaders?: PartitionLeaders
  /** The snooze that the receiver requested in a failure response. */
  readonly snoozeMs?: number
  /**
   * True if a worker confirms that the work is complete, so that the success counts even after the
   * lease has ended.
   */
  readonly acceptsLate?: boolean
}

export interface RunningAttempt {
  /** Aborts the attempt: its lease is gone, so its report is irrelevant. */
  cut(why: string): void
}

/** The webhook settings that can be changed while the node runs. */
export interface WebhookLimits {
  readonly concurrency: number
  readonly connectionsPerOrigin: number
  /** The private networks, in CIDR notation, that webhooks may reach. */
  readonly allowNetworks: readonly string[]
}

/** Runs attempts. `Carried` restricts an executor to one kind of attempt. */
export interface Executor<Carried extends AttemptBase = Attempt> {
  readonly inFlight: number
  /** The number of attempts that may be started now. */
  readonly room: number
  /** If this is absent, no task waits for a TLS handshake before it is leased. */
  readonly handshakes?: HandshakeBacklog | undefined
  /** Runs the attempt; `done` is called exactly once, later. Never throws. */
  start(attempt: Carried, done: (report: AttemptReport) => void): RunningAttempt
  /**
   * Sets the limits for the attempts that start from now on. Executors without such limits omit
   * this method.
   */
  configure?(limits: WebhookLimits): void
  /** Opens connections for webhooks that are due soon, if it has room. It sends nothing. */
  connectAhead?(webhooks: readonly ExpectedWebhook[]): void
  /** Closes the connections that were opened ahead for these webhooks, unless they were used. */
  closeUnused?(webhooks: readonly ExpectedWebhook[]): void
  /** Waits up to `graceMs` for running attempts, then aborts them (reported as TIMED_OUT). */
  stop(graceMs: number): Promise<void>
}
