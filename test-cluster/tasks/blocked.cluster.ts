// Checks that each reason for holding back a due task is reported on the task, on its queue, and in
// the counts.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { SchedulerClient, TaskInput } from '#sdk'
import { clientFor, eventually, startFixture } from '../rig/cluster-fixture.ts'
import { headerOf } from '../receiver/receiver.ts'

interface Way {
  /** The block reason without its prefix. It is also used as the queue's name. */
  readonly reason: string
  readonly queue?: object
  readonly prepare?: (client: SchedulerClient, queueId: string) => Promise<unknown>
  readonly count?: number
  /** The fields that all tasks of this case share. */
  readonly task?: Partial<TaskInput>
  /** If set, the first tasks start and never get an answer. */
  readonly startsSome?: boolean
  readonly says: RegExp
}

const one = { maxConcurrentDispatches: 1 }
/** A rate limit that allows one start, and the next one only much later. */
const rare = { maxDispatchesPerSecond: 0.001, maxBurstSize: 1 }

const ways: readonly Way[] = [
  {
    reason: 'QUEUE_PAUSED',
    prepare: (client, queueId) => client.call('PauseQueue', { queueId, reason: 'the bank asked' }),
    says: /^queue QUEUE_PAUSED is paused since 2.*: the bank asked; it has to be resumed$/,
  },
  {
    reason: 'KEY_PAUSED',
    prepare: (client, queueId) => client.call('PauseKey', { queueId, key: 'k' }),
    task: { concurrencyKey: 'k' },
    says: /^key k of queue KEY_PAUSED is paused since 2/,
  },
  { reason: 'QUEUE_RATE', queue: { rateLimit: rare }, startsSome: true, says: /the rate limit of/ },
  {
    reason: 'QUEUE_CONCURRENCY',
    queue: { rateLimit: one },
    startsSome: true,
    says: /the concurrency limit of queue QUEUE_CONCURRENCY$/,
  },
  {
    reason: 'KEY_RATE',
    queue: { defaultKeyLimit: rare },
    task: { concurrencyKey: 'k' },
    startsSome: true,
    says: /the rate limit of key k of queue KEY_RATE$/,
  },
  {
    reason: 'KEY_CONCURRENCY',
    queue: { defaultKeyLimit: one },
    task: { concurrencyKey: 'k' },
    startsSome: true,
    says: /the concurrency limit of key k of/,
  },
  {
    reason: 'ORDERING',
    task: { orderingKey: 'account-7' },
    startsSome: true,
    says: /its turn: task \S+, which has the same ordering key .* is RUNNING since 2/,
  },
  {
    reason: 'CIRCUIT_OPEN',
    // Nothing listens at this address, so each node's circuit breaker opens after a few failures.
    count: 300,
    task: { webhook: 'http://127.0.3.99:9/', retry: { minBackoffMs: 600_000 } },
    says: /^it waits for http:\/\/127.0.3.99:9, which does not answer since 2.*circuit is open/,
  },
  {
    reason: 'HOST_BUSY',
    startsSome: true,
    // Each node starts four tasks. With too few tasks per shard, the last task could be one of
    // them.
    count: 300,
    says: /^it waits for a connection to http.*its node allows 4; .*connectionsPerOrigin/,
  },
  { reason: 'NO_WORKER', task: { worker: {} }, says: /^it waits until a worker .* asks for it$/ },
]

/** Enough that some are left waiting in each shard. */
const eachCount = 60

