// An example request for each REST call. test-cluster/interfaces/api/discovery.cluster.ts sends
// them to a node, after replacing every host under example.com by one of its own.

export interface MethodExample {
  readonly verb: string
  readonly path: string
  readonly body?: string
}

/** Values for the parameters of paths. */
const ids: Readonly<Record<string, string>> = {
  namespace: 'default',
  task_id: 'order-1',
  schedule_id: 'report',
  queue_id: 'mail',
  job_id: 'send-receipt',
  calendar_id: 'holidays',
  connection_id: 'orders',
  channel_id: 'team',
  rule_id: 'billing',
  credential_id: 'api',
  secret_id: 'default',
  api_key_id: 'KEY_ID',
  subject: 'alice',
  operation_id: 'op-jxiv32pvhg',
  node_id: '2',
  shard_id: '1',
  backup_id: '20261127T132600Z-1a2b3c4d',
}

const url = 'https://example.com/hook'
const target = { webhook: { url } }
const child = { name: 'customer-7', task: { target } }
const location = '/mnt/backups/schedd'
const spec = { cron: ['0 9 * * 1-5'], timeZone: 'Europe/Berlin' }
const report = { leaseToken: '4711' }
const grants = [{ namespace: 'default', role: 'ROLE_EDITOR' }]
const ofTeam = { filter: { labelSelector: 'team=a' } }
const dryRun = { options: { dryRun: true } }
const node = 'node4.example.com'

/**
 * The example body or query string of each method. Methods that are not listed need only a path.
 */
