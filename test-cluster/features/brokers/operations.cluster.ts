// Pauses, updates, cancels, redrives and restores tasks for all five brokers, on three nodes and
// under limits. A failure means that a broker gets other messages than the operator has asked for.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import type { MessageDestination } from '#engine/delivery/attempt'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { MessageInput, SchedulerClient, TaskInput } from '#sdk'
import { backUp, patiently, schedctl } from '#test-cluster/operations/backup/operator'
import { clientFor, clusterFor, eventually, startFixture } from '#test-cluster/rig/cluster-fixture'
import { kafkaUser, startKafka } from '#test-cluster/rig/servers/kafka'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import {
  type Broker,
  brokerFor,
  startNatsBroker,
  startRabbitmqBroker,
  startRedisBroker,
} from './brokers.ts'
import { startSqsBroker } from './sqs-broker.ts'

const starts = [
  startKafkaBroker,
  startRabbitmqBroker,
  startNatsBroker,
  startRedisBroker,
  startSqsBroker,
]
const ordered = ['1', '2', '3', '4', '5']
const patient = { deadlineMs: 60_000 }

test('every broker gets what the operator has asked for', withColdCache, async (t) => {
  const brokers: Broker[] = []
  for (const start of starts) {
    const broker = await brokerFor(t, start)
    if (broker === undefined) return
    brokers.push(broker)
  }
  const { cluster, client } = await startFixture(t, { client: patient })
  const rateLimit = { maxDispatchesPerSecond: 20, maxConcurrentDispatches: 3 }
  await client.call('CreateQueue', {
    queue: { queueId: 'limited', rateLimit, slowStart: { seconds: 0 } },
  })
  await client.queues.pause('limited')
  await Promise.all(brokers.map((broker) => prepareTasks(client, broker)))
  const location = temporaryDirectory(t)
  const backupId = await backUp(client, location)
  const expected = [...ordered, 'redriven', 'updated']

  await t.test('a paused queue sends nothing', async () => {
    for (const broker of brokers) assert.deepEqual(await broker.read(), [], broker.kind)
  })

  await t.test(
    'after a failover, the changed tasks arrive, and a key keeps its order',
    async () => {
      await cluster.process(1).kill()
      await drain(client, brokers.length * expected.length)
      for (const broker of brokers) {
        const bodies = await readBodies(broker)
        assert.deepEqual(bodies.toSorted(), expected, broker.kind)
        const ofKey = bodies.filter((body) => ordered.includes(body))
        assert.deepEqual(ofKey, ordered, broker.kind)
      }
    },
  )

  await t.test('a restored cluster sends them again, and JetStream drops those', async () => {
    await cluster.killAll()
    const secrets = { keyFile: join(cluster.directory, 'secrets.key') }
    const restored = await clusterFor(t, { nodes: 1, name: 'restored', secrets })
    const { configPath } = restored.process(1)
    const restore = await schedctl(
      t,
      'backup',
      'restore',
      backupId,
      '-d',
      location,
      '-c',
      configPath,
    )
    assert.equal(restore.code, 0, restore.text)
    await restored.start()
    const restoredClient = clientFor(t, restored, patient)
    await restoredClient.call('ResumeCluster', {})
    await drain(restoredClient, brokers.length * expected.length)
    for (const broker of brokers) {
      const wanted = broker.kind === 'NATS' ? expected : expected.flatMap((body) => [body, body])
      assert.deepEqual((await readBodies(broker)).toSorted(), wanted, broker.kind)
    }
  })
})

/** Leaves a broker's tasks in the paused queue: updated, cancelled, redriven and ordered ones. */
async function prepareTasks(client: SchedulerClient, broker: Broker): Promise<void> {
  const { kind } = broker
  await connect(client, broker)
  const task = { queue: 'limited', message: toMessage(broker.good) }
  const misdirected: TaskInput = {
    message: toMessage(broker.missing[0] ?? assert.fail()),
    payload: 'wrong',
  }
  await client.createTask({ ...misdirected, taskId: `${kind}-dead`, retry: { maxAttempts: 1 } })
  assert.equal((await client.waitTask(`${kind}-dead`)).state, 'FAILED')
  await client.redriveDeadLetter(`${kind}-dead`, { ...task, payload: 'redriven' })
  await client.createTask({ ...misdirected, taskId: `${kind}-updated`, queue: task.queue })
  await client.updateTask(`${kind}-updated`, { message: task.message, payload: 'updated' })
  await client.createTask({ ...task, taskId: `${kind}-cancelled`, payload: 'cancelled' })
  await client.cancelTask(`${kind}-cancelled`)
  for (const payload of ordered) await client.createTask({ ...task, payload, orderingKey: kind })
}

async function connect(client: SchedulerClient, { kind, port, credential }: Broker): Promise<void> {
  const { type, ...material } = credential ?? assert.fail()
  const allowedHosts = ['127.0.0.1']
  await client.credentials.create({ credentialId: kind, allowedHosts, [type]: material })
  const addresses = [`127.0.0.1:${port}`]
  await client.connections.create({ connectionId: kind, kind, addresses, credential: kind })
}

function toMessage({ type, ...fields }: MessageDestination): MessageInput {
  return { connection: type, [type === 'REDIS' ? 'redisStream' : type.toLowerCase()]: fields }
}

async function drain(client: SchedulerClient, taskCount: number): Promise<void> {
  await client.queues.resume('limited')
  const ask = async () => {
    const { count } = await client.countTasks({ states: ['COMPLETED'] })
    if (count === taskCount) return true
    const open: string[] = []
    for (const { taskId, state } of (await client.listTasks({ pageSize: 100 })).tasks) {
      if (state === 'COMPLETED' || state === 'CANCELLED') continue
      if (state === 'FAILED') assert.fail(JSON.stringify(await client.explainTask(taskId)))
      open.push(`${taskId} is ${state}`)
    }
    return open.join(', ')
  }
  await eventually('all tasks complete', ask, patiently)
}

async function readBodies(broker: Broker): Promise<string[]> {
  return (await broker.read()).map(({ body }) => body)
}

async function startKafkaBroker(): Promise<Broker> {
  const kafka = await startKafka()
  await kafka.createTopic('orders', { partitions: 3 })
  return {
    kind: 'KAFKA',
    port: kafka.loginPort,
    credential: { type: 'basic', ...kafkaUser },
    good: { type: 'KAFKA', topic: 'orders', key: '' },
    missing: [{ type: 'KAFKA', topic: 'nowhere', key: '' }],
    read: () => kafka.read('orders'),
    stop: kafka.stop,
  }
}
