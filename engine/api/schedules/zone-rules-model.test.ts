// Plays random schedules under leaders whose time zone rules differ, with updates, calendar changes,
// pauses and outages in between, and compares the runs with a naive list of local times. A failure
// means that an upgrade or a failover can lose a run, repeat one, or start one early (SCHEDULE-26).
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { toDuration } from '#engine/kernel/wire-time'
import { zoneOf } from '#engine/schedule/index'
import { lifeOf } from '#machine'
import { listSeeds } from '#seeds'
import { startAtLevel } from '../testing/run-actions.ts'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { at, createTestSchedule } from '../testing/schedule-requests.ts'
import { changeZoneRules, passUntil, readTestSchedule } from '../testing/zone-rules.ts'

const minuteMs = 60_000
const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs
/** Three of the zones begin daylight saving time on 14 March, which is day 4. */
const firstDayMs = Date.UTC(2027, 2, 10)
const dayCount = 16
const zones = ['New_York', 'Panama', 'Puerto_Rico', 'Chicago', 'St_Johns', 'Sao_Paulo'].map(
  (city) => `America/${city}`,
)

function findOffsetMs(timeMs: number, zone: string): number {
  return zoneOf(zone).at(Math.floor(timeMs / 1_000)).offset * 1_000
}

const toLocal = (timeMs: number, zone: string): number => timeMs + findOffsetMs(timeMs, zone)

function toInstant(localMs: number, zone: string): number {
  return localMs - findOffsetMs(localMs - findOffsetMs(localMs, zone), zone)
}

/** One kind of timing. Its times have a second of their own, which tells whose a run is. */
interface Timing {
  readonly second: number
  readonly spec: object
  /** Lists the local times that it names on the day that begins at `midnightMs`. */
  listLocal(midnightMs: number, zone: string): number[]
}

function drawLocalTiming(prng: Prng, isMoved: boolean): Timing {
  // No time lies in a daylight saving gap, where two times can become one.
  const hours = prng.pick([[9], [0], [23], [9, 10], [9, 10, 11, 13], [0, 22, 23], [9, 17]])
  const minutes = prng.pick([[0], [30], [0, 30], [10, 25]])
  const [hourList, minuteList] = [hours.join(), minutes.join()]
  const listAt = (midnightMs: number, ofHours: number[]): number[] =>
    ofHours.flatMap((hour) => minutes.map((one) => midnightMs + hour * hourMs + one * minuteMs))
  const daily = (midnightMs: number): number[] => listAt(midnightMs, hours)
  const onEvenDays = (midnightMs: number): number[] =>
    new Date(midnightMs).getUTCDate() % 2 === 0 ? daily(midnightMs) : []
  const rrule = `FREQ=DAILY;BYHOUR=${hourList};BYMINUTE=${minuteList};BYSECOND=0`
  const kinds: Omit<Timing, 'second'>[] = [
    { spec: { cron: [`${minuteList} ${hourList} * * *`] }, listLocal: daily },
    { spec: { cron: [`${minuteList} ${hourList} 2-30/2 * *`] }, listLocal: onEvenDays },
    { spec: { rrules: [rrule] }, listLocal: daily },
    { spec: { cron: [`${minuteList} */8 * * *`] }, listLocal: (ms) => listAt(ms, [0, 8, 16]) },
  ]
  return { second: 0, ...prng.pick(isMoved ? kinds.slice(0, 3) : kinds) }
}

/** Draws a rule that repeats the local time of the schedule's start. */
function drawAnchoredTiming(prng: Prng, startMs: number): Timing {
  const interval = { every: toDuration(dayMs), anchor: 'INTERVAL_ANCHOR_START' }
  return {
    second: 20,
    spec: prng.pick<object>([{ intervals: [interval] }, { rrules: ['FREQ=DAILY'] }]),
    listLocal: (midnightMs, zone) => [midnightMs + (toLocal(startMs, zone) % dayMs)],
  }
}

const elapsedTiming: Timing = {
  second: 40,
  spec: { intervals: [{ every: toDuration(12 * hourMs), phase: toDuration(2 * hourMs + 40_000) }] },
  // In each zone these lie on the same local day.
  listLocal: (midnightMs, zone) =>
    [14, 26].map((hour) => toLocal(midnightMs + hour * hourMs + 40_000, zone)),
}

