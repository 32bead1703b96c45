// Tests how throughput is measured. A failure means that the forecast mistakes the rate of an idle,
// limited or failing queue for the cluster's capacity.

import assert from 'node:assert/strict'
import test from 'node:test'
import { EntrySummary } from '#engine/shard/entry-summary'
import { attempted, started } from '#engine/shard/testing/sample-measurements'
import type { AttemptOutcome } from '#machine'
import { meterLimits, computeDrainRate, ThroughputMeter } from './throughput-meter.ts'

const free = { isLimited: () => false, isSlowStart: () => false }
const definition = { spec: new Uint8Array() }

interface Starts {
  readonly queue: string
  readonly fromMs: number
  readonly count: number
  readonly rate: number
  readonly dueMs?: number
  /** The outcome with which each attempt ends after one millisecond. */
  readonly outcome?: AttemptOutcome
}

/** Starts `count` tasks at `rate` a second. Without `dueMs` each is on time. */
function start(meter: ThroughputMeter, of: Starts): void {
  for (let at = 0; at < of.count; at += 1) {
    const atMs = of.fromMs + (at * 1_000) / of.rate
    const delayMs = atMs - (of.dueMs ?? atMs)
    meter.note(
      new EntrySummary(atMs, [{ type: 'started', key: 'a/task', queue: of.queue, delayMs }]),
    )
    if (of.outcome === undefined) continue
    const end = {
      key: 'a/task',
      queue: of.queue,
      outcome: of.outcome,
      definition,
      endedAtMs: atMs + 1,
      error: '',
    }
    meter.note(
      new EntrySummary(atMs + 1, [{ ...end, type: 'attempted', durationMs: 1, isRetried: false }]),
    )
  }
}

function ratesOf(meter: ThroughputMeter, nowMs = 0): (number | undefined)[] {
  const drains = [
    meter.getShardThroughput(nowMs).drain,
    ...meter.getQueueThroughputs(nowMs).map(({ drain }) => drain),
  ]
  return drains.map((drain) => drain && Math.round(computeDrainRate(drain)))
}

test('only a backlog is a measurement, and the pause before it does not count', () => {
  const meter = new ThroughputMeter(free)
  start(meter, { queue: 'q', fromMs: 0, count: 1_000, rate: 10 })
  assert.deepEqual(ratesOf(meter), [undefined, undefined])
  start(meter, { queue: 'q', fromMs: 110_000, count: 1_000, rate: 200, dueMs: 100_000 })
  assert.deepEqual(ratesOf(meter), [200, 200])
  assert.deepEqual(ratesOf(meter, 200_000 + meterLimits.keptMs), [undefined, undefined])
})

test('a queue has its latest rate; the shard has its best, and none from a limited queue', () => {
  const meter = new ThroughputMeter({ ...free, isLimited: (queue) => queue === 'a/limited' })
  start(meter, { queue: 'q', fromMs: 0, count: 2_000, rate: 200, dueMs: 0 })
  start(meter, { queue: 'q', fromMs: 60_000, count: 500, rate: 50, dueMs: 60_000 })
  start(meter, { queue: 'limited', fromMs: 120_000, count: 4_000, rate: 400, dueMs: 120_000 })
  assert.deepEqual(ratesOf(meter), [200, 50, 400])
})

test('the probes of an open circuit measure nothing, and do not slow what follows them', () => {
  const meter = new ThroughputMeter(free)
  const late = { queue: 'q', dueMs: 0 }
  start(meter, { ...late, fromMs: 4_000, count: 150, rate: 0.25, outcome: 'FAILED_RETRYABLE' })
  assert.deepEqual(ratesOf(meter), [undefined, undefined])
  assert.equal(meter.getQueueThroughputs(0)[0]?.attemptMs, undefined)
  start(meter, { ...late, fromMs: 604_000, count: 1_000, rate: 200, outcome: 'SUCCEEDED' })
  assert.deepEqual(ratesOf(meter), [200, 200])
})

test('a standstill within a backlog is left out, but a slow and steady pace is measured', () => {
  const meter = new ThroughputMeter(free)
  // Such gaps occur after a pause, a cluster restart, or a worker's absence.
  for (const fromMs of [10_000, 30_000, 50_000]) {
    start(meter, { queue: 'q', fromMs, count: 500, rate: 100, dueMs: 0 })
  }
  assert.deepEqual(ratesOf(meter), [100, 100])
  start(meter, { queue: 'q', fromMs: 100_000, count: 100, rate: 0.2, dueMs: 0 })
  const drain = meter.getQueueThroughputs(0)[0]?.drain
  assert.equal(drain && computeDrainRate(drain), 0.2)
})

test("a shard's wait for its turn counts, although its last batches came quickly", () => {
  const meter = new ThroughputMeter(free)
  for (const fromMs of [10_000, 11_000, 13_000, 15_000, 17_000, 19_000]) {
    start(meter, { queue: 'q', fromMs, count: 100, rate: 1_000, dueMs: 0 })
  }
  assert.deepEqual(ratesOf(meter), [66, 66])
})

test('the slow start after a pause of the cluster measures nothing', () => {
  const meter = new ThroughputMeter({ ...free, isSlowStart: (atMs) => atMs < 20_000 })
  start(meter, { queue: 'q', fromMs: 10_000, count: 1_000, rate: 200, dueMs: 0 })
  assert.deepEqual(ratesOf(meter), [undefined, undefined])
})

test('batches count with all their tasks, and the mix of hosts follows the recent ones', () => {
  const meter = new ThroughputMeter(free)
  for (let atMs = 10_000; atMs < 20_000; atMs += 100) {
    const results = [
      attempted(atMs < 11_000 ? 'http://old' : 'http://a', 10),
      attempted('http://b', 30),
    ]
    const batch = Array.from({ length: 50 }, () => [...results, started(atMs), started(atMs)])
    meter.note(new EntrySummary(atMs, batch.flat()))
  }
  assert.deepEqual(ratesOf(meter), [1_000, 1_000])
  const { attemptMs, hosts = [] } = meter.getQueueThroughputs(0)[0] ?? {}
  assert.equal(attemptMs, 20)
  assert.deepEqual(
    hosts.map(([host]) => host),
    ['shop/http://b', 'shop/http://a'],
  )
})
