// Checks in a closed loop how nodes divide their time, with simulated CPU. A failure means that
// calls, creations or removals starve the due tasks, or that something is slowed without need.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadLimits } from '#engine/kernel/load/load-limits'
import type { SchedNode } from '#engine/node/node'
import { toTimestamp } from '#engine/kernel/wire-time'
import { type Load, type LoadOptions, playLoad } from './loads.ts'
import { playScene, type Scene, webhookTo } from './scene.ts'
import { duration } from './workload/wire.ts'

/** This node is saturated by a few hundred tasks a second. */
const small: LoadOptions = {
  kind: 'webhooks',
  nodes: 1,
  shards: 2,
  syncMs: 2,
  cpuSlowdown: 8,
  webhook: { batchSize: 16 },
}

function listNodes({ scene }: Load): SchedNode[] {
  return scene.cluster.machines.flatMap(({ process }) => process?.node ?? [])
}

function countStored(load: Load): number {
  const shards = [...(listNodes(load)[0]?.shards.locals.values() ?? [])]
  return shards.reduce((sum, { replica }) => sum + replica.machine.taskCount, 0)
}

test('a burst beside calls uses the thread despite slow syncs, and the calls stay fast', async () => {
  const options = { ...small, shards: 4, cpuSlowdown: 4 }
  const fast = await playLoad({ ...options, syncMs: 0.2 }, (load) => load.burst(3_000))
  const slow = await playLoad({ ...options, syncMs: 10 }, (load) => load.burst(3_000))
  const seen = JSON.stringify({ fast, slow })
  assert.ok(slow.startsPerSecond > 0.6 * fast.startsPerSecond, seen)
  assert.ok(Math.max(fast.callP99Ms, slow.callP99Ms) < 100, seen)
})

test('PEAK-9: a steady load shares passes long before it saturates the thread', () =>
  playLoad({ ...small, shards: 16, keys: 1_000, keyLimit: 32, cpuSlowdown: 3 }, async (load) => {
    const seen = await load.produce({ perSecond: 200, seconds: 6, awaits: false, isSpread: true })
    assert.ok(seen.utilization < 0.6 && seen.delayP99Ms < 500, JSON.stringify(seen))
  }))

const ofCustomer = { queue: 'customers', concurrencyKey: 'c' }
const chainLength = 40
const createAll = (task: object) => (scene: Scene, name: string) =>
  scene.createTasks(name, chainLength, { ...task, delay: duration(1_000) })

const chains: Record<string, (scene: Scene, name: string) => Promise<unknown>> = {
  'a limit': createAll({ queue: 'serial' }),
  "a key's limit": createAll(ofCustomer),
  'an ordering key': createAll({ orderingKey: 'o', taskId: '' }),
  'the ordering key of a limited key': createAll({ ...ofCustomer, orderingKey: 'o', taskId: '' }),
  'a group': (scene, taskId) => {
    const task = { ...ofCustomer, ...webhookTo('app') }
    const children = Array.from({ length: chainLength - 1 }, (_, at) => ({
      name: `c${at}`,
      task,
      after: at === 0 ? [] : [`c${at - 1}`],
    }))
    return scene.call('CreateGroup', { task: { ...task, taskId }, children })
  },
  'a backfill': async (scene, scheduleId) => {
    const spec = { cron: ['0 0 * * *'] }
    const overlapPolicy = 'OVERLAP_POLICY_BUFFER_ALL'
    const schedule = { scheduleId, spec, overlapPolicy, taskTemplate: webhookTo('app') } as const
    await scene.call('CreateSchedule', { schedule })
    const startTime = toTimestamp(scene.nowMs - (chainLength + 1) * 86_400_000)
    const endTime = toTimestamp(scene.nowMs - 86_400_000)
    await scene.call('BackfillSchedule', { scheduleId, startTime, endTime, maxPerSecond: 1_000 })
  },
}

