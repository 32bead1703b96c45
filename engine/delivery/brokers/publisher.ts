// The port between the line of a connection and the driver that speaks its broker's protocol.
// Owns: the port, and how a failure is told.  Does not: choose when to publish (publish-queue.ts).
//   BROKER-1. `publish` resolves only when the broker has confirmed the message.
//   BROKER-2. A failure says whether the broker may have the message. What is not surely refused is
//       UNKNOWN.
//   BROKER-3. A publisher that is lost never works again: another one is opened.
//   BROKER-10. A driver asks `tryLeave` of each message in the turn in which it hands it to its
//       library.

import type { FailureKind } from '#machine'
import type { MessageDestination } from '../attempt.ts'

/** What proves to a broker who we are. */
export type BrokerCredential =
  | { readonly type: 'bearer'; readonly token: string }
  | { readonly type: 'basic'; readonly username: string; readonly password: string }
  | {
      readonly type: 'tls'
      readonly certificatePem: string
      readonly privateKeyPem: string
      readonly caPem: string
    }
  | {
      readonly type: 'aws'
      readonly accessKeyId: string
      readonly secretAccessKey: string
      readonly region: string
    }

/** A broker's address, resolved and allowed. */
export interface Endpoint {
  /** As the connection names it. */
  readonly host: string
  readonly port: number
  /** Where it is connected to: drivers resolve nothing themselves. */
  readonly address: string
}

export interface PublisherOptions {
  readonly endpoint: Endpoint
  readonly tls: boolean
  readonly credential: BrokerCredential | undefined
  /** Of the connection, checked by the rules of its kind (broker-kinds.ts). */
  readonly options: Readonly<Record<string, string>>
  /** Until the broker has let us in. */
  readonly openTimeoutMs: number
  /** For brokers that name others: whether one may be connected to. */
  readonly isRefused: (address: string) => boolean
  /** Once: it publishes no more (BROKER-3). Never called before it was open, nor after `close`. */
  readonly onLost: (error: Error) => void
  /**
   * Another publisher is to take what comes next, since this one's server no longer does. What it
   * has, it still settles. May be called again.
   */
  readonly onLeaving: () => void
  /** The broker takes no messages for now, and says why; undefined: it does again. */
  readonly onBlocked: (reason: string | undefined) => void
}

/** A message may wait within its driver for longer than anybody waits for it. */
export interface Passage {
  /** False once its attempt has its report: it is not worth a further wait. */
  isWanted(): boolean
  /**
   * From now on the broker may have it. False: it must not be sent, now or later. Until it was
   * asked, whoever gives the message up says "never sent" (BROKER-10).
   */
  tryLeave(): boolean
}

export interface OutgoingMessage extends Passage {
  /** Of the connection's namespace, in which it is unique. */
  readonly taskId: string
  /** The same for all attempts, and no other task's: by it a broker drops repetitions. */
  readonly deduplicationId: string
  /** Grows with every attempt of the task; tasks that were granted together share one. */
  readonly token: number
  readonly destination: MessageDestination
  /** Ours and the user's; names in lower case if they are ours. */
  readonly headers: Readonly<Record<string, string>>
  readonly contentType: string
  readonly body: Uint8Array
  /** The driver may give up waiting for the broker after this. */
  readonly timeoutMs: number
}

/** What the broker says of a message that it took, as a small JSON object. */
export type Receipt = Readonly<Record<string, string | number | boolean>>

export interface Publisher {
  /** '' : the broker does not say. */
  readonly serverVersion: string
  /** Rejects with a PublishError; anything else is of unknown outcome (BROKER-2). */
  publish(message: OutgoingMessage): Promise<Receipt>
  /** At once: what is not confirmed is lost. */
  close(): void
}

export type PublishOutcome =
  /** Nothing left this node. */
  | 'UNSENT'
  /** The broker did not take it, and may take it later. */
  | 'REFUSED'
  /** It can never be taken as it is. */
  | 'IMPOSSIBLE'
  /** Nobody knows. */
  | 'UNKNOWN'

export class PublishError extends Error {
  override readonly name = 'PublishError'
  readonly outcome: PublishOutcome
  readonly kind: FailureKind

  constructor(
    outcome: PublishOutcome,
    message: string,
    options: { readonly cause?: unknown; readonly kind?: FailureKind } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.outcome = outcome
    this.kind = options.kind ?? 'BROKER'
  }
}

/** Of a message that may not leave any more. */
export function unwanted(): PublishError {
  return new PublishError('UNSENT', 'nobody waits for it any more')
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

export interface Driver {
  /** Unconfirmed messages on one publisher. */
  readonly windowMax: number
  /** Rejects when the broker can not be reached or does not let us in. */
  open(options: PublisherOptions): Promise<Publisher>
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
