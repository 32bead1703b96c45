// The API calls that create the compatibility test data other than tasks and schedules, such as
// namespaces, queues, calendars and keys. All secrets here are made up.

import { receiverHost, type Step } from './step.ts'

const day = (count: number): string => `${count * 86_400}s`

const namespaces: readonly Step[] = [
  {
    call: 'POST /v1/namespaces',
    body: {
      namespace: {
        namespace: 'billing',
        description: 'invoices and reminders',
        labels: { team: 'billing', 'cost-center': '4711' },
        quotas: {
          maxLiveTasks: '5000',
          maxSchedules: '50',
          maxQueues: 20,
          maxWritesPerSecond: 500,
          maxDispatchesPerSecond: 200,
          maxConcurrentDispatches: 50,
          maxPayloadBytes: '10000000',
        },
        retention: {
          maxAge: day(90),
          maxCount: '10000',
          byState: [{ state: 'TASK_STATE_FAILED', maxAge: day(200) }],
        },
        createQueuesOnUse: true,
        allowedHosts: [receiverHost, '*.example.com'],
      },
    },
  },
  {
    call: 'POST /v1/namespaces',
    body: { namespace: { namespace: 'halted', paused: true, createQueuesOnUse: true } },
  },
  {
    call: 'POST /v1/namespaces',
    body: { namespace: { namespace: 'last', createQueuesOnUse: true } },
  },
  { call: 'POST /v1/namespaces', body: { namespace: { namespace: 'gone' } } },
  { call: 'DELETE /v1/namespaces/gone' },
]

/** The recording saves this key's secret, so that later tests can use it. */
export const editorKey: Step = {
  call: 'POST /v1/apiKeys',
  body: {
    apiKey: {
      description: 'applies the resources of a repository',
      grants: [
        { namespace: 'billing', role: 'ROLE_VIEWER' },
        { namespace: 'default', role: 'ROLE_EDITOR' },
      ],
      expireTime: '2030-01-01T00:00:00Z',
    },
  },
}

const access: readonly Step[] = [
  {
    call: 'POST /v1/apiKeys',
    body: { apiKey: { description: 'ops', grants: [{ role: 'ROLE_OPERATOR' }] } },
  },
  {
    call: 'POST /v1/subjects/mia@example.com:setGrants',
    body: { grants: [{ namespace: 'billing', role: 'ROLE_VIEWER' }] },
  },
]

const calendars: readonly Step[] = [
  {
    call: 'POST /v1/namespaces/default/calendars',
    body: {
      calendar: {
        calendarId: 'holidays',
        description: 'days on which nobody works',
        days: [
          { date: '2027-03-29', name: 'Easter Monday' },
          { date: '2027-05-06', name: 'Ascension Day' },
        ],
        annualDays: ['01-01', '12-25'],
        weekdays: [6, 7],
      },
    },
  },
  {
    call: 'POST /v1/namespaces/billing/calendars',
    body: { calendar: { calendarId: 'closing', days: [{ date: '2027-03-31' }] } },
  },
]

const secret = (id: string, more: object): Step => ({
  call: 'POST /v1/namespaces/default/webhookSecrets',
  body: { secretId: id, ...more },
})

const keyBytes = Buffer.from('for-tests-only-'.repeat(2))
export const signingSecret: string = `whsec_${keyBytes.toString('base64')}`

const secrets: readonly Step[] = [
  secret('orders', { secret: signingSecret }),
  secret('asymmetric', { algorithm: 'SIGNING_ALGORITHM_ED25519' }),
  secret('rotated', { secret: signingSecret }),
  {
    call: 'POST /v1/namespaces/default/webhookSecrets/rotated:rotate',
    body: { overlap: day(6) },
  },
]

const credential = (credentialId: string, kind: object): Step => ({
  call: 'POST /v1/namespaces/default/credentials',
  body: { credential: { credentialId, description: `${credentialId}, made up`, ...kind } },
})

