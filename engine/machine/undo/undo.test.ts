// Tests the commands that undo cancels and deletes. A failure means that an undo runs a task whose
// owner has cancelled it, starts a parent without its children, or damages a family.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { listSeeds } from '#seeds'
import type { Command } from '../command.ts'
import { TallyRecount } from '../groups/recount.ts'
import type { TaskRecord } from '../records/records.ts'
import { lifeOf } from '../records/schedule-records.ts'
import { findJitterEndMs } from '../schedules/jittered-runs.ts'
import { occurrenceKey } from '../schedules/occurrence-name.ts'
import { hasEnded } from '../tasks/task-rules.ts'
import {
  buildWriteTarget,
  child,
  once,
  plain,
  Shard,
  strict,
  tolerant,
} from '../testing/family-shard.ts'
import { createPlainSchedule, fireOccurrence } from '../testing/plain-schedule.ts'
import { randomGroupBatch } from '../testing/random-groups.ts'
import {
  assertAllEnd,
  assertReplicasAgree,
  forEachSeed,
  playRandomly,
} from '../testing/replica-pair.ts'

const operation = 'op-1'
const keyOf = (id: string): string => `n/${id}`
const guards = { expectedVersion: 0, requestHash: 0 }
const cancel = (key: string): Command => ({ type: 'CancelTask', key, ...guards, operation })
const uncancel = (key: string): Command => ({ type: 'UncancelTask', key, operation })
const finish = (key: string): Command => ({ type: 'FinishUncancel', key, operation })
const remove = (key: string): Command => ({
  type: 'DeleteTask',
  key,
  ...guards,
  force: false,
  memoryMs: 0,
})
const undelete = (task: TaskRecord): Command => {
  return {
    type: 'UndeleteTask',
    task,
    requestHash: task.number * 1_000 + task.version,
    memoryMs: 1_000,
  }
}

function setUp() {
  const shard = new Shard()
  const apply = (build: (key: string) => Command, ...ids: string[]): string =>
    ids.map((id) => shard.apply(build(keyOf(id)))).join()
  return { shard, apply }
}

test('UNDO-1: a cancel of the parent by id also covers a child that was cancelled in bulk', () => {
  const { shard, apply } = setUp()
  shard.group([child('a')])
  apply(cancel, 'a')
  assert.equal(shard.stateOf('root'), 'DEPENDENCY_FAILED')
  shard.apply({ type: 'CancelTask', ...buildWriteTarget('root') })
  shard.advance(1_001)
  assert.equal(apply(uncancel, 'a'), 'TASK_ENDED')
})

test('SCHEDULE-19: a jittered run whose cancel is undone still obeys pauses', () => {
  const { shard } = setUp()
  const key = keyOf('s')
  const run = occurrenceKey(key, 1_000)
  const readLife = () => lifeOf(defined(shard.shell.machine.readSchedule(key), key))
  const pause: Command = { type: 'PauseSchedule', key, ...guards, reason: '', by: '', untilMs: 0 }
  const fields = { key, spec: new Uint8Array(0), template: plain, requestHash: 0 }
  const times = { nominalMs: 1_000, fireAtMs: 20_000, nextNominalMs: 90_000 }
  shard.apply({ type: 'RaiseLevel', level: 13 })
  shard.apply(createPlainSchedule({ ...fields, nextNominalMs: 1_000 }))
  shard.apply(fireOccurrence({ key, expectedVersion: 1, ...times }))
  shard.apply(cancel(run))
  assert.equal(findJitterEndMs(readLife(), 1_000), Infinity)
  shard.apply(pause)
  assert.equal(shard.apply(uncancel(run)), 'RESOURCE_BUSY')
  shard.apply({
    type: 'ResumeSchedule',
    key,
    ...guards,
    atMs: 1_000,
    catchUp: false,
    isManual: true,
  })
  assert.equal(shard.apply(uncancel(run)), 'ok')
  shard.apply(pause)
  assert.equal(shard.shell.machine.readTask(run), undefined)
  const { buffer, counts } = readLife()
  assert.deepEqual([buffer[0]?.fireAtMs, buffer[0]?.definition], [20_000, undefined])
  assert.partialDeepStrictEqual(counts, { runs: 0, ownRuns: 0, cancelled: 0 })
})

