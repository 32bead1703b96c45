// If this breaks: whoever resumes a cluster sends all that has waited for hours in one moment.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StandingClock } from '#engine/testing/solo-raft-group'
import { SlowStart, slowStartMs, slowStartPerSecond } from './slow-start.ts'

test('behind a pause attempts begin slowly, twice as many each second, then as they can', () => {
  const clock = new StandingClock()
  let resumedMs = 0
  const rate = new SlowStart(clock, () => resumedMs)
  assert.equal(rate.room(clock.monotonicMs()), Infinity)
  // What began before the pause is not made up for: nothing would start for many seconds.
  for (let i = 0; i < 100_000; i += 1) rate.started()
  resumedMs = clock.wallMs()
  /** Starts what it may, every 10 ms of a second. */
  const second = (): number => {
    let started = 0
    for (let i = 0; i < 100; i += 1) {
      clock.pass(10)
      for (let room = rate.room(clock.monotonicMs()); room > 0; room -= 1) {
        rate.started()
        started += 1
      }
    }
    return started
  }
  const first = second()
  assert.ok(first <= slowStartPerSecond * 1.15, `${first} in the first second`)
  assert.ok(first >= slowStartPerSecond * 0.9, `${first} in the first second`)
  const next = second()
  assert.ok(Math.abs(next / first - 2) < 0.2, `${first}, then ${next}`)
  rate.heldBack()
  assert.equal(rate.endStep(), 100, 'it is looked at again')
  assert.equal(rate.endStep(), 0, 'unless nothing was held back')
  clock.pass(slowStartMs)
  assert.equal(rate.room(clock.monotonicMs()), Infinity)
})
