// Tests how workers' attempts end. A failure means that the outcome depends on how the worker is
// connected, or that its report is misinterpreted.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeId } from '#base/brand'
import { Router } from '#engine/cluster/router'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { afterFailoverMs } from '#engine/dispatch/workers/attempt-timeouts'
import { soloRaftGroup, soloNode, until } from '#engine/testing/solo-raft-group'
import { createWork, leaseOffered, propose } from '#engine/testing/solo-matcher'
import { anyDefinition } from '#engine/testing/solo-shard'
import { limits } from '#machine'
import { explain } from '#engine/api/tasks/reads/task-explain'
import { taskToWire } from '#engine/shard/task-output'
import { redriveCommand } from '#engine/operations/tasks/task-steps'
import { ConnectedWorker } from './connected-worker.ts'
import { WorkerGateway } from './gateway.ts'
import { workersHere } from './workers-here.ts'
import { checkHello } from './worker-hello.ts'
import { buildSuccessReport, buildFailureReport } from './worker-reports.ts'
import { dayMs, seconds, start, wanted } from './testing/solo-gateway.ts'

test('a polled attempt times out, with its backoff, whether its worker says so or not', async (t) => {
  const shard = await start(t)
  const { ask, lease, task, pass, clock } = shard
  const retry = { ...anyDefinition.retry, minBackoffMs: 60_000, maxBackoffMs: 60_000 }
  const settings = { attemptTimeoutMs: 5_000, retry: { ...retry, jitterPercent: 0 } }
  for (const id of ['silent', 'fails', 'succeeds']) await createWork(shard, id, settings)
  const [silent, fails, succeeds] = [await lease(), await lease(), await lease()]
  await pass(2_000)
  assert.equal(task('silent').state, 'CLAIMED')
  // Both reports reach the leader before it has checked for timeouts.
  clock.pass(3_001)
  const held = ({ taskId, leaseToken }: typeof fails) => ({
    key: `default/${taskId}`,
    token: Number(leaseToken),
  })
  const results = [
    { ...held(fails), report: buildFailureReport({ message: 'aborted' }, new Violations(), 1) },
    { ...held(succeeds), report: buildSuccessReport({}, 1) },
  ]
  await shard.matcher.touch({ sessions: [], touches: [], results }, 30_000)
  assert.equal(task('succeeds').state, 'COMPLETED')
  for (const { attempts, nextAttemptAtMs } of [task('silent'), task('fails')]) {
    assert.equal(attempts[0]?.outcome, 'TIMED_OUT')
    assert.ok(nextAttemptAtMs > clock.wallMs() + 50_000)
  }
  assert.match(
    task('fails').attempts[0]?.error ?? '',
    /timeout \(the task may take 5 s; raise .*\): aborted$/,
  )
  await assert.rejects(ask('HeartbeatTask', { report: silent }), /its attempt timed out/)
})

test('a lost lease says what is known about it', async (t) => {
  const shard = await start(t)
  await createWork(shard, 'a')
  await shard.lease()
  await propose(shard, { type: 'CloseSession', sessionId: shard.task('a').lease?.sessionId ?? 0 })
  assert.match(shard.task('a').attempts[0]?.error ?? '', /its worker fell silent/)
})

test('a new leader waits for results before it times anything out', async (t) => {
  const shard = await start(t)
  const { lease, task, pass, clock, matcher } = shard
  await createWork(shard, 'a', { attemptTimeoutMs: 1_000 })
  await lease()
  clock.pass(1_500)
  matcher.lead(2)
  await pass(600)
  assert.equal(task('a').state, 'CLAIMED')
  await pass(afterFailoverMs)
  assert.equal(task('a').attempts[0]?.outcome, 'TIMED_OUT')
})

test('a wait of weeks is obeyed, and one beyond a year is cut and says so', async (t) => {
  const shard = await start(t)
  const { ask, lease, task, clock } = shard
  const retry = { ...anyDefinition.retry, maxAgeMs: 0 }
  for (const [id, days, expected] of [
    ['weeks', 14, 14],
    ['years', 900, 366],
  ] as const) {
    await createWork(shard, id, { retry })
    const declined = { message: 'declined', retryAfter: seconds(days * 86_400) }
    await ask('FailTask', { report: await lease(), failed: declined })
    assert.equal(Math.round((task(id).nextAttemptAtMs - clock.wallMs()) / dayMs), expected)
  }
  assert.equal(task('weeks').attempts[0]?.error, 'declined')
  const why = explain(task('weeks'), {
    clockMs: 0,
    presentMs: Infinity,
    pause: undefined,
    hold: undefined,
  })
  assert.match(JSON.stringify(why), /the wait of 14 days that its target asked for/)
  assert.match(task('years').attempts[0]?.error ?? '', /cut to 366 days/)
})