const allowedHosts = [receiverHost]
const credentials: readonly Step[] = [
  credential('bearer', { bearer: { token: 'made-up-token' }, allowedHosts }),
  credential('basic', {
    basic: { username: 'tester', password: 'made-up-password' },
    allowedHosts,
  }),
  credential('header', { header: { name: 'x-api-key', value: 'made-up-value' }, allowedHosts }),
  credential('oauth', {
    oauth: {
      tokenUrl: 'https://login.example.com/token',
      clientId: 'tester',
      clientSecret: 'made-up-secret',
      scopes: ['orders.write'],
      audience: 'orders',
    },
    allowedHosts,
  }),
  credential('aws', {
    aws: { accessKeyId: 'tester', secretAccessKey: 'made-up-key', region: 'eu-central-1' },
  }),
]

const connection = (kind: string, more: object = {}): Step => ({
  call: 'POST /v1/namespaces/default/connections',
  body: {
    connection: {
      connectionId: kind,
      description: `a broker that nobody runs: ${kind}`,
      kind: `CONNECTION_KIND_${kind.toUpperCase()}`,
      addresses: [`${receiverHost}:1`],
      ...more,
    },
  },
})

const connections: readonly Step[] = [
  connection('rabbitmq', { credential: 'basic', options: { vhost: 'orders' } }),
  connection('nats', { credential: 'bearer' }),
  connection('redis', { tls: true }),
  connection('kafka'),
  connection('sqs', { credential: 'aws' }),
]

const queue = (queueId: string, more: object, namespace = 'default'): Step => ({
  call: `POST /v1/namespaces/${namespace}/queues`,
  body: { queue: { queueId, ...more } },
})

const queues: readonly Step[] = [
  queue('mail', {
    description: 'what leaves by mail',
    labels: { team: 'crm' },
    rateLimit: { maxDispatchesPerSecond: 100, maxBurstSize: 10, maxConcurrentDispatches: 20 },
    defaultKeyLimit: { maxConcurrentDispatches: 2 },
    retryPolicy: { maxAttempts: 4, minBackoff: '2s', maxBackoff: '600s', backoffMultiplier: 3 },
    attemptTimeout: '20s',
    startDeadline: day(30),
    jitter: { max: '1s', mode: 'JITTER_MODE_STABLE' },
    retention: { maxAge: day(60), maxCount: '5000' },
    deadLetterPolicy: { retention: day(120), maxCount: '500' },
    slowStart: '5s',
    maxTasks: '2000',
    priorityAging: '120s',
    overdueAfter: day(2),
  }),
  queue('stopped', { description: 'paused by hand' }),
  queue('resting', {}),
  queue('leaving', {}),
  queue('work', { description: 'for workers that pull' }),
  queue('invoices', { rateLimit: { maxConcurrentDispatches: 1 } }, 'billing'),
  queue('removed', {}),
  { call: 'DELETE /v1/namespaces/default/queues/removed' },
  {
    call: 'POST /v1/namespaces/default/queues/stopped:pause',
    body: { reason: 'the receiver is being moved' },
  },
  {
    call: 'POST /v1/namespaces/default/queues/resting:pause',
    body: { reason: 'until Wednesday', until: '2027-03-31T06:00:00Z' },
  },
  { call: 'POST /v1/namespaces/default/queues/leaving:drain', body: { reason: 'not needed' } },
  {
    call: 'POST /v1/namespaces/default/queues/mail/keys:setLimit',
    body: { key: 'customer-7', limit: { maxDispatchesPerSecond: 5 }, weight: 3 },
  },
  {
    call: 'POST /v1/namespaces/default/queues/mail/keys:pause',
    body: { key: 'customer-9', reason: 'asked for silence' },
  },
]

const targets: readonly Step[] = [
  {
    call: 'POST /v1/namespaces/default/hostLimits:set',
    body: { host: 'https://slow.example.com', limit: { maxConcurrentDispatches: 1 } },
  },
  {
    call: 'POST /v1/namespaces/default/disabledTargets',
    body: { url: 'http://old.example.com/hook', reason: 'replaced' },
  },
]

/** The steps in phases. A phase may depend on the resources of earlier phases. */
export const resourceKinds: readonly (readonly Step[])[] = [
  namespaces,
  [...access, ...calendars, ...secrets, ...credentials],
  [...connections, ...queues, ...targets],
]

export const resources: readonly Step[] = resourceKinds.flat()
