// Tests intervals of whole days across an upgrade. A failure means that a daily schedule runs twice
// or not at all when leadership moves between versions, or that it shifts by an hour.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { timestampMs, type WireTimestamp } from '#engine/kernel/wire-time'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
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

test('days that are defined while an older node may lead stay 24 hours', async (t) => {
  const { fixture } = await start(t)
  fixture.allowsNewFields = false
  const { schedule } = await createTestSchedule(fixture, { spec })
  assert.equal(hoursOf(schedule.nextTimes), elapses)
  const { machine } = fixture.shard.replica
  const stored = decodeSchedule(machine.readSchedule('default/s')?.spec ?? new Uint8Array(0))
  assert.equal(stored.localDays, undefined, 'as version 0.1.0 writes it')
  fixture.allowsNewFields = true
  const told = await summary(fixture, { scheduleId: 's' })
  assert.match(told, /^every 1 day of 24 hours, counted from the start, from [^,]*$/)
  assert.equal(await change(fixture, 'description', { description: 'mornings' }), elapses)
  const endTime = { seconds: String(Date.parse('2028-01-01') / 1_000) }
  assert.equal(await change(fixture, 'spec', { spec: { ...spec, endTime } }), elapses)
  const shifted = { ...spec, intervals: [{ ...day, phase: { seconds: '60' } }] }
  assert.equal(await change(fixture, 'spec', { spec: shifted }), keepsHour, 'defined anew')
})

test('days that are defined when all nodes know it keep their hour, as they show', async (t) => {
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
  fixture.allowsNewFields = false
  assert.equal(await change(fixture, 'description', { description: 'mornings' }), keepsHour)
})

test('W is refused while an older node may lead', async (t) => {
  const { fixture } = await start(t)
  fixture.allowsNewFields = false
  const plain = { cron: ['@weekly', '0 9 * JUL WED'] }
  await createTestSchedule(fixture, { spec: plain })
  const last = { cron: ['0 9 lw * *'] }
  for (const spec of [last, { ...plain, excludeCron: ['* * 1W * *'] }]) {
    await assert.rejects(change(fixture, 'spec', { spec }), { code: 'UPGRADE_NOT_FINALIZED' })
  }
  fixture.allowsNewFields = true
  assert.equal(await change(fixture, 'spec', { spec: last }), '09 09 09 09')
})
