// Tests the slack of a token bucket. A failure means that a backlog under a small burst stays below
// its rate, because tokens are lost whenever the node or the network is a little late.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TokenBucket } from './token-bucket.ts'

/** Returns the tokens that an empty bucket with a burst of one has after this time. */
function fillFor(ms: number, ratePerSecond: number, unspent = 0): number {
  const bucket = new TokenBucket(0)
  bucket.tokens = 0
  bucket.refill({ ratePerSecond, burst: 1, concurrentMax: Infinity, slowStartMs: 0 }, ms, unspent)
  return Math.round(100 * bucket.tokens) / 100
}

test('a high rate loses nothing while its coordinator stalls for a tenth of a second', () => {
  assert.deepEqual([fillFor(100, 1_000), fillFor(200, 1_000)], [100, 100])
})

test('a low rate loses nothing if its token is taken 20 ms late', () => {
  assert.deepEqual([fillFor(220, 5), fillFor(400, 5)], [1.1, 1.1])
})

test('LIMIT-20: only the permits of the last 50 ms may be unspent beside a full bucket', () => {
  assert.deepEqual([fillFor(100, 1_000, 50), fillFor(100, 1_000, 80)], [100, 70])
})
