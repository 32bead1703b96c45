// Tests which tasks wait for the memory of a line (BACKLOG-2). A failure means that a task waits
// although it needs no memory, or passes an earlier one of its key.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import { MemoryShard, TestTime } from '#engine/testing/memory-shard'
import { plainDefinition } from '#machine'
import { WaitingTasks } from '../lines/waiting-tasks.ts'
import { Overflow } from './overflow.ts'

const limitList = waitListKey({ type: 'limit', scope: 'default/default' })

function createShard() {
  const time = new TestTime()
  const shard = new MemoryShard(time)
  const waiting = new WaitingTasks({ due: shard.due, agingMsOf: () => 60_000, weightOf: () => 0 })
  const overflow = new Overflow(shard.due, waiting, () => {})
  /** Parks new tasks of one concurrency key, and returns how many of them have joined its line. */
  const park = (concurrencyKey: string, count: number, fairnessKey = concurrencyKey): number => {
    time.nowMs += 1
    const fairness = { key: fairnessKey, weight: 1 }
    shard.create(concurrencyKey, count, { extra: { ...plainDefinition, concurrencyKey, fairness } })
    let joinedCount = 0
    for (const task of shard.due().takeReady(count)) {
      const list = overflow.divert(task)
      if (list !== undefined) shard.due().park(task.key, list)
      else waiting.park(task, limitList)
      if (list === undefined) joinedCount += 1
    }
    return joinedCount
  }
  return { shard, waiting, overflow, park }
}

function listOverflow(shard: MemoryShard): string[][] {
  const { lanes } = shard.due()
  return lanes.waitLists('overflow').map((waitList) => lanes.listParked(waitList))
}

test('a task joins an existing line without memory, unless earlier tasks wait for memory', () => {
  const { shard, waiting, overflow, park } = createShard()
  waiting.nodeRoom.count = 1
  assert.equal(park('a', 2), 2)
  assert.equal(overflow.holdsBack(shard.read('a-1')), false)
  assert.equal(park('b', 1), 0)
  waiting.nodeRoom.count = 1
  assert.equal(park('b', 1), 0)
  assert.equal(overflow.holdsBack(shard.read('b-1')), true)
})

test('an eviction dissolves the shortest lines, and among those the newest', () => {
  const { shard, waiting, overflow, park } = createShard()
  // The first line of a queue is charged to another account than the later ones.
  park('first', 1)
  for (const [key, count] of Object.entries({ long: 3, old: 1, recent: 1 })) park(key, count)
  overflow.evict(new Map([[waiting.findAccount(shard.read('recent-0')), 1]]))
  const kept = Array.from(waiting.listLines(), ({ concurrencyKey }) => concurrencyKey)
  assert.deepEqual(kept, ['first', 'long', 'old'])
})

for (const earlierKeys of [[], ['small']]) {
  const title = `a large fairness key that finds the node full after ${earlierKeys.length} others`
  test(`${title} gets its own account, and keeps its order`, () => {
    const { shard, waiting, overflow, park } = createShard()
    for (const key of earlierKeys) park(key, 1)
    waiting.nodeRoom.count = 0
    const users = Array.from({ length: 100 }, (_, at) => `user${at}`)
    for (const user of users) park(user, 1, 'large')
    assert.equal(waiting.findAccount(shard.read('user0-0')).key, 'large')
    assert.deepEqual(listOverflow(shard), [users.map((user) => `default/${user}-0`)])
    waiting.nodeRoom.count = 1
    assert.equal(park('newcomer', 1), 1)
    assert.equal(overflow.holdsBack(shard.read('user99-0')), true)
    shard.due().lanes.checkInvariants()
  })
}

test('a large fairness key leaves the tasks of other keys on the shared list', () => {
  const { shard, waiting, park } = createShard()
  waiting.nodeRoom.count = 0
  park('small', 1)
  park('large', 100)
  const [shared, own] = listOverflow(shard)
  assert.deepEqual(shared, ['default/small-0'])
  assert.equal(own?.length, 100)
})

test('a key gets no account while the shared list has released tasks, which it could pass', () => {
  const { shard, waiting, overflow, park } = createShard()
  waiting.nodeRoom.count = 0
  park('large', 2)
  shard.create('late', 100, { extra: { ...plainDefinition, concurrencyKey: 'large' } })
  const late = shard.due().takeReady(100)
  const [shared = ''] = shard.due().lanes.waitLists('overflow')
  shard.due().release(shared, 1)
  assert.deepEqual(new Set(late.map((task) => overflow.divert(task))), new Set([shared]))
})

test('a key gets no account while its earlier tasks are merged with those of other keys', () => {
  const { shard, waiting, park } = createShard()
  waiting.nodeRoom.count = 0
  for (const key of ['small', 'large']) park(key, 1)
  for (const flow of shard.due().lanes.storage.keyedFlows) flow.lane.mergeKeys(flow, 2)
  park('large', 100)
  assert.equal(listOverflow(shard).length, 1)
})
