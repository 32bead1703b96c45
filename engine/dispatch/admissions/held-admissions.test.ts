// Tests when an attempt stops counting against its host. A failure means that a host gets more
// requests than its limit, that it stays full for ever, or that its breaker misses a failure.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { routeLimits } from '#engine/delivery/suspect-routes'
import { plainDefinition } from '#machine'
import { concurrencyKeys } from './breaker-queues.ts'
import { connectionCount, HostNode } from './testing/host-node.ts'

const executing = { isExecuting: () => true }
const finished = { isExecuting: () => false }

/** Creates a node whose only shard has taken a task for each connection to the host `app`. */
function fillHost({ isLeased } = { isLeased: true }) {
  const node = new HostNode()
  const shard = node.addShard()
  shard.create('app', connectionCount)
  if (isLeased) shard.settle()
  else shard.sort(shard.hosts.condition(shard.due))
  const countRoom = (): number => node.breakers.roomAt('default/https://app', node.nowMs)
  return { node, shard, admissions: shard.hosts.admissions, countRoom }
}

test('only a prompt success of the present lease makes room before its commit (LIMIT-31)', () => {
  const { node, shard, admissions, countRoom } = fillHost()
  const token = shard.read('app-0').lease?.token ?? assert.fail()
  admissions.noteSuccess('default/app-0', token - 1)
  assert.equal(countRoom(), 0)
  admissions.noteSuccess('default/app-0', token)
  assert.equal(countRoom(), 1)
  node.nowMs += routeLimits.slowMs
  admissions.noteSuccess('default/app-1', token)
  assert.equal(countRoom(), 1, 'a slow route must be recognized before it gets the connection back')
})

test('a task that gets no lease returns its connection, unless it still asks for a permit', () => {
  const { shard, admissions, countRoom } = fillHost({ isLeased: false })
  admissions.cancelGrant('default/app-0')
  assert.equal(countRoom(), 1)
  admissions.settleGrants(shard.due(), (key) => key === 'default/app-1')
  assert.equal(countRoom(), connectionCount - 1)
  admissions.follow(executing)
  assert.equal(countRoom(), connectionCount)
})

test("a stolen attempt counts against its host, but not against this node's slots", () => {
  const { node, shard, admissions, countRoom } = fillHost({ isLeased: false })
  const countRoomElsewhere = (): number => node.breakers.roomAt('default/https://new', node.nowMs)
  node.pool = { ownLimit: 500 }
  const before = countRoomElsewhere()
  admissions.markRemote([0, 1, 2, 3].map((at) => shard.read(`app-${at}`)))
  assert.ok(countRoomElsewhere() > before)
  node.pool = {}
  assert.equal(countRoom(), 0)
})

test('a lease that moves to another node keeps its connection (STEAL-6)', () => {
  const { shard, admissions, countRoom } = fillHost()
  admissions.carryOver(shard.read('app-0'))
  shard.end(['app-0'], 'NOT_SENT')
  shard.lease(shard.due().takeReady(1))
  admissions.settleGrants(shard.due())
  shard.settle()
  assert.equal(shard.listRunning().length, connectionCount)
  assert.equal(countRoom(), 0)
})

test("a former leader counts the attempts that still hold this node's connections", () => {
  const { shard, admissions, countRoom } = fillHost()
  const { number } = shard.read('app-0')
  const session = { isExecuting: (task: number) => task === number }
  shard.hosts.follow(session)
  for (let count = 0; count < 3; count += 1) admissions.checkAsFollower(shard.due(), session)
  assert.equal(countRoom(), connectionCount - 1)
  // The shard is down, so the attempt's result is never recorded.
  for (let count = 0; count < 2; count += 1) admissions.checkAsFollower(shard.due(), finished)
  assert.equal(countRoom(), connectionCount)
})

test("a former leader's breaker learns of timeouts that are recorded a moment later", () => {
  const { node, shard, admissions } = fillHost()
  shard.hosts.follow(executing)
  node.nowMs += 30_000
  admissions.checkAsFollower(undefined, finished)
  shard.end(shard.listRunning(), 'TIMED_OUT')
  admissions.checkAsFollower(shard.due(), finished)
  assert.equal(node.breakers.openHosts(node.nowMs).length, 1)
})

test('a failed connection holds back the whole host, and a timeout only its route (LIMIT-30)', () => {
  for (const [kind, expected] of [
    ['CONNECT', []],
    ['TIMEOUT', ['mail-0']],
  ] as const) {
    const { node, shard } = fillHost()
    node.nowMs += 30_000
    shard.end(shard.listRunning(), 'FAILED_RETRYABLE', { kind })
    shard.create('mail', 1, { url: 'https://app/mail' })
    assert.deepEqual(shard.settle(), expected)
  }
})

test('a host that throttles is left alone for as long as it asks (LIMIT-8)', () => {
  const { node, shard } = fillHost()
  shard.create('app', 1)
  shard.end(shard.listRunning(), 'THROTTLED', { retryAfterMs: 20_000 })
  shard.settle()
  node.run(19_999)
  assert.deepEqual(shard.listRunning(), [])
  node.run(1)
  assert.deepEqual(shard.listRunning(), ['app-4'])
})

test("a silent host does not count against its task's key, which belongs to one queue", () => {
  const { shard } = fillHost()
  shard.end(['app-0'], 'TIMED_OUT')
  assert.equal(concurrencyKeys.signalOf(shard.read('app-0').attempts[0]), 'NONE')
  const extra = { ...plainDefinition, concurrencyKey: 'customer' }
  for (const queue of ['a', 'b']) shard.create('keyed', 1, { queue, extra })
  const names = ['app-0', 'keyed-0', 'keyed-1'].map((id) => concurrencyKeys.nameOf(shard.read(id)))
  assert.deepEqual(names, ['', 'default/a/customer', 'default/b/customer'])
})
