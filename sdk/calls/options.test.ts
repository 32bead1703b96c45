// Checks that misspelt options are rejected. Otherwise, a client could use the wrong namespace, or
// a worker the wrong queue.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerClient, type SchedulerClientOptions } from '../index.ts'
import { Worker } from '../worker/worker.ts'

const endpoints = ['127.0.0.1:9']

test('a misspelt option is refused by its name', () => {
  const misspelt = { endpoints, namspace: 'shop' } as SchedulerClientOptions
  assert.throws(() => new SchedulerClient(misspelt), /^SchedulerError: namspace: is not a field/)
  const handlers = { mail: () => undefined }
  const options = { endpoints, handlers, queue: 'mails' }
  assert.throws(() => new Worker(options), /^SchedulerError: queue: is not a field; .*queues/)
  assert.ok(new Worker({ endpoints, handlers, queues: ['mails'] }))
})

test('a worker on a client outside the default namespace must name its own', () => {
  using client = new SchedulerClient({ endpoints, namespace: 'staging' })
  const handlers = { mail: () => undefined }
  assert.throws(() => new Worker({ client, handlers }), /namespace: is required.*'staging'/)
  for (const namespace of ['staging', 'default'])
    assert.ok(new Worker({ client, handlers, namespace }))
})

test('stop can be the listener of a signal, and refuses a misspelt option', async () => {
  const worker = new Worker({ endpoints, handlers: { mail: () => undefined } })
  assert.throws(() => worker.stop({ deadline: 1 } as never), /did you mean deadlineMs/)
  for (const given of ['SIGTERM', new Event('abort')]) await worker.stop(given as never)
})

test("options that all calls share may name the client's own namespace", async () => {
  const client = new SchedulerClient({ endpoints, namespace: 'shop' })
  client.close()
  const callAll = (options: { namespace: string; deadlineMs: number }): Promise<unknown>[] => [
    client.createTask({ worker: { handler: 'a' } }, options),
    client.queues.create({ queueId: 'a' }, options),
    client.rules.delete('a', options),
    client.clusterStatus(options),
  ]
  const own = callAll({ namespace: 'shop', deadlineMs: 1_000 })
  await Promise.all(own.map((call) => assert.rejects(call, { code: 'CLOSED' })))
  const other = callAll({ namespace: 'other', deadlineMs: 1_000 })
  await Promise.all(other.map((call) => assert.rejects(call, /namespace: .*a client for it/)))
})

/** The number of arguments before the options, where `Function.length` does not tell. */
const argumentCounts: Readonly<Record<string, number>> = {
  createTask: 1,
  submitTask: 1,
  call: 2,
  backfill: 1,
  updateTaskPolicy: 1,
  complete: 2,
  fail: 2,
  goesOn: 2,
  'namespaces.create': 2,
}

test('every method of the client refuses an unknown option before it sends anything', async () => {
  // A call that got past its checks would fail with CLOSED.
  const client = new SchedulerClient({ endpoints })
  client.close()
  const isInternal = /^(constructor|connect|close|createAll|send\w*|extend|identify\w+|build\w+)$/
  const parts = Object.entries(client).filter(([, part]) =>
    part?.constructor.name.endsWith('Client'),
  )
  assert.ok(parts.length >= 15)
  for (const [owner, part] of [['client', client] as const, ...parts]) {
    for (const name of Object.getOwnPropertyNames(Object.getPrototypeOf(part))) {
      const path = `${owner}.${name}`
      if (isInternal.test(name) || path === 'client.create') continue
      const count: number = argumentCounts[path] ?? argumentCounts[name] ?? part[name].length
      const given = Array.from({ length: count }, () => (name.startsWith('batch') ? [] : {}))
      const call = async (): Promise<unknown> => {
        const first = path === 'namespaces.create' ? ['a', {}] : given
        const result = part[name](...first, { dryrum: true })
        return await (result.next?.() ?? result)
      }
      await assert.rejects(call, /dryrum: is not a field/, path)
    }
  }
})

test('the refusal of a name says which one was meant', async () => {
  const client = new SchedulerClient({ endpoints })
  client.close()
  const { schedules, queues, config, connections, rules } = client
  const mistakes: [Promise<unknown>, RegExp][] = [
    [schedules.backfill('a', { startTime: 1 } as never), /startTime: .*did you mean from\?/],
    [schedules.resume('a', { dryRun: true } as never), /did you mean validateOnly\?/],
    [schedules.backfill('a', { dryRun: 'true' } as never), /dryRun: .*neither true nor false/],
    [client.listTasks({ state: 'FAILED' } as never), /did you mean states\?/],
    [client.listTasks({ endTime: { to: 1 } } as never), /endTime.to: .*did you mean until\?/],
    [client.waitTask('a', { timeout: 5 } as never), /did you mean timeoutMs\?/],
    [client.getTask('a', Promise.resolve({}) as never), /options: /],
    [queues.limitKey('a', 'b', { rate: 1 } as never), /limit.rate: .*did you mean perSecond\?/],
    [config.apply({ schedule: [] } as never), /did you mean schedules\?/],
    [connections.create({ namespace: 'other' } as never), /namespace: is not a field/],
    [rules.update('a', { lateTasks: { lateAfter: 1 } } as never), /did you mean lateAfterMs\?/],
  ]
  await Promise.all(mistakes.map(([call, expected]) => assert.rejects(call, expected)))
  const tls = { ca: 'x' } as never
  assert.throws(() => new SchedulerClient({ endpoints, tls }), /tls.ca: is not a field/)
})
