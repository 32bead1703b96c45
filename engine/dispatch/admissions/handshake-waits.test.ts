// Tests the wait for TLS handshakes (REUSE-8). A failure means that tasks wait although they could
// be sent, that they lose their order, or that a cold start reads them again and again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HandshakeBacklog, queuedHostsMax, safeIdleMs } from '#engine/delivery/handshake-backlog'
import { listIds, MemoryShard, TestTime } from '#engine/testing/memory-shard'
import { HandshakeWaits } from './handshake-waits.ts'

/** Creates two shards of a node whose queue of handshakes is full. */
function createNode() {
  const time = new TestTime()
  const backlog = new HandshakeBacklog()
  const shared = { backlog, turns: new Map() }
  const setRoom = (room: number, warmOrigin?: string): void => {
    const changes = warmOrigin === undefined ? [] : [[warmOrigin, true] as const]
    backlog.applyReport({ queuedCount: queuedHostsMax - room, changes }, time.nowMs)
  }
  const addShard = () => {
    const shard = new MemoryShard(time)
    const wakeups: number[] = []
    const waits = new HandshakeWaits(shared, shard, (ms) => wakeups.push(ms))
    const runPass = (slots = Infinity): string[] => {
      wakeups.length = 0
      waits.begin(time.nowMs)
      waits.release(Infinity)
      return listIds(shard.sort(waits, (count) => count < slots).passed)
    }
    return Object.assign(shard, { waits, wakeups, runPass })
  }
  setRoom(0)
  return { time, backlog, setRoom, first: addShard(), second: addShard() }
}

test('a shard polls the queue of handshakes for as long as tasks wait for it', () => {
  const { first, setRoom } = createNode()
  first.create('cold', 1)
  for (let count = 0; count < 2; count += 1) {
    assert.deepEqual(first.runPass(), [])
    assert.ok(Math.min(...first.wakeups) <= 50)
  }
  setRoom(1)
  assert.deepEqual(first.runPass(), ['cold-0'])
  first.runPass()
  assert.deepEqual(first.wakeups, [])
})

test('a planned grant holds its place in the queue until it is settled', () => {
  const { first, backlog, setRoom } = createNode()
  setRoom(2)
  for (const name of ['a', 'b', 'c']) first.create(name, 1)
  assert.deepEqual(first.runPass(), ['a-0', 'b-0'])
  first.waits.settleGrants((key) => key === 'default/a-0')
  assert.equal(backlog.room, 1)
  first.waits.follow()
  assert.equal(backlog.room, 2)
})

test('the tasks of a host that has become warm go on, although the queue is full', () => {
  const { first, setRoom } = createNode()
  first.create('a', 2)
  first.create('b', 2)
  first.runPass()
  setRoom(0, 'https://b')
  assert.deepEqual(first.runPass(), ['b-0', 'b-1'])
})

test('a task that cannot be repeated waits if its warm host has been idle (REUSE-1)', () => {
  const { time, first, setRoom } = createNode()
  setRoom(0, 'https://app')
  time.nowMs += safeIdleMs
  first.create('once', 1, { url: 'https://app/', guarantee: 'AT_MOST_ONCE' })
  first.create('app', 1)
  assert.deepEqual(first.runPass(), ['app-0'])
})

test('a task that is too late to start does not wait for a handshake', () => {
  const { time, first } = createNode()
  first.create('late', 1, { fireAtMs: time.nowMs - 2_000, startDeadlineMs: 1_000 })
  assert.deepEqual(first.runPass(), ['late-0'])
})

test("a new task leaves the queue's room to more urgent ones of another shard", () => {
  const { first, second, setRoom } = createNode()
  first.create('urgent', 1, { priority: 9 })
  first.runPass()
  setRoom(1)
  second.create('new', 1)
  assert.deepEqual([second.runPass(), first.runPass()], [[], ['urgent-0']])
})

test('a task that has waited does not queue behind the others again', () => {
  const { first, setRoom } = createNode()
  for (const name of ['a', 'b', 'c']) first.create(name, 1)
  first.runPass()
  setRoom(1)
  assert.deepEqual(first.runPass(), ['a-0'])
})

test('shards that see the same room release only a part of it each', () => {
  const { first, setRoom } = createNode()
  first.create('cold', queuedHostsMax)
  first.runPass()
  setRoom(queuedHostsMax)
  first.runPass(0)
  first.runPass(0)
  const { readyCount } = first.due()
  assert.ok(readyCount > 32 && readyCount <= 65, `${readyCount} tasks were released`)
})

test('released tasks that wait for a slot do not keep an urgent one on the wait list', () => {
  const { first, setRoom } = createNode()
  first.create('cold', 4)
  first.runPass()
  setRoom(4)
  first.runPass(0)
  setRoom(0)
  first.create('urgent', 1, { priority: 9 })
  first.sort(first.waits, () => first.waits.waitingCount === 0)
  setRoom(4)
  assert.deepEqual(first.runPass(1), ['urgent-0'])
})

test('a node that steals work gets the waiting tasks, and takes no room of this node', () => {
  const { first, backlog, setRoom } = createNode()
  first.create('cold', 3)
  first.runPass()
  first.waits.beginRemote(2)
  assert.deepEqual(listIds(first.sort(first.waits).passed), ['cold-0', 'cold-1'])
  first.waits.endRemote()
  first.create('cold', 1)
  assert.deepEqual(first.runPass(), [])
  setRoom(1)
  assert.equal(backlog.room, 1)
})

test('hosts that never become warm are forgotten once their tasks have left', (t) => {
  const { first, backlog } = createNode()
  for (let at = 0; at < 10; at += 1) first.create(`dead${at}`, 1)
  first.runPass()
  const { mock } = t.mock.method(backlog.waiters, 'delete')
  first.waits.beginRemote(9)
  first.sort(first.waits)
  first.waits.endRemote()
  first.runPass()
  assert.equal(mock.callCount(), 9)
})
