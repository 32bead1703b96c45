// Tests handlers that process tasks in batches. A failure means that a task of a batch gets
// another's outcome, or runs although it was stopped.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { batched, type BatchHandler, Worker } from '../index.ts'
import { FakeNode } from '../testing/fake-node.ts'
import { until } from '../testing/scripted-stream.ts'

async function start(t: TestContext, handler: BatchHandler) {
  const gateway = await new FakeNode().start()
  const mail = batched(handler, { size: 3, waitMs: 3_600_000 })
  const worker = new Worker({
    endpoints: [gateway.address],
    handlers: { mail },
    onHandlerError() {},
  })
  t.after(async () => {
    await worker.stop({ deadlineMs: 0 })
    gateway.stop()
  })
  const started = worker.start()
  const stream = await gateway.stream(0)
  stream.welcome()
  await started
  const outcomes = async (...ids: string[]): Promise<string[]> => {
    const endOf = (id: string) => stream.reports(id).find((one) => one.completed ?? one.failed)
    await until(() => ids.every(endOf))
    return ids.map((id) => endOf(id)?.failed?.message ?? String(endOf(id)?.completed?.data))
  }
  return { worker, stream, outcomes }
}

test('a task that is cancelled leaves the batch, and a stop runs what is collected', async (t) => {
  const { worker, stream, outcomes } = await start(t, (items) =>
    items.map(({ task }) => (task.taskId === 'b' ? new Error('not b') : `of ${items.length}`)),
  )
  stream.assign('gone')
  const reason = 'REVOCATION_REASON_CANCELLED'
  stream.send({ revocation: { taskId: 'gone', leaseToken: '7', reason } })
  for (const id of ['a', 'b', 'c', 'last']) stream.assign(id)
  // This task has no handler. Its failure shows that the worker has read all earlier assignments.
  stream.assign('mark', { target: { worker: { handler: 'none' } } })
  await outcomes('mark')
  const all = ['the task was cancelled', 'of 3', 'not b', 'of 3']
  assert.deepEqual(await outcomes('gone', 'a', 'b', 'c'), all)
  await worker.stop()
  assert.deepEqual(await outcomes('last'), ['of 1'])
})

test('a handler that throws, or returns a list of the wrong length, fails the whole batch', async (t) => {
  const { stream, outcomes } = await start(t, ([first]) =>
    first?.task.taskId === 'a' ? Promise.reject(new Error('down')) : [1],
  )
  for (const id of 'abcdef') stream.assign(id)
  assert.deepEqual(await outcomes('a', 'b', 'c'), ['down', 'down', 'down'])
  for (const message of await outcomes('d', 'e', 'f')) assert.match(message, /list of 1 for 3/)
  const isPermanent = (id: string) => stream.reports(id).some(({ failed }) => failed?.permanent)
  assert.deepEqual(['a', 'd'].map(isPermanent), [false, true])
})

test('returning nothing completes all, and Promise.allSettled gives each its outcome', async (t) => {
  const settled = () =>
    Promise.allSettled([Promise.resolve(1), Promise.reject(new Error('no')), Promise.resolve(3)])
  const { stream, outcomes } = await start(t, ([first]) =>
    first?.task.taskId === 'a' ? undefined : settled(),
  )
  for (const id of 'abcdef') stream.assign(id)
  assert.deepEqual(await outcomes(...'abcdef'.split('')), ['', '', '', '1', 'no', '3'])
})

test('a worker without room for a full batch is refused', () => {
  const handlers = { mail: batched(() => [], { size: 50, waitMs: 10 }) }
  assert.throws(() => new Worker({ endpoints: ['127.0.0.1:9'], handlers }), /give at least 50/)
})

test('a lone task runs before its timeout, however long the wait is', async (t) => {
  const { stream, outcomes } = await start(t, (items) => items.map(() => 'ran'))
  stream.assign('a', { attemptTimeout: { seconds: 0, nanos: 40_000_000 } })
  assert.match((await outcomes('a')).join(), /ran/)
})
