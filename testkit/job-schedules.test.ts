// Tests the schedules that a program gives its jobs at run time. A failure means that one job
// replaces another's schedule, that a customer is charged a price which they have left, or that
// the list of jobs shows a wrong next run.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { application, job, type Job, type SchedulerClient } from '#sdk'
import { createPrng } from '#base/prng'
import { firstSeed } from '#seeds'
import { openShop } from './testing/declared-shop.ts'
import { startShardedCluster } from './testing/recorded-cluster.ts'

const daily = { cron: '0 9 * * *' }
const taken = { code: 'SCHEDULE_EXISTS' }

async function startWorking(t: TestContext, jobs: Job[]) {
  const cluster = await startShardedCluster(t)
  await cluster.schedd.work(application({ name: 'shop', jobs }), { log() {}, onHandlerError() {} })
  return cluster
}

const readHandler = async (client: SchedulerClient, id: string) =>
  (await client.schedules.get(id)).task.worker?.handler

test('JOB-8: of two jobs that race for an id, one is refused, and deletes nothing', async (t) => {
  t.mock.method(process, 'emitWarning', () => {})
  const jobs = [job('charge', { run() {} }), job('news', { run() {} })] as const
  const { client } = await startWorking(t, [...jobs])
  const results = await Promise.allSettled(jobs.map((one) => one.schedule('ada', daily)))
  const [winner, loser] = results[0]?.status === 'fulfilled' ? jobs : [jobs[1], jobs[0]]
  assert.deepEqual(results.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
  await assert.rejects(loser.unschedule('ada'), taken)
  assert.equal(await readHandler(client, 'ada'), winner.name)
  await winner.unschedule('ada')
  await loser.schedule('ada', daily)
})

test('JOB-8: a namesake in another application is refused, but not a moved job', async (t) => {
  const { client, declare } = await openShop(t)
  const inQueue = (queue: string) => ({
    resources: [{ queue: { queueId: queue } }],
    jobs: [{ jobId: 'send', taskTemplate: { queue } }],
  })
  const apply = (queue: string) =>
    client.schedules.apply({
      scheduleId: 'ada',
      ...daily,
      task: { queue, worker: { handler: 'send' } },
    })
  await declare('1', inQueue('mail'))
  await declare('1', { ...inQueue('sms'), application: 'phone' })
  await apply('mail')
  const namesake = job('send', { queue: 'sms', run() {} })
  application({ name: 'phone', jobs: [namesake], client })
  await assert.rejects(namesake.schedule('ada', daily), taken)
  await assert.rejects(namesake.unschedule('ada'), taken)
  await assert.rejects(namesake.pauseSchedule('ada'), /another application's job/)

  await declare('2', inQueue('letters'))
  const moved = job('send', { queue: 'letters', run() {} })
  application({ name: 'shop', jobs: [moved], client })
  await moved.pauseSchedule('ada')
  await moved.schedule('ada', daily)
  assert.equal((await client.schedules.get('ada')).task.queue, 'letters')
})

test('JOB-8: a deploy that renames a job frees its schedules', async (t) => {
  const { client, declare } = await openShop(t)
  const deploy = (handler: string) => {
    const taskTemplate = { target: { worker: { handler } } }
    const schedule = { scheduleId: 'shop:all', spec: { cron: ['@daily'] }, taskTemplate }
    return declare(handler, { jobs: [{ jobId: handler }], resources: [{ schedule }] })
  }
  const apply = (handler: string) =>
    client.schedules.apply({ scheduleId: 'ada', ...daily, task: { worker: { handler } } })
  await deploy('bill')
  await apply('bill')
  await assert.rejects(apply('charge'), taken)
  await deploy('charge')
  assert.equal(await readHandler(client, 'shop:all'), 'charge')
  await apply('charge')
})

test('JOB-8: an operator moves a paused schedule to another job, also by a file', async (t) => {
  const [old, next] = [job('charge', { run() {} }), job('charge-v2', { run() {} })]
  const { client } = await startWorking(t, [old, next])
  await old.schedule('ada', daily)
  await old.pauseSchedule('ada', { reason: 'on leave' })
  await client.schedules.update('ada', { task: { worker: { handler: 'charge-v2' } } })
  const { task, pause } = await client.schedules.get('ada')
  assert.deepEqual([task.worker?.handler, pause?.reason], ['charge-v2', 'on leave'])
  await assert.rejects(old.schedule('ada', daily), taken)

  const taskTemplate = { target: { worker: { handler: 'charge' } } }
  const schedule = { scheduleId: 'ada', spec: { cron: [daily.cron] }, taskTemplate }
  await client.call('ApplyResources', { resources: [{ schedule }] })
  assert.equal(await readHandler(client, 'ada'), 'charge')
})

for (const immediately of [false, true]) {
  test(`a new input reaches the retry of a ${immediately ? 'manual' : 'regular'} run`, async (t) => {
    const tries: string[] = []
    const keys = new Set<string>()
    const charge = job('charge', {
      retry: { after: ['1h', '1h'] },
      run(cents: number, { idempotencyKey }) {
        keys.add(idempotencyKey)
        tries.push(`${clock.now().toISOString().slice(11, 13)}h ${cents}`)
        throw new Error('declined')
      },
    })
    const { clock } = await startWorking(t, [charge])
    await charge.schedule('ada', { ...daily, immediately }, 900)
    await clock.advance(immediately ? '30m' : '570m')
    await charge.updateSchedule('ada', { timeZone: 'Europe/London' })
    await charge.updateSchedule('ada', { input: 500 })
    await clock.advance('3h')
    const expected = immediately
      ? ['00h 900', '01h 500', '02h 500']
      : ['09h 900', '10h 500', '11h 500']
    assert.deepEqual([tries, keys.size], [expected, 1])
  })
}

test('a run with a stored step or its own payload keeps its input', async (t) => {
  const seen: number[] = []
  const charge = job('charge', {
    async run(cents: number, { step }) {
      if (cents === 900) await step.run('reserve', () => cents)
      await step.sleep('wait', '1h')
      seen.push(cents)
    },
  })
  const { clock, client } = await startWorking(t, [charge])
  await charge.schedule('ada', { ...daily, overlap: 'allow-all' }, 900)
  await clock.advance('570m')
  await client.schedules.trigger('ada', { payload: 7, contentType: 'application/json' })
  const { warnings } = await client.call('UpdateSchedule', {
    schedule: { scheduleId: 'ada', taskTemplate: { payload: Buffer.from('500') } },
    updateMask: { paths: ['task_template.payload'] },
    updatePendingTasks: true,
  })
  assert.deepEqual(
    warnings.map(({ code }) => code),
    ['RUN_KEEPS_PAYLOAD'],
  )
  await clock.advance('2h')
  assert.deepEqual(seen, [900, 7])
})

test('an update refuses what would clear a setting, and a zone is needed where it matters', async (t) => {
  const ping = job('ping', { cron: '@yearly', timeZone: 'Asia/Tokyo', run() {} })
  await startWorking(t, [ping])
  await assert.rejects(ping.schedule('a', { every: '2d' }), /timeZone: .*'Asia\/Tokyo' or 'UTC'/)
  await assert.rejects(ping.schedule('a', { every: '36h', endTime: '2099-01-01' }), /timeZone: /)
  await ping.schedule('a', { every: '36h' })
  await ping.schedule('a', { cron: '*/15 * * * *' })
  // Kathmandu is 5:45 ahead of UTC, so even the first two depend on the zone.
  for (const cron of ['*/10 * * * *', '0 * * * *', '*/5 * * * MON', ['*/5 * * * *', '7 9 * * *']])
    await assert.rejects(ping.schedule('a', { cron }), /timeZone: /)
  await assert.rejects(ping.updateSchedule('a', { timeZone: '' }), /timeZone: is empty/)
  await assert.rejects(ping.updateSchedule('a', { cron: '@daily' } as never), /cron/)
})

test("a job's next run is the earliest of its schedules', however they change", async (t) => {
  const prng = createPrng(firstSeed)
  const [charge, news] = [job('charge', { run() {} }), job('news', { run() {} })]
  const { client, clock } = await startWorking(t, [charge, news])
  const pickTimes = () => ({ cron: `0 ${prng.range(0, 6) * 4} * * *` })
  for (let at = 0; at < 4; at += 1) await charge.schedule(`charge-${at}`, pickTimes())
  for (let round = 0; round < 40; round += 1) {
    const { jobs } = await client.call('ListJobs', {})
    const { schedules } = await client.schedules.list()
    for (const { jobId, nextRunTime } of jobs) {
      const own = schedules.filter(({ task }) => task.worker?.handler === jobId)
      const firstMs = Math.min(...own.map((one) => one.nextRunTime?.getTime() ?? Infinity))
      const shownMs = nextRunTime ? Number(nextRunTime.seconds) * 1_000 : Infinity
      assert.equal(shownMs, firstMs, `${jobId} in round ${round} of seed ${firstSeed}`)
    }
    const one = prng.pick([charge, news])
    const id = `${one.name}-${prng.range(0, 4)}`
    const exists = schedules.some(({ scheduleId }) => scheduleId === id)
    const write = () => one.schedule(id, pickTimes())
    const changes = [
      () => one.pauseSchedule(id),
      () => one.resumeSchedule(id),
      () => one.unschedule(id),
    ]
    await prng.pick([write, () => clock.advance('5h'), ...(exists ? changes : [])])()
  }
})
