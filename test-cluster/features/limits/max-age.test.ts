// Holds retries up in several ways, on three nodes with sixteen shards. A failure means that a
// retry starts after its maximum age, or that its task does not fail then (ATTEMPT-7).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { playScene, type Scene } from '#test-cluster/sim/scene'

const retryPolicy = { maxAge: { seconds: 10 }, minBackoff: { seconds: 6 } }
const answer = () => ({ outcome: 'FAILED_RETRYABLE', status: 500 }) as const

async function assertTooOld(scene: Scene, taskId: string): Promise<void> {
  const { task } = await scene.call('GetTask', { taskId })
  assert.deepEqual([taskId, task?.endReason, task?.attemptCount], [taskId, 'END_REASON_MAX_AGE', 1])
}

test('a retry fails at its maximum age, whatever holds it up', () =>
  playScene({ answer }, async (scene) => {
    const rateLimit = { maxDispatchesPerSecond: 0.001 }
    await scene.call('CreateQueue', { queue: { queueId: 'limited', rateLimit } })
    await scene.call('CreateQueue', { queue: { queueId: 'paused' } })
    for (const queue of ['limited', 'paused'])
      await scene.createTasks(queue, 1, { queue, retryPolicy })
    await scene.createTasks('job', 1, { retryPolicy, target: { worker: { handler: 'job' } } })
    await scene.awaitArrivals('', 2)
    await scene.call('PauseQueue', { queueId: 'paused' })
    await scene.createTasks('untried', 1, { queue: 'paused', retryPolicy })
    const poll = { workerId: 'w', queues: ['default'], wait: { seconds: 5 } }
    const [leased] = (await scene.call('LeaseTasks', poll)).assignments
    const report = { taskId: 'job-0', leaseToken: leased?.attempt?.leaseToken ?? '' }
    await scene.call('FailTask', { report, failed: {} })
    await scene.pass(12)
    for (const name of ['limited', 'paused', 'job']) await assertTooOld(scene, `${name}-0`)

    await scene.call('ResumeQueue', { queueId: 'paused' })
    await scene.awaitArrivals('untried', 1)
    await scene.pass(1)
    scene.kill(1, 2, 3)
    await scene.pass(15)
    await scene.start()
    await scene.pass(3)
    await assertTooOld(scene, 'untried-0')
  }))
