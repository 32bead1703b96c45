// Tests batches that contain tasks for several queues. A failure means that a queue that is
// draining or full fails tasks of other queues, only because the client sent them in one request
// (CLIENT-19). The node is real, since its error names the queue.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { app, dayMs, startShardedCluster } from './testing/recorded-cluster.ts'

const taskIn = (queue: string) => ({ queue, webhook: app, delayMs: dayMs })

test('CLIENT-19: a queue that refuses its tasks fails no others', async (t) => {
  const { client } = await startShardedCluster(t)
  for (const queueId of ['old', 'older']) {
    await client.queues.create({ queueId })
    await client.queues.drain(queueId)
  }
  await client.queues.create({ queueId: 'small', maxTasks: 1 })
  await client.submitTask(taskIn('small'))
  const queues = ['', 'old', '', 'older']
  const expected = [undefined, 'QUEUE_DRAINING', undefined, 'QUEUE_DRAINING']

  await t.test('of calls that were batched', async () => {
    const calls = await Promise.allSettled(queues.map((queue) => client.submitTask(taskIn(queue))))
    const codes = calls.map((call) => (call.status === 'rejected' ? call.reason.code : undefined))
    assert.deepEqual(codes, expected)
  })

  await t.test('of one batch', async () => {
    const results = await client.batchCreateTasks(queues.map(taskIn))
    const codes = results.map(({ error }) => error?.code)
    assert.deepEqual(codes, expected)
  })

  await t.test('while those of a full queue are retried', async () => {
    const waiting = new AbortController()
    const refused = client.submitTask(taskIn('small'), {
      signal: waiting.signal,
      deadlineMs: 60_000,
    })
    const cancelled = assert.rejects(refused, { code: 'CANCELLED' })
    await client.submitTask(taskIn('')).finally(() => waiting.abort())
    await cancelled
  })
})
