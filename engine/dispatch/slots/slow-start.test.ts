// Tests the slow start after a pause. A failure means that resuming a cluster sends hours of
// backlog at once.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { SlowStart, slowStartMs, slowStartPerSecond } from './slow-start.ts'

test('after a pause, the rate of attempts doubles each second until it is unlimited', () => {
  const clock = new FrozenClock()
  let resumedMs = 0
  const rate = new SlowStart(clock, () => resumedMs)
  assert.equal(rate.room(clock.monotonicMs()), Infinity)
  // Attempts from before the pause must not count against the rate, or nothing would start for many
  // seconds.
  for (let i = 0; i < 100_000; i += 1) rate.started()
  resumedMs = clock.wallMs()
  /** Simulates one second, starting as many attempts as allowed every 10 ms. */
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
  rate.recordHeldBack()
  assert.equal(rate.endPass(), 100, 'it is looked at again')
  assert.equal(rate.endPass(), 0, 'unless nothing was held back')
  clock.pass(slowStartMs)
  assert.equal(rate.room(clock.monotonicMs()), Infinity)
})

test('an idle time within the slow start saves up no burst, and a higher rate waits less', () => {
  const clock = new FrozenClock()
  const resumedMs = clock.wallMs()
  const rate = new SlowStart(clock, () => resumedMs)
  rate.room(clock.monotonicMs())
  clock.pass(900)
  assert.equal(rate.room(clock.monotonicMs()), slowStartPerSecond / 10)
  clock.pass(5_000)
  rate.recordHeldBack()
  assert.equal(Math.round(rate.endPass()), 31, 'it takes this long to earn 200 starts')
})

test('a resume time from a clock that was far ahead slows nothing', () => {
  const clock = new FrozenClock()
  const rate = new SlowStart(clock, () => clock.wallMs() + 3_600_000)
  assert.equal(rate.room(clock.monotonicMs()), Infinity)
})
