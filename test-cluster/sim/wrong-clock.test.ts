// Checks that a node with a wrong clock timestamps its attempts by the majority's time, so that
// receivers accept its signatures (CLOCK-3). Random simulations rarely cover this, because most
// other faults excuse a wrong time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { epochMs } from './machine-clock.ts'
import { drawPlan } from './plan.ts'
import { runEvents } from './run.ts'
import { Simulation } from './simulation.ts'

const hourMs = 3_600_000

test('attempts are dated by the clocks of the majority, not by their own node’s', async () => {
  const calm = { faults: [], misledClocks: [], clients: 0, clockOffsetMsMax: 0, shards: 1 }
  const sim = new Simulation({ ...drawPlan(1), ...calm, nodes: 3, replicationFactor: 3 })
  const pass = async (ms: number): Promise<void> => {
    const untilMs = sim.queue.nowMs + ms
    await runEvents(sim, () => sim.queue.nowMs > untilMs)
    assert.deepEqual(sim.violations, [])
  }
  for (const machine of sim.machines) sim.queue.after(0, () => machine.start())
  await pass(5_000)
  const [wrong] = sim.machines
  assert.ok(wrong)
  wrong.clock.set(hourMs, 1)
  await pass(5_000)
  const offMs = (wrong.process?.executorClock?.wallMs() ?? 0) - epochMs - sim.queue.nowMs
  assert.ok(Math.abs(offMs) < hourMs / 60, `its executor's clock is off by ${offMs} ms`)
})
