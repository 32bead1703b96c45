// A failure means that a job whose grant was lost stays leased to a worker that never got it.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { DoubtfulLeases } from './doubtful-leases.ts'

test('a renewal that overtakes a lost grant does not end the search for it', () => {
  const shard = 1 as RaftGroupId
  const doubts = new DoubtfulLeases()
  doubts.awaitLostGrant(shard, 15_000)
  doubts.settle(shard, 1)
  assert.deepEqual([...doubts.listShards()], [shard])
  doubts.settle(shard, 15_000)
  assert.deepEqual([...doubts.listShards()], [])
})
