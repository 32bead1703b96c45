// Tests lists across all namespaces, with the real services, router, state machine and LevelDB. A
// failure means that items are missing, duplicated or out of order.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'

interface Page {
  readonly tasks: readonly { readonly namespace: string; readonly taskId: string }[]
  readonly queues: readonly { readonly namespace: string; readonly queueId: string }[]
  readonly nextPageToken: string
}

async function pages(fixture: ScheduleFixture, method: string, request: object): Promise<string[]> {
  const told: string[] = []
  let pageToken = ''
  do {
    const page = await fixture.ask<Page>(method, { ...request, pageToken })
    for (const { namespace, taskId } of page.tasks ?? []) told.push(`${namespace}/${taskId}`)
    for (const { namespace, queueId } of page.queues ?? []) told.push(`${namespace}/${queueId}`)
    pageToken = page.nextPageToken
  } while (pageToken !== '')
  return told
}

test('tasks and queues of all namespaces, each once, whatever the size of a page', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const target = { webhook: { url: 'http://127.0.0.1:9/' } }
  for (const namespace of ['shop', 'billing']) {
    await fixture.ask('NamespaceService/CreateNamespace', { namespace: { namespace } })
    await fixture.ask('QueueService/CreateQueue', { queue: { namespace, queueId: 'mail' } })
    await fixture.pass(1_000)
  }
  for (const namespace of ['default', 'shop', 'billing'])
    for (const taskId of ['a', 'b', 'c'])
      await fixture.ask('TaskService/CreateTask', { task: { namespace, taskId, target } })
  const names = ['billing', 'default', 'shop']
  const tasks = names.flatMap((name) => ['a', 'b', 'c'].map((id) => `${name}/${id}`))
  const queues = ['billing/default', 'billing/mail', 'default/default', 'shop/default', 'shop/mail']
  for (const pageSize of [1, 2, 3, 100]) {
    const all = { namespace: '-', pageSize }
    assert.deepEqual(await pages(fixture, 'TaskService/ListTasks', all), tasks)
    assert.deepEqual(await pages(fixture, 'QueueService/ListQueues', all), queues)
    const newest = { ...all, orderBy: 'create_time desc', filter: { queueIdPrefix: 'mail' } }
    const made = await pages(fixture, 'QueueService/ListQueues', newest)
    assert.deepEqual(made, ['billing/mail', 'shop/mail'])
  }
  const wrong = fixture.ask('QueueService/ListQueues', { orderBy: 'colour' })
  await assert.rejects(wrong, /must be one of queue_id, queue_id desc, create_time/)
})
