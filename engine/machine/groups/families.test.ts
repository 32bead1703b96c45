// Tests rare combinations in task families, such as a redrive while descendants are being
// cancelled. It also checks that a restored cluster does not repeat an at-most-once member
// (RESTORED-2).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NewChild } from '../command.ts'
import { limits } from '../limits.ts'
import {
  buildWriteTarget,
  child,
  once,
  plain,
  Shard,
  strict,
  tolerant,
} from '../testing/family-shard.ts'

test('GROUP-3: a task does not succeed because a cancel has ended its children first', () => {
  const shard = new Shard()
  shard.group([child('a'), child('b'), child('c')])
  shard.start('a', [child('part')], tolerant)
  shard.run('a')
  shard.apply({ type: 'CancelTask', ...buildWriteTarget('root') })
  assert.equal(shard.grant('part'), 'PARENT_CANCELLED')
  assert.equal(shard.stateOf('a'), 'PARENT_CANCELLED')
})

test('GROUP-3: a dead letter is not redriven while its children are swept', () => {
  // From the next level on, the cancel of its parent ends the dead letter itself.
  const shard = new Shard(16)
  shard.group([child('a'), child('b')])
  shard.start('a', [child('part')])
  shard.run('a', 'FAILED_PERMANENT')
  shard.apply({ type: 'CancelTask', ...buildWriteTarget('root') })
  assert.equal(
    shard.apply({ type: 'DeleteTask', ...buildWriteTarget('root'), force: false, memoryMs: 0 }),
    'ok',
  )
  assert.equal(shard.redrive('a'), 'CANCELLED_ABOVE')
})

test('GROUP-3: a cancel stops the children of a parent that has timed out', () => {
  const shard = new Shard()
  shard.group([child('a'), child('b')])
  shard.advance(2 * strict.timeoutMs)
  shard.apply({ type: 'CancelTask', ...buildWriteTarget('root'), expectedVersion: 9 })
  assert.equal(shard.grant('a'), 'RUNNING')
  shard.apply({ type: 'CancelTask', ...buildWriteTarget('root') })
  assert.equal(shard.grant('b'), 'PARENT_CANCELLED')
  shard.advance(2 * strict.timeoutMs)
  assert.deepEqual(
    [shard.stateOf('root'), shard.stateOf('a')],
    ['WAIT_TIMEOUT', 'PARENT_CANCELLED'],
  )
})

test('GROUP-2: a parent does not time out if its last child did, earlier in the same entry', () => {
  const shard = new Shard()
  shard.group([child('open', { group: { ...strict, timeoutMs: 1_000 } })], plain, tolerant)
  shard.advance(2 * tolerant.timeoutMs)
  assert.deepEqual([shard.stateOf('open'), shard.grant('root')], ['WAIT_TIMEOUT', 'RUNNING'])
})

test('a group that could be neither filled nor sealed for its depth is refused', () => {
  const shard = new Shard()
  const groupAt = (depth: number): NewChild[] => [child(`${depth}`, { group: strict })]
  const last = limits.familyDepthMax - 1
  shard.group(groupAt(1))
  for (let at = 1; at < last; at += 1) assert.equal(shard.add(`${at}`, groupAt(at + 1)), 'ok')
  assert.equal(shard.add(`${last}`, groupAt(last + 1)), 'TOO_DEEP')
  assert.equal(shard.add(`${last}`, [child('leaf')]), 'ok')
  shard.grant('leaf')
  assert.equal(shard.add('leaf', [child('below')]), 'TOO_DEEP')
})

test("DEDUPE-1: a task that goes on by its child's redrive holds its key again", () => {
  const shard = new Shard()
  const reservation = { key: 'n/q\nk', windowMs: 0, onConflict: 'REJECT' } as const
  const create = (id: string): string =>
    shard.apply({ type: 'CreateTask', ...buildWriteTarget(id), definition: plain, reservation })
  create('job')
  shard.start('job', [child('part')])
  shard.run('job')
  shard.run('part', 'FAILED_PERMANENT')
  shard.redrive('part')
  assert.equal(create('second'), 'DEDUPE_KEY_HELD')
})

