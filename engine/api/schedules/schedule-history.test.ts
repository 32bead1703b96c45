// Checks what ListOccurrences, ExplainSchedule and ExplainTask say about a schedule's past. A
// failure means that support cannot say why a customer was not charged, or says something false.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { timestampMs } from '#engine/kernel/wire-time'
import { Violations } from '#engine/kernel/violations'
import { idOf, occurrenceKey } from '#machine'
import type { MessageOutputs } from '#proto'
import { startAtLevel } from '../testing/run-actions.ts'
import { at, createTestSchedule, minuteMs, occurrences } from '../testing/schedule-requests.ts'
import { parsePeriod } from './period-input.ts'

const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs
const scheduleId = 's'
/** The days 40 to 1. A shard stores so many consecutive skips as one range. */
const longRange = Array.from({ length: 40 }, (_, index) => 40 - index)

/** Starts a schedule that runs at 09:00 UTC, and whose records last an hour. Day 0 is the first. */
async function startDaily(t: TestContext, level?: number, spec: object = {}) {
  const { fixture } = await startAtLevel(t, level)
  await fixture.pass(dayMs - (fixture.nowMs % dayMs))
  const firstMs = fixture.nowMs + 9 * hourMs
  const timeOf = (day: number): number => firstMs + day * dayMs
  const idAt = (day: number): string => idOf(occurrenceKey('default/s', timeOf(day)))
  const retention = { maxAge: { seconds: '3600' } }
  if ('calendars' in spec) {
    const calendar = {
      calendarId: 'off',
      days: longRange.map((day) => ({ date: dateOf(timeOf(day)) })),
    }
    await fixture.ask('CalendarService/CreateCalendar', { calendar })
  }
  await createTestSchedule(fixture, { spec: { cron: ['0 9 * * *'], ...spec }, retention })
  const passUntil = (timeMs: number): Promise<void> => fixture.pass(timeMs - fixture.nowMs)
  const explain = async (question: object): Promise<string[]> => {
    const asked = { scheduleId, ...question }
    const { explanations } = await fixture.schedules<MessageOutputs['ExplainScheduleResponse']>(
      'ExplainSchedule',
      asked,
    )
    return explanations.map(({ code, message }) => `${code} ${message}`)
  }
  return {
    fixture,
    timeOf,
    idAt,
    passUntil,
    explain,
    run: async (day: number, outcome: 'SUCCEEDED' | 'FAILED_PERMANENT'): Promise<void> => {
      await passUntil(timeOf(day))
      await fixture.run(idAt(day), outcome)
    },
    why: async (timeMs: number) => (await explain({ atTime: at(timeMs) })).join('\n'),
    whyOn: async (day: number) => (await explain({ period: dateOf(timeOf(day)) })).join('\n'),
    list: (more: object = {}) =>
      fixture.schedules<MessageOutputs['ListOccurrencesResponse']>('ListOccurrences', {
        scheduleId,
        ...more,
      }),
    /** Lists all pages, with each occurrence as `day: state`. */
    days: async (more: object = {}) =>
      (await occurrences(fixture, firstMs, more)).map((one) =>
        one.replace(/^[^:]+/, (minutes) => String(Math.round(Number(minutes) / 1_440))),
      ),
    explainTask: (taskId: string) =>
      fixture.ask<MessageOutputs['ExplainTaskResponse']>('TaskService/ExplainTask', { taskId }),
    trigger: (timeMs: number) =>
      fixture.schedules<MessageOutputs['TriggerScheduleResponse']>('TriggerSchedule', {
        scheduleId,
        nominalTime: at(timeMs),
      }),
    moveTo: (cron: string) =>
      fixture.schedules('UpdateSchedule', {
        schedule: { scheduleId, spec: { cron: [cron] } },
        updateMask: { paths: ['spec.cron'] },
      }),
  }
}

const dateOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10)

