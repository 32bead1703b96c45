// Planned restarts: each node is stopped as an init system does it, under load, and started again.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import test from 'node:test'
import { eventually, startFixture, within } from '../rig/cluster-fixture.ts'
import { checkDeliveries, summarizeList } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import { checkTasksEnded } from '../checkers/records-check.ts'

const taskCount = 9_000
const perSecond = 200

// If this broke, every upgrade would repeat deliveries, or end tasks that may be tried only once.
test('a rolling restart: nothing lost, nothing repeated, nothing tried in vain', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, {
    // Some attempts outlast a session, so the stopping node has to keep renewing its leases.
    receiver: { respond: (_, at) => ({ delayMs: at % 100 === 0 ? 8_000 : at % 40 }) },
  })
  const load = new Load({
    client,
    prefix: 'r',
    count: taskCount,
    perSecond,
    // Allow only one attempt, to check that an attempt that a stopping node never sent is not
    // counted.
    task: (taskId, position) => ({
      webhook: receiver.url,
      payload: taskId,
      retry: { maxAttempts: 1 },
      ...(position % 2 === 0 ? { deliveryGuarantee: 'AT_MOST_ONCE' } : {}),
    }),
    dueInMs: (position) => 100 + ((position * 7_919) % 2_000),
  })
  const running = load.run()
  for (const nodeId of [1, 2, 3]) {
    await within(
      40_000,
      'progress before the next stop',
      load.awaitAcknowledged((nodeId * taskCount) / 5),
    )
    const sinceMs = performance.now()
    const code = await within(40_000, `the stop of node ${nodeId}`, cluster.process(nodeId).stop())
    t.diagnostic(`node ${nodeId} stopped after ${Math.round(performance.now() - sinceMs)} ms`)
    assert.equal(code, 0)
    await within(30_000, `node ${nodeId} is ready again`, cluster.restart(nodeId))
    await within(
      30_000,
      `node ${nodeId} leads again`,
      cluster.process(nodeId).event('leader', (line) => line['leading'] === true),
    )
  }
  await within(90_000, 'all is registered', running)
  assert.equal(load.errors.length, 0, summarizeList(load.errors.map((error) => error.message)))
  await eventually('every task is at its end', async () => {
    const tasks = await client.listTasks({ states: ['FAILED'], pageSize: 1_000 })
    const ends = tasks.tasks.map(
      (task) => `${task.taskId} ${task.endReason}: ${task.lastError?.message}`,
    )
    assert.equal(ends.length, 0, `failed: ${summarizeList(ends)}`)
    return await checkTasksEnded(client, load.acknowledged)
  })
  const report = checkDeliveries(load.acknowledged, receiver.arrivals)
  assert.equal(report.missing.length, 0, `lost: ${summarizeList(report.missing)}`)
  assert.equal(report.faults.length, 0, summarizeList(report.faults))
  assert.equal(report.repeated.size, 0, `repeated: ${summarizeList([...report.repeated.keys()])}`)
  const { p50, p99, max } = receiver.stats().dispatchDelayMs
  t.diagnostic(`dispatch delay in ms: p50 ${p50}, p99 ${p99}, max ${max}`)
  t.diagnostic(`slowest answer ${Math.round(load.slowestMs)} ms`)
})

test('a stopping node answers calls while it waits, and interrupts attempts at its timeout', async (t) => {
  const { cluster, client } = await startFixture(t, {
    cluster: { nodes: 1, timing: { stopTimeoutMs: 5_000 } },
  })
  const open = new Map<string | undefined, ServerResponse>()
  const server = createServer((request, response) => open.set(request.url, response))
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const create = (taskId: string) =>
    client.createTask({ taskId, webhook: `${url}/${taskId}`, deliveryGuarantee: 'AT_MOST_ONCE' })
  await Promise.all([create('answered'), create('hanging')])
  await eventually('both attempts run', async () => open.size === 2 || `${open.size} run`)

  const node = cluster.process(1)
  const stopped = node.stop()
  assert.equal((await node.event('stopping'))['attempts'], 2)
  assert.equal((await fetch(`http://${cluster.nodes[0]?.admin}/readyz`)).status, 503)
  await create('later')
  open.get('/answered')?.end()
  assert.equal(await stopped, 0)
  assert.equal(open.has('/later'), false)

  await cluster.restart(1)
  assert.equal((await client.getTask('answered')).state, 'COMPLETED')
  assert.equal((await client.getTask('hanging')).endReason, 'OUTCOME_UNKNOWN')
  await eventually('the later task starts', async () => open.has('/later') || 'it has not')
})
