// Tests handlers that return after their abort signal has fired. A failure means that an aborted
// handler counts as a success, or that finished work is repeated.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { wholeMessage } from '../../proto/index.ts'
import { memoryStore } from '../receiver/index.ts'
import { WorkerAttempt } from './worker-attempt.ts'
import { batched } from './worker-batch.ts'
import { dedupe } from './worker-dedupe.ts'
import type { AbortCause } from './worker-outcomes.ts'
import type { WorkerHandler } from './worker-types.ts'

/** Runs the handler, and tells it to stop once `begun` has resolved. */
async function runStopped(
  handler: WorkerHandler,
  cause: AbortCause,
  begun?: Promise<void>,
): Promise<string> {
  const task = wholeMessage('Task', { taskId: 'a' })
  const overrunLimit = { seconds: '300', nanos: 0 }
  const assignment = {
    task,
    overrunLimit,
    attempt: null,
    idempotencyKey: 'a',
    lastAttempt: false,
    mayLeaseNext: false,
    lostWorkerCount: 0,
    inputForm: '',
    mayIgnoreFields: false,
    steps: [],
    stepScope: '',
    acceptsRunningSteps: false,
    acceptsStepSequence: false,
    acceptsSignalWaits: false,
  }
  const attempt = new WorkerAttempt(assignment, new AbortController().signal)
  const reporting = { started() {}, progress: () => true, overdue() {}, failed() {} }
  const running = attempt.run({ '*': handler }, reporting)
  await begun
  attempt.abort(cause)
  const { completed, failed } = await running
  if (completed) return completed.acceptLate ? 'counts late' : 'counts in time'
  if (failed?.leaseLost) return failed.interrupted ? 'lost and interrupted' : 'lost'
  return failed?.interrupted ? 'interrupted' : 'failed'
}

test('CLIENT-25: returning after an abort is a success only if the handler never accessed its signal', async () => {
  const aware: WorkerHandler = (_, { signal }) => nextTurn(signal.aborted)
  const unaware: WorkerHandler = (_, { attemptNumber }) => nextTurn(attemptNumber)
  const causes = ['TIMED_OUT', 'LEASE_LOST', 'WORKER_STOPPED', 'REPLACED'] as const
  const outcomes = await Promise.all(causes.map((cause) => runStopped(aware, cause)))
  assert.deepEqual(outcomes, ['failed', 'lost', 'interrupted', 'counts in time'])
  for (const cause of causes) assert.equal(await runStopped(unaware, cause), 'counts late')
  const command = Object.assign(aware, { throwsIfStopped: true })
  assert.equal(await runStopped(command, 'LEASE_LOST'), 'counts late')
})

test('CLIENT-25: accessing one signal of a batch counts for all its tasks', async () => {
  for (const looks of [true, false]) {
    const handler = batched(([first]) => nextTurn([looks && first?.context.signal.aborted, 2]), {
      size: 2,
      waitMs: 60_000,
    })
    const outcomes = await Promise.all([1, 2].map(() => runStopped(handler, 'TIMED_OUT')))
    assert.deepEqual(outcomes, Array(2).fill(looks ? 'failed' : 'counts late'))
  }
})

test('LEASE-10: a timeout is reported only when the handler within `dedupe` has ended', async () => {
  const begun = Promise.withResolvers<void>()
  let hasEnded = false
  const handler = dedupe(async () => {
    begun.resolve()
    await nextTurn()
    hasEnded = true
  }, memoryStore())
  assert.equal(await runStopped(handler, 'TIMED_OUT', begun.promise), 'failed')
  assert.ok(hasEnded)
})
