// Conformance cases that check how a worker runs jobs, both those that each language's producer
// enqueues and tasks that the cases create directly.

import assert from 'node:assert/strict'
import type { TaskInput } from '#sdk'
import { waitMsMax } from './event-log.ts'
import { parseJson } from './job-producer-cases.ts'
import type { Cases, WorkerCaseContext } from './job-program.ts'

const firstLines = [
  { level: 'INFO', message: 'read rows=3' },
  { level: 'WARNING', message: 'odd' },
]

/** These cases run for each combination of a producer and a worker. */
export const pairCases: Cases<WorkerCaseContext> = {
  async 'results come back in their types'({ producer }) {
    const run = async (job: string, input?: Record<string, unknown>) =>
      await producer.result(job, await producer.enqueue(job, input))
    assert.deepEqual(await run('add', { a: 40, b: 2 }), { sum: 42 })
    assert.equal(await run('repeat', { count: 3 }), 'xxx')
    assert.equal(await run('ping'), undefined)
    const { at } = (await run('later', { at: '2030-01-31T23:30:00+01:00' })) as { at: string }
    assert.equal(Date.parse(at), Date.UTC(2030, 0, 31, 23, 30))
  },

  async 'a truncated result is an error'({ producer }) {
    const taskId = await producer.enqueue('repeat', { count: 70_000 })
    assert.match(
      (await producer.expectFailure('result', 'repeat', { taskId })).message,
      /truncated/,
    )
  },

  async 'after its listed waits a job fails, and its failure handler runs'(scene) {
    const { producer, admin, unique: customer } = scene
    const taskId = await producer.enqueue('charge', { customer })
    const message = `the card of ${customer} was declined`
    const [state, endReason] = ['FAILED', 'MAX_ATTEMPTS']
    const error = await producer.expectFailure('result', 'charge', { taskId })
    assert.deepEqual([error.code, error.state, error.endReason], ['JOB_FAILED', state, endReason])
    assert.ok(error.message.includes(message), error.message)
    const attempts = await admin.listAttempts(taskId)
    assert.deepEqual([attempts.length, error.errorType], [3, attempts[2]?.error?.errorType])
    const told = { event: 'failure', customer, taskId, state, endReason, message }
    assert.deepEqual(await scene.failureOf(taskId), told)
  },

  async 'log and progress are seen while the job runs'({ producer }) {
    const taskId = await producer.enqueue('report', { millis: 25_000 })
    const { state, progress, lines } = await producer.ask('watch', 'report', { taskId, lines: 2 })
    assert.match(String(state), /^(CLAIMED|RUNNING)$/)
    assert.deepEqual([progress, lines], [{ done: 1, total: 2, message: 'half' }, firstLines])
    const read = await producer.ask('progress', 'report', { taskId })
    assert.deepEqual(read, { done: 1, total: 2, message: 'half' })
    assert.deepEqual(await producer.ask('cancel', 'report', { taskId }), { cancelled: true })
  },
}

async function runTaskToEnd({ admin }: WorkerCaseContext, handler: string, input: TaskInput = {}) {
  const { taskId } = await admin.createTask({ worker: { handler }, ...input })
  await admin.waitTask(taskId, { timeoutMs: waitMsMax })
  return await admin.getTask(taskId)
}

const contentType = 'application/json'

/** These cases run once for each worker, with the producer of the same language. */
export const workerCases: Cases<WorkerCaseContext> = {
  async 'a string result is stored as JSON, and a job without a result stores none'(scene) {
    const { result } = await runTaskToEnd(scene, 'repeat', { payload: { count: 1, unknown: true } })
    assert.deepEqual([result?.contentType, result && parseJson(result.data)], [contentType, 'x'])
    for (const payload of ['', 'null', '{}']) {
      const task = await runTaskToEnd(scene, 'ping', { payload, contentType })
      assert.deepEqual([task.state, task.result?.data.length ?? 0], ['COMPLETED', 0], payload)
    }
  },

  async 'a payload that does not fit is a dead letter at once'(scene) {
    const wrong = await runTaskToEnd(scene, 'add', { payload: { a: 1, b: 'two' } })
    const broken = await runTaskToEnd(scene, 'add', { payload: '{"a":', contentType })
    for (const { state, attemptCount, lastError } of [wrong, broken]) {
      assert.deepEqual([state, attemptCount, lastError?.errorType], ['FAILED', 1, 'InvalidPayload'])
      assert.match(lastError?.message ?? '', /^the payload does not fit the job add: /)
    }
    assert.match(wrong.lastError?.message ?? '', /add: b: ./)
    const error = await scene.producer.expectFailure('result', 'add', { taskId: wrong.taskId })
    assert.deepEqual([error.errorType, error.endReason], ['InvalidPayload', 'PERMANENT_ERROR'])
  },

  async 'the failure handler also runs for a job that started too late'(scene) {
    const { taskId } = await runTaskToEnd(scene, 'nobody', {
      queue: 'billing',
      payload: { customer: 'late' },
      startDeadlineMs: 1_000,
      callbacks: [
        { events: ['MISSED'], worker: { handler: 'charge:failure' }, includePayload: true },
      ],
    })
    const { customer, state, endReason } = await scene.failureOf(taskId)
    assert.deepEqual([customer, state, endReason], ['late', 'EXPIRED', 'START_DEADLINE'])
  },

  async 'the log and the last progress of a short job are kept'(scene) {
    const { taskId } = await runTaskToEnd(scene, 'report', { payload: { millis: 0 } })
    const { lines } = await scene.producer.ask('watch', 'report', { taskId, lines: 9 })
    assert.deepEqual(lines, [...firstLines, { level: 'INFO', message: 'done' }])
    const [attempt] = await scene.admin.listAttempts(taskId)
    assert.deepEqual([attempt?.done, attempt?.total, attempt?.progress], [1, 2, 'half'])
  },

  async 'each task of a batch has its own outcome, and an incomplete batch still runs'(scene) {
    const { producer } = scene
    const inputs = [{ n: 1 }, { n: -1 }, { n: 3 }]
    const { taskIds } = await producer.ask('enqueueMany', 'double', { inputs })
    const [first = '', taskId = '', third = ''] = taskIds as string[]
    assert.deepEqual(await producer.result('double', first), { value: 2, size: 3 })
    assert.deepEqual(await producer.result('double', third), { value: 6, size: 3 })
    const { message, endReason } = await producer.expectFailure('result', 'double', { taskId })
    assert.deepEqual([message.includes('negative'), endReason], [true, 'PERMANENT_ERROR'])
    const [unfit, alone] = await Promise.all([
      runTaskToEnd(scene, 'double', { payload: { n: 'one' } }),
      producer.enqueue('double', { n: 4 }).then((id) => producer.result('double', id)),
    ])
    assert.equal(unfit.lastError?.errorType, 'InvalidPayload')
    assert.deepEqual(alone, { value: 8, size: 1 })
  },
}
