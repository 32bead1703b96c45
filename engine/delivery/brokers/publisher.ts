// The interface between a publish queue and the driver for a broker's protocol, and its errors. A
// driver opens publishers, and a publisher is one open connection to a broker.
//   BROKER-1. `publish` resolves only when the broker has confirmed the message.
//   BROKER-2. A failure says whether the broker may have the message. If that is uncertain, the
//       outcome is UNKNOWN.
//   BROKER-3. A publisher that has lost its connection never reconnects. The queue opens a new one.
//   BROKER-10. A driver calls a message's `tryLeave` in the same event loop turn in which it passes
//       the message to its client library.
//   BROKER-11. `open` settles within `openTimeoutMs`. The publisher that it returns either works or
//       calls `onLost`.

import type { FailureKind } from '#machine'
import type { MessageDestination } from '../attempt.ts'
import type { PartitionLeaders } from '../partitions.ts'
import type { BrokerCredential } from './broker-login.ts'
import type { SendGate } from './send-gate.ts'

export type { BrokerCredential }

/** A broker's address, resolved and allowed. */
export interface Endpoint {
  /** The host as it is written in the connection's settings. */
  readonly host: string
  readonly port: number
  /** The IP address to connect to: drivers resolve nothing themselves. */
  readonly address: string
}

export interface PublisherOptions {
  /** The successive publishers of a queue have the same number. A connection test has none. */
  readonly queueId?: number | undefined
  readonly endpoint: Endpoint
  readonly tls: boolean
  readonly credential: BrokerCredential | undefined
  /** The connection's options, validated for its kind (broker-kinds.ts). */
  readonly options: Readonly<Record<string, string>>
  /** The timeout for connecting and authenticating. */
  readonly openTimeoutMs: number
  /**
   * True for a connection test, in which the driver also asks whether messages would be accepted.
   * Real messages are not held to that prediction, because they get the broker's own answer.
   */
  readonly isTest?: boolean | undefined
  /**
   * Returns whether an IP address is forbidden. Drivers use it to check further servers that a
   * broker advertises.
   */
  readonly isRefused: (address: string) => boolean
  /** Called once when the publisher is lost (BROKER-3); never before `open` or after `close`. */
  readonly onLost: (error: Error) => void
  /**
   * Called when the server accepts no further messages but will still settle those that it has. It
   * may be called more than once.
   */
  readonly onLeaving: () => void
  /**
   * Called with a reason when the broker temporarily stops accepting messages, and with undefined
   * when it resumes.
   */
  readonly onBlocked: (reason: string | undefined) => void
  /** Called whenever Kafka has named the leaders of a topic. */
  readonly onLeaders?: (topic: string, leaders: PartitionLeaders) => void
}

export interface OutgoingMessage {
  /** False once the attempt is reported, which can happen while the message waits in a driver. */
  isWanted(): boolean
  /**
   * Marks the message as sent. From this call on the broker may have the message, whereas an
   * attempt that ends earlier is reported as "never sent" (BROKER-10). Returns false if the message
   * must not be sent, now or later.
   */
  tryLeave(): boolean
  /** The state behind these two functions, from which another thread can rebuild them. */
  readonly gate?: SendGate
  /** The task's id, which is unique within the connection's namespace. */
  readonly taskId: string
  /**
   * The id by which brokers drop duplicates. It is unique to the task and the same for all its
   * attempts.
   */
  readonly deduplicationId: string
  /**
   * The fencing token, which grows with every attempt of the task. Tasks that were leased together
   * have the same token.
   */
  readonly token: number
  readonly destination: MessageDestination
  /** The headers that schedd adds, whose names are in lower case, and the user's headers. */
  readonly headers: Readonly<Record<string, string>>
  readonly contentType: string
  readonly body: Uint8Array
  /** The driver may give up waiting for the broker after this. */
  readonly timeoutMs: number
}

/** The broker's acknowledgement, as a small JSON object. */
export type Receipt = Readonly<Record<string, string | number | boolean>>

export interface Publisher {
  /** The broker's version, or '' if it does not report one. */
  readonly serverVersion: string
  /**
   * Publishes a message. It rejects with a PublishError, and any other error means that the
   * connection broke and the outcome is unknown (BROKER-2).
   */
  publish(message: OutgoingMessage): Promise<Receipt>
  /** Closes at once: unconfirmed messages are lost. */
  close(): void
}

export type PublishOutcome =
  /** The message did not leave this node. */
  | 'UNSENT'
  /**
   * The message must wait its turn, behind too many others or behind an earlier copy of itself. The
   * broker has not taken it, and the task uses no attempt.
   */
  | 'POSTPONED'
  /** The broker rejected the message, but may accept it later. */
  | 'REFUSED'
  /** The broker can never accept the message in this form. */
  | 'IMPOSSIBLE'
  /** The broker may or may not have the message. */
  | 'UNKNOWN'

export class PublishError extends Error {
  override readonly name = 'PublishError'
  readonly outcome: PublishOutcome
  readonly kind: FailureKind
  /** True if the publisher cannot send any other message either. */
  readonly isLost: boolean

  constructor(
    outcome: PublishOutcome,
    message: string,
    options: {
      readonly cause?: unknown
      readonly kind?: FailureKind
      readonly isLost?: boolean
    } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.outcome = outcome
    this.kind = options.kind ?? 'BROKER'
    this.isLost = options.isLost ?? false
  }
}

/** The error for a message that finds its publisher without a connection. */
export function disconnectedError(
  why = 'the connection was closed',
  cause?: unknown,
): PublishError {
  return new PublishError('UNSENT', why, { cause, kind: 'CONNECT', isLost: true })
}

/** The error for a message whose `tryLeave` returned false. */
export function alreadyReportedError(): PublishError {
  return new PublishError('UNSENT', 'its attempt has already been reported')
}

/** The connection could not be opened: nothing was sent. */
export class OpenError extends Error {
  override readonly name = 'OpenError'
  readonly kind: FailureKind

  constructor(kind: FailureKind, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.kind = kind
  }
}

/** The error for a message whose publisher has met a failure that would also prevent opening. */
export function toUnsentError(cause: OpenError): PublishError {
  return new PublishError('UNSENT', cause.message, { cause, kind: cause.kind, isLost: true })
}

export interface Driver {
  /** The maximum number of unconfirmed messages on one publisher. */
  readonly windowMax: number
  /** Rejects when the broker can not be reached or refuses the credential. */
  open(options: PublisherOptions): Promise<Publisher>
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
