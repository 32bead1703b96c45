// Traces from an application through real nodes to receivers and workers. If this broke, traces
// would have holes or secrets, or a collector's outage would hold up tasks.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { credentials, makeGenericClientConstructor, Metadata } from '@grpc/grpc-js'
import { Redis } from 'ioredis'
import { parse } from 'yaml'
import { serviceDefinition } from '#proto'
import { Snooze, Worker } from '#sdk'
import { setUpTracing } from '../../../sdk/testing/application-tracing.ts'
import { clientFor, clusterFor, eventually, startFixture } from '#test-cluster/rig/cluster-fixture'
import type { ClusterOptions } from '#cli/local-cluster'
import { type Answer, headerOf, type ReceivedRequest } from '#test-cluster/rig/receiver/receiver'
import { startRedis } from '#test-cluster/rig/servers/redis'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import {
  assertOneTree,
  type CollectedSpan,
  named,
  outline,
  SpanCollector,
} from './span-collector.ts'

const { tracer, ended } = setUpTracing()
const retry = { minBackoffMs: 100, maxBackoffMs: 100 }
const caller = (digit: string, flags = '01'): string =>
  `00-${digit.repeat(32)}-${'b'.repeat(16)}-${flags}`

const answers: Readonly<Record<string, (request: ReceivedRequest) => Answer>> = {
  flaky: ({ attempt }) => ({ status: attempt === 1 ? 500 : 200, body: 'hush' }),
}

async function start(t: TestContext, options: ClusterOptions = {}) {
  const collector = await SpanCollector.start(t)
  const requests: ReceivedRequest[] = []
  const respond = (request: ReceivedRequest): Answer | undefined => {
    requests.push(request)
    return answers[request.taskId]?.(request)
  }
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: collector.url, ...options.env }
  const cluster = { nodes: 1, ...options, env }
  const fixture = await startFixture(t, { cluster, receiver: { respond } })
  const sent = (id: string, header = 'traceparent'): string[] =>
    requests.filter(({ taskId }) => taskId === id).map((request) => headerOf(request.head, header))
  return { ...fixture, collector, requests, sent }
}

type Fixture = Awaited<ReturnType<typeof start>>

async function webhookWithRetry({ client, collector, receiver, requests, sent }: Fixture) {
  await tracer.startActiveSpan('checkout', () =>
    client.createTask({
      taskId: 'flaky',
      webhook: { url: `${receiver.url}hush?key=hush`, headers: { authorization: 'hush' } },
      payload: 'hush',
      labels: { a: 'hush' },
      metadata: { a: 'hush' },
      retry,
      delayMs: 300,
      callbacks: [{ events: ['SUCCESS'], webhook: `${receiver.url}callback` }],
    }),
  )
  const spans = await collector.awaitSpans('flaky', 'COMPLETED')
  assert.deepEqual(outline(spans), [
    ...['create task', 'wait', 'attempt FAILED_RETRYABLE HTTP_STATUS'],
    ...['wait', 'attempt SUCCEEDED'],
  ])
  assertOneTree(spans)
  const [creation, wait, failed] = spans as [CollectedSpan, CollectedSpan, CollectedSpan]
  const send = ended.getFinishedSpans().find(({ name }) => name === 'send default')
  assert.equal(creation.traceId, send?.spanContext().traceId)
  assert.equal(creation.parentSpanId, send?.spanContext().spanId)
  assert.equal(wait.startTimeUnixNano, creation.startTimeUnixNano)
  assert.equal(wait.endTimeUnixNano, failed.startTimeUnixNano)
  const traceparents = named(spans, 'attempt').map(({ traceparent }) => traceparent)
  assert.deepEqual(sent('flaky'), traceparents)
  assert.partialDeepStrictEqual(failed.attributes, {
    'service.name': 'billing-scheduler',
    'schedd.queue': 'default',
    'server.port': receiver.port,
    'http.response.status_code': 500,
  })
  await receiver.wait(() => requests.some(({ path }) => path === '/callback'))
  const callbackId = requests.find(({ path }) => path === '/callback')?.taskId ?? ''
  const [callback] = await collector.awaitSpans(callbackId, 'COMPLETED')
  assert.deepEqual([callback?.traceId, callback?.parentSpanId], [creation.traceId, creation.spanId])
  for (const { body, headers } of collector.requests) {
    assert.doesNotMatch(body, /hush/, 'TRACE-2')
    assert.equal(headers['x-key'], 'for the collector')
  }
}

async function workerThatSnoozes({ client, collector }: Fixture) {
  let calls = 0
  const mail = (): void => {
    calls += 1
    if (calls === 1) throw new Snooze(1_000)
    if (calls === 2) throw new RangeError('hush')
  }
  await using worker = new Worker({ client, handlers: { mail } })
  await worker.start()
  await client.createTask({ taskId: 'pulled', worker: { handler: 'mail' }, retry })
  const spans = await collector.awaitSpans('pulled', 'COMPLETED')
  const attempts = named(spans, 'attempt')
  assert.deepEqual(outline(attempts), [
    ...['attempt SNOOZED', 'attempt FAILED_RETRYABLE RangeError', 'attempt SUCCEEDED'],
  ])
  assertOneTree(spans)
  const processed = ended.getFinishedSpans().filter(({ name }) => name === 'process default')
  assert.deepEqual(
    processed.map(({ parentSpanContext }) => parentSpanContext?.spanId),
    attempts.map(({ spanId }) => spanId),
  )
}

