// Tests the circuit breakers and per-host limits. A failure means that a hanging receiver occupies
// the whole executor, or that a recovered one stays blocked.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import {
  CircuitBreakers,
  hostLimits,
  type HostAdmission,
  type HostSignal,
} from './circuit-breaker.ts'
import { circuitLimits } from './circuit.ts'

const concurrency = 512
const perHostMax = 64

function breakers(): CircuitBreakers {
  return new CircuitBreakers({ concurrency, perHostMax })
}

/** Acquires as many admissions as the host allows, up to `max`. */
function fill(all: CircuitBreakers, host: string, nowMs: number, max = Infinity): HostAdmission[] {
  const passes: HostAdmission[] = []
  while (passes.length < max) {
    const pass = all.enter(host, nowMs)
    if (pass === undefined) return passes
    passes.push(pass)
  }
  return passes
}

/** Ends attempts at a host, one after the other. */
function end(
  all: CircuitBreakers,
  sign: HostSignal,
  times: readonly [number, number],
  count = 1,
): void {
  const [fromMs, toMs] = times
  for (let i = 0; i < count; i += 1) {
    const pass = all.enter('h', fromMs)
    assert.ok(pass !== undefined, `attempt ${i} has room`)
    all.leave(pass, sign, toMs)
  }
}

test('however many hosts hang, another one finds room (LIMIT-7)', () => {
  const all = breakers()
  for (let host = 0; host < 20; host += 1) fill(all, `hangs-${host}`, 0)
  assert.ok(all.roomAt('another', 0) >= 1)
  assert.equal(all.roomAt('hangs-0', 0), 0)
  assert.deepEqual(all.explainWait('hangs-0', 0), { reason: 'BUSY', untilMs: 0 })
  assert.equal(all.explainWait('another', 0), undefined)
})

test('a freed permit gives its capacity back once, and its signal still counts', () => {
  const all = breakers()
  const admissions = fill(all, 'h', 0)
  for (const admission of admissions.filter((_, at) => at % 2 === 0)) all.free(admission)
  assert.equal(fill(all, 'h', 0).length, perHostMax / 2)
  for (const admission of admissions)
    all.leave(admission, admission.isFreed ? 'ANSWERED' : 'SILENT', 1)
  assert.equal(all.openReason('h'), undefined)
  assert.equal(all.roomAt('h', 5_000), perHostMax / 2)
})

test('throttling halves the real concurrency, although successes were freed first (LIMIT-9)', () => {
  for (const replacedCount of [0, perHostMax - 1]) {
    const all = breakers()
    const [throttled, ...others] = fill(all, 'h', 0)
    for (const admission of others) all.free(admission)
    for (const admission of fill(all, 'h', 0, replacedCount)) all.free(admission)
    all.leave(defined(throttled), 'THROTTLED', 1)
    assert.equal(all.roomAt('h', 1), perHostMax / 2)
  }
})

test('one that answers fast soon has all there is; one that is slow never (LIMIT-6)', () => {
  const inFlightAfter = (latencyMs: number): number => {
    const all = breakers()
    const underWay: { pass: HostAdmission; endMs: number }[] = []
    for (let nowMs = 0; nowMs < 5_000; nowMs += 5) {
      while (underWay[0] !== undefined && underWay[0].endMs <= nowMs) {
        all.leave(defined(underWay.shift()).pass, 'ANSWERED', nowMs)
      }
      const room = concurrency - underWay.length
      // The receiver processes one request per connection at a time.
      for (const pass of fill(all, 'h', nowMs, room)) {
        const before = underWay.at(-perHostMax)?.endMs ?? nowMs
        underWay.push({ pass, endMs: Math.max(nowMs, before) + latencyMs })
      }
    }
    return underWay.length
  }
  assert.equal(inFlightAfter(5), concurrency)
  const slow = inFlightAfter(1_000)
  assert.ok(slow >= perHostMax, `${slow} keep its connections busy`)
  assert.ok(slow <= 3 * perHostMax, `${slow} of ${concurrency}`)
})

function defined<T>(value: T | undefined): T {
  assert.ok(value !== undefined)
  return value
}

test('a host that is gone is tried one by one, less and less; its first answer opens (LIMIT-8)', () => {
  const all = breakers()
  end(all, 'SILENT', [0, 0], circuitLimits.failureThreshold)
  const since = { reason: 'SILENT', untilMs: circuitLimits.pauseMs, sinceMs: 0 }
  assert.deepEqual(all.explainWait('h', 0), since)
  const pauses: number[] = []
  let nowMs = 0
  for (let tries = 0; tries < 8; tries += 1) {
    const wait = defined(all.explainWait('h', nowMs))
    pauses.push(wait.untilMs - nowMs)
    assert.equal(all.enter('h', wait.untilMs - 1), undefined)
    nowMs = wait.untilMs
    const [pass, ...more] = fill(all, 'h', nowMs)
    assert.equal(more.length, 0, 'one at a time')
    all.leave(defined(pass), 'SILENT', nowMs)
  }
  assert.deepEqual(pauses, [100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000])
  nowMs = defined(all.explainWait('h', nowMs)).untilMs
  all.leave(defined(all.enter('h', nowMs)), 'ANSWERED', nowMs)
  assert.ok(all.roomAt('h', nowMs) >= perHostMax)
  assert.deepEqual(all.openHosts(0), [])
})

