// Tests at-most-once tasks that were due in the lost period, the time after the point to which a
// cluster was restored. A failure means that such a task runs twice, or that a task fails although
// it cannot have run (RESTORED-1).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { createPrng } from '#base/prng'
import type { Command, Outcome } from '../command.ts'
import { createMachine } from '../create-machine.ts'
import type { Machine } from '../machine.ts'
import { occurrenceKey } from '../schedules/occurrence-name.ts'
import type { TaskDefinition } from '../records/records.ts'
import { freshLife, type SchedulePolicy } from '../records/schedule-records.ts'
import { MemoryRecords } from '../testing/memory-records.ts'
import { createPlainSchedule, fireOccurrence } from '../testing/plain-schedule.ts'
import { randomDefinition } from '../testing/random-definition.ts'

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

function tryApply(machine: Machine, ...commands: Command[]): Outcome[] {
  const atMs = machine.clockMs
  return machine.apply({ index: machine.appliedIndex + 1, term: 1 }, { atMs, commands })
}

function apply(machine: Machine, ...commands: Command[]): void {
  assert.ok(tryApply(machine, ...commands).every(({ ok }) => ok))
}

function opened(records: MemoryRecords, meta = records.meta): Machine {
  const machine = createMachine({ records, meta })
  machine.beginLoad(1_000_000)
  machine.addLoaded(records.dueRows(0, 1_000_000))
  machine.endLoad()
  return machine
}

