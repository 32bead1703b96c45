// Tests the load forecast. A failure means that it predicts the wrong runs or delays, shows one
// tenant another's work, or simulates a change differently from its real effect.
// Run: slow

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import { pacerOf, workCosts } from '#engine/leader/forecast/pacer'
import { createTicker } from '#engine/testing/job-ticker'
import type { MessageOutputs } from '#proto'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { ForecastWatch, type ForecastWatchOptions } from '#engine/background/forecast-watch'

type Forecast = MessageOutputs['Forecast']

const [minuteMs, hourMs] = [60_000, 3_600_000]
const target = { worker: {} }
const sum = (counts: readonly number[]): number => counts.reduce((all, one) => all + one, 0)

/** Starts a fixture at midnight UTC, with a queue `mail` that starts one task a second. */
async function start(t: TestContext) {
  const fixture = await ScheduleFixture.start(t)
  await fixture.pass(24 * hourMs - (fixture.nowMs % (24 * hourMs)))
  const limits = { rateLimit: { maxDispatchesPerSecond: 1 }, slowStart: toDuration(0) }
  await fixture.ask('QueueService/CreateQueue', { queue: { queueId: 'mail', ...limits } })
  const midnightMs = fixture.nowMs
  const schedules = (prefix: string, count: number, more: object, queue = 'mail') =>
    Promise.all(
      Array.from({ length: count }, (_, at) => {
        const schedule = { scheduleId: `${prefix}-${at}`, taskTemplate: { target, queue }, ...more }
        return fixture.schedules('CreateSchedule', { schedule })
      }),
    )
  const tasks = (count: number, afterMs: number, more: object = { queue: 'mail' }) => {
    const task = { target, scheduleTime: toTimestamp(midnightMs + afterMs), ...more }
    return fixture.ask('TaskService/BatchCreateTasks', { tasks: Array(count).fill(task) })
  }
  const forecast = async (request: object = {}): Promise<Forecast> => {
    for (;;) {
      const answer = await fixture.schedules<{ forecast: Forecast }>('GetForecast', request)
      if (!answer.forecast.lowerBound) return answer.forecast
    }
  }
  const at = (afterMs: number) => toTimestamp(midnightMs + afterMs)
  return { fixture, schedules, tasks, forecast, at }
}

const atThree = { spec: { cron: ['0 3 * * *'] } }

test('it says where it will be late, by how much, and which schedules make the peak', async (t) => {
  const { schedules, tasks, forecast, at } = await start(t)
  await schedules('digest', 200, atThree)
  await schedules('sync', 2, { spec: { cron: ['*/30 * * * *'] } }, 'default')
  await tasks(100, 3 * hourMs)
  await tasks(500, 9 * hourMs, {})
  const found = await forecast()
  assert.deepEqual([found.runCounts[180], found.taskCounts[180]], [202, 100])
  assert.deepEqual(found.startCounts.slice(180, 186), [62, 60, 60, 60, 60, 0])
  assert.deepEqual(found.waitingCounts.slice(179, 185), [0, 240, 180, 120, 60, 0])
  assert.deepEqual(found.latePeriods, [
    {
      namespace: 'default',
      queue: 'mail',
      cause: 'FORECAST_BASIS_RATE_LIMIT',
      host: '',
      rate: 1,
      startTime: at(3 * hourMs),
      peakTime: at(3 * hourMs),
      endTime: at(3 * hourMs + 300_000),
      maxDelay: toDuration(300_000),
      taskCount: '300',
    },
  ])
  // 09:00 is busier, but fits.
  assert.deepEqual(
    found.peak?.sources.map(({ times, count, scheduleCount }) => [times, count, scheduleCount]),
    [
      ['0 3 * * *', '200', '200'],
      ['', '100', '0'],
      ['*/30 * * * *', '2', '2'],
    ],
  )
  assert.deepEqual(
    found.peak?.sources.map(({ timesSummary }) => timesSummary),
    ['every day at 03:00', '', 'every 30 minutes'],
  )
  assert.equal((await forecast({ peakTime: at(9 * hourMs) })).peak?.count, '502')
  const { peak: busiest } = await forecast({ lateAfter: toDuration(hourMs) })
  assert.deepEqual(
    [found.peak?.worstDelay, busiest?.worstDelay, busiest?.count],
    [true, false, '502'],
  )
  const night = await forecast({ peakTime: at(2 * hourMs), peakLength: toDuration(2 * hourMs) })
  assert.deepEqual([night.peak?.count, night.peak?.endTime], ['308', at(4 * hourMs)])
  assert.equal(found.limits[0]?.basis, 'FORECAST_BASIS_NOT_MEASURED')
  assert.match(found.notes.join(), /not measured yet/)
  assert.deepEqual((await forecast({ lateAfter: toDuration(hourMs) })).latePeriods, [])
})

