// Tests the counts of due tasks on sixteen shards. A failure means that people scale their workers
// or set their alerts by a wrong number (COUNT-2).
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { playScene } from '#test-cluster/sim/scene'

test("a queue's due count and oldest age are exact behind a backlog, also after restarts", () =>
  playScene({}, async (scene) => {
    const target = { worker: { handler: 'send' } }
    await scene.call('CreateQueue', { queue: { queueId: 'mail' } })
    await scene.createTasks('import', 9_000, { target })
    const firstMs = scene.nowMs + 1_000
    await scene.createTasks('mail', 60, (at) => {
      const scheduleTime = toTimestamp(firstMs + (at < 50 ? at : 3_600_000))
      return { target, queue: 'mail', scheduleTime }
    })
    const assertDue = async (count: number, oldestMs: number): Promise<void> => {
      const { stats } = await scene.call('GetQueueStats', { queueId: 'mail' })
      assert.deepEqual([stats?.readyCount, stats?.pendingCount], [String(count), '10'])
      assert.deepEqual({ ...stats?.oldestReadyTime }, toTimestamp(oldestMs))
      assert.equal(await scene.sumMetric(/^schedd_queue_ready{.*"mail"/), count)
      assert.equal(await scene.sumMetric(/^schedd_queue_ready{/), 9_000 + count)
      const counted = await scene.call('CountTasks', { filter: { states: ['TASK_STATE_READY'] } })
      assert.deepEqual([counted.count, counted.lowerBound], [String(9_000 + count), false])
    }
    await scene.pass(2)
    await assertDue(50, firstMs)
    await scene.call('CancelTask', { taskId: 'mail-0' })
    await assertDue(49, firstMs + 1)
    await scene.call('PauseQueue', { queueId: 'mail' })
    await scene.killEachNode()
    await assertDue(49, firstMs + 1)
    const { problems } = await scene.call('ListProblems', {})
    assert.equal(problems.find(({ subject }) => subject === 'mail')?.count, '49')
  }))
