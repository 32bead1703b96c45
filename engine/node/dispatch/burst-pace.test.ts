// Tests how a node paces its grants during a burst. A failure means that clients are kept waiting,
// batches are too small, one shard stalls the others, or the same shards always get the free slots.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '#base/clock'
import {
  batchGrowthMax,
  batchWaitMsMax,
  BurstPace,
  callersMs,
  fastestForMs,
  lateAfterMs,
  rampUpMs,
  refillWaitMsMax,
  restPerLateMs,
} from './burst-pace.ts'
import { stepMs, WakeupScheduler } from './wakeup-scheduler.ts'

const batchSize = 100

interface Grant {
  readonly shard: number
  readonly count: number
  readonly atMs: number
}

/** A node on virtual time. Each shard has `due` tasks at every step, and commits in `commitMs`. */
function run(options: {
  readonly shards: readonly { commitMs: number; due?: number; firstCommitMs?: number }[]
  readonly forMs: number
  readonly callsUntilMs?: number
  /** Clients create this many tasks in a millisecond. */
  readonly createdPerMs?: number
  /** Schedules are due, and no tasks. */
  readonly stepsSchedules?: boolean
  /** The executor is full, and this many of its attempts end in a millisecond. */
  readonly endsPerMs?: number
  readonly areHostsFull?: boolean
  /** A busy event loop runs every timer this much too late. */
  readonly lagMs?: number
  /** The burst begins with this run. Otherwise, its ramp-up is over. */
  readonly isNewBurst?: boolean
}): Grant[] {
  const beginMs = -2 * rampUpMs
  let nowMs = beginMs
  const timers = new Set<{ readonly atMs: number; readonly act: () => void }>()
  const after: Clock['after'] = (delayMs, act) => {
    const timer = { atMs: nowMs + delayMs + (options.lagMs ?? 0), act }
    timers.add(timer)
    return { cancel: () => void timers.delete(timer) }
  }
  const time = (): number => nowMs
  const clock: Clock = { monotonicMs: time, wallMs: time, after, soon: (act) => void after(0, act) }
  const wakeups = new WakeupScheduler(clock, (error) => assert.fail(String(error)))
  let startedCount = 0
  const reserve = (wanted: number): number => {
    if (nowMs < 0) return wanted
    const taken = Math.min(wanted, nowMs * (options.endsPerMs ?? Infinity) - startedCount)
    startedCount += taken
    return taken
  }
  const pace = new BurstPace({
    clock,
    batchSize: () => batchSize,
    inFlight: () => 350,
    areHostsFull: () => options.areHostsFull === true,
    slots: { reserve, release: () => {} },
    callCount: () => Math.min(nowMs, options.callsUntilMs ?? Infinity) - beginMs + 1,
    createdCount: () => Math.max(0, nowMs) * (options.createdPerMs ?? 0),
    onFullBatch: () => {},
    resumeAt: (atMs) => nowMs > 0 && wakeups.resumeAt(atMs),
  })
  while (nowMs < (options.isNewBurst ? -rampUpMs - 1 : 0)) {
    pace.beginStep()
    const count = pace.reserve(batchSize)
    pace.endStep()
    nowMs += batchWaitMsMax
    pace.release(count)
  }
  nowMs = 1
  wakeups.paceBy(pace)
  const slots = options.stepsSchedules ? pace.scheduleSteps : pace
  const grants: Grant[] = []
  for (const [
    shard,
    { commitMs, due = 256, firstCommitMs = commitMs },
  ] of options.shards.entries()) {
    let isInFlight = false
    const pump = (): void => {
      wakeups.soon(scheduler)
      const count = isInFlight ? 0 : slots.reserve(due)
      if (count === 0) return
      isInFlight = true
      scheduler.grantedAtMs = nowMs
      grants.push({ shard, count, atMs: nowMs })
      after(grants.length === 1 ? firstCommitMs : commitMs, () => {
        isInFlight = false
        slots.release(count)
      })
    }
    const scheduler = { grantedAtMs: 0, pump }
    wakeups.soon(scheduler)
  }
  for (; nowMs <= options.forMs; nowMs += 1) {
    for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.act()
  }
  return grants
}

const alike = (count: number, commitMs: number) =>
  Array.from({ length: count }, () => ({ commitMs }))
const gapsOf = (grants: readonly Grant[]): number[] => [
  ...new Set(grants.slice(1).map(({ atMs }, i) => atMs - (grants[i]?.atMs ?? 0))),
]

test('NODE-7: while clients call, each whole batch follows the commit of the one before', () => {
  for (const commitMs of [8, 40]) {
    const grants = run({ shards: alike(4, commitMs), forMs: 500 })
    assert.deepEqual([...new Set(grants.map(({ count }) => count))], [batchSize])
    assert.deepEqual(gapsOf(grants), [commitMs])
  }
})

