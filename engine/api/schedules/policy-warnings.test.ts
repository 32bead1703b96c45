// Checks that conflicting schedule options cause a warning, and that valid ones do not.
// test-cluster/search/pairs covers the combinations whose effect shows within its 90 seconds.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Warning } from '../request/warnings.ts'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { everyMinute, template } from '../testing/schedule-requests.ts'

const seconds = (count: number): object => ({ seconds: count })
const { target } = template
const jitter = { max: seconds(90), mode: 'JITTER_MODE_RANDOM' }
const callback = (event: string, consecutiveFailures: number): object[] => [
  { target, events: [`CALLBACK_EVENT_${event}`], consecutiveFailures },
]

const expected: Readonly<Record<string, readonly (readonly [object, RegExp])[]>> = {
  Schedule: [
    [{ jitter, maxConcurrentRuns: 2 }, /^$/],
    [{ pausePolicy: { resumeAfter: seconds(5) } }, /resume_after has no effect/],
    [{ callbacks: callback('RECOVERY', 2) }, /without one for CONSECUTIVE_FAILURES/],
    [
      {
        callbacks: callback('CONSECUTIVE_FAILURES', 3),
        pausePolicy: { afterConsecutiveFailures: 2 },
      },
      /pauses after 2 failures/,
    ],
    [
      { taskTemplate: { target, retryPolicy: { minBackoff: seconds(3_600) } } },
      /task_template.retry_policy never retries.*\(10 minutes\)/,
    ],
  ],
  Task: [
    [{ retryPolicy: { maxAttempts: 9, maxAge: seconds(10) } }, /only 4 attempts fit/],
    [{ retryPolicy: { maxAttempts: 4, maxAge: seconds(10) } }, /^$/],
    [{ retryPolicy: { maxAge: seconds(10) }, attemptTimeout: seconds(20) }, /retry a timeout/],
    [{ retryPolicy: { rules: [{ errorTypes: ['E'] }] } }, /rules\[0\] .*only workers/],
    [
      { target: { worker: {} }, retryPolicy: { rules: [{ httpStatuses: [{ first: 404 }] }] } },
      /no HTTP status/,
    ],
  ],
  Queue: [
    [{ rateLimit: { maxBurstSize: 5 } }, /rate_limit.max_burst_size has no effect/],
    [{ deadLetterPolicy: { disabled: true, retention: seconds(600) } }, /retention has no effect/],
    [{ startDeadline: seconds(60), overdueAfter: seconds(300) }, /they expire first/],
    [{ startDeadline: seconds(600), overdueAfter: seconds(300) }, /^$/],
  ],
}

test('options that defeat each other are named', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const told = async (method: string, request: object): Promise<string> => {
    const { warnings } = await fixture.ask<{ warnings: Warning[] }>(method, request)
    return warnings.map(({ code, field, message }) => `${code} ${field} ${message}`).join('\n')
  }
  const plain = { target, spec: everyMinute, taskTemplate: template, queueId: 'q' }
  for (const [kind, rows] of Object.entries(expected)) {
    for (const [options, warning] of rows) {
      const request = { [kind.toLowerCase()]: { ...plain, ...options }, validateOnly: true }
      assert.match(await told(`${kind}Service/Create${kind}`, request), warning)
    }
  }
  const task = { target, retryPolicy: { maxAttempts: 9, maxAge: seconds(10) } }
  const tasks = [{ target, taskId: 'a' }, task, task]
  assert.match(await told('TaskService/BatchCreateTasks', { tasks }), /^\S+ tasks\[1\]\.[^\n]+$/)
  assert.match(await told('TaskService/UpdateTask', { task: { ...task, taskId: 'a' } }), /only 4/)
})

test('SCHEDULE-46: settings that lose runs are refused, unless they are stored', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const plain = { scheduleId: 's', spec: everyMinute, taskTemplate: template }
  const create = (options: object, more: object = {}) =>
    fixture.schedules('CreateSchedule', { schedule: { ...plain, ...options }, ...more })
  const update = (changes: object) =>
    fixture.schedules<{ warnings: Warning[] }>('UpdateSchedule', {
      schedule: { scheduleId: 's', ...changes },
    })
  const expiring = {
    catchup: { mode: 'CATCHUP_MODE_ALL', window: seconds(7_200) },
    taskTemplate: { ...template, startDeadline: seconds(600) },
  }
  await assert.rejects(create({ jitter }), /schedule.jitter: .*up to 1 minute 30 seconds.*skips/)
  const cancelling = { jitter, overlapPolicy: 'OVERLAP_POLICY_CANCEL_OTHER' }
  await assert.rejects(create(cancelling), /ends it before it starts/)
  await assert.rejects(create(expiring), /expires by the start_deadline/)

  await create({ jitter }, { hasRunBefore: true })
  await create({ jitter }, { allowExisting: true })
  const { warnings } = await update({ description: 'new' })
  assert.partialDeepStrictEqual(warnings, [{ code: 'RUNS_LOST' }])
  await assert.rejects(update({ jitter: { ...jitter, max: seconds(120) } }), /schedule.jitter/)
})

test("SCHEDULE-46: a queue's new defaults neither refuse an update nor lose its runs", async (t) => {
  const fixture = await ScheduleFixture.start(t)
  await fixture.ask('QueueService/CreateQueue', { queue: { queueId: 'q' } })
  const schedule = {
    scheduleId: 's',
    spec: everyMinute,
    catchup: { mode: 'CATCHUP_MODE_ALL', window: seconds(7_200) },
    taskTemplate: { ...template, queue: 'q' },
  }
  const send = (changes: object = {}) =>
    fixture.schedules<{ warnings: Warning[] }>('UpdateSchedule', {
      schedule: { ...schedule, ...changes },
      allowMissing: true,
    })
  await send()
  const queue = { queueId: 'q', jitter, startDeadline: seconds(600) }
  await fixture.ask('QueueService/UpdateQueue', { queue })

  assert.deepEqual((await send()).warnings, [])
  await assert.rejects(send({ jitter }), /schedule.jitter: delays/)
  await assert.rejects(send({ scheduleId: 'new' }), /schedule.jitter: comes from the queue/)
})
