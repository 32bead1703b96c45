// Data that needs feature level 14, which came with 0.10.0: jobs with steps, the originals of
// linked copies, runs that a calendar has moved to an earlier day, an expired run, and a rule for
// problems. The marks of snoozed tasks arise by themselves, in the data of the other files.

import { type Step, webhook } from './step.ts'

export const level14Home = '/v1/namespaces/level-14'

const post = (path: string, body: object): Step => ({ call: `POST ${level14Home}/${path}`, body })

export const level14Namespace: Step = {
  call: 'POST /v1/namespaces',
  body: { namespace: { namespace: 'level-14', createQueuesOnUse: true } },
}

/** By default the task has one attempt, and a handler that is named after its id. */
export function makeLevel14Task(taskId: string, more: object = {}): Step {
  const policy = { attemptTimeout: '1800s', retryPolicy: { maxAttempts: 1 } }
  const target = { worker: { handler: taskId } }
  return post('tasks', { task: { taskId, target, ...policy, ...more } })
}

function makeSchedule(scheduleId: string, spec: object, more: object = {}): Step {
  const catchup = { mode: 'CATCHUP_MODE_ALL', window: '604800s' }
  const taskTemplate = { target: webhook('ok') }
  return post('schedules', { schedule: { scheduleId, spec, taskTemplate, catchup, ...more } })
}

/** Creates a calendar that closes one date, and a schedule that then runs on the day before. */
export function makeMovedSchedule(id: string, cron: string, date: string): readonly Step[] {
  const calendars = [{ calendarId: id, mode: 'CALENDAR_MODE_PREVIOUS_DAY' }]
  return [
    post('calendars', { calendar: { calendarId: id, days: [{ date }, { date: '2099-12-25' }] } }),
    makeSchedule(id, { cron: [cron], calendars }),
  ]
}

export function makeProblemRule(id: string): readonly Step[] {
  const problems = { minSeverity: 'ALERT_SEVERITY_ERROR', scope: 'PROBLEM_SCOPE_ALL' }
  const rule = { ruleId: id, channels: [id], problems, fireAfter: '86400s' }
  return [
    post('notificationChannels', { channel: { channelId: id, ...webhook('ok') } }),
    post('notificationRules', { rule }),
  ]
}

const weekend = { times: ['2027-03-27T10:00:00Z', '2027-03-28T10:00:00Z', '2028-01-01T00:00:00Z'] }
const beforeRecording = { times: ['2027-03-29T08:09:59Z', '2028-01-01T00:00:00Z'] }

/** This run of Sunday also stands for the occurrence of Saturday. */
export const coveringRun = 'covers@20270328T100000.000Z'
export const withdrawnRun = 'withdrawn@20270329T080959.000Z'

export const level14FridaySteps: readonly Step[] = [
  level14Namespace,
  // The first of these runs on Monday, before the recording. The second runs on Tuesday, after it.
  ...makeMovedSchedule('paid', '0 7 * * TUE', '2027-03-30'),
  ...makeMovedSchedule('unpaid', '0 7 * * WED', '2027-03-31'),
  ...makeProblemRule('problems'),
  makeSchedule('covers', weekend, { catchup: { mode: 'CATCHUP_MODE_ONCE', window: '604800s' } }),
  makeSchedule('withdrawn', beforeRecording, { jitter: { max: '23h' } }),
  makeSchedule('expires', beforeRecording, {
    taskTemplate: { target: { worker: { handler: 'absent' } }, startDeadline: '5s' },
  }),
]

export const level14MondaySteps: readonly Step[] = [
  ...['sleeps', 'calls', 'unaware', 'blames', 'starts'].map((taskId) => makeLevel14Task(taskId)),
  makeLevel14Task('retries', { retryPolicy: { maxAttempts: 2, waits: ['20h'] } }),
  makeLevel14Task('settled', { target: webhook('fails-then-ok') }),
  // The stored timer of a job has its priority.
  makeLevel14Task('urgent', { priority: 9, delay: '20h' }),
]
