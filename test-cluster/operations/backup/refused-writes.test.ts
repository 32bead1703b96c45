// Tests the pause that refuses writes, in the simulation. A failure means that a cutover can leave
// an acknowledged write behind (CUTOVER-1).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { playScene, webhookTo } from '#test-cluster/sim/scene'

const refusal = /refuses writes/

test('writes are refused until a resume, and count as refused once every node has said so', () =>
  playScene({}, async (scene) => {
    const refuse = (more = {}) => scene.call('PauseCluster', { refuseWrites: true, ...more })
    await scene.call('PauseCluster', {})
    await scene.createTasks('old', 20)
    await assert.rejects(refuse({ until: toTimestamp(scene.nowMs + 9_000) }), /must be unset/)
    const begun = await scene.call('BulkRunTasks', { filter: { queues: ['default'] } })
    await assert.rejects(refuse(), /can not be refused during op-/)
    await scene.awaitOperation(begun)

    scene.kill(2)
    assert.partialDeepStrictEqual(await refuse(), { unheardNodeIds: [2], writesRefused: false })
    await scene.start()
    await scene.waitUntil(async () => (await refuse()).writesRefused)
    await scene.call('PauseCluster', { until: toTimestamp(scene.nowMs + 1_000) })
    await scene.killEachNode()
    await assert.rejects(scene.call('CreateTask', { task: webhookTo('app') }), refusal)
    await assert.rejects(scene.call('CreateQueue', { queue: { queueId: 'new' } }), refusal)
    await assert.rejects(scene.call('CompleteTask', {}), refusal)
    assert.equal((await scene.call('CountTasks', {})).count, '20')
    assert.match((await scene.call('GetClusterStatus', {})).warnings.join(), /writes are refused/)
    assert.equal(scene.requests().length, 0)

    await scene.call('ResumeCluster', {})
    await scene.createTasks('new', 20)
    await scene.awaitArrivals('', 40)
  }))

test('schedules catch up as after an outage when writes are accepted again', () =>
  playScene({ shards: 1, nodes: 1 }, async (scene) => {
    const timesMs = [5, 10, 15].map((seconds) => Math.ceil(scene.nowMs / 1_000 + seconds) * 1_000)
    for (const mode of ['ONCE', 'ALL', 'SKIP'] as const) {
      const catchup = { mode: `CATCHUP_MODE_${mode}` } as const
      const spec = { times: timesMs.map((ms) => ({ seconds: ms / 1_000 })) }
      const schedule = { scheduleId: mode, spec, catchup, taskTemplate: webhookTo('app') }
      await scene.call('CreateSchedule', { schedule })
    }
    await scene.call('PauseCluster', { refuseWrites: true })
    await scene.pass(80)
    await scene.call('ResumeCluster', {})
    await scene.pass(10)
    const runs = scene
      .requests()
      .map(({ taskId, scheduledMs }) => `${taskId.split('@')[0]} ${timesMs.indexOf(scheduledMs)}`)
    assert.deepEqual(runs.sort(), ['ALL 0', 'ALL 1', 'ALL 2', 'ONCE 2'])
  }))
