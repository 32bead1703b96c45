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
  const park = (concurrencyKey: string, count: number): number => {
    time.nowMs += 1
    shard.create(concurrencyKey, count, { extra: { ...plainDefinition, concurrencyKey } })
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
