// Tests background jobs that run only on the metadata leader. A failure means that a follower does
// the metadata leader's work, or a failed round stops the node.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createTicker } from '#engine/testing/job-ticker'
import { nextTurn, FrozenClock } from '#engine/testing/solo-raft-group'
import { createLeaderJob } from './leader-job.ts'

test('an enabled job runs only on the leader, and again after a failed round', async () => {
  let [leads, isEnabled] = [false, false]
  const warnings: string[] = []
  const run = () => Promise.reject(new Error('the shard has no leader'))
  const job = createLeaderJob(
    { leads: () => leads, warn: (message) => warnings.push(message) },
    { name: 'job', failure: 'it failed', isEnabled: () => isEnabled, run },
  )
  const tick = createTicker(new FrozenClock(), [job])
  const counts: number[] = []
  for ([leads, isEnabled] of [
    [false, true],
    [true, false],
    [true, true],
    [true, true],
  ] as const) {
    tick()
    await nextTurn()
    counts.push(warnings.length)
  }
  assert.deepEqual(counts, [0, 0, 1, 2])
})
