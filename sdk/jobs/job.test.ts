// Tests the types and declarations of jobs. A failure means that a wrong name, payload or result
// compiles, or a mistaken option passes in silence. The compiler checks `types`: each expected
// error has to occur.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import * as v from 'valibot'
import { z } from 'zod'
import {
  all,
  application,
  chain,
  type Implementation,
  job,
  type JobContext,
  SchedulerClient,
  unchecked,
} from '../index.ts'
import type { DedupeStore } from '../receiver/index.ts'
import { FakeNode } from '../testing/fake-node.ts'

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false

/** Compiles only if the value has exactly this type, so not if it is `any`. */
const is =
  <Expected>() =>
  <Actual>(_value: Actual & (Same<Actual, Expected> extends true ? unknown : never)): void => {}

export async function groupTypes(): Promise<void> {
  const input = z.object({ to: z.string().transform((to) => [to]) })
  const mail = job('mail', { input, run: () => ({ at: new Date(0) }) })
  const count = job('count', {
    async run(_: void, { awaited, start }) {
      for await (const one of awaited.results(mail)) is<string[]>()(one.input.to)
      is<{ at: string }>()(await awaited.result(mail, 'ada'))
      // @ts-expect-error: a job without its input
      await start(mail)
      return awaited.completed
    },
  })
  const mails = all([mail.with({ to: 'ada' }), all([]).next(count.with())])
  is<number>()(await (await mails.next(count.with()).enqueue()).result())
  // @ts-expect-error: the output form
  mail.with({ to: ['ada'] })
  // @ts-expect-error: a member has a name
  mail.with({ to: 'ada' }, { id: 'ada' })
  // @ts-expect-error: an inner group needs a next
  all([mails])

  const digest = job('digest', {
    input,
    digest: { key: ({ to }) => to.join(), wait: '5m' },
    runDigest: (events) => events.flatMap(({ to }) => to),
  })
  is<string[]>()(await (await digest.enqueue({ to: 'ada' })).result())
  const app = application({ name: 'a', jobs: [job('open', { input, digest: { wait: 1 } })] })
  await app.work({ handlers: { open: { runDigest: (events) => events[0]?.to.length } } })
  // @ts-expect-error: the handler of one event
  await app.work({ handlers: { open: { run: () => {} } } })
}

type Json = string | number | boolean | null | Json[] | { [key: string]: Json }

export async function genericTypes(): Promise<void> {
  const ourJob = <S extends z.ZodType, R>(
    input: S,
    run: (input: z.output<S>, context: JobContext) => Promise<R>,
  ) => job('ours', { input, retry: { attempts: 3 }, run })
  const length = ourJob(z.string(), (text) => Promise.resolve(text.length))
  is<number>()(await (await length.enqueue('ada')).result())
  // @ts-expect-error: a wrong payload, also through a factory
  await length.enqueue(1)
  const forward = job('forward', { run: (event: { data: Json }): Json => event.data })
  await forward.enqueue({ data: [{ a: [1] }] })

  const batch = { size: 2, wait: '1s' }
  const settled = job('settled', {
    input: z.int(),
    batch,
    runBatch: (items) => Promise.allSettled(items.map(({ input }) => Promise.resolve(`${input}`))),
  })
  is<string>()(await (await settled.enqueue(1)).result())

  const steps = chain(length.with('ada'), settled.step({ priority: 1 }), length)
  is<number>()(await (await steps.enqueue()).result())
  chain(length.with('ada'), job('none', { run() {} }))
  // @ts-expect-error: a number for a text
  chain(length.with('ada'), length)
  // @ts-expect-error: likewise, in a later step
  chain(length.with('ada'), settled, settled.step())
  // @ts-expect-error: a later step has no input of its own
  chain(length.with('ada'), settled.with(1))
}

