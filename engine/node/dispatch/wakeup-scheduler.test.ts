// Tests the order of a step. A failure means that one shard takes the whole dispatch window again
// and again, while the tasks of the others wait.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextTurn, systemClock } from '#base/clock'
import { WakeupScheduler } from './wakeup-scheduler.ts'

test('the shard that has waited longest goes first', async () => {
  const wakeups = new WakeupScheduler(systemClock, assert.ifError)
  const order: number[] = []
  for (const grantedAtMs of [2, 3, 1]) {
    wakeups.soon({ grantedAtMs, pump: () => void order.push(grantedAtMs) })
  }
  await nextTurn(systemClock)
  assert.deepEqual(order, [1, 2, 3])
})
