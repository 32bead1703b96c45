// Calls every method of the API on a node with 512 MiB that holds many tasks and schedules. A
// failure means that ordinary use leaves so much in the heap that a small node would abort, or that
// a new method is not called here yet. Call it with the largest result that a user would ask for.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { methodOf, type RequestOf } from '../../../sdk/calls/methods.ts'
import { steadyLeaders } from '#test-cluster/operations/faults/background-load'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { ApiWalker } from './api-walker.ts'

const [scheduleCount, taskCount, pageSize] = [6_000, 6_000, 1_000]
/** The heap has 192 MiB. The program takes about 45, and a quarter should stay free for peaks. */
const growthMibMax = 95

const view = 'VIEW_FULL'
const payload = Buffer.alloc(1_000, 'report ')
const target = { worker: { handler: 'report' } }
const options = { maxPerSecond: 1_000 }
const zones = ['Europe/Berlin', 'America/New_York', 'Asia/Tokyo', 'UTC', 'Australia/Sydney']
const seconds = (count: number) => ({ seconds: String(Math.floor(count)) })
const inDays = (days: number) => seconds(Date.now() / 1_000 + days * 86_400)
const mask = (...paths: string[]) => ({ updateMask: { paths } })

interface Scene {
  readonly api: ApiWalker
  /** The URL of the test's receiver. */
  readonly url: string
  readonly directory: string
}

