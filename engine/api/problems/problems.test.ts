// Tests the list of problems. A failure means that it misses lost or stuck work, reports one cause
// many times, or shows a caller problems that it may not see.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { timestampMs } from '#engine/kernel/wire-time'
import { missedLimits } from '#engine/shard/stats/missed-tally'
import { waitListKey } from '#engine/dispatch/lanes/wait-list'
import { wholeMessage } from '#proto'
import { target } from '../testing/notification-fixture.ts'
import { ProblemFixture } from '../testing/problem-fixture.ts'
import { createFinding, judgeStatus } from '#proto/findings'
import { findHealthProblems, findIncompleteChecks } from './cluster-problems.ts'
import { findLateTasks } from './queue-problems.ts'
import { QueueTotals, Survey } from './survey.ts'

const [minuteMs, hourMs] = [60_000, 3_600_000]
const startDeadline = { seconds: 5 }

test('dead letters are listed by queue, the most first, with the words of the latest', async (t) => {
  const p = await ProblemFixture.start(t)
  await p.f.addTask('good')
  await p.f.cluster.run('good', 'SUCCEEDED')
  assert.deepEqual(await p.list(), { problems: [], nextPageToken: '', summaries: [] })
  await p.f.addDeadLetter('a', 'alone')
  const firstMs = p.f.cluster.nowMs
  await p.failWith('first', 'template not found')
  assert.match((await p.get('dead-letters/default')).error, /template not found/)
  await p.f.cluster.pass(hourMs)
  await p.failWith('second', 'ledger\nis locked')
  assert.deepEqual(await p.lines(), ['dead-letters/default 2', 'dead-letters/alone 1'])
  const { title, error, sinceTime, command } = await p.get('dead-letters/default')
  assert.deepEqual(
    [title, error, timestampMs(sinceTime), command],
    [
      '2 dead letters in queue default',
      'the receiver answered 400: ledger is locked',
      firstMs,
      'schedctl dlq list --queue default',
    ],
  )
  const { nextPageToken: pageToken } = await p.list('', { pageSize: 1 })
  assert.deepEqual(
    (await p.list('', { pageToken })).problems.map(({ subject }) => subject),
    ['alone'],
  )
  for (const id of ['a', 'first', 'second']) await p.f.removeTask(id)
  assert.deepEqual(await p.lines(), [])
})

test('expired tasks are a problem for a day, also to a leader that did not see them end', async (t) => {
  const p = await ProblemFixture.start(t)
  const add = (from: number, length: number) => {
    const tasks = Array.from({ length }, (_, at) => ({
      taskId: `t${from + at}`,
      target,
      startDeadline,
    }))
    return p.f.ask('TaskService/BatchCreateTasks', { tasks })
  }
  await add(0, 30)
  await p.expireAfter(6_000)
  assert.deepEqual(await p.lines(), ['expired/default 30'])
  await p.f.cluster.pass(2 * hourMs)
  await add(30, 9)
  await p.expireAfter(6_000)
  assert.equal((await p.get('expired/default')).title, '39 tasks of queue default expired')
  p.f.cluster.shard.local.queries.leadershipChanged()
  assert.deepEqual(await p.lines(), ['expired/default 39'])
  await p.f.cluster.pass(missedLimits.windowMs - hourMs)
  assert.deepEqual(await p.lines(), ['expired/default 9'])
  await p.f.cluster.pass(2 * hourMs)
  assert.deepEqual(await p.lines(), [])
})

test('runs that were skipped for overlap or downtime are a problem, those of a pause not', async (t) => {
  const p = await ProblemFixture.start(t)
  await p.addSchedule('slow')
  await p.addSchedule('resting', { initialPauseReason: 'planned' })
  await p.f.cluster.pass(minuteMs)
  const [running = ''] = await p.dueIds()
  await p.f.cluster.run(running)
  assert.deepEqual(await p.lines(), [])
  for (let at = 0; at < 3; at += 1) await p.f.cluster.pass(minuteMs)
  const { title, detail } = await p.get('skipped-runs/slow')
  assert.equal(title, '3 runs of schedule slow were skipped')
  assert.equal(detail, 'Cause: the previous run had not finished.')
  await p.f.cluster.end(running, 'SUCCEEDED')
  await p.runMinute('SUCCEEDED')
  await p.f.cluster.pass(29 * minuteMs)
  await p.runMinute('SUCCEEDED')
  const after = await p.get('skipped-runs/slow')
  assert.match(
    after.detail,
    /^Cause: left out by the catch-up policy .* a pause \(2\d\); the previous run/,
  )
  p.f.cluster.shard.local.queries.leadershipChanged()
  assert.deepEqual(await p.lines(), [`skipped-runs/slow ${after.count}`])
  await p.f.cluster.schedules('DeleteSchedule', { scheduleId: 'slow' })
  assert.deepEqual(await p.lines(), [])
})

