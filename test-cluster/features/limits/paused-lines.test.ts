// Tests a line of limited webhooks whose queue is paused while they wait. A failure means that such
// a line floods its coordinator with reports.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Coordinator } from '#engine/dispatch/coordinator/coordinator'
import { playScene } from '#test-cluster/sim/scene'

const oneShard = { nodes: 1, replicationFactor: 1, shards: 1 }

test('a line whose queue is paused does not ask for a permit for each of its tasks', (t) =>
  playScene({ ...oneShard, answer: () => ({ delayMs: 1_000 }) }, async (scene) => {
    const rateLimit = { maxConcurrentDispatches: 1 }
    await scene.call('CreateQueue', { queue: { queueId: 'q', rateLimit } })
    await scene.createTasks('t', 200, { queue: 'q' })
    await scene.awaitArrivals('t', 1)
    await scene.call('PauseQueue', { queueId: 'q' })
    const { mock } = t.mock.method(Coordinator.prototype, 'answer')
    await scene.pass(3)
    assert.ok(mock.callCount() < 30, `the shard sent ${mock.callCount()} reports`)
    assert.equal(scene.requests('t').length, 1)
  }))
