// Tests deleting namespaces. A failure means that a namespace is deleted with its tasks, or the
// refusal misstates what it holds.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

test('a namespace is deleted only when its last task is gone', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const namespace = 'team'
  await fixture.ask('NamespaceService/CreateNamespace', { namespace: { namespace } })
  const target = { worker: { handler: 'send' } }
  for (const taskId of ['a', 'b', 'c']) {
    await fixture.ask('TaskService/CreateTask', { task: { namespace, taskId, target } })
  }
  // A deleted task keeps its row until the next flush, and must not hide the tasks behind it.
  await fixture.shard.replica.flush()
  const remove = () => fixture.ask('NamespaceService/DeleteNamespace', { namespace })
  for (const taskId of ['a', 'b', 'c']) {
    await assert.rejects(remove(), /still holds 1 or more tasks or schedules/)
    await fixture.ask('TaskService/DeleteTask', { namespace, taskId, force: true })
  }
  await remove()
})

test('an id that no URL can hold is refused', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const target = { worker: { handler: 'send' } }
  for (const id of ['.', '..']) {
    const schedule = { scheduleId: id, spec: { cron: ['@daily'] }, taskTemplate: { target } }
    const creations = [
      () => fixture.ask('ScheduleService/CreateSchedule', { schedule }),
      () => fixture.ask('QueueService/CreateQueue', { queue: { queueId: id } }),
      () => fixture.ask('QueueService/UpdateQueue', { queue: { queueId: id }, allowMissing: true }),
    ]
    for (const create of creations) await assert.rejects(create(), /no URL can hold/)
  }
  const all = fixture.ask('NamespaceService/CreateNamespace', { namespace: { namespace: '-' } })
  await assert.rejects(all, /stands for all namespaces/)
})
