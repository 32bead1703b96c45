// Tests dead letters from a user's side. A failure means that failed work is lost while nobody has
// set a limit, is kept despite one, or runs after it was cancelled.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { all, application, job, NonRetryableError } from '#sdk'
import { app, dayMs, startRecordingCluster } from './testing/recorded-cluster.ts'

const quiet = { log() {}, onError() {}, onHandlerError() {} }

async function startShop(t: TestContext) {
  const cluster = await startRecordingCluster(t, {
    answer: () => new Response('', { status: 422 }),
  })
  const { client, schedd } = cluster
  const provider = { isDown: true, charged: [] as string[] }
  const charge = job('charge', {
    queue: 'billing',
    run(customer: string) {
      if (provider.isDown) throw new NonRetryableError('the provider is down')
      provider.charged.push(customer)
    },
  })
  const bill = job('bill', {
    queue: 'billing',
    run: (customers: string[], { start }) => start(all(customers.map((one) => charge.with(one)))),
  })
  await schedd.work(application({ name: 'shop', jobs: [charge, bill] }), quiet)
  const count = async () => (await client.countTasks({})).byState
  const redriveAll = async (): Promise<void> => {
    provider.isDown = false
    await client.call('RedriveDeadLetters', { filter: {} })
    await cluster.clock.advance('1m')
  }
  return { ...cluster, provider, charge, bill, count, redriveAll }
}

test("a dead letter stays, unless a user's retention covers it or a rerun settles it", async (t) => {
  const { client, clock, charge, provider } = await startShop(t)
  await client.queues.create({ queueId: 'private', retention: { maxAgeMs: 7 * dayMs } })
  for (const id of ['kept', 'settled', 'written-back']) await charge.enqueue(id, { id, in: '1m' })
  await charge.enqueue('own', { id: 'own', retention: '7d' })
  await client.createTask({ taskId: 'queue', queue: 'private', webhook: app })
  const { task } = await client.call('GetTask', { taskId: 'written-back', view: 'VIEW_FULL' })
  await client.call('UpdateTask', { task, updateMask: { paths: ['retention'] } })
  await clock.advance('1h')
  provider.isDown = false
  await client.call('RerunTask', { taskId: 'settled' })
  await clock.advance('30d')
  const { tasks } = await client.call('ListTasks', {})
  assert.deepEqual(tasks.map((one) => one.taskId).sort(), ['kept', 'written-back'])
  assert.equal((await client.getTask('kept')).expireTime, undefined)
  await assert.rejects(charge.enqueue('again', { id: 'kept', ifExists: 'fail' }), /exists/)
})

test('a cancel by id ends a dead letter, its copy and its children, and tells nobody', async (t) => {
  const { client, clock, charge, bill, provider, redriveAll, calls } = await startShop(t)
  const callbacks = [{ events: ['DEAD_LETTER', 'CANCELLED'] as const, webhook: app }]
  await client.createTask({ taskId: 'hook', webhook: app, callbacks })
  for (const id of ['ada', 'bob']) await charge.enqueue(id, { id })
  await bill.enqueue(['eve'], { id: 'bill' })
  await clock.advance('1h')
  await client.call('RerunTask', { taskId: 'ada' })
  await clock.advance('1h')
  const callCount = calls.length
  assert.equal(await charge.handle('ada').cancel(), true)
  assert.equal(await charge.handle('ada').cancel(), false)
  await client.call('BatchCancelTasks', { taskIds: ['bill', 'hook'] })
  await clock.advance('30d')
  assert.equal(calls.length, callCount)
  await redriveAll()
  assert.deepEqual(provider.charged, ['bob'])
})

test('the cancel of a dead letter stops its rerun, and reports false if that has done the work', async (t) => {
  const { client, clock, charge, provider } = await startShop(t)
  for (const id of ['ada', 'bob']) await charge.enqueue(id, { id })
  await clock.advance('1h')
  provider.isDown = false
  await charge.handle('ada').runAgain()
  await clock.advance('1h')
  await client.queues.pause('billing')
  await charge.handle('bob').runAgain()
  const answers = [await charge.handle('ada').cancel(), await charge.handle('bob').cancel()]
  await client.queues.resume('billing')
  await clock.advance('1h')
  assert.deepEqual([answers, provider.charged], [[false, true], ['ada']])
})

