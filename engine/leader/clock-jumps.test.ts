// Tests how executors' sessions survive jumps of the shard's clock. A failure means that a live
// executor loses its leases, or that a dead one keeps them forever (LEADER-5).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { trackAdvance, type ClockJumpTracker, withReading } from './clock-jumps.ts'

const ttlMs = 3_000
const lossMaxMs = 1_000

/** A shard's clock and one session, as the machine keeps them. */
class Model {
  atMs = 500
  clockMs = 1_000_000
  expiresMs = this.clockMs + ttlMs
  renewedAtMs = this.atMs
  sparings = 0
  jumps: ClockJumpTracker | undefined

  advance(toMs: number): void {
    const to = { clockMs: toMs, atMs: this.atMs }
    const { spares, jumps } = trackAdvance(this.jumps, {
      from: this.clockMs,
      to,
      ttlMs,
      lossMaxMs,
    })
    this.jumps = jumps
    if (spares) this.expiresMs += toMs - this.clockMs
    if (spares) this.sparings += 1
    this.clockMs = toMs
  }

  renew(): void {
    if (this.jumps === undefined) return
    this.jumps = withReading(this.jumps, this, ttlMs)
    this.expiresMs = this.clockMs + ttlMs
    this.renewedAtMs = this.atMs
  }

  /** How much less time the session has left than it would have by the monotonic clock. */
  get lostMs(): number {
    return ttlMs - (this.atMs - this.renewedAtMs) - (this.expiresMs - this.clockMs)
  }
}

test('a session loses no more than time has passed, and the bound, however the clock jumps', async () => {
  const step = fc.record({
    passMs: fc.oneof(fc.nat(20), fc.nat(800)),
    leapMs: fc.oneof(fc.constant(0), fc.nat(30), fc.nat(2_500)),
    stands: fc.boolean(),
    renews: fc.boolean(),
  })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const model = new Model()
      let wallMs = model.clockMs
      model.advance(wallMs)
      for (const { passMs, leapMs, stands, renews } of steps) {
        model.atMs += passMs
        wallMs += passMs + leapMs
        if (!stands) model.advance(wallMs)
        // An executor that lives renews its session in time.
        if (renews || model.atMs - model.renewedAtMs > ttlMs / 3) model.renew()
        assert.ok(model.lostMs <= lossMaxMs, `${model.lostMs} ms lost`)
      }
    }),
    { numRuns: 2_000 },
  )
})

test('two jumps below the bound add up, also across the end of a window', () => {
  const model = new Model()
  const pass = (passMs: number, jumpMs: number): void => {
    model.atMs += passMs
    model.advance(model.clockMs + passMs + jumpMs)
  }
  pass(0, 0)
  pass(ttlMs - 100, 0)
  model.renew()
  pass(0, 0.6 * lossMaxMs)
  pass(100, 0)
  pass(0, 0.6 * lossMaxMs)
  assert.ok(model.lostMs <= lossMaxMs, `${model.lostMs} ms lost`)
})

test('clocks that drift apart extend no session: a dead one expires', () => {
  const model = new Model()
  model.advance(model.clockMs)
  const beforeMs = model.expiresMs
  // The shard's clock runs 0.1% fast for an hour.
  for (let i = 0; i < 3_600; i += 1) {
    model.atMs += 999
    model.advance(model.clockMs + 1_000)
  }
  assert.equal(model.sparings, 1, 'the first of the term')
  assert.equal(model.expiresMs, beforeMs)
})
