// Tests how a schedule tracks its runs. A failure means that a redrive, a cancel, a backfill or a
// paused queue makes the runs of a schedule overlap or get lost, or a rule of feature level 11
// applies to an older log.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { toDuration } from '#engine/kernel/wire-time'
import { type Command, limits } from '#machine'
import {
  expire,
  readRecord,
  runId,
  runOperation,
  startAtLevel,
  startMember,
  tryLease,
} from '../testing/run-actions.ts'
import {
  at,
  get,
  createTestSchedule,
  minuteMs,
  occurrences,
  fetchTask,
  type TaskResponse,
} from '../testing/schedule-requests.ts'

const scheduleId = 's'

/** The schedule runs every minute, and its runs are numbered by their minute from 1 on. */
async function setUp(t: TestContext, overlap: string, more: object = {}, level?: number) {
  const { fixture, startMs } = await startAtLevel(t, level)
  const taskTemplate = { target: { worker: {} }, attemptTimeout: toDuration(3_600_000) }
  await createTestSchedule(fixture, {
    overlapPolicy: `OVERLAP_POLICY_${overlap}`,
    taskTemplate,
    ...more,
  })
  const id = (minute: number): string => runId(startMs + minute * minuteMs)
  return {
    fixture,
    id,
    pass: async (minutes: number): Promise<void> => {
      for (let minute = 0; minute < minutes; minute += 1) await fixture.pass(minuteMs)
    },
    failNext: async (count: number): Promise<void> => {
      for (let minute = 1; minute <= count; minute += 1) {
        await fixture.pass(minuteMs)
        await fixture.run(id(minute), 'FAILED_PERMANENT')
      }
    },
    states: async (): Promise<string> => {
      const listed = await occurrences(fixture, startMs)
      return listed
        .map((line) => line.split(': ')[1])
        .toReversed()
        .join(', ')
    },
    redriveAll: () => runOperation(fixture, 'QueueService/RedriveDeadLetters', { filter: {} }),
    backfill: (from: number, last: number) =>
      runOperation(fixture, 'ScheduleService/BackfillSchedule', {
        scheduleId,
        startTime: at(startMs + from * minuteMs),
        endTime: at(startMs + last * minuteMs + 1),
        overlapPolicy: 'OVERLAP_POLICY_BUFFER_ALL',
        maxPerSecond: 1_000,
      }),
  }
}

for (const overlap of ['SKIP', 'BUFFER_ONE', 'BUFFER_ALL', 'CANCEL_OTHER', 'TERMINATE_OTHER']) {
  test(`under ${overlap}, redriven runs wait for each other and none is skipped (SCHEDULE-13)`, async (t) => {
    const { fixture, id, failNext, redriveAll, states } = await setUp(t, overlap)
    await failNext(3)
    await redriveAll()
    assert.equal(await states(), 'READY, PENDING, PENDING')
    const explained = await fixture.ask('TaskService/ExplainTask', { taskId: id(2) })
    assert.match(JSON.stringify(explained), /AWAITS_RUNS/)
    await fixture.run(id(1), 'SUCCEEDED')
    assert.equal(await states(), 'COMPLETED, READY, PENDING')
    await fixture.run(id(2), 'FAILED_PERMANENT')
    assert.equal(await states(), 'COMPLETED, FAILED, READY')
    assert.equal((await get(fixture)).stats.failedCount, '3')
  })
}

test('a run that was redriven below level 11 frees no slot when it ends', async (t) => {
  const { fixture, id, failNext, redriveAll, states } = await setUp(t, 'SKIP', {}, 10)
  await failNext(2)
  await redriveAll()
  assert.equal(await states(), 'READY, READY')
  await fixture.apply({ type: 'RaiseLevel', level: 11 })
  await fixture.run(id(1), 'SUCCEEDED')
  assert.equal((await get(fixture)).stats.runningCount, 0)
})

test('the wait of a redriven run does not use up its start deadline', async (t) => {
  const target = { worker: {} }
  const more = { taskTemplate: { target, startDeadline: toDuration(1_000) } }
  const { fixture, id, failNext, redriveAll } = await setUp(t, 'SKIP', more)
  await failNext(2)
  await redriveAll()
  await fixture.run(id(1))
  await fixture.pass(5_000)
  await fixture.end(id(1), 'SUCCEEDED')
  assert.ok(await tryLease(fixture, id(2)))
})

const withDeadline = { taskTemplate: { target: { worker: {} }, startDeadline: toDuration(20_000) } }

