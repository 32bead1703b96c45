// Checks that finalizing an upgrade costs no step its outcome. A failure means that finished work
// is repeated, because one node has learned of the new feature level later than another.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTaskFixture } from '../testing/task-fixture.ts'

test('STEP-14: a node that has yet to learn of the level lets the worker repeat its call', async (t) => {
  let level = 14
  const { rpc } = await startTaskFixture(t, () => level)
  const task = { target: { worker: { handler: 'h' } }, delay: { seconds: 60 } }
  await rpc('CreateTask', { task: { ...task, taskId: 'job' } })
  const step = { taskId: 'job', leaseToken: '1', name: 'a', sequence: 1 }
  const calls = Object.entries({
    SaveStep: { ...step, result: '1' },
    EnqueueStep: { ...step, task },
  })
  for (const [method, request] of calls)
    await assert.rejects(rpc(method, request), { tryAgain: 'yes', message: /finalize/ }, method)
  level = 15
  for (const [method, request] of calls)
    await assert.rejects(rpc(method, request), { code: 'STALE_LEASE' }, method)
})
