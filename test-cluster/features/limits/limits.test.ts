// Tests rate and concurrency limits across shards. A failure means that a limit is exceeded, or is
// left unused.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { Coordinator, refusal } from '#engine/dispatch/coordinator/coordinator'
import { CoordinatorLink } from '#engine/dispatch/permits/coordinator-link'
import { ScopeUses } from '#engine/dispatch/permits/scope-uses'
import { findHome } from '#engine/dispatch/coordinator/coordination'
import { listSeeds } from '#seeds'
import { type Limit, LimitRig } from './limit-rig.ts'

type Starts = LimitRig['starts']

const rate = (perSecond: number, maxBurstSize = 5): Limit => ({
  maxDispatchesPerSecond: perSecond,
  maxBurstSize,
})
const atOnce = (count: number): Limit => ({ maxConcurrentDispatches: count })
const findPeak = (starts: Starts): number => Math.max(...starts.map(({ running }) => running))
const noChanges = { uses: [], refunds: [], lines: [], unclaimed: [], ramps: [] }
const idle = { ...noChanges, term: 1, clockMs: 0, unspentCount: 0 }

function assertCount({ length }: Starts, min: number, max: number): void {
  assert.ok(length >= min && length <= max, `${length} starts instead of ${min} to ${max}`)
}

/** Asserts that no interval has more than `burst` starts beyond the rate. */
function assertRate(starts: Starts, perSecond: number, burst: number): void {
  let [excess, lastMs] = [0, 0]
  for (const { atMs } of starts) {
    excess = 1 + Math.max(0, excess - (perSecond * (atMs - lastMs)) / 1_000)
    lastMs = atMs
    assert.ok(excess <= burst, `${excess} starts beyond the rate at ${atMs} ms`)
  }
}

for (const seed of listSeeds(3)) {
  test(`limits hold under bad messages and moving leaders, seed ${seed}`, async () => {
    const rig = new LimitRig(seed)
    rig.setLimits({ queue: atOnce(6), host: rate(10) })
    rig.createTasks(200)
    rig.moveLeaders(2_000)
    // The concurrency binds while attempts are long, and the rate once they are short.
    await Object.assign(rig, { faultPercent: 3, runMs: 2_000 }).pass(30_000)
    await Object.assign(rig, { runMs: 20 }).pass(10_000)
    await Object.assign(rig, { faultPercent: 0 }).pass(60_000)
    assert.equal(findPeak(rig.starts), 6)
    // Each slot may hold a token that comes late.
    assertRate(rig.starts, 10, 5 + 6)
    assert.equal(rig.starts.length, 200)
  })
}

test('new leaders count the attempts that began before them (LIMIT-3)', async () => {
  const rig = Object.assign(new LimitRig(), { runMs: 600_000 })
  rig.setLimits({ key: atOnce(1) })
  rig.createTasks(20, (at) => `${at % 10}`)
  assertCount(await rig.pass(5_000), 10, 10)
  for (const shard of rig.shards) shard.elect(rig.prng.range(10, 2_000))
  assertCount(await rig.pass(20_000), 0, 0)
})

test('a rate starts slowly, and stays up while leaders move (LIMIT-14)', async () => {
  const rig = new LimitRig()
  rig.setLimits({ queue: rate(50) }, 5)
  rig.createTasks(1_000)
  assertCount(await rig.pass(1_000), 5, 11)
  await rig.pass(4_000)
  rig.moveLeaders(1_000)
  assertCount(await rig.pass(10_000), 475, 505)
  assertRate(rig.starts, 50, 6)
})

test('shards that cannot start tasks do not save up the rate (LIMIT-20)', async () => {
  const rig = new LimitRig()
  rig.setLimits({ queue: rate(20) })
  rig.createTasks(200, undefined, rig.shards.slice(0, 1))
  for (const hasSlots of [true, false, true]) {
    for (const shard of rig.shards) Object.assign(shard, { hasSlots }).requestPass()
    await rig.pass(1_500)
  }
  assertCount(rig.starts, 57, 72)
  assertRate(rig.starts, 20, 10)
})

test('a low rate holds while many other keys come and go (LIMIT-1)', async () => {
  const rig = new LimitRig()
  rig.setLimits({ key: rate(0.05, 1) })
  rig.createTasks(1)
  await rig.pass(11_000)
  // So many keys cause pruning.
  rig.createTasks(2_200, (at) => `${at % 1_100}`, rig.shards.slice(0, 1))
  assertCount(await rig.pass(1_000), 1_100, 1_100)
  rig.createTasks(1)
  assertCount(await rig.pass(7_000), 0, 0)
  assertCount(await rig.pass(2_000), 1, 1)
})

test('a limit below the number of shards goes around them', async () => {
  const rig = new LimitRig()
  rig.setLimits({ queue: atOnce(1) })
  rig.createTasks(400)
  assert.equal(new Set((await rig.pass(8_000)).map(({ shard }) => shard)).size, 8)
})

test('a coordinator that has stalled does not give away the slots of running attempts', async () => {
  const rig = Object.assign(new LimitRig(), { runMs: 600_000 })
  rig.setLimits({ queue: atOnce(6) })
  rig.createTasks(40)
  await rig.pass(1_000)
  for (const shard of rig.shards) shard.stalledUntilMs = rig.prng.range(60_000, 64_000)
  await rig.pass(80_000)
  assertCount(rig.starts, 6, 6)
})

