// A failure means that a handler under test sees an abort, or takes two tasks for one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { job } from '#sdk'
import { testJobContext, testWorkerContext } from './index.ts'

test('a context is a fresh first attempt, except for what the test overrides', () => {
  const first = testWorkerContext()
  const retry = testWorkerContext({ attemptNumber: 2, stopping: AbortSignal.abort() })
  assert.deepEqual([first.attemptNumber, first.stopping.aborted], [1, false])
  assert.deepEqual([retry.signal.aborted, retry.stopping.aborted], [false, true])
  assert.notEqual(first.idempotencyKey, retry.idempotencyKey)
  assert.ok(retry.fencingToken > first.fencingToken)
})

test("a job's context takes steps without a cluster, and refuses what needs one", async () => {
  const { step, task, awaited, start, lastAttempt } = testJobContext({
    lastAttempt: true,
    task: { taskId: 'order-7' },
    awaited: { failed: 2 },
  })
  assert.deepEqual([task.taskId, task.queue, lastAttempt], ['order-7', 'default', true])
  assert.deepEqual([awaited.failed, (await awaited.failures().next()).done], [2, true])
  assert.equal(await step.run('now', () => new Date(0)), '1970-01-01T00:00:00.000Z')
  const readKey = () => step.run('key', ({ idempotencyKey }) => idempotencyKey)
  assert.notEqual(await readKey(), await readKey())
  assert.equal(await step.waitFor('approval', { timeout: '3d' }), undefined)
  await assert.rejects(start(job('mail', { run() {} }).with()), /start needs a cluster/)
})
