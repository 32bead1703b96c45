// Tests which tasks a pause holds back. A failure means that paused tasks are sent, or stay paused
// forever.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextTurn, FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec } from '#proto'
import { type ClusterPause, readClusterPause, putClusterPause } from './cluster-pause.ts'
import { clusterScope, Holds } from './active-pauses.ts'
import { SoloTable } from './testing/solo-table.ts'

function put(store: SoloTable, kind: 'namespace' | 'queue', key: string, message: object): void {
  const value = apiCodec(kind === 'namespace' ? 'Namespace' : 'Queue').encode(message)
  const expected = store.table.get(kind, key) === undefined ? 'absent' : 'any'
  const set = { changes: [{ kind, key, expected, value } as const], requestHash: 0, atMs: 1 }
  assert.ok(store.table.apply(set).ok)
}

test('a namespace holds all of its tasks back, a queue its own, and others none', () => {
  const store = new SoloTable()
  const holds = new Holds({ table: () => store.table }, new FrozenClock())
  assert.equal(holds.pausedScopeOf('n/t', 'mail'), undefined)
  put(store, 'queue', 'n/mail', { state: 'QUEUE_STATE_PAUSED', pause: {} })
  assert.equal(holds.pausedScopeOf('n/t', 'mail'), 'n/mail')
  assert.equal(holds.pausedScopeOf('n/t', 'default'), undefined)
  assert.equal(holds.pausedScopeOf('nn/t', 'mail'), undefined)
  put(store, 'namespace', 'n', { paused: true })
  assert.equal(holds.pausedScopeOf('n/t', 'default'), 'n/')
  assert.equal(holds.pausedScopeOf('n/t', 'mail'), 'n/')
  assert.equal(holds.pausedScopeOf('nn/t', 'default'), undefined)
  assert.ok(holds.isHeld('n/') && holds.isHeld('n/mail') && !holds.isHeld('nn/'))
  put(store, 'namespace', 'n', { paused: false })
  assert.equal(holds.pausedScopeOf('n/t', 'default'), undefined)
  assert.equal(holds.pausedScopeOf('n/t', 'mail'), 'n/mail')
})

test('a pause ends at its end time, without a catalog change', () => {
  const store = new SoloTable()
  const clock = new FrozenClock()
  const holds = new Holds({ table: () => store.table }, clock)
  const endMs = clock.wallMs() + 5_000
  const until = { seconds: String(Math.floor(endMs / 1_000)), nanos: 0 }
  put(store, 'queue', 'n/mail', { state: 'QUEUE_STATE_PAUSED', pause: { until } })
  assert.equal(holds.nextEndMs, endMs)
  clock.pass(4_999)
  assert.ok(holds.isHeld('n/mail'))
  clock.pass(1)
  assert.ok(!holds.isHeld('n/mail'))
  assert.equal(holds.nextEndMs, Number.POSITIVE_INFINITY)
})

test('a node that was away starts nothing until it has heard whether the cluster is paused', () => {
  const store = new SoloTable()
  let isCurrent = false
  const source = { table: () => store.table, isCurrent: () => isCurrent }
  const holds = new Holds(source, new FrozenClock())
  assert.deepEqual([holds.pausedScopeOf('n/t', 'x'), holds.isHeld(clusterScope)], ['/', true])
  isCurrent = true
  assert.deepEqual(
    [holds.pausedScopeOf('n/t', 'x'), holds.isHeld(clusterScope)],
    [undefined, false],
  )
})

function pauseCluster(store: SoloTable, untilMs: number, resumedMs: number): void {
  const until = untilMs === 0 ? null : { seconds: String(untilMs / 1_000), nanos: 0 }
  const pause = { reason: '', pausedBy: '', pauseTime: null, until } as ClusterPause['pause']
  const change = putClusterPause(readClusterPause(store.table), { pause, resumedMs })
  assert.ok(store.table.apply({ changes: [change], requestHash: 0, atMs: 1 }).ok)
}

test('a paused cluster holds everything back, until its end or until it is resumed', () => {
  const store = new SoloTable()
  const clock = new FrozenClock()
  const holds = new Holds({ table: () => store.table }, clock)
  put(store, 'queue', 'n/mail', { state: 'QUEUE_STATE_PAUSED', pause: {} })
  assert.equal(holds.clusterResumedMs, 0)
  const endMs = clock.wallMs() + 5_000
  pauseCluster(store, endMs, 0)
  assert.deepEqual(
    [holds.pausedScopeOf('n/t', 'x'), holds.pausedScopeOf('m/t', 'mail')],
    ['/', '/'],
  )
  assert.deepEqual([holds.isHeld(clusterScope), holds.nextEndMs], [true, endMs])
  clock.pass(5_000)
  assert.deepEqual(
    [holds.pausedScopeOf('n/t', 'x'), holds.pausedScopeOf('n/t', 'mail')],
    [undefined, 'n/mail'],
  )
  assert.equal(holds.clusterResumedMs, endMs)
  pauseCluster(store, 0, 0)
  assert.deepEqual([holds.isHeld(clusterScope), holds.clusterResumedMs], [true, 0])
  // The cluster is resumed by a node whose clock is ahead.
  const resumedMs = clock.wallMs() + 60_000
  pauseCluster(store, 0, resumedMs)
  assert.deepEqual([holds.isHeld(clusterScope), holds.clusterResumedMs], [false, resumedMs])
})

test('an unknown queue is held until it arrives, or turns out to be deleted (LIMIT-19)', async () => {
  const store = new SoloTable()
  let hasLeader = false
  const refresh = async (): Promise<void> => {
    if (!hasLeader) throw new Error('the metadata group has no leader')
  }
  const holds = new Holds({ table: () => store.table, refresh }, new FrozenClock())
  const queues = ['default', 'new', 'deleted']
  const findScopes = () => queues.map((queue) => holds.pausedScopeOf('n/t', queue))
  assert.deepEqual(findScopes(), [undefined, 'n/new', 'n/deleted'])
  await nextTurn()
  assert.ok(holds.isHeld('n/new'), 'a failed refresh releases nothing')
  await nextTurn()
  put(store, 'queue', 'n/new', {})
  hasLeader = true
  assert.deepEqual([holds.isHeld('n/new'), holds.isHeld('n/deleted')], [false, true])
  await nextTurn()
  assert.equal(holds.isHeld('n/deleted'), false)
  assert.deepEqual(findScopes(), [undefined, undefined, undefined])
})
