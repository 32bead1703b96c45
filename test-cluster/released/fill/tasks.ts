// The API calls that create tasks of every kind for the compatibility test data. Most run on the
// recording's Friday and end before the node stops. Each task's id describes its final state.

import { encodePayload, type Step, webhook } from './step.ts'

export interface TaskFields {
  readonly taskId?: string
  readonly [field: string]: unknown
}

/** Builds a step that creates a task. The request id is fixed, so that a test can repeat it. */
export const make = (task: TaskFields, namespace = 'default'): Step => ({
  call: `POST /v1/namespaces/${namespace}/tasks`,
  body: { task, requestId: `make-${String(task.taskId ?? task['orderingKey'])}` },
})

const now = { delay: '0s' }
const farAway = { scheduleTime: '2030-05-17T12:30:00.250Z' }
const soon = { scheduleTime: '2027-03-29T10:00:00Z' }
const once = { retryPolicy: { maxAttempts: 1 } }

const withEverything: TaskFields = {
  taskId: 'pending-with-everything',
  queue: 'mail',
  target: webhook('ok', {
    method: 'HTTP_METHOD_PUT',
    headers: { 'x-order': '4711', 'x-empty': '' },
    signingSecret: 'orders',
    credential: 'bearer',
    responseBytesMax: 1_000,
  }),
  payload: encodePayload({ order: 4_711, text: 'Grüße, 世界' }),
  contentType: 'application/json',
  ...farAway,
  priority: 7,
  labels: { team: 'crm', 'example.com/Region': 'eu' },
  metadata: { source: 'import 17', note: 'any text: ü, "quoted"' },
  retryPolicy: {
    maxAttempts: 20,
    maxAge: '864000s',
    minBackoff: '1.5s',
    maxBackoff: '7200s',
    backoffMultiplier: 1.5,
    jitter: 0,
    ignoreRetryAfter: true,
    maxRetryAfter: '60s',
    rules: [
      { httpStatuses: [{ first: 401, last: 403 }], action: 'RETRY_ACTION_RETRY', backoff: '30s' },
      { kinds: ['FAILURE_KIND_DNS'], action: 'RETRY_ACTION_FAIL' },
      { errorTypes: ['Busy'], action: 'RETRY_ACTION_THROTTLE' },
    ],
  },
  startDeadline: '3600s',
  attemptTimeout: '12.5s',
  deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE',
  jitter: { max: '5s', mode: 'JITTER_MODE_STABLE' },
  retention: '5184000s',
  callbacks: [
    { events: ['CALLBACK_EVENT_SUCCESS'], target: webhook('ok'), includePayload: true },
    { events: ['CALLBACK_EVENT_DEAD_LETTER', 'CALLBACK_EVENT_MISSED'], target: { worker: {} } },
  ],
  concurrencyKey: 'customer-7',
  fairness: { key: 'tenant-1', weight: 5 },
  traceContext: {
    traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01',
    tracestate: 'vendor=value',
  },
}

const message = (connection: string, destination: object): Step =>
  make({
    taskId: `pending-${connection}`,
    target: { queue: { connection, headers: { kind: 'order' }, ...destination } },
    payload: encodePayload(`to ${connection}`),
    contentType: 'text/plain',
    ...farAway,
  })

const pending: readonly Step[] = [
  make(withEverything),
  make({ taskId: 'pending-bare', target: webhook('ok'), ...farAway }),
  make({ taskId: 'pending-worker', target: { worker: { handler: 'resize' } }, ...farAway }),
  make({
    taskId: 'pending-large',
    target: webhook('ok'),
    payload: 'AAEC'.repeat(10_000),
    ...farAway,
  }),
  message('rabbitmq', { rabbitmq: { exchange: 'orders', routingKey: 'new', transient: true } }),
  message('nats', { nats: { subject: 'orders.new' } }),
  message('redis', { redisStream: { key: 'orders', maxLength: '1000' } }),
  message('kafka', { kafka: { topic: 'orders', key: 'customer-7' } }),
  message('sqs', { sqs: { queueUrl: 'https://sqs.example.com/1/orders', messageGroupId: 'a' } }),
  make({ taskId: 'invoice', target: webhook('ok'), ...farAway }, 'billing'),
  make({
    target: webhook('ok'),
    dedupe: { key: 'order-1', onConflict: 'DEDUPE_CONFLICT_RETURN_EXISTING' },
    orderingKey: 'deduped',
    ...farAway,
  }),
]