test('every method leaves room in the heap of a small node', { timeout: 600_000 }, async (t) => {
  const hook = join(import.meta.dirname, '../../rig/live-heap-hook.ts')
  const directory = mkdtempSync(join(tmpdir(), 'schedd-small-node-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const [rootKey, rootKeyFile] = [randomBytes(32).toString('hex'), join(directory, 'root.key')]
  writeFileSync(rootKeyFile, rootKey, { mode: 0o600 })
  const cluster = await clusterFor(t, {
    nodes: 1,
    timing: steadyLeaders,
    access: { rootKeyFile },
    env: { SCHEDD_MEMORY: '512MiB' },
    execArguments: ['--expose-gc', '--import', hook],
  })
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  await cluster.start()
  const node = cluster.process(1)
  const api = new ApiWalker(cluster.endpoints[0] ?? '', rootKey)
  t.after(() => api.close())
  let number = 0
  const measureHeapMib = async (): Promise<number> => {
    number += 1
    node.signal('SIGUSR2')
    const { bytes } = await node.event('liveHeap', (line) => line['number'] === number)
    return Math.round(Number(bytes) / 2 ** 20)
  }
  const emptyMib = await measureHeapMib()
  const walks = [fill, readSchedules, changeSchedules, readTasks, changeTasks, work, configure]
  for (const walk of [...walks, manageAccess, notify, operate]) {
    await walk({ api, url: receiver.url, directory: cluster.directory })
    // Work in the background, such as the periodic forecast, may hold more for a moment.
    await eventually(
      `room in the heap after ${walk.name}`,
      async () => {
        const grownMib = (await measureHeapMib()) - emptyMib
        const report = `after ${walk.name}, the heap has grown by ${grownMib} MiB from ${emptyMib}`
        t.diagnostic(report)
        return grownMib <= growthMibMax || report
      },
      { everyMs: 1_000 },
    )
  }
  assert.deepEqual(api.listUncalledMethods(), [])
})

/** Each customer has a schedule at its own time, and a fifth of those skip a calendar's days. */
async function fill({ api, url }: Scene): Promise<void> {
  const days = Array.from({ length: 1_000 }, (_, at) => {
    return { date: new Date(Date.now() + (10 + 3 * at) * 86_400_000).toISOString().slice(0, 10) }
  })
  await api.call('CreateCalendar', { calendar: { calendarId: 'holidays', days } })
  for (const queueId of ['mail', 'jobs']) await api.call('CreateQueue', { queue: { queueId } })
  const list = <T>(from: number, make: (n: number) => T): T[] =>
    Array.from({ length: pageSize }, (_, at) => make(from + at))
  for (let from = 0; from < scheduleCount; from += pageSize) {
    const schedules = list(from, (n) => ({
      scheduleId: `report-${n}`,
      spec: {
        cron: [`${n % 60} ${Math.floor(n / 60) % 24} * * *`],
        timeZone: zones[Math.floor(n / 1_440) % zones.length] ?? '',
        calendars: n % 5 === 1 ? [{ calendarId: 'holidays' }] : [],
      },
      taskTemplate: { target: { webhook: { url: `${url}/${n}` } }, payload },
    }))
    const { succeededCount } = await api.call('BatchCreateSchedules', { schedules })
    assert.equal(succeededCount, pageSize)
  }
  for (let from = 0; from < taskCount; from += pageSize) {
    const tasks = list(from, (n) => {
      const keys = { concurrencyKey: `customer-${n % 1_000}`, labels: { customer: String(n) } }
      const due = { queue: n % 2 === 0 ? 'mail' : 'default', delay: seconds(7_200 + 50 * n) }
      return { taskId: `task-${n}`, target, payload, ...keys, ...due }
    })
    assert.equal((await api.call('BatchCreateTasks', { tasks })).succeededCount, pageSize)
  }
}

async function readSchedules({ api }: Scene): Promise<void> {
  const forecast = (request: RequestOf<'GetForecast'>) =>
    eventually('a whole forecast', async () => {
      const answer = await api.call('GetForecast', request)
      return answer.forecast?.lowerBound === false || 'it is still counting'
    })
  await forecast({ horizon: seconds(7 * 86_400) })
  await forecast({ whatIf: { jitter: { max: seconds(900) } } })
  let [pageToken, exportedCount] = ['', 0]
  do {
    const kinds = ['RESOURCE_KIND_SCHEDULE' as const]
    const page = await api.call('ExportResources', { kinds, pageSize, pageToken })
    exportedCount += page.resources.length
    pageToken = page.nextPageToken
  } while (pageToken !== '')
  assert.equal(exportedCount, scheduleCount)
  for (const orderBy of ['', 'update_time', 'next_run_time']) {
    await api.call('ListSchedules', { orderBy, pageSize, view })
  }
  const { count } = await api.call('CountSchedules', { filter: { nextRunUntil: inDays(9) } })
  assert.equal(Number(count), scheduleCount)
  const scheduleId = 'report-1'
  await api.call('GetSchedule', { scheduleId })
  await api.call('ExplainSchedule', { scheduleId })
  await api.call('ListScheduleMatchingTimes', { scheduleId, count: 1_000 })
  await api.call('ListOccurrences', { scheduleId, pageSize })
  await api.call('GetCalendar', { calendarId: 'holidays' })
  await api.call('ListCalendars', {})
  await api.call('ListProblems', {})
}

async function changeSchedules({ api }: Scene): Promise<void> {
  const kinds = ['RESOURCE_KIND_SCHEDULE' as const]
  const exported = await api.call('ExportResources', { kinds, pageSize: 500 })
  const resources = exported.resources.map(({ schedule }) => {
    return { schedule: { ...schedule, description: 'imported' } }
  })
  const { changes } = await api.call('ApplyResources', { resources, pruneLabelSelector: 'old=yes' })
  assert.ok(changes.every(({ action, error }) => action === 'CHANGE_ACTION_UPDATE' && !error))
  const some = { filter: { scheduleIdPrefix: 'report-23' }, options }
  await api.finish(api.call('BulkPauseSchedules', some))
  await api.finish(api.call('BulkResumeSchedules', some))
  await api.finish(api.call('BulkDeleteSchedules', some))
  const scheduleId = 'hourly'
  const schedule = { scheduleId, spec: { cron: ['0 * * * *'] }, taskTemplate: { target, payload } }
  await api.call('CreateSchedule', { schedule })
  await api.call('UpdateSchedule', { schedule, ...mask('description') })
  await api.call('PauseSchedule', { scheduleId })
  await api.call('ResumeSchedule', { scheduleId })
  await api.call('TriggerSchedule', { scheduleId })
  const past = { startTime: inDays(-5), endTime: inDays(-1), ...options }
  const overlapPolicy = 'OVERLAP_POLICY_ALLOW_ALL'
  await api.finish(api.call('BackfillSchedule', { scheduleId, overlapPolicy, ...past }))
  await api.call('DeleteSchedule', { scheduleId, cancelTasks: true })
  const calendar = { calendarId: 'holidays', annualDays: ['05-01'] }
  await api.call('UpdateCalendar', { calendar, ...mask('annual_days') })
  await api.refuse('DeleteCalendar', { calendarId: 'holidays' }, /report-/)
}

async function readTasks({ api }: Scene): Promise<void> {
  for (const orderBy of ['', 'create_time desc']) {
    await api.call('ListTasks', { orderBy, pageSize, view })
  }
  await api.call('CountTasks', { filter: { payload: { contains: 'absent' } } })
  await api.call('CountFailures', { byCause: true })
  const taskIds = Array.from({ length: pageSize }, (_, n) => `task-${n}`)
  await api.call('BatchGetTasks', { taskIds, view })
  const reads = ['GetTask', 'ExplainTask', 'ListAttempts', 'GetTaskSteps', 'GetTaskLog'] as const
  for (const name of reads) await api.call(name, { taskId: 'task-0' })
  await api.call('ListQueues', { view })
  for (const name of ['GetQueue', 'GetQueueStats', 'ListKeys'] as const) {
    await api.call(name, { queueId: 'mail' })
  }
  for (const name of ['ListEvents', 'ListAuditEvents'] as const) await api.call(name, { pageSize })
  const summaries = ['GetActivity', 'GetNamespaceActivity', 'GetHistory', 'ListReceivers'] as const
  for (const name of summaries) await api.call(name, {})
  await api.call('GetNamespaceUsage', { namespace: 'default' })
  await api.open('WatchEvents', { includeTask: true })
  const request = methodOf('CreateTask').serialize({ task: { target, delay: seconds(7_200) } })
  await api.open('StreamCalls', { calls: [{ sequence: 1, method: 'CreateTask', request }] })
}

async function changeTasks({ api }: Scene): Promise<void> {
  const taskId = 'task-0'
  await api.call('UpdateTask', { task: { taskId, priority: 1 }, ...mask('priority') })
  await api.call('RescheduleTask', { taskId, delay: seconds(86_400) })
  await api.call('RunTask', { taskId })
  await api.call('CancelTask', { taskId })
  await api.call('WaitTask', { taskId })
  await api.call('RerunTask', { taskId })
  await api.call('DeleteTask', { taskId, force: true })
  const names = Array.from({ length: pageSize }, (_, n) => `task-${5_000 + n}`)
  await api.call('BatchCancelTasks', { taskIds: names, returnTasks: true })
  await api.call('CreateGroup', { task: { taskId: 'group', target }, leaveOpen: true })
  const children = names.map((name) => ({ name, task: { target, payload } }))
  await api.call('AddChildren', { taskId: 'group', children, seal: true })
  const some = { filter: { taskIdPrefix: 'task-12' }, options }
  await api.finish(api.call('BulkUpdateTaskLabels', { ...some, setLabels: { team: 'ops' } }))
  await api.finish(api.call('BulkUpdateTaskPolicy', { ...some, attemptTimeout: seconds(60) }))
  await api.finish(api.call('BulkRunTasks', some))
  const cancelledBy = await api.finish(api.call('BulkCancelTasks', some))
  await api.finish(api.call('UncancelTasks', { cancelledBy, options }))
  await api.finish(api.call('BulkRerunTasks', { filter: { taskIdPrefix: 'task-59' }, options }))
  const operationId = await api.finish(api.call('BulkDeleteTasks', some))
  await api.call('GetOperation', { operationId })
  await api.call('CancelOperation', { operationId })
  await api.call('ListOperations', {})
  await api.refuse('UndeleteTasks', { records: [payload] }, /records\[0\]/)
}

/** Takes one job through everything that a worker can do to it. */
async function work({ api }: Scene): Promise<void> {
  const [taskId, queueId] = ['job', 'jobs']
  const worker = { workerId: 'worker', queues: [queueId], handlers: ['report'] }
  const lease = () =>
    eventually('a lease', async () => {
      const poll = { ...worker, wait: seconds(5), leaseTtl: seconds(600) }
      const [assignment] = (await api.call('LeaseTasks', poll)).assignments
      return assignment ? { taskId, leaseToken: assignment.attempt?.leaseToken ?? '' } : 'none'
    })
  const kill = async () =>
    await api.call('FailTask', {
      report: await lease(),
      failed: { message: 'no', permanent: true },
    })
  await api.call('CreateTask', {
    task: { taskId, queue: queueId, target, attemptTimeout: seconds(600) },
  })
  await api.call('ReleaseTask', { report: await lease() })
  await api.call('SnoozeTask', { report: await lease(), snoozed: { delay: seconds(3_600) } })
  await api.call('RunTask', { taskId })
  await kill()
  await api.call('ListDeadLetters', { queueId, view })
  await api.call('GetDeadLetter', { taskId })
  await api.call('RedriveDeadLetter', { taskId })
  await kill()
  await api.call('RetryTask', { taskId })
  await kill()
  await api.finish(api.call('RedriveDeadLetters', { queueId, options }))
  // Steps come last, because this worker would not get a job that has stored some (STEP-6).
  const report = await lease()
  await api.call('HeartbeatTask', { report })
  await api.call('SaveStep', { ...report, name: 'load', result: '1' })
  await api.call('EnqueueStep', { ...report, name: 'mail', task: { target } })
  await api.call('SignalTask', { taskId, name: 'approved', value: 'true' })
  await api.call('ListAwaitedTasks', { report })
  await api.call('CompleteTask', { report, completed: {} })
  await api.call('GetTaskResult', { taskId })
  await api.finish(api.call('PurgeDeadLetters', { queueId, options }))
  await api.open('PollTasks', { hello: { ...worker, capacity: 1 } })
  await api.call('ListWorkers', {})
}

async function configure({ api, url }: Scene): Promise<void> {
  const [queueId, key] = ['jobs', 'customer-1']
  const limit = { maxConcurrentDispatches: 5 }
  await api.call('UpdateQueue', { queue: { queueId }, ...mask('description') })
  await api.call('SetKeyLimit', { queueId, key, limit })
  for (const name of ['PauseKey', 'ResumeKey'] as const) await api.call(name, { queueId, key })
  for (const name of ['PauseQueue', 'ResumeQueue', 'DrainQueue', 'UndrainQueue'] as const) {
    await api.call(name, { queueId })
  }
  await api.finish(api.call('PurgeQueue', { queueId, options }))
  await api.call('DeleteQueue', { queueId, force: true })
  const namespace = 'shop'
  await api.call('CreateNamespace', { namespace: { namespace } })
  await api.call('UpdateNamespace', { namespace: { namespace }, ...mask('description') })
  await api.call('ListNamespaces', {})
  for (const name of ['GetNamespace', 'DeleteNamespace'] as const) {
    await api.call(name, { namespace })
  }
  const [application, jobId] = ['shop', 'report']
  await api.call('DeclareApplication', { application, revision: '1', jobs: [{ jobId }] })
  for (const name of ['GetJob', 'GetJobQueues'] as const) await api.call(name, { jobId })
  await api.call('ListJobs', {})
  await api.call('DeleteApplication', { application, dryRun: true })
  await api.call('SetHostLimit', { host: url, limit })
  for (const name of ['DisableTarget', 'EnableTarget'] as const) await api.call(name, { url })
  for (const name of ['ListHostLimits', 'ListDisabledTargets'] as const) await api.call(name, {})
  const connectionId = 'events'
  const addresses = [new URL(url).host]
  const connection = { connectionId, kind: 'CONNECTION_KIND_REDIS', addresses } as const
  await api.call('CreateConnection', { connection })
  await api.call('UpdateConnection', { connection, ...mask('description') })
  await api.call('ListConnections', {})
  for (const verb of ['Get', 'Delete'] as const)
    await api.call(`${verb}Connection`, { connectionId })
  await api.refuse('TestConnection', { connectionId }, /NOT_FOUND/)
}

async function manageAccess({ api }: Scene): Promise<void> {
  const [secretId, credentialId] = ['signer', 'bearer']
  for (const verb of ['Create', 'Get', 'Rotate'] as const) {
    await api.call(`${verb}WebhookSecret`, { secretId })
  }
  const credential = { credentialId, bearer: { token: 'sample' }, allowedHosts: ['127.0.0.1'] }
  await api.call('CreateCredential', { credential })
  await api.call('UpdateCredential', { credential, ...mask('description') })
  const grants = [{ namespace: 'default', role: 'ROLE_VIEWER' as const }]
  const apiKeyId = (await api.call('CreateApiKey', { apiKey: { grants } })).apiKey?.apiKeyId ?? ''
  await api.call('UpdateApiKey', { apiKey: { apiKeyId }, ...mask('description') })
  await api.call('SetSubjectGrants', { subject: 'ada@example.com', grants })
  for (const kind of ['WebhookSecrets', 'Credentials', 'ApiKeys', 'SubjectGrants'] as const) {
    await api.call(`List${kind}`, {})
  }
  for (const name of ['GetCaller', 'ResealSecrets'] as const) await api.call(name, {})
  for (const verb of ['Get', 'Delete'] as const) {
    await api.call(`${verb}Credential`, { credentialId })
    await api.call(`${verb}ApiKey`, { apiKeyId })
  }
  await api.call('DeleteWebhookSecret', { secretId })
}

async function notify({ api, url }: Scene): Promise<void> {
  const [channelId, ruleId] = ['ops', 'all']
  const channel = { channelId, webhook: { url } }
  const rule = { ruleId, channels: [channelId], problems: {} }
  await api.call('CreateNotificationChannel', { channel })
  await api.call('UpdateNotificationChannel', { channel, ...mask('description') })
  await api.call('TestNotificationChannel', { channelId })
  await api.call('CreateNotificationRule', { rule })
  await api.call('UpdateNotificationRule', { rule, ...mask('description') })
  for (const kind of ['Channels', 'Rules'] as const) await api.call(`ListNotification${kind}`, {})
  for (const verb of ['Get', 'Delete'] as const) {
    await api.call(`${verb}NotificationRule`, { ruleId })
    await api.call(`${verb}NotificationChannel`, { channelId })
  }
  await api.call('PauseQueue', { queueId: 'mail' })
  const problemId = await eventually('a problem', async () => {
    const { problems } = await api.call('ListProblems', {})
    return problems.find(({ namespace }) => namespace === 'default') ?? 'none is listed'
  }).then((problem) => problem.problemId)
  await api.call('AcknowledgeProblem', { problemId })
  await api.call('UnacknowledgeProblem', { problemId })
}

/** A cluster of one node refuses most changes of its members. */
async function operate({ api, directory }: Scene): Promise<void> {
  const [nodeId, shardId] = [1, 1]
  const reads = ['GetClusterStatus', 'GetShardMap', 'ListNodes', 'ListShards'] as const
  for (const name of [...reads, 'PauseCluster', 'ResumeCluster', 'FinalizeUpgrade'] as const) {
    await api.call(name, {})
  }
  await api.open('WatchShardMap', {})
  for (const name of ['GetNode', 'UndrainNode'] as const) await api.call(name, { nodeId })
  for (const name of ['GetShard', 'CompactShard'] as const) {
    await api.call(name, { shardId })
  }
  await api.finish(api.call('ScrubShard', { shardId }))
  const location = join(directory, 'backups')
  mkdirSync(location)
  await api.finish(api.call('CreateBackup', { location }))
  const backupId = (await api.call('ListBackups', { location })).backups[0]?.backupId ?? ''
  await api.call('VerifyBackup', { backupId, location })
  await api.refuse('RestoreBackup', { backupId, location }, /before the new cluster starts/)
  await api.refuse('CompareShardDigests', { shardId }, /fewer than two replicas/)
  await api.call('RebalanceCluster', { dryRun: true })
  await api.call('ChangeReplicationFactor', { replicationFactor: 1, dryRun: true })
  await api.call('TransferLeader', { shardId, targetNodeId: nodeId })
  await api.call('UpdateNode', { node: { nodeId, zone: 'a' }, ...mask('zone') })
  await api.refuse('AddNode', { node: { nodeId } }, /client_address/)
  await api.refuse('DrainNode', { nodeId }, /the only one/)
  await api.refuse('RemoveNode', { nodeId }, /add a node first/)
  await api.refuse('AddReplica', { shardId, nodeId: 2 }, /no node 2/)
  await api.refuse('RemoveReplica', { shardId, nodeId }, /no other replica/)
  await api.refuse('MoveReplica', { shardId, fromNodeId: nodeId, toNodeId: 2 }, /no node 2/)
  await api.refuse('RecoverCluster', { lostNodeIds: [2], dryRun: true }, /no node 2/)
  await api.call('RewindClocks', {})
}