// If this broke, an operator at night would see tasks that do not run, and not why.
test('what tasks wait for is told in every way that there is', async (t) => {
  const { client, receiver, cluster } = await startFixture(t, {
    cluster: { webhook: { concurrency: 1_000, connectionsPerOrigin: 4 } },
    receiver: {
      host: '0.0.0.0',
      respond: ({ head }) =>
        headerOf(head, 'host')?.startsWith('127.0.3.') === true ? { hang: 'all' } : undefined,
    },
  })
  /** The last task of each case, which is never among those that start. */
  const lastOf = new Map<string, string>()
  for (const [i, { reason, queue, prepare, task, count = eachCount }] of ways.entries()) {
    await client.call('CreateQueue', { queue: { queueId: reason, ...queue } })
    await prepare?.(client, reason)
    // Each case has its own host, so that the cases do not block each other.
    const webhook = `http://127.0.3.${i + 1}:${receiver.port}/`
    const to = task?.worker === undefined ? { webhook } : {}
    const input: TaskInput = { queue: reason, attemptTimeoutMs: 120_000, ...to, ...task }
    const inputs = Array.from({ length: count }, () => input)
    for (const { taskId, error } of await client.batchCreateTasks(inputs)) {
      assert.equal(error, undefined)
      lastOf.set(reason, taskId)
    }
  }
  for (const { reason, says, startsSome = false } of ways) {
    const { task, explanations } = await eventually(reason, async () => {
      const taskId = lastOf.get(reason) ?? ''
      const told = await client.call('ExplainTask', { taskId })
      const { stats } = await client.call('GetQueueStats', { queueId: reason })
      const found = `${String(told.task?.blockedBy)} ${String(stats?.blockedBy)}`
      const expected = `BLOCK_REASON_${reason}`
      if (found !== `${expected} ${expected}`) return found
      const waiting = Number(stats?.readyCount)
      if (waiting < 1 || (!startsSome && reason !== 'CIRCUIT_OPEN' && waiting < eachCount)) {
        return `${waiting} wait`
      }
      assert.ok(stats?.oldestReadyTime, 'the oldest is known')
      return told
    })
    const sentences = explanations.map(({ message }) => message)
    assert.ok(
      sentences.some((said) => says.test(said)),
      `${reason}: ${sentences.join('\n')}`,
    )
    const read = await client.call('GetTask', { taskId: task?.taskId ?? '' })
    assert.deepEqual(read.task?.blockedBy, task?.blockedBy)
  }
  const pages = await Promise.all(
    cluster.nodes.map(async ({ admin }) => (await fetch(`http://${admin}/metrics`)).text()),
  )
  const metrics = pages.join('\n')
  for (const { reason } of ways) {
    assert.match(metrics, new RegExp(`schedd_tasks_held\\{reason="${reason}"\\} [1-9]`), reason)
    assert.match(metrics, new RegExp(`schedd_queue_ready\\{.*queue="${reason}"\\} [1-9]`), reason)
    assert.match(metrics, new RegExp(`oldest_ready_seconds\\{.*queue="${reason}"\\} \\d`), reason)
  }
})

// If this broke, a tenant that has used up its quota would look for a reason in its queues.
test('a namespace that is paused, or has as much under way as it may, says so', async (t) => {
  const { client, receiver, cluster } = await startFixture(t, {
    receiver: { respond: () => ({ hang: 'all' }) },
  })
  const quotas = { maxConcurrentDispatches: 1 }
  await client.call('CreateNamespace', { namespace: { namespace: 'small', quotas } })
  await client.call('CreateNamespace', { namespace: { namespace: 'still', paused: true } })
  for (const [namespace, says] of [
    ['small', /a quota is used up/],
    ['still', /^namespace still is paused/],
  ] as const) {
    const webhook = receiver.url
    const inputs = ['a', 'b', 'c'].map((taskId) => ({ taskId, webhook }))
    await clientFor(t, cluster, { namespace }).batchCreateTasks(inputs)
    const told = await eventually(namespace, async () => {
      const all = await Promise.all(
        inputs.map(({ taskId }) => client.call('ExplainTask', { namespace, taskId })),
      )
      const waiting = all.filter(({ task }) => String(task?.blockedBy) === 'BLOCK_REASON_NAMESPACE')
      return waiting.length >= 2 ? waiting : `${waiting.length} wait`
    })
    assert.ok(told[0]?.explanations.some(({ message }) => says.test(message)))
    const { stats } = await client.call('GetQueueStats', { namespace, queueId: 'default' })
    assert.deepEqual(stats?.blockedBy, ['BLOCK_REASON_NAMESPACE'])
  }
})
