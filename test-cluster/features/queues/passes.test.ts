// Tests the shortcuts by which a leader decides when to run a pass, and what to read in it. A
// failure means that tasks start later than they need to.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadLimits } from '#engine/kernel/load/load-limits'
import { toTimestamp } from '#engine/kernel/wire-time'
import { playScene, type Scene, type SceneRequest, webhookTo } from '#test-cluster/sim/scene'

const oneShard = { nodes: 1, shards: 1 }
const hourly = { maxDispatchesPerSecond: 1 / 3_600, maxBurstSize: 1 }

const dueIn = (scene: Scene, ms: number) => ({ scheduleTime: toTimestamp(scene.nowMs + ms) })

const findLatestMs = (requests: readonly SceneRequest[]): number =>
  Math.max(...requests.map(({ fromMs, scheduledMs }) => fromMs - scheduledMs))

test('TURN-7: urgent tasks that their keys refuse keep no slots from another queue', () =>
  playScene({ ...oneShard, webhook: { concurrency: 16 } }, async (scene) => {
    const ofCustomer = (at: number) => ({
      ...webhookTo(`host-${at % 50}`),
      queue: 'sale',
      priority: 9,
      concurrencyKey: `customer-${at}`,
    })
    await scene.call('CreateQueue', { queue: { queueId: 'sale', defaultKeyLimit: hourly } })
    await scene.createTasks('first', 320, ofCustomer)
    await scene.awaitArrivals('first', 320)
    const due = dueIn(scene, 1_000)
    await scene.createTasks('blocked', 320, (at) => ({ ...ofCustomer(at), ...due }))
    await scene.createTasks('other', 4, due)
    const delayMs = findLatestMs(await scene.awaitArrivals('other', 4))
    assert.ok(delayMs < 50, `they were ${delayMs} ms late`)
  }))

const scarcities = {
  "the node's slots": { shards: 1, webhook: { concurrency: 2 } },
  "a host's connection": { shards: 16, webhook: { connectionsPerOrigin: 1 } },
}

for (const [name, options] of Object.entries(scarcities)) {
  test(`PEAK-9: a backlog that waits for ${name} is as fast on a busy node`, () =>
    playScene({ ...oneShard, ...options }, async (scene) => {
      const measureMs = async (prefix: string, utilization: number): Promise<number> => {
        for (const machine of scene.cluster.machines) machine.utilization = utilization
        await scene.pass(3)
        await scene.createTasks(prefix, 40, dueIn(scene, 1_000))
        return findLatestMs(await scene.awaitArrivals(prefix, 40))
      }
      const [idleMs, busyMs] = [await measureMs('idle', 0), await measureMs('busy', 0.6)]
      assert.ok(busyMs < idleMs + loadLimits.batchMsMax, `${busyMs} ms instead of ${idleMs}`)
    }))
}

test('a large backlog of jobs is sorted in passes that are far shorter than a time slice', () =>
  playScene({ ...oneShard, cpuSlowdown: 0.2 }, async (scene) => {
    const jobs = { ...dueIn(scene, 2_000), target: { worker: { handler: 'mail' } }, queue: 'jobs' }
    const hook = dueIn(scene, 2_025)
    await scene.call('CreateQueue', { queue: { queueId: 'jobs' } })
    await scene.createTasks('job', 6_000, jobs)
    await scene.createTasks('hook', 1, hook)
    const delayMs = findLatestMs(await scene.awaitArrivals('hook', 1))
    assert.ok(delayMs < 30, `it was ${delayMs} ms late`)
  }))