test('a failed parent that a rerun has settled expires, and so do its children', async (t) => {
  const { schedd, clock, charge, provider, count } = await startShop(t)
  let runCount = 0
  const report = job('report', {
    async run(_: void, { start }) {
      await start(all([charge.with('ada'), charge.with('bob')]))
      runCount += 1
      if (runCount === 2) throw new NonRetryableError('broken')
    },
  })
  await schedd.work(application({ name: 'reports', jobs: [report] }), quiet)
  provider.isDown = false
  const handle = await report.enqueue()
  for (let rerun = 0; rerun < 2; rerun += 1) {
    await clock.advance('1h')
    await handle.runAgain()
  }
  await clock.advance('1h')
  assert.deepEqual(await count(), { COMPLETED: 8, FAILED: 1 })
  await clock.advance('10d')
  assert.deepEqual(await count(), {})
})

test('a bulk cancel ends only the dead letters that it names, and can be undone', async (t) => {
  const { client, clock, charge, count } = await startShop(t)
  await charge.enqueue('ada', { id: 'ada' })
  await clock.advance('20d')
  const { endTime } = await client.getTask('ada')
  await client.call('BulkCancelTasks', { filter: { queues: ['billing'] } })
  await clock.advance('1m')
  assert.deepEqual(await count(), { FAILED: 1 })
  await assert.rejects(client.queues.delete('billing'), /holds 1 dead letter; redrive/)
  const filter = { states: ['TASK_STATE_FAILED' as const] }
  const { operation } = await client.call('BulkCancelTasks', { filter })
  await clock.advance('1d')
  assert.deepEqual(await count(), { CANCELLED: 1 })
  await client.call('UncancelTasks', { cancelledBy: operation?.operationId ?? '' })
  await clock.advance('20d')
  assert.deepEqual((await client.getTask('ada')).endTime, endTime)
  await client.call('DeleteQueue', { queueId: 'billing', force: true })
  await clock.advance('1m')
  assert.deepEqual(await count(), { CANCELLED: 1 })
})

test('cancelRuns ends failed runs, even of a schedule that is gone', async (t) => {
  const { client, clock, charge, provider, redriveAll } = await startShop(t)
  for (const id of ['ada', 'bob', 'eve']) await charge.schedule(id, { cron: '0 1 * * *' }, id)
  await clock.advance('2h')
  for (const id of ['bob', 'eve']) await charge.unschedule(id)
  for (const id of ['ada', 'eve']) await charge.unschedule(id, { cancelRuns: true })
  await clock.advance('30d')
  assert.equal((await client.countTasks({})).count, 1)
  await redriveAll()
  assert.deepEqual(provider.charged, ['bob'])
})

test('a deploy that removes a job, its schedule and its queue cancels no dead letter', async (t) => {
  const { schedd, client, clock } = await startRecordingCluster(t)
  const run = (): never => {
    throw new NonRetryableError('broken')
  }
  const jobs = [job('stays', { run }), job('goes', { queue: 'old', cron: '0 1 * * *', run })]
  const old = application({ name: 'shop', jobs })
  old.use(client)
  const running = await old.start(quiet)
  await clock.advance('2h')
  await running.stop()
  await schedd.work(application({ name: 'shop', jobs: [job('stays', { run })] }), quiet)
  await clock.advance('10d')
  assert.deepEqual((await client.call('ListSchedules', {})).schedules, [])
  assert.deepEqual((await client.countTasks({})).byState, { FAILED: 1 })
})

test('successes push out no dead letter, and a count limits each kind by itself', async (t) => {
  let failuresLeft = 3
  const answer = () => new Response('', { status: failuresLeft-- > 0 ? 422 : 200 })
  const { client, clock } = await startRecordingCluster(t, { answer })
  await client.queues.create({ queueId: 'mail', retention: { maxCount: 2 } })
  for (let n = 0; n < 8; n += 1) {
    await client.createTask({ queue: 'mail', webhook: app })
    await clock.advance('2m')
  }
  failuresLeft = 3
  const task = { webhook: app }
  await client.schedules.create({ scheduleId: 's', cron: '0 3 * * *', retentionMaxCount: 2, task })
  await clock.advance('6d')
  await clock.advance('20m')
  for (const filter of [{ queues: ['mail'] }, { scheduleId: 's' }])
    assert.deepEqual((await client.countTasks(filter)).byState, { COMPLETED: 2, FAILED: 2 })
})

