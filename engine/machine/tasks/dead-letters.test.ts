// Tests how long dead letters and their families stay, and what a cancel does to them. A failure
// means that failed work is lost, runs after its cancel, or leaves records behind for ever.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CancelTask } from '../command.ts'
import type { TaskDefinition } from '../records/records.ts'
import { buildWriteTarget, child, plain, Shard, strict, tolerant } from '../testing/family-shard.ts'
import { neverMs, timerDueMs, withRetention } from './task-rules.ts'

const dayMs = 86_400_000
const unset = withRetention(plain, undefined)
const member = (name: string, after: string[] = []) => child(name, { definition: unset, after })

function create(shard: Shard, id: string, definition: TaskDefinition = unset): void {
  shard.apply({ type: 'CreateTask', key: `n/${id}`, requestHash: 0, definition })
}

function cancel(shard: Shard, id: string, more: Partial<CancelTask> = {}): string {
  return shard.apply({ type: 'CancelTask', ...buildWriteTarget(id), endsDeadLetter: true, ...more })
}

/** One entry handles only two timers, so this sends enough of them for a small family. */
function pass(shard: Shard, days: number): void {
  const untilMs = shard.shell.machine.clockMs + days * dayMs
  for (let entry = 0; entry < 10; entry += 1) shard.advance(untilMs)
  shard.apply({ type: 'OpenSession', sessionId: 1, nodeId: 1, ttlMs: 1_000 * dayMs })
}

const listStored = (shard: Shard, ids: readonly string[]): string[] =>
  ids.filter((id) => shard.shell.machine.readTask(`n/${id}`) !== undefined)

const remove = (shard: Shard, id: string): string =>
  shard.apply({ type: 'DeleteTask', ...buildWriteTarget(id), force: false, memoryMs: 0 })

test("DEAD-1: only a user's retention removes a dead letter, even one of seven days", () => {
  const shard = new Shard()
  const definitions = {
    unset,
    week: withRetention(plain, 7 * dayMs),
    day: withRetention(plain, dayMs),
  }
  for (const [id, definition] of Object.entries(definitions)) {
    create(shard, id, definition)
    shard.run(id, 'FAILED_PERMANENT')
  }
  pass(shard, 400)
  assert.deepEqual(listStored(shard, Object.keys(definitions)), ['unset'])
  assert.equal(shard.redrive('unset'), 'ok')
  shard.run('unset')
  pass(shard, 8)
  assert.deepEqual(listStored(shard, ['unset']), [])
})

test('below its feature level nothing changes, and older tasks keep their time', () => {
  const shard = new Shard(16)
  for (const id of ['failed', 'waiting']) create(shard, id)
  shard.run('failed', 'FAILED_PERMANENT')
  assert.equal(cancel(shard, 'failed'), 'TASK_ENDED')
  shard.apply({ type: 'RaiseLevel', level: 17 })
  shard.run('waiting', 'FAILED_PERMANENT')
  pass(shard, 8)
  assert.deepEqual(listStored(shard, ['failed', 'waiting']), [])
})

function failAfterChildren(): { shard: Shard; ids: string[] } {
  const shard = new Shard()
  const names = ['a', 'b', 'c', 'd', 'e']
  shard.group(
    names.map((name) => member(name)),
    unset,
  )
  for (const name of names) shard.run(name)
  shard.run('root', 'FAILED_PERMANENT')
  pass(shard, 8)
  return { shard, ids: ['root', ...names] }
}

const repairs: Record<string, (shard: Shard) => void> = {
  deleted: (shard) => assert.equal(remove(shard, 'root'), 'ok'),
  cancelled: (shard) => assert.equal(cancel(shard, 'root'), 'ok'),
  redriven(shard) {
    shard.redrive('root')
    shard.run('root')
  },
}

for (const [how, repair] of Object.entries(repairs)) {
  test(`GROUP-11: children have no timer while their parent is dead, and go once it is ${how}`, () => {
    const { shard, ids } = failAfterChildren()
    for (const id of ids) assert.equal(timerDueMs(shard.task(id)), neverMs, id)
    shard.shell.flushAll()
    shard.shell.restart()
    repair(shard)
    for (let week = 0; week < 2; week += 1) pass(shard, 8)
    assert.deepEqual(listStored(shard, ids), [])
  })
}

test('GROUP-11: a failed successor keeps the result that it needs, even without its parent', () => {
  const shard = new Shard()
  shard.group([member('a'), member('between'), member('b', ['n/a'])], unset, tolerant)
  for (const id of ['a', 'between']) shard.run(id)
  shard.run('b', 'FAILED_PERMANENT')
  shard.run('root')
  assert.equal(remove(shard, 'root'), 'ok')
  pass(shard, 8)
  const ids = ['a', 'between', 'b']
  assert.deepEqual(listStored(shard, ids), ['a', 'b'])
  assert.equal(timerDueMs(shard.task('a')), neverMs)
  remove(shard, 'b')
  pass(shard, 1)
  assert.deepEqual(listStored(shard, ids), [])
})

test('DEAD-2: a cancel that did not ask for a dead letter leaves it', () => {
  const shard = new Shard()
  create(shard, 'a')
  shard.run('a', 'FAILED_PERMANENT')
  assert.equal(cancel(shard, 'a', { endsDeadLetter: undefined }), 'TASK_ENDED')
  assert.equal(cancel(shard, 'a', { expectedVersion: 1 }), 'VERSION_MISMATCH')
  assert.equal(cancel(shard, 'a'), 'ok')
  assert.equal(shard.redrive('a'), 'TASK_NOT_FAILED')
})

test('no failed child outlives its cancelled parent, and an undo brings both back', () => {
  const shard = new Shard()
  shard.group([member('a'), member('b')], unset, strict)
  shard.run('a', 'FAILED_PERMANENT')
  shard.run('b')
  const read = () =>
    ['root', 'a'].map((id) => {
      const { state, endReason, endedAtMs, extra } = shard.task(id)
      const { failed, cancelled } = extra?.family?.before ?? {}
      return { state, endReason, endedAtMs, note: extra?.endNote, failed, cancelled }
    })
  const before = read()
  cancel(shard, 'root', { operation: 'op' })
  pass(shard, 1)
  assert.deepEqual(
    ['root', 'a', 'b'].map((id) => shard.stateOf(id)),
    ['CANCELLED_BY_CLIENT', 'PARENT_CANCELLED', 'SUCCEEDED'],
  )
  assert.equal(read()[0]?.cancelled, 1)
  for (const key of ['n/root', 'n/a'])
    assert.equal(shard.apply({ type: 'UncancelTask', key, operation: 'op' }), 'ok')
  pass(shard, 30)
  assert.deepEqual(read(), before)
  assert.equal(shard.redrive('a'), 'ok')
  assert.equal(shard.stateOf('root'), 'waits')
})