test('NODE-10: a batch grows if tasks are created faster than the slowest pace, within a bound', () => {
  const lastCount = (createdPerMs: number, stepsSchedules = false) => {
    const shards = [{ commitMs: 40, due: 5_000 }]
    return run({ shards, forMs: 500, createdPerMs, stepsSchedules }).at(-1)?.count
  }
  const slowestPerMs = batchSize / batchWaitMsMax
  assert.equal(lastCount(slowestPerMs / 2), batchSize)
  assert.equal(lastCount(3), batchSize + (3 - slowestPerMs) * 40)
  assert.equal(lastCount(100), batchSize + batchGrowthMax)
  assert.equal(lastCount(3, true), batchSize / 2, 'schedules are not created by those calls')
})

test('NODE-10: starts keep up with creations even if the steps come late', () => {
  const shards = [{ commitMs: batchWaitMsMax - 1, due: 5_000 }]
  const grants = run({ shards, forMs: 5_000, createdPerMs: 1, lagMs: 200 }).slice(-3)
  assert.deepEqual([grants.at(-1)?.count], gapsOf(grants))
})

test('a late batch is followed by a rest that grows with the delay, within a bound', () => {
  const gapAfter = (commitMs: number): number | undefined =>
    gapsOf(run({ shards: [{ commitMs: 10 }, { commitMs }], forMs: 500 }).slice(1, 3))[0]
  const onTimeMs = 10 + lateAfterMs
  assert.equal(gapAfter(onTimeMs), onTimeMs)
  assert.equal(gapAfter(onTimeMs + 10), onTimeMs + 10 + 10 * restPerLateMs)
  assert.equal(gapAfter(batchWaitMsMax - 1), batchWaitMsMax)
})

test('a burst rests after every slow batch while it ramps up, and no longer', () => {
  const grants = run({ shards: alike(2, 15), forMs: rampUpMs + 500, isNewBurst: true })
  const early = grants.filter(({ atMs }) => atMs < rampUpMs)
  assert.deepEqual(gapsOf(early), [15 + (15 - lateAfterMs) * restPerLateMs])
  assert.deepEqual(gapsOf(grants.slice(-10)), [15])
})

test('NODE-7: batches keep their size, however late they are', () => {
  const grants = run({ shards: [{ commitMs: 100, firstCommitMs: 1 }], forMs: 3_000 })
  assert.deepEqual([...new Set(grants.map(({ count }) => count))], [batchSize])
})

test('one quick refusal does not make every later commit of a slow network late', () => {
  const grants = run({ shards: [{ commitMs: 30, firstCommitMs: 1 }], forMs: fastestForMs + 1_000 })
  assert.ok((gapsOf(grants.slice(1, 3))[0] ?? 0) > 30)
  assert.deepEqual(gapsOf(grants.slice(-10)), [30])
})

test('shards take turns, however many they are', () => {
  for (const count of [2, 3, 6, 16]) {
    const order = run({ shards: alike(count, 12), forMs: 600 }).map(({ shard }) => shard)
    assert.ok(order.length > 2 * count)
    const inTurns = order.map((_, i) => i % count)
    assert.deepEqual(order, inTurns)
  }
})

test('a shard that does not commit holds up the others once', () => {
  const grants = run({ shards: [{ commitMs: Infinity }, ...alike(2, 10)], forMs: 500 })
  assert.deepEqual(gapsOf(grants.slice(0, 2)), [batchWaitMsMax])
  assert.deepEqual(gapsOf(grants.slice(1)), [10])
})

test('fewer tasks than a batch wait for no other shard', () => {
  const shards = [50, 1].map((commitMs) => ({ commitMs, due: 30 }))
  const grants = run({ shards, forMs: 500 })
  assert.deepEqual(gapsOf(grants.filter(({ shard }) => shard === 1)), [stepMs])
})

test('once the calls have ended, all shards grant as much as they can', () => {
  const grants = run({ shards: alike(3, 10), forMs: 2 * callersMs, callsUntilMs: 200 })
  const first = grants.findIndex(({ count }) => count > batchSize)
  const atMs = grants[first]?.atMs ?? 0
  assert.ok(atMs > 200 + callersMs, `from ${atMs} ms`)
  assert.equal(grants.filter((grant) => grant.atMs === atMs && grant.count === 256).length, 3)
})

test('NODE-7: while clients call, schedules are stepped in batches too', () => {
  const steps = run({ shards: alike(4, 12), forMs: 500, stepsSchedules: true })
  assert.deepEqual([...new Set(steps.map(({ count }) => count))], [batchSize / 2])
  assert.deepEqual(gapsOf(steps), [12])
})

test('a full executor is refilled when an eighth of its slots are free, or after a short wait', () => {
  const last = (endsPerMs: number) => run({ shards: alike(4, 2), forMs: 500, endsPerMs }).slice(-9)
  assert.deepEqual([...new Set(last(5).map(({ count }) => count))], [50])
  assert.deepEqual(gapsOf(last(1)), [refillWaitMsMax])
  assert.deepEqual(gapsOf(last(15)), [stepMs])
})

test('a small batch of grants waits to grow only if its hosts have no free connections', () => {
  const shards = [{ commitMs: 2, due: 5 }]
  assert.deepEqual(gapsOf(run({ shards, forMs: 200 })), [stepMs])
  assert.deepEqual(gapsOf(run({ shards, forMs: 200, areHostsFull: true })), [refillWaitMsMax])
})
