// Fills the small disk of a follower with tasks. A failure means that a node dies of accepted work,
// or that an operator cannot get out of a full disk by deleting tasks.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { measureDisk } from '#engine/cluster/metadata/node-status'
import type { SchedulerClient } from '#sdk'
import {
  clientFor,
  eventually,
  type Fixture,
  retryWhileRefused,
  startFixture,
  within,
} from '#test-cluster/rig/cluster-fixture'
import { fillDisk, mountDisk } from '#test-cluster/rig/small-disk'
import { awaitEqualReplicas } from '#test-cluster/rig/checkers/placement-check'
import { startLoad } from './background-load.ts'

const mebibyte = 2 ** 20
const refusal = /the disk of node 3 is nearly full/
const patience = { timeoutMs: 150_000, everyMs: 250 }
const later = { worker: { handler: 'work' }, delayMs: 86_400_000 }

/** Creates tasks as fast as it may until the disk is full, and returns how many were accepted. */
async function createUntilRefused(client: SchedulerClient): Promise<number> {
  for (let count = 0; ;) {
    const tasks = Array.from({ length: 20 }, () => ({ ...later, payload: randomBytes(20_000) }))
    const results = await client.batchCreateTasks(tasks).catch((error: Error) => [{ error }])
    const errors = results.flatMap(({ error }) => error ?? [])
    count += results.length - errors.length
    if (errors.length === 0) continue
    assert.match(String(errors[0]), refusal)
    if (/accepts no new work/.test(String(errors[0]))) return count
  }
}

/** Waits for an operation to succeed, and returns how many things it changed. */
function finish(
  client: SchedulerClient,
  started: { readonly operation: { readonly operationId: string } | null },
): Promise<number> {
  const operationId = started.operation?.operationId ?? ''
  const ask = async (): Promise<number | string> => {
    const { operation } = await client.call('GetOperation', { operationId })
    const state = String(operation?.state)
    return state === 'OPERATION_STATE_SUCCEEDED' ? Number(operation?.succeededCount) : state
  }
  return eventually('the operation ends', ask, patience)
}

test('a cluster survives the full disk of one node', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-disk-'))
  if (!mountDisk(t, join(directory, 'node-3', 'data'), 128)) {
    return t.skip('needs mount: mounting a tmpfs is not permitted here')
  }
  const fixture = await startFixture(t, { cluster: { shards: 4, directory } })
  await t.test('a filling disk refuses work, and deleting tasks frees it', (t) =>
    fillWithTasks(t, fixture),
  )
  await t.test('a node whose disk is full stops, says why, and later catches up', (t) =>
    fillUnderLoad(t, { ...fixture, client: clientFor(t, fixture.cluster, { deadlineMs: 60_000 }) }),
  )
})

