// Tests catching up on missed runs. A failure means that only one missed run happens when all
// should, or that a program that restarts during a pause loses the missed runs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Warning } from '../request/warnings.ts'
import type { ScheduleFixture } from '../testing/schedule-fixture.ts'
import {
  at,
  get,
  createTestSchedule,
  minuteMs,
  occurrences,
  start,
} from '../testing/schedule-requests.ts'

const catchup = { mode: 'CATCHUP_MODE_ALL' }
const name = { scheduleId: 's' }

/** Completes run after run, and gives their minutes. */
async function runAll(fixture: ScheduleFixture, startMs: number): Promise<number[]> {
  const minutes: number[] = []
  for (;;) {
    const [id, ...others] = (await get(fixture)).runningTaskIds
    if (id === undefined) return minutes
    assert.deepEqual(others, [], 'one at a time')
    const task = fixture.shard.replica.machine.readTask(`default/${id}`)
    minutes.push(((task?.origin?.nominalMs ?? 0) - startMs) / minuteMs)
    await fixture.run(id, 'SUCCEEDED')
  }
}

for (const [overlap, expected] of Object.entries({
  SKIP: [1, 2, 3, 4],
  BUFFER_ONE: [1, 2, 3, 4, 6],
  BUFFER_ALL: [1, 2, 3, 4, 5],
  CANCEL_OTHER: [6, 2, 3, 4],
  TERMINATE_OTHER: [6, 2, 3, 4],
})) {
  test(`SCHEDULE-12: four missed runs wait; ${overlap} judges the next two`, async (t) => {
    const { fixture, startMs } = await start(t)
    await createTestSchedule(fixture, {
      catchup,
      overlapPolicy: `OVERLAP_POLICY_${overlap}`,
      bufferLimit: 1,
    })
    for (const minutes of [4, 1, 1]) await fixture.pass(minutes * minuteMs)
    assert.deepEqual(await runAll(fixture, startMs), expected)
  })
}

test('an update keeps the occurrences of a pause, unless it changes the times', async (t) => {
  const { fixture, startMs } = await start(t)
  await createTestSchedule(fixture, { catchup })
  const pauseAndUpdate = async (changes: object): Promise<string[]> => {
    await fixture.schedules('PauseSchedule', name)
    await fixture.pass(3 * minuteMs)
    const request = { schedule: { ...name, ...changes } }
    const { warnings } = await fixture.schedules<{ warnings: Warning[] }>('UpdateSchedule', request)
    return warnings.map(({ code }) => code)
  }
  const resume = async (): Promise<number> => {
    type Resumed = { readonly releasedCount: number }
    const resumed = await fixture.schedules<Resumed>('ResumeSchedule', { ...name, catchUp: true })
    await fixture.lead()
    return resumed.releasedCount
  }
  assert.deepEqual(await pauseAndUpdate({ description: 'fixed' }), [])
  assert.equal(await resume(), 3)
  assert.deepEqual(await runAll(fixture, startMs), [1, 2, 3])
  assert.deepEqual(await pauseAndUpdate({ spec: { cron: ['* * * * *'] } }), ['PAUSE_SKIPPED'])
  assert.equal(await resume(), 0)
  assert.equal((await occurrences(fixture, startMs))[0], '6: SKIPPED PAUSED')
})

for (const level of [16, 17]) {
  for (const [excluded, expected] of [
    [9, [1, 2, 3]],
    [1, [2, 3]],
    [2, [1, 3]],
  ] as const) {
    test(`at level ${level}, excluding minute ${excluded} keeps the rest of a pause`, async (t) => {
      const { fixture, startMs } = await start(t)
      fixture.level = level
      await createTestSchedule(fixture, { catchup })
      await fixture.schedules('PauseSchedule', name)
      await fixture.pass(3 * minuteMs)
      const spec = { excludeTimes: [at(startMs + excluded * minuteMs)] }
      const request = { schedule: { ...name, spec } }
      await fixture.schedules('UpdateSchedule', request)
      await fixture.schedules('ResumeSchedule', { ...name, catchUp: true })
      await fixture.lead()
      assert.deepEqual(await runAll(fixture, startMs), expected)
    })
  }
}

test('an update of the target warns of the runs that keep the old one', async (t) => {
  const { fixture } = await start(t)
  await createTestSchedule(fixture, {})
  await fixture.pass(minuteMs)
  const warningsOf = async (handler: string, updatePendingTasks = false): Promise<string[]> => {
    const schedule = { ...name, taskTemplate: { target: { worker: { handler } } } }
    const request = { schedule, updatePendingTasks }
    const { warnings } = await fixture.schedules<{ warnings: Warning[] }>('UpdateSchedule', request)
    return warnings.map(({ code }) => code)
  }
  assert.deepEqual(await warningsOf('chrage'), ['RUNS_KEEP_TARGET'])
  assert.deepEqual(await warningsOf('chrage'), [])
  assert.deepEqual(await warningsOf('charge', true), [])
})
