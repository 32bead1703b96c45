// Tests deleting namespaces. A failure means that a namespace is deleted with its tasks, or the
// refusal misstates what it holds.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

test('a namespace with tasks is not deleted, and the refusal claims no exact count', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const namespace = 'team'
  await fixture.ask('NamespaceService/CreateNamespace', { namespace: { namespace } })
  const target = { worker: { handler: 'send' } }
  for (const taskId of ['a', 'b', 'c']) {
    await fixture.ask('TaskService/CreateTask', { task: { namespace, taskId, target } })
  }
  const deletion = fixture.ask('NamespaceService/DeleteNamespace', { namespace })
  await assert.rejects(deletion, /still holds 1 or more tasks or schedules/)
})