export async function types(store: DedupeStore<{ query(sql: string): void }>): Promise<void> {
  const input = z.object({ to: z.string().transform((to) => [to]), n: z.int().default(1) })
  const mail = job('mail', {
    input,
    concurrencyKey: ({ to }) => to.join(),
    once: store,
    run(given, { transaction }) {
      is<{ to: string[]; n: number }>()(given)
      transaction.query('')
      return Promise.resolve({ id: 1, at: new Date(0) })
    },
    onFailure: ({ to }) => is<string[]>()(to),
  })
  is<{ id: number; at: string }>()(await (await mail.enqueue({ to: 'ada' })).result())
  // @ts-expect-error: the output form
  await mail.enqueue({ to: ['ada'] })
  // @ts-expect-error: a misspelt field
  await mail.enqueueMany([{ too: 'ada' }])
  // @ts-expect-error: no input
  await mail.schedule('id', { every: '1h' })

  const output = v.object({ at: v.date() })
  const dated = job('dated', { output, run: () => ({ at: new Date(0) }) })
  is<Date>()((await (await dated.enqueue()).result()).at)
  // @ts-expect-error: a wrong result
  job('wrong', { output, run: () => ({ at: 'now' }) })
  // @ts-expect-error: a handler for another input
  job('wrong', { input, run: (given: { to: number }) => given })
  // @ts-expect-error: a wrong input of the schedule
  job('wrong', { input, cron: '@daily', scheduleInput: { to: 1 }, run() {} })

  const plain = job('plain', { run: ({ n }: { n: number }, { task }) => n > task.priority })
  is<boolean>()(await (await plain.enqueue({ n: 1 })).result())
  // @ts-expect-error: a wrong payload, also without a schema
  await plain.enqueue({ n: '1' })
  // @ts-expect-error: the handler would get a string
  await job('lying', { run: ({ at }: { at: Date }) => at }).enqueue({ at: new Date(0) })

  const batch = { size: 2, wait: '1s' }
  const many = job('many', {
    input: z.int(),
    batch,
    runBatch: (items) => items.map(({ input: n }) => (n > 0 ? `${n}` : new Error('no'))),
  })
  is<string>()(await (await many.enqueue(1)).result())

  const throwing = job('throwing', { run: () => Promise.reject(new Error('no')) })
  const whole = application({ name: 'a', jobs: [mail, dated, plain, many, throwing] })
  await whole.work()
  await application({ name: 'b', jobs: [job('inline', { run() {} })] }).work()
  await whole.jobs.plain.enqueue({ n: 1 })
  // @ts-expect-error: a wrong name
  is<unknown>()(whole.jobs.plane)

  const far = job('far', { input: unchecked<{ id: number }>(), output, hasFailureHandler: true })
  const app = application({ name: 'c', jobs: [plain, far] })
  const handlers: Implementation<typeof far> = {
    run: ({ id }) => ({ at: new Date(id) }),
    onFailure: ({ id }) => is<number>()(id),
  }
  await app.work({ handlers: { far: handlers } })
  await app.work({ handlers: { far: 'elsewhere' } })
  // @ts-expect-error: a job without an implementation
  await app.work()
  // @ts-expect-error: likewise
  await app.work({ handlers: {} })
  // @ts-expect-error: no failure handler
  await app.work({ handlers: { far: { run: handlers.run } } })
  // @ts-expect-error: a wrong name
  await app.work({ handlers: { far: handlers, fra: handlers } })
  // @ts-expect-error: a wrong result
  await app.work({ handlers: { far: { ...handlers, run: () => ({ at: 1 }) } } })
}

test('a mistake in a declaration is refused at once, by its field', () => {
  const refusals: [object, RegExp][] = [
    [{ retries: 3 }, /a\.retries: is not a field/],
    [{ retry: { attempts: 0 } }, /a\.retry\.attempts: must not be 0: give 1/],
    [{ retryOn: TypeError }, /a\.retryOn: is one class/],
    [{ callbacks: [{ events: ['dead'] }] }, /a\.callbacks\[0\]\.events\[0\]: /],
    [{ timeout: 'soon' }, /a\.timeout: /],
    [{ retry: { after: ['1d', '3 fortnights'] } }, /a\.retry\.after\[1\]: /],
    [{ input: { to: 'string' } }, /a\.input: is not a Standard Schema/],
    [{ monthly: { day: 31 } }, /monthly\.shortMonths: is required/],
    [{ monthly: { day: 1, at: '25:00' } }, /monthly\.at: /],
    [{ cron: '@daily', every: '1h' }, /exactly one/],
    [{ cron: '@daily', rrule: 'FREQ=DAILY' }, /exactly one/],
    [{ cron: '@daily', catchup: 'some' }, /a\.catchup: /],
    [{ timeZone: 'Europe/Berlin' }, /exactly one/],
    [
      { timeout: '30s', batch: { size: 2, wait: '1m' } },
      /a\.batch\.wait: counts towards the timeout/,
    ],
  ]
  for (const [options, message] of refusals) assert.throws(() => job('a', options), message)
  for (const name of ['', 'two words', 'a:failure']) assert.throws(() => job(name), /name: /)
})

