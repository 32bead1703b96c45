// Tests deploys whose steps come in an awkward order, and rollbacks. A failure means that such a
// deploy deletes what new code needs, strands tasks, or changes something without saying so.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { resourceLimits } from '#engine/catalog/resource-table'
import { all, application, job } from '#sdk'
import { forJob, openShop } from './testing/declared-shop.ts'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

const nightly = (handler: string) => ({
  schedule: {
    scheduleId: `shop:${handler}`,
    spec: { cron: ['0 3 * * *'] },
    taskTemplate: { target: { worker: { handler } } },
  },
})

const plain = { jobs: [{ jobId: 'mail' }] }
const extended = {
  jobs: [{ jobId: 'mail' }, { jobId: 'push', taskTemplate: { queue: 'new' } }],
  resources: [{ queue: { queueId: 'new' } }, nightly('push')],
}

async function open(t: TestContext) {
  const shop = await openShop(t)
  const { client, clock, showUp } = shop
  /** Lets minutes pass, in which only the workers of these revisions poll. */
  const runFor = async (minutes: number, ...revisions: string[]) => {
    for (let step = 0; step < 3 * minutes; step += 1) {
      for (const revision of revisions) await showUp(revision)
      await clock.advance('20s')
    }
  }
  const listResources = async () => {
    const { jobs } = await client.call('ListJobs', {})
    const { queues } = await client.call('ListQueues', {})
    const { schedules } = await client.call('ListSchedules', {})
    const ids = [jobs.map((one) => one.jobId), queues.map((one) => one.queueId)]
    return [...ids.flat(), ...schedules.map((one) => one.scheduleId)].join(' ')
  }
  const listProblems = async () => {
    const { problems } = await client.call('ListProblems', {})
    return problems.map(({ problemId, detail }) => `${problemId}: ${detail}`).join('\n')
  }
  return { ...shop, runFor, listResources, listProblems }
}

test('RESOURCE-10: old workers leave alone what a deploy step has just declared', async (t) => {
  const { clock, declare, showUp, runFor, listResources } = await open(t)
  await declare('1', plain)
  await showUp('1')
  await clock.advance('25s')
  await declare('2', extended)
  await declare('1', plain)
  assert.equal(await listResources(), 'mail push default new shop:push')

  // The only old worker restarts, so that its declaration looks like a deploy step.
  await clock.advance('7s')
  await declare('1', plain)
  assert.equal(await listResources(), 'mail push default new shop:push')

  await runFor(16, '1')
  await declare('1', plain)
  assert.equal(await listResources(), 'mail default new', 'only the queue outlasts a slow deploy')
})

test('RESOURCE-9: a rollback without a deploy step brings back what it had declared', async (t) => {
  const { declare, runFor, listResources, listProblems } = await open(t)
  await declare('1', extended)
  await runFor(1, '1')
  await declare('2', plain)
  await runFor(1, '2')
  await runFor(1, '1', '2')
  assert.equal(await listResources(), 'mail default')
  await runFor(1, '1')
  assert.equal(await listResources(), 'mail push default new shop:push')

  await t.test('a change that keeps waiting is a problem', async () => {
    await declare('3', plain)
    await runFor(14, '1', '3')
    assert.equal(await listProblems(), '')
    await runFor(2, '1', '3')
    const detail = 'Revision 3 has 3 changes to make once these workers have gone: w-1.'
    assert.equal(await listProblems(), `deploy-waiting/shop: ${detail}`)
    await runFor(1, '3')
    assert.equal(await listProblems(), '')
  })

  await t.test('so are workers whose revision nobody has declared', async () => {
    await runFor(16, '4')
    assert.match(await listProblems(), /^deploy-waiting\/shop: They have revision 4, but .* of 3/)
  })
})

test('RESOURCE-10: an old worker that starts first deletes nothing for a while', async (t) => {
  const { declare, runFor, listResources } = await open(t)
  await declare('1', plain)
  await declare('2', extended)
  await runFor(14, '1')
  assert.equal(await listResources(), 'mail push default new shop:push')
  await runFor(2, '1')
  assert.equal(await listResources(), 'mail default', 'it was a rollback after all')
})

test('RESOURCE-10: nor does one that declares before any worker is connected', async (t) => {
  const { clock, declare, runFor, listResources } = await open(t)
  const old = { ...plain, resources: [nightly('mail')] }
  await declare('1', old)
  await declare('2', extended)
  const { changes } = await declare('1', old)
  assert.match(changes.at(-1)?.warnings[0] ?? '', /declared by a newer version/)
  assert.equal(await listResources(), 'mail push default new shop:mail shop:push')
  await clock.advance('15m')
  await runFor(1, '1')
  assert.equal(await listResources(), 'mail default shop:mail')
})

test('a producer creates the queues that no worker has declared yet', async (t) => {
  const { client, clock, declare, listResources } = await open(t)
  const define = (queue: string) => job(queue, { queue })
  const jobs = [define('a'), define('b'), define('c'), define('d')] as const
  const [single, many, member, scheduled] = jobs
  application({ name: 'shop', jobs, queues: { a: { maxTasks: 9 } }, client })
  await Promise.all([single.enqueue(), single.enqueue()])
  await many.enqueueMany([undefined, undefined])
  const nested = all([member.with()].values()).next(many.with())
  await all([nested]).next(many.with()).enqueue()
  assert.equal((await client.countTasks()).count, 7)
  assert.equal((await client.queues.get('a')).maxTasks, 9)
  await scheduled.schedule('ada', { cron: '0 3 * * *' })
  await scheduled.unschedule('ada')
  const stray = all([{ name: 'x', task: { worker: {}, queue: 'misspelt' } }]).next(many.with())
  await assert.rejects(stray.enqueue(), /no queue misspelt.*declare/)

  assert.deepEqual((await declare('1', {})).changes, [], 'an old version leaves them alone')
  const resources = [{ queue: { queueId: 'a', maxTasks: 5 } }]
  await declare('1', { application: 'workers', resources })
  assert.equal((await client.queues.get('a')).maxTasks, 5)
  await clock.advance('16m')
  await declare('1', {})
  assert.equal(await listResources(), 'a b c default')
})

