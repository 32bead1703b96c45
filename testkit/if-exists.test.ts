// Tests creating a task whose id is already taken. A failure means that a task with a natural id is
// lost, run twice, or overwritten by a late retry.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { app, dayMs, startRecordingCluster, startMs } from './testing/recorded-cluster.ts'

const replace = { taskId: 'a', ifExists: 'REPLACE' } as const
const worker = { handler: 'h' }
const textOf = ({ payload }: { payload: Uint8Array }): string => Buffer.from(payload).toString()

test('a taken id is refused with its state, or kept, or replaced while it waits', async (t) => {
  const { client, clock, times } = await startRecordingCluster(t)
  await client.createTask({ taskId: 'a', webhook: app, delayMs: dayMs, payload: 'old' })
  const again = { taskId: 'a', webhook: app, delayMs: 2 * dayMs, payload: 'new' }
  await assert.rejects(client.createTask(again), { code: 'TASK_EXISTS', message: /is PENDING/ })
  const kept = await client.createTask({ ...again, ifExists: 'KEEP' })
  assert.deepEqual(kept.scheduleTime, new Date(startMs + dayMs))
  await client.createTask({ ...again, ...replace })
  assert.equal(textOf(await client.getTask('a')), 'new')
  await clock.advance('3d')
  assert.deepEqual(times(), [2 * dayMs])
  // The receiver has seen this idempotency key.
  await assert.rejects(client.createTask({ ...again, ...replace }), { code: 'TASK_DELIVERED' })
  assert.equal((await client.createTask({ ...again, ifExists: 'KEEP' })).state, 'COMPLETED')
})

test('an ended task makes room, a running one does not, and retries count anew', async (t) => {
  const { client, clock, calls } = await startRecordingCluster(t, {
    answer: () => new Response('', { status: 500 }),
  })
  const twice = { ...replace, webhook: app, retry: { waitsMs: [dayMs] } }
  await client.createTask(twice)
  await clock.advance(0)
  await client.createTask(twice)
  await clock.advance('5d')
  assert.deepEqual([calls.length, (await client.getTask('a')).state], [3, 'FAILED'])
  const fresh = await client.createTask({ ...replace, worker })
  assert.deepEqual([fresh.attemptCount, fresh.createTime], [0, clock.now()])
  await clock.advance(0)
  const { assignments } = await client.call('LeaseTasks', { workerId: 'w', queues: ['default'] })
  assert.equal(assignments.length, 1)
  await assert.rejects(client.createTask({ ...replace, worker }), { code: 'TASK_IN_FLIGHT' })
  // The handler keeps running after a cancel, so its outcome is unknown.
  await client.cancelTask('a')
  await assert.rejects(client.createTask({ ...replace, worker }), { code: 'TASK_IN_FLIGHT' })
  const report = { taskId: 'a', leaseToken: assignments[0]?.attempt?.leaseToken ?? '' }
  await assert.rejects(client.call('CompleteTask', { report }), { code: 'STALE_LEASE' })
  await assert.rejects(client.createTask(twice), { code: 'TASK_DELIVERED' })
  await client.createTask({ ...replace, worker })
})

test('a late retry of a replacement undoes neither a later one nor a deletion', async (t) => {
  const { client } = await startRecordingCluster(t)
  const put = (payload: string) =>
    client.createTask({ ...replace, worker, delayMs: dayMs, payload }, { requestId: payload })
  await put('first')
  await put('second')
  const { etag } = await client.getTask('a')
  await client.cancelTask('a', { requestId: 'cancel' })
  await put('third')
  await client.cancelTask('a', { requestId: 'cancel' })
  await client.updateTask('a', { priority: 1 })
  await assert.rejects(client.cancelTask('a', { etag }), { code: 'VERSION_MISMATCH' })
  await put('first')
  await put('second')
  assert.equal(textOf(await client.getTask('a')), 'third')
  await put('fourth')
  await client.deleteTask('a', { force: true })
  await put('fourth')
  await assert.rejects(client.getTask('a'), { code: 'TASK_NOT_FOUND' })
})
