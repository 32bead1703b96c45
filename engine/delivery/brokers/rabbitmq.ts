// The RabbitMQ driver, which uses AMQP 0-9-1 with publisher confirms. It never reconnects, because
// the publish queue replaces a lost publisher with a new one (BROKER-3).
//
// Each exchange has its own channel, because RabbitMQ refuses a message by closing the channel.
// Messages are "mandatory", so one that no queue takes is returned before its confirmation.

import type { Socket } from 'node:net'
import type { Connection } from 'rabbitmq-client'
import { codeOf, toAccessDeniedError, buildTlsOptions, toConnectError } from './driver-support.ts'
import { parseSizeLimit, ExchangeChannel, parseForbiddenTopic } from './exchange-channel.ts'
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

type RabbitmqLibrary = Pick<typeof import('rabbitmq-client'), 'Connection'>

/**
 * The heartbeat interval in seconds. The connection is closed after four half intervals of silence.
 */
const heartbeat = 10
const windowMax = 1_000
const channelsMax = 200
/**
 * The maximum number of forbidden routing keys that are remembered. The set is cleared when it is
 * full.
 */
const forbiddenMax = 10_000
/** The library sends headers in one frame of 8,192 bytes; the rest is for other properties. */
const headersBytesMax = 7_500
/** No real frame comes near this size. */
const frameBytesMax = 1 << 20
const emptyReceipt: Receipt = {}

export function createRabbitmqDriver(library: RabbitmqLibrary): Driver {
  return { windowMax, open: (options) => open(library, options) }
}

async function open(library: RabbitmqLibrary, options: PublisherOptions): Promise<Publisher> {
  const { endpoint, credential, openTimeoutMs } = options
  const connection = new library.Connection({
    hostname: endpoint.address,
    port: endpoint.port,
    vhost: options.options['vhost'] ?? '/',
    ...(credential?.type === 'basic' ? credential : {}),
    ...(options.tls ? { tls: buildTlsOptions(options) } : {}),
    connectionName: 'schedd',
    heartbeat,
    connectionTimeout: openTimeoutMs,
    acquireTimeout: openTimeoutMs,
  })
  try {
    refuseForeignFrames(connection)
    await waitForConnection(connection)
    return new RabbitmqPublisher(connection, options)
  } catch (error) {
    connection.unsafeDestroy()
    const place = `${endpoint.host}:${endpoint.port}`
    const isRefused = ['ACCESS_REFUSED', 'NOT_ALLOWED', 'NOT_FOUND'].includes(codeOf(error))
    // The library puts the name of the refused method in front, even if there is none.
    const why = messageOf(error).replace(/^undefined: /, '')
    throw isRefused ? toAccessDeniedError(place, why, error) : toConnectError(error, place)
  }
}

/**
 * The library takes any answer for a frame. It reads "HTTP/1.1", as RabbitMQ's management port
 * sends it, as a length of over a gigabyte, and then throws from an event handler. That would end
 * the thread and all its connections. No option prevents it, so we guard the private socket.
 */
function refuseForeignFrames(connection: Connection): void {
  const socket = Reflect.get(connection, '_socket') as Socket
  const read = socket.read.bind(socket)
  socket.read = (size) => {
    if (size === undefined || size <= frameBytesMax) return read(size)
    socket.destroy(new Error('it does not answer like RabbitMQ; check the port and the use of TLS'))
    return null
  }
}

/**
 * Waits for the connection to open. It gives up at the first error, because the library would retry
 * forever.
 */
function waitForConnection(connection: Connection): Promise<void> {
  return new Promise((resolve, reject) => {
    connection.on('error', (error: Error) => {
      connection.unsafeDestroy()
      reject(error)
    })
    connection.on('connection', resolve)
  })
}

class RabbitmqPublisher implements Publisher {
  /** The library does not expose the server's version. */
  readonly serverVersion = ''
  private readonly connection: Connection
  /**
   * The channels by exchange. A routing key that was once forbidden gets its own channel, so that
   * its next refusal affects no other messages.
   */
  private readonly channels = new Map<string, ExchangeChannel>()
  private readonly forbidden = new Set<string>()
  private bytesMax = Number.MAX_SAFE_INTEGER
  private isClosed = false