test('the children that a dead letter keeps push out no newer result', async (t) => {
  const { schedd, client, clock, charge, provider, count } = await startShop(t)
  const customers = Array.from({ length: 6 }, (_, n) => charge.with(`customer-${n}`))
  const report = job('report', {
    async run(_: void, { start }) {
      await start(all(customers))
      throw new NonRetryableError('broken')
    },
  })
  await schedd.work(application({ name: 'reports', jobs: [report] }), quiet)
  await client.queues.update('billing', { retention: { maxCount: 3 } })
  provider.isDown = false
  const handle = await report.enqueue()
  await clock.advance('9d')
  for (let n = 0; n < 5; n += 1) await charge.enqueue('ada')
  await clock.advance('10m')
  assert.deepEqual(await count(), { COMPLETED: 6 + 3, FAILED: 1 })
  await handle.delete()
  await clock.advance('10m')
  assert.deepEqual(await count(), { COMPLETED: 3 })
})

test("a failed child expires once its parent's rerun has done its work, and only then", async (t) => {
  const { schedd, client, clock, count } = await startShop(t)
  const declined = new Set(['ada', 'bob', 'eve'])
  const pay = job('pay', {
    run(customer: string) {
      if (declined.has(customer)) throw new NonRetryableError('declined')
    },
  })
  const outbox = [...declined]
  const sweep = job('sweep', {
    run(_: void, { start }) {
      const payments = outbox.splice(0).map((name) => pay.with(name))
      return start(all(payments, { tolerate: 9 }))
    },
  })
  await schedd.work(application({ name: 'payments', jobs: [pay, sweep] }), quiet)
  const handle = await sweep.enqueue()
  await clock.advance('1h')
  declined.delete('ada')
  outbox.push('ada', 'bob')
  const copy = await handle.runAgain()
  await clock.advance('1d')
  // Bob's second payment succeeds long after the copy has ended, and nobody has tried Eve's again.
  declined.clear()
  for await (const { taskId } of copy.children({ states: ['FAILED'] }))
    await client.retryTask(taskId)
  await clock.advance('10d')
  const { tasks } = await client.call('ListTasks', {
    filter: { states: ['TASK_STATE_FAILED'] },
    view: 'VIEW_FULL',
  })
  assert.deepEqual(
    tasks.map(({ payload }) => Buffer.from(payload).toString()),
    ['"eve"'],
  )
  await client.deleteTask(tasks[0]?.taskId ?? '')
  await clock.advance('2d')
  assert.deepEqual(await count(), {})
})

test('a settled parent whose children have expired never runs again', async (t) => {
  const { schedd, client, clock } = await startShop(t)
  t.mock.method(process, 'emitWarning', () => {})
  const paid: string[] = []
  let failuresLeft = 1
  const pay = job('pay', {
    run(customer: string) {
      if (customer === 'ada' && failuresLeft-- > 0) throw new NonRetryableError('declined')
      paid.push(customer)
    },
  })
  const outbox = [[], ['ada', 'bob']]
  const sweep = job('sweep', {
    async run(_: void, { start }) {
      const names = outbox.shift() ?? []
      if (names.length > 0) await start(all(names.map((name) => pay.with(name))))
    },
  })
  await schedd.work(application({ name: 'payments', jobs: [pay, sweep] }), quiet)
  const original = await sweep.enqueue()
  await clock.advance('1h')
  const handle = await original.runAgain()
  await clock.advance('1h')
  await original.runAgain({ force: true })
  await clock.advance('10d')
  const [ada, ...others] = await Array.fromAsync(handle.children())
  assert.deepEqual([ada?.state, others], ['FAILED', []])

  const refusal = { code: 'GROUP_REFUSED', message: /create a new task/ }
  await assert.rejects(handle.retry({ force: true }), refusal)
  await assert.rejects(client.call('RunTask', { taskId: handle.id }), refusal)
  await client.retryTask(ada?.taskId ?? '', { force: true })
  await clock.advance('1h')
  assert.equal((await client.getTask(handle.id)).state, 'FAILED')
  assert.deepEqual(paid, ['bob', 'ada'])
})

