// Checks that a driver drops a queued message once its attempt has been abandoned. Otherwise it
// would be sent in addition to the next attempt's message. The broker libraries are fakes, and no
// socket is opened.

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import test from 'node:test'
import type { MessageDestination } from '../attempt.ts'
import { until } from '../testing/test-servers.ts'
import { type OutgoingMessage, type PublisherOptions, PublishError } from './publisher.ts'
import { createRabbitmqDriver } from './rabbitmq.ts'
import { createRedisDriver } from './redis.ts'
import { createSqsDriver } from './sqs.ts'

interface TestMessage extends OutgoingMessage {
  isGivenUp: boolean
}

function messageTo(destination: MessageDestination, taskId: string): TestMessage {
  const message: TestMessage = {
    taskId,
    deduplicationId: taskId,
    token: 1,
    destination,
    headers: {},
    contentType: '',
    body: Buffer.from('hello'),
    timeoutMs: 1_000,
    isGivenUp: false,
    isWanted: () => !message.isGivenUp,
    tryLeave: () => !message.isGivenUp,
  }
  return message
}

const options: PublisherOptions = {
  endpoint: { host: 'broker', port: 1, address: '192.0.2.1' },
  tls: false,
  credential: { type: 'aws', accessKeyId: 'a', secretAccessKey: 'b', region: 'c' },
  options: {},
  openTimeoutMs: 1_000,
  isRefused: () => false,
  onLost: () => {},
  onLeaving: () => {},
  onBlocked: () => {},
}

function isUnsent(error: unknown): boolean {
  return error instanceof PublishError && error.outcome === 'UNSENT'
}

