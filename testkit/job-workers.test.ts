// Tests an application's worker on a test cluster. A failure means that slow jobs take the slots of
// others, a middleware or `retryOn` changes an outcome that it should not, finished work is
// repeated, or a health check says something untrue.
// Run: slow

import assert from 'node:assert/strict'
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type TestContext, test } from 'node:test'
import { z } from 'zod'
import { all, application, type ApplicationOptions, type Job, job, type Middleware } from '#sdk'
import { NonRetryableError, RetryAfter, type WorkSettings } from '#sdk'
import { memoryStore } from '#sdk/receiver'
import { startShardedCluster } from './testing/recorded-cluster.ts'

async function working(
  t: TestContext,
  options: Omit<ApplicationOptions<Job[]>, 'name'>,
  settings: WorkSettings = {},
) {
  const cluster = await startShardedCluster(t)
  const [said, thrown]: [string[], unknown[]] = [[], []]
  const app = application({ name: 'shop', client: cluster.client, ...options })
  const running = await app.start({
    log: (level, message) => void said.push(`${level} ${message}`),
    onHandlerError: (error) => void thrown.push(error),
    batchWaitMax: 50,
    ...settings,
  })
  t.after(() => running.stop({ deadlineMs: 0, graceMs: 0 }))
  return { ...cluster, app, running, said, thrown }
}

test('a pool has slots of its own, and leases no more than it can run', async (t) => {
  const release = Promise.withResolvers<void>()
  const full = Promise.withResolvers<void>()
  const began: string[] = []
  const hold = (name: string, queue: string) =>
    job(name, {
      queue,
      async run() {
        if (began.push(name) === 4) full.resolve()
        await release.promise
      },
    })
  const slow = [hold('mail', 'mail'), hold('bulk', 'mail'), hold('video', 'default')]
  const quick = job('quick', { run: () => 'done' })
  const settings = { queueConcurrency: { mail: 2 }, jobConcurrency: { video: 1, bulk: 1 } }
  const { client, app } = await working(
    t,
    { jobs: [...slow, quick] },
    { concurrency: 1, ...settings },
  )
  const inputs = [undefined, undefined, undefined]
  const handles = (await Promise.all(slow.map((one) => one.enqueueMany(inputs)))).flat()
  await full.promise
  assert.equal(await (await quick.enqueue()).result(), 'done')
  assert.deepEqual(began.toSorted(), ['bulk', 'mail', 'mail', 'video'])
  assert.equal((await client.countTasks({ states: ['CLAIMED', 'RUNNING'] })).count, 4)
  release.resolve()
  await Promise.all(handles.map((handle) => handle.result()))
  await assert.rejects(app.start({ jobConcurrency: { vidoe: 1 } }), /vidoe: does not run/)
  await assert.rejects(app.start({ queueConcurrency: { mail: 0 } }), /mail: must be 1 to/)
})

test("a job's pool does not run a task that names no job", async (t) => {
  const run = t.mock.fn()
  const jobs = [job('a', { run }), job('b', { run })]
  const { client } = await working(t, { jobs }, { jobConcurrency: { a: 1, b: 1 } })
  const { taskId } = await client.createTask({ worker: {}, retry: { maxAttempts: 1 } })
  assert.deepEqual([(await client.waitTask(taskId)).state, run.mock.callCount()], ['FAILED', 0])
})

test('middleware wraps every kind of handler, and cannot hide an outcome', async (t) => {
  const storage = new AsyncLocalStorage<string>()
  const seen: unknown[] = []
  const middleware: Middleware[] = [
    ({ job, kind, input }, next) => {
      seen.push([job, kind, input])
      return storage.run(job, next)
    },
    // This one neither awaits nor returns the outcome.
    ({ job }, next) => void (job === 'skipped' || next()),
  ]
  const named = job('named', { run: (n: number) => nextTurn(n).then(() => storage.getStore()) })
  const broken = job('broken', { run: () => Promise.reject(new Error('no')), onFailure() {} })
  const skipped = job('skipped', { run() {} })
  const many = job('many', { input: z.int(), batch: { size: 1, wait: '1s' }, runBatch() {} })
  const jobs = [named, broken, skipped, many]
  const { clock } = await working(t, { jobs, middleware, defaults: { retry: { attempts: 1 } } })
  assert.equal(await (await named.enqueue(7)).result(), 'named')
  await (await many.enqueue(8)).result()
  await assert.rejects((await skipped.enqueue()).result(), /without calling next/)
  await assert.rejects((await broken.enqueue()).result(), { message: 'no' })
  await clock.advance('1s')
  assert.deepEqual(seen, [
    ['named', 'run', 7],
    ['many', 'batch', [8]],
    ['skipped', 'run', undefined],
    ['broken', 'run', undefined],
    ['broken', 'failure', undefined],
  ])
})

