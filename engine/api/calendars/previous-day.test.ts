// Tests runs that move to the working day before, while their calendar keeps changing. A failure
// means that a payout is made twice, never, or on a holiday that was known in time (CALENDAR-2).
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { createPrng } from '#base/prng'
import { timestampMs } from '#engine/kernel/wire-time'
import { lifeOf, type ScheduleRecord } from '#machine'
import { firstSeed } from '#seeds'
import { startAtLevel } from '../testing/run-actions.ts'
import { createTestSchedule, get } from '../testing/schedule-requests.ts'

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const calendarId = 'bank'
const calendars = [{ calendarId, mode: 'CALENDAR_MODE_PREVIOUS_DAY' }]
const iso = (timeMs: number): string => new Date(timeMs).toISOString()

/**
 * Runs a weekly schedule at 09:00 and 17:00, and changes the holidays at random at each noon. The
 * model keeps one planned day for each week, which follows the calendar for as long as it can.
 */
async function compareWithModel(t: TestContext, seed: number): Promise<void> {
  const prng = createPrng(seed)
  let { fixture } = await startAtLevel(t)
  const first = Math.ceil(fixture.nowMs / dayMs)
  const cron = [`0 9,17 * * ${new Date((first + 5) * dayMs).getUTCDay()}`]
  await fixture.ask('CalendarService/CreateCalendar', { calendar: { calendarId } })
  await createTestSchedule(fixture, {
    spec: { cron, calendars },
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
  })
  const expected: number[] = []
  for (let due = first + 5; due < first + 70; due += 7) {
    let planned = due
    let kept = 0
    for (let day = due - 5; day <= due + 1; day += 1) {
      const passTo = (hour: number) => fixture.pass(day * dayMs + hour * hourMs - fixture.nowMs)
      await passTo(9)
      await passTo(12)
      const closed = [due - 2, due - 1, due].filter(() => prng.range(0, 3) > 0)
      const days = closed.map((one) => ({ date: iso(one * dayMs).slice(0, 10) }))
      await fixture.ask('CalendarService/UpdateCalendar', {
        calendar: { calendarId, days },
        updateMask: { paths: ['days'] },
      })
      if (prng.range(0, 4) === 0) {
        const schedule = { scheduleId: 's', description: `day ${day}` }
        await fixture.schedules('UpdateSchedule', {
          schedule,
          updateMask: { paths: ['description'] },
        })
      }
      await fixture.replanByCalendars()
      if (planned > day) {
        let working = due
        while (closed.includes(working) && working !== kept) working -= 1
        if (working > day) planned = working
        else kept = planned
        const shownMs = timestampMs((await get(fixture)).nextRunTime) ?? 0
        assert.equal(iso(shownMs), iso(planned * dayMs + 9 * hourMs), `seed ${seed}`)
      }
      if (prng.range(0, 30) === 0) fixture = await fixture.restart({ flush: true })
      await passTo(17)
    }
    expected.push(planned * dayMs + 9 * hourMs, planned * dayMs + 17 * hourMs)
  }
  const schedule = fixture.shard.replica.machine.readSchedule('default/s') as ScheduleRecord
  assert.deepEqual(lifeOf(schedule).runs.map(iso), expected.map(iso), `seed ${seed}`)
}

test('each week runs once, however its holidays change', async (t) => {
  for (let seed = firstSeed; seed < firstSeed + 3; seed += 1) await compareWithModel(t, seed)
})

test('the mode needs its feature level, one direction, and times that are known ahead', async (t) => {
  const { fixture } = await startAtLevel(t)
  await fixture.ask('CalendarService/CreateCalendar', { calendar: { calendarId } })
  const create = (more: object) =>
    createTestSchedule(fixture, { spec: { cron: ['0 9 L * *'], calendars, ...more } })
  const later = { calendarId, mode: 'CALENDAR_MODE_NEXT_DAY' }
  await assert.rejects(create({ calendars: [...calendars, later] }), /choose one direction/)
  const intervals = [{ every: { seconds: 60 }, anchor: 'INTERVAL_ANCHOR_COMPLETION' }]
  await assert.rejects(create({ intervals }), /from the end of a run/)
})

test('a late holiday keeps its run, although the day before has a run of its own', async (t) => {
  const { fixture } = await startAtLevel(t)
  const eveMs = (Math.ceil(fixture.nowMs / dayMs) + 1) * dayMs
  const expected = [eveMs + 17 * hourMs, eveMs + dayMs + 9 * hourMs].map((ms) => new Date(ms))
  const cron = expected.map((time) => `0 ${time.getUTCHours()} * * ${time.getUTCDay()}`)
  await fixture.ask('CalendarService/CreateCalendar', { calendar: { calendarId } })
  await createTestSchedule(fixture, {
    spec: { cron, calendars },
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
    catchup: { mode: 'CATCHUP_MODE_SKIP' },
  })
  await fixture.pass(eveMs + 12 * hourMs - fixture.nowMs)
  await fixture.ask('CalendarService/UpdateCalendar', {
    calendar: { calendarId, days: [{ date: iso(eveMs + dayMs).slice(0, 10) }] },
    updateMask: { paths: ['days'] },
  })
  await fixture.replanByCalendars()
  for (const time of expected) await fixture.pass(Number(time) - fixture.nowMs)
  const schedule = fixture.shard.replica.machine.readSchedule('default/s') as ScheduleRecord
  assert.deepEqual(lifeOf(schedule).runs.map(iso), expected.map(Number).map(iso))
})
