// Plays random holidays, backfills, pauses and outages on a schedule whose calendar moves its runs.
// A failure means that a backfill has repeated a payout, left one out, or counted wrongly.
//
// The schedule has times on Wednesdays, and perhaps on Thursdays. Holidays fall between Tuesday and
// Friday, so a run stays in its week. The model remembers which run stands for each of these times.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { timestampMs } from '#engine/kernel/wire-time'
import { latestLevel } from '#machine'
import { runId, runOperation, startAtLevel } from './run-actions.ts'
import type { ScheduleFixture } from './schedule-fixture.ts'
import { at, createTestSchedule, type Page } from './schedule-requests.ts'

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const weekMs = 7 * dayMs
const actionsPerCase = 70
/** At this level, runs do not yet store the times that they stand for. */
const levelWithoutListedTimes = 14
const scheduleId = 's'
const calendarId = 'bank'

const iso = (timeMs: number): string => new Date(timeMs).toISOString()
/** Returns the start of the week, on Monday. */
const weekOf = (timeMs: number): number => timeMs - ((timeMs + 3 * dayMs) % weekMs)

interface World {
  readonly prng: Prng
  fixture: ScheduleFixture
  /** A closed day moves its times by this much. */
  readonly shiftMs: number
  /** The schedule's times within a week, before the calendar moves them. */
  readonly offsetsMs: readonly number[]
  readonly hasTwoDays: boolean
  readonly holidays: Set<number>
  /** The nominal time of each known run, and the times that it stands for. */
  readonly runs: Map<number, number[]>
  /** The runs of which only an outcome is left. */
  readonly deleted: Set<number>
  isPaused: boolean
}

type Action = (world: World) => Promise<unknown>

const actions: readonly (readonly [number, Action])[] = [
  [10, pass],
  [2, outage],
  [10, changeHolidays],
  [7, backfill],
  [3, pauseOrResume],
  [1, describeIt],
  [1, deleteRun],
  [1, copyRun],
  [1, restart],
  [1, upgrade],
]

/** Lets a few hours or days pass, and wakes the leader at each of the schedule's hours. */
async function pass(world: World): Promise<void> {
  const { prng, fixture } = world
  for (let left = prng.pick([1, 2, 3, 6, 12]); left > 0; left -= 1) await fixture.pass(8 * hourMs)
}

function outage({ prng, fixture }: World): Promise<void> {
  return fixture.pass(prng.pick([2, 5, 16]) * dayMs)
}

async function changeHolidays(world: World): Promise<void> {
  const { prng, fixture, holidays } = world
  // If two days can merge, the model cannot tell what a run stands for after a last-minute change.
  if (world.hasTwoDays && world.isPaused) return
  const weeks = prng.pick(world.hasTwoDays ? [-3, -2, 2, 2] : [-2, -1, 0, 0, 0, 1])
  for (const weekday of [1, 2, 3, 4]) {
    const day = weekOf(fixture.nowMs) + weeks * weekMs + weekday * dayMs
    if (prng.pick([true, false])) holidays.add(day)
    else holidays.delete(day)
  }
  const days = [...holidays].map((day) => ({ date: iso(day).slice(0, 10) }))
  const updateMask = { paths: ['days'] }
  await fixture.ask('CalendarService/UpdateCalendar', {
    calendar: { calendarId, days },
    updateMask,
  })
  // The next action may come before the background job has seen the change.
  if (prng.range(0, 4) > 0) await fixture.replanByCalendars()
}

