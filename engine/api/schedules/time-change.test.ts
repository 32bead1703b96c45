// Tests changing a schedule's time zone, expression, calendar or start time. A failure means that a
// monthly charge could run twice or not at all, without a warning.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { lifeOf, type ScheduleRecord } from '#machine'
import type { Warning } from '../request/warnings.ts'
import { startAtLevel } from '../testing/run-actions.ts'
import { at, createTestSchedule, occurrences } from '../testing/schedule-requests.ts'

/** Times are in UTC and in 2027, as `01-15T09:00`. */
const parse = (time: string): number => Date.parse(`2027-${time}Z`)
const format = (timeMs: number): string => new Date(timeMs).toISOString().slice(5, 16)
const cron = (text: string, timeZone = 'UTC'): object => ({ cron: [text], timeZone })
const monthlyIn = (city: string): object => cron('0 9 15 * *', `Asia/${city}`)
const calendarId = 'free'
const using = (mode: string): object => ({
  calendars: [{ calendarId, mode: `CALENDAR_MODE_${mode}` }],
})

/** Creates the schedule on 1 January at noon, and lets it run until `until`. */
async function setUp(t: TestContext, spec: object, until: string, more: object = {}) {
  const { fixture } = await startAtLevel(t)
  // The day in December keeps the calendar from running out, which would add a warning.
  const toDays = (days: string[]): object[] =>
    [...days, '12-25'].map((day) => ({ date: `2027-${day}` }))
  await fixture.pass(parse('01-01T12:00') - fixture.nowMs)
  await fixture.ask('CalendarService/CreateCalendar', {
    calendar: { calendarId, days: toDays(['01-15']) },
  })
  await createTestSchedule(fixture, { spec, overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL', ...more })
  const read = (): ScheduleRecord =>
    fixture.shard.replica.machine.readSchedule('default/s') as ScheduleRecord
  /** Returns the times of all runs so far. */
  const passTo = async (time: string): Promise<string[]> => {
    while (fixture.nowMs < parse(time)) {
      await fixture.pass(Math.max(0, Math.min(parse(time), read().nextNominalMs) - fixture.nowMs))
    }
    return lifeOf(read()).runs.map(format)
  }
  /** Returns the warnings, which a dry run must give as well. */
  const change = async (changed: object): Promise<string> => {
    const request = {
      schedule: { scheduleId: 's', spec: changed },
      updateMask: { paths: ['spec'] },
    }
    const ask = (validateOnly: boolean): Promise<{ warnings: Warning[] }> =>
      fixture.schedules('UpdateSchedule', { ...request, validateOnly })
    const { warnings } = await ask(true)
    assert.deepEqual((await ask(false)).warnings, warnings)
    return warnings.map(({ code, message }) => `${code} ${message}`).join()
  }
  const close = async (...days: string[]): Promise<void> => {
    const request = {
      calendar: { calendarId, days: toDays(days) },
      updateMask: { paths: ['days'] },
    }
    await fixture.ask('CalendarService/UpdateCalendar', request)
  }
  await passTo(until)
  return { fixture, read, passTo, change, close }
}

test('a local time that has run does not run again in the west, whatever updates follow (SCHEDULE-17)', async (t) => {
  const { passTo, change } = await setUp(t, monthlyIn('Tokyo'), '01-15T00:10')
  assert.equal(await change(monthlyIn('Singapore')), '')
  assert.equal(await change(monthlyIn('Singapore')), '')
  await passTo('01-15T01:30')
  assert.equal(await change(monthlyIn('Bangkok')), '')
  assert.deepEqual(await passTo('02-20T00:00'), ['01-15T00:00', '02-15T02:00'])
})

test('a local time that has passed in the east is caught up with (SCHEDULE-17)', async (t) => {
  const { passTo, change } = await setUp(t, monthlyIn('Singapore'), '01-15T00:30')
  await change(monthlyIn('Singapore'))
  assert.equal(await change(monthlyIn('Tokyo')), '')
  assert.deepEqual(await passTo('02-20T00:00'), ['01-15T00:00', '02-15T00:00'])
})

test('a warning names the local time that the catch-up policy skips', async (t) => {
  const more = { catchup: { mode: 'CATCHUP_MODE_SKIP' } }
  const { passTo, change } = await setUp(t, monthlyIn('Singapore'), '01-15T00:30', more)
  assert.match(await change(monthlyIn('Tokyo')), /^PERIOD_DROPPED the run s@20270115T0000/)
  assert.deepEqual(await passTo('02-20T00:00'), ['02-15T00:00'])
})

test('a schedule without fixed hours goes on at once in its new zone', async (t) => {
  const { passTo, change } = await setUp(t, cron('0 * * * *', 'Asia/Tokyo'), '01-01T13:30')
  assert.equal(await change(cron('0 * * * *')), '')
  assert.deepEqual(await passTo('01-01T14:30'), ['01-01T13:00', '01-01T14:00'])
})

test('a new expression applies at once after a move to the west', async (t) => {
  const { passTo, change } = await setUp(t, monthlyIn('Tokyo'), '01-15T00:10')
  await change(monthlyIn('Dubai'))
  await change(cron('0 * * * *', 'Asia/Dubai'))
  assert.deepEqual(await passTo('01-15T01:30'), ['01-15T00:00', '01-15T01:00'])
})

test('new times are refused if a run has started since they were planned', async (t) => {
  const { fixture, read } = await setUp(t, monthlyIn('Tokyo'), '01-15T00:00')
  const [outcome] = await fixture.apply({
    ...read(),
    ...lifeOf(read()),
    type: 'DefineSchedule',
    expectedVersion: 1,
    updatesRuns: false,
    requestHash: 0,
    lastOccurrence: { nominalMs: 0, localMs: 0 },
  })
  assert.deepEqual(outcome, { ok: false, code: 'STALE_OCCURRENCE', version: 1 })
})

const monthly = cron('0 9 15 * *')
const weeklyFrom = (time: string): object => ({
  intervals: [{ every: { seconds: '604800' }, anchor: 'INTERVAL_ANCHOR_START' }],
  startTime: at(parse(time)),
})
const repeats = (run: string): RegExp => new RegExp(`^PERIOD_REPEATED the next run, s@2027${run}`)
const drops = (run: string): RegExp => new RegExp(`^PERIOD_DROPPED the run s@2027${run}`)
const nothing = /^$/

const changes: readonly (readonly [
  what: string,
  from: object,
  when: string,
  to: object,
  RegExp,
])[] = [
  ['a later hour after the run', monthly, '01-15T09:30', cron('0 10 15 * *'), repeats('0115T10')],
  ['a later hour before the run', monthly, '01-15T08:30', cron('0 10 15 * *'), nothing],
  ['an earlier hour that has passed', monthly, '01-15T08:30', cron('0 8 15 * *'), drops('0115T09')],
  ['an earlier hour after the run', monthly, '01-15T09:30', cron('0 8 15 * *'), nothing],
  ['a much later day', cron('0 9 2 * *'), '01-10T00:00', cron('0 9 27 * *'), repeats('0127')],
  ['a much earlier day', cron('0 9 27 * *'), '02-10T00:00', cron('0 9 2 * *'), drops('0227')],
  [
    'the same instant on another local date',
    cron('0 4 * * *'),
    '01-02T12:00',
    cron('0 20 * * *', 'America/Los_Angeles'),
    repeats('0103T04'),
  ],
  ['daily instead of monthly', monthly, '01-20T00:00', cron('0 9 * * *'), nothing],
  ['monthly instead of daily', cron('0 9 * * *'), '01-04T00:00', cron('0 9 2 * *'), nothing],
  [
    'later hours, twice a day',
    cron('0 9,17 * * *'),
    '01-02T09:30',
    cron('0 10,18 * * *'),
    repeats('0102T10'),
  ],
  [
    'earlier hours, twice a day',
    cron('0 9,17 * * *'),
    '01-02T08:30',
    cron('0 8,16 * * *'),
    drops('0102T09'),
  ],
  [
    'a zone in which the id is taken',
    cron('0 9,10 * * *'),
    '01-02T09:30',
    cron('0 9,10 * * *', 'Europe/Berlin'),
    drops('0102T09'),
  ],
  [
    'a calendar that moves a past run',
    monthly,
    '01-15T12:00',
    { ...monthly, ...using('NEXT_DAY') },
    repeats('0116'),
  ],
  [
    'no calendar for a moved run',
    { ...monthly, ...using('NEXT_DAY') },
    '01-15T12:00',
    monthly,
    drops('0116'),
  ],
  [
    'a calendar that excludes the next run',
    monthly,
    '01-10T00:00',
    { ...monthly, ...using('EXCLUDE') },
    drops('0115'),
  ],
  [
    'a start after the next run',
    monthly,
    '01-10T00:00',
    { ...monthly, startTime: at(parse('01-20T00:00')) },
    drops('0115'),
  ],
  [
    'a start that moves an interval',
    weeklyFrom('01-04T09:00'),
    '01-05T00:00',
    weeklyFrom('01-08T09:00'),
    repeats('0108'),
  ],
]

for (const [what, from, when, to, expected] of changes) {
  test(`the warning for ${what} (SCHEDULE-18)`, async (t) => {
    const { change } = await setUp(t, from, when)
    assert.match(await change(to), expected)
  })
}

const fridays = { ...cron('0 9 * * FRI'), ...using('NEXT_DAY') }

test('a moved run takes place although its own day is opened afterwards', async (t) => {
  const { passTo, change, close } = await setUp(t, fridays, '01-15T12:00')
  await close()
  assert.equal(await change(fridays), '')
  assert.deepEqual(await passTo('01-23T00:00'), ['01-08T09:00', '01-16T09:00', '01-22T09:00'])
})

test('a run is not repeated when its day is closed afterwards', async (t) => {
  const more = { catchup: { mode: 'CATCHUP_MODE_ALL' } }
  const { passTo, change, close } = await setUp(t, fridays, '01-22T12:00', more)
  await close('01-22', '01-23', '01-24', '01-25', '01-26')
  assert.deepEqual((await passTo('01-29T12:00')).slice(2), ['01-22T09:00', '01-29T09:00'])
  await close('01-29')
  assert.equal(await change(fridays), '')
  assert.deepEqual((await passTo('02-06T00:00')).slice(4), ['02-05T09:00'])
})

test('an update keeps the times that a calendar has skipped since the last run', async (t) => {
  const spec = { ...cron('0 9 14-16 * *'), ...using('EXCLUDE') }
  for (const changed of [spec, cron('0 9 16 * *')]) {
    const { fixture, passTo, change } = await setUp(t, spec, '01-15T12:00')
    await change(changed)
    await passTo('01-16T12:00')
    const listed = await occurrences(fixture, parse('01-14T09:00'))
    assert.deepEqual(listed, ['2880: READY', '1440: SKIPPED CALENDAR', '0: READY'])
  }
})

test('a skip that an update has recorded does not hide the last run from a change of zone', async (t) => {
  const inZone = (zone: string): object => ({
    ...cron('0 1,23 14-16 * *', zone),
    ...using('EXCLUDE'),
  })
  const { passTo, change } = await setUp(t, inZone('UTC'), '01-15T02:00')
  await change(inZone('UTC'))
  await change(inZone('America/New_York'))
  assert.deepEqual(await passTo('01-16T07:00'), ['01-14T01:00', '01-14T23:00', '01-16T06:00'])
})
