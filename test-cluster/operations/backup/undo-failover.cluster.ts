// Undoes a purge on three nodes and sixteen shards, and kills the node that runs the undo. A
// failure means that a task is lost, repeated, delivered out of order, or delivered despite a
// pause.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { awaitOperation, onlyOnce, patiently, schedctl, startWith } from './operator.ts'

test('an undo outlasts a failover, and delivers each task once', async (t) => {
  const backup = { location: temporaryDirectory(t), ...onlyOnce, continuous: true }
  const { cluster, client } = await startWith(t, { nodes: 3, shards: 16 }, backup)
  await Promise.any(cluster.processes.map((node) => node.event('backupCompleted')))
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const run = (...args: string[]) =>
    schedctl(t, '-e', cluster.endpoints.join(), '--timeout', '60s', ...args)
  const queueId = 'mail'
  const task = { queue: queueId, target: { webhook: { url: receiver.url } } }
  const create = async (count: number, vary: (n: number) => object): Promise<string[]> => {
    const tasks = Array.from({ length: count }, (_, n) => ({ ...task, ...vary(n) }))
    const { results } = await client.call('BatchCreateTasks', { tasks })
    return results.map((result) => result.taskId || assert.fail(result.error?.message))
  }
  await client.call('CreateQueue', { queue: { queueId } })
  await client.call('PauseQueue', { queueId })
  const [unwanted = '', ...plain] = await create(40, (n) => ({ labels: { half: `${n % 2}` } }))
  const ordered = await create(20, (n) => ({ orderingKey: 'k', labels: { half: `${n % 2}` } }))
  const keyed = await create(20, (n) => ({ dedupe: { key: `${n}` }, labels: { half: `${n % 2}` } }))
  const children = Array.from({ length: 250 }, (_, n) => ({
    name: `${n}`,
    task: { ...task, queue: n < 5 ? 'default' : queueId, labels: { half: `${n % 2}` } },
  }))
  const { childIds } = await client.call('CreateGroup', {
    task: { ...task, taskId: 'parent' },
    children,
  })
  for (const taskId of childIds.slice(0, 5)) await client.call('WaitTask', { taskId })
  const schedule = { scheduleId: 's', spec: { cron: ['0 3 29 2 *'] }, taskTemplate: task }
  await client.call('CreateSchedule', { schedule })
  const scheduled = (await client.call('TriggerSchedule', { scheduleId: 's' })).task?.taskId ?? ''

  const purgeId = (await client.call('PurgeQueue', { queueId })).operation?.operationId ?? ''
  assert.equal(await awaitOperation(client, purgeId), '')
  await client.cancelTask(unwanted)
  const deletion = await client.call('BulkDeleteTasks', { filter: { labelSelector: 'half=1' } })
  assert.equal(await awaitOperation(client, deletion.operation?.operationId), '')

  const undoing = run('op', 'undo', purgeId, '--rate', '40')
  const isGroupUnderWay = async () => (await client.getTask('parent')).state === 'PENDING' || 'no'
  await eventually('the group is coming back', isGroupUnderWay, { ...patiently, everyMs: 100 })
  const leader = (await client.call('GetShard', { shardId: 0 })).shard?.leaderNodeId ?? 0
  await cluster.process(leader).kill()
  const { code, text } = await undoing
  assert.equal(code, 0, text)
  assert.equal(receiver.count, 5, 'the queue is still paused')

  await cluster.restart(leader)
  await client.call('ResumeQueue', { queueId })
  const all = [...plain, ...ordered, ...keyed, ...childIds, scheduled, 'parent']
  await eventually(
    'all have arrived',
    async () => receiver.count >= all.length || `${receiver.count}`,
    patiently,
  )
  assert.match((await run('op', 'undo', purgeId)).text, /succeeded \(0 changed/)
  const arrived = Array.from(
    { length: receiver.count },
    (_, at) => receiver.arrivals.at(at)?.taskId ?? '',
  )
  assert.deepEqual(arrived.toSorted(), all.toSorted())
  assert.deepEqual(
    arrived.filter((id) => ordered.includes(id)),
    ordered,
  )
  assert.ok(childIds.every((id) => arrived.indexOf(id) < arrived.indexOf('parent')))
})
