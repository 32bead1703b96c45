// Counts the calls and entries between gateways and shards. A failure means that jobs or idle
// workers cost more messages than they need, or that a gateway acts on outdated offers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toDuration } from '#engine/kernel/wire-time'
import { unlimitedBudget } from '#engine/shard/backlog-budget'
import { rowBudgetOf } from '#engine/shard/row-budget'
import { type Job, playGateway } from './gateway-rig.ts'

const oneShard = { shards: 1 }
/** Jobs of one fairness key are one offer, whatever their concurrency keys are. */
const oneTenant = { fairness: { key: 'tenant' } }

/** Describes twenty jobs that differ in something. */
function listJobs(describe: (at: number) => Job): Record<string, Job> {
  return Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`job${at}`, describe(at)]))
}

test('a shard announces a new job at once, but the jobs that leave only every 100 ms', () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    await rig.create({ job: { count: 40 } })
    await worker.credit(1, 20)
    assert.equal(worker.names, 'job')
    const ofStream = await rig.countCalls(async () => {
      for (let done = 0; done < 19; done += 1) await worker.credit(1, 10)
    })
    const ofPolls = await rig.countCalls(() => rig.pollEach(20))
    assert.equal(worker.starts.length, 20)
    assert.ok(ofStream.polls <= 3 && ofPolls.polls <= 3, `${ofStream.polls}, ${ofPolls.polls}`)
  }, oneShard))

test('a job that arrives between two polls of a gateway is ready for the next one', () =>
  playGateway(async (rig) => {
    await rig.connect()
    // After a few quick passes, a shard without workers waits some milliseconds for its next one.
    for (let done = 0; done < 10; done += 1) {
      const { promise, resolve } = Promise.withResolvers<void>()
      rig.onRequest = () => promise
      for (const name of ['answers', 'between']) {
        await rig.create({ [name]: {} })
        await rig.pass(0.5)
      }
      const next = rig.calls.at(-1)
      resolve()
      await rig.pass(0)
      assert.ok(next?.answer, `time ${done}`)
    }
  }, oneShard))

test('WORKER-12: a gateway hears that a job has left, and does not order it', () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    const [first = '', second = ''] = await rig.create({ job: { count: 2 } })
    const cancel = (taskId: string) => rig.scene.call('CancelTask', { taskId })
    await rig.pass(300)
    // The second job leaves while the gateway has no poll at the shard.
    rig.delay('awaitWork', 1, 50)
    await cancel(first)
    await rig.pass(120)
    await cancel(second)
    await rig.pass(200)
    assert.equal((await rig.countCalls(() => worker.credit(1))).leases, 0)
  }, oneShard))

test('WORKER-12: an announcement that a newer one has overtaken causes no order', () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    await rig.create({ early: {} })
    await rig.pass(200)
    rig.onAnswer = ({ name }) => name === 'awaitWork' && rig.pass(200)
    await rig.create({ late: {} })
    await worker.credit(5, 100)
    assert.equal(worker.names, 'early late')
    assert.equal((await rig.countCalls(() => rig.pass(1_000))).leases, 0)
  }, oneShard))

test('an announcement leaves out the queues that have not changed', () =>
  playGateway(async (rig) => {
    await rig.create({ job: { queue: 'default' } })
    await rig.connect({ queues: ['default', 'jobs'] })
    const poll = rig.calls.findLast(({ name, answer }) => name === 'awaitWork' && !answer)
    await rig.create({ job: {} })
    await rig.pass(50)
    const offers = (poll?.answer?.['offers'] ?? []) as [number][]
    assert.deepEqual(
      offers.map(([interest]) => interest),
      [1],
    )
  }, oneShard))

test('the idle polls of all shards end together, so that the node wakes once', () =>
  playGateway(async (rig) => {
    await rig.connect()
    await rig.pass(200 - (rig.nowMs % 100))
    await rig.create({ one: { inMs: 20 }, other: { inMs: 50, shard: 2 } })
    await rig.pass(500)
    const endsMs: number[] = []
    rig.onAnswer = () => void endsMs.push(rig.nowMs)
    await rig.pass(2_000)
    assert.equal(endsMs.length, 2)
    assert.ok(Math.max(...endsMs) - Math.min(...endsMs) <= 1, endsMs.join())
  }))

test('shards go on announcing for a minute after the last worker has gone', () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    worker.stream.close()
    await rig.pass(10_000)
    assert.equal((await rig.countCalls(() => rig.poll())).refreshes, 0)
    await rig.pass(63_000)
    assert.equal((await rig.countCalls(() => rig.pass(5_000))).polls, 0)
    await rig.create({ job: { inMs: 300 } })
    assert.equal((await rig.poll()).length, 1)
  }, oneShard))

