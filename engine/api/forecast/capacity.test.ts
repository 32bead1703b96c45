// Tests the forecast's estimate of throughput. A failure means that one slow night could cause
// warnings about delays for a week.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { ShardForecast } from '#engine/leader/forecast/shard-forecast'
import { ThroughputMeter } from '#engine/leader/forecast/throughput-meter'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { EntrySummary } from '#engine/shard/entry-summary'
import { Capacities, type CapacityContext } from './capacity.ts'

const hourMs = 3_600_000
const task = { key: 'shop/task', queue: 'crm', definition: { spec: new Uint8Array() } }
const result = { isRetried: false, endedAtMs: 0, error: '' }
const noLimits = { view: { queue: () => undefined }, limits: { limitOf: () => undefined } }

/** Four shards that take turns, and whose queue has drained a backlog at two tasks a second. */
function slowCluster() {
  const conditions = { isLimited: () => false, isSlowStart: () => false }
  const meters = Array.from({ length: 4 }, () => new ThroughputMeter(conditions))
  const run = (fromMs: number, of: Record<'count' | 'rate' | 'delayMs' | 'durationMs', number>) => {
    const { count, rate, delayMs, durationMs } = of
    const end = { ...task, outcome: 'SUCCEEDED', durationMs, ...result } as const
    for (let at = 0; at < count; at += 1) {
      const [meter, atMs] = [meters[at % meters.length], fromMs + (at * 1_000) / rate]
      meter?.note(new EntrySummary(atMs, [{ ...task, type: 'started', delayMs }]))
      meter?.note(new EntrySummary(atMs + durationMs, [{ ...end, type: 'attempted' }]))
    }
  }
  const rate = (): number => {
    const parts = meters.map(
      (meter) => ({ queues: meter.getQueueThroughputs(0) }) as unknown as ShardForecast,
    )
    const capacities = new Capacities(noLimits as unknown as CapacityContext, parts, 0)
    return Number(capacities.forQueue('shop/crm').rate.toPrecision(2))
  }
  run(0, { count: 400, rate: 2, delayMs: 60_000, durationMs: 5 })
  assert.equal(rate(), 2)
  return { run, rate }
}

test('a faster burst replaces the measured rate, until the next backlog', () => {
  const { run, rate } = slowCluster()
  run(hourMs, { count: 2_000, rate: 500, delayMs: 100, durationMs: 5 })
  assert.equal(rate(), 500)
  run(2 * hourMs, { count: 100, rate: 0.1, delayMs: 0, durationMs: 5 })
  assert.equal(rate(), 500)
  run(3 * hourMs, { count: 400, rate: 8, delayMs: 60_000, durationMs: 5 })
  assert.equal(rate(), 8)
})

test('a few tasks, a trickle, or quick starts of slow attempts do not replace it', () => {
  const { run, rate } = slowCluster()
  run(hourMs, { count: 20, rate: 500, delayMs: 0, durationMs: 5 })
  run(2 * hourMs, { count: 500, rate: 1.9, delayMs: 0, durationMs: 5 })
  run(3 * hourMs, { count: 100, rate: 1_000, delayMs: 0, durationMs: 55_000 })
  assert.equal(rate(), 2)
})

test("a host's connections bound its share of a queue, and a new limit discards what was measured", () => {
  const meter = new ThroughputMeter({ isLimited: () => false, isSlowStart: () => false })
  const content = { payload: new Uint8Array(), contentType: '', labels: {}, metadata: {} }
  const webhook = { url: 'https://slow.example/hook', method: 1, headers: {} }
  const slow = { spec: encodeSpec({ target: { webhook }, ...content }) }
  // Each of four shards drains 1,000 a second, and every fourth task is for the slow host.
  for (let atMs = 1; atMs < 4_000; atMs += 1) {
    const definition = atMs % 4 === 0 ? slow : task.definition
    const end = { outcome: 'SUCCEEDED', durationMs: 100, ...result } as const
    meter.note(
      new EntrySummary(atMs, [
        { ...task, type: 'started', delayMs: 60_000 },
        { ...task, ...end, definition, type: 'attempted' },
      ]),
    )
  }
  const forecast = (perNode: number, updatedMs: number) => {
    const hostRates = [['shop/https://slow.example', perNode]]
    const measured = {
      ...meter.getShardThroughput(0),
      queues: meter.getQueueThroughputs(0),
      hostRates,
    }
    const parts = [1, 1, 2, 3].map(
      (nodeId) => ({ ...measured, nodeId }) as unknown as ShardForecast,
    )
    const get = (_: string, key: string) =>
      key === 'shop//https://slow.example' ? { updatedMs } : undefined
    const context = { ...noLimits, store: { table: { get } } } as unknown as CapacityContext
    const capacities = new Capacities(context, parts, 0)
    const { rate, basis, host } = capacities.forQueue('shop/crm')
    return [Number(rate.toPrecision(1)), host ?? basis, capacities.forCluster().rate]
  }
  assert.deepEqual(forecast(500, 0), [4_000, 'https://slow.example', 4_000])
  assert.deepEqual(forecast(1_250, 0), [4_000, 'MEASURED', 4_000])
  assert.deepEqual(forecast(1_300, hourMs), [10_000, 'https://slow.example', Infinity])
})
