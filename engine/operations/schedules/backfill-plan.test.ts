// Tests which times a backfill runs, and what it does when things change while it waits. A failure
// means that a customer is charged twice, or that a missed month cannot be charged.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { startOperation } from '#engine/api/operations/operation-service'
import { runId, runOperation } from '#engine/api/testing/run-actions'
import { at, createTestSchedule, minuteMs, type Page } from '#engine/api/testing/schedule-requests'
import { latestLevel } from '#machine'
import { scheduleId, setUp } from './testing/backfill-fixture.ts'

const refusal = { code: 'BACKFILL_REFUSED', message: /nothing was changed; .* force \(--force\)/ }
const dayMinutes = 1_440

async function start(t: TestContext, level: number = latestLevel, more: object = {}) {
  const scene = await setUp(t, level, more)
  const { call, pass } = scene
  const pause = () => call('ScheduleService/PauseSchedule', { scheduleId })
  const resume = async (): Promise<void> => {
    await call('ScheduleService/ResumeSchedule', { scheduleId })
    await scene.node().lead()
  }
  return {
    ...scene,
    pause,
    resume,
    /** Lets a pause skip so many minutes. */
    skip: async (minutes: number): Promise<void> => {
      await pause()
      await pass(minutes)
      await scene.node().pass(1)
      await resume()
    },
    changeTimes: (everySeconds: number) =>
      call('ScheduleService/UpdateSchedule', {
        schedule: { scheduleId, spec: { intervals: [{ every: { seconds: everySeconds } }] } },
        updateMask: { paths: ['spec'] },
      }),
  }
}

test('a backfill leaves out a run whose record is gone, even with force (SCHEDULE-41)', async (t) => {
  const { pass, complete, skip, remove, dryRun, backfill, awaitEnd } = await start(t)
  await pass(1)
  await complete(1)
  await skip(1)
  for (const minute of [1, 2]) await remove(minute)
  assert.equal(await dryRun(1, 2), '1, HAS_RUN 1, MISSED 1')
  assert.equal(await awaitEnd(await backfill(1, 2, { force: true })), 'SUCCEEDED 1 1 0')
  assert.equal(await complete(1), '2')
})

test('below level 17, a run whose record is gone is unknown (SCHEDULE-41)', async (t) => {
  const { pass, complete, skip, remove, dryRun, backfill, awaitEnd, readLife } = await start(t, 16)
  await pass(1)
  await complete(1)
  await skip(3)
  assert.equal(await dryRun(-1, 4), '5, MISSED 5, HAS_RUN 1')
  await remove(1)
  await assert.rejects(backfill(1, 4), refusal)
  await assert.rejects(backfill(-1, -1), refusal, 'the lost run might have been any')
  assert.equal(readLife().counts.runs, 1)
  assert.equal(await dryRun(1, 4, { force: true }), '4, MAY_HAVE_RUN 1, MISSED 3')
  assert.equal(await awaitEnd(await backfill(2, 4)), 'SUCCEEDED 3 0 0')
})

for (const level of [16, 17]) {
  test(`at level ${level}, times that the schedule did not have then need force`, async (t) => {
    const { skip, changeTimes, dryRun, backfill } = await start(t, level)
    await skip(3)
    await changeTimes(30)
    const message = /whether it has run 2 times from \S+:30.000Z to \S+:30.000Z: /
    await assert.rejects(backfill(1, 3), { ...refusal, message })
    await assert.rejects(backfill(1, 3, { dryRun: true }), refusal)
    assert.equal(await dryRun(2, 2), '1, MISSED 1')
    assert.equal(await dryRun(1, 3, { force: true }), '5, MISSED 3, MAY_HAVE_RUN 2')
  })

  test(`at level ${level}, a time that was backfilled during a pause is not run again`, async (t) => {
    const scene = await start(t, level)
    const { pause, resume, pass, backfill, awaitEnd, complete, remove, dryRun } = scene
    await pause()
    await pass(3)
    await scene.node().pass(1)
    await awaitEnd(await backfill(2, 2))
    await complete(1)
    assert.equal(await dryRun(1, 3), '2, MISSED 2, HAS_RUN 1')
    await remove(2)
    const check = async (): Promise<void> => {
      if (level === 16) await assert.rejects(backfill(1, 3), refusal)
      else assert.equal(await dryRun(1, 3), '2, MISSED 2, HAS_RUN 1')
    }
    await check()
    await resume()
    await check()
  })

  test(`at level ${level}, a backfill ends with its schedule, even if another takes the id (SCHEDULE-42)`, async (t) => {
    const { node, backfill, awaitBuffer, call, awaitEnd, readLife } = await start(t, level)
    const id = await backfill(-7, -1)
    await awaitBuffer('-6 -5')
    await call('ScheduleService/DeleteSchedule', { scheduleId })
    await createTestSchedule(node(), {})
    assert.equal(await awaitEnd(id), 'FAILED 3 0 0')
    assert.equal(readLife().counts.runs, 0)
  })
}