test('a schedule whose runs fail is named until one succeeds, also by a retry', async (t) => {
  const p = await ProblemFixture.start(t)
  await p.addSchedule('report')
  const ofSchedules = async () => (await p.lines()).filter((line) => line.startsWith('schedule'))
  await p.runMinute('FAILED_PERMANENT')
  assert.deepEqual(await ofSchedules(), ['schedule-failing/report 1'])
  await p.runMinute('FAILED_PERMANENT')
  assert.equal(
    (await p.get('schedule-failing/report')).title,
    'the last 2 runs of schedule report failed',
  )
  await p.runMinute('SUCCEEDED')
  assert.deepEqual(await ofSchedules(), [])
  await p.f.cluster.pass(minuteMs)
  const [taskId = ''] = await p.dueIds()
  await p.f.cluster.run(taskId, 'FAILED_PERMANENT')
  assert.deepEqual(await ofSchedules(), ['schedule-failing/report 1'])
  await p.f.ask('QueueService/RedriveDeadLetter', { taskId })
  await p.f.cluster.run(taskId, 'SUCCEEDED')
  assert.deepEqual(await ofSchedules(), [])
})

test('many schedules with the same trouble are one problem', async (t) => {
  const p = await ProblemFixture.start(t)
  for (let at = 10; at < 22; at += 1)
    await p.addSchedule(`s${at}`, {}, { startDeadline: { seconds: 50 } })
  await p.runMinute('FAILED_PERMANENT')
  await p.f.cluster.pass(minuteMs)
  await p.expireAfter(35_000)
  assert.deepEqual(await p.lines(), [
    'dead-letters/default 12',
    'expired/default 12',
    'schedules-failing/default 12',
  ])
  assert.equal(
    (await p.get('schedules-failing/default')).detail,
    'They are s10, s11, s12 and 9 more.',
  )
  assert.match((await p.get('expired/default')).detail, /runs of s10, s11, s12 and 9 more\.$/)
})

test('a paused queue is a problem once something will need it, and explains its delay', async (t) => {
  const p = await ProblemFixture.start(t)
  await p.addQueue('night')
  await p.f.ask('QueueService/PauseQueue', { queueId: 'night', reason: 'migration' })
  assert.deepEqual(await p.lines(), [])
  const delay = { seconds: 5 * 3_600 + 90 }
  await p.f.ask('TaskService/CreateTask', { task: { queue: 'night', target, delay } })
  const ahead = await p.get('queue-paused/night')
  assert.equal(ahead.severity, 'ALERT_SEVERITY_WARNING')
  assert.match(ahead.detail, /^1 task will wait for it, starting in 5 hours.*\. Reason: migration$/)
  await p.f.cluster.pass(6 * hourMs)
  assert.deepEqual(await p.lines(), ['queue-paused/night 1'])
  assert.equal((await p.get('queue-paused/night')).severity, 'ALERT_SEVERITY_ERROR')
  await p.f.ask('QueueService/ResumeQueue', { queueId: 'night' })
  assert.match((await p.get('late/night')).title, /^queue night is 58 minutes 30 seconds behind$/)
})

