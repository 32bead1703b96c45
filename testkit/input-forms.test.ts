// Tests deploys that change a job's input, with real workers. A failure means that a job runs
// without an argument that some worker would have used, fails for nothing, or waits for nothing.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { z } from 'zod'
import { withInputForm } from '#engine/kernel/input-form'
import { application, chain, job } from '#sdk'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

const order = z.object({ order: z.int() })
const withCents = order.extend({ cents: z.int().optional() })

async function openRefunds(t: TestContext) {
  const { schedd, client, clock } = await startRecordingCluster(t)
  const said: string[] = []
  const define = <Input>(input: z.ZodType<Input, Input>, maxAge?: '5m') => {
    const refund = job('refund', {
      input,
      retry: { attempts: 1, ...(maxAge && { maxAge }) },
      run: (given, { task }) => `${JSON.stringify(given)} ${task.contentType}`,
    })
    const app = application({ name: 'shop', jobs: [refund], client })
    const log = (level: string, text: string): void => void (level !== 'INFO' && said.push(text))
    const work = () => schedd.work(app, { log, onHandlerError: (e) => void said.push(String(e)) })
    return { refund, work, start: () => app.start({ log }), declare: () => app.declare() }
  }
  const stateOf = async ({ id }: { id: string }) => (await client.getTask(id)).state
  /** Lets time pass while the queue is paused, which saves four refusals of a task a minute. */
  const skip = async (minutes: number) => {
    await client.queues.pause('default')
    await clock.advance(minutes * 60_000)
    await client.queues.resume('default')
    await clock.advance('2s')
  }
  return { client, clock, said, define, stateOf, skip }
}

test('CLIENT-35: a new argument waits for its worker, and is dropped only in the end', async (t) => {
  const { client, clock, said, define, stateOf, skip } = await openRefunds(t)
  const next = define(withCents)
  await define(order).work()
  const whole = await next.refund.enqueue({ order: 1 })
  assert.equal(await whole.result(), '{"order":1} application/json')
  const early = await next.refund.enqueue({ order: 2, cents: 5 })
  await skip(10)
  const late = await next.refund.enqueue({ order: 3, cents: 5 }, { in: '1s' })
  await client.updateTask(late.id, { priority: 1 })
  await clock.advance('15s')
  const { problems } = await client.call('ListProblems', {})
  assert.deepEqual(
    problems.map(({ title }) => title),
    ['2 tasks wait for another version in queue default'],
  )
  assert.deepEqual([await stateOf(early), said], ['RETRYING', []])
  assert.match(problems[0]?.detail ?? '', /has no field cents/)
  const explained = await client.call('ExplainTask', { taskId: early.id })
  assert.match(JSON.stringify(explained), /of another version: the job refund has no field cents/)

  await skip(5)
  assert.equal(await early.result(), '{"order":2} application/json')
  assert.match(said.join('\n'), /^the job refund .* runs without the field cents[^\n]*$/)
  assert.equal(await stateOf(late), 'COMPLETED', 'all tasks of a form share one wait')
  assert.deepEqual((await client.call('ListProblems', {})).problems, [])
})

test('JOB-4: a lasting difference costs no second turn, and a new form waits again', async (t) => {
  const { client, clock, define, stateOf, skip } = await openRefunds(t)
  await define(order).work()
  const { refund } = define(withCents)
  await (await refund.enqueue({ order: 1 })).result()
  await skip(15)
  const limit = (maxDispatchesPerSecond: number) =>
    client.call('UpdateQueue', {
      queue: { queueId: 'default', rateLimit: { maxDispatchesPerSecond } },
    })
  await limit(0.02)
  await clock.advance('60s')
  const usual = await refund.enqueue({ order: 2, cents: 5 })
  await clock.advance('5s')
  assert.equal(await stateOf(usual), 'COMPLETED')

  await limit(100)
  const next = define(order.extend({ note: z.string() }))
  const changed = await next.refund.enqueue({ order: 3, note: 'a' })
  await clock.advance('5s')
  await next.work()
  await clock.advance('40s')
  assert.equal(await changed.result(), '{"order":3,"note":"a"} application/json')
})

test('JOB-4: a task that was given back unread keeps its start deadline', async (t) => {
  const { client, clock, define, stateOf } = await openRefunds(t)
  await define(order).work()
  const enqueue = (startDeadline: '5s' | '1m') =>
    Promise.all([
      define(withCents).refund.enqueue({ order: 1, cents: 5 }, { startDeadline }),
      define(z.int()).refund.enqueue(7, { startDeadline }),
    ])
  const runs = [...(await enqueue('5s')), ...(await enqueue('1m'))]
  const readStates = async () => (await Promise.all(runs.map(stateOf))).join(' ')
  await clock.advance('10s')
  assert.equal(await readStates(), 'EXPIRED EXPIRED RETRYING RETRYING')
  await client.queues.pause('default')
  await clock.advance('60s')
  assert.equal(await readStates(), 'EXPIRED EXPIRED EXPIRED EXPIRED')
})

