// Checks that a queue, key or host reaches its limit without exceeding it while shard leaders move.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { apiCodec } from '#proto'
import { LimitSimulation, simulatedScopes } from '../testing/limit-simulation.ts'
import { LimitView } from './limit-view.ts'
import { allowanceLimits, DistributedRateLimiter } from './rate-limiter.ts'

const ratePerSecond = 100
const burst = 10
const concurrentMax = 50
const runMs = 60_000
/** Measuring begins after the queue's slow start. */
const measuredFromMs = 20_000

type Limit =
  | { readonly maxDispatchesPerSecond: number; readonly maxBurstSize: number }
  | { readonly maxConcurrentDispatches: number }

const rate: Limit = { maxDispatchesPerSecond: ratePerSecond, maxBurstSize: burst }
const concurrency: Limit = { maxConcurrentDispatches: concurrentMax }

/**
 * Encodes the limit as an operator would set it. All other settings, including the slow start, are
 * the defaults.
 */
const records = {
  queue: (rateLimit: Limit) => apiCodec('Queue').encode({ rateLimit }),
  key: (limit: Limit) => apiCodec('Key').encode({ limit }),
  hostLimit: (limit: Limit) => apiCodec('HostLimit').encode({ limit }),
}

function setLimit({ table }: SoloTable, kind: keyof typeof records, limit: Limit): void {
  const key = simulatedScopes[kind === 'hostLimit' ? 'host' : kind]
  const expected = table.get(kind, key)?.version ?? 'absent'
  const changes = [{ kind, key, expected, value: records[kind](limit) } as const]
  assert.ok(table.apply({ changes, requestHash: 0, atMs: 1 }).ok)
}

const world = { shards: 16, tasks: 20_000, seed: 7, lost: 0, homeChangesAt: 0, runMs }

async function play(
  kind: keyof typeof records,
  limit: Limit,
  moves: { readonly movesEveryMs: number; readonly unledMs: number },
): Promise<LimitSimulation> {
  const store = new SoloTable()
  setLimit(store, kind, limit)
  const view = new LimitView({ table: () => store.table })
  const played = new LimitSimulation({ ...world, view, ...moves })
  await played.run()
  return played
}

/** The fewest and the most starts within any ten seconds, by second. */
function extremes(startedMs: readonly number[]): readonly [least: number, most: number] {
  const zeroMs = (startedMs[0] ?? 0) + measuredFromMs
  const seconds = Array.from({ length: (runMs - measuredFromMs) / 1_000 - 1 }, () => 0)
  for (const ms of startedMs) {
    const second = Math.floor((ms - zeroMs) / 1_000)
    if (second >= 0 && second < seconds.length) seconds[second] = (seconds[second] ?? 0) + 1
  }
  const spans = seconds.slice(9).map((_, i) => {
    return seconds.slice(i, i + 10).reduce((sum, count) => sum + count, 0) / 10
  })
  return [Math.min(...spans), Math.max(...spans)]
}

/**
 * Each of the sixteen shards changes its leader every sixteen seconds, which makes one change per
 * second.
 */
const moving = { movesEveryMs: 16_000, unledMs: 60 }
const still = { movesEveryMs: 0, unledMs: 0 }

for (const kind of ['queue', 'key', 'hostLimit'] as const) {
  test(`rate of a ${kind}: within 5 % while leaders move (LIMIT-1, LIMIT-14)`, async (t) => {
    const { startedMs } = await play(kind, rate, moving)
    const [least, most] = extremes(startedMs)
    t.diagnostic(`${least} to ${most} a second of ${ratePerSecond}`)
    assert.ok(least >= ratePerSecond * 0.95, `${least} a second`)
    assert.ok(most <= ratePerSecond * 1.05, `${most} a second`)
  })

  test(`concurrency of a ${kind}: never passed, and used, while leaders move (LIMIT-2)`, async (t) => {
    const { peak, startedMs } = await play(kind, concurrency, moving)
    const { startedMs: undisturbed } = await play(kind, concurrency, still)
    t.diagnostic(`${peak} at a time; ${startedMs.length} starts, ${undisturbed.length} without`)
    assert.ok(peak <= concurrentMax, `${peak} at a time`)
    assert.ok(startedMs.length >= undisturbed.length * 0.95, `${startedMs.length} starts`)
  })
}

// If this broke, an operator who throttles a queue in an emergency would have to wait, or restart.
test('a limit that is changed counts from then on', async () => {
  const store = new SoloTable()
  const view = new LimitView({ table: () => store.table })
  const spanMs = 20_000
  const played = new LimitSimulation({ ...world, view, runMs: spanMs })
  const startsUnder = async (kind: 'hostLimit' | 'queue', limit: Limit): Promise<number> => {
    setLimit(store, kind, limit)
    const before = played.startedMs.length
    await played.run()
    return ((played.startedMs.length - before) * 1_000) / spanMs
  }
  const rates = [100, 10, 200]
  for (const maxDispatchesPerSecond of rates) {
    const reached = await startsUnder('hostLimit', { maxDispatchesPerSecond, maxBurstSize: 1 })
    const isKept = Math.abs(reached / maxDispatchesPerSecond - 1) <= 0.05
    assert.ok(isKept, `${reached} a second under ${maxDispatchesPerSecond}`)
  }
  await startsUnder('queue', { maxConcurrentDispatches: 40 })
  played.peak = 0
  await startsUnder('queue', { maxConcurrentDispatches: 3 })
  await startsUnder('queue', { maxConcurrentDispatches: 3 })
  assert.ok(played.used.reduce((sum, count) => sum + count, 0) <= 3)
})

// If this broke, "one a minute" would be one every ten seconds, for tasks that come one by one.
test('a low rate holds for what comes now and then, however many scopes there are (LIMIT-1)', () => {
  const limit = { ratePerSecond: 0.01, burst: 1, concurrentMax: Infinity, slowStartMs: 10_000 }
  const limiter = new DistributedRateLimiter(0)
  const others = Array.from(
    { length: 2 * allowanceLimits.scopesCached },
    (_, i) => `default/q/${i}`,
  )
  let given = 0
  const minutes = 100
  for (let minute = 0; minute < minutes; minute += 1) {
    const atMs = minute * 60_000 + 61_000
    for (const place of [...others, 'default/q']) {
      const asked = { place, wanted: 1, used: 0, share: 0 }
      const { tokens } = limiter.issueAllowance(1, asked, limit, atMs)
      if (place === 'default/q') given += tokens
    }
    // Rename the other scopes, so that each round adds many new ones.
    others.splice(0, others.length, ...others.map((place) => `${place}'`))
  }
  const most = 1 + minutes * 60 * limit.ratePerSecond
  assert.ok(given <= most, `${given} of ${most}`)
  assert.ok(given >= most * 0.8, `${given} of ${most}`)
})

// If this broke, the hundred mails of a quiet customer would take minutes where a burst is allowed.
test('a burst that nobody has used starts at once, and fills again', () => {
  const limit = { ratePerSecond: 1, burst: 50, concurrentMax: Infinity, slowStartMs: 0 }
  const limiter = new DistributedRateLimiter(0)
  const give = (atMs: number): number =>
    limiter.issueAllowance(1, { place: 'default/q', wanted: 80, used: 0, share: 0 }, limit, atMs)
      .tokens
  const given = [60_000, 60_050, 70_050, 130_000].map(give)
  assert.deepEqual(given, [50, 0, 10, 50])
})
