// Checks that a bad receiver among a hundred does not delay the others, and that a target that
// answers 410 is no longer called.

import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import test from 'node:test'
import type { TaskInput } from '#sdk'
import { eventually, startFixture, within } from '../rig/cluster-fixture.ts'
import { headerOf } from '../receiver/receiver.ts'

const hostCount = 98
const perHost = 10
const spreadMs = 4_000
/** The number of tasks for each bad receiver. It far exceeds the slots of all executors. */
const badCount = 600
/**
 * The factor by which bad receivers may increase the others' delay. Without isolation it would be
 * far higher.
 */
const ratioMax = 5

/** All of 127.0.0.0/8 is loopback, so one port can serve any number of hosts. */
const hostOf = (i: number): string => `127.0.1.${i + 1}`
const hangingHost = '127.0.2.1'

// If this broke, one customer's broken endpoint would make everybody's webhooks late.
test('with a dead host and one that hangs, the others are as punctual as without', async (t) => {
  const { client, receiver } = await startFixture(t, {
    cluster: { webhook: { concurrency: 32, connectionsPerOrigin: 8 } },
    receiver: {
      host: '0.0.0.0',
      respond: ({ head }) =>
        headerOf(head, 'host')?.startsWith(hangingHost) === true ? { hang: 'all' } : undefined,
    },
  })
  const { port } = receiver
  const closed = await closedPort()
  const goodOnes = (run: string, startMs: number): TaskInput[] =>
    Array.from({ length: hostCount * perHost }, (_, i) => ({
      taskId: `${run}-${i}`,
      webhook: `http://${hostOf(i % hostCount)}:${port}/`,
      at: startMs + Math.floor((i * spreadMs) / (hostCount * perHost)),
    }))
  const badOnes = (run: string, startMs: number): TaskInput[] =>
    Array.from({ length: 2 * badCount }, (_, i) => ({
      taskId: `bad-${run}-${i}`,
      webhook: i % 2 === 0 ? `http://${hangingHost}:${port}/` : `http://127.0.2.2:${closed}/`,
      at: startMs,
      attemptTimeoutMs: 20_000,
    }))
  const dispatchDelayOf = async (run: string, isBad: boolean): Promise<number> => {
    const startMs = Date.now() + 3_000
    const inputs = [...(isBad ? badOnes(run, startMs) : []), ...goodOnes(run, startMs)]
    for (const { error } of await client.batchCreateTasks(inputs)) assert.equal(error, undefined)
    const late = (): number[] =>
      [...receiver.arrivals]
        .filter(({ taskId }) => taskId.startsWith(`${run}-`))
        .map(({ wallMs, scheduledMs }) => wallMs - scheduledMs)
    const all = receiver.wait(() => late().length >= hostCount * perHost)
    await within(120_000, `all of ${run}`, all)
    const sorted = late().sort((a, b) => a - b)
    const p95 = sorted[Math.floor(sorted.length * 0.95)] ?? 0
    t.diagnostic(`${run}: p50 ${sorted[sorted.length >> 1]} ms, p95 ${p95} ms late`)
    return p95
  }
  // Measure the baseline both before and after, to account for other load on the machine.
  const before = await dispatchDelayOf('before', false)
  const withBad = await dispatchDelayOf('with', true)
  // The queue and each of its tasks show which host they wait for.
  const { stats } = await client.call('GetQueueStats', { queueId: 'default' })
  const hosts = (stats?.hostDelays ?? []).map(({ host }) => host)
  assert.ok(hosts.includes(`http://${hangingHost}:${port}`), `${hosts.join()} are waited for`)
  const last = `bad-with-${2 * badCount - 2}`
  const { explanations } = await client.call('ExplainTask', { taskId: last })
  const waits = explanations.find(({ message }) => message.includes(hangingHost))
  assert.match(waits?.code ?? '', /^(CIRCUIT_OPEN|HOST_BUSY)$/)
  const after = await dispatchDelayOf('after', false)
  const without = Math.max(before, after)
  assert.ok(withBad <= ratioMax * without, `${withBad} ms late, ${without} ms without`)
})

async function closedPort(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.2.2', resolve))
  const address = server.address()
  await new Promise<void>((resolve) => server.close(() => resolve()))
  return typeof address === 'object' && address !== null ? address.port : 0
}

// If this broke, what is gone for good would be asked forever, by every node.
test('a target that answers 410 is disabled on all nodes until it is enabled', async (t) => {
  let isGone = true
  const { client, receiver } = await startFixture(t, {
    receiver: { respond: ({ path }) => (path === '/gone' && isGone ? { status: 410 } : undefined) },
  })
  const gone = `${receiver.url}gone`
  await client.createTask({ taskId: 'first', webhook: gone })
  const listed = await eventually('the target is disabled', async () => {
    const { targets } = await client.call('ListDisabledTargets', {})
    return targets.length === 1 ? targets : 'not yet'
  })
  assert.deepEqual([listed[0]?.url, listed[0]?.taskId], [gone, 'first'])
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
  assert.match(attempt?.error?.message ?? '', /^never sent: .*answer to task first.*EnableTarget/)
  assert.equal(receiver.count, 2, 'nothing was sent there again')
  const types = ['EVENT_TYPE_TARGET_DISABLED' as const]
  const { events } = await client.call('ListEvents', { types })
  assert.deepEqual(
    events.map(({ taskId }) => taskId),
    ['first'],
  )
  isGone = false
  await client.call('EnableTarget', { url: gone })
  await client.createTask({ taskId: 'after', webhook: gone })
  await within(30_000, 'it is sent to again', receiver.waitForCount(3))
})
