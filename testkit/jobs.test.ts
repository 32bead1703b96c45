// Tests jobs on a test cluster. A failure means that a handler gets altered input, a job's handle
// reports something untrue, or the declared resources differ from the code. The conformance suite
// covers the common cases.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { z } from 'zod'
import { application, chain, type Job, job, JobFailed, unchecked } from '#sdk'
import { memoryStore } from '#sdk/receiver'
import { startShardedCluster, startMs } from './testing/recorded-cluster.ts'

async function collect<T>(items: AsyncIterable<T>) {
  const all: T[] = []
  for await (const item of items) all.push(item)
  return all
}

async function working(t: TestContext, jobs: Job[], more: object = {}) {
  const { schedd, client, clock } = await startShardedCluster(t)
  const said: string[] = []
  const log = (level: string, message: string): void => void said.push(`${level} ${message}`)
  const app = application({ name: 'shop', jobs })
  await schedd.work(app, { log, onHandlerError() {}, ...more })
  return { app, client, clock, said }
}

test('the handler gets the output form, the producer the result, with the clock still', async (t) => {
  const input = z.object({
    at: z.date(),
    tags: z.string().transform((text) => text.split(',')),
    copies: z.int().default(2),
  })
  const output = z.object({ at: z.date(), count: z.int().transform((count) => count * 10) })
  const run = ({ at, tags, copies }: z.output<typeof input>) => ({
    at,
    count: tags.length * copies,
  })
  const print = job('print', { input, output, run })
  const { client, clock } = await working(t, [print])
  const at = new Date(startMs)
  const handle = await print.enqueue({ at, tags: 'a,b,c' })
  assert.deepEqual(await handle.result(), { at, count: 60 })
  const { payload } = await client.getTask(handle.id)
  assert.equal(Buffer.from(payload).toString(), '{"at":"2030-01-01T00:00:00.000Z","tags":"a,b,c"}')

  const later = await print.enqueue({ at, tags: 'a' }, { in: '30d' })
  await assert.rejects(later.result({ timeout: 20 }), { code: 'DEADLINE_EXCEEDED' })
  await assert.rejects(later.result({ signal: AbortSignal.timeout(20) }), { code: 'CANCELLED' })
  const [result] = await Promise.all([later.result(), clock.advance('30d')])
  assert.equal(result.count, 20)
})

test('CLIENT-13: a result that breaks its schema is left out, and its job completes', async (t) => {
  const unfit = job('unfit', { output: z.object({ n: z.int() }), run: () => ({ n: 0.5 }) })
  const { said } = await working(t, [unfit])
  const error = {
    code: 'INVALID_RESULT',
    message: /has completed, but its result was left out: n: /,
  }
  await assert.rejects((await unfit.enqueue()).result(), error)
  assert.match(said.join('\n'), /WARNING .* fits its output schema/)
})

