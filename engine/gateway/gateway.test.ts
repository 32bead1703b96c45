// Tests the worker gateway's handling of time. A failure means that a wrong clock ends a worker's
// attempt, or that a worker receives a task whose lease may have passed to another.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { createPrng } from '#base/prng'
import { Router } from '#engine/cluster/router'
import type { Output } from '#engine/kernel/wire-types'
import { soloRaftGroup, soloNode, until } from '#engine/testing/solo-raft-group'
import {
  createWork,
  propose,
  type SoloMatcher,
  startSoloMatcher,
  workDefinition,
} from '#engine/testing/solo-matcher'
import { anyDefinition } from '#engine/testing/solo-shard'
import { type Command, occurrenceKey, type TaskRecord } from '#machine'
import { ConnectedWorker } from './connected-worker.ts'
import { WorkerGateway } from './gateway.ts'
import { checkHello } from './worker-hello.ts'
import { buildNotStartedReport } from './worker-reports.ts'

const key = 'default/a'

interface Fixture extends SoloMatcher {
  readonly gateway: WorkerGateway
  readonly worker: ConnectedWorker
  readonly sent: Output<'PollTasksResponse'>[]
  /** How far the gateway's wall clock is off. */
  skewMs: number
  /** The worker's stream does not take more at the moment. */
  isBacklogged: boolean
  /** How often the gateway has checked for timeouts. */
  looks: number
  readonly task: () => TaskRecord
}

/** One shard that leads, and a gateway with a worker that has room for one task. */
async function start(t: TestContext, ttlMs: number): Promise<Fixture> {
  const shard = await startSoloMatcher(t)
  const { clock, replica, local } = shard
  const router = new Router({
    self: soloNode,
    clock,
    shards: new Map([[soloRaftGroup, local]]),
    replicasOf: () => [soloNode],
    remote: () => Promise.reject(new Error('there is no other node')),
  })
  const gateway = new WorkerGateway({
    nodeId: soloNode,
    router,
    random: createPrng(1).range,
    shardCount: () => 1,
    clock: {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs() + fixture.skewMs,
      soon: (act) => clock.soon(act),
      after: (delayMs, act) =>
        clock.after(delayMs, () => {
          act()
          fixture.looks += 1
        }),
    },
  })
  t.after(() => gateway.close())
  const sent: Fixture['sent'] = []
  const hello = { workerId: 'w', queues: ['default'], capacity: 1 }
  const { info } = checkHello(
    { ...hello, leaseTtl: { seconds: String(ttlMs / 1_000), nanos: 0 } },
    '',
    clock.wallMs(),
  )
  const worker = new ConnectedWorker(info, {
    send: (message) => sent.push(message),
    end: () => {},
    isBacklogged: () => fixture.isBacklogged,
    nowMs: clock.monotonicMs(),
  })
  const task = (): TaskRecord => replica.machine.readTask(key) as TaskRecord
  const state = { skewMs: 0, isBacklogged: false, looks: 0 }
  const fixture: Fixture = { ...shard, ...state, gateway, worker, sent, task }
  return fixture
}

async function assigned(fixture: Fixture): Promise<void> {
  const { gateway, worker, sent } = fixture
  gateway.add(worker)
  worker.addCredits(1)
  await createWork(fixture, 'a')
  await until(() => sent.some(({ assignment }) => assignment !== undefined))
}

/** Defines a schedule for workers in which each run replaces the previous one. */
const replacing = (nowMs: number): Command => ({
  type: 'DefineSchedule',
  key,
  expectedVersion: 0,
  requestHash: 0,
  updatesRuns: false,
  awaitsEnd: false,
  spec: new Uint8Array(0),
  skippedSpec: new Uint8Array(0),
  step: undefined,
  template: workDefinition(0),
  policy: {
    overlap: 'CANCEL_OTHER',
    concurrentRunsMax: 1,
    bufferMax: 1,
    followsRuns: false,
    catchup: 'ALL',
    catchupWindowMs: 60_000,
    catchupRunsMax: 1,
    graceMs: 60_000,
    runsMax: 0,
    pauseAfterFailures: 0,
    resumeAfterMs: 0,
    deleteAfterMs: undefined,
    callbacks: [],
  },
  settledMs: nowMs - 1,
  nextNominalMs: nowMs + 3_600_000,
})

const occurrence = (nominalMs: number): Command => ({
  type: 'TriggerSchedule',
  key,
  expectedVersion: 0,
  source: 'MANUAL',
  isExact: true,
  requestHash: 0,
  overlap: 'CANCEL_OTHER',
  runs: [{ nominalMs, fireAtMs: nominalMs }],
})

