// If this breaks: an expression copied from elsewhere is taken for other days, or a schedule that
// was taken before can not be changed any more.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeSchedule, encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { lifeOf } from '#machine'
import { get, make, start } from '../testing/schedule-requests.ts'

const quartz = '0 0 9 ? * 2-6'

test('weekdays that can be read in two ways are refused, not where they stand', async (t) => {
  const { fixture } = await start(t)
  const refused = /schedule\.spec\.cron\[0\]: day of week "2-6": is MON-FRI in Quartz/
  await assert.rejects(make(fixture, { spec: { cron: [quartz] } }), refused)
  const asked = fixture.schedules('ListScheduleMatchingTimes', { spec: { cron: [quartz] } })
  await assert.rejects(asked, /spec\.cron\[0\]: day of week "2-6"/)
  await make(fixture, { spec: { cron: ['0 0 9 ? * TUE-SAT'] } })
  // As an older build took it.
  const { machine } = fixture.shard.replica
  const schedule = machine.readSchedule('default/s')
  assert.ok(schedule !== undefined)
  const stored = decodeSchedule(schedule.spec)
  const { spec } = stored.message
  assert.ok(spec !== null)
  const message = { ...stored.message, spec: { ...spec, cron: [quartz] } }
  const { key, version: expectedVersion, template, nextNominalMs } = schedule
  const { policy, settledMs } = lifeOf(schedule)
  await fixture.apply({
    type: 'DefineSchedule',
    ...{ key, expectedVersion, template, nextNominalMs, policy, settledMs },
    spec: encodeSchedule({ ...stored, message }),
    skippedSpec: new Uint8Array(0),
    awaitsEnd: false,
    updatesRuns: false,
    requestHash: 0,
  })
  const change = { scheduleId: 's', description: 'mornings' }
  await fixture.schedules('UpdateSchedule', {
    schedule: change,
    updateMask: { paths: ['description'] },
  })
  const { description, spec: kept } = await get(fixture)
  assert.deepEqual([description, kept.cron], ['mornings', [quartz]])
})
