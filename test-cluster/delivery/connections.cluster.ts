// Tests per-host connection limits on real nodes. A failure means that a limit cannot be raised
// without a restart, or is not reported as the reason why tasks wait.

import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import test, { type TestContext } from 'node:test'
import { httpServer } from '#engine/delivery/testing/test-servers'
import { schedctl } from '../backup/operator.ts'
import { eventually, type FixtureOptions, startFixture } from '../rig/cluster-fixture.ts'

async function start(t: TestContext, options: FixtureOptions, delayMs: number) {
  const { client, cluster } = await startFixture(t, options)
  const open = new Set<ServerResponse>()
  const receiver = { peak: 0, answered: 0, capacity: Infinity }
  const { url } = await httpServer(t, (_, response) => {
    if (open.size >= receiver.capacity) return void response.writeHead(429).end()
    receiver.peak = Math.max(receiver.peak, open.add(response).size)
    setTimeout(() => {
      open.delete(response.end())
      receiver.answered += 1
    }, delayMs).unref()
  })
  const create = async (name: string, count: number, at = Date.now()): Promise<void> => {
    const tasks = Array.from({ length: count }, (_, n) => ({
      taskId: `${name}-${n}`,
      webhook: url,
      at,
    }))
    while (tasks.length > 0) await client.batchCreateTasks(tasks.splice(0, 1_000))
  }
  const reaches = (what: 'peak' | 'answered', count: number) =>
    eventually(`${what} ${count}`, async () => receiver[what] >= count || `${receiver[what]}`, {
      timeoutMs: 60_000,
    })
  const explains = (taskId: string, pattern: RegExp) =>
    eventually(`${pattern}`, async () => {
      const { explanations } = await client.call('ExplainTask', { taskId })
      const text = explanations.map(({ code, message }) => `${code} ${message}`).join('\n')
      return pattern.test(text) || text
    })
  return { client, cluster, host: new URL(url).origin, receiver, create, reaches, explains }
}

test('with default settings, a backlog names its limit, and the highest one takes effect', async (t) => {
  const { client, host, receiver, create, reaches, explains } = await start(
    t,
    { cluster: { nodes: 1, shards: 2 } },
    2_000,
  )
  const lateTonight = () =>
    eventually('a whole forecast', async () => {
      const { lowerBound, latePeriods } = await client.schedules.forecast()
      return lowerBound ? 'counting' : latePeriods.filter(({ taskCount }) => taskCount === 3_000)
    })
  await create('tonight', 3_000, Date.now() + 3_600_000)
  await create('now', 5_000)
  await reaches('answered', 128)
  assert.equal(receiver.peak, 64)
  await explains('now-4999', /HOST_BUSY .* allows 64, good for \d+ a second.*connectionsPerOrigin/)
  const [late] = await lateTonight()
  assert.deepEqual([late?.cause, late?.host], ['CONCURRENCY_LIMIT', host])
  assert.ok(late && late.rate > 16 && late.rate <= 32.1, `${late?.rate}`)

  await client.call('SetHostLimit', { host, connections: { maxPerNode: 1_000 } })
  await reaches('peak', 1_000)
  await explains('now-4999', /allows 1000.*own limit/)
  assert.deepEqual(await lateTonight(), [])
  await reaches('answered', 5_000)

  await client.call('SetHostLimit', { host })
  receiver.peak = 0
  await create('after', 128)
  await reaches('answered', 5_128)
  assert.equal(receiver.peak, 64)
})

test('auto grows on three nodes, outlives one, and gives way to 429', async (t) => {
  const options = { cluster: { webhook: { connectionsPerOrigin: 4 } } }
  const { client, cluster, host, receiver, create, reaches } = await start(t, options, 300)
  const allows = (isIt: (count: number) => boolean) =>
    eventually('the limit', async () => {
      const count = (await client.call('ListReceivers', {})).receivers[0]?.allowedConnections ?? 0
      return isIt(count) || `${count}`
    })
  const target = async (...args: string[]): Promise<string> =>
    (await schedctl(t, 'target', ...args, '-e', cluster.nodes[1]?.client ?? '')).text
  assert.match(await target('limit', host, '--connections', '0'), /200, auto or auto:500/)
  assert.match(await target('limit', host, '--connections', 'auto:20'), /is limited/)
  assert.match(await target('limits'), /auto:20/)
  await create('task', 8_000)
  await reaches('peak', 60)
  assert.equal(receiver.peak, 60)
  await cluster.process(1).kill()
  await allows((count) => count === 20)
  assert.match(await target('receivers'), /\d+ \(auto:20\)/)
  receiver.capacity = 8
  await allows((count) => count > 0 && count <= 8)
})