  constructor(connection: Connection, { onLost, onBlocked }: PublisherOptions) {
    this.connection = connection
    connection.on('error', (error: Error) => {
      if (this.isClosed) return
      this.close()
      onLost(error)
    })
    connection.on('connection.blocked', (reason) => onBlocked(reason))
    connection.on('connection.unblocked', () => onBlocked(undefined))
  }

  async publish(message: OutgoingMessage): Promise<Receipt> {
    const { destination, taskId, contentType, headers } = message
    if (destination.type !== 'RABBITMQ') throw new PublishError('IMPOSSIBLE', 'not for RabbitMQ')
    const { exchange, routingKey, transient } = destination
    this.checkSize(message)
    const envelope = {
      exchange,
      routingKey,
      mandatory: true,
      durable: !transient,
      messageId: headers['idempotency-key'] ?? taskId,
      appId: 'schedd',
      headers,
      ...(contentType === '' ? {} : { contentType }),
    }
    const channel = await this.acquireChannel(exchange, routingKey, message)
    const why = await channel.publish(envelope, message).catch((error: unknown) => {
      this.rememberRefusal(exchange, messageOf(error))
      if (channel.isOver) this.forget(channel)
      throw error
    })
    if (why === '') return emptyReceipt
    const place = exchange === '' ? `is named ${routingKey}` : `takes it from exchange ${exchange}`
    throw new PublishError('REFUSED', `no queue ${place} (${why})`)
  }

  private checkSize({ headers, body }: OutgoingMessage): void {
    let bytes = 0
    for (const [name, value] of Object.entries(headers)) {
      bytes += Buffer.byteLength(name) + Buffer.byteLength(value) + 6
    }
    if (bytes > headersBytesMax) {
      const why = `its headers have ${bytes} bytes, RabbitMQ is sent at most ${headersBytesMax}`
      throw new PublishError('IMPOSSIBLE', why)
    }
    if (body.length > this.bytesMax) {
      const why = `the message has ${body.length} bytes, the server takes ${this.bytesMax}`
      throw new PublishError('IMPOSSIBLE', why)
    }
  }

  /**
   * Returns the channel for a message. The first message on a new channel is sent alone as a trial,
   * so that a refusal can be attributed to it (BROKER-8). Other messages wait here for the result.
   */
  private async acquireChannel(
    exchange: string,
    routingKey: string,
    message: OutgoingMessage,
  ): Promise<ExchangeChannel> {
    for (;;) {
      if (this.isClosed) throw disconnectedError()
      const topic = `${exchange} ${routingKey}`
      const name = this.forbidden.has(topic) ? topic : exchange
      const known = this.channels.get(name)
      if (known === undefined) return this.openChannel(name)
      await known.trial
      // Drop a message whose attempt ended while it waited. It would not be sent, and as the next
      // trial it would delay the others again.
      if (!message.isWanted()) throw alreadyReportedError()
      if (known.refusal !== undefined) throw known.refusal
      if (!known.isOver) return known
      this.forget(known)
    }
  }

  private forget(channel: ExchangeChannel): void {
    for (const [name, known] of this.channels) if (known === channel) this.channels.delete(name)
  }

  private openChannel(name: string): ExchangeChannel {
    if (this.channels.size >= channelsMax) this.closeIdle()
    const channel = new ExchangeChannel(this.connection)
    this.channels.set(name, channel)
    return channel
  }

  private closeIdle(): void {
    for (const [name, channel] of this.channels) {
      if (!channel.isIdle) continue
      this.channels.delete(name)
      channel.close()
      return
    }
    const why = `messages to ${channelsMax} exchanges are unconfirmed`
    throw new PublishError('UNSENT', why)
  }

  /** Remembers why a channel was closed, so that the same cause does not hit other messages. */
  private rememberRefusal(exchange: string, why: string): void {
    const topic = parseForbiddenTopic(why)
    if (topic !== undefined) {
      if (this.forbidden.size >= forbiddenMax) this.forbidden.clear()
      this.forbidden.add(`${exchange} ${topic}`)
    }
    this.bytesMax = parseSizeLimit(why) ?? this.bytesMax
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.connection.unsafeDestroy()
  }
}