test('a stopping worker uses up no attempt, and an attempt begins with its grant', async (t) => {
  const shard = await start(t)
  const { ask, lease, task, pass } = shard
  await createWork(shard, 'a', { retry: { ...anyDefinition.retry, maxAttempts: 1 } })
  const report = await lease()
  const { grantedAtMs } = task('a').lease ?? {}
  await pass(1_000)
  await ask('HeartbeatTask', { report })
  await ask('FailTask', { report, failed: { interrupted: true } })
  assert.equal(task('a').attempts[0]?.startedAtMs, grantedAtMs)
  await ask('FailTask', { report: await lease(), failed: {} })
  assert.deepEqual([task('a').endReason, task('a').attemptCount], ['MAX_ATTEMPTS', 2])
})

test('ATTEMPT-4: a lost lease is free ten times in a row, and then counts and backs off', async (t) => {
  const shard = await start(t)
  const { ask, lease, task } = shard
  const retry = { ...anyDefinition.retry, minBackoffMs: dayMs, maxBackoffMs: dayMs, maxAgeMs: 0 }
  await createWork(shard, 'a', { retry })
  const waits = []
  for (let lost = 0; lost <= limits.interruptionsInRowMax; lost += 1) {
    await ask('FailTask', { report: await lease(), failed: { leaseLost: true } })
    waits.push(task('a').nextAttemptAtMs > shard.clock.wallMs() + dayMs / 4)
    if (waits.at(-1)) break
  }
  assert.equal(waits.indexOf(true), limits.interruptionsInRowMax)
})

test('a snooze that keeps the age of its task cannot go beyond the maximum age', async (t) => {
  const shard = await start(t)
  const { ask, lease, task } = shard
  await createWork(shard, 'a', { retry: { ...anyDefinition.retry, maxAgeMs: dayMs } })
  const snoozed = { delay: seconds(2 * 86_400), keepAge: true }
  await ask('SnoozeTask', { report: await lease(), snoozed })
  assert.equal(task('a').endReason, 'MAX_AGE')
})

test('LEASE-7: a cancelled handler keeps its place until it reports', async (t) => {
  const shard = await start(t)
  const { ask, lease, cancel, replica, gateway } = shard
  await createWork(shard, 'a')
  const report = await lease()
  await cancel('a')
  const beat = await ask('HeartbeatTask', { report })
  assert.equal(beat.stopReason, 'REVOCATION_REASON_CANCELLED')
  assert.notEqual(beat.leaseTtl, null)
  assert.equal(replica.due.leases.countAt('default/default'), 1)
  assert.equal(workersHere(gateway)[0]?.inFlightCount, 1, 'a worker that polls is listed')
  await assert.rejects(ask('CompleteTask', { report }), { code: 'STALE_LEASE' })
  assert.equal(replica.due.leases.countAt('default/default'), 0)
  assert.equal(workersHere(gateway)[0]?.inFlightCount, 0)
  assert.equal((await ask('HeartbeatTask', { report })).leaseTtl, null)
})

for (const reportsStops of [true, false]) {
  const what = reportsStops
    ? 'keeps the place if it will report'
    : 'frees it if no report will come'
  test(`LEASE-7: a cancel on a stream ${what}`, async (t) => {
    const shard = await start(t)
    const { gateway, clock, cancel, matcher, task } = shard
    const sent: object[] = []
    const { info } = checkHello({ ...wanted, capacity: 1, reportsStops }, '', clock.wallMs())
    const stream = { send: (one: object) => sent.push(one), end() {}, isBacklogged: () => false }
    const worker = new ConnectedWorker(info, { ...stream, nowMs: clock.monotonicMs() })
    gateway.add(worker)
    worker.addCredits(1)
    await createWork(shard, 'a')
    await until(() => sent.length === 1)
    await cancel('a')
    await until(() => {
      matcher.notifyRevoked([info.sessionId])
      return sent.length === 2
    })
    // The renewal is ordered after anything that the gateway has already sent to the shard.
    await gateway.sessions.renew(worker)
    assert.equal(task('a').lease !== undefined, reportsStops)
    assert.equal(sent.length, 2, 'it is told once')
  })
}

