// Tests the NATS driver: the failures of every broker, and JetStream's deduplication, limits and
// permissions. On a new machine it fetches Go and compiles two servers, so it starts early.
// Run: first

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { jetstreamManager } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { type NatsCluster, startNats, startNatsCluster } from '#test-cluster/rig/servers/nats'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { startNatsBroker } from './brokers.ts'
import { type Delivery, formatOutcome, patientDeliveryTo, testConnection } from './delivery.ts'
import { runFailureSuite } from './failure-suite.ts'
import { assertVerdict, type Verdict } from './verdicts.ts'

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

test('only an answer with a place in a stream is a confirmation (BROKER-1)', async (t) => {
  const server = await serverFor(t, startNats)
  if (server === undefined) return
  const echo = await connect({ servers: `127.0.0.1:${server.port}` })
  t.after(() => echo.close())
  echo.subscribe('echo', { callback: (_error, message) => void message.respond(message.data) })
  await echo.flush()
  const delivery = patientDeliveryTo(t, { kind: 'NATS', ports: [server.port] })
  const table: [answer: object, Verdict][] = [
    [{ ok: true }, 'brokerError'],
    [{ stream: 'ORDERS', seq: 0 }, 'brokerError'],
    [{ error: { code: 409, err_code: 10_158, description: 'in process' } }, 'postponed'],
  ]
  for (const [answer, verdict] of table) {
    const body = Buffer.from(JSON.stringify(answer))
    assertVerdict(await delivery.send({ taskId: 'a', destination: to('echo'), body }), verdict)
  }
})

// The older version remembers the id of a message that it has refused.
for (const [version, retryVerdict] of [
  ['2.10.29', 'postponed'],
  ['2.12.4', 'refused'],
] as const) {
  test(
    `a full work queue with three replicas of NATS ${version} gets its message once it has room`,
    withColdCache,
    async (t) => {
      const cluster = await serverFor(t, () => startNatsCluster(version))
      if (cluster !== undefined) await overfillWorkQueue(t, cluster, retryVerdict)
    },
  )
}

async function overfillWorkQueue(
  t: TestContext,
  { ports }: NatsCluster,
  retryVerdict: Verdict,
): Promise<void> {
  const admin = await connect({ servers: `127.0.0.1:${ports[0]}` })
  t.after(() => admin.close())
  const name = 'orders'
  const limits = { retention: 'workqueue', discard: 'new', max_msgs: 1, num_replicas: 3 } as const
  const hasty = await jetstreamManager(admin, { checkAPI: false, timeout: 1_000 })
  // The cluster leaves a request unanswered while it elects a leader.
  await eventually('the stream exists', () =>
    hasty.streams.add({ name, ...limits }).then(() => true as const, String),
  )
  const { streams } = await jetstreamManager(admin, { timeout: 60_000 })
  const delivery = patientDeliveryTo(t, { kind: 'NATS', ports })
  const send = async (taskId: string, ...allowed: Verdict[]): Promise<true | string> => {
    const report = await delivery.send({ taskId, destination: to(name), body: Buffer.from(taskId) })
    return assertVerdict(report, ...allowed) === 'confirmed' || report.error
  }
  await eventually('the stream listens', () => send('first', 'confirmed', 'refused'))
  await send('first', 'confirmed')
  await send('second', 'refused')
  await send('second', retryVerdict)
  await streams.update(name, { max_msgs: 5, duplicate_window: 100_000_000 })
  await eventually('it arrives, and loses no attempt', () =>
    send('second', 'confirmed', 'postponed'),
  )
  assert.equal((await streams.getMessage(name, { seq: 2 }))?.string(), 'second')
  assert.equal((await streams.info(name)).state.messages, 2)
}
