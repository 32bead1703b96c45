// Tests which tasks a pause holds back. A failure means that paused tasks are sent, or stay paused
// forever.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextTurn, FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec } from '#proto'
import { type ClusterPause, readClusterPause, putClusterPause } from './cluster-pause.ts'
import { clusterScope, ActivePauses } from './active-pauses.ts'
import { SoloTable } from './testing/solo-table.ts'

function put(store: SoloTable, kind: 'namespace' | 'queue', key: string, message: object): void {
  const value = apiCodec(kind === 'namespace' ? 'Namespace' : 'Queue').encode(message)
  const expected = store.table.get(kind, key) === undefined ? 'absent' : 'any'
  const set = { changes: [{ kind, key, expected, value } as const], requestHash: 0, atMs: 1 }
  assert.ok(store.table.apply(set).ok)
}

test('a namespace holds all of its tasks back, a queue its own, and others none', () => {
  const store = new SoloTable()
  const pauses = new ActivePauses({ table: () => store.table }, new FrozenClock())
  assert.equal(pauses.pausedScopeOf('n/t', 'mail'), undefined)
  put(store, 'queue', 'n/mail', { state: 'QUEUE_STATE_PAUSED', pause: {} })
  assert.equal(pauses.pausedScopeOf('n/t', 'mail'), 'n/mail')
  assert.equal(pauses.pausedScopeOf('n/t', 'default'), undefined)
  assert.equal(pauses.pausedScopeOf('nn/t', 'mail'), undefined)
  put(store, 'namespace', 'n', { paused: true })
  assert.equal(pauses.pausedScopeOf('n/t', 'default'), 'n/')
  assert.equal(pauses.pausedScopeOf('n/t', 'mail'), 'n/')
  assert.equal(pauses.pausedScopeOf('nn/t', 'default'), undefined)
  assert.ok(pauses.isPaused('n/') && pauses.isPaused('n/mail') && !pauses.isPaused('nn/'))
  put(store, 'namespace', 'n', { paused: false })
  assert.equal(pauses.pausedScopeOf('n/t', 'default'), undefined)
  assert.equal(pauses.pausedScopeOf('n/t', 'mail'), 'n/mail')
})

test('a pause ends at its end time, without a catalog change', () => {
  const store = new SoloTable()
  const clock = new FrozenClock()
  const pauses = new ActivePauses({ table: () => store.table }, clock)
  const endMs = clock.wallMs() + 5_000
  const until = { seconds: String(Math.floor(endMs / 1_000)), nanos: 0 }
  put(store, 'queue', 'n/mail', { state: 'QUEUE_STATE_PAUSED', pause: { until } })
  assert.equal(pauses.nextEndMs, endMs)
  clock.pass(4_999)
  assert.ok(pauses.isPaused('n/mail'))
  clock.pass(1)
  assert.ok(!pauses.isPaused('n/mail'))
  assert.equal(pauses.nextEndMs, Number.POSITIVE_INFINITY)
})

test('a node that was away starts nothing until it has heard whether the cluster is paused', () => {
  const store = new SoloTable()
  let isCurrent = false
  const source = { table: () => store.table, isCurrent: () => isCurrent }
  const pauses = new ActivePauses(source, new FrozenClock())
  assert.deepEqual([pauses.pausedScopeOf('n/t', 'x'), pauses.isPaused(clusterScope)], ['/', true])
  isCurrent = true
  assert.deepEqual(
    [pauses.pausedScopeOf('n/t', 'x'), pauses.isPaused(clusterScope)],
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
  const pauses = new ActivePauses({ table: () => store.table }, clock)
  put(store, 'queue', 'n/mail', { state: 'QUEUE_STATE_PAUSED', pause: {} })
  assert.equal(pauses.clusterResumedMs, 0)
  const endMs = clock.wallMs() + 5_000
  pauseCluster(store, endMs, 0)
  assert.deepEqual(
    [pauses.pausedScopeOf('n/t', 'x'), pauses.pausedScopeOf('m/t', 'mail')],
    ['/', '/'],
  )
  assert.deepEqual([pauses.isPaused(clusterScope), pauses.nextEndMs], [true, endMs])
  clock.pass(5_000)
  assert.deepEqual(
    [pauses.pausedScopeOf('n/t', 'x'), pauses.pausedScopeOf('n/t', 'mail')],
    [undefined, 'n/mail'],
  )
  assert.equal(pauses.clusterResumedMs, endMs)
  pauseCluster(store, 0, 0)
  assert.deepEqual([pauses.isPaused(clusterScope), pauses.clusterResumedMs], [true, 0])
  // The cluster is resumed by a node whose clock is ahead.
  const resumedMs = clock.wallMs() + 60_000
  pauseCluster(store, 0, resumedMs)
  assert.deepEqual([pauses.isPaused(clusterScope), pauses.clusterResumedMs], [false, resumedMs])
})

test('an unknown queue is held until it arrives, or turns out to be deleted (LIMIT-19)', async () => {
  const store = new SoloTable()
  let hasLeader = false
  const refresh = async (): Promise<void> => {
    if (!hasLeader) throw new Error('the metadata group has no leader')
  }
  const pauses = new ActivePauses({ table: () => store.table, refresh }, new FrozenClock())
  const queues = ['default', 'new', 'deleted']
  const findScopes = () => queues.map((queue) => pauses.pausedScopeOf('n/t', queue))
  assert.deepEqual(findScopes(), [undefined, 'n/new', 'n/deleted'])
  await nextTurn()
  assert.ok(pauses.isPaused('n/new'), 'a failed refresh releases nothing')
  await nextTurn()
  put(store, 'queue', 'n/new', {})
  hasLeader = true
  assert.deepEqual([pauses.isPaused('n/new'), pauses.isPaused('n/deleted')], [false, true])
  await nextTurn()
  assert.equal(pauses.isPaused('n/deleted'), false)
  assert.deepEqual(findScopes(), [undefined, undefined, undefined])
})
