// Tests the statistics of disk write times. A failure means that a healthy disk or the wrong node
// is reported as slow.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WriteTimes } from './write-times.ts'

function timesAt(): { at: { nowMs: number }; times: WriteTimes } {
  const at = { nowMs: 0 }
  const after = (): { cancel: () => void } => ({ cancel: () => {} })
  const clock = { monotonicMs: () => at.nowMs, wallMs: () => 0, after, soon: () => {} }
  return { at, times: new WriteTimes(clock) }
}

function isAbout(found: number | undefined, ms: number): void {
  assert.ok(found !== undefined && Math.abs(found - ms) <= ms / 50, `${found} is not about ${ms}`)
}

test('the p99 ignores one slow write in a hundred, but not two', () => {
  const { times } = timesAt()
  assert.equal(times.p99Ms(), undefined)
  for (let i = 0; i < 99; i += 1) times.add(0.25)
  times.add(80)
  isAbout(times.p99Ms(), 0.25)
  times.add(80)
  isAbout(times.p99Ms(), 80)
})

test('write times older than a minute are forgotten', () => {
  const { at, times } = timesAt()
  times.add(500)
  at.nowMs = 30_000
  times.add(2)
  isAbout(times.p99Ms(), 500)
  at.nowMs = 70_000
  isAbout(times.p99Ms(), 2)
  at.nowMs = 100_000
  assert.equal(times.p99Ms(), undefined)
})
