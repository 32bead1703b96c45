// Tests how a deleted schedule is created again. A failure means that it comes back with other
// times, so that a backfill would not recognise its earlier runs.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { hasCount } from '#engine/api/schedules/portable-spec'
import type { ScheduleFixture } from '#engine/api/testing/schedule-fixture'
import { at, createTestSchedule, get, start } from '#engine/api/testing/schedule-requests'
import { passUntil, readTestSchedule } from '#engine/api/testing/zone-rules'
import { timestampMs } from '#engine/kernel/wire-time'
import { encodeSchedule } from '#engine/shard/codec/record-codec'
import { temporaryStore } from '#engine/testing/solo-shard'
import type { ScheduleRecord } from '#machine'
import type { MessageOutputs } from '#proto'
import { keys } from '#storage'
import { PastSchedules } from './past-schedules.ts'
import { RemovalLog } from './removal-log.ts'
import { ReplayedShard } from './replayed-shard.ts'
import { TaskSelection } from './task-selection.ts'

test('a rule whose start was rounded up comes back with the same times', (t) =>
  checkSameTimes(t, (nowMs) => nowMs + 5_123))

test('so does one whose first run is at the end of a day', (t) =>
  checkSameTimes(t, () => Date.parse('2040-01-15T23:59:59.999Z')))

test('so does one that has run at a start with milliseconds', (t) =>
  checkSameTimes(t, (nowMs) => nowMs + 59_999, ruleOfMinute))

test('with COUNT, it gains no run, and no first time that a backfill would take for new', (t) =>
  checkSameTimes(
    t,
    (nowMs) => nowMs + 59_999,
    (nowMs) => `${ruleOfMinute(nowMs)};COUNT=3`,
  ))

test('with COUNT, it gains no run if its start passed while it was deleted', async (t) => {
  const { fixture, startMs } = await start(t)
  const spec = { rrules: [`${ruleOfMinute(startMs)};COUNT=3`], startTime: at(startMs + 59_999) }
  await createTestSchedule(fixture, { spec })
  const deleted = structuredClone(readTestSchedule(fixture))
  await passUntil(fixture, startMs + 62_000)

  await undelete(t, fixture, deleted, startMs + 62_000)
  assert.deepEqual((await get(fixture, 'again')).nextTimes, (await get(fixture)).nextTimes)
  const [missed] = await listFirstTimes(fixture, 'again', startMs)
  assert.equal(timestampMs(missed), startMs + 59_000, 'a backfill finds the missed run')
})

/** Such a rule has no whole second left after 59.999, so its start cannot be rounded up. */
const ruleOfMinute = (ms: number): string => `FREQ=DAILY;BYMINUTE=${new Date(ms).getUTCMinutes()}`

async function checkSameTimes(
  t: TestContext,
  chooseStart: (nowMs: number) => number,
  chooseRule: (nowMs: number) => string = () => 'FREQ=DAILY',
): Promise<void> {
  const { fixture, startMs } = await start(t)
  const spec = { rrules: [chooseRule(startMs)], startTime: at(chooseStart(startMs)) }
  await createTestSchedule(fixture, { spec })
  await passUntil(fixture, startMs + 62_000)

  await undelete(t, fixture, readTestSchedule(fixture), startMs + 62_000)
  assert.deepEqual((await get(fixture, 'again')).nextTimes, (await get(fixture)).nextTimes)
  const lostCount = hasCount(spec) ? 1 : 0
  assert.deepEqual(
    await listFirstTimes(fixture, 'again', startMs),
    (await listFirstTimes(fixture, 's', startMs)).slice(lostCount),
  )
}

/** Puts the record back as the schedule `again`. */
async function undelete(
  t: TestContext,
  fixture: ScheduleFixture,
  record: ScheduleRecord,
  nowMs: number,
): Promise<void> {
  const id = 1 as RaftGroupId
  const store = await temporaryStore(t)
  const batch = store.batch()
  batch.put(keys.scheduleKey(id, record.key), Buffer.from(encodeSchedule(record)))
  await store.write(batch)
  const selection = new TaskSelection('default', {}, 0)
  const log = new RemovalLog(id, fixture.shard.replica.machine, selection, () => {})
  const shard = new ReplayedShard(id, { state: store, removed: store }, log, true)
  const past = new PastSchedules(new Map([[id, shard]]))
  const [candidate = assert.fail()] = past.listCandidates(new Map([[record.key, id]]))
  const schedule = past.buildSchedule(candidate, nowMs)
  await createTestSchedule(fixture, { ...schedule, scheduleId: 'again' })
}

async function listFirstTimes(fixture: ScheduleFixture, scheduleId: string, fromMs: number) {
  const { times } = await fixture.schedules<MessageOutputs['ListScheduleMatchingTimesResponse']>(
    'ListScheduleMatchingTimes',
    { scheduleId, startTime: at(fromMs), count: 3 },
  )
  return times.map(({ nominalTime }) => nominalTime)
}
