// Tests the order in which a shard's due tasks are read and parked. A failure means that a task
// waits behind later ones, or that the leader wakes up for nothing.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listIds, MemoryShard, TestTime } from '#engine/testing/memory-shard'
import { plainDefinition } from '#machine'
import { waitListKey } from './wait-list.ts'

const hostList = waitListKey({ type: 'host', queue: 'default/default', breaker: 'default/app' })

test('urgent jobs are read first, but the lower priorities share one read in five', () => {
  const shard = new MemoryShard(new TestTime())
  for (const [name, priority] of Object.entries({ u: 9, m: 5, l: 0 }))
    shard.create(name, 20, { priority, extra: { ...plainDefinition, handler: 'mail' } })
  const read = listIds(shard.due().takeWork(20)).map((id) => id.charAt(0))
  assert.equal(read.join(''), 'uuuuluuuumuuuuluuuum')
})

test('the timer of a cancelled task does not wake the leader', () => {
  const time = new TestTime()
  const shard = new MemoryShard(time)
  shard.create('cancelled', 1, { fireAtMs: time.nowMs + 100 })
  shard.create('kept', 1, { fireAtMs: time.nowMs + 200 })
  shard.apply([
    { type: 'CancelTask', key: 'default/cancelled-0', expectedVersion: 0, requestHash: 0 },
  ])
  assert.equal(shard.due().nextDueMs(false), time.nowMs + 200)
})

test('a task that is parked by its age goes first only if it is the oldest', () => {
  const shard = new MemoryShard(new TestTime())
  const due = shard.due()
  shard.create('t', 3)
  due.takeReady(3)
  due.park('default/t-1', hostList)
  for (const key of ['default/t-0', 'default/t-2']) due.park(key, hostList, 'byAge')
  due.release(hostList, 3)
  assert.deepEqual(listIds(due.takeReady(3)), ['t-0', 't-1', 't-2'])
})

test('a task that is released in vain returns to the front of its wait list', () => {
  const shard = new MemoryShard(new TestTime())
  const due = shard.due()
  shard.create('t', 3)
  for (const { key } of due.takeReady(3)) due.park(key, hostList)
  due.release(hostList, 1)
  for (const { key } of due.takeReady(1)) due.park(key, hostList)
  due.release(hostList, 3)
  assert.deepEqual(listIds(due.takeReady(3)), ['t-0', 't-1', 't-2'])
})

test('a task moves to the front only past tasks with the same due time', () => {
  const time = new TestTime()
  const shard = new MemoryShard(time)
  shard.create('early', 2)
  time.nowMs += 1
  shard.create('late', 1)
  for (const id of ['early-1', 'late-0']) shard.due().moveReadyToFront(`default/${id}`)
  assert.deepEqual(listIds(shard.due().takeReady(3)), ['early-1', 'early-0', 'late-0'])
})
