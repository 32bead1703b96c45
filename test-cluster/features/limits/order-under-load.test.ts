// Counts the tasks that pass a more urgent one of their limit, on nodes where computing takes time.
// A failure means that a key's slot or token goes to whichever shard happens to ask first.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { shardOf } from '#proto'
import { playScene, type Scene, webhookTo } from '#test-cluster/sim/scene'
import type { Limit } from './limit-rig.ts'

const oneNode = { nodes: 1, replicationFactor: 1 }
const hourly = { maxDispatchesPerSecond: 1 / 3_600 }
const oneAtATime = { maxConcurrentDispatches: 1 }

interface Backlog {
  readonly limit: Limit
  readonly customerCount: number
  /** What sets each customer's most urgent task apart from its four others. */
  readonly urgentBy: 'priority' | 'age'
  readonly hostCount?: number
}

/**
 * Lets a backlog grow in a new, paused queue, and resumes that. Returns how many customers began
 * with another task than their most urgent, and how long after the resume the last one began.
 */
async function resumeBacklog(
  scene: Scene,
  queue: string,
  { limit, customerCount, urgentBy, hostCount = 1 }: Backlog,
): Promise<{ passedCount: number; tookMs: number }> {
  await scene.call('CreateQueue', { queue: { queueId: queue, defaultKeyLimit: limit } })
  await scene.call('PauseQueue', { queueId: queue })
  const { nowMs } = scene
  await scene.createTasks(queue, 5 * customerCount, (at) => {
    const [customer, round] = [at % customerCount, Math.floor(at / customerCount)]
    const isUrgent = round === (urgentBy === 'age' ? 0 : 4)
    return {
      ...webhookTo(`host-${customer % hostCount}`, `${customer}/${isUrgent ? 'urgent' : 'other'}`),
      queue,
      concurrencyKey: `customer-${customer}`,
      priority: isUrgent && urgentBy === 'priority' ? 9 : 0,
      scheduleTime: toTimestamp(nowMs - 1_000 * (5 - round)),
    }
  })
  await scene.pass(1)
  const resumedMs = scene.nowMs
  await scene.call('ResumeQueue', { queueId: queue })
  const byCustomer = () => Map.groupBy(scene.requests(queue), ({ url }) => url.split('/')[3])
  await scene.waitUntil(() => byCustomer().size === customerCount)
  const firsts = [...byCustomer().values()].flatMap((requests) => requests.slice(0, 1))
  return {
    passedCount: firsts.filter(({ url }) => url.endsWith('other')).length,
    tookMs: Math.max(...firsts.map(({ fromMs }) => fromMs)) - resumedMs,
  }
}

/** Creates tasks that fall due one after another, from a second from now. */
function createSteadyLoad(scene: Scene, count: number, gapMs: number): Promise<void> {
  const fromMs = scene.nowMs + 1_000
  return scene.createTasks('steady', count, (at) => ({
    scheduleTime: toTimestamp(fromMs + gapMs * at),
  }))
}

for (const nodes of [1, 3]) {
  const options = { nodes, replicationFactor: nodes, cpuSlowdown: 1 }

  test(`LIMIT-43: hourly tokens go to the urgent tasks of a resumed queue, on ${nodes} nodes`, () =>
    playScene(options, async (scene) => {
      for (const customerCount of [10, 100]) {
        const backlog = { limit: hourly, customerCount, urgentBy: 'priority' } as const
        const { passedCount, tookMs } = await resumeBacklog(scene, `of-${customerCount}`, backlog)
        assert.equal(passedCount, 0, `${passedCount} of ${customerCount} were passed`)
        assert.ok(tookMs < 500, `it took ${tookMs} ms`)
      }
    }))

  // If the first shard asks for all that it has, over half of the customers are passed.
  test(`LIMIT-41: few tasks take their key's only slot from a more urgent one, on ${nodes} nodes`, () =>
    playScene(options, async (scene) => {
      for (const [urgentBy, hostCount] of [
        ['age', 1],
        ['priority', 50],
      ] as const) {
        const backlog = { limit: oneAtATime, customerCount: 100, urgentBy, hostCount }
        const queue = `by-${urgentBy}-at-${hostCount}`
        const { passedCount, tookMs } = await resumeBacklog(scene, queue, backlog)
        assert.ok(passedCount <= 20, `${passedCount} of 100 were passed in ${queue}`)
        assert.ok(tookMs < 250, `it took ${tookMs} ms`)
        await scene.call('PauseQueue', { queueId: queue })
      }
    }))
}

