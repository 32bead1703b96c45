// Tests groups and digests of jobs. A failure means that a group of jobs loses a member, runs one
// twice or ends too soon, or a digest does so with an event. The conformance suite has the common
// cases.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { z } from 'zod'
import { all, application, type Job, job, type JobContext, NonRetryableError } from '#sdk'
import { memoryStore } from '#sdk/receiver'
import { app as url, startShardedCluster } from './testing/recorded-cluster.ts'

/** `echo` fails for a text that begins with `!`, and `join` lists the results of `echo`. */
async function working(t: TestContext, ...more: Job[]) {
  const cluster = await startShardedCluster(t)
  const ran: string[] = []
  const failures: string[] = []
  const echo = job('echo', {
    run(text: string) {
      ran.push(text)
      if (text.startsWith('!')) throw new NonRetryableError(text)
      return text
    },
  })
  const join = job('join', {
    async run(_: void, { awaited }) {
      const texts: string[] = []
      for await (const { result } of awaited.results(echo)) texts.push(result)
      return texts
    },
    onFailure: (_, { endReason, message }) => failures.push(`${endReason}: ${message}`),
  })
  let body: (context: JobContext<unknown>) => unknown = () => {}
  const retry = { after: ['1m'] }
  const parent = job('parent', { retry, once: memoryStore(), run: (_: void, own) => body(own) })
  const app = application({ name: 'shop', jobs: [echo, join, parent, ...more] })
  await cluster.schedd.work(app, { log() {}, onHandlerError() {}, concurrency: 200 })
  /** Gives the handler two attempts. */
  const inHandler = async (run: typeof body): Promise<unknown> => {
    body = run
    const handle = await parent.enqueue()
    await cluster.clock.advance('5m')
    return await handle.result({ timeout: 0 })
  }
  const echoes = (...texts: string[]) => texts.map((text) => echo.with(text))
  return { ...cluster, ran, failures, echo, echoes, join, inHandler }
}

test('a producer that broke off starts over, and nothing runs twice or too soon', async (t) => {
  const { echo, echoes, join, ran, clock } = await working(t)
  const texts = Array.from({ length: 1_100 }, (_, at) => `t${at}`)
  function* broken() {
    yield* echoes(...texts.slice(0, 1_050))
    throw new Error('the cursor is gone')
  }
  const options = { id: 'night', ifExists: 'keep' } as const
  const first = all(broken()).next(join.with())
  await assert.rejects(first.enqueue(options), /cursor is gone/)
  await assert.rejects(first.enqueue(options), /were read before/)
  await clock.advance('1m')
  const open = { completedCount: 1_050, sealed: false }
  assert.partialDeepStrictEqual(await join.handle('night').progress(), open)
  const again = (some: string[]) => all(some.map((text) => echo.with(text))).next(join.with())
  await assert.rejects(again(texts.slice(1)).enqueue(options), /children\["#0"\]\.name: /)
  await assert.rejects(again(texts).enqueue({ id: 'night' }), { code: 'TASK_EXISTS' })
  assert.deepEqual(await (await again(texts).enqueue(options)).result(), texts)
  await again(['late']).enqueue(options)
  assert.deepEqual(ran.toSorted(), texts.toSorted())
})

test('a job that has reported progress, but started nothing yet, has no counts', async (t) => {
  const { client } = await startShardedCluster(t)
  const prepare = job('prepare', { run: (text: string) => text })
  application({ name: 'shop', jobs: [prepare], client })
  const handle = await prepare.enqueue('a')
  const poll = { workerId: 'w', queues: ['default'], wait: { seconds: 5 } }
  const [assignment] = (await client.call('LeaseTasks', poll)).assignments
  const report = { taskId: handle.id, leaseToken: assignment?.attempt?.leaseToken ?? '' }
  await client.call('HeartbeatTask', { report, progress: { done: 1, total: 2 } })
  // With counts of zero, a program that waits until no child is unfinished would stop now.
  assert.equal(await handle.progress(), undefined)
  assert.deepEqual(await handle.reportedProgress(), { done: 1, total: 2, message: '' })
  await client.call('CompleteTask', { report })
})

test('large members are split by size, and a truncated result is not read', async (t) => {
  const { echo, join } = await working(t)
  const members = Array.from({ length: 24 }, () => echo.with('x'.repeat(200_000)))
  const handle = await all(members).next(join.with()).enqueue()
  await assert.rejects(handle.result(), { errorType: 'InvalidResult', message: /"#0" is trunc/ })
  assert.equal((await handle.progress())?.completedCount, 24)
})

test('both failures of a wait reach onFailure, and an empty group runs', async (t) => {
  const { echoes, join, failures, clock } = await working(t)
  assert.deepEqual(await (await all([]).next(join.with()).enqueue()).result(), [])
  await all(echoes('a', '!b', '!c'), { tolerate: 1 })
    .next(join.with())
    .enqueue()
  const unserved = job('unserved').with()
  await all([unserved], { timeout: '1h' }).next(join.with()).enqueue()
  await clock.advance('2h')
  assert.match(failures.join(), /^DEPENDENCY_FAILED: 2 of 3 .*WAIT_TIMEOUT: .* 1 of 1 /)
})