for (const [name, create] of Object.entries(chains)) {
  test(`PEAK-9: tasks that ${name} runs one at a time are as fast on a busy node`, () =>
    playScene({ shards: 4 }, async (scene) => {
      const one = { maxConcurrentDispatches: 1 }
      await scene.call('CreateQueue', { queue: { queueId: 'serial', rateLimit: one } })
      await scene.call('CreateQueue', { queue: { queueId: 'customers', defaultKeyLimit: one } })
      const measureMs = async (percent: number): Promise<number> => {
        for (const machine of scene.cluster.machines) machine.utilization = percent / 100
        await scene.pass(3)
        const before = scene.requests().length
        await create(scene, `at${percent}`)
        await scene.waitUntil(() => scene.requests().length === before + chainLength)
        const starts = scene.requests().slice(before)
        return (starts.at(-1)?.fromMs ?? Infinity) - (starts[0]?.fromMs ?? 0)
      }
      const [idleMs, busyMs] = [await measureMs(0), await measureMs(60)]
      assert.ok(busyMs < idleMs + 2 * loadLimits.batchMsMax, `${busyMs} ms instead of ${idleMs}`)
    }))
}

test('a machine that is three times slower clears a limited peak at a third of the rate', async () => {
  const options = { ...small, shards: 4, keys: 1_000, keyLimit: 32, webhook: { batchSize: 32 } }
  const measureWork = async (cpuSlowdown: number): Promise<number> => {
    const seen = await playLoad({ ...options, cpuSlowdown }, (load) => load.burst(3_000))
    return seen.startsPerSecond * cpuSlowdown
  }
  const [fast, slow] = [await measureWork(1), await measureWork(3)]
  assert.ok(slow > 0.8 * fast, `${slow} instead of ${fast}`)
})

test('PEAK-1: a backlog that leaves the nodes idle postpones nothing and slows no producer', () =>
  playLoad(
    { kind: 'webhooks', shards: 3, syncMs: 5, hosts: 1, webhook: { connectionsPerOrigin: 20 } },
    async (load) => {
      const { delayP99Ms } = await load.produce({ perSecond: 1_200, seconds: 4, awaits: true })
      assert.ok(delayP99Ms > 1_000)
      assert.equal(load.throttledMs, 0)
      for (const { background, shards } of listNodes(load)) {
        assert.ok(!background.load.defers('uninterruptible'))
        assert.ok(!shards.handles().some(({ hasBacklog }) => hasBacklog))
      }
    },
  ))

for (const kind of ['webhooks', 'jobs'] as const) {
  test(`PEAK-6: ${kind} keep their rate under twice the load that a node can sustain`, () =>
    playLoad({ ...small, kind }, async (load) => {
      const perSecond = { webhooks: 400, jobs: 260 }[kind]
      const steady = await load.produce({ perSecond, seconds: 6, awaits: true })
      assert.ok(steady.utilization > 0.8 && load.throttledMs === 0, JSON.stringify(steady))
      const over = await load.produce({ perSecond: 2 * perSecond, seconds: 30, awaits: true })
      assert.ok(over.startsPerSecond > 0.9 * perSecond, JSON.stringify(over))
      assert.ok(over.creationsPerSecond < 1.1 * over.startsPerSecond, JSON.stringify(over))
      await load.scene.pass(30)
      assert.equal(listNodes(load)[0]?.shards.dispatch.producerWait.msPerTask, 0)
    }))
}

test('producers are not slowed if the setting is off', () =>
  playLoad(small, async (load) => {
    const [node = assert.fail()] = listNodes(load)
    Object.assign(node.config.tasks, { throttleProducers: false })
    await load.produce({ perSecond: 800, seconds: 6, awaits: true })
    assert.ok(node.background.load.defers('handover'), 'NODE-8')
    assert.deepEqual([node.background.load.isPeak, load.throttledMs], [true, 0])
  }))

test('PEAK-5: due tasks go before overdue removals, which follow afterwards', () =>
  playLoad(small, async (load) => {
    const { scene } = load
    const count = 3_000
    const alone = await load.burst(count)
    await scene.createTasks('late', count, { delay: duration(90_000) })
    scene.kill(1)
    await scene.pass(3_600)
    await scene.start()
    const late = await scene.awaitArrivals('late', count)
    const perSecond = (1_000 * count) / ((late.at(-1)?.fromMs ?? 0) - (late[0]?.fromMs ?? 0))
    assert.ok(perSecond > 0.7 * alone.startsPerSecond, `${perSecond} of ${alone.startsPerSecond}`)
    assert.ok(countStored(load) > 1.3 * count, `${countStored(load)} are stored`)
    await scene.pass(10)
    assert.ok(countStored(load) < 1.1 * count)
  }))
