// Tests what a backfill remembers of its count. A failure means that it repeats a finished run,
// leaves out a missing one, or cannot save its progress.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { resourceLimits } from '#engine/catalog/resource-table'
import {
  addCoveredTimes,
  computeRangesMax,
  type CoveredRange,
  coveredRangesMax,
  isCovered,
} from './covered-ranges.ts'

function count(times: number[], open: ReadonlySet<number>, pageSize: number, rangesMax: number) {
  let ranges: CoveredRange[] = []
  for (let at = 0; at < times.length; at += pageSize) {
    const page = { previousMs: times[at - 1], times: times.slice(at, at + pageSize), open }
    ranges = addCoveredTimes(ranges, page, rangesMax)
  }
  return ranges
}

test('the ranges cover no open time, and all others while they fit (SCHEDULE-25)', () => {
  const prng = createPrng(1)
  const oldestFirst = Array.from({ length: 40 }, (_, at) => at * 1_000)
  for (let round = 0; round < 200; round += 1) {
    const times = prng.pick([oldestFirst, oldestFirst.toReversed()])
    const open = new Set(times.filter(() => prng.range(0, 3) === 0))
    const all = count(times, open, prng.range(1, 10), Infinity)
    assert.deepEqual(new Set(times.filter((timeMs) => !isCovered(all, timeMs))), open)
    assert.deepEqual(all, count(times, open, times.length, Infinity), 'pages split no range')
    assert.deepEqual(count(times, open, prng.range(1, 10), 3), all.slice(0, 3))
  }
})

test('the ranges give way to overrides that fill the record', () => {
  const overrides = new Uint8Array(resourceLimits.valueBytesMax - 1_000)
  const counts = [{}, { overrides }].map((details) => computeRangesMax({ details }))
  assert.deepEqual(counts, [coveredRangesMax, 0])
})