test('the oldest replaced declarations make room for new ones', async (t) => {
  const { client, clock } = await startRecordingCluster(t)
  const declare = (application: string, revision: string, content = {}) =>
    client.call('DeclareApplication', { application, revision, ...content })
  for (let at = 0; at < resourceLimits.declarationsMax / 2; at += 1)
    await declare(`other-${Math.floor(at / 8)}`, String(at))
  await declare('shop', '1', extended)
  await declare('shop', '2', plain)
  const labels = { 'schedd/application': 'shop', 'schedd/revision': '1' }
  await client.call('LeaseTasks', { workerId: 'w', queues: ['default'], labels, maxTasks: -1 })
  await clock.advance('10s')
  await client.call('GetSchedule', { scheduleId: 'shop:push' })
})

test("JOB-6: a job's tasks run in a queue that its workers do not know", async (t) => {
  const { client, clock, declare, lease, create } = await open(t)
  const inQueue = (queueId: string, ...others: string[]) => ({
    jobs: [{ jobId: 'mail', taskTemplate: { queue: queueId } }],
    resources: [queueId, ...others].map((id) => ({ queue: { queueId: id } })),
  })
  const take = async (revision: string, queue: string) => {
    await clock.advance(10)
    const request = { queues: [queue], handlers: ['mail', 'other'], maxTasks: 10 }
    return (await lease(revision, request)).map(({ task }) => task?.queue ?? '').sort()
  }
  await declare('1', inQueue('default'))
  await create(forJob('mail'))
  await create(forJob('other'))
  await declare('2', inQueue('new', 'bulk'))
  await create(forJob('mail'))
  await create(forJob('mail', { queue: 'bulk' }))
  assert.deepEqual(await take('2', 'bulk'), ['bulk'], "it does not serve the job's own queue")
  await create(forJob('mail', { queue: 'bulk' }))
  assert.deepEqual(await take('2', 'new'), ['default', 'new'], 'its revision declares bulk')

  await t.test('also if the worker was connected before the queue existed', async () => {
    const runs: string[] = []
    const version = (queue: string) => job('sms', { queue, run: () => void runs.push(queue) })
    const old = application({ name: 'phone', jobs: [version('texts')], client })
    await using _ = await old.start({ log() {} })
    const moved = version('faster')
    await application({ name: 'phone', jobs: [moved], client }).declare()
    const run = await moved.enqueue()
    await clock.advance('2s')
    await run.result()
    assert.deepEqual(runs, ['texts'])
  })
})

test('JOB-7: the call of a removed failure handler is cancelled', async (t) => {
  const { client, clock, declare, lease, create, work } = await open(t)
  const listStates = async () => {
    const { tasks } = await client.call('ListTasks', { filter: { target: 'mail:failure' } })
    return tasks.map(({ state }) => state)
  }
  await declare('1', { jobs: [{ jobId: 'mail', hasFailureHandler: true }] })
  await create(forJob('mail'))
  await declare('2', plain)
  await lease('2', { workerId: 'elsewhere', handlers: ['mail:failure'], maxTasks: -1 })
  await work(['mail'], () => 'declined')
  await lease('2', { handlers: ['mail'] })
  await clock.advance('20s')
  assert.deepEqual(await listStates(), ['TASK_STATE_READY'], 'a worker still has the handler')
  await clock.advance('20s')
  assert.deepEqual(await listStates(), ['TASK_STATE_CANCELLED'])
})

test("JOB-7: a canary's new failure handler is expected while its deploy waits", async (t) => {
  const { client, declare, showUp, runFor, create } = await open(t)
  await declare('1', plain)
  await showUp('1')
  await declare('2', { jobs: [{ jobId: 'mail', hasFailureHandler: true }] })
  const taskId = await create(forJob('mail:failure'))
  await runFor(16, '1')
  assert.equal((await client.getTask(taskId)).state, 'READY')
})

test("a job's own schedules are not changed or outdated in silence", async (t) => {
  const { client, declare } = await open(t)
  const version = (seconds: number, inputSchema = '') => ({
    jobs: ['charge', 'report'].map((jobId) => {
      return { jobId, inputSchema, taskTemplate: { attemptTimeout: { seconds } } }
    }),
    resources: [nightly('charge'), nightly('report')],
  })
  const listWarnings = async (revision: string, content: ReturnType<typeof version>) => {
    const { changes } = await declare(revision, content)
    return changes.flatMap((one) => one.warnings.map((text) => `${one.resourceId} ${text}`))
  }
  await declare('1', version(10))
  await client.call('CreateSchedule', {
    schedule: { ...nightly('charge').schedule, scheduleId: 'ada' },
  })
  const schedule = { ...nightly('report').schedule, scheduleId: 'ada' }
  const replacement = { schedule, allowMissing: true }
  await assert.rejects(client.call('UpdateSchedule', replacement), /belongs to the job charge/)
  assert.deepEqual(await listWarnings('2', version(10, '{}')), [])
  const told = await listWarnings('3', version(20))
  assert.match(told.join('\n'), /^charge has new options, but .* at run time \(1\) keep [^\n]*$/)
})
