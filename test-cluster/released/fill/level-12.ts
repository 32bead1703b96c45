// Data that needs feature level 12, which came with 0.8.0: logins without a permanent secret, rules
// for disks and backups, a replaced declaration, tasks that bulk operations have marked, and the
// new states of a worker's attempt. Catalog rows and the stamps of messages arise by themselves.

import { receiverHost, type Step, webhook } from './step.ts'

export const level12Home = '/v1/namespaces/level-12'

const post = (path: string, body: object): Step => ({ call: `POST ${level12Home}/${path}`, body })

/** The revisions differ in their job's input, and in its timeout of 100 s times the revision. */
function declareBlog(revision: number): Step {
  const inputSchema = JSON.stringify({ type: 'object', required: [`field${revision}`] })
  const taskTemplate = { attemptTimeout: `${100 * revision}s` }
  const jobs = [{ jobId: 'publish', taskTemplate, inputSchema }]
  return post('applications/blog:declare', { revision: String(revision), jobs })
}

function makeCredential(credentialId: string, kind: object): Step {
  return post('credentials', { credential: { credentialId, ...kind } })
}

function makeKafka(connectionId: string, credential: string, options: object): Step {
  const kafka = { kind: 'CONNECTION_KIND_KAFKA', addresses: [`${receiverHost}:1`] }
  return post('connections', { connection: { connectionId, credential, options, ...kafka } })
}

const region = 'eu-central-1'
const key = { accessKeyId: 'tester', secretAccessKey: 'made-up-key', region }
const role = { roleArn: 'arn:aws:iam::123456789012:role/made-up', externalId: 'made-up', region }

export const level12Namespace: Step = {
  call: 'POST /v1/namespaces',
  body: { namespace: { namespace: 'level-12', createQueuesOnUse: true } },
}

/** Each of these steps creates a resource whose id ends in `suffix`. */
export function listLevel12Resources(suffix: string): readonly Step[] {
  const conditions = { lowDisks: { onlyFull: true }, failingBackups: { minFailures: 3 } }
  // The rule is disabled, because its alerts would depend on the machine that runs the test.
  const rule = { ruleId: `disks-${suffix}`, channels: [`team-${suffix}`], disabled: true }
  const allowedHosts = [receiverHost]
  return [
    makeCredential(`session-${suffix}`, { aws: { ...key, sessionToken: 'made-up-token' } }),
    // No connection names this credential, so the node never looks for the machine's role.
    makeCredential(`role-${suffix}`, { aws: { ...role, nodeRole: true } }),
    makeCredential(`nats-${suffix}`, {
      nats: { credentials: 'SU'.padEnd(58, 'MADEUP') },
      allowedHosts,
    }),
    makeCredential(`token-${suffix}`, { bearer: { token: 'made-up-token' }, allowedHosts }),
    makeKafka(`msk-${suffix}`, `session-${suffix}`, { mechanism: 'AWS_MSK_IAM' }),
    makeKafka(`cloud-${suffix}`, `token-${suffix}`, { extensions: 'logicalCluster=one' }),
    post('notificationChannels', { channel: { channelId: `team-${suffix}`, ...webhook('ok') } }),
    post('notificationRules', { rule: { ...rule, ...conditions } }),
  ]
}

/** The task's handler is named after its id. */
export function makeLevel12Task(taskId: string, more: object = {}): Step {
  const policy = { attemptTimeout: '3600s', retryPolicy: { maxAttempts: 1 } }
  const target = { worker: { handler: taskId } }
  return post('tasks', { task: { taskId, target, ...policy, ...more } })
}

export const recordedForm = '0123456789ab'

export const level12FridaySteps: readonly Step[] = [
  level12Namespace,
  ...listLevel12Resources('recorded'),
  declareBlog(1),
  declareBlog(2),
]

export const level12MondaySteps: readonly Step[] = [
  ...['marked', 'uncancelled', 'undeleted'].map((id) => makeLevel12Task(id, { delay: '90d' })),
  ...['stopping', 'lease-lost', 'snoozed'].map((id) => makeLevel12Task(id)),
  makeLevel12Task('overtaken', { retryPolicy: { maxAttempts: 2 } }),
  makeLevel12Task('publish', {
    payloadJson: { field3: true },
    contentType: `application/json; schedd-form=${recordedForm}`,
  }),
]
