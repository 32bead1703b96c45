// Tests handlers that return after their abort signal has fired. A failure means that an aborted
// handler counts as a success, or that finished work is repeated.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { wholeMessage } from '../../proto/index.ts'
import { memoryStore } from '../receiver/index.ts'
import { WorkerAttempt } from './worker-attempt.ts'
import { batched } from './worker-batch.ts'
import { dedupe } from './worker-dedupe.ts'
import type { AbortCause } from './worker-outcomes.ts'
import type { WorkerContext, WorkerHandler } from './worker-types.ts'

interface Timeout {
  readonly seconds: string
  readonly nanos: number
}

/** Runs the handler, and tells it to stop once `begun` has resolved. */
async function runStopped(
  handler: WorkerHandler,
  cause: AbortCause,
  begun?: Promise<void>,
  attemptTimeout: Timeout = { seconds: '30', nanos: 0 },
): Promise<string> {
  const task = wholeMessage('Task', { taskId: 'a', attemptTimeout })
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
    requiredWaits: [],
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

test('CLIENT-77: within `dedupe`, only an unaware handler commits, and only after a cancel', async () => {
  type Work = (context: WorkerContext, cancelled: Promise<void>) => unknown
  const stop = async (cause: AbortCause, work: Work, timeout?: Timeout): Promise<string> => {
    const [store, begun] = [memoryStore(), Promise.withResolvers<void>()]
    const handler = dedupe((_, context) => {
      begun.resolve()
      return work(context, nextTurn())
    }, store)
    const outcome = await runStopped(handler, cause, begun.promise, timeout)
    const claim = { key: 'a', token: 1, control: new AbortController() }
    const { type } = await store.once(claim, async () => ({ answer: '', final: false }))
    return type === 'REPEATED' ? `committed, ${outcome}` : outcome
  }
  const unaware: Work = (_, cancelled) => cancelled
  assert.equal(await stop('CANCELLED', unaware), 'committed, counts late')
  for (const cause of [
    'TIMED_OUT',
    'LEASE_LOST',
    'WORKER_STOPPED',
    'REPLACED',
    'TERMINATED',
  ] as const)
    assert.doesNotMatch(await stop(cause, unaware), /committed|counts/)
  const readsFirst: Work = ({ signal }) => new Promise(() => signal)
  const readsLater: Work = (context, cancelled) => cancelled.then(() => context.signal.aborted)
  assert.equal(await stop('CANCELLED', readsFirst), 'failed')
  assert.equal(await stop('CANCELLED', readsLater), 'failed')
  assert.equal(await stop('CANCELLED', () => sleep(50), { seconds: '0', nanos: 1e7 }), 'failed')
})

test('a handler within `dedupe` does not begin after a cancel', async () => {
  let hasBegun = false
  const store = memoryStore()
  const slowStore: typeof store = { once: (...call) => nextTurn().then(() => store.once(...call)) }
  const handler = dedupe(() => (hasBegun = true), slowStore)
  assert.deepEqual([await runStopped(handler, 'CANCELLED'), hasBegun], ['failed', false])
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
