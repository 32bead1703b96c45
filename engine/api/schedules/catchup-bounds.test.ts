// Tests the default bounds of the catch-up mode ALL. A failure means that such a schedule loses runs
// in a long outage, or that sending an unchanged definition again changes or refuses it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toDuration } from '#engine/kernel/wire-time'
import { lifeOf } from '#machine'
import { apply, summarizeChanges } from '../testing/config-fixture.ts'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { createTestSchedule, get, start, template } from '../testing/schedule-requests.ts'
import { readTestSchedule } from '../testing/zone-rules.ts'

const hourMs = 3_600_000
const all = { mode: 'CATCHUP_MODE_ALL' }
const hourly = { scheduleId: 's', spec: { cron: ['0 * * * *'] }, taskTemplate: template }
const widest = [366 * 24 - 1, 10_000]

/** Returns the window in hours, and the number of runs. */
function readBounds(fixture: ScheduleFixture): number[] {
  const { policy } = lifeOf(readTestSchedule(fixture))
  return [policy.catchupWindowMs / hourMs, policy.catchupRunsMax]
}

async function applyFile(fixture: ScheduleFixture, schedule: object): Promise<string[]> {
  return summarizeChanges(await apply(fixture, [{ schedule: { ...hourly, ...schedule } }]))
}

test('all hourly runs follow an outage of five days', async (t) => {
  const { fixture } = await start(t)
  await createTestSchedule(fixture, { ...hourly, catchup: all })
  assert.deepEqual(readBounds(fixture), widest)
  await fixture.pass(120 * hourMs)
  const { stats } = await get(fixture)
  assert.deepEqual([stats.runningCount + stats.bufferedCount, stats.skipped], [120, []])
})

test('the stored window does not depend on the start deadline', async (t) => {
  const { fixture } = await start(t)
  const withDeadline = (hours: number, catchup: object = all): object => ({
    catchup,
    taskTemplate: { ...template, startDeadline: toDuration(hours * hourMs) },
  })
  for (const hours of [6, 24, 48]) {
    await applyFile(fixture, withDeadline(hours))
    assert.deepEqual(readBounds(fixture), widest)
    assert.deepEqual(await applyFile(fixture, withDeadline(hours)), ['s NONE'])
  }
  await applyFile(fixture, withDeadline(48, { ...all, window: toDuration(hourMs) }))
  assert.deepEqual(readBounds(fixture), [1, 10_000])
  await applyFile(fixture, { catchup: all })
  assert.deepEqual(readBounds(fixture), widest)
})

test('a schedule with the defaults of 0.12.0 keeps them when it is sent again', async (t) => {
  const { fixture } = await start(t)
  const catchup = { ...all, window: toDuration(24 * hourMs), maxCatchupRuns: 100 }
  await createTestSchedule(fixture, { ...hourly, catchup })
  const again = await createTestSchedule(
    fixture,
    { ...hourly, catchup: all },
    { allowExisting: true },
  )
  assert.equal(again.existing, true)
  assert.deepEqual(await applyFile(fixture, { catchup: all }), ['s NONE'])
  assert.deepEqual(await applyFile(fixture, { catchup: all, description: 'new' }), ['s UPDATE'])
  assert.deepEqual(readBounds(fixture), [24, 100])
})

test('a change of the mode changes the default bounds, and keeps chosen ones', async (t) => {
  const { fixture } = await start(t)
  await createTestSchedule(fixture, hourly)
  const update = async (catchup: object, ...fields: string[]): Promise<number[]> => {
    const updateMask = { paths: fields.map((field) => `catchup.${field}`) }
    await fixture.schedules('UpdateSchedule', {
      schedule: { scheduleId: 's', catchup },
      updateMask,
    })
    return readBounds(fixture)
  }
  assert.deepEqual(await update(all, 'mode'), widest)
  assert.deepEqual(await update({ mode: 'CATCHUP_MODE_ONCE' }, 'mode'), [24, 100])
  await update({ window: toDuration(hourMs) }, 'window')
  assert.deepEqual(
    await update({ ...all, maxCatchupRuns: 100 }, 'mode', 'max_catchup_runs'),
    [1, 100],
  )
})
