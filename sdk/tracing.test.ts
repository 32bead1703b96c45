// Tests the SDK's tracing. A failure means that tasks join the wrong trace or none, tracing makes a
// call fail, or OpenTelemetry stops being optional.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { beforeEach, test, type TestContext } from 'node:test'
import { context, type SpanContext, SpanStatusCode, trace } from '@opentelemetry/api'
import { enqueueTasks, SchedulerClient, Snooze, Worker } from './index.ts'
import { createReceiver, memoryStore } from './receiver/index.ts'
import { setUpTracing } from './testing/application-tracing.ts'
import { FakeNode } from './testing/fake-node.ts'
import { ScriptedCluster } from './testing/scripted-cluster.ts'
import { until } from './testing/scripted-stream.ts'

const { tracer, ended } = setUpTracing()
beforeEach(() => ended.reset())

const webhook = 'http://127.0.0.1:9/hook'
const remote = { traceId: 'a'.repeat(32), spanId: 'b'.repeat(16), traceFlags: 1 }
const headerOf = ({ traceId, spanId }: SpanContext): string => `00-${traceId}-${spanId}-01`
const under = <T>(parent: SpanContext, work: () => T): T =>
  context.with(trace.setSpanContext(context.active(), parent), work)

async function start(t: TestContext) {
  const cluster = await ScriptedCluster.start()
  const client = new SchedulerClient({ endpoints: cluster.endpoints })
  t.after(() => {
    client.close()
    cluster.stop()
  })
  const sent = (taskId: string) => {
    const tasks = cluster.of('BatchCreateTasks').flatMap(({ request }) => request.tasks ?? [])
    const task = tasks.find((one) => one.taskId === taskId)
    assert.ok(task !== undefined)
    return (task as { traceContext?: { traceparent: string } | null }).traceContext ?? undefined
  }
  return { client, sent }
}

test('tasks that share a batch each carry the span of their own caller', async (t) => {
  const { client, sent } = await start(t)
  const other = { ...remote, traceId: 'c'.repeat(32) }
  const own = { traceparent: headerOf({ ...remote, traceId: 'd'.repeat(32) }), tracestate: '' }
  await Promise.all([
    under(remote, () => client.submitTask({ taskId: 'a', queue: 'mails', webhook })),
    under(other, () => client.createTask({ taskId: 'b', webhook })),
    under(remote, () => client.submitTask({ taskId: 'own', webhook, traceContext: own })),
    client.submitTask({ taskId: 'outside', webhook }),
  ])
  const spans = ended.getFinishedSpans().toSorted((x, y) => y.name.localeCompare(x.name))
  assert.deepEqual(
    spans.map((span) => [span.name, span.parentSpanContext, headerOf(span.spanContext())]),
    [
      ['send mails', remote, sent('a')?.traceparent],
      ['send default', other, sent('b')?.traceparent],
    ],
  )
  assert.deepEqual(sent('own'), own)
  assert.equal(sent('outside'), undefined)
})

test('a batch is one span, and a refused call or task marks its span', async (t) => {
  const { client, sent } = await start(t)
  const wrong = { webhook, delay: 5 } as never
  await under(remote, () => client.batchCreateTasks([{ taskId: 'a', webhook }, wrong]))
  await assert.rejects(under(remote, () => client.createTask(wrong)))
  const [batch, single] = ended.getFinishedSpans()
  assert.ok(batch !== undefined)
  assert.equal(sent('a')?.traceparent, headerOf(batch.spanContext()))
  assert.equal(batch.attributes['error.type'], 'INVALID_ARGUMENT')
  assert.equal(single?.status.code, SpanStatusCode.ERROR)
})

test('a trace state that the server would refuse is left out', async (t) => {
  const { client, sent } = await start(t)
  for (const [taskId, state] of Object.entries({ fits: 'a=1', long: `a=${'x'.repeat(511)}` })) {
    const traceState = { serialize: () => state } as never
    await under({ ...remote, traceState }, () => client.submitTask({ taskId, webhook }))
  }
  assert.partialDeepStrictEqual(sent('fits'), { tracestate: 'a=1' })
  assert.partialDeepStrictEqual(sent('long'), { tracestate: '' })
})

