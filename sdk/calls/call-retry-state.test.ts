// Tests the state of a call between retries. A failure means that an aborted call keeps waiting, or
// that an earlier try's unknown outcome is forgotten.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerError } from '../base/errors.ts'
import { pause, Retries } from './call-retry-state.ts'
import { defaultRetryPolicy } from './call-retry-policy.ts'

const budget = { endsMs: Number.POSITIVE_INFINITY, signal: undefined, requestId: 'r-1' }
const hourMs = 3_600_000

test('a signal ends the wait before the next try', { timeout: 10_000 }, async () => {
  // The wait between two tries can be the longest part of a call.
  for (const [wasSent, requestId] of [
    [true, 'r-1'],
    [false, undefined],
  ] as const) {
    const controller = new AbortController()
    const waiting = pause(hourMs, { ...budget, signal: controller.signal }, wasSent)
    controller.abort('enough')
    await assert.rejects(waiting, { code: 'CANCELLED', requestId, cause: 'enough' })
  }
})

test('an already aborted signal ends the wait at once', { timeout: 10_000 }, async () => {
  // A listener would wait for an event that has already fired.
  const waiting = pause(hourMs, { ...budget, signal: AbortSignal.abort() }, true)
  await assert.rejects(waiting, { code: 'CANCELLED' })
})

test('a finished wait removes its listener from the signal', async () => {
  // A signal that lives as long as the process would collect a listener per call.
  const controller = new AbortController()
  let listening = 0
  const { signal } = controller
  const add = signal.addEventListener.bind(signal)
  const remove = signal.removeEventListener.bind(signal)
  signal.addEventListener = (...args: Parameters<typeof add>) => {
    listening += 1
    add(...args)
  }
  signal.removeEventListener = (...args: Parameters<typeof remove>) => {
    listening -= 1
    remove(...args)
  }
  await pause(1, { ...budget, signal }, true)
  assert.equal(listening, 0)
})

test('once a try may have succeeded, later failures leave the outcome unknown', () => {
  // The last refusal says nothing of an earlier try.
  const retries = new Retries({ ...defaultRetryPolicy, attemptsMax: 2 }, true)
  const unknown = new SchedulerError('OUTCOME_UNKNOWN', 'lost', { tryAgain: 'sameRequestId' })
  const later = new SchedulerError('NO_LEADER', 'none', { tryAgain: 'yes' })
  assert.equal(typeof retries.recordFailure(unknown, budget, false), 'number')
  const end = retries.recordFailure(later, budget, false)
  assert.ok(end instanceof SchedulerError)
  assert.equal(end.code, 'OUTCOME_UNKNOWN')
})