test('a lane is the forecast of its queue, and late queues come first', async (t) => {
  const { schedules, tasks, forecast } = await start(t)
  await schedules('digest', 70, atThree)
  await tasks(100, 3 * hourMs, {})
  const { lanes, queueCount } = await forecast({ maxLanes: 1 })
  const { taskCounts, runCounts, waitingCounts, delaySeconds, limits } = await forecast({
    queue: 'mail',
  })
  assert.deepEqual(lanes, [
    { limit: limits[1], taskCounts, runCounts, waitingCounts, delaySeconds },
  ])
  assert.equal(queueCount, 2)
  await assert.rejects(forecast({ maxLanes: 13 }), /max_lanes/)
})

test('a what-if can be about one row: the same times, zone and jitter', async (t) => {
  const { schedules, forecast } = await start(t)
  await schedules('utc', 2, atThree)
  await schedules('berlin', 1, { spec: { ...atThree.spec, timeZone: 'Europe/Berlin' } })
  await schedules('spread', 1, { ...atThree, jitter: { max: toDuration(minuteMs) } })
  const changed = async (row: object): Promise<readonly string[]> => {
    const whatIf = { times: '0 3 * * *', jitter: { max: toDuration(hourMs) }, ...row }
    return (await forecast({ whatIf })).changedScheduleIds
  }
  assert.deepEqual(await changed({ timeZone: 'Europe/Berlin' }), ['berlin-0'])
  assert.deepEqual(await changed({ timeZone: 'UTC', currentJitter: toDuration(0) }), [
    'utc-0',
    'utc-1',
  ])
})