test('attempts that hung open the breaker, and a long probe is followed by another (LIMIT-8)', () => {
  const all = breakers()
  for (const pass of fill(all, 'h', 0)) all.leave(pass, 'SILENT', 30_000)
  assert.equal(fill(all, 'h', 30_099).length, 0)
  assert.equal(fill(all, 'h', 30_100).length, 1)
  assert.equal(all.explainWait('h', 40_099)?.untilMs, 40_100)
  end(all, 'ANSWERED', [40_100, 40_101])
  assert.equal(all.roomAt('h', 40_101), perHostMax)
})

test('throttling wears off without any request (LIMIT-9)', () => {
  const all = breakers()
  end(all, 'THROTTLED', [0, 0])
  const rooms = [0, 10_000, 15_000, 25_000].map((nowMs) => all.roomAt('h', nowMs))
  assert.deepEqual(rooms, [1, 1, 4, perHostMax])
})

test('a task that always fails does not block the others of its host', () => {
  const all = breakers()
  for (let i = 0; i < 1_000; i += 1) {
    end(all, 'SILENT', [i, i])
    if (i % 10 === 9) end(all, 'ANSWERED', [i, i])
    assert.deepEqual(all.openHosts(0), [])
  }
})

test('a host that asks for less gets half; with each round of answers one more (LIMIT-9)', () => {
  const all = breakers()
  end(all, 'ANSWERED', [0, 0], 100)
  const first = fill(all, 'h', 1, 40)
  for (const [i, pass] of first.entries()) {
    all.leave(pass, i % 4 === 0 ? 'THROTTLED' : 'ANSWERED', 2)
  }
  const after = all.roomAt('h', 2)
  assert.ok(after >= 20 && after < 24, `${after}: halved once, not for each of the ten`)
  const second = fill(all, 'h', 3)
  assert.equal(all.explainWait('h', 3)?.reason, 'THROTTLED')
  for (const pass of second) all.leave(pass, 'ANSWERED', 4)
  assert.equal(all.roomAt('h', 4), after + 1)
})

test('what a host asks for is honoured, within bounds, if it asks again and again (LIMIT-8)', () => {
  const all = breakers()
  const under = fill(all, 'h', 0, 5)
  const [a, b, c, d, e] = under
  all.leave(defined(a), 'THROTTLED', 10, { retryAfterMs: 7_000 })
  assert.deepEqual(all.openHosts(0), [], 'one answer concerns its own task')
  all.leave(defined(b), 'THROTTLED', 10, { retryAfterMs: 7_000 })
  all.leave(defined(c), 'THROTTLED', 10, { retryAfterMs: 7_000 })
  const open = { reason: 'THROTTLED', untilMs: 7_010, sinceMs: 10 }
  assert.deepEqual(all.explainWait('h', 10), open)
  all.leave(defined(d), 'ANSWERED', 20)
  assert.deepEqual(all.explainWait('h', 20), open, 'that one had begun before')
  const pass = defined(all.enter('h', 7_010))
  all.leave(pass, 'THROTTLED', 7_020, { retryAfterMs: 86_400_000 })
  all.leave(defined(e), 'SILENT', 7_020)
  const wait = defined(all.explainWait('h', 7_020))
  assert.equal(wait.untilMs, 7_020 + circuitLimits.retryAfterMsMax)
})

test('an attempt that was not begun says nothing', () => {
  const all = breakers()
  for (let i = 0; i < 100; i += 1) end(all, 'NONE', [0, 60_000])
  assert.deepEqual(all.openHosts(0), [])
  assert.ok(all.roomAt('h', 60_000) >= perHostMax)
})

test('hosts are forgotten, those in trouble last', () => {
  const all = breakers()
  end(all, 'SILENT', [0, 0], circuitLimits.failureThreshold)
  for (let host = 0; host < 2 * hostLimits.hostsMax; host += 1) {
    all.leave(defined(all.enter(`host-${host}`, 0)), 'NONE', 0)
    assert.ok(all.hostCount <= hostLimits.hostsMax)
  }
  assert.equal(all.openHosts(0).length, 1)
})

const signs = ['ANSWERED', 'THROTTLED', 'SILENT', 'NONE'] as const

test('whatever happened: what is under way has its bounds, and every host is tried again', async () => {
  const step = fc.record({
    host: fc.integer({ min: 0, max: 9 }),
    enters: fc.integer({ min: 0, max: 30 }),
    leaves: fc.integer({ min: 0, max: 30 }),
    sign: fc.constantFrom(...signs),
    askedMs: fc.constantFrom(0, 1_000, 10 ** 9),
    passMs: fc.constantFrom(0, 1, 50, 400, 5_000, 40_000),
  })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const all = breakers()
      const underWay = new Map<string, HostAdmission[]>()
      let nowMs = 0
      let count = 0
      for (const { host, enters, leaves, sign, askedMs, passMs } of steps) {
        const name = `host-${host}`
        const passes = underWay.get(name) ?? []
        underWay.set(name, passes)
        const room = all.roomAt(name, nowMs)
        const entered = fill(all, name, nowMs, enters)
        assert.ok(entered.length <= Math.max(room, 0), 'no more than it said')
        passes.push(...entered)
        count += entered.length
        assert.ok(count <= 2 * concurrency)
        nowMs += passMs
        for (const pass of passes.splice(0, leaves)) {
          all.leave(pass, sign, nowMs, { retryAfterMs: askedMs })
          count -= 1
        }
      }
      for (const passes of underWay.values()) {
        for (const pass of passes) all.leave(pass, 'NONE', nowMs)
      }
      nowMs += circuitLimits.retryAfterMsMax
      for (const name of underWay.keys()) assert.ok(all.roomAt(name, nowMs) >= 1, name)
    }),
  )
})
