// Sends hundreds of messages through a real cluster to three real brokers while a node and a
// broker die. A failure means that a completed task's message is missing, a message is duplicated
// without an unknown outcome, or an AT_MOST_ONCE message is duplicated at all.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Attempt, BrokerKind, MessageInput, SchedulerClient, Task, TaskInput } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import {
  type ReceivedMessage,
  type Broker,
  brokerFor,
  startNatsBroker,
  startRabbitmqBroker,
  startRedisBroker,
} from './brokers.ts'
import { startNats } from '#test-cluster/rig/servers/nats'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { shareCluster } from '#test-cluster/rig/reused-cluster'

const joinCluster = shareCluster()
const eachCount = 100
const kinds = ['rabbitmq', 'nats', 'redis'] as const
type Kind = (typeof kinds)[number]

const destinations: Readonly<Record<Kind, Omit<MessageInput, 'connection'>>> = {
  rabbitmq: { rabbitmq: { routingKey: 'orders' } },
  nats: { nats: { subject: 'orders.new' } },
  redis: { redisStream: { key: 'orders' } },
}

function inputOf(kind: Kind, i: number): TaskInput {
  const isOnce = i % 10 === 0
  return {
    taskId: `${kind}-${i}`,
    message: { connection: kind, ...destinations[kind] },
    payload: `body of ${kind}-${i}`,
    attemptTimeoutMs: 20_000,
    retry: { maxAttempts: 50, minBackoffMs: 200, maxBackoffMs: 1_000 },
    ...(isOnce ? { deliveryGuarantee: 'AT_MOST_ONCE' } : {}),
  }
}

async function ended(client: SchedulerClient, count: number): Promise<Map<string, Task>> {
  const done = new Map<string, Task>()
  await eventually(
    'all tasks end',
    async () => {
      for await (const task of client.tasks({ states: ['COMPLETED', 'FAILED'] })) {
        done.set(task.taskId, task)
      }
      return done.size === count ? done : `${done.size} of ${count} have`
    },
    { timeoutMs: 120_000, everyMs: 1_000 },
  )
  return done
}

/** Returns whether it is unknown if this attempt's message reached the broker. */
const isUnknown = ({ outcome, error }: Attempt): boolean =>
  outcome === 'LEASE_EXPIRED' ||
  outcome === 'TIMED_OUT' ||
  error?.message.startsWith('outcome unknown') === true

test("a node's connection test makes the driver's own checks", async (t) => {
  const server = await serverFor(t, () => startNats(['-js=false']))
  if (server === undefined) return
  const { client } = await joinCluster(t, { client: { deadlineMs: 60_000 } })
  const addresses = [`127.0.0.1:${server.port}`]
  await client.connections.create({ connectionId: 'plain', kind: 'NATS', addresses })
  const { error } = await client.connections.test('plain')
  assert.match(error || 'it passes', /has no JetStream/)
})

test('members of a group, its parent with their counts, and a digest reach a broker', async (t) => {
  const broker = await brokerFor(t, startRedisBroker)
  if (broker === undefined) return
  const { client } = await joinCluster(t)
  const basic = { username: 'guest', password: 'guest' }
  await client.credentials.create({ credentialId: 'guest', basic, allowedHosts: ['127.0.0.1'] })
  const addresses = [`127.0.0.1:${broker.port}`]
  await client.connections.create({
    connectionId: 'redis',
    kind: 'REDIS',
    addresses,
    credential: 'guest',
  })
  const task = (payload: string): TaskInput => ({
    message: { connection: 'redis', ...destinations.redis },
    payload,
  })
  const children = [
    { name: 'a', task: task('a') },
    { name: 'b', task: task('b'), after: ['a'] },
  ]
  await client.groups.create({ task: task('parent'), children })
  await ended(client, 3)
  const dedupe = { key: 'k', onConflict: 'COLLECT', maxCount: 2 } as const
  for (const event of ['1', '2'])
    await client.createTask({ ...task(event), dedupe, delayMs: 3_600_000 })
  await ended(client, 4)
  const told = (await broker.read()).map(({ body, headers }) => [
    String(body),
    headers['task-awaited']?.split(',')[0],
  ])
  assert.deepEqual(told, [
    ['a', undefined],
    ['b', 'completed=1'],
    ['parent', 'completed=2'],
    ['[1,2]', undefined],
  ])
})

