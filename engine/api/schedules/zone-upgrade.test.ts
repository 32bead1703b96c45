// Tests schedules whose stored times come from other time zone rules, as after an upgrade. A
// failure means that such an upgrade loses a run, or repeats one. The known faults at the end are
// the limits in docs/reference/schedule-rules.md. If one of them is gone, correct that page.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { lifeOf, type ScheduleRecord } from '#machine'
import { startAtLevel } from '../testing/run-actions.ts'
import { createTestSchedule } from '../testing/schedule-requests.ts'

/** Times are in UTC and in March 2027, as `15T09:00`. */
const parse = (time: string): number => Date.parse(`2027-03-${time}Z`)
const format = (timeMs: number): string => new Date(timeMs).toISOString().slice(8, 16)
const calendarId = 'free'
const calendarModes = ['EXCLUDE', 'NEXT_DAY', 'PREVIOUS_DAY']

async function setUp(
  t: TestContext,
  cron: string[],
  createdAt: string,
  { mode = 'EXCLUDE', timeZone = 'UTC' } = {},
) {
  const { fixture } = await startAtLevel(t)
  const calendar = (days: string[]): object => ({
    calendarId,
    days: [...days.map((day) => ({ date: `2027-03-${day}` })), { date: '2027-12-25' }],
  })
  await fixture.pass(parse(createdAt) - fixture.nowMs)
  await fixture.ask('CalendarService/CreateCalendar', { calendar: calendar(['20']) })
  await createTestSchedule(fixture, {
    spec: { cron, timeZone, calendars: [{ calendarId, mode: `CALENDAR_MODE_${mode}` }] },
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
  })
  const read = (): ScheduleRecord =>
    fixture.shard.replica.machine.readSchedule('default/s') as ScheduleRecord
  return {
    /** Stores what a leader with the old rules would have: the next time, and perhaps a run now. */
    async planByOldRules(plannedAt: string, { runsNow = false } = {}): Promise<void> {
      const { key, version, nextNominalMs } = read()
      const nowMs = parse(createdAt)
      const run = { type: 'run', nominalMs: nowMs, fireAtMs: nowMs, source: 'SCHEDULE' } as const
      const step = {
        expectedVersion: version,
        expectedNextMs: nextNominalMs,
        expectedEndMs: 0,
        items: runsNow ? [run] : [],
        settledMs: nowMs,
        nextNominalMs: parse(plannedAt),
        awaitsEnd: false,
        lookAtMs: 0,
        backlog: undefined,
      }
      const [outcome] = await fixture.apply({ type: 'StepSchedule', key, step })
      assert.equal(outcome?.ok, true)
    },
    /** Returns the times of all runs so far. */
    async passTo(time: string): Promise<string[]> {
      while (fixture.nowMs < parse(time)) {
        await fixture.pass(Math.max(0, Math.min(parse(time), read().nextNominalMs) - fixture.nowMs))
      }
      return lifeOf(read()).runs.map(format)
    },
    async update(): Promise<void> {
      await fixture.schedules('UpdateSchedule', {
        schedule: { scheduleId: 's', description: 'changed' },
        updateMask: { paths: ['description'] },
      })
    },
    async replaceCron(cron: string[]): Promise<void> {
      await fixture.schedules('UpdateSchedule', {
        schedule: { scheduleId: 's', spec: { cron, timeZone } },
        updateMask: { paths: ['spec'] },
      })
    },
    async close(...days: string[]): Promise<void> {
      const request = { calendar: calendar(days), updateMask: { paths: ['days'] } }
      await fixture.ask('CalendarService/UpdateCalendar', request)
      await fixture.replanByCalendars()
    },
  }
}

type Scene = Awaited<ReturnType<typeof setUp>>

/** Each of these makes the schedule search for its next time again. */
const events: Record<string, (scene: Scene) => Promise<void>> = {
  nothing: () => Promise.resolve(),
  'an update': (scene) => scene.update(),
  'a change of its calendar': (scene) => scene.close('21'),
  'both in turn': (scene) => scene.update().then(() => scene.close('21')),
}

for (const [name, happen] of Object.entries(events)) {
  test(`a run that new rules move into the past still happens, after ${name} (SCHEDULE-26)`, async (t) => {
    for (const mode of calendarModes) {
      for (const createdAt of ['15T08:20', '15T09:10']) {
        const scene = await setUp(t, ['0 9 * * *'], createdAt, { mode })
        await scene.planByOldRules('15T10:00')
        await scene.passTo('15T09:20')
        await happen(scene)
        const runs = await scene.passTo('16T12:00')
        assert.deepEqual(runs, ['15T10:00', '16T09:00'], `${mode}, created at ${createdAt}`)
      }
    }
  })

  test(`a run that new rules move into the future is not repeated, after ${name} (SCHEDULE-26)`, async (t) => {
    for (const mode of calendarModes) {
      const scene = await setUp(t, ['0 9 * * *'], '15T08:00', { mode })
      await scene.planByOldRules('16T08:00', { runsNow: true })
      await scene.passTo('15T08:20')
      await happen(scene)
      assert.deepEqual(await scene.passTo('16T12:00'), ['15T08:00', '16T09:00'], mode)
    }
  })

  test(`a first run that new rules move later happens once, after ${name}`, async (t) => {
    const scene = await setUp(t, ['30 7 * * *', '0 9 * * *'], '15T07:20')
    await scene.planByOldRules('15T08:00')
    await scene.passTo('15T07:45')
    await happen(scene)
    assert.deepEqual(await scene.passTo('15T23:00'), ['15T09:00'])
  })
}

