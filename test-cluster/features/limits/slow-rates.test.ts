// Runs daily and hourly limits on three nodes with sixteen shards. A failure means that a burst
// cannot be used, or that a failover or a restart hands it out again (LIMIT-22).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { playScene } from '#test-cluster/sim/scene'
import { duration } from '#test-cluster/sim/workload/wire'

test('slow rates start with their burst, and survive failovers and a restart', () =>
  playScene({}, async (scene) => {
    const rateLimit = { maxDispatchesPerSecond: 100 / 86_400, maxBurstSize: 100 }
    const defaultKeyLimit = { maxDispatchesPerSecond: 1 / 3_600 }
    await scene.call('CreateQueue', { queue: { queueId: 'daily', rateLimit } })
    await scene.call('CreateQueue', { queue: { queueId: 'sms', defaultKeyLimit } })
    await scene.createTasks('daily', 30, { queue: 'daily' })
    await scene.createTasks('sms', 40, (at) => ({ queue: 'sms', concurrencyKey: `${at % 20}` }))
    const count = (): number[] => ['daily', 'sms'].map((name) => scene.requests(name).length)
    await scene.pass(1)
    assert.ok(scene.requests('daily').length < 30, 'the slow start spreads the burst')
    await scene.pass(3)
    assert.deepEqual(count(), [30, 20])

    await scene.killEachNode()
    await scene.pass(5)
    await scene.createTasks('daily-more', 100, { queue: 'daily' })
    await scene.pass(12)
    assert.deepEqual(count(), [100, 20])

    scene.kill(1, 2, 3)
    await scene.pass(1)
    await scene.start()
    await scene.pass(5)
    assert.deepEqual(count(), [100, 20])
  }))

test("a busy leader that hands over its shard loses hardly any of its keys' hourly tokens", () =>
  playScene({ shards: 1 }, async (scene) => {
    const defaultKeyLimit = { maxDispatchesPerSecond: 1 / 3_600 }
    await scene.call('CreateQueue', { queue: { queueId: 'sms', defaultKeyLimit } })
    for (const machine of scene.cluster.machines) machine.utilization = 0.7
    await scene.pass(3)
    await scene.createTasks('sms', 100, (at) => ({
      queue: 'sms',
      concurrencyKey: `${at}`,
      delay: duration(500 + 20 * at),
    }))
    await scene.pass(1.5)
    await scene.call('TransferLeader', {
      shardId: 1,
      targetNodeId: 1 + ((await scene.leaderOf(1)) % 3),
    })
    await scene.pass(5)
    // The tokens that are being stored or spent at that very moment can still be lost.
    assert.ok(scene.requests().length >= 98, `only ${scene.requests().length} have started`)
  }))