test("a queue's and a job's tasks are counted, listed and changed, and no others", async (t) => {
  const settings = { queue: 'mail', retry: { attempts: 1 } }
  const send = job('mail.send', {
    ...settings,
    run: (to: string, { attemptNumber }) =>
      to === 'eve' && attemptNumber === 1 ? Promise.reject(new Error('no')) : to,
  })
  const [bounce, other] = [job('bounce', { ...settings, run() {} }), job('other', { run() {} })]
  const { app, client } = await working(t, [send, bounce, other])
  const mail = app.queue('mail')
  const later = { in: '1d' }
  const [ada, eve] = await send.enqueueMany(['ada', 'eve'], later)
  assert.ok(ada && eve)
  await bounce.enqueue(undefined, { ...later, id: 'b' })
  const { id: otherId } = await other.enqueue(undefined, later)
  await client.queues.create({ queueId: 'foreign' })
  await send.enqueue('of another application', { ...later, queue: 'foreign' })
  assert.partialDeepStrictEqual(await mail.count(), { pending: 3, failed: 0, total: 3 })
  assert.deepEqual([await mail.get(otherId), await send.tasks.get('b')], [undefined, undefined])

  await mail.pause()
  assert.equal(await send.tasks.runNow(), 2)
  assert.deepEqual([await mail.isPaused(), (await mail.count()).ready], [true, 2])
  await mail.resume()
  await ada.result()
  await assert.rejects(eve.result(), JobFailed)
  const failed = await collect(mail.list({ states: ['failed'] }))
  assert.partialDeepStrictEqual(failed, [{ job: 'mail.send', input: 'eve', taskId: eve.id }])
  const done = await send.tasks.get(ada.id)
  assert.deepEqual([done?.input?.length, done?.output, failed[0]?.output], [3, 'ada', undefined])
  assert.equal(await mail.get('no such/id'), undefined)
  assert.equal((await collect(mail.list({}, { limit: 2 }))).length, 2)
  assert.equal(await mail.retry(), 1)
  assert.equal(await failed[0]?.handle.result(), 'eve')

  await assert.rejects(mail.delete({}, { maxAffected: 1 }), /delete\(\) has changed 0 tasks/)
  assert.equal(await mail.cancel({}, { dryRun: true }), 1)
  assert.equal(await mail.cancel(), 1)
  assert.equal(await mail.delete({ states: ['cancelled'] }), 1)
  assert.deepEqual([await mail.get('b'), (await mail.count()).total], [undefined, 2])
  assert.equal((await client.countTasks({ states: ['PENDING'] })).count, 2)
})

test('a handle promotes, retries, repeats and deletes its job', async (t) => {
  const half = job('half', {
    run: (n: number, { attemptNumber }) =>
      n === 1 && attemptNumber === 1 ? Promise.reject(new Error('odd')) : n / 2,
    onFailure() {},
  })
  const { client } = await working(t, [half])
  const options = { priority: 3, labels: { a: 'b' }, timeout: '5m', retry: { after: ['1d'] } }
  const first = await half.enqueue(4, { ...options, id: 'h', in: '1d' })
  await assert.rejects(first.runAgain(), { code: 'TASK_NOT_ENDED' })
  await first.runNow()
  await first.result()
  await assert.rejects(first.retry(), /call runAgain/)
  const again = await first.runAgain()
  assert.deepEqual([again.id === 'h', await again.result()], [false, 2])
  const { priority, labels, attemptTimeoutMs, retry, callbacks } = await client.getTask('h')
  const copy = await client.getTask(again.id)
  assert.partialDeepStrictEqual(copy, { priority, labels, attemptTimeoutMs, retry })
  assert.deepEqual(copy.callbacks, callbacks)
  assert.deepEqual([await first.delete(), await first.delete()], [true, false])

  const odd = await half.enqueue(1, { id: 'h', retry: { attempts: 1 } })
  await assert.rejects(odd.result(), JobFailed)
  await odd.retry()
  assert.equal(await odd.result(), 0.5)
  const last = await chain(half.with(8), half).enqueue()
  await last.result()
  await assert.rejects(last.runAgain(), /has waited for other jobs/)
})

test('handlers are attached by name, and one that is missing ends the start', async (t) => {
  const { schedd, clock } = await startShardedCluster(t)
  const input = unchecked<{ id: number }>()
  const resize = job('resize', { input, retry: { after: [] }, hasFailureHandler: true })
  const train = job('train', { queue: 'python' })
  const app = application({ name: 'media', jobs: [resize, train] })
  const run = (): never => {
    throw new RangeError('too large')
  }
  const told: unknown[] = []
  const onFailure = (given: unknown, failure: JobFailed): void => {
    told.push([given, failure instanceof JobFailed, failure.errorType, failure.attemptCount])
    if (told.length === 1) throw new Error('the mail server is down')
  }
  const handlers = { resize: { run, onFailure }, train: 'elsewhere' } as const
  for (const [wrong, message] of [
    [{ train: undefined }, /handlers\.train: has no run/],
    [{ resize: { run } }, /handlers\.resize: has no onFailure/],
    [{ resise: { run } }, /is not a job of media; these are: resize, train/],
  ] as const) {
    await assert.rejects(
      schedd.work(app, { handlers: { ...handlers, ...wrong } as never }),
      message,
    )
  }
  await assert.rejects(schedd.work(app, { handlers, queues: ['python'] }), /queues: no job/)
  await schedd.work(app, { handlers, onHandlerError() {} })
  const waiting = await train.enqueue()
  await resize.enqueue({ id: 7 })
  await clock.advance('1m')
  assert.deepEqual(told, Array(2).fill([{ id: 7 }, true, 'RangeError', 1]))
  assert.equal((await app.client.getTask(waiting.id)).attemptCount, 0)
})

