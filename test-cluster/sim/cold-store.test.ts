// Counts the rows that the main threads read themselves while all records are on a slow disk.
// Each such read would stop a whole node, so a higher count means late tasks and slow calls.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rowBudgetOf } from '#engine/shard/row-budget'
import { playScene, type Scene, webhookTo } from './scene.ts'

const options = { shards: 1, disk: { writeMs: 0.1, syncMs: 1, readMs: 4 } }
const count = 150
const seconds = (value: number) => ({ seconds: String(value) })

/** Restarts all nodes after their last flush, so that no record is in memory. */
async function forgetRecords(scene: Scene): Promise<void> {
  await scene.pass(5)
  scene.kill(1, 2, 3)
  await scene.start()
}

async function countBlockingReads(scene: Scene, act: () => Promise<unknown>): Promise<number> {
  const sum = () => scene.cluster.machines.reduce((all, { disk }) => all + disk.rows.readCount, 0)
  const before = sum()
  await act()
  // The followers apply the entries later, and the flushes follow.
  await scene.pass(5)
  return sum() - before
}

test('a peak of tasks and schedules is read ahead on every replica, and removed without blocking', () =>
  playScene(options, async (scene) => {
    const fields = { ...webhookTo('app'), retention: seconds(60) }
    await scene.createTasks('t', count, { ...fields, delay: seconds(40) })
    const schedules = Array.from({ length: 40 }, (_, at) => ({
      scheduleId: `s${at}`,
      spec: { cron: ['* * * * *'] },
      taskTemplate: fields,
    }))
    for (const schedule of schedules) await scene.call('CreateSchedule', { schedule })
    await forgetRecords(scene)
    const peak = async (): Promise<void> => {
      await scene.pass(4)
      for (const { process } of scene.cluster.machines) {
        assert.ok(rowBudgetOf(process?.node?.store ?? assert.fail()).bytes > count * 350)
      }
      await scene.awaitArrivals('t-', count)
      await scene.awaitArrivals('s', schedules.length)
    }
    assert.equal(await countBlockingReads(scene, peak), 0)
    assert.equal(await countBlockingReads(scene, () => scene.pass(60)), 0)
    assert.equal((await scene.call('CountTasks', { filter: { taskIdPrefix: 't-' } })).count, '0')
  }))

test('an old backlog of webhooks and jobs drains without blocking', () =>
  playScene(options, async (scene) => {
    await scene.call('PauseQueue', { queueId: 'default' })
    await scene.createTasks('hook', count)
    await scene.createTasks('job', count, { target: { worker: {} } })
    await forgetRecords(scene)
    const drain = async (): Promise<void> => {
      await scene.call('ResumeQueue', { queueId: 'default' })
      const poll = { queues: ['default'], workerId: 'w', maxTasks: 50, wait: seconds(5) }
      for (let left = count; left > 0;) {
        const { assignments } = await scene.call('LeaseTasks', poll)
        assert.ok(assignments.length > 0)
        left -= assignments.length
      }
      await scene.awaitArrivals('hook', count)
    }
    assert.equal(await countBlockingReads(scene, drain), 0)
  }))

test('tasks with ordering keys are loaded and delivered without blocking', () =>
  playScene(options, async (scene) => {
    await scene.createTasks('t', 30, (at) => ({
      taskId: '',
      delay: seconds(135),
      orderingKey: `k${at % 9}`,
    }))
    assert.equal(await countBlockingReads(scene, () => scene.awaitArrivals('', 30)), 0)
  }))

test('a backlog that exceeds the record cache expires without blocking', () =>
  playScene({ ...options, nodes: 1 }, async (scene) => {
    // Large payloads fill the machine's cache with few tasks.
    const fields = { startDeadline: seconds(20), payload: Buffer.alloc(15_000) }
    await scene.call('CreateQueue', { queue: { queueId: 'paused' } })
    await scene.call('PauseQueue', { queueId: 'paused' })
    for (const part of ['a', 'b', 'c']) {
      await scene.createTasks(`hook-${part}`, 70, { ...fields, queue: 'paused' })
      await scene.createTasks(`job-${part}`, 70, { ...fields, target: { worker: {} } })
    }
    await scene.pass(10)
    assert.equal(await countBlockingReads(scene, () => scene.pass(15)), 0)
    const filter = { states: ['TASK_STATE_EXPIRED' as const] }
    assert.equal((await scene.call('CountTasks', { filter })).count, '420')
  }))

test('calls and bulk operations do not block', () =>
  playScene(options, async (scene) => {
    const later = { delay: seconds(3_000), labels: { team: 'a' } }
    const keyed = (at: number) => ({ ...later, taskId: '', dedupe: { key: `k${at}` } })
    await scene.createTasks('t', count, later)
    await scene.createTasks('keyed', 50, keyed)
    const filter = { labelSelector: 'team=a' }
    const acts: Record<string, () => Promise<unknown>> = {
      create: () => scene.createTasks('new', 50, later),
      dedupe: () =>
        scene.call('BatchCreateTasks', {
          tasks: [1, 2, 99].map((at) => ({ ...webhookTo('app'), ...keyed(at) })),
        }),
      get: () => scene.call('GetTask', { taskId: 't-1' }),
      cancel: () => scene.call('CancelTask', { taskId: 't-2' }),
      list: () => scene.call('ListTasks', { filter, pageSize: 50 }),
      count: () =>
        scene.call('CountTasks', { filter: { ...filter, states: ['TASK_STATE_PENDING'] } }),
      dryRun: () => scene.call('BulkCancelTasks', { filter, options: { dryRun: true } }),
      bulk: async () => scene.awaitOperation(await scene.call('BulkCancelTasks', { filter })),
    }
    const blocking: string[] = []
    for (const [name, act] of Object.entries(acts)) {
      await forgetRecords(scene)
      const readCount = await countBlockingReads(scene, act)
      if (readCount > 0) blocking.push(`${name}: ${readCount}`)
    }
    assert.deepEqual(blocking, [])
  }))
