// Simulates Raft groups under random faults, and checks safety and recovery.
// Run: slow

import { test } from 'node:test'
import { listSeeds } from '#seeds'
import { runSimulation, type SimulationResult } from './testing/simulated-cluster.ts'

// A failure means that replicas diverge, lose an acknowledged write, serve a stale read, or never
// recover. To replay it, run this file with SEED=n SEEDS=1.

const seeds = listSeeds(200)

function run(options: { readonly voters: number; readonly spares: number }): void {
  const total = { committed: 0, readsAnswered: 0, snapshots: 0, membershipChanges: 0, crashes: 0 }
  for (const seed of seeds) {
    let result: SimulationResult
    try {
      result = runSimulation({ seed, ...options, steps: 10_000 })
    } catch (cause) {
      throw new Error(`seed ${seed}, ${options.voters} voters: ${String(cause)}`, { cause })
    }
    total.committed += result.committed
    total.readsAnswered += result.readsAnswered
    total.snapshots += result.snapshots
    total.membershipChanges += result.membershipChanges
    total.crashes += result.crashes
  }
  // A simulation in which nothing happens proves nothing.
  if (seeds.length === 1) return
  for (const [what, count] of Object.entries(total)) {
    if (count < seeds.length) throw new Error(`vacuous: ${what}=${count} in ${seeds.length} seeds`)
  }
  if (process.env['VERBOSE'] !== undefined) console.log(options, total)
}

test('three voters and two spares under faults keep every safety property and recover', () => {
  run({ voters: 3, spares: 2 })
})

test('five voters and one spare under faults keep every safety property and recover', () => {
  run({ voters: 5, spares: 1 })
})

test('a single voter under faults never acknowledges what it could lose', () => {
  run({ voters: 1, spares: 2 })
})
