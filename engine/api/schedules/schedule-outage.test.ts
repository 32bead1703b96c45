// Tests catching up after a long outage. A failure means that a shard is busy for minutes, or that
// missed occurrences are neither run nor recorded. The tests use the real services, state machine,
// LevelDB and leader's scheduler with a manual clock. They print their duration but do not assert
// on it.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import {
  at,
  get,
  createTestSchedule,
  minuteMs,
  start,
  template,
  type ScheduleResponse,
} from '../testing/schedule-requests.ts'

const everySecond = { cron: ['* * * * * *'] }
const day = 86_400
const window = { seconds: String(366 * day) }

async function running(fixture: ScheduleFixture, scheduleId: string): Promise<number> {
  const filter = { scheduleId, states: ['TASK_STATE_READY', 'TASK_STATE_PENDING'] }
  return Number((await fixture.ask<{ count: string }>('TaskService/CountTasks', { filter })).count)
}

const skippedOf = ({ stats }: ScheduleResponse): number =>
  stats.skipped.reduce((sum, { count }) => sum + Number(count), 0)

test('a million missed: the newest ten thousand run, the others are on record', async (t) => {
  const { fixture } = await start(t)
  const catchup = { mode: 'CATCHUP_MODE_ALL', maxCatchupRuns: 10_000, window }
  const overlapPolicy = 'OVERLAP_POLICY_ALLOW_ALL'
  await createTestSchedule(fixture, { spec: everySecond, catchup, overlapPolicy })
  await createTestSchedule(fixture, { scheduleId: 'other' })
  const beganMs = systemClock.monotonicMs()
  await fixture.pass(1_000_000_000)
  t.diagnostic(`caught up in ${Math.round(systemClock.monotonicMs() - beganMs)} ms`)
  const schedule = await get(fixture)
  const { stats } = schedule
  // The last minute is only late, not missed.
  assert.deepEqual([Number(stats.runCount), await running(fixture, 's')], [10_061, 10_061])
  assert.equal(Number(stats.runCount) + skippedOf(schedule), 1_000_000)
  assert.equal(Number(stats.missedCount), 999_939)
  assert.deepEqual(
    stats.skipped.map(({ reason }) => reason),
    ['SKIP_REASON_CATCHUP_LIMIT'],
  )
  // The other schedule was not starved, and this one keeps running.
  assert.equal(await running(fixture, 'other'), 1)
  await fixture.pass(1_000)
  assert.equal(Number((await get(fixture)).stats.runCount), 10_062)
})

test('a million missed by two hundred: one run stands for all of each', async (t) => {
  const { fixture } = await start(t)
  const count = 200
  for (let i = 0; i < count; i += 1) {
    const catchup = { mode: i % 2 === 0 ? 'CATCHUP_MODE_ONCE' : 'CATCHUP_MODE_SKIP', window }
    await createTestSchedule(fixture, {
      scheduleId: `s-${i}`,
      spec: everySecond,
      catchup,
      taskTemplate: template,
    })
  }
  const beganMs = systemClock.monotonicMs()
  await fixture.pass(5_000_000)
  t.diagnostic(`collapsed in ${Math.round(systemClock.monotonicMs() - beganMs)} ms`)
  for (const i of [0, 1, 98, 199]) {
    const schedule = await get(fixture, `s-${i}`)
    assert.equal(Number(schedule.stats.runCount) + skippedOf(schedule), 5_000, `s-${i}`)
    assert.equal(schedule.stats.runningCount, 1, 'those of the last minute overlap')
  }
})

test('times that hide behind exclusions hold up nobody, and are looked for again', async (t) => {
  const { fixture, startMs } = await start(t)
  // Every second of the days 1 to 28 is excluded, so the search must pass all of them.
  const hidden = { cron: ['* * * * * *'], excludeCron: ['* * * 1-28 * *'], timeZone: 'UTC' }
  const asked = createTestSchedule(fixture, { scheduleId: 'hidden', spec: hidden })
  const refused = await asked.then(
    () => '',
    (error: unknown) => String(error),
  )
  await createTestSchedule(fixture, {})
  await fixture.pass(5 * minuteMs)
  const { stats } = await get(fixture)
  assert.ok(Number(stats.runCount) > 0)
  const { nextRunTime } = await get(fixture)
  assert.equal(Number(nextRunTime?.seconds), (startMs + 6 * minuteMs) / 1_000)
  if (refused !== '') assert.match(refused, /bounded search/)
  assert.deepEqual(fixture.warnings, [])
})

test('a search for the next time that gives up says so, and goes on', async (t) => {
  const { fixture, startMs } = await start(t)
  // The first time is easy to find, but the second comes after 125 years of exclusions.
  const spec = {
    cron: [...Array<string>(15).fill('0 0 * * *'), '0 7 * * *'],
    times: [at(startMs + minuteMs)],
    excludeCron: ['0 0 * * *', '0 0 7 * * ? 1970-2150'],
  }
  await createTestSchedule(fixture, { spec })
  await fixture.pass(minuteMs)
  assert.equal(Number((await get(fixture)).stats.runCount), 1)
  const explained = async (): Promise<string> => {
    const asked = { scheduleId: 's' }
    const told = await fixture.schedules<Explained>('ExplainSchedule', asked)
    return `${told.explanations[0]?.code} ${told.explanations[0]?.message}`
  }
  assert.match(await explained(), /^SEARCHING there is no next time until 2.*still searching/)
  for (let minutes = 0; minutes < 30; minutes += 1) await fixture.pass(minuteMs)
  assert.match(await explained(), /^NEXT it runs next at 2151-01-01T07:00/)
})

interface Explained {
  readonly explanations: readonly { readonly code: string; readonly message: string }[]
}

for (const cancelTasks of [false, true]) {
  test(`a deletion names a run that its schedule no longer lists (cancel: ${cancelTasks})`, async (t) => {
    const { fixture } = await start(t)
    const catchup = { mode: 'CATCHUP_MODE_ALL', maxCatchupRuns: 10_000, window }
    const overlapPolicy = 'OVERLAP_POLICY_ALLOW_ALL'
    await createTestSchedule(fixture, { spec: everySecond, catchup, overlapPolicy })
    await fixture.pass(1_000)
    const [oldest = ''] = (await get(fixture)).runningTaskIds
    await fixture.pass(1_100_000)
    await fixture.run(oldest)
    const request = { scheduleId: 's', cancelTasks }
    const deleted = await fixture.schedules<{ runningTaskIds: string[] }>('DeleteSchedule', request)
    assert.equal(deleted.runningTaskIds[0], oldest)
    assert.equal(deleted.runningTaskIds.length, cancelTasks ? 1 : 1_000)
  })
}