const ended: readonly Step[] = [
  make({ taskId: 'done', target: webhook('ok'), payload: encodePayload({ a: 1 }), ...now }),
  make({ taskId: 'done-with-result', target: webhook('result'), ...now }),
  make({
    taskId: 'done-signed',
    queue: 'mail',
    target: webhook('ok', { signingSecret: 'rotated', credential: 'basic' }),
    callbacks: [{ events: ['CALLBACK_EVENT_SUCCESS'], target: webhook('ok') }],
    ...now,
  }),
  make({
    taskId: 'done-after-retries',
    target: webhook('fails-twice'),
    retryPolicy: { minBackoff: '0.1s', jitter: 0 },
    ...now,
  }),
  make({ taskId: 'done-invoice', target: webhook('ok'), ...now }, 'billing'),
  make({
    taskId: 'dead-refused',
    target: webhook('bad-request'),
    payload: encodePayload('fix me'),
    ...now,
  }),
  make({
    taskId: 'dead-exhausted',
    queue: 'mail',
    target: webhook('fails'),
    retryPolicy: { maxAttempts: 2, minBackoff: '0.1s' },
    callbacks: [{ events: ['CALLBACK_EVENT_DEAD_LETTER'], target: webhook('ok') }],
    ...now,
  }),
  make({
    taskId: 'dead-unreachable',
    target: { webhook: { url: 'http://127.88.94.1:1/' } },
    ...once,
    ...now,
  }),
  make({
    taskId: 'dead-target-gone',
    target: webhook('gone'),
    retryPolicy: {
      rules: [{ httpStatuses: [{ first: 410, last: 410 }], action: 'RETRY_ACTION_DISABLE_TARGET' }],
    },
    ...now,
  }),
  make({ taskId: 'dead-invoice', target: webhook('fails'), ...once, ...now }, 'billing'),
  make({ taskId: 'cancelled', target: webhook('ok'), ...farAway }),
  { call: 'POST /v1/namespaces/default/tasks/cancelled:cancel', body: { reason: 'changed' } },
  // The node is down when this task is due.
  make({
    taskId: 'expired',
    target: webhook('ok'),
    scheduleTime: '2027-03-27T10:00:00Z',
    startDeadline: '60s',
  }),
  make({ taskId: 'deleted', target: webhook('ok'), ...farAway }),
  { call: 'DELETE /v1/namespaces/default/tasks/deleted?force=true' },
]

const held: readonly Step[] = [
  make({ taskId: 'held-by-queue', queue: 'stopped', target: webhook('ok'), ...now }),
  make({ taskId: 'held-until-wednesday', queue: 'resting', target: webhook('ok'), ...now }),
  make({
    taskId: 'held-by-key',
    queue: 'mail',
    concurrencyKey: 'customer-9',
    target: webhook('ok'),
    ...now,
  }),
  make({ taskId: 'held-by-namespace', target: webhook('ok'), ...now }, 'halted'),
]

export const tasks: readonly Step[] = [...pending, ...ended, ...held]

/** The tasks for the worker in executors/work.ts. Their ids describe what it does with them. */
export const workerTasks: readonly Step[] = [
  'done-by-worker',
  'dead-by-worker',
  'snoozed-by-worker',
  'running-at-worker',
].map((taskId) =>
  make({
    taskId,
    queue: 'work',
    target: { worker: { handler: 'resize' } },
    // The attempt must not time out while even the slowest machine opens the recorded data.
    attemptTimeout: '80000s',
    ...now,
    ...once,
  }),
)

const changed: readonly Step[] = [
  make({ taskId: 'changed', target: webhook('ok'), ...farAway }),
  {
    call: 'PATCH /v1/namespaces/default/tasks/changed',
    body: { task: { priority: 9, labels: { changed: 'yes' } }, updateMask: 'priority,labels' },
  },
  {
    call: 'POST /v1/namespaces/default/tasks/changed:reschedule',
    body: { scheduleTime: '2029-01-01T00:00:00Z' },
  },
  make({ taskId: 'done-before-its-time', target: webhook('ok'), ...farAway }),
  { call: 'POST /v1/namespaces/default/tasks/done-before-its-time:run' },
  {
    call: 'POST /v1/namespaces/default/deadLetters/dead-unreachable:redrive',
    body: { overrides: { target: webhook('result') } },
  },
  {
    call: 'POST /v1/namespaces/default/tasks:bulkUpdateLabels',
    body: { filter: { taskIdPrefix: 'pending-' }, setLabels: { seen: 'monday' } },
  },
]

/** These steps run on the following Monday, shortly before the node is killed. */
export const lateTasks: readonly Step[] = [
  ...changed,
  make({
    taskId: 'retrying',
    target: webhook('fails-then-ok'),
    payload: encodePayload('again'),
    retryPolicy: { minBackoff: '3600s', jitter: 0 },
    ...now,
  }),
  make({ taskId: 'running-reports-later', target: webhook('reports-later'), ...now }),
  make({ taskId: 'snoozed', target: webhook('snooze'), ...now }),
  make({
    taskId: 'due-soon',
    queue: 'mail',
    target: webhook('ok', { signingSecret: 'orders', credential: 'bearer' }),
    payload: encodePayload({ due: 'soon' }),
    contentType: 'application/json',
    ...soon,
  }),
  make({
    taskId: 'due-soon-labelled',
    target: webhook('ok'),
    ...soon,
    labels: { of: 'monday' },
  }),
  make({
    target: webhook('ok'),
    dedupe: { key: 'daily-report', window: '864000s' },
    ...soon,
  }),
  ...['first', 'second', 'third'].map(
    (text, at): Step => ({
      call: 'POST /v1/namespaces/default/tasks',
      body: {
        requestId: `ordered-${text}`,
        task: {
          orderingKey: 'account-7',
          target: webhook('ok'),
          payload: encodePayload(text),
          scheduleTime: `2027-03-29T10:00:0${at}Z`,
        },
      },
    }),
  ),
]

export const lastNamespace = 'last'

/** These steps run last, so that their changes are only in the log when the node is killed. */
export const lastTasks: readonly Step[] = [
  make({ taskId: 'only-in-log', target: webhook('ok'), ...soon }, lastNamespace),
  make({ taskId: 'cancelled-in-log', target: webhook('ok'), ...soon }, lastNamespace),
  { call: `POST /v1/namespaces/${lastNamespace}/tasks/cancelled-in-log:cancel` },
]
export const lastQuestions: readonly string[] = ['only-in-log', 'cancelled-in-log'].map(
  (taskId) => `namespaces/${lastNamespace}/tasks/${taskId}`,
)
