// Tests the real drivers in their threads. A failure means that a client library can end a node, or
// that an at-most-once task is repeated or given up wrongly when a driver crashes.
// Run: slow

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import test, { type TestContext } from 'node:test'
import { type Clock, systemClock } from '#base/clock'
import type { BrokerKind } from '#engine/catalog/broker-kinds'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { apiCodec } from '#proto'
import type { MessageAttempt } from '../attempt.ts'
import { until } from '../testing/test-servers.ts'
import { allowThreadFaults } from '../testing/thread-faults.ts'
import { ConnectionRegistry } from './connection-registry.ts'
import { MessageExecutor } from './message-executor.ts'

const password = { type: 'basic', username: 'shop', password: 'example' } as const
const awsKey = {
  type: 'aws',
  accessKeyId: 'a',
  secretAccessKey: 'b',
  region: 'us-east-1',
  sessionToken: '',
  nodeRole: false,
  roleArn: '',
  externalId: '',
} as const

async function listen(t: TestContext, serve: (socket: Socket) => void): Promise<number> {
  const server = createServer((socket) => {
    t.after(() => socket.destroy())
    serve(socket.on('error', () => {}))
  })
  t.after(() => server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

/** Starts a stand-in for Redis that answers an XADD as `replies` says for its stream. */
async function startRedis(t: TestContext, replies: Record<string, string> = {}) {
  const streams: string[] = []
  const port = await listen(t, (socket) => {
    socket.on('data', (chunk) => {
      for (const command of chunk
        .toString()
        .split(/^\*\d+\r\n/m)
        .slice(1)) {
        const [, name = '', , stream = ''] = command.split('\r\n')
        if (name.toUpperCase() === 'XADD') streams.push(stream)
        socket.write(replies[stream] ?? '+OK\r\n')
        if (stream === 'last') socket.end()
      }
    })
  })
  return { port, streams }
}

async function connect(t: TestContext, kind: BrokerKind, port: number, clock = systemClock) {
  const store = new SoloTable()
  const value = apiCodec('Connection').encode({
    kind: `CONNECTION_KIND_${kind}`,
    addresses: [`127.0.0.1:${port}`],
    credential: 'login',
  })
  const changes = [{ kind: 'connection', key: 'default/a', expected: 'absent', value }] as const
  await store.change({ changes, requestHash: 0, atMs: 1 })
  const material = kind === 'SQS' ? awsKey : password
  const networks = ['127.0.0.1/32']
  const crashes: unknown[] = []
  const source = new ConnectionRegistry({
    clock,
    resources: () => store.table,
    allowNetworks: () => networks,
    secrets: { credential: () => ({ allowedHosts: [], material }) },
    warn: (_, { error }) => crashes.push(error),
  })
  // The executor's clock stands still, so that no message times out on a busy machine.
  const executor = new MessageExecutor({ source, clock: { ...clock, monotonicMs: () => 0 } })
  t.after(() => executor.stop(0).then(() => source.close()))
  return {
    crashes,
    check: () => source.test({ namespace: 'default', id: 'a' }, 10_000),
    send: (stream: string) =>
      new Promise<string>((resolve) => {
        executor.start(buildAttempt(stream), ({ outcome, details, error }) =>
          resolve(error === '' ? outcome : `${outcome} ${details?.kind} ${error}`),
        )
      }),
  }
}

function buildAttempt(key: string): MessageAttempt {
  const destination = { type: 'REDIS', key, maxLength: 0 } as const
  return {
    namespace: 'default',
    taskId: key,
    attempt: 1,
    maxAttempts: 1,
    token: 1,
    scheduledMs: 1,
    scheduleId: '',
    timeoutMs: 60_000,
    message: { connection: 'a', destination, headers: {}, body: Buffer.from('x'), contentType: '' },
  }
}

test('a stray error fails the messages in flight, and the next one is sent (BROKER-13)', async (t) => {
  const inject = allowThreadFaults(t)
  const redis = await startRedis(t, { silent: '', full: '-OOM\r\n' })
  const { send, crashes } = await connect(t, 'REDIS', redis.port)
  for (const fault of ['throw new Error("stray")', 'Promise.reject(new Error("stray"))']) {
    const sent = send('silent')
    await until(() => redis.streams.pop() === 'silent')
    inject(fault)
    assert.match(await sent, /^BROKEN_OFF CONNECT outcome unknown: .*REDIS has crashed \(stray\)$/)
  }
  assert.equal(await send('full'), 'FAILED_RETRYABLE BROKER not taken: Redis refused it: OOM')
  assert.equal(await send('last'), 'SUCCEEDED')
  assert.deepEqual(crashes, ['stray', 'stray'])
})

test('a driver that hangs is ended, and what it had not sent is "never sent" (BROKER-12)', async (t) => {
  const inject = allowThreadFaults(t)
  const redis = await startRedis(t)
  let isHurried = false
  const after: Clock['after'] = (ms, act) => systemClock.after(isHurried ? 0 : ms, act)
  const { send, check } = await connect(t, 'REDIS', redis.port, { ...systemClock, after })
  assert.equal(await send('first'), 'SUCCEEDED')
  const signal = new BroadcastChannel('hangs')
  t.after(() => signal.close())
  inject('new BroadcastChannel("hangs").postMessage(0); for (;;);')
  await once(signal, 'message')
  const held = send('held')
  isHurried = true
  await assert.rejects(check(), /has crashed \(it hangs\)/)
  assert.match(await held, /^FAILED_RETRYABLE CONNECT never sent: /)
  assert.deepEqual(redis.streams, ['first'])
})

test('a Kafka broker that resets a login fails the connection, and not even the thread', async (t) => {
  const port = await listen(t, (socket) => socket.once('data', () => socket.resetAndDestroy()))
  const { check, crashes } = await connect(t, 'KAFKA', port)
  await assert.rejects(check(), { name: 'OpenError', kind: 'CONNECT' })
  assert.deepEqual(crashes, [])
})

/** What a mistyped port may answer: HTTP, SSH, Redis, RabbitMQ and TLS. */
const foreignAnswers = [
  'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n',
  'SSH-2.0-OpenSSH_9.2\r\n',
  '-ERR unknown command\r\n',
  'AMQP\x00\x00\x09\x01',
  '\x15\x03\x03\x00\x02\x02\x0a',
]

for (const kind of ['RABBITMQ', 'KAFKA', 'NATS', 'REDIS', 'SQS'] as const) {
  test(`${kind}: the port of another service fails only its own connection`, async (t) => {
    let answer = ''
    const port = await listen(t, (socket) => socket.resume().end(answer))
    const { check, crashes } = await connect(t, kind, port)
    // A crash can follow its failure, so every answer has a later check that would meet it.
    for (answer of [...foreignAnswers, '']) {
      await assert.rejects(check(), { name: 'OpenError' }, answer)
    }
    assert.deepEqual(crashes, [])
  })
}

test("RabbitMQ's management port is named as the wrong one", async (t) => {
  const port = await listen(t, (socket) => socket.resume().write(`${foreignAnswers[0]}`))
  const { check } = await connect(t, 'RABBITMQ', port)
  await assert.rejects(check(), { kind: 'CONNECT', message: /does not answer like RabbitMQ/ })
})
