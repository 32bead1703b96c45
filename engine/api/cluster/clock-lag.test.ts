// Tests the reported lag of a shard's clock. A failure means that an idle cluster is reported as
// late, or that a late one is not.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clockLagMs } from '#engine/cluster/metadata/node-status'

const counts = { live: 1, ready: 0, leases: 0 }

test('a clock is late for what is due, and only for that', () => {
  const lag = (clockMs: number, dueMs?: number) => clockLagMs({ clockMs, dueMs, ...counts }, 9_000)
  assert.equal(lag(0), 0)
  assert.equal(lag(0, 9_500), 0)
  assert.equal(lag(0, 8_000), 1_000)
  assert.equal(lag(8_600, 8_000), 400)
})
