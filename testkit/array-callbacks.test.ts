// Tests that the client's methods work as an array's callback. A failure means that
// `ids.map(client.getTask.bind(client))` is refused, or that a delay in place of options is dropped.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testCluster } from './index.ts'

test('an index in place of the options is ignored, but a lone number is refused', async (t) => {
  const schedd = await testCluster()
  t.after(() => schedd.close())
  const { client } = schedd
  const { queues } = client
  const ids = ['a', 'b']
  // Only JavaScript can pass these methods as they are.
  const mapAll = (items: readonly unknown[], method: (item: never) => Promise<unknown>) =>
    Promise.all(items.map(method as (item: unknown) => Promise<unknown>))
  const inputs = ids.map((taskId) => ({ taskId, worker: { handler: 'a' } }))
  await mapAll(inputs, client.createTask.bind(client))
  await mapAll(ids, client.cancelTask.bind(client))
  const cancelled = ids.map((taskId) => ({ taskId, state: 'CANCELLED' }))
  assert.partialDeepStrictEqual(await mapAll(ids, client.getTask.bind(client)), cancelled)
  await mapAll(['default'], queues.pause.bind(queues))
  await mapAll(ids, queues.pauseKey.bind(queues, 'default'))
  const task = { worker: { handler: 'a' } }
  await assert.rejects(client.createTask(task, 60_000 as never), /is not an object/)
})