test('ATTEMPT-2: what a worker held before its restart never counts as not begun', async (t) => {
  const shard = await start(t)
  const { gateway, clock, task } = shard
  await createWork(shard, 'a', { guarantee: 'AT_MOST_ONCE' })
  const { info } = checkHello({ ...wanted, capacity: 1 }, '', clock.wallMs())
  await leaseOffered(shard, { sessionId: info.sessionId, nodeId: 1, ttlMs: 600_000, worker: 'w' })
  const stream = { send() {}, end() {}, isBacklogged: () => false }
  const worker = new ConnectedWorker(info, { ...stream, nowMs: clock.monotonicMs() })
  // The worker's hello arrives through a node that cannot reach the shard.
  const remote = () => Promise.reject(new SchedulerError('INTERNAL', 'it cannot be reached'))
  const router = new Router({
    self: soloNode,
    clock,
    shards: new Map(),
    replicasOf: () => [2 as NodeId],
    remote,
  })
  await new WorkerGateway({ ...gateway.options, router }).sessions.resume(worker, [])
  worker.doubts.raise(soloRaftGroup, 'answerLost')
  for (let renewals = 0; renewals < 3; renewals += 1) await gateway.sessions.renew(worker)
  await until(() => task('a').lease === undefined)
  assert.equal(task('a').endReason, 'OUTCOME_UNKNOWN')
})

test('WORKER-8: a poll whose caller has hung up leases nothing', async (t) => {
  const shard = await start(t)
  let hasHungUp = false
  const { promise: waits, resolve } = Promise.withResolvers<void>()
  const call = { hasHungUp: () => hasHungUp, assertStillMay: resolve }
  const poll = shard.ask('LeaseTasks', { ...wanted, wait: seconds(20), requestId: 'r' }, call)
  await waits
  hasHungUp = true
  await createWork(shard, 'a')
  assert.deepEqual((await poll).assignments, [])
  assert.equal(shard.task('a').version, 1)
})

test("a task that has aged gets a worker's fifth start", async (t) => {
  const shard = await start(t)
  const { lease, clock } = shard
  await createWork(shard, 'old', { priority: 0, fireAtMs: clock.wallMs() - 150_000 })
  for (const id of 'abcde') await createWork(shard, id, { priority: 1 })
  for (const id of ['a', 'b', 'c', 'd', 'old', 'e']) assert.equal((await lease()).taskId, id)
})

test("LEASE-9: a worker's late success counts only if the worker vouches for it", async (t) => {
  const shard = await start(t)
  const { ask, lease, task, pass, gateway } = shard
  await createWork(shard, 'a', { attemptTimeoutMs: 5_000 })
  const report = await lease()
  await pass(5_000)
  await assert.rejects(ask('CompleteTask', { report }), { code: 'STALE_LEASE' })
  const asReceiver = {
    key: 'default/a',
    token: Number(report.leaseToken),
    byReceiver: true,
  } as const
  await gateway.report(undefined, asReceiver, buildSuccessReport({}, 1))
  assert.equal(task('a').state, 'RETRYING')
  const late = { report, completed: { acceptLate: true, data: Buffer.from('7') } }
  await ask('CompleteTask', late)
  await ask('CompleteTask', late)
  const { state, attempts } = task('a')
  const results = attempts.map(({ response }) => Buffer.from(response).toString())
  assert.deepEqual([state, results], ['COMPLETED', ['7']])
})

test('LEASE-9: the success of a cancelled handler frees its place, and is recorded', async (t) => {
  const shard = await start(t)
  await createWork(shard, 'a')
  const late = { report: await shard.lease(), completed: { acceptLate: true } }
  await shard.cancel('a')
  await assert.rejects(shard.ask('CompleteTask', late), /its success is recorded/)
  assert.deepEqual([shard.task('a').state, shard.task('a').lease], ['CANCELLED', undefined])
})

