// Tests webhooks on three real nodes: the basic path, targets that are gone, and receivers that
// answer 202 and report their result later, even after the sending node has died.

import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type TestContext } from 'node:test'
import { type SchedulerClient, SchedulerError, type Task, type TaskInput } from '#sdk'
import { eventually, within } from '#test-cluster/rig/cluster-fixture'
import { checkDeliveries, summarizeList } from '#test-cluster/rig/checkers/delivery-check'
import { headerOf, type ReceivedRequest } from '#test-cluster/rig/receiver/receiver'
import { shareCluster } from '#test-cluster/rig/reused-cluster'

const joinCluster = shareCluster()
const taskCount = 300
const spreadMs = 1_500

test('each task arrives once, intact and never early, and its attempt is recorded', async (t) => {
  const requests = new Map<string, ReceivedRequest>()
  const { client, receiver } = await joinCluster(t, {
    receiver: {
      respond: (request) => {
        requests.set(request.taskId, request)
        return undefined
      },
    },
  })
  const startMs = Date.now() + 1_500
  const inputs = Array.from({ length: taskCount }, (_, i): TaskInput & { at: number } => ({
    taskId: `task-${i}`,
    at: startMs + Math.floor((i * spreadMs) / taskCount),
    webhook: {
      url: `${receiver.url}hooks/${i % 7}?of=${i}`,
      method: i % 10 === 0 ? 'PUT' : 'POST',
      headers: { 'x-position': `${i}`, 'X-Mixed-Case': 'Kept As It Is' },
    },
    payload: payloadOf(i),
    contentType: 'application/octet-stream',
  }))
  const results = await client.batchCreateTasks(inputs)
  assert.deepEqual(
    results.filter((result) => result.error !== undefined),
    [],
  )

  await within(60_000, 'the last delivery', receiver.waitForCount(taskCount))
  const states = await statesOf(taskCount, () => client.tasks({ pageSize: 37 }))
  assert.deepEqual(
    [...states.values()].filter((state) => state !== 'COMPLETED'),
    [],
  )

  const planned = new Map(inputs.map(({ taskId = '', at }) => [taskId, { dueMs: at }]))
  const report = checkDeliveries(planned, receiver.arrivals)
  assert.deepEqual(report, { missing: [], strangers: [], faults: [], repeated: new Map() })
  for (const arrival of receiver.arrivals) assert.equal(arrival.attempt, 1)

  for (const [i, { taskId = '' }] of inputs.entries()) {
    const request = requests.get(taskId)
    assert.ok(request !== undefined)
    assert.equal(request.method, i % 10 === 0 ? 'PUT' : 'POST')
    assert.equal(request.path, `/hooks/${i % 7}?of=${i}`)
    assert.ok(request.body.equals(payloadOf(i)), `the payload of ${taskId}`)
    assert.equal(headerOf(request.head, 'x-position'), `${i}`)
    assert.equal(headerOf(request.head, 'x-mixed-case'), 'Kept As It Is')
    assert.equal(headerOf(request.head, 'content-type'), 'application/octet-stream')
  }
  const { p50, p99, max } = receiver.stats().dispatchDelayMs
  t.diagnostic(`dispatch delay in ms: p50 ${p50}, p99 ${p99}, max ${max}`)

  const sample = await client.getTask('task-123')
  assert.equal(sample.endReason, 'SUCCEEDED')
  assert.equal(sample.attemptCount, 1)
  const attempts = await client.listAttempts('task-123')
  assert.equal(attempts.length, 1)
  assert.equal(Number(attempts[0]?.leaseToken), receiver.of('task-123')[0]?.token)
})

/** Builds a payload that varies by task. Payloads cover every byte value, and some are empty. */
function payloadOf(i: number): Buffer {
  return Buffer.from(Array.from({ length: (i * 31) % 600 }, (_, k) => (i + k * 7) % 256))
}