/** A call that should have been refused must not reach a cluster that runs on this machine. */
async function connectToFakeNode(t: TestContext): Promise<SchedulerClient> {
  const node = await new FakeNode().start()
  const client = new SchedulerClient({ endpoints: [node.address] })
  t.after(() => {
    client.close()
    node.stop()
  })
  return client
}

test("BullMQ's name for an option is refused with ours", async (t) => {
  const [mail, client] = [job('mail'), await connectToFakeNode(t)]
  const create = (options: object) => application({ name: 'a', jobs: [mail], client, ...options })
  create({})
  for (const [call, message] of [
    [() => job('a', { attempts: 3 } as object), /a\.attempts: .*retry: { attempts/],
    [() => job('a', { retry: { backoff: 1 } as object }), /retry\.backoff: .*minBackoff/],
    [() => mail.toTask(undefined, { jobId: 'a' } as object), /jobId: .*pass id/],
    [() => mail.toTask(undefined, { delay: 1 } as object), /delay: .*in: '5s'/],
    [() => mail.schedule('a', { pattern: '@daily' } as object), /pattern: .*write cron/],
    [() => create({ defaults: { removeOnComplete: true } }), /removeOnComplete: .*retention/],
    [() => create({ queues: { q: { limiter: {} } } }), /queues\.q\.limiter: .*perSecond/],
    [() => create({ connection: {} }), /connection: .*endpoints/],
    [() => create({}).start({ lockDuration: 1 } as never), /lockDuration: .*leaseTtl/],
  ] as const) {
    await assert.rejects(async () => await call(), message)
  }
})

test('a filter that would select other tasks than were meant is refused', async (t) => {
  const client = await connectToFakeNode(t)
  const app = application({ name: 'a', jobs: [job('mail', { queue: 'mail' })], client })
  assert.throws(() => app.queue('mial'), /mial is not a queue of a; these are: mail/)
  for (const [filter, message] of [
    [{ states: ['delayed'] }, /write 'pending' and 'retrying'/],
    [{ states: ['complete'] }, /states\[0\]: .* is not known/],
    [{ states: ['pending'] }, /delete\(\) does not affect pending tasks/],
    [{ states: [] }, /says nothing/],
    [{ states: undefined }, /says nothing/],
    [{ labelSelector: undefined }, /says nothing/],
    [{ queues: ['other'] }, /queues: is not a field/],
  ] as const) {
    await assert.rejects(app.queue('mail').delete(filter as object), message)
  }
})

test('a job belongs to one application, under a name of its own', async () => {
  const one = job('a')
  await assert.rejects(one.enqueue(), /a belongs to no application/)
  assert.throws(() => application({ name: 'x', jobs: [one, job('a')] }), /two named a/)
  application({ name: 'x', jobs: [one] })
  assert.throws(() => application({ name: 'y', jobs: [one] }), /belongs to x already/)
})

test("the options of one job replace the declaration's, and keep its failure handler", async () => {
  const mail = job('mail', { priority: 1, timeout: '1m', atMostOnce: true, onFailure() {} })
  const callbacks = [{ events: ['SUCCESS'], worker: { handler: 'next' } }] as const
  const task = await mail.toTask(undefined, { priority: 0, timeout: undefined, callbacks })
  const { priority, attemptTimeoutMs, deliveryGuarantee } = task
  assert.deepEqual([priority, attemptTimeoutMs, deliveryGuarantee], [0, 60_000, 'AT_MOST_ONCE'])
  const handlers = task.callbacks?.map(({ worker }) => worker?.handler)
  assert.deepEqual(handlers, ['next', 'mail:failure'])
  await assert.rejects(mail.toTask(undefined, { delay: '1h' } as never), /delay: is not a field/)
  await assert.rejects(mail.toTask(undefined, { in: '1h', at: new Date(0) }), /two times/)
})

test("a call adds to the job's labels, and can switch off atMostOnce", async () => {
  const mail = job('mail', { labels: { a: '1', b: '1' }, atMostOnce: true, retry: { after: [] } })
  const task = await mail.toTask(undefined, { labels: { b: '2' }, atMostOnce: false })
  assert.deepEqual([task.labels, task.deliveryGuarantee], [{ a: '1', b: '2' }, 'AT_LEAST_ONCE'])
  assert.equal(task.retry?.maxAttempts, 1)
  assert.deepEqual((await mail.toTask()).labels, { a: '1', b: '1' })
})

test('nested options are written like the others, or as in the plain client', async () => {
  const worker = { handler: 'next' }
  const plain = {
    dedupe: { key: 'a-b', windowMs: 60_000, onConflict: 'RETURN_EXISTING' },
    jitter: { maxMs: 30_000 },
    callbacks: [{ events: ['DEAD_LETTER'], worker }],
    retry: { rules: [{ kinds: ['TIMEOUT'], action: 'RETRY', backoffMs: 2_000 }] },
  } as const
  const mail = job('mail')
  const task = await mail.toTask(undefined, {
    dedupe: { key: 'a-b', window: '1m', onConflict: 'return-existing' },
    jitter: '30s',
    callbacks: [{ events: ['dead-letter'], worker }],
    retry: { rules: [{ kinds: ['timeout'], action: 'retry', backoff: '2s' }] },
  })
  assert.partialDeepStrictEqual(task, plain)
  assert.deepEqual(task, await mail.toTask(undefined, plain))
  const dedupe = { key: 'a', window: '1m', windowMs: 1 }
  await assert.rejects(mail.toTask(undefined, { dedupe }), /dedupe\.window: and windowMs/)

  const retention = { maxAge: '1h', maxAgeByState: { completed: '1m' } }
  const settings = { timeout: '1s', retry: { after: [] }, retention }
  const app = application({ name: 'a', jobs: [], queues: { mail: settings } })
  assert.deepEqual(app['declarable'].queues['mail'], {
    attemptTimeoutMs: 1_000,
    retry: { maxAttempts: 1, waitsMs: [] },
    retention: { maxAgeMs: 3_600_000, maxAgeMsByState: { COMPLETED: 60_000 } },
  })
})

test("a job's own option replaces the application's default, but labels are merged", async () => {
  const own = job('own', { retry: { after: ['1s'] }, labels: { b: '2' }, timeout: undefined })
  const defaults = { queue: 'q', retry: { attempts: 9 }, labels: { a: '1' }, timeout: '1m' }
  application({ name: 'a', jobs: [own], defaults })
  const { retry, labels, attemptTimeoutMs } = await own.toTask()
  assert.deepEqual([own.queue, attemptTimeoutMs], ['q', 60_000])
  assert.deepEqual([retry, labels], [{ waitsMs: [1_000] }, { a: '1', b: '2' }])
})

test('an invalid chain is refused before anything is sent', () => {
  const [plain, keyed] = [job('plain'), job('keyed', { concurrencyKey: () => 'a' })]
  assert.throws(() => chain(plain as never, plain), /steps\[0\]: needs its input/)
  assert.throws(() => chain(plain.with(), plain.with() as never), /steps\[1\]: gets its input/)
  assert.throws(() => chain(plain.with(), plain.step({ name: 'a' }), plain), /steps\[1\]\.name/)
  assert.throws(() => chain(plain.with(), keyed), /computes its concurrency key/)
})

test('an invalid group or digest is refused before anything is sent', async () => {
  const [plain, digest] = [job('plain'), job('digest', { digest: { wait: '1m' } })]
  assert.throws(() => all([], { tolerate: 0.1 }), /tolerate/)
  assert.throws(() => plain.with(undefined, { ifExists: 'keep' }), /needs a name/)
  await assert.rejects(
    all([])
      .next(plain.with(undefined, { name: 'a' }))
      .enqueue(),
    /takes an id/,
  )
  assert.throws(() => digest.with(), /cannot be in a group/)
  await assert.rejects(digest.toTask(undefined, { in: '1h' }), /cannot take the option in/)
  assert.throws(() => job('both', { digest: { wait: '1m' }, every: '1h' }), /or a schedule/)
})
