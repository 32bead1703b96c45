// Tests the schedule service. A failure means that its answers do not match what the schedules do.
// The tests use the real services, router, state machine and LevelDB, with a manual clock. They
// also run the leader's planning of schedules.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPlainSchedule } from '#engine/machine/testing/plain-schedule'
import {
  at,
  get,
  createTestSchedule,
  minuteMs,
  occurrences,
  start,
  fetchTask,
  template,
  type ScheduleResponse,
  url,
} from '../testing/schedule-requests.ts'

test('create: defaults are shown, a repetition and the same definition are known', async (t) => {
  const { fixture } = await start(t)
  const { schedule, existing } = await createTestSchedule(fixture, {}, { requestId: 'r1' })
  assert.equal(existing, false)
  assert.equal(schedule.state, 'SCHEDULE_STATE_ACTIVE')
  assert.equal(schedule.overlapPolicy, 'OVERLAP_POLICY_SKIP')
  assert.equal(schedule.maxConcurrentRuns, 1)
  assert.equal(schedule.bufferLimit, 1_000)
  assert.equal(schedule.catchup.mode, 'CATCHUP_MODE_ONCE')
  assert.equal(schedule.catchup.maxCatchupRuns, 100)
  assert.equal(schedule.spec.timeZone, 'UTC')
  assert.equal(schedule.nextTimes.length, 10)
  assert.deepEqual(Buffer.from(schedule.taskTemplate.payload), template.payload)
  assert.equal((await createTestSchedule(fixture, {}, { requestId: 'r1' })).existing, true)
  await assert.rejects(createTestSchedule(fixture, {}), { code: 'SCHEDULE_EXISTS' })
  assert.equal((await createTestSchedule(fixture, {}, { allowExisting: true })).existing, true)
  const other = { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' }
  await assert.rejects(
    createTestSchedule(fixture, other, { allowExisting: true }),
    /with another definition/,
  )
  const unnamed = await createTestSchedule(fixture, { scheduleId: '' }, { requestId: 'r2' })
  assert.match(unnamed.schedule.scheduleId, /^s-[0-9a-f]{32}$/)
  assert.equal(
    (await createTestSchedule(fixture, { scheduleId: '' }, { requestId: 'r2' })).existing,
    true,
  )
  const dry = await createTestSchedule(fixture, { scheduleId: 'dry' }, { validateOnly: true })
  assert.equal(dry.schedule.nextTimes.length, 10)
  await assert.rejects(get(fixture, 'dry'), { code: 'SCHEDULE_NOT_FOUND' })
})

test("the order of a map's entries does not make another definition", async (t) => {
  const { fixture } = await start(t)
  const create = (map: Record<string, string>) => {
    const target = { webhook: { url: 'https://example.com/', headers: map } }
    const maps = { labels: map, metadata: map }
    const fields = { ...maps, taskTemplate: { ...maps, target } }
    return createTestSchedule(fixture, fields, { allowExisting: true })
  }
  await create({ a: '1', b: '2' })
  assert.equal((await create({ b: '2', a: '1' })).existing, true)
  await assert.rejects(create({ b: '1', a: '2' }), /with another definition/)
})

test('what is wrong with a schedule is named by its field, all of it at once', async (t) => {
  const { fixture, startMs } = await start(t)
  const wrong = {
    spec: {
      cron: ['* * *', '0 0 30 2 *'],
      rrules: ['FREQ=HOURLY'],
      timeZone: 'Mars/Olympus',
      calendars: [{ calendarId: 'holidays' }],
    },
    maxConcurrentRuns: 5_000,
    catchup: { window: { seconds: '1' } },
    retention: { maxCount: '10000001' },
    callbacks: [{ events: [1], target: { webhook: { url } } }],
    taskTemplate: { queue: 'nowhere', target: { webhook: { url: 'ftp://x' } } },
  }
  await assert.rejects(
    createTestSchedule(fixture, wrong),
    (error: { violations: { field: string }[] }) => {
      assert.deepEqual(error.violations.map(({ field }) => field).sort(), [
        'schedule.callbacks[0].events',
        'schedule.catchup.window',
        'schedule.max_concurrent_runs',
        'schedule.retention.max_count',
        'schedule.spec.calendars[0].calendar_id',
        'schedule.spec.cron[0]',
        'schedule.spec.cron[1]',
        'schedule.spec.rrules[0]',
        'schedule.spec.time_zone',
        'schedule.task_template.queue',
        'schedule.task_template.target.webhook.url',
      ])
      return true
    },
  )
  const past = { spec: { times: [at(startMs - 1_000)] } }
  await assert.rejects(createTestSchedule(fixture, past), /has no time in the future/)
})

test('an update loses nothing that was due, and changes what comes after (S-15, SCHEDULE-5)', async (t) => {
  const { fixture, startMs } = await start(t)
  await createTestSchedule(fixture, { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' })
  await fixture.pass(minuteMs)
  // An occurrence becomes due that the leader has not processed yet.
  fixture.shard.clock.pass(minuteMs)
  const hourly = { cron: ['0 * * * *'] }
  const changed = await fixture.schedules<{ schedule: ScheduleResponse }>('UpdateSchedule', {
    schedule: { scheduleId: 's', spec: hourly, description: 'slower' },
    updateMask: { paths: ['spec', 'description'] },
  })
  assert.equal(changed.schedule.description, 'slower')
  assert.deepEqual(changed.schedule.spec.cron, ['0 * * * *'])
  await fixture.pass(10 * minuteMs)
  const all = await occurrences(fixture, startMs)
  assert.deepEqual(all.slice(-2), ['2: READY', '1: READY'])
  assert.ok(all.length <= 3, 'the old times are over')
  const stale = { scheduleId: 's', etag: 'v1', description: 'x' }
  await assert.rejects(fixture.schedules('UpdateSchedule', { schedule: stale }), {
    code: 'VERSION_MISMATCH',
  })
  const none = { schedule: { scheduleId: 'new', spec: hourly, taskTemplate: template } }
  await assert.rejects(fixture.schedules('UpdateSchedule', none), { code: 'SCHEDULE_NOT_FOUND' })
  const made = await fixture.schedules<{ schedule: ScheduleResponse }>('UpdateSchedule', {
    ...none,
    allowMissing: true,
  })
  assert.equal(made.schedule.scheduleId, 'new')
})

test('one that is over can be changed, and its creation repeated', async (t) => {
  const { fixture, startMs } = await start(t)
  const once = { spec: { times: [at(startMs + minuteMs)] } }
  await createTestSchedule(fixture, once, { requestId: 'r1' })
  await fixture.pass(minuteMs)
  await fixture.run((await get(fixture)).runningTaskIds[0] as string, 'SUCCEEDED')
  assert.equal((await get(fixture)).state, 'SCHEDULE_STATE_COMPLETED')
  // The client retries after a lost answer, and the schedule's only time has passed by now.
  assert.equal((await createTestSchedule(fixture, once, { requestId: 'r1' })).existing, true)
  assert.equal((await createTestSchedule(fixture, once, { allowExisting: true })).existing, true)
  const change = (fields: object): Promise<{ schedule: ScheduleResponse }> =>
    fixture.schedules('UpdateSchedule', { schedule: { scheduleId: 's', ...fields } })
  const { schedule } = await change({ description: 'done', ...once })
  assert.deepEqual([schedule.description, schedule.state], ['done', 'SCHEDULE_STATE_COMPLETED'])
  await assert.rejects(change({ spec: { times: [at(startMs)] } }), /has no time in the future/)
  const again = await change({ spec: { times: [at(startMs + 5 * minuteMs)] } })
  assert.equal(again.schedule.state, 'SCHEDULE_STATE_ACTIVE')
})

test('waiting runs take a new template when they are to; one under way is named', async (t) => {
  const { fixture, startMs } = await start(t)
  await createTestSchedule(fixture, { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' })
  await fixture.pass(minuteMs)
  await fixture.pass(minuteMs)
  const ids = (await get(fixture)).runningTaskIds
  await fixture.run(ids[0] as string)
  const request = {
    schedule: { scheduleId: 's', taskTemplate: { priority: 9 }, labels: { team: 'blue' } },
    updateMask: { paths: ['task_template.priority', 'labels'] },
    updatePendingTasks: true,
  }
  const answer = await fixture.schedules<{ inFlightAttempt: { attemptNumber: number } }>(
    'UpdateSchedule',
    request,
  )
  assert.equal(answer.inFlightAttempt.attemptNumber, 1)
  const task = await fetchTask(fixture, ids[1] as string)
  assert.equal(task.priority, 9)
  assert.deepEqual(task.labels, { team: 'blue' })
  assert.equal((await fetchTask(fixture, ids[0] as string)).priority, 0)
  interface Deleted {
    readonly cancelledCount: number
    readonly runningTaskIds: readonly string[]
    readonly inFlightAttempt: { readonly attemptNumber: number }
  }
  const removal = { scheduleId: 's', cancelTasks: true, requestId: 'gone' }
  const deleted = await fixture.schedules<Deleted>('DeleteSchedule', removal)
  assert.equal(deleted.cancelledCount, 2)
  assert.deepEqual(deleted.runningTaskIds, [ids[0]])
  const again = await fixture.schedules<Deleted>('DeleteSchedule', removal)
  assert.deepEqual(again, deleted, 'whoever did not hear it is told the same')
  const end = await fetchTask(fixture, ids[1] as string)
  assert.equal(end.endReason, 'END_REASON_SCHEDULE_DELETED')
  assert.deepEqual(await occurrences(fixture, startMs), ['2: CANCELLED', '1: CANCELLED'])
})

test('lists: in order over pages, by filters; counts agree', async (t) => {
  const { fixture } = await start(t)
  const ids = ['d', 'a', 'c', 'b', 'aa']
  for (const [position, scheduleId] of ids.entries()) {
    await createTestSchedule(fixture, {
      scheduleId,
      labels: { parity: position % 2 === 0 ? 'even' : 'odd' },
    })
    fixture.shard.clock.pass(1_000)
  }
  await fixture.schedules('PauseSchedule', { scheduleId: 'c' })
  interface List {
    readonly schedules: ScheduleResponse[]
    readonly nextPageToken: string
  }
  const list = async (more: object): Promise<string> => {
    const found: string[] = []
    let pageToken = ''
    do {
      const page: List = await fixture.schedules<List>('ListSchedules', {
        pageToken,
        pageSize: 2,
        ...more,
      })
      found.push(...page.schedules.map(({ scheduleId }) => scheduleId))
      pageToken = page.nextPageToken
    } while (pageToken !== '')
    return found.join(' ')
  }
  assert.equal(await list({}), 'a aa b c d')
  assert.equal(await list({ namespace: '-' }), 'a aa b c d')
  assert.equal(await list({ orderBy: 'create_time desc' }), 'aa b c a d')
  assert.equal(await list({ orderBy: 'schedule_id desc' }), 'd c b aa a')
  assert.equal(await list({ filter: { scheduleIdPrefix: 'a' } }), 'a aa')
  assert.equal(await list({ filter: { labelSelector: 'parity=odd' } }), 'a b')
  assert.equal(await list({ filter: { states: ['SCHEDULE_STATE_PAUSED'] } }), 'c')
  assert.equal(await list({ filter: { target: 'example.com' } }), 'a aa b c d')
  assert.equal(await list({ filter: { queues: ['other'] } }), '')
  assert.equal(await list({ filter: { overdueBy: { seconds: '0' } } }), '')
  await assert.rejects(list({ orderBy: 'colour' }), /must be one of schedule_id/)
  const counts = await fixture.schedules('CountSchedules', {})
  assert.deepEqual(counts, { count: '5', activeCount: '4', pausedCount: '1', failingCount: '0' })
})

test('a schedule of the first format goes on, and takes policies when it is changed', async (t) => {
  const { fixture } = await start(t)
  const { nowMs } = fixture
  const { encodeOldSchedule } = await import('../testing/schedule-old-format.ts')
  const { machine } = fixture.shard.replica
  await createTestSchedule(fixture, { scheduleId: 'like' })
  const like = machine.readSchedule('default/like')
  await fixture.apply(
    createPlainSchedule({
      key: 'default/s',
      spec: encodeOldSchedule({ everyMs: minuteMs, description: 'old' }),
      template: like?.template as never,
      nextNominalMs: nowMs + minuteMs,
      requestHash: 0,
    }),
  )
  const old = await get(fixture)
  assert.equal(old.overlapPolicy, 'OVERLAP_POLICY_ALLOW_ALL')
  assert.equal(old.description, 'old')
  assert.equal(old.nextTimes.length, 10)
  await fixture.pass(minuteMs)
  await fixture.pass(3 * minuteMs)
  assert.equal((await get(fixture)).stats.runCount, '4', 'every one runs, missed or not')
  const schedule = { scheduleId: 's', overlapPolicy: 'OVERLAP_POLICY_SKIP' }
  const changed = await fixture.schedules<{ schedule: ScheduleResponse }>('UpdateSchedule', {
    schedule,
    updateMask: { paths: ['overlap_policy'] },
  })
  assert.equal(changed.schedule.overlapPolicy, 'OVERLAP_POLICY_SKIP')
  await fixture.pass(minuteMs)
  const { stats } = await get(fixture)
  assert.deepEqual(stats.skipped, [{ reason: 'SKIP_REASON_OVERLAP', count: '1' }])
})

test('what a template leaves unset comes from its queue, as for tasks; its own wins', async (t) => {
  // A schedule's runs must inherit their retry policy and retention from the queue.
  const { fixture } = await start(t)
  const inherited = {
    retryPolicy: { maxAttempts: 4, minBackoff: { seconds: '2' } },
    attemptTimeout: { seconds: '7' },
    startDeadline: { seconds: '900' },
    retention: { maxAge: { seconds: '5000' } },
    jitter: { max: { seconds: '3' } },
  }
  await fixture.ask('QueueService/CreateQueue', { queue: { queueId: 'mail', ...inherited } })
  const own = { retryPolicy: { maxAttempts: 2 }, attemptTimeout: { seconds: '1' } }
  await createTestSchedule(fixture, { taskTemplate: { ...template, queue: 'mail', ...own } })
  interface Run {
    readonly retryPolicy: { readonly maxAttempts: number; readonly minBackoff: object }
    readonly attemptTimeout: { readonly seconds: string }
    readonly startDeadline: { readonly seconds: string }
    readonly retention: { readonly seconds: string }
  }
  const told = async (): Promise<(number | string)[]> => {
    const trigger = { scheduleId: 's', overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' }
    const { task } = await fixture.schedules<{ task: Run }>('TriggerSchedule', trigger)
    const { retryPolicy, attemptTimeout, startDeadline, retention } = task
    const spans = [attemptTimeout, startDeadline, retention].map(({ seconds }) => Number(seconds))
    return [retryPolicy.maxAttempts, JSON.stringify(retryPolicy.minBackoff), ...spans]
  }
  const backoff = JSON.stringify({ seconds: '2', nanos: 0 })
  assert.deepEqual(await told(), [2, backoff, 1, 900, 5_000])
  const { schedule } = await fixture.schedules<{ schedule: ScheduleResponse }>('GetSchedule', {
    scheduleId: 's',
  })
  const nominalMs = Number(schedule.nextTimes[0]?.seconds) * 1_000
  const runMs =
    Number(schedule.nextRunTime?.seconds) * 1_000 + (schedule.nextRunTime?.nanos ?? 0) / 1e6
  assert.ok(runMs > nominalMs && runMs < nominalMs + 3_000, 'the jitter of the queue holds')

  // The queue's new settings take effect at the schedule's next update.
  const update = { queue: { queueId: 'mail', startDeadline: { seconds: '60' } } }
  await fixture.ask('QueueService/UpdateQueue', {
    ...update,
    updateMask: { paths: ['start_deadline'] },
  })
  assert.deepEqual(await told(), [2, backoff, 1, 900, 5_000])
  const change = { schedule: { scheduleId: 's', description: 'as the queue is now' } }
  await fixture.schedules('UpdateSchedule', { ...change, updateMask: { paths: ['description'] } })
  assert.deepEqual(await told(), [2, backoff, 1, 60, 5_000])
})

test('a credential that is not there is told when a schedule names it', async (t) => {
  const { fixture } = await start(t)
  const webhook = { url: 'https://example.com/', credential: 'typo' }
  const schedule = {
    scheduleId: 'proof',
    spec: { cron: ['0 3 * * *'] },
    taskTemplate: { target: { webhook } },
  }
  await assert.rejects(
    fixture.schedules('CreateSchedule', { schedule }),
    /schedule\.task_template\.target\.webhook\.credential: there is no credential "typo"/,
  )
  const { credential: _, ...open } = webhook
  const taskTemplate = { target: { webhook: open } }
  await fixture.schedules('CreateSchedule', { schedule: { ...schedule, taskTemplate } })
  const updateMask = { paths: ['task_template.target.webhook.credential'] }
  await assert.rejects(
    fixture.schedules('UpdateSchedule', { schedule, updateMask }),
    /there is no credential "typo"/,
  )
})
