// Counts what limits on many keys cost while their tasks wait for something else. A failure means
// that a start gets dearer as more customers wait or run, or that asking leaves tasks waiting.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LeaseIndex } from '#engine/machine/attempts/leases'
import { Ledger } from '#engine/dispatch/coordinator/ledger'
import { LimitView } from '#engine/dispatch/scopes/limit-view'
import { ShardAccount } from '#engine/dispatch/coordinator/shard-account'
import { playScene, type Scene, webhookTo } from '#test-cluster/sim/scene'
import { duration } from '#test-cluster/sim/workload/wire'
import { LimitRig } from './limit-rig.ts'

const oneAtATime = { maxConcurrentDispatches: 1 }
const oneNode = { nodes: 1, replicationFactor: 1, shards: 2 }

/** Creates one task for each of `count` keys. All are due in a second. */
function createForKeys(scene: Scene, name: string, count: number, hostCount = 1): Promise<void> {
  return scene.createTasks(name, count, (at) => ({
    ...webhookTo(`host-${at % hostCount}`),
    queue: 'q',
    concurrencyKey: `customer-${at}`,
    delay: duration(1_000),
  }))
}

test('LIMIT-35: a start looks at as many scopes beside 400 running keys as beside 10', async (t) => {
  const { mock } = t.mock.method(LimitView.prototype, 'limitOf')
  const countLookups = async (runningCount: number): Promise<number> => {
    const rig = Object.assign(new LimitRig(), { runMs: 100_000 })
    rig.setLimits({ key: oneAtATime })
    rig.createTasks(runningCount, String)
    assert.equal((await rig.pass(200)).length, runningCount)
    mock.resetCalls()
    Object.assign(rig, { runMs: 10 }).createTasks(20)
    assert.equal((await rig.pass(1_000)).length, 20)
    return mock.callCount()
  }
  const [few, many] = [await countLookups(10), await countLookups(400)]
  assert.ok(many < 1.3 * few, `${many} lookups instead of ${few}`)
})

test('LIMIT-35: a step does not look at the attempts that are still running', (t) => {
  const options = { ...oneNode, shards: 1 }
  return playScene({ ...options, answer: () => ({ delayMs: 20_000 }) }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'q' } })
    await createForKeys(scene, 'running', 100, 20)
    await scene.awaitArrivals('running', 100)
    const { mock } = t.mock.method(LeaseIndex.prototype, 'get')
    await scene.createTasks('new', 10, (at) => ({ delay: duration(20 * at) }))
    await scene.awaitArrivals('new', 10)
    assert.ok(mock.callCount() < 1_000, `${mock.callCount()} leases`)
  })
})

for (const [scarce, hostCount, webhook] of [
  ['a slot', 50, { concurrency: 16 }],
  ['a connection', 1, { connectionsPerOrigin: 16 }],
] as const) {
  test(`LIMIT-34: tasks that wait for ${scarce} need one permit each, and leave none idle`, (t) =>
    playScene({ ...oneNode, webhook, answer: () => ({ delayMs: 300 }) }, async (scene) => {
      const count = 640
      const { mock } = t.mock.method(Ledger.prototype, 'take')
      await scene.call('CreateQueue', { queue: { queueId: 'q', defaultKeyLimit: oneAtATime } })
      await createForKeys(scene, 't', count, hostCount)
      const last = (await scene.awaitArrivals('t', count)).at(-1) ?? assert.fail()
      const tookMs = last.fromMs - last.scheduledMs
      assert.ok(mock.callCount() < 1.2 * count, `${mock.callCount()} permits`)
      assert.ok(tookMs < (1.15 * 300 * count) / 16, `${tookMs} ms`)
    }))
}

test('LIMIT-34: tasks need one permit each although their shards seldom have a turn', (t) => {
  const options = { ...oneNode, shards: 4, webhook: { concurrency: 16 } }
  return playScene({ ...options, answer: () => ({ delayMs: 800 }) }, async (scene) => {
    const count = 480
    const { mock } = t.mock.method(Ledger.prototype, 'take')
    await scene.call('CreateQueue', { queue: { queueId: 'q', defaultKeyLimit: oneAtATime } })
    await createForKeys(scene, 't', count, 50)
    await scene.awaitArrivals('t', count)
    assert.ok(mock.callCount() < 1.15 * count, `${mock.callCount()} permits`)
  })
})

