// Checks that a node's components are wired together correctly for a burst. A failure means that a
// scrub starts during it, or that a host's connection limit is not applied.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import type { Clock } from '#base/clock'
import type { Attempt, Executor } from '#engine/delivery/attempt'
import { loadLimits } from '#engine/kernel/load/load-limits'
import { type Settings, VirtualCluster } from './virtual-cluster.ts'
import { buildReport } from './receivers.ts'
import { timestamp } from './workload/wire.ts'

const host = 'http://receiver'
const target = { webhook: { url: `${host}/hook` } }
const due = 15

/**
 * Builds a cluster with one shard per node, and a receiver that takes 100 ms. Calls go to `node`.
 */
function sceneOf(nodeCount: number, settings: Settings = {}) {
  const attempts: Attempt[] = []
  const executorOf = (clock: Clock): Executor => ({
    inFlight: 0,
    room: 1_000,
    stop: async () => {},
    start: (attempt, done) => {
      const startedAtMs = clock.wallMs()
      attempts.push(attempt)
      clock.after(100, () =>
        done(buildReport('answers', { startedAtMs, endedAtMs: clock.wallMs() })),
      )
      return { cut: () => {} }
    },
  })
  const cluster = new VirtualCluster(nodeCount, executorOf, nodeCount, settings)
  const node = () => defined(cluster.machines[0]?.process?.node, 'the first node runs')
  const create = async (count: number, atSecond: number): Promise<string[]> => {
    const scheduleTime = timestamp(atSecond * 1_000)
    const ids = Array.from({ length: count }, (_, i) => `${atSecond}-${i}`)
    const tasks = ids.map((taskId) => ({ taskId, target, scheduleTime }))
    await cluster.call('TaskService/BatchCreateTasks', { tasks })
    return ids
  }
  const live = async (story: () => Promise<void>): Promise<void> => {
    await cluster.runScript(() => cluster.call('TaskService/ListTasks', {}).then(story))
    assert.deepEqual(cluster.violations, [])
  }
  return { attempts, cluster, node, create, live }
}

test('a scrub that falls due in a peak starts after it', async () => {
  const { cluster, node, create, live } = sceneOf(1, { webhook: { connectionsPerOrigin: 30 } })
  await live(async () => {
    let scrubCount = 0
    // The simulated store has no files to scrub.
    node().store.scrub = () => new Promise(() => void (scrubCount += 1))
    await create(1_000, due - 0.2)
    await create(1_000, due - 0.1)
    for (const machine of cluster.machines) machine.utilization = 0.7
    await cluster.until(due - 4)
    node().scrubber.scheduleSoon()
    await cluster.until(due + 2)
    assert.deepEqual([node().background.load.isPeak, scrubCount], [true, 0])
    await cluster.until(due + 8 + loadLimits.calmMs / 1_000)
    assert.deepEqual([node().background.load.isPeak, scrubCount], [false, 1])
  })
})

test("attempts carry their host's limit of connections, fixed or adaptive", async () => {
  const { attempts, cluster, create, live } = sceneOf(1, { webhook: { connectionsPerOrigin: 4 } })
  const limitsUnder = async (connections: object | undefined, count: number, atSecond: number) => {
    await cluster.call('TargetService/SetHostLimit', { host, connections })
    await create(count, atSecond)
    await cluster.until(atSecond + 2)
    return [...new Set(attempts.splice(0).map(({ connectionsMax }) => connectionsMax))]
  }
  await live(async () => {
    assert.deepEqual(await limitsUnder({ maxPerNode: 6 }, 1, due), [6])
    assert.deepEqual(await limitsUnder({ maxPerNode: 6, adaptive: true }, 60, due + 3), [4, 6])
    assert.deepEqual(await limitsUnder(undefined, 1, due + 6), [undefined])
  })
})