const requests: Readonly<Record<string, object | string>> = {
  CreateTask: { task: { taskId: 'order-1', delay: '1h', target, payloadJson: { order: 1 } } },
  BatchCreateTasks: { tasks: [{ target, delay: '1h' }] },
  CreateGroup: {
    task: { taskId: 'billing-1', target },
    policy: { toleratedFailures: 10, timeout: '4h' },
    children: [child, { ...child, name: 'receipt-7', after: [child.name] }],
    leaveOpen: true,
  },
  AddChildren: { children: [child], seal: true },
  BatchGetTasks: { taskIds: ['order-1', 'order-2'] },
  ListTasks: 'filter.states=TASK_STATE_FAILED&pageSize=20',
  CountTasks: 'filter.queues=mail',
  UpdateTask: { task: { priority: 9 }, updateMask: 'priority' },
  RescheduleTask: { delay: '2h' },
  CancelTask: { reason: 'the order was withdrawn' },
  BatchCancelTasks: { taskIds: ['order-1', 'order-2'] },
  WaitTask: 'timeout=2s',

  CreateSchedule: { schedule: { scheduleId: 'report', spec, taskTemplate: { target } } },
  BatchCreateSchedules: { schedules: [{ spec, taskTemplate: { target } }] },
  UpdateSchedule: { schedule: { spec: { cron: ['0 10 * * 1-5'] } }, updateMask: 'spec.cron' },
  PauseSchedule: { reason: 'maintenance' },
  BackfillSchedule: { startTime: '2026-01-01T00:00:00Z', endTime: '2026-01-08T00:00:00Z' },
  ListScheduleMatchingTimes: { spec, count: 3 },
  ExplainSchedule: { scheduleId: 'report' },

  CreateQueue: { queue: { queueId: 'mail', rateLimit: { maxDispatchesPerSecond: 50 } } },
  UpdateQueue: { queue: { description: 'outgoing mail' }, updateMask: 'description' },
  PauseQueue: { reason: 'down' },
  PurgeQueue: dryRun,
  SetKeyLimit: { key: 'customer-7', limit: { maxConcurrentDispatches: 2 } },
  PauseKey: { key: 'customer-7' },
  ResumeKey: { key: 'customer-7' },
  RedriveDeadLetters: { queueId: 'mail', ...dryRun },
  PurgeDeadLetters: { queueId: 'mail', ...dryRun },

  LeaseTasks: { workerId: 'w1', queues: ['mail'], maxTasks: 10, wait: '1s' },
  CompleteTask: { report },
  FailTask: { report, failed: { message: 'no such mailbox', permanent: true } },
  SnoozeTask: { report, snoozed: { delay: '10m' } },
  SignalTask: { name: 'approval', value: '{"by":"ada"}' },
  SaveStep: { ...report, name: 'charge', result: '"ch_1"' },
  EnqueueStep: { ...report, name: 'thank', task: { target: { worker: { handler: 'receipt' } } } },
  HeartbeatTask: { report },
  ReleaseTask: { report },
  ListAwaitedTasks: { report, states: ['TASK_STATE_FAILED'] },

  CreateApiKey: { apiKey: { description: 'shop backend', grants } },
  UpdateApiKey: { apiKey: { grants }, updateMask: 'grants' },
  SetSubjectGrants: { grants },

  CreateCalendar: { calendar: { calendarId: 'holidays', days: [{ date: '2027-01-01' }] } },
  UpdateCalendar: { calendar: { description: 'public holidays' }, updateMask: 'description' },

  AddNode: {
    node: {
      zone: 'a',
      clientAddress: `${node}:7400`,
      peerAddress: `${node}:7401`,
      adminAddress: `${node}:7402`,
    },
  },
  UpdateNode: { node: { zone: 'b' }, updateMask: 'zone' },
  DrainNode: { reason: 'new disk' },
  TransferLeader: { targetNodeId: 2 },
  AddReplica: { nodeId: 4 },
  RemoveReplica: { nodeId: 4 },
  MoveReplica: { fromNodeId: 1, toNodeId: 4 },
  RebalanceCluster: { dryRun: true },
  ChangeReplicationFactor: { replicationFactor: 5, dryRun: true },
  RecoverCluster: { lostNodeIds: [2, 3], dryRun: true },
  CreateBackup: { location },
  ListBackups: `location=${location}`,
  VerifyBackup: { location },
  RestoreBackup: { location },
  PauseCluster: { reason: 'the database is down' },

  DeclareApplication: {
    revision: '3f9a',
    resources: [{ queue: { queueId: 'mail' } }],
  },
  ApplyResources: { resources: [{ queue: { queueId: 'mail' } }], dryRun: true },

  CreateConnection: {
    connection: {
      connectionId: 'orders',
      kind: 'CONNECTION_KIND_RABBITMQ',
      addresses: ['mq.example.com:5672'],
    },
  },
  UpdateConnection: { connection: { description: 'order events' }, updateMask: 'description' },

  CreateNotificationChannel: { channel: { channelId: 'team', webhook: { url } } },
  UpdateNotificationChannel: { channel: { description: 'our chat' }, updateMask: 'description' },
  CreateNotificationRule: { rule: { ruleId: 'billing', channels: ['team'], deadLetters: {} } },
  UpdateNotificationRule: { rule: { lateTasks: { lateAfter: '2m' } }, updateMask: 'lateTasks' },

  ListEvents: 'taskId=order-1',
  ListAuditEvents: 'resource=queues/mail',

  CreateNamespace: { namespace: { namespace: 'shop', createQueuesOnUse: true } },
  UpdateNamespace: { namespace: { description: 'the web shop' }, updateMask: 'description' },

  WaitOperation: 'timeout=2s',
  BulkCancelTasks: { ...ofTeam, ...dryRun },
  BulkDeleteTasks: { ...ofTeam, ...dryRun },
  BulkRunTasks: ofTeam,
  BulkRerunTasks: { filter: { payload: { fields: ['customer=acme'] } }, ...dryRun },
  BulkUpdateTaskPolicy: { ...ofTeam, attemptTimeout: '120s' },
  UncancelTasks: { cancelledBy: 'op-jxiv32pvhg', ...dryRun },
  UndeleteTasks: { records: [] },
  AcknowledgeProblem: { problemId: 'queue-paused/mail', note: 'database migration' },
  UnacknowledgeProblem: { problemId: 'queue-paused/mail' },
  BulkUpdateTaskLabels: { ...ofTeam, setLabels: { team: 'b' } },
  BulkPauseSchedules: ofTeam,
  BulkResumeSchedules: ofTeam,
  BulkDeleteSchedules: { ...ofTeam, ...dryRun },

  CreateWebhookSecret: { secretId: 'default' },
  RotateWebhookSecret: { overlap: '48h' },
  CreateCredential: {
    credential: {
      credentialId: 'api',
      bearer: { token: 'TOKEN' },
      allowedHosts: ['api.example.com'],
    },
  },
  UpdateCredential: { credential: { description: 'billing API' }, updateMask: 'description' },

  DisableTarget: { url, reason: 'retired' },
  EnableTarget: { url },
  SetHostLimit: { host: 'https://api.example.com', limit: { maxDispatchesPerSecond: 20 } },
}

/** Builds a method's example. `route` is an HTTP verb and a path with parameters in braces. */
export function buildMethodExample(method: string, route: string): MethodExample {
  const [verb = '', pattern = ''] = route.split(' ')
  const known = method.includes('Namespace') ? { namespace: 'shop' } : ids
  const path = pattern.replaceAll(
    /\{(?:\w+\.)?(\w+)\}/g,
    (_, name: string) => known[name] ?? name.toUpperCase(),
  )
  const request = requests[method]
  if (request === undefined) return { verb, path }
  if (typeof request === 'string') return { verb, path: `${path}?${request}` }
  return { verb, path, body: JSON.stringify(request) }
}
