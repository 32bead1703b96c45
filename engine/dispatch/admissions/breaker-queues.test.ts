// Tests which tasks get a host's free connections, and counts the work that the waiting ones cause.
// A failure means that tasks lose their order, that connections stay idle, or that a burst or a
// blocked host takes CPU from the other tasks.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { circuitLimits } from '#engine/delivery/circuit'
import { hostLimits } from '#engine/delivery/circuit-breaker'
import { hostMovesPerPassMax } from './breaker-queues.ts'
import { connectionCount, HostNode, type HostShard } from './testing/host-node.ts'

const toApp = (path = '') => ({ url: `https://app/${path}` })

function createNode(): [HostNode, HostShard, HostShard] {
  const node = new HostNode()
  return [node, node.addShard(), node.addShard()]
}

function recordFastResponses({ breakers, nowMs }: HostNode): void {
  for (let count = 0; count < 1_000; count += 1)
    breakers.leave(breakers.enter('default/https://app', nowMs) ?? assert.fail(), 'ANSWERED', nowMs)
}

test('a burst to a new host is parked only once the host has proved slow', () => {
  const [node, shard] = createNode()
  shard.create('app', 100)
  assert.equal(shard.runPass().parkedCount, 4)
  assert.equal(shard.hosts.restMs, 20, 'the next pass would only park more of the burst')
  node.nowMs += hostLimits.freshMs
  assert.equal(shard.runPass().parkedCount, hostMovesPerPassMax)
  assert.equal(shard.hosts.restMs, 1, 'tasks for other hosts may be behind these')
})

test('a burst to a fast host stays in the ready lanes, even under a new leader', () => {
  const [node, shard] = createNode()
  recordFastResponses(node)
  shard.create('app', 100)
  assert.equal(shard.runPass().parkedCount, 4)
  assert.equal(shard.runPass({ sortedMax: 64 }).parkedCount, 4)
})

test('the backlog of a failing route is parked at full speed, although its host is fast', () => {
  const [node, shard] = createNode()
  shard.create('bad', circuitLimits.failureThreshold, toApp('bad'))
  shard.openBreaker()
  recordFastResponses(node)
  shard.create('bad', 100, toApp('bad'))
  assert.equal(shard.runPass().parkedCount, hostMovesPerPassMax)
})

test("a new leader parks a slow host's backlog as fast as it may read it", () => {
  const [node, shard] = createNode()
  shard.create('app', 600)
  shard.runPass()
  node.nowMs += hostLimits.freshMs
  assert.equal(shard.runPass({ sortedMax: 512 }).parkedCount, 512)
})

test('a task that is too late to start neither waits for its host nor takes a connection', () => {
  const [node, shard] = createNode()
  const late = { ...toApp(), fireAtMs: node.nowMs - 2_000, startDeadlineMs: 1_000 }
  shard.create('late', 1, late)
  shard.create('app', connectionCount)
  assert.equal(shard.sort(shard.hosts.condition(shard.due)).parkedCount, 0)
  shard.create('late', 1, late)
  assert.equal(shard.sort(shard.hosts.condition(shard.due)).parkedCount, 0)
})

test('a task that was released and waits for a slot keeps its connection and its place', () => {
  const [, shard] = createNode()
  shard.create('app', 7)
  shard.end(shard.settle().slice(0, 1))
  shard.runPass({ slots: 0 })
  shard.runPass({ slots: 0 })
  assert.equal(shard.due().readyCount, 1)
  shard.create('urgent', 1, { ...toApp(), priority: 9 })
  const order = [shard.settle(), shard.endOldest(), shard.endOldest(), shard.endOldest()]
  assert.deepEqual(order, [['app-4'], ['urgent-0'], ['app-5'], ['app-6']])
})

test("a new task leaves a free connection to another shard's more urgent one (TURN-5)", () => {
  const [, first, second] = createNode()
  first.create('app', connectionCount)
  first.settle()
  second.create('urgent', 1, { ...toApp(), priority: 5 })
  second.settle()
  first.end(['app-0', 'app-1'])
  first.create('top', 1, { ...toApp(), priority: 9 })
  first.create('app', 1)
  assert.deepEqual(first.settle(), ['top-0'])
  assert.deepEqual(second.settle(), ['urgent-0'])
})

