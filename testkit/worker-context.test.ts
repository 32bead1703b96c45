// A failure means that a handler under test sees an abort, or takes two tasks for one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testWorkerContext } from './index.ts'

test('a context is a fresh first attempt, except for what the test overrides', () => {
  const first = testWorkerContext()
  const retry = testWorkerContext({ attemptNumber: 2, stopping: AbortSignal.abort() })
  assert.deepEqual([first.attemptNumber, first.stopping.aborted], [1, false])
  assert.deepEqual([retry.signal.aborted, retry.stopping.aborted], [false, true])
  assert.notEqual(first.idempotencyKey, retry.idempotencyKey)
  assert.ok(retry.fencingToken > first.fencingToken)
})
