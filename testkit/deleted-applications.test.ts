// Tests the deletion of an application. A failure means that it destroys what others still need,
// differs from its dry run, or leaves something that brings the application back.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { ResponseOf } from '#sdk'
import { forJob, openShop } from './testing/declared-shop.ts'

const yearly = { cron: ['0 0 1 1 *'] }
const inQueue = (jobId: string, queue: string) => ({ jobId, taskTemplate: { queue } })
const queues = (...ids: string[]) => ids.map((queueId) => ({ queue: { queueId } }))

function summarize({ changes }: ResponseOf<'DeleteApplication'>): string[] {
  return changes.map(({ kind, resourceId, action, warnings, error }) => {
    const name = `${action} ${kind}`.replaceAll(/CHANGE_ACTION_|RESOURCE_KIND_/g, '').toLowerCase()
    const notes = warnings.map((one) => one.replace(/[:;].*/, ''))
    return [`${name} ${resourceId}`, ...notes, ...(error ? [error.message] : [])].join(': ')
  })
}

async function open(t: TestContext) {
  const shop = await openShop(t)
  const { client } = shop
  const readAll = async () => ({
    resources: [
      ...(await client.call('ListQueues', {})).queues.map(({ queueId }) => queueId),
      ...(await client.listSchedules()).schedules.map(({ scheduleId }) => scheduleId),
    ],
    jobs: (await client.call('ListJobs', {})).jobs.map(
      (one) => `${one.application}/${one.jobId}${one.removed ? ' (removed)' : ''}`,
    ),
    tasks: (await client.countTasks()).byState,
  })
  /** Deletes the shop, and checks that the dry run has changed nothing and foretold the same. */
  const remove = async () => {
    const before = await readAll()
    const planned = await client.call('DeleteApplication', { application: 'shop', dryRun: true })
    assert.deepEqual(await readAll(), before)
    const made = await client.call('DeleteApplication', { application: 'shop' })
    assert.deepEqual(made, planned)
    assert.deepEqual((await readAll()).tasks, before.tasks)
    return summarize(made)
  }
  return { ...shop, readAll, remove }
}

test('RESOURCE-11: only what the application has declared, and nobody needs, is deleted', async (t) => {
  const { client, declare, create, lease, readAll, remove } = await open(t)
  await client.call('CreateQueue', { queue: { queueId: 'manual' } })
  const nightly = { scheduleId: 'shop:nightly', spec: yearly, taskTemplate: forJob('nightly') }
  await declare('1', {
    resources: [
      ...queues('own', 'shared', 'polled', 'timed', 'busy', 'manual'),
      { schedule: nightly },
    ],
    jobs: [inQueue('nightly', 'own'), inQueue('digest', 'timed'), inQueue('pay', 'busy')],
  })
  await declare('1', { application: 'shop2', resources: queues('shared'), jobs: [{ jobId: 'x' }] })
  const schedule = { scheduleId: 'shop:ada', spec: yearly, taskTemplate: forJob('digest') }
  await client.call('CreateSchedule', { schedule })
  const taskId = await create(forJob('pay', { delay: { seconds: 3_600 } }))
  await lease('', { workerId: 'stranger', labels: {}, queues: ['polled'], maxTasks: -1 })

  assert.deepEqual(await remove(), [
    'delete schedule shop:nightly',
    'delete queue own',
    'delete job digest: is still run by 1 schedule that the application has not declared',
    'delete job nightly',
    'delete job pay: 1 of its tasks have not ended',
    'none queue busy: stays, because it has 1 unfinished task',
    'none queue polled: stays, because the worker stranger takes its tasks',
    'none queue shared: stays, because the application shop2 uses it',
    'none queue timed: stays, because the schedule shop',
  ])
  const { resources, jobs } = await readAll()
  assert.deepEqual(resources, [
    'busy',
    'default',
    'manual',
    'polled',
    'shared',
    'timed',
    'shop:ada',
  ])
  assert.deepEqual(jobs, ['shop/pay (removed)', 'shop2/x'])

  assert.equal((await remove())[0], 'none job pay: 1 of its tasks have not ended')
  await client.cancelTask(taskId)
  assert.deepEqual((await remove()).slice(0, 2), ['delete queue busy', 'delete job pay'])
  assert.deepEqual((await readAll()).jobs, ['shop2/x'])
})

