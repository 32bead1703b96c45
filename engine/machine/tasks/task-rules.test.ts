// Tests the state machine's basic rules for tasks. A failure means that a task can make a forbidden
// state transition, or that a change bypasses changeTask.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AssertionFailure } from '#base/assert'
import { createPrng } from '#base/prng'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { Command, ScheduleStep } from '../command.ts'
import { createMachine } from '../create-machine.ts'
import { emptyShardMeta } from '../records/records.ts'
import { freshLife } from '../records/schedule-records.ts'
import { type TaskState, taskStates } from '../records/states.ts'
import { isLegalTransition } from './task-rules.ts'
import { MemoryRecords } from '../testing/memory-records.ts'
import { ModelShell } from '../testing/model-shell.ts'
import { anyDefinition as definition } from '../testing/plain-definition.ts'

const waiting: readonly TaskState[] = ['PENDING', 'RETRYING']
const leased: readonly TaskState[] = ['CLAIMED', 'RUNNING']
const ended: readonly TaskState[] = ['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED']
const states = Object.keys(taskStates) as TaskState[]

test('only FAILED leaves its end (TASK-1), and only the untried expire', () => {
  assert.equal(states.length, waiting.length + leased.length + ended.length)
  for (const from of states) {
    for (const to of states) {
      const isStep = isLegalTransition(from, to)
      if (ended.includes(from))
        assert.equal(isStep, from === 'FAILED' && (to === 'PENDING' || to === 'CANCELLED'))
      // A task that started children is PENDING between its success and its end.
      // A late success takes the same steps from RETRYING (LEASE-9).
      if (to === 'COMPLETED') assert.equal(isStep, !ended.includes(from))
      if (to === 'FAILED') assert.equal(isStep, !ended.includes(from))
      // A task that workers have only given back unread is RETRYING, and still untried (JOB-4).
      if (to === 'EXPIRED') assert.equal(isStep, waiting.includes(from))
      if (to === 'CANCELLED') assert.equal(isStep, !ended.includes(from) || from === 'FAILED')
      if (to === 'PENDING') assert.equal(isStep, !ended.includes(from) || from === 'FAILED')
      if (!leased.includes(to)) continue
      // A claimed task may start running.
      const starts = from === 'CLAIMED' && to === 'RUNNING'
      assert.equal(isStep, waiting.includes(from) || from === to || starts)
    }
  }
})

// If this broke, an entry could be repeated or skipped after a restart, or expiry would see only
// some of its timers.
test('entries are applied once, in order, with the due index loaded ahead (APPLY-1)', () => {
  const machine = createMachine({ records: new MemoryRecords(), meta: emptyShardMeta })
  const empty = { atMs: 0, commands: [] }
  machine.apply({ index: 1, term: 1 }, empty)
  assert.throws(() => machine.apply({ index: 1, term: 1 }, empty), AssertionFailure)
  assert.throws(() => machine.apply({ index: 3, term: 1 }, empty), AssertionFailure)
  const advance = {
    atMs: 0,
    commands: [{ type: 'AdvanceClock', clockMs: 70, sparesSessions: false }],
  } as const
  assert.equal(machine.loadNeeded(advance), 71)
  assert.equal(machine.loadNeeded(empty), undefined)
  assert.throws(() => machine.apply({ index: 2, term: 1 }, advance), AssertionFailure)
  machine.beginLoad(71)
  assert.equal(machine.loadNeeded(advance), 71)
  machine.endLoad()
  assert.equal(machine.loadNeeded(advance), undefined)
  machine.apply({ index: 2, term: 1 }, advance)
  assert.equal(machine.clockMs, 70)
})

