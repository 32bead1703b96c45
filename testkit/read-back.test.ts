// Tests reading progress, errors and templates through the SDK. A failure means that the SDK cannot
// read what the server has, or does not say what went wrong.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerClient } from '#sdk'
import { testCluster } from './index.ts'

test('the SDK reads back progress, errors and templates, and knows the admin port', async () => {
  await using schedd = await testCluster()
  const { client } = schedd
  await schedd.startWorker({
    onHandlerError: () => {},
    handlers: {
      async work({ taskId }, { heartbeat }) {
        heartbeat({ done: 3 })
        const { inFlightAttempt } = await client.waitTask(taskId, { states: ['RUNNING'] })
        throw new RangeError(inFlightAttempt?.progress)
      },
    },
  })
  await client.createTask({ taskId: 'a', worker: { handler: 'work' }, retry: { maxAttempts: 1 } })
  await client.waitTask('a')
  const error = (await client.getDeadLetter('a')).attempts[0]?.error
  assert.deepEqual([error?.errorType, error?.message], ['RangeError', '{"done":3}'])
  assert.match(error?.stack ?? '', /at work/)

  const { value: problem } = await client.problems.all().next()
  assert.deepEqual([problem?.kind, problem?.count], ['DEAD_LETTERS', 1])
  const problemId = problem?.problemId ?? ''
  const { acknowledgement } = await client.problems.acknowledge(problemId, { note: 'known' })
  assert.equal(acknowledgement?.note, 'known')
  await client.problems.unacknowledge(problemId)
  const { stepMs, total } = await client.history({ stepMs: 3_600_000 })
  assert.deepEqual([stepMs, total.deadLetterCount], [3_600_000, 1])

  const given = { worker: { handler: 'bill' }, payload: 'gold', retry: { maxAttempts: 4 } }
  await client.schedules.create({ scheduleId: 's', cron: '@yearly', task: given })
  const { worker, payload, retry } = (await client.schedules.get('s')).task
  const read = [worker?.handler, Buffer.from(payload).toString(), retry?.maxAttempts]
  assert.deepEqual(read, ['bill', 'gold', 4])

  const callback = {
    events: ['CONSECUTIVE_FAILURES'],
    consecutiveFailures: 2,
    worker: { handler: 'tell' },
  } as const
  const changes = { retentionMaxCount: 7, retentionMsByState: { FAILED: 3_600_000 } }
  const changed = await client.schedules.update('s', { ...changes, callbacks: [callback] })
  const { retentionMaxCount, retentionMsByState, callbacks } = changed
  assert.deepEqual({ retentionMaxCount, retentionMsByState }, changes)
  assert.deepEqual(callbacks[0]?.worker, callback.worker)

  const warned: string[] = []
  const onWarning = ({ code }: { code: string }): number => warned.push(code)
  using watchful = new SchedulerClient({ endpoints: [schedd.endpoint], onWarning })
  const once = { worker: { handler: 'bill' }, deliveryGuarantee: 'AT_MOST_ONCE' } as const
  const retried = { ...once, retry: { maxAttempts: 3 } }
  await Promise.all([once, retried, once].map((task) => watchful.createTask(task)))
  assert.deepEqual(warned, ['OPTION_UNUSED'])

  const endpoints = [new URL(schedd.url).host]
  using misled = new SchedulerClient({ endpoints, retry: { attemptsMax: 1 } })
  await assert.rejects(misled.getTask('a'), /does not speak gRPC; .*admin port \(7402\)/)
})
