// Tests the per-queue rates of the last minute. A failure means that a healthy queue appears to
// fail, or that a busy one appears idle.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { measureChanged } from '#engine/machine/effects/measurements'
import { anyDefinition } from '#engine/testing/solo-shard'
import { buildInitialTask, type Lease } from '#machine'
import { bucketMaxMs, toDelayBucket, quantileMs } from './dispatch-delay.ts'
import { EntrySummary } from './entry-summary.ts'
import { QueueRateTracker, rateLimits } from './queue-rates.ts'
import { attempted, started } from './testing/sample-measurements.ts'

const startMs = 1_800_000_000_000

test('what is counted is of the last minute: a second older, and it is gone', () => {
  const book = new QueueRateTracker(startMs)
  for (let second = 0; second < 100; second += 1) {
    const atMs = startMs + second * 1_000
    book.note(new EntrySummary(atMs, [started(500), started(500)]))
  }
  const lastMs = startMs + 99_000
  assert.equal(book.readRates('shop', 'mail', lastMs).started, 120)
  assert.equal(book.readRates('shop', 'mail', lastMs + 30_000).started, 60)
  assert.equal(book.readRates('shop', 'mail', lastMs + rateLimits.windowMs).started, 0)
  assert.equal(book.readRates('shop', 'other', lastMs).started, 0)
  const delays = book.readRates('shop', 'mail', lastMs).lateness // released name
  const median = quantileMs(delays, 0.5) ?? 0
  assert.ok(median >= 500 && median < 600, `${median} ms`)
})

test('only attempts that failed are failures: not one that was never sent', () => {
  const book = new QueueRateTracker(startMs)
  for (const outcome of ['TIMED_OUT', 'LEASE_EXPIRED', 'SUCCEEDED', 'CANCELLED'] as const) {
    book.note(new EntrySummary(startMs, [attempted('http://a', 1, outcome)]))
  }
  for (const outcome of ['NOT_SENT', 'SNOOZED'] as const) {
    book.note(new EntrySummary(startMs, [{ ...started(0), type: 'released', outcome }]))
  }
  assert.equal(book.readRates('shop', 'mail', startMs).failed, 2)
})

test('buckets of dispatch delay: each value is at most its bucket, and more than the one before', () => {
  for (const ms of [0, 1, 2, 3, 10, 999, 1_000, 60_000, 3_600_000]) {
    const bucket = toDelayBucket(ms)
    assert.ok(bucketMaxMs(bucket) >= ms, `${ms} ms`)
    if (bucket > 0) assert.ok(bucketMaxMs(bucket - 1) <= ms, `${ms} ms`)
  }
  assert.equal(quantileMs([], 0.5), undefined)
})

test('of more queues than are followed the quietest is forgotten', () => {
  const book = new QueueRateTracker(startMs)
  for (let i = 0; i <= rateLimits.queuesMax; i += 1) {
    book.note(new EntrySummary(startMs + i, [{ ...started(0), queue: `q-${i}` }]))
  }
  assert.equal(book.readRates('shop', 'q-0', startMs).started, 0)
  assert.equal(book.readRates('shop', 'q-1', startMs).started, 1)
})

test('a worker that says that it has started does not start a second attempt', () => {
  const book = new QueueRateTracker(startMs)
  const fields = { key: 'shop/t', definition: { ...anyDefinition, queue: 'mail' } }
  const pending = buildInitialTask(
    { ...fields, requests: [], origin: undefined },
    { number: 1, atMs: 0 },
  )
  const lease = { worker: 'w-1', grantedAtMs: startMs } as Lease
  const claimed = { ...pending, state: 'CLAIMED', lease } as const
  const sink = { measurements: [] }
  measureChanged(sink, claimed, pending)
  measureChanged(sink, { ...claimed, state: 'RUNNING' }, claimed)
  book.note(new EntrySummary(startMs, sink.measurements))
  assert.equal(book.readRates('shop', 'mail', startMs).started, 1)
})