// If this broke, an upgrade would lose the tasks that wait for workers, or leave them queued behind
// webhooks forever.
test('a row from before there was a lane of work leads there', () => {
  const records = new MemoryRecords()
  const machine = createMachine({ records, meta: emptyShardMeta })
  const extra = { jitterMs: 0, callbacks: [], basicSpec: new Uint8Array(0), handler: 'mail' }
  const create = { type: 'CreateTask', key: 'n/a', requestHash: 1 } as const
  const commands = [{ ...create, definition: { ...definition, extra } }]
  machine.apply({ index: 1, term: 1 }, { atMs: 0, commands })
  records.write(machine.takeChanges())
  const [row] = records.dueRows(0, Infinity)
  assert.ok(row !== undefined)
  const later = createMachine({ records, meta: records.meta })
  const due = new DueTasks(later)
  later.beginLoad(10_000)
  later.addLoaded([{ ...row, priority: definition.priority }])
  later.endLoad()
  assert.equal(due.collectDue(10, 5_000), 1)
  assert.deepEqual(due.takeReady(10, 5_000), [])
  assert.deepEqual(
    due.takeWork(10, 5_000).map(({ key }) => key),
    ['n/a'],
  )
})

// If this broke, a task's record of attempts and requests would grow without bound.
test('a record keeps the last attempts, texts and idempotency records only', () => {
  const machine = createMachine({ records: new MemoryRecords(), meta: emptyShardMeta })
  const due = new DueTasks(machine)
  machine.beginLoad(10 ** 9)
  machine.endLoad()
  const retry = { ...definition.retry, maxAttempts: 0 }
  let index = 0
  const apply = (command: Parameters<typeof machine.apply>[1]['commands'][number]): void => {
    index += 1
    machine.apply({ index, term: 1 }, { atMs: 1, commands: [command] })
  }
  apply({ type: 'CreateTask', key: 'n/a', definition: { ...definition, retry }, requestHash: 1 })
  apply({ type: 'OpenSession', sessionId: 1, nodeId: 1, ttlMs: 10 ** 8 })
  for (let round = 1; round <= 14; round += 1) {
    apply({ type: 'AdvanceClock', clockMs: 1_000 * (round + 1), sparesSessions: false })
    apply({ type: 'GrantLeases', sessionId: 1, start: true, keys: ['n/a'] })
    const task = machine.readTask('n/a')
    assert.equal(task?.attemptCount, round)
    const result = {
      task: task.number,
      token: index,
      outcome: 'FAILED_RETRYABLE',
      status: 500,
      error: `${'x'.repeat(511)}\u{1F600}`,
      response: new Uint8Array(5_000),
      startedAtMs: 0,
      endedAtMs: 0,
      retryAfterMs: 0,
      jitter: 0,
    } as const
    apply({ type: 'CompleteAttempts', sessionId: 1, results: [result] })
    const update = { ...definition, retry }
    const requestHash = 100 + round
    apply({ type: 'UpdateTask', key: 'n/a', expectedVersion: 0, definition: update, requestHash })
  }
  const task = machine.readTask('n/a')
  assert.deepEqual(
    task?.attempts.map((attempt) => attempt.attempt),
    [5, 6, 7, 8, 9, 10, 11, 12, 13, 14],
  )
  assert.deepEqual(
    task.requests.map((mark) => mark.hash),
    [107, 108, 109, 110, 111, 112, 113, 114],
  )
  assert.equal(task.attempts[0]?.error, 'x'.repeat(511), 'no half character is kept')
  assert.equal(task.attempts[0]?.response.length, 1_024)
  due.checkInvariants()
})