test('from level 17 on, a run beyond its start deadline costs no occurrence (SCHEDULE-47)', async (t) => {
  for (const [level, expected] of [
    [16, ['PENDING', 'SKIPPED']],
    [17, ['EXPIRED', 'PENDING']],
  ] as const) {
    const { fixture, id, pass } = await setUp(t, 'SKIP', withDeadline, level)
    await pass(2)
    assert.deepEqual(
      [1, 2].map((minute) => readRecord(fixture, id(minute)).state),
      expected,
    )
  }
})

test('a run that is too late when it is created costs no occurrence of the same step', async (t) => {
  const catchup = { mode: 'CATCHUP_MODE_SKIP', misfireGrace: toDuration(5 * minuteMs) }
  const { fixture, id, states } = await setUp(t, 'SKIP', { ...withDeadline, catchup })
  await fixture.pass(3 * minuteMs)
  assert.equal(await states(), 'EXPIRED, EXPIRED, READY')
  assert.ok(await tryLease(fixture, id(3)))
})

for (const [overlap, reason] of [
  ['SKIP', 'OVERLAP'],
  ['BUFFER_ONE', 'BUFFER_FULL'],
] as const) {
  test(`under ${overlap}, an overlap that could only expire uses up none of max_runs`, async (t) => {
    const catchup = { mode: 'CATCHUP_MODE_SKIP', misfireGrace: toDuration(5 * minuteMs) }
    const more = { ...withDeadline, catchup, maxRuns: '2' }
    const { fixture, id, states } = await setUp(t, overlap, more)
    await fixture.pass(3 * minuteMs)
    await fixture.apply({ type: 'ExpireTasks', keys: [`default/${id(1)}`] })
    assert.equal(await states(), `EXPIRED, SKIPPED ${reason}, READY`)
    assert.ok(await tryLease(fixture, id(3)))
  })
}

test('buffered runs beyond their start deadline cost no occurrence either', async (t) => {
  const catchup = { mode: 'CATCHUP_MODE_ALL', misfireGrace: toDuration(5 * minuteMs) }
  const { fixture, id, states } = await setUp(t, 'SKIP', { ...withDeadline, catchup })
  await fixture.pass(4 * minuteMs - 1)
  await fixture.pass(1)
  assert.equal(await states(), 'EXPIRED, EXPIRED, EXPIRED, READY')
  assert.ok(await tryLease(fixture, id(4)))
})

test('a run that has started in time keeps its slot beyond its start deadline', async (t) => {
  const { fixture, id, pass } = await setUp(t, 'SKIP', withDeadline)
  await pass(1)
  await fixture.run(id(1), 'FAILED_RETRYABLE')
  await pass(1)
  assert.equal(readRecord(fixture, id(1)).state, 'RETRYING')
  assert.equal(readRecord(fixture, id(2)).origin?.run?.skipReason, 'OVERLAP')
})

test('a replaced run that failed is retried as usual after a redrive', async (t) => {
  const { fixture, id, pass, redriveAll, states } = await setUp(t, 'CANCEL_OTHER')
  await pass(1)
  await fixture.run(id(1))
  await pass(1)
  await fixture.end(id(1), 'FAILED_PERMANENT')
  await fixture.run(id(2), 'SUCCEEDED')
  await redriveAll()
  await fixture.run(id(1), 'FAILED_RETRYABLE')
  assert.equal(await states(), 'RETRYING, COMPLETED')
})

test('deleting a schedule releases its redriven runs', async (t) => {
  const { fixture, failNext, redriveAll, states } = await setUp(t, 'SKIP')
  await failNext(2)
  await redriveAll()
  await fixture.schedules('DeleteSchedule', { scheduleId })
  assert.equal(await states(), 'READY, READY')
})

test('a redrive is refused while too many others wait for the schedule', async (t) => {
  const { fixture, id, failNext } = await setUp(t, 'SKIP')
  const { redrivesWaitingMax } = limits
  Object.assign(limits, { redrivesWaitingMax: 1 })
  t.after(() => Object.assign(limits, { redrivesWaitingMax }))
  await failNext(3)
  const redrive = (minute: number) => fixture.ask('TaskService/RetryTask', { taskId: id(minute) })
  await redrive(1)
  await redrive(2)
  await assert.rejects(redrive(3), { code: 'RESOURCE_BUSY' })
})