async function longPoll({ client, collector }: Fixture) {
  await client.queues.create({ queueId: 'polled' })
  await client.createTask({ taskId: 'polled', queue: 'polled', worker: { handler: 'x' } })
  const request = { workerId: 'w', queues: ['polled'], wait: { seconds: 8 } }
  const { assignments } = await client.call('LeaseTasks', request)
  await client.deleteTask('polled', { force: true })
  const attempts = named(await collector.awaitSpans('polled', 'CANCELLED'), 'attempt')
  assert.deepEqual(outline(attempts), ['attempt CANCELLED'])
  assert.equal(assignments[0]?.task?.traceContext?.traceparent, attempts[0]?.traceparent)
}

async function scheduleRuns({ client, collector, receiver, requests, sent }: Fixture) {
  const task = { webhook: `${receiver.url}run` }
  await client.createSchedule({ scheduleId: 'tick', cron: '* * * * * *', task })
  const runs = () => requests.filter(({ path }) => path === '/run')
  await receiver.wait(() => runs().length >= 2)
  await client.deleteSchedule('tick')
  const traces = new Set<string | undefined>()
  for (const { taskId } of runs().slice(0, 2)) {
    const spans = await collector.awaitSpans(taskId, 'COMPLETED')
    assertOneTree(spans)
    assert.equal(spans[0]?.parentSpanId, undefined)
    assert.equal(spans[0]?.attributes['schedd.schedule.id'], 'tick')
    assert.deepEqual(sent(taskId), [spans[2]?.traceparent])
    traces.add(spans[0]?.traceId)
  }
  assert.equal(traces.size, 2)
}

async function callersOverRest({ cluster, collector, receiver, sent }: Fixture) {
  const post = async (taskId: string, traceparent: string, own = {}): Promise<void> => {
    const task = { taskId, target: { webhook: { url: receiver.url, headers: own } } }
    const headers = { 'content-type': 'application/json', traceparent, tracestate: 'a=1' }
    const url = `http://${cluster.nodes[0]?.admin}/v1/namespaces/default/tasks`
    const answer = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ task }) })
    assert.equal(answer.status, 200, await answer.text())
    await receiver.wait(() => sent(taskId).length > 0)
  }
  await post('unsampled', caller('1', '00'))
  await post('sampled', caller('2'))
  await post('nonsense', 'x'.repeat(200))
  await post('own', caller('3'), { traceparent: caller('4') })
  assert.equal((await collector.awaitSpans('sampled', 'COMPLETED'))[0]?.traceId, '2'.repeat(32))
  assert.deepEqual(sent('sampled', 'tracestate'), ['a=1'])
  assert.equal((await collector.awaitSpans('nonsense', 'COMPLETED'))[0]?.parentSpanId, undefined)
  assert.match(sent('unsampled')[0] ?? '', /^00-1{32}-\w{16}-00$/)
  assert.ok(!collector.spans.some(({ traceId }) => traceId === '1'.repeat(32)))
  assert.deepEqual(sent('own'), [caller('4')])
}

async function callerOverGrpc({ cluster, collector, receiver }: Fixture, t: TestContext) {
  const Tasks = makeGenericClientConstructor(serviceDefinition('TaskService') as never, 'tasks')
  const tasks = new Tasks(cluster.endpoints[0] ?? '', credentials.createInsecure())
  t.after(() => tasks.close())
  const metadata = new Metadata()
  metadata.set('traceparent', caller('8'))
  const task = { taskId: 'grpc', target: { webhook: { url: receiver.url } } }
  assert.ifError(await new Promise((done) => tasks['CreateTask']?.({ task }, metadata, done)))
  assert.equal((await collector.awaitSpans('grpc', 'COMPLETED'))[0]?.traceId, '8'.repeat(32))
}

async function debouncedAndCancelled({ client, collector, receiver }: Fixture) {
  const dedupe = { key: 'k', onConflict: 'DEBOUNCE' } as const
  const task = { webhook: receiver.url, delayMs: 3_600_000, dedupe }
  await client.createTask({ ...task, traceContext: { traceparent: caller('5') } })
  const last = await client.createTask({ ...task, traceContext: { traceparent: caller('6') } })
  await client.cancelTask(last.taskId)
  const spans = await collector.awaitSpans(last.taskId, 'CANCELLED')
  assert.deepEqual(outline(spans), ['create task', 'update task', 'wait'])
  assertOneTree(spans.slice(1))
}