test('a task without the callback is warned of once; an unfit one reaches onFailure', async (t) => {
  const told: unknown[] = []
  const onFailure = (input: unknown, failure: JobFailed) =>
    told.push([input, failure.hasValidInput])
  const mail = job('mail', { input: z.object({ to: z.string() }), run() {}, onFailure })
  const { client, clock, said } = await working(t, [mail], { declare: false })
  const task = { worker: { handler: 'mail' }, payload: { to: 'ada' } }
  await client.batchCreateTasks([task, task])
  for (const payload of ['{"to":1}', '{"to"']) {
    await client.createTask({ ...(await mail.toTask({ to: 'ada' })), payload })
    await clock.advance('1m')
  }
  assert.equal(said.filter((line) => /^WARNING .* onFailure will not run/.test(line)).length, 1)
  const { tasks } = await client.listTasks({ states: ['FAILED'] })
  assert.deepEqual(
    tasks.map((one) => `${one.worker?.handler} ${one.lastError?.errorType}`),
    ['mail InvalidPayload', 'mail InvalidPayload'],
  )
  assert.deepEqual(told, [
    [{ to: 1 }, false],
    [undefined, false],
  ])
})

test('a job is paused, updated and retried like any task, and its handle follows', async (t) => {
  const half = job('half', {
    input: z.int(),
    queue: 'sums',
    retry: { attempts: 1 },
    run(n, { log, attemptNumber }) {
      log.info('got', { n, note: 'two words' })
      if (attemptNumber === 1) throw new Error('not yet')
      return String(n / 2)
    },
  })
  const { client, clock } = await working(t, [half])
  await client.queues.pause('sums')
  const handle = await half.enqueue(2)
  await clock.advance('1h')
  await client.updateTask(handle.id, { payload: 8 })
  await client.queues.resume('sums')
  await clock.advance('1m')
  await assert.rejects(handle.result(), { message: 'not yet', endReason: 'MAX_ATTEMPTS' })
  await client.retryTask(handle.id)
  await clock.advance('1m')
  assert.equal(await half.handle(handle.id).result(), '4')
  const updates = []
  for await (const { state, lines } of handle.watch()) {
    updates.push([state, ...lines.map((one) => `${one.attemptNumber} ${one.message}`)])
  }
  assert.deepEqual(updates, [
    ['COMPLETED', '1 got n=8 note="two words"', '2 got n=8 note="two words"'],
  ])
  const { cursor, lines } = await client.taskLog(handle.id)
  assert.deepEqual([lines.length, (await client.taskLog(handle.id, { cursor })).lines], [2, []])
})

