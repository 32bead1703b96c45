// Tests what a backfill remembers of its count. A failure means that it repeats a finished run,
// leaves out a missing one, or cannot save its progress.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { resourceLimits } from '#engine/catalog/resource-table'
import {
  addCoveredTimes,
  computeRangesMax,
  type Coverage,
  coveredRangesMax,
  isCovered,
  wasCountedAsOpen,
} from './covered-ranges.ts'

function count(times: number[], open: ReadonlySet<number>, pageSize: number, rangesMax: number) {
  let coverage: Coverage = {}
  for (let at = 0; at < times.length; at += pageSize) {
    const page = { previousMs: times[at - 1], times: times.slice(at, at + pageSize), open }
    coverage = addCoveredTimes(coverage, page, rangesMax)
  }
  return coverage
}

test('the ranges cover no open time, and all others while they fit (SCHEDULE-25)', () => {
  const prng = createPrng(1)
  const oldestFirst = Array.from({ length: 40 }, (_, at) => at * 1_000)
  for (let round = 0; round < 200; round += 1) {
    const newestFirst = prng.pick([false, true])
    const times = newestFirst ? oldestFirst.toReversed() : oldestFirst
    const open = new Set(times.filter(() => prng.range(0, 3) === 0))
    const listOpen = (coverage: Coverage): number[] =>
      times.filter((timeMs) => wasCountedAsOpen({ ...coverage, newestFirst }, timeMs))
    const all = count(times, open, prng.range(1, 10), Infinity)
    assert.deepEqual(listOpen(all), [...open])
    assert.deepEqual(all, count(times, open, times.length, Infinity), 'pages split no range')
    const few = count(times, open, prng.range(1, 10), 3)
    assert.deepEqual(few.covered, all.covered?.slice(0, 3))
    const lostAt = times.findIndex((timeMs) => !open.has(timeMs) && !isCovered(few, timeMs))
    const noted = lostAt < 0 ? times : times.slice(0, lostAt)
    assert.deepEqual(
      listOpen(few),
      noted.filter((timeMs) => open.has(timeMs)),
    )
  }
})

test('the ranges give way to overrides that fill the record', () => {
  const overrides = new Uint8Array(resourceLimits.valueBytesMax - 1_000)
  const counts = [{}, { overrides }].map((details) => computeRangesMax({ details }, 0))
  assert.deepEqual(counts, [coveredRangesMax, 0])
})
