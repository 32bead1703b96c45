// Tests the cache of schedules' times. A failure means that a schedule keeps its old times after it
// or its calendar was changed or recreated (S-15), or uses another schedule's times.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { planMemory } from '#engine/kernel/memory-plan'
import { decodeSchedule, encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { anyDefinition } from '#engine/testing/solo-shard'
import { catchupModes, freshLife, type ScheduleRecord } from '#machine'
import { apiCodec } from '#proto'
import { PreparedSteps } from './prepared-steps.ts'
import { planStep } from './occurrence-plan.ts'
import { compileScheduleTimes, plainSources, ScheduleCache } from './schedule-times.ts'

const midnightMs = Date.UTC(2026, 0, 1)
const hourMs = 3_600_000
const dayMs = 24 * hourMs

function scheduleOf(spec: object, more: Partial<ScheduleRecord> = {}): ScheduleRecord {
  const codec = apiCodec('Schedule')
  const message = codec.decode(codec.encode({ spec }))
  const jitter = { maxMs: 0, isRandom: false }
  return {
    key: 'n/s',
    number: 1,
    version: 1,
    spec: encodeSchedule({ message, anchorMs: midnightMs, jitter }),
    template: anyDefinition,
    paused: false,
    nextNominalMs: 0,
    lastNominalMs: 0,
    firedCount: 0,
    createdAtMs: midnightMs,
    updatedAtMs: midnightMs,
    requests: [],
    ...more,
  }
}

const atHour = (hour: number): object => ({ cron: [`0 ${hour} * * *`] })

test('times are those of the definition that is given, whatever was asked before', () => {
  const cache = new ScheduleCache(plainSources)
  const next = (schedule: ScheduleRecord): number | undefined =>
    cache.timesOf(schedule).evaluator.next(midnightMs)
  assert.equal(next(scheduleOf(atHour(3))), midnightMs + 3 * hourMs)
  assert.equal(next(scheduleOf(atHour(4), { version: 2 })), midnightMs + 4 * hourMs)
  const anew = scheduleOf(atHour(5), { number: 2, version: 2 })
  assert.equal(next(anew), midnightMs + 5 * hourMs, 'removed, and made anew')
  assert.equal(cache.timesOf(anew).evaluator, cache.timesOf(anew).evaluator, 'and compiled once')
})

test('a calendar that changed counts from then on', () => {
  let calendar = { days: [] as string[], annualDays: [], weekdays: [] }
  const changing = { generation: 1, calendar: () => calendar }
  const cache = new ScheduleCache({ ...plainSources, calendars: changing })
  const spec = { ...atHour(3), calendars: [{ calendarId: 'off', mode: 1 }] }
  const next = (): number | undefined => cache.timesOf(scheduleOf(spec)).evaluator.next(midnightMs)
  assert.equal(next(), midnightMs + 3 * hourMs)
  calendar = { ...calendar, days: ['2026-01-01'] }
  changing.generation += 1
  assert.equal(next(), midnightMs + dayMs + 3 * hourMs)
})

test('a small node keeps fewer evaluators, and far fewer of those with exclusions', (t) => {
  t.after(() => planMemory({}))
  const isKeptAfter = (count: number, more: object): boolean => {
    const cache = new ScheduleCache(plainSources)
    const compile = (second: number) =>
      cache.timesOf(scheduleOf({ ...atHour(3), endTime: { seconds: String(second) }, ...more }))
    const { evaluator } = compile(1)
    for (let at = 0; at < count; at += 1) compile(2 + at)
    return compile(1).evaluator === evaluator
  }
  assert.equal(isKeptAfter(5_000, {}), true)
  planMemory({ memory: '512MiB' })
  assert.equal(isKeptAfter(5_000, {}), false)
  assert.equal(isKeptAfter(1_000, {}), true)
  assert.equal(isKeptAfter(1_000, { excludeCron: ['* * * * SUN'] }), false)
})

const every = (seconds: number, anchor = 'EPOCH'): object => ({
  intervals: [{ every: { seconds: String(seconds) }, anchor: `INTERVAL_ANCHOR_${anchor}` }],
})
const withCalendar = { ...atHour(3), calendars: [{ calendarId: 'off', mode: 1 }] }
const specs = [
  atHour(3),
  withCalendar,
  { cron: ['H H * * *'] },
  { cron: ['0 * * * *'], excludeCron: ['* H/2 * * *'] },
  { rrules: ['FREQ=DAILY'] },
  every(7),
  every(3_600, 'START'),
  every(3_600, 'COMPLETION'),
  { ...every(86_400), timeZone: 'Europe/Berlin' },
]

test('schedules share an evaluator only where their times are the same', () => {
  const calendar = (namespace: string) => ({
    days: namespace === 'n' ? ['2026-01-01'] : [],
    annualDays: [],
    weekdays: [],
  })
  const sources = { ...plainSources, calendars: { generation: 1, calendar } }
  const cache = new ScheduleCache(sources)
  const summerMs = midnightMs - 180 * dayMs + 5_000
  const variants = [
    ['n/a', { localDays: true }],
    ['n/b', { localDays: true, anchorMs: summerMs }],
    ['n/b', { localDays: true, anchorMs: summerMs + 1_000 }],
    ['n/c', { anchorMs: summerMs }],
    ['m/a', { localDays: true, jitter: { maxMs: hourMs, isRandom: false } }],
  ] as const
  for (const spec of specs) {
    for (const [key, more] of variants) {
      const stored = { ...decodeSchedule(scheduleOf(spec).spec), ...more }
      const both = [
        cache.timesOf({ key, spec: encodeSchedule(stored) }),
        compileScheduleTimes(key, stored, sources),
      ]
      const [shared, own] = both.map((times) => [
        times.evaluator.preview(midnightMs, 3),
        times.evaluator.nextAfterEnd(0, midnightMs),
        times.jitterMs(0),
      ])
      assert.deepEqual(shared, own, JSON.stringify([key, spec]))
    }
  }
  const evaluatorOf = (key: string, spec: object) =>
    cache.timesOf(scheduleOf(spec, { key })).evaluator
  assert.equal(evaluatorOf('n/x', atHour(3)), evaluatorOf('n/y', atHour(3)))
  const hashed = ['n/x', 'n/y'].map((key) => evaluatorOf(key, { cron: ['H H * * *'] }).next(0))
  assert.notEqual(hashed[0], hashed[1])
})

test('EVALUATOR-2: a search that gave up goes on, whatever other schedules search', () => {
  const cache = new ScheduleCache(plainSources)
  const hidden = {
    cron: [...Array(15).fill('0 0 * * *'), '0 7 * * *'],
    excludeCron: ['0 0 * * *', '0 0 7 * * ? 1970-2150'],
  }
  const search = (key: string, afterMs: number) =>
    cache.timesOf(scheduleOf(hidden, { key })).evaluator.search(afterMs)
  const first = search('n/a', midnightMs)
  assert.equal(first.isComplete, false)
  search('n/b', midnightMs - 20_000 * dayMs)
  assert.ok(search('n/a', midnightMs).searchedMs > first.searchedMs)
})

test('AHEAD-2: a prepared step is the one that would be planned when it is taken', () => {
  let calendar = { days: [] as string[], annualDays: [], weekdays: [] }
  const calendars = { generation: 1, calendar: () => calendar }
  const cache = new ScheduleCache({ ...plainSources, calendars })
  const steps = new PreparedSteps(cache)
  const close = (days: string[]): void => {
    calendar = { ...calendar, days }
    calendars.generation += 1
  }
  for (const spec of specs) {
    for (const catchup of catchupModes) {
      for (const lateMs of [-1, 0, 6_999, 7_000, 60_000, 60_001, dayMs]) {
        close([])
        const policy = { ...freshLife.policy, overlap: 'SKIP', catchup, graceMs: 60_000 } as const
        const schedule = scheduleOf(spec, { life: { ...freshLife, policy, settledMs: midnightMs } })
        schedule.nextNominalMs =
          cache.timesOf(schedule).evaluator.next(midnightMs) ?? midnightMs + hourMs
        steps.prepare(schedule)
        close(['2026-01-01'])
        const nowMs = schedule.nextNominalMs + lateMs
        const bounds = { nowMs, runsMax: 3, looksMax: 10, allowsOwedRuns: true }
        const taken = steps.take(schedule, nowMs)
        const about = JSON.stringify([spec, catchup, lateMs])
        if (lateMs === 0) assert.equal(taken === undefined, spec === withCalendar, about)
        if (taken)
          assert.deepEqual(
            taken.step,
            planStep(schedule, cache.timesOf(schedule), bounds).step,
            about,
          )
      }
    }
  }
})
