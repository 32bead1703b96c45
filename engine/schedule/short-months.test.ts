// Tests monthly schedules on days that some months lack. A failure means that a customer who pays
// on the 31st is not billed in February, or twice in a month.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compileSpec } from './evaluator.ts'
import { findShortMonthGaps } from './short-months.ts'
import type { PlainSpec } from './spec.ts'

function daysOf(parts: Partial<PlainSpec>, count: number): string[] {
  const none = { cron: [], intervals: [], times: [], excludeCron: [], excludeTimes: [] }
  const policies = { timeZone: 'UTC', gap: 'SHIFT_FORWARD', overlap: 'FIRST' } as const
  const span = { startMs: Date.UTC(2027, 0, 1), endMs: undefined }
  const spec = { ...none, ...policies, ...span, usesLastDay: true, ...parts }
  const times = compileSpec(spec, 's').preview(0, count)
  return times.map((ms) => new Date(ms).toISOString().slice(0, 10))
}

test('each day from the 28th on runs once in each month, by cron and by rule', () => {
  for (let day = 28; day <= 31; day += 1) {
    const expected = Array.from({ length: 24 }, (_, month) => {
      const last = new Date(Date.UTC(2027, month + 1, 0)).getUTCDate()
      return new Date(Date.UTC(2027, month, Math.min(day, last))).toISOString().slice(0, 10)
    })
    assert.deepEqual(daysOf({ cron: [`0 9 ${day} * *`] }, 24), expected)
    assert.deepEqual(daysOf({ rrules: [`FREQ=MONTHLY;BYMONTHDAY=${day}`] }, 24), expected)
    const anchorMs = Date.UTC(2027, 0, day)
    assert.deepEqual(daysOf({ rrules: ['FREQ=MONTHLY'], anchorMs }, 24), expected)
  }
})

test('days that fall together run once, and an exclusion keeps its own day', () => {
  const inFebruary = ['2027-02-28', '2028-02-29']
  assert.deepEqual(daysOf({ cron: ['0 9 29-31 2 *'] }, 2), inFebruary)
  const spec = { cron: ['0 9 31 * *'], excludeCron: ['* * 31 * *'] }
  assert.deepEqual(daysOf(spec, 2), ['2027-02-28', '2027-04-30'])
})

test('a rule that inherits 29 February is warned of, and the remedy renews it every year', () => {
  const anchorMs = Date.UTC(2028, 1, 29)
  const countWarnings = (rule: string, ms = anchorMs): number =>
    findShortMonthGaps({ cron: [], rrules: [rule] }, new Date(ms), 's').length
  for (const rule of ['FREQ=YEARLY', 'FREQ=YEARLY;BYMONTH=2', 'FREQ=MONTHLY;INTERVAL=12']) {
    assert.equal(countWarnings(rule), 1, rule)
    assert.deepEqual(daysOf({ rrules: [rule], anchorMs }, 2), ['2028-02-29', '2029-02-28'])
  }
  for (const part of ['BYMONTH=2;BYMONTHDAY=29', 'BYMONTH=3', 'BYDAY=1MO']) {
    assert.equal(countWarnings(`FREQ=YEARLY;${part}`), 0, part)
  }
  assert.equal(countWarnings('FREQ=YEARLY', Date.UTC(2028, 2, 31)), 0)
  assert.equal(countWarnings('FREQ=YEARLY;BYMONTH=3,9', Date.UTC(2028, 2, 31)), 1)
})
