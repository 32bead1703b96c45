// Tests how a node judges its clock against its peers'. A failure means that a leader with a wrong
// clock silently delays its tasks, or that a node with a correct clock yields to wrong ones.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import { ClockQuorum } from '#engine/leader/clock-quorum'
import { clockOffsetMsMax, measureClockSkew } from './clock-health.ts'

/** Node 1 and its peers, with wall clocks that the test sets. */
class Fixture {
  monotonicMs = 1_000_000
  private wallAheadMs = 0
  private readonly clock: Clock = {
    monotonicMs: () => this.monotonicMs,
    wallMs: () => this.monotonicMs + this.wallAheadMs,
    after: () => ({ cancel: () => {} }),
    soon: () => {},
  }
  private readonly quorum = new ClockQuorum(1 as NodeId, this.clock)
  readonly measure: () => number

  constructor(nodes: number) {
    const ids = Array.from({ length: nodes }, (_, i) => (i + 1) as NodeId)
    this.measure = () => measureClockSkew(this.quorum, ids)
  }

  jump(ms: number): void {
    this.wallAheadMs += ms
  }

  /** Simulates ping replies from nodes 2, 3 and so on, whose clocks are ahead by these amounts. */
  hear(aheads: readonly number[], roundTripMs = 1): void {
    for (const [i, aheadMs] of aheads.entries()) {
      const receivedMs = this.monotonicMs
      const peerWallMs = receivedMs - roundTripMs / 2 + aheadMs
      const ping = { sentMs: receivedMs - roundTripMs, receivedMs, peerWallMs }
      this.quorum.observe((i + 2) as NodeId, ping)
    }
  }
}

describe('a wrong clock is noticed by its own node (CLOCK-4)', () => {
  for (const jumpMs of [clockOffsetMsMax * 2, -clockOffsetMsMax * 2, 3_600_000]) {
    test(`a jump of ${jumpMs} ms is noticed at once`, () => {
      const fixture = new Fixture(3)
      fixture.hear([0, 3])
      assert.equal(fixture.measure(), 0)
      fixture.jump(jumpMs)
      assert.notEqual(fixture.measure(), 0)
      assert.ok(Math.abs(fixture.measure() - jumpMs) < 5, `${fixture.measure()} ms`)
      fixture.jump(-jumpMs)
      assert.equal(fixture.measure(), 0)
    })
  }

  test('neither one wrong peer nor two that disagree make our clock count as wrong', () => {
    const fixture = new Fixture(3)
    fixture.hear([60_000, 0])
    assert.equal(fixture.measure(), 0)
    const between = new Fixture(3)
    between.hear([60_000, -60_000])
    assert.equal(between.measure(), 0)
  })

  test('it takes a majority of all nodes, not only of those that answer', () => {
    const fixture = new Fixture(5)
    fixture.hear([60_000, 60_000])
    assert.equal(fixture.measure(), 0)
    fixture.hear([60_000, 60_000, 60_000])
    assert.notEqual(fixture.measure(), 0)
  })

  test('an offset within the uncertainty of a slow response is ignored', () => {
    const fixture = new Fixture(3)
    fixture.hear([clockOffsetMsMax * 2, clockOffsetMsMax * 2], clockOffsetMsMax * 3)
    assert.equal(fixture.measure(), 0)
  })
})
