// Tests the test cluster's virtual clock. A failure means that a test cluster delivers at another
// time than a real one would, or in another order, or `advance` returns before the work is recorded
// (TESTKIT-1).
// Run: slow

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, it } from 'node:test'
import { app, dayMs, hourMs, startRecordingCluster, startMs } from './testing/recorded-cluster.ts'

const steps = (count: number, stepMs: number, fromMs = stepMs): number[] =>
  Array.from({ length: count }, (_, at) => fromMs + at * stepMs)
const fails = (): Response => new Response('down', { status: 503 })

describe('the clock of a test cluster', () => {
  it('delivers a task at its millisecond, and not one earlier', async (t) => {
    const { client, clock, times } = await startRecordingCluster(t)
    await client.createTask({ taskId: 'a', delayMs: 400 * dayMs, webhook: app })
    await client.createTask({ taskId: 'b', delayMs: 400 * dayMs - 1, webhook: app })
    await clock.advance(400 * dayMs - 1)
    assert.equal((await client.getTask('a')).state, 'PENDING')
    await clock.advance(1)
    assert.equal((await client.getTask('a')).state, 'COMPLETED')
    assert.deepEqual(times(), [400 * dayMs - 1, 400 * dayMs])
  })

  it('runs a month of a schedule, across a change to summer time', async (t) => {
    const { client, clock, calls } = await startRecordingCluster(t, {
      startTime: '2030-03-15T00:00:00Z',
    })
    const times = { cron: '30 9 * * *', timeZone: 'Europe/Berlin' }
    await client.schedules.create({ scheduleId: 'daily', ...times, task: { webhook: app } })
    await clock.advance('30d')
    const hours = calls.map(({ time }) => time.toISOString().slice(11))
    assert.deepEqual(hours, [
      ...Array(16).fill('08:30:00.000Z'),
      ...Array(14).fill('07:30:00.000Z'),
    ])
    assert.equal(clock.now().toISOString(), '2030-04-14T00:00:00.000Z')
  })

  it('retries after the nominal backoff, and ends in a dead letter that expires', async (t) => {
    const { client, clock, times } = await startRecordingCluster(t, { answer: fails })
    const retry = { maxAttempts: 30, minBackoffMs: hourMs, maxBackoffMs: 2 * hourMs }
    const queue = { retry: { ...retry, backoffMultiplier: 1, maxAgeMs: 20 * dayMs } }
    await client.queues.create({ queueId: 'q', ...queue, deadLetters: { retentionMs: 5 * dayMs } })
    await client.createTask({ taskId: 'a', queue: 'q', webhook: app })
    await clock.advance('2d')
    assert.deepEqual(times(), steps(30, hourMs, 0))
    assert.equal((await client.getDeadLetter('a')).reason, 'MAX_ATTEMPTS')
    await clock.advance('5d')
    await assert.rejects(client.getTask('a'), { code: 'TASK_NOT_FOUND' })
  })

  it('delivers one at a time: by due time, then priority, then creation', async (t) => {
    let running = 0
    const answer = async (): Promise<void> => {
      running += 1
      await cluster.client.clusterStatus()
      assert.equal(running, 1)
      running -= 1
    }
    const cluster = await startRecordingCluster(t, { answer })
    const tasks = { d: [2, 9], b: [1, 0], c: [1, 0], a: [1, 5] } as const
    for (const [taskId, [hours, priority]] of Object.entries(tasks)) {
      await cluster.client.createTask({ taskId, priority, delayMs: hours * hourMs, webhook: app })
    }
    await cluster.clock.advance('1d')
    assert.equal(cluster.calls.map(({ id }) => id).join(''), 'abcd')
  })

  it('runs a task that a handler creates, within the same advance', async (t) => {
    const answer = (): unknown => cluster.client.createTask({ delayMs: dayMs, webhook: app })
    const cluster = await startRecordingCluster(t, { answer })
    await answer()
    await cluster.clock.advance('1w')
    assert.deepEqual(cluster.times(), steps(7, dayMs))
  })

  it('delivers a burst at its one time', async (t) => {
    const { client, clock, times } = await startRecordingCluster(t)
    await client.batchCreateTasks(steps(700, 0).map(() => ({ delayMs: hourMs, webhook: app })))
    await clock.advance('1h')
    assert.deepEqual(times(), Array(700).fill(hourMs))
  })

  it('counts a rate limit on its own time', async (t) => {
    const { client, clock, times } = await startRecordingCluster(t)
    await client.queues.create({ queueId: 'q', limit: { perSecond: 0.1, burst: 1 } })
    for (const _ of steps(6, 0))
      await client.createTask({ queue: 'q', delayMs: hourMs, webhook: app })
    await clock.advance('2h')
    const tens = times().map((ms) => Math.round((ms - hourMs) / 10_000))
    assert.deepEqual(tens, steps(6, 1, 0))
  })

  it('ends a pause, and expires a task that it held too long', async (t) => {
    const { client, clock, calls, times } = await startRecordingCluster(t)
    await client.queues.create({ queueId: 'q' })
    await client.queues.pause('q', { until: new Date(startMs + dayMs) })
    await client.createTask({ taskId: 'held', queue: 'q', webhook: app })
    await client.createTask({ taskId: 'late', queue: 'q', webhook: app, startDeadlineMs: hourMs })
    await clock.advance('2d')
    assert.deepEqual([calls.map(({ id }) => id), times()], [['held'], [dayMs]])
    assert.equal((await client.getTask('late')).state, 'EXPIRED')
  })

  it('probes a host whose circuit breaker is open, until it is back', async (t) => {
    const { client, clock } = await startRecordingCluster(t)
    const server = createServer((_, response) => {
      if (clock.now().getTime() < startMs + 60_000) response.destroy()
      else response.end()
    })
    t.after(() => server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const webhook = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
    const tasks = steps(40, 1).map((at) => ({ taskId: `t${at}`, webhook, delayMs: 1_000 }))
    await client.batchCreateTasks(tasks)
    await clock.advance('30s')
    const codes = await Promise.all(tasks.map(({ taskId }) => client.explainTask(taskId)))
    assert.match(JSON.stringify(codes), /the circuit is open/)
    await clock.advance('1d')
    for (const { taskId } of tasks) {
      const { state, endTime } = await client.getTask(taskId)
      assert.equal(state, 'COMPLETED')
      assert.ok(Number(endTime) < startMs + 180_000, `${taskId} ended at ${endTime?.toJSON()}`)
    }
  })

  it('times out an attempt that gets no answer, after its timeout on this clock', async (t) => {
    const answer = (): Promise<void> => new Promise(() => {})
    const { client, clock } = await startRecordingCluster(t, { answer, attemptWait: 0 })
    const retry = { maxAttempts: 1 }
    await client.createTask({
      taskId: 'a',
      webhook: app,
      delayMs: 1,
      attemptTimeoutMs: 45_500,
      retry,
    })
    await clock.advance('1h')
    const { state, endTime } = await client.getTask('a')
    assert.deepEqual([state, Number(endTime) - startMs], ['FAILED', 45_501])
  })

  it('runs a bulk operation before it moves on', async (t) => {
    let answer: Response | undefined = new Response(null, { status: 400 })
    const { client, clock, times } = await startRecordingCluster(t, { answer: () => answer })
    await client.createTask({ taskId: 'a', webhook: app, retry: { maxAttempts: 1 } })
    await clock.advance('1d')
    answer = undefined
    await client.queues.redriveAll({ queue: 'default' })
    await clock.advance('1d')
    assert.deepEqual(times(), [0, dayMs])
  })

  it('stands still while the API works and due tasks run', async (t) => {
    const { client, clock } = await startRecordingCluster(t)
    await client.createTask({ taskId: 'now', webhook: app })
    await client.createTask({ taskId: 'soon', webhook: app, delayMs: 1 })
    assert.equal((await client.waitTask('now')).state, 'COMPLETED')
    const request = { namespace: 'default', taskId: 'soon', timeout: { seconds: 0, nanos: 2e8 } }
    const { timedOut, task } = await client.call('WaitTask', request)
    assert.deepEqual([timedOut, task?.state], [true, 'TASK_STATE_PENDING'])
    assert.equal(clock.now().getTime(), startMs)
  })

  it('gives the same deliveries every time, in clusters that run side by side', async (t) => {
    const run = async (): Promise<unknown> => {
      let count = 0
      const { client, clock, calls } = await startRecordingCluster(t, {
        answer: () => ++count % 3 > 0 && fails(),
      })
      for (const scheduleId of ['a', 'b', 'c']) {
        const jitter = { jitterMs: 1_000, jitterMode: 'RANDOM' } as const
        const task = { webhook: app }
        await client.schedules.create({ scheduleId, cron: '0 */6 * * *', ...jitter, task })
      }
      await clock.advance('2d1h')
      assert.ok(calls.length >= 3 * 8 * 2)
      return calls
    }
    const [first, ...others] = await Promise.all([run(), run(), run()])
    for (const other of others) assert.deepEqual(other, first)
  })
})
