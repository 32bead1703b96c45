// Tests rate and concurrency limits across shards. A failure means that a queue exceeds its limit,
// or that its tasks wait forever.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import * as fc from '#fast-check'
import { listSeeds } from '#seeds'
import {
  LimitSimulation,
  type LimitWorld,
  createSingleLimitView,
  simulatedScopes,
  createTaskWithKey,
  tryStart,
} from '../testing/limit-simulation.ts'
import { GrantLimits } from './grant-limits.ts'
import { allowanceLimits, RateLimiterHome } from './rate-limiter.ts'

const { queue: place } = simulatedScopes
const home = 1 as RaftGroupId

const free = Number.POSITIVE_INFINITY

const worlds = fc.record({
  shards: fc.integer({ min: 1, max: 16 }),
  tasks: fc.integer({ min: 1, max: 400 }),
  seed: fc.integer({ min: 0, max: 2 ** 31 }),
  lost: fc.constantFrom(0, 0, 50, 300),
  homeChangesAt: fc.constantFrom(0, 0, 1_000, 4_000),
})

test('what is in flight stays within the concurrency, and all of it runs (B2-B4)', async () => {
  const run = async (
    world: Omit<LimitWorld, 'view' | 'runMs'>,
    concurrentMax: number,
  ): Promise<void> => {
    const limit = { ratePerSecond: free, burst: 1, concurrentMax, slowStartMs: 0 }
    const runMs = 15_000 + (world.tasks / concurrentMax) * 1_500
    const play = new LimitSimulation({ ...world, view: createSingleLimitView(limit), runMs })
    await play.run()
    assert.ok(play.peak <= concurrentMax, `${play.peak} in flight`)
    if (world.lost <= 50) assert.equal(play.countWaiting(), 0, 'all were started')
  }
  await fc.assert(fc.asyncProperty(worlds, fc.integer({ min: 1, max: 40 }), run), { numRuns: 25 })
})

test('a limit below the number of shards goes around them', async () => {
  const limit = { ratePerSecond: free, burst: 1, concurrentMax: 1, slowStartMs: 0 }
  const world = { shards: 4, tasks: 4_000, seed: 3, lost: 0, homeChangesAt: 0, runMs: 40_000 }
  const play = new LimitSimulation({ ...world, view: createSingleLimitView(limit) })
  await play.run()
  assert.ok(Math.min(...play.startedOf) >= 15, `${play.startedOf.join(', ')} of the shards`)
})

test('starts in any span stay within the rate and one bucket (LIMIT-1)', async () => {
  const run = async (world: Omit<LimitWorld, 'view' | 'runMs'>, rate: number): Promise<void> => {
    const limit = { ratePerSecond: rate, burst: 5, concurrentMax: free, slowStartMs: 0 }
    const runMs = 5_000 + (world.tasks / rate) * 2_000
    const play = new LimitSimulation({ ...world, view: createSingleLimitView(limit), runMs })
    await play.run()
    assertRate(play.startedMs, rate, 5)
    if (world.lost === 0) assert.equal(play.countWaiting(), 0, 'all were started')
  }
  const rates = fc.constantFrom(2, 10, 50, 200)
  await fc.assert(fc.asyncProperty(worlds, rates, run), { numRuns: 25 })
})

test('no window has more starts than five percent over the rate, and one bucket', async () => {
  const limit = { ratePerSecond: 40, burst: 10, concurrentMax: free, slowStartMs: 0 }
  for (const seed of listSeeds(10)) {
    const world = { shards: 8, tasks: 400, seed, lost: 0, homeChangesAt: 0, runMs: 15_000 }
    const play = new LimitSimulation({ ...world, view: createSingleLimitView(limit) })
    await play.run()
    assert.equal(play.startedMs.length, world.tasks)
    for (const spanMs of [1_000, 3_000]) {
      const allowed = ((limit.ratePerSecond * spanMs) / 1_000) * 1.05 + limit.burst
      for (const fromMs of play.startedMs) {
        const { length } = play.startedMs.filter((ms) => ms >= fromMs && ms < fromMs + spanMs)
        assert.ok(length <= allowed, `seed ${seed}: ${length} starts within ${spanMs} ms`)
      }
    }
  }
})

test('a rate is used up while there is enough to start', async () => {
  const limit = { ratePerSecond: 100, burst: 10, concurrentMax: free, slowStartMs: 0 }
  const world = { shards: 16, tasks: 5_000, seed: 1, lost: 0, homeChangesAt: 0, runMs: 20_000 }
  const play = new LimitSimulation({ ...world, view: createSingleLimitView(limit) })
  await play.run()
  assert.ok(play.startedMs.length >= 1_900, `${play.startedMs.length} of 2,000`)
})

test('a rate begins with a tenth and grows', async () => {
  const limit = { ratePerSecond: 100, burst: 10, concurrentMax: free, slowStartMs: 10_000 }
  const world = { shards: 4, tasks: 5_000, seed: 2, lost: 0, homeChangesAt: 0, runMs: 12_000 }
  const play = new LimitSimulation({ ...world, view: createSingleLimitView(limit) })
  await play.run()
  const within = (fromMs: number, untilMs: number): number => {
    const zeroMs = play.startedMs[0] ?? 0
    return play.startedMs.filter((ms) => ms - zeroMs >= fromMs && ms - zeroMs < untilMs).length
  }
  assert.ok(within(0, 1_000) <= 20, `${within(0, 1_000)} in the first second`)
  assert.ok(within(10_500, 11_500) >= 90, `${within(10_500, 11_500)} at the end`)
})