/** Plays two successes, a failure, a pause of three days and a success, and then moves the time. */
async function playWeek(t: TestContext, level?: number) {
  const daily = await startDaily(t, level)
  const { fixture, run, passUntil, timeOf } = daily
  await run(0, 'SUCCEEDED')
  await run(1, 'FAILED_PERMANENT')
  await fixture.ask('TaskService/DeleteTask', { taskId: daily.idAt(1) })
  await run(2, 'SUCCEEDED')
  await fixture.pass(minuteMs)
  await fixture.schedules('PauseSchedule', { scheduleId, reason: 'on holiday' })
  await passUntil(timeOf(5) + hourMs)
  await fixture.schedules('ResumeSchedule', { scheduleId })
  await fixture.lead()
  await run(6, 'SUCCEEDED')
  await fixture.pass(3 * hourMs)
  await daily.moveTo('0 8 * * *')
  return daily
}

const week = [
  '6: COMPLETED',
  '5: SKIPPED PAUSED',
  '4: SKIPPED PAUSED',
  '3: SKIPPED PAUSED',
  '2: COMPLETED',
  '1: FAILED',
  '0: COMPLETED',
]

test('SCHEDULE-9: records and outcomes form one list, however it is paged or filtered', async (t) => {
  const { fixture, days, list, timeOf, passUntil, idAt } = await playWeek(t)
  assert.deepEqual((await fixture.ask<{ tasks: [] }>('TaskService/ListTasks', {})).tasks, [])
  await passUntil(timeOf(7) - hourMs)
  for (const pageSize of [1, 2, 3, 100]) {
    assert.deepEqual(await days({ pageSize }), ['7: READY', ...week])
    const nominalTime = { from: at(timeOf(2)), until: at(timeOf(5)) }
    assert.deepEqual(await days({ pageSize, nominalTime }), week.slice(2, 5))
    assert.deepEqual(await days({ pageSize, states: ['TASK_STATE_FAILED'] }), ['1: FAILED'])
    assert.deepEqual(await days({ pageSize, states: ['TASK_STATE_SKIPPED'] }), week.slice(1, 4))
  }
  const { tasks, incompleteBeforeTime } = await list({ view: 'VIEW_FULL' })
  assert.equal(incompleteBeforeTime, null)
  assert.deepEqual(
    tasks.map(({ remembered }) => remembered === true),
    [false, ...week.map(() => true)],
  )
  assert.equal(tasks[3]?.pauseReason, 'on holiday')
  const { taskId, attemptCount, lastError, deadLetterReason, target, payload } = tasks[6] ?? {}
  assert.deepEqual(
    [taskId, attemptCount, lastError?.kind, deadLetterReason, target, payload?.length],
    [idAt(1), 1, 'FAILURE_KIND_CONNECT', 'DEAD_LETTER_REASON_PERMANENT_ERROR', null, 0],
  )
})

test('a list with an upper bound is empty for an unknown or deleted schedule', async (t) => {
  const { fixture, run, list, timeOf } = await startDaily(t)
  await run(0, 'SUCCEEDED')
  await fixture.schedules('DeleteSchedule', { scheduleId })
  const nominalTime = { until: at(timeOf(-1)) }
  for (const id of [scheduleId, 'other']) {
    assert.deepEqual((await list({ scheduleId: id, nominalTime })).tasks, [])
  }
  await assert.rejects(list({ scheduleId: 'other' }), { code: 'SCHEDULE_NOT_FOUND' })
})

