// Tests the RabbitMQ driver: the failures of every broker, and messages that RabbitMQ rejects. One
// forbidden message must not leave a thousand others with an unknown outcome.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Connection } from 'rabbitmq-client'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { type Broker, narrowBytesMax, startRabbitmqBroker } from './brokers.ts'
import { formatOutcome, patientDeliveryTo, type TestMessage } from './delivery.ts'
import { runFailureSuite } from './failure-suite.ts'

const othersCount = 50
const sender = { type: 'basic', username: 'sender', password: 'guest' } as const
const admin = { username: 'guest', password: 'guest' } as const

function user(name: string, tags: string) {
  const salt = Buffer.from('salt')
  const hash = createHash('sha256').update(salt).update(sender.password).digest()
  const hashing_algorithm = 'rabbit_password_hashing_sha256'
  const password_hash = Buffer.concat([salt, hash]).toString('base64')
  return { name, tags, password_hash, hashing_algorithm }
}

/** Every exchange leads to the queue `routed`; `sender` may use some of them. */
function definitions() {
  const vhost = '/'
  const exchanges = [
    { name: 'open', type: 'fanout' },
    { name: 'passing', type: 'fanout' },
    { name: 'closed', type: 'fanout' },
    { name: 'topics', type: 'topic' },
  ]
  const kept = { vhost, durable: true, auto_delete: false, arguments: {} }
  const all = { configure: '.*', write: '.*', read: '.*' }
  const write = '^(open|passing|topics|nowhere)$'
  return {
    vhosts: [{ name: vhost }],
    users: [user(admin.username, 'administrator'), user(sender.username, '')],
    permissions: [
      { user: admin.username, vhost, ...all },
      { user: sender.username, vhost, configure: '', write, read: '' },
    ],
    topic_permissions: [
      { user: sender.username, vhost, exchange: 'topics', write: '^public\\.', read: '' },
    ],
    queues: [{ name: 'routed', ...kept }],
    exchanges: exchanges.map((exchange) => ({ ...exchange, ...kept, internal: false })),
    bindings: exchanges.map(({ name }) => ({
      source: name,
      vhost,
      destination: 'routed',
      destination_type: 'queue',
      routing_key: '#',
      arguments: {},
    })),
  }
}

test('RabbitMQ', withColdCache, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-rabbitmq-settings-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'definitions.json')
  writeFileSync(file, JSON.stringify(definitions()))
  const broker = await serverFor(t, () => startRabbitmqBroker([`load_definitions = ${file}`]))
  if (broker === undefined) return
  await t.test('a refusal has its own answer, and harms no other', (t) => checkRefusals(t, broker))
  await runFailureSuite(t, broker)
})

async function checkRefusals(t: TestContext, server: Broker): Promise<void> {
  const connection = new Connection({ hostname: '127.0.0.1', port: server.port, ...admin })
  connection.on('error', () => {})
  await connection.onConnect(60_000)
  t.after(() => connection.unsafeDestroy())
  const delivery = patientDeliveryTo(t, {
    kind: 'RABBITMQ',
    ports: [server.port],
    credential: sender,
  })
  let id = 0
  let wanted = 0
  const send: Send = async (exchange, routingKey = 'a', more = {}) => {
    id += 1
    const destination = { type: 'RABBITMQ', exchange, routingKey, transient: false } as const
    const report = await delivery.send({ taskId: `task-${id}`, destination, ...more })
    if (report.outcome === 'SUCCEEDED') wanted += 1
    return formatOutcome(report)
  }
  await t.test('an exchange that is closed to us, or is not there', () => exchanges(send))
  await t.test('an exchange that was used, and is gone', () => gone(send, connection))
  await t.test('a topic that is closed to us', () => topics(send))
  await t.test('what is too long', () => lengths(send))
  const { messageCount } = await connection.queueDeclare({ queue: 'routed', passive: true })
  assert.equal(messageCount, wanted)
}

type Send = (exchange: string, routingKey?: string, more?: Partial<TestMessage>) => Promise<string>

/** Sends a bad message twice among good ones, which must all be accepted. */
async function refused(send: () => Promise<string>, other: () => Promise<string>, why: RegExp) {
  const others = Array.from({ length: othersCount }, other)
  const both = [send(), send()]
  others.push(...Array.from({ length: othersCount }, other))
  for (const report of await Promise.all(both)) assert.match(report, why)
  assert.deepEqual(new Set(await Promise.all(others)), new Set(['SUCCEEDED']))
}

async function exchanges(send: Send): Promise<void> {
  const other = () => send('open')
  const forbidden = /^FAILED_RETRYABLE not taken: .*ACCESS_REFUSED - .*access to exchange /
  await refused(() => send('closed'), other, forbidden)
  await refused(() => send(''), other, forbidden)
  const missing = /^FAILED_RETRYABLE not taken: there is no exchange nowhere$/
  await refused(() => send('nowhere'), other, missing)
}

async function gone(send: Send, connection: Connection): Promise<void> {
  assert.equal(await send('passing'), 'SUCCEEDED')
  await connection.exchangeDelete({ exchange: 'passing' })
  // With two messages in flight, the driver cannot tell which one was rejected.
  const why = /^(BROKEN_OFF outcome unknown|FAILED_RETRYABLE not taken): .*no exchange /
  await refused(
    () => send('passing'),
    () => send('open'),
    why,
  )
  assert.match(await send('passing'), /^FAILED_RETRYABLE not taken: there is no exchange passing$/)
}

async function topics(send: Send): Promise<void> {
  const other = () => send('topics', 'public.a')
  assert.equal(await other(), 'SUCCEEDED')
  const forbidden = /^FAILED_RETRYABLE not taken: .*ACCESS_REFUSED - .*access to topic 'secret.a'/
  assert.match(await send('topics', 'secret.a'), forbidden)
  // The driver now knows that this destination fails, and isolates its messages.
  await refused(() => send('topics', 'secret.a'), other, forbidden)
}

async function lengths(send: Send): Promise<void> {
  const other = () => send('open')
  const headers = { 'x-note': 'n'.repeat(4_000), 'x-more': 'n'.repeat(4_000) }
  const why = /^FAILED_PERMANENT never sent: its headers have 8\d+ bytes, /
  await refused(() => send('open', 'a', { headers }), other, why)
  const body = Buffer.alloc(narrowBytesMax + 1)
  assert.match(await send('open', 'a', { body }), /^FAILED_PERMANENT .*message size 2001 /)
  const known = /^FAILED_PERMANENT never sent: the message has 2001 bytes, the server takes 2000$/
  await refused(() => send('open', 'a', { body }), other, known)
}
