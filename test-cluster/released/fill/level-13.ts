// Data that needs feature level 13, which came with 0.9.0: the originals of reruns, content that
// changed after an attempt, runs that wait for their jitter, and the bucket of a slow rate. State
// format 4, compressed backups and the last outcomes of schedules arise by themselves.

import { type Step, webhook } from './step.ts'

export const level13Home = '/v1/namespaces/level-13'

const post = (path: string, body: object): Step => ({ call: `POST ${level13Home}/${path}`, body })

export const level13Namespace: Step = {
  call: 'POST /v1/namespaces',
  body: { namespace: { namespace: 'level-13', createQueuesOnUse: true } },
}

/** By default the task has one attempt, and a handler that is named after its id. */
export function makeLevel13Task(taskId: string, more: object = {}): Step {
  const policy = { attemptTimeout: '1800s', retryPolicy: { maxAttempts: 1 } }
  const content = { target: { worker: { handler: taskId } }, payloadJson: { order: taskId } }
  return post('tasks', { task: { taskId, ...content, ...policy, ...more } })
}

/** The schedule's run becomes a task before Monday's recording, and is due within a day. */
function makeJittered(scheduleId: string): Step {
  const spec = { times: ['2027-03-29T08:09:59Z', '2028-01-01T00:00:00Z'] }
  const taskTemplate = { target: webhook('ok'), deliveryGuarantee: 'AT_MOST_ONCE' }
  return post('schedules', { schedule: { scheduleId, spec, taskTemplate, jitter: { max: '23h' } } })
}

export const jitteredRun = 'jittered@20270329T080959.000Z'

/** Creates a schedule that uses each field and syntax which came with this level. */
export function makeLevel13Schedule(scheduleId: string): Step {
  const target = webhook('ok', { headers: { 'User-Agent': 'shop' } })
  const callbacks = [{ events: ['CALLBACK_EVENT_SUCCESS'], target, queue: 'default' }]
  const spec = { cron: ['0 9 LW 6 *', '0 9 15W 6 *'] }
  return post('schedules', { schedule: { scheduleId, spec, taskTemplate: { target, callbacks } } })
}

const oneInTenDays = { maxDispatchesPerSecond: 1 / 864_000, maxBurstSize: 1 }
const retriesTomorrow = {
  target: webhook('fails-then-ok'),
  retryPolicy: { maxAttempts: 2, waits: ['20h'] },
}

export const level13FridaySteps: readonly Step[] = [
  level13Namespace,
  post('queues', { queue: { queueId: 'slow', rateLimit: oneInTenDays } }),
  makeLevel13Task('has-token', { queue: 'slow', target: webhook('ok') }),
  makeLevel13Schedule('weekdays'),
  makeJittered('jittered'),
  makeJittered('withdrawn'),
]

export const level13MondaySteps: readonly Step[] = [
  makeLevel13Task('lacks-token', { queue: 'slow', target: webhook('ok') }),
  post('schedules/withdrawn:pause', {}),
  // A rerun with two attempts completes the copy of the first dead letter, but not of the second.
  makeLevel13Task('copied-mended', { target: webhook('fails-then-ok') }),
  makeLevel13Task('copied-broken', { target: webhook('bad-request') }),
  makeLevel13Task('copied-done', { target: webhook('ok') }),
  makeLevel13Task('renewed', retriesTomorrow),
  ...['in-doubt', 'shared', 'unread'].map((taskId) => makeLevel13Task(taskId)),
]
