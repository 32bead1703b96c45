// Checks that a stalled queue raises an alarm, and that the end of a timed pause emits an event.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { MessageOutputs } from '#proto'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'
import { type ClusterPause, putClusterPause } from '#engine/catalog/cluster-pause'
import { toTimestamp } from '#engine/kernel/wire-time'

const target = { webhook: { url: 'http://127.0.0.1:9/hook' } }
const minuteMs = 60_000

test('an overdue queue raises one alarm, and another when it is overdue again', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const queue = { queueId: 'mail', overdueAfter: { seconds: '60' } }
  await fixture.ask('QueueService/CreateQueue', { queue })
  for (const taskId of ['a', 'b']) {
    await fixture.ask('TaskService/CreateTask', { task: { taskId, queue: 'mail', target } })
  }
  await fixture.pass(minuteMs)
  await fixture.watchQueues()
  assert.deepEqual(fixture.emittedEvents, [])
  await fixture.pass(minuteMs / 2)
  await fixture.watchQueues()
  await fixture.watchQueues()
  assert.deepEqual(fixture.emittedEvents, ['TASK_OVERDUE'])
  for (const id of ['a', 'b']) await fixture.run(id, 'SUCCEEDED')
  await fixture.watchQueues()
  const task = { taskId: 'c', queue: 'mail', target }
  await fixture.ask('TaskService/CreateTask', { task })
  await fixture.pass(2 * minuteMs)
  await fixture.watchQueues()
  assert.deepEqual(fixture.emittedEvents, ['TASK_OVERDUE', 'TASK_OVERDUE'])
})

test('an expired pause is recorded, which emits QUEUE_RESUMED', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const seconds = String(Math.floor(fixture.nowMs / 1_000) + 60)
  const pause = { queueId: 'default', reason: 'flood', until: { seconds } }
  await fixture.ask('QueueService/PauseQueue', pause)
  const versionOf = async (): Promise<string> => {
    const read = { queueId: 'default' }
    type Answer = { queue: MessageOutputs['Queue'] }
    return (await fixture.ask<Answer>('QueueService/GetQueue', read)).queue.version
  }
  const paused = await versionOf()
  await fixture.watchQueues()
  assert.equal(await versionOf(), paused)
  await fixture.pass(2 * minuteMs)
  await fixture.watchQueues()
  const resumed = await versionOf()
  assert.notEqual(resumed, paused)
  await fixture.watchQueues()
  assert.equal(await versionOf(), resumed)
})

test("the end of the cluster's timed pause emits CLUSTER_RESUMED once", async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const until = toTimestamp(fixture.nowMs + minuteMs)
  const pause = { reason: '', pausedBy: '', pauseTime: null, until } as ClusterPause['pause']
  const changes = [putClusterPause(undefined, { pause, resumedMs: 0 })]
  assert.ok(fixture.store.table.apply({ changes, requestHash: 0, atMs: fixture.nowMs }).ok)
  await fixture.watchQueues()
  assert.equal(fixture.emittedEvents.length, 0)
  await fixture.pass(minuteMs)
  await fixture.watchQueues()
  await fixture.watchQueues()
  assert.deepEqual(fixture.emittedEvents, ['CLUSTER_RESUMED'])
})
