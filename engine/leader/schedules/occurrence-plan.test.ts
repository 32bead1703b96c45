// Tests the steps in which the leader advances a schedule. A failure means that catching up after
// an outage changes its bounds midway or never ends, or that one expensive schedule blocks the
// others.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import { ModelShell } from '#engine/machine/testing/model-shell'
import { encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { anyDefinition } from '#engine/testing/solo-shard'
import {
  type Command,
  freshLife,
  lifeOf,
  type ScheduleLife,
  type SchedulePolicy,
  type ScheduleRecord,
  type ScheduleStep,
} from '#machine'
import { apiCodec, apiLimits } from '#proto'
import { findNewestTimes } from './newest-times.ts'
import { ScheduleDriver, scheduleDriverLimits } from './schedule-driver.ts'
import { planAgain, planStep } from './occurrence-plan.ts'
import { plainSources, ScheduleCache } from './schedule-times.ts'

const startMs = Date.UTC(2026, 0, 1)
const dayMs = 86_400_000
const cache = new ScheduleCache(plainSources)

const policy: SchedulePolicy = {
  overlap: 'ALLOW_ALL',
  concurrentRunsMax: 1,
  bufferMax: 1_000,
  catchup: 'ONCE',
  catchupWindowMs: 366 * dayMs,
  catchupRunsMax: 100,
  graceMs: 60_000,
  runsMax: 0,
  pauseAfterFailures: 0,
  resumeAfterMs: 0,
  deleteAfterMs: undefined,
  followsRuns: false,
  callbacks: [],
}

let number = 0

function scheduleOf(spec: object, more: Partial<ScheduleLife> = {}): ScheduleRecord {
  const codec = apiCodec('Schedule')
  const message = codec.decode(codec.encode({ spec }))
  const jitter = { maxMs: 0, isRandom: false }
  number += 1
  const schedule: ScheduleRecord = {
    key: `n/s${number}`,
    number,
    version: 1,
    spec: encodeSchedule({ message, anchorMs: startMs, jitter }),
    template: { ...anyDefinition, fireAtMs: 0 },
    paused: false,
    nextNominalMs: 0,
    lastNominalMs: 0,
    firedCount: 0,
    createdAtMs: startMs,
    updatedAtMs: startMs,
    requests: [],
    life: { ...freshLife, policy, settledMs: startMs, ...more },
  }
  schedule.nextNominalMs = cache.timesOf(schedule).evaluator.next(startMs) ?? 0
  return schedule
}

/** Applies a step to the fields that the next step reads, as the state machine would. */
function taken(schedule: ScheduleRecord, step: ScheduleStep): ScheduleRecord {
  const { settledMs, backlog, nextNominalMs } = step
  return { ...schedule, nextNominalMs, life: { ...lifeOf(schedule), settledMs, backlog } }
}

interface Told {
  readonly runs: number[]
  skipped: number
  steps: number
  records: number
}

function walk(
  first: ScheduleRecord,
  nowMs: (step: number) => number,
  looksMax = 10_000,
): Told & { readonly reasons: Set<string> } {
  const told: Told = { runs: [], skipped: 0, steps: 0, records: 0 }
  const reasons = new Set<string>()
  let schedule = first
  for (; told.steps < 100_000; told.steps += 1) {
    const now = nowMs(told.steps)
    if (schedule.nextNominalMs === 0 || schedule.nextNominalMs > now) break
    const bounds = { nowMs: now, runsMax: 256, looksMax, allowsOwedRuns: true }
    const { step } = planStep(schedule, cache.timesOf(schedule), bounds)
    for (const item of step.items) {
      told.records += 1
      if (item.type === 'run') told.runs.push(item.nominalMs)
      else {
        told.skipped += item.count
        reasons.add(item.reason)
      }
    }
    schedule = taken(schedule, step)
  }
  return { ...told, reasons }
}

const everySecond = { cron: ['* * * * * *'], timeZone: 'Europe/Berlin' }

test('a million missed occurrences are collapsed or caught up with in seconds (S-08)', (t) => {
  const nowMs = startMs + 1_000_000_000
  for (const [catchup, catchupRunsMax, runs] of [
    ['ONCE', 1, 1],
    ['SKIP', 1, 61],
    ['ALL', 10_000, 10_061],
  ] as const) {
    const schedule = scheduleOf(everySecond, { policy: { ...policy, catchup, catchupRunsMax } })
    const beganMs = systemClock.monotonicMs()
    const told = walk(schedule, () => nowMs)
    t.diagnostic(
      `${catchup}: ${Math.round(systemClock.monotonicMs() - beganMs)} ms, ${told.steps} steps`,
    )
    assert.equal(told.runs.length, runs)
    assert.equal(told.skipped + told.runs.length, 1_000_000)
    assert.ok(told.records < runs + 300, `${told.records} records`)
  }
})

test('the bounds of a backlog stay while the clock goes on (SCHEDULE-6)', () => {
  // Steps are ten seconds apart. Occurrences that fall due in between are late, but not part of
  // this backlog.
  const catchup = { ...policy, catchup: 'ALL', catchupRunsMax: 30 } as const
  const schedule = scheduleOf({ cron: ['* * * * *'] }, { policy: catchup })
  const outageMs = startMs + 3 * 3_600_000
  const told = walk(schedule, (step) => outageMs + step * 10_000, 7)
  const before = told.runs.filter((timeMs) => timeMs <= outageMs - 60_000)
  assert.equal(before.length, 30 + 1, 'the newest thirty, and the one that is in time')
  assert.deepEqual([...told.reasons], ['CATCHUP_LIMIT'])
  for (const [at, timeMs] of told.runs.entries()) {
    assert.ok(at === 0 || timeMs - (told.runs[at - 1] as number) === 60_000, 'none is left out')
  }
})

test('a step ends at its bounds, and the next one goes on there (SCHEDULE-7)', () => {
  const all = { ...policy, catchup: 'ALL', catchupRunsMax: 1_000 } as const
  const schedule = scheduleOf({ cron: ['* * * * *'] }, { policy: all })
  const nowMs = startMs + 5 * 3_600_000
  const whole = walk(schedule, () => nowMs)
  const cut = walk(schedule, () => nowMs, 3)
  assert.deepEqual(cut.runs, whole.runs)
  assert.ok(cut.steps > whole.steps)
})

test('what a clock change or a calendar leaves out has its record before the next run', () => {
  const spec = { cron: ['30 2 * * *'], timeZone: 'Europe/Berlin', dstGapPolicy: 2 }
  const schedule = scheduleOf({ ...spec, startTime: seconds('2026-03-28T00:00:00Z') })
  const nowMs = Date.parse('2026-03-30T12:00:00Z')
  const late = { ...policy, graceMs: 3_600_000, catchup: 'ALL' } as const
  const told = walk({ ...schedule, life: { ...lifeOf(schedule), policy: late } }, () => nowMs)
  assert.deepEqual(
    told.runs.map((ms) => new Date(ms).toISOString()),
    ['2026-03-28T01:30:00.000Z', '2026-03-30T00:30:00.000Z'],
  )
  assert.deepEqual([...told.reasons], ['DST_GAP'])
  const calendar = { days: [], annualDays: [], weekdays: [6, 7] }
  const weekdays = new ScheduleCache({
    ...plainSources,
    calendars: { generation: 1, calendar: () => calendar },
  })
  const daily = scheduleOf({
    cron: ['* * * * *'],
    calendars: [{ calendarId: 'weekend', mode: 1 }],
  })
  // Friday to Monday: 2,880 minutes have one record.
  const friday = Date.parse('2026-01-02T23:59:00Z')
  const life = { ...lifeOf(daily), settledMs: friday }
  const monday = Date.parse('2026-01-05T00:00:00Z')
  const due = { ...daily, nextNominalMs: monday, life }
  const bounds = { nowMs: monday, runsMax: 5, looksMax: 10_000, allowsOwedRuns: true }
  const { step } = planStep(due, weekdays.timesOf(due), bounds)
  const [skip, run] = step.items
  assert.equal(skip?.type === 'skip' ? `${skip.reason} ${skip.count}` : '', 'CALENDAR 2880')
  assert.equal(run?.type === 'run' ? run.nominalMs : 0, monday)
})

function seconds(iso: string): { seconds: string; nanos: number } {
  return { seconds: String(Date.parse(iso) / 1000), nanos: 0 }
}

test('the newest times are found backwards, also before a crowd', () => {
  const prng = createPrng(7)
  for (let left = 300; left > 0; left -= 1) {
    const times = [
      ...new Set(Array.from({ length: prng.range(0, 60) }, () => prng.range(0, 900_000))),
    ]
    const crowd = prng.range(0, 2) * 9_000
    const from = prng.range(0, 900_000)
    for (let at = 0; at < crowd; at += 1) times.push(from + at)
    times.sort((a, b) => a - b)
    const next = (after: number): number | undefined => times.find((timeMs) => timeMs > after)
    const [fromMs, untilMs, count] = [prng.range(0, 300_000), prng.range(300_000, 950_000), 5]
    const isWanted = (timeMs: number): boolean => timeMs % 7 !== 0
    const found = findNewestTimes({ next }, { fromMs, untilMs, count, isWanted })
    const all = times.filter((ms) => ms >= fromMs && ms < untilMs && isWanted(ms))
    assert.deepEqual(found.times, [...new Set(all)].slice(-count))
  }
})

test('a schedule that can not be evaluated harms no other, and is logged (SCHEDULE-8, S-04)', () => {
  const shell = new ModelShell(createPrng(1), {})
  const good = Array.from({ length: 5 }, () => scheduleOf({ cron: ['* * * * *'] }))
  const bad = { ...scheduleOf({ cron: ['* * * * *'] }), key: 'n/bad', spec: Buffer.from('never') }
  const commands = [bad, ...good].map((schedule): Command => {
    const { key, spec, template, nextNominalMs } = schedule
    const define = { key, spec, template, policy, nextNominalMs, settledMs: startMs }
    const rest = { expectedVersion: 0, awaitsEnd: false, updatesRuns: false, requestHash: 0 }
    return { type: 'DefineSchedule', ...define, ...rest, skippedSpec: Buffer.from('') }
  })
  const nowMs = startMs + 60_000
  commands.push({ type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false })
  shell.apply(1, { atMs: startMs, commands })
  shell.due.collectDue(100)
  const warned: string[] = []
  const clock = new FrozenClock()
  const driver = new ScheduleDriver({
    due: () => shell.due,
    clock,
    cache,
    warn: (_, { key }) => warned.push(String(key)),
  })
  const planned = driver.plan(nowMs)
  assert.equal(planned.commands.length, good.length)
  assert.deepEqual(warned, [bad.key])
  assert.equal(warned.length, 1)
  assert.equal(driver.plan(nowMs).commands.length, 0, 'it is out of the way')
  clock.pass(scheduleDriverLimits.poisonedWaitMs)
  driver.plan(nowMs)
  assert.equal(shell.due.schedules.take(1).length, 0, 'and was tried again')
  assert.equal(warned.length, 1, 'warned of once for each version')
})

const monthly = { cron: ['0 0 1 * *'] }

test('a monthly run that an outage of two days took is made up for, or as a window says', () => {
  const runs = (catchupWindowMs: number, outageMs: number): number[] => {
    const schedule = scheduleOf(monthly, { policy: { ...policy, catchupWindowMs } })
    return walk(schedule, () => schedule.nextNominalMs + outageMs).runs
  }
  const first = Date.UTC(2026, 1, 1)
  const { catchupWindowMsDefault } = apiLimits
  assert.deepEqual(runs(catchupWindowMsDefault, 2 * dayMs), [first])
  assert.deepEqual(runs(catchupWindowMsDefault, 27 * dayMs), [first])
  // Only the newest occurrence runs, because it supersedes the earlier ones.
  assert.deepEqual(runs(catchupWindowMsDefault, 31 * dayMs), [Date.UTC(2026, 2, 1)])
  assert.deepEqual(runs(dayMs / 2, 2 * dayMs), [])
  assert.deepEqual(runs(3 * dayMs, 2 * dayMs), [first])
})

test('of many in one minute the newest stands for all, also for those that are only late', () => {
  const schedule = scheduleOf({ cron: ['*/10 * * * * *'] })
  const nowMs = startMs + 3_600_000 + 5_000
  const told = walk(schedule, () => nowMs)
  assert.deepEqual([told.runs, told.skipped], [[startMs + 3_600_000], 359])
  assert.deepEqual([...told.reasons], ['CATCHUP_POLICY'])
  // Nothing was missed: each runs.
  assert.equal(walk(schedule, () => startMs + 55_000).runs.length, 5)
})

test('a time that was written down by other zone rules does not run, and none runs twice', () => {
  // Simulate 09:00 in Berlin as computed by time zone rules with a different offset.
  const daily = { cron: ['0 9 * * *'], timeZone: 'Europe/Berlin' }
  const hourMs = 3_600_000
  const eight = Date.UTC(2026, 0, 10, 8)
  for (const shiftMs of [-2 * hourMs, -hourMs, hourMs, 2 * hourMs]) {
    // Yesterday's run also followed the old rules.
    const schedule = scheduleOf(daily, { settledMs: eight - dayMs + shiftMs })
    const storedMs = eight + shiftMs
    const stored = { ...schedule, nextNominalMs: storedMs }
    const told = walk(stored, (step) => (step === 0 ? storedMs : Math.max(storedMs, eight)))
    assert.deepEqual([told.runs, told.skipped], [[eight], 0], `${shiftMs / hourMs} h`)
  }
})

test('SCHEDULE-11: what a calendar left out is settled in bounded steps before the next time moves', () => {
  const calendar = { days: ['2026-01-02', '2026-01-03'], annualDays: [], weekdays: [] }
  const calendars = { generation: 1, calendar: () => calendar }
  const closed = new ScheduleCache({ ...plainSources, calendars })
  const spec = { cron: ['* * * * *'], calendars: [{ calendarId: 'free' }] }
  const settledMs = Date.UTC(2026, 0, 1, 23, 59)
  // January 4 was also excluded when this next time was planned.
  let schedule = { ...scheduleOf(spec, { settledMs }), nextNominalMs: Date.UTC(2026, 0, 5) }
  const nowMs = Date.UTC(2026, 0, 3, 12)
  let [skipped, steps] = [0, 0]
  for (; steps < 100; steps += 1) {
    const planned = planAgain(schedule, closed.timesOf(schedule), { nowMs, looksMax: 500 })
    if (planned === undefined) break
    for (const item of planned.step.items) skipped += item.type === 'skip' ? item.count : 0
    schedule = taken(schedule, planned.step)
  }
  assert.equal(schedule.nextNominalMs, Date.UTC(2026, 0, 4))
  assert.deepEqual([skipped, lifeOf(schedule).settledMs], [1.5 * 1_440 + 1, nowMs])
  assert.ok(steps > 4, `${steps} steps`)
})

test('SCHEDULE-11: a run does not come again by other zone rules because a calendar changed', () => {
  // The last run was at 09:00 by Berlin's old rules, which is an hour earlier than by the current
  // ones.
  const ranMs = Date.UTC(2026, 0, 10, 7)
  const daily = { cron: ['0 9 * * *'], timeZone: 'Europe/Berlin' }
  const schedule = { ...scheduleOf(daily, { settledMs: ranMs }), lastNominalMs: ranMs }
  const planned = { ...schedule, nextNominalMs: ranMs + dayMs }
  const bounds = { nowMs: ranMs + 60_000, looksMax: 500 }
  assert.equal(planAgain(planned, cache.timesOf(planned), bounds), undefined)
})
