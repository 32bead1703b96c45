// Tests the pauses, limits and records of queues in virtual time, while nodes die. A failure means
// that a pause or a limit does not protect its receiver, or that a failover undoes a change.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { shardOf } from '#proto'
import {
  countMostOpen,
  playScene,
  type Scene,
  type SceneRequest,
  webhookTo,
} from '#test-cluster/sim/scene'

/** Checks that `count` tasks arrive, each once and none before `fromMs`. */
async function assertReleased(
  scene: Scene,
  name: string,
  count: number,
  fromMs: number,
): Promise<void> {
  const requests = await scene.awaitArrivals(name, count)
  assert.equal(requests.length, count)
  assert.deepEqual(
    requests.filter((one) => one.fromMs < Math.max(fromMs, one.scheduledMs)),
    [],
  )
}

test('a paused cluster starts nothing, not even on a node that missed the pause, and loses nothing', () =>
  playScene({}, async (scene) => {
    await scene.createTasks('load', 200, (at) => ({
      scheduleTime: toTimestamp(scene.nowMs + at * 20),
    }))
    await scene.awaitArrivals('load', 50)
    const paused = await scene.call('PauseCluster', { reason: 'the bank asked' })
    assert.deepEqual(paused.unheardNodeIds, [])
    // Attempts that were granted before the pause may still be on their way.
    await scene.pass(0.2)
    const startedCount = scene.requests().length
    await scene.killEachNode()
    const status = await scene.call('GetClusterStatus', {})
    assert.ok(status.paused)
    assert.match(status.warnings.join('\n'), /the cluster is paused since .* \(the bank asked\)/)
    const { task, explanations } = await scene.call('ExplainTask', { taskId: 'load-199' })
    assert.deepEqual(task?.blockedBy, ['BLOCK_REASON_CLUSTER_PAUSED'])
    assert.match(explanations.map(({ message }) => message).join('\n'), /the cluster is paused/)
    assert.equal(scene.requests().length, startedCount)
    await scene.call('ResumeCluster', {})
    await assertReleased(scene, 'load', 200, 0)

    scene.kill(2)
    const untilMs = scene.nowMs + 45_000
    const again = await scene.call('PauseCluster', { until: toTimestamp(untilMs) })
    assert.deepEqual(again.unheardNodeIds, [2])
    await scene.createTasks('away', 60)
    await scene.start()
    await assertReleased(scene, 'away', 60, untilMs)
    assert.ok(
      scene.requests('away').some(({ node }) => node === 2),
      'node 2 led a shard again',
    )
  }))

test('a paused queue and a paused key start nothing under any leader, while other tasks run', () =>
  playScene({}, async (scene) => {
    const key = { queueId: 'default', key: 'flood' }
    await scene.call('CreateQueue', { queue: { queueId: 'held' } })
    const untilMs = scene.nowMs + 20_000
    await scene.call('PauseQueue', { queueId: 'held', until: toTimestamp(untilMs) })
    await scene.call('PauseKey', { ...key, reason: 'too many' })
    await scene.createTasks('held', 20, { queue: 'held' })
    await scene.createTasks('moved', 1, { queue: 'held' })
    await scene.createTasks('flood', 20, { concurrencyKey: 'flood' })
    await scene.createTasks('free', 20, { concurrencyKey: 'other' })
    await scene.awaitArrivals('free', 20)
    await scene.killEachNode()
    const task = { taskId: 'moved-0', queue: 'default' }
    await scene.call('UpdateTask', { task, updateMask: { paths: ['queue'] } })
    await scene.awaitArrivals('moved', 1)
    const { keys } = await scene.call('ListKeys', { queueId: 'default' })
    assert.deepEqual(
      keys.map((one) => [one.key, one.readyCount, one.pause?.reason]),
      [['flood', '20', 'too many']],
    )
    const { nowMs } = scene
    await scene.call('ResumeKey', key)
    assert.ok(nowMs < untilMs, 'the queue is still paused')
    await assertReleased(scene, 'flood', 20, nowMs)
    await assertReleased(scene, 'held', 20, untilMs)
  }))

test("a queue's and a host's concurrency limits hold while a node dies, and count attempts that await a report", () => {
  const takenOver = { manner: 'takesOver', backoffMs: 600_000 } as const
  return playScene(
    { answer: (url) => (url.endsWith('later') ? takenOver : { delayMs: 60 }) },
    async (scene) => {
      const rateLimit = { maxConcurrentDispatches: 3 }
      await scene.call('CreateQueue', { queue: { queueId: 'narrow', rateLimit } })
      await scene.call('CreateQueue', { queue: { queueId: 'other' } })
      const limit = { maxConcurrentDispatches: 4 }
      await scene.call('SetHostLimit', { host: 'https://bank.example/some/path', limit })
      await scene.createTasks('later', 2, webhookTo('bank', 'later'))
      await scene.awaitArrivals('later', 2)
      await scene.createTasks('narrow', 120, { queue: 'narrow' })
      await scene.createTasks('bank', 120, (at) => ({
        ...webhookTo('bank'),
        queue: at % 2 === 0 ? 'other' : 'default',
      }))
      await scene.awaitArrivals('narrow', 30)
      for (const [queueId, scope] of Object.entries({ narrow: 'QUEUE', other: 'HOST' })) {
        const { stats } = await scene.call('GetQueueStats', { queueId })
        assert.deepEqual(stats?.blockedBy, [`BLOCK_REASON_${scope}_CONCURRENCY`])
      }
      scene.kill(2)
      await scene.start()
      assert.equal(countMostOpen(await scene.awaitArrivals('narrow', 120)), 3)
      assert.equal(countMostOpen(await scene.awaitArrivals('bank', 120)), 4 - 2)
    },
  )
})