/** The restored cluster starts at 5,000, and its replica restarts after that. */
function restoredAfter(commands: Command[], untilMs = 0, capsJitter = true): Machine {
  const records = new MemoryRecords()
  const old = opened(records)
  apply(old, advance(1_000), ...commands)
  records.write(old.takeChanges())
  const lostPeriod = { belowNumber: records.meta.nextNumber, untilMs, capsJitter }
  const first = opened(records, { ...records.meta, lostPeriod })
  for (const { key } of old.leases()) first.restoreHolder(defined(records.readTask(key), key))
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

test('a jittered run is in doubt only if the old cluster may have drawn its jitter unseen (RESTORED-3)', () => {
  const key = 'n/s'
  const fields = {
    key,
    spec: new Uint8Array(0),
    template: once,
    nextNominalMs: 900,
    requestHash: 0,
  }
  const times = { nominalMs: 900, fireAtMs: 20_000, nextNominalMs: 99_000 }
  const commands: Command[] = [
    { type: 'RaiseLevel', level: 13 },
    createPlainSchedule(fields),
    fireOccurrence({ key, expectedVersion: 1, ...times }),
    { type: 'PauseSchedule', key, reason: '', by: '', untilMs: 0, ...asked },
    { type: 'ResumeSchedule', key, atMs: 9_000, catchUp: false, isManual: true, ...asked },
  ]
  const restoreBefore = (type: Command['type'], capsJitter = true): string => {
    const at = commands.findIndex((command) => command.type === type)
    const machine = restoredAfter(commands.slice(0, at), 0, capsJitter)
    apply(machine, ...commands.slice(at), advance(20_000))
    return grantedRuns(machine, 900).join()
  }
  assert.equal(restoreBefore('PauseSchedule'), 'runs')
  assert.equal(restoreBefore('ResumeSchedule'), 'runs')
  assert.equal(restoreBefore('StepSchedule'), 'OUTCOME_UNKNOWN')
  assert.equal(restoreBefore('StepSchedule', false), 'OUTCOME_UNKNOWN')
})

/** The schedule `n/s`, with a backfill of the times 100, 200 and 300 whose runs wait in turn. */
function backfilled(more: Partial<SchedulePolicy> = {}): Command[] {
  const fields = { key: 'n/s', spec: new Uint8Array(0), template: once, nextNominalMs: 99_000 }
  const policy = { ...freshLife.policy, concurrentRunsMax: 1, bufferMax: 9, ...more }
  return [
    { ...createPlainSchedule({ ...fields, requestHash: 0 }), policy },
    backfill([100, 200, 300], 1_000),
  ]
}

function backfill(times: number[], fireAtMs: number): Command {
  const runs = times.map((nominalMs) => ({ nominalMs, fireAtMs }))
  const how = { source: 'BACKFILL', overlap: 'BUFFER_ALL', isExact: true } as const
  return { type: 'TriggerSchedule', key: 'n/s', runs, ...how, ...asked }
}

const grantedRuns = (machine: Machine, ...times: number[]): string[] =>
  times.flatMap((nominalMs) => granted(machine, occurrenceKey('n/s', nominalMs)))

test('runs that waited in a restored buffer are in doubt, and later ones are not', () => {
  const machine = restoredAfter(backfilled())
  apply(machine, backfill([400], 9_000))
  const ends = grantedRuns(machine, 100, 200, 300, 400)
  assert.deepEqual(ends, ['OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN', 'runs'])
})

test('runs in doubt, also one that was under way, are no failures in a row', () => {
  const events = ['CONSECUTIVE_FAILURES'] as const
  const callbacks = [{ events, failures: 1, definition: once, includesPayload: false }]
  const machine = restoredAfter([
    ...backfilled({ pauseAfterFailures: 1, callbacks }),
    { type: 'OpenSession', sessionId: 2, nodeId: 1, ttlMs: 1_000 },
    { type: 'GrantLeases', sessionId: 2, start: true, keys: [occurrenceKey('n/s', 100)] },
  ])
  grantedRuns(machine, 200, 300)
  const life = { failuresInRow: 0, toldFailures: false, counts: { failed: 3 } }
  assert.partialDeepStrictEqual(machine.readSchedule('n/s'), { paused: false, life })
})

test('an edit does not clear the doubt', () => {
  const later = { ...once, fireAtMs: 8_000 }
  const reserving = (
    key: string,
    onConflict: 'REPLACE' | 'DEBOUNCE',
    definition = once,
  ): Command => {
    const reservation = { key: `n/q/${onConflict}`, windowMs: 0, onConflict, maxWaitMs: 0 }
    return { type: 'CreateTask', key, definition, reservation, requestHash: 0 }
  }
  const machine = restoredAfter([
    create('n/a', { fireAtMs: 2_000 }),
    create('n/b', { fireAtMs: 2_000 }),
    reserving('n/c', 'REPLACE', { ...once, fireAtMs: 2_000 }),
    reserving('n/d', 'DEBOUNCE', { ...once, fireAtMs: 2_000 }),
    create('n/sure', { fireAtMs: 6_000 }),
  ])
  const answers = tryApply(
    machine,
    { type: 'RescheduleTask', key: 'n/a', fireAtMs: 8_000, ...asked },
    { type: 'UpdateTask', key: 'n/b', definition: later, ...asked },
    reserving('n/c2', 'REPLACE', later),
    reserving('n/d2', 'DEBOUNCE', later),
    reserving('n/d3', 'DEBOUNCE', later),
    { type: 'RescheduleTask', key: 'n/sure', fireAtMs: 8_000, ...asked },
  ).map((outcome) => (outcome.ok ? (outcome.existingTask ?? 'ok') : outcome.code))
  assert.deepEqual(answers, ['TASK_ENDED', 'TASK_ENDED', 'DEDUPE_KEY_HELD', 'ok', 'n/d2', 'ok'])
  const ends = new Set(granted(machine, 'n/a', 'n/b', 'n/c', 'n/d'))
  assert.deepEqual([...ends], ['OUTCOME_UNKNOWN'])
  assert.deepEqual(granted(machine, 'n/d2', 'n/sure'), ['runs', 'runs'])
})

test('a time in the lost period that an edit or a redrive gives raises no doubt', () => {
  const machine = restoredAfter([
    ...backfilled(),
    create('n/moved', { fireAtMs: 50_000 }),
    create('n/updated', { fireAtMs: 50_000 }),
    create('n/redriven', { fireAtMs: 2_000 }),
  ])
  granted(machine, 'n/redriven')
  grantedRuns(machine, 100, 200, 300)
  const run = occurrenceKey('n/s', 400)
  apply(
    machine,
    backfill([400], 9_000),
    { type: 'RescheduleTask', key: run, fireAtMs: 2_000, ...asked },
    { type: 'RescheduleTask', key: 'n/moved', fireAtMs: 2_000, ...asked },
    { type: 'UpdateTask', key: 'n/updated', definition: { ...once, fireAtMs: 2_000 }, ...asked },
    { type: 'RetryTask', key: 'n/redriven', fireAtMs: 2_000, ...asked },
  )
  const found = granted(machine, run, 'n/moved', 'n/updated', 'n/redriven')
  assert.deepEqual(found, ['runs', 'runs', 'runs', 'runs'])
})

test("an edit before the clock's first move spares a task whose time has not come", () => {
  const records = new MemoryRecords()
  const old = opened(records)
  apply(old, advance(1_000), create('n/a', { fireAtMs: 7_000 }))
  records.write(old.takeChanges())
  const lostPeriod = { belowNumber: records.meta.nextNumber, untilMs: 0 }
  const machine = opened(records, { ...records.meta, lostPeriod })
  apply(machine, { type: 'RescheduleTask', key: 'n/a', fireAtMs: 8_000, ...asked })
})
