// Tests retry policies with an explicit list of waits. A failure means that the actual waits differ
// from the list, or are mixed with an inherited backoff.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { app, dayMs, startRecordingCluster } from './testing/recorded-cluster.ts'

const answer = (): Response => new Response('', { status: 500 })
const waitsMs = [1, 3, 60].map((days) => days * dayMs)

test("waits pass as listed, whatever the queue's backoff, attempts and age are", async (t) => {
  const { client, clock, times } = await startRecordingCluster(t, { answer })
  const retry = { maxAttempts: 2, maxAgeMs: 60_000, minBackoffMs: 500, jitter: 0.5 }
  await client.queues.create({ queueId: 'q', retry })
  await client.createTask({ taskId: 'a', queue: 'q', webhook: app, retry: { waitsMs } })
  await clock.advance('70d')
  assert.deepEqual(
    times(),
    [0, 1, 4, 64].map((days) => days * dayMs),
  )
  assert.equal((await client.getTask('a')).endReason, 'MAX_ATTEMPTS')
})

test('an update or a task that names one kind of wait displaces the other', async (t) => {
  const { client } = await startRecordingCluster(t)
  const later = { webhook: app, delayMs: dayMs }
  const retryOf = async (id: string) => {
    const { retry } = await client.getTask(id)
    return [retry?.maxAttempts, retry?.maxAgeMs, retry?.minBackoffMs, retry?.waitsMs]
  }
  await client.createTask({ ...later, taskId: 'a' })
  await client.updateTask('a', { retry: { waitsMs } })
  await client.updateTask('a', { priority: 1 })
  assert.deepEqual(await retryOf('a'), [4, undefined, undefined, waitsMs])
  await client.updateTask('a', { retry: { minBackoffMs: 500 } })
  assert.deepEqual(await retryOf('a'), [4, undefined, 500, []])

  await client.queues.create({ queueId: 'q', retry: { waitsMs } })
  await client.createTask({ ...later, taskId: 'b', queue: 'q', retry: { maxAttempts: 9 } })
  assert.deepEqual(await retryOf('b'), [9, undefined, undefined, waitsMs])
  await client.createTask({ ...later, taskId: 'c', queue: 'q', retry: { minBackoffMs: 500 } })
  assert.deepEqual(await retryOf('c'), [-1, 3 * dayMs, 500, []])

  const both = client.createTask({ ...later, retry: { waitsMs, minBackoffMs: 500 } })
  await assert.rejects(both, /waits.*give only one kind/)
  await assert.rejects(client.createTask({ ...later, retry: { waitsMs: [1] } }), /waits.*\[0\]/)
})