test('the runs that are forecast are those that happen', async (t) => {
  const { fixture, schedules, forecast, at } = await start(t)
  const every = (ms: number, anchor?: string) => ({
    intervals: [{ every: toDuration(ms), anchor }],
  })
  const kinds = {
    hashed: { spec: { cron: ['H/20 * * * *'] } },
    jittered: { spec: { cron: ['5 * * * *'] }, jitter: { max: toDuration(20 * minuteMs) } },
    zoned: { spec: { cron: ['50 5 * * *'], timeZone: 'Asia/Kolkata' } },
    bounded: { spec: every(7 * minuteMs), maxRuns: 3 },
    ending: { spec: { ...every(11 * minuteMs, 'INTERVAL_ANCHOR_START'), endTime: at(hourMs / 2) } },
    off: { spec: every(minuteMs), initialPauseReason: 'off' },
    resting: { spec: { cron: ['*/10 * * * *'] } },
  }
  for (const [name, kind] of Object.entries(kinds)) {
    await schedules(name, 3, { ...kind, overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' })
  }
  await fixture.schedules('PauseSchedule', { scheduleId: 'resting-0', until: at(35 * minuteMs) })
  const { runCounts } = await forecast({ horizon: toDuration(hourMs) })
  for (let step = 0; step < 120; step += 1) await fixture.pass(minuteMs / 2)
  const { tasks } = await fixture.ask<MessageOutputs['ListTasksResponse']>(
    'TaskService/ListTasks',
    {
      pageSize: 1_000,
    },
  )
  const happened = runCounts.map(() => 0)
  for (const { taskId } of tasks) {
    const dueMs = fixture.shard.replica.machine.readTask(`default/${taskId}`)?.nextAttemptAtMs ?? 0
    const minute = Math.floor((dueMs - (fixture.nowMs - hourMs)) / minuteMs)
    if (minute > 0 && minute < 60) happened[minute] = (happened[minute] ?? 0) + 1
  }
  assert.ok(sum(happened) > 40)
  assert.deepEqual(runCounts.slice(1), happened.slice(1))
})

test('a what-if changes nothing, and equals the change once that is made', async (t) => {
  const { fixture, schedules, forecast } = await start(t)
  await schedules('digest', 100, atThree)
  await schedules('other', 1, { spec: { cron: ['0 4 * * *'] } })
  const jitter = { max: toDuration(10 * minuteMs) }
  const tried = await forecast({ whatIf: { times: '0 3 * * *', jitter } })
  assert.deepEqual([tried.latePeriods, tried.changedScheduleCount], [[], '100'])
  assert.equal((await forecast()).latePeriods.length, 1)
  const moved = await forecast({ whatIf: { scheduleIds: ['digest-7'], cron: '20 3 * * *' } })
  assert.deepEqual([moved.runCounts[180], moved.runCounts[200]], [99, 1])
  for (const scheduleId of tried.changedScheduleIds) {
    await fixture.schedules('UpdateSchedule', { schedule: { scheduleId, jitter } })
  }
  assert.deepEqual((await forecast()).runCounts, tried.runCounts)
})

test('a namespace sees only its own, and its quota holds all its queues', async (t) => {
  const { fixture, schedules, tasks, forecast } = await start(t)
  const namespace = { namespace: 'shop', quotas: { maxDispatchesPerSecond: 2 } }
  await fixture.ask('NamespaceService/CreateNamespace', { namespace })
  await tasks(400, hourMs, { namespace: 'shop' })
  await schedules('secret', 1, { ...atThree, namespace: 'shop' }, 'default')
  await tasks(3, hourMs)
  const [own, shop, all] = [
    await forecast(),
    await forecast({ namespace: 'shop' }),
    await forecast({ namespace: '-' }),
  ]
  assert.deepEqual(
    [own, shop, all].map(({ taskCounts }) => sum(taskCounts)),
    [3, 400, 403],
  )
  assert.doesNotMatch(JSON.stringify(own), /shop|secret/)
  const [late] = shop.latePeriods
  assert.deepEqual(
    [late?.namespace, late?.queue, late?.maxDelay],
    ['shop', '', toDuration(200_000)],
  )
})

test('slow start, pauses and tasks that are due already add to the delay', async (t) => {
  const { fixture, tasks, forecast, at } = await start(t)
  const worst = async () => (await forecast()).latePeriods[0]
  await tasks(100, hourMs)
  const queue = { queueId: 'mail', slowStart: toDuration(100_000) }
  await fixture.ask('QueueService/UpdateQueue', { queue, updateMask: { paths: ['slow_start'] } })
  assert.deepEqual((await worst())?.maxDelay, toDuration(145_000))
  await fixture.ask('QueueService/PauseQueue', { queueId: 'mail', until: at(2 * hourMs) })
  assert.deepEqual((await worst())?.maxDelay, toDuration(hourMs + 145_000))
  await fixture.ask('QueueService/PauseQueue', { queueId: 'mail' })
  assert.deepEqual(
    [(await worst())?.cause, (await worst())?.endTime],
    ['FORECAST_BASIS_PAUSED', null],
  )
  await fixture.ask('QueueService/ResumeQueue', { queueId: 'mail' })
  await fixture.pass(hourMs + 10 * minuteMs)
  assert.deepEqual((await worst())?.maxDelay, toDuration(10 * minuteMs + 100_000))
  assert.equal((await forecast()).overdueCount, '100')
})

test('equal times are computed once, a large plan is reused, and an estimate is named', async (t) => {
  const { fixture, schedules, forecast } = await start(t)
  await schedules('each-minute', 1_000, { spec: { cron: ['* * * * *'] } }, 'default')
  const pacer = pacerOf(fixture.shard.replica.background)
  assert.equal((await forecast()).runCounts[700], 1_000)
  const firstWork = pacer.workCount
  assert.ok(firstWork < 1_000 * workCosts.schedule + 2_000 * workCosts.nextTime, String(firstWork))
  await forecast()
  assert.ok(pacer.workCount - firstWork < workCosts.schedule)
  await schedules('each-second', 1, { spec: { cron: ['* * * * * *'] } }, 'default')
  fixture.shard.clock.pass(minuteMs)
  const found = await forecast()
  assert.equal(found.runCounts[1_400], 1_060)
  assert.match(found.notes.join(), /of 1 schedule are estimated/)
})

test('a bad request names its field', async (t) => {
  const { forecast, at } = await start(t)
  const refusals: [object, RegExp][] = [
    [{ horizon: toDuration(200 * hourMs) }, /^horizon: must be/],
    [{ step: toDuration(90_000) }, /^step: must be whole minutes/],
    [{ peakTime: at(-hourMs) }, /^peak_time/],
    [{ whatIf: {} }, /^what_if: changes nothing/],
    [{ whatIf: { cron: '61 * * * *' } }, /^what_if.cron: /],
    [{ namespace: '-', whatIf: { cron: 'H * * * *' } }, /^what_if: is about .* one namespace/],
    [{ namespace: 'nobody' }, /no namespace/],
    [{ queue: 'mial' }, /no queue/],
  ]
  for (const [request, message] of refusals) await assert.rejects(forecast(request), { message })
  await forecast({ whatIf: { cron: 'H * * * *' } })
})

test('FORECAST-3: the event is raised once until it fits', async (t) => {
  const { fixture, tasks } = await start(t)
  const told: string[] = []
  let leads = true
  const watch = new ForecastWatch({
    ...(fixture.calendarOptions as unknown as ForecastWatchOptions),
    emit: ({ type, message }) => told.push(`${type} ${message}`),
    leads: () => leads,
  })
  const limitTo = async (maxDispatchesPerSecond: number): Promise<void> => {
    const queue = { queueId: 'mail', rateLimit: { maxDispatchesPerSecond } }
    await fixture.ask('QueueService/UpdateQueue', { queue, updateMask: { paths: ['rate_limit'] } })
    await watch.round()
  }
  await tasks(600, hourMs)
  await limitTo(1)
  await limitTo(2)
  assert.equal(told.length, 1)
  assert.match(told[0] ?? '', /^FORECAST_LATE .* 600 tasks of queue default\/mail .* 600 s late/)
  assert.deepEqual(
    watch.latePeriods.map(({ delayMs }) => delayMs),
    [300_000],
  )
  await limitTo(100)
  assert.deepEqual(watch.latePeriods, [])
  await limitTo(1)
  assert.equal(told.length, 2)
  const tick = createTicker({ monotonicMs: () => 0 }, watch.backgroundJobs())
  tick()
  assert.equal(watch.latePeriods.length, 1)
  leads = false
  tick()
  assert.deepEqual(watch.latePeriods, [], 'a former leader reports no stale forecast')
})

test('children count at their times, and a task that waits only when its wait is over', async (t) => {
  const { fixture, forecast, at } = await start(t)
  const taskAt = (hours: number) => ({ target, scheduleTime: at(hours * hourMs) })
  const seen = async () => {
    const { taskCounts, notes } = await forecast()
    const hours = taskCounts.flatMap((count, minute) => Array<number>(count).fill(minute / 60))
    return { hours, isNoted: notes.some((note) => note.includes('wait for their children')) }
  }
  const { childIds } = await fixture.ask<{ childIds: string[] }>('TaskService/CreateGroup', {
    task: { ...taskAt(4), taskId: 'parent' },
    // The deadline is a timer within the forecast, but no task.
    policy: { toleratedFailures: -1, timeout: toDuration(hourMs) },
    children: [
      { name: 'a', task: taskAt(1) },
      { name: 'b', task: taskAt(2), after: ['a'], runIfFailed: true },
    ],
  })
  assert.deepEqual(await seen(), { hours: [1], isNoted: true })
  await fixture.ask('TaskService/CancelTask', { taskId: childIds[0] })
  assert.deepEqual(await seen(), { hours: [2], isNoted: true })
  await fixture.ask('TaskService/CancelTask', { taskId: childIds[1] })
  assert.deepEqual(await seen(), { hours: [4], isNoted: false })
})
