// Tests the SDK's worker against a fake gateway. A failure means that it continues a task that has
// passed to another worker, loses a result, or exceeds its concurrency.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test, type TestContext } from 'node:test'
import { status } from '@grpc/grpc-js'
import { statusObject } from '../../proto/index.ts'
import {
  application,
  AttemptAborted,
  job,
  NonRetryableError,
  RetryAfter,
  SchedulerClient,
  Snooze,
  Worker,
} from '../index.ts'
import { LeaseDeadline } from './lease-deadline.ts'
import { methodOf } from '../calls/methods.ts'
import { FakeNode, Refusal } from '../testing/fake-node.ts'
import { type ScriptedStream, until } from '../testing/scripted-stream.ts'
import { overdueAfterMs } from './worker-attempt.ts'
import type { WorkerContext, WorkerHealth, WorkerOptions, WorkerTask } from './worker-types.ts'

interface Fixture {
  readonly gateway: FakeNode
  readonly worker: Worker
  readonly stream: ScriptedStream
}

type Handler = (task: WorkerTask, context: WorkerContext) => unknown

async function start(
  t: TestContext,
  mail: Handler,
  options: Partial<WorkerOptions> & { readonly ttlMs?: number } = {},
): Promise<Fixture> {
  const { ttlMs, ...rest } = options
  const gateway = await new FakeNode({ leaseTtlMs: ttlMs }).start()
  const endpoints = [gateway.address]
  const worker = new Worker({ handlers: { mail }, concurrency: 2, ...rest, endpoints } as never)
  t.after(async () => {
    await worker.stop({ deadlineMs: 0 })
    gateway.stop()
  })
  const started = worker.start()
  const stream = await gateway.stream(0)
  stream.welcome()
  await started
  return { gateway, worker, stream }
}

const json = (value: unknown): object => ({
  payload: Buffer.from(JSON.stringify(value)),
  contentType: 'application/json',
})

/** Creates a handler that records its contexts and runs until the test ends it. */
function held(): { handler: Handler; contexts: WorkerContext[]; end: (result: unknown) => void } {
  const { promise, resolve } = Promise.withResolvers<unknown>()
  const contexts: WorkerContext[] = []
  const handler: Handler = (_, context) => {
    contexts.push(context)
    return promise
  }
  return { handler, contexts, end: resolve }
}

test("a handler's exception is logged with its stack, or goes to the hook", async (t) => {
  const logged = t.mock.method(console, 'error', () => {})
  const bug = new TypeError('a bug', { cause: new RangeError('its cause') })
  const mail: Handler = ({ taskId }) => Promise.reject(taskId === 'a' ? bug : new Snooze(5_000))
  const heard: unknown[] = []
  const onHandlerError = (...told: unknown[]): never => {
    heard.push(told)
    throw new Error('the tracker is down')
  }
  for (const options of [{}, { onHandlerError }]) {
    const { stream } = await start(t, mail, options)
    for (const id of ['a', 'snoozed']) stream.assign(id, json({}))
    await until(() => stream.reports('a').length > 0 && stream.reports('snoozed').length > 0)
    assert.match(stream.reports('a')[0]?.failed?.stack ?? '', /a bug[^]*Caused by: RangeError/)
  }
  const [first, second, ...others] = logged.mock.calls.map((call) => call.arguments)
  assert.deepEqual(first, ['schedd worker: attempt 1 of task a failed in handler "mail":', bug])
  assert.match(String(second), /onHandlerError has failed/)
  assert.deepEqual(others, [])
  assert.partialDeepStrictEqual(heard, [[bug, { taskId: 'a', handler: 'mail' }]])
})

