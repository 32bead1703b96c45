// The port between the dispatcher and whoever runs attempts.

import type { AttemptResult, ResultDetails } from '#machine'
import type { LeaseDeadline } from './lease-deadline.ts'

/** Everything an executor needs to run one attempt: what is the same wherever it goes. */
export interface ExecutorReport {
  readonly namespace: string
  readonly taskId: string
  /** 1 for the first try. */
  readonly attempt: number
  /** 0: no bound. */
  readonly maxAttempts: number
  /** Fencing token of the lease: grows with every grant of this task. */
  readonly token: number
  /** When the task was due: what the client asked for, kept however late it runs. */
  readonly scheduledMs: number
  /** The schedule that made the task, or ''. */
  readonly scheduleId: string
  readonly timeoutMs: number
  /** Whether its lease can still be trusted (LEADER-3); absent: always. Asked by `mayBeSent`. */
  readonly trust?: LeaseDeadline
}

export interface WebhookAttempt extends ExecutorReport {
  readonly webhook: WebhookRequest
  readonly message?: undefined
}

export interface MessageAttempt extends ExecutorReport {
  readonly webhook?: undefined
  readonly message: BrokerMessage
}

/** It carries a webhook or a message. */
export type Attempt = WebhookAttempt | MessageAttempt

/** What is delivered, whatever carries it. */
export interface Content {
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
  readonly contentType: string
  /** Headers of a trace, as their names say; absent: none. */
  readonly trace?: { readonly traceparent: string; readonly tracestate: string }
}

export interface WebhookRequest extends Content {
  readonly url: string
  readonly method: string
  /** Kept of the answer. */
  readonly responseBytesMax: number
  /** Name of the secret that signs it; '' or absent: `default`, if there is one. */
  readonly signingSecret?: string
  /** It is not signed, whatever secrets there are. */
  readonly unsigned?: boolean
  /** Name of the credential that proves the sender; '' or absent: none. */
  readonly credential?: string
}

/** A message for a broker. */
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
  /** `maxLength`: about so many entries stay; 0: all. */
  | { readonly type: 'REDIS'; readonly key: string; readonly maxLength: number }
  | { readonly type: 'KAFKA'; readonly topic: string; readonly key: string }
  | { readonly type: 'SQS'; readonly queueUrl: string; readonly messageGroupId: string }

export interface AttemptReport {
  /**
   * NOT_SENT: nothing left this node, for reasons of its own; the attempt does not count. ACCEPTED:
   * the receiver goes on by itself, and reports within `backoffMs`.
   */
  readonly outcome: AttemptResult['outcome']
  /** HTTP status, or 0. */
  readonly status: number
  /** Why it failed, in words an operator can act on; '' on success. */
  readonly error: string
  /** First bytes of the answer. */
  readonly response: Uint8Array
  readonly startedAtMs: number
  readonly endedAtMs: number
  /** The receiver asked for this wait; 0: it did not. */
  readonly retryAfterMs: number
  /** Absent: a success without an answer to speak of. */
  readonly details?: ResultDetails
  /** A rule of the task names the wait; ACCEPTED: how long the receiver may take. */
  readonly backoffMs?: number
  /** SNOOZED: the retry policy counts attempts from 1 again. */
  readonly resetsAttempts?: boolean
  /** SNOOZED: the retry policy counts its age from when the task was put off to. */
  readonly agesAnew?: boolean
  /** With its failure the receiver puts the task off for so long; absent: it does not. */
  readonly snoozeMs?: number
}

/** An attempt that was started. */
export interface RunningAttempt {
  /** Ends it now: its lease is gone, and its report means nothing any more. */
  cut(why: string): void
}

/** `Carried`: an executor may run one kind of attempts only. */
export interface Executor<Carried extends ExecutorReport = Attempt> {
  readonly inFlight: number
  /** Attempts that may be started now. */
  readonly room: number
  /** Runs the attempt; `done` is called exactly once, later. Never throws. */
  start(attempt: Carried, done: (report: AttemptReport) => void): RunningAttempt
  /** Waits up to `graceMs` for what is under way, then cuts it off (reported as TIMED_OUT). */
  stop(graceMs: number): Promise<void>
}
