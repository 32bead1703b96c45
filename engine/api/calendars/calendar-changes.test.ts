// Tests how schedules react when a calendar changes. A failure means that a run is skipped on a
// former holiday, happens on a new holiday, or happens twice. The tests use the real services,
// router, state machine and LevelDB, with a manual clock. They also run the leader's schedule
// driver.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { timestampMs } from '#engine/kernel/wire-time'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { get, createTestSchedule, occurrences, start } from '../testing/schedule-requests.ts'
import { calendarChangeLimits, CalendarChanges } from './calendar-changes.ts'

const dayMs = 86_400_000
const hourMs = 3_600_000
const calendarId = 'free'
const firstShard = 1 as RaftGroupId
const noLeader = 'the shard has no leader'

/**
 * A schedule that runs daily at 09:00. Days are numbered from 1, which is the first upcoming day.
 */
class World {
  fixture: ScheduleFixture
  private readonly firstMs: number

  static async start(t: TestContext, ...days: number[]): Promise<World> {
    const { fixture, startMs } = await start(t)
    const world = new World(fixture, startMs)
    const calendar = { calendarId, days: world.dates(days) }
    await fixture.ask('CalendarService/CreateCalendar', { calendar })
    return world
  }

  private constructor(fixture: ScheduleFixture, startMs: number) {
    this.fixture = fixture
    this.firstMs = Math.floor(startMs / dayMs) * dayMs
  }

  private dates(days: readonly number[]): { date: string }[] {
    return days.map((day) => ({
      date: new Date(this.firstMs + day * dayMs).toISOString().slice(0, 10),
    }))
  }

  nineOn(day: number): number {
    return this.firstMs + day * dayMs + 9 * hourMs
  }

  async daily(mode = 'CALENDAR_MODE_EXCLUDE', cron = '0 9 * * *'): Promise<void> {
    await createTestSchedule(this.fixture, {
      spec: { cron: [cron], calendars: [{ calendarId, mode }] },
      overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
      catchup: { mode: 'CATCHUP_MODE_ALL' },
    })
  }

  async free(...days: number[]): Promise<void> {
    const calendar = { calendarId, days: this.dates(days) }
    const updateMask = { paths: ['days'] }
    await this.fixture.ask('CalendarService/UpdateCalendar', { calendar, updateMask })
  }

  /**
   * Lets the metadata leader check for calendar changes, and then lets the shard's leader do its
   * due work.
   */
  async replan(): Promise<void> {
    await this.fixture.replanByCalendars()
    await this.fixture.lead()
  }

  async passTo(timeMs: number): Promise<void> {
    await this.fixture.pass(timeMs - this.fixture.nowMs)
  }

  get plannedMs(): number {
    return this.fixture.shard.replica.machine.readSchedule('default/s')?.nextNominalMs ?? 0
  }

  /** Returns `day: state` for each past occurrence, oldest first. */
  async told(): Promise<string[]> {
    const all = await occurrences(this.fixture, this.nineOn(0))
    return all
      .toReversed()
      .map((one) => one.replace(/^\d+/, (minutes) => `${Number(minutes) / 1_440}`))
  }
}

test('a day that is taken out before it comes runs, and each time once', async (t) => {
  const world = await World.start(t, 2, 3, 4)
  await world.daily()
  await world.replan()
  await world.passTo(world.nineOn(1))
  assert.equal(world.plannedMs, world.nineOn(5))
  await world.free(2, 4)
  await world.replan()
  assert.equal(world.plannedMs, world.nineOn(3))
  const [next] = (await get(world.fixture)).nextTimes
  assert.equal(timestampMs(next), world.nineOn(3))
  for (let day = 2; day <= 5; day += 1) {
    await world.passTo(world.nineOn(day))
    await world.replan()
  }
  const all = ['1: READY', '2: SKIPPED CALENDAR', '3: READY', '4: SKIPPED CALENDAR', '5: READY']
  assert.deepEqual(await world.told(), all)
})

test('a day that is added is shown at once and left out; the last one may come back', async (t) => {
  const world = await World.start(t)
  await world.daily()
  await world.free(1)
  await world.replan()
  assert.equal(world.plannedMs, world.nineOn(2))
  await world.passTo(world.nineOn(2))
  assert.deepEqual(await world.told(), ['1: SKIPPED CALENDAR', '2: READY'])
  const once = { times: [{ seconds: String(world.nineOn(4) / 1_000) }] }
  await createTestSchedule(world.fixture, {
    scheduleId: 'once',
    spec: { ...once, calendars: [{ calendarId }] },
  })
  await world.free(4)
  await world.replan()
  const { nextTimes, state } = await get(world.fixture, 'once')
  assert.deepEqual([nextTimes, state], [[], 'SCHEDULE_STATE_ACTIVE'])
  await world.free()
  await world.replan()
  await world.passTo(world.nineOn(4))
  assert.equal((await get(world.fixture, 'once')).stats.runCount, '1')
})

