// Checks that a scenario leaves the same records on @schedd/testing as on a real node, so that
// users' tests are meaningful. It also checks that a real node does not let callers move its clock
// (TESTKIT-2).

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { NonRetryableError, type SchedulerClient, type Task, Worker } from '#sdk'
import { testCluster } from '../../../testkit/index.ts'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'

const retry = { maxAttempts: 3, minBackoffMs: 100, maxBackoffMs: 1_000 }
const taskCount = 14

test('a scenario leaves the same records on a real node and in a test cluster', async (t) => {
  const receiver = createServer(({ url = '', headers }, response) => {
    const statuses = url.slice(1).split(',')
    const status = statuses[Number(headers['task-attempt']) - 1] ?? statuses.at(-1)
    response.setHeader('connection', 'close')
    if (status === 'drop') response.destroy()
    else response.writeHead(Number(status), { 'content-type': 'text/plain' }).end(`was ${status}`)
  })
  t.after(() => receiver.close())
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`
  const cluster = await clusterFor(t, { nodes: 1 })
  await cluster.start()
  const client = clientFor(t, cluster)
  await using schedd = await testCluster({ attemptWait: '1h' })

  const real = await recordsAfter(client, origin, () =>
    eventually(
      'the end of all tasks',
      async () => {
        const ended = (await tasksOf(client)).filter(({ endTime }) => endTime !== undefined)
        return ended.length === taskCount || `${ended.length} have ended`
      },
      { timeoutMs: 120_000 },
    ),
  )
  const tested = await recordsAfter(schedd.client, origin, () => schedd.clock.advance('1h'))

  assert.deepEqual(tested, real)
  const states = new Set(real.map((record) => /^ {2}"state": "(\w+)"/m.exec(record)?.[1]))
  assert.deepEqual(states, new Set(['CANCELLED', 'COMPLETED', 'EXPIRED', 'FAILED']))

  const [node] = (await client.clusterStatus()).nodes
  const clock = `http://${node?.adminAddress}/v1/testing/clock`
  const advance = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' }
  assert.equal((await fetch(clock)).status, 404)
  assert.equal((await fetch(`${clock}:advance`, advance)).status, 404)
})

async function recordsAfter(
  client: SchedulerClient,
  origin: string,
  letTimePass: () => Promise<unknown>,
): Promise<string[]> {
  await using worker = new Worker<{ double: number; refuse: unknown }>({
    client,
    workerId: 'w',
    leaseTtlMs: 600_000,
    handlers: {
      double: ({ payload }) => ({ doubled: 2 * payload }),
      refuse: () => Promise.reject(new NonRetryableError('no such customer')),
    },
  })
  await worker.start()
  await createScenario(client, origin)
  await letTimePass()
  const records = (await tasksOf(client)).map(async ({ taskId }) => {
    const record = [await client.getTask(taskId), await client.listAttempts(taskId)]
    return JSON.stringify(record, withoutMoments, 1)
  })
  return (await Promise.all(records)).sort()
}

async function createScenario(client: SchedulerClient, origin: string): Promise<void> {
  const answering = (statuses: string) => ({ webhook: `${origin}/${statuses}`, retry })
  await client.queues.create({
    queueId: 'mail',
    limit: { concurrency: 1 },
    attemptTimeoutMs: 90_000,
  })
  const described = { payload: { to: 'ada' }, labels: { kind: 'mail' }, priority: 7, queue: 'mail' }
  const callbacks = [{ events: ['DEAD_LETTER'], webhook: `${origin}/200` }] as const
  const tasks = {
    delayed: { ...answering('200'), ...described, delayMs: 500 },
    recovers: answering('500,drop,200'),
    exhausted: { ...answering('500'), callbacks },
    refused: answering('400'),
    'at-most-once': { ...answering('drop'), deliveryGuarantee: 'AT_MOST_ONCE' },
    cancelled: { ...answering('200'), delayMs: 1_800_000 },
    moved: { ...answering('200'), delayMs: 86_400_000 },
    worked: { worker: { handler: 'double' }, payload: 21, contentType: 'application/json' },
    'worker-refused': { worker: { handler: 'refuse' } },
    unserved: { worker: { handler: 'nobody' }, startDeadlineMs: 1_000 },
  } as const
  for (const [taskId, task] of Object.entries(tasks)) await client.createTask({ taskId, ...task })
  await client.cancelTask('cancelled', { reason: 'not needed' })
  await client.updateTask('moved', { delayMs: 200 })
  await client.schedules.create({
    scheduleId: 'thrice',
    intervals: [{ everyMs: 1_000 }],
    maxRuns: 3,
    overlap: 'ALLOW_ALL',
    task: answering('200'),
  })
}

async function tasksOf(client: SchedulerClient): Promise<readonly Task[]> {
  return (await client.listTasks({ pageSize: 100 })).tasks
}

/** Times, shards and log positions differ from run to run; whether a record has them must not. */
function withoutMoments(field: string, value: unknown): unknown {
  if (['leaseToken', 'etag', 'version', 'eventId', 'shard'].includes(field)) return typeof value
  if (value instanceof Uint8Array) {
    const text = Buffer.from(value).toString()
    return text.startsWith('{') ? JSON.parse(text) : text
  }
  if (typeof value !== 'string') return value
  return value.replaceAll(/\d{4}-?\d\d-?\d\dT[\d:.]+Z|(?<=@callback-)\d+/g, '…')
}