async function broker({ client, collector }: Fixture, t: TestContext) {
  const server = await serverFor(t, startRedis)
  if (server === undefined) return
  const addresses = [`127.0.0.1:${server.port}`]
  await client.connections.create({ connectionId: 'bus', kind: 'REDIS', addresses })
  const message = { connection: 'bus', redisStream: { key: 'orders' } }
  await client.createTask({ taskId: 'published', message, retry })
  const attempt = (await collector.awaitSpans('published', 'COMPLETED')).at(-1)
  assert.equal(attempt?.attributes['messaging.destination.name'], 'orders')
  const redis = new Redis(server.port, '127.0.0.1')
  const entries = await redis.xrange('orders', '-', '+').finally(() => redis.disconnect())
  assert.ok(JSON.stringify(entries).includes(attempt.traceparent))
}

test('a node exports the spans of its tasks', { concurrency: true }, async (t) => {
  const env = {
    OTEL_EXPORTER_OTLP_TIMEOUT: '600000',
    OTEL_SERVICE_NAME: 'billing-scheduler',
    OTEL_EXPORTER_OTLP_HEADERS: 'x-key=for%20the%20collector',
  }
  const fixture = await start(t, { env })
  const cases = {
    'a webhook, its retry and its callback continue the trace of the caller': webhookWithRetry,
    "a worker's handler runs below each attempt, also one that does not count": workerThatSnoozes,
    'a long poll gets the context, and deleting the task ends the attempt': longPoll,
    'each run of a schedule is a trace of its own': scheduleRuns,
    "a request's headers give the trace and its sampling": callersOverRest,
    'gRPC metadata gives the trace': callerOverGrpc,
    'a debounced task moves to the trace of its last caller': debouncedAndCancelled,
    'a message carries the context of its attempt': broker,
  }
  await Promise.all(
    Object.entries(cases).map(([name, run]) => t.test(name, (own) => run(fixture, own))),
  )
  await t.test('tasks and a stop do not wait for the collector (TRACE-3)', () =>
    survivesCollector(fixture),
  )
})

async function survivesCollector({ cluster, client, collector, receiver }: Fixture): Promise<void> {
  const node = cluster.process(1)
  const deliver = async (taskId: string): Promise<void> => {
    await client.createTask({ taskId, webhook: receiver.url })
    await client.waitTask(taskId)
  }
  collector.status = 401
  await deliver('refused')
  await node.event('warning', (line) => JSON.stringify(line).includes('with status 401'))

  // A stop sends what is left, and the replay of the log after a crash sends nothing again.
  collector.status = 200
  await deliver('last')
  assert.equal(await node.stop(), 0)
  assert.equal((await collector.awaitSpans('last', 'COMPLETED')).length, 3)
  await cluster.restart(1)
  await deliver('replayed')
  await collector.awaitSpans('replayed', 'COMPLETED')
  await node.kill()
  await cluster.restart(1)
  await deliver('next')
  await collector.awaitSpans('next', 'COMPLETED')
  assert.equal((await collector.awaitSpans('replayed', 'COMPLETED')).length, 3)

  collector.status = 0
  const before = collector.requests.length
  await deliver('ignored')
  await eventually('an export hangs', async () => collector.requests.length > before || 'not yet')
  receiver.clear()
  await client.batchCreateTasks(Array.from({ length: 500 }, () => ({ webhook: receiver.url })))
  await receiver.waitForCount(500)
  assert.equal(await node.stop(), 0)
}

test('the configuration file turns tracing on, and samples tasks without a context', async (t) => {
  const collector = await SpanCollector.start(t)
  const cluster = await clusterFor(t, { nodes: 1, shards: 1 })
  const { configPath } = cluster.process(1)
  const config = parse(readFileSync(configPath, 'utf8')) as object
  const tracing = { endpoint: collector.url, sampleRatio: 0.25 }
  writeFileSync(configPath, JSON.stringify({ ...config, tracing }))
  await cluster.start()
  const client = clientFor(t, cluster)
  const task = { worker: {}, delayMs: 3_600_000 }
  await client.batchCreateTasks(Array.from({ length: 800 }, () => task))
  await client.createTask({ ...task, taskId: 'last', traceContext: { traceparent: caller('f') } })
  await collector.awaitSpans('last', 'PENDING')
  // 200 are expected; these bounds are eight standard deviations away.
  const { length } = collector.spans
  assert.ok(length > 100 && length < 300, `${length} spans`)
})

test('without a collector the SDK is not loaded, and contexts pass through', async (t) => {
  const hook = `import { registerHooks } from 'node:module'
    registerHooks({ resolve: (name, context, next) => {
      if (/^@opentelemetry.(?!api$)/.test(name)) throw new Error(name + ' is loaded')
      return next(name, context)
    } })`
  const execArguments = ['--import', `data:text/javascript,${encodeURIComponent(hook)}`]
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: '' }
  const { client, receiver, sent } = await start(t, { env, execArguments })
  const webhook = receiver.url
  await client.createTask({ taskId: 'with', webhook, traceContext: { traceparent: caller('7') } })
  await client.createTask({ taskId: 'without', webhook })
  await receiver.waitForCount(2)
  assert.deepEqual([...sent('with'), ...sent('without')], [caller('7'), ''])
})
