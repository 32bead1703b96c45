// Checks the lines of jobs, which ask for a permit when a worker wants one. A failure means that
// jobs without a worker occupy a limit, or that a free worker or a free permit stays unused.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { permitLimits } from '../coordinator/permit-calls.ts'
import { nameTasksOfKeys, PermitRig, queueScope, rate, slots } from './testing/permit-rig.ts'

const { askMs, offeredMs, validMs } = permitLimits
const job = { handler: 'job' }

async function startWithJobs(ids: string): Promise<PermitRig> {
  const rig = await PermitRig.start({ queue: slots, key: slots })
  rig.create(ids, job)
  await rig.runPass()
  return rig
}

/** Returns a rig whose line `a` has been refused a permit, and now queues with three jobs. */
async function startWithQueuedLine(): Promise<PermitRig> {
  const rig = await startWithJobs('a1 a2 a3')
  assert.equal(await rig.order('a1'), '')
  assert.deepEqual([rig.offered, rig.coordinator.wanted], [{}, { a: 3 }])
  return rig
}

/** Hands out one permit, and returns how long the shard offers a job for it. */
async function measureOfferMs(rig: PermitRig): Promise<number> {
  const unclaimed = (): boolean => rig.coordinator.reports.some((one) => one.unclaimed.length > 0)
  await rig.grant(1)
  while (rig.offered['a'] !== 1) await rig.clock.pass(10)
  const fromMs = rig.clock.monotonicMs()
  while (!unclaimed() && rig.clock.monotonicMs() < fromMs + 2 * validMs) await rig.clock.pass(25)
  return rig.clock.monotonicMs() - fromMs
}

test('jobs take nothing from a limit until a worker wants them', async () => {
  const rig = await startWithJobs('a1 a2 a3')
  assert.deepEqual([rig.offered, rig.coordinator.reports], [{ a: 3 }, []])
  rig.coordinator.freeCount = 10
  assert.equal(await rig.order('a1 a2'), 'a1 a2')
  const lines = rig.coordinator.takeReports().flatMap((report) => report.lines)
  assert.deepEqual(
    lines.map(({ target, count, dueMs }) => [target, count, dueMs]),
    [['default/q/job', 2, 1]],
  )
  assert.deepEqual([rig.offered, rig.coordinator.freeCount], [{ a: 1 }, 8])
  rig.remove('a1 a2')
  await rig.runPass()
  await rig.pass(2_000)
  assert.deepEqual([rig.coordinator.wanted, rig.clock.timerCount], [{}, 0])
})

test('a job keeps asking while others join its line', async () => {
  const rig = await startWithJobs('a1')
  Object.assign(rig.coordinator, { delayMs: 100, freeCount: 1 })
  const leased = rig.beginOrder('a1')
  await rig.pass()
  rig.create('a2', job)
  await rig.runPass()
  await rig.pass(askMs)
  assert.deepEqual([await leased, rig.coordinator.refunds], ['a1', {}])
})

test('too few permits go to the first jobs of an order, and only a refused line queues', async () => {
  const rig = await startWithJobs('a1 a2 b1 b2 b3')
  rig.coordinator.freeCount = 2
  assert.equal(await rig.order('a1 b1 b2'), 'a1 b1')
  assert.deepEqual([rig.offered, rig.coordinator.wanted], [{ a: 1 }, { b: 2 }])
})

test('a queued line offers one job for each permit, and leases it without a round trip', async () => {
  const rig = await startWithQueuedLine()
  await rig.grant(2)
  assert.deepEqual([rig.offered, rig.coordinator.wanted], [{ a: 2 }, { a: 1 }])
  assert.equal(await rig.order('a1', 0), 'a1')
  assert.deepEqual(rig.offered, { a: 1 })
  assert.equal(await rig.order('a2', 0), 'a2')
  await rig.pass(2 * validMs)
  assert.deepEqual(
    [rig.offered, rig.coordinator.wanted, rig.coordinator.refunds],
    [{}, { a: 1 }, {}],
  )
})

test('a job whose lease is never planned gives its permit back, and stays reserved', async () => {
  const rig = await startWithQueuedLine()
  await rig.grant(1)
  const reserved = rig.limits.waiting.find('default/a1') ?? assert.fail()
  rig.limits.waiting.reserve(reserved)
  rig.permits.claim(reserved)
  await rig.pass(validMs - 50)
  assert.equal(rig.limits.needsPermit(reserved), false)
  await rig.pass(100)
  assert.deepEqual([rig.coordinator.uses, rig.coordinator.wanted], [{}, { a: 2 }])
  assert.equal(rig.limits.waiting.find('default/a1'), reserved)
})

test('a permit that no worker claims goes back, and its line stops queueing', async () => {
  const rig = await startWithQueuedLine()
  await rig.grant(2)
  await rig.pass(offeredMs + 50)
  const { wanted, uses, refunds } = rig.coordinator
  assert.deepEqual([rig.offered, wanted, uses, refunds[queueScope]], [{ a: 3 }, {}, {}, 2])
  await rig.callShard()
  const unclaimed = rig.coordinator.takeReports().flatMap((report) => report.unclaimed)
  assert.deepEqual(unclaimed, ['default/q/job'])
})