test("times that are no longer the schedule's are explained by their outcomes", async (t) => {
  const { why, whyOn, timeOf, idAt, explainTask } = await playWeek(t)
  assert.match(await why(timeOf(0)), /^RAN .*no longer stored, and completed; it had 1 attempt$/)
  assert.match(
    await why(timeOf(1)),
    /^RAN .* failed: .*CONNECT; .*PERMANENT_ERROR after 1 attempt$/,
  )
  assert.equal(
    await whyOn(4),
    `PAUSED ${dateOf(timeOf(4))}T09:00:00+00:00: it did not run: the schedule was paused (on holiday)`,
  )
  assert.match(await why(timeOf(0) + hourMs), /^NOT_LISTED /)
  assert.match(await why(timeOf(1) - hourMs), /^LISTED .*\nNO_OCCURRENCE /)
  assert.match(await whyOn(-1), /^BEFORE_CREATION [^\n]*$/)
  assert.match(await whyOn(7), /^WILL_RUN .*T08:00:00\+00:00: [^\n]*$/)
  const { task, explanations } = await explainTask(idAt(4))
  assert.deepEqual(
    [task?.state, task?.remembered, explanations[0]?.code],
    ['TASK_STATE_SKIPPED', true, 'PAUSED'],
  )
  await assert.rejects(explainTask(idAt(9)), { code: 'TASK_NOT_FOUND', message: /not one of its/ })
  await assert.rejects(explainTask(`t${idAt(4)}`), /no schedule ts /)
  await assert.rejects(explainTask('s@20271399T000000.000Z'), { code: 'TASK_NOT_FOUND' })
})

test('a run that is snoozed says until when, since it has no error to show', async (t) => {
  const { fixture, passUntil, timeOf, idAt, why } = await startDaily(t)
  await passUntil(timeOf(0))
  await fixture.run(idAt(0))
  await fixture.end(idAt(0), 'SNOOZED', { backoffMs: hourMs, agesAnew: true })
  const untilMs = timeOf(0) + hourMs
  const end = `is RETRYING; it is snoozed until ${new Date(untilMs).toISOString()}`
  assert.ok((await why(timeOf(0))).endsWith(end), await why(timeOf(0)))
})

test('SCHEDULE-9: a repeat that was skipped does not hide the attempt of its time', async (t) => {
  const { fixture, run, days, why, passUntil, timeOf, idAt, trigger } = await startDaily(t)
  await run(0, 'FAILED_PERMANENT')
  await fixture.ask('TaskService/DeleteTask', { taskId: idAt(0) })
  await passUntil(timeOf(1))
  assert.equal((await trigger(timeOf(0))).task?.state, 'TASK_STATE_SKIPPED')
  assert.deepEqual(await days(), ['1: READY', '0: FAILED'])
  assert.match(await why(timeOf(0)), /^RAN .* failed/)
})

test('OUTCOME-7: a trigger repeats no remembered success, but may repeat a failure', async (t) => {
  const { fixture, trigger, timeOf } = await playWeek(t)
  for (const day of [0, 6]) await assert.rejects(trigger(timeOf(day)), { code: 'TASK_EXISTS' })
  assert.deepEqual((await fixture.ask<{ tasks: [] }>('TaskService/ListTasks', {})).tasks, [])
  assert.equal((await trigger(timeOf(1))).task?.state, 'TASK_STATE_READY')
})

test('OUTCOME-7: the last success from before the upgrade is not repeated either', async (t) => {
  const { fixture, trigger, timeOf } = await playWeek(t, 16)
  await fixture.apply({ type: 'RaiseLevel', level: 17 })
  await assert.rejects(trigger(timeOf(6)), { code: 'TASK_EXISTS' })
})

for (const state of ['SKIPPED', 'CANCELLED']) {
  test(`SCHEDULE-9: a ${state} record does not hide the success of its rerun`, async (t) => {
    const { fixture, days, why, passUntil, timeOf, idAt } = await startDaily(t)
    if (state === 'SKIPPED') await fixture.schedules('PauseSchedule', { scheduleId })
    await passUntil(timeOf(0) + minuteMs)
    if (state === 'SKIPPED') await fixture.schedules('ResumeSchedule', { scheduleId })
    else await fixture.ask('TaskService/CancelTask', { taskId: idAt(0) })
    await fixture.lead()
    const rerun = { taskId: idAt(0) }
    const { task } = await fixture.ask<{ task: typeof rerun }>('TaskService/RerunTask', rerun)
    assert.match((await days()).join(), new RegExp(`^0: ${state}`))
    await fixture.run(task.taskId, 'SUCCEEDED')
    assert.deepEqual(await days(), ['0: COMPLETED'])
    assert.deepEqual(await days({ states: [`TASK_STATE_${state}`] }), [])
    assert.match(await why(timeOf(0)), /^RAN a rerun of it completed; before that, it /)
    await fixture.pass(2 * hourMs)
    assert.deepEqual(await days(), ['0: COMPLETED'])
  })
}