// If this breaks, a flush is too small or too large, or an evicted record changes what happens.
test('what waits to be written is counted (OVERLAY-2)', () => {
  const machine = createMachine({ records: new MemoryRecords(), meta: emptyShardMeta })
  const create = (index: number, key: string): void => {
    const command = { type: 'CreateTask', key, definition, requestHash: 0 } as const
    machine.apply({ index, term: 1 }, { atMs: 0, commands: [command] })
  }
  create(1, 'n/b')
  create(2, 'n/a')
  assert.deepEqual([machine.dirtyCount, machine.dirtyBytes, machine.taskCount], [2, 420, 2])
  const { changes } = machine.takeChanges()
  assert.deepEqual(
    changes.map((change) => change.key),
    ['n/b', 'n/a'],
  )
  assert.throws(() => machine.takeChanges(), AssertionFailure)
  assert.equal(machine.dirtyCount, 0)
  assert.equal(machine.readTask('n/a')?.key, 'n/a', 'a flush under way can be read')
  assert.deepEqual([...machine.dirtyTasks().keys()].sort(), ['n/a', 'n/b'])
  machine.changesWritten()
  assert.deepEqual([...machine.dirtyTasks().keys()], [])
})

// If this breaks, a leader whose clock is ahead puts off what is due now.
test('a late run starts by the agreed clock, whatever the proposer shows', () => {
  const machine = createMachine({ records: new MemoryRecords(), meta: emptyShardMeta })
  machine.beginLoad(10 ** 9)
  machine.endLoad()
  const lyingMs = 500_000
  const define: Command = {
    type: 'DefineSchedule',
    key: 'n/s',
    expectedVersion: 0,
    spec: new Uint8Array(1),
    template: definition,
    skippedSpec: new Uint8Array(1),
    policy: freshLife.policy,
    settledMs: 0,
    nextNominalMs: 1_000,
    awaitsEnd: false,
    updatesRuns: false,
    requestHash: 0,
  }
  machine.apply({ index: 1, term: 1 }, { atMs: lyingMs, commands: [define] })
  const step: ScheduleStep = {
    expectedVersion: 1,
    expectedNextMs: 1_000,
    expectedEndMs: 0,
    items: [{ type: 'run', nominalMs: 1_000, fireAtMs: 1_000, source: 'SCHEDULE' }],
    settledMs: 1_000,
    nextNominalMs: 9_000,
    awaitsEnd: false,
    lookAtMs: 0,
    backlog: undefined,
  }
  const commands: Command[] = [
    { type: 'AdvanceClock', clockMs: 1_500, sparesSessions: false },
    { type: 'StepSchedule', key: 'n/s', step },
  ]
  machine.apply({ index: 2, term: 1 }, { atMs: lyingMs, commands })
  const task = machine.readTask('n/s@19700101T000001.000Z')
  assert.equal(task?.definition.fireAtMs, 1_500)
})

// If this broke, a follower would keep every task queued that ended before its timer was processed.
test('what an old timer brought to the lanes leaves them with its record', () => {
  const { machine, due, ...shell } = followerWith(['n/a', 'n/b', 'n/c'])
  shell.apply({ type: 'CancelTask', key: 'n/a', expectedVersion: 0, requestHash: 0 })
  shell.flushAndForget()
  due.collectDue(10)
  assert.equal(due.readyCount, 3, 'only its record knows that the task has ended')
  shell.apply({ type: 'AdvanceClock', clockMs: 10_000, sparesSessions: false })
  assert.equal(machine.readTask('n/a'), undefined)
  assert.equal(due.readyCount, 2)
})

/** Creates a follower with due tasks whose timers have not been processed yet. */
function followerWith(keys: readonly string[]) {
  const shell = new ModelShell(createPrng(1), { cleanTasksMax: 2, cleanRecordsMax: 2 })
  const { machine, due } = shell
  machine.beginLoad(10 ** 9)
  machine.endLoad()
  let index = 0
  const apply = (...commands: Command[]): void => {
    index += 1
    shell.apply(index, { atMs: 1, commands })
  }
  apply(...keys.map((key): Command => ({ type: 'CreateTask', key, definition, requestHash: 0 })))
  apply({ type: 'AdvanceClock', clockMs: 5_000, sparesSessions: false })
  const flushAndForget = (): void => {
    shell.flushAll()
    // The cache holds two tasks, so reading these evicts all others.
    for (const key of keys.toReversed().slice(0, 2)) machine.readTask(key)
  }
  return { machine, due, apply, flushAndForget }
}
