// Tests failover on overloaded machines, where every tick is late. A failure means that a dead
// node's shards stay leaderless for a whole election timeout of such ticks.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { drawPlan } from './plan.ts'
import { runEvents } from './run.ts'
import { Simulation } from './simulation.ts'
import type { VirtualMachine } from './virtual-machine.ts'

const everyMs = 500
/** An election timeout of 12 to 24 late ticks would take longer than this. */
const turnsMax = 12
const shards = [1, 2, 3]

const ledBy = ({ process }: VirtualMachine): number[] =>
  [...(process?.node?.shards.shards ?? [])].flatMap(([id, { local }]) =>
    local.handle.isLeader ? [id] : [],
  )

async function until(sim: Simulation, what: string, isSo: () => boolean): Promise<void> {
  const untilMs = sim.queue.nowMs + 60_000
  await runEvents(sim, () => isSo() || sim.queue.nowMs > untilMs)
  assert.deepEqual(sim.violations, [])
  assert.ok(isSo(), what)
}

test('what a dead node led is led again soon, though all others are starved', async () => {
  for (const seed of [1, 2, 3, 4]) {
    const calm = { faults: [], misledClocks: [], clients: 0, clockOffsetMsMax: 0 }
    const size = { nodes: 3, shards: shards.length, replicationFactor: 3 } as const
    const timing = { tickMs: 50, electionTicks: 12, heartbeatTicks: 2, sessionTtlMs: 6_000 }
    const sim = new Simulation({ ...drawPlan(seed), ...calm, ...size, timing })
    const { machines, queue } = sim
    for (const machine of machines) queue.after(0, () => machine.start())
    const isLed = (): boolean =>
      shards.every((shard) => machines.some((machine) => ledBy(machine).includes(shard)))
    const isReady = (): boolean => machines.every(({ process }) => process?.node?.isReady === true)
    await until(sim, 'all are ready and lead', () => isReady() && isLed())

    for (const machine of machines) machine.starve(everyMs)
    const starvedMs = queue.nowMs
    await until(sim, 'some time', () => queue.nowMs > starvedMs + 10_000 && isLed())
    const dead = machines.find((machine) => ledBy(machine).length > 0)
    assert.ok(dead)
    dead.end('killed')
    const diedMs = queue.nowMs
    await until(sim, 'others lead', isLed)
    const turns = (queue.nowMs - diedMs) / everyMs
    assert.ok(turns < turnsMax, `seed ${seed}: it took ${turns.toFixed(1)} turns`)
  }
})