test('one call leases the jobs of several handlers, even if their sizes differ', () =>
  playGateway(async (rig) => {
    const sized = (bytes: number) => ({ payload: Buffer.alloc(bytes), contentType: 'text/plain' })
    await rig.create({
      small: { handler: 'small', inMs: 10 },
      large: { ...sized(100_000), inMs: 20 },
      larger: { ...sized(100_500), inMs: 30 },
    })
    await rig.pass(100)
    assert.equal((await rig.poll({ maxTasks: 100 })).length, 3)
  }, oneShard))

test('one order finds out that a queue is paused, however many keys wait in it', () =>
  playGateway(async (rig) => {
    await rig.create(listJobs((at) => ({ ...oneTenant, concurrencyKey: `${at}` })))
    const worker = await rig.connect()
    await rig.scene.call('PauseQueue', { queueId: 'jobs' })
    const { leases } = await rig.countCalls(() => worker.credit(1, 500))
    assert.equal(worker.names, '')
    assert.ok(leases <= 1, `${leases} calls`)
    await rig.scene.call('ResumeQueue', { queueId: 'jobs' })
    await worker.credit(19, 500)
    assert.equal(worker.starts.length, 20)
  }, oneShard))

test('one order finds out that a key is throttled, however many of its jobs wait', () =>
  playGateway(async (rig) => {
    const rule = { errorTypes: ['Busy'], action: 'RETRY_ACTION_THROTTLE' as const }
    await rig.create({
      throttled: {
        ...oneTenant,
        count: 50,
        concurrencyKey: 'busy',
        retryPolicy: { rules: [rule] },
      },
      other: { ...oneTenant, inMs: 10 },
    })
    const worker = await rig.connect()
    await worker.credit(1)
    const failed = { errorType: 'Busy' }
    await rig.scene.call('FailTask', { report: worker.starts[0]?.report ?? {}, failed })
    // The key may now run one job at a time.
    await worker.credit(1)
    const { leases } = await rig.countCalls(() => worker.credit(1, 500))
    assert.equal(worker.names, 'throttled throttled other')
    assert.equal(leases, 2)
    await rig.scene.call('CompleteTask', { report: worker.starts[1]?.report ?? {} })
    await worker.credit(1, 500)
    assert.equal(worker.names, 'throttled throttled other throttled')
  }, oneShard))

test('an order passes over the jobs that have just missed their start', () =>
  playGateway(async (rig) => {
    const worker = await rig.connect()
    const [taskId = ''] = await rig.create(
      listJobs((at) => ({ startDeadline: toDuration(1_000 + at * 30) })),
    )
    await rig.pass(1_000)
    while (!(await rig.scene.call('GetTask', { taskId })).task?.endTime) await rig.pass(10)
    // A scan has just ended the first job. Five more miss their start well before the next scan.
    await rig.pass(150)
    const { leases } = await rig.countCalls(() => worker.credit(1, 30))
    // The first order removes them all, and the second gets the job behind them.
    assert.deepEqual([worker.starts.length, leases], [1, 2])
  }, oneShard))

test('the records of ordered jobs are read from a slow disk without blocking the node', () =>
  playGateway(
    async (rig) => {
      await rig.create({ job: { count: 60, inMs: 10_000 } })
      await rig.pass(5_000)
      rig.scene.kill(1)
      await rig.scene.start()
      await rig.pass(6_000)
      const [machine] = rig.scene.cluster.machines
      // The node forgets the records that it has read ahead, as it would after five minutes.
      rowBudgetOf(machine?.process?.node?.store ?? assert.fail()).dropOverdue(Infinity)
      const countBlockingReads = () => machine?.disk.rows.readCount
      const before = countBlockingReads()
      assert.equal((await rig.poll({ maxTasks: 50 })).length, 50)
      assert.equal(countBlockingReads(), before)
    },
    {
      ...oneShard,
      disk: { writeMs: 0.1, syncMs: 1, readMs: 4 },
      backlog: { ...unlimitedBudget, cachedTasksMax: 4 },
    },
  ))

for (const [what, field] of [
  ['miss their start', 'startDeadline'],
  ['time out', 'attemptTimeout'],
] as const) {
  test(`jobs that ${what} one after the other are ended in a few batches`, () =>
    playGateway(async (rig) => {
      const retryPolicy = { maxAttempts: 1 }
      await rig.create(listJobs((at) => ({ [field]: toDuration(4_000 + at * 10), retryPolicy })))
      if (field === 'attemptTimeout') await rig.poll({ maxTasks: 20 })
      const countEnded = async (): Promise<number> =>
        (await rig.scene.call('ListTasks', {})).tasks.filter(({ endTime }) => endTime).length
      await rig.pass(3_900)
      const counts = new Set<number>()
      for (let done = 0; done < 35; done += 1) counts.add(await rig.pass(20).then(countEnded))
      assert.deepEqual([Math.min(...counts), Math.max(...counts)], [0, 20])
      assert.ok(counts.size <= 5, [...counts].join())
    }, oneShard))
}
