// Starts message brokers for tests, creates the queues and streams that the tests publish to, and
// reads back the messages that arrived.

import type { TestContext } from 'node:test'
import type { MessageDestination } from '#engine/delivery/attempt'
import type { BrokerCredential } from '#engine/delivery/brokers/publisher'
import { serverFor } from '../servers/server-for.ts'
import { type KafkaOptions, startKafka } from '../servers/kafka.ts'
import { startNats } from '../servers/nats.ts'
import { startRabbitmq } from '../servers/rabbitmq.ts'
import { startRedis } from '../servers/redis.ts'
import type { ServerProcess } from '../servers/server-process.ts'
import { sqsKey, startSqs } from '../servers/sqs.ts'

export interface ReceivedMessage {
  /** The message's headers, with lower-case names. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

/**
 * Starts a broker that stops with the test. Skips the test and returns undefined if the broker is
 * not available on this machine.
 */
export async function brokerFor(
  t: TestContext,
  start: () => Promise<Broker>,
): Promise<Broker | undefined> {
  return await serverFor(t, start)
}

export interface Broker {
  readonly kind: MessageDestination['type']
  readonly port: number
  /** The credential that the broker requires, or undefined if it requires none. */
  readonly credential: BrokerCredential | undefined
  /** A destination that accepts every message. */
  readonly good: MessageDestination
  /** Destinations that do not exist or cannot receive messages. */
  readonly missing: readonly MessageDestination[]
  /** A destination that is full after one message, if this kind of broker supports that. */
  readonly small?: MessageDestination
  /** Returns all messages that `good` has received. */
  read(): Promise<ReceivedMessage[]>
  /** The broker's process, if the broker keeps its messages across a crash. */
  readonly process?: ServerProcess
  stop(): Promise<void>
}

const guest = { type: 'basic', username: 'guest', password: 'guest' } as const

function commonBrokerFields(process: ServerProcess) {
  return { process, port: process.port, stop: () => process.stop(), credential: guest }
}

export async function startRabbitmqBroker(settings: readonly string[] = []): Promise<Broker> {
  const server = await startRabbitmq(settings)
  const { Connection } = await import('rabbitmq-client')
  const url = `amqp://guest:guest@127.0.0.1:${server.port}`
  const connect = async () => {
    const connection = new Connection(url)
    connection.on('error', () => {})
    await connection.onConnect(60_000)
    return connection
  }
  const to = (routingKey: string, exchange = ''): MessageDestination => ({
    type: 'RABBITMQ',
    exchange,
    routingKey,
    transient: false,
  })
  const admin = await connect()
  await admin.queueDeclare({ queue: 'orders', durable: true })
  const reject = { 'x-max-length': 1, 'x-overflow': 'reject-publish' } as const
  await admin.queueDeclare({ queue: 'small', durable: true, arguments: reject })
  await admin.close()
  return {
    ...commonBrokerFields(server),
    kind: 'RABBITMQ',
    good: to('orders'),
    missing: [to('nowhere'), to('orders', 'no-exchange'), to('nobody', 'amq.direct')],
    small: to('small'),
    async read() {
      const connection = await connect()
      const channel = await connection.acquire()
      const found: ReceivedMessage[] = []
      for (;;) {
        const message = await channel.basicGet('orders')
        if (message === undefined) break
        const { headers, body, contentType = '' } = message
        const isBytes = Buffer.isBuffer(body)
        const text = isBytes || typeof body === 'string' ? body.toString() : JSON.stringify(body)
        const own = headers as Readonly<Record<string, string>>
        found.push({ headers: { ...own, 'content-type': contentType }, body: text })
      }
      // The messages were not acknowledged, so closing the channel returns them to the queue.
      await channel.close()
      await connection.close()
      return found
    },
  }
}

export async function startNatsBroker(): Promise<Broker> {
  const server = await startNats(['--user', 'guest', '--pass', 'guest'])
  const { connect } = await import('@nats-io/transport-node')
  const { jetstreamManager } = await import('@nats-io/jetstream')
  const open = () => connect({ servers: `127.0.0.1:${server.port}`, user: 'guest', pass: 'guest' })
  const admin = await open()
  const streams = (await jetstreamManager(admin)).streams
  await streams.add({ name: 'ORDERS', subjects: ['orders.>'] })
  await streams.add({ name: 'SMALL', subjects: ['small'], max_msgs: 1, discard: 'new' })
  await admin.close()
  const to = (subject: string): MessageDestination => ({ type: 'NATS', subject })
  return {
    ...commonBrokerFields(server),
    kind: 'NATS',
    good: to('orders.new'),
    missing: [to('nowhere')],
    small: to('small'),
    async read() {
      const connection = await open()
      const manager = await jetstreamManager(connection)
      const { state } = await manager.streams.info('ORDERS')
      const found: ReceivedMessage[] = []
      for (let seq = state.first_seq; seq <= state.last_seq && state.messages > 0; seq += 1) {
        const message = await manager.streams.getMessage('ORDERS', { seq })
        if (message === null) continue
        const names = message.header?.keys() ?? []
        const headers = names.map((name) => [name.toLowerCase(), message.header?.get(name) ?? ''])
        const body = Buffer.from(message.data).toString()
        found.push({ headers: Object.fromEntries(headers) as Record<string, string>, body })
      }
      await connection.close()
      return found
    },
  }
}

export async function startRedisBroker(): Promise<Broker> {
  const users = '--user guest on >guest ~* +@all --user default off'
  const server = await startRedis(users.split(' '))
  const { Redis } = await import('ioredis')
  const options = { username: 'guest', password: 'guest', retryStrategy: () => null }
  const admin = new Redis(server.port, '127.0.0.1', options)
  await admin.set('text', 'no stream')
  admin.disconnect()
  const to = (key: string): MessageDestination => ({ type: 'REDIS', key, maxLength: 0 })
  return {
    ...commonBrokerFields(server),
    kind: 'REDIS',
    good: to('orders'),
    missing: [to('text')],
    async read() {
      const redis = new Redis(server.port, '127.0.0.1', options)
      const entries = await redis.xrange('orders', '-', '+')
      redis.disconnect()
      return entries.map(([, fields]) => {
        const pairs = fields.flatMap((name, i) =>
          i % 2 === 0 ? [[name, fields[i + 1] ?? ''] as const] : [],
        )
        const { payload = '', ...headers } = Object.fromEntries(pairs)
        return { headers, body: payload }
      })
    },
  }
}

export async function startKafkaBroker(options: KafkaOptions = {}): Promise<Broker> {
  const { server, loginPort, createTopic, read, stop } = await startKafka(options)
  await createTopic('orders', { partitions: 3 })
  const to = (topic: string): MessageDestination => ({ type: 'KAFKA', topic, key: '' })
  return {
    port: loginPort,
    stop,
    process: server,
    credential: guest,
    kind: 'KAFKA',
    good: to('orders'),
    missing: [to('nowhere')],
    read: () => read('orders'),
  }
}

export async function startSqsBroker(): Promise<Broker> {
  const { port, messages, close } = await startSqs(['orders.fifo', 'plain'])
  const to = (queue: string): MessageDestination => {
    const queueUrl = `https://sqs.eu-test-1.amazonaws.com/123456789012/${queue}`
    return { type: 'SQS', queueUrl, messageGroupId: '' }
  }
  return {
    port,
    stop: close,
    credential: { type: 'aws', ...sqsKey },
    kind: 'SQS',
    good: to('orders.fifo'),
    missing: [to('nowhere')],
    async read() {
      return messages('orders.fifo').map(({ attributes, body }) => ({ headers: attributes, body }))
    },
  }
}