async function backfill(world: World): Promise<void> {
  const { prng, fixture } = world
  // Only a finalized cluster keeps the schedule from repeating a time that was backfilled ahead.
  const isAhead = fixture.level === latestLevel && prng.range(0, 3) > 0
  if (!isAhead && world.isPaused) return
  const untilMs =
    (isAhead ? fixture.nowMs : weekOf(fixture.nowMs)) - prng.pick([0, 0, 0, 4]) * dayMs
  const fromMs = untilMs - prng.range(1, 25) * dayMs
  const request = {
    scheduleId,
    startTime: at(fromMs),
    endTime: at(untilMs),
    maxPerSecond: 1_000,
    newestFirst: prng.pick([true, false]),
  }
  const start = (more: object) =>
    runOperation(fixture, 'ScheduleService/BackfillSchedule', { ...request, ...more })
  // A day that was opened after it had passed has no record, so it needs force.
  const { totalCount, notes } = await start({ dryRun: true, force: true })
  const count = Number(totalCount)
  const force = notes.some(({ code }) => code === 'MAY_HAVE_RUN')
  if (force) await assert.rejects(fixture.schedules('BackfillSchedule', request), /cannot tell/)
  const done = await start({ maxAffected: Math.max(count, 1), force })
  assert.equal(done.state, 'OPERATION_STATE_SUCCEEDED')
  const added = await findNewRuns(world)
  assert.deepEqual([added.length, Number(done.succeededCount)], [count, count], 'the dry run holds')
  assert.ok(added.every((timeMs) => timeMs >= fromMs && timeMs < untilMs))
  const covered = [...world.runs.values()].flat()
  for (let week = weekOf(fromMs - 1) + weekMs; week + weekMs <= untilMs; week += weekMs) {
    for (const timeMs of world.offsetsMs.map((offsetMs) => week + offsetMs)) {
      // Times that move to the same instant are one run, whichever of them it was made for.
      const isMerged = world.hasTwoDays && world.runs.has(move(world, timeMs))
      assert.ok(covered.includes(timeMs) || isMerged, `${iso(timeMs)} has no run`)
    }
  }
}

async function pauseOrResume(world: World): Promise<void> {
  world.isPaused = !world.isPaused
  const request = { scheduleId, catchUp: world.prng.pick([true, false]) }
  await world.fixture.schedules(world.isPaused ? 'PauseSchedule' : 'ResumeSchedule', request)
}

function describeIt({ prng, fixture }: World): Promise<unknown> {
  const schedule = { scheduleId, description: `d${prng.range(0, 9)}` }
  return fixture.schedules('UpdateSchedule', { schedule, updateMask: { paths: ['description'] } })
}

function pickRetainedRun({ prng, runs, deleted }: World): number | undefined {
  const retained = [...runs.keys()].filter((nominalMs) => !deleted.has(nominalMs))
  return retained.length === 0 ? undefined : prng.pick(retained)
}

/** Without outcomes, a time whose run has been removed can be backfilled again with force. */
async function deleteRun(world: World): Promise<void> {
  const { fixture, runs, deleted } = world
  const nominalMs = pickRetainedRun(world)
  if (nominalMs === undefined) return
  await fixture.ask('TaskService/DeleteTask', { taskId: runId(nominalMs), force: true })
  if (fixture.level === latestLevel) deleted.add(nominalMs)
  else runs.delete(nominalMs)
}

/** A copy repeats a run on purpose, and changes nothing for a backfill. */
async function copyRun(world: World): Promise<void> {
  const { fixture } = world
  const nominalMs = pickRetainedRun(world)
  if (nominalMs === undefined) return
  const taskId = runId(nominalMs)
  await fixture.ask('TaskService/CancelTask', { taskId })
  await fixture.ask('TaskService/RerunTask', { taskId, force: true })
}

async function restart(world: World): Promise<void> {
  world.fixture = await world.fixture.restart({ flush: world.prng.pick([true, false]) })
}

async function upgrade({ fixture }: World): Promise<void> {
  fixture.level = latestLevel
  await fixture.apply({ type: 'RaiseLevel', level: latestLevel })
}

function move({ holidays, shiftMs }: World, listedMs: number): number {
  let timeMs = listedMs
  while (holidays.has(timeMs - (timeMs % dayMs))) timeMs += shiftMs
  return timeMs
}