test("a failed parent and its children expire by a user's retention, although a later copy has failed", async (t) => {
  const { schedd, client, clock, charge, provider, count } = await startShop(t)
  t.mock.method(process, 'emitWarning', () => {})
  let runCount = 0
  const report = job('report', {
    queue: 'billing',
    async run(_: void, { start }) {
      if (runCount++ === 0) return
      await start(charge.with('ada'))
      throw new NonRetryableError('broken')
    },
  })
  await schedd.work(application({ name: 'reports', jobs: [report] }), quiet)
  await client.queues.update('billing', { retention: { maxAgeMs: 2 * dayMs } })
  provider.isDown = false
  const handle = await report.enqueue()
  for (const _ of [1, 2]) {
    await clock.advance('1h')
    await handle.runAgain({ force: true })
  }
  await clock.advance('5d')
  assert.deepEqual(await count(), {})
})

test('running a parent again leaves a child whose dead letter was cancelled', async (t) => {
  const { client, clock, bill, provider } = await startShop(t)
  t.mock.method(process, 'emitWarning', () => {})
  const handle = await bill.enqueue(['ada', 'bob'])
  await clock.advance('1h')
  const [first] = await Array.fromAsync(handle.children({ states: ['FAILED'] }))
  await client.cancelTask(first?.taskId ?? '')
  provider.isDown = false
  await handle.runAgain()
  await clock.advance('1h')
  assert.equal(provider.charged.length, 1)
  await handle.runAgain({ force: true })
  await clock.advance('1h')
  assert.deepEqual(provider.charged.sort(), ['ada', 'bob'])
})

test('CALLBACK-3: a failed failure handler does not outlive the success of its job', async (t) => {
  const { schedd, clock, provider, redriveAll } = await startShop(t)
  const suspended: string[] = []
  const declined = new Set(['redriven', 'rerun', 'unpaid'])
  const dun = job('dun', {
    run(customer: string) {
      if (declined.has(customer)) throw new NonRetryableError('declined')
    },
    onFailure(customer) {
      if (provider.isDown) throw new NonRetryableError('the accounts are down')
      suspended.push(customer)
    },
  })
  await schedd.work(application({ name: 'dunning', jobs: [dun] }), quiet)
  for (const id of declined) await dun.enqueue(id, { id })
  await clock.advance('1h')
  await dun.handle('redriven').retry()
  await clock.advance('1h')
  declined.clear()
  await dun.handle('redriven').retry()
  await dun.handle('rerun').runAgain()
  await dun.handle('unpaid').delete()
  await clock.advance('9d')
  await redriveAll()
  assert.deepEqual(suspended, ['unpaid'])
})

for (const wait of ['2d', '20d'] as const) {
  test(`CALLBACK-3: nor does the dead letter that such a handler has started, after ${wait}`, async (t) => {
    const { schedd, clock, charge, provider, redriveAll } = await startShop(t)
    let isDeclined = true
    const dun = job('dun', {
      run(_customer: string) {
        if (isDeclined) throw new NonRetryableError('declined')
      },
      onFailure: (customer, _, { start }) => start(all([charge.with(`${customer}'s late fee`)])),
    })
    await schedd.work(application({ name: 'dunning', jobs: [dun] }), quiet)
    const handle = await dun.enqueue('ada')
    await clock.advance('1h')
    isDeclined = false
    await handle.retry()
    await dun.enqueue('bob', { in: '1d' })
    await clock.advance('1h')
    isDeclined = true
    await clock.advance(wait)
    await redriveAll()
    assert.deepEqual([...new Set(provider.charged)], ["bob's late fee"])
  })
}

test("a quota's refusal names the dead letters that fill it", async (t) => {
  const { client, clock, charge } = await startShop(t)
  await charge.enqueue('x'.repeat(100))
  await clock.advance('1h')
  await client.namespaces.update('default', { quotas: { maxPayloadBytes: 50 } })
  const task = { target: { webhook: { url: app } }, payload: new Uint8Array(60) }
  await assert.rejects(
    client.call('CreateTask', { task }, { deadlineMs: 500 }),
    /includes its dead letters \(1\)/,
  )
})
