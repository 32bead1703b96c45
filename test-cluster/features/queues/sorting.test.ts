// Tests a slow node that sorts a large backlog of urgent webhooks, which cannot start. A failure
// means that other queues wait for that, or that the backlog's own queue loses its priorities.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { MessageInputs } from '#proto'
import { playScene, webhookTo } from '#test-cluster/sim/scene'

const obstacles: Record<string, MessageInputs['Queue']> = {
  'its rate': { rateLimit: { maxDispatchesPerSecond: 5 } },
  'the limit of its key': { defaultKeyLimit: { maxConcurrentDispatches: 1 } },
  'a slow host': {},
}
const answer = (url: string) => ({ delayMs: url.includes('slow') ? 20_000 : 10 })

for (const [obstacle, limits] of Object.entries(obstacles)) {
  test(`TURN-7: urgent backlogs behind ${obstacle} hide no other queue`, () =>
    playScene({ nodes: 1, shards: 4, cpuSlowdown: 6, answer }, async (scene) => {
      const dueMs = scene.nowMs + 30_000
      const scheduleTime = toTimestamp(dueMs)
      // The wait list of this pause mixes the tasks of all queues.
      const pausesCluster = limits.defaultKeyLimit !== undefined
      if (pausesCluster) await scene.call('PauseCluster', {})
      for (const [queue, priority] of [
        ['sale', 9],
        ['news', 5],
      ] as const) {
        await scene.call('CreateQueue', { queue: { queueId: queue, ...limits } })
        if (!pausesCluster) await scene.call('PauseQueue', { queueId: queue, until: scheduleTime })
        const fields = { ...webhookTo('slow'), queue, priority, concurrencyKey: 'a' }
        await scene.createTasks(queue, priority === 9 ? 18_000 : 4_000, fields)
      }
      await scene.createTasks('other', 20, { scheduleTime: toTimestamp(dueMs + 1) })
      await scene.createTasks('own', 20, { queue: 'sale' })
      const shards = [...(scene.cluster.machines[0]?.process?.node?.shards.locals.values() ?? [])]
      await scene.pass((dueMs - scene.nowMs) / 1_000)
      if (pausesCluster) await scene.call('ResumeCluster', {})
      while (scene.requests('other').length < 20) await scene.pass(0.002)
      const unreadCount = shards.reduce(
        (sum, { replica: { due } }) => sum + due.readyCount + due.uncollectedCount(),
        0,
      )
      assert.ok(unreadCount > 4_000, `only ${unreadCount} tasks were still unread`)
      assert.equal(scene.requests('own').length, 0)
    }))
}
