// Checks that a leader's stall does not expire leases. Otherwise, it would repeat work that has
// succeeded or is still running.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { until } from '#engine/testing/solo-raft-group'
import { propose } from '#engine/testing/solo-matcher'
import { latestLevel } from '#machine'
import { StallWatch } from './stall-watch.ts'
import {
  create,
  type Fixture,
  ownSession,
  startScheduler,
  ttlMs,
} from './testing/solo-scheduler.ts'

const key = 'default/a'
const passGapMsMax = 1_000

async function step({ scheduler }: Fixture): Promise<void> {
  scheduler.runPass()
  await until(() => scheduler.isSettled)
}

/** Starts a shard with one attempt in flight. */
async function startAttempt(t: TestContext): Promise<Fixture> {
  const fixture = await startScheduler(t, { passGapMsMax, clusterLevel: () => latestLevel })
  await create(fixture, key)
  await step(fixture)
  assert.equal(fixture.started.length, 1)
  return fixture
}

function listOutcomes({ replica }: Fixture): string[] | undefined {
  return replica.machine.readTask(key)?.attempts.map(({ outcome }) => outcome)
}

const stalls = { 'its session': ttlMs + 1, 'its deadline': 3_600_000 }
for (const [end, stallMs] of Object.entries(stalls)) {
  test(`LEADER-11: a lease outlasts a stall beyond ${end}`, async (t) => {
    const fixture = await startAttempt(t)
    fixture.clock.pass(stallMs)
    // Timers run before sockets are read, so the scheduler wakes before the response is seen.
    await step(fixture)
    assert.deepEqual(listOutcomes(fixture), [])
    fixture.succeed(0)
    await step(fixture)
    assert.deepEqual([listOutcomes(fixture), fixture.started.length], [['SUCCEEDED'], 1])
  })
}

test('LEADER-11: the time after a stall counts against a silent session again', async (t) => {
  const fixture = await startAttempt(t)
  await propose(fixture, { type: 'OpenSession', sessionId: 77, nodeId: 2, ttlMs })
  const isAlive = []
  for (const ms of [5 * ttlMs, ttlMs / 3, ttlMs / 3, ttlMs / 3]) {
    fixture.clock.pass(ms)
    await step(fixture)
    isAlive.push(fixture.replica.machine.sessions.has(77))
  }
  assert.deepEqual(isAlive, [true, true, true, false])
})

test('LEADER-11: an election is a stall, and so is a series of refused entries', () => {
  const watch = new StallWatch(passGapMsMax)
  const stepAt = (ms: number): boolean => watch.beginPass(ms, ms, 1)
  assert.deepEqual([0, 600, 1_200].map(stepAt), [true, false, false])
  const whileRefused = [1_800, 2_400].map((ms) => {
    watch.noteFailure()
    return stepAt(ms)
  })
  assert.deepEqual(whileRefused, [false, true])
  assert.deepEqual([2_500, 2_600].map(stepAt), [true, false])
  watch.lead()
  assert.equal(stepAt(2_700), true)
})

test('LEASE-9: a success in hand wins against the retry of a lease that was lost', async (t) => {
  const fixture = await startAttempt(t)
  fixture.clock.pass(ttlMs)
  await propose(fixture, { type: 'CloseSession', sessionId: ownSession })
  fixture.succeed(0)
  await step(fixture)
  assert.deepEqual([listOutcomes(fixture), fixture.started.length], [['SUCCEEDED'], 1])
})

test('LEASE-9: a success that is refused is sent once more, and completes a paused task', async (t) => {
  const fixture = await startAttempt(t)
  fixture.pausedQueue = 'default'
  await propose(fixture, { type: 'CloseSession', sessionId: ownSession })
  fixture.succeed(0)
  await step(fixture)
  await step(fixture)
  assert.deepEqual([listOutcomes(fixture), fixture.session.hasWork], [['SUCCEEDED'], false])
})