test('a handler gets the decoded payload, and its return value becomes the result', async (t) => {
  const seen: unknown[] = []
  const { stream } = await start(t, ({ payload }) => {
    seen.push(payload)
    return { sent: true }
  })
  assert.deepEqual(stream.hello?.handlers, ['mail'])
  stream.assign('a', json({ to: 'x' }))
  stream.assign('b', { payload: Buffer.from('hi'), contentType: 'text/plain; charset=utf-8' })
  await until(() => stream.reports('a').length > 0 && stream.reports('b').length > 0)
  assert.deepEqual(seen, [{ to: 'x' }, 'hi'])
  const { completed } = stream.reports('a')[0] ?? {}
  assert.equal(Buffer.from(completed?.data ?? []).toString(), '{"sent":true}')
  assert.equal(completed?.contentType, 'application/json')
})

test('the class of a thrown error decides between a retry, a snooze and a permanent failure', async (t) => {
  const thrown: Record<string, () => unknown> = {
    plain: () => new TypeError('x is no y'),
    later: () => new RetryAfter(90_000, 'busy'),
    never: () => new NonRetryableError('no such customer'),
    snooze: () => new Snooze(5_000),
    nonsense: () => new RetryAfter(Number.NaN),
  }
  const { stream } = await start(t, ({ taskId }) => {
    throw thrown[taskId]?.()
  })
  for (const id of Object.keys(thrown)) {
    stream.assign(id)
    await until(() => stream.reports(id).length > 0)
  }
  stream.assign('garbled', { payload: Buffer.from('{'), contentType: 'application/json' })
  await until(() => stream.reports('garbled').length > 0)
  const failure = (id: string): unknown[] => {
    const { failed } = stream.reports(id)[0] ?? {}
    return [failed?.errorType, failed?.permanent, Number(failed?.retryAfter?.seconds ?? 0)]
  }
  assert.deepEqual(failure('plain'), ['TypeError', false, 0])
  assert.deepEqual(failure('later'), ['RetryAfter', false, 90])
  assert.deepEqual(failure('never'), ['NonRetryableError', true, 0])
  assert.deepEqual(failure('garbled'), ['NonRetryableError', true, 0])
  assert.deepEqual(failure('nonsense'), ['SchedulerError', false, 0])
  assert.equal(Number(stream.reports('snooze')[0]?.snoozed?.delay?.seconds), 5)
})

