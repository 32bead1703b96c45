// Starts message brokers for tests, creates the queues and streams that the tests publish to, and
// reads back the messages that arrived.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { MessageDestination } from '#engine/delivery/attempt'
import type { BrokerCredential } from '#engine/delivery/brokers/publisher'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { startNats } from '#test-cluster/rig/servers/nats'
import { startRabbitmq } from '#test-cluster/rig/servers/rabbitmq'
import { startRedis } from '#test-cluster/rig/servers/redis'
import type { ServerProcess } from '#test-cluster/rig/servers/server-process'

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
  /** A destination that takes at most `narrowBytesMax`. Redis has no limit that tasks can reach. */
  readonly narrow?: MessageDestination
  /** A second credential, which works until `expire` is called. */
  readonly expiring?: {
    readonly credential: BrokerCredential
    readonly options?: Readonly<Record<string, string>>
    readonly expire: () => Promise<void>
  }
  /** Changes an answer in place, if it names an address by which clients would bypass a relay. */
  readonly rewriteAnswer?: (chunk: Buffer, relayPort: number) => void
  /** Returns all messages that `good` has received. */
  read(): Promise<ReceivedMessage[]>
  /** The broker's process, if the broker keeps its messages across a crash. */
  readonly process?: ServerProcess
  stop(): Promise<void>
}

export const narrowBytesMax = 2_000
const guest = { type: 'basic', username: 'guest', password: 'guest' } as const
const visitor = { ...guest, username: 'visitor' }

function commonBrokerFields(process: ServerProcess) {
  return { process, port: process.port, stop: () => process.stop(), credential: guest }
}

export async function startRabbitmqBroker(settings: readonly string[] = []): Promise<Broker> {
  const server = await startRabbitmq([`max_message_size = ${narrowBytesMax}`, ...settings])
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
    narrow: to('orders'),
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
  const allow = (...users: string[]): string =>
    `authorization { users: [${users.map((user) => `{ user: ${user}, password: guest }`).join()}] }`
  const server = await startNats([], allow('guest', 'visitor'))
  const { connect } = await import('@nats-io/transport-node')
  const { jetstreamManager } = await import('@nats-io/jetstream')
  const open = () => connect({ servers: `127.0.0.1:${server.port}`, user: 'guest', pass: 'guest' })
  const admin = await open()
  const streams = (await jetstreamManager(admin, { timeout: 60_000 })).streams
  const tenMinutesNs = 600e9
  await streams.add({ name: 'ORDERS', subjects: ['orders.>'], duplicate_window: tenMinutesNs })
  await streams.add({ name: 'SMALL', subjects: ['small'], max_msgs: 1, discard: 'new' })
  await streams.add({ name: 'NARROW', subjects: ['narrow'], max_msg_size: narrowBytesMax })
  await admin.close()
  const to = (subject: string): MessageDestination => ({ type: 'NATS', subject })
  return {
    ...commonBrokerFields(server),
    kind: 'NATS',
    good: to('orders.new'),
    missing: [to('nowhere')],
    small: to('small'),
    narrow: to('narrow'),
    expiring: {
      credential: visitor,
      async expire() {
        writeFileSync(join(server.folder, 'test.conf'), allow('guest'))
        if (server.pid !== undefined) process.kill(server.pid, 'SIGHUP')
      },
    },
    async read() {
      const connection = await open()
      const manager = await jetstreamManager(connection, { timeout: 60_000 })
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
  const users =
    '--user guest on >guest ~* +@all --user visitor on >guest ~* +xadd --user default off'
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
    expiring: {
      credential: visitor,
      async expire() {
        const redis = new Redis(server.port, '127.0.0.1', options)
        await redis.acl('DELUSER', visitor.username)
        redis.disconnect()
      },
    },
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
