// The API calls that create schedules of every kind for the compatibility test data. They run on a
// Friday. When the node restarts on Monday, Europe has changed to summer time and the schedules
// have missed some occurrences.

import { encodePayload, type Step, webhook } from './step.ts'

interface ScheduleFields {
  readonly scheduleId: string
  readonly spec: object
  readonly [field: string]: unknown
}

const make = (schedule: ScheduleFields, namespace = 'default'): Step => ({
  call: `POST /v1/namespaces/${namespace}/schedules`,
  body: {
    schedule: { taskTemplate: { target: webhook('ok') }, ...schedule },
    requestId: `make-${schedule.scheduleId}`,
  },
})

const zurich = { timeZone: 'Europe/Zurich' }
const all = { mode: 'CATCHUP_MODE_ALL', window: '604800s' }

const kinds: readonly Step[] = [
  make({
    scheduleId: 'cron',
    description: 'in the hour that a night of March does not have',
    labels: { team: 'crm' },
    metadata: { owner: 'mia' },
    spec: {
      cron: ['30 2 * * *', '0 0 12 * * MON-FRI'],
      ...zurich,
      dstGapPolicy: 'DST_GAP_POLICY_SHIFT_FORWARD',
      dstOverlapPolicy: 'DST_OVERLAP_POLICY_BOTH',
    },
    taskTemplate: {
      queue: 'mail',
      target: webhook('ok', { signingSecret: 'orders' }),
      payload: encodePayload({ report: 'daily' }),
      contentType: 'application/json',
      priority: 3,
      labels: { report: 'daily' },
      metadata: { source: 'cron' },
      retryPolicy: { maxAttempts: 3 },
      startDeadline: '432000s',
      attemptTimeout: '10s',
      concurrencyKey: 'reports',
      fairness: { key: 'reports' },
      callbacks: [{ events: ['CALLBACK_EVENT_MISSED'], target: webhook('ok') }],
    },
    catchup: { ...all, maxCatchupRuns: 3, misfireGrace: '30s' },
    jitter: { max: '30s' },
    retention: { maxAge: '7776000s', maxCount: '100' },
  }),
  make({
    scheduleId: 'cron-skips-the-gap',
    spec: { cron: ['30 2 * * *'], ...zurich, dstGapPolicy: 'DST_GAP_POLICY_SKIP' },
    catchup: all,
  }),
  make({
    scheduleId: 'interval',
    spec: { intervals: [{ every: '21600s', phase: '1800s' }] },
    catchup: { mode: 'CATCHUP_MODE_ONCE' },
  }),
  make({
    scheduleId: 'interval-from-start',
    spec: {
      intervals: [{ every: '86400s', anchor: 'INTERVAL_ANCHOR_START' }],
      startTime: '2027-03-26T22:00:00Z',
      endTime: '2027-06-01T00:00:00Z',
    },
    catchup: { mode: 'CATCHUP_MODE_SKIP' },
  }),
  make({
    scheduleId: 'interval-after-completion',
    spec: { intervals: [{ every: '43200s', anchor: 'INTERVAL_ANCHOR_COMPLETION' }] },
  }),
  make({
    scheduleId: 'rrule',
    spec: { rrules: ['FREQ=MONTHLY;BYDAY=-1FR;BYHOUR=17;BYMINUTE=0;BYSECOND=0'], ...zurich },
  }),
  make({
    scheduleId: 'times',
    spec: {
      times: ['2027-03-27T10:00:00Z', '2027-03-30T07:00:00Z', '2028-02-29T10:00:00Z'],
      excludeTimes: ['2028-02-29T10:00:00Z'],
    },
    catchup: all,
  }),
  make({
    scheduleId: 'workdays',
    spec: {
      cron: ['0 15 * * *'],
      excludeCron: ['* * 1 * *'],
      calendars: [{ calendarId: 'holidays', mode: 'CALENDAR_MODE_EXCLUDE' }],
    },
  }),
  make({
    scheduleId: 'after-holidays',
    spec: {
      cron: ['0 16 * * MON'],
      calendars: [{ calendarId: 'holidays', mode: 'CALENDAR_MODE_NEXT_DAY' }],
    },
  }),
  make({ scheduleId: 'month-end', spec: { cron: ['0 18 L * *'] } }, 'billing'),
]

const states: readonly Step[] = [
  make({
    scheduleId: 'paused',
    spec: { cron: ['0 * * * *'] },
    initialPauseReason: 'not yet',
  }),
  make({ scheduleId: 'paused-until', spec: { cron: ['0 */6 * * *'] } }),
  {
    call: 'POST /v1/namespaces/default/schedules/paused-until:pause',
    body: { reason: 'Easter', until: '2027-03-30T00:30:00Z' },
  },
  make({
    scheduleId: 'over',
    spec: { times: ['2027-03-26T12:00:00Z'] },
    maxRuns: '1',
    completion: { deleteAfter: '8640000s' },
    catchup: all,
  }),
  make({
    scheduleId: 'paused-by-failures',
    spec: { cron: ['0 0 1 1 *'] },
    taskTemplate: { target: webhook('fails'), retryPolicy: { maxAttempts: 1 } },
    pausePolicy: { afterConsecutiveFailures: 1 },
    callbacks: [
      {
        events: ['CALLBACK_EVENT_CONSECUTIVE_FAILURES', 'CALLBACK_EVENT_RECOVERY'],
        consecutiveFailures: 2,
        target: webhook('ok'),
      },
    ],
  }),
  { call: 'POST /v1/namespaces/default/schedules/paused-by-failures:trigger', body: {} },
  make({ scheduleId: 'removed', spec: { cron: ['0 0 * * *'] } }),
  { call: 'DELETE /v1/namespaces/default/schedules/removed' },
]

const overlaps: readonly Step[] = ['SKIP', 'BUFFER_ONE', 'BUFFER_ALL', 'CANCEL_OTHER', 'ALLOW_ALL']
  .map((policy) => ({ policy, scheduleId: `overlap-${policy.toLowerCase().replace('_', '-')}` }))
  .flatMap(({ policy, scheduleId }) => [
    // The runs wait in a paused queue, so the second run overlaps with the first.
    make({
      scheduleId,
      spec: { cron: ['0 0 1 7 *'] },
      taskTemplate: { queue: 'stopped', target: webhook('ok') },
      overlapPolicy: `OVERLAP_POLICY_${policy}`,
      maxConcurrentRuns: policy === 'ALLOW_ALL' ? undefined : 1,
    }),
    ...['1', '2'].map((text) => ({
      call: `POST /v1/namespaces/default/schedules/${scheduleId}:trigger`,
      body: { requestId: `${scheduleId}-${text}`, overrides: { labels: { run: text } } },
    })),
  ])

const runs: readonly Step[] = [
  {
    call: 'POST /v1/namespaces/default/schedules/cron:backfill',
    body: {
      startTime: '2027-03-20T00:00:00Z',
      endTime: '2027-03-22T00:00:00Z',
      maxPerSecond: 100,
    },
  },
]

export const schedules: readonly Step[] = [...kinds, ...states, ...overlaps, ...runs]
