// Tests the NATS driver against JetStream's deduplication and limits. A failure means that a task
// is dropped because another namespace uses the same id, or that one rejected message fails others.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { startNats } from '../servers/nats.ts'
import { serverFor } from '../servers/server-for.ts'
import { type Delivery, deliveryTo, formatOutcome } from './delivery.ts'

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
  const folder = mkdtempSync(join(tmpdir(), 'schedd-nats-settings-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'nats.conf')
  writeFileSync(file, configuration)
  const server = await serverFor(t, () => startNats(['--config', file]))
  if (server === undefined) return undefined
  const { connect } = await import('@nats-io/transport-node')
  const { jetstreamManager } = await import('@nats-io/jetstream')
  const admin = await connect({ servers: `127.0.0.1:${server.port}`, user: 'guest', pass: 'guest' })
  await (await jetstreamManager(admin)).streams.add({ name: 'ORDERS', subjects: ['orders.>'] })
  await admin.close()
  return deliveryTo(t, { kind: 'NATS', ports: [server.port], credential: guest })
}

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
