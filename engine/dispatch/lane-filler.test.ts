// Tests the batches in which due tasks are queued. A failure means that a burst blocks the event
// loop, or that urgent tasks wait behind it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { until } from '#engine/testing/solo-raft-group'
import { ModelShell } from '#engine/machine/testing/model-shell'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import { LaneFiller } from './lane-filler.ts'

const taskCount = 2_000
const dueMs = 1_000

function createBurst(): DueTasks {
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
  return shell.due
}

test('a burst is queued in batches, which go on without further steps', async () => {
  const due = createBurst()
  const filler = new LaneFiller({
    background: new BackgroundScheduler(systemClock, assert.ifError),
    due: () => due,
    clock: systemClock,
    isActive: () => true,
    wakeAt: () => {},
  })
  filler.fill(dueMs)
  const batchSize = due.readyCount
  assert.ok(batchSize < taskCount)
  // A pass that comes before the next batch collects only a few.
  filler.fill(dueMs)
  assert.ok(due.readyCount > batchSize && due.readyCount < 1.1 * batchSize)
  await until(() => due.readyCount === taskCount)
})
