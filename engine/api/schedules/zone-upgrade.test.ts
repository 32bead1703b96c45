// Tests schedules whose stored times come from other time zone rules, as after an upgrade. A
// failure means that such an upgrade loses a run, or repeats one. In the first half, the times
// were stored without their offsets, as below feature level 17, so the shift has to be inferred.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { timestampMs } from '#engine/kernel/wire-time'
import { latestLevel, lifeOf, type ScheduleRecord } from '#machine'
import { startAtLevel } from '../testing/run-actions.ts'
import { createTestSchedule, get } from '../testing/schedule-requests.ts'
import { changeZoneRules, passUntil, readTestSchedule } from '../testing/zone-rules.ts'

/** Times are in UTC and in March 2027, as `15T09:00`. */
const parse = (time: string): number => Date.parse(`2027-03-${time}Z`)
const format = (timeMs: number): string => new Date(timeMs).toISOString().slice(8, 16)
/** This zone has the times of UTC, but unlike UTC it could get other rules. */
const likeUtc = 'Atlantic/Reykjavik'
const calendarId = 'free'
const calendarModes = ['EXCLUDE', 'NEXT_DAY', 'PREVIOUS_DAY']

async function setUp(
  t: TestContext,
  cron: string[],
  createdAt: string,
  { mode = 'EXCLUDE', timeZone = likeUtc, level = latestLevel } = {},
) {
  const { fixture } = await startAtLevel(t, level)
  fixture.level = level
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
  const read = (): ScheduleRecord => readTestSchedule(fixture)
  return {
    /** Gives the schedule's zone the rules of another. */
    upgrade(rules: string = likeUtc): Promise<void> {
      timeZone = rules
      return changeZoneRules(fixture, rules)
    },
    async finalize(): Promise<void> {
      fixture.level = latestLevel
      await fixture.apply({ type: 'RaiseLevel', level: latestLevel })
    },
    readOffsets: (): unknown => lifeOf(read()).zoneOffsets,
    async listNextTimes(): Promise<string[]> {
      const { nextTimes } = await get(fixture)
      return nextTimes.slice(0, 3).map((time) => format(timestampMs(time) ?? 0))
    },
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
      await passUntil(fixture, parse(time))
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
  test(`a run that new rules move into the past still happens, after ${name} (SCHEDULE-30)`, async (t) => {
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

  test(`a run that new rules move into the future is not repeated, after ${name} (SCHEDULE-30)`, async (t) => {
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

// ------------------------------------------------------------------ with offsets (SCHEDULE-26)

/** The old rules are an hour ahead of the new ones, so the new rules move every time later. */
const anHourAhead = 'Africa/Lagos'

test('new zone rules add no run if the times are an hour apart', async (t) => {
  const scene = await setUp(t, ['0 9,10 * * *'], '15T07:00', { timeZone: anHourAhead })
  await scene.passTo('15T08:20')
  await scene.upgrade()
  assert.deepEqual(await scene.passTo('15T23:00'), ['15T08:00', '15T10:00'])
})

test('times that new rules move onto earlier runs keep their order and distance', async (t) => {
  const scene = await setUp(t, ['0 9,10,11 * * *'], '15T07:00')
  await scene.passTo('15T09:20')
  await scene.upgrade(anHourAhead)
  assert.deepEqual(await scene.listNextTimes(), ['15T10:00', '15T11:00', '16T08:00'])
  assert.deepEqual(await scene.passTo('16T08:30'), ['15T09:00', '15T10:00', '15T11:00', '16T08:00'])
})

test('zone rules that move a run by half an hour do not drop it', async (t) => {
  const scene = await setUp(t, ['0 9 * * *'], '15T03:10', { timeZone: 'Asia/Kolkata' })
  await scene.upgrade('Asia/Dhaka')
  assert.deepEqual(await scene.passTo('16T12:00'), ['15T03:30', '16T03:00'])
})

test('zone rules that move the last run but not the next do not repeat it', async (t) => {
  // New York's offset becomes that of Puerto Rico on the 14th.
  const scene = await setUp(t, ['0 9 * * *'], '13T12:00', { timeZone: 'America/Puerto_Rico' })
  await scene.passTo('13T13:20')
  await scene.upgrade('America/New_York')
  await scene.update()
  assert.deepEqual(await scene.passTo('14T23:00'), ['13T13:00', '14T13:00'])
})

test("a new spec between a run's old and new time repeats nothing, and adds what it names", async (t) => {
  const listRuns = async (cron: string): Promise<string[]> => {
    const scene = await setUp(t, ['0 9 * * *'], '15T07:00', { timeZone: anHourAhead })
    await scene.passTo('15T08:20')
    await scene.upgrade()
    await scene.replaceCron([cron])
    return await scene.passTo('16T12:00')
  }
  assert.deepEqual(await listRuns('0 9 * * 1-5'), ['15T08:00', '16T09:00'])
  assert.deepEqual(await listRuns('30 8 * * *'), ['15T08:00', '15T08:30', '16T08:30'])
})

test('new zone rules leave the closed day after the planned run closed', async (t) => {
  const options = { mode: 'PREVIOUS_DAY', timeZone: anHourAhead }
  const scene = await setUp(t, ['0 9,17 * * *'], '19T07:00', options)
  await scene.passTo('19T08:20')
  await scene.upgrade()
  assert.deepEqual(await scene.passTo('20T23:00'), ['19T08:00', '19T17:00'])
})

test('a run is not taken for a moved one whose instant the new rules give it', async (t) => {
  // The run at 23:00 on the 19th also stands for the closed 20th, whose 23:00 becomes midnight.
  const scene = await setUp(t, ['0 0,23 * * *'], '19T22:00', { mode: 'PREVIOUS_DAY' })
  await scene.passTo('19T23:20')
  await scene.upgrade(anHourAhead)
  await scene.close('20', '25')
  assert.deepEqual(await scene.passTo('21T12:00'), ['19T23:00', '20T23:00'])
})

test('a schedule that runs every hour does not stop for new zone rules', async (t) => {
  const scene = await setUp(t, ['0 * * * *'], '15T07:30', { timeZone: anHourAhead })
  await scene.passTo('15T08:20')
  await scene.upgrade()
  assert.deepEqual(await scene.passTo('15T10:30'), ['15T08:00', '15T09:00', '15T10:00'])
})

test('offsets are stored from feature level 17 on, beginning with the next run', async (t) => {
  const scene = await setUp(t, ['0 9 * * *'], '14T07:00', { timeZone: anHourAhead, level: 16 })
  await scene.passTo('14T12:00')
  assert.equal(scene.readOffsets(), undefined)
  await scene.finalize()
  await scene.passTo('15T12:00')
  assert.deepEqual(scene.readOffsets(), [{ settledOffsetMs: 3_600_000, nextOffsetMs: 3_600_000 }])
})
