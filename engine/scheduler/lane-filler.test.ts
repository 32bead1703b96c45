// Tests the pause between the batches in which due tasks are queued. A failure means that one stall
// of the process could leave urgent tasks waiting behind a burst for half an hour.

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

/** Returns the pause that follows a batch that took `tookMs`. */
function restAfter(tookMs: number): number {
  const machine = machineWithBurst()
  const rests: number[] = []
  let nowMs = 0
  const clock = {
    ...systemClock,
    // The clock is read before and after each batch.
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
