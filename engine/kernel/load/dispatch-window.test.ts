// Tests the dispatch window. A failure means that calls queue behind a burst, or that a slow disk
// or a stuck shard holds up due tasks.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { DispatchWindow } from './dispatch-window.ts'
import { loadLimits } from './load-limits.ts'

function start() {
  const seen = { nowMs: 0, wakeCount: 0 }
  const window = new DispatchWindow({
    clock: { ...systemClock, monotonicMs: () => seen.nowMs },
    batchSize: () => 100,
    onRoom: () => void (seen.wakeCount += 1),
  })
  return { seen, window, one: window.createSlots(), other: window.createSlots() }
}

test('it grows while it is used and the thread has time, and shrinks to one batch', () => {
  const { window, one } = start()
  const sizeAfter = (utilization: number, used = window.size): number => {
    one.release(one.reserve(Infinity) - used)
    one.release(used)
    window.resize(utilization)
    return window.size
  }
  assert.deepEqual(
    [0, 0.3, 0.53, 1].map((busy) => sizeAfter(busy)),
    [150, 225, 225, 119],
  )
  assert.equal(sizeAfter(0, 5), 100)
  window.resize(1, 300)
  assert.equal(window.size, 400, 'PEAK-4')
})

test('PEAK-4: a shard waits for the batch of another, unless that one is stuck', () => {
  const { seen, one, other } = start()
  assert.deepEqual([one.reserve(500), other.reserve(500)], [100, 0])
  one.release(100)
  assert.deepEqual([seen.wakeCount, other.reserve(500), one.reserve(500)], [1, 100, 0])
  seen.nowMs += loadLimits.batchMsMax
  assert.equal(one.reserve(500), 100)
})
