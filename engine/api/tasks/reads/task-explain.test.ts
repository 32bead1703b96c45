// Checks the times in a task's explanation. A failure means that an operator expects a retry at the
// wrong time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { buildWriteTarget, plain, Shard } from '#engine/machine/testing/family-shard'
import { explainCurrentState } from './task-explain.ts'

test("STEP-15: the end of a sleep is not given as the end of its neighbour's backoff", () => {
  const shard = new Shard()
  shard.apply({ type: 'CreateTask', ...buildWriteTarget('job'), definition: plain })
  shard.grant('job', 'worker')
  const { key, lease } = shard.task('job')
  const blank = { result: new Uint8Array(0), error: '', errorType: '', task: '', log: [] }
  for (const given of [
    { name: 'nap', kind: 'SLEEP', state: 'WAITING', endedAtMs: 5_000 },
    { name: 'mail', kind: 'RUN', state: 'RETRYING', endedAtMs: 1_000 },
  ] as const) {
    const step = { ...blank, ...given, startedAtMs: 1_000 }
    shard.apply({ type: 'SaveStep', key, token: lease?.token ?? 0, step, child: undefined })
  }
  shard.run('job', 'FAILED_RETRYABLE', { backoffMs: 8_000 })
  const moment = { clockMs: 1_000, presentMs: 1_000, pause: undefined, hold: undefined }
  const [finding] = explainCurrentState(shard.task('job'), moment)
  assert.deepEqual(finding?.time, toTimestamp(9_000))
  assert.match(finding?.message ?? '', /"mail".*another branch continues at .*:05\.000Z/)
})
