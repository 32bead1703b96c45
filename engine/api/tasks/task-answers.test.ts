// Tests cases in which the API could mislead: waiting for a state that can no longer come, finding
// nothing without saying why, and sending a new payload with the old content type.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Violations } from '#engine/kernel/violations'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { apiCodec, type MessageOutputs } from '#proto'
import { startTaskFixture } from '../testing/task-fixture.ts'
import { explain, type WorkerInterests } from './reads/task-explain.ts'
import { parseTaskDefinition } from './input/task-input.ts'
import { withOverrides } from './input/task-overrides.ts'

const task = { taskId: 'a', target: { worker: { handler: 'mail.send' } } }

test('a task that has ended ends every wait, and is not said to have no result yet', async (t) => {
  const { rpc } = await startTaskFixture(t)
  await rpc('CreateTask', { task })
  await assert.rejects(rpc('GetTaskResult', { taskId: 'a' }), /no result yet$/)
  await rpc('CancelTask', { taskId: 'a' })
  const wait = { taskId: 'a', states: ['TASK_STATE_RUNNING'], timeout: { seconds: 0 } }
  const ended = { task: { state: 'TASK_STATE_CANCELLED' }, timedOut: false }
  assert.partialDeepStrictEqual(await rpc('WaitTask', wait), ended)
  await assert.rejects(rpc('GetTaskResult', { taskId: 'a' }), /is CANCELLED: no result$/)
})

test('a handler that looks like a host is found, unless there is such a host', async (t) => {
  const { rpc } = await startTaskFixture(t)
  await rpc('CreateTask', { task })
  const filter = { target: 'mail.send' }
  const idsOf = async (request: object): Promise<string[]> => {
    const { tasks } = (await rpc('ListTasks', request)) as MessageOutputs['ListTasksResponse']
    return tasks.map(({ taskId }) => taskId)
  }
  for (const more of [{}, { orderBy: 'create_time desc' }, { namespace: '-' }]) {
    assert.deepEqual(await idsOf({ filter, ...more }), ['a'], JSON.stringify(more))
  }
  assert.partialDeepStrictEqual(await rpc('CountTasks', { filter }), { count: '1' })
  assert.deepEqual(await idsOf({ filter: { ...filter, targetKinds: ['webhook'] } }), [])
  const target = { webhook: { url: 'http://mail.send/x' } }
  await rpc('CreateTask', { task: { taskId: 'b', target } })
  assert.deepEqual(await idsOf({ filter }), ['b'], 'a host is answered from its index')
})

test('a task for a handler that no worker has names it, and those that they have', async (t) => {
  const { rpc, shard } = await startTaskFixture(t)
  await rpc('CreateTask', { task })
  const record = shard.replica.machine.readTask('default/a') ?? assert.fail()
  const waitOf = (...workers: Omit<WorkerInterests, 'namespace'>[]): string | undefined => {
    const listed = workers.map((one) => ({ ...one, namespace: 'default' }))
    const moment = {
      clockMs: record.nextAttemptAtMs,
      presentMs: Infinity,
      pause: undefined,
      workers: listed,
    }
    return explain(record, { ...moment, hold: { reason: 'NO_WORKER' } })[1]?.message
  }
  const waits = 'it waits until a worker of queue default with the handler mail.send asks for it'
  const other = { queues: ['default'], handlers: ['sms', 'mail'] }
  const elsewhere = { queues: ['q'], handlers: ['mail.send'] }
  assert.match(
    waitOf(other, elsewhere) ?? '',
    /mail\.send .*no connected worker has it, they have: mail, sms$/,
  )
  assert.equal(waitOf(), waits)
  assert.equal(waitOf(other, { queues: ['default'], handlers: [] }), waits)
})

test('a new payload brings its own type, unless one is named or the old one fits', () => {
  const [json, text] = ['application/json', 'text/plain; charset=utf-8']
  const codec = apiCodec('TaskOverrides')
  for (const [before, payload, named, after] of [
    [text, '{"a":1}', '', json],
    [json, 'hello', '', text],
    [json, '\xff', '', ''],
    [text, '{"a":1}', 'text/csv', 'text/csv'],
    ['application/ld+json', '{"a":1}', '', 'application/ld+json'],
    ['application/xml', '<a/>', '', 'application/xml'],
  ] as const) {
    const input = { violations: new Violations(), path: '', nowMs: 0 }
    const definition = parseTaskDefinition({ ...task, contentType: before }, input)
    const given = {
      payload: Buffer.from(payload, 'latin1'),
      overridePayload: true,
      contentType: named,
    }
    const { spec } = withOverrides(definition, codec.decode(codec.encode(given)))
    assert.equal(decodeSpec(spec).contentType, after, `${before}, then ${payload}`)
  }
})
