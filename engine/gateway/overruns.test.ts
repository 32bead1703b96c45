// Tests how long a task waits for a handler that outlasts its timeout. A failure means that a slow
// job runs beside itself, or that one which hangs is held for too long.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createWork, propose, workDefinition } from '#engine/testing/solo-matcher'
import { anyDefinition } from '#engine/testing/solo-shard'
import { apiLimits } from '#proto'
import { limits, type TaskDefinition } from '#machine'
import { dayMs, seconds, start } from './testing/solo-gateway.ts'

test('LEASE-10: a task waits for a handler that overruns, up to the limit', async (t) => {
  const shard = await start(t)
  const { ask, lease, task, pass, cancel } = shard
  const ids = ['succeeds', 'fails', 'hangs', 'cancelled']
  const reports = []
  for (const id of ids) {
    await createWork(shard, id, { attemptTimeoutMs: 5_000, retentionMs: dayMs })
    reports.push(await lease({ reportsTimeouts: true }))
  }
  const [succeeds, fails, hangs] = reports
  await cancel('cancelled')
  await pass(5_000)
  assert.equal(task('cancelled').lease, undefined)
  await pass(limits.overrunMsMax - 5_000)
  const { stopReason, leaseTtl } = await ask('HeartbeatTask', { report: hangs })
  assert.deepEqual([stopReason, leaseTtl !== null], ['REVOCATION_REASON_TIMED_OUT', true])
  await ask('CompleteTask', { report: succeeds })
  await ask('FailTask', { report: fails, failed: { message: 'aborted', permanent: true } })
  await pass(5_000)
  const outcomes = ids.map((id) => task(id).attempts[0]?.outcome)
  assert.deepEqual(outcomes, ['SUCCEEDED', 'TIMED_OUT', 'TIMED_OUT', 'CANCELLED'])
})

/** A second task with this key replaces the first. */
const reservation = {
  key: 'default/k',
  windowMs: dayMs,
  onConflict: 'DEBOUNCE',
  maxWaitMs: 0,
} as const

/** Starts a shard whose task `a` has a handler that never ends, on a worker that stays alive. */
async function startSlowJob(t: TestContext, level = Infinity, own: Partial<TaskDefinition> = {}) {
  const shard = await start(t, { level })
  const retry = { ...anyDefinition.retry, maxAttempts: 0, maxAgeMs: 0, maxBackoffMs: 1_000 }
  const settings = { attemptTimeoutMs: 5_000, retentionMs: dayMs, retry, ...own }
  const definition = { ...workDefinition(shard.clock.wallMs()), ...settings }
  await propose(shard, {
    type: 'CreateTask',
    key: 'default/a',
    definition,
    requestHash: 0,
    reservation,
  })
  /** Begins an attempt, and lets it time out. */
  const begin = async () => {
    await shard.pass(2_000)
    const report = await shard.lease({ reportsTimeouts: true, leaseTtl: seconds(43_200) })
    await shard.pass(settings.attemptTimeoutMs)
    return report
  }
  /** Returns the minutes for which the task waits for its handler from now on. */
  const measureWait = async (): Promise<number> => {
    for (let minutes = 0; ; minutes += 5) {
      const { lease } = shard.task('a')
      if (lease === undefined) return minutes
      await propose(shard, { type: 'RenewSession', sessionId: lease.sessionId })
      await shard.pass(limits.overrunMsMax)
    }
  }
  const measureWaits = async (count: number): Promise<number[]> => {
    const waits = []
    while (waits.length < count) waits.push(await begin().then(measureWait))
    return waits
  }
  return { ...shard, begin, measureWait, measureWaits }
}

test('LEASE-11: the wait grows while handlers are abandoned in a row, from level 16 on', async (t) => {
  const job = await startSlowJob(t)
  assert.deepEqual(await job.measureWaits(4), [5, 30, 180, 1_440])
  await job.ask('FailTask', { report: await job.begin(), failed: { message: 'aborted' } })
  assert.deepEqual(await job.measureWaits(2), [5, 30])
  const upgraded = await startSlowJob(t, 15)
  assert.deepEqual(await upgraded.measureWaits(2), [5, 5])
  await upgraded.begin()
  await propose(upgraded, { type: 'RaiseLevel', level: 16 })
  assert.equal(await upgraded.measureWait(), 180)
})

