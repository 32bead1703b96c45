// Tests rolling deploys of an application. A failure means that a deploy makes dead letters, never
// takes effect, takes effect while old workers still run, or loses the tasks of a removed job.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { application, job as defineJob } from '#sdk'
import { forJob, openShop } from './testing/declared-shop.ts'

const schedule = (handler: string, cron: string) => ({
  schedule: {
    scheduleId: `shop:${handler}`,
    spec: { cron: [cron] },
    taskTemplate: { target: { worker: { handler } } },
  },
})

/** Declares the job `report`, whose schedule does not repeat the job's timeout. */
const version = (timeout: number) => ({
  jobs: [{ jobId: 'report', taskTemplate: { attemptTimeout: { seconds: timeout } } }],
  resources: [schedule('report', '0 * * * *')],
})

test('RESOURCE-9: the server applies a declaration when the old workers have gone', async (t) => {
  const { client, clock, declare, showUp } = await openShop(t)
  const timeout = async () => {
    const { job } = await client.call('GetJob', { jobId: 'report' })
    return Number(job?.declaration?.taskTemplate?.attemptTimeout?.seconds)
  }
  /** Lets a minute pass, in which only the workers of these revisions poll. */
  const runFor = async (...revisions: string[]) => {
    for (let step = 0; step < 6; step += 1) {
      for (const revision of revisions) await showUp(revision)
      await clock.advance('10s')
    }
  }
  await declare('1', version(100))
  await showUp('1')
  const { deferred } = await declare('2', version(200))
  assert.deepEqual(
    deferred.map(({ resourceId }) => resourceId),
    ['report', 'shop:report'],
  )
  // An old instance declares again, before and after the first new worker has connected.
  await declare('1', version(100))
  await showUp('2')
  await declare('1', version(100))
  await runFor('1', '2')
  assert.equal(await timeout(), 100)
  await runFor('2')
  assert.equal(await timeout(), 200)
  const { job } = await client.call('GetJob', { jobId: 'report' })
  assert.equal(Number(job?.nextRunTime?.seconds) * 1_000, Date.UTC(2030, 0, 1, 1))

  await t.test('a recent deploy is applied even if no worker is left', async () => {
    await declare('3', version(300))
    await runFor()
    assert.equal(await timeout(), 300)
  })

  await t.test(
    'a deploy that was given up is not applied when the old workers restart',
    async () => {
      await showUp('3')
      await declare('4', version(400))
      for (let step = 0; step < 40; step += 1) {
        await showUp('3')
        await clock.advance('25s')
      }
      await runFor()
      assert.equal(await timeout(), 300)
      await clock.advance('1h')
      const { lastTaskId = '' } = await client.schedules.get('shop:report')
      assert.equal((await client.getTask(lastTaskId)).attemptTimeoutMs, 300_000)
    },
  )
})

test("JOB-3: removing a job cancels its schedule's runs, and keeps enqueued tasks", async (t) => {
  const { client, clock, declare, create } = await openShop(t)
  const resources = [schedule('tick', '* * * * *'), schedule('stays', '* * * * *')]
  await declare('1', { jobs: [{ jobId: 'tick' }, { jobId: 'stays' }], resources })
  const enqueued = await create(forJob('tick'))
  await clock.advance('61s')
  const runOf = async (id: string) => (await client.schedules.get(id)).lastTaskId ?? ''
  const ids = [await runOf('shop:tick'), await runOf('shop:stays'), enqueued]
  const { changes } = await declare('2', { jobs: [{ jobId: 'stays' }] })
  assert.match(changes.at(-1)?.warnings[0] ?? '', /^1 of its tasks have not ended/)
  const states = await Promise.all(ids.map(async (id) => (await client.getTask(id)).state))
  assert.deepEqual(states, ['CANCELLED', 'READY', 'READY'])
  const listed = async () =>
    (await client.call('ListJobs', {})).jobs.map(({ jobId, removed }) => `${jobId} ${removed}`)
  assert.deepEqual(await listed(), ['stays false', 'tick true'])
  await client.cancelTask(enqueued)
  assert.deepEqual(await listed(), ['stays false'])
  assert.deepEqual((await declare('2', { jobs: [{ jobId: 'stays' }] })).changes, [])
  await assert.rejects(client.call('GetJob', { jobId: 'tick' }), /no job/)
})

