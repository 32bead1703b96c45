// Tests how a stored retry policy becomes an executor's rules. A failure means that a response is
// treated differently from what the user has asked for.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AttemptReport } from '#engine/delivery/attempt'
import { decodeSpec, encodeSpec, type SpecRetry } from '#engine/shard/codec/task-spec'
import { lateRetry, MemoryShard, TestTime } from '#engine/testing/memory-shard'
import type { TaskRecord } from '#machine'
import { buildAttemptRules, defaultRules, snoozeIfUnsent } from './retry-policy.ts'

const noBytes = new Uint8Array(0)

function convert(policy: Partial<SpecRetry>) {
  const retryPolicy = { ignoreRetryAfter: false, maxRetryAfter: null, rules: [], ...policy }
  const spec = { target: {}, payload: noBytes, contentType: '', labels: {}, metadata: {} }
  return buildAttemptRules(decodeSpec(encodeSpec({ ...spec, retryPolicy })))
}

test('a policy bounds or ignores the delays that receivers ask for', () => {
  assert.deepEqual(convert({}), defaultRules)
  const own = convert({ ignoreRetryAfter: true, maxRetryAfter: { seconds: 7, nanos: 0 } })
  const expected = { honoursRetryAfter: false, retryAfterMaxMs: 7_000, snoozeMaxMs: 7_000 }
  assert.deepEqual(own, { rules: [], ...expected })
})

test('each stored action keeps its meaning, and a single status matches only itself', () => {
  const rule = {
    httpStatuses: [{ first: 404, last: 0 }],
    kinds: [2],
    errorTypes: [],
    backoff: null,
  }
  const { rules } = convert({ rules: [0, 1, 2, 3, 4, 5].map((action) => ({ ...rule, action })) })
  assert.deepEqual(
    rules.map(({ action }) => action),
    ['RETRY', 'RETRY', 'FAIL', 'THROTTLE', 'DISABLE_TARGET', 'SUCCEED'],
  )
  assert.deepEqual(
    [rules[0]?.statuses, rules[0]?.kinds],
    [[{ first: 404, last: 404 }], ['TIMEOUT']],
  )
})

test('the wait of an at-most-once task that cannot connect doubles up to its maximum', () => {
  const shard = new MemoryShard(new TestTime())
  const retry = { ...lateRetry, minBackoffMs: 100, maxBackoffMs: 500 }
  shard.create('once', 1, { guarantee: 'AT_MOST_ONCE', retry })
  const refused = { outcome: 'FAILED_RETRYABLE', details: { kind: 'CONNECT' } } as AttemptReport
  const waitsMs = [0, 1, 2, 3].map((snoozeCount) => {
    const task = { ...shard.read('once-0'), extra: { snoozeCount } } as TaskRecord
    return snoozeIfUnsent(task, refused).backoffMs
  })
  assert.deepEqual(waitsMs, [100, 200, 400, 500])
})