test('a new task does not wait for tasks of another shard that have started meanwhile', () => {
  const [, first, second] = createNode()
  first.create('app', connectionCount, { priority: 1 })
  first.settle()
  second.create('urgent', 1, { ...toApp(), priority: 5 })
  second.create('plain', 1, toApp())
  second.settle()
  first.end(['app-0'])
  first.create('app', 1, { priority: 1 })
  assert.deepEqual([first.settle(), second.settle()], [[], ['urgent-0']])
  assert.deepEqual(first.endOldest(), ['app-4'])
  first.create('app', 1, { priority: 1 })
  first.end(['app-2'])
  assert.deepEqual(first.runPass(), { started: ['app-5'], parkedCount: 0 })
})

test('queues take turns at a host, and no more tasks are released than it has room for', () => {
  const [node, shard] = createNode()
  shard.create('app', connectionCount)
  shard.settle()
  shard.create('a', 3, { ...toApp(), queue: 'a' })
  shard.create('b', 3, { ...toApp(), queue: 'b' })
  shard.settle()
  const [delay] = shard.hosts.reports.listHostDelays(shard.due(), 'default/b', node.nowMs)
  assert.equal(delay?.waiting, 3)
  for (const id of ['a-0', 'b-0', 'a-1', 'b-1', 'a-2', 'b-2']) {
    node.nowMs += 2
    shard.end(shard.listRunning().slice(0, 1))
    assert.deepEqual(shard.runPass(), { started: [id], parkedCount: 0 })
  }
})

test('a connection that was left for another shard is used if that shard gets stuck', () => {
  const [node, first, second] = createNode()
  first.create('app', connectionCount + 1)
  first.settle()
  second.create('urgent', 1, { ...toApp(), priority: 9 })
  second.settle()
  assert.deepEqual(first.endOldest(), [])
  second.isStuck = true
  node.shards.pop()
  node.run(50)
  assert.ok(first.listRunning().includes('app-4'))
})

test('a dead host is probed when its pause ends (LIMIT-8)', () => {
  const [node, shard] = createNode()
  shard.create('app', 40)
  shard.openBreaker()
  node.run(circuitLimits.pauseMs - 1)
  assert.equal(shard.listRunning().length, 0)
  node.run(1)
  assert.equal(shard.listRunning().length, 1)
})

test('waiting tasks use a raised connection limit within a second', () => {
  const [node, shard] = createNode()
  shard.create('app', 10)
  shard.settle()
  node.pool = { ...node.pool, ownLimit: 10 }
  node.run(1_000)
  assert.equal(shard.listRunning().length, 10)
})

test('twenty full hosts cost one pass a second, whenever they filled up (LIMIT-36)', () => {
  const [node, shard] = createNode()
  for (let at = 0; at < 20; at += 1) {
    shard.create(`host${at}`, connectionCount + 1)
    shard.settle()
    node.run(37)
  }
  assert.equal(node.run(3_000), 3)
})

test('a backlog whose route begins to fail does not block the tasks behind it (LIMIT-30)', () => {
  const [node, shard] = createNode()
  shard.create('bad', 100, toApp('bad'))
  shard.create('mail', 1, toApp('mail'))
  shard.settle()
  const started: string[] = []
  for (let count = 0; count < 3; count += 1) {
    node.nowMs += 2
    started.push(...shard.endOldest('BROKEN_OFF'))
  }
  assert.ok(started.includes('mail-0'), started.join())
})

test("a slow route leaves a connection to another shard's waiting tasks (LIMIT-32)", () => {
  for (let tookMs = 20_000; tookMs < 23_000; tookMs += 450) {
    const [node, first, second] = createNode()
    first.create('slow', 20, { ...toApp('slow'), priority: 9 })
    first.settle()
    second.create('mail', 1, toApp('mail'))
    second.settle()
    node.run(tookMs)
    first.end(first.listRunning())
    assert.equal(first.settle().length, connectionCount - 1, `after ${tookMs} ms`)
    node.run(1)
    assert.deepEqual(second.listRunning(), ['mail-0'])
  }
})

test('a shard without waiting tasks still reports the attempts that hang (LIMIT-33)', () => {
  const [node, first, second] = createNode()
  node.pool = { ...node.pool, spareMax: 1 }
  first.create('slow', connectionCount, toApp('slow'))
  first.settle()
  second.create('mail', 1, toApp('mail'))
  second.settle()
  node.run(4_900)
  assert.deepEqual(second.listRunning(), [])
  node.run(2_700)
  assert.deepEqual(second.listRunning(), ['mail-0'])
})
