// A failure means that the week's calendar shows a run in the wrong hour, or not at all.

import assert from 'node:assert/strict'
import { test } from 'node:test'

// The display zone is read when its module loads.
process.env['TZ'] = 'Asia/Kolkata'
const { sumIntoHours } = await import('./week-hours.ts')

test('runs are in their local hour, also on the day on which the week ends', () => {
  const fromMs = Date.parse('2027-01-08T22:15+05:30')
  const runsMs = ['2027-01-09T09:00+05:30', '2027-01-15T12:00+05:30'].map(Date.parse)
  const quarters = Array.from({ length: 7 * 96 }, (_, at) => {
    const atMs = fromMs + at * 900_000
    return { atMs, runCount: Number(runsMs.includes(atMs)) }
  })
  const hours = sumIntoHours(quarters)
  assert.deepEqual(
    hours.filter(({ runCount }) => runCount > 0).map(({ day, hour }) => `${day} ${hour}`),
    ['Sat 9 Jan 09', 'Fri 15 Jan 12'],
  )
  assert.deepEqual([hours[0]?.minutes, hours[1]?.minutes], [45, 60])
})