/** Waits until all tasks have ended and returns them by id. Fails if a task is listed twice. */
async function statesOf(
  count: number,
  list: () => AsyncIterable<Task>,
): Promise<Map<string, string>> {
  return await eventually('all tasks are at their end', async () => {
    const states = new Map<string, string>()
    const twice: string[] = []
    for await (const task of list()) {
      if (states.has(task.taskId)) twice.push(task.taskId)
      states.set(task.taskId, task.state)
    }
    assert.equal(twice.length, 0, `listed twice: ${summarizeList(twice)}`)
    assert.equal(states.size, count, 'every task is listed')
    const open = [...states].filter(([, state]) => state === 'RUNNING' || state === 'READY')
    return open.length === 0 ? states : `${open.length} are not`
  })
}

// If this broke, what is gone for good would be asked forever, by every node.
test('a target that answers 410 is disabled on all nodes until it is enabled', async (t) => {
  let isGone = true
  const { cluster, client, receiver } = await joinCluster(t, {
    client: { namespace: 'default' },
    receiver: { respond: ({ path }) => (path === '/gone' && isGone ? { status: 410 } : undefined) },
  })
  // A node that answers a read has applied every change that was acknowledged before.
  const readOnEveryNode = async (): Promise<void> => {
    for (const { admin } of cluster.nodes)
      await (await fetch(`http://${admin}/v1/namespaces/default/queues`)).text()
  }
  const gone = `${receiver.url}gone`
  await client.createTask({ taskId: 'first', webhook: gone })
  const listed = await eventually('the target is disabled', async () => {
    const { targets } = await client.call('ListDisabledTargets', {})
    return targets.length === 1 ? targets : 'not yet'
  })
  assert.deepEqual([listed[0]?.url, listed[0]?.taskId], [gone, 'first'])
  await readOnEveryNode()
  const ids = Array.from({ length: 20 }, (_, i) => `next-${i}`)
  await client.batchCreateTasks([
    ...ids.map((taskId) => ({ taskId, webhook: gone })),
    { taskId: 'other', webhook: receiver.url },
  ])
  for (const taskId of [...ids, 'other']) {
    const task = await eventually(`${taskId} has ended`, async () => {
      const found = await client.getTask(taskId)
      return found.endTime ? found : found.state
    })
    assert.equal(task.endReason, taskId === 'other' ? 'SUCCEEDED' : 'TARGET_DISABLED', taskId)
  }
  const [attempt] = await client.listAttempts('next-0')
  assert.equal(attempt?.error?.kind, 'TARGET_DISABLED')
  const remedy = /^never sent: .*answer to task first.*schedctl target enable/
  assert.match(attempt?.error?.message ?? '', remedy)
  assert.equal(receiver.count, 2, 'nothing was sent there again')
  const types = ['EVENT_TYPE_TARGET_DISABLED' as const]
  const { events } = await client.call('ListEvents', { types })
  assert.deepEqual(
    events.map(({ taskId }) => taskId),
    ['first'],
  )
  isGone = false
  await client.call('EnableTarget', { url: gone })
  await readOnEveryNode()
  await client.createTask({ taskId: 'after', webhook: gone })
  await within(30_000, 'it is sent to again', receiver.waitForCount(3))
})

interface Sent {
  readonly taskId: string
  readonly attempt: number
  readonly token: string
}