test('retryOn retries the named errors, and others fail at once under their own type', async (t) => {
  const reset = Object.assign(new Error('reset'), { code: 'ECONNRESET' })
  const errors = [
    new RangeError('class'),
    new TypeError('fetch failed', { cause: reset }),
    new RetryAfter('2s'),
    new TypeError('a bug'),
  ]
  const single = job('single', {
    once: memoryStore(),
    run: (at: number) => Promise.reject(errors[at]),
  })
  const batch = job('batch', {
    input: z.int(),
    batch: { size: 1, wait: '1s' },
    runBatch: (items) =>
      Promise.allSettled(items.map(({ input }) => Promise.reject(errors[input]))),
  })
  const defaults = { retry: { after: ['1m'] }, retryOn: [RangeError, 'ECONNRESET'] }
  const { client, clock, thrown } = await working(t, { jobs: [single, batch], defaults })
  for (const one of [single, batch]) {
    const handles = await one.enqueueMany([0, 1, 2, 3])
    await clock.advance('5m')
    const tasks = await Promise.all(handles.map(({ id }) => client.getTask(id)))
    assert.deepEqual(
      tasks.map((task) => `${task.state} ${task.attemptCount} ${task.lastError?.errorType}`),
      ['FAILED 2 RangeError', 'FAILED 2 TypeError', 'FAILED 2 RetryAfter', 'FAILED 1 TypeError'],
    )
  }
  assert.ok(thrown.includes(errors[3]))
})

test('CLIENT-13: a result that cannot be stored completes its job, and is logged once', async (t) => {
  const run = () => ({ rows: [], parse() {} })
  const jobs = [job('plain', { run }), job('once', { run, once: memoryStore() })]
  const { client, said } = await working(t, { jobs })
  for (const one of [...jobs, ...jobs]) {
    const handle = await one.enqueue()
    const message = /has completed, but its result was left out: parse: is a function/
    await assert.rejects(handle.result(), { code: 'INVALID_RESULT', message })
    assert.partialDeepStrictEqual(await client.getTask(handle.id), { attemptCount: 1 })
  }
  assert.equal(said.filter((line) => /^WARNING .* left out/.test(line)).length, 2)
})

test("onFailure reaches every event of a digest, and sees a group's members", async (t) => {
  const [events, members]: [number[], string[]] = [[], []]
  const fail = (): Promise<void> => Promise.reject(new NonRetryableError('no'))
  const digest = job('digest', {
    input: z.int(),
    digest: { wait: '1m' },
    runDigest: fail,
    onFailure(event) {
      if (events.push(event) === 2) throw new Error('no such user')
    },
  })
  const part = job('part', { run: fail })
  const report = job('report', {
    run() {},
    async onFailure(_, __, { awaited }) {
      for await (const { name } of awaited.failures()) members.push(`${name} of ${awaited.total}`)
    },
  })
  const { clock } = await working(t, { jobs: [digest, part, report] })
  for (const event of [1, 2, 3]) await digest.enqueue(event)
  await all([part.with(undefined, { name: 'p' })])
    .next(report.with())
    .enqueue()
  await clock.advance('5m')
  assert.deepEqual([events, members], [[1, 2, 3, 1, 2, 3], ['p of 1']])
})