test('the outbox stores the trace context of its caller', async () => {
  let stored = ''
  const query = async (_: string, values?: unknown[]) => {
    stored = String(values?.[0])
    return { rows: [], rowCount: 1 }
  }
  await under(remote, () => enqueueTasks({ query }, [{ webhook }]))
  assert.ok(stored.includes(headerOf(remote)), stored)
})

test("a handler runs below its attempt, not below the worker's start", async (t) => {
  const gateway = await new FakeNode().start()
  const worker = new Worker({
    endpoints: [gateway.address],
    handlers: {
      mail: async ({ taskId }) => {
        await Promise.resolve()
        tracer.startSpan(`inside ${taskId}`).end()
        throw taskId === 'fails' ? new RangeError('hush-hush') : new Snooze(1_000)
      },
    },
  })
  t.after(() => worker.stop({ deadlineMs: 0 }).finally(() => gateway.stop()))
  void under({ ...remote, traceId: 'e'.repeat(32) }, () => worker.start())
  const stream = await gateway.stream(0)
  stream.welcome()
  stream.assign('fails', { queue: 'mails', traceContext: { traceparent: headerOf(remote) } })
  stream.assign('snoozes', { queue: 'later' })
  await until(() => stream.reports('fails').length > 0 && stream.reports('snoozes').length > 0)
  const named = (name: string) => ended.getFinishedSpans().find((span) => span.name === name)
  const [failed, snoozed] = [named('process mails'), named('process later')]
  assert.partialDeepStrictEqual(failed?.parentSpanContext, remote)
  assert.deepEqual(named('inside fails')?.parentSpanContext, failed?.spanContext())
  assert.deepEqual(failed?.status, { code: SpanStatusCode.ERROR })
  assert.equal(failed.attributes['error.type'], 'RangeError')
  assert.equal(stream.reports('fails')[0]?.failed?.message, 'hush-hush')
  assert.equal(snoozed?.status.code, SpanStatusCode.UNSET)
  assert.equal(snoozed.parentSpanContext, undefined)
})

test("a receiver's handler runs below the attempt, or below its server's span of it", async () => {
  const receiver = createReceiver({ secrets: 'UNSIGNED', store: memoryStore(), handle: () => {} })
  const post = async (id: string, traceparent: string): Promise<void> => {
    const headers = { 'webhook-id': id, traceparent }
    assert.ok((await receiver.fetch(new Request(webhook, { method: 'POST', headers }))).ok)
  }
  await post('a', headerOf(remote))
  await under({ ...remote, spanId: 'f'.repeat(16) }, () => post('b', headerOf(remote)))
  await post('c', 'nonsense')
  assert.deepEqual(
    ended.getFinishedSpans().map((span) => span.parentSpanContext?.spanId),
    [remote.spanId, 'f'.repeat(16), undefined],
  )
})

test('CLIENT-17: the SDK works where the API package is missing', () => {
  const program = `
    import { registerHooks } from 'node:module'
    let asked = 0
    registerHooks({ resolve: (name, context, next) => {
      if (!name.startsWith('@opentelemetry/')) return next(name, context)
      asked += 1
      throw new Error('not installed')
    } })
    const { enqueueTasks } = await import(${JSON.stringify(import.meta.resolve('./index.ts'))})
    const enqueue = () => enqueueTasks({ query() {} }, [{ webhook: '${webhook}' }])
    await enqueue()
    console.log(asked)
    // Another package has set up a copy that the SDK cannot reach.
    globalThis[Symbol.for('opentelemetry.js.api.1')] = {}
    await enqueue()
    await enqueue()
    console.log(asked)`
  const said = execFileSync(process.execPath, ['--input-type=module', '-e', program])
  assert.equal(said.toString(), '0\n1\n')
})