/** Starts a receiver that answers every request with 202 and records its report token. */
async function slowReceiver(
  t: TestContext,
  options: {
    readonly withinS: (sent: Sent) => number
    /** Runs before the receiver answers. */
    readonly work: (sent: Sent) => Promise<void>
  },
) {
  const sent: Sent[] = []
  const server = createServer((request, response) => {
    const header = (name: string): string => String(request.headers[name])
    const taskId = header('idempotency-key')
    const attempt = Number(header('task-attempt'))
    const one = { taskId, attempt, token: header('task-report-token') }
    sent.push(one)
    request.resume().on('end', () => {
      const headers = { 'task-report-within': String(options.withinS(one)) }
      options.work(one).then(
        () => response.writeHead(202, headers).end(),
        () => response.writeHead(500).end(),
      )
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.after(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, sent }
}

const arrivalAt = (sent: readonly Sent[], taskId: string, attempt: number): Promise<Sent> =>
  eventually(`attempt ${attempt} of ${taskId}`, async () => {
    const isIt = (one: Sent): boolean => one.taskId === taskId && one.attempt === attempt
    return sent.find(isIt) ?? 'it has not come'
  })

/**
 * Waits until the attempt has the deadline that the receiver requested, which shows that the 202
 * was recorded.
 */
const handedOver = (client: SchedulerClient, taskId: string): Promise<true> =>
  eventually(`${taskId} is its receiver's`, async () => {
    const { inFlightAttempt } = await client.getTask(taskId)
    const endsMs = inFlightAttempt?.deadlineTime?.getTime() ?? 0
    return endsMs > Date.now() + 600_000 || 'it is still its sender’s'
  })

async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
    return 'ok'
  } catch (error) {
    if (error instanceof SchedulerError) return error.code
    throw error
  }
}

// If this broke, work that takes hours would be repeated with each failover, or recorded twice.
test('a report counts after its sender died, and a late one if the retry fails', async (t) => {
  const { cluster, client } = await joinCluster(t, { client: { deadlineMs: 60_000 } })
  const receiver = await slowReceiver(t, {
    // Only the first attempt is given up: the second one has all the time that it needs.
    withinS: ({ taskId, attempt }) => (taskId === 'silent' && attempt === 1 ? 2 : 3_600),
    work: async ({ taskId, token }) => {
      if (taskId === 'hasty') await client.reports.complete(token)
    },
  })
  const send = (taskId: string): Promise<unknown> =>
    client.createTask({
      taskId,
      webhook: receiver.url,
      attemptTimeoutMs: 30_000,
      retry: { minBackoffMs: 100, maxBackoffMs: 100, maxAttempts: 3 },
    })
  const arrived = (taskId: string, attempt: number): Promise<Sent> =>
    arrivalAt(receiver.sent, taskId, attempt)

  await Promise.all(['long-1', 'long-2', 'cancelled'].map(send))
  const first = await arrived('long-1', 1)
  const second = await arrived('long-2', 1)
  const cancelled = await arrived('cancelled', 1)
  await Promise.all(['long-1', 'long-2', 'cancelled'].map((id) => handedOver(client, id)))

  const { inFlightAttempt } = await client.getTask('long-1')
  await cluster.process(Number(inFlightAttempt?.executor.replace('node/', ''))).kill()
  const { withinMs } = await client.reports.goesOn(second.token, { progress: 'half' })
  assert.ok(withinMs > 3_000_000, `${withinMs} ms are left`)
  await client.reports.complete(first.token, { pages: 12 })
  const done = await client.getTask('long-1')
  assert.deepEqual([done.state, done.attemptCount], ['COMPLETED', 1])
  const { data } = await client.getTaskResult('long-1')
  assert.equal(Buffer.from(data).toString(), '{"pages":12}')
  await client.reports.complete(first.token, { pages: 12 })

  await client.cancelTask('cancelled')
  assert.equal((await client.reports.goesOn(cancelled.token)).isCancelled, true)
  assert.equal(await codeOf(client.reports.complete(cancelled.token)), 'STALE_LEASE')

  await send('silent')
  const late = await arrived('silent', 1)
  const next = await arrived('silent', 2)
  // The late success is kept, but completes the task only when the second attempt has ended.
  assert.equal(await codeOf(client.reports.complete(late.token)), 'STALE_LEASE')
  await client.reports.fail(next.token, { message: 'no paper', permanent: true })
  assert.equal((await client.getTask('silent')).state, 'COMPLETED')
  const attempts = await client.listAttempts('silent')
  assert.deepEqual(
    attempts.map(({ outcome }) => outcome),
    ['SUCCEEDED', 'FAILED_PERMANENT'],
  )

  // This receiver reports before it answers, so its answer must change nothing.
  await send('hasty')
  await client.waitTask('hasty')
  const hasty = await client.getTask('hasty')
  assert.deepEqual([hasty.state, hasty.attemptCount], ['COMPLETED', 1])

  await client.reports.complete(second.token)
  assert.equal((await client.getTask('long-2')).attemptCount, 1)
  const once = receiver.sent.filter(({ taskId }) => /^(long|hasty)/.test(taskId))
  assert.equal(once.length, 3, 'nothing that was reported is sent again')
  assert.equal(await codeOf(client.reports.complete(`${second.token}x`)), 'INVALID_ARGUMENT')
})
