// Tests which skips and expiries of a schedule's runs have a MISSED callback (CALLBACK-4). A failure
// means that a pause is reported as a miss, or that it hides one. testkit/paused-runs.test.ts has
// the pauses of queues, which need a dispatcher.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { toDuration } from '#engine/kernel/wire-time'
import { latestLevel } from '#machine'
import { readRecord, runId, startAtLevel } from '../testing/run-actions.ts'
import { createTestSchedule, minuteMs, type Page, template } from '../testing/schedule-requests.ts'

const name = { scheduleId: 's' }
const callbacks = [{ events: ['CALLBACK_EVENT_MISSED'], target: template.target }]

async function setUp(t: TestContext, schedule: object = {}, level = latestLevel) {
  const { fixture, startMs } = await startAtLevel(t, level)
  fixture.level = level
  const taskTemplate = { ...template, callbacks, startDeadline: toDuration(2 * minuteMs) }
  await createTestSchedule(fixture, { taskTemplate, ...schedule })
  return {
    fixture,
    startMs,
    run: (minute: number): string => runId(startMs + minute * minuteMs),
    async pauseFor(minutes: number, catchUp: boolean): Promise<void> {
      await fixture.schedules('PauseSchedule', name)
      await fixture.pass(minutes * minuteMs)
      await fixture.schedules('ResumeSchedule', { ...name, catchUp })
      await fixture.lead()
    },
    async expireAfter(minutes: number, minuteOfRun: number): Promise<void> {
      await fixture.pass(minutes * minuteMs)
      const id = runId(startMs + minuteOfRun * minuteMs)
      await fixture.apply({ type: 'ExpireTasks', keys: [`default/${id}`] })
      assert.equal(readRecord(fixture, id).state, 'EXPIRED')
    },
    /** Lists the minutes of the runs that have a callback. */
    async listReported(): Promise<number[]> {
      const { tasks } = await fixture.ask<Page>('TaskService/ListTasks', {})
      const causes = tasks
        .filter(({ taskId }) => taskId.includes('callback'))
        .map(({ taskId }) => readRecord(fixture, taskId).extra?.cause?.task.origin?.nominalMs ?? 0)
      return causes.map((ms) => (ms - startMs) / minuteMs).sort((a, b) => a - b)
    },
  }
}

test('the skips of a pause are reported only below feature level 17', async (t) => {
  for (const [level, expected] of [
    [16, [1, 2]],
    [17, []],
  ] as const) {
    const scene = await setUp(t, {}, level)
    await scene.pauseFor(2.5, false)
    assert.deepEqual(await scene.listReported(), expected)
  }
})

test('an outage and an overlap after a pause are still reported', async (t) => {
  const scene = await setUp(t)
  await scene.pauseFor(3.5, true)
  await scene.fixture.run(scene.run(3), 'SUCCEEDED')
  assert.deepEqual(await scene.listReported(), [])
  await scene.fixture.pass(2 * minuteMs)
  await scene.fixture.pass(minuteMs)
  assert.deepEqual(await scene.listReported(), [4, 6])
})

test('a run that expires to make room is reported, unless its queue is paused', async (t) => {
  for (const [isPaused, expected] of [
    [false, [1, 2, 3]],
    [true, []],
  ] as const) {
    const scene = await setUp(t)
    if (isPaused) await scene.fixture.ask('QueueService/PauseQueue', { queueId: 'default' })
    for (let minute = 1; minute <= 4; minute += 1) await scene.fixture.pass(minuteMs)
    assert.equal(readRecord(scene.fixture, scene.run(1)).state, 'EXPIRED')
    assert.deepEqual(await scene.listReported(), expected)
  }
})

test('a run that a pause keeps in the buffer beyond its deadline is not reported', async (t) => {
  const scene = await setUp(t, { overlapPolicy: 'OVERLAP_POLICY_BUFFER_ONE' })
  const { fixture, run } = scene
  await fixture.pass(minuteMs)
  await fixture.pass(1.5 * minuteMs)
  await fixture.schedules('PauseSchedule', name)
  await fixture.run(run(1), 'SUCCEEDED')
  await scene.pauseFor(3, false)
  await fixture.apply({ type: 'ExpireTasks', keys: [`default/${run(2)}`] })
  assert.equal(readRecord(fixture, run(2)).state, 'EXPIRED')
  assert.deepEqual(await scene.listReported(), [])
})

test('a run whose jitter ends during a pause is not reported if catch-up skips it', async (t) => {
  const scene = await setUp(t, {
    jitter: { max: toDuration(50_000) },
    catchup: { mode: 'CATCHUP_MODE_SKIP' },
  })
  await scene.fixture.pass(minuteMs + 1)
  await scene.pauseFor(2.5, true)
  assert.equal(readRecord(scene.fixture, scene.run(1)).origin?.run?.skipReason, 'CATCHUP_POLICY')
  assert.deepEqual(await scene.listReported(), [])
})

test('a run that still had time to start after the resume reports its expiry', async (t) => {
  const scene = await setUp(t)
  await scene.pauseFor(1.5, true)
  await scene.expireAfter(2, 1)
  assert.ok((await scene.listReported()).includes(1))
})

test('a deadline that passes between two pauses is reported', async (t) => {
  const spec = { cron: ['*/10 * * * *'] }
  const scene = await setUp(t, { spec, overlapPolicy: 'OVERLAP_POLICY_BUFFER_ONE' })
  const { fixture, run } = scene
  const first = 10 - (new Date(scene.startMs).getUTCMinutes() % 10)
  await fixture.pass(first * minuteMs)
  await fixture.pass(10.5 * minuteMs)
  await scene.pauseFor(0.5, false)
  await fixture.pass(3 * minuteMs)
  await scene.pauseFor(0.5, false)
  await fixture.apply({ type: 'ExpireTasks', keys: [`default/${run(first)}`] })
  await scene.expireAfter(0, first + 10)
  assert.deepEqual(await scene.listReported(), [first, first + 10])
})

test('an overlap with a run that outlasts the whole pause is reported', async (t) => {
  const scene = await setUp(t)
  await scene.fixture.pass(1.5 * minuteMs)
  await scene.pauseFor(0.75, true)
  assert.deepEqual(await scene.listReported(), [2])
})

test('a caught-up run that a later occurrence pushes out of the buffer is reported', async (t) => {
  const scene = await setUp(t, {
    overlapPolicy: 'OVERLAP_POLICY_BUFFER_ONE',
    catchup: { misfireGrace: toDuration(10 * minuteMs) },
    // Without a start deadline, the first run keeps its slot.
    taskTemplate: { ...template, callbacks },
  })
  await scene.pauseFor(3.5, true)
  assert.equal(readRecord(scene.fixture, scene.run(2)).origin?.run?.skipReason, 'BUFFER_FULL')
  await scene.fixture.pass(minuteMs)
  assert.deepEqual(await scene.listReported(), [3])
})
