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

test('signals wait until the upgrade is finalized, because an older node cannot read them', async (t) => {
  const { rpc } = await startTaskFixture(t, () => 14)
  const calls = Object.entries({
    SaveStep: { taskId: 'job', leaseToken: '1', name: 'a', signalTimeout: { seconds: 1 } },
    SignalTask: { taskId: 'job', name: 'a', value: '1' },
    ListTasks: { filter: { awaitedSignal: 'a' } },
  })
  for (const [method, request] of calls)
    await assert.rejects(rpc(method, request), { code: 'UPGRADE_NOT_FINALIZED' }, method)
})

test('a wait until a given time needs feature level 16', async (t) => {
  const { rpc } = await startTaskFixture(t, () => 15)
  const request = { taskId: 'job', leaseToken: '1', name: 'a', signalUntil: { seconds: 1 } }
  await assert.rejects(rpc('SaveStep', request), { code: 'UPGRADE_NOT_FINALIZED' })
})
