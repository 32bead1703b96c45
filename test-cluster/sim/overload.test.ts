// Checks how a cluster shares its time when it gets more tasks than it can start. A failure means
// that creations or removals starve the deliveries, or that producers are slowed without need.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { peakLimits } from '#engine/kernel/background/peak'
import { durationMs } from '#engine/kernel/wire-time'
import { playScene, type Scene, webhookTo } from './scene.ts'
import { duration } from './workload/wire.ts'

/** A node starts about 150 tasks a second. */
const slow = { webhook: { batchSize: 8, concurrency: 16 }, answer: () => ({ delayMs: 100 }) }

/** Sends ten batches a second, or fewer if it is asked to wait. */
async function produce(scene: Scene, seconds: number, perBatch: number) {
  const tasks = Array.from({ length: perBatch }, () => webhookTo('app'))
  const total = { count: 0, waitedMs: 0 }
  for (const untilMs = scene.nowMs + seconds * 1_000; scene.nowMs < untilMs; ) {
    const { succeededCount, throttleTime } = await scene.call('BatchCreateTasks', { tasks })
    assert.equal(succeededCount, perBatch)
    const waitMs = durationMs(throttleTime) ?? 0
    total.count += perBatch
    total.waitedMs += waitMs
    await scene.pass(0.1 + waitMs / 1_000)
  }
  return total
}

function makeBusy({ cluster }: Scene): void {
  for (const machine of cluster.machines) machine.utilization = 1
}

test('PEAK-5: producers wait until the backlog shrinks, and no longer once it is gone', () =>
  playScene({ ...slow, shards: 1 }, async (scene) => {
    makeBusy(scene)
    const first = await produce(scene, 25, 100)
    for (const { process } of scene.cluster.machines) {
      assert.equal(process?.node?.background.postpones('shard 1'), false, 'PEAK-7')
    }
    const startedBefore = scene.requests().length
    const second = await produce(scene, 10, 100)
    const startedCount = scene.requests().length - startedBefore
    assert.ok(second.count < startedCount, `${second.count} created, ${startedCount} started`)
    assert.ok(second.count > startedCount / 4, `only ${second.count} were created`)
    await scene.awaitArrivals('', first.count + second.count)
    for (const machine of scene.cluster.machines) machine.utilization = 0
    await scene.pass(12)
    assert.equal((await produce(scene, 1, 100)).waitedMs, 0)
  }))

test('PEAK-5: nobody waits for an idle node, for a few creations, or if the setting is off', () =>
  playScene({ ...slow, nodes: 1, shards: 2 }, async (scene) => {
    assert.equal((await produce(scene, 10, 100)).waitedMs, 0)
    await scene.pass(2)
    makeBusy(scene)
    assert.equal((await produce(scene, 10, 5)).waitedMs, 0)
    const settings = scene.cluster.machines[0]?.process?.node?.config.tasks ?? assert.fail()
    Object.assign(settings, { throttleProducers: false })
    assert.equal((await produce(scene, 3, 50)).waitedMs, 0)
    Object.assign(settings, { throttleProducers: true })
    assert.ok((await produce(scene, 3, 50)).waitedMs > 0)
  }))

test('PEAK-6: a long overload removes one task for each start, and the rest afterwards', () =>
  playScene({ nodes: 1, shards: 1 }, async (scene) => {
    const { background, shards } = scene.cluster.machines[0]?.process?.node ?? assert.fail()
    const countStored = () => [...shards.locals.values()][0]?.replica.machine.taskCount
    const overload = async (seconds: number) => {
      for (let second = 0; second < seconds; second += 1) {
        background.noteLateStarts(peakLimits.lateCount)
        background.noteOverload()
        await scene.pass(1)
      }
    }
    await scene.createTasks('old', 300, { retention: duration(60_000) })
    await overload(peakLimits.postponeMsMax / 1_000 + 5)
    assert.equal(countStored(), 300)
    await scene.createTasks('new', 50)
    await overload(3)
    assert.equal(countStored(), 300)
    await scene.pass(10)
    assert.equal(countStored(), 50)
  }))