for (const level of [10, 11]) {
  const isNew = level === 11

  test(`a backfill meets runs that expired or were replaced before any attempt, at level ${level}`, async (t) => {
    const { fixture, id, pass, backfill, states } = await setUp(t, 'CANCEL_OTHER', {}, level)
    await pass(1)
    await expire(fixture, id(1))
    await pass(2)
    await fixture.ask('TaskService/CancelTask', { taskId: id(3) })
    await fixture.pass(1)
    await backfill(1, 3)
    assert.equal(await states(), `${isNew ? 'READY, READY' : 'EXPIRED, CANCELLED'}, CANCELLED`)
  })

  test(`a cancel meets a buffered run (SCHEDULE-14), at level ${level}`, async (t) => {
    const { fixture, id, pass, states } = await setUp(t, 'BUFFER_ALL', {}, level)
    await pass(3)
    const cancel = fixture.ask('TaskService/CancelTask', { taskId: id(2) })
    await (isNew
      ? assert.doesNotReject(cancel)
      : assert.rejects(cancel, { code: 'TASK_NOT_FOUND' }))
    assert.equal(await tryLease(fixture, id(3)), false)
    await fixture.run(id(1), 'SUCCEEDED')
    assert.equal(await states(), `COMPLETED, ${isNew ? 'CANCELLED' : 'READY'}, READY`)
    assert.equal(await tryLease(fixture, id(3)), isNew)
  })

  test(`CANCEL_OTHER replaces a run whose members are running (SCHEDULE-15), at level ${level}`, async (t) => {
    const { fixture, id, pass } = await setUp(t, 'CANCEL_OTHER', {}, level)
    await pass(1)
    await tryLease(fixture, id(1))
    const child = await startMember(fixture, id(1))
    const grandchild = await startMember(fixture, child)
    await fixture.end(id(1), 'SUCCEEDED')
    await pass(1)
    await fixture.end(child, 'FAILED_RETRYABLE')
    assert.equal(await tryLease(fixture, id(2)), !isNew)
    assert.notEqual(readRecord(fixture, grandchild).lease, undefined)
    const workerDies: Command = { type: 'CloseSession', sessionId: fixture.sessionId }
    await fixture.apply(workerDies)
    assert.ok(await tryLease(fixture, id(2)))
  })

  test(`an occurrence under BUFFER_ONE meets a waiting backfill, at level ${level}`, async (t) => {
    const { fixture, pass, backfill } = await setUp(t, 'BUFFER_ONE', {}, level)
    await backfill(-3, -1)
    await pass(1)
    assert.equal((await get(fixture)).stats.bufferedCount, isNew ? 3 : 1)
  })

  test(`max_runs is lowered while occurrences are buffered, at level ${level}`, async (t) => {
    const { fixture, id, pass, states } = await setUp(t, 'BUFFER_ALL', {}, level)
    await pass(2)
    await fixture.schedules('UpdateSchedule', { schedule: { scheduleId, maxRuns: 1 } })
    await fixture.run(id(1), 'SUCCEEDED')
    assert.equal(await states(), `COMPLETED, ${isNew ? 'SKIPPED SCHEDULE_ENDED' : 'READY'}`)
  })
}

test('a backfill does not repeat a replaced run that had an attempt', async (t) => {
  const { fixture, id, pass, backfill, states } = await setUp(t, 'TERMINATE_OTHER')
  await pass(1)
  await fixture.run(id(1))
  await pass(1)
  await backfill(1, 1)
  assert.equal(await states(), 'CANCELLED, READY')
})

test('a paused schedule that an update ends keeps the skips so far, and lists no later ones', async (t) => {
  const { fixture, pass, states } = await setUp(t, 'SKIP')
  await pass(1)
  await fixture.schedules('PauseSchedule', { scheduleId })
  await pass(1)
  await fixture.schedules('UpdateSchedule', { schedule: { scheduleId, maxRuns: 1 } })
  await pass(2)
  assert.equal(await states(), 'READY, SKIPPED PAUSED')
})

test('a buffered run can be read and awaited by its id', async (t) => {
  const { fixture, id, pass } = await setUp(t, 'BUFFER_ALL')
  await pass(2)
  const waited = fixture.ask<{ task: TaskResponse }>('TaskService/WaitTask', { taskId: id(2) })
  assert.equal((await fetchTask(fixture, id(2))).state, 'TASK_STATE_READY')
  await fixture.run(id(1), 'SUCCEEDED')
  await fixture.run(id(2), 'SUCCEEDED')
  assert.equal((await waited).task.state, 'TASK_STATE_COMPLETED')
})

test('a bulk cancel of a schedule counts and cancels a buffer of several pages', async (t) => {
  const catchup = { mode: 'CATCHUP_MODE_ALL', maxCatchupRuns: 1_000 }
  const { fixture } = await setUp(t, 'BUFFER_ALL', { catchup })
  await fixture.pass(600 * minuteMs)
  for (const dryRun of [true, false]) {
    const request = { filter: { scheduleId }, options: { dryRun } }
    const done = await runOperation(fixture, 'OperationService/BulkCancelTasks', request)
    assert.equal(Number(dryRun ? done.totalCount : done.succeededCount), 600)
  }
  const { runningCount, bufferedCount } = (await get(fixture)).stats
  assert.deepEqual([runningCount, bufferedCount], [0, 0])
})

