// Tests that history is recorded when it happens. A failure means that a later change of a task
// rewrites its attempts, or that retention hides an outcome or distorts a rate.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { application, chain, job } from '#sdk'
import {
  app,
  dayMs,
  hourMs,
  startMs,
  startRecordingCluster,
  startShardedCluster,
} from './testing/recorded-cluster.ts'

test('a task keeps its first attempt and its start time, and a cut response says so', async (t) => {
  const answer = (): Response => new Response('x'.repeat(3_000), { status: 500 })
  const { client, clock, calls } = await startRecordingCluster(t, { answer })
  const retry = { maxAttempts: 16, minBackoffMs: hourMs, maxBackoffMs: hourMs }
  await client.createTask({ taskId: 'a', webhook: app, retry })
  await clock.advance(dayMs)
  const { attempts } = await client.call('ListAttempts', { taskId: 'a', view: 'VIEW_FULL' })
  assert.deepEqual(
    attempts.map(({ attemptNumber, result }) => [
      attemptNumber,
      result?.data.length,
      result?.truncated,
    ]),
    [
      [16, 3_000, false],
      ...[15, 14, 13, 12, 11, 10, 9, 8, 7, 1].map((number) => [number, 1_024, true]),
    ],
  )
  assert.deepEqual((await client.getTask('a')).startTime, calls[0]?.time)
})

test('a schedule shows its last success and failure after their tasks are gone', async (t) => {
  const statuses = [400, 200, 400]
  const answer = (): Response => new Response('', { status: statuses.shift() ?? 200 })
  const { client, clock, calls } = await startRecordingCluster(t, { answer })
  const scheduleId = 's'
  await client.schedules.create({
    scheduleId,
    cron: '0 1 * * *',
    task: { webhook: app },
    retentionMs: 2 * hourMs,
  })
  await clock.advance(2 * hourMs)
  await client.call('RetryTask', { taskId: calls[0]?.id ?? '' })
  await clock.advance(dayMs + 6 * hourMs)
  assert.deepEqual((await client.call('ListTasks', {})).tasks, [])
  await client.schedules.update(scheduleId, { description: 'changed' })

  const { stats, lastTaskState } = await client.schedules.get(scheduleId)
  assert.deepEqual(
    [stats?.lastSuccess?.taskId, stats?.lastFailure?.taskId, stats?.recoveredCount, lastTaskState],
    [calls[0]?.id, calls[2]?.id, 1, 'FAILED'],
  )
  assert.match(stats?.lastFailure?.errorMessage ?? '', /400/)
  const [listed] = (await client.call('ListSchedules', {})).schedules
  assert.deepEqual(
    [listed?.stats?.lastFailure?.taskId, listed?.lastTaskState],
    [calls[2]?.id, 'TASK_STATE_FAILED'],
  )
  const { explanations } = await client.call('ExplainSchedule', { scheduleId })
  assert.deepEqual(
    explanations.slice(-2).map(({ code }) => code),
    ['LAST_SUCCESS', 'LAST_FAILURE'],
  )
  const atTime = { seconds: (startMs + dayMs + hourMs) / 1_000 }
  const ofRun = await client.call('ExplainSchedule', { scheduleId, atTime })
  assert.match(ofRun.explanations[0]?.message ?? '', /no longer stored, and failed: .*400/)
})

test('a program asks why a month was not charged, before and after its record is gone', async (t) => {
  const { client, clock } = await startShardedCluster(t)
  class CardDeclined extends Error {
    override name = 'CardDeclined'
  }
  const decline = (): void => {
    throw new CardDeclined('no funds')
  }
  const charge = job('charge', { retry: { attempts: 2 }, run: decline })
  const shop = application({ name: 'shop', jobs: [charge], client })
  const running = await shop.start({ log: () => {}, onHandlerError: () => {} })
  t.after(() => running.stop({ deadlineMs: 0, graceMs: 0 }))
  const times = { cron: '0 9 3 * *', timeZone: 'Pacific/Auckland' }
  await client.schedules.create({
    scheduleId: 's',
    ...times,
    task: { worker: { handler: 'charge' } },
  })
  const why = async (at: string): Promise<string> => {
    const { explanations } = await client.schedules.explain('s', { at })
    return explanations.map(({ message }) => message).join('\n')
  }
  await clock.advance(3 * dayMs)
  assert.match(await why('2030-01-03'), /^2030-01-03T09:00.* FAILED .* CardDeclined: no funds$/)
  const [stored] = await Array.fromAsync(client.schedules.occurrences('s'))
  await client.call('DeleteTask', { taskId: stored?.taskId ?? '' })
  await clock.advance(31 * dayMs)
  assert.match(await why('2030-01'), /no longer stored, and failed: CardDeclined; .* 2 attempts$/)
  const [, kept] = await Array.fromAsync(client.schedules.occurrences('s'))
  assert.deepEqual(
    [kept?.taskId, kept?.state, kept?.attemptCount, kept?.lastError?.errorType, kept?.remembered],
    [stored?.taskId, 'FAILED', 2, 'CardDeclined', true],
  )
})

test('an expired run is counted, and remembered as the last failure', async (t) => {
  const { client, clock } = await startRecordingCluster(t)
  const task = { worker: { handler: 'nobody' }, startDeadlineMs: hourMs }
  await client.schedules.create({ scheduleId: 's', cron: '0 1 * * *', task, retentionMs: hourMs })
  await clock.advance(6 * hourMs)
  assert.deepEqual((await client.call('ListTasks', {})).tasks, [])
  const { stats, lastTaskState } = await client.schedules.get('s')
  assert.deepEqual([stats?.expiredCount, lastTaskState], [1, 'EXPIRED'])
  assert.match(stats?.lastFailure?.errorMessage ?? '', /expired before it could start/)
})

test('rates count the tasks that retention has removed, and a busy job only its newest', async (t) => {
  const { client, clock } = await startShardedCluster(t)
  const charge = job('charge', {
    queue: 'cards',
    retry: { attempts: 1 },
    run: (n: number) => assert.notEqual(n, 0),
  })
  const thank = job('thank', { run() {} })
  const queues = { cards: { retention: { maxAgeByState: { completed: '1m' } } } } as const
  const shop = application({ name: 'shop', jobs: [charge, thank], queues, client })
  const running = await shop.start({ log: () => {}, onHandlerError: () => {} })
  t.after(() => running.stop({ deadlineMs: 0, graceMs: 0 }))
  const readRate = async (jobId = 'charge'): Promise<unknown[]> => {
    const stats = (await client.call('GetJob', { jobId })).job?.stats
    return [stats?.recentCount, stats?.failureRate]
  }
  await charge.enqueueMany([...Array(50).keys()])
  await clock.advance(3 * hourMs)
  assert.equal((await charge.tasks.count()).total, 1)
  assert.deepEqual(await readRate(), [50, 0.02])
  const { total } = await client.call('GetHistory', {})
  assert.deepEqual([total?.completedCount, total?.deadLetterCount], ['49', '1'])

  await charge.enqueueMany(Array<number>(100).fill(1))
  await clock.advance(1_000)
  assert.deepEqual(await readRate(), [100, 0])

  // A failed charge does not count against the job that would have followed it.
  for (const cents of [0, 1]) await chain(charge.with(cents), thank).enqueue()
  await clock.advance(1_000)
  assert.deepEqual(await readRate('thank'), [1, 0])
})
