// Test cases (rows of table.ts) for attempts that are stopped by a timeout, a user, a schedule or a
// deployment.

import assert from 'node:assert/strict'
import { sessionLifeMs } from '#engine/gateway/session-life'
import type { OverlapPolicy } from '#sdk'
import { waitMsMax } from '#test-cluster/interfaces/conformance/event-log'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import type { Run } from './path.ts'
import { done, failure, once, onlyWorkers, type Row, shortLeaseMs } from './row.ts'
import { backoffMs, type Trial } from './trial.ts'

export const attemptTimeoutMs = 4_000
export const ownWorker = { isOwn: true, leaseTtlMs: shortLeaseMs } as const
export const killedWorker = { ...ownWorker, isKilled: true } as const

async function assertTimedOut(s: Trial, run: Run): Promise<void> {
  const { outcome, error } = await s.record(run)
  assert.deepEqual([outcome, error?.kind], ['TIMED_OUT', 'TIMEOUT'])
  assert.notEqual(error?.message, '')
  await s.assertNextAttemptIn(run, backoffMs)
}

/**
 * Starts an attempt that will time out. Our libraries keep an attempt open until its handler
 * returns, so for them this also finishes the handler.
 */
export async function timeOut(s: Trial): Promise<Run> {
  const run = await s.begin()
  if (s.kind !== 'library') return run
  await s.awaitStopRequest(run, 'TIMED_OUT')
  await run.finish(failure)
  return run
}

function awaitOverrun(s: Trial, { taskId }: Run): Promise<true> {
  const look = async (): Promise<true | string> => {
    const { explanations } = await s.admin.call('ExplainTask', { taskId })
    return explanations.some(({ code }) => code === 'OVERRUN') || JSON.stringify(explanations)
  }
  return eventually('the overrun', look, { timeoutMs: waitMsMax, everyMs: 500 })
}

/** Cancels a running task that another task waits for. The handler keeps running for `busyMs`. */
async function cancelBeforeAnother(s: Trial, busyMs?: number): Promise<void> {
  const run = await s.begin()
  const next = await s.add()
  await s.admin.cancelTask(run.taskId)
  await s.awaitStopRequest(run, 'CANCELLED')
  if (s.isWorker) {
    await s.assertRunCountStays(1, busyMs)
    await run.finish(done)
  }
  assert.equal((await s.run(2)).taskId, next)
  assert.equal((await s.task(run)).state, 'CANCELLED')
  // The node refuses the outcome of a cancelled task. The library must not log that as a problem.
  if (s.kind === 'library') assert.doesNotMatch(s.seen.logLines.all.join(), /not in force/)
}

/** Starts a run of a schedule, and then a second one. */
export async function startOverlappingRuns(s: Trial, overlap: OverlapPolicy): Promise<Run> {
  const { queue: scheduleId, admin } = s
  await s.target.start?.()
  await admin.schedules.create({
    scheduleId,
    times: ['2199-01-01T00:00:00Z'],
    overlap,
    task: s.fields,
  })
  await admin.schedules.trigger(scheduleId)
  const run = await s.run(1)
  await admin.schedules.trigger(scheduleId)
  return run
}

export async function stopDuring(s: Trial, { obeys }: { readonly obeys: boolean }): Promise<Run> {
  const run = await s.begin()
  const stopped = s.target.stop?.()
  await s.awaitStopRequest(run, 'WORKER_STOPPED')
  if (obeys) await run.finish(failure)
  await stopped
  return run
}

async function assertRunsElsewhere(s: Trial, first: Run): Promise<void> {
  await s.target.start?.()
  await (await s.run(2)).finish(done)
  await s.assertEndsAs(first, 'COMPLETED SUCCEEDED')
}

function awaitListedWorker(s: Trial, expected: { readonly overdueCount: number }): Promise<true> {
  const look = async (): Promise<true | string> => {
    const { workers } = await s.admin.call('ListWorkers', { queues: [s.queue] })
    return workers[0]?.overdueCount === expected.overdueCount || JSON.stringify(workers)
  }
  return eventually('the list of workers', look, { timeoutMs: waitMsMax, everyMs: 500 })
}

