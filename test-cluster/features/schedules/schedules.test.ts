// Tests schedules and the forecast in virtual time. A failure means that an outage or an update
// loses or doubles a run, or that the forecast's delays are not those that the cluster has.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { durationMs, timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { MessageInputs, MessageOutputs } from '#proto'
import { playScene, type Scene, webhookTo } from '#test-cluster/sim/scene'

const runCount = 24

/** Creates a schedule that runs every second, `runCount` times. */
async function createSchedule(
  scene: Scene,
  scheduleId: string,
  startMs: number,
  catchup: MessageInputs['CatchupPolicy'],
): Promise<void> {
  const spec = {
    intervals: [{ every: { seconds: 1 } }],
    startTime: toTimestamp(startMs),
    endTime: toTimestamp(startMs + runCount * 1_000 - 1),
  }
  const overlapPolicy = 'OVERLAP_POLICY_ALLOW_ALL'
  await scene.call('CreateSchedule', {
    schedule: { scheduleId, spec, overlapPolicy, catchup, taskTemplate: webhookTo('app') },
  })
}

/**
 * Returns the state or skip reason of each occurrence, oldest first. Checks that every second has
 * one record, and that exactly the completed runs arrived, neither early nor needlessly twice.
 */
async function awaitOutcomes(scene: Scene, scheduleId: string, startMs: number): Promise<string[]> {
  let runs: MessageOutputs['Task'][] = []
  await scene.waitUntil(() => scene.nowMs > startMs + runCount * 1_000)
  await scene.waitUntil(async () => {
    runs = (await scene.call('ListOccurrences', { scheduleId })).tasks.toReversed()
    return runs.length >= runCount && runs.every(({ endTime }) => endTime !== null)
  })
  assert.deepEqual(
    runs.map(({ nominalTime }) => timestampMs(nominalTime)),
    Array.from({ length: runCount }, (_, at) => startMs + at * 1_000),
  )
  assert.deepEqual(
    new Set(scene.requests(`${scheduleId}@`).map(({ taskId }) => taskId)),
    new Set(runs.filter(({ state }) => state === 'TASK_STATE_COMPLETED').map((run) => run.taskId)),
  )
  for (const { taskId, nominalTime } of runs) {
    const requests = scene.requests(taskId)
    const dueMs = timestampMs(nominalTime) ?? Infinity
    assert.ok(
      requests.every(({ fromMs }) => fromMs >= dueMs),
      `${taskId} was early`,
    )
    for (const { node, fromMs } of requests.slice(0, -1)) {
      const hasDied = scene.deaths.some(
        (death) => death.node === node && death.atMs >= fromMs && death.atMs < fromMs + 1_000,
      )
      assert.ok(hasDied, `${taskId} was repeated, although node ${node} could report its result`)
    }
  }
  return runs.map(({ state, skipReason }) => (state === 'TASK_STATE_SKIPPED' ? skipReason : state))
}

test('after an outage of all nodes, each catch-up policy runs or skips the missed occurrences', () =>
  playScene({ shards: 4 }, async (scene) => {
    const startMs = Math.ceil(scene.nowMs / 1_000 + 1) * 1_000
    const cases = [
      ['none', { mode: 'CATCHUP_MODE_SKIP' }, 'SKIP_REASON_CATCHUP_POLICY'],
      ['newest', { mode: 'CATCHUP_MODE_ONCE' }, 'SKIP_REASON_CATCHUP_POLICY'],
      ['few', { mode: 'CATCHUP_MODE_ALL', maxCatchupRuns: 3 }, 'SKIP_REASON_CATCHUP_LIMIT'],
      ['all', { mode: 'CATCHUP_MODE_ALL' }, 'TASK_STATE_COMPLETED'],
    ] as const
    for (const [id, catchup] of cases) {
      await createSchedule(scene, id, startMs, { ...catchup, misfireGrace: { seconds: 1 } })
    }
    await scene.awaitArrivals('all', 3)
    scene.kill(1, 2, 3)
    await scene.pass(12)
    await scene.start()
    let skippedCount = 0
    for (const [scheduleId, , outcome] of cases) {
      const outcomes = await awaitOutcomes(scene, scheduleId, startMs)
      assert.deepEqual(outcomes.slice(4, 10), Array(6).fill(outcome), scheduleId)
      const { schedule } = await scene.call('GetSchedule', { scheduleId })
      assert.equal(schedule?.state, 'SCHEDULE_STATE_COMPLETED')
      assert.ok(Number(schedule.stats?.missedCount) >= 10)
      skippedCount += outcomes.filter((one) => one.startsWith('SKIP_REASON')).length
    }
    // A range of skipped occurrences is stored as one record, but each of them is counted.
    assert.equal(await scene.sumMetric(/occurrences_skipped_total.*CATCHUP_/), skippedCount)
  }))

