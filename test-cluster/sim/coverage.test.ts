// Runs simulations and checks that every kind of fault and call occurs in them. Otherwise they
// could pass without testing anything.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { maskName } from './fault-injector.ts'
import { backlogEvents } from './peaks.ts'
import { workCalls, requiredSituations } from './plan-work.ts'
import { drawPlan, faultKinds, maskCount, stallKinds } from './plan.ts'
import { runSeed, sumCounts } from './run.ts'
import { testSeeds } from './seed-tests.ts'
import { chooseLogRot, lies, logRots } from './virtual-disk.ts'

const seedCount = 250
const results = testSeeds({ from: 1, count: seedCount })

// Each kind of log corruption occurs only a few times in those runs, and any change of the product
// shifts the counts. A kind that falls short gets further seeds whose plans are likely to cause it.
for (const kind of logRots) {
  test(`a cluster survives three logs with the corruption ${kind}`, async () => {
    const countRots = () => sumCounts(results).get(`fault rot ${kind}`) ?? 0
    for (const seed of findSeedsWithRot(kind)) {
      if (countRots() >= 3) break
      const result = await runSeed(seed, { tailLines: 0 })
      assert.deepEqual(result.violations, [], `npm run sim -- ${seed}`)
      results.push(result)
    }
    assert.ok(countRots() >= 3, `it occurred ${countRots()} times`)
  })
}

/** Yields seeds with frequent faults, whose first corruption of a log is of this kind. */
function* findSeedsWithRot(kind: string): Generator<number> {
  for (let seed = seedCount + 1; seed < 10_000; seed += 1) {
    if (chooseLogRot(seed, 0) !== kind) continue
    const { faults, faultEveryMs } = drawPlan(seed)
    if (faults.includes('rot') && faultEveryMs < 1_000) yield seed
  }
}

test('every fault struck and every call was answered', () => {
  // Simulations in which nothing happens prove nothing.
  const sums = sumCounts(results)
  const faults = [...faultKinds, ...stallKinds].map((kind) => `fault ${kind}`)
  const ends = ['SUCCEEDED', 'FAILED_RETRYABLE', 'THROTTLED', 'TIMED_OUT', 'LEASE_EXPIRED']
  const others = ['elections', 'retries', 'unknown', 'diskTroubles', 'stateHashesCompared']
  const masks = Array.from({ length: maskCount - 1 }, (_, i) => `fault ${maskName(i + 1)}`)
  const missing = masks.filter((name) => !sums.has(name))
  assert.deepEqual(missing, [], 'all ways to cut the links of three nodes')
  const snapshots = ['sent', 'resumed', 'broken', 'staged'].map((what) => `snapshots ${what}`)
  const names = [
    ...faults,
    ...workCalls.map((call) => `call ${call}`),
    ...requiredSituations.map((what) => `saw ${what}`),
    'saw success lost by a death',
    'saw late success of a worker',
    ...Object.values(backlogEvents).map((what) => `saw ${what}`),
    'callbacks',
    ...ends.map((end) => `attempt ${end}`),
    ...others,
    ...snapshots,
    'membersLost',
    'leadersMissed',
    'takenFromOthers',
    'bootUnderFaults',
    'stumbles',
  ]
  const rare = names.filter((name) => (sums.get(name) ?? 0) < 3)
  assert.deepEqual(rare, [])
  // Few simulations have silent disk faults, and their kind is random, so count all kinds together.
  const lied = lies.reduce((sum, lie) => sum + (sums.get(`fault ${lie}`) ?? 0), 0)
  assert.ok(lied >= 3, `disks lied ${lied} times`)
})
