// Tests when a node compacts its storage. A failure means that deleted tasks keep their space, or
// that a node spends its CPU on passes that free nothing.

import assert from 'node:assert/strict'
import test from 'node:test'
import { ReclaimPolicy } from './reclaim-policy.ts'

/** Returns the seconds at which a pass begins. Sizes are in mebibytes. */
function listPasses(
  isFull: boolean,
  samples: readonly (readonly [second: number, live: number, written: number])[],
): number[] {
  const policy = new ReclaimPolicy()
  return samples.flatMap(([second, live, written]) => {
    const sample = {
      nowMs: second * 1_000,
      liveBytes: live << 20,
      writtenBytes: written << 20,
      isFull,
    }
    if (!policy.observe(sample)) return []
    policy.recordPass(sample, sample.nowMs)
    return second
  })
}

test('SPACE-5: with enough space, only a large deletion starts a pass, and a rest follows', () => {
  assert.deepEqual(
    listPasses(false, [
      [0, 100, 100],
      [60, 95, 900],
      [120, 50, 900],
      [130, 0, 900],
      [150, 0, 900],
      [900, 0, 900],
    ]),
    [120, 150],
  )
})

test('a full disk gets a first pass, and one after every deletion or rewrite', () => {
  assert.deepEqual(
    listPasses(true, [
      [0, 100, 0],
      [10, 100, 0],
      [20, 99, 0],
      [30, 99, 1],
    ]),
    [0, 20, 30],
  )
})
