// Freezes one shard while a poll leases from several. A failure means that the jobs of the healthy
// shards time out before their worker has got them, or never.

import assert from 'node:assert/strict'
import test from 'node:test'
import { playScene } from '../scene.ts'

test('SICK-1: the wait for a frozen shard does not count towards the timeout of a job', () =>
  playScene({ nodes: 3, shards: 3 }, async (scene) => {
    await scene.createTasks('job', 12, {
      target: { worker: { handler: 'job' } },
      attemptTimeout: { seconds: '2' },
    })
    const poll = { workerId: 'worker', queues: ['default'], wait: { seconds: '5' } }
    await scene.call('LeaseTasks', poll)
    scene.cluster.network.silencedGroups.add(2)
    const askedMs = scene.nowMs
    const { assignments } = await scene.call('LeaseTasks', { ...poll, maxTasks: 11 })
    assert.ok(assignments.length > 0 && scene.nowMs > askedMs + 500, 'no grant was held')
    const expectRunning = async (isRunning: boolean): Promise<void> => {
      for (const assignment of assignments) {
        const { task } = await scene.call('GetTask', { taskId: assignment.task?.taskId ?? '' })
        assert.equal(task?.state === 'TASK_STATE_CLAIMED', isRunning, task?.state)
      }
    }
    await scene.pass(1.8)
    await expectRunning(true)
    await scene.pass(6)
    await expectRunning(false)
  }))
