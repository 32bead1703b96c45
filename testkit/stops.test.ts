// Checks that each feature acts at the same times whether the test clock advances in one step or in
// many (TESTKIT-1). A failure means that the node waits for a time without announcing it, so that a
// long advance skips it.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SchedulerClient } from '#sdk'
import { app, startRecordingCluster, startMs } from './testing/recorded-cluster.ts'

const minuteMs = 60_000
const at = (minutes: number): Date => new Date(startMs + minutes * minuteMs)
const retry = { maxAttempts: 2, minBackoffMs: minuteMs, maxBackoffMs: 60 * minuteMs }
const answers: Readonly<Record<string, ResponseInit>> = {
  fail: { status: 500 },
  later: { status: 429, headers: { 'retry-after': '600' } },
  accept: { status: 202, headers: { 'task-report-within': '300' } },
}

interface Scenario {
  readonly start: (client: SchedulerClient) => Promise<unknown>
  /** The minutes of the first hour at which webhooks are expected. */
  readonly minutes: readonly number[]
}

const scenarios: Readonly<Record<string, Scenario>> = {
  'Retry-After': {
    start: (client) => client.createTask({ webhook: `${app}?later`, retry }),
    minutes: [0, 10],
  },
  'a report that never comes': {
    start: (client) => client.createTask({ webhook: `${app}?accept`, retry }),
    minutes: [0, 6],
  },
  'an ordering key behind a retry': {
    async start(client) {
      await client.createTask({ webhook: `${app}?fail`, orderingKey: 'k', retry })
      await client.createTask({ webhook: app, orderingKey: 'k', delayMs: 1_000 })
      await client.createTask({ webhook: app, orderingKey: 'k', at: at(20) })
    },
    minutes: [0, 1, 1, 20],
  },
  'the callback of a task that no worker takes': {
    start: (client) =>
      client.createTask({
        worker: {},
        at: at(3),
        startDeadlineMs: 7 * minuteMs,
        callbacks: [{ events: ['MISSED'], webhook: app }],
      }),
    minutes: [10],
  },
  'a schedule that pauses after a failure': {
    start: (client) =>
      client.schedules.create({
        cron: '5-55/10 * * * *',
        pauseAfterFailures: 1,
        resumeAfterMs: 25 * minuteMs,
        task: { webhook: `${app}?fail`, retry: { maxAttempts: 1 } },
      }),
    minutes: [5, 35],
  },
  'the limit of a key': {
    async start(client) {
      await client.queues.create({ queueId: 'q', keyLimit: { perSecond: 1 / 60, burst: 1 } })
      const task = { queue: 'q', concurrencyKey: 'k', webhook: app, at: at(10) }
      await client.batchCreateTasks([task, task, task])
    },
    minutes: [10, 11, 12],
  },
  'a change of a calendar': {
    async start(client) {
      await client.calendars.create({ calendarId: 'c', days: ['2030-01-01'] })
      const times = { cron: '30 0 * * *', calendars: [{ calendarId: 'c' }] }
      await client.schedules.create({ ...times, task: { webhook: app } })
      await client.calendars.update('c', { days: ['2030-01-05'] })
    },
    minutes: [30],
  },
  'a backfill at a rate': {
    async start(client) {
      const times = { cron: '0 12 * * *', startTime: at(-10_000), task: { webhook: app } }
      await client.schedules.create({ scheduleId: 's', ...times, catchup: { mode: 'SKIP' } })
      const range = { from: at(-3 * 1_440), until: at(0) }
      await client.schedules.backfill('s', { ...range, perSecond: 1, overlap: 'ALLOW_ALL' })
    },
    minutes: [0, 0, 0],
  },
}

for (const [name, { start, minutes }] of Object.entries(scenarios)) {
  test(`one long advance stops for ${name}`, async (t) => {
    const answer = ({ url }: Request): Response =>
      new Response(null, answers[new URL(url).search.slice(1)])
    const { client, clock, times } = await startRecordingCluster(t, { answer })
    await start(client)
    await clock.advance('1h')
    assert.deepEqual(
      times().map((ms) => Math.round(ms / minuteMs)),
      minutes,
    )
  })
}
