// Tests matching tasks with workers. A failure means that tasks wait although workers have free
// slots, or that two workers get the same task.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { explain } from '#engine/api/tasks/reads/task-explain'
import {
  buildSuccessReport,
  buildFailureReport,
  buildNotStartedReport,
  buildSnoozeReport,
} from '#engine/gateway/worker-reports'
import type { AttemptReport } from '#engine/delivery/attempt'
import { Violations } from '#engine/kernel/violations'
import { attemptToWire, leaseToWire } from '#engine/shard/task-output'
import { until } from '#engine/testing/solo-raft-group'
import {
  createWork,
  leaseOffered,
  type SoloMatcher,
  startSoloMatcher,
} from '#engine/testing/solo-matcher'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { TaskRecord } from '#machine'
import { workerSessionsFrom } from './work-calls.ts'

const interests = [{ namespace: 'default', queue: 'default', handlers: [] }]
const order = {
  sessionId: workerSessionsFrom,
  nodeId: 1,
  ttlMs: 10_000,
  worker: 'w',
}
const poll = { nodeId: 1, interests, leases: [], after: undefined }

test('webhooks that fill the executor of the node hold up no worker', async (t) => {
  const shard = await startSoloMatcher(t, { room: 0 })
  const { matcher, replica } = shard
  const toWebhook = { extra: undefined }
  for (const id of ['a', 'b', 'c']) await createWork(shard, id, toWebhook)
  await createWork(shard, 'work')
  await until(() => replica.due.readyCount > 0 || replica.due.lanes.waitLists().length > 0)
  const { waiting } = await matcher.await({ ...poll, waitMs: 0 })
  assert.deepEqual(waiting, [0])
  const tasks = await leaseOffered(shard, order)
  assert.deepEqual(
    tasks.map(({ key }) => key),
    ['default/work'],
  )
})

async function leased(shard: SoloMatcher, taskId: string): Promise<TaskRecord> {
  const tasks = await leaseOffered(shard, order)
  assert.equal(tasks[0]?.key, `default/${taskId}`)
  return tasks[0]
}

test('the job of a lease call that runs out of time goes to the next call', async (t) => {
  const shard = await startSoloMatcher(t)
  const { matcher } = shard
  await createWork(shard, 'a')
  await matcher.await({ ...poll, waitMs: 0 })
  const picks = [{ interest: 0, priority: 0, key: '', bytesMax: undefined }]
  // The call reserves the job, but has no time left to wait for a pass.
  const late = matcher.lease({ orders: [{ ...order, interests, picks, count: 1 }], interests }, -1)
  assert.deepEqual(matcher.announcer.listOffers(interests[0] ?? assert.fail()), [])
  await assert.rejects(late, /did not process the call in time/)
  await leased(shard, 'a')
})

/** Sends a report and returns whether it was accepted. */
async function sendReport(
  shard: SoloMatcher,
  task: TaskRecord,
  report: AttemptReport,
): Promise<boolean> {
  const results = [{ key: task.key, token: task.lease?.token ?? 0, report }]
  const answer = await shard.matcher.touch({ sessions: [], touches: [], results }, 1_000)
  return answer.results[0] === true
}

const now = 1_700_000_000_000
const v = new Violations()
const second = { seconds: '1', nanos: 0 }

test('LEADER-7: a repeated snooze or release changes nothing', async (t) => {
  const shard = await startSoloMatcher(t)
  await createWork(shard, 'a')
  const first = await leased(shard, 'a')
  assert.equal(await sendReport(shard, first, buildNotStartedReport(now, '')), true)
  assert.equal(
    await sendReport(shard, first, buildNotStartedReport(now, '')),
    true,
    'the answer was lost',
  )
  const second = await leased(shard, 'a')
  // Another worker has the task by now, but the repeated report is still recognised.
  assert.equal(await sendReport(shard, first, buildNotStartedReport(now, '')), true)
  assert.equal(
    await sendReport(shard, first, buildSuccessReport({}, now)),
    false,
    'it had given it back',
  )
  const later = buildSnoozeReport({ delay: { seconds: '1', nanos: 0 } }, v, now)
  assert.equal(await sendReport(shard, second, later), true)
  assert.equal(await sendReport(shard, second, later), true, 'the answer was lost')
  const task = shard.replica.machine.readTask('default/a')
  assert.deepEqual([task?.attemptCount, task?.extra?.snoozeCount], [0, 1])
})

test('a worker that puts a task off may have its attempts reset', async (t) => {
  const shard = await startSoloMatcher(t)
  const { clock, matcher, scheduler } = shard
  const retry = { ...anyDefinition.retry, maxAttempts: 2, minBackoffMs: 1, maxBackoffMs: 1 }
  await createWork(shard, 'a', { retry })
  const again = async (): Promise<TaskRecord> => {
    clock.pass(5_000)
    scheduler.runPass()
    await matcher.await({ ...poll, waitMs: 5_000 })
    return await leased(shard, 'a')
  }
  await sendReport(shard, await leased(shard, 'a'), buildFailureReport({}, v, now))
  await sendReport(
    shard,
    await again(),
    buildSnoozeReport({ delay: second, resetAttempts: true }, v, now),
  )
  await sendReport(shard, await again(), buildFailureReport({}, v, now))
  assert.equal(shard.replica.machine.readTask('default/a')?.state, 'RETRYING')
  await sendReport(shard, await again(), buildFailureReport({}, v, now))
  assert.equal(shard.replica.machine.readTask('default/a')?.state, 'FAILED')
})

test('a worker may put a task off for longer than it is retried, and the task shows it', async (t) => {
  const shard = await startSoloMatcher(t)
  await createWork(shard, 'a')
  const delay = { seconds: String(7 * 86_400), nanos: 0 }
  await sendReport(shard, await leased(shard, 'a'), buildSnoozeReport({ delay }, v, now))
  const { machine } = shard.replica
  const task = machine.readTask('default/a')
  assert.ok(task !== undefined && task.state === 'RETRYING', task?.endReason)
  const moment = {
    clockMs: machine.clockMs,
    presentMs: Infinity,
    pause: undefined,
    hold: undefined,
  }
  assert.ok(explain(task, moment).some(({ code }) => code === 'PUT_OFF'))
})

test('a lease says when it runs out, and an attempt that has ended names its worker', async (t) => {
  const shard = await startSoloMatcher(t)
  await createWork(shard, 'a')
  const task = await leased(shard, 'a')
  const { lease } = task
  assert.ok(lease !== undefined)
  const endsMs = shard.replica.machine.clockMs + order.ttlMs
  assert.equal(Number(leaseToWire(lease).leaseExpireTime?.seconds), Math.floor(endsMs / 1_000))
  await sendReport(shard, task, buildSuccessReport({}, now))
  const done = shard.replica.machine.readTask('default/a') as TaskRecord
  const [attempt] = done.attempts
  assert.ok(attempt !== undefined)
  const { executor } = attemptToWire(done, attempt, false) as { executor: string }
  assert.equal(executor, 'worker/w')
})