for (const level of [16, 17]) {
  test(`at level ${level}, a range of skips holds only the times that the schedule had then`, async (t) => {
    const { node, call, skip, changeTimes, dryRun, backfill, awaitEnd } = await start(t, level)
    await skip(150)
    const { tasks } = await call<Page>('TaskService/ListTasks', { filter: { scheduleId } })
    assert.ok(tasks.some(({ taskId }) => taskId.includes('~skipped-')))
    await changeTimes(30)
    const expected = '299, MISSED 150, MAY_HAVE_RUN 149'
    assert.equal(await dryRun(1, 150, { force: true }), expected)
    const overlapPolicy = 'OVERLAP_POLICY_ALLOW_ALL'
    assert.equal(await awaitEnd(await backfill(9, 9, { overlapPolicy })), 'SUCCEEDED 1 0 0')
    await runOperation(node(), 'OperationService/BulkDeleteTasks', { filter: { scheduleId } })
    if (level === 16) await assert.rejects(backfill(10, 10), refusal)
    else assert.equal(await dryRun(10, 10), '1, MISSED 1')
  })
}

test('a schedule that was undeleted needs force for its past (OUTCOME-9)', async (t) => {
  const { call, pass, complete, skip, dryRun, backfill, node } = await start(t)
  await pass(1)
  await complete(1)
  const { schedule } = await call<{ schedule: object }>('ScheduleService/GetSchedule', {
    scheduleId,
  })
  await runOperation(node(), 'OperationService/BulkDeleteTasks', { filter: { scheduleId } })
  await call('ScheduleService/DeleteSchedule', { scheduleId })
  await call('ScheduleService/CreateSchedule', { schedule, hasRunBefore: true })
  await assert.rejects(backfill(0, 0), refusal)
  assert.equal(await dryRun(0, 0, { force: true }), '1, MAY_HAVE_RUN 1')
  await skip(1)
  assert.equal(await dryRun(2, 2), '1, MISSED 1')
})

test("a backfill notes the times before its calendar's first year", async (t) => {
  const { call, startMs, dryRun } = await start(t)
  const date = `${new Date(startMs).getUTCFullYear()}-12-25`
  await call('CalendarService/CreateCalendar', { calendar: { calendarId: 'c', days: [{ date }] } })
  const spec = { calendars: [{ calendarId: 'c' }] }
  await call('ScheduleService/UpdateSchedule', { schedule: { scheduleId, spec } })
  const lastYear = -366 * dayMinutes
  assert.equal(await dryRun(lastYear, lastYear + 1), '2, MISSED 2, BEFORE_CALENDAR 2')
})

test('the shard refuses a page that was planned for an earlier schedule (SCHEDULE-42)', async (t) => {
  const { node, startMs } = await start(t)
  const { number = 0 } = node().shard.replica.machine.readSchedule('default/s') ?? {}
  const page = {
    type: 'TriggerSchedule',
    key: 'default/s',
    expectedVersion: 1,
    source: 'BACKFILL',
    runs: [{ nominalMs: startMs, fireAtMs: startMs }],
    isExact: true,
    requestHash: 0,
  } as const
  const outcomes = await node().apply(
    { ...page, scheduleNumber: number + 1 },
    { ...page, scheduleNumber: number },
  )
  assert.deepEqual(
    outcomes.map(({ ok }) => ok),
    [false, true],
  )
})