test('a backlog is a problem in its first second, and is told once when it is late', async (t) => {
  const p = await ProblemFixture.start(t)
  await p.addQueue('slow', { rateLimit: { maxDispatchesPerSecond: 0.02 } })
  const tasks = Array.from({ length: 39 }, () => ({ queue: 'slow', target }))
  await p.f.ask('TaskService/BatchCreateTasks', { tasks })
  await p.f.cluster.pass(1_000)
  assert.match(
    (await p.get('forecast-late/slow')).title,
    /^39 tasks of queue slow will start up to 3\d minutes/,
  )
  await p.f.cluster.pass(minuteMs)
  assert.deepEqual(await p.lines(), ['late/slow 39'])
  assert.match(
    (await p.get('late/slow')).detail,
    /^39 due tasks wait\. By the forecast, .* 3\d minutes/,
  )
})

test('a task that waits for a retry is a problem, unless most attempts succeed', async (t) => {
  const p = await ProblemFixture.start(t)
  const failedMs = p.f.cluster.nowMs
  await p.failWith('flaky', 'busy', { outcome: 'FAILED_RETRYABLE' })
  const { title, error, sinceTime, severity, remedy } = await p.get('attempts-failing/default')
  assert.match(remedy, /out of attempts\.$/)
  assert.deepEqual(
    [title, error, timestampMs(sinceTime), severity],
    [
      '1 task of queue default failed and will be retried',
      'the receiver answered 400: busy',
      failedMs,
      'ALERT_SEVERITY_WARNING',
    ],
  )
  for (const id of ['a', 'b']) {
    await p.f.addTask(id)
    await p.f.cluster.run(id, 'SUCCEEDED')
  }
  assert.deepEqual(await p.lines(), [])
})

test('failures that have ended say that their problem clears by itself', async (t) => {
  const p = await ProblemFixture.start(t)
  for (const taskId of 'abcde') {
    await p.failWith(taskId, 'busy')
    await p.f.ask('TaskService/DeleteTask', { taskId })
  }
  assert.match(
    (await p.get('attempts-failing/default')).remedy,
    /last minute, and clears by itself/,
  )
  await p.f.cluster.pass(2 * minuteMs)
  assert.deepEqual(await p.lines(), [])
})

test('a handler that no worker has, and a worker whose handlers hang', async (t) => {
  const p = await ProblemFixture.start(t)
  await p.f.ask('TaskService/CreateTask', { task: { target: { worker: { handler: 'sned' } } } })
  await p.f.cluster.pass(2 * minuteMs)
  const { due } = p.f.cluster.shard.replica
  // Hold the tasks back, as the leader's worker matcher does.
  for (const { key } of due.takeWork(10))
    due.park(
      key,
      waitListKey({ type: 'work', queue: 'default/default', handler: 'sned', priority: 5 }),
    )
  assert.equal((await p.get('no-worker/default')).title, 'queue default has no worker')
  const worker = {
    namespace: 'default',
    workerId: 'w',
    queues: ['default'],
    handlers: ['send'],
    capacity: 1,
    clientVersion: '',
    labels: {},
    address: '',
    connectedAtMs: 0,
    credits: 1,
    inFlightCount: 0,
    seenAtMs: 0,
    nodeId: 1,
    draining: false,
    overdueCount: 0,
  }
  p.f.workers.push(worker)
  assert.deepEqual(await p.lines(), ['no-worker/default 1'])
  const { title, detail } = await p.get('no-worker/default')
  assert.equal(
    `${title}. ${detail}`,
    'no worker of queue default has the handler sned. 1 due task waits. Its workers have send.',
  )
  worker.handlers = ['sned']
  assert.deepEqual(await p.lines(), ['late/default 1'])
  Object.assign(worker, { credits: 0, overdueCount: 1 })
  assert.deepEqual(await p.lines(), ['worker-stuck/w 1'])
})

test('PROBLEM-1: a shard that does not answer is the first problem, and hides no other', async (t) => {
  const p = await ProblemFixture.start(t)
  p.f.isShardDown = true
  assert.deepEqual(await p.lines(), ['unchecked/shards 1'])
  await p.f.addDeadLetter('a')
  assert.deepEqual(await p.lines(), ['unchecked/shards 1', 'dead-letters/default 1'])
  await assert.rejects(p.acknowledge('unchecked/shards'), /cannot be acknowledged/)
})

