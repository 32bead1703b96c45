// Tests a flush that ends while timers are being loaded. A timer that it has outdated must not
// block its ordering key, or the later tasks with that key would never run.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { Command } from '../command.ts'
import { createMachine } from '../create-machine.ts'
import { emptyShardMeta } from '../records/records.ts'
import { plainDefinition } from '../tasks/task-rules.ts'
import { MemoryRecords } from '../testing/memory-records.ts'
import { anyDefinition } from '../testing/plain-definition.ts'

test('a task that is cancelled and flushed during a load gives up its turn', () => {
  const records = new MemoryRecords()
  const machine = createMachine({ records, meta: emptyShardMeta })
  const due = new DueTasks(machine)
  const applyAndFlush = (command: Command): void => {
    machine.apply({ index: machine.appliedIndex + 1, term: 1 }, { atMs: 1, commands: [command] })
    records.write(machine.takeChanges())
    machine.changesWritten()
  }
  const extra = { ...plainDefinition, orderingKey: 'k' }
  const definition = { ...anyDefinition, fireAtMs: 10, extra }
  for (const key of ['n/a', 'n/b'])
    applyAndFlush({ type: 'CreateTask', key, definition, requestHash: 0 })
  machine.beginLoad(100)
  const timers = records.dueRows(0, 100)
  applyAndFlush({ type: 'CancelTask', key: 'n/a', expectedVersion: 0, requestHash: 0 })
  machine.addLoaded(timers)
  machine.endLoad()
  applyAndFlush({ type: 'AdvanceClock', clockMs: 20, sparesSessions: false })
  due.collectDue(Infinity)
  assert.equal(due.takeReady(2)[0]?.key, 'n/b')
})
