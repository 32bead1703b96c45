// Tests how a follower treats due tasks. A failure means that a follower does its leader's work,
// keeps a timer for every task that ever ran, or misses due tasks once it leads.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { append, DrivenReplica } from '#engine/testing/driven-replica'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition, temporaryStore } from '#engine/testing/solo-shard'
import type { Command } from '#machine'
import type { Entry } from '#raft/core'

/** Opens a follower on which `count` stored tasks have just fallen due. */
async function openFollower(t: TestContext, count: number) {
  const clock = new FrozenClock()
  const driven = await DrivenReplica.open(await temporaryStore(t), clock)
  const dueMs = clock.wallMs()
  const log: Entry[] = []
  const apply = async (commands: Command[]): Promise<void> => {
    append(log, commands, dueMs)
    await driven.follow(log)
  }
  const keys = Array.from({ length: count }, (_, at) => `default/t${at}`)
  const definition = { ...anyDefinition, fireAtMs: dueMs }
  await apply(keys.map((key) => ({ type: 'CreateTask', key, definition, requestHash: 0 })))
  await driven.replica.flush()
  await apply([
    { type: 'AdvanceClock', clockMs: dueMs, sparesSessions: false },
    { type: 'OpenSession', sessionId: 1, nodeId: 1, ttlMs: 60_000 },
  ])
  const grant = (granted: string[]): Promise<void> =>
    apply([{ type: 'GrantLeases', sessionId: 1, start: true, keys: granted }])
  return { driven, due: driven.replica.due, keys, grant, dueMs }
}

test('LANES-1: a replica fills its lanes only while it leads, and misses no task', async (t) => {
  const { driven, due, keys, grant } = await openFollower(t, 60)
  await grant(keys.slice(0, 10))
  assert.equal(due.readyCount, 0)
  driven.isLeader = true
  await grant([])
  // An entry collects 32 timers, of which ten are stale.
  assert.equal(due.readyCount, 22)
  driven.isLeader = false
  await grant(keys.slice(10, 20))
  assert.equal(due.readyCount, 12)
  driven.isLeader = true
  await grant([])
  assert.deepEqual(
    due.takeReady(60).map(({ key }) => key),
    keys.slice(20),
  )
})

// Operators wait for the end of sorting before they restart the next node.
test('a new leader counts as sorting only if its backlog is large', async (t) => {
  const isSortingWith = async (count: number): Promise<boolean> => {
    const { driven, grant } = await openFollower(t, count)
    driven.isLeader = true
    await grant([])
    return driven.replica.isSorting
  }
  assert.deepEqual([await isSortingWith(100), await isSortingWith(1_200)], [false, true])
})

test('LANES-1: a flush drops the timers of started tasks, also behind one that waits', async (t) => {
  const { driven, due, keys, grant } = await openFollower(t, 4_500)
  await grant(keys.slice(1))
  await driven.replica.flush()
  assert.deepEqual([due.readyCount, due.collectDue(Infinity)], [1, 0])
  await driven.replica.stop()
})

test('SUMMARY-1: an entry that is applied late counts at its own time', async (t) => {
  const { driven, keys, grant, dueMs } = await openFollower(t, 3)
  driven.clock.pass(60_000)
  await grant(keys)
  const countsAt = (atMs: number) => driven.replica.rates.sumNamespace('default', atMs)
  assert.deepEqual(countsAt(dueMs), { started: 3, written: 3 })
  assert.deepEqual(countsAt(dueMs + 60_000), { started: 0, written: 0 })
})
