// Test cases (rows of table.ts) for the outcomes that a handler can report, and for the order in
// which it receives tasks.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { pause, systemClock } from '#base/clock'
import { shardOf } from '#proto'
import { waitMsMax } from '#test-cluster/interfaces/conformance/event-log'
import { done, failure, onlyWorkers, type Row, withoutRequests } from './row.ts'
import { backoffMs, dayMs, minuteMs, type Trial } from './trial.ts'

/**
 * Adds a task, and waits until it is ready. A free slot passes over a shard that is slow with
 * another row's lease, so on a busy machine only the order within one shard is exact. The order
 * across shards is tested in virtual time, in queues/queue-model.test.ts.
 */
async function addToFirstShard({ admin, fields }: Trial, priority: number): Promise<string> {
  let taskId = randomUUID()
  while (shardOf('default', taskId, 16) !== 1) taskId = randomUUID()
  await admin.createTask({ ...fields, taskId, priority })
  await admin.waitTask(taskId, { states: ['READY'], timeoutMs: waitMsMax })
  return taskId
}

function retryAfter(name: string, delayMs: number, expectedMs: number): Row {
  return {
    name,
    without: withoutRequests,
    async run(s) {
      const run = await s.begin()
      await run.finish({ type: 'retryAfter', text: 'later', delayMs })
      const mostMs = s.kind === 'webhook' ? 60 * minuteMs : Infinity
      assert.equal((await s.assertNextAttemptIn(run, Math.min(expectedMs, mostMs))).attemptCount, 1)
    },
  }
}

export const outcomeRows: readonly Row[] = [
  {
    name: 'succeeds',
    async run(s) {
      const run = await s.begin()
      await run.finish(done)
      await s.assertEndsAs(run, 'COMPLETED SUCCEEDED')
      const { data } = await s.admin.getTaskResult(run.taskId)
      const other = { broker: /^{"id":"\d+-\d+"}$/, exec: /^{"exitCode":0,"output":"done",/ }
      const expected = s.kind === 'broker' || s.kind === 'exec' ? other[s.kind] : /^done$/
      assert.match(Buffer.from(data).toString(), expected)
    },
  },
  {
    name: 'takes a while',
    async run(s) {
      const run = await s.begin()
      const seenMs = systemClock.wallMs()
      await s.task(
        run,
        ...(s.isWorker ? (['RUNNING'] as const) : (['CLAIMED', 'RUNNING'] as const)),
      )
      await pause(systemClock, 1_500)
      const finishedMs = systemClock.wallMs()
      await run.finish(done)
      const { startTime, endTime } = await s.record(run)
      const { createTime } = await s.task(run)
      const times = [createTime, startTime, seenMs, finishedMs, endTime].map(Number)
      const sorted = times.toSorted((a, b) => a - b)
      assert.deepEqual(times, sorted, 'created, started, seen, finished and ended are out of order')
    },
  },
  {
    name: 'fails',
    async run(s) {
      const run = await s.begin()
      await run.finish(failure)
      const { lastError } = await s.assertNextAttemptIn(run, backoffMs)
      const kind = { webhook: 'HTTP_STATUS', broker: 'BROKER' }[s.kind as string] ?? 'WORKER'
      assert.equal(lastError?.kind, kind)
      if (s.isWorker) assert.match(lastError.message, /not now/)
    },
  },
  {
    name: 'fails in the last attempt',
    task: { retry: { maxAttempts: 2, minBackoffMs: 100 } },
    async run(s) {
      const first = await s.begin()
      await first.finish(failure)
      const second = await s.run(2)
      await second.finish(failure)
      await s.assertEndsAs(second, 'FAILED MAX_ATTEMPTS')
      assert.deepEqual([first.attempt, second.attempt], [1, 2])
      if (s.kind !== 'broker') assert.deepEqual([first.isLast, second.isLast], [false, true])
    },
  },
  {
    name: 'fails permanently',
    without: withoutRequests,
    async run(s) {
      const run = await s.begin()
      await run.finish({ type: 'permanent', text: 'not ever' })
      await s.assertEndsAs(run, 'FAILED PERMANENT_ERROR')
    },
  },
  {
    name: 'fails, and matches a retry rule',
    task: { retry: { rules: [{ kinds: ['HTTP_STATUS', 'BROKER', 'WORKER'], action: 'FAIL' }] } },
    async run(s) {
      const run = await s.begin()
      await run.finish(failure)
      await s.assertEndsAs(run, 'FAILED PERMANENT_ERROR')
    },
  },
  retryAfter('asks for a retry in half an hour', 30 * minuteMs, 30 * minuteMs),
  retryAfter('asks for a retry in three weeks', 21 * dayMs, 21 * dayMs),
  retryAfter('asks for a retry in three years', 1_095 * dayMs, 366 * dayMs),
  {
    name: 'snoozes',
    without: withoutRequests,
    task: { retry: { maxAttempts: 1 } },
    async run(s) {
      const run = await s.begin()
      await run.finish({ type: 'snooze', delayMs: 21 * dayMs })
      assert.equal((await s.assertNextAttemptIn(run, 21 * dayMs)).attemptCount, 0)
    },
  },
  {
    name: 'snoozes for three years',
    without: { ...withoutRequests, raw: 'the report is refused, and the program has to choose' },
    async run(s) {
      const run = await s.begin()
      await run.finish({ type: 'snooze', delayMs: 1_095 * dayMs })
      assert.equal((await s.assertNextAttemptIn(run, 366 * dayMs)).attemptCount, 0)
      if (s.isWorker) await s.awaitLogLine(/was refused .* put off by 366 days/)
    },
  },
  {
    name: 'has waited behind higher priorities',
    queue: { priorityAgingMs: 1_000 },
    worker: { concurrency: 1, isOwn: true },
    async run(s) {
      // Tasks must wait for a single slot. A worker has only one, and other targets need a queue
      // limit.
      if (!s.isWorker) await s.admin.queues.update(s.queue, { limit: { concurrency: 1 } })
      const first = await s.begin()
      const old = await addToFirstShard(s, 0)
      await s.assertRunCountStays(1, 3_000)
      const urgent = await Promise.all(
        [1, 1, 1, 1, 2].map((priority) => addToFirstShard(s, priority)),
      )
      await s.assertRunCountStays(1, 500)
      await first.finish(done)
      for (const position of [2, 3, 4, 5, 6, 7]) await (await s.run(position)).finish(done)
      const order = s.seen.runs.all.slice(1).map(({ taskId }) => taskId)
      assert.deepEqual([order[0], order[4]], [urgent[4], old])
    },
  },
  {
    name: 'its queue does not exist',
    without: onlyWorkers,
    queue: null,
    worker: { isOwn: true },
    async run(s) {
      await s.target.start?.()
      await s.awaitLogLine(new RegExp(`there is no queue .*${s.queue}\\b`))
      await s.admin.queues.create({ queueId: s.queue })
      await s.add()
      await s.run(1)
    },
  },
]
