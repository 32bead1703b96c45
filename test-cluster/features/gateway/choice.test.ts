// Tests how a gateway chooses among the offers of its shards, and how a shard fills the orders. A
// failure means that a job passes a more urgent one, or that a free slot idles while jobs wait.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toDuration } from '#engine/kernel/wire-time'
import { type GatewayRig, namesOf, noLeader, playGateway } from './gateway-rig.ts'

const high = { priority: 9 }
const low = { shard: 2 }
const threeNodes = { nodes: 3 }

function assertBetween(ms: number, fromMs: number, untilMs: number): void {
  assert.ok(ms >= fromMs && ms < untilMs, `${ms} ms is not between ${fromMs} and ${untilMs}`)
}

/** Polls for one job, checks its name, and returns how long that took. */
async function timePoll(rig: GatewayRig, name: string): Promise<number> {
  const fromMs = rig.nowMs
  assert.equal(namesOf(await rig.poll({ wait: toDuration(4_000) })), name)
  return rig.nowMs - fromMs
}

test('jobs start by priority, then by turns among keys, and then by due time, on any shard', () =>
  playGateway(async (rig) => {
    const [ofA, ofB] = [{ fairness: { key: 'a' } }, { fairness: { key: 'b' } }]
    await rig.create({
      a1: { ...ofA, inMs: 10 },
      a2: { ...ofA, inMs: 20, shard: 2 },
      a3: { ...ofA, inMs: 30 },
      b1: { ...ofB, inMs: 40 },
      b2: { ...ofB, inMs: 50, shard: 2 },
      high: { ...high, inMs: 60, shard: 2 },
    })
    await rig.pass(100)
    assert.equal(namesOf(await rig.pollEach(6)), 'high a1 b1 a2 b2 a3')
  }))

test('the first slot of a new worker waits for the offers of a slow shard', () =>
  playGateway(async (rig) => {
    await rig.create({ high, low })
    rig.delay('awaitWork', 1, 300)
    const worker = await rig.connect()
    await worker.credit(1, 400)
    assert.equal(worker.names, 'high')
  }))

test('a slot waits for the shard with the most urgent job, which gets one call at a time', () =>
  playGateway(async (rig) => {
    await rig.create({ high: { ...high, count: 4 }, low })
    const worker = await rig.connect()
    rig.delay('leaseWork', 1, 200)
    const { leases } = await rig.countCalls(async () => {
      for (const waitMs of [20, 20, 500]) await worker.credit(1, waitMs)
    })
    assert.equal(worker.names, 'high high high')
    assert.equal(leases, 2)
  }))

test('a slot waits only half a second for a shard that does not answer', () =>
  playGateway(async (rig) => {
    await rig.create({ high: { ...high, count: 2 }, low })
    rig.delay('leaseWork', 1, 3_000)
    const stuck = rig.poll()
    await rig.pass(50)
    assertBetween(await timePoll(rig, 'low'), 400, 550)
    await stuck
  }))

test('a failing shard holds up no slot, is asked five times a second, and is used again', () =>
  playGateway(async (rig) => {
    await rig.create({ high: { ...high, count: 3 }, low })
    const worker = await rig.connect()
    rig.onRequest = async ({ shard }) => {
      if (shard !== 1) return
      await rig.pass(1)
      throw noLeader
    }
    const { leases, polls } = await rig.countCalls(() => worker.credit(1, 1_100))
    assert.equal(worker.names, 'low')
    assert.equal(leases, 2)
    assert.ok(polls <= 7, `${polls} polls`)
    rig.onRequest = () => {}
    await worker.credit(1, 300)
    assert.equal(worker.names, 'low high')
  }))

test('a job does not race a more urgent one on another shard for the only permit', () =>
  playGateway(async (rig) => {
    await rig.updateQueue({ rateLimit: { maxConcurrentDispatches: 1 } }, 'rate_limit')
    rig.delay('leaseWork', 1, 8)
    // The second time shows that the head start is given again.
    for (const at of [0, 1]) {
      const [, lowId = ''] = await rig.create({ high, low })
      await rig.pass(50)
      const starts = await rig.poll({ maxTasks: 2 })
      assert.equal(namesOf(starts), 'high', `time ${at}`)
      await rig.scene.call('CancelTask', { taskId: lowId })
      await rig.scene.call('CompleteTask', { report: starts[0]?.report ?? {} })
      await rig.pass(1_000)
    }
  }))

test('a job waits only 20 ms behind an urgent one that is ordered, and only under a limit', () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    rig.delay('leaseWork', 1, 300)
    const timeLow = async (): Promise<number> => {
      await rig.create({ high, low })
      await rig.pass(50)
      const fromMs = rig.nowMs
      await worker.credit(2, 400)
      return (worker.starts.findLast(({ name }) => name === 'low')?.atMs ?? 0) - fromMs
    }
    assertBetween(await timeLow(), 0, 20)
    await rig.updateQueue({ rateLimit: { maxConcurrentDispatches: 10 } }, 'rate_limit')
    assertBetween(await timeLow(), 20, 60)
  }))

test('workers at one gateway share a burst in one call, and take turns at single jobs', () =>
  playGateway(async (rig) => {
    const workers = [await rig.connect(), await rig.connect()]
    for (const worker of workers) await worker.credit(10)
    const { leases } = await rig.countCalls(async () => {
      await rig.create({ burst: { count: 4, inMs: 20 } })
      await rig.pass(100)
    })
    assert.equal(leases, 1)
    await rig.create({ single: { inMs: 20 }, later: { inMs: 100 } })
    await rig.pass(200)
    assert.deepEqual(
      workers.map(({ names }) => names),
      ['burst burst single', 'burst burst later'],
    )
  }))

