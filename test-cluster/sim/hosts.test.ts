// Tests the failure of whole machines in the simulation. A failure means that with several nodes on
// a machine, the loss of one machine could lose tasks.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nodeOf } from '#base/brand'
import { listSeeds } from '#seeds'
import { placeOf, type SimulationPlan } from './plan.ts'
import { runSeed } from './run.ts'
import type { Simulation } from './simulation.ts'

const lookEveryMs = 50

/** Both halves of a joint configuration count, on every node that has a replica. */
function watchVotes(sim: Simulation): void {
  for (const { process } of sim.machines) {
    const node = process?.node
    if (node?.startedMetadata === undefined) continue
    for (const handle of [node.metadata.handle, ...node.shards.handles()]) {
      const { voters, votersOutgoing } = handle.status().membership
      for (const members of [voters, votersOutgoing]) {
        const hosts = members.map((member) => placeOf(sim.plan, nodeOf(member)).host)
        if (new Set(hosts).size === hosts.length) continue
        return sim.violated(`group ${handle.id} has voters on ${hosts.join(', ')}`)
      }
    }
  }
  sim.queue.after(lookEveryMs, () => watchVotes(sim))
}

for (const seed of listSeeds(2)) {
  // With three machines none is spare, so replacement has to wait. With four, one is spare.
  const machines = 3 + (seed % 2)
  const title = `${machines} machines of two nodes, seed ${seed}`
  test(`whole machines fail, and none ever has two votes in a group: ${title}`, async () => {
    const plan: Partial<SimulationPlan> = {
      nodes: 2 * machines,
      nodesPerHost: 2,
      shards: 3,
      replicationFactor: 3,
      replaceAfterMs: 3_000,
      faults: ['hostLoss', 'moveReplica', 'moveReplica'],
      faultEveryMs: 1_500,
      misledClocks: [],
      clients: 2,
      thinkMs: 400,
      safetyMs: 15_000,
    }
    const { violations, tail, counts } = await runSeed(seed, { plan, onBegin: watchVotes })
    assert.equal(violations.length, 0, [...violations, ...tail].join('\n'))
    assert.ok((counts['fault hostLoss'] ?? 0) > 0, 'a machine was lost')
    assert.ok((counts['fault moveReplica'] ?? 0) > 0, 'a replica was moved')
  })
}
