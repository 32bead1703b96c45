// The NATS JetStream driver. A message counts as published once its stream has acknowledged it. The
// driver never reconnects, because the publish queue replaces a lost publisher with a new one
// (BROKER-3).

import type { PubAck } from '@nats-io/jetstream'
import type { MsgHdrsImpl, NatsConnection } from '@nats-io/transport-node'
import { closeSocketsOnFailure } from './abandoned-sockets.ts'
import { libraryTimeoutMarginMs } from './answer-timeout.ts'
import {
  ignore,
  limitOpening,
  toAccessDeniedError,
  buildTlsOptions,
  toConnectError,
} from './driver-support.ts'
import { buildNatsLogin } from './nats-login.ts'
import {
  disconnectedError,
  type Driver,
  messageOf,
  OpenError,
  type OutgoingMessage,
  type Publisher,
  type PublisherOptions,
  PublishError,
  type Receipt,
  alreadyReportedError,
} from './publisher.ts'

interface NatsLibraries {
  readonly transport: typeof import('@nats-io/transport-node')
  readonly jetstream: typeof import('@nats-io/jetstream')
}

const windowMax = 1_000
const pingMs = 10_000
/** JetStream's error codes for a message, or its headers, that exceed the stream's limit. */
const oversizedCodes = [10_054, 10_097]
/** JetStream's error code for "duplicate message id is in process". */
const reservedIdCode = 10_158

export function createNatsDriver(libraries: NatsLibraries): Driver {
  return { windowMax, open: (options) => closeSocketsOnFailure(() => open(libraries, options)) }
}

async function open(libraries: NatsLibraries, options: PublisherOptions): Promise<Publisher> {
  const { endpoint } = options
  const host = endpoint.address.includes(':') ? `[${endpoint.address}]` : endpoint.address
  const place = `${endpoint.host}:${endpoint.port}`
  try {
    const connection = await libraries.transport.connect({
      servers: `${host}:${endpoint.port}`,
      name: 'schedd',
      reconnect: false,
      // Ignore the servers that the cluster advertises, because the address guard has not checked
      // them (EGRESS-1).
      ignoreClusterUpdates: true,
      resolve: false,
      timeout: options.openTimeoutMs,
      pingInterval: pingMs,
      // Without `host`, the library would look for `localhost` in the certificate.
      tls: options.tls ? ({ host: endpoint.host, ...buildTlsOptions(options) } as object) : null,
      ...buildNatsLogin(libraries.transport, options),
    })
    if (options.isTest) {
      const checking = checkJetStream(libraries, connection, options)
      await limitOpening(checking, options.openTimeoutMs).catch((error: unknown) => {
        connection.close().catch(ignore)
        throw error
      })
    }
    return new NatsPublisher(libraries, connection, options)
  } catch (error) {
    if (error instanceof OpenError) throw error
    const isRefused = error instanceof Error && /Authoriz|Authentic|Permission/.test(error.name)
    throw isRefused
      ? toAccessDeniedError(place, error.message, error)
      : toConnectError(error, place)
  }
}

/** Checks that the account has JetStream, and that the user may receive its acknowledgements. */
async function checkJetStream(
  { jetstream, transport }: NatsLibraries,
  connection: NatsConnection,
  { endpoint, options, openTimeoutMs }: PublisherOptions,
): Promise<void> {
  const { domain = '' } = options
  try {
    const timeout = openTimeoutMs + libraryTimeoutMarginMs
    await jetstream.jetstreamManager(connection, { domain, timeout })
  } catch (error) {
    const { name, cause } = error as Error
    if (cause instanceof transport.PermissionViolationError) {
      if (cause.operation !== 'publish') throw cause
      // A user who may only publish cannot ask. It is enough that a server may have JetStream.
      if (connection.info?.jetstream || connection.info?.cluster || domain !== '') return
    } else if (name !== 'JetStreamNotEnabled') throw error
    const where = domain === '' ? 'for this account' : `in the domain ${domain}`
    const why = `${endpoint.host}:${endpoint.port} has no JetStream ${where}`
    throw new OpenError('CONFIGURATION', `${why}; enable it, or set the option domain`, error)
  }
}

class NatsPublisher implements Publisher {
  readonly serverVersion: string
  private readonly libraries: NatsLibraries
  private readonly connection: NatsConnection
  private readonly stream: import('@nats-io/jetstream').JetStreamClient
  private isClosed = false

