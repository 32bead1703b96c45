// Tests when an executor's session reports, and how much. A failure means that leases expire under
// a running attempt, that entries grow without bound, or that a busy node stops batching.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RaftGroupId } from '#base/brand'
import { systemClock } from '#base/clock'
import type { AttemptReport } from '#engine/delivery/attempt'
import { MemoryShard, TestTime } from '#engine/testing/memory-shard'
import { ExecutorSession, resultBytesPerEntryMax, resultsPerEntryMax } from './executor-session.ts'

const ttlMs = 6_000

/** Creates a session that runs `count` attempts. */
function startAttempts(count: number) {
  const time = new TestTime()
  const shard = new MemoryShard(time)
  const running: ((report: AttemptReport) => void)[] = []
  const session = new ExecutorSession({
    group: 1 as RaftGroupId,
    sessionId: 1,
    nodeId: 1,
    ttlMs,
    clock: { ...systemClock, monotonicMs: () => time.nowMs },
    executor: {
      start: (_attempt, done) => {
        running.push(done)
        return { cut: () => {} }
      },
    },
    random: () => 0,
    onResult: () => {},
  })
  session.recordRenewal(time.nowMs)
  shard.create('app', count)
  const tasks = shard.lease(shard.due().takeReady(count)).map((id) => shard.read(id))
  for (const task of tasks) session.start(task, shard.due().machine)
  const succeed = (endedCount: number, response = new Uint8Array(0)): void => {
    const times = { startedAtMs: time.nowMs, endedAtMs: time.nowMs, retryAfterMs: 0 }
    for (const done of running.splice(0, endedCount))
      done({ outcome: 'SUCCEEDED', status: 200, error: '', response, ...times })
  }
  return { time, shard, session, tasks, running, succeed }
}

test('a session is renewed after a third of its life, if it has work and the time is approved', () => {
  const { time, session, succeed } = startAttempts(1)
  time.nowMs += ttlMs / 3 - 1
  assert.equal(session.takeReport(true), undefined)
  time.nowMs += 1
  assert.equal(session.takeReport(false), undefined)
  assert.equal(session.takeReport(true)?.renews, true)
  succeed(1)
  session.settleReport(session.takeReport(false) ?? assert.fail(), [])
  assert.equal(session.takeReport(true), undefined)
})

test('a refused renewal extends no trust (LEADER-3)', () => {
  const { time, shard, session, running } = startAttempts(1)
  time.nowMs += ttlMs / 2
  const renewal = session.takeReport(true) ?? assert.fail()
  session.settleReport(renewal, [{ ok: false, code: 'STALE_LEASE', version: 0 }])
  time.nowMs += ttlMs / 2
  shard.create('later', 1)
  shard.lease(shard.due().takeReady(1))
  session.start(shard.read('later-0'), shard.due().machine)
  assert.equal(running.length, 1)
})

test('a lease does not count as idle while its result waits or is in flight', () => {
  const { shard, session, succeed } = startAttempts(1)
  const { machine } = shard.due()
  succeed(1)
  assert.equal(session.hasIdleLease(machine), false)
  const report = session.takeReport(false) ?? assert.fail()
  assert.deepEqual([session.hasIdleLease(machine), session.hasWork], [false, true])
  session.settleReport(report, [])
  assert.deepEqual([session.hasIdleLease(machine), session.hasWork], [true, false])
})

test('a report is bounded by its number of results and by their size', () => {
  const { session, succeed } = startAttempts(resultsPerEntryMax + 20)
  succeed(resultsPerEntryMax)
  succeed(20, new Uint8Array(resultBytesPerEntryMax / 16))
  const counts = [1, 2, 3].map(() => session.takeReport(false)?.results.length)
  assert.deepEqual(counts, [resultsPerEntryMax, 16, 4])
})

test('a result is urgent only if others wait for it, and until it is reported (PEAK-9)', () => {
  const { session, tasks, succeed } = startAttempts(resultsPerEntryMax + 1)
  session.markAwaited(tasks.at(-1)?.number ?? 0)
  succeed(resultsPerEntryMax)
  assert.equal(session.hasAwaitedResult, false)
  succeed(1)
  session.takeReport(false)
  assert.equal(session.hasAwaitedResult, true)
  session.takeReport(false)
  assert.equal(session.hasAwaitedResult, false)
})
