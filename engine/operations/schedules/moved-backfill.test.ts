// Tests runs that a calendar moves, and their backfills. A failure means a payout is made twice.
// schedule-model.test.ts covers random changes of holidays; these are the cases that it lacks.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { timestampMs } from '#engine/kernel/wire-time'
import { runId, runOperation, startAtLevel } from '#engine/api/testing/run-actions'
import { at, createTestSchedule, type Page } from '#engine/api/testing/schedule-requests'

const dayMs = 86_400_000
const scheduleId = 's'
const calendarId = 'bank'

interface Options {
  readonly cron?: string
  readonly mode?: string
  readonly level?: number
}

/** Starts on the first of a March. The helpers name days by their number in that month. */
async function setUp(t: TestContext, options: Options = {}) {
  const { cron = '0 9 25 3 *', mode = 'PREVIOUS_DAY', level = 15 } = options
  const { fixture } = await startAtLevel(t, level)
  fixture.level = level
  const year = new Date(fixture.nowMs).getUTCFullYear() + 1
  const startOf = (day: number): number => Date.UTC(year, 2, day)
  await fixture.pass(startOf(1) - fixture.nowMs)
  await fixture.ask('CalendarService/CreateCalendar', { calendar: { calendarId } })
  const calendars = [{ calendarId, mode: `CALENDAR_MODE_${mode}` }]
  const spec = { cron: [cron], timeZone: 'Europe/Berlin', calendars }
  await createTestSchedule(fixture, { spec, overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' })
  return {
    fixture,
    spec,
    /** The last Sunday of March, on which the clocks skip from 02:00 to 03:00. */
    gapDay: 31 - new Date(startOf(31)).getUTCDay(),
    close: async (...closed: number[]): Promise<void> => {
      const days = closed.map((day) => ({ date: new Date(startOf(day)).toJSON().slice(0, 10) }))
      const update = { calendar: { calendarId, days }, updateMask: { paths: ['days'] } }
      await fixture.ask('CalendarService/UpdateCalendar', update)
      await fixture.replanByCalendars()
    },
    passUntilNoon: (day: number) => fixture.pass(startOf(day) + dayMs / 2 - fixture.nowMs),
    backfill: () =>
      runOperation(fixture, 'ScheduleService/BackfillSchedule', {
        scheduleId,
        startTime: at(startOf(1)),
        endTime: at(fixture.nowMs),
      }),
    listRunDays: async (): Promise<number[]> => {
      const { tasks } = await fixture.schedules<Page>('ListOccurrences', { scheduleId })
      const times = tasks.map(({ nominalTime }) => timestampMs(nominalTime) ?? 0)
      return times.map((timeMs) => 1 + Math.floor((timeMs - startOf(1)) / dayMs))
    },
  }
}

for (const level of [14, 15]) {
  test(`a run of level ${level} is not repeated after a change of holidays (SCHEDULE-22)`, async (t) => {
    const { close, passUntilNoon, backfill, listRunDays } = await setUp(t, {
      level,
      cron: '0 9 25 * *',
    })
    await close(24, 25)
    await passUntilNoon(23)
    // The next run replaces the pinned days, which would hide the change from the backfill.
    await passUntilNoon(31 + 25)
    for (const closed of [[], [25], [23, 24, 25]]) {
      await close(...closed)
      const { succeededCount, unchangedCount, notes } = await backfill()
      const told = [succeededCount, unchangedCount, ...notes.map(({ code }) => code)]
      assert.deepEqual(told, ['0', '2', 'RAN_ON_ANOTHER_DAY'])
    }
    assert.deepEqual(await listRunDays(), [31 + 25, 23])
  })
}

test('a run is found weeks away, after its schedule has lost the calendar', async (t) => {
  const { fixture, spec, close, passUntilNoon, backfill, listRunDays } = await setUp(t)
  await close(...Array.from({ length: 20 }, (_, index) => 6 + index))
  await passUntilNoon(5)
  await passUntilNoon(26)
  const schedule = { scheduleId, spec: { ...spec, calendars: [] } }
  await fixture.schedules('UpdateSchedule', { schedule, updateMask: { paths: ['spec'] } })
  await backfill()
  assert.deepEqual(await listRunDays(), [5])
})

test('a resume does not repeat a time that was backfilled on another day (SCHEDULE-21)', async (t) => {
  const { fixture, close, passUntilNoon, backfill, listRunDays } = await setUp(t, {
    mode: 'NEXT_DAY',
  })
  await fixture.schedules('PauseSchedule', { scheduleId })
  await passUntilNoon(25)
  await backfill()
  await close(25)
  await fixture.schedules('ResumeSchedule', { scheduleId, catchUp: true })
  await passUntilNoon(25)
  await passUntilNoon(26)
  assert.deepEqual(await listRunDays(), [25])
})

test('a run that stays moved is caught up, and stands for the days that were opened too late', async (t) => {
  const options = { mode: 'NEXT_DAY', cron: '0 9 9-11 3 *' }
  const { close, passUntilNoon, backfill, listRunDays } = await setUp(t, options)
  await close(10, 11, 12, 13, 14)
  await passUntilNoon(9)
  await passUntilNoon(14)
  await close()
  await passUntilNoon(15)
  await backfill()
  assert.deepEqual(await listRunDays(), [15, 9])
})

test('a run stands for a time that a DST gap has shifted', async (t) => {
  const started = await setUp(t, { cron: '30 2 * 3 0L' })
  const { fixture, spec, gapDay, close, passUntilNoon, backfill, listRunDays } = started
  await close(gapDay)
  await passUntilNoon(gapDay - 1)
  await passUntilNoon(gapDay + 1)
  const schedule = { scheduleId, spec: { ...spec, calendars: [] } }
  await fixture.schedules('UpdateSchedule', { schedule, updateMask: { paths: ['spec'] } })
  assert.equal((await backfill()).unchangedCount, '1')
  assert.deepEqual(await listRunDays(), [gapDay - 1])
})

test('closing a day between its two runs moves only the second (SCHEDULE-21)', async (t) => {
  const options = { mode: 'NEXT_DAY', cron: '0 9,17 25 3 *' }
  const { close, passUntilNoon, listRunDays } = await setUp(t, options)
  await passUntilNoon(25)
  await close(25)
  for (const day of [26, 27]) await passUntilNoon(day)
  assert.deepEqual(await listRunDays(), [26, 25])
})

test('before level 15 too, a run is not repeated if its day is closed after it', async (t) => {
  const options = { mode: 'NEXT_DAY', cron: '0 9 10,17,24 3 *', level: 14 }
  const { fixture, close, passUntilNoon, listRunDays } = await setUp(t, options)
  await passUntilNoon(10)
  await close(10, 11, 12)
  const schedule = { scheduleId, description: 'payout' }
  await fixture.schedules('UpdateSchedule', { schedule, updateMask: { paths: ['description'] } })
  for (const day of [13, 17]) await passUntilNoon(day)
  // Without an update, the schedule meets the moved run only at its planned time.
  await close(17, 18, 19, 20, 21, 22)
  await passUntilNoon(24)
  assert.deepEqual(await listRunDays(), [24, 17, 10])
})

test('a run that a fast clock has created takes place at its time after a rewind', async (t) => {
  const { fixture, passUntilNoon, listRunDays } = await setUp(t)
  const presentMs = fixture.nowMs
  await passUntilNoon(25)
  const [nominalMs = 0] = fixture.shard.replica.machine.readSchedule('default/s')?.life?.runs ?? []
  const task = { key: `default/${runId(nominalMs)}`, rewoundFromMs: fixture.nowMs }
  fixture.shard.clock.pass(presentMs - fixture.nowMs)
  await fixture.apply(
    { type: 'RewindClock' },
    { type: 'CorrectTaskTimes', ...task, movesDelays: false },
    { type: 'CorrectScheduleTimes', key: 'default/s' },
  )
  await passUntilNoon(2)
  assert.deepEqual(await listRunDays(), [])
  await passUntilNoon(25)
  assert.deepEqual(await listRunDays(), [25])
})
