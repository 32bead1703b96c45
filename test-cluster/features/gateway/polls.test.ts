// Tests workers that poll while shards are slow or down. A failure means that a poll misses a due
// job, waits longer than it has to, or loses a job that was leased to it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toDuration } from '#engine/kernel/wire-time'
import { type GatewayRig, namesOf, noLeader, playGateway, type Start } from './gateway-rig.ts'

const atOnce = { wait: toDuration(0) }

async function time(rig: GatewayRig, act: () => Promise<unknown>): Promise<number> {
  const fromMs = rig.nowMs
  await act()
  return rig.nowMs - fromMs
}

test('a poll gets as many jobs as it asks for, from several shards in one answer', () =>
  playGateway(async (rig) => {
    await rig.create({ high: { priority: 9, count: 2 }, low: { shard: 2, count: 5 } })
    await rig.pass(50)
    rig.delay('leaseWork', 1, 100)
    assert.equal(namesOf(await rig.poll({ maxTasks: 3 })), 'low high high')
    assert.equal(namesOf(await rig.poll({ maxTasks: 9 })), 'low low low low')
  }))

test("a poll keeps one shard's jobs if its call to another shard fails", () =>
  playGateway(async (rig) => {
    await rig.create({ lost: {}, kept: { shard: 2 } })
    await rig.pass(50)
    rig.onRequest = ({ name, shard }) => {
      if (name === 'leaseWork' && shard === 1) throw new Error('the answer is unreadable')
    }
    assert.equal(namesOf(await rig.poll({ maxTasks: 2 })), 'kept')
  }))

test('a poll without a wait gets a job that was just created, and is not announced yet', () =>
  playGateway(async (rig) => {
    await rig.poll(atOnce)
    await rig.pass(50)
    rig.onAnswer = ({ request }) => Number(request['waitMs']) > 0 && rig.pass(300)
    for (const _ of [1, 2, 3]) {
      await rig.create({ job: {} })
      assert.equal(namesOf(await rig.poll(atOnce)), 'job')
    }
  }))

test('the first poll without a wait gets a job that its shard has yet to put into a line', () =>
  playGateway(async (rig) => {
    for (const handler of ['a', 'b', 'c', 'd']) {
      await rig.create({ job: { handler } })
      assert.equal(namesOf(await rig.poll({ ...atOnce, handlers: [handler] })), 'job')
    }
  }))

test('a poll without a wait stays for its turn at a shard that has jobs on offer', () =>
  playGateway(async (rig) => {
    await rig.create({ job: { count: 2 } })
    rig.delay('leaseWork', 1, 100)
    const first = rig.poll()
    await rig.pass(50)
    assert.equal(namesOf(await rig.poll(atOnce)), 'job')
    await first
  }))

test('a poll whose time is up waits for the answer to its order', () =>
  playGateway(async (rig) => {
    await rig.create({ job: {} })
    rig.delay('leaseWork', 1, 3_000)
    assert.equal(namesOf(await rig.poll(atOnce)), 'job')
  }))

test('a poll without a wait does not ask a shard that is known to be down', () =>
  playGateway(async (rig) => {
    rig.onRequest = async ({ shard }) => {
      if (shard !== 2) return
      await rig.pass(1_000)
      throw noLeader
    }
    await rig.poll(atOnce)
    await rig.create({ job: {} })
    assert.ok((await time(rig, () => rig.poll(atOnce))) < 50)
  }))

test('WORKER-6: only a retry asks for earlier leases, and it waits for no slow shard', () =>
  playGateway(async (rig) => {
    await rig.create({ job: { count: 5 } })
    const request = { ...atOnce, requestId: 'again' }
    const [first] = await rig.poll(request)
    assert.equal((await rig.countCalls(() => rig.poll())).touches, 0)
    rig.delay('awaitWork', 2, 1_000)
    const fromMs = rig.nowMs
    const [second] = await rig.poll(request)
    assert.deepEqual(second?.report, first?.report)
    assert.ok(rig.nowMs - fromMs < 50)
  }))

test('a retry fails once at a shard that is down, and then gets the jobs of the others', () =>
  playGateway(async (rig) => {
    await rig.create({ high: { priority: 9 }, low: { shard: 2 } })
    const request = { requestId: 'again' }
    assert.equal(namesOf(await rig.poll(request)), 'high')
    await rig.pass(500)
    rig.onRequest = ({ shard }) => {
      if (shard === 1) throw noLeader
    }
    await assert.rejects(rig.poll(request), noLeader)
    assert.equal(namesOf(await rig.poll(request)), 'low')
  }))