test('a run that closely follows the last one survives rules that move both earlier', async (t) => {
  const scene = await setUp(t, ['0 9,10 * * *'], '15T10:00')
  await scene.planByOldRules('15T11:00', { runsNow: true })
  assert.deepEqual(await scene.passTo('16T09:30'), ['15T10:00', '15T11:00', '16T09:00'])
})

test('a run that a calendar has moved is not taken for one of other rules', async (t) => {
  // The run of the closed 20th has moved to 10:00 on the 19th, an hour after that day's own time.
  const scene = await setUp(t, ['0 9 19 * *', '0 10 20 * *'], '19T09:10', { mode: 'PREVIOUS_DAY' })
  await scene.close()
  assert.deepEqual(await scene.passTo('21T00:00'), ['20T10:00'])
})

test('a run that new rules have moved does not happen on a day that was closed since', async (t) => {
  const scene = await setUp(t, ['0 9 * * *'], '15T09:10')
  await scene.planByOldRules('15T10:00')
  await scene.close('15')
  assert.deepEqual(await scene.passTo('16T12:00'), ['16T09:00'])
})

test('a run that a calendar has moved into a daylight saving gap is not kept there', async (t) => {
  // New York skips from 02:00 to 03:00 on the 14th, so the run of the 15th moves to 03:30.
  const cron = ['30 1 14 * *', '30 2 15 * *']
  const scene = await setUp(t, cron, '14T06:40', {
    mode: 'PREVIOUS_DAY',
    timeZone: 'America/New_York',
  })
  await scene.close('15')
  await scene.close()
  assert.deepEqual(await scene.passTo('16T00:00'), ['15T06:30'])
})

test('a midnight run that new rules move later is not repeated', async (t) => {
  const scene = await setUp(t, ['0 0 * * *'], '14T23:00', { mode: 'PREVIOUS_DAY' })
  await scene.planByOldRules('15T23:00', { runsNow: true })
  assert.deepEqual(await scene.passTo('16T12:00'), ['14T23:00', '16T00:00'])
})

test('an update goes on with the next time if the shift could have either direction', async (t) => {
  const scene = await setUp(t, ['0 1-23/2 * * *'], '15T10:00')
  await scene.planByOldRules('15T12:00', { runsNow: true })
  await scene.update()
  assert.deepEqual(await scene.passTo('15T14:00'), ['15T10:00', '15T11:00', '15T13:00'])
})

test('known fault: new zone rules can add a run if the times are an hour apart', async (t) => {
  // By the old rules, the day's two runs were at 08:00 and 09:00.
  const scene = await setUp(t, ['0 9,10 * * *'], '15T08:00')
  await scene.planByOldRules('15T09:00', { runsNow: true })
  assert.deepEqual(await scene.passTo('15T23:00'), ['15T08:00', '15T09:00', '15T10:00'])
})

test('known fault: zone rules that move a run by half an hour can drop it', async (t) => {
  const scene = await setUp(t, ['0 9 * * *'], '15T09:10')
  await scene.planByOldRules('15T09:30')
  assert.deepEqual(await scene.passTo('16T12:00'), ['16T09:00'])
})

test('known fault: zone rules that move the last run but not the next can repeat it', async (t) => {
  const scene = await setUp(t, ['0 9 * * *'], '15T08:00')
  await scene.planByOldRules('16T09:00', { runsNow: true })
  await scene.passTo('15T08:20')
  await scene.update()
  assert.deepEqual(await scene.passTo('15T23:00'), ['15T08:00', '15T09:00'])
})

test("known fault: a new spec between a run's old and new time repeats the run", async (t) => {
  const scene = await setUp(t, ['0 9 * * *'], '15T08:00')
  await scene.planByOldRules('16T08:00', { runsNow: true })
  await scene.passTo('15T08:20')
  await scene.replaceCron(['0 9 * * 1-5'])
  assert.deepEqual(await scene.passTo('15T23:00'), ['15T08:00', '15T09:00'])
})

test('known fault: new zone rules can open the closed day after the planned run', async (t) => {
  const listRuns = async (createdAt: string, plannedAt: string): Promise<string[]> => {
    const scene = await setUp(t, ['0 9,17 * * *'], createdAt, { mode: 'PREVIOUS_DAY' })
    await scene.planByOldRules(plannedAt, { runsNow: true })
    return await scene.passTo('20T23:00')
  }
  assert.deepEqual(await listRuns('19T09:00', '19T17:00'), ['19T09:00', '19T17:00'])
  const shifted = await listRuns('19T08:00', '19T16:00')
  assert.deepEqual(shifted, ['19T08:00', '19T17:00', '20T09:00', '20T17:00'])
})