  constructor(libraries: NatsLibraries, connection: NatsConnection, options: PublisherOptions) {
    this.libraries = libraries
    this.connection = connection
    this.serverVersion = connection.info?.version ?? ''
    const { domain = '' } = options.options
    this.stream = libraries.jetstream.jetstream(connection, domain === '' ? {} : { domain })
    void connection.closed().then((error) => {
      if (this.isClosed) return
      this.isClosed = true
      options.onLost(error instanceof Error ? error : new Error('the connection was closed'))
    })
  }

  async publish(message: OutgoingMessage): Promise<Receipt> {
    const { destination, body } = message
    if (destination.type !== 'NATS') throw new PublishError('IMPOSSIBLE', 'not for NATS')
    if (this.isClosed) throw disconnectedError()
    const { subject } = destination
    const max = this.connection.info?.max_payload ?? Number.MAX_SAFE_INTEGER
    const headers = this.buildHeaders(message)
    // The server counts headers and body, and disconnects a client that sends more.
    const bytes = headers.encode().length + body.length
    if (bytes > max) {
      const why = `the message has ${bytes} bytes with its headers, the server takes ${max}`
      throw new PublishError('IMPOSSIBLE', why)
    }
    if (!message.tryLeave()) throw alreadyReportedError()
    try {
      // The attempt's own deadline comes first, and also replaces the publisher (BROKER-6).
      const options = { headers, timeout: message.timeoutMs + libraryTimeoutMarginMs }
      return toReceipt(await this.stream.publish(subject, body, options), subject)
    } catch (error) {
      throw this.classifyError(error, subject)
    }
  }

  private buildHeaders({ headers, contentType, deduplicationId }: OutgoingMessage): MsgHdrsImpl {
    const made = new this.libraries.transport.MsgHdrsImpl()
    for (const [name, value] of Object.entries(headers)) made.set(name, value)
    if (contentType !== '') made.set('content-type', contentType)
    made.set('Nats-Msg-Id', deduplicationId)
    return made
  }

  private classifyError(error: unknown, subject: string): unknown {
    const { JetStreamApiError, JetStreamError } = this.libraries.jetstream
    const { PermissionViolationError } = this.libraries.transport
    const cause = error instanceof Error ? error.cause : undefined
    // Only a denied publish is a definite refusal. If the permission to receive the reply is
    // missing, the message may have been stored.
    if (cause instanceof PermissionViolationError && cause.operation === 'publish') {
      const why = `the server does not let us publish to ${subject}`
      return new PublishError('REFUSED', why, { cause: error })
    }
    // This is the library's name for "no responders", which means that no stream listens to the
    // subject.
    if (error instanceof Error && error.name === 'JetStreamNotEnabled') {
      return new PublishError('REFUSED', `no stream takes ${subject}`, { cause: error })
    }
    if (error instanceof JetStreamApiError) {
      if (error.code === reservedIdCode) return createReservedIdError()
      const why = `the stream refused it: ${messageOf(error)}`
      const outcome = oversizedCodes.includes(error.code) ? 'IMPOSSIBLE' : 'REFUSED'
      return new PublishError(outcome, why, { cause: error })
    }
    // The server did answer if it denied us the reply, or if the reply is no acknowledgement.
    const isAnswered =
      cause instanceof PermissionViolationError ||
      error instanceof JetStreamError ||
      error instanceof SyntaxError
    return isAnswered ? new PublishError('UNKNOWN', messageOf(error), { cause: error }) : error
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.connection.close().catch(ignore)
  }
}

/** Throws unless the answer names the message's place in a stream (BROKER-1). */
function toReceipt(ack: Partial<PubAck>, subject: string): Receipt {
  const { stream, seq = 0, duplicate = false } = ack
  if (typeof stream === 'string' && seq > 0) return { stream, sequence: seq, duplicate }
  if (typeof stream === 'string' && duplicate) throw createReservedIdError()
  // The library takes any JSON for an acknowledgement, even the reply of an ordinary subscriber.
  throw new PublishError('UNKNOWN', `the answer on ${subject} is no acknowledgement of a stream`)
}

/**
 * A replicated stream reserves a message's id before it stores the message. If NATS 2.10 then finds
 * the stream full, it keeps the reservation for the whole duplicate window, and answers every retry
 * with "duplicate of sequence 0". Counting those retries would end the task although the stream may
 * have room again. Another id is no way out, because the answer is the same while an earlier copy
 * is still being replicated.
 */
function createReservedIdError(): PublishError {
  return new PublishError('POSTPONED', 'the stream still reserves its id for an earlier attempt')
}