const [ratePerSecond, burst] = [20, 4]

async function fillRatedQueue(scene: Scene, count: number): Promise<void> {
  const rateLimit = { maxDispatchesPerSecond: ratePerSecond, maxBurstSize: burst }
  const queue = { queueId: 'rated', rateLimit, slowStart: { seconds: 0 } }
  await scene.call('CreateQueue', { queue })
  await scene.createTasks('rated', count, { queue: 'rated' })
}

/** Checks the requests against a token bucket that held `tokens` at `sinceMs`. */
function assertRate(requests: readonly SceneRequest[], sinceMs: number, tokens: number): void {
  for (const [before, { fromMs }] of requests.entries()) {
    const allowed = tokens + Math.ceil((ratePerSecond * (fromMs - sinceMs)) / 1_000)
    assert.ok(before < allowed, `${before + 1} started within ${fromMs - sinceMs} ms`)
  }
}

test("the shards of all nodes together keep to a queue's rate", () =>
  playScene({}, async (scene) => {
    const { nowMs } = scene
    await fillRatedQueue(scene, 200)
    assertRate(await scene.awaitArrivals('rated', 200), nowMs, burst)
  }))

test('a queue does not save up its rate while the node has no free slot', () => {
  const busyMs = 20_000
  const answer = (url: string): { delayMs: number } => ({
    delayMs: url.endsWith('busy') ? busyMs : 10,
  })
  return playScene({ nodes: 1, webhook: { concurrency: 8 }, answer }, async (scene) => {
    await fillRatedQueue(scene, 300)
    await scene.awaitArrivals('rated', 2 * burst)
    const freeMs = scene.nowMs + busyMs
    await scene.createTasks('busy', 8, webhookTo('app', 'busy'))
    const waited = (await scene.awaitArrivals('rated', 300)).filter((one) => one.fromMs >= freeMs)
    assert.ok(waited.length > 200, `only ${waited.length} tasks waited for a slot`)
    // The limit's home has a full bucket, and each shard may hold one.
    assertRate(waited, freeMs, burst * (1 + 16))
  })
})

test("in each shard, a small tenant's tasks do not wait for the backlog of a large one", () =>
  playScene({}, async (scene) => {
    await scene.call('PauseQueue', { queueId: 'default' })
    await scene.createTasks('many', 640, { fairness: { key: 'many' } })
    await scene.createTasks('few', 10, { fairness: { key: 'few' } })
    await scene.call('ResumeQueue', { queueId: 'default' })
    const ids = (await scene.awaitArrivals('', 650)).map(({ taskId }) => taskId)
    for (const order of Map.groupBy(ids, (id) => shardOf('default', id, 16)).values()) {
      assert.ok(order.findLastIndex((id) => id.startsWith('few')) < order.length / 2, order.join())
    }
  }))

test('the forced deletion of a queue finishes under new leaders, and spares other queues', () =>
  playScene({}, async (scene) => {
    const delay = { seconds: 3_600 }
    await scene.call('CreateQueue', { queue: { queueId: 'old' } })
    await scene.createTasks('old', 1_500, { queue: 'old', delay })
    await scene.createTasks('kept', 100, { delay })
    await assert.rejects(scene.call('DeleteQueue', { queueId: 'old' }), /holds 1500 tasks/)
    const begun = await scene.call('DeleteQueue', { queueId: 'old', force: true })
    await assert.rejects(scene.createTasks('late', 1, { queue: 'old' }), /is being deleted/)
    await scene.killEachNode()
    assert.equal((await scene.awaitOperation(begun)).state, 'OPERATION_STATE_SUCCEEDED')
    const { queues } = await scene.call('ListQueues', {})
    assert.deepEqual(
      queues.map(({ queueId }) => queueId),
      ['default'],
    )
    assert.equal(
      (await scene.call('CountTasks', { filter: { states: ['TASK_STATE_PENDING'] } })).count,
      '100',
    )
  }))

test('created and applied resources survive the death of each node, and of all at once', () =>
  playScene({}, async (scene) => {
    const spec = { cron: ['0 3 * * *'], calendars: [{ calendarId: 'holidays' }] }
    const taskTemplate = { queue: 'mail', ...webhookTo('app') }
    const resources = [
      ...['a', 'b', 'c'].map((scheduleId) => ({ schedule: { scheduleId, spec, taskTemplate } })),
      { queue: { queueId: 'mail', labels: { from: 'git' } } },
      { calendar: { calendarId: 'holidays', weekdays: [7] } },
    ]
    const apply = async (): Promise<string[]> => {
      const { changes } = await scene.call('ApplyResources', { resources })
      return [...new Set(changes.map(({ action, error }) => error?.message ?? action))]
    }
    assert.deepEqual(await apply(), ['CHANGE_ACTION_CREATE'])
    const namespace = 'shop'
    await scene.call('CreateNamespace', { namespace: { namespace } })
    for (const nodeId of [1, 2, 3]) {
      scene.kill(nodeId)
      await scene.call('CreateQueue', { queue: { namespace, queueId: `q${nodeId}` } })
      await scene.start()
    }
    await scene.call('PauseQueue', { namespace, queueId: 'q1', reason: 'flood' })
    scene.kill(1, 2, 3)
    await scene.start()
    const { queues } = await scene.call('ListQueues', { namespace })
    assert.deepEqual(
      queues.map(({ queueId, pause }) => `${queueId} ${pause?.reason ?? 'runs'}`),
      ['default runs', 'q1 flood', 'q2 runs', 'q3 runs'],
    )
    assert.deepEqual(await apply(), ['CHANGE_ACTION_NONE'])
  }))
