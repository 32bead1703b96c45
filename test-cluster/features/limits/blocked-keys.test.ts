// Counts what keys cost while they wait for their own limits, and after they have been used. A
// failure means that customers who can start nothing take CPU or memory from the others.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ledger } from '#engine/dispatch/coordinator/ledger'
import { LineDemand } from '#engine/dispatch/permits/line-demand'
import { findHome } from '#engine/dispatch/coordinator/coordination'
import { apiCodec } from '#proto'
import { LimitRig } from './limit-rig.ts'

const hourly = { maxDispatchesPerSecond: 1 / 3_600 }
const oneAtATime = { maxConcurrentDispatches: 1 }

for (const [kind, key] of [
  ['rate', hourly],
  ['concurrency', oneAtATime],
] as const) {
  test(`LIMIT-40: keys that wait for their ${kind} are neither polled nor reported`, async (t) => {
    const rig = Object.assign(new LimitRig(), { runMs: 600_000 })
    const shard = rig.shards[0] ?? assert.fail()
    rig.setLimits({ key }, 10)
    rig.createTasks(1_200, (at) => `${at % 400}`, [shard])
    await rig.pass(12_000)
    const home = rig.shards[findHome('default', 8) - 1] ?? assert.fail()
    assert.notEqual(home, shard)
    const lookups = t.mock.method(home.limits.view, 'limitOf').mock
    const visits = t.mock.method(LineDemand.prototype, 'findBlocker').mock
    await rig.pass(10_000)
    const waits = [{ type: 'KEY', kind, isForWorkers: false, count: 800 }]
    assert.deepEqual(shard.limits.permits?.listWaits(), waits)
    assert.ok(lookups.callCount() < 50, `${lookups.callCount()} lookups`)
    assert.ok(visits.callCount() < 50, `${visits.callCount()} lines`)
    rig.setLimits({})
    assert.equal((await rig.pass(1_000)).length, 800)
    assert.deepEqual(shard.limits.permits?.listWaits(), [])
  })
}

test('a long wait begins no new slow start, and still counts when the rate is changed', async () => {
  const rig = new LimitRig()
  rig.setLimits({ key: { maxDispatchesPerSecond: 1 / 40 } }, 20)
  rig.createTasks(4, undefined, rig.shards.slice(0, 1))
  await rig.pass(109_900)
  rig.setLimits({ key: { maxDispatchesPerSecond: 1 / 80 } }, 20)
  await rig.pass(45_000)
  assert.deepEqual(
    rig.starts.map(({ atMs }) => Math.round(atMs / 1_000)),
    [0, 49, 89, 148],
  )
})

test('a new key does not wait until all blocked keys have been reported again', async (t) => {
  const rig = new LimitRig()
  const shards = rig.shards.slice(0, 1)
  rig.setLimits({ key: hourly })
  rig.createTasks(4_200, (at) => `${at % 2_100}`, shards)
  await rig.pass(500)
  const { mock } = t.mock.method(LineDemand.prototype, 'describe')
  rig.setLimits({ key: { ...hourly, ...oneAtATime } })
  await rig.pass(1)
  rig.createTasks(1, () => 'new', shards)
  assert.equal((await rig.pass(200)).length, 1)
  const keys = mock.calls.map(({ result }) => result?.key)
  assert.equal(new Set(keys).size, 2_101)
  assert.equal(keys.indexOf('new'), 1_000)
})

test("a change of one key's limit reports only that key again", async (t) => {
  const rig = new LimitRig()
  rig.setLimits({ key: hourly })
  rig.createTasks(200, (at) => `${at % 100}`, rig.shards.slice(0, 1))
  await rig.pass(300)
  const { mock } = t.mock.method(LineDemand.prototype, 'describe')
  const value = apiCodec('Key').encode({ limit: {} })
  const change = { kind: 'key', key: 'default/mail/7', value, expected: 'absent' } as const
  rig.table.apply({ changes: [change], requestHash: 0, atMs: 1 })
  rig.setLimits({ key: hourly })
  assert.equal((await rig.pass(300)).length, 1)
  assert.equal(mock.callCount(), 1)
})

test('LIMIT-35: a task under a concurrency limit needs one report to ask, and one to end', async (t) => {
  const rig = new LimitRig()
  rig.setLimits({ key: oneAtATime })
  await rig.pass(100)
  const home = rig.shards[findHome('default', 8) - 1] ?? assert.fail()
  const { mock } = t.mock.method(home.limits, 'answerReport')
  rig.createTasks(1)
  assert.equal((await rig.pass(500)).length, 1)
  assert.equal(mock.callCount(), 2)
})

test('LIMIT-40: stored buckets leave memory, and come back as empty as they were', async () => {
  const rig = new LimitRig()
  rig.setLimits({ key: hourly })
  const { clock, limits, buckets } = rig.shards[0] ?? assert.fail()
  const options = { view: limits.view, clock, buckets, sinceMs: 0, term: 1 }
  const ledger = new Ledger({ ...options, isComplete: () => true })
  const scopes = Array.from({ length: 15_000 }, (_, at) => `default/mail/${at}`)
  for (let from = 0; from < scopes.length; from += 1_000) {
    const some = scopes.slice(from, from + 1_000)
    for (const scope of some) ledger.take(scope)
    // The last buckets cannot be stored, and so they have to stay in memory.
    rig.refusesWrites = from === 14_000
    await Promise.all([ledger.storeBuckets(some), rig.pass(11_000)])
    for (const scope of some) ledger.changeUse(scope, { used: -1, unspent: -1 })
  }
  assert.ok(ledger.size < 11_000, `${ledger.size} buckets`)
  assert.ok(scopes.every((scope) => ledger.findBlockingLimit(scope) === 'rate'))
})
