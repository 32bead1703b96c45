// Damages a simulated leader's unreplicated state in the middle of a backlog. A failure means that
// such a bug would go unnoticed, strand or repeat tasks, or exceed a limit.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { RunningShard } from '#engine/node/replicas/lease-upkeep'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import { countMostOpen, playScene } from '#test-cluster/sim/scene'

type Damage = (shard: RunningShard, key: string) => void

/** Each damage is listed under the assertion that it breaks. `key` is a task in a line. */
const damages: Record<string, Damage> = {
  'a taken task is leased or returned': ({ local }, key) => {
    local.replica.due.takeTask(key, Infinity)
  },
  'a due task is queued': ({ local }, key) => local.replica.due.lanes.leave(key),
  'only a taken key is parked': ({ local }, key) => local.replica.due.park(key, 'default/'),
  'a task that needs a worker or a permit is in a line': ({ limits: { waiting } }, key) => {
    waiting.remove(defined(waiting.find(key), 'the task waits').id)
  },
  'a permit makes only the listed transitions': ({ limits }) => {
    limits.permits?.held.giveBack({ type: 'returned' } as never)
  },
  'hosts know who waits': ({ local }, key) => {
    const list = waitListKey({ type: 'host', queue: 'default/mail', breaker: 'default/other' })
    local.replica.due.takeTask(key, Infinity)
    local.replica.due.park(key, list)
  },
}

for (const [rule, damage] of Object.entries(damages)) {
  test(`a leader rebuilds its state unless ${rule}`, () =>
    playScene({ shards: 2, answer: () => ({ delayMs: 200 }) }, async (scene) => {
      const mismatches: string[] = []
      for (const machine of scene.cluster.machines) machine.mismatches = mismatches
      const rateLimit = { maxConcurrentDispatches: 3 }
      await scene.call('CreateQueue', { queue: { queueId: 'mail', rateLimit } })
      // With different due times, the shards work off their backlogs side by side.
      await scene.createTasks('mail', 90, (at) => ({
        queue: 'mail',
        scheduleTime: toTimestamp(scene.nowMs + at),
      }))
      await scene.createTasks('job', 10, { target: { worker: { handler: 'job' } } })
      // One of the two shards is also the coordinator.
      for (const shardId of [1, 2]) {
        await scene.pass(1.5)
        const leader = scene.cluster.machines[(await scene.leaderOf(shardId)) - 1]
        const { shards, dispatch } = defined(leader?.process?.node, 'a leader').shards
        const shard = defined(shards.get(shardId as RaftGroupId), 'its shard')
        const keys = Array.from({ length: 90 }, (_, at) => `default/mail-${at}`)
        const countBefore = dispatch.rebuildCount
        damage(
          shard,
          defined(
            keys.findLast((key) => shard.limits.waiting.find(key)),
            'a backlog',
          ),
        )
        await scene.waitUntil(() => dispatch.rebuildCount > countBefore)
      }
      await scene.pass(4)
      assert.equal(new Set(scene.requests().map(({ taskId }) => taskId)).size, 90)
      assert.equal(countMostOpen(scene.requests()), 3)
      const poll = { workerId: 'worker', queues: ['default'], maxTasks: 20 }
      assert.equal((await scene.call('LeaseTasks', poll)).assignments.length, 10)
      // The audits resume after a rebuild, and must find nothing more.
      await scene.pass(12)
      assert.equal(scene.requests().length, 90)
      assert.deepEqual(
        mismatches.map((text) => text.includes(rule)),
        [true, true],
        mismatches.join(),
      )
    }))
}