test('no occurrence is missed or doubled while schedules are updated and each node dies', () =>
  playScene({ shards: 4 }, async (scene) => {
    const startMs = Math.ceil(scene.nowMs / 1_000 + 1) * 1_000
    const ids = ['a', 'b', 'c', 'd']
    for (const id of ids) await createSchedule(scene, id, startMs, { mode: 'CATCHUP_MODE_ALL' })
    const update = async (scheduleId: string): Promise<void> => {
      for (let turn = 0; scene.nowMs < startMs + 15_000; turn += 1) {
        // Each variant yields the same times.
        const spec = { cron: turn % 2 === 0 ? ['* * * * * *'] : [] }
        const taskTemplate = { payload: Buffer.from(`${turn}`) }
        const schedule = { scheduleId, description: `${turn}`, spec, taskTemplate }
        const paths = [['description', 'task_template.payload', 'spec.cron'][turn % 3] ?? '']
        await scene.call('UpdateSchedule', { schedule, updateMask: { paths } })
        await scene.pass(0.33)
      }
    }
    await Promise.all([...ids.map(update), scene.pass(4).then(() => scene.killEachNode())])
    for (const id of ids) {
      const outcomes = await awaitOutcomes(scene, id, startMs)
      assert.deepEqual(new Set(outcomes), new Set(['TASK_STATE_COMPLETED']))
    }
  }))

/** Checks that a burst which is due now takes about as long as the forecast said. */
async function assertBurstTakes(
  scene: Scene,
  name: string,
  count: number,
  forecastMs = 0,
): Promise<void> {
  const starts = (await scene.awaitArrivals(name, count)).map(({ fromMs }) => fromMs)
  const realMs = Math.max(...starts) - Math.min(...starts)
  assert.ok(
    realMs > forecastMs / 1.5 && realMs < forecastMs * 1.5,
    `${name}: ${realMs} ms, forecast ${forecastMs} ms`,
  )
}

test('limited queues are about as late as forecast, and measurements outlive a node', () =>
  playScene({ answer: () => ({ delayMs: 300 }) }, async (scene) => {
    const limits = { rated: { maxDispatchesPerSecond: 20 }, narrow: { maxConcurrentDispatches: 4 } }
    const scheduleTime = toTimestamp(Math.ceil(scene.nowMs / 10_000) * 10_000 + 3_600_000)
    for (const [queue, rateLimit] of Object.entries(limits)) {
      await scene.call('CreateQueue', { queue: { queueId: queue, rateLimit } })
      await scene.createTasks(`tonight-${queue}`, 160, { queue, scheduleTime })
    }
    const before = await scene.forecast({ lateAfter: { seconds: 10 } })
    assert.deepEqual(
      before.latePeriods.map(({ queue, cause }) => [queue, cause]),
      [['rated', 'FORECAST_BASIS_RATE_LIMIT']],
    )
    assert.match(before.notes.join(), /concurrency limit of narrow is left out/)
    for (const queue of Object.keys(limits)) await scene.createTasks(queue, 160, { queue })
    await assertBurstTakes(scene, 'rated', 160, durationMs(before.latePeriods[0]?.maxDelay))
    await scene.awaitArrivals('narrow', 160)
    scene.kill(await scene.leaderOf(1))
    const after = await scene.forecast({ lateAfter: { seconds: 10 } })
    const late = after.latePeriods.find(({ queue }) => queue === 'narrow')
    await assertBurstTakes(scene, 'narrow', 160, durationMs(late?.maxDelay))
    assert.equal(after.peak?.count, '320')
  }))

test("a queue without limits is about as late as the cluster's measured capacity says", () => {
  // The node's slots bound it to 600 attempts a second, so that the bursts can be small.
  const webhook = { concurrency: 150, connectionsPerOrigin: 150 }
  return playScene({ nodes: 1, webhook, answer: () => ({ delayMs: 250 }) }, async (scene) => {
    const queue = 'other'
    await scene.call('CreateQueue', { queue: { queueId: queue } })
    assert.equal((await scene.forecast()).limits[0]?.basis, 'FORECAST_BASIS_NOT_MEASURED')
    // Shards take turns of up to 128 tasks. After only a few turns each, some would finish before
    // they are measured, and the others would seem faster by using their slots.
    await scene.createTasks('first', 12_000)
    await scene.awaitArrivals('first', 12_000)
    const scheduleTime = toTimestamp(scene.nowMs + 3_600_000)
    await scene.createTasks('tonight', 5_000, { queue, scheduleTime })
    const { delaySeconds, limits } = await scene.forecast()
    assert.equal(limits[0]?.basis, 'FORECAST_BASIS_MEASURED')
    await scene.createTasks('second', 5_000, { queue })
    await assertBurstTakes(scene, 'second', 5_000, Math.max(...delaySeconds.slice(30)) * 1_000)
    // Wait for a flush. Otherwise the node would measure the burst again as it replays its log.
    await scene.pass(10)
    scene.kill(1)
    await scene.start()
    const restarted = await scene.forecast()
    assert.equal(restarted.limits[0]?.basis, 'FORECAST_BASIS_NOT_MEASURED')
    assert.match(restarted.notes.join(), /not measured yet/)
  })
})
