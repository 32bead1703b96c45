// Tests schedules whose start has milliseconds. A failure means that a subscription gets its first
// month free, or that sending an unchanged definition again moves or refuses a schedule.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shardsSince } from '#base/feature-levels'
import { timestampMs, toDuration } from '#engine/kernel/wire-time'
import { decodeSchedule, encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { lifeOf } from '#machine'
import type { MessageOutputs } from '#proto'
import { apply, exportAllPages, summarizeChanges } from '../testing/config-fixture.ts'
import { runId, runOperation } from '../testing/run-actions.ts'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import {
  at,
  createTestSchedule,
  fetchTask,
  get,
  start,
  template,
} from '../testing/schedule-requests.ts'
import { passUntil, readTestSchedule } from '../testing/zone-rules.ts'

const trialEnd = '2040-01-15T10:00:00.123Z'
const endOfDay = '2040-01-15T23:59:59.999Z'
const specOf = (rule: string, startTime = trialEnd): object => ({
  rrules: [rule],
  startTime: at(Date.parse(startTime)),
})
const monthly = specOf('FREQ=MONTHLY')
const format = (ms = 0): string => new Date(ms).toISOString()

async function readNextTime(fixture: ScheduleFixture, id = 's'): Promise<string> {
  return format(timestampMs((await get(fixture, id)).nextTimes[0]))
}

/** Lists the first three times of the schedule `s`, including past ones. */
async function listFirstTimes(fixture: ScheduleFixture): Promise<string[]> {
  const { times } = await fixture.schedules<MessageOutputs['ListScheduleMatchingTimesResponse']>(
    'ListScheduleMatchingTimes',
    { scheduleId: 's', startTime: at(Date.parse('2020-01-01')), count: 3 },
  )
  return times.map(({ nominalTime }) => format(timestampMs(nominalTime)))
}

/** Sends the definition of `s` again as a creation, as a file and as a replacement. */
async function sendAgain(fixture: ScheduleFixture, spec: object): Promise<void> {
  const schedule = { scheduleId: 's', spec, taskTemplate: template }
  assert.ok((await createTestSchedule(fixture, schedule, { allowExisting: true })).existing)
  assert.deepEqual(summarizeChanges(await apply(fixture, [{ schedule }])), ['s NONE'])
  await update(fixture, schedule, 'spec')
}

async function update(fixture: ScheduleFixture, changes: object, path: string): Promise<void> {
  const schedule = { scheduleId: 's', ...changes }
  await fixture.schedules('UpdateSchedule', { schedule, updateMask: { paths: [path] } })
}

test('the first run is kept and is never early, and a preview agrees', async (t) => {
  const { fixture } = await start(t)
  const daily = { every: toDuration(86_400_000), anchor: 'INTERVAL_ANCHOR_START' }
  const startTime = at(Date.parse(trialEnd))
  const lastDay = specOf('FREQ=MONTHLY;BYMONTHDAY=31', '2040-02-29T10:00:00.123Z')
  const cases: [spec: object, first: string][] = [
    [monthly, '01-15T10:00:01.000'],
    [specOf('FREQ=MONTHLY;BYMONTHDAY=15'), '01-15T10:00:01.000'],
    [specOf('FREQ=MONTHLY;COUNT=1'), '01-15T10:00:01.000'],
    [{ ...specOf('FREQ=DAILY;BYHOUR=19'), timeZone: 'Asia/Tokyo' }, '01-15T10:00:01.000'],
    [{ ...lastDay, shortMonths: 'SHORT_MONTHS_LAST_DAY' }, '02-29T10:00:01.000'],
    // The end of a day keeps its day of the month, in the schedule's zone.
    [specOf('FREQ=MONTHLY', '2040-01-15T23:59:59.999Z'), '01-15T23:59:59.999'],
    [
      { ...specOf('FREQ=MONTHLY', '2040-01-15T14:59:59.999Z'), timeZone: 'Asia/Tokyo' },
      '01-15T14:59:59.999',
    ],
    [specOf('FREQ=MONTHLY', '2040-01-15T14:59:59.999Z'), '01-15T15:00:00.000'],
    // No whole second of the hour that the rule names is left.
    [specOf('FREQ=DAILY;BYHOUR=10', '2040-01-15T10:59:59.500Z'), '01-15T10:59:59.500'],
    // This rule names a time before the start.
    [specOf('FREQ=DAILY;BYHOUR=10;BYMINUTE=0;BYSECOND=0'), '01-16T10:00:00.000'],
    // These rules lose no run, so they stay as they are. The last would move to another weekday.
    [specOf('FREQ=MONTHLY;BYMONTHDAY=20'), '01-20T10:00:00.000'],
    [specOf('FREQ=WEEKLY;BYHOUR=0;BYMINUTE=0', '2040-01-15T23:59:59.999Z'), '01-22T00:00:59.000'],
    // An interval keeps the milliseconds, and a cron expression takes nothing from the start.
    [{ intervals: [daily], startTime }, '01-15T10:00:00.123'],
    [{ intervals: [daily], startTime, timeZone: 'Europe/Berlin' }, '01-15T10:00:00.123'],
    [{ cron: ['0 10 * * *'], startTime }, '01-16T10:00:00.000'],
  ]
  for (const [index, [spec, first]] of cases.entries()) {
    const scheduleId = `s${index}`
    await createTestSchedule(fixture, { scheduleId, spec })
    const { times } = await fixture.schedules<MessageOutputs['ListScheduleMatchingTimesResponse']>(
      'ListScheduleMatchingTimes',
      { spec, count: 1 },
    )
    const previewed = format(timestampMs(times[0]?.nominalTime))
    const expected = `2040-${first}Z`
    assert.deepEqual([await readNextTime(fixture, scheduleId), previewed], [expected, expected])
  }
})

test('only a time that a rule names to the second is missed, with a warning', async (t) => {
  const { fixture } = await start(t)
  const listWarnings = async (spec: object): Promise<string[]> => {
    const request = { schedule: { spec, taskTemplate: template }, validateOnly: true }
    const { warnings } = await fixture.schedules<MessageOutputs['CreateScheduleResponse']>(
      'CreateSchedule',
      request,
    )
    return warnings.map(({ code }) => code)
  }
  assert.deepEqual(await listWarnings(monthly), [])
  assert.deepEqual(await listWarnings(specOf('FREQ=MONTHLY;BYMONTHDAY=15', endOfDay)), [])
  assert.deepEqual(await listWarnings(specOf('FREQ=MONTHLY', '2020-01-15T10:00:00.123Z')), [])
  assert.deepEqual(await listWarnings(specOf('FREQ=MONTHLY;BYSECOND=0')), ['TIME_FROM_START'])
  await assert.rejects(listWarnings(specOf('FREQ=SOMETIMES')), /schedule\.spec\.rrules\[0\]/)
})

test('a rounded schedule runs, and keeps its second after its start has passed', async (t) => {
  const { fixture, startMs } = await start(t)
  const spec = specOf('FREQ=DAILY', format(startMs + 5_123))
  await createTestSchedule(fixture, { spec })
  await sendAgain(fixture, spec)
  await passUntil(fixture, startMs + 7_000)
  assert.equal(readTestSchedule(fixture).lastNominalMs, startMs + 6_000)
  const tomorrow = format(startMs + 6_000 + 86_400_000)
  await sendAgain(fixture, spec)
  assert.equal(await readNextTime(fixture), tomorrow)
  await update(fixture, { spec: { rrules: ['FREQ=DAILY;COUNT=5'] } }, 'spec.rrules')
  assert.equal(await readNextTime(fixture), tomorrow)
})

test('a run at the end of a day counts for COUNT, and can be excluded', async (t) => {
  const { fixture } = await start(t)
  const spec = specOf('FREQ=MONTHLY;COUNT=2', endOfDay)
  const february = '2040-02-15T23:59:59.000Z'
  await createTestSchedule(fixture, { spec })
  await sendAgain(fixture, spec)
  assert.deepEqual(await listFirstTimes(fixture), [endOfDay, february])
  const exclusions = [
    { excludeDates: ['2040-01-15'] },
    { excludeCron: ['* * * * 1 *'] },
    { excludeTimes: [at(Date.parse(endOfDay))] },
    { excludeTimes: [at(Date.parse('2040-01-15T23:59:59Z'))] },
  ]
  for (const exclusion of exclusions) {
    await update(fixture, { spec: { ...spec, ...exclusion } }, 'spec')
    assert.equal(await readNextTime(fixture), february, JSON.stringify(exclusion))
  }
})

test('a rule that is not rounded runs at its start, and an interval keeps its times', async (t) => {
  const { fixture, startMs } = await start(t)
  const firstMs = startMs + 59_999
  const rule = `FREQ=DAILY;BYMINUTE=${new Date(firstMs).getUTCMinutes()}`
  const hourly = { every: toDuration(3_600_000), anchor: 'INTERVAL_ANCHOR_START' }
  const spec = specOf(rule, format(firstMs))
  await createTestSchedule(fixture, { spec })
  await passUntil(fixture, firstMs + 1_000)
  assert.equal(readTestSchedule(fixture).lastNominalMs, firstMs)
  await sendAgain(fixture, spec)
  assert.equal(await readNextTime(fixture), format(firstMs - 999 + 86_400_000))
  await update(fixture, { spec: { intervals: [hourly] } }, 'spec.intervals')
  assert.equal(await readNextTime(fixture), format(firstMs + 3_600_000))
})

test('a start that has passed is the first time of a preview and of a backfill', async (t) => {
  const { fixture, startMs } = await start(t)
  const firstMs = startMs - 3_600_000 + 123
  await createTestSchedule(fixture, { spec: specOf('FREQ=DAILY', format(firstMs)) })
  const later = [1, 2].map((days) => firstMs - 123 + days * 86_400_000)
  assert.deepEqual(await listFirstTimes(fixture), [firstMs, ...later].map(format))
  const range = { scheduleId: 's', startTime: at(firstMs), endTime: at(startMs) }
  await runOperation(fixture, 'ScheduleService/BackfillSchedule', range)
  const { nominalTime } = await fetchTask(fixture, runId(firstMs))
  assert.equal(timestampMs(nominalTime), firstMs)
})

test('a start that has just passed takes no run from COUNT', async (t) => {
  const { fixture, startMs } = await start(t)
  await createTestSchedule(fixture, { spec: specOf('FREQ=DAILY;COUNT=1', format(startMs - 877)) })
  assert.deepEqual(await listFirstTimes(fixture), [format(startMs - 1_000 + 86_400_000)])
})

for (const [name, offsetMs, part] of [
  ['is rounded up', 30_123, ''],
  ['is itself the first run', 59_999, ';BYMINUTE=#'],
  ['had passed at its creation', -877, ''],
] as const) {
  test(`an export of a rule whose start ${name} keeps its times`, async (t) => {
    const { fixture, startMs } = await start(t)
    const rule = `FREQ=DAILY;COUNT=3${part.replace('#', `${new Date(startMs).getUTCMinutes()}`)}`
    const spec = specOf(rule, format(startMs + offsetMs))
    await createTestSchedule(fixture, { spec })
    await passUntil(fixture, startMs + 62_000)
    const { nextTimes } = await get(fixture)
    assert.equal(nextTimes.length, offsetMs < 0 ? 3 : 2)

    const file = await exportAllPages(fixture, {})
    assert.deepEqual(summarizeChanges(await apply(fixture, file)), ['s NONE'])
    await sendAgain(fixture, spec)
    await fixture.schedules('DeleteSchedule', { scheduleId: 's' })
    assert.deepEqual(summarizeChanges(await apply(fixture, file)), ['s CREATE'])
    assert.deepEqual((await get(fixture)).nextTimes, nextTimes)
    assert.deepEqual(await exportAllPages(fixture, {}), file)
    await apply(fixture, [{ schedule: { scheduleId: 's', spec, taskTemplate: template } }])
    assert.deepEqual((await get(fixture)).nextTimes, nextTimes)
  })
}

test('going between a file and its export skips no occurrence of a pause', async (t) => {
  const { fixture, startMs } = await start(t)
  const spec = specOf('FREQ=DAILY', format(startMs + 30_123))
  const catchup = { mode: 'CATCHUP_MODE_ALL' }
  const schedule = { scheduleId: 's', spec, taskTemplate: template, catchup }
  await createTestSchedule(fixture, schedule)
  await fixture.schedules('PauseSchedule', { scheduleId: 's' })
  await fixture.pass(40_000)
  const [exported] = (await exportAllPages(fixture, {})) as { schedule: object }[]
  for (const [index, one] of [exported?.schedule, schedule].entries()) {
    const changes = await apply(fixture, [{ schedule: { ...one, description: `${index}` } }])
    assert.deepEqual(summarizeChanges(changes), ['s UPDATE'])
    const { releasedCount } = await fixture.schedules<MessageOutputs['ResumeScheduleResponse']>(
      'ResumeSchedule',
      { scheduleId: 's', catchUp: true, validateOnly: true },
    )
    assert.equal(Number(releasedCount), 1)
  }
})

test('during an upgrade, a rule has the times that an older leader would give it', async (t) => {
  const { fixture } = await start(t)
  fixture.level = shardsSince.rulesRunAtStart - 1
  await createTestSchedule(fixture, { spec: specOf('FREQ=MONTHLY', endOfDay) })
  assert.equal(await readNextTime(fixture), '2040-02-15T23:59:59.000Z')
})

test('a start that has just passed does not run', async (t) => {
  const { fixture, startMs } = await start(t)
  await fixture.pass(200)
  await createTestSchedule(fixture, { spec: specOf('FREQ=DAILY', format(startMs + 123)) })
  assert.equal(await readNextTime(fixture), format(startMs + 86_400_000))
})

test('a schedule that 0.12.0 has stored keeps its times until its start changes', async (t) => {
  const { fixture } = await start(t)
  await createTestSchedule(fixture, { spec: monthly })
  const record = readTestSchedule(fixture)
  const february = '2040-02-15T10:00:00.000Z'
  const [outcome] = await fixture.apply({
    ...record,
    ...lifeOf(record),
    type: 'DefineSchedule',
    spec: encodeSchedule({ ...decodeSchedule(record.spec), anchorMs: Date.parse(trialEnd) }),
    nextNominalMs: Date.parse(february),
    expectedVersion: record.version,
    updatesRuns: false,
    requestHash: 0,
    lastOccurrence: undefined,
  })
  assert.ok(outcome?.ok)
  await sendAgain(fixture, monthly)
  assert.equal(await readNextTime(fixture), february)
  const extended = specOf('FREQ=MONTHLY', '2040-01-22T10:00:00.123Z')
  await update(fixture, { spec: extended }, 'spec.start_time')
  assert.equal(await readNextTime(fixture), '2040-01-22T10:00:01.000Z')
})