test('UNDO-2: a parent does not run while its children are still coming back', () => {
  const { shard, apply } = setUp()
  shard.group([child('a'), child('b')], plain, tolerant)
  apply(cancel, 'root')
  assert.equal(apply(uncancel, 'a', 'root', 'a'), 'CANCELLED_ABOVE,ok,ok')
  shard.run('a')
  assert.equal(shard.stateOf('root'), 'waits')
  apply(uncancel, 'b')
  shard.run('b')
  apply(finish, 'root')
  assert.equal(shard.stateOf('root'), 'PENDING')
})

for (const toleratedFailures of [1, 2]) {
  test(`UNDO-2: a parent that was not cancelled and tolerates ${toleratedFailures} waits too`, () => {
    const { shard, apply } = setUp()
    shard.group([child('a'), child('b')], plain, { ...strict, toleratedFailures })
    apply(cancel, 'a', 'b')
    apply(uncancel, 'a')
    shard.run('a')
    assert.equal(shard.grant('root'), 'waits')
    apply(finish, 'root')
    shard.run('root')
  })
}

test('UNDO-2: a successor whose wait was ended by the cancel waits again', () => {
  const { shard, apply } = setUp()
  shard.group([child('a'), child('b', { after: ['n/a'], runsIfFailed: true })])
  apply(cancel, 'a', 'b')
  apply(uncancel, 'b')
  assert.equal(shard.grant('b'), 'waits')
  apply(finish, 'b')
  shard.run('b')
})

/** Creates a schedule with one slot. Its second run is buffered, and is due at `dueMs`. */
function setUpRuns(template = plain, dueMs = 2_000) {
  const { shard, apply } = setUp()
  const key = 'n/s'
  const define = createPlainSchedule({
    key,
    spec: new Uint8Array(1),
    template,
    nextNominalMs: 1_000,
    requestHash: 0,
  })
  shard.apply({
    ...define,
    policy: { ...define.policy, overlap: 'BUFFER_ALL', concurrentRunsMax: 1, bufferMax: 9 },
  })
  const fire = (nominalMs: number, fireAtMs: number): string => {
    shard.advance(nominalMs)
    const times = { nominalMs, fireAtMs, nextNominalMs: nominalMs + 1_000 }
    shard.apply(fireOccurrence({ key, expectedVersion: 1, ...times }))
    return occurrenceKey(key, nominalMs).slice('n/'.length)
  }
  return { shard, apply, first: fire(1_000, 1_000), second: fire(2_000, dueMs) }
}

for (const [dueMs, expected] of [
  [2_000, 'START_DEADLINE'],
  [19_000, 'RUNNING'],
  [60_000, 'PENDING'],
] as const) {
  test(`a buffered run that is due at ${dueMs} starts neither early nor too late`, () => {
    const { shard, apply, first, second } = setUpRuns({ ...plain, startDeadlineMs: 5_000 }, dueMs)
    apply(cancel, second)
    shard.run(first)
    shard.advance(20_000)
    apply(uncancel, second)
    assert.equal(shard.task(second).nextAttemptAtMs, Math.max(dueMs, 20_000))
    assert.equal(shard.grant(second), expected)
  })
}

for (const isSlotFree of [true, false]) {
  test(`RESTORED-1: a run stays in doubt if it finds its slot ${isSlotFree ? 'free' : 'taken'}`, () => {
    const { shard, apply, first, second } = setUpRuns(once)
    apply(cancel, second)
    shard.restore()
    if (isSlotFree) apply(cancel, first)
    apply(uncancel, second)
    apply(cancel, first)
    assert.equal(shard.grant(second), 'OUTCOME_UNKNOWN')
  })
}

test('a child that was removed after its parent can also come back after it', () => {
  const { shard, apply } = setUp()
  shard.group([child('a'), child('b')])
  apply(cancel, 'root')
  const commands = ['root', 'b', 'a'].map((id) => undelete({ ...shard.task(id) }))
  apply(remove, 'root', 'a', 'b')
  assert.equal(commands.map((command) => shard.apply(command)).join(), 'ok,ok,ok')
})

