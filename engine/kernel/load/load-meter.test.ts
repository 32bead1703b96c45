// Tests what a peak is, and what follows from it. A failure means that an idle node postpones work,
// that a long peak fills the store, or that a small producer waits for somebody else's burst.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { loadLimits } from './load-limits.ts'
import { LoadMeter } from './load-meter.ts'
import { ProducerWait } from './producer-wait.ts'
import { RemovalBudget } from './removal-budget.ts'

function measure({
  seconds = 3,
  utilization = 1,
  perSecond = 1_000,
  delayMs = 5_000,
  createdBatches = 0,
  flushes = 0,
  entries = 0,
}): LoadMeter {
  let nowMs = 0
  const load = new LoadMeter({ ...systemClock, monotonicMs: () => nowMs })
  for (nowMs = 1_000; nowMs <= seconds * 1_000; nowMs += 1_000) {
    load.noteStarts(perSecond, delayMs)
    load.sample({ utilization, createdBatches, flushes, entries })
  }
  return load
}

test('PEAK-1, PEAK-2: only a busy thread with many late starts postpones work, and not for ever', () => {
  assert.equal(measure({}).defers('interruptible'), true)
  for (const scene of [
    { utilization: 0.3 },
    { perSecond: 10 },
    { delayMs: 50 },
    { seconds: 250 },
  ]) {
    assert.equal(measure(scene).defers('interruptible'), false, JSON.stringify(scene))
  }
})

test('PEAK-2: a burst may borrow most of its bounds, and a lasting load must repay', () => {
  const debts = { flushes: 0.5, entries: 1 }
  assert.equal(measure({ ...debts, seconds: 45 }).defers('repayment'), true)
  for (const scene of [{ flushes: 0.95 }, { seconds: 220 }, { perSecond: 0 }]) {
    assert.ok(measure({ ...debts, ...scene }).upkeepRatio > 1, JSON.stringify(scene))
  }
})

test('PEAK-1: a peak outlasts one long turn in which no task starts', () => {
  let nowMs = 0
  const load = new LoadMeter({ ...systemClock, monotonicMs: () => nowMs })
  const peaks = [500, 0, 500, 0, 0, 0].map((count) => {
    nowMs += 600
    load.noteStarts(count, 5_000)
    load.sample({ utilization: 1, flushes: 0, entries: 0 })
    return load.isPeak
  })
  assert.deepEqual(peaks, [true, true, true, true, true, false])
})

test('PEAK-8: upkeep rises gradually after a peak, unless the flushes are near their bound', () => {
  const listRatios = (flushes: number): number[] => {
    let nowMs = 0
    const load = new LoadMeter({ ...systemClock, monotonicMs: () => nowMs })
    return Array.from({ length: 150 }, (_, second) => {
      nowMs += 1_000
      if (second < 30) load.noteStarts(1_000, 5_000)
      load.sample({ utilization: second < 30 ? 0.7 : 0.4, flushes, entries: 1 })
      if (second % 50 === 49) assert.equal(load.isUpkeepFree, second === 149)
      return load.upkeepRatio
    })
  }
  const ratios = listRatios(0.5)
  assert.ok(ratios.every((ratio, at) => ratio - (ratios[at - 1] ?? 0) < 0.1))
  assert.deepEqual([ratios[45]?.toFixed(1), ratios.at(-1)], ['0.6', loadLimits.upkeepRatioMax])
  assert.ok(Math.min(...listRatios(0.95)) > 1)
})

test('steps grow apart while a peak saturates the thread', () => {
  const { passIntervalMs, peakPassIntervalMs, batchMsMax } = loadLimits
  const steps = [0.3, 0.6, 1].map(
    (utilization) => measure({ seconds: 20, utilization }).passIntervalMs,
  )
  assert.deepEqual(steps, [passIntervalMs, peakPassIntervalMs, batchMsMax])
  assert.equal(measure({ seconds: 20, createdBatches: 16 }).passIntervalMs, 50, 'PEAK-4')
})

test('PEAK-5: removals stop in a peak, and keep pace with finishing tasks if it lasts', () => {
  const limits = [{ utilization: 0 }, {}, { seconds: 121 }, { seconds: 250 }].map((scene) => {
    const budget = new RemovalBudget(measure(scene))
    budget.noteFinished(100)
    return budget.limit
  })
  assert.deepEqual(limits, [100 + loadLimits.removalsPerEntry, 0, 25, 100])
})

test('PEAK-6: producers wait only if they outrun a saturated node, and the setting is on', () => {
  const waits = ({ utilization = 1, createdCount = 1_000, isEnabled = true }): boolean => {
    const wait = new ProducerWait(measure({ utilization }))
    wait.noteStarts(1_000)
    wait.noteCreations(createdCount)
    wait.adjust(isEnabled)
    return wait.msPerTask > 0
  }
  const scenes = [{}, { utilization: 0.6 }, { createdCount: 500 }, { isEnabled: false }]
  assert.deepEqual(scenes.map(waits), [true, false, false, false])
})
