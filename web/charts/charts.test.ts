// Tests the dashboard's charts. A failure means that a chart draws a gap as zero, labels its axes
// oddly, or hides the night's work.

import assert from 'node:assert/strict'
import test from 'node:test'
import { durationTicks, findTimeAxis, timeTicks } from './chart-ticks.ts'
import {
  comparedQueue,
  computeHeat,
  laneToForecast,
  sortRareFirst,
  sliceForecast,
  computeZoomPeriod,
} from '../pages/forecast/forecast-shape.ts'
import { formatSpan } from '../text/format.ts'
import { readStepCount, rangeName, chooseLookbackMs } from '../pages/history/history-data.ts'
import { showUtc } from '../text/zone.ts'

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000]
const day = { fromMs: 0, untilMs: dayMs }
const iso = (ms: number): string => new Date(ms).toISOString()

test('an axis has round durations and round times', (t) => {
  const labels = (minMs: number, maxMs: number) =>
    durationTicks(minMs, maxMs).map(formatSpan).join()
  assert.equal(labels(140, 1_000_000), '100 ms,1 s,10 s,1 min,10 min,1 h')
  assert.equal(labels(12, 12), '10 ms,100 ms,1 s')
  showUtc(true)
  t.after(() => showUtc(false))
  const texts = (untilMs: number) =>
    timeTicks(1, untilMs, 4.5)
      .map(({ text }) => text)
      .join()
  assert.deepEqual([hourMs, dayMs + 1, 3 * dayMs].map(texts), [
    '00:15,00:30,00:45',
    '06:00,12:00,18:00,Fri',
    'Fri,Sat',
  ])
})

test('a gap is not zero, and a drag chooses whole steps', () => {
  const steps = [{}, { incomplete: true }, { incomplete: true, counts: { createdCount: '3' } }]
  assert.deepEqual(
    steps.map((step) => readStepCount(step, 'createdCount')),
    [0, null, 3],
  )
  const name = rangeName({ step: '600s' }, 25 * minuteMs, 11 * minuteMs)
  assert.equal(name, `${iso(10 * minuteMs)}..${iso(30 * minuteMs)}`)
  const reaches = [iso(dayMs - hourMs - 5), iso(hourMs), ''].map((since) =>
    chooseLookbackMs(since, dayMs),
  )
  assert.deepEqual(reaches, [hourMs, dayMs, 7 * dayMs])
})

test('nightly schedules and single tasks come before hourly ones', () => {
  const sources = [
    { queue: 'hourly', times: '0 * * * *', count: '48', scheduleCount: '2', firstTime: iso(0) },
    { queue: 'tasks', count: '9000', firstTime: iso(6 * hourMs) },
    {
      queue: 'nightly',
      times: '0 3 * * *',
      count: '240',
      scheduleCount: '240',
      firstTime: iso(3 * hourMs),
    },
  ]
  assert.deepEqual(
    sortRareFirst(sources, day).map(({ queue }) => queue),
    ['nightly', 'tasks', 'hourly'],
  )
})

test('a what-if compares its own queue, unless the namespace is what is late', () => {
  const compared = (...late: string[]): string =>
    comparedQueue({ latePeriods: late.map((queue) => ({ queue })) }, { queue: 'night' })
  assert.deepEqual(
    [compared('mail', 'night'), compared('mail'), compared('')],
    ['night', 'night', ''],
  )
})

test('a zoomed lane has its own minutes and late periods, within the forecast', () => {
  assert.deepEqual(computeZoomPeriod(day, dayMs - 1, hourMs), {
    fromMs: 23 * hourMs,
    untilMs: dayMs,
  })
  const latePeriods = [{ queue: 'mail' }, { queue: 'night' }]
  const whole = { startTime: iso(0), step: '60s', runCounts: [9, 9, 9], latePeriods }
  const lane = laneToForecast(whole, { limit: { queue: 'night' }, runCounts: [1, 2, 3] })
  const cut = sliceForecast(lane, { fromMs: minuteMs, untilMs: 2 * minuteMs })
  assert.deepEqual([cut.runCounts, cut.latePeriods], [[2], [{ queue: 'night' }]])
})

test('the calendar is shaded from its quietest hour', () => {
  assert.deepEqual(
    [840, 900, 1_080].map((count) => computeHeat(count, 840, 1_080)),
    [0, 0.5, 1],
  )
})

test('a chart of steps shows no time for which it has no data', () => {
  assert.deepEqual(findTimeAxis([6_000, 6_060, 6_120], 60), [6_000, 6_180])
  assert.deepEqual(findTimeAxis([6_000], 60), [6_000, 6_060])
  assert.deepEqual(findTimeAxis([6_000, 6_010]), [5_410, 6_010])
})