test('SCHEDULE-11: a time that has passed does not run when its day is taken out', async (t) => {
  const world = await World.start(t, 1, 2, 3, 4)
  await world.daily()
  await world.passTo(world.nineOn(2) + hourMs)
  await world.free(4)
  await world.replan()
  assert.equal(world.plannedMs, world.nineOn(3))
  await world.passTo(world.nineOn(3))
  assert.deepEqual(
    (await world.told()).filter((one) => one.endsWith('READY')),
    ['3: READY'],
  )
})

test('a run does not move to another day when its own is closed after it', async (t) => {
  const world = await World.start(t)
  const weekday = new Date(world.nineOn(1)).getUTCDay()
  await world.daily('CALENDAR_MODE_NEXT_DAY', `0 9 * * ${weekday}`)
  await world.passTo(world.nineOn(1) + hourMs)
  await world.free(1)
  await world.replan()
  await world.passTo(world.nineOn(8))
  assert.deepEqual(await world.told(), ['1: READY', '8: READY'])
})

test('a new leader follows what the old one did not, and changes nothing else', async (t) => {
  const world = await World.start(t, 1, 2)
  await world.daily()
  await world.replan()
  await world.free(2)
  world.fixture = await world.fixture.restart({ flush: true })
  await world.replan()
  assert.equal(world.plannedMs, world.nineOn(1))
  const { replica } = world.fixture.shard
  const before = replica.machine.readSchedule('default/s')
  world.fixture = await world.fixture.restart({ flush: true })
  await world.replan()
  assert.deepEqual(world.fixture.shard.replica.machine.readSchedule('default/s'), before)
})

test('a schedule that is paused meanwhile is planned when it goes on', async (t) => {
  const world = await World.start(t, 1, 2)
  const { fixture } = world
  await world.daily()
  await fixture.schedules('PauseSchedule', { scheduleId: 's' })
  await world.free(2)
  await world.replan()
  fixture.shard.clock.pass(calendarChangeLimits.againMs)
  await world.replan()
  await world.replan()
  await fixture.schedules('ResumeSchedule', { scheduleId: 's' })
  await world.replan()
  assert.equal(world.plannedMs, world.nineOn(1))
})

test('a shard without a leader holds up no other, and is looked at when it has one', async (t) => {
  const world = await World.start(t, 1, 2)
  await world.daily()
  const { calendarOptions, warnings } = world.fixture
  const { router } = calendarOptions
  // The first of two shards starts without a leader. The second is the fixture's shard.
  let hasLeader = false
  const asked: RaftGroupId[] = []
  const leader = new CalendarChanges({
    ...calendarOptions,
    shardCount: () => 2,
    router: {
      call: async (shard, name, request, deadlineMs) => {
        if (name === 'list') {
          if (shard === firstShard && !hasLeader) throw new Error(noLeader)
          asked.push(shard)
        }
        return await router.call(firstShard, name, request, deadlineMs)
      },
    },
  })
  await world.free(2)
  await leader.round()
  assert.equal(world.plannedMs, world.nineOn(1))
  assert.equal(warnings.length, 1)
  hasLeader = true
  await leader.round()
  await leader.round()
  assert.deepEqual(asked, [2, 1], 'each once: what was seen is not looked at again')
})

test('a step that could not be written is planned again', async (t) => {
  const world = await World.start(t, 1, 2)
  const { fixture } = world
  const { router } = fixture.calendarOptions
  let hasLeader = true
  const leader = new CalendarChanges({
    ...fixture.calendarOptions,
    router: {
      call: async (shard, name, request, deadlineMs) => {
        if (name === 'write' && !hasLeader) throw new Error(noLeader)
        return await router.call(shard, name, request, deadlineMs)
      },
    },
  })
  await world.daily()
  await fixture.schedules('PauseSchedule', { scheduleId: 's' })
  await world.free(2)
  await leader.round()
  fixture.shard.clock.pass(calendarChangeLimits.againMs)
  await leader.round()
  await fixture.schedules('ResumeSchedule', { scheduleId: 's' })
  // Both passes are over, so only the record that the schedule is waiting can trigger a replan.
  hasLeader = false
  await leader.round()
  assert.equal(fixture.warnings.length, 1)
  assert.equal(world.plannedMs, world.nineOn(3))
  hasLeader = true
  await leader.round()
  assert.equal(world.plannedMs, world.nineOn(1))
})