test('LEASE-9: a bulk redrive misses a dead letter that succeeds late, even in a race', async (t) => {
  const shard = await start(t)
  await createWork(shard, 'a', { attemptTimeoutMs: 5_000, guarantee: 'AT_MOST_ONCE' })
  const late = { report: await shard.lease(), completed: { acceptLate: true } }
  await shard.pass(5_000)
  const planRedrive = () => redriveCommand(shard.task('a'), { details: {} } as never, 1)
  const plannedBefore = planRedrive() ?? assert.fail('its outcome is still unknown')
  await assert.rejects(shard.ask('CompleteTask', late), /its success is recorded/)
  await propose(shard, plannedBefore)
  assert.deepEqual([shard.task('a').state, planRedrive()], ['FAILED', undefined])
})

test('LEADER-11: a result that a stall has held up wins against its timeout', async (t) => {
  const shard = await start(t, { passGapMsMax: 1_000 })
  await createWork(shard, 'a', { attemptTimeoutMs: 5_000, guarantee: 'AT_MOST_ONCE' })
  const report = await shard.lease()
  await shard.pass(60_000)
  assert.equal(shard.task('a').state, 'CLAIMED')
  await shard.ask('CompleteTask', { report })
  assert.equal(shard.task('a').state, 'COMPLETED')
})

test('LEASE-9: at level 11, a later attempt overtakes a success even if it was snoozed', async (t) => {
  const shard = await start(t, { level: 11 })
  const { ask, lease, task } = shard
  await propose(shard, { type: 'RaiseLevel', level: 11 })
  const retry = { ...anyDefinition.retry, minBackoffMs: 0, maxBackoffMs: 0 }
  await createWork(shard, 'a', { retry })
  const first = await lease()
  await propose(shard, { type: 'CloseSession', sessionId: task('a').lease?.sessionId ?? 0 })
  await ask('SnoozeTask', { report: await lease(), snoozed: { delay: seconds(60) } })
  const late = ask('CompleteTask', { report: first, completed: { acceptLate: true } })
  await assert.rejects(late, /its success is recorded on the attempt/)
  assert.equal(task('a').state, 'RETRYING')
})

for (const end of ['fails', 'snoozes', 'times out', 'is lost', 'succeeds'] as const) {
  for (const when of end === 'succeeds' ? ['before'] : ['before', 'after']) {
    test(`LEASE-9: no retry follows a success that comes ${when} a later attempt ${end}`, async (t) => {
      const shard = await start(t)
      const { ask, lease, task } = shard
      await propose(shard, { type: 'RaiseLevel', level: 12 })
      const retry = { ...anyDefinition.retry, maxAttempts: 20, minBackoffMs: 0, maxBackoffMs: 0 }
      await createWork(shard, 'a', { retry, attemptTimeoutMs: 5_000 })
      const data = Buffer.alloc(2_000, 'first')
      const late = { report: await lease(), completed: { acceptLate: true, data } }
      await shard.pass(5_000)
      // The attempt in flight will push the first one out of the task's history of ten.
      const failures = end === 'fails' && when === 'before' ? 9 : 0
      const failed = { message: 'the order is locked' }
      for (let n = 0; n < failures; n++) await ask('FailTask', { report: await lease(), failed })
      const report = await lease()
      if (when === 'before') await assert.rejects(ask('CompleteTask', late), /success is recorded/)
      const { sessionId } = task('a').lease ?? assert.fail('the later attempt continues')
      if (end === 'fails') await ask('FailTask', { report, failed })
      if (end === 'snoozes') await ask('SnoozeTask', { report, snoozed: { delay: seconds(60) } })
      if (end === 'times out') await shard.pass(5_000)
      if (end === 'is lost') await propose(shard, { type: 'CloseSession', sessionId })
      if (end === 'succeeds') await ask('CompleteTask', { report })
      if (when === 'after') await ask('CompleteTask', late)
      const { state, result, lastError } = taskToWire(task('a'), {
        shard: 1,
        clockMs: 0,
        full: true,
      })
      const bytes = end === 'succeeds' ? 0 : data.length
      assert.deepEqual(
        [state, result?.data?.length, lastError],
        ['TASK_STATE_COMPLETED', bytes, null],
      )
    })
  }
}