test('WORKER-6: a gateway that has missed hundreds of polls still finds their leases', () =>
  playGateway(
    async (rig) => {
      await rig.create({ job: { count: 520 } })
      await rig.poll({}, 2)
      const { promise, resolve } = Promise.withResolvers<void>()
      rig.onRequest = ({ node }) => node === 2 && promise
      await rig.pollEach(1)
      await rig.pass(200)
      const [first] = await rig.poll({ requestId: 'again' })
      for (let done = 0; done < 6; done += 1) await rig.poll({ maxTasks: 100 })
      resolve()
      await rig.pass(200)
      assert.deepEqual((await rig.poll({ requestId: 'again' }, 2))[0]?.report, first?.report)
    },
    { nodes: 3, shards: 1 },
  ))

test('a gateway forgets the sessions of ended polls', () =>
  playGateway(
    async (rig) => {
      await rig.connect()
      await rig.create({ job: {} })
      const [start] = await rig.poll({ requestId: 'again' })
      await rig.scene.call('CompleteTask', { report: start?.report ?? {} })
      // The shard names a session until 256 later polls have displaced it, or it has a new term.
      await rig.create({ job: { count: 520 } })
      for (let done = 0; done < 6; done += 1) await rig.poll({ maxTasks: 100 })
      const retry = () => rig.countCalls(() => rig.poll({ ...atOnce, requestId: 'again' }))
      for (let done = 0; done < 200; done += 1) await rig.create({ job: { handler: 'other' } })
      assert.equal((await retry()).touches, 0)
    },
    { shards: 1 },
  ))

test('the next job of a result costs no refresh, and delays the answer by 100 ms at most', () =>
  playGateway(async (rig) => {
    await rig.create({ job: { count: 4 } })
    const complete = async (report: object | null | undefined) =>
      (await rig.scene.call('CompleteTask', { report: report ?? {}, next: rig.buildPoll() }))
        .assignments
    const [first, second] = await rig.pollEach(2)
    const { refreshes, leases } = await rig.countCalls(() => complete(first?.report))
    assert.deepEqual({ refreshes, leases }, { refreshes: 0, leases: 1 })
    await rig.create({ job: {} })
    rig.delay('leaseWork', 1, 450)
    const other = rig.poll()
    await rig.pass(10)
    const tookMs = await time(rig, () => complete(second?.report))
    assert.ok(tookMs >= 100 && tookMs < 150, `${tookMs} ms`)
    await other
  }))

test('a poll ends within two seconds after its caller has hung up', () =>
  playGateway(async (rig) => {
    const request = rig.buildPoll({ wait: toDuration(60_000) })
    const poll = () => rig.scene.cluster.tryCall('WorkerService/LeaseTasks', request, () => true)
    assert.ok((await time(rig, poll)) < 2_100)
  }))

test('WORKER-7: the large jobs behind a small one do not overfill the answer', () =>
  playGateway(async (rig) => {
    const large = { payload: Buffer.alloc(250_000), contentType: 'text/plain', inMs: 10, count: 2 }
    await rig.create({ small: {}, large })
    await rig.pass(100)
    // Each of a hundred picks has reserved only a hundredth of the answer.
    assert.equal(namesOf(await rig.poll({ maxTasks: 100 })), 'small')
    assert.equal(namesOf(await rig.poll({ maxTasks: 100 })), 'large large')
  }))

test('an empty poll fails only while no shard answers, so that its worker tries another node', () =>
  playGateway(async (rig) => {
    const pollWithout = async (...down: number[]): Promise<boolean> => {
      rig.onAnswer = ({ shard }) => down.includes(shard) && Promise.reject(noLeader)
      await rig.pass(2_500)
      return (await rig.poll(atOnce).catch(() => undefined)) !== undefined
    }
    await rig.poll(atOnce)
    assert.deepEqual(
      [await pollWithout(1), await pollWithout(1, 2), await pollWithout()],
      [true, false, true],
    )
  }))

test("ATTEMPT-8: a polled lease records whether its worker's earlier jobs are still running", () =>
  playGateway(async (rig) => {
    await rig.create({ job: { count: 3 } })
    const starts = await rig.pollEach(2)
    const isShared = ({ report }: Start) => rig.readLease(report.taskId)?.isShared === true
    assert.deepEqual(starts.map(isShared), [false, true])
    for (const { report } of starts) await rig.scene.call('CompleteTask', { report })
    assert.deepEqual((await rig.poll()).map(isShared), [false])
  }))
