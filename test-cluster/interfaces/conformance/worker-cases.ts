// Cases for the worker loop: leases, outcomes, lost reports, cancellation and graceful stop.

import assert from 'node:assert/strict'
import { pause, systemClock } from '#base/clock'
import { sessionLifeMs } from '#engine/gateway/session-life'
import { overloaded } from '#engine/kernel/errors'
import type { TaskInput } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { waitMsMax } from './event-log.ts'
import type { HandlerEvent } from './protocol.ts'
import { applyThen, cut, refuse } from './script.ts'
import type { Case, Session } from './session.ts'

/** The shortest lease that a node grants. */
const shortLeaseMs = 5_000
const longLeaseMs = 120_000
const done = { type: 'return', text: 'done' } as const

export async function addTask(s: Session, taskId: string, more: Partial<TaskInput> = {}) {
  const retry = { minBackoffMs: 100, maxBackoffMs: 100 }
  const task = {
    taskId,
    worker: { handler: 'job' },
    payload: `for ${taskId}`,
    attemptTimeoutMs: 600_000,
    retry,
  }
  await s.admin.createTask({ ...task, ...more })
}

/** Starts a worker with room for one task, and waits until it runs the task `a`. */
export async function startRunningTask(
  s: Session,
  leaseTtlMs = longLeaseMs,
): Promise<HandlerEvent> {
  await addTask(s, 'a')
  await s.ok('startWorker', { concurrency: 1, leaseTtlMs })
  return await s.started()
}

/** Asserts that the task `a` completes in a single attempt, with that attempt's result. */
export async function assertDoneOnce(s: Session): Promise<void> {
  const { state, attemptCount } = await s.ended('a')
  assert.deepEqual([state, attemptCount, s.runs.length], ['COMPLETED', 1, 1])
  assert.equal(await readResult(s), 'done')
}

async function readResult(s: Session): Promise<string> {
  return Buffer.from((await s.admin.getTaskResult('a')).data).toString()
}

async function assertStillWorks(s: Session): Promise<void> {
  const position = s.runs.length + 1
  await addTask(s, 'next')
  const run = await s.started(position)
  assert.equal(run.taskId, 'next')
  await s.finish(run, done)
  assert.equal((await s.ended('next')).state, 'COMPLETED')
}

/** Leases the task `a` as another worker, as soon as its current lease has ended. */
async function leaseAsRival(s: Session): Promise<string> {
  const request = { namespace: s.namespace, workerId: 'rival', queues: ['default'] }
  const lease = async () => (await s.admin.call('LeaseTasks', request)).assignments[0] ?? 'leased'
  const { attempt } = await eventually('the lease to expire', lease, { timeoutMs: waitMsMax })
  return attempt?.leaseToken ?? ''
}

