// Checks which limited webhooks go straight to their lines, and what they keep when they leave
// those. A failure means that blocked tasks cost extra reports, or that limited tasks starve.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Coordinator } from '#engine/dispatch/coordinator/coordinator'
import { playScene } from '#test-cluster/sim/scene'
import { duration } from '#test-cluster/sim/workload/wire'

const oneShard = { nodes: 1, replicationFactor: 1, shards: 1 }
const oneAtATime = { maxConcurrentDispatches: 1 }

for (const [name, rateLimit, keyOf] of [
  ["its key's waiting tasks", null, () => 'customer'],
  ["its queue's limit", oneAtATime, (at: number) => `customer-${at}`],
] as const) {
  test(`a task behind ${name} is reported once, instead of asking in vain`, (t) =>
    playScene({ ...oneShard, answer: () => ({ delayMs: 20_000 }) }, async (scene) => {
      const queue = { queueId: 'q', defaultKeyLimit: oneAtATime, rateLimit }
      await scene.call('CreateQueue', { queue })
      const { mock } = t.mock.method(Coordinator.prototype, 'answer')
      await scene.createTasks('t', 20, (at) => ({
        queue: 'q',
        concurrencyKey: keyOf(at),
        delay: duration(30 * at),
      }))
      await scene.pass(0.7)
      const { length } = mock.calls.flatMap(({ arguments: [report] }) => report.lines)
      assert.ok(length >= 20 && length < 25, `${length} lines were reported`)
    }))
}

test('tasks with permits get their turns at a host that another queue keeps busy', (t) => {
  const webhook = { connectionsPerOrigin: 1 }
  const rateLimit = { maxConcurrentDispatches: 20 }
  return playScene({ ...oneShard, webhook, answer: () => ({ delayMs: 50 }) }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'q', rateLimit } })
    // The coordinator is far away, so a free connection is gone by the time that a permit comes.
    const answer: Coordinator['answer'] = Reflect.get(Coordinator.prototype, 'answer')
    t.mock.method(Coordinator.prototype, 'answer', function (this: Coordinator, report: never) {
      return scene.pass(0.02).then(() => answer.call(this, report))
    })
    await scene.createTasks('unlimited', 100)
    await scene.createTasks('limited', 10, { queue: 'q' })
    await scene.awaitArrivals('limited', 10)
    const { length } = scene.requests('unlimited')
    assert.ok(length < 40, `${length} other tasks started beside the ten`)
  })
})