export const stopRows: readonly Row[] = [
  {
    name: 'times out',
    task: { attemptTimeoutMs },
    async run(s) {
      const run = await s.begin()
      await s.awaitStopRequest(run, 'TIMED_OUT')
      if (s.isWorker) await run.finish(failure)
      await assertTimedOut(s, run)
    },
  },
  {
    name: 'times out, and keeps running',
    task: { attemptTimeoutMs },
    async run(s) {
      const run = await s.begin()
      if (s.kind === 'library')
        await Promise.all([awaitOverrun(s, run), s.awaitStopRequest(run, 'TIMED_OUT')])
      else await assertTimedOut(s, run)
      await run.finish(done)
      await s.assertRunCountStays(1)
      await assertTimedOut(s, run)
    },
  },
  {
    name: 'times out, and returns unaware of it',
    without: { ...onlyWorkers, exec: 'the command is killed', raw: 'the program has to choose' },
    task: { attemptTimeoutMs, worker: { handler: 'unaware' }, retry: { minBackoffMs: 100 } },
    async run(s) {
      const run = await s.begin()
      await awaitOverrun(s, run)
      await s.awaitLogLine(new RegExp(`task ${run.taskId} still runs`))
      await run.finish(done)
      await s.assertEndsAs(run, 'COMPLETED SUCCEEDED')
      assert.equal(s.seen.runs.all.length, 1)
    },
  },
  {
    name: 'times out, and matches a retry rule',
    task: { attemptTimeoutMs, retry: { rules: [{ kinds: ['TIMEOUT'], action: 'FAIL' }] } },
    run: async (s) => s.assertEndsAs(await timeOut(s), 'FAILED PERMANENT_ERROR'),
  },
  {
    name: 'ignores the request to stop',
    without: { ...onlyWorkers, exec: 'the command is killed' },
    worker: { concurrency: 1, leaseTtlMs: 2 * shortLeaseMs },
    task: { attemptTimeoutMs },
    async run(s) {
      const run = await s.begin()
      if (s.kind === 'library') await s.awaitLogLine(new RegExp(`task ${run.taskId} still runs`))
      await awaitListedWorker(s, { overdueCount: 1 })
      const next = await s.add({ attemptTimeoutMs: 600_000 })
      await s.assertRunCountStays(1)
      await run.finish(done)
      assert.equal((await s.run(2)).taskId, next)
      await (await s.run(2)).finish(done)
      await awaitListedWorker(s, { overdueCount: 0 })
    },
  },
  {
    name: 'is cancelled under a concurrency limit',
    queue: { limit: { concurrency: 1 } },
    run: (s) => cancelBeforeAnother(s),
  },
  {
    name: 'is cancelled with an ordering key',
    task: { orderingKey: 'customer' },
    worker: { leaseTtlMs: shortLeaseMs },
    // The handler stays busy for longer than a lease would last without renewal. A shell command
    // cannot, because it is killed after five seconds.
    run: (s) =>
      cancelBeforeAnother(s, s.kind === 'exec' ? 1_500 : sessionLifeMs(shortLeaseMs) + 1_500),
  },
  {
    name: 'is replaced by `CANCEL_OTHER`',
    async run(s) {
      const run = await startOverlappingRuns(s, 'CANCEL_OTHER')
      await s.awaitStopRequest(run, 'REPLACED')
      if (s.isWorker) {
        await s.assertRunCountStays(1)
        await run.finish(failure)
      }
      await s.assertEndsAs(run, 'CANCELLED REPLACED')
      assert.notEqual((await s.run(2)).taskId, run.taskId)
    },
  },
  {
    name: 'is replaced, but succeeds',
    without: {
      webhook: 'its connection is cut',
      broker: 'its confirmation is not waited for',
      exec: 'a command that was stopped has failed, whatever its exit code',
    },
    async run(s) {
      const run = await startOverlappingRuns(s, 'CANCEL_OTHER')
      await s.awaitStopRequest(run, 'REPLACED')
      await run.finish(done)
      await s.assertEndsAs(run, 'COMPLETED SUCCEEDED')
      await s.run(2)
    },
  },
  {
    name: 'is ended by `TERMINATE_OTHER`',
    async run(s) {
      const run = await startOverlappingRuns(s, 'TERMINATE_OTHER')
      await s.awaitStopRequest(run, 'TERMINATED')
      assert.notEqual((await s.run(2)).taskId, run.taskId)
      assert.equal((await s.task(run)).state, 'CANCELLED')
    },
  },
  {
    name: 'its worker stops',
    without: onlyWorkers,
    task: { retry: { maxAttempts: 1 } },
    worker: ownWorker,
    run: async (s) => assertRunsElsewhere(s, await stopDuring(s, { obeys: true })),
  },
  {
    name: 'keeps running after its worker stops',
    without: { ...onlyWorkers, raw: 'the program has to choose' },
    task: { retry: { maxAttempts: 1 } },
    worker: ownWorker,
    async run(s) {
      const run = await stopDuring(s, { obeys: false })
      if (s.kind === 'library') await s.assertNextAttemptIn(run, shortLeaseMs)
      await assertRunsElsewhere(s, run)
    },
  },
  {
    name: 'its process is killed',
    worker: killedWorker,
    async run(s) {
      let run = await s.begin()
      await s.target.kill()
      if (s.isWorker) {
        await s.target.start?.()
        assert.equal((await s.record(run)).outcome, 'LEASE_EXPIRED')
        run = await s.run(2)
        await s.target.kill()
      }
      await s.record(run)
      const { nextAttemptTime, createTime } = await s.task(run, 'RETRYING')
      assert.ok(Number(nextAttemptTime) - Number(createTime) >= backoffMs, 'there is no backoff')
    },
  },
  {
    name: 'its process is killed in the last attempt',
    without: onlyWorkers,
    task: { retry: { maxAttempts: 2, minBackoffMs: 100 } },
    worker: killedWorker,
    async run(s) {
      await (await s.begin()).finish(failure)
      const last = await s.run(2)
      await s.target.kill()
      await s.target.start?.()
      assert.equal((await s.record(last)).outcome, 'LEASE_EXPIRED')
      await (await s.run(3)).finish(done)
      await s.assertEndsAs(last, 'COMPLETED SUCCEEDED')
    },
  },
  {
    name: 'its worker disconnects before it starts',
    without: onlyWorkers,
    task: once,
    worker: killedWorker,
    async run(s) {
      await s.target.start?.()
      await awaitListedWorker(s, { overdueCount: 0 })
      await s.target.kill()
      // This call reaches the node after the end of the worker's connection.
      await s.admin.queues.get(s.queue)
      await s.add()
      await s.assertRunCountStays(0)
      await s.target.start?.()
      const run = await s.run(1)
      await run.finish(done)
      await s.assertEndsAs(run, 'COMPLETED SUCCEEDED')
    },
  },
]