async function fillWithTasks(t: TestContext, { cluster, client }: Fixture): Promise<void> {
  const dataOf = (id: number): string => join(cluster.process(id).directory, 'data')
  const node = cluster.process(3)
  await finish(client, await client.call('DrainNode', { nodeId: 3 }))
  const channel = { channelId: 'hook', webhook: { url: `http://${cluster.nodes[0]?.admin}/none` } }
  await client.call('CreateNotificationChannel', { channel })
  const rule = { ruleId: 'r', channels: ['hook'], lowDisks: { onlyFull: true }, fireAfter: {} }
  await client.call('CreateNotificationRule', { rule })

  // Without node 2, node 3 is needed for a majority and cannot withdraw.
  await cluster.process(2).kill()
  let count = await createUntilRefused(client)
  t.diagnostic(`${count} tasks were accepted`)
  const { problems } = await client.call('ListProblems', { namespace: '-' })
  assert.match(problems[0]?.title ?? '', /^node 3 has \d+ MiB .* new work is refused/)
  await eventually('the rule fires', async () => {
    const alerts = (await client.call('GetNotificationRule', { ruleId: 'r' })).rule?.alerts
    return alerts?.[0]?.subjects[0]?.id === '3' || 'it is silent'
  })
  assert.equal(
    node.count('fatal', () => true),
    0,
  )

  // With node 2, the cluster can do without the full node (SPACE-8).
  await cluster.restart(2)
  await retryWhileRefused(refusal, () => client.createTask(later, { deadlineMs: 60_000 }))
  count += 1

  // Another program takes the rest of the disk, and the node starts on its reserve.
  const filler = join(dataOf(3), 'filler')
  await node.kill()
  fillDisk(filler)
  node.start()
  await within(60_000, 'node 3 starts on its reserve', node.event('ready'))

  // It happens again, and the operator frees exactly what the node asks for.
  await node.kill()
  rmSync(join(dataOf(3), 'reserve'), { force: true })
  fillDisk(filler)
  // The kill may have interrupted the rewriting of a file, but a failed start must leave nothing.
  const listTemporaryFiles = () => readdirSync(dataOf(3)).filter((name) => name.endsWith('.tmp'))
  const leftByKill = listTemporaryFiles()
  node.start()
  const waits = await node.event('warning', ({ msg }) => msg === 'waits for disk space')
  const refused = await node.event('refused')
  assert.match(String(refused['error']), /disk is full: free space .*data, node\.dataDirectory/)
  assert.deepEqual(
    listTemporaryFiles().filter((name) => !leftByKill.includes(name)),
    [],
  )
  assert.equal((await fetch(`http://${cluster.nodes[2]?.admin}/livez`)).status, 200)
  const askedBytes = Number(/with (\d+) MiB free/.exec(String(waits['error']))?.[1]) * mebibyte
  truncateSync(filler, Math.max(0, statSync(filler).size - askedBytes))
  await within(60_000, 'node 3 starts by itself', node.event('ready'))

  // A purge stores every task once more, which is more than the disk has free.
  assert.equal(await finish(client, await client.call('PurgeQueue', { queueId: 'default' })), count)
  const filter = { queues: ['default'] }
  assert.equal(await finish(client, await client.call('BulkDeleteTasks', { filter })), count)
  for (const id of [1, 2, 3]) {
    const isFreed = async (): Promise<true | string> => {
      const fillerBytes = id === 3 ? statSync(filler).size : 0
      const usedBytes = (await measureDisk(dataOf(id))).diskUsedBytes - fillerBytes
      return usedBytes < 20 * mebibyte || `it uses ${usedBytes} bytes`
    }
    await eventually(`node ${id} gives the space back`, isFreed, patience)
  }
  await retryWhileRefused(refusal, () => client.createTask(later))
  await awaitEqualReplicas(client)
  assert.equal(
    node.count('fatal', () => true),
    0,
  )
}

async function fillUnderLoad(t: TestContext, fixture: Fixture): Promise<void> {
  const { cluster, client, receiver } = fixture
  const node = cluster.process(3)
  const task = () => ({ webhook: receiver.url, payload: randomBytes(4_000) })
  const load = startLoad(t, fixture, { task })
  await load.awaitMore()
  // Another program takes all the space, including whatever the node frees.
  const filler = join(node.directory, 'data', 'filler')
  const filling = setInterval(() => fillDisk(filler), 10)
  // The node may withdraw in time, but it still has to store the metadata.
  const writeMetadata = async (): Promise<true | string> => {
    await client.call('CreateQueue', { queue: { queueId: `q${randomBytes(24).toString('hex')}` } })
    return node.count('fatal', () => true) > 0 || 'it still runs'
  }
  await eventually('node 3 fails', writeMetadata, { ...patience, everyMs: 20 }).finally(() =>
    clearInterval(filling),
  )
  const fatal = await node.event('fatal')
  assert.match(String(fatal['error']), /no space left|disk is full/)
  assert.match(String(fatal['error']), /free .*start the node/)
  assert.equal(await node.ended(), 1)
  await load.awaitMore()
  await load.finish()
  rmSync(filler)
  await cluster.restart(3)
  await awaitEqualReplicas(client)
}
