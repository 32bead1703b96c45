// Tests at-most-once tasks with continuous backup. A failure means that a restore would repeat an
// at-most-once task that ran ahead of its time (ARCHIVE-11, RESTORED-1, RESTORED-2).

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { SchedulerClient, Task } from '#sdk'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { clientFor, clusterFor, eventually, within } from '#test-cluster/rig/cluster-fixture'
import {
  awaitOperation,
  awaitArchive,
  onlyOnce,
  patiently,
  schedctl,
  startWith,
} from './operator.ts'

const single = { nodes: 1, shards: 1 }
const dayMs = 86_400_000
const waited = { timeoutMs: 60_000 }

async function startArchiving(t: TestContext) {
  const location = temporaryDirectory(t)
  const backup = { location, ...onlyOnce, continuous: true }
  const { cluster, client } = await startWith(t, single, backup)
  await within(60_000, 'the first backup', cluster.process(1).event('backupCompleted'))
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const once = { webhook: receiver.url, deliveryGuarantee: 'AT_MOST_ONCE' } as const
  const restore = async (...flags: string[]) => {
    const restored = await clusterFor(t, { ...single, name: 'new' })
    const args = ['-d', location, '-c', restored.process(1).configPath, ...flags]
    const { code, text } = await schedctl(t, 'backup', 'restore', ...args)
    assert.equal(code, 0, text)
    await restored.start()
    return clientFor(t, restored, { deadlineMs: 60_000 })
  }
  return { cluster, client, receiver, location, once, restore }
}

async function leaseCount(client: SchedulerClient): Promise<number> {
  const request = { workerId: 'w', queues: ['default'], wait: { nanos: 200_000_000 } }
  return (await client.call('LeaseTasks', request)).assignments.length
}

test('a restore does not repeat a task that ran ahead of its time just before the loss', async (t) => {
  const { cluster, client, receiver, once, restore } = await startArchiving(t)
  const later = { ...once, delayMs: dayMs }
  for (const taskId of ['run', 'moved', 'again', 'untouched'])
    await client.createTask({ ...later, taskId })
  const dedupe = { key: 'k', onConflict: 'REPLACE' } as const
  const replaced = await client.createTask({ ...later, dedupe })
  const { deliveryGuarantee } = once
  await client.createTask({ taskId: 'pulled', worker: {}, deliveryGuarantee, delayMs: dayMs })
  const nominalMs = Date.UTC(2035, 0, 1)
  await client.createSchedule({ scheduleId: 'yearly', cron: '0 0 1 1 *', task: once })
  await client.createSchedule({ scheduleId: 'daily', cron: '0 0 * * *', task: once })
  const { operation } = await client.call('BackfillSchedule', {
    scheduleId: 'daily',
    startTime: toTimestamp(Date.UTC(2020, 0, 1)),
    endTime: toTimestamp(Date.UTC(2020, 0, 13)),
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
    maxPerSecond: 1,
  })
  // The next round is four seconds away.
  await awaitArchive(cluster)
  const toMs = Date.now()
  await eventually('the time has passed', async () => Date.now() > toMs + 50 || 'not yet')
  const nominalTime = toTimestamp(nominalMs)
  const { task } = await client.call('TriggerSchedule', { scheduleId: 'yearly', nominalTime })
  const ahead = ['run', 'moved', 'again', replaced.taskId, task?.taskId ?? '']
  await client.call('RunTask', { taskId: 'run' })
  await client.call('RescheduleTask', { taskId: 'moved', scheduleTime: toTimestamp(toMs) })
  await client.createTask({ ...once, dedupe })
  await client.createTask({ ...once, taskId: 'again', ifExists: 'REPLACE' })
  for (const taskId of ahead) await client.waitTask(taskId, waited)
  await client.call('RunTask', { taskId: 'pulled' })
  await eventually('a worker has it', async () => (await leaseCount(client)) > 0 || 'no', patiently)
  await cluster.killAll()
  const delivered = receiver.arrivals.count

  for (const flags of [[], ['--to', new Date(toMs).toISOString()]]) {
    const reader = await restore(...flags)
    assert.equal(await awaitOperation(reader, operation?.operationId), '')
    const allEnded = async (): Promise<true | string> => {
      assert.equal(await leaseCount(reader), 0)
      const tasks: Task[] = []
      for await (const each of reader.tasks({})) tasks.push(each)
      const open = tasks.filter(({ endReason }) => endReason === undefined)
      const ids = open.map(({ taskId }) => taskId).join()
      return (ids === 'untouched' && tasks.length === 19) || `${ids} of ${tasks.length} are open`
    }
    await eventually('the tasks end', allEnded, { ...patiently, everyMs: 1_000 })
    assert.equal(receiver.arrivals.count, delivered)
  }
})

test('a restored family is whole, and repeats no at-most-once member', async (t) => {
  const { cluster, client, receiver, location, restore } = await startArchiving(t)
  const again = { target: { webhook: { url: receiver.url } } }
  const once = { ...again, deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE' } as const
  const policy = { toleratedFailures: -1 }
  const children = [
    { name: 'done', task: once },
    { name: 'handler', task: { target: { worker: { handler: 'h' } } } },
    { name: 'once', task: once, after: ['done', 'handler'] },
    { name: 'again', task: again, after: ['done', 'handler'] },
  ]
  const { childIds } = await client.call('CreateGroup', {
    task: { ...once, taskId: 'root' },
    policy,
    children,
  })
  /**
   * Acts as the handler, which starts one more child. Returns the outcomes of that child, the other
   * children and the root.
   */
  const finish = async (at: SchedulerClient) => {
    const wanted = { workerId: 'w', queues: ['default'], wait: { seconds: 20 } }
    const [leased] = (await at.call('LeaseTasks', wanted)).assignments
    assert.ok(leased?.task && leased.attempt)
    const report = { taskId: leased.task.taskId, leaseToken: leased.attempt.leaseToken }
    const part = await at.call('AddChildren', {
      ...report,
      policy,
      children: [{ name: 'part', task: once }],
    })
    await at.call('CompleteTask', { report, completed: {} })
    const ids = [...part.childIds, ...childIds, 'root']
    return await Promise.all(ids.map(async (id) => (await at.waitTask(id, waited)).endReason))
  }
  await client.waitTask(childIds[0] ?? '', waited)
  const toMs = Date.now()
  await awaitArchive(cluster)
  const [ran, doubted] = ['SUCCEEDED', 'OUTCOME_UNKNOWN']
  assert.deepEqual(await finish(client), [ran, ran, ran, ran, ran, ran])
  await awaitArchive(cluster)
  await cluster.killAll()
  const verified = await schedctl(t, 'backup', 'verify', '-d', location, '--offline')
  assert.equal(verified.code, 0, verified.text)
  const delivered = receiver.arrivals.count

  const reader = await restore('--to', new Date(toMs).toISOString())
  assert.deepEqual(await finish(reader), [doubted, ran, ran, doubted, ran, doubted])
  assert.equal(receiver.arrivals.count, delivered + 1)
  const { task } = await reader.call('GetTask', { taskId: 'root' })
  assert.partialDeepStrictEqual(task?.awaited, { totalCount: 4, completedCount: 3, failedCount: 1 })
})