test('with catch-up ALL, runs that a pause held back cause no skip until they have ended (SCHEDULE-16)', async (t) => {
  const more = { catchup: { mode: 'CATCHUP_MODE_ALL' } }
  const { fixture, id, pass, states } = await setUp(t, 'SKIP', more)
  await fixture.ask('QueueService/PauseQueue', { queueId: 'default' })
  await pass(2)
  await fixture.ask('QueueService/ResumeQueue', { queueId: 'default' })
  await pass(1)
  assert.equal(await tryLease(fixture, id(2)), false)
  await fixture.run(id(1), 'SUCCEEDED')
  await fixture.run(id(2), 'SUCCEEDED')
  await pass(1)
  assert.equal(await states(), 'COMPLETED, COMPLETED, READY, SKIPPED OVERLAP')
})

test("a purge counts and cancels the buffers of its queue's schedules, and no others", async (t) => {
  const catchup = { mode: 'CATCHUP_MODE_ALL', maxCatchupRuns: 1_000 }
  const { fixture } = await setUp(t, 'BUFFER_ALL', { catchup })
  await fixture.ask('QueueService/CreateQueue', { queue: { queueId: 'purged' } })
  const taskTemplate = { target: { worker: {} }, queue: 'purged' }
  const settings = { overlapPolicy: 'OVERLAP_POLICY_BUFFER_ALL', catchup, taskTemplate }
  for (const id of ['a', 'b', 'z'])
    await createTestSchedule(fixture, { ...settings, scheduleId: id })
  await fixture.pass(300 * minuteMs)
  for (const dryRun of [true, false]) {
    const request = { queueId: 'purged', options: { dryRun } }
    const done = await runOperation(fixture, 'QueueService/PurgeQueue', request)
    assert.equal(Number(dryRun ? done.totalCount : done.succeededCount), 900)
  }
  assert.equal((await get(fixture)).stats.bufferedCount, 299)
})

test('under SKIP, the newest occurrence waits for a redriven run (SCHEDULE-20)', async (t) => {
  const { fixture, id, pass, failNext, redriveAll, states } = await setUp(t, 'SKIP')
  await failNext(1)
  await redriveAll()
  await fixture.run(id(1), 'FAILED_RETRYABLE')
  type Explained = { readonly explanations: readonly { readonly message: string }[] }
  const { explanations } = await fixture.schedules<Explained>('ExplainSchedule', { scheduleId })
  assert.match(explanations.map(({ message }) => message).join(), /the newest occurrence waits/)
  await fixture.schedules('PauseSchedule', { scheduleId })
  await pass(1)
  const resume = { scheduleId, catchUp: true }
  const resumed = await fixture.schedules<{ releasedCount: number }>('ResumeSchedule', resume)
  assert.equal(Number(resumed.releasedCount), 1)
  await fixture.lead()
  await pass(1)
  assert.equal(await states(), 'READY, SKIPPED OVERLAP, READY')
  assert.equal(await tryLease(fixture, id(3)), false)
  await fixture.run(id(1), 'SUCCEEDED')
  assert.equal(await tryLease(fixture, id(3)), true)
  // The repair has delayed the third run, so the fourth waits for it.
  await pass(1)
  assert.equal(await states(), 'COMPLETED, SKIPPED OVERLAP, RUNNING, READY')
})

test('under SKIP, the delay of a repair is passed on only while it matters (SCHEDULE-20)', async (t) => {
  for (const isTooLong of [false, true]) {
    const { fixture, id, pass, failNext, redriveAll, states } = await setUp(t, 'SKIP')
    await failNext(1)
    await redriveAll()
    for (const minute of [1, 2]) {
      await pass(1)
      await fixture.run(id(minute), 'SUCCEEDED')
    }
    // Either the third run ends in time, or it lasts for more than a whole period.
    if (isTooLong) await pass(2)
    await fixture.run(id(3), 'SUCCEEDED')
    await pass(isTooLong ? 1 : 2)
    const rest = `${isTooLong ? 'SKIPPED OVERLAP, ' : ''}READY, SKIPPED OVERLAP`
    assert.equal(await states(), `COMPLETED, COMPLETED, COMPLETED, ${rest}`)
  }
})

for (const [level, fate] of [
  [14, 'SKIPPED OVERLAP'],
  [15, 'READY'],
] as const) {
  test(`at level ${level}, an occurrence that meets a backfill is ${fate} (SCHEDULE-20)`, async (t) => {
    const { pass, backfill, states } = await setUp(t, 'SKIP', {}, level)
    await backfill(-2, -1)
    await pass(1)
    assert.equal(await states(), `READY, READY, ${fate}`)
  })
}