test('CLIENT-35: a step of a chain waits for the worker that knows its new field', async (t) => {
  const { schedd, client, clock } = await startRecordingCluster(t)
  const first = job('first', { run: () => ({ order: 1, cents: 5, unused: true }) })
  const define = (name: string, input: typeof order) => job(name, { input, run: (given) => given })
  const [refund, notify] = [define('refund', withCents), define('notify', order)]
  const next = application({ name: 'shop', jobs: [first, refund, notify], client })
  const oldRefund = define('refund', order)
  const jobs = [first, oldRefund, job('notify', { run() {} })]
  await using old = await application({ name: 'shop', jobs, client }).start({ log() {} })
  const runs = await Promise.all([refund, notify].map((one) => chain(first.with(), one).enqueue()))
  const unchanged = await chain(first.with(), oldRefund).enqueue()
  assert.deepEqual(await unchanged.result(), { order: 1 })
  await clock.advance('2s')
  await schedd.work(next, { log() {} })
  await old.stop()
  await clock.advance('40s')
  const results = await Promise.all(runs.map((run) => run.result()))
  assert.deepEqual(results, [{ order: 1, cents: 5 }, { order: 1 }])
})

test('JOB-4: an argument that a deploy has removed delays nothing', async (t) => {
  const { client, define } = await openRefunds(t)
  const old = define(withCents)
  await old.declare()
  await define(order).work()
  const run = await old.refund.enqueue({ order: 1, cents: 5 })
  assert.equal(await run.result(), '{"order":1} application/json')
  const { attemptCount, snoozeCount, contentType } = await client.getTask(run.id)
  assert.deepEqual([attemptCount, snoozeCount, contentType], [1, 0, 'application/json'])
})

test('JOB-9: the argument of a rolled-back version is never dropped', async (t) => {
  const { client, clock, define, stateOf, skip } = await openRefunds(t)
  const [old, next] = [define(order), define(withCents)]
  for (const version of [old, next, old]) await version.declare()
  const enqueue = (wait: '1s' | '1d' | '2d') =>
    next.refund.enqueue({ order: 1, cents: 5 }, { in: wait })
  const [soon, late, later] = [await enqueue('1s'), await enqueue('1d'), await enqueue('2d')]
  const whole = await next.refund.enqueue({ order: 2 })
  await using worker = await old.start()
  await skip(10)
  assert.deepEqual([await stateOf(soon), await stateOf(whole)], ['RETRYING', 'COMPLETED'])
  await skip(24 * 60)
  // This version comes after the one with the argument, but descends from the one without it.
  await worker.stop()
  await using fixed = await define(order.extend({ note: z.string().optional() })).start()
  await skip(24 * 60)
  for (const { id } of [soon, late, later]) {
    const { state, lastError } = await client.getTask(id)
    assert.deepEqual([state, lastError?.errorType], ['FAILED', 'UnknownField'])
  }
  await fixed.stop()
  await next.work()
  await client.call('RedriveDeadLetter', { taskId: late.id })
  await clock.advance('2s')
  assert.equal(await late.result(), '{"order":1,"cents":5} application/json')
})

test('JOB-4: a field that neither side declares delays nothing', async (t) => {
  const { clock, define, stateOf } = await openRefunds(t)
  await define(order).work()
  const row = { order: 1, name: 'ada' }
  const run = await define(withCents).refund.enqueue(row)
  await clock.advance('2s')
  assert.equal(await stateOf(run), 'COMPLETED')
})

test('JOB-4: a producer may start before its workers, without a deploy step', async (t) => {
  const { clock, define, stateOf, skip } = await openRefunds(t)
  await define(z.enum(['mail'])).work()
  const next = define(z.enum(['mail', 'push']))
  const run = await next.refund.enqueue('push')
  const hopeless = await define(z.int()).refund.enqueue(7)
  await clock.advance('2s')
  await next.work()
  await skip(15)
  await clock.advance('20s')
  assert.deepEqual([await stateOf(run), await stateOf(hopeless)], ['COMPLETED', 'FAILED'])
})

test('JOB-4: a task runs without its removed argument however long the line is', async (t) => {
  const { client, clock, define, stateOf } = await openRefunds(t)
  const old = define(withCents)
  await old.declare()
  await client.call('UpdateQueue', {
    queue: { queueId: 'default', rateLimit: { maxDispatchesPerSecond: 0.008 } },
  })
  await define(order).work()
  const run = await old.refund.enqueue({ order: 1, cents: 5 })
  await clock.advance('130s')
  assert.equal(await stateOf(run), 'COMPLETED')
})

test('JOB-4: a task that never ran does not fail of its age after a pause', async (t) => {
  const { clock, define, stateOf, skip } = await openRefunds(t)
  await define(order).work()
  const run = await define(withCents, '5m').refund.enqueue({ order: 1, cents: 5 })
  await clock.advance('2s')
  await skip(16)
  await clock.advance('20s')
  assert.equal(await stateOf(run), 'COMPLETED')
})

test('the form of a schedule outlasts an update, and is no part of its definition', async (t) => {
  const { client, clock } = await startRecordingCluster(t)
  const scheduleId = 'daily'
  const contentType = withInputForm('application/json', 'abc')
  const taskTemplate = { target: { worker: { handler: 'refund' } }, contentType }
  const spec = { cron: ['1 0 * * *'] }
  await client.call('CreateSchedule', { schedule: { scheduleId, spec, taskTemplate } })

  await t.test('it can be created again as it was read', async () => {
    const { schedule } = await client.call('GetSchedule', { scheduleId })
    const { existing } = await client.call('CreateSchedule', { schedule, allowExisting: true })
    assert.equal(existing, true)
  })

  await t.test('its runs have the form after an update', async () => {
    await client.call('UpdateSchedule', { schedule: { scheduleId, description: 'Refunds' } })
    await clock.advance('61s')
    const request = { workerId: 'w', queues: ['default'], handlers: ['refund'] }
    const { assignments } = await client.call('LeaseTasks', request)
    assert.equal(assignments[0]?.inputForm, 'abc')
  })
})
