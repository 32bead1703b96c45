// Tests work stealing with a single shard and a slow receiver. The other nodes must take the tasks
// for which the leader has no free slot, and keep them until they finish.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import type { Attempt } from '#sdk'
import { eventually, type Fixture, startFixture } from '../rig/cluster-fixture.ts'
import type { ClusterOptions } from '#cli/local-cluster'
import { checkDeliveries, summarizeList } from '../checkers/delivery-check.ts'
import { checkTasksEnded } from '../checkers/records-check.ts'

const concurrency = 4
const nodes = [1, 2, 3]

async function start(t: TestContext, delayMs: number, more: ClusterOptions = {}): Promise<Fixture> {
  return await startFixture(t, {
    cluster: { shards: 1, webhook: { concurrency }, ...more },
    receiver: { host: '0.0.0.0', respond: () => ({ delayMs }) },
  })
}

/** Creates tasks that are all due at the same time. */
async function createTasks(
  { client, receiver }: Fixture,
  count: number,
): Promise<Map<string, { readonly dueMs: number }>> {
  const dueMs = Date.now() + 500
  const ids = Array.from({ length: count }, (_, i) => `t${i}`)
  const { port } = new URL(receiver.url)
  // Give each task its own host, because a single slow host may not use all slots.
  await client.batchCreateTasks(
    ids.map((taskId, i) => {
      return { taskId, at: dueMs, webhook: `http://127.0.1.${i + 1}:${port}/`, payload: taskId }
    }),
  )
  return new Map(ids.map((id) => [id, { dueMs }]))
}

async function attemptsOf({ client }: Fixture, ids: Iterable<string>): Promise<Attempt[][]> {
  return await Promise.all([...ids].map((id) => client.listAttempts(id)))
}

async function leaderOf({ client }: Fixture): Promise<number> {
  const { shards } = await client.shardMap()
  return shards[0]?.leaderNodeId ?? 0
}

// If this broke, a cluster would be as slow as the one node that leads what is busy.
test('what the leader has no room for is sent by the others', async (t) => {
  const delayMs = 1_500
  const fixture = await start(t, delayMs)
  const { client, receiver } = fixture
  const tasks = await createTasks(fixture, 60)
  await eventually('all have ended', () => checkTasksEnded(client, tasks), { timeoutMs: 60_000 })
  const { missing, faults, repeated } = checkDeliveries(tasks, receiver.arrivals)
  assert.deepEqual([missing, faults, [...repeated.keys()]], [[], [], []])
  const all = (await attemptsOf(fixture, tasks.keys())).flat()
  const counts = nodes.map((id) => all.filter(({ executor }) => executor === `node/${id}`).length)
  t.diagnostic(`attempts by node: ${counts.join(', ')}`)
  assert.ok(Math.min(...counts) > tasks.size / 10, `by node: ${counts.join(', ')}`)
  // One node cannot be faster than its slots, whatever the machine.
  const aloneMs = (tasks.size * delayMs) / concurrency
  const { spanMs } = receiver.stats()
  t.diagnostic(`${Math.round(spanMs)} ms; one node needs ${aloneMs} ms`)
  assert.ok(spanMs < aloneMs * 0.8)
})

interface Running {
  readonly tasks: Map<string, { readonly dueMs: number }>
  /** The node that runs each of them. */
  readonly nodeOf: Map<string, string>
}

/** Creates enough tasks to fill every node's slots, and waits until they all run. */
async function allRunning(fixture: Fixture, nodeCount = nodes.length): Promise<Running> {
  const tasks = await createTasks(fixture, concurrency * nodeCount)
  await eventually('all are under way', () => {
    const { distinctKeys } = fixture.receiver.arrivals
    return Promise.resolve(distinctKeys === tasks.size || `${distinctKeys} are`)
  })
  const nodeOf = new Map<string, string>()
  for (const taskId of tasks.keys()) {
    const { task } = await fixture.client.call('GetTask', { taskId })
    nodeOf.set(taskId, task?.inFlightAttempt?.executor ?? '')
  }
  assert.equal(new Set(nodeOf.values()).size, nodeCount, summarizeList([...nodeOf.values()]))
  return { tasks, nodeOf }
}

/** Only what ran on the node that died is repeated: under a higher attempt number and token. */
async function checkRepeated(
  fixture: Fixture,
  { tasks, nodeOf }: Running,
  dead?: number,
): Promise<void> {
  const { client, receiver } = fixture
  await eventually('all have ended', () => checkTasksEnded(client, tasks), { timeoutMs: 60_000 })
  // This also checks that attempt numbers and tokens increase.
  const { missing, faults, repeated } = checkDeliveries(tasks, receiver.arrivals)
  assert.deepEqual([missing, faults], [[], []])
  const lost = [...nodeOf].filter(([, node]) => node === `node/${dead}`).map(([id]) => id)
  assert.deepEqual([...repeated.keys()].sort(), lost.sort())
}

// If this broke, the death of a leader would repeat what others have long done.
test('a leader dies: what runs elsewhere goes on, and counts', async (t) => {
  const fixture = await start(t, 15_000)
  const running = await allRunning(fixture)
  const leader = await leaderOf(fixture)
  await fixture.cluster.process(leader).kill()
  await checkRepeated(fixture, running, leader)
})

// If this broke, the death of any node would lose what it ran for others.
test('an executor dies: what it ran comes back, and nothing else', async (t) => {
  const fixture = await start(t, 15_000)
  const running = await allRunning(fixture)
  const leader = await leaderOf(fixture)
  const dead = nodes.find((id) => id !== leader) ?? 0
  await fixture.cluster.process(dead).kill()
  await checkRepeated(fixture, running, dead)
})

// If this broke, balancing leaderships, or a node that is drained, would repeat what is under way.
test('a leadership moves: what runs on every node goes on, and counts', async (t) => {
  const fixture = await start(t, 15_000)
  const running = await allRunning(fixture)
  const leader = await leaderOf(fixture)
  const targetNodeId = (leader % nodes.length) + 1
  await fixture.client.call('TransferLeader', { shardId: 1, targetNodeId })
  assert.equal(await leaderOf(fixture), targetNodeId)
  await checkRepeated(fixture, running)
})

// If this broke, a node without a replica would take no work, or would finish cancelled tasks.
test('a node without a replica helps, and hears of cancellations', async (t) => {
  const fixture = await start(t, 15_000, { nodes: 4, replicationFactor: 3 })
  const { client } = fixture
  const { nodeOf } = await allRunning(fixture, 4)
  const { shardMap } = await client.call('GetShardMap', {})
  const holders = shardMap?.routes[0]?.replicaNodeIds ?? []
  const bare = [1, 2, 3, 4].find((id) => !holders.includes(id)) ?? 0
  const running = async (): Promise<number | undefined> => {
    const { node } = await client.call('GetNode', { nodeId: bare })
    return node?.attemptCount
  }
  assert.equal(await running(), concurrency)
  const [taskId] = [...nodeOf].find(([, node]) => node === `node/${bare}`) ?? ['']
  await client.call('CancelTask', { taskId })
  await eventually('the attempt is cut off', async () => {
    const count = await running()
    return count === concurrency - 1 || `${count} are under way`
  })
})
