// Tests the default window of the catch-up mode ALL for runs with a start deadline. A failure means
// that a missed run is skipped although it could still start, or that runs which cannot start use
// up the schedule.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { hourMs, startMs, startRecordingCluster } from './testing/recorded-cluster.ts'

const minuteMs = 60_000
const url = 'http://127.0.0.1:9/charge'
const task = { webhook: url, startDeadlineMs: 10 * minuteMs }
const hourly = { scheduleId: 's', cron: '0 * * * *', catchup: { mode: 'ALL' }, task } as const

async function setUp(t: TestContext) {
  const { schedd, client, clock } = await startRecordingCluster(t)
  await schedd.handle(url, () => {})
  /** Misses the times up to `minutes` after the start, and returns the states of the first runs. */
  const catchUpAfter = async (minutes: number, count: number, id = 's'): Promise<string[]> => {
    await clock.advanceTo(new Date(startMs + minutes * minuteMs))
    await client.schedules.resume(id, { catchUp: true })
    await clock.advance('1s')
    const runs = await Array.fromAsync(client.schedules.occurrences(id))
    return runs
      .map(({ state }) => state)
      .toReversed()
      .slice(0, count)
  }
  return { client, catchUpAfter }
}

for (const owner of ['schedule', 'queue']) {
  test(`the jitter of the ${owner} extends the window`, async (t) => {
    const { client, catchUpAfter } = await setUp(t)
    const jitter = { jitter: { maxMs: 50 * minuteMs } }
    await client.queues.create({ queueId: 'q', ...(owner === 'queue' && jitter) })
    const ids = ['a', 'b', 'c', 'd']
    for (const scheduleId of ids) {
      const own = owner === 'schedule' && { jitterMs: 50 * minuteMs }
      await client.schedules.create({
        ...hourly,
        scheduleId,
        task: { ...task, queue: 'q' },
        ...own,
      })
      await client.schedules.pause(scheduleId)
    }
    for (const [at, id] of ids.entries()) {
      assert.notDeepEqual(await catchUpAfter(71 + at, 1, id), ['SKIPPED'])
    }
  })
}

test('the window follows a start deadline that is raised', async (t) => {
  const { client, catchUpAfter } = await setUp(t)
  await client.schedules.create(hourly)
  await client.schedules.pause('s')
  await client.schedules.update('s', { task: { startDeadlineMs: 12 * hourMs } })
  assert.deepEqual(await catchUpAfter(210, 3), ['COMPLETED', 'COMPLETED', 'COMPLETED'])
})

test('times beyond the start deadline do not count towards the maximum of runs', async (t) => {
  const { client, catchUpAfter } = await setUp(t)
  await client.schedules.create({ ...hourly, maxRuns: 2 })
  await client.schedules.pause('s')
  assert.deepEqual(await catchUpAfter(185, 3), ['SKIPPED', 'SKIPPED', 'COMPLETED'])
})
