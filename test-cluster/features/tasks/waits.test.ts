// Tests waits for a task on simulated nodes. A failure means that an election makes a wait start
// over and outlast its timeout, so that a caller with a deadline gets an error instead of the task.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { playScene } from '#test-cluster/sim/scene'

for (const isBusy of [false, true])
  test(`a wait ends on time, although its ${isBusy ? 'busy' : 'idle'} shard loses its leader`, () =>
    playScene({ shards: 1 }, async (scene) => {
      await scene.createTasks('later', 1, { delay: { seconds: 3_600 } })
      const leader = await scene.leaderOf(1)
      const [shard] =
        scene.cluster.machines[leader - 1]?.process?.node?.shards.locals.values() ?? []
      const wait = { key: 'default/later-0', states: ['COMPLETED'], maxMs: 2_000 }
      const request = { tasks: [wait.key], schedules: [], stale: false, wait }
      const fromMs = scene.nowMs
      const [answer] = await Promise.all([
        shard?.read(request, 3_000),
        scene.createTasks('other', isBusy ? 1 : 0),
        scene.pass(0.5).then(() => scene.kill(...[1, 2, 3].filter((id) => id !== leader))),
      ])
      assert.equal(answer?.tasks[0]?.key, wait.key)
      assert.ok(Math.abs(scene.nowMs - fromMs - wait.maxMs) < 50, `${scene.nowMs - fromMs} ms`)
    }))
