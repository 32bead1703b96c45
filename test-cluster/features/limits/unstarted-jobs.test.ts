// Tests that a job pays only for its own work, on sixteen shards in virtual time. A failure means
// that it loses a token, an attempt or its time without having begun, or to a neighbour's crash.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerError } from '#engine/kernel/errors'
import type { MessageInputs, MessageOutputs } from '#proto'
import { playScene, type Scene } from '#test-cluster/sim/scene'

type Assignment = MessageOutputs['WorkerAssignment']

const job = { target: { worker: { handler: 'job' } } }
const poller = { workerId: 'poller', queues: ['default'], leaseTtl: { seconds: 5 } }

const nameAttempt = (leased?: Assignment): MessageInputs['AttemptReport'] => ({
  taskId: leased?.task?.taskId ?? '',
  leaseToken: leased?.attempt?.leaseToken ?? '0',
})

async function poll(scene: Scene, more: MessageInputs['LeaseTasksRequest'] = {}) {
  const request = { ...poller, maxTasks: 10, wait: { seconds: 3 }, ...more }
  return (await scene.call('LeaseTasks', request)).assignments
}

test('a job that is given back gets its token back, once', () =>
  playScene({}, async (scene) => {
    const defaultKeyLimit = { maxDispatchesPerSecond: 1 / 3_600 }
    await scene.call('CreateQueue', { queue: { queueId: 'hourly', defaultKeyLimit } })
    await scene.createTasks('sync', 4, { ...job, queue: 'hourly', concurrencyKey: 'customer' })
    const lease = async (): Promise<MessageInputs['AttemptReport']> => {
      const leased = await poll(scene, { queues: ['hourly'] })
      assert.equal(leased.length, 1)
      return nameAttempt(leased[0])
    }
    const [released, delay] = [await lease(), { seconds: 1 }]
    await scene.call('ReleaseTask', { report: released })
    await scene.call('FailTask', { report: await lease(), failed: { unreadable: true } })
    await scene.call('SnoozeTask', { report: await lease(), snoozed: { delay, keepAge: true } })
    await scene.call('SnoozeTask', { report: await lease(), snoozed: { delay } })
    await scene.cluster.tryCall('WorkerService/ReleaseTask', { report: released })
    assert.deepEqual(await poll(scene, { queues: ['hourly'] }), [], 'a handler has run')
  }))

test('jobs that lose their worker together run apart only the second time (ATTEMPT-8)', () =>
  playScene({}, async (scene) => {
    const twice = { ...job, retryPolicy: { maxAttempts: 2 } }
    const loseWorker = async (): Promise<unknown[]> => {
      await scene.pass(15)
      return (await poll(scene)).map((one) => [one.lostWorkerCount, one.lastAttempt])
    }
    await scene.createTasks('early', 1, twice)
    const [early] = await poll(scene)
    await scene.createTasks('late', 1, twice)
    await poll(scene)
    await scene.call('HeartbeatTask', { report: nameAttempt(early) })
    assert.deepEqual((await loseWorker()).flat(), [0, false, 0, false])
    assert.deepEqual((await loseWorker()).flat(), [2, true, 2, true])
    assert.deepEqual(await loseWorker(), [])
    await scene.createTasks('alone', 1, twice)
    await poll(scene)
    assert.deepEqual(await loseWorker(), [[0, false]])
  }))

test('the task that is leased with a result does not wait for the shard of that result', () =>
  playScene({ replicationFactor: 1 }, async (scene) => {
    await scene.createTasks('job', 20, { ...job, delay: { seconds: 3_600 } })
    const byLeader = new Map<number, string>()
    for (const { taskId, shard } of (await scene.call('ListTasks', {})).tasks)
      byLeader.set(await scene.leaderOf(shard), taskId)
    await scene.call('RunTask', { taskId: byLeader.get(3) ?? '' })
    const report = nameAttempt((await poll(scene))[0])
    await scene.call('RunTask', { taskId: byLeader.get(1) ?? '' })
    await scene.pass(1)
    scene.cluster.machines[2]?.disk.stall()
    const [fromMs, next] = [scene.nowMs, { ...poller, maxTasks: 1, requestId: 'next' }]
    const reply = await scene.cluster.tryCall('WorkerService/CompleteTask', { report, next })
    assert.ok(reply instanceof SchedulerError && reply.tryAgain === 'yes')
    const [leased] = await poll(scene, { ...next, wait: { nanos: 1e6 } })
    assert.equal(leased?.task?.taskId, byLeader.get(1))
    assert.ok(scene.nowMs - fromMs < 1_000, `it took ${scene.nowMs - fromMs} ms`)
  }))
