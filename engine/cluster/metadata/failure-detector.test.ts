// Tests the failure detector. A failure means that a node's death in a new cluster stops backups
// and notifications, or that a new leader declares nodes down before they could contact it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { systemClock } from '#base/clock'
import { createTicker } from '#engine/testing/job-ticker'
import { FailureDetector } from './failure-detector.ts'
import { allHealthy, type Note } from './journal.ts'

test('a new leader records levels at once, and silence only after it has settled', async () => {
  let nowMs = 0
  let health = allHealthy
  const detector = new FailureDetector({
    client: {
      propose: async (command) => {
        health = (command as Note).signs ?? health
        return undefined as never
      },
    },
    clock: { ...systemClock, monotonicMs: () => nowMs, wallMs: () => nowMs },
    leads: () => true,
    health: () => health,
    nodes: () => [1, 2],
    isAlive: (node) => node === 1,
    levelOf: () => 7,
    offsetMs: () => 0,
  })
  const tick = createTicker({ monotonicMs: () => nowMs }, detector.backgroundJobs())
  const levels = [1, 2].map((node) => ({ node, level: 7 }))
  for (const [atMs, down] of [
    [0, []],
    [4_000, []],
    [5_000, [2]],
  ] as const) {
    nowMs = atMs
    tick()
    await turn()
    assert.deepEqual(health, { down, skewed: [], levels }, `at ${atMs} ms`)
  }
})
