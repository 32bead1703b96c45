// If this breaks: a restored cluster runs an at-most-once task a second time, or gives up one that
// can not have run (RESTORED-1).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import type { Command } from './command.ts'
import { createMachine } from './create-machine.ts'
import type { Machine } from './machine.ts'
import { occurrenceKey } from './occurrence-name.ts'
import type { TaskDefinition } from './records.ts'
import { MemoryRecords } from './testing/memory-records.ts'
import { createPlainSchedule, fireOccurrence } from './testing/plain-schedule.ts'
import { randomDefinition } from './testing/random-definition.ts'

const once: TaskDefinition = {
  ...randomDefinition(createPrng(1), 1_000),
  guarantee: 'AT_MOST_ONCE',
  startDeadlineMs: 0,
  retentionMs: 1_000_000,
  extra: undefined,
}
const asked = { expectedVersion: 0, requestHash: 0 }

function create(key: string, more: Partial<TaskDefinition>): Command {
  return { type: 'CreateTask', key, definition: { ...once, ...more }, requestHash: 0 }
}

const advance = (clockMs: number): Command => ({
  type: 'AdvanceClock',
  clockMs,
  sparesSessions: false,
})

function apply(machine: Machine, ...commands: Command[]): void {
  const atMs = machine.clockMs
  const outcomes = machine.apply({ index: machine.appliedIndex + 1, term: 1 }, { atMs, commands })
  assert.ok(outcomes.every(({ ok }) => ok))
}

function opened(records: MemoryRecords, meta = records.meta): Machine {
  const machine = createMachine({ records, meta })
  machine.beginLoad(1_000_000)
  machine.addLoaded(records.dueRows(0, 1_000_000))
  machine.endLoad()
  return machine
}

/** The restored cluster starts at 5,000, and its replica restarts after that. */
function restoredAfter(commands: Command[], untilMs = 0): Machine {
  const records = new MemoryRecords()
  const old = opened(records)
  apply(old, advance(1_000), ...commands)
  records.write(old.takeChanges())
  const lostPeriod = { belowNumber: records.meta.nextNumber, untilMs }
  const first = opened(records, { ...records.meta, lostPeriod })
  apply(first, advance(1_000), advance(5_000))
  records.write(first.takeChanges())
  const machine = opened(records)
  apply(machine, advance(9_000), { type: 'OpenSession', sessionId: 1, nodeId: 1, ttlMs: 99_000 })
  return machine
}

function granted(machine: Machine, ...keys: string[]): string[] {
  apply(machine, { type: 'GrantLeases', sessionId: 1, start: true, keys })
  return keys
    .map((key) => machine.readTask(key))
    .map((task) => (task?.lease ? 'runs' : `${task?.endReason}`))
}

test('only restored at-most-once tasks that were due in the lost period fail', () => {
  const machine = restoredAfter([
    create('n/due', { fireAtMs: 5_000 }),
    create('n/late', { fireAtMs: 2_000, startDeadlineMs: 1 }),
    create('n/after', { fireAtMs: 5_001 }),
    create('n/again', { fireAtMs: 2_000, guarantee: 'AT_LEAST_ONCE' }),
  ])
  apply(machine, create('n/new', { fireAtMs: 2_000 }), { type: 'ExpireTasks', keys: ['n/late'] })
  const found = granted(machine, 'n/due', 'n/late', 'n/after', 'n/again', 'n/new')
  assert.deepEqual(found, ['OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN', 'runs', 'runs', 'runs'])
  apply(machine, { type: 'RetryTask', key: 'n/due', fireAtMs: 9_000, ...asked })
  assert.deepEqual(granted(machine, 'n/due'), ['runs'])
})

test('a known end of the old cluster narrows the doubt', () => {
  const tasks = [create('n/a', { fireAtMs: 3_000 }), create('n/b', { fireAtMs: 3_001 })]
  assert.deepEqual(granted(restoredAfter(tasks, 3_000), 'n/a', 'n/b'), ['OUTCOME_UNKNOWN', 'runs'])
})

test('runs that a restored schedule catches up on are in doubt too', () => {
  const [key, spec] = ['n/s', new Uint8Array(0)]
  const schedule = { key, spec, template: once, nextNominalMs: 4_000, requestHash: 0 }
  const machine = restoredAfter([createPlainSchedule(schedule)])
  const ends = [4_000, 8_000].flatMap((nominalMs) => {
    const expectedVersion = machine.readSchedule(key)?.version ?? 0
    const times = { nominalMs, fireAtMs: nominalMs, nextNominalMs: nominalMs + 4_000 }
    apply(machine, fireOccurrence({ key, expectedVersion, ...times }))
    return granted(machine, occurrenceKey(key, nominalMs))
  })
  assert.deepEqual(ends, ['OUTCOME_UNKNOWN', 'runs'])
})
