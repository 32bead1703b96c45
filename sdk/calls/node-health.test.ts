// Tests CLIENT-36. A failure means that calls wait for a silent node, that a node is never used
// again after it has recovered, or that probes keep a program alive.
// Run: slow

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { describe, test, type TestContext } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { SchedulerClient } from '../index.ts'
import { FakeNode } from '../testing/fake-node.ts'

const task = { taskId: 'a', state: 'TASK_STATE_PENDING' }
const pollMs = 50

async function startNode(t: TestContext, answer: (method: string) => object): Promise<FakeNode> {
  const node = await new FakeNode({ answer: async ({ method }) => answer(method) }).start()
  t.after(() => node.stop())
  return node
}

describe('avoided nodes', { concurrency: true, timeout: 60_000 }, () => {
  test('a silent node gets only probes until it answers and sees its peers', async (t) => {
    const shardMap = { shardCount: 1, nodes: [{ alive: true }] }
    const cutOff = { shardCount: 1, nodes: [{ alive: true }, {}, {}] }
    const silence = new Promise(() => {})
    const answers = [silence, silence, { shardMap: cutOff }, { shardMap }]
    const seen: string[] = []
    const healthy = await startNode(t, () => ({ task, shardMap }))
    const sick = await startNode(t, (method) => answers[seen.push(method) - 1] ?? { task })
    const endpoints = [healthy.address, sick.address]
    const client = new SchedulerClient({ endpoints, attemptTimeoutMs: 2_000 })
    t.after(() => client.close())
    await client.connect()
    for (; seen.lastIndexOf('GetTask') < 1; await sleep(pollMs)) await client.getTask('a')
    assert.deepEqual(seen.slice(0, 4), ['GetTask', 'GetShardMap', 'GetShardMap', 'GetShardMap'])
  })

  test('one timeout replaces all the sockets that a firewall has forgotten', async (t) => {
    const node = await startNode(t, () => ({ task, shardMap: { shardCount: 1 } }))
    const sockets: Socket[] = []
    t.after(() => sockets.map((socket) => socket.destroy()))
    const startFirewall = async (): Promise<string> => {
      const server = createServer((socket) => {
        const onward = connect(Number(node.address.split(':')[1]), '127.0.0.1')
        for (const one of [socket, onward]) sockets.push(one.on('error', () => {}))
        socket.pipe(onward).pipe(socket)
      })
      t.after(() => server.close())
      await once(server.listen(0, '127.0.0.1'), 'listening')
      return `127.0.0.1:${(server.address() as AddressInfo).port}`
    }
    const endpoints = [await startFirewall(), await startFirewall()]
    const client = new SchedulerClient({
      endpoints,
      attemptTimeoutMs: 1_500,
      retry: { attemptsMax: 2 },
    })
    t.after(() => client.close())
    await client.connect()
    for (let count = 0; count < 4; count += 1) await client.getTask('a')
    for (const socket of sockets) socket.unpipe()
    await client.getTask('a')
  })

  test('a node that stands aside gets calls only if no other is left', async (t) => {
    const nodes: object[] = []
    const shardMap = { shardCount: 1, routes: [{ shardId: 1, leaderNodeId: 1 }], nodes }
    const seen: string[] = []
    const healthy = await startNode(t, () => ({ task, shardMap }))
    const sick = await startNode(t, (method) => {
      seen.push(method)
      return { task, shardMap }
    })
    nodes.push({ nodeId: 1, clientAddress: sick.address, alive: true, standsAside: true })
    const client = new SchedulerClient({ endpoints: [healthy.address, sick.address] })
    t.after(() => client.close())
    await client.connect()
    for (let count = 0; count < 4; count += 1) await client.getTask('a')
    assert.ok(!seen.includes('GetTask'))
    healthy.stop()
    await client.getTask('a')
    assert.ok(seen.includes('GetTask'))
  })

  test('a silent advertised leader gets no call, and lets an unclosed program end', async (t) => {
    const silent = createServer((socket) => socket.on('error', () => {}).resume())
    t.after(() => silent.close())
    await once(silent.listen(0, '127.0.0.1'), 'listening')
    const clientAddress = `127.0.0.1:${(silent.address() as AddressInfo).port}`
    const nodes = [{ nodeId: 1, clientAddress, alive: true }]
    const shardMap = { shardCount: 1, routes: [{ shardId: 1, leaderNodeId: 1 }], nodes }
    const proxy = await startNode(t, () => ({ task, shardMap }))
    const program = `
      import { SchedulerClient } from '${import.meta.resolve('../index.ts')}'
      const options = { endpoints: ['${proxy.address}'], retry: { attemptsMax: 1 } }
      const client = new SchedulerClient(options)
      await client.connect()
      await client.getTask('a')`
    const args = ['--input-type=module', '-e', program]
    await promisify(execFile)(process.execPath, args, { signal: t.signal })
  })
})