test("an id of another job is refused, and a handle never gives that job's outcome", async (t) => {
  const { client } = await startShardedCluster(t)
  const [mail, invoice] = [job('mail'), job('invoice')]
  const app = application({ name: 'shop', jobs: [mail, invoice], client })
  const options = { id: 'order-7', ifExists: 'keep' } as const
  await mail.enqueue(undefined, options)
  await mail.enqueue(undefined, options)
  const refusal = { code: 'TASK_EXISTS', message: /mail/ }
  await assert.rejects(invoice.enqueue(undefined, options), refusal)
  await app.declare()
  await assert.rejects(invoice.enqueue(undefined, options), refusal)
  const message = /belongs to the job mail, not to invoice/
  await assert.rejects(invoice.handle('order-7').cancel(), message)
  assert.equal(await mail.handle('order-7').cancel(), true)
  await assert.rejects(invoice.handle('order-7').result(), message)
})

test('a task that only names its job gets the declared policy', async (t) => {
  const input = z.object({ cents: z.int(), at: z.date() })
  const pay = job('pay', {
    input,
    queue: 'money',
    retry: { attempts: 1 },
    run() {},
    onFailure() {},
  })
  const { client } = await working(t, { jobs: [pay], defaults: { timeout: '10m' } })
  const { taskId } = await client.createTask({ worker: { handler: 'pay' }, delayMs: 60_000 })
  assert.partialDeepStrictEqual(await client.getTask(taskId), {
    queue: 'money',
    attemptTimeoutMs: 600_000,
    retry: { maxAttempts: 1 },
    callbacks: [{ worker: { handler: 'pay:failure' } }],
  })
  const { job: declared } = await client.call('GetJob', { jobId: 'pay' })
  const schema = JSON.parse(declared?.declaration?.inputSchema ?? '') as object
  assert.partialDeepStrictEqual(schema, { required: ['cents', 'at'] })
})

test('an old worker gives back what only a new one can read', async (t) => {
  const version = (...kinds: string[]) =>
    job('ship', { input: z.enum(kinds), retry: { attempts: 1 }, run: (kind) => kind })
  const [before, after] = [version('road'), version('road', 'air')]
  const { schedd, client, clock, thrown } = await working(t, { jobs: [before] })
  const next = application({ name: 'shop', jobs: [after], client })
  t.mock.method(console, 'error', () => {})
  await next.declare()
  const handle = await after.enqueue('air')
  await clock.advance('500ms')
  assert.ok(thrown.length > 0)
  await schedd.work(next, { log() {} })
  await clock.advance('5m')
  assert.equal(await handle.result({ timeout: 0 }), 'air')
})

test('the health endpoint follows the worker, and keeps idle connections', async (t) => {
  const [began, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const slow = job('slow', { run: () => (began.resolve(), release.promise) })
  const host = '127.0.0.1'
  const { app, running } = await working(t, { jobs: [slow] }, { health: { port: 0, host } })
  const port = running.healthPort ?? 0
  const ask = async (path: string): Promise<string> => {
    const response = await fetch(`http://${host}:${port}${path}`)
    assert.equal(response.headers.get('keep-alive'), 'timeout=620')
    return `${response.status} ${await response.text()}`
  }
  await slow.enqueue()
  await began.promise
  assert.equal(await ask('/readyz'), '200 {"status":"ready","running":1,"concurrency":10}')
  assert.match(await ask('/'), /^404/)
  await assert.rejects(app.start({ health: { port, host } }), /health: cannot listen .*EADDRINUSE/)
  const stopping = running.stop()
  assert.match(await ask('/readyz'), /^503 {"status":"stopping"/)
  assert.match(await ask('/healthz'), /^200/)
  release.resolve()
  await stopping
  await assert.rejects(ask('/healthz'), /fetch failed/)
})

test('a job with a backlog shows the failure rate of its tasks that ended last', async (t) => {
  const run = (n: number): void => assert.equal(n % 2, 0)
  const resize = job('resize', { queue: 'images', retry: { attempts: 1 }, run })
  const { client, clock } = await working(t, { jobs: [resize] })
  await resize.enqueueMany([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
  await resize.enqueueMany(Array<number>(800).fill(0), { in: '1h' })
  await clock.advance(1_000)
  const stats = (await client.call('ListJobs', {})).jobs.at(-1)?.stats
  assert.deepEqual([stats?.waitingCount, stats?.recentCount, stats?.failureRate], ['800', 10, 0.5])
})