test('every completed task reaches its broker, and only an unknown outcome causes a duplicate', async (t) => {
  const starts = {
    rabbitmq: startRabbitmqBroker,
    nats: startNatsBroker,
    redis: startRedisBroker,
  } as const
  const brokers = new Map<Kind, Broker>()
  for (const kind of kinds) {
    const broker = await brokerFor(t, starts[kind])
    if (broker === undefined) return
    brokers.set(kind, broker)
  }
  const { cluster, client } = await joinCluster(t, {
    client: { namespace: 'default', deadlineMs: 60_000 },
  })
  const basic = { username: 'guest', password: 'guest' }
  await client.credentials.create({ credentialId: 'guest', basic, allowedHosts: ['127.0.0.1'] })
  for (const [kind, { port }] of brokers) {
    const addresses = [`127.0.0.1:${port}`]
    const upper = kind.toUpperCase() as BrokerKind
    const credential = 'guest'
    await client.connections.create({ connectionId: kind, kind: upper, addresses, credential })
  }
  const inputs = Array.from({ length: eachCount }, (_, i) =>
    kinds.map((kind) => inputOf(kind, i)),
  ).flat()
  // The pause and the rate limit make sure that tasks are being sent during the faults.
  await client.call('UpdateQueue', {
    queue: { queueId: 'default', rateLimit: { maxDispatchesPerSecond: 100 } },
    updateMask: { paths: ['rate_limit'] },
  })
  await client.call('PauseQueue', { queueId: 'default' })
  for (const { error } of await client.batchCreateTasks(inputs)) assert.equal(error, undefined)
  await assert.rejects(client.connections.delete('redis'), /is used by task redis-/)
  await client.call('ResumeQueue', { queueId: 'default' })

  const { process: redis } = brokers.get('redis') ?? {}
  await Promise.all(kinds.map((kind) => client.waitTask(`${kind}-1`)))
  await cluster.process(2).kill()
  await redis?.end('SIGKILL')
  await redis?.start()

  const tasks = await ended(client, inputs.length)
  for (const [kind, broker] of brokers) {
    const arrived = Map.groupBy(await broker.read(), ({ headers }) => headers['idempotency-key'])
    for (let i = 0; i < eachCount; i += 1) {
      const id = `${kind}-${i}`
      const task = tasks.get(id)
      assert.ok(task, id)
      await checkTask(client, task, arrived.get(id) ?? [])
    }
  }
  await client.connections.delete('redis')
})

async function checkTask(
  client: SchedulerClient,
  task: Task,
  arrived: readonly ReceivedMessage[],
): Promise<void> {
  const { taskId, state, deliveryGuarantee } = task
  const count = arrived.length
  const what = `${taskId} is ${state} and came ${count} times: ${task.lastError?.message}`
  for (const { body } of arrived) assert.equal(body, `body of ${taskId}`)
  if (deliveryGuarantee === 'AT_MOST_ONCE') assert.ok(count <= 1, what)
  else assert.equal(state, 'COMPLETED', what)
  if (state === 'COMPLETED') assert.ok(count >= 1, what)
  else assert.doesNotMatch(task.lastError?.message ?? '', /^never sent/, what)
  if (count < 2) return
  // A duplicate requires an attempt with an unknown outcome, and has its own attempt number and
  // token.
  const attempts = await client.listAttempts(taskId)
  assert.ok(attempts.filter(isUnknown).length >= count - 1, what)
  const tokens = new Set(arrived.map(({ headers }) => headers['task-fencing-token']))
  const numbers = new Set(arrived.map(({ headers }) => headers['task-attempt']))
  assert.deepEqual([tokens.size, numbers.size], [count, count], what)
  assert.ok(!taskId.startsWith('nats'), `${what}: JetStream drops the second one`)
}
