// Tests runs that wait for their jitter, and the maximum age of each run. A failure means that a
// run escapes its schedule's pause, update or deletion, or gives up long before the next one.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { limits } from '#engine/machine/limits'
import { timestampMs, toDuration } from '#engine/kernel/wire-time'
import { apiLimits } from '#proto'
import { readRecord, runId, startAtLevel, tryLease } from '../testing/run-actions.ts'
import {
  at,
  createTestSchedule,
  fetchTask,
  get,
  minuteMs,
  occurrences,
} from '../testing/schedule-requests.ts'

const dayMs = 1_440 * minuteMs

/** Creates a daily schedule whose first run has just begun to wait for its jitter. */
async function startWaiting(t: TestContext, fields: object = {}) {
  const { fixture, startMs } = await startAtLevel(t)
  const nominalMs = startMs + minuteMs
  const intervals = [{ every: toDuration(dayMs), anchor: 'INTERVAL_ANCHOR_START' }]
  const spec = { startTime: at(nominalMs), intervals }
  await createTestSchedule(fixture, { spec, jitter: { max: toDuration(dayMs / 4) }, ...fields })
  await fixture.pass(minuteMs)
  const id = runId(nominalMs)
  const call = (verb: string, more: object = {}) =>
    fixture.schedules(`${verb}Schedule`, { scheduleId: 's', ...more })
  const update = (text: string) =>
    call('Update', {
      schedule: { scheduleId: 's', taskTemplate: { payload: Buffer.from(text) } },
      updateMask: { paths: ['task_template.payload'] },
    })
  const readPayload = async () => Buffer.from((await fetchTask(fixture, id)).payload).toString()
  const dueMs = readRecord(fixture, id).nextAttemptAtMs
  return {
    fixture,
    id,
    dueMs,
    call,
    update,
    readPayload,
    list: () => occurrences(fixture, nominalMs),
  }
}

test('a waiting run is the next one, follows updates, and outlasts a short pause', async (t) => {
  const { fixture, id, dueMs, call, update, readPayload } = await startWaiting(t)
  assert.equal(timestampMs((await get(fixture)).nextRunTime), dueMs)
  await update('first')
  await update('second')
  assert.equal(await readPayload(), 'second')
  await call('Pause')
  await update('third')
  await call('Resume')
  assert.equal(await tryLease(fixture, id), false)
  await fixture.pass(dueMs - fixture.nowMs)
  await update('too late')
  assert.deepEqual([await readPayload(), await tryLease(fixture, id)], ['third', true])
  const { nextRunTime, stats } = await get(fixture)
  assert.deepEqual([timestampMs(nextRunTime), stats.runCount], [dueMs + dayMs, '1'])
})

test('a waiting run keeps its own edit, and is skipped when its schedule is deleted', async (t) => {
  const { fixture, id, call, update, readPayload } = await startWaiting(t)
  const task = { taskId: id, payload: Buffer.from('own') }
  await fixture.ask('TaskService/UpdateTask', { task, updateMask: { paths: ['payload'] } })
  await call('Pause')
  await call('Resume')
  await update('new')
  assert.equal(await readPayload(), 'own')
  await call('Delete')
  assert.equal((await fetchTask(fixture, id)).skipReason, 'SKIP_REASON_SCHEDULE_ENDED')
})

test('a waiting run keeps its renewed key, etag and request ids through a pause', async (t) => {
  const { fixture, id, call, update } = await startWaiting(t)
  const edit = { task: { taskId: id, priority: 9 }, newIdempotencyKey: true, requestId: 'edit' }
  const read = async () => {
    const { etag, renewedIdempotencyKey } = await fetchTask(fixture, id)
    return { etag, key: renewedIdempotencyKey }
  }
  await fixture.ask('TaskService/UpdateTask', edit)
  const edited = await read()
  assert.notEqual(edited.key, '')
  await call('Pause')
  assert.deepEqual(await read(), edited)
  await call('Resume')
  await fixture.ask('TaskService/UpdateTask', edit)
  assert.deepEqual(await read(), edited)
  await call('Pause')
  await update('new')
  await call('Resume')
  assert.deepEqual(await read(), { ...edited, etag: 'v3' })
})

test('a waiting run with a priority of its own still takes a new payload', async (t) => {
  for (const isPaused of [false, true]) {
    const { fixture, id, call, update, readPayload } = await startWaiting(t)
    await fixture.ask('TaskService/UpdateTask', { task: { taskId: id, priority: 9 } })
    if (isPaused) await call('Pause')
    await update('new')
    if (isPaused) await call('Resume')
    assert.equal(await readPayload(), 'new')
  }
})

test('a run whose jitter ends in a pause is an occurrence of that pause', async (t) => {
  const cases = [
    [{}, 0.5, false, ['0: SKIPPED PAUSED']],
    [{}, 0.5, true, ['0: READY']],
    [{}, 1, true, ['1440: PENDING', '0: SKIPPED CATCHUP_POLICY']],
    [{ catchup: { window: toDuration(dayMs / 24) } }, 0.5, true, ['0: SKIPPED CATCHUP_WINDOW']],
    [{ maxRuns: 1 }, 1, false, ['1440: PENDING', '0: SKIPPED PAUSED']],
  ] as const
  for (const [fields, days, catchUp, expected] of cases) {
    const { fixture, id, call, list } = await startWaiting(t, fields)
    await call('Pause')
    await fixture.pass(days * dayMs)
    assert.equal(await tryLease(fixture, id), false)
    await call('Resume', { catchUp })
    await fixture.lead()
    assert.deepEqual(await list(), expected)
  }
})

test('runs that may overlap all come back after a pause', async (t) => {
  const spec = { cron: ['* * * * *'] }
  const { fixture, call, list } = await startWaiting(t, {
    spec,
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
  })
  await fixture.pass(minuteMs)
  await call('Pause')
  assert.equal((await get(fixture)).stats.runningCount, 0)
  await call('Resume')
  assert.deepEqual(await list(), ['1: PENDING', '0: PENDING'])
})

for (const policy of ['SKIP', 'CANCEL_OTHER']) {
  test(`each run is retried until the next one is due, with ${policy}`, async (t) => {
    const { fixture, startMs } = await startAtLevel(t)
    const midnightMs = startMs - (startMs % dayMs) + dayMs
    const spec = { cron: ['0,15,16 1 * * *'], startTime: at(midnightMs) }
    await createTestSchedule(fixture, { spec, overlapPolicy: `OVERLAP_POLICY_${policy}` })
    const ages: number[] = []
    for (const [minute, lateBy] of [
      [60, 0],
      [75, 0],
      [76, 0],
      [1_516, 600],
    ] as const) {
      const nominalMs = midnightMs + minute * minuteMs
      await fixture.pass(nominalMs + lateBy * minuteMs - fixture.nowMs)
      ages.push(readRecord(fixture, runId(nominalMs)).definition.retry.maxAgeMs / minuteMs)
      if (policy === 'SKIP') await fixture.run(runId(nominalMs), 'SUCCEEDED')
    }
    assert.deepEqual(ages, [15, 10, 1_424, 824])
  })
}

test("the machine's defaults for runs are those that the API documents", () => {
  assert.equal(limits.runAgeMsMin, apiLimits.retryAgeOfRunsMsMin)
  assert.equal(limits.runAgeMsMax, apiLimits.retryAgeMsDefault)
  assert.equal(limits.catchupWindowMsDefault, apiLimits.catchupWindowMsDefault)
  assert.equal(limits.catchupWindowMsOfAll, apiLimits.catchupWindowMsOfAll)
})
