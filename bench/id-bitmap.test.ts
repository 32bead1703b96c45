// Tests the bitmap that records which tasks a benchmark delivered. A failure means that a run that
// lost tasks could be published as valid.

import assert from 'node:assert/strict'
import test from 'node:test'
import { computePercentiles, computeSpread } from './distribution.ts'
import { IdBitmap } from './id-bitmap.ts'

// If this broke, a lost task could hide behind one that came twice or that nobody registered.
test('lost, repeated and foreign ids are told apart', () => {
  const bitmap = new IdBitmap('t-', 70)
  for (let n = 0; n < 70; n += 1) if (n !== 0 && n !== 31 && n !== 69) bitmap.mark(`t-${n}`)
  for (const id of ['t-5', 't-5', 't-64', 't-70', 't--1', 't-1.5', 'u-31', 't-x']) bitmap.mark(id)
  assert.deepEqual(bitmap.exactness(), {
    expected: 70,
    lost: 3,
    duplicates: 3,
    strangers: 5,
    firstLost: ['t-0', 't-31', 't-69'],
  })
})

// If this broke, a schedule that ran twice in one minute and not in the next would count as right.
test('each run of a schedule is expected', () => {
  const runs = new IdBitmap('s-', 2, ['@1', '@2'])
  for (const id of ['s-0@1', 's-1@1', 's-0@1', 's-1@2', 's-0@3', 's-0']) runs.mark(id)
  const { lost, duplicates, strangers, firstLost } = runs.exactness()
  assert.deepEqual({ lost, duplicates, strangers }, { lost: 1, duplicates: 1, strangers: 2 })
  assert.deepEqual(firstLost, ['s-0@2'])
})

// If this broke, the bit of id 31 or 63 would be taken for another one (signed shifts).
test('each of a few hundred ids is lost alone', () => {
  for (let lost = 0; lost < 200; lost += 1) {
    const bitmap = new IdBitmap('', 200)
    for (let n = 0; n < 200; n += 1) if (n !== lost) bitmap.mark(String(n))
    const { firstLost, duplicates } = bitmap.exactness()
    assert.deepEqual({ firstLost, duplicates }, { firstLost: [String(lost)], duplicates: 0 })
  }
})

// If this broke, every published percentile would be wrong.
test('percentiles are of the nearest rank', () => {
  const values = Array.from({ length: 1_000 }, (_, i) => 1_000 - i)
  assert.deepEqual(computePercentiles(values), { p50: 500, p99: 990, p999: 999, max: 1_000 })
  assert.deepEqual(computePercentiles([7]), { p50: 7, p99: 7, p999: 7, max: 7 })
  assert.deepEqual(computeSpread([3, 1, 2]), { median: 2, min: 1, max: 3 })
  assert.deepEqual(computeSpread([4, 1]), { median: 2.5, min: 1, max: 4 })
})
