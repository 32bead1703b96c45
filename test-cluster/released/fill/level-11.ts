// Data that needs feature level 11, which came with 0.7.0: declared jobs, a declaration that waits,
// a late success, a lease that may overrun, and the redriven and held runs of schedules. The groups
// of level-10.ts get this level's fields by themselves.

import { type Step, webhook } from './step.ts'

export const level11Home = '/v1/namespaces/level-11'

const post = (path: string, body: object): Step => ({ call: `POST ${level11Home}/${path}`, body })

/** The revisions differ only in the timeout of their jobs, which is 100 s times the revision. */
export function declareShop(revision: number): Step {
  const taskTemplate = { queue: 'jobs', attemptTimeout: `${100 * revision}s` }
  const jobs = [
    { jobId: 'mail', taskTemplate, hasFailureHandler: true, inputSchema: '{"type":"object"}' },
    { jobId: 'invoice', taskTemplate },
  ]
  const schedule = {
    scheduleId: 'shop:invoice',
    spec: { cron: ['0 0 1 7 *'] },
    taskTemplate: { queue: 'jobs', target: { worker: { handler: 'invoice' } } },
  }
  const resources = [{ queue: { queueId: 'jobs' } }, { schedule }]
  return post('applications/shop:declare', { revision: String(revision), jobs, resources })
}

/** Shows that a worker of the revision is alive, without taking a task. */
export function announceWorker(revision: number): Step {
  const labels = { 'schedd/application': 'shop', 'schedd/revision': String(revision) }
  return post('tasks:lease', { workerId: 'shop', queues: ['jobs'], maxTasks: -1, labels })
}

/** Both jobs use the same dedupe key, and each has its own window for it. */
export function enqueueOnce(handler: string): Step {
  const dedupe = { key: 'order-7', window: '604800s', onConflict: 'RETURN_EXISTING' }
  const task = { target: { worker: { handler } }, dedupe, scheduleTime: '2027-06-01T00:00:00Z' }
  return post('tasks', { task })
}

function makeSchedule(scheduleId: string, spec: object, taskTemplate: object): Step {
  const catchup = { mode: 'CATCHUP_MODE_ALL', window: '604800s' }
  return post('schedules', { schedule: { scheduleId, spec, taskTemplate, catchup } })
}

function makeWorkerTask(taskId: string, attemptTimeout: string): Step {
  const policy = { attemptTimeout, retryPolicy: { maxAttempts: 1 } }
  return post('tasks', { task: { taskId, target: { worker: { handler: taskId } }, ...policy } })
}

const weekend = { times: ['2027-03-27T10:00:00Z', '2027-03-28T10:00:00Z', '2028-01-01T00:00:00Z'] }

/** Returns the ids of a schedule's two runs between the Friday and the Monday of the recording. */
export const listWeekendRuns = (scheduleId: string): readonly string[] =>
  [27, 28].map((day) => `${scheduleId}@202703${day}T100000.000Z`)

export const level11FridaySteps: readonly Step[] = [
  {
    call: 'POST /v1/namespaces',
    body: { namespace: { namespace: 'level-11', createQueuesOnUse: true } },
  },
  declareShop(1),
  enqueueOnce('mail'),
  enqueueOnce('invoice'),
  ...['redriven', 'owed'].map((queueId) => post('queues', { queue: { queueId } })),
  post('queues/owed:pause', {}),
  makeSchedule('owed', weekend, { queue: 'owed', target: webhook('ok') }),
  makeSchedule('redriven', weekend, { queue: 'redriven', target: webhook('bad-request') }),
  makeSchedule('moved', { cron: ['0 7 * * *'] }, { target: webhook('ok') }),
]

export const level11MondaySteps: readonly Step[] = [
  post('queues/redriven:pause', {}),
  ...listWeekendRuns('redriven').map((taskId) =>
    post(`deadLetters/${taskId}:redrive`, { overrides: { target: webhook('ok') } }),
  ),
  {
    // Monday's run has happened. It must not happen again at 07:00 in New York.
    call: `PATCH ${level11Home}/schedules/moved`,
    body: {
      schedule: { spec: { cron: ['0 7 * * *'], timeZone: 'America/New_York' } },
      updateMask: 'spec',
    },
  },
  makeWorkerTask('succeeds-late', '1s'),
  makeWorkerTask('may-overrun', '3600s'),
]