test('a group stays cancelled until the records of its finished members are back', () => {
  const { shard, apply } = setUp()
  shard.group([child('a'), child('b')])
  shard.run('a')
  apply(cancel, 'root')
  const record = { ...shard.task('a') }
  apply(remove, 'a')
  assert.equal(apply(uncancel, 'root'), 'INCOMPLETE')
  shard.apply(undelete(record))
  assert.equal(apply(uncancel, 'root', 'b'), 'ok,ok')
  assert.equal(shard.stateOf('a'), 'SUCCEEDED')
})

test('a removal is undone only once, and outlasts its retention until then', () => {
  const { shard, apply } = setUp()
  const definition = { ...plain, retentionMs: 0 }
  shard.apply({ type: 'CreateTask', ...buildWriteTarget('a'), definition })
  apply(cancel, 'a')
  const again = undelete({ ...shard.task('a') })
  shard.advance(1_001)
  shard.apply(again)
  shard.advance(1_002)
  assert.equal(apply(uncancel, 'a'), 'ok')
  shard.run('a')
  shard.advance(1_003)
  shard.apply(again)
  assert.equal(apply(uncancel, 'a'), 'TASK_NOT_FOUND')
})

test('random undos keep tallies and links right, and the replicas equal', () => {
  const done = new Set<string>()
  forEachSeed(listSeeds(4), (world) => {
    const tasks = new Map<string, TaskRecord>()
    let removed: TaskRecord[] = []
    let linksBefore: unknown
    const listLinks = () =>
      new Map(
        [...tasks].map(([key, { extra }]) => {
          const { link, lastChild = '' } = extra?.family ?? {}
          return [key, [link?.previous, link?.next, lastChild, extra?.cancelMark?.removedCount]]
        }),
      )
    world.leader.machine.observe({
      beforeCommand: () => {},
      beforeScheduleRemoval: () => {},
      beforeTaskRemoval: (task) => void removed.unshift({ ...task }),
    })
    playRandomly(
      world,
      ({ batch: { commands }, outcomes }) => {
        for (const [key, task] of world.leader.machine.dirtyTasks()) {
          if (task === undefined) tasks.delete(key)
          else tasks.set(key, { ...task })
        }
        const recount = new TallyRecount()
        for (const task of tasks.values()) recount.add(task)
        assert.equal(recount.describeMismatch(), undefined)
        for (const [at, { type }] of commands.entries())
          if (outcomes[at]?.ok && !outcomes[at].repeated) done.add(type)
        if (commands[0]?.type === 'UndeleteTask')
          assert.deepEqual(listLinks(), linksBefore, 'UNDO-3')
        if (linksBefore === undefined || commands[0]?.type !== 'DeleteTask')
          [removed, linksBefore] = [[], undefined]
      },
      (prng, leader) => {
        const atMs = leader.machine.clockMs
        if (leader.machine.level < 12)
          return { atMs, commands: [{ type: 'RaiseLevel', level: 12 }] }
        if (linksBefore !== undefined) return { atMs, commands: removed.map(undelete) }
        if (prng.range(0, 3) > 0) return randomGroupBatch(prng, leader, [...tasks.values()])
        const build = prng.pick([cancel, uncancel, uncancel, finish, remove])
        let some = [...tasks.values()].filter(() => prng.range(0, 3) > 0)
        if (build === remove) {
          linksBefore = listLinks()
          some = some.filter((task) => hasEnded(task) && task.lease === undefined)
        }
        return { atMs, commands: some.map(({ key }) => build(key)) }
      },
    )
    assertReplicasAgree(world)
    // A wait that an undo holds ends only with FinishUncancel, which every undo sends last.
    const commands = [...tasks.keys()].map(finish)
    for (const shell of [world.leader, world.replica]) {
      shell.apply(shell.machine.appliedIndex + 1, { atMs: shell.machine.clockMs, commands })
    }
    assertAllEnd(world)
  })
  for (const type of ['UncancelTask', 'FinishUncancel', 'UndeleteTask'])
    assert.ok(done.has(type), type)
})