test('JOB-4: an unreadable task fails only when every version has refused it', async (t) => {
  const { client, clock, declare, lease, showUp, create } = await openShop(t)
  const taskTemplate = { retryPolicy: { maxAttempts: 1 } }
  const jobs = [{ jobId: 'mail', taskTemplate, hasFailureHandler: true }]
  await declare('1', { jobs })
  const handlers = ['mail']
  const failed = { unreadable: true, errorType: 'InvalidPayload', message: 'no such enum value' }
  /** Refuses the due task as this revision, twice as after a lost answer, and returns its state. */
  const refuse = async (revision: string) => {
    const [{ report } = assert.fail('a task is due')] = await lease(revision, { handlers })
    await client.call('FailTask', { report, failed })
    const { task } = await client.call('FailTask', { report, failed })
    return `${task?.state.slice('TASK_STATE_'.length)} ${task?.attemptCount}`
  }
  const enqueue = async () => {
    await create(forJob('mail'))
    await clock.advance(10)
  }

  await enqueue()
  assert.equal(await refuse('1'), 'FAILED 1', 'there is no other version')
  await clock.advance(10)
  assert.equal((await lease('1', { handlers: ['mail:failure'] })).length, 1)

  await showUp('2')
  await enqueue()
  assert.equal(await refuse('1'), 'RETRYING 0')
  assert.deepEqual(await lease('2', { handlers }), [], 'it is not offered again at once')
  await clock.advance(1_100)
  assert.deepEqual(await lease('1', { handlers }), [], 'the other version has a head start')
  await clock.advance(1_100)
  assert.equal(await refuse('1'), 'RETRYING 0')
  await clock.advance(2_100)
  assert.equal(await refuse('2'), 'FAILED 1', 'both versions have refused it')

  await t.test('a version that a deploy has announced counts for a while', async () => {
    await clock.advance('2m')
    await lease('1', { handlers })
    await declare('3', { jobs })
    await enqueue()
    assert.equal(await refuse('1'), 'RETRYING 0')
    await clock.advance(1_100)
    const [{ report } = assert.fail('a task is due')] = await lease('3', { handlers })
    assert.equal((await client.call('CompleteTask', { report })).task?.attemptCount, 1)
  })
})

test("a moved job finds its schedules and tasks, but not its namesake's", async (t) => {
  const { client } = await openShop(t)
  const deploy = async (name: string, queue: string) => {
    const charge = defineJob('charge', { queue, run() {} })
    await application({ name, jobs: [charge], client }).declare()
    await charge.schedule(queue, { cron: '@yearly' })
    await charge.enqueue(undefined, { id: queue, in: '1d' })
    return charge
  }
  await deploy('other', 'other-old')
  const namesake = await deploy('other', 'other-new')
  await deploy('shop', 'default')
  await deploy('shop', 'old')
  const charge = await deploy('shop', 'new')
  const ids: string[] = []
  for await (const { scheduleId } of charge.schedules()) ids.push(scheduleId)
  assert.deepEqual(ids, ['default', 'new', 'old'])
  const taskIds: string[] = []
  for await (const { taskId } of charge.tasks.list()) taskIds.push(taskId)
  assert.deepEqual(taskIds.sort(), ids)
  assert.equal((await charge.tasks.get('old'))?.queue, 'old')
  assert.equal(await charge.tasks.get('other-old'), undefined)
  assert.equal(await charge.tasks.cancel(), 3)
  assert.equal((await namesake.tasks.count()).pending, 2)
  const byQueue = await client.call('GetJobQueues', { jobId: 'charge', queue: 'other-new' })
  assert.deepEqual(byQueue.queues, ['other-new', 'other-old'])
  assert.deepEqual((await client.call('GetJobQueues', { jobId: 'charge' })).queues, [])
})