test('a permit waits longer for a worker if the network is slow, but not beyond its validity', async () => {
  for (const [delayMs, expectedMs] of [
    [1, offeredMs],
    [100, offeredMs + 400],
    [900, validMs],
  ] as const) {
    const rig = await startWithQueuedLine()
    rig.coordinator.delayMs = delayMs
    const fromMs = await measureOfferMs(rig)
    const slackMs = delayMs > 500 ? delayMs : 50
    assert.ok(fromMs >= expectedMs - 10 && fromMs <= expectedMs + slackMs, `${fromMs} ms`)
  }
})

test('a permit waits longer for a worker if its expiry would dismiss many lines', async () => {
  const rig = await startWithJobs(`a1 a2 ${nameTasksOfKeys(300)}`)
  await rig.order(`a1 ${nameTasksOfKeys(300)}`)
  const offerMs = await measureOfferMs(rig)
  assert.ok(offerMs >= offeredMs + 290 && offerMs <= offeredMs + 350, `${offerMs} ms`)
})

test('a queued line that loses its jobs gives back its permits at once', async () => {
  const rig = await startWithQueuedLine()
  await rig.grant(2)
  rig.remove('a1 a2')
  await rig.pass()
  assert.deepEqual([rig.offered, rig.coordinator.wanted], [{ a: 1 }, {}])
  assert.ok(rig.coordinator.reports.every(({ lines }) => lines.every(({ count }) => count >= 0)))
  rig.remove('a3')
  await rig.pass()
  assert.deepEqual([rig.coordinator.uses, rig.coordinator.refunds[queueScope]], [{}, 2])
})

for (const [limit, scope, offered] of [
  ['queue', queueScope, { d: 1 }],
  ['namespace', 'default/', { d: 1 }],
  ['key', 'default/q/a', { b: 1, c: 1, d: 1 }],
] as const) {
  test(`a full ${limit} costs workers one refused order for all the lines that it blocks`, async () => {
    const rig = await startWithJobs('a1 b1 c1')
    rig.create('d1', { handler: 'other' })
    await rig.runPass()
    rig.coordinator.blocker = { scope, kind: 'concurrency' }
    const leased = rig.beginOrder('a1')
    await rig.pass(1)
    assert.deepEqual([await leased, rig.offered], ['', offered])
    const blocked = limit === 'key' ? 1 : 3
    const type = limit.toUpperCase()
    const waits = [{ type, kind: 'concurrency', isForWorkers: true, count: blocked }]
    assert.deepEqual(rig.permits.listWaits(), waits)
  })
}

test('a line that queued already says nothing about a new line of its handler', async () => {
  const rig = await startWithJobs('a1 a2')
  rig.coordinator.blocker = { scope: queueScope, kind: 'concurrency' }
  await rig.order('a1')
  rig.create('b1', job)
  await rig.runPass()
  assert.deepEqual([await rig.order('a1'), rig.offered], ['', { b: 1 }])
})

test('a dismissed line offers its jobs again, and is not withdrawn a second time', async () => {
  const rig = await startWithQueuedLine()
  await rig.grant(1)
  rig.coordinator.takeReports()
  rig.coordinator.dismissed.push(...rig.coordinator.lines.keys())
  await rig.callShard()
  assert.deepEqual([rig.offered, rig.coordinator.uses], [{ a: 3 }, {}])
  assert.deepEqual(
    rig.coordinator.takeReports().flatMap(({ lines }) => lines),
    [],
  )
})

test('a line that is dismissed while it is being reported is withdrawn', async () => {
  const rig = await startWithQueuedLine()
  rig.coordinator.dismissed.push(...rig.coordinator.lines.keys())
  rig.create('a4', job)
  await rig.runPass()
  assert.deepEqual([rig.offered, rig.coordinator.wanted], [{ a: 4 }, {}])
})

test('a queued line offers all jobs once its last limit is removed, and not before', async () => {
  const rig = await startWithQueuedLine()
  rig.setLimits({ queue: rate })
  await rig.pass()
  assert.deepEqual(rig.offered, {})
  assert.deepEqual([...rig.coordinator.lines.values()][0]?.scopes, [queueScope])
  rig.setLimits({})
  await rig.pass()
  assert.deepEqual([rig.offered, rig.coordinator.wanted], [{ a: 3 }, {}])
})

test('only the first worker waits for a silent coordinator, and a late permit is offered', async () => {
  const rig = await startWithJobs('a1 b1')
  Object.assign(rig.coordinator, { delayMs: 2 * askMs, freeCount: 1 })
  const first = rig.beginOrder('a1')
  await rig.pass(askMs - 1)
  assert.deepEqual(rig.offered, { b: 1 })
  await rig.pass(1)
  assert.equal(await Promise.race([first, Promise.resolve('waiting')]), '')
  assert.equal(await rig.order('b1', 0), '')
  await rig.pass(askMs)
  assert.deepEqual(rig.offered, { a: 1 })
})

test('a line that a worker waits for is reported before thousands of others', async () => {
  const rig = await startWithJobs('a1')
  rig.create(nameTasksOfKeys(permitLimits.linesPerReportMax))
  rig.plan()
  await rig.order('a1')
  assert.equal(rig.coordinator.reports[0]?.lines[0]?.key, 'a')
})

test('a deposed leader leaves no line queued, also if a worker was waiting', async () => {
  const rig = await startWithQueuedLine()
  rig.create('b1', job)
  await rig.runPass()
  await rig.grant(1)
  rig.coordinator.delayMs = 20
  const leased = rig.beginOrder('b1')
  await rig.pass()
  rig.limits.follow()
  await rig.pass(10)
  assert.deepEqual([await leased, rig.offered, rig.clock.timerCount], ['', { a: 3, b: 1 }, 0])
})