test('a report that arrives after a later one frees no slot (LIMIT-2)', async () => {
  const rig = Object.assign(new LimitRig(), { runMs: 600_000 })
  rig.setLimits({ queue: atOnce(6) })
  rig.createTasks(40)
  const { shard } = (await rig.pass(1_000))[0] ?? assert.fail()
  const first = { ...idle, shard, sequence: 1, isFull: true }
  void rig.shards[findHome('default', 8) - 1]?.limits.answerReport(first)
  assertCount(await rig.pass(1_000), 0, 0)
})

test('a line whose limits change gives back the permits that it has not fetched', async () => {
  const rig = new LimitRig()
  rig.setLimits({ queue: atOnce(1) })
  const { clock, limits } = rig.shards[0] ?? assert.fail()
  const shard = 1 as RaftGroupId
  const options = { view: limits.view, clock, term: 1, sinceMs: 0, shards: [shard] }
  const coordinator = new Coordinator({ ...options, callShard: async () => {} })
  const queue = 'default/mail'
  const head = {
    id: 1,
    queue,
    target: queue,
    priority: 0,
    key: '',
    weight: 1,
    agingMs: 1,
    dueMs: 0,
  }
  const report = (sequence: number, scopes: string[]) => {
    const lines = [{ ...head, scopes, count: 3 }]
    return { ...idle, shard, sequence, isFull: sequence === 1, lines }
  }
  await Promise.all([coordinator.answer(report(1, [queue])), rig.pass(1)])
  // The line gets a second permit, but the shard reports only after the limit is gone.
  rig.setLimits({ queue: atOnce(2) })
  coordinator.serve()
  rig.setLimits({})
  const [{ grants }] = await Promise.all([coordinator.answer(report(2, [])), rig.pass(1)])
  assert.deepEqual(grants, [{ id: 1, scopes: [], count: 3 }])
  coordinator.audit(true)
})

test('an answer that is late, or from a deposed coordinator, is ignored (LIMIT-5)', async () => {
  const rig = new LimitRig()
  const { clock, limits, due } = rig.shards[0] ?? assert.fail()
  const taken: number[] = []
  let answer = (_term: number): void => {}
  const link = new CoordinatorLink({
    clock,
    uses: new ScopeUses(limits.view, due),
    silence: { sinceMs: Infinity },
    send: () =>
      new Promise(
        (resolve) => (answer = (term) => resolve({ ...refusal, isAccepted: true, term })),
      ),
    onAnswer: ({ term }) => taken.push(term),
    wake() {},
  })
  for (const term of [2, 1, 3, 4, 5]) {
    link.isReportDue = true
    link.report()
    if (term === 5) link.stop()
    clock.after(term === 3 ? 3_500 : 1, () => answer(term))
    await rig.pass(4_000)
  }
  assert.deepEqual(taken, [2, 4])
})

test('a concurrency limit is used to 95 % while leaders move', async () => {
  const rig = Object.assign(new LimitRig(), { runMs: 1_000 })
  rig.setLimits({ host: atOnce(30) })
  rig.createTasks(800)
  rig.moveLeaders(2_000)
  assertCount(await rig.pass(20_000), 570, 799)
  assert.equal(findPeak(rig.starts), 30)
})

test('an unused burst starts at once, and fills again', async () => {
  const rig = new LimitRig()
  rig.setLimits({ queue: rate(1, 20) })
  for (let round = 0; round < 2; round += 1) {
    await rig.pass(60_000)
    rig.createTasks(30)
    assertCount(await rig.pass(500), 20, 20)
  }
})

test('the narrowest of several limits is reached, and a change counts at once (LIMIT-21)', async () => {
  const rig = new LimitRig()
  rig.createTasks(1_200)
  for (const [limits, perSecond, concurrentMax] of [
    [{ queue: { ...rate(40), ...atOnce(8) } }, 40, 8],
    [{ queue: rate(40), host: rate(10) }, 10, 3],
    [{ queue: rate(60), host: rate(100) }, 60, 12],
    [{ queue: atOnce(9), key: rate(20), host: atOnce(4) }, 20, 4],
  ] as const) {
    rig.setLimits(limits)
    await rig.pass(500)
    const starts = await rig.pass(4_000)
    assertCount(starts, 0.95 * 4 * perSecond, 4 * perSecond + 1)
    assert.ok(findPeak(starts) <= concurrentMax)
  }
  rig.setLimits({ queue: atOnce(1) })
  await rig.pass(50)
  assert.equal(findPeak(await rig.pass(1_000)), 1)
  rig.setLimits({})
  await rig.pass(500)
  assert.equal(rig.starts.length, 1_200)
})

test('a slow rate neither gains nor loses tokens by failed writes or new leaders (LIMIT-22)', async () => {
  const rig = new LimitRig()
  rig.setLimits({ queue: rate(0.1, 5) })
  rig.refusesWrites = true
  rig.createTasks(20)
  assertCount(await rig.pass(1_000), 0, 0)
  rig.refusesWrites = false
  assertCount(await rig.pass(1_000), 5, 5)
  rig.moveLeaders(370)
  assertCount(await rig.pass(33_000), 3, 3)
})
