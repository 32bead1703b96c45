// Checks that a receiver that follows Standard Webhooks can verify every webhook while the secret
// is rotated and nodes die.

import assert from 'node:assert/strict'
import { createHmac, timingSafeEqual } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { Client, credentials, Metadata } from '@grpc/grpc-js'
import { serviceDefinition } from '#proto'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'

interface Received {
  readonly id: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

const toleranceMs = 5 * 60_000

/**
 * Returns whether one of the signatures was made with this secret. It follows the text of Standard
 * Webhooks 1.0.0, independently of our signing code.
 */
function verifies(secret: string, { headers, body }: Received): boolean {
  const id = String(headers['webhook-id'])
  const timestamp = String(headers['webhook-timestamp'])
  assert.match(timestamp, /^\d+$/)
  assert.ok(Math.abs(Date.now() - Number(timestamp) * 1_000) < toleranceMs, 'an old timestamp')
  assert.ok(!id.includes('.'), 'an id that holds the delimiter')
  const key = Buffer.from(secret.replace(/^whsec_/, ''), 'base64')
  const expected = createHmac('sha256', key).update(`${id}.${timestamp}.${body}`).digest()
  return String(headers['webhook-signature'])
    .split(' ')
    .filter((signature) => signature.startsWith('v1,'))
    .map((signature) => Buffer.from(signature.slice(3), 'base64'))
    .some((given) => given.length === expected.length && timingSafeEqual(given, expected))
}

async function receiverOf(t: TestContext): Promise<{ url: string; received: Received[] }> {
  const received: Received[] = []
  const server = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const { headers } = request
      const id = String(headers['idempotency-key'])
      received.push({ id, headers, body: Buffer.concat(chunks).toString() })
      response.end()
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.after(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, received }
}

/** A node that reads a secret has applied all that was acknowledged before. */
async function readEverywhere(endpoints: readonly string[]): Promise<void> {
  const { path, requestSerialize, responseDeserialize } =
    serviceDefinition('SecretService').GetWebhookSecret
  for (const endpoint of endpoints) {
    const client = new Client(endpoint, credentials.createInsecure())
    await new Promise<void>((resolve, reject) => {
      const options = { deadline: Date.now() + 10_000 }
      const request = { secretId: 'default' }
      const done = (error: Error | null): void => (error === null ? resolve() : reject(error))
      const how = [path, requestSerialize, responseDeserialize] as const
      client.makeUnaryRequest(...how, request as never, new Metadata(), options, done)
    }).finally(() => client.close())
  }
}

/** Every file of every node, logs included. */
function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
}

// If this broke, a rotation would make receivers reject genuine webhooks, or a secret would be
// stored in plaintext.
test('every webhook verifies, whatever happens to the secret and to nodes', async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { shards: 4 } })
  const { url, received } = await receiverOf(t)
  const { secret: old } = await client.secrets.create()
  await readEverywhere(cluster.endpoints)
  const send = async (prefix: string, count: number, overMs = 0): Promise<void> => {
    const inputs = Array.from({ length: count }, (_, i) => ({
      taskId: `${prefix}.${i}`,
      webhook: url,
      payload: { prefix, i },
      delayMs: (overMs * i) / count,
    }))
    const results = await client.batchCreateTasks(inputs)
    assert.ok(results.every(({ error }) => error === undefined))
  }
  const arrived = (prefix: string, count: number): Promise<Received[]> =>
    eventually(prefix, async () => {
      const found = received.filter(({ id }) => id.startsWith(`${prefix}.`))
      return found.length < count ? `${found.length} of ${count} have come` : found
    })

  await send('during', 200, 2_000)
  await arrived('during', 20)
  const { secret: next } = await client.secrets.rotate('default', { overlapMs: 3_600_000 })
  assert.notEqual(next, old)
  for (const one of await arrived('during', 200)) assert.ok(verifies(old, one), one.id)

  await cluster.process(1).kill()
  await cluster.restart(1)
  await readEverywhere(cluster.endpoints)
  await send('overlap', 50)
  for (const one of await arrived('overlap', 50)) {
    assert.ok(verifies(old, one), `${one.id} for who has the old secret`)
    assert.ok(verifies(next, one), `${one.id} for who has the new one`)
  }

  const { secret: last } = await client.secrets.rotate('default', { overlapMs: 0 })
  await readEverywhere(cluster.endpoints)
  await send('after', 50)
  for (const one of await arrived('after', 50)) {
    assert.ok(verifies(last, one), one.id)
    assert.ok(!verifies(next, one), `${one.id} is signed by a secret that has ended`)
  }

  const files = filesBelow(cluster.directory).map((path) => ({ path, bytes: readFileSync(path) }))
  assert.ok(files.length > 6, 'the nodes have files')
  for (const secret of [old, next, last]) {
    const text = secret.slice('whsec_'.length)
    const hidden = [Buffer.from(text), Buffer.from(text, 'base64')]
    const found = files.filter(({ bytes }) => hidden.some((one) => bytes.includes(one)))
    assert.deepEqual(
      found.map(({ path }) => path),
      [],
      'a secret lies in the open',
    )
  }
})
