// Tests an end and exclusions that are given as dates. A failure means that a schedule loses runs
// of its last day, or runs on a day after its end or on an excluded one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compileSpec } from './evaluator.ts'
import type { PlainSpec } from './spec.ts'

const hourMs = 3_600_000
const hourly: PlainSpec = {
  cron: [],
  intervals: [{ everyMs: hourMs, anchor: 'EPOCH', phaseMs: 0 }],
  times: [],
  excludeCron: [],
  excludeTimes: [],
  startMs: undefined,
  endMs: undefined,
  timeZone: 'UTC',
  gap: 'SHIFT_FORWARD',
  overlap: 'FIRST',
}

/** Santiago and Havana change their clocks at midnight, and Samoa skipped a whole day. */
const days = [
  ['Asia/Tokyo', '2025-03-10', 24],
  ['Europe/Berlin', '2025-03-30', 23],
  ['Europe/Berlin', '2025-10-26', 25],
  ['America/Santiago', '2025-04-05', 25],
  ['America/Santiago', '2025-09-06', 24],
  ['America/Santiago', '2025-09-07', 23],
  ['America/Havana', '2025-11-01', 24],
  ['America/Havana', '2025-11-02', 25],
  ['Pacific/Apia', '2011-12-29', 24],
] as const

for (const [timeZone, date, hourCount] of days) {
  test(`${date} in ${timeZone} counts with all its ${hourCount} hours`, () => {
    const fromMs = Date.parse(date) - 48 * hourMs
    const untilMs = fromMs + 120 * hourMs
    const listRuns = (more: Partial<PlainSpec>): number[] =>
      compileSpec({ ...hourly, timeZone, ...more }, '')
        .preview(fromMs, 120)
        .filter((ms) => ms < untilMs)
    // Swedish dates are written as in ISO 8601.
    const format = new Intl.DateTimeFormat('sv-SE', { timeZone })
    const dateOf = (ms: number): string => format.format(ms)
    const all = listRuns({})
    assert.equal(all.filter((ms) => dateOf(ms) === date).length, hourCount)
    const untilEnd = all.filter((ms) => dateOf(ms) <= date)
    assert.deepEqual(listRuns({ endDate: date }), untilEnd)
    const onOtherDays = all.filter((ms) => dateOf(ms) !== date)
    assert.deepEqual(listRuns({ excludeDates: [date] }), onOtherDays)
  })
}

test('a run that a calendar moves onto an excluded day does not take place', () => {
  const calendar = { days: [], annualDays: [], weekdays: [6, 7] }
  const calendars = [{ mode: 'NEXT_DAY', calendar }] as const
  const spec = { ...hourly, intervals: [], cron: ['0 9 1 * *'], calendars }
  const findRun = (excludeDates: string[]) =>
    compileSpec({ ...spec, excludeDates }, '').next(Date.parse('2027-04-15'))
  assert.equal(findRun([]), Date.parse('2027-05-03T09:00Z'))
  assert.equal(findRun(['2027-05-03']), Date.parse('2027-06-01T09:00Z'))
})

test('a date that does not exist, a second end and an end before the start are refused', () => {
  const startMs = Date.parse('2027-03-11')
  const cases: [Partial<PlainSpec>, RegExp][] = [
    [{ endDate: '2027-02-30' }, /end_date: is not a day/],
    [{ excludeDates: ['2027-12-24', '2027-12-25T00:00Z'] }, /exclude_dates\[1\]: is not a day/],
    [{ endDate: '2027-03-10', endMs: startMs }, /end_date: is given beside end_time/],
    [{ endDate: '2027-03-10', startMs }, /end_date: is before start_time/],
  ]
  for (const [more, message] of cases) {
    assert.throws(() => compileSpec({ ...hourly, ...more }, ''), message)
  }
  assert.equal(compileSpec({ ...hourly, endDate: '2027-03-11', startMs }, '').next(0), startMs)
})
