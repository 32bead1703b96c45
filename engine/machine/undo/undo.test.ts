// Tests the commands that undo cancels and deletes. A failure means that an undo runs a task whose
// owner has cancelled it, starts a parent without its children, or damages a family.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Command } from '../command.ts'
import { TallyRecount } from '../groups/recount.ts'
import type { TaskRecord } from '../records/records.ts'
import { hasEnded } from '../tasks/task-rules.ts'
import { buildWriteTarget, child, plain, Shard, tolerant } from '../testing/family-shard.ts'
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
  forEachSeed(Number(process.env['SEEDS'] ?? 4), (world) => {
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
        const atMs = leader.clockMs
        if (leader.level < 12) return { atMs, commands: [{ type: 'RaiseLevel', level: 12 }] }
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