/** Adds the new runs to the model, and checks that each stands for a time that had no run. */
async function findNewRuns(world: World): Promise<number[]> {
  const { fixture, runs, offsetsMs, hasTwoDays } = world
  const { tasks } = await fixture.schedules<Page>('ListOccurrences', { scheduleId, pageSize: 500 })
  for (const nominalMs of world.deleted) {
    const record = fixture.shard.replica.machine.readTask(`default/${runId(nominalMs)}`)
    assert.notEqual(record?.origin?.run?.source, 'BACKFILL', `${iso(nominalMs)} runs again`)
  }
  const added = tasks
    .filter(({ state }) => state !== 'TASK_STATE_SKIPPED')
    .map(({ nominalTime }) => timestampMs(nominalTime) ?? 0)
    .filter((nominalMs) => !runs.has(nominalMs))
  for (const nominalMs of added) {
    const covered = [...runs.values()].flat()
    const open = offsetsMs
      .map((offsetMs) => weekOf(nominalMs) + offsetMs)
      .filter((timeMs) => timeMs % dayMs === nominalMs % dayMs && !covered.includes(timeMs))
      .filter((timeMs) => !hasTwoDays || move(world, timeMs) === nominalMs)
    assert.ok(open.length > 0, `the run of ${iso(nominalMs)} repeats another`)
    runs.set(nominalMs, open)
  }
  return added
}

export async function playCalendarRepairs(t: TestContext, seed: number): Promise<void> {
  for (const mode of ['PREVIOUS_DAY', 'NEXT_DAY'] as const) await play(t, seed, mode)
}

async function play(t: TestContext, seed: number, mode: string): Promise<void> {
  const prng = createPrng(seed)
  const hasTwoDays = prng.range(0, 3) === 0
  // An older run does not say whether it stands for one day or for two.
  const level = hasTwoDays ? latestLevel : prng.pick([levelWithoutListedTimes, latestLevel])
  const { fixture } = await startAtLevel(t, level)
  fixture.level = level
  // The clock moves from 01:00 in steps of eight hours.
  await fixture.pass(weekOf(fixture.nowMs) + weekMs + hourMs - fixture.nowMs)
  const weekdays = hasTwoDays ? [3, 4] : [3]
  // Before the upgrade, closing a day between its two runs repeats the first (SCHEDULE-21).
  const hours = level === latestLevel ? prng.pick([[9], [9, 17], [9, 17]]) : [9]
  await fixture.ask('CalendarService/CreateCalendar', { calendar: { calendarId } })
  await createTestSchedule(fixture, {
    spec: {
      cron: [`0 ${hours.join()} * * ${weekdays.join()}`],
      calendars: [{ calendarId, mode: `CALENDAR_MODE_${mode}` }],
    },
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
    catchup: { mode: `CATCHUP_MODE_${prng.pick(['SKIP', 'ONCE', 'ALL'])}` },
    retention: { maxAge: { seconds: (366 * dayMs) / 1_000 } },
  })
  const world: World = {
    prng,
    fixture,
    shiftMs: mode === 'NEXT_DAY' ? dayMs : -dayMs,
    offsetsMs: weekdays.flatMap((day) => hours.map((hour) => (day - 1) * dayMs + hour * hourMs)),
    hasTwoDays,
    holidays: new Set(),
    runs: new Map(),
    deleted: new Set(),
    isPaused: false,
  }
  const weighted = actions.flatMap(([weight, act]) => Array.from({ length: weight }, () => act))
  const done: string[] = []
  try {
    for (let count = 0; count < actionsPerCase; count += 1) {
      const act = prng.pick(weighted)
      done.push(`${act.name} at ${iso(world.fixture.nowMs).slice(5, 13)}`)
      await act(world)
      await world.fixture.lead()
      await findNewRuns(world)
    }
  } catch (error) {
    throw new Error(`SEED=${seed}, ${mode}, after ${done.slice(-12).join(', ')}`, { cause: error })
  }
}