const looked = async (fixture: Fixture, times: number): Promise<void> => {
  const from = fixture.looks
  await until(() => fixture.looks >= from + times)
}

test('an attempt times out by the time that has passed, not by a clock that was set', async (t) => {
  const fixture = await start(t, 600_000)
  const { clock, worker, sent, task } = fixture
  await assigned(fixture)
  fixture.skewMs = 3_600_000
  await looked(fixture, 4)
  assert.equal(sent.length, 1, 'only the assignment')
  assert.equal(task().state, 'CLAIMED')
  clock.pass(anyDefinition.attemptTimeoutMs + 1)
  worker.lastMessageAtMs = clock.monotonicMs()
  fixture.scheduler.runPass()
  await until(() => sent.some(({ revocation }) => revocation !== undefined))
  assert.equal(sent.at(-1)?.revocation?.reason, 'REVOCATION_REASON_TIMED_OUT')
  await until(() => task().attempts.at(-1)?.outcome === 'TIMED_OUT')
  assert.equal(task().state, 'RETRYING')
})

test('what was granted too long ago goes back, and no worker begins it (WORKER-3)', async (t) => {
  const ttlMs = 8_000
  const fixture = await start(t, ttlMs)
  const { clock, log, sent, gateway, worker, replica, task } = fixture
  gateway.add(worker)
  await createWork(fixture, 'a')
  await until(() => replica.due.lanes.waitLists().length === 1)
  log.hold()
  worker.addCredits(1)
  const last = replica.appliedIndex
  await until(() => {
    gateway.dispatcher.dispatch()
    return fixture.core.lastIndex > last
  })
  const tooOld = fixture.core.lastIndex
  // Delay the grant by more than a quarter of the time for which the worker may rely on its lease.
  clock.pass(ttlMs * 0.3)
  worker.lastMessageAtMs = clock.monotonicMs()
  log.letThrough()
  await until(() => sent.length === 1)
  const { leaseToken, attemptNumber } = sent[0]?.assignment?.attempt ?? {}
  assert.ok(Number(leaseToken) > tooOld, 'it was granted anew')
  // The entry that was held may be the clock's, so a later token alone does not show a release.
  assert.ok(task().version >= 4, 'created, granted, released and granted again')
  assert.equal(attemptNumber, 1, 'what never began does not count')
  assert.equal(task().lease?.token, Number(leaseToken))
})

test('a worker is asked once to make room for a later occurrence', async (t) => {
  const fixture = await start(t, 600_000)
  const { clock, matcher, gateway, worker, sent, replica } = fixture
  gateway.add(worker)
  worker.addCredits(1)
  const [first, second] = [clock.wallMs(), clock.wallMs() + 1]
  await propose(fixture, replacing(first))
  await propose(fixture, occurrence(first))
  await until(() => sent.some(({ assignment }) => assignment !== undefined))
  const run = (): TaskRecord => replica.machine.readTask(occurrenceKey(key, first)) as TaskRecord
  clock.pass(1)
  await propose(fixture, occurrence(second))
  matcher.notifyRevoked([run().lease?.sessionId ?? 0])
  await until(() => sent.some(({ revocation }) => revocation !== undefined))
  assert.equal(sent.at(-1)?.revocation?.reason, 'REVOCATION_REASON_REPLACED')
  assert.equal(run().state, 'CLAIMED', 'the lease stands')
  matcher.notifyRevoked([run().lease?.sessionId ?? 0])
  await looked(fixture, 3)
  assert.equal(sent.filter(({ revocation }) => revocation !== undefined).length, 1)
  const token = run().lease?.token ?? 0
  const report = {
    ...buildNotStartedReport(clock.wallMs(), 'stopped'),
    outcome: 'FAILED_RETRYABLE' as const,
  }
  await gateway.report(worker, { key: run().key, token }, report)
  assert.equal(run().endReason, 'REPLACED')
  assert.notEqual(replica.machine.readTask(occurrenceKey(key, second)), undefined)
})

test('a worker that does not read is given nothing more', async (t) => {
  const fixture = await start(t, 600_000)
  const { gateway, worker, sent } = fixture
  fixture.isBacklogged = true
  gateway.add(worker)
  worker.addCredits(1)
  await createWork(fixture, 'a')
  await looked(fixture, 3)
  assert.equal(sent.length, 0)
  fixture.isBacklogged = false
  gateway.dispatcher.dispatch()
  await until(() => sent.length === 1)
})