// Over 32 skips form a range, which has only one reason.
for (const [first, count] of [
  ['on leave', 2],
  ['on leave', 40],
  ['', 2],
] as const) {
  test(`a second pause leaves ${count} earlier skips their reason "${first}"`, async (t) => {
    const { fixture, passUntil, timeOf, list, moveTo } = await startDaily(t)
    for (const [turn, reason] of [first, 'fraud check'].entries()) {
      await fixture.schedules('PauseSchedule', { scheduleId, reason })
      await passUntil(timeOf((turn + 1) * count - 1) + hourMs)
    }
    const expected = ['fraud check', first].flatMap((one) => Array<string>(count).fill(one))
    const check = async (): Promise<void> => {
      const { tasks } = await list({ pageSize: 100 })
      assert.deepEqual(
        tasks.map(({ pauseReason }) => pauseReason),
        expected,
      )
    }
    await check()
    // Both a change of the times and a resume record the pause's skips.
    if (first === '') await moveTo('0 8 * * *')
    await fixture.schedules('ResumeSchedule', { scheduleId })
    await check()
    await fixture.pass(2 * hourMs)
    await check()
  })
}

test('a resume catches up on the whole pause, although its reason has changed', async (t) => {
  const { fixture, passUntil, timeOf, days } = await startDaily(t)
  await fixture.schedules('PauseSchedule', { scheduleId, reason: 'on leave' })
  await passUntil(timeOf(0) + hourMs)
  await fixture.schedules('PauseSchedule', { scheduleId, reason: 'fraud check' })
  await fixture.schedules('ResumeSchedule', { scheduleId, catchUp: true })
  await fixture.lead()
  assert.deepEqual(await days(), ['0: READY'])
})

test('EXPLAIN-1: a shard without outcomes, and the upgrade, deny no run', async (t) => {
  const { fixture, why, whyOn, list, timeOf, idAt, explainTask } = await playWeek(t, 16)
  // A pause that began later is no reason for an earlier time.
  await fixture.schedules('PauseSchedule', { scheduleId, reason: 'later' })
  const check = async (reason: RegExp): Promise<void> => {
    const { tasks, incompleteBeforeTime } = await list()
    assert.deepEqual(tasks, [])
    assert.ok((timestampMs(incompleteBeforeTime) ?? 0) >= fixture.nowMs)
    for (const answer of [await why(timeOf(0)), await whyOn(0)]) {
      assert.match(answer, /^NO_RECORD nothing is known of [^\n]*$/)
      assert.match(answer, reason)
    }
    assert.match(await why(timeOf(1) - hourMs), /^LISTED .*\nNO_RECORD /)
    assert.match(await whyOn(6), /^NO_RECORD .* other occurrences .*\nRAN .* completed$/)
    await assert.rejects(explainTask(idAt(0)), /nothing is known of this time/)
  }
  await check(/cluster finalize/)
  await fixture.apply({ type: 'RaiseLevel', level: 17 })
  await check(/since the upgrade/)
})