test('once a schedule has forgotten an outcome, older times need force', async (t) => {
  const more = { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL', bufferLimit: 0 }
  const { node, backfill, awaitEnd, dryRun } = await start(t, latestLevel, more)
  await awaitEnd(await backfill(-401, -1))
  const filter = { scheduleId }
  await runOperation(node(), 'OperationService/BulkCancelTasks', { filter })
  await runOperation(node(), 'OperationService/BulkDeleteTasks', { filter })
  assert.equal(await dryRun(-400, -1), '0, HAS_RUN 400')
  for (const minute of [-401, -500]) await assert.rejects(backfill(minute, minute), refusal)
})

test('unknown times beyond those that the call checks fail the operation before any run', async (t) => {
  const { node, pass, changeTimes, backfill, awaitEnd, readLife } = await start(t)
  await pass(1)
  await changeTimes(30)
  const id = await backfill(-600, 0.5)
  assert.equal(await awaitEnd(id), 'FAILED 0 0 0')
  assert.match(node().operation(id)?.error?.message ?? '', refusal.message)
  assert.deepEqual([readLife().counts.runs, readLife().buffer], [1, []])
})

test('a waiting backfill keeps the times that it has counted (SCHEDULE-42)', async (t) => {
  const { backfill, awaitBuffer, changeTimes, complete, awaitEnd } = await start(t)
  const id = await backfill(-7, -1, { maxAffected: 7 })
  await awaitBuffer('-6 -5')
  await changeTimes(15)
  assert.equal(await complete(7), '-7 -6 -5 -4 -3 -2 -1')
  assert.equal(await awaitEnd(id), 'SUCCEEDED 7 0 0')
})

test('the maximum holds if a calendar opens more days, also across a restart (SCHEDULE-42)', async (t) => {
  const { node, call, startMs, backfill, awaitBuffer, restart, complete, awaitEnd, readLife } =
    await start(t)
  const date = (day: number) =>
    new Date(startMs + day * dayMinutes * minuteMs).toJSON().slice(0, 10)
  const calendar = { calendarId: 'c', days: [-3, -2].map((day) => ({ date: date(day) })) }
  await call('CalendarService/CreateCalendar', { calendar })
  const now = new Date(startMs)
  const cron = [`${now.getUTCMinutes()} ${now.getUTCHours()} * * *`]
  await call('ScheduleService/UpdateSchedule', {
    schedule: { scheduleId, spec: { cron, calendars: [{ calendarId: 'c' }] } },
    updateMask: { paths: ['spec'] },
  })
  const id = await backfill(-7 * dayMinutes, -1, { maxAffected: 5 })
  await awaitBuffer(`${-6 * dayMinutes} ${-5 * dayMinutes}`)
  await restart()
  const opened = { calendar: { calendarId: 'c' }, updateMask: { paths: ['days'] } }
  await call('CalendarService/UpdateCalendar', opened)
  await complete(5)
  assert.equal(await awaitEnd(id), 'FAILED 5 0 0')
  assert.match(node().operation(id)?.error?.message ?? '', /max_affected \(5\) was reached/)
  assert.deepEqual([readLife().counts.runs, readLife().buffer], [5, []])
})

test('a backfill runs what it has counted, although its own runs are forgotten (SCHEDULE-25)', async (t) => {
  const { backfill, awaitBuffer, awaitSavedWait, complete, remove, awaitEnd } = await start(t, 16)
  const id = await backfill(-7, -1)
  await awaitBuffer('-6 -5')
  await awaitSavedWait(id)
  await complete(1)
  await remove(-7)
  assert.equal(await complete(6), '-6 -5 -4 -3 -2 -1')
  assert.equal(await awaitEnd(id), 'SUCCEEDED 7 0 0')
})

test('a backfill waits for an earlier one of the same times (SCHEDULE-43)', async (t) => {
  const { backfill, awaitBuffer, awaitSavedWait, dryRun, complete, awaitEnd, readLife } =
    await start(t, 16)
  const first = await backfill(-7, -2)
  await awaitBuffer('-6 -5')
  assert.equal(await dryRun(-5, -1), '1, HAS_RUN 1, IN_EARLIER_BACKFILL 3, MISSED 1')
  const second = await backfill(-3, -1, { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' })
  await awaitSavedWait(second)
  assert.deepEqual(readLife().runs.length, 1)
  await complete(3)
  assert.deepEqual(
    [await awaitEnd(first), await awaitEnd(second)],
    ['SUCCEEDED 6 0 0', 'SUCCEEDED 1 2 0'],
  )
})

test('a backfill that 0.12.0 has stored runs unknown times under the policy of its schedule', async (t) => {
  const more = { overlapPolicy: 'OVERLAP_POLICY_SKIP', bufferLimit: 0 }
  const { node, startMs, skip, changeTimes, awaitEnd } = await start(t, latestLevel, more)
  await skip(2)
  await changeTimes(30)
  const range = { fromMs: startMs + 1, untilMs: startMs + 2 * minuteMs }
  const details = { scheduleId, ...range, overlap: '', newestFirst: false }
  const { operation } = await startOperation(
    node().context,
    { kind: 'OPERATION_KIND_BACKFILL', namespace: 'default', details, what: '' },
    { maxAffected: '10', maxPerSecond: 1_000, dryRun: false, reason: '', requestId: '' },
    { timeoutMs: 5_000 },
  )
  assert.equal(await awaitEnd(operation?.operationId ?? ''), 'SUCCEEDED 1 0 2')
})

test('a resume does not run a backfilled time that was cancelled in the buffer (OUTCOME-5)', async (t) => {
  const catchup = { mode: 'CATCHUP_MODE_ALL' }
  const scene = await start(t, latestLevel, { catchup })
  const { node, call, startMs, pause, pass, backfill, awaitEnd, complete, remove, readLife } = scene
  await pause()
  await pass(2)
  await node().pass(1)
  await awaitEnd(await backfill(1, 2))
  await call('TaskService/CancelTask', { taskId: runId(startMs + 2 * minuteMs) })
  await complete(1)
  await remove(2)
  await call('ScheduleService/ResumeSchedule', { scheduleId, catchUp: true })
  await node().lead()
  assert.deepEqual(readLife().runs, [])
})

for (const isBackfilled of [true, false]) {
  test(`below level 17, a catch-up looks back one day if a backfill has run: ${isBackfilled} (OUTCOME-8)`, async (t) => {
    const scene = await start(t, 16, { catchup: { mode: 'CATCHUP_MODE_ALL' } })
    const { node, call, changeTimes, pause, backfill, awaitEnd, complete, remove } = scene
    await changeTimes(2 * dayMinutes * 60)
    await pause()
    const firstMs = node().shard.replica.machine.readSchedule('default/s')?.nextNominalMs ?? 0
    const first = (firstMs - scene.startMs) / minuteMs
    await node().pass((first + 3.5 * dayMinutes) * minuteMs)
    if (isBackfilled) {
      await awaitEnd(await backfill(first, first))
      await complete(1)
      await remove(first)
    }
    const expected = [first, first + 2 * dayMinutes].slice(isBackfilled ? 1 : 0)
    const request = { scheduleId, catchUp: true }
    const answer = await call<{ releasedCount: unknown }>('ScheduleService/ResumeSchedule', request)
    assert.equal(Number(answer.releasedCount), expected.length)
    await node().lead()
    assert.equal(await complete(expected.length), expected.join(' '))
  })
}

test('a trigger that was cancelled before its time leaves that time open (OUTCOME-5)', async (t) => {
  const { call, startMs, pass, skip, remove, dryRun, readLife } = await start(t)
  for (const minute of [1, 2]) {
    const nominalMs = startMs + minute * minuteMs
    await call('ScheduleService/TriggerSchedule', { scheduleId, nominalTime: at(nominalMs) })
    await call('TaskService/CancelTask', { taskId: runId(nominalMs) })
    await remove(minute)
  }
  const { explanations } = await call<{ explanations: { code: string }[] }>(
    'ScheduleService/ExplainSchedule',
    { scheduleId, atTime: at(startMs + minuteMs) },
  )
  assert.equal(explanations[0]?.code, 'WILL_RUN')
  await pass(1)
  assert.deepEqual(readLife().runs, [startMs + minuteMs])
  await skip(1)
  assert.equal(await dryRun(2, 2), '1, MISSED 1')
})

for (const mode of ['ALL', 'SKIP']) {
  test(`after a catch-up with ${mode}, forgotten times of a pause stay unknown (OUTCOME-6)`, async (t) => {
    const catchup = { mode: `CATCHUP_MODE_${mode}` }
    const more = { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL', bufferLimit: 0, catchup }
    const scene = await start(t, latestLevel, more)
    const { node, call, pause, backfill, awaitEnd, readLife, listSkipped } = scene
    await pause()
    await node().pass(402 * minuteMs + 1)
    await awaitEnd(await backfill(1, 402))
    const filter = { scheduleId }
    await runOperation(node(), 'OperationService/BulkCancelTasks', { filter })
    await runOperation(node(), 'OperationService/BulkDeleteTasks', { filter })
    // Up to 32 skips get a record each, which a backfill would trust more than a range.
    const paths = ['catchup.window']
    const window = { seconds: 400 * 60 + 30 }
    if (mode === 'SKIP') {
      const schedule = { scheduleId, catchup: { window } }
      await call('ScheduleService/UpdateSchedule', { schedule, updateMask: { paths } })
    }
    await call('ScheduleService/ResumeSchedule', { scheduleId, catchUp: true })
    await node().lead()
    assert.equal(readLife().counts.runs, 402)
    await assert.rejects(backfill(1, 1), refusal)
    if (mode === 'ALL')
      assert.deepEqual(await listSkipped(), ['2: SKIPPED PAUSED', '1: SKIPPED PAUSED'])
  })
}

for (const [level, trace] of [
  [16, 'record'],
  [17, 'record'],
  [17, 'outcome'],
] as const) {
  test(`at level ${level}, the ${trace} of a run at other times makes those before the creation unknown (SCHEDULE-44)`, async (t) => {
    const { backfill, awaitEnd, complete, remove, changeTimes, dryRun } = await start(t, level)
    await awaitEnd(await backfill(-3, -2))
    await complete(2)
    if (trace === 'outcome') for (const minute of [-3, -2]) await remove(minute)
    assert.equal(await dryRun(-4, -2), '1, MISSED 1, HAS_RUN 2')
    await changeTimes(61)
    await assert.rejects(backfill(-4, -1), refusal)
    assert.match(await dryRun(-4, -1, { force: true }), /^\d, MAY_HAVE_RUN \d$/)
  })
}