test("a queue's settings limit jobs by their key, and a deploy removes what has gone", async (t) => {
  const { schedd, client, clock } = await startShardedCluster(t)
  const sync = job('sync', {
    input: z.string(),
    queue: 'crm',
    concurrencyKey: (name) => name.slice(0, 1),
    run: () => Math.round((clock.now().getTime() - startMs) / 600_000),
  })
  const ticks: unknown[] = []
  const tick = job('tick', {
    every: '1h',
    scheduleInput: { n: 1 },
    run: (given: { n: number }, { task }) => void ticks.push([given, task.scheduleId]),
  })
  const queues = { crm: { slowStartMs: 0, keyLimit: { perSecond: 1 / 600, burst: 1 } } }
  const app = application({ name: 'shop', jobs: [sync, tick], queues, client })
  const running = await app.start({ log() {} })
  t.after(() => running.stop({ deadlineMs: 0 }))
  const handles = await sync.enqueueMany(['a1', 'a2', 'b1'])
  await clock.advance('90m')
  const [a1 = 0, a2 = 0, b1] = await Promise.all(handles.map((handle) => handle.result()))
  assert.deepEqual([a1 + a2, b1], [1, 0])
  assert.deepEqual(ticks.at(-1), [{ n: 1 }, 'shop:tick'])

  t.mock.method(console, 'error', () => {})
  const next = application({ name: 'shop', jobs: [sync], queues, client: schedd.client })
  const ids = (changes: readonly { id: string }[]): string[] => changes.map(({ id }) => id)
  assert.deepEqual(ids((await next.declare()).deferred).sort(), ['shop:tick', 'tick'])
  await running.stop()
  await clock.advance('1m')
  await next.declare()
  assert.equal((await client.schedules.count()).count, 0)
})

test('an invalid declaration ends the start with the words of the server', async (t) => {
  const started = working(t, [job('tick', { cron: '61 * * * *', run() {} })])
  await assert.rejects(started, { code: 'INVALID_ARGUMENT', message: /61/ })
})

test('enqueueMany sends nothing if one is unfit, and names what the server refuses', async (t) => {
  const add = job('add', { input: z.object({ n: z.int() }), run() {} })
  const { client } = await working(t, [add])
  await assert.rejects(add.enqueueMany([{ n: 1 }, { n: 0.5 }]), /inputs\[1\]\.n: /)
  assert.equal((await client.countTasks()).count, 0)
  await add.enqueue({ n: 2 }, { id: 'add-2' })
  const both = add.enqueueMany([{ n: 1 }, { n: 2 }], ({ n }) => ({ id: `add-${n}` }))
  await assert.rejects(both, { code: 'TASK_EXISTS', message: /^1 of 2 .* inputs\[1\]: / })
  assert.equal((await client.countTasks()).count, 2)
})

test('with once, an attempt whose outcome was lost is not run again', async (t) => {
  const run = t.mock.fn(() => 'receipt')
  const pay = job('pay', { once: memoryStore(), run })
  const { schedd, client, clock } = await startShardedCluster(t)
  const app = application({ name: 'shop', jobs: [pay] })
  await schedd.work(app)
  const handle = await pay.enqueue(undefined, { id: 'pay-1' })
  assert.equal(await handle.result(), 'receipt')
  // The new task has the same id and creation time, so the dedupe store treats it as a repeat.
  await client.deleteTask('pay-1')
  await pay.enqueue(undefined, { id: 'pay-1' })
  await clock.advance('1s')
  assert.deepEqual([await handle.result(), run.mock.callCount()], ['receipt', 1])
})

test('a batch does not make the test clock wait, and only its failed job is retried', async (t) => {
  const calls: number[][] = []
  const index = job('index', {
    input: z.int(),
    timeout: '2h',
    batch: { size: 5, wait: '1h' },
    runBatch(items) {
      calls.push(items.map(({ input }) => input).sort((a, b) => a - b))
      const isFirst = calls.flat().filter((n) => n === 2).length === 1
      return items.map(({ input }) => (input === 2 && isFirst ? new Error('busy') : -input))
    },
  })
  const { clock } = await working(t, [index])
  const handles = await index.enqueueMany([1, 2, 3])
  await clock.advance('1m')
  assert.deepEqual(await Promise.all(handles.map((one) => one.result())), [-1, -2, -3])
  assert.deepEqual([calls.flat().length, calls.at(-1)], [4, [2]])
})

