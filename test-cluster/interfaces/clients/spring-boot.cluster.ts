// Builds examples/spring-boot, and runs it with a node and PostgreSQL. A failure means that a Java
// service which copies it accepts a forged webhook, or charges a customer twice or not at all.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { Client } from 'pg'
import { freePorts } from '#engine/kernel/free-ports'
import { root } from '../manual/page.ts'
import { startFixture } from '#test-cluster/rig/cluster-fixture'
import { findJava, findMaven, quickStartFlags } from '#test-cluster/rig/servers/maven-artifacts'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { serverFolder, ServerProcess } from '#test-cluster/rig/servers/server-process'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { parseBlocks } from './go-blocks.ts'

const example = join(root, 'examples/spring-boot')
const key = Buffer.alloc(32, 1)
const secret = `whsec_${key.toString('base64')}`

async function startShop(databasePort: number): Promise<ServerProcess> {
  if (process.env['SCHEDD_FETCH'] === '0') throw new MissingTool('Maven Central', 'SCHEDD_FETCH=0')
  const { maven, env } = await findMaven()
  const folder = serverFolder('spring-boot')
  cpSync(example, folder, { recursive: true })
  await promisify(execFile)(maven, ['-B', '-q', 'package'], { cwd: folder, env })
  const [port = 0] = await freePorts(1)
  const command = {
    file: await findJava(),
    args: [...quickStartFlags, '-jar', join(folder, 'target/shop-1.jar')],
    env: {
      SERVER_ADDRESS: '127.0.0.1',
      SERVER_PORT: `${port}`,
      SPRING_DATASOURCE_URL: `jdbc:postgresql://127.0.0.1:${databasePort}/postgres?user=postgres`,
      WEBHOOK_SECRET: secret,
    },
  }
  const shop = new ServerProcess({ port, folder, command })
  await shop.start()
  return shop
}

/** Builds a request as a node signs it during the rotation of a secret. */
function signCharge(id: string, customer: string | null, ageSeconds = 0): RequestInit {
  const body = JSON.stringify({ customer, cents: 900 })
  const sent = `${Math.floor(Date.now() / 1_000) - ageSeconds}`
  const mac = createHmac('sha256', key).update(`${id}.${sent}.${body}`).digest('base64')
  const signature = `v1,other v1,${mac}`
  const headers = { 'webhook-id': id, 'webhook-timestamp': sent, 'webhook-signature': signature }
  return { method: 'POST', headers, body }
}

test('the guide shows the code of the example', () => {
  const [shown] = parseBlocks(
    readFileSync(join(root, 'docs/guides/spring-boot.md'), 'utf8'),
    'java',
  )
  const source = readFileSync(join(example, 'src/main/java/shop/ChargeController.java'), 'utf8')
  assert.ok(shown !== undefined && source.replaceAll(/^ {2}/gm, '').includes(shown.code))
})

test('the Spring Boot example charges once for each genuine task', withColdCache, async (t) => {
  const postgres = await serverFor(t, startPostgres)
  const shop = postgres && (await serverFor(t, () => startShop(postgres.port)))
  if (postgres === undefined || shop === undefined) return
  const webhook = `http://127.0.0.1:${shop.port}/charge`
  const post = (...requests: RequestInit[]): Promise<number[]> =>
    Promise.all(requests.map(async (request) => (await fetch(webhook, request)).status))

  const { client } = await startFixture(t, { cluster: { nodes: 1, shards: 1 } })
  await client.call('CreateWebhookSecret', { secret })
  await client.createTask({ taskId: 'a', webhook, payload: { customer: 'adé', cents: 900 } })
  assert.equal((await client.waitTask('a', { timeoutMs: 90_000 })).state, 'COMPLETED')

  const bob = signCharge('b', 'bob')
  assert.deepEqual(await post(signCharge('a', 'adé'), bob, bob, bob), [200, 200, 200, 200])
  // The database refuses the first charge, which must not make its retry count as a repeat.
  assert.deepEqual(await post(signCharge('c', null)), [500])
  assert.deepEqual(await post(signCharge('c', 'cy')), [200])
  const eve = signCharge('e', 'eve')
  const forged = [{ ...eve, body: '{}' }, { ...eve, headers: {} }, signCharge('e', 'eve', 600)]
  assert.deepEqual(await post(...forged), [401, 401, 401])

  const database = new Client({ host: '127.0.0.1', port: postgres.port, user: 'postgres' })
  await database.connect()
  const { rows } = await database
    .query('select customer from charges order by 1')
    .finally(() => void database.end())
  assert.deepEqual(rows, [{ customer: 'adé' }, { customer: 'bob' }, { customer: 'cy' }])
})
