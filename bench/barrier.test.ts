// Tests the barrier that keeps two benchmark runs in step. A failure means that two versions are
// measured at different times, or that a run waits forever.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Barrier } from './barrier.ts'

test('both runs get the larger proposal of each round', async () => {
  const barrier = new Barrier(2)
  const propose = async (first: number, second: number): Promise<number[]> => [
    await barrier.agreeOnMax(first),
    await barrier.agreeOnMax(second),
  ]
  for (const agreed of await Promise.all([propose(7, 2), propose(9, 1)])) {
    assert.deepEqual(agreed, [9, 2])
  }
})

test('a failure reaches a run that waits and one that comes later', async () => {
  for (const isWaiting of [true, false]) {
    const barrier = new Barrier(2)
    const waiting = isWaiting ? barrier.wait() : undefined
    barrier.abort(new Error('a node did not start'))
    await assert.rejects(waiting ?? barrier.wait(), /a node did not start/)
  }
})