test('PROBLEM-2: an answer that is not whole is not fine', () => {
  const whole = { queues: [], paused: [], missed: [], unseenLateMs: 0, hasAllPaused: true }
  const idsOf = (...answers: ConstructorParameters<typeof Survey>[0]): string[] =>
    findIncompleteChecks(new Survey(answers), false).map(({ id }) => id)
  assert.deepEqual(idsOf(whole, whole), [])
  assert.deepEqual(idsOf(whole, { ...whole, hasAllPaused: false }), ['unchecked/schedules'])
  assert.deepEqual(idsOf(whole, { ...whole, isCounting: true }), ['unchecked/backlog'])
})

test('a dead node is one problem, whatever number of shards it leaves short', () => {
  const groups = [0, 1, 2].map((shardId) =>
    wholeMessage('Shard', {
      shardId,
      leaderNodeId: 1,
      available: shardId < 2,
      wellPlaced: true,
      replicas: [],
    }),
  )
  const judge = (ms: number) => {
    const clockOffset = { seconds: '0', nanos: ms * 1e6 }
    const nodes = [1, 2, 3].map((nodeId) =>
      wholeMessage('Node', { nodeId, alive: nodeId < 3, clockOffset }),
    )
    return findHealthProblems(
      judgeStatus(wholeMessage('GetClusterStatusResponse', { nodes, shards: groups })),
    )
  }
  const off = 'its clock is off by 250 ms; check its time service'
  assert.deepEqual(
    judge(250).map(({ severity, words }) => `${severity} ${words().title}`),
    ['CRITICAL node 3 does not answer', `WARNING node 1: ${off}`, `WARNING node 2: ${off}`],
  )
  assert.equal(judge(300)[1]?.id, judge(250)[1]?.id)
})

test('the remedy fits a node that is only slow, and a queue that only its receiver holds', () => {
  const [missing] = findHealthProblems([createFinding('REPLICA_BEHIND', 'shard 1 is new')])
  assert.match(missing?.words().remedy ?? '', /one that is slow/)

  const queue = Object.assign(new QueueTotals({ namespace: 'a', id: 'q' }), { lateMs: hourMs })
  const inputs = {
    criteria: { lateAfterMs: 1 },
    survey: { workersOf: () => [] },
    forecast: new Map(),
    nowMs: hourMs,
  }
  const remedy = () => findLateTasks(queue, inputs as never)[0]?.words().remedy ?? ''
  queue.limitedBy.add('HOST_THROTTLED')
  assert.match(remedy(), /^Fix the receiver/)
  queue.limitedBy.add('QUEUE_RATE')
  assert.match(remedy(), /^Raise the limit/)
})

test('PROBLEM-4: callers at the same time share one survey', async (t) => {
  const p = await ProblemFixture.start(t)
  await Promise.all(Array.from({ length: 50 }, () => p.list('-')))
  assert.equal(p.f.workerListCount, 1)
})

test('PROBLEM-5: all namespaces are those of the caller, and responses are for editors', async (t) => {
  const p = await ProblemFixture.start(t)
  for (const namespace of ['shop', 'mail', 'other']) {
    await p.f.ask('NamespaceService/CreateNamespace', { namespace: { namespace } })
    await p.failWith('t', `card of ${namespace}`, { namespace })
  }
  const grants = [
    { namespace: 'shop', role: 'ROLE_VIEWER' },
    { namespace: 'mail', role: 'ROLE_EDITOR' },
    { namespace: 'other', role: 'ROLE_WORKER' },
  ] as const
  p.f.caller = { actor: 'key/k', grants }
  assert.deepEqual(
    (await p.list('-')).problems.map(({ namespace, error }) => `${namespace}: ${error}`),
    ['mail: the receiver answered 400: card of mail', 'shop: the receiver answered 400'],
  )
  const { problems, summaries } = await p.list('shop')
  assert.equal(problems.length, 1)
  assert.deepEqual(
    summaries.map(
      (one) => `${one.namespace} ${one.problemCount} ${one.deadLetterCount} ${one.title}`,
    ),
    ['mail 1 1 1 dead letter in queue default', 'shop 1 1 1 dead letter in queue default'],
  )
  p.f.caller = { actor: 'key/w', grants: [grants[2]] }
  await assert.rejects(p.list('-'), { code: 'PERMISSION_DENIED' })
})
