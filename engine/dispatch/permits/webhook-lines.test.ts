// Checks the lines of webhooks that queue for permits. A failure means that a limit is exceeded or
// left unused, or that tasks start out of order.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import { permitLimits } from '../coordinator/permit-calls.ts'
import { PermitRig, queueScope, rate, shardMs, slots } from './testing/permit-rig.ts'

const { validMs } = permitLimits

test('a line is reported with all that the coordinator needs to give it its turn', async () => {
  const rig = await PermitRig.start({ queue: slots, key: slots })
  rig.create('a1 a2', { priority: 7, fireAtMs: 40, fairness: { key: 'tenant', weight: 3 } })
  await rig.runPass()
  const scopes = ['default/q/a', queueScope]
  const turn = { queue: queueScope, priority: 7, key: 'tenant', weight: 3, agingMs: 60_000 }
  const [report, ...others] = rig.coordinator.takeReports()
  assert.deepEqual(report?.lines, [
    { ...turn, id: 1, target: queueScope, scopes, count: 2, dueMs: 40 },
  ])
  assert.deepEqual([report.shard, report.term, report.clockMs, others], [3, 1, shardMs, []])
})

test("each permit starts the line's oldest task, and needs no report of the line", async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('a1 a2 a3', { fireAtMs: 1 })
  assert.equal(await rig.runPass(), '')
  rig.coordinator.takeReports()
  rig.passRequestCount = 0
  await rig.grant(2)
  assert.equal(rig.passRequestCount, 1)
  assert.equal(await rig.runPass(), 'a1 a2')
  assert.equal(rig.coordinator.takeReports().length, 1)
  assert.deepEqual([rig.coordinator.wanted, rig.coordinator.refunds], [{ a: 1 }, {}])
})

test('the coordinator learns when a line grows, gets another first task, or ends', async () => {
  const rig = await PermitRig.start({ queue: slots })
  const known = (): number[][] => [...rig.coordinator.lines.values()].map((l) => [l.count, l.dueMs])
  rig.create('a1')
  await rig.runPass()
  rig.create('a2')
  await rig.runPass()
  assert.deepEqual(known(), [[2, 1]])
  rig.remove('a1')
  rig.create('a3')
  await rig.runPass()
  assert.deepEqual(known(), [[2, 2]])
  rig.remove('a2 a3')
  await rig.pass()
  assert.deepEqual(known(), [])
  await rig.pass(1_000)
  assert.equal(rig.clock.timerCount, 0)
})

for (const [gone, started, refundCount] of [
  ['a1 a2', 'a3', 2],
  ['a1 a2 a3', '', 3],
] as const) {
  test(`the permits for ${gone}, which are deleted meanwhile, are given back`, async () => {
    const rig = await PermitRig.start({ queue: rate })
    rig.create('a1 a2 a3')
    await rig.runPass()
    rig.coordinator.delayMs = 15
    await rig.grant(3)
    rig.remove(gone)
    await rig.pass(50)
    assert.equal(await rig.runPass(), started)
    assert.deepEqual(
      [rig.coordinator.refunds, rig.coordinator.uses],
      [{ [queueScope]: refundCount }, {}],
    )
  })
}

test('a task keeps its permit for two seconds while it waits for a slot', async () => {
  const rig = await PermitRig.start({ queue: rate })
  rig.create('a1')
  await rig.runPass()
  await rig.grant(1)
  await rig.pass(validMs - 20)
  assert.equal(await rig.runPass(), 'a1')
  await rig.pass(validMs)
  assert.deepEqual(rig.coordinator.refunds, {})
})

test('a permit that expired during a stall starts no task (LIMIT-4)', async () => {
  const rig = await PermitRig.start({ queue: rate })
  rig.create('a1')
  await rig.runPass()
  await rig.grant(1)
  rig.clock.stall(validMs)
  assert.equal(await rig.runPass(), '')
  assert.deepEqual(
    [rig.coordinator.wanted, rig.coordinator.refunds],
    [{ a: 1 }, { [queueScope]: 1 }],
  )
})

test('a task whose permit expires on a full node gets the next permit of its line', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('a1 a2 a3')
  await rig.runPass()
  for (const round of [1, 2]) {
    await rig.grant(1)
    await rig.pass(validMs + 50)
    assert.deepEqual([rig.coordinator.uses, rig.coordinator.refunds], [{}, { [queueScope]: round }])
  }
  await rig.grant(1)
  assert.equal(await rig.runPass(), 'a1')
})

test('a task whose permit expires while it waits for its host keeps its place there', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('a1')
  await rig.runPass()
  await rig.grant(1)
  const hostList = waitListKey({ type: 'host', queue: queueScope, breaker: 'default/host' })
  rig.limits.park(rig.due.takeReady(1)[0] ?? assert.fail(), hostList, () => true)
  await rig.pass(validMs - 50)
  assert.deepEqual(rig.coordinator.refunds, {})
  await rig.pass(100)
  assert.deepEqual([rig.coordinator.uses, rig.coordinator.wanted], [{}, {}])
  assert.equal(rig.due.lanes.waitListOf('default/a1'), hostList)
})

test('a task that is deleted or becomes a job while it has a permit joins no line of webhooks', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('a1 a2')
  await rig.runPass()
  await rig.grant(2)
  rig.update('a1', { handler: 'job' })
  rig.remove('a2')
  rig.due.collectDue(Infinity)
  await rig.pass(validMs + 50)
  assert.deepEqual([rig.coordinator.uses, rig.due.lanes.waitLists('limit')], [{}, []])
  await rig.runPass()
  assert.deepEqual(rig.offered, { a: 1 })
})

test('a task that gets a second permit gives back the first', async () => {
  const rig = await PermitRig.start({ queue: rate })
  rig.create('a1')
  await rig.runPass()
  await rig.grant(1)
  const [task = assert.fail()] = rig.due.takeReady(1)
  rig.limits.waiting.park(task, waitListKey({ type: 'limit', scope: queueScope }))
  await rig.grant(1)
  assert.equal(await rig.runPass(), 'a1')
  assert.deepEqual([rig.coordinator.uses, rig.coordinator.refunds], [{}, { [queueScope]: 1 }])
})

for (const [name, before, after] of [
  ['gains a limit', { key: slots, host: slots }, { key: slots, host: slots, queue: slots }],
  ['loses a limit', { key: slots, queue: slots, host: slots }, { key: slots, host: slots }],
  ['swaps a limit', { host: slots, key: slots }, { host: slots, queue: slots }],
] as const) {
  test(`a task that ${name} needs a new permit (LIMIT-4)`, async () => {
    const rig = await PermitRig.start(before)
    rig.create('a1')
    await rig.runPass()
    await rig.grant(1)
    rig.setLimits(after)
    assert.equal(await rig.runPass(), '')
    await rig.grant(1)
    assert.equal(await rig.runPass(), 'a1')
  })
}

test('a line that is dismissed queues again', async () => {
  const rig = await PermitRig.start({ queue: slots })
  rig.create('a1')
  await rig.runPass()
  rig.coordinator.dismissed.push(...rig.coordinator.lines.keys())
  await rig.callShard()
  assert.deepEqual(rig.coordinator.wanted, { a: 1 })
})
