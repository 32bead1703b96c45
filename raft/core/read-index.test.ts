// Checks that a linearizable read is confirmed by a heartbeat sent after it arrived, and never by
// an earlier one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LogIndex } from '#base/brand'
import { PendingReads } from './read-index.ts'

test('a heartbeat confirms the reads that came before it, and no later one (PITFALL-14)', () => {
  const reads = new PendingReads(1)
  const heartbeatAfter = (requestId: number): number => {
    reads.register({ requestId, from: 0 }, 5 as LogIndex)
    return reads.closeContext()
  }
  const confirmedBy = (context: number): number[] =>
    reads.takeConfirmed(context).map(({ requestId }) => requestId)
  const [first, second] = [heartbeatAfter(1), heartbeatAfter(2)]
  assert.deepEqual(confirmedBy(first), [1])
  assert.deepEqual(confirmedBy(second), [2])
})
