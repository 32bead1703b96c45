// Checks that a node exits when its state store has failed. Otherwise it would answer every call
// with an error while its peers consider it healthy.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StateDamageError } from '#storage'
import { drawPlan } from './plan.ts'
import { runEvents } from './run.ts'
import { Simulation } from './simulation.ts'

test('a node whose state has failed ends, though nobody asks it for anything (STORAGE-8)', async () => {
  const sim = new Simulation({ ...drawPlan(2), nodes: 3, replicationFactor: 3, faults: [] })
  const { machines, queue } = sim
  for (const machine of machines) queue.after(0, () => machine.start())
  const isReady = (): boolean => machines.every(({ process }) => process?.node?.isReady === true)
  // Wait until everything is flushed and idle, so that no other activity discovers the failure.
  await runEvents(sim, () => isReady() && queue.nowMs > 20_000)
  const [machine] = machines
  assert.ok(machine?.process)
  const { process, disk } = machine
  disk.damageCount += 1
  disk.failState(new StateDamageError('for the test'))
  const atMs = queue.nowMs
  await runEvents(sim, () => machine.process !== process || queue.nowMs > atMs + 1_000)
  assert.notEqual(machine.process, process, 'it ended within a second')
  await runEvents(sim, isReady)
  assert.deepEqual(sim.violations, [])
})
