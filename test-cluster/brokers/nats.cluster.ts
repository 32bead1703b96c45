// Tests the NATS driver: the failures of every broker, and JetStream's deduplication, limits and
// permissions.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { startNats } from '../servers/nats.ts'
import { serverFor } from '../servers/server-for.ts'
import { startNatsBroker } from './brokers.ts'
import { type Delivery, formatOutcome, patientDeliveryTo, testConnection } from './delivery.ts'
import { runFailureSuite } from './failure-suite.ts'

const guest = { type: 'basic', username: 'guest', password: 'guest' } as const
const to = (subject: string) => ({ type: 'NATS', subject }) as const

const configuration = `
max_payload: 2048
authorization { users: [
  { user: guest, password: guest, permissions: { publish: { deny: "orders.secret" } } }
] }
`

/** Starts a server with a stream for the subjects `orders.>`. */
async function started(t: TestContext): Promise<Delivery | undefined> {
  const server = await serverFor(t, () => startNats([], configuration))
  if (server === undefined) return undefined
  const { connect } = await import('@nats-io/transport-node')
  const { jetstreamManager } = await import('@nats-io/jetstream')
  const admin = await connect({ servers: `127.0.0.1:${server.port}`, user: 'guest', pass: 'guest' })
  await (await jetstreamManager(admin, { timeout: 60_000 })).streams.add({
    name: 'ORDERS',
    subjects: ['orders.>'],
  })
  await admin.close()
  return patientDeliveryTo(t, { kind: 'NATS', ports: [server.port], credential: guest })
}

test('NATS', async (t) => {
  const broker = await serverFor(t, startNatsBroker)
  if (broker !== undefined) await runFailureSuite(t, broker)
})

test('two namespaces have a task of one name: each arrives, once', async (t) => {
  const delivery = await started(t)
  if (delivery === undefined) return
  const answers: string[] = []
  for (const namespace of ['default', 'billing', 'default', 'billing']) {
    const report = await delivery.send({
      taskId: 'monthly',
      namespace,
      destination: to('orders.a'),
    })
    answers.push(Buffer.from(report.response).toString())
  }
  assert.deepEqual(answers, [
    '{"stream":"ORDERS","sequence":1,"duplicate":false}',
    '{"stream":"ORDERS","sequence":2,"duplicate":false}',
    '{"stream":"ORDERS","sequence":1,"duplicate":true}',
    '{"stream":"ORDERS","sequence":2,"duplicate":true}',
  ])
})

test('headers count, and what is refused harms no other', async (t) => {
  const delivery = await started(t)
  if (delivery === undefined) return
  const destination = to('orders.a')
  const body = Buffer.alloc(1_500)
  const [large, secret, ...others] = await Promise.all([
    delivery.send({ taskId: 'large', destination, body, headers: { 'x-note': 'n'.repeat(600) } }),
    delivery.send({ taskId: 'secret', destination: to('orders.secret') }),
    ...[1, 2, 3].map((id) => delivery.send({ taskId: `other-${id}`, destination, body })),
  ])
  assert.match(
    formatOutcome(large),
    /^FAILED_PERMANENT never sent: .* with its headers, .* takes 2048$/,
  )
  assert.match(
    formatOutcome(secret),
    /^FAILED_RETRYABLE not taken: .* not let us publish to orders.secret$/,
  )
  assert.deepEqual(others.map(formatOutcome), ['SUCCEEDED', 'SUCCEEDED', 'SUCCEEDED'])
})

test('a connection test needs JetStream and its replies, but no further permission', async (t) => {
  const accounts = `accounts {
    SHOP { jetstream: enabled, users: [
      { user: guest, password: guest }
      { user: sender, password: guest, permissions: { publish: "orders.>" } }
      { user: deaf, password: guest, permissions: { subscribe: { deny: ">" } } }
    ] }
    CHAT { users: [{ user: chat, password: guest }] }
  }`
  const server = await serverFor(t, () => startNats([], accounts))
  const plain = await serverFor(t, () => startNats(['-js=false']))
  if (server === undefined || plain === undefined) return
  const testAs = (username: string, options = {}) =>
    testConnection({
      kind: 'NATS',
      ports: [server.port],
      credential: { ...guest, username },
      options,
    })
  await testAs('guest')
  await testAs('sender')
  await assert.rejects(testAs('deaf'), /denied access .*Subscription/)
  await assert.rejects(testAs('chat'), /has no JetStream for this account/)
  await assert.rejects(testAs('guest', { domain: 'hub' }), /has no JetStream in the domain hub/)
  await assert.rejects(testConnection({ kind: 'NATS', ports: [plain.port] }), /has no JetStream/)
})
