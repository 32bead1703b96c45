// Tests task groups and digests in the simulation. A failure means that a member runs early, never
// or under a cancelled ancestor, or that an event is missing from its digest.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SimulationPlan } from './plan.ts'
import { type RunOptions, runSeed } from './run.ts'
import type { Simulation } from './simulation.ts'

const quiet = { clients: 1, thinkMs: 400, schedules: 0, workers: 0 } as const
const calm: Partial<SimulationPlan> = {
  ...quiet,
  nodes: 3,
  replicationFactor: 3,
  shards: 1,
  concurrency: 64,
  faults: [],
  faultEveryMs: 0,
  bootsUnderFaults: false,
  safetyMs: 8_000,
}

async function simulate(seed: number, options: RunOptions, ...looks: string[]): Promise<void> {
  const { violations, tail, counts } = await runSeed(seed, { ...options, tailLines: 20 })
  assert.equal(violations.length, 0, [...violations, ...tail].join('\n'))
  for (const look of looks) assert.ok(counts[`saw ${look}`], look)
}

/** A seed that also has no network faults. */
const calmSeed = 2

test('groups keep their rules in a cluster without faults', async () => {
  const looks = ['waiter began', 'child started', 'stale start', 'family cancelled']
  await simulate(calmSeed, { plan: { ...calm, extra: 'groups' } }, ...looks)
})

test('digests keep their events in a cluster without faults', async () => {
  await simulate(calmSeed, { plan: { ...calm, extra: 'digests' } }, 'digest again')
})

test('a needed child is kept past its retention, and a cancellation survives its leader', async () => {
  let hasStruck = false
  const onBegin = (sim: Simulation): void => {
    if (sim.recordOf('default/swept-2')?.extra?.family?.sweep === undefined) {
      sim.queue.after(1, () => onBegin(sim))
      return
    }
    for (const machine of sim.machines) {
      if (![...(machine.process?.node?.shards.handles() ?? [])][0]?.isLeader) continue
      hasStruck = true
      machine.end('killed')
      machine.startLater(3_000)
    }
  }
  const plan = { ...calm, extra: 'large groups' } as const
  await simulate(calmSeed, { plan, onBegin }, 'retained group', 'family cancelled')
  assert.ok(hasStruck)
})
