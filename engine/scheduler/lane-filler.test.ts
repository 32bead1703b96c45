// If this breaks: after a pause of the machine in the wrong moment, what is urgent waits for half
// an hour behind a burst.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import { ModelShell } from '#engine/machine/testing/model-shell'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { Command, Machine } from '#machine'
import { collectAgainMs, collectAgainMsMax, LaneFiller } from './lane-filler.ts'

const taskCount = 2_000
const dueMs = 1_000

function machineWithBurst(): Machine {
  const shell = new ModelShell(createPrng(1), {})
  shell.machine.beginLoad(10 ** 9)
  shell.machine.endLoad()
  const definition = { ...anyDefinition, fireAtMs: dueMs }
  const commands = Array.from({ length: taskCount }, (_, i): Command => {
    return { type: 'CreateTask', key: `n/${i}`, definition, requestHash: 0 }
  })
  shell.apply(1, { atMs: 1, commands })
  shell.apply(2, {
    atMs: 1,
    commands: [{ type: 'AdvanceClock', clockMs: dueMs, sparesSessions: false }],
  })
  return shell.machine
}

/** After how long the next turn follows one that took so long. */
function restAfter(tookMs: number): number {
  const machine = machineWithBurst()
  const rests: number[] = []
  let nowMs = 0
  const clock = {
    ...systemClock,
    // It is read before a turn and after it.
    monotonicMs: () => (nowMs += tookMs),
    after: (delayMs: number) => {
      rests.push(delayMs)
      return { cancel: () => {} }
    },
  }
  const filler = new LaneFiller({
    machine: () => machine,
    clock,
    isActive: () => true,
    wakeAt: () => {},
  })
  filler.fill(dueMs)
  assert.equal(rests.length, 1)
  return rests[0] ?? Number.NaN
}

test('the pause after a batch follows its duration, within bounds', () => {
  assert.equal(restAfter(0), collectAgainMs)
  assert.equal(restAfter(2), 60)
  assert.equal(restAfter(60_000), collectAgainMsMax)
})