interface World {
  readonly prng: Prng
  readonly fixture: ScheduleFixture
  readonly mode: string
  readonly catchesUp: boolean
  readonly closedDays: Set<number>
  readonly spec: object
  readonly story: string[]
  /** The rules that the leader had when it started each run. */
  readonly runs: Map<number, string>
  zone: string
}

function mergeSpecs(timings: readonly Timing[]): object {
  const merged: Record<string, unknown[]> = {}
  for (const [name, list] of timings.flatMap(({ spec }) => Object.entries(spec))) {
    merged[name] = [...(merged[name] ?? []), ...(list as unknown[])]
  }
  return merged
}

function toCalendar(closedDays: ReadonlySet<number>): object {
  const dates = [...closedDays, 300].map((day) => new Date(firstDayMs + day * dayMs).toISOString())
  return { calendarId: 'free', days: dates.map((date) => ({ date: date.slice(0, 10) })) }
}

async function update({ fixture }: World, schedule: object): Promise<void> {
  const updateMask = { paths: Object.keys(schedule) }
  const request = { schedule: { scheduleId: 's', ...schedule }, updateMask }
  const { warnings } = await fixture.schedules<{ warnings: { code: string }[] }>(
    'UpdateSchedule',
    request,
  )
  assert.deepEqual(
    warnings.filter(({ code }) => code.startsWith('PERIOD_')),
    [],
  )
}

const actions: Record<string, (world: World) => Promise<void>> = {
  async failover(world) {
    world.zone = world.prng.pick(zones)
    await changeZoneRules(world.fixture, world.zone)
  },
  update: (world) => update(world, { description: `at ${world.fixture.nowMs}` }),
  /** Changes the definition in a way that leaves the times of these days alone. */
  newSpec(world) {
    const endTime = at(world.fixture.nowMs + 100 * dayMs)
    return update(world, { spec: { ...world.spec, timeZone: world.zone, endTime } })
  },
  /** Closes or opens a day that is too far ahead for any run to have moved from it. */
  async newCalendar({ prng, fixture, closedDays }) {
    const day = Math.floor((fixture.nowMs - firstDayMs) / dayMs) + prng.range(6, 8)
    if (!closedDays.delete(day) && day % 3 !== 0) closedDays.add(day)
    const request = { calendar: toCalendar(closedDays), updateMask: { paths: ['days'] } }
    await fixture.ask('CalendarService/UpdateCalendar', request)
    await fixture.replanByCalendars()
  },
  async outage({ prng, fixture, catchesUp }) {
    if (catchesUp) await fixture.pass(prng.range(1, 300) * minuteMs)
  },
  async pause(world) {
    const { prng, fixture, catchesUp } = world
    if (!catchesUp) return
    await fixture.schedules('PauseSchedule', { scheduleId: 's' })
    await fixture.pass(prng.range(1, 300) * minuteMs)
    await update(world, { description: 'paused' })
    await fixture.schedules('ResumeSchedule', { scheduleId: 's', catchUp: true })
  },
}
const weighted = ['failover', 'failover', 'failover', ...Object.keys(actions)]

function noteRuns({ fixture, runs, zone }: World): void {
  for (const ms of lifeOf(readTestSchedule(fixture)).runs) if (!runs.has(ms)) runs.set(ms, zone)
}

/** Lists the instants that one set of rules gives to the runs of a timing. */
function listExpected({ mode, closedDays }: World, timing: Timing, zone: string): number[] {
  const times = new Set<number>()
  for (let day = 0; day < dayCount; day += 1) {
    if (mode === 'EXCLUDE' && closedDays.has(day)) continue
    let runDay = day
    if (mode !== '') while (closedDays.has(runDay)) runDay += mode === 'NEXT_DAY' ? 1 : -1
    for (const localMs of timing.listLocal(firstDayMs + day * dayMs, zone)) {
      times.add(toInstant(localMs + (runDay - day) * dayMs, zone))
    }
  }
  return [...times].sort((a, b) => a - b)
}