test('a shard that cannot start its tasks saves up no more than a bucket (LIMIT-20)', async () => {
  const clock = new FrozenClock()
  const limit = { ratePerSecond: 20, burst: 4, concurrentMax: free, slowStartMs: 0 }
  const view = createSingleLimitView(limit)
  const limiterHome = new RateLimiterHome(view, clock)
  const limits = new GrantLimits({
    view,
    clock,
    used: () => 0,
    waiting: () => 1_000,
    homeOf: () => home,
    request: async (_, asks) => limiterHome.answer({ shard: 1, asks }),
    onAllowance: () => {},
  })
  limits.findBlockingLimit(place)
  for (let round = 0; round < 200; round += 1) {
    limits.requestAllowances()
    await new Promise((resolve) => setImmediate(resolve))
    clock.pass(allowanceLimits.intervalMs)
  }
  assert.equal(limits.roomAt(place), limit.burst)
})

test('a scope without a rate saves up no tokens for a rate that is set later (LIMIT-20)', () => {
  const clock = new FrozenClock()
  const limit = { ratePerSecond: free, burst: 1, concurrentMax: 5, slowStartMs: 0 }
  const limiterHome = new RateLimiterHome({ limitOf: () => limit }, clock)
  limiterHome.reset()
  clock.pass(allowanceLimits.validMs + allowanceLimits.graceMs)
  const tokensWith = (unspent: number): number | undefined =>
    limiterHome.answer({ shard: 1, asks: [{ place, wanted: 9, used: 0, share: 5, unspent }] })[0]
      ?.tokens
  assert.deepEqual([0, 3, 5, 8].map(tokensWith), [5, 2, 0, 0])
})

test('another leadership of the home gives no share that the one before may have given', () => {
  const clock = new FrozenClock()
  const limit = { ratePerSecond: free, burst: 1, concurrentMax: 5, slowStartMs: 0 }
  const limiterHome = new RateLimiterHome({ limitOf: () => limit }, clock)
  const shareOf = (used: number): number | undefined =>
    limiterHome.answer({ shard: 1, asks: [{ place, wanted: 5, used, share: 5 }] })[0]?.share
  const standMs = allowanceLimits.validMs + allowanceLimits.graceMs
  assert.equal(shareOf(2), 2)
  clock.pass(standMs)
  assert.equal(shareOf(2), 5)
  limiterHome.reset()
  assert.equal(shareOf(2), 2, 'what is in flight, and no more')
  clock.pass(standMs)
  assert.equal(shareOf(2), 5)
})

test('scopes rotate when one request cannot hold them all', async () => {
  const clock = new FrozenClock()
  const asked = new Set<string>()
  const count = allowanceLimits.scopesMax * 2 + 1
  const names = Array.from({ length: count }, (_, at) => `default/mail/${at}`)
  const limit = { ratePerSecond: 1, burst: 1, concurrentMax: free, slowStartMs: 0 }
  const limits = new GrantLimits({
    view: {
      ...createSingleLimitView(limit),
      scopesOf: (_task, _queue, key) => [`default/mail/${key}`],
    },
    clock,
    used: () => 0,
    waiting: () => 1,
    homeOf: () => home,
    request: async (_, asks) => {
      for (const { place: name } of asks) asked.add(name)
      return asks.map(() => ({ tokens: 0, share: -1 }))
    },
    onAllowance: () => {},
  })
  for (let at = 0; at < count; at += 1) tryStart(limits, createTaskWithKey(String(at)))
  for (let round = 0; round < 3; round += 1) {
    limits.requestAllowances()
    await new Promise((resolve) => setImmediate(resolve))
    clock.pass(allowanceLimits.intervalMs)
  }
  assert.deepEqual(
    names.filter((name) => !asked.has(name)),
    [],
  )
})

for (const ratePerSecond of [free, 100]) {
  test(`a slot that was just freed is no rate limit, at ${ratePerSecond} a second`, async () => {
    let used = 1
    const limits = new GrantLimits({
      view: createSingleLimitView({ ratePerSecond, burst: 10, concurrentMax: 1, slowStartMs: 0 }),
      clock: new FrozenClock(),
      used: () => used,
      waiting: () => 1,
      homeOf: () => home,
      request: async () => [{ tokens: 10, share: 1 }],
      onAllowance: () => {},
    })
    limits.findBlockingLimit(place)
    limits.requestAllowances()
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(limits.findBlockingLimit(place), 'concurrency')
    used = 0
    assert.equal(limits.findBlockingLimit(place), undefined)
    assert.equal(limits.waitReasonAt(place), 'concurrency')
    limits.take(Array(10).fill(place))
    limits.begin()
    assert.equal(limits.waitReasonAt(place), ratePerSecond === free ? 'concurrency' : 'rate')
  })
}

/**
 * Asserts the rate over many time spans, allowing for tokens that a shard received earlier and may
 * still use.
 */
function assertRate(startedMs: readonly number[], rate: number, burst: number): void {
  for (let first = 0; first < startedMs.length; first += 7) {
    for (let last = first; last < startedMs.length; last += 5) {
      const spanMs = (startedMs[last] ?? 0) - (startedMs[first] ?? 0) + allowanceLimits.validMs
      const most = burst + (rate * spanMs) / 1_000 + 1
      assert.ok(last - first + 1 <= most, `${last - first + 1} starts in ${spanMs} ms at ${rate}/s`)
    }
  }
}
