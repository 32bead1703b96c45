// Runs simulations and checks that every kind of fault and call occurs in them. Otherwise they
// could pass without testing anything.
// Run: slow
// Covers: raft/ engine/machine/ engine/scheduler/ engine/shard/history/ engine/shard/stats/

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { maskName } from './fault-injector.ts'
import { backlogEvents } from './peaks.ts'
import { workCalls, requiredSituations } from './plan-work.ts'
import { faultKinds, maskCount, stallKinds } from './plan.ts'
import { sumCounts } from './run.ts'
import { testSeeds } from './seed-tests.ts'
import { lies, logRots } from './virtual-disk.ts'

const results = testSeeds({ from: 1, count: 250 })

test('every fault struck and every call was answered', () => {
  // Simulations in which nothing happens prove nothing.
  const sums = sumCounts(results)
  const faults = [...faultKinds, ...stallKinds].map((kind) => `fault ${kind}`)
  const ends = ['SUCCEEDED', 'FAILED_RETRYABLE', 'THROTTLED', 'TIMED_OUT', 'LEASE_EXPIRED']
  const others = ['elections', 'retries', 'unknown', 'diskTroubles', 'stateHashesCompared']
  const rots = logRots.map((kind) => `fault rot ${kind}`)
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
    ...rots,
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
