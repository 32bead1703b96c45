// Gives the schedule `s` of a ScheduleFixture other time zone rules. A process has only one version
// of the zone data, so real zones stand in for the versions of one zone: the stored definition gets
// another zone's name, and everything that the previous leader has planned stays as it is.

import assert from 'node:assert/strict'
import { decodeSchedule, encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { lifeOf, type ScheduleRecord } from '#machine'
import type { ScheduleFixture } from './schedule-fixture.ts'

export function readTestSchedule(fixture: ScheduleFixture): ScheduleRecord {
  return fixture.shard.replica.machine.readSchedule('default/s') ?? assert.fail('s is missing')
}

export async function changeZoneRules(fixture: ScheduleFixture, timeZone: string): Promise<void> {
  const schedule = readTestSchedule(fixture)
  const { key, version, template, nextNominalMs } = schedule
  const { skippedSpec, policy, settledMs, awaitsEnd, zoneOffsets } = lifeOf(schedule)
  const stored = decodeSchedule(schedule.spec)
  const spec = stored.message.spec && { ...stored.message.spec, timeZone }
  const [outcome] = await fixture.apply({
    type: 'DefineSchedule',
    key,
    expectedVersion: version,
    requestHash: 0,
    spec: encodeSchedule({ ...stored, message: { ...stored.message, spec } }),
    template,
    skippedSpec,
    policy,
    settledMs,
    nextNominalMs,
    awaitsEnd,
    zoneOffsets,
    updatesRuns: false,
  })
  assert.equal(outcome?.ok, true)
}

/** Advances the clock, and lets the leader see each planned time punctually. */
export async function passUntil(fixture: ScheduleFixture, untilMs: number): Promise<void> {
  while (fixture.nowMs < untilMs) {
    const dueMs = readTestSchedule(fixture).nextNominalMs || untilMs
    await fixture.pass(Math.max(0, Math.min(untilMs, dueMs) - fixture.nowMs))
  }
}