test('workers at two gateways share a burst', () =>
  playGateway(async (rig) => {
    const workers = [await rig.connect(), await rig.connect({}, 2)]
    for (const worker of workers) await worker.credit(10)
    rig.onAnswer = ({ name }) => name === 'leaseWork' && rig.pass(20)
    await rig.create({ job: { count: 4, inMs: 100 } })
    await rig.pass(1_000)
    assert.deepEqual(
      workers.map(({ names }) => names),
      ['job job', 'job job'],
    )
  }, threeNodes))

test("a gateway takes the share of urgent jobs that another's busy workers leave", () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    await rig.connect({}, 2)
    rig.delay('leaseWork', 1, 200)
    // The other jobs are due with the urgent ones, or at another shard while those are ordered.
    for (const others of [{ inMs: 100 }, { ...low, inMs: 170 }]) {
      await worker.credit(4)
      const jobs = { others: { ...others, count: 4 }, high: { ...high, inMs: 100, count: 4 } }
      const taskIds = await rig.create(jobs)
      await rig.pass(1_000)
      assert.equal(namesOf(worker.starts.splice(0)), 'high high high high')
      for (const taskId of taskIds.slice(0, 4)) await rig.scene.call('CancelTask', { taskId })
      await rig.pass(200)
    }
  }, threeNodes))

test('TURN-2: an aged job keeps its turn if its order comes back empty', () =>
  playGateway(async (rig) => {
    await rig.updateQueue({ priorityAging: toDuration(1_000) }, 'priority_aging')
    await rig.create({ aged: { ...low, count: 2 } })
    await rig.pass(5_000)
    await rig.create({ high: { priority: 1, count: 10 } })
    rig.onRequest = (call) => {
      if (call.name !== 'leaseWork' || call.shard !== 2) return
      call.request['orders'] = []
      rig.onRequest = () => {}
    }
    assert.equal(namesOf(await rig.pollEach(10)), 'high high high high aged '.repeat(2).trim())
  }))

test('the order for a job that was just cancelled does not get a newer one instead', () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    const jobs = { first: { inMs: 10 }, second: { inMs: 20, shard: 2 }, third: { inMs: 30 } }
    const [taskId = ''] = await rig.create(jobs)
    await rig.pass(500)
    await rig.scene.call('CancelTask', { taskId })
    await worker.credit(1)
    assert.equal(worker.names, 'second')
  }))

test('jobs of different handlers start by due time, and then in the order of their creation', () =>
  playGateway(async (rig) => {
    await rig.create({
      a1: { handler: 'a', inMs: 10 },
      early: { shard: 2, inMs: 15 },
      b1: { handler: 'b', inMs: 20 },
      other: { shard: 2, inMs: 30 },
      a2: { handler: 'a', inMs: 40 },
      b2: { handler: 'b', inMs: 40 },
      a3: { handler: 'a', inMs: 40 },
      last: { shard: 2, inMs: 50 },
    })
    await rig.pass(100)
    assert.equal(namesOf(await rig.pollEach(8)), 'a1 early b1 other a2 b2 a3 last')
  }))

test("a key's jobs keep their order across handlers, among too many keys to name", () =>
  playGateway(async (rig) => {
    const fairness = { key: 'ours' }
    const crowd = Array.from({ length: 40 }, (_, at) => {
      return [`crowd${at}`, { fairness: { key: `${at}` }, inMs: 40 }] as const
    })
    await rig.create({
      first: { fairness, handler: 'rare', inMs: 10 },
      second: { fairness, handler: 'rare', inMs: 20 },
      third: { fairness, inMs: 30 },
      ...Object.fromEntries(crowd),
    })
    await rig.pass(100)
    assert.equal(namesOf(await rig.pollEach(2)), 'first second')
  }))

test('a worker gets only the jobs of its handlers, and from each of its queues', () =>
  playGateway(async (rig) => {
    await rig.create({ foreign: { ...high, handler: 'other' }, own: high })
    await rig.create({ elsewhere: { queue: 'default' } })
    const worker = await rig.connect({ queues: ['default', 'jobs'], handlers: ['job'] })
    await worker.credit(3, 200)
    assert.equal(worker.names, 'own elsewhere')
  }))

test('workers of other handlers or namespaces do not share their offers', () =>
  playGateway(async (rig) => {
    await rig.scene.call('CreateNamespace', { namespace: { namespace: 'shop' } })
    const queues = ['default']
    const hellos = [
      { handlers: ['a'] },
      { handlers: ['b'] },
      { handlers: ['b'], namespace: 'shop' },
    ]
    const workers = []
    for (const hello of hellos) workers.push(await rig.connect({ queues, ...hello }))
    await rig.create({ b: { queue: 'default', handler: 'b', count: 2 } })
    for (const worker of workers.toReversed()) await worker.credit(1)
    assert.deepEqual(
      workers.map(({ names }) => names),
      ['', 'b', ''],
    )
  }))

test("a gateway believes a new leader's offers, although that counts its changes anew", () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    await rig.create({ before: { count: 20 } })
    await worker.credit(21, 500)
    const targetNodeId = ((await rig.scene.leaderOf(1)) % 3) + 1
    await rig.scene.call('TransferLeader', { shardId: 1, targetNodeId })
    await rig.create({ after: {} })
    await rig.pass(500)
    assert.equal(worker.starts.at(-1)?.name, 'after')
  }, threeNodes))