test('LEASE-11: the wait does not grow beyond the last chance of a retry', async (t) => {
  const retry = { ...anyDefinition.retry, maxAttempts: 0, maxAgeMs: 0, maxBackoffMs: 1_000 }
  const last = await startSlowJob(t, Infinity, { retry: { ...retry, maxAttempts: 3 } })
  assert.deepEqual(await last.measureWaits(3), [5, 30, 5])
  const redrive = {
    key: 'default/a',
    expectedVersion: 0,
    fireAtMs: last.clock.wallMs() + 1_000,
    requestHash: 0,
  }
  await propose(last, { type: 'RetryTask', ...redrive })
  assert.deepEqual(await last.measureWaits(2), [5, 30])
  const aged = await startSlowJob(t, Infinity, { retry: { ...retry, maxAgeMs: 18 * 60_000 } })
  assert.deepEqual(await aged.measureWaits(2), [5, 15])
  assert.equal(aged.task('a').endReason, 'MAX_AGE')
})

test('LEASE-11: a grown wait ends with its reason, and outlasts a failover', async (t) => {
  type Job = Awaited<ReturnType<typeof startSlowJob>>
  type Reports = { readonly first: object; readonly second: object }
  const update = (job: Job, change: Partial<TaskDefinition>) => {
    const definition = { ...job.task('a').definition, ...change }
    const request = { key: 'default/a', expectedVersion: 0, requestHash: 0 }
    return propose(job, { type: 'UpdateTask', ...request, definition })
  }
  const events: Record<string, (job: Job, reports: Reports) => unknown> = {
    'a failover: 20 RETRYING': async (job) => {
      job.matcher.lead(2)
      await job.pass(0)
    },
    'its success: 0 COMPLETED': (job, { second }) => job.ask('CompleteTask', { report: second }),
    'a late success: 5 COMPLETED': (job, { first }) =>
      assert.rejects(
        job.ask('CompleteTask', { report: first, completed: { acceptLate: true } }),
        /success is recorded/,
      ),
    'a lost worker: 0 RETRYING': (job) =>
      propose(job, { type: 'CloseSession', sessionId: job.task('a').lease?.sessionId ?? 0 }),
    'a cancel: 5 CANCELLED': (job) => job.cancel('a'),
    'a replacement: 5 CANCELLED': (job) =>
      propose(job, {
        type: 'CreateTask',
        key: 'default/b',
        definition: workDefinition(0),
        requestHash: 0,
        reservation,
      }),
    'fewer attempts: 5 FAILED': (job) =>
      update(job, { retry: { ...anyDefinition.retry, maxAttempts: 2 } }),
    'at most once: 5 FAILED': (job) => update(job, { guarantee: 'AT_MOST_ONCE' }),
  }
  for (const [expected, happen] of Object.entries(events)) {
    const job = await startSlowJob(t)
    const first = await job.begin()
    await job.measureWait()
    const second = await job.begin()
    for (const _ of [1, 2]) await job.pass(limits.overrunMsMax)
    await happen(job, { first, second })
    assert.equal(
      `${expected.split(':')[0]}: ${await job.measureWait()} ${job.task('a').state}`,
      expected,
    )
  }
})

const unset = { attemptTimeoutMs: apiLimits.attemptTimeoutMsDefault }

test('LEASE-12: after the default timeout, a task waits a day and then gets no retry', async (t) => {
  const policies: Partial<TaskDefinition>[] = [
    {},
    { retry: { ...anyDefinition.retry, maxAttempts: 1 } },
    { guarantee: 'AT_MOST_ONCE' },
  ]
  for (const policy of policies) {
    const job = await startSlowJob(t, Infinity, { ...unset, ...policy })
    assert.deepEqual(await job.measureWaits(1), [1_440])
    assert.deepEqual([job.task('a').state, job.task('a').endReason], ['FAILED', 'OUTCOME_UNKNOWN'])
  }
  const older = await startSlowJob(t, 16, unset)
  assert.deepEqual([await older.measureWaits(1), older.task('a').state], [[5], 'RETRYING'])
})

test('LEASE-12: a cancel, a failure or a lost worker ends that wait', async (t) => {
  type Job = Awaited<ReturnType<typeof startSlowJob>>
  const events: Record<string, (job: Job, report: object) => unknown> = {
    '5 CANCELLED': (job) => job.cancel('a'),
    '0 RETRYING TIMED_OUT': (job, report) =>
      job.ask('FailTask', { report, failed: { message: 'aborted' } }),
    '0 RETRYING LEASE_EXPIRED': (job) =>
      propose(job, { type: 'CloseSession', sessionId: job.task('a').lease?.sessionId ?? 0 }),
  }
  for (const [expected, happen] of Object.entries(events)) {
    const job = await startSlowJob(t, Infinity, unset)
    const report = await job.begin()
    for (const _ of [1, 2]) await job.pass(limits.overrunMsMax)
    await happen(job, report)
    const minutes = await job.measureWait()
    const { state, attempts } = job.task('a')
    assert.match(`${minutes} ${state} ${attempts[0]?.outcome}`, new RegExp(`^${expected}`))
  }
})
