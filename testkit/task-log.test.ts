// Tests the logs that handlers write. A failure means that lines are lost, repeated or unbounded,
// or never reach a reader who follows the log.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

const lines = (...numbers: number[]) =>
  numbers.map((lineNumber) => ({ lineNumber, message: `line ${lineNumber}` }))

async function started(t: TestContext) {
  const { client, clock } = await startRecordingCluster(t)
  const callbacks = [
    { events: ['DEAD_LETTER'], worker: { handler: 'told' }, includePayload: true },
  ] as const
  const retry = { waitsMs: [1_000] }
  await client.createTask({
    taskId: 'a',
    worker: { handler: 'h' },
    payload: { n: 1 },
    retry,
    callbacks,
  })
  const lease = async (handler = 'h') => {
    await clock.advance('1s')
    const wanted = { workerId: 'w', queues: ['default'], handlers: [handler] }
    const [{ task, attempt } = {}] = (await client.call('LeaseTasks', wanted)).assignments
    return { task, report: { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' } }
  }
  const read = async (cursor = '', seconds = 0) => {
    const log = await client.call('GetTaskLog', { taskId: 'a', cursor, wait: { seconds } })
    return { ...log, said: log.lines.map((one) => `${one.attemptNumber}.${one.lineNumber}`) }
  }
  return { client, lease, read }
}

test('ATTEMPT-3: a reader gets each line once, also across attempts, and then the end', async (t) => {
  const { client, lease, read } = await started(t)
  const { report } = await lease()
  await client.call('HeartbeatTask', {
    report,
    progress: { done: 0.5, total: 2, log: lines(1, 2) },
  })
  await client.call('HeartbeatTask', { report, progress: { log: lines(2, 3) } })
  const first = await read()
  assert.deepEqual([first.said, first.task?.inFlightAttempt?.done], [['1.1', '1.2', '1.3'], 0.5])
  const following = read(first.cursor, 30)
  const lastProgress = { progress: 'nearly', done: 1, total: 2, log: lines(3, 4) }
  await client.call('FailTask', { report: { ...report, lastProgress }, failed: { message: 'no' } })
  const again = await lease()
  const second = await following
  assert.deepEqual([second.said, second.ended], [['1.4'], false])
  const last = { ...again.report, lastProgress: { log: [{ message: 'unnumbered' }] } }
  await client.call('FailTask', { report: last, failed: { message: 'still no' } })
  const third = await read(second.cursor)
  assert.deepEqual([third.said, third.ended], [['2.1'], true])
  const [, older] = (await client.call('ListAttempts', { taskId: 'a' })).attempts
  assert.deepEqual([older?.progress, older?.done, older?.total], ['nearly', 1, 2])

  // The failure callback reaches a worker, and includes the dead letter's payload.
  const event = JSON.parse(String(Buffer.from((await lease('told')).task?.payload ?? [])))
  assert.deepEqual(
    [event.task.lastError.message, atob(event.task.payload)],
    ['still no', '{"n":1}'],
  )
})

test('a log keeps its newest lines, and outlasts a cancel', async (t) => {
  const { client, lease, read } = await started(t)
  const { report } = await lease()
  const many = lines(...Array.from({ length: 300 }, (_, at) => at + 1))
  await client.call('HeartbeatTask', { report, progress: { log: many } })
  assert.deepEqual((await read()).said.slice(0, 1), ['1.101'])
  const log = Array.from({ length: 9 }, () => ({ message: `x${'😀'.repeat(2_000)}` }))
  await client.call('HeartbeatTask', { report, progress: { log, done: Number.NaN } })
  await client.cancelTask('a')
  const { lines: kept, ended } = await read()
  assert.deepEqual([kept.map(({ message }) => message.length), ended], [Array(8).fill(2_047), true])
  await assert.rejects(read('7'), /cursor/)
})
