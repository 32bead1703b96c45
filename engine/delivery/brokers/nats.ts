// The NATS JetStream driver. A message counts as published once its stream has acknowledged it. The
// driver never reconnects, because the publish queue replaces a lost publisher with a new one
// (BROKER-3).

import type { MsgHdrsImpl, NatsConnection } from '@nats-io/transport-node'
import { libraryTimeoutMarginMs, startAnswerTimeout } from './answer-timeout.ts'
import { ignore, toAccessDeniedError, buildTlsOptions, toConnectError } from './driver-support.ts'
import { buildNatsLogin } from './nats-login.ts'
import {
  disconnectedError,
  type Driver,
  messageOf,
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

export function createNatsDriver(libraries: NatsLibraries): Driver {
  return { windowMax, open: (options) => open(libraries, options) }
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
    return new NatsPublisher(libraries, connection, options)
  } catch (error) {
    const isRefused = error instanceof Error && error.name.startsWith('Authorization')
    throw isRefused
      ? toAccessDeniedError(place, error.message, error)
      : toConnectError(error, place)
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
    const { timeoutMs } = message
    const expiry = Promise.withResolvers<never>()
    const cancelTimeout = startAnswerTimeout(timeoutMs, () => expiry.reject(new Error('timeout')))
    try {
      const options = { headers, timeout: timeoutMs + libraryTimeoutMarginMs }
      const ack = await Promise.race([this.stream.publish(subject, body, options), expiry.promise])
      return { stream: ack.stream, sequence: ack.seq, duplicate: ack.duplicate }
    } catch (error) {
      throw this.classifyError(error, subject)
    } finally {
      cancelTimeout()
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
    const { JetStreamApiError } = this.libraries.jetstream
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
      const why = `the stream refused it: ${messageOf(error)}`
      return new PublishError('REFUSED', why, { cause: error })
    }
    return error
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.connection.close().catch(ignore)
  }
}