test('a busy node begins a resumed backlog together with the idle ones', () =>
  playScene({ shards: 6 }, async (scene) => {
    for (const machine of scene.cluster.machines.slice(1)) machine.utilization = 0.7
    await createSteadyLoad(scene, 150, 20)
    await scene.pass(1)
    const backlog = { limit: oneAtATime, customerCount: 100, urgentBy: 'priority' } as const
    const { passedCount } = await resumeBacklog(scene, 'q', backlog)
    assert.ok(passedCount <= 20, `${passedCount} of 100 were passed`)
  }))

test('LIMIT-42: tasks that share a batch get their limit in the order of their due times', () =>
  playScene({ ...oneNode, cpuSlowdown: 12 }, async (scene) => {
    const queues = [
      { queueId: 'serial', rateLimit: oneAtATime },
      { queueId: 'keyed', defaultKeyLimit: oneAtATime },
    ]
    for (const queue of queues) await scene.call('CreateQueue', { queue })
    await createSteadyLoad(scene, 240, 25)
    const fromMs = scene.nowMs + 2_000
    for (const { queueId: queue } of queues) {
      await scene.createTasks(queue, 20, (at) => ({
        queue,
        concurrencyKey: 'customer',
        scheduleTime: toTimestamp(fromMs + 470 * Math.floor(at / 2) + 30 * (at % 2)),
      }))
    }
    for (const { queueId } of queues) {
      const requests = await scene.awaitArrivals(queueId, 20)
      const dueTimes = requests.map(({ scheduledMs }) => scheduledMs)
      assert.deepEqual(
        dueTimes,
        dueTimes.toSorted((a, b) => a - b),
      )
      const lateMs = Math.max(...requests.map((one) => one.fromMs - one.scheduledMs))
      assert.ok(lateMs > 100, 'the node is busy enough to form batches')
    }
  }))

/** Resumes a queue with one task for each of many keys, and returns their shards and positions. */
async function resumeManyKeys(scene: Scene, shardCount: number, hostCount: number) {
  await scene.call('CreateQueue', { queue: { queueId: 'q', defaultKeyLimit: oneAtATime } })
  await scene.call('PauseQueue', { queueId: 'q' })
  await scene.createTasks('t', 120, (at) => ({
    ...webhookTo(`host-${at % hostCount}`),
    queue: 'q',
    concurrencyKey: `customer-${at}`,
  }))
  await scene.pass(1)
  await scene.call('ResumeQueue', { queueId: 'q' })
  return (await scene.awaitArrivals('t', 120)).map(({ taskId }) => ({
    shard: shardOf('default', taskId, shardCount),
    position: Number(taskId.slice('t-'.length)),
  }))
}

test('no shard gets a second turn at scarce slots before the others have had theirs', () =>
  playScene({ ...oneNode, shards: 4, webhook: { batchSize: 32 } }, async (scene) => {
    // Each shard starts four tasks in its first turn, and eight in its second.
    const starts = (await resumeManyKeys(scene, 4, 120)).slice(0, 48)
    const counts = [...Map.groupBy(starts, ({ shard }) => shard).values()].map((all) => all.length)
    assert.deepEqual(counts, [12, 12, 12, 12])
  }))

test('LIMIT-15: the rest of a resumed backlog does not pass its tasks that wait for their host', () =>
  playScene({ ...oneNode, shards: 2, webhook: { connectionsPerOrigin: 8 } }, async (scene) => {
    const starts = await resumeManyKeys(scene, 2, 1)
    for (const ofShard of Map.groupBy(starts, ({ shard }) => shard).values()) {
      const positions = ofShard.map(({ position }) => position)
      assert.deepEqual(
        positions,
        positions.toSorted((a, b) => a - b),
      )
    }
  }))