test('a pause that still lasts explains the ids that it has skipped, and coming times', async (t) => {
  const { fixture, passUntil, timeOf, idAt, list, why, explainTask } = await startDaily(t, 16)
  await fixture.schedules('PauseSchedule', { scheduleId, reason: 'asked' })
  await passUntil(timeOf(1))
  const { tasks } = await list()
  assert.deepEqual(
    tasks.map(({ taskId, pauseReason }) => [taskId, pauseReason]),
    [1, 0].map((day) => [idAt(day), 'asked']),
  )
  const { explanations } = await explainTask(idAt(0))
  assert.equal(explanations[0]?.message, 'it did not run: the schedule was paused (asked)')
  assert.match(await why(timeOf(2)), /^PAUSED .*unless it is resumed.*\(asked\)$/)
})

test('EXPLAIN-1: beyond the newest 400 outcomes, nothing is known', async (t) => {
  const { fixture, run, why, whyOn, list, days, timeOf, explain } = await startDaily(t)
  for (let day = 0; day < 402; day += 1) await run(day, 'SUCCEEDED')
  await fixture.pass(2 * hourMs)
  const all = await days({ pageSize: 150 })
  assert.deepEqual([all.length, all.at(-1)], [400, '2: COMPLETED'])
  const knownFromMs = timestampMs((await list()).incompleteBeforeTime) ?? 0
  assert.ok(knownFromMs > timeOf(1) && knownFromMs <= timeOf(2))
  assert.equal((await list({ nominalTime: { from: at(timeOf(2)) } })).incompleteBeforeTime, null)
  assert.match(await why(timeOf(1)), /\nNO_RECORD .* has dropped its outcomes/)
  assert.match(await whyOn(0), /^NO_RECORD [^\n]*$/)
  assert.match(await whyOn(2), /^RAN [^\n]*$/)
  const month = await explain({ period: dateOf(timeOf(100)).slice(0, 7) })
  assert.ok(month.length >= 28 && month.every((one) => one.startsWith('RAN ')))
  assert.deepEqual(month, month.toSorted())
})

test('a remembered range keeps its old times, and a run within it takes precedence', async (t) => {
  const { fixture, run, days, why, whyOn, timeOf, idAt, passUntil, moveTo } = await startDaily(t)
  await run(0, 'SUCCEEDED')
  await fixture.schedules('PauseSchedule', { scheduleId, reason: 'on leave' })
  await passUntil(timeOf(40) + hourMs)
  await fixture.schedules('ResumeSchedule', { scheduleId })
  await fixture.lead()
  await fixture.schedules('TriggerSchedule', { scheduleId, nominalTime: at(timeOf(20)) })
  await fixture.run(idAt(20), 'SUCCEEDED')
  const paused = longRange.map((day) => `${day}: ${day === 20 ? 'COMPLETED' : 'SKIPPED PAUSED'}`)
  const check = async (): Promise<void> => {
    for (const pageSize of [1, 7, 100]) {
      assert.deepEqual(await days({ pageSize }), [...paused, '0: COMPLETED'])
    }
    assert.match(await whyOn(30), /^PAUSED .*T09:00.*\(on leave\)$/)
    assert.match(await why(timeOf(20)), /^RAN /)
  }
  await check()
  await moveTo('0 8 * * *')
  await fixture.pass(2 * hourMs)
  assert.deepEqual((await fixture.ask<{ tasks: [] }>('TaskService/ListTasks', {})).tasks, [])
  await check()
})

test('a remembered range is not expanded by a calendar that has changed since', async (t) => {
  const daily = await startDaily(t, undefined, { calendars: [{ calendarId: 'off' }] })
  const { fixture, run, days, list, whyOn, timeOf } = daily
  await run(0, 'SUCCEEDED')
  await run(41, 'SUCCEEDED')
  await fixture.pass(2 * hourMs)
  const skipped = longRange.map((day) => `${day}: SKIPPED CALENDAR`)
  assert.deepEqual(await days(), ['41: COMPLETED', ...skipped, '0: COMPLETED'])
  const calendar = { calendarId: 'off', days: [{ date: dateOf(timeOf(300)) }] }
  await fixture.ask('CalendarService/UpdateCalendar', { calendar, updateMask: { paths: ['days'] } })
  assert.deepEqual(await days({ pageSize: 1 }), ['41: COMPLETED', skipped[0], '0: COMPLETED'])
  const { tasks, incompleteBeforeTime } = await list()
  assert.deepEqual([tasks[1]?.missedCount, timestampMs(incompleteBeforeTime)], [39, timeOf(40)])
  assert.match(await whyOn(2), /^NO_RECORD .* 40 times from .* a calendar leaves out its day/)
})

