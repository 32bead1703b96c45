// Compares the forecast's delays with those that a real cluster has.

import assert from 'node:assert/strict'
import test from 'node:test'
import { capacityLimits } from '#engine/api/forecast/capacity'
import type { Forecast, ForecastOptions } from '#sdk'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'

const slotMs = 10_000
const taskCount = 160
const rate = 20
const attemptMs = 300

test('queues are about as late as forecast, and measurements outlive a node', {
  timeout: 180_000,
}, async (t) => {
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { shards: 2 },
    client: { deadlineMs: 60_000 },
    receiver: { respond: () => ({ status: 200, delayMs: attemptMs }) },
  })
  const forecast = (options: ForecastOptions): Promise<Forecast> =>
    eventually('a whole forecast', async () => {
      const found = await client.schedules.forecast({ lateAfterMs: slotMs, ...options })
      return found.lowerBound ? 'still counting' : found
    })
  const fill = (queue: string, at: number) =>
    client.batchCreateTasks(
      Array.from({ length: taskCount }, (_, n) => {
        return { taskId: `${queue}-${at}-${n}`, queue, at, webhook: receiver.url }
      }),
    )
  const limits = {
    rated: { maxDispatchesPerSecond: rate },
    narrow: { maxConcurrentDispatches: 4 },
  }
  for (const [queueId, rateLimit] of Object.entries(limits)) {
    await client.call('CreateQueue', { queue: { queueId, rateLimit } })
  }

  // Create the same burst twice: in the future to forecast it, and now to measure it.
  const tonightMs = Math.ceil(Date.now() / slotMs) * slotMs + 3_600_000
  await Promise.all([fill('rated', tonightMs), fill('narrow', tonightMs)])
  const before = await forecast({})
  assert.deepEqual(
    before.latePeriods.map(({ queue, cause }) => [queue, cause]),
    [['rated', 'RATE_LIMIT']],
  )
  assert.match(before.notes.join(), /concurrency limit of narrow is left out/)
  const dueMs = Date.now() + 2_000
  await Promise.all([fill('rated', dueMs), fill('narrow', dueMs)])
  await receiver.waitForCount(2 * taskCount)
  const assertAbout = (queue: string, { latePeriods }: Forecast): void => {
    const starts = Array.from({ length: taskCount }, (_, n) => {
      return receiver.of(`${queue}-${dueMs}-${n}`)[0]?.wallMs ?? Number.NaN
    })
    // Measure from the first start, because a busy machine may be slow to create the tasks.
    const realMs = Math.max(...starts) - Math.min(...starts)
    const forecastMs = latePeriods.find((period) => period.queue === queue)?.maxDelayMs ?? 0
    t.diagnostic(`${queue}: forecast ${forecastMs} ms, real ${realMs} ms`)
    assert.ok(realMs > forecastMs / 1.5 && realMs < forecastMs * 1.5, `${realMs}, ${forecastMs}`)
  }
  assertAbout('rated', before)

  const { shards } = await client.shardMap()
  await cluster.process(shards[0]?.leaderNodeId ?? 1).kill()
  const after = await forecast({})
  assertAbout('narrow', after)
  assert.equal(after.peak?.count, 2 * taskCount)
})

test('a burst in a queue without limits is about as late as the measured capacity says', {
  timeout: 600_000,
}, async (t) => {
  // The node's slots bound it to 800 attempts a second, so that the bursts can be small.
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { nodes: 1, shards: 4, webhook: { concurrency: 200, connectionsPerOrigin: 200 } },
    client: { deadlineMs: 120_000 },
    receiver: { respond: () => ({ status: 200, delayMs: 250 }) },
  })
  const forecast = (): Promise<Forecast> =>
    eventually('a whole forecast', async () => {
      const found = await client.schedules.forecast()
      return found.lowerBound ? 'still counting' : found
    })
  const fill = async (name: string, count: number, task: { queue: string; at: number }) => {
    const ids = Array.from({ length: count }, (_, n) => `${name}-${n}`)
    for (let from = 0; from < count; from += 1_000) {
      const some = ids.slice(from, from + 1_000)
      await client.batchCreateTasks(
        some.map((id) => ({ ...task, taskId: id, webhook: receiver.url })),
      )
    }
  }
  let sentCount = 0
  /** Returns the time from the first start to the last. */
  const burst = async (queue: string, count: number): Promise<number> => {
    const name = `now${sentCount}`
    await fill(name, count, { queue, at: Date.now() })
    sentCount += count
    await receiver.waitForCount(sentCount)
    const starts = [...receiver.arrivals]
      .filter(({ taskId }) => taskId.startsWith(`${name}-`))
      .map(({ wallMs }) => wallMs)
    return Math.max(...starts) - Math.min(...starts)
  }
  await client.call('CreateQueue', { queue: { queueId: 'other' } })
  assert.equal((await forecast()).limits[0]?.basis, 'NOT_MEASURED')

  const firstRate = (8_000 * 1_000) / (await burst('default', 8_000))
  // A machine that is too busy for that rate has measured only the queue, not the cluster.
  const queue = firstRate > 1.3 * capacityLimits.clusterRateMin ? 'other' : 'default'
  await fill('tonight', 5_000, { queue, at: Date.now() + 3_600_000 })
  const { steps, limits } = await forecast()
  if (queue === 'other') assert.equal(limits[0]?.basis, 'MEASURED')
  const forecastMs = Math.max(...steps.slice(30).map(({ delayMs }) => delayMs))
  const realMs = await burst(queue, 5_000)
  t.diagnostic(`${queue}: forecast ${forecastMs} ms, real ${realMs} ms`)
  // Other work on the machine changes its capacity by that much between two bursts.
  const factor = queue === 'other' ? 2 : 4
  assert.ok(
    realMs > forecastMs / factor && realMs < forecastMs * factor,
    `${realMs}, ${forecastMs}`,
  )

  await cluster.process(1).stop()
  await cluster.restart(1)
  const restarted = await forecast()
  assert.equal(restarted.limits[0]?.basis, 'NOT_MEASURED')
  assert.match(restarted.notes.join(), /not measured yet/)
})