test('a task completes even if its result must be truncated or omitted (CLIENT-13)', async (t) => {
  const cycle: Record<string, unknown> = {}
  cycle['self'] = cycle
  const endless = new ReadableStream({ pull: (into) => into.enqueue(Buffer.alloc(40_000, 'y')) })
  const throwing = {
    toJSON: () => {
      throw new Error('not now')
    },
  }
  const returned: Record<string, readonly [result: unknown, data: RegExp, truncated: boolean]> = {
    nothing: [undefined, /^$/, false],
    bigint: [{ rows: 12n }, /^{"rows":12}$/, false],
    cycle: [cycle, /left out: .*circular/, true],
    function: [() => 1, /left out: a function/, true],
    symbol: [Symbol('x'), /left out: a symbol/, true],
    set: [{ ids: new Set([1]) }, /left out: ids is of the class Set/, true],
    throwing: [throwing, /left out: not now/, true],
    long: ['ä'.repeat(40_000), /^ä{32768}$/, true],
    json: [['x'.repeat(70_000)], /^\["x{65534}$/, true],
    bytes: [new Uint16Array([0x4141]), /^AA$/, false],
    answer: [Response.json({ ok: 1 }, { status: 500 }), /^{"ok":1}$/, false],
    endless: [endless, /^y{65536}$/, true],
  }
  const { stream } = await start(t, ({ taskId }) => returned[taskId]?.[0])
  for (const [id, [, data, truncated]] of Object.entries(returned)) {
    stream.assign(id)
    await until(() => stream.reports(id).length > 0)
    const [{ completed } = {}, ...more] = stream.reports(id)
    assert.equal(more.length, 0)
    assert.match(Buffer.from(completed?.data ?? []).toString(), data, id)
    assert.equal(completed?.truncated, truncated, id)
  }
})

test('a success whose result the node refuses is reported again without it (CLIENT-13)', async (t) => {
  const { stream } = await start(t, () => 'x', { onError: () => {} })
  stream.refusal = { code: 3, message: 'completed.data: is odd', details: [] }
  stream.assign('a')
  await until(() => stream.reports('a').length === 2)
  const [first, second] = stream.reports('a')
  assert.equal(Buffer.from(first?.completed?.data ?? []).toString(), 'x')
  assert.match(Buffer.from(second?.completed?.data ?? []).toString(), /left out: .*is odd/)
  await until(() => stream.credits === 3)
})

test('a wait that is too long is shortened to the maximum, and logged (CLIENT-20)', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const decline = (): never => {
    throw new RetryAfter(400 * 86_400_000, 'declined')
  }
  const { stream } = await start(t, decline, { onHandlerError: () => {} })
  stream.refusal = { code: 3, message: 'failed.retry_after: must be 0s to 31622400s', details: [] }
  stream.assign('a')
  await until(() => stream.reports('a').length === 2)
  const failed = stream.reports('a')[1]?.failed
  assert.deepEqual([failed?.retryAfter?.seconds, failed?.errorType], ['31622400', 'RetryAfter'])
  assert.match(failed?.message ?? '', /^declined \(its retry waits 366 days/)
  assert.match(String(warn.mock.calls[0]?.arguments), /task a was refused .* waits 366 days/)
})

test('an outcome that a node fails to record is reported again unchanged (CLIENT-12)', async (t) => {
  const { stream } = await start(t, () => 'x')
  stream.refusal = { code: 13, message: 'internal error: a disk is odd', details: [] }
  stream.assign('a')
  await until(() => stream.reports('a').length === 2)
  const results = stream.reports('a').map(({ completed }) => String(completed?.data))
  assert.deepEqual(results, ['x', 'x'])
  await until(() => stream.credits === 3)
})

test('a worker with a single handler also runs tasks that name none', async (t) => {
  const { stream } = await start(t, () => 'by mail')
  stream.assign('a', { target: { worker: { handler: '' } } })
  await until(() => stream.reports('a').length > 0)
  assert.equal(Buffer.from(stream.reports('a')[0]?.completed?.data ?? []).toString(), 'by mail')
})

test('a worker reconnects with growing pauses, however long it was connected', async (t) => {
  let reportCount = 0
  const { gateway, worker } = await start(t, () => {}, { onError: () => (reportCount += 1) })
  // Simulate a stream that has been open for many hours.
  worker['welcomedMs'] = Number.NEGATIVE_INFINITY
  gateway.stop()
  // The reconnection backoff grows with this count.
  await until(() => worker['failures'] >= 5)
  assert.equal(reportCount, 1)
})

/** Starts an application with two pools of one slot, and with a health endpoint. */
async function startApplication(t: TestContext, run: () => unknown) {
  const gateway = await new FakeNode().start()
  const jobs = [job('mail', { run }), job('other', { run })]
  const app = application({ name: 'shop', jobs, client: { endpoints: [gateway.address] } })
  const codes: string[] = []
  const starting = app.start({
    declare: false,
    concurrency: 1,
    jobConcurrency: { other: 1 },
    health: { port: 0, host: '127.0.0.1' },
    onError: ({ code }) => void codes.push(code),
  })
  const findStreams = (at: number) => Promise.all([gateway.stream(at), gateway.stream(at + 1)])
  const streams = await findStreams(0)
  for (const stream of streams) stream.welcome()
  const running = await starting
  t.after(async () => {
    await running.stop({ deadlineMs: 0, graceMs: 0 })
    app.close()
    gateway.stop()
  })
  const ask = async (path: string): Promise<string> => {
    const response = await fetch(`http://127.0.0.1:${running.healthPort}${path}`)
    return `${response.status} ${((await response.json()) as WorkerHealth).status}`
  }
  const probe = async () => [await ask('/healthz'), await ask('/readyz')]
  return { streams, findStreams, codes, probe }
}

test('a disconnected application is alive but not ready, and reports each outage once', async (t) => {
  const { streams, findStreams, codes, probe } = await startApplication(t, () => {})
  for (const stream of streams) stream.cut()
  for (const stream of await findStreams(2)) stream.cut()
  for (const stream of await findStreams(4)) stream.refuse(status.UNAUTHENTICATED)
  const last = await findStreams(6)
  assert.deepEqual(await probe(), ['200 disconnected', '503 disconnected'])
  assert.deepEqual(codes, ['UNAVAILABLE', 'UNAUTHENTICATED'])
  for (const stream of last) stream.welcome()
  await until(() => last.every(({ credits }) => credits > 0))
  assert.deepEqual(await probe(), ['200 ready', '200 ready'])
  for (const stream of last) stream.cut()
  for (const stream of await findStreams(8)) stream.welcome()
  assert.deepEqual(codes, ['UNAVAILABLE', 'UNAUTHENTICATED', 'UNAVAILABLE'])
})

test('an application is stuck while handlers that ignore their signal fill a pool', async (t) => {
  const { handler, contexts, end } = held()
  const { streams, probe } = await startApplication(t, handler as () => unknown)
  const stream = streams.find(({ hello }) => hello?.handlers.includes('mail'))
  assert.ok(stream)
  stream.assign('a')
  await until(() => contexts.length === 1)
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const revocation = { taskId: 'a', leaseToken: '7', reason: 'REVOCATION_REASON_CANCELLED' }
  stream.send({ revocation })
  await until(() => contexts[0]?.signal.aborted === true)
  t.mock.timers.tick(overdueAfterMs)
  t.mock.timers.reset()
  assert.deepEqual(await probe(), ['503 stuck', '503 stuck'])
  end(undefined)
  await until(() => stream.credits === 2)
  assert.deepEqual(await probe(), ['200 ready', '200 ready'])
})

test('a closed connection suggests TLS only until a node has answered', async (t) => {
  const gateway = await new FakeNode().start()
  const closing = createServer((socket) => socket.once('data', () => socket.resetAndDestroy()))
  await once(closing.listen(0, '127.0.0.1'), 'listening')
  const address = `127.0.0.1:${(closing.address() as AddressInfo).port}`
  const client = new SchedulerClient({ endpoints: [address, gateway.address] })
  t.after(() => {
    client.close()
    closing.close()
    gateway.stop()
  })
  const callClosingNode = () =>
    client.calls.cluster['connection'](address).unary(
      methodOf('GetShardMap'),
      {},
      { timeoutMs: 5_000 },
    )
  await assert.rejects(callClosingNode(), /closed the connection.*If the node uses TLS/)
  await assert.rejects(client.getTask('a'), { code: 'UNIMPLEMENTED' })
  await assert.rejects(callClosingNode(), /closed the connection, as a node does while it stops$/)
})

test('a worker asks for as many tasks as its concurrency allows (CLIENT-11)', async (t) => {
  const { handler, contexts, end } = held()
  const { stream } = await start(t, handler)
  await until(() => stream.credits === 2)
  for (const id of ['a', 'b', 'c']) stream.assign(id)
  // The worker releases the task that exceeds its capacity.
  await until(() => stream.reports('c').length > 0)
  assert.ok(stream.reports('c')[0]?.released)
  assert.equal(contexts.length, 2)
  assert.equal(stream.credits, 2)
  end(undefined)
  await until(() => stream.credits === 4)
})

test('the handler of a cancelled task gets the reason, and its outcome is reported without an error', async (t) => {
  const { handler, contexts, end } = held()
  const errors: Error[] = []
  const { stream } = await start(t, handler, { onError: (error) => void errors.push(error) })
  assert.ok(stream.hello?.reportsStops)
  stream.assign('a')
  await until(() => contexts.length === 1)
  const revocation = { taskId: 'a', leaseToken: '7', reason: 'REVOCATION_REASON_CANCELLED' }
  stream.send({ revocation })
  await until(() => contexts[0]?.signal.aborted === true)
  const reason: unknown = contexts[0]?.signal.reason
  assert.ok(reason instanceof AttemptAborted)
  assert.equal(reason.cause, 'CANCELLED')
  assert.equal(stream.reports('a').length, 0)
  stream.refusal = statusObject(new Refusal(9, 'STALE_LEASE', { tryAgain: 'no' }).rich)
  end(undefined)
  await until(() => stream.credits === 3)
  assert.deepEqual([stream.reports('a').length, errors], [1, []])
})

test('the handler of a replaced run is aborted, and its success is still reported', async (t) => {
  const { handler, contexts, end } = held()
  const { stream } = await start(t, handler)
  stream.assign('a')
  await until(() => contexts.length === 1)
  const revocation = { taskId: 'a', leaseToken: '7', reason: 'REVOCATION_REASON_REPLACED' }
  stream.send({ revocation })
  await until(() => contexts[0]?.signal.aborted === true)
  end(undefined)
  await until(() => stream.reports('a').length > 0)
  assert.ok(stream.reports('a')[0]?.completed)
})

test('a worker gives up a lease before it expires, counting from the last renewal (CLIENT-10)', () => {
  const trust = new LeaseDeadline()
  assert.ok(trust.leftMs(0) <= 0)
  trust.renewed(1_000, 10_000)
  assert.equal(trust.leftMs(1_000), 9_000)
  // A reply that arrives out of order must not shorten the lease.
  trust.renewed(500, 10_000)
  assert.equal(trust.leftMs(9_999), 1)
  trust.renewed(2_000, 1_000)
  assert.ok(trust.leftMs(10_000) <= 0)
})

test('handlers are aborted when their leases are not renewed', async (t) => {
  const { handler, contexts, end } = held()
  const errors: unknown[] = []
  const onError = (error: Error): void => void errors.push(error.message)
  const { stream } = await start(t, handler, { ttlMs: 1_500, onError })
  stream.assign('a')
  await until(() => contexts.length === 1)
  stream.isResponding = false
  await until(() => contexts[0]?.signal.aborted === true)
  const reason = contexts[0]?.signal.reason as AttemptAborted | undefined
  assert.equal(reason?.cause, 'LEASE_LOST')
  end(undefined)
})

test('a shard that is down costs only its own leases (WORKER-14)', async (t) => {
  const { handler, contexts, end } = held()
  const { gateway, stream } = await start(t, handler, { ttlMs: 4_000, onError() {} })
  stream.unrenewedShards = [1]
  for (const shard of [1, 2]) stream.assign(`of-${shard}`, { shard })
  // The worker tries another node once, which might reach the shard.
  const second = await gateway.stream(1)
  second.unrenewedShards = [1]
  second.send({ welcome: { leaseTtl: { seconds: 60 }, unrenewedShards: [1] } })
  await until(() => contexts[0]?.signal.aborted === true)
  assert.equal(contexts[1]?.signal.aborted, false)
  end(undefined)
})

test('a worker releases the leases that it never received, unless its id is fixed', async (t) => {
  const { stream } = await start(t, () => {}, { concurrency: 1 })
  stream.assign('ran')
  await until(() => stream.credits === 2)
  stream.send({ inquiry: { leases: ['ran', 'lost'].map((taskId) => ({ taskId, leaseToken: 7 })) } })
  await until(() => stream.reports('lost').some(({ released }) => released))
  assert.ok(stream.reports('ran').at(-1)?.failed?.leaseLost)
  const fixed = (await start(t, () => {}, { workerId: 'fixed' })).stream
  await until(() => fixed.hello !== undefined)
  assert.deepEqual([stream.hello?.answersInquiries, fixed.hello?.answersInquiries], [true, false])
})

test('a worker gives up the connection of a stream that has fallen silent', async (t) => {
  const { gateway, stream } = await start(t, () => {}, { ttlMs: 500 })
  const { peer } = stream
  stream.isResponding = false
  assert.notEqual((await gateway.stream(1)).peer, peer)
})

test('tasks that lost a worker run together, unless one must run apart (CLIENT-31)', async (t) => {
  const once = { lostWorkerCount: 1 }
  const [twice, last] = [{ lostWorkerCount: 2 }, { ...once, lastAttempt: true }]
  const pairs = [
    [once, once, 'runs'],
    [twice, {}, 'runs'],
    [once, twice, 'is put off'],
    [last, once, 'is put off'],
  ] as const
  for (const [first, second, expected] of pairs) {
    const { handler, end } = held()
    const mail: Handler = (task, context) => task.taskId === 'first' && handler(task, context)
    const { stream } = await start(t, mail, { ttlMs: 60_000, onError() {} })
    stream.assign('first', {}, first)
    stream.assign('second', {}, second)
    await until(() => stream.reports('second').length > 0)
    assert.equal(stream.reports('second')[0]?.snoozed?.keepAge ? 'is put off' : 'runs', expected)
    end(undefined)
  }
})

test('an abandoned handler can overlap with a retry only if its task may be repeated', async (t) => {
  const { handler, contexts, end } = held()
  const { worker, stream } = await start(t, handler, { ttlMs: 60_000 })
  stream.assign('once', { deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE' })
  stream.assign('again')
  await until(() => contexts.length === 2)
  await worker.stop({ deadlineMs: 0, graceMs: 0 })
  assert.deepEqual([worker.health.running, worker['host'].overlapping.size], [2, 1])
  end(undefined)
  await until(() => worker['host'].overlapping.size === 0)
})

test('after reconnecting, a worker lists its leases and resends unconfirmed outcomes (CLIENT-12)', async (t) => {
  const { handler, contexts, end } = held()
  const { gateway, stream } = await start(t, handler)
  stream.assign('a')
  stream.assign('b')
  await until(() => contexts.length === 2)
  stream.send({ goAway: { reason: 'the node stops' } })
  const second = await gateway.stream(1)
  const names = second.hello?.heldLeases.map(({ taskId }) => taskId)
  assert.deepEqual(names, ['a', 'b'])
  second.isResponding = false
  second.welcome([{ taskId: 'b', leaseToken: '7' }])
  await until(() => contexts[1]?.signal.aborted === true)
  assert.equal(contexts[0]?.signal.aborted, false)
  end('done')
  await until(() => second.reports('a').length === 1)
  second.cut()
  const third = await gateway.stream(2)
  assert.equal(third.hello?.heldLeases.length, 2)
  third.welcome()
  await until(() => third.reports('a').length === 1)
  assert.ok(third.reports('a')[0]?.completed)
})

test('a slot that comes free between two connections is offered on the next one', async (t) => {
  const { handler, contexts, end } = held()
  // The worker reports the lost connection before it waits to open the next.
  const { gateway, stream } = await start(t, handler, { onError: () => end('done') })
  stream.assign('a')
  await until(() => contexts.length === 1)
  stream.cut()
  const second = await gateway.stream(1)
  second.welcome()
  await until(() => second.reports('a').length === 1 && second.credits === 2)
})

test('a stopping worker finishes its running tasks, and releases those it has not started', async (t) => {
  const { handler, contexts, end } = held()
  const { worker, stream } = await start(t, handler)
  stream.assign('a')
  await until(() => contexts.length === 1)
  const stopped = worker.stop()
  await until(() => stream.heard.some(({ drain }) => drain))
  stream.assign('b')
  await until(() => stream.reports('b').length === 1)
  assert.ok(stream.reports('b')[0]?.released)
  assert.equal(stream.isOver, false)
  end('done')
  await stopped
  assert.ok(stream.reports('a')[0]?.completed)
  await until(() => stream.isOver)
})

test('a handler that outlasts the deadline of a stop is aborted and reported', async (t) => {
  const { worker, stream } = await start(t, (_, { signal }) => {
    return new Promise((_, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason as Error))
    })
  })
  stream.assign('a')
  await until(() => stream.heard.some(({ credit }) => credit))
  await worker.stop({ deadlineMs: 50 })
  assert.equal(stream.reports('a')[0]?.failed?.errorType, 'AttemptAborted')
})
