// Checks how the steps that a worker reports as running are listed. A failure means that an
// operator cannot tell which step hangs, or takes a finished one for it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildWriteTarget, plain, Shard } from '#engine/machine/testing/family-shard'
import { listStepsToWire } from './step-listing.ts'

test('a reported step is listed until it has an outcome, and after its attempt has timed out', () => {
  const shard = new Shard()
  const definition = { ...plain, retry: { ...plain.retry, maxAttempts: 1 } }
  shard.apply({ type: 'CreateTask', ...buildWriteTarget('job'), definition })
  shard.grant('job', 'worker')
  const { key, number: task, lease } = shard.task('job')
  const { token = 0, grantedAtMs = 0 } = lease ?? {}
  const list = (): string[] =>
    listStepsToWire(shard.task('job'), false).map(({ name, state }) => `${name} ${state}`)
  const steps = ['a', 'b'].map((name, at) => ({ name, startedAtMs: grantedAtMs + at }))
  const items = [{ task, token, started: true, output: { done: 0, total: 0, log: [], steps } }]
  shard.apply({ type: 'TouchLeases', sessionId: 1, items })
  assert.deepEqual(list(), ['a STEP_STATE_RUNNING', 'b STEP_STATE_RUNNING'])

  const blank = { result: new Uint8Array(0), error: '', errorType: '', task: '', log: [] }
  const times = { startedAtMs: grantedAtMs, endedAtMs: grantedAtMs + 5 }
  const step = { ...blank, ...times, name: 'a', kind: 'RUN', state: 'COMPLETED' } as const
  shard.apply({ type: 'SaveStep', key, token, step, child: undefined })
  shard.run('job', 'TIMED_OUT')
  assert.deepEqual(list(), ['a STEP_STATE_COMPLETED', 'b STEP_STATE_TIMED_OUT'])

  shard.apply({ type: 'RetryTask', ...buildWriteTarget('job'), fireAtMs: 0, renewsKey: true })
  assert.deepEqual(list(), [])
})
