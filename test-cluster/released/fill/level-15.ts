// Data that needs feature level 15, which came with 0.11.0: jobs with signals, numbered outcomes of
// parallel steps, running steps, a job that may have compensated, and an id that is derived from a
// run's. The times that moved runs stand for arise by themselves, in the data of level-14.ts.

import { type Step, webhook } from './step.ts'

export const level15Home = '/v1/namespaces/level-15'

const post = (path: string, body: object): Step => ({ call: `POST ${level15Home}/${path}`, body })

export const level15Namespace: Step = {
  call: 'POST /v1/namespaces',
  body: { namespace: { namespace: 'level-15', createQueuesOnUse: true } },
}

/** By default the task has one attempt, and a handler that is named after its id. */
export function makeLevel15Task(taskId: string, more: object = {}): Step {
  const policy = { attemptTimeout: '1800s', retryPolicy: { maxAttempts: 1 } }
  const target = { worker: { handler: taskId } }
  return post('tasks', { task: { taskId, target, ...policy, ...more } })
}

/** The signal's value is the task's id, so that a later test can tell whose signal it sees. */
export const makeSignal = (taskId: string): Step =>
  post(`tasks/${taskId}:signal`, { name: 'approval', value: JSON.stringify(taskId) })

/** This run waits for its jitter, gets a signal, and is then withdrawn by a pause. */
export const signalledRun = 'withdrawn@20270329T080959.000Z'
export const derivedId = `after-${signalledRun}`

export const level15FridaySteps: readonly Step[] = [
  level15Namespace,
  post('schedules', {
    schedule: {
      scheduleId: 'withdrawn',
      spec: { times: ['2027-03-29T08:09:59Z', '2028-01-01T00:00:00Z'] },
      taskTemplate: { target: { worker: { handler: 'withdrawn' } } },
      catchup: { mode: 'CATCHUP_MODE_ALL', window: '604800s' },
      jitter: { max: '23h' },
    },
  }),
]

const jobs = ['waits', 'answered', 'times-out', 'timed-out', 'compensates', 'reports']

export const level15MondaySteps: readonly Step[] = [
  ...jobs.map((taskId) => makeLevel15Task(taskId)),
  makeLevel15Task('parallel', { retryPolicy: { maxAttempts: 2, waits: ['20h'] } }),
  makeLevel15Task('early', { delay: '20h' }),
  makeSignal('early'),
  makeSignal(signalledRun),
  post('schedules/withdrawn:pause', {}),
  makeLevel15Task(derivedId, { target: webhook('ok'), delay: '20h' }),
]
