// Tests a slow node on which one queue's tasks all fall due, and cannot start (TURN-8). A failure
// means that the tasks of other queues wait for seconds, or that the node never gets through the
// flood. A slow CPU stands in for size.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import { findHome } from '#engine/dispatch/coordinator/coordination'
import { toTimestamp } from '#engine/kernel/wire-time'
import { unlimitedBudget } from '#engine/shard/backlog-budget'
import type { MessageInputs } from '#proto'
import { playScene, type Scene, type SceneTask, webhookTo } from '#test-cluster/sim/scene'
import { duration } from '#test-cluster/sim/workload/wire'

interface Flood {
  readonly queue: MessageInputs['Queue']
  readonly fields: SceneTask
  /** What `task explain` says of the last task, once the node has got to it. */
  readonly code: string
}

const hourly = { maxDispatchesPerSecond: 1 / 3_600, maxBurstSize: 1 }
const job = { target: { worker: { handler: 'mail' } } }
const floods: Record<string, Flood> = {
  'webhooks behind a rate': { queue: { rateLimit: hourly }, fields: {}, code: 'QUEUE_RATE' },
  "webhooks behind their key's rate": {
    queue: { defaultKeyLimit: hourly },
    fields: { concurrencyKey: 'customer' },
    code: 'KEY_RATE',
  },
  'jobs without a worker': { queue: {}, fields: job, code: 'NO_WORKER' },
}
const oneNode = { nodes: 1, shards: 2, cpuSlowdown: 1 }
const floodSize = 1_000
const promptMs = 1_000

function slowDown(scene: Scene, factor: number): void {
  defined(scene.cluster.machines[0]?.cpu, 'a CPU').slowdown = factor
}

function assertPrompt(delaysMs: readonly number[]): void {
  assert.ok(Math.max(...delaysMs) < promptMs, `they were ${delaysMs.join(', ')} ms late`)
}

async function explain(scene: Scene, taskId: string): Promise<string | undefined> {
  const { explanations } = await scene.call('ExplainTask', { taskId })
  return explanations.find(({ code }) => code !== 'CREATED')?.code
}

for (const [name, { queue, fields, code }] of Object.entries(floods)) {
  test(`TURN-8: a flood of ${name} holds up neither a webhook nor a job of another queue`, () =>
    playScene(oneNode, async (scene) => {
      const dueMs = scene.nowMs + 5_000
      const dueIn = (ms: number) => ({ scheduleTime: toTimestamp(dueMs + ms) })
      await scene.call('CreateQueue', { queue: { queueId: 'flood', ...queue } })
      await scene.createTasks('flood', floodSize, { ...fields, ...dueIn(0), queue: 'flood' })
      await scene.createTasks('hook', 4, (at) => ({ ...webhookTo('other'), ...dueIn(300 * at) }))
      await scene.createTasks('job', 1, { ...job, ...dueIn(100) })
      await scene.pass((dueMs - scene.nowMs) / 1_000 - 0.1)
      slowDown(scene, 40)
      const poll = { queues: ['default'], workerId: 'w', maxTasks: 1, wait: duration(30_000) }
      assert.equal((await scene.call('LeaseTasks', poll)).assignments.length, 1)
      const jobDelayMs = scene.nowMs - dueMs - 100
      const hooks = await scene.awaitArrivals('hook', 4)
      assertPrompt([jobDelayMs, ...hooks.map((one) => one.fromMs - one.scheduledMs)])
      await scene.waitUntil(async () => (await explain(scene, `flood-${floodSize - 1}`)) === code)
    }))
}

for (const [name, fields] of Object.entries({ webhooks: {}, jobs: job })) {
  test(`TURN-8: ${name} that miss their deadlines together hold up no other queue`, () => {
    const backlog = { ...unlimitedBudget, cachedTasksMax: 4 }
    return playScene({ ...oneNode, backlog }, async (scene) => {
      const dueMs = scene.nowMs + 1_000
      const dueIn = (ms: number) => ({ scheduleTime: toTimestamp(dueMs + ms) })
      await scene.call('CreateQueue', { queue: { queueId: 'flood', rateLimit: hourly } })
      const flood = { ...fields, ...dueIn(0), queue: 'flood', startDeadline: duration(3_000) }
      await scene.createTasks('flood', 600, flood)
      await scene.createTasks('hook', 4, (at) => dueIn(3_100 + 300 * at))
      await scene.pass((dueMs - scene.nowMs) / 1_000 + 2.9)
      slowDown(scene, 120)
      const hooks = await scene.awaitArrivals('hook', 4)
      assertPrompt(hooks.map((one) => one.fromMs - one.scheduledMs))
      const readState = async () =>
        (await scene.call('GetTask', { taskId: 'flood-599' })).task?.state
      await scene.waitUntil(async () => (await readState()) === 'TASK_STATE_EXPIRED')
    })
  })
}

test('TURN-8: a slow node fills its slots in one pass, although every other task is paused', () =>
  playScene(
    { ...oneNode, shards: 1, backlog: { ...unlimitedBudget, cachedTasksMax: 4 } },
    async (scene) => {
      const due = { scheduleTime: toTimestamp(scene.nowMs + 5_000) }
      await scene.call('CreateQueue', { queue: { queueId: 'paused' } })
      await scene.call('PauseQueue', { queueId: 'paused' })
      await scene.createTasks('paused', 60, { ...due, queue: 'paused' })
      await scene.createTasks('free', 60, (at) => ({ ...due, ...webhookTo(`host-${at}`) }))
      await scene.pass(4.5)
      slowDown(scene, 200)
      // A fencing token is the index of the log entry that has granted the lease.
      const tokens = (await scene.awaitArrivals('free', 60)).map(({ token }) => token)
      assert.equal(new Set(tokens).size, 1)
    },
  ))

test('a limit with room is not blamed while its coordinator has yet to answer', () =>
  playScene({ shards: 6 }, async (scene) => {
    const rateLimit = { maxDispatchesPerSecond: 1_000 }
    await scene.call('CreateQueue', { queue: { queueId: 'q', rateLimit } })
    await scene.pass(3)
    const home = findHome('default', 6)
    // The coordinator's node goes silent. It must not be the one that leads the metadata.
    const doomed = (await scene.leaderOf(0)) === 3 ? 2 : 3
    if ((await scene.leaderOf(home)) !== doomed)
      await scene.call('TransferLeader', { shardId: home, targetNodeId: doomed })
    await scene.waitUntil(async () => (await scene.leaderOf(home)) === doomed)
    await scene.createTasks('t', 12, { queue: 'q', delay: duration(200) })
    for (const other of [1, 2, 3]) scene.cluster.network.cut(doomed, other)
    await scene.pass(0.3)
    // Only the shards that still have a leader answer at once.
    const taskIds = Array.from({ length: 12 }, (_, at) => `t-${at}`)
    const answers = taskIds.map((taskId) => scene.call('ExplainTask', { taskId }))
    const { explanations, task } = await Promise.race(answers)
    const wait = explanations.find(({ code }) => code !== 'CREATED')
    assert.match(`${wait?.code}: ${wait?.message}`, /^CAPACITY: .*its limits to be checked/)
    assert.deepEqual(task?.blockedBy, ['BLOCK_REASON_CAPACITY'])
    await Promise.all(answers)
    await scene.awaitArrivals('t', 12)
  }))
