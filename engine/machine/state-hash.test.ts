// Checks that the state hash covers every record that an entry touches. Otherwise, replicas could
// diverge unnoticed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import type { Command, CommandBatch } from './command.ts'
import { createMachine } from './create-machine.ts'
import type { Machine, RecordReader } from './machine.ts'
import type { TaskRecord } from './records/records.ts'
import type { ScheduleRecord } from './records/schedule-records.ts'
import { MemoryRecords } from './testing/memory-records.ts'
import { createPlainSchedule, fireOccurrence } from './testing/plain-schedule.ts'
import { randomDefinition } from './testing/random-definition.ts'

const untouched = { requestHash: 0, expectedVersion: 0 }
const definition = {
  ...randomDefinition(createPrng(1), 1_000_000),
  fireAtMs: 1_000_000,
  startDeadlineMs: 0,
  retentionMs: 60_000,
}
const key = 'default/a'
const setup: CommandBatch = {
  atMs: 1_000,
  commands: [
    { type: 'CreateTask', key, definition, requestHash: 0 },
    { type: 'CreateTask', key: 'default/ended', definition, requestHash: 0 },
    { type: 'CancelTask', key: 'default/ended', ...untouched },
    createPlainSchedule({
      key,
      spec: new Uint8Array(0),
      template: definition,
      nextNominalMs: 50_000,
      requestHash: 0,
    }),
  ],
}

/** Builds a replica from a fixed list of entries. `rot` can corrupt the records that it reads. */
function replica(rot: Partial<RecordReader> = {}): Machine {
  const records = new MemoryRecords()
  const first = createMachine({ records, meta: records.meta })
  for (const outcome of first.apply({ index: 1, term: 1 }, setup)) assert.ok(outcome.ok)
  records.write(first.takeChanges())
  const reader: RecordReader = {
    readTask: (name) => records.readTask(name),
    readSchedule: (name) => records.readSchedule(name),
    readReservation: (name) => records.readReservation(name),
    readOutcomeList: (name) => records.readOutcomeList(name),
    ...rot,
  }
  return createMachine({ records: reader, meta: records.meta })
}

function stateHashAfter(machine: Machine, command: Command): string {
  machine.beginLoad(2_000)
  machine.endLoad()
  machine.apply({ index: 2, term: 1 }, { atMs: 1_000, commands: [command] })
  const { stateHashHigh, stateHashLow } = machine.meta()
  return `${stateHashHigh}-${stateHashLow}`
}

const change: Command = { type: 'UpdateTask', key, definition, ...untouched }
const pause: Command = {
  type: 'PauseSchedule',
  key,
  reason: '',
  by: '',
  untilMs: 0,
  ...untouched,
}
const removal: Command = {
  type: 'DeleteTask',
  key: 'default/ended',
  force: false,
  memoryMs: 0,
  ...untouched,
}

test('replicas that agree have one digest', () => {
  for (const command of [change, pause, removal]) {
    assert.equal(stateHashAfter(replica(), command), stateHashAfter(replica(), command))
  }
})

const taskRot: readonly Partial<TaskRecord>[] = [
  { attemptCount: 1 },
  { version: 7 },
  { number: 77 },
  { state: 'RETRYING' },
]

const scheduleRot: readonly Partial<ScheduleRecord>[] = [
  { firedCount: 1 },
  { version: 7 },
  { number: 77 },
  { nextNominalMs: 50_001 },
]

test('a task that differs is seen as soon as an entry touches it', () => {
  const healthy = stateHashAfter(replica(), change)
  for (const rot of taskRot) {
    const record = { ...replica().readTask(key), ...rot } as TaskRecord
    const rotten = replica({ readTask: (name) => (name === key ? { ...record } : undefined) })
    assert.notEqual(stateHashAfter(rotten, change), healthy, Object.keys(rot)[0])
  }
})

test('a schedule that differs is seen as soon as an entry touches it', () => {
  const healthy = stateHashAfter(replica(), pause)
  for (const rot of scheduleRot) {
    const record = { ...replica().readSchedule(key), ...rot } as ScheduleRecord
    const rotten = replica({ readSchedule: () => ({ ...record }) })
    assert.notEqual(stateHashAfter(rotten, pause), healthy, Object.keys(rot)[0])
  }
})

test('a record that is gone already is seen when the others remove it', () => {
  const healthy = stateHashAfter(replica(), removal)
  const rotten = replica({ readTask: () => undefined })
  assert.notEqual(stateHashAfter(rotten, removal), healthy)
})

test('a schedule stored without run-time state by an older build still steps', () => {
  const old = { ...replica().readSchedule(key), life: undefined, firedCount: 3 } as ScheduleRecord
  const machine = replica({ readSchedule: () => old })
  const times = { nominalMs: 50_000, fireAtMs: 50_000, nextNominalMs: 60_000 }
  stateHashAfter(machine, fireOccurrence({ key, expectedVersion: 1, ...times }))
  const { nextNominalMs, life } = machine.readSchedule(key) as ScheduleRecord
  assert.deepEqual(
    [nextNominalMs, life?.counts.runs, life?.policy.overlap],
    [60_000, 4, 'ALLOW_ALL'],
  )
})