test("a schedule's callback may go to a worker", async (t) => {
  const { schedd, client, clock } = await startShardedCluster(t)
  const told: unknown[] = []
  const fail = (): Promise<never> => Promise.reject(new Error('no'))
  const handlers = { fail, told: ({ payload }: { payload: unknown }) => void told.push(payload) }
  await schedd.startWorker({ handlers, onHandlerError() {} })
  await client.schedules.create({
    scheduleId: 's',
    cron: '@daily',
    task: { worker: { handler: 'fail' }, retry: { maxAttempts: 1 } },
    callbacks: [
      { events: ['CONSECUTIVE_FAILURES'], consecutiveFailures: 2, worker: { handler: 'told' } },
    ],
  })
  await clock.advance('3d')
  assert.partialDeepStrictEqual(told, [{ scheduleId: 's' }])
})

test('a job that has moved still runs in the queue that the application lists', async (t) => {
  const { schedd, client, clock } = await startShardedCluster(t)
  await client.queues.create({ queueId: 'old' })
  await client.createTask({ taskId: 'a', queue: 'old', worker: { handler: 'moved' }, delayMs: 1 })
  const jobs = [job('moved', { queue: 'new', run() {} })]
  await schedd.work(application({ name: 'shop', jobs, queues: { old: {} } }), { log() {} })
  await clock.advance('1s')
  assert.equal((await client.getTask('a')).state, 'COMPLETED')
})

test('a stored schedule is written again without the options that it never had', async (t) => {
  const daily = { cron: '@daily' }
  const policies = { overlap: 'buffer-one', catchup: 'all' } as const
  const report = job('report', { ...daily, ...policies, timeZone: 'Asia/Tokyo', run() {} })
  const { client } = await working(t, [report])
  await client.schedules.create({
    scheduleId: 'old',
    ...daily,
    task: { worker: { handler: 'report' } },
  })
  await report.schedule('old', daily)
  await report.schedule('old', { ...daily, catchup: 'all' })
  await assert.rejects(report.schedule('old', daily), /catchup: is set in the job/)
  await report.schedule('old', { ...daily, catchup: 'once', overlap: 'allow-all' })
  await assert.rejects(report.schedule('old', daily), /overlap: is set in the job/)
  await assert.rejects(report.schedule('new', { ...daily, ...policies }), /timeZone: is set/)
  await report.schedule('old', { ...daily, ...policies, timeZone: 'Asia/Tokyo' })
  await assert.rejects(report.schedule('old', { ...daily, ...policies }), /timeZone: is set/)
})

test('a foreign schedule and an option that is not inherited are refused', async (t) => {
  const codes: string[] = []
  t.mock.method(process, 'emitWarning', (_: string, { code }: { code: string }) => codes.push(code))
  const when = { cron: '@daily', timeZone: 'Asia/Tokyo', overlap: 'buffer-one' } as const
  const lax = job('lax', { ...when, run() {} })
  const strict = job('strict', { ...when, strict: true, run() {} })
  const eager = job('eager', { cron: '@daily', catchup: 'all', run() {} })
  const { client } = await working(t, [lax, strict, eager])
  await strict.schedule('b', when)
  await lax.unschedule('missing')
  assert.equal(codes.length, 0)
  const plain = { cron: '@daily', timeZone: 'UTC' }
  await assert.rejects(lax.schedule('a', plain), /overlap: is set in the job/)
  await assert.rejects(eager.schedule('a', plain), /catchup: is set in the job/)
  await lax.schedule('a', { ...plain, overlap: 'skip' })
  await assert.rejects(strict.schedule('a', when), /belongs to the job lax/)
  await assert.rejects(strict.unschedule('a'), /belongs to the job lax/)
  await client.schedules.create({
    scheduleId: 'hook',
    cron: '@daily',
    task: { webhook: 'https://example.com' },
  })
  await assert.rejects(strict.unschedule('hook'), /belongs to no job/)
  await assert.rejects(lax.unschedule('hook'), /belongs to no job/)
  await assert.rejects(lax.schedule('hook', when), /belongs to no job/)
  await strict.unschedule('b')
  assert.deepEqual(codes, ['FOREIGN_SCHEDULE'])
  assert.deepEqual(
    (await collect(lax.schedules())).map((one) => one.scheduleId),
    ['a'],
  )
  assert.deepEqual(await collect(strict.schedules()), [])
})
