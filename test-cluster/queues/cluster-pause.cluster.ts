// Pauses a real cluster under load and kills a leader. Nothing may start until the resume, and then
// every accepted task must arrive once and not early.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { SchedulerClient } from '#sdk'
import { eventually, startFixture, within } from '../rig/cluster-fixture.ts'
import { checkDeliveries, summarizeList } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import { checkTasksEnded, repetitionFaults } from '../checkers/records-check.ts'

const perSecond = 300
/** An attempt that was in flight when the pause was confirmed may arrive this much later. */
const underWayMs = 1_000

async function countOf(client: SchedulerClient, states: readonly string[]): Promise<number> {
  const filter = { states: states as never }
  return Number((await client.call('CountTasks', { filter }, { deadlineMs: 30_000 })).count)
}

async function busiestLeader(client: SchedulerClient): Promise<number> {
  const { shards } = await client.shardMap()
  const led = (nodeId: number): number => shards.filter((s) => s.leaderNodeId === nodeId).length
  return [1, 2, 3].reduce((most, nodeId) => (led(nodeId) > led(most) ? nodeId : most))
}

// If this broke, an emergency pause would not protect the systems that receive the tasks.
test('a paused cluster starts nothing, over the death of a leader; nothing is lost', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, { cluster: { shards: 4 } })
  const load = new Load({
    client,
    prefix: 'p',
    count: 100_000,
    perSecond,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    dueInMs: (position) => 100 + ((position * 7_919) % 1_000),
  })
  const running = load.run()
  await within(30_000, 'a load', load.awaitAcknowledged(3 * perSecond))
  const reason = 'the bank asked'
  const paused = await client.call('PauseCluster', { reason, requestId: 'pause-1' })
  const pausedMs = Date.now()
  assert.deepEqual(paused.unheardNodeIds, [])
  await eventually('the end of what was under way', async () => {
    const count = await countOf(client, ['TASK_STATE_CLAIMED', 'TASK_STATE_RUNNING'])
    return count === 0 || `${count} are`
  })
  const came = receiver.arrivals.count
  const late = [...receiver.arrivals].filter(({ wallMs }) => wallMs > pausedMs + underWayMs)
  assert.deepEqual(late, [], 'it had begun before the answer')

  const nodeId = await busiestLeader(client)
  await cluster.process(nodeId).kill()
  const kill = { nodeId, atMs: Date.now() }
  await within(
    30_000,
    'tasks are taken in',
    load.awaitAcknowledged(load.acknowledged.size + 3 * perSecond),
  )
  await within(30_000, `node ${nodeId} is ready again`, cluster.restart(nodeId))
  await within(
    30_000,
    `node ${nodeId} leads again`,
    cluster.process(nodeId).event('leader', (line) => line['leading'] === true),
  )
  await client.createTask({ taskId: 'waits', webhook: receiver.url }, { deadlineMs: 30_000 })
  await eventually('what is due', async () => {
    const count = await countOf(client, ['TASK_STATE_READY'])
    return count > 3 * perSecond || `${count} are`
  })
  const status = await client.call('GetClusterStatus', {})
  assert.ok(status.paused)
  assert.match(status.warnings.join('\n'), /the cluster is paused since .* \(the bank asked\)/)
  const { task, explanations } = await client.call('ExplainTask', { taskId: 'waits' })
  assert.deepEqual(task?.blockedBy, ['BLOCK_REASON_CLUSTER_PAUSED'])
  assert.match(explanations.map(({ message }) => message).join('\n'), /the cluster is paused/)
  load.stop()
  await within(60_000, 'all answers', running)
  assert.equal(receiver.arrivals.count, came, 'nothing starts until it is resumed')

  await client.call('ResumeCluster', {}, { deadlineMs: 30_000 })
  await eventually('every task is at its end', () => checkTasksEnded(client, load.acknowledged))
  await eventually('the one that was asked about', async () => {
    return (await client.getTask('waits')).state === 'COMPLETED' || 'it is not'
  })
  const arrivals = [...receiver.arrivals].filter(({ taskId }) => taskId !== 'waits')
  const report = checkDeliveries(load.acknowledged, arrivals)
  assert.equal(report.missing.length, 0, `lost: ${summarizeList(report.missing)}`)
  assert.equal(report.faults.length, 0, summarizeList(report.faults))
  const faults = await repetitionFaults(client, report.repeated, [kill])
  assert.equal(faults.length, 0, summarizeList(faults))
})

// If this broke, a node that comes back would start what everybody else holds back.
test('a node that was away when the cluster was paused obeys it from its start', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, { cluster: { shards: 4 } })
  const nodeId = await busiestLeader(client)
  await cluster.process(nodeId).kill()
  const paused = await client.call('PauseCluster', {}, { deadlineMs: 30_000 })
  assert.deepEqual(paused.unheardNodeIds, [nodeId])
  const taskIds = Array.from({ length: 20 }, (_, at) => `away-${at}`)
  const create = (taskId: string): Promise<unknown> =>
    client.createTask({ taskId, webhook: receiver.url }, { deadlineMs: 30_000 })
  await Promise.all(taskIds.map(create))
  await within(30_000, `node ${nodeId} is ready again`, cluster.restart(nodeId))
  await within(
    30_000,
    `node ${nodeId} leads again`,
    cluster.process(nodeId).event('leader', (line) => line['leading'] === true),
  )
  await eventually('all are due', async () => {
    const count = await countOf(client, ['TASK_STATE_READY'])
    return count === taskIds.length || `${count} are`
  })
  assert.equal(receiver.arrivals.count, 0, 'nothing starts until it is resumed')
  await client.call('ResumeCluster', {}, { deadlineMs: 30_000 })
  await eventually('all are done', async () => {
    const count = await countOf(client, ['TASK_STATE_COMPLETED'])
    return count === taskIds.length || `${count} are`
  })
})

// If this broke, a timed pause would last until someone resumes the cluster by hand.
test('a pause of the cluster ends by itself, and not before', async (t) => {
  const { client, receiver } = await startFixture(t, { cluster: { shards: 2 } })
  const untilMs = Date.now() + 2_000
  const until = { seconds: String(Math.ceil(untilMs / 1_000)), nanos: 0 }
  await client.call('PauseCluster', { until })
  await client.createTask({ taskId: 'until', webhook: receiver.url })
  await eventually('it goes on by itself', async () => {
    return (await client.getTask('until')).state === 'COMPLETED' || 'it does not'
  })
  const last = [...receiver.arrivals].find(({ taskId }) => taskId === 'until')
  const earlyMs = Number(until.seconds) * 1_000 - (last?.wallMs ?? 0)
  assert.ok(earlyMs <= 0, `${earlyMs} ms before its end`)
})