const detours: Record<string, (shard: Shard) => void> = {
  'its child succeeds': (shard) => shard.run('a'),
  'its child fails and is redriven': (shard) => {
    shard.run('a', 'FAILED_PERMANENT')
    shard.redrive('a')
    shard.run('a')
  },
  'it has timed out and is run by hand': (shard) => {
    shard.advance(2 * strict.timeoutMs)
    shard.apply({ type: 'RunTask', ...buildWriteTarget('root'), atMs: 2 * strict.timeoutMs })
  },
  'it is rescheduled, loses its child and is run by hand': (shard) => {
    shard.apply({ type: 'RescheduleTask', ...buildWriteTarget('root'), fireAtMs: 8_000 })
    shard.apply({ type: 'CancelTask', ...buildWriteTarget('a') })
    shard.apply({ type: 'RunTask', ...buildWriteTarget('root'), atMs: 9_000 })
  },
}

for (const [what, detour] of Object.entries(detours)) {
  test(`RESTORED-2: a waiter stays in doubt until its own redrive if ${what}`, () => {
    const shard = new Shard()
    shard.group([child('a')], once)
    shard.restore()
    detour(shard)
    assert.equal(shard.grant('root'), 'OUTCOME_UNKNOWN')
    shard.redrive('root')
    assert.equal(shard.grant('root'), 'RUNNING')
  })
}

test('RESTORED-2: so does one that was due, and waits again for a redriven child', () => {
  const shard = new Shard()
  shard.group([child('a')], once, tolerant)
  shard.run('a', 'FAILED_PERMANENT')
  shard.restore()
  shard.redrive('a')
  shard.run('a')
  assert.equal(shard.grant('root'), 'OUTCOME_UNKNOWN')
})

for (const [fireAtMs, expected] of [
  [5_000, 'OUTCOME_UNKNOWN'],
  [5_001, 'RUNNING'],
] as const) {
  test(`RESTORED-2: what a handler of the time ${fireAtMs} starts is ${expected}, also after a move`, () => {
    const shard = new Shard()
    const definition = { ...plain, fireAtMs }
    const singles = ['left', 'moved', 'updated']
    shard.group([child('a')], definition)
    for (const id of singles)
      shard.apply({ type: 'CreateTask', ...buildWriteTarget(id), definition })
    shard.restore()
    shard.run('a')
    shard.apply({ type: 'RescheduleTask', ...buildWriteTarget('moved'), fireAtMs: 8_000 })
    shard.apply({
      type: 'UpdateTask',
      ...buildWriteTarget('updated'),
      definition: { ...plain, fireAtMs: 8_000 },
    })
    for (const id of ['root', ...singles]) {
      shard.start(id, [child(`${id}1`, { definition: once }), child(`${id}2`)])
      shard.start(`${id}2`, [child(`${id}3`, { definition: once })])
      assert.deepEqual([shard.grant(`${id}1`), shard.grant(`${id}3`)], [expected, expected], id)
    }
  })
}

test('COLLECT-1: a deleted digest is not begun again by a late repetition', () => {
  const shard = new Shard()
  shard.collect(1)
  shard.run('1')
  shard.apply({
    type: 'DeleteTask',
    ...buildWriteTarget('1'),
    force: false,
    memoryMs: 0,
    creationMemoryMs: 5,
  })
  shard.advance(2_000)
  for (const number of [1, 2]) shard.collect(number)
  assert.equal(shard.task('2').extra?.collected?.events.join(), '2')
})

test('COLLECT-2: a restored digest takes no more events, and knows those that it has', () => {
  const shard = new Shard()
  for (const number of [1, 2]) shard.collect(number)
  shard.restore()
  for (const number of [2, 3, 4]) shard.collect(number)
  const eventsOf = (id: string) => shard.task(id).extra?.collected?.events.join()
  assert.deepEqual([eventsOf('1'), eventsOf('3')], ['1,2', '3,4'])
})