test('a retried handler keeps a named group, and notices unnamed ones that swapped', async (t) => {
  const { echoes, join, inHandler, ran } = await working(t)
  const twice = (name?: string) =>
    inHandler(async ({ start, attemptNumber }) => {
      await start(all(echoes(`${name} ${attemptNumber}`)).next(join.with(undefined, { name })))
      if (attemptNumber === 1) throw new Error('crash')
      return 'done'
    })
  assert.equal(await twice('sum'), 'done')
  await assert.rejects(twice(), { errorType: 'InvalidGroup', endReason: 'PERMANENT_ERROR' })
  assert.deepEqual(ran, ['sum 1', 'undefined 1'])
})

test('a start counts although it is not awaited, or its error is caught', async (t) => {
  const { echo, echoes, inHandler, ran } = await working(t)
  await inHandler(({ start }) => void echoes('same', 'same').map(start))
  assert.deepEqual(ran, ['same', 'same'])
  const unfit = echo.with(new Set() as never)
  await assert.rejects(
    inHandler(({ start }) => start(unfit).catch(() => {})),
    /does not fit/,
  )
  const mixed = inHandler(async ({ start }) => {
    await start(all(echoes('a')))
    await start(all(echoes('b'), { tolerate: 'all' }))
  })
  await assert.rejects(mixed, { errorType: 'InvalidGroup', message: /one tolerate/ })
})

test('each job of a batch lasts as long as its own children', async (t) => {
  const split = job('split', {
    input: z.string(),
    batch: { size: 2, wait: '10s' },
    runBatch: (items): undefined[] =>
      items.map((one) => void one.context.start(echo.with(one.input))),
  })
  const { echo } = await working(t, split)
  const [good, bad] = await split.enqueueMany(['a', '!b'])
  await good?.result()
  await assert.rejects(async () => await bad?.result(), { endReason: 'DEPENDENCY_FAILED' })
})

test('the plain client fills an open group over several calls', async (t) => {
  const { client, clock, calls } = await startShardedCluster(t)
  const task = { webhook: url }
  const children = [{ name: 'a', task }]
  const { taskId } = await client.groups.create({ task, children, leaveOpen: true })
  await client.groups.add(taskId, [...children, { name: 'b', task, children }])
  await clock.advance('1m')
  assert.equal(calls.length, 3)
  await client.groups.seal(taskId)
  await clock.advance('1m')
  assert.equal(calls[3]?.id, taskId)
})

test('a digest waits, and fails whole: onFailure gets each event', async (t) => {
  const [seen, failed]: [unknown[], unknown[]] = [[], []]
  const notify = job('notify', {
    input: z.date(),
    digest: { wait: '5m' },
    runDigest(events) {
      seen.push(events)
      throw new NonRetryableError('down')
    },
    onFailure: (event) => failed.push(event),
  })
  const { clock } = await working(t, notify)
  const events = [new Date(1), new Date(1), new Date(2)]
  await notify.enqueueMany(events)
  await clock.advance('299s')
  assert.equal(seen.length, 0)
  await clock.advance('2s')
  assert.deepEqual([seen, failed], [[events], events])
})

test('refusal: a name comes twice in one try', async (t) => {
  const { echo, echoes, join, inHandler } = await working(t)
  const groups = echoes('a', 'b').map((one) => all([one]).next(join.with(undefined, { name: 'r' })))
  const reminders = [1, 2].map((ms) => echo.with('a', { name: 'r', in: ms }))
  const message = /children\["r"\]\.name/
  for (const members of [groups, reminders]) {
    const twice = inHandler(async ({ start }) => {
      for (const member of members) await start(member)
    })
    await assert.rejects(twice, { errorType: 'InvalidGroup', message })
  }
  await assert.rejects(all(groups).next(join.with()).enqueue(), { message })
})

test('refusal: a named group has moved to another unnamed one', async (t) => {
  const { echoes, join, inHandler } = await working(t)
  const moved = inHandler(async ({ start, attemptNumber }) => {
    const inner = all(echoes(`${attemptNumber}`)).next(join.with(undefined, { name: 'r' }))
    await start(all([inner]).next(join.with()))
    if (attemptNumber === 1) throw new Error('crash')
  })
  await assert.rejects(moved, { errorType: 'InvalidGroup' })
})

test('refusal: a start is retried only if it can become valid', async (t) => {
  const { join, inHandler } = await working(t)
  const never = inHandler(({ start }) =>
    start(all([]).next(join.with(undefined, { after: ['a'] }))),
  )
  await assert.rejects(never, { errorType: 'InvalidGroup' })
  const early = { name: 'a', task: { webhook: url, queue: 'missing' } }
  const later = inHandler(({ start }) => start(early).catch(() => start(early)))
  await assert.rejects(later, { attemptCount: 2, message: /no queue missing/ })
})

test('refusal: a mistyped after is shown', async (t) => {
  const { echo, join } = await working(t)
  const group = all([echo.with('a', { after: ['odrers'] })]).next(join.with())
  await assert.rejects(group.enqueue(), /"odrers"/)
})

test('refusal: an empty digest key names its job', async () => {
  const notify = job('notify', { digest: { key: () => '', wait: '5m' }, runDigest() {} })
  await assert.rejects(notify.toTask(undefined), /digest\.key: .*notify/)
})
