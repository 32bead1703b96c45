// Tests the adaptive limit on connections to a host. A failure means that a slow receiver is
// limited needlessly, an overloaded one gets ever more requests, or one host takes all of a node's
// capacity.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { listSeeds } from '#seeds'
import type { AttemptReport } from './attempt.ts'
import { CircuitBreakers } from './circuit-breaker.ts'
import { adaptiveIdleMs, type ConnectionSetting, HostConnections } from './host-connections.ts'

const auto = { max: 1_000, isAdaptive: true }
const plain = { status: 0, error: '', response: new Uint8Array(), retryAfterMs: 0 }
type Receive = (concurrent: number) => readonly [tookMs: number, outcome?: AttemptReport['outcome']]

/** Nodes with an endless backlog for one receiver, in virtual time. */
function scene(
  setting: ConnectionSetting | undefined,
  { nodeCount = 1, concurrency = 2_048, isTroubleLocal = false } = {},
) {
  let [nowMs, concurrent] = [0, 0]
  const endings = new Map<number, (() => void)[]>()
  const nodes = Array.from({ length: nodeCount }, () => {
    const connections = new HostConnections({
      clock: { monotonicMs: () => nowMs },
      limits: () => ({ concurrency, connectionsPerOrigin: 64 }),
      settingOf: () => setting,
      isTroubleLocal: () => isTroubleLocal,
    })
    return { connections, busy: 0, limit: () => connections.poolOf('h').ownLimit ?? 64 }
  })
  const send = (node: (typeof nodes)[number], receive: Receive): void => {
    const ticket = node.connections.begin('h')
    node.busy += 1
    const [tookMs, outcome = 'SUCCEEDED'] = receive(++concurrent)
    const report = { ...plain, outcome, startedAtMs: nowMs, endedAtMs: nowMs + Math.ceil(tookMs) }
    const atEnd = endings.get(report.endedAtMs) ?? []
    endings.set(report.endedAtMs, atEnd)
    atEnd.push(() => {
      node.busy -= 1
      concurrent -= 1
      node.connections.end(ticket, report)
    })
  }
  /** Returns the sum of the nodes' limits, averaged over the second half of the time. */
  const run = (forMs: number, receive: Receive, demand = Infinity): number => {
    let sum = 0
    for (let ms = 0; ms < forMs; ms += 1, nowMs += 1) {
      for (const end of endings.get(nowMs) ?? []) end()
      endings.delete(nowMs)
      for (const node of nodes) {
        while (node.busy < Math.min(demand, node.limit())) send(node, receive)
        if (ms >= forMs / 2) sum += node.limit()
      }
    }
    return sum / (forMs / 2)
  }
  assert.ok(nodes[0])
  return { run, connections: nodes[0].connections }
}

const steady: Receive = () => [100]

function assertWithin(value: number, min: number, max: number): void {
  assert.ok(value >= min && value <= max, `${value} is not within ${min} to ${max}`)
}

test('it grows to its ceiling while answers stay fast, however they scatter (LIMIT-17)', () => {
  assert.equal(scene({ ...auto, max: 300 }).run(4_000, steady), 300)
  for (const seed of listSeeds(5)) {
    const prng = createPrng(seed)
    const exponential: Receive = () => [1 - 100 * Math.log(prng.range(1, 1_000) / 1_000)]
    assertWithin(scene(auto).run(8_000, exponential), 900, 1_000)
  }
})

test('it stays near what a receiver works on at once, also from three nodes', () => {
  const queueing: Receive = (concurrent) => [100 * Math.max(1, concurrent / 300)]
  for (const nodeCount of [1, 3]) {
    assertWithin(scene(auto, { nodeCount }).run(60_000, queueing), 300, 600)
  }
})

test('it shrinks when latency rises, and returns if fewer requests did not help', () => {
  const { run } = scene(auto)
  run(3_000, steady)
  assertWithin(
    run(10_000, () => [300]),
    4,
    64,
  )
  assert.equal(
    run(40_000, () => [300]),
    1_000,
  )
})

test('throttling halves it once for a round, and keeps it below what is refused', () => {
  const { run } = scene(auto)
  run(3_000, steady)
  run(100, () => [100, 'THROTTLED'])
  assert.equal(run(400, steady, 0), 500)
  const refusing: Receive = (concurrent) => (concurrent > 40 ? [5, 'THROTTLED'] : [100])
  assertWithin(run(20_000, refusing), 20, 40)
})

test('neither a trickle nor quick errors raise it, and it does not outlast its use', () => {
  const { run } = scene(auto)
  assert.equal(run(5_000, steady, 10), 64)
  run(200, steady, 0)
  assert.equal(
    run(2_000, () => [10, 'FAILED_RETRYABLE']),
    64,
  )
  assert.equal(run(6_000, steady), 1_000)
  run(adaptiveIdleMs + 200, steady, 0)
  assert.equal(run(2, steady), 64)
})

test('timeouts shrink it, and endless throttling leaves one connection', () => {
  const { run } = scene({ ...auto, max: 100 })
  assert.equal(run(2_000, steady), 100)
  assert.ok(run(6_000, () => [1_000, 'TIMED_OUT']) < 100)
  run(3_000, () => [10, 'THROTTLED'])
  assert.equal(run(2, steady), 1)
})

test("throttling wears off under light load, and a single route's does not count", () => {
  for (const isTroubleLocal of [false, true]) {
    const { run } = scene(auto, { isTroubleLocal })
    assert.equal(
      run(1_000, () => [10, 'THROTTLED']),
      isTroubleLocal ? 64 : 1,
    )
    run(31_000, steady, 1)
    assert.equal(run(2, steady), 64)
  }
})

test('a lowered ceiling holds at once', () => {
  const setting = { ...auto, max: 100 }
  const { run } = scene(setting)
  assert.equal(run(2_000, steady), 100)
  setting.max = 10
  assert.equal(run(2, steady), 10)
})

test('it names the limit that binds', () => {
  const fixed = { max: 500, isAdaptive: false }
  const scenes = [scene(undefined), scene(fixed), scene(auto), scene(fixed, { concurrency: 400 })]
  const found = scenes.map(({ run, connections }) => {
    run(150, steady)
    const { source, limit } = connections.describeUse('h') ?? {}
    return `${source} ${limit}, ${connections.estimateRateMax('h')}/s`
  })
  assert.deepEqual(found, [
    'DEFAULT 64, 640/s',
    'FIXED 500, 5000/s',
    'ADAPTIVE 64, 10000/s',
    'SLOTS 300, 3000/s',
  ])
})

test('hosts get the slots that their connections can use, and leave some (LIMIT-6, LIMIT-18)', () => {
  const slotsOf = (hostCount: number, ownLimit?: number, latencyMs?: number): number[] => {
    const poolOf = () => ({ ownLimit, latencyMs })
    const breakers = new CircuitBreakers({ concurrency: 2_048, perHostMax: 64, poolOf })
    return Array.from({ length: hostCount }, (_, at) => {
      for (let answers = 0; answers < 2_000; answers += 1) {
        breakers.leave(breakers.enter(`${at}`, 0) ?? assert.fail('no room'), 'ANSWERED', 0)
      }
      let count = 0
      while (breakers.enter(`${at}`, 0) !== undefined) count += 1
      return count
    })
  }
  assert.deepEqual(slotsOf(8, undefined, 100), Array(8).fill(224))
  assert.deepEqual(slotsOf(3, 1_000, 1_000), [1_250, 286, 80])
  assert.deepEqual(slotsOf(1, 2, 1_000), [3])
  assert.deepEqual(slotsOf(1), [1_024], 'a broker')
})