test('a queue stays for its dead letters, which could not run again without it', async (t) => {
  const { client, clock, declare, create, lease, remove } = await open(t)
  await declare('1', { resources: queues('own'), jobs: [inQueue('pay', 'own')] })
  const taskId = await create(forJob('pay'))
  await clock.advance(10)
  for (const { report } of await lease('1', { queues: ['own'] })) {
    await client.call('FailTask', { report, failed: { permanent: true } })
  }
  await clock.advance('40s')
  assert.deepEqual(await remove(), [
    'delete job pay',
    'none queue own: stays, because it has 1 dead letter',
  ])
  await client.deleteTask(taskId)
  assert.deepEqual(await remove(), ['delete queue own'])
})

test('workers prevent the deletion, and no stored declaration undoes it', async (t) => {
  const { client, clock, declare, showUp, readAll } = await open(t)
  const request = { application: 'shop' }
  await declare('1', { jobs: [{ jobId: 'old' }] })
  await showUp('1')
  await declare('2', { jobs: [{ jobId: 'new' }] })
  const planned = await client.call('DeleteApplication', { ...request, dryRun: true })
  assert.deepEqual([planned.workers, planned.revisions], [['w-1'], ['2', '1']])
  await assert.rejects(client.call('DeleteApplication', request), { code: 'RESOURCE_BUSY' })
  assert.deepEqual((await readAll()).jobs, ['shop/new', 'shop/old'])

  // Revision 2 still waits when the worker has just gone.
  await clock.advance('35s')
  assert.deepEqual((await client.call('DeleteApplication', request)).revisions, ['2', '1'])
  await clock.advance('20m')
  assert.deepEqual((await readAll()).jobs, [])
  await assert.rejects(client.call('DeleteApplication', request), { code: 'RESOURCE_NOT_FOUND' })
  await client.call('DeleteApplication', { ...request, allowMissing: true })

  await declare('1', { jobs: [{ jobId: 'old' }] })
  assert.deepEqual((await readAll()).jobs, ['shop/old'])
})

test('a forgotten job of the same name is reported in full, and its deletion ends that', async (t) => {
  const { client, declare, remove } = await open(t)
  const seconds = (count: number) => ({ seconds: count })
  const forgotten = { retryPolicy: { waits: [seconds(1)] }, attemptTimeout: seconds(5) }
  await declare('1', { jobs: [{ jobId: 'welcome', taskTemplate: forgotten }] })
  const own = { retryPolicy: { maxAttempts: 3 }, attemptTimeout: seconds(9) }
  const { changes } = await declare('1', {
    application: 'site',
    jobs: [{ jobId: 'welcome', taskTemplate: own }],
  })
  const expected =
    /on retry_policy and attempt_timeout;.* differ in max_attempts and waits;.*application delete/
  assert.match(changes[0]?.warnings[0] ?? '', expected)
  assert.match(changes[0]?.warnings[0] ?? '', /the policy of shop/)
  const enqueue = () =>
    client.call('CreateTask', { task: forJob('welcome', { ...own, delay: seconds(60) }) })
  assert.match((await enqueue()).warnings[0]?.message ?? '', expected)

  // The waiting task is the other application's too, so nobody is told to cancel it.
  assert.deepEqual(await remove(), ['delete job welcome'])
  const { task, warnings } = await enqueue()
  assert.deepEqual([task?.retryPolicy?.waits, warnings], [[], []])
})

test('the suggested commands name the namespace', async (t) => {
  const { client, declare } = await open(t)
  const namespace = 'store'
  await client.call('CreateNamespace', { namespace: { namespace } })
  await declare('1', { namespace, jobs: [{ jobId: 'pay' }] })
  const task = forJob('pay')
  await client.call('CreateTask', { task: { ...task, namespace } })
  const schedule = { scheduleId: 'ada', spec: yearly, taskTemplate: task }
  await client.call('CreateSchedule', { schedule: { ...schedule, namespace } })
  const { changes } = await client.call('DeleteApplication', { namespace, application: 'shop' })
  const warnings = changes.flatMap((one) => one.warnings).join()
  assert.match(warnings, /"schedctl task cancel [^"]* -n store"/)
  assert.match(warnings, /"schedctl schedule list [^"]* -n store"/)
})