export const workerCases: readonly Case[] = [
  {
    name: 'leases: a handler is stopped before another worker can get its task',
    async run(s) {
      const run = await startRunningTask(s, shortLeaseMs)
      s.script.isPartitioned = true
      const leaseToken = await leaseAsRival(s)
      assert.equal(s.events.at(-1)?.cause, 'LEASE_LOST', 'two workers run the task')
      s.script.isPartitioned = false
      // Restart the nodes, or calls that were lost in the partition would wait for their timeouts.
      for (const node of s.nodes) node.kill()
      await Promise.all(s.nodes.map((node) => node.start()))
      await s.finish(run, { type: 'return', text: 'stale' })
      await assertStillWorks(s)
      const report = { namespace: s.namespace, taskId: 'a', leaseToken }
      await s.admin.call('CompleteTask', { report, completed: { data: Buffer.from('rival') } })
      assert.equal(await readResult(s), 'rival')
    },
  },
  {
    name: 'leases: a success after a lost lease completes a task that still waits (LEASE-9)',
    async run(s) {
      await addTask(s, 'a', { worker: { handler: 'unaware' } })
      await s.ok('startWorker', { concurrency: 1, leaseTtlMs: shortLeaseMs })
      const run = await s.started()
      await s.admin.queues.pause('default')
      s.script.isPartitioned = true
      const isLost = async () => (await s.admin.getTask('a')).state === 'READY' || 'it is held'
      await eventually('the lease to expire', isLost, { timeoutMs: waitMsMax })
      s.script.isPartitioned = false
      for (const node of s.nodes) node.kill()
      await Promise.all(s.nodes.map((node) => node.start()))
      await s.finish(run, done)
      await assertDoneOnce(s)
    },
  },
  {
    name: 'leases: heartbeats extend a lease, even if one of them is lost',
    async run(s) {
      s.script.next('renew', cut)
      const run = await startRunningTask(s, shortLeaseMs)
      await pause(systemClock, sessionLifeMs(shortLeaseMs) + 500)
      assert.deepEqual(s.events, [run])
      await s.finish(run, done)
      await assertDoneOnce(s)
    },
  },
  {
    name: 'leases: a task whose assignment is lost runs at once, and loses no attempt',
    async run(s) {
      s.script.next('assignment', cut)
      await s.finish(await startRunningTask(s), done)
      await assertDoneOnce(s)
    },
  },
  {
    name: 'leases: the next task is not lost with a report that is cut off or refused',
    async run(s) {
      const first = await startRunningTask(s)
      for (const taskId of ['b', 'c']) await addTask(s, taskId)
      s.script.next('report', applyThen(cut))
      await s.finish(first, done)
      const second = await s.started(2)
      await s.admin.cancelTask(second.taskId ?? '')
      await s.finish(second, done)
      const third = await s.started(3)
      await s.finish(third, done)
      assert.equal((await s.ended(third.taskId ?? '')).state, 'COMPLETED')
    },
  },
  {
    name: 'cancellation: the handler of a cancelled task is stopped',
    async run(s) {
      const run = await startRunningTask(s, 2 * shortLeaseMs)
      await s.admin.cancelTask('a')
      assert.equal(await s.aborted(run), 'CANCELLED')
      await s.finish(run, done)
      await assertStillWorks(s)
      assert.equal((await s.admin.getTask('a')).state, 'CANCELLED')
    },
  },
  {
    name: 'cancellation: a handler that exceeds the attempt timeout is stopped',
    async run(s) {
      await addTask(s, 'a', { attemptTimeoutMs: 4_000, retry: { maxAttempts: 1 } })
      await s.ok('startWorker', { concurrency: 1, leaseTtlMs: longLeaseMs })
      const run = await s.started()
      assert.equal(await s.aborted(run), 'TIMED_OUT')
      await s.finish(run, { type: 'throw', text: 'stopped' })
      await s.ended('a')
      // The lease lasts ten seconds longer than the timeout, so the report has to come first.
      const [attempt] = await s.admin.listAttempts('a')
      assert.notEqual(attempt?.outcome, 'LEASE_EXPIRED', 'the worker waited for the lease to end')
    },
  },
  {
    name: 'outcomes: a handler gets its task, and its result is kept',
    async run(s) {
      const run = await startRunningTask(s)
      const { inFlightAttempt } = await s.admin.getTask('a')
      assert.deepEqual(
        [run.taskId, run.payload, run.attempt, run.fencingToken],
        ['a', 'for a', 1, Number(inFlightAttempt?.leaseToken)],
      )
      await s.finish(run, done)
      await assertDoneOnce(s)
    },
  },
  {
    name: 'outcomes: an error is retried, a permanent one is not',
    async run(s) {
      const first = await startRunningTask(s)
      await s.finish(first, { type: 'throw', text: 'not now' })
      const second = await s.started(2)
      assert.equal(second.attempt, 2)
      assert.ok(Number(second.fencingToken) > Number(first.fencingToken))
      await s.finish(second, { type: 'permanent', text: 'not ever' })
      assert.equal((await s.ended('a')).state, 'FAILED')
      const messages = (await s.admin.listAttempts('a')).map(({ error }) => error?.message)
      assert.deepEqual(messages, ['not now', 'not ever'])
    },
  },
  ...(['retryAfter', 'snooze'] as const).map(
    (type): Case => ({
      name: `outcomes: ${type} delays the next attempt`,
      async run(s) {
        await s.finish(await startRunningTask(s), { type, text: 'later', delayMs: 1_800_000 })
        const states = ['PENDING', 'RETRYING'] as const
        const task = await s.admin.waitTask('a', { states, timeoutMs: waitMsMax })
        const delayMs = Number(task.nextAttemptTime) - Number(task.createTime)
        assert.ok(delayMs >= 1_800_000 && delayMs < 3_600_000, `it comes after ${delayMs} ms`)
        assert.equal(task.attemptCount, type === 'snooze' ? 0 : 1)
      },
    }),
  ),
  {
    name: 'reports: a report is repeated until a node has taken it',
    async run(s) {
      s.script.next('report', cut, refuse(overloaded('test', 'full')), applyThen(cut))
      await s.finish(await startRunningTask(s), done)
      await assertDoneOnce(s)
      await assertStillWorks(s)
    },
  },
  {
    name: 'reports: a snooze that is too short becomes the shortest, not a failure',
    async run(s) {
      await addTask(s, 'a', { retry: { maxAttempts: 1 } })
      await s.ok('startWorker', { concurrency: 1, leaseTtlMs: longLeaseMs })
      await s.finish(await s.started(), { type: 'snooze', delayMs: 100 })
      await s.finish(await s.started(2), done)
      assert.equal((await s.ended('a')).state, 'COMPLETED')
    },
  },
  {
    name: 'reports: a result whose shard is down does not keep its slot',
    async run(s) {
      const first = await startRunningTask(s)
      s.script.always('report', refuse(overloaded('test', 'the shard is down', 500)))
      await s.finish(first, done)
      await s.script.waitForCalls('report', 3)
      await addTask(s, 'b')
      const second = await s.started(2)
      s.script.always('report', (call) => call.forward())
      await s.finish(second, done)
      for (const id of ['a', 'b']) assert.equal((await s.ended(id)).state, 'COMPLETED')
    },
  },
  {
    name: 'reports: a report reaches another node when the first has died',
    async run(s) {
      const run = await startRunningTask(s)
      s.nodes.find(({ id }) => id === s.script.calls('assignment')[0]?.node)?.kill()
      await s.finish(run, done)
      await assertDoneOnce(s)
    },
  },
  {
    name: 'overload: a worker that is refused asks again',
    async run(s) {
      s.script.next('lease', refuse(overloaded('test', 'full')), cut)
      await s.finish(await startRunningTask(s), done)
      await assertDoneOnce(s)
    },
  },
  {
    name: 'concurrency: a worker leases no more than it can run',
    async run(s) {
      for (const taskId of ['a', 'b', 'c', 'd']) await addTask(s, taskId)
      await s.ok('startWorker', { concurrency: 2, leaseTtlMs: longLeaseMs })
      for (const position of [2, 3]) {
        const run = await s.started(position)
        const { count } = await s.admin.countTasks({ states: ['PENDING', 'READY'] })
        assert.deepEqual([count, s.runs.length], [4 - position, position])
        await s.finish(run, done)
      }
    },
  },
  {
    name: 'stop: a running handler ends and is reported, and no other begins',
    async run(s) {
      const run = await startRunningTask(s, 2 * shortLeaseMs)
      let isStopped = false
      const stopping = s.ok('stopWorker', { deadlineMs: waitMsMax }).finally(() => {
        isStopped = true
      })
      // Two more heartbeats show that the lease is kept while the worker stops.
      const renewed = s.script.waitForCalls('renew', s.script.calls('renew').length + 2)
      await Promise.race([stopping, renewed])
      assert.ok(!isStopped, 'the worker did not wait for its handler')
      await addTask(s, 'b')
      await s.finish(run, done)
      await stopping
      assert.equal((await s.admin.getTask('a')).state, 'COMPLETED')
      assert.deepEqual(s.events, [run])
      assert.equal((await s.admin.getTask('b')).attemptCount, 0)
    },
  },
  {
    name: 'stop: an idle worker leaves no long poll behind that takes a task',
    async run(s) {
      await s.ok('startWorker', { concurrency: 1, leaseTtlMs: longLeaseMs })
      await s.script.waitForCalls('lease')
      await s.ok('stopWorker', { deadlineMs: waitMsMax })
      await addTask(s, 'a')
      await leaseAsRival(s)
      assert.equal((await s.admin.getTask('a')).attemptCount, 1)
    },
  },
  {
    name: 'stop: at its deadline the handlers are told to stop',
    async run(s) {
      const run = await startRunningTask(s)
      await s.ok('stopWorker', { deadlineMs: 100 })
      assert.equal(await s.aborted(run), 'WORKER_STOPPED')
    },
  },
]
