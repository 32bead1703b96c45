// Tests the credits, keepalives and batches of streaming workers. A failure means that a worker
// gets jobs that it cannot run, loses a slot for good, or costs a message for each job.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toDuration } from '#engine/kernel/wire-time'
import { noLeader, playGateway, type ScriptedWorker } from './gateway-rig.ts'

test('WORKER-1: a worker gets one job for each credit, and no more than its capacity', () =>
  playGateway(async (rig) => {
    await rig.create({ high: { priority: 9, count: 2 }, low: { shard: 2, count: 9 } })
    const worker = await rig.connect({ capacity: 3 })
    rig.delay('leaseWork', 1, 700)
    await worker.credit(5, 2_000)
    assert.equal(worker.names, 'low high high')
    await worker.credit(1)
    assert.equal(worker.names, 'low high high low')
  }))

test('a worker that has missed a keepalive gets no job, and is dropped after its TTL', () =>
  playGateway(async (rig) => {
    const worker = await rig.connect({ leaseTtl: toDuration(5_000) })
    await worker.credit(1, 2_100)
    await rig.create({ job: {} })
    await rig.pass(1_000)
    assert.equal(worker.names, '')
    worker.stream.write({ keepalive: { sequence: '1' } })
    await rig.pass(4_900)
    assert.deepEqual([worker.names, worker.hasEnded], ['job', false])
    await rig.pass(700)
    assert.ok(worker.hasEnded)
  }))

test('a new connection takes the place of one with the same worker id', () =>
  playGateway(async (rig) => {
    const before = await rig.connect({ workerId: 'same' })
    await before.credit(5)
    const after = await rig.connect({ workerId: 'same' })
    await rig.create({ job: { count: 2 } })
    await after.credit(5)
    assert.deepEqual([before.hasEnded, before.names, after.names], [true, '', 'job job'])
  }))

test('a burst of jobs and their results takes a few messages and calls', () =>
  playGateway(async (rig) => {
    await rig.create({ job: { count: 40 } })
    const worker = await rig.connect({ acceptsBatches: true })
    await worker.credit(40)
    const reports = worker.starts.map(({ report }, at) => {
      return { report, sequence: `${at}`, completed: {} }
    })
    rig.delay('touchWork', 1, 100)
    const { touches } = await rig.countCalls(async () => {
      worker.stream.write({ batch: { reports: reports.splice(0, 30) } })
      // These arrive one by one, while the first call is in flight.
      for (const report of reports) await rig.pass(5).then(() => worker.stream.write({ report }))
      await rig.pass(500)
    })
    const batches = worker.messages.flatMap(({ batch }) => batch ?? [])
    assert.deepEqual(
      batches.map(({ assignments, reportResults }) => assignments.length + reportResults.length),
      [32, 8, 30, 10],
    )
    assert.equal(touches, 2)
  }))

test('WORKER-5: of the keepalives that wait for a renewal, only the newest is answered', () =>
  playGateway(async (rig) => {
    await rig.create({ job: {} })
    const worker = await rig.connect()
    await worker.credit(1)
    rig.delay('touchWork', 1, 100)
    for (const sequence of ['1', '2', '3']) worker.stream.write({ keepalive: { sequence } })
    const listAnswered = (): string[] =>
      worker.messages.flatMap(({ keepaliveResult }) => keepaliveResult?.sequence ?? [])
    await rig.pass(150)
    assert.deepEqual(listAnswered(), ['1'])
    await rig.pass(500)
    assert.deepEqual(listAnswered(), ['1', '3'])
  }))

test('WORKER-14: a keepalive names a slow shard, and is answered again once that has renewed', () =>
  playGateway(async (rig) => {
    await rig.create({ one: {}, other: { shard: 2 } })
    const worker = await rig.connect({ renewsByShard: true })
    await worker.credit(2)
    rig.delay('touchWork', 2, 1_000)
    worker.stream.write({ keepalive: { sequence: '1' } })
    const listUnrenewed = () =>
      worker.messages.flatMap(({ keepaliveResult: one }) => (one ? [one.unrenewedShards] : []))
    await rig.pass(600)
    assert.deepEqual(listUnrenewed(), [[2]])
    await rig.pass(600)
    assert.deepEqual(listUnrenewed(), [[2], []])
  }))

