// Tests intervals of whole days. A failure means that a daily schedule shifts by an hour, either
// when the clocks change or because version 0.1.0 has stored it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { timestampMs, type WireTimestamp } from '#engine/kernel/wire-time'
import { decodeSchedule, encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { lifeOf } from '#machine'
import { iso } from '../tasks/reads/task-explain.ts'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { createTestSchedule, start, type ScheduleResponse } from '../testing/schedule-requests.ts'

const day = { every: { seconds: '86400' }, anchor: 'INTERVAL_ANCHOR_START' }
// Two days before the clocks go forward in Berlin.
const startTime = { seconds: String(Date.parse('2027-03-26T09:00+01:00') / 1_000) }
const spec = { intervals: [day], timeZone: 'Europe/Berlin', startTime }
const keepsHour = '08 08 07 07'
const elapses = '08 08 08 08'

/** The hours in UTC of the first days. */
function hoursOf(times: readonly WireTimestamp[]): string {
  const hours = times.map((time) => iso(timestampMs(time) ?? 0).slice(11, 13))
  return hours.slice(0, 4).join(' ')
}

async function change(fixture: ScheduleFixture, field: string, schedule: object): Promise<string> {
  const request = { schedule: { scheduleId: 's', ...schedule }, updateMask: { paths: [field] } }
  const changed = await fixture.schedules<{ schedule: ScheduleResponse }>('UpdateSchedule', request)
  return hoursOf(changed.schedule.nextTimes)
}

async function summary(fixture: ScheduleFixture, of: object): Promise<string> {
  return (await fixture.schedules<{ summary: string }>('ExplainSchedule', of)).summary
}

test('days that version 0.1.0 has stored stay 24 hours until they are defined anew', async (t) => {
  const { fixture } = await start(t)
  await createTestSchedule(fixture, { spec })
  const record = fixture.shard.replica.machine.readSchedule('default/s') ?? assert.fail()
  const [outcome] = await fixture.apply({
    ...record,
    ...lifeOf(record),
    type: 'DefineSchedule',
    spec: encodeSchedule({ ...decodeSchedule(record.spec), localDays: false }),
    expectedVersion: record.version,
    updatesRuns: false,
    requestHash: 0,
    lastOccurrence: undefined,
  })
  assert.ok(outcome?.ok)
  const told = await summary(fixture, { scheduleId: 's' })
  assert.match(told, /^every 1 day of 24 hours, counted from the start, from [^,]*$/)
  assert.equal(await change(fixture, 'description', { description: 'mornings' }), elapses)
  const endTime = { seconds: String(Date.parse('2028-01-01') / 1_000) }
  assert.equal(await change(fixture, 'spec', { spec: { ...spec, endTime } }), elapses)
  const shifted = { ...spec, intervals: [{ ...day, phase: { seconds: '60' } }] }
  assert.equal(await change(fixture, 'spec', { spec: shifted }), keepsHour, 'defined anew')
})

test('new days keep their hour, as they show', async (t) => {
  const { fixture } = await start(t)
  const preview = await fixture.schedules<{ times: { nominalTime: WireTimestamp }[] }>(
    'ListScheduleMatchingTimes',
    { spec, count: 4 },
  )
  assert.equal(hoursOf(preview.times.map(({ nominalTime }) => nominalTime)), keepsHour)
  const { schedule } = await createTestSchedule(fixture, { spec })
  assert.equal(hoursOf(schedule.nextTimes), keepsHour)
  const told = /^every 1 day at the same local time, .*, Europe\/Berlin$/
  assert.match(await summary(fixture, { scheduleId: 's' }), told)
  assert.match(await summary(fixture, { schedule: { spec } }), told)
  assert.equal(await change(fixture, 'description', { description: 'mornings' }), keepsHour)
})

test('a schedule can run on the last weekday of each month', async (t) => {
  const { fixture } = await start(t)
  await createTestSchedule(fixture, { spec })
  const last = { cron: ['0 9 lw * *'] }
  assert.equal(await change(fixture, 'spec', { spec: last }), '09 09 09 09')
})