for (const [kind, defaultKeyLimit] of [
  ['slot', oneAtATime],
  ['token', { maxDispatchesPerSecond: 2, maxBurstSize: 1 }],
] as const) {
  test(`an urgent task soon gets its key's ${kind} on a full node`, () => {
    const options = { ...oneNode, shards: 4, webhook: { concurrency: 16 } }
    const answer = (url: string) => ({ delayMs: url.includes('urgent') ? 10 : 800 })
    return playScene({ ...options, answer }, async (scene) => {
      const keyCount = 100
      const queue = { queueId: 'q', defaultKeyLimit, slowStart: duration(0) }
      await scene.call('CreateQueue', { queue })
      for (const name of ['a', 'b', 'c', 'd']) await createForKeys(scene, name, keyCount, 50)
      await scene.pass(10)
      await scene.createTasks('urgent', keyCount, (at) => ({
        ...webhookTo(`urgent-${at}`),
        queue: 'q',
        concurrencyKey: `customer-${at}`,
        priority: 9,
      }))
      const last = (await scene.awaitArrivals('urgent', keyCount)).at(-1) ?? assert.fail()
      const lateMs = last.fromMs - last.scheduledMs
      assert.ok(lateMs < 4_500, `it was ${lateMs} ms late`)
    })
  })
}

test('a queue with many busy hosts hoards no permits, and leaves other queues their turns', (t) => {
  const options = { ...oneNode, shards: 1, webhook: { concurrency: 64, connectionsPerOrigin: 2 } }
  let answerCount = 0
  const answer = () => ({ delayMs: 300 + ((37 * answerCount++) % 400) })
  return playScene({ ...options, answer }, async (scene) => {
    const { mock } = t.mock.method(ShardAccount.prototype, 'accept')
    for (const queueId of ['q', 'limited'])
      await scene.call('CreateQueue', { queue: { queueId, defaultKeyLimit: oneAtATime } })
    await scene.createTasks('t', 1_600, (at) => ({
      ...webhookTo(`host-${Math.floor(at / 25)}`),
      queue: 'q',
      concurrencyKey: `customer-${at}`,
    }))
    await scene.pass(4)
    for (const queue of ['default', 'limited']) {
      const before = scene.requests('t').length
      await scene.createTasks(queue, 60, (at) => ({
        ...webhookTo(`other-${at}`),
        queue,
        concurrencyKey: `customer-${at}`,
      }))
      await scene.awaitArrivals(queue, 60)
      const count = scene.requests('t').length - before
      assert.ok(count < 120, `${count} tasks started beside the 60 of ${queue}`)
    }
    const unspent = Math.max(...mock.calls.map(({ arguments: [report] }) => report.unspentCount))
    assert.ok(unspent <= 64, `${unspent} unspent permits`)
  })
})

test('LIMIT-34: a task soon passes a thousand keys that are at their limits', () => {
  const options = { ...oneNode, shards: 1, webhook: { concurrency: 2_000 } }
  return playScene({ ...options, answer: () => ({ delayMs: 20_000 }) }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'q', defaultKeyLimit: oneAtATime } })
    await createForKeys(scene, 'running', 1_000, 100)
    await scene.awaitArrivals('running', 1_000)
    await createForKeys(scene, 'blocked', 1_000, 100)
    await scene.createTasks('new', 1, { queue: 'q', concurrencyKey: 'new', delay: duration(1_000) })
    const [{ fromMs, scheduledMs } = assert.fail()] = await scene.awaitArrivals('new', 1)
    assert.ok(fromMs - scheduledMs < 300, `it was ${fromMs - scheduledMs} ms late`)
  })
})

test('tasks that a step takes and puts back stay ahead of the later tasks of their keys', () => {
  const options = { ...oneNode, shards: 1, webhook: { connectionsPerOrigin: 4 } }
  return playScene({ ...options, answer: () => ({ delayMs: 100 }) }, async (scene) => {
    const keyCount = 30
    await scene.call('CreateQueue', { queue: { queueId: 'q', defaultKeyLimit: oneAtATime } })
    await scene.createTasks('t', 4 * keyCount, (at) => ({
      queue: 'q',
      concurrencyKey: `customer-${at % keyCount}`,
      delay: duration(1_000),
    }))
    const requests = await scene.awaitArrivals('t', 4 * keyCount)
    const positions = requests.map(({ taskId }) => Number(taskId.slice('t-'.length)))
    for (const [key, [first]] of Map.groupBy(positions, (at) => at % keyCount)) {
      assert.equal(first, key)
    }
  })
})
