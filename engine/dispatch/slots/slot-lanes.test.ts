// Tests how the shards of a node share its slots (TURN-5 to TURN-7). A failure means that urgent
// tasks wait, that a shard or a low priority starves, or that slots stay unused.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hourMs, listIds, MemoryShard, TestTime } from '#engine/testing/memory-shard'
import type { TaskRecord } from '#machine'
import { LaneTurns } from './lane-turns.ts'
import { SlotLanes } from './slot-lanes.ts'

function createNode() {
  const time = new TestTime()
  const turns = new LaneTurns()
  const addShard = () => {
    const shard = new MemoryShard(time)
    const lanes = new SlotLanes(shard, turns)
    lanes.join()
    /** Gives the shard a turn at the node's free slots, and returns how many it uses. */
    const takeTurn = (slots: number): number => {
      lanes.begin(time.nowMs)
      const { length } = shard.lease(lanes.take(slots, slots, time.nowMs))
      lanes.end()
      return length
    }
    return Object.assign(shard, { lanes, takeTurn })
  }
  return { time, first: addShard(), second: addShard(), third: addShard() }
}

const urgent = { priority: 9 }

test("a shard leaves slots to another's urgent tasks, unless that is stuck or has stepped down", () => {
  const { first, second } = createNode()
  first.create('plain', 20)
  first.create('soon', 1, { priority: 1 })
  second.create('urgent', 3, urgent)
  assert.equal(first.takeTurn(4), 1)
  first.create('soon', 1, { priority: 1 })
  second.isStuck = true
  assert.equal(first.takeTurn(4), 4)
  second.isStuck = false
  assert.equal(first.takeTurn(3), 0)
  assert.ok(first.lanes.end(), 'it must look again, since the other shard may not use the slots')
  second.lanes.leave()
  assert.equal(first.takeTurn(4), 4)
})

test('a shard may pass another of the same priority for a quarter of a second (TURN-6)', () => {
  const { time, first, second } = createNode()
  first.create('plain', 1)
  for (const shard of [first, second]) shard.create('urgent', 20, urgent)
  assert.equal(first.takeTurn(4), 4)
  time.nowMs += 200
  assert.equal(first.takeTurn(4), 4, 'the other shard may have an entry in flight')
  time.nowMs += 100
  assert.deepEqual([first.takeTurn(4), second.takeTurn(4), first.takeTurn(4)], [0, 4, 4])
})

test('a shard that has had no start goes before one that started in the first turn (TURN-6)', () => {
  const { time, first, second } = createNode()
  first.create('plain', 1)
  for (const shard of [first, second]) shard.create('urgent', 20, urgent)
  first.takeTurn(4)
  time.nowMs += 300
  assert.equal(first.takeTurn(4), 0)
})

test('while all tasks have one priority, a shard uses every slot that it is offered', () => {
  const { time, first, second } = createNode()
  for (const shard of [first, second]) shard.create('plain', 20)
  first.takeTurn(4)
  time.nowMs += 1_000
  assert.equal(first.takeTurn(4), 4)
  assert.equal(first.lanes.end(), false)
})

test('a slot that was left for a plain task goes to an urgent one that has arrived since', () => {
  const { first, second } = createNode()
  first.create('plain', 10)
  second.create('urgent', 1, urgent)
  assert.equal(second.takeTurn(4), 1)
  second.create('urgent', 3, urgent)
  assert.deepEqual([first.takeTurn(3), second.takeTurn(3)], [0, 3])
})

test('aged tasks get one slot in five, even if the urgent shard always looks first (TURN-2)', () => {
  const { time, first, second, third } = createNode()
  first.create('urgent', 100, urgent)
  // The lane has aged, although the first task of another shard is new.
  second.create('old', 100, { fireAtMs: time.nowMs - hourMs })
  third.create('new', 1)
  let agedCount = 0
  for (let slot = 0; slot < 50; slot += 1)
    if (first.takeTurn(1) === 0) {
      assert.equal(first.takeTurn(1), 0)
      agedCount += second.takeTurn(1)
    }
  assert.equal(agedCount, 10)
})

test("the shards' first tasks are read once for many slots, and again as they age", (t) => {
  const { time, first, second } = createNode()
  first.create('urgent', 50, urgent)
  second.create('plain', 10)
  const { mock } = t.mock.method(second.due(), 'peekLane')
  assert.equal(first.takeTurn(50), 50)
  assert.equal(mock.callCount(), 1)
  time.nowMs += hourMs / 2
  first.create('urgent', 50, urgent)
  assert.equal(first.takeTurn(10), 8)
})

/** Creates a shard that has just parked the first tasks of the urgent backlog of `sale`. */
function sortBacklog() {
  const { time, first: shard } = createNode()
  shard.create('sale', 100, { ...urgent, queue: 'sale' })
  shard.create('own', 20, { queue: 'sale' })
  shard.create('other', 20)
  shard.lanes.begin(time.nowMs)
  const blocked = shard.lanes.take(32, 32, time.nowMs)
  const read: string[] = []
  /** Only the queue `news` is blocked too. */
  const admit = (task: TaskRecord): boolean => {
    read.push(...listIds([task]))
    return !task.key.includes('news')
  }
  const takeBelow = (unusedCount: number): string[] => {
    shard.lanes.takeBelowBacklogs(unusedCount, time.nowMs, admit)
    return read.splice(0)
  }
  const takeAfterRefusals = (slots: number): string[] => {
    shard.lanes.takeAfterRefusals(slots, time.nowMs, admit)
    return read.splice(0)
  }
  return { shard, blocked, takeBelow, takeAfterRefusals }
}

test('other queues get half of the slots that a blocked backlog leaves unused (TURN-7)', () => {
  const { shard, blocked, takeBelow } = sortBacklog()
  shard.lanes.noteBlocked(blocked)
  assert.deepEqual(takeBelow(6), ['other-0', 'other-1', 'other-2'])
  takeBelow(0)
  assert.deepEqual(takeBelow(6), [], 'the urgent tasks have filled the slots meanwhile')
})

test('a second blocked backlog hides no lower priority, and keeps its own order (TURN-7)', () => {
  const { shard, blocked, takeBelow } = sortBacklog()
  shard.create('news', 500, { priority: 5, queue: 'news' })
  shard.create('news-plain', 5, { queue: 'news' })
  shard.lanes.noteBlocked(blocked)
  const read = takeBelow(6)
  assert.ok(read.length < 50, `${read.length} tasks were read`)
  assert.deepEqual(read.slice(-3), ['other-0', 'other-1', 'other-2'])
  assert.ok(!read.includes('news-plain-0'))
})

test('slots that refused tasks have held count once as unused ones (TURN-7)', () => {
  const { shard, blocked, takeAfterRefusals } = sortBacklog()
  shard.lanes.noteRefused(blocked)
  assert.deepEqual(takeAfterRefusals(4), ['other-0', 'other-1'])
  assert.deepEqual(takeAfterRefusals(4), [])
})