/** Waits until all work that does not need the broker has run. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => setImmediate(resolve))
}

// ------------------------------------------------------------------------------------- RabbitMQ

interface Confirmation {
  readonly taskId: string
  readonly confirm: () => void
}

async function openRabbitmq() {
  const published: Confirmation[] = []
  const channels: (() => void)[] = []
  class ScriptedChannel extends EventEmitter {
    active = true
    async confirmSelect(): Promise<void> {}
    async close(): Promise<void> {}
    basicPublish({ messageId }: { readonly messageId: string }): Promise<void> {
      return new Promise((confirm) => published.push({ taskId: messageId, confirm }))
    }
    basicQos(): Promise<void> {
      return new Promise(() => {})
    }
  }
  class ScriptedConnection extends EventEmitter {
    _socket = { read: () => null }
    constructor() {
      super()
      setImmediate(() => this.emit('connection'))
    }
    acquire(): Promise<ScriptedChannel> {
      return new Promise((resolve) => channels.push(() => resolve(new ScriptedChannel())))
    }
    unsafeDestroy(): void {}
  }
  const driver = createRabbitmqDriver({ Connection: ScriptedConnection as never })
  const publisher = await driver.open(options)
  const idsOf = (): string[] => published.map(({ taskId }) => taskId)
  return { publisher, published, channels, idsOf }
}

const toExchange: MessageDestination = {
  type: 'RABBITMQ',
  exchange: 'orders',
  routingKey: 'new',
  transient: false,
}

test('RabbitMQ: who was given up behind the first message of an exchange stays here', async () => {
  const { publisher, published, channels, idsOf } = await openRabbitmq()
  const first = publisher.publish(messageTo(toExchange, 'first'))
  const late = messageTo(toExchange, 'late')
  const isLateUnsent = assert.rejects(publisher.publish(late), isUnsent)
  const patient = publisher.publish(messageTo(toExchange, 'patient'))
  channels[0]?.()
  await until(() => published.length === 1)
  late.isGivenUp = true
  published[0]?.confirm()
  await first
  await settled()
  assert.deepEqual(idsOf(), ['first', 'patient'])
  await isLateUnsent
  published[1]?.confirm()
  await patient
})

test('RabbitMQ: a first message that was given up is no trial for the others (BROKER-8)', async () => {
  const { publisher, published, channels, idsOf } = await openRabbitmq()
  const late = messageTo(toExchange, 'late')
  const isLateUnsent = assert.rejects(publisher.publish(late), isUnsent)
  const others = ['a', 'b'].map((id) => publisher.publish(messageTo(toExchange, id)))
  late.isGivenUp = true
  channels[0]?.()
  await settled()
  assert.deepEqual([channels.length, idsOf()], [2, []])
  await isLateUnsent
  channels[1]?.()
  await settled()
  assert.deepEqual(idsOf(), ['a'])
  published[0]?.confirm()
  await until(() => published.length === 2)
  published[1]?.confirm()
  await Promise.all(others)
})

// ---------------------------------------------------------------------------------------- Redis

test('Redis: who was given up while another server was connected to stays here', async () => {
  const added: string[] = []
  const connecting: (() => void)[] = []
  class ScriptedRedis extends EventEmitter {
    readonly status = 'ready'
    readonly host: string
    constructor({ host }: { readonly host: string }) {
      super()
      this.host = host
    }
    connect(): Promise<void> {
      if (this.host === options.endpoint.address) return Promise.resolve()
      return new Promise((resolve) => connecting.push(resolve))
    }
    async ping(): Promise<void> {}
    async call(command: string): Promise<unknown> {
      if (command === 'HELLO') return ['role', 'master', 'mode', 'cluster', 'version', '8']
      added.push(this.host)
      if (this.host !== options.endpoint.address) return '1-1'
      throw Object.assign(new Error('MOVED 1 192.0.2.2:7000'), { name: 'ReplyError' })
    }
    disconnect(): void {}
  }
  const publisher = await createRedisDriver({ Redis: ScriptedRedis as never }).open(options)
  const stream: MessageDestination = { type: 'REDIS', key: 'orders', maxLength: 0 }
  const late = messageTo(stream, 'late')
  const isLateUnsent = assert.rejects(publisher.publish(late), isUnsent)
  const patient = publisher.publish(messageTo(stream, 'patient'))
  await until(() => connecting.length === 1)
  late.isGivenUp = true
  connecting[0]?.()
  await patient
  await settled()
  assert.deepEqual(added, ['192.0.2.1', '192.0.2.1', '192.0.2.2'])
  await isLateUnsent
})

// ------------------------------------------------------------------------------------------ SQS

test('SQS: who was given up before there was a connection for it stays here', async () => {
  const requests: (() => void)[] = []
  class Command {
    readonly input: { readonly Entries?: readonly { readonly Id: string }[] }
    constructor(input: Command['input']) {
      this.input = input
    }
  }
  class ScriptedClient {
    send({ input }: Command): Promise<unknown> {
      const { Entries } = input
      if (Entries === undefined) return Promise.resolve({})
      return new Promise((resolve) => {
        requests.push(() => resolve({ Successful: Entries.map(({ Id }) => ({ Id })) }))
      })
    }
    destroy(): void {}
  }
  const commands = { ListQueuesCommand: Command, SendMessageBatchCommand: Command }
  const driver = createSqsDriver({ SQSClient: ScriptedClient, ...commands } as never)
  const publisher = await driver.open(options)
  const queue: MessageDestination = { type: 'SQS', queueUrl: 'http://q/1/a', messageGroupId: '' }
  // Occupy every connection with a request of ten messages.
  const first = Array.from({ length: 320 }, (_, i) => publisher.publish(messageTo(queue, `${i}`)))
  const late = messageTo(queue, 'late')
  const isLateUnsent = assert.rejects(publisher.publish(late), isUnsent)
  await settled()
  assert.equal(requests.length, 32)
  late.isGivenUp = true
  for (const answer of requests) answer()
  await Promise.all(first)
  await isLateUnsent
  assert.equal(requests.length, 32)
  const next = publisher.publish(messageTo(queue, 'next'))
  await until(() => requests.length === 33)
  requests[32]?.()
  await next
})
