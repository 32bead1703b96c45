// Tests the ways around the wait that an overloaded cluster asks for. The conformance suite tests
// the wait itself. A failure means that a transaction is held open, or that results are discarded.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerClient } from '../client.ts'
import { FakeNode } from '../testing/fake-node.ts'

test('a throttled call holds up no other, and an abort leaves it its results', async (t) => {
  const node = await new FakeNode().start()
  t.after(() => node.stop())
  node.answers['BatchCreateTasks'] = { results: [{ taskId: 'a' }], throttleTime: { seconds: 60 } }
  const batch = { inFlightMax: 1, tasksMax: 1 }
  const client = new SchedulerClient({ endpoints: [node.address], batch, deadlineMs: 60_000 })
  t.after(() => client.close())
  const tasks = [{ taskId: 'a', worker: { handler: 'job' } }]
  const abort = new AbortController()
  const waiting = client.batchCreateTasks(tasks, { signal: abort.signal })
  const hurried = client.batchCreateTasks(tasks, { waitForThrottle: false })
  const first = await Promise.race([waiting.then(() => 'waiting'), hurried.then(() => 'hurried')])
  assert.equal(first, 'hurried')
  abort.abort()
  assert.partialDeepStrictEqual(await waiting, [{ taskId: 'a', error: undefined }])
})
