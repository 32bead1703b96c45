// Data that needs feature level 10, which came with 0.6.0: groups, digests and newer options.
// It has a namespace of its own, because older releases are given only the other steps.

import { encodePayload, type Step, webhook } from './step.ts'

export const level10Home = '/v1/namespaces/level-10'

const post = (path: string, body: object): Step => ({ call: `POST ${level10Home}/${path}`, body })

/** This is shortly after the recording ends. */
const soon = { scheduleTime: '2027-03-29T10:00:00Z' }

/** Its payload is its name, by which a test recognises it at the receiver. */
export function makeChild(name: string, task: object = {}, more: object = {}): object {
  return { name, task: { target: webhook('ok'), payload: encodePayload(name), ...task }, ...more }
}

function makeGroup(taskId: string, children: readonly object[], more: object = {}): Step {
  const task = { taskId, target: webhook('ok'), payload: encodePayload(taskId) }
  return post('tasks:createGroup', { task, children, requestId: `make-${taskId}`, ...more })
}

export function collectEvent(key: string, event: number, maxCount = 0): Step {
  const dedupe = { key, onConflict: 'DEDUPE_CONFLICT_COLLECT', maxCount }
  const content = { payload: encodePayload({ [key]: event }), contentType: 'application/json' }
  const task = { target: webhook('ok'), dedupe, ...content, ...soon }
  return post('tasks', { task, requestId: `collect-${key}-${event}` })
}

const refused = { target: webhook('bad-request') }

const groups: readonly Step[] = [
  makeGroup('group-done', [makeChild('good'), makeChild('tolerated', refused)], {
    policy: { toleratedFailures: 1 },
  }),
  makeGroup('group-failed', [
    makeChild('broken', refused),
    makeChild('dependent', {}, { after: ['broken'] }),
    makeChild('cleanup', {}, { after: ['broken'], runIfFailed: true }),
  ]),
  makeGroup('group-waiting', [
    makeChild('extract'),
    makeChild('transform', soon),
    makeChild('load', {}, { after: ['extract', 'transform'] }),
  ]),
  makeGroup('group-open', [makeChild('early')], { leaveOpen: true }),
  makeGroup('group-nested', [makeChild('inner', {}, { group: { toleratedFailures: -1 } })]),
  makeGroup('group-timed-out', [], { leaveOpen: true, policy: { timeout: '3600s' } }),
  makeGroup('group-cancelled', [makeChild('unwanted', soon)]),
  post('tasks/group-cancelled:cancel', {}),
]

/** These are made late in the recording, so that their request ids are still remembered. */
export const digests: readonly Step[] = [1, 2].flatMap((event) => [
  collectEvent('full', event, 2),
  collectEvent('open', event),
])

const options: readonly Step[] = [
  post('tasks', {
    task: {
      taskId: 'listed-waits',
      target: webhook('fails-twice'),
      retryPolicy: { waits: ['0.1s', '302400s'], jitter: 0 },
    },
  }),
  post('schedules', {
    schedule: {
      scheduleId: 'short-months',
      spec: { cron: ['0 9 31 * *'], shortMonths: 'SHORT_MONTHS_LAST_DAY' },
      taskTemplate: { target: webhook('ok') },
    },
  }),
  post('hostLimits:set', {
    host: 'https://wide.example.com',
    connections: { maxPerNode: 200, adaptive: true },
  }),
  post('notificationChannels', { channel: { channelId: 'team', ...webhook('ok') } }),
  post('notificationRules', {
    rule: { ruleId: 'missed', channels: ['team'], missedRuns: { ignoreOverlap: true } },
  }),
]

export const level10Steps: readonly Step[] = [
  {
    call: 'POST /v1/namespaces',
    body: { namespace: { namespace: 'level-10', createQueuesOnUse: true } },
  },
  ...groups,
  ...options,
  post('tasks', { task: { taskId: 'fans-out', target: { worker: { handler: 'split' } } } }),
]

/** What a worker does with the task `fans-out`: it logs, starts a child, and succeeds. */
export function fanOutSteps(leaseToken: string): readonly Step[] {
  const report = { taskId: 'fans-out', leaseToken }
  const log = [{ lineNumber: 1, level: 'LOG_LEVEL_WARNING', message: 'one page is empty' }]
  const progress = { progress: 'splitting', done: 1, total: 2, log }
  return [
    post('tasks/fans-out:heartbeat', { report, progress }),
    post('tasks/fans-out:addChildren', { leaseToken, children: [makeChild('page', soon)] }),
    post('tasks/fans-out:complete', { report }),
  ]
}