test('a node that is cut off admits a worker for three seconds, and then sends it away', () =>
  playGateway(
    async (rig) => {
      const isSentAway = ({ messages }: ScriptedWorker) => messages.some(({ goAway }) => goAway)
      const first = await rig.connect()
      rig.scene.kill(2, 3)
      await rig.scene.waitUntil(() => isSentAway(first))
      const second = await rig.connect()
      await rig.pass(2_900)
      assert.ok(second.messages.some(({ welcome }) => welcome) && !isSentAway(second))
      await rig.pass(700)
      assert.ok(isSentAway(second))
    },
    { nodes: 3, shards: 1 },
  ))

for (const leave of ['closes its stream', 'drains']) {
  test(`a job whose worker ${leave} during the order goes to another, and keeps its attempt`, () =>
    playGateway(async (rig) => {
      const [taskId = ''] = await rig.create({ job: {} })
      const worker = await rig.connect()
      rig.delay('leaseWork', 1, 100)
      await worker.credit(1)
      if (leave === 'drains') worker.stream.write({ drain: {} })
      else worker.stream.close()
      assert.equal((await rig.poll()).length, 1)
      assert.equal(worker.names, '')
      assert.equal((await rig.scene.call('GetTask', { taskId })).task?.attemptCount, 1)
    }))
}

test('keepalives and a reconnect keep a lease, and a hello learns which ones are lost', () =>
  playGateway(async (rig) => {
    await rig.create({ job: {} })
    const hello = { workerId: 'same', leaseTtl: toDuration(5_000) }
    const before = await rig.connect(hello)
    await before.credit(1)
    for (let sequence = 1; sequence <= 12; sequence += 1) {
      before.stream.write({ keepalive: { sequence } })
      await rig.pass(1_000)
    }
    const lost = { taskId: 'unknown', leaseToken: '1' }
    const after = await rig.connect({
      ...hello,
      heldLeases: [lost, before.starts[0]?.report ?? {}],
    })
    assert.deepEqual(after.messages[0]?.welcome?.lostLeases, [lost])
  }))

test('each report of a mixed batch gets its own answer', () =>
  playGateway(async (rig) => {
    await rig.create({ job: { count: 2 } })
    const worker = await rig.connect()
    await worker.credit(2)
    const [first = {}, second = {}] = worker.starts.map(({ report }) => report)
    const reports = [
      { sequence: '1', report: { ...first, leaseToken: '1' }, completed: {} },
      { sequence: '2', report: first, started: {} },
      { sequence: '3', report: second, completed: {} },
    ]
    worker.stream.write({ batch: { reports } })
    await rig.pass(50)
    const results = worker.messages.flatMap(({ reportResult }) => reportResult ?? [])
    assert.deepEqual(results.map(({ sequence, error }) => `${sequence} ${!error}`).sort(), [
      '1 false',
      '2 true',
      '3 true',
    ])
  }))

test('ATTEMPT-4, ATTEMPT-8: a lease records that it has neighbours, and that its worker stops', () =>
  playGateway(async (rig) => {
    const taskIds = await rig.create({ first: {}, second: { inMs: 10 } })
    const worker = await rig.connect()
    const listMarked = (mark: 'isShared' | 'isStopping'): boolean[] =>
      taskIds.map((taskId) => rig.readLease(taskId)?.[mark] === true)
    const keepAlive = (): Promise<void> => {
      worker.stream.write({ keepalive: { sequence: '1' } })
      return rig.pass(50)
    }
    for (const _ of taskIds) await worker.credit(1)
    assert.deepEqual(listMarked('isShared'), [false, true])
    await keepAlive()
    assert.deepEqual(listMarked('isShared'), [true, true])
    rig.onRequest = () => Promise.reject(noLeader)
    worker.stream.write({ drain: {} })
    await rig.pass(50)
    rig.onRequest = () => {}
    await keepAlive()
    assert.deepEqual(listMarked('isStopping'), [true, true])
  }))
