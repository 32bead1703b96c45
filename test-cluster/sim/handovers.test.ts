// Simulates workers during leader transfers and a rolling restart. A failure means that planned
// maintenance repeats a job or uses up an attempt, or that a node spins.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listSeeds } from '#seeds'
import { isRebuilt } from './rebuilt.ts'
import { runSeed } from './run.ts'
import type { Simulation } from './simulation.ts'

const none = { numerator: 0, denominator: 100 }
const plan = {
  nodes: 3,
  shards: 2,
  replicationFactor: 3,
  replaceAfterMs: 0,
  timing: { tickMs: 50, electionTicks: 12, heartbeatTicks: 2, sessionTtlMs: 6_000 },
  networkFaults: { loss: none, duplicate: none, delayMsMin: 0.1, delayMsMean: 1, reorders: false },
  faults: [],
  faultEveryMs: 0,
  bootsUnderFaults: false,
  misledClocks: [],
  hasPeaks: false,
  clients: 0,
  workers: 0,
  extra: 'jobs',
  safetyMs: 8_000,
} as const

/** Moves the leaderships of one node after another, and restarts a node about every tenth step. */
async function handOver({ queue, machines }: Simulation): Promise<void> {
  let restartStep = 20
  for (let step = 1; queue.nowMs < plan.safetyMs; step += 1) {
    await new Promise<void>((resolve) => void queue.after(100, resolve))
    const machine = machines[step % machines.length]
    const areReady = machines.every((one) => one.process?.node?.isReady && isRebuilt(one, machines))
    if (!areReady || machine?.process?.node === undefined) continue
    if (step >= restartStep) {
      restartStep = step + 10
      await machine.process.stop()
      machine.start()
      continue
    }
    for (const handle of machine.process.node.shards.handles()) {
      if (handle.isLeader) handle.transferLeadership(machine.prng.pick(handle.voters))
    }
  }
}

for (const seed of listSeeds(1)) {
  test(`planned handovers repeat no job, with seed ${seed}`, async () => {
    const { violations, counts } = await runSeed(seed, {
      plan,
      onBegin: (sim) => void handOver(sim),
    })
    assert.equal(violations.length, 0, violations.join('\n'))
    const least = { starts: plan.nodes + 2, elections: 10, 'saw job run': 100, 'saw job polled': 1 }
    for (const [name, count] of Object.entries(least))
      assert.ok((counts[name] ?? 0) >= count, `too few of "${name}" in ${JSON.stringify(counts)}`)
  })
}