test('an interval from the end of a run has its planned time, and no later ones yet', async (t) => {
  const intervals = [{ every: { seconds: '3600' }, anchor: 'INTERVAL_ANCHOR_COMPLETION' }]
  const { whyOn } = await startDaily(t, undefined, { cron: [], intervals })
  assert.match(await whyOn(0), /^WILL_RUN [^\n]*$/)
  assert.match(await whyOn(1), /^NOT_LISTED .* so far: its times count from the ends of its runs$/)
})

test('a day with too many times is cut at both ends, and says so', async (t) => {
  const { fixture, explain, timeOf, passUntil } = await startDaily(t, undefined, {
    cron: ['* * * * *'],
  })
  await fixture.schedules('PauseSchedule', { scheduleId })
  await passUntil(timeOf(0))
  await fixture.schedules('ResumeSchedule', { scheduleId })
  await fixture.lead()
  const told = await explain({ period: dateOf(timeOf(0)) })
  const each = (code: string): string[] => Array<string>(31).fill(code)
  assert.deepEqual(
    told.map((one) => one.split(' ')[0]?.replace('RAN', 'PAUSED')),
    ['MORE', ...each('PAUSED'), ...each('WILL_RUN'), 'MORE'],
  )
})

test("a day is taken in the schedule's zone, unless another is given", async (t) => {
  const { explain } = await startDaily(t, undefined, {
    cron: ['0 9 3 * *'],
    timeZone: 'Pacific/Auckland',
  })
  const run = 'WILL_RUN 2095-01-03T09:00:00+13:00: it will run then'
  assert.deepEqual(await explain({ period: '2095-01-03' }), [run])
  assert.deepEqual(await explain({ period: '2095-01' }), [run])
  const [inUtc = ''] = await explain({ period: '2095-01-03', periodTimeZone: 'UTC' })
  assert.match(
    inUtc,
    /^NOT_LISTED it has no occurrence on 2095-01-03, UTC; the next one is 2095-02/,
  )
  const schedule = { spec: { cron: ['0 9 3 * *'], timeZone: 'Pacific/Auckland' } }
  assert.deepEqual(await explain({ scheduleId: '', schedule, period: '2095-01-03' }), [run])
  const wrong = [
    ...['2095-02-30', '2095-13', '2095', '0095-01', 'March'].map((period) => ({ period })),
    ...['Mars/Olympus', 'BST'].map((periodTimeZone) => ({ period: '2095-01', periodTimeZone })),
    { period: '2095-01', atTime: at(1) },
    { periodTimeZone: 'UTC' },
  ]
  for (const question of wrong)
    await assert.rejects(explain(question), { code: 'INVALID_ARGUMENT' })
})

test('a day begins at its first instant, also where the clocks change at midnight', () => {
  const span = (period: string, zone: string): string[] => {
    const parsed = parsePeriod(new Violations(), { period, periodTimeZone: '' }, zone)
    return [parsed?.fromMs, parsed?.untilMs].map((ms = 0) =>
      new Date(ms).toISOString().slice(0, 13),
    )
  }
  assert.deepEqual(span('2024-09-08', 'America/Santiago'), ['2024-09-08T04', '2024-09-09T03'])
  assert.deepEqual(span('2024-11-03', 'America/Havana'), ['2024-11-03T04', '2024-11-04T05'])
  assert.deepEqual(span('2024-12', 'Europe/Berlin'), ['2024-11-30T23', '2024-12-31T23'])
})