function checkRuns(world: World, timing: Timing, firstZone: string, fromMs: number): void {
  const passed = listExpected(world, timing, firstZone).filter((ms) => ms < fromMs).length
  const byZone = new Map(
    zones.map((zone) => [zone, listExpected(world, timing, zone).slice(passed)]),
  )
  const instantOf = (zone: string, position: number): number =>
    byZone.get(zone)?.[position] ?? Infinity
  const runs = [...world.runs].filter(([ms]) => ms % minuteMs === timing.second * 1_000)
  for (const [position, [runMs, zone]] of runs.entries()) {
    const instants = zones.map((one) => instantOf(one, position))
    const text = `run ${position} at ${iso(runMs)}, due at ${iso(instantOf(zone, position))}`
    assert.ok(runMs >= instantOf(zone, position), `early or repeated: ${text}`)
    assert.ok(instants.includes(runMs), `lost or misplaced: ${text}`)
  }
  const latestMs = Math.max(...zones.map((zone) => instantOf(zone, runs.length)))
  assert.ok(latestMs > world.fixture.nowMs, `the run at ${iso(latestMs)} is missing`)
}

const iso = (timeMs: number): string => new Date(timeMs).toISOString().slice(8, 19)

async function play(t: TestContext, seed: number): Promise<void> {
  const prng = createPrng(seed)
  const { fixture } = await startAtLevel(t)
  const createdMs = firstDayMs + prng.range(12 * 60, 30 * 60) * minuteMs + 5_000
  await fixture.pass(createdMs - fixture.nowMs)
  const mode = prng.pick(['', 'EXCLUDE', 'NEXT_DAY', 'PREVIOUS_DAY'])
  const isMoved = mode.endsWith('_DAY')
  const startMs = firstDayMs - prng.pick([0, 100]) * dayMs - 10 * hourMs + 20_000
  const [local, anchored] = [drawLocalTiming(prng, isMoved), drawAnchoredTiming(prng, startMs)]
  const timings = prng.pick([[local], [local], [anchored], [local, anchored]])
  if (!isMoved && prng.pick([true, false, false])) timings.push(elapsedTiming)
  const closedDays = new Set([2, 4, 5, 7, 8].filter(() => prng.pick([true, false])))
  await fixture.ask('CalendarService/CreateCalendar', { calendar: toCalendar(closedDays) })
  const calendars = mode === '' ? [] : [{ calendarId: 'free', mode: `CALENDAR_MODE_${mode}` }]
  const spec = { ...mergeSpecs(timings), calendars, startTime: at(startMs) }
  const [zone, catchesUp] = [prng.pick(zones), prng.pick([true, false])]
  await createTestSchedule(fixture, {
    spec: { ...spec, timeZone: zone },
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
    catchup: { mode: catchesUp ? 'CATCHUP_MODE_ALL' : 'CATCHUP_MODE_SKIP' },
  })
  const story = [`${iso(createdMs)} ${zone} ${JSON.stringify(spec)}`]
  const world = { prng, fixture, mode, catchesUp, closedDays, spec, story, runs: new Map(), zone }
  try {
    await act(world)
    for (const timing of timings) checkRuns(world, timing, zone, createdMs)
  } catch (cause) {
    const closed = [...closedDays].join()
    throw new Error(`SEED=${seed}, days ${closed} closed, after\n${story.join('\n')}`, { cause })
  }
}

/** Acts close to the runs, because that is where old and new rules disagree. */
async function act(world: World): Promise<void> {
  const { prng, fixture, story } = world
  for (let left = 40; left > 0 && fixture.nowMs < firstDayMs + 8 * dayMs; left -= 1) {
    const nextMs = Math.floor(readTestSchedule(fixture).nextNominalMs / minuteMs) * minuteMs
    const nearMs = nextMs + prng.range(-100, 60) * minuteMs + 5_000
    await passUntil(fixture, prng.pick([nearMs, fixture.nowMs + prng.range(0, 40) * minuteMs]))
    noteRuns(world)
    const name = prng.pick(weighted)
    const atMs = fixture.nowMs
    await actions[name]?.(world)
    await fixture.lead()
    noteRuns(world)
    const { nextNominalMs } = readTestSchedule(fixture)
    story.push(`${iso(atMs)} ${name}: ${world.zone}, next ${iso(nextNominalMs)}`)
  }
  await passUntil(fixture, fixture.nowMs + dayMs)
  noteRuns(world)
}

for (const seed of listSeeds(12)) {
  test(`each local time runs once under changing zone rules, seed ${seed}`, (t) => play(t, seed))
}
