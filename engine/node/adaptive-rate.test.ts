// If this breaks: a burst keeps clients waiting; or a node that nobody asks for anything, or that
// has time left, does not use what it has.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '#base/clock'
import {
  AdaptiveRate,
  burstMin,
  delayAloneMsMax,
  delayDoublingMs,
  delayMsMax,
  heldStepMsMax,
  rateMin,
  usualMs,
} from './adaptive-rate.ts'

const stepMs = 5

/** A node whose loop stands still for `costMs` of each attempt; so many are always due. */
function makeNode(costMs: number, { waiting = 100_000, isAlone = false } = {}) {
  let nowMs = 0
  let timers: { readonly atMs: number; readonly act: () => void }[] = []
  const after = (delayMs: number, act: () => void) => {
    timers.push({ atMs: nowMs + delayMs, act })
    return { cancel: () => {} }
  }
  const clock: Clock = { monotonicMs: () => nowMs, wallMs: () => nowMs, after, soon: () => {} }
  const rate = new AdaptiveRate(clock, { waiting: () => node.waiting, isAlone: () => isAlone })
  const node = { waiting }
  let count = 0
  /** Event ms: of those that come at any time, how long they wait together. */
  let waitedMs = 0
  let hasCallers = false
  const step = (): void => {
    // More than this it could not do in a step.
    const possible = Math.min(Math.floor(100 / costMs), node.waiting)
    const starts = Math.min(rate.room(nowMs), possible)
    for (let i = 0; i < starts; i += 1) rate.started()
    if (starts < possible) rate.heldBack()
    const blockedMs = starts * costMs
    count += starts
    waitedMs += blockedMs ** 2 / 2
    const nextMs = Math.max(stepMs, rate.stepped(nowMs, hasCallers))
    nowMs += blockedMs
    after(Math.max(0, nextMs - blockedMs), step)
  }
  after(0, step)
  /** Returns what happened in so long a time, of each second. */
  const run = (forMs: number, callers: boolean) => {
    hasCallers = callers
    count = 0
    waitedMs = 0
    const untilMs = nowMs + forMs
    while (nowMs < untilMs) {
      timers.sort((a, b) => a.atMs - b.atMs)
      const [next, ...others] = timers
      assert.ok(next !== undefined)
      timers = others
      nowMs = Math.max(nowMs, next.atMs)
      next.act()
    }
    return { perSecond: (count * 1_000) / forMs, delayMs: waitedMs / forMs }
  }
  /** Nothing runs here for so long. */
  const stall = (ms: number): void => {
    nowMs += ms
  }
  return { rate, run, node, stall }
}

test('without callers nothing is limited', () => {
  const { rate, run } = makeNode(0.5)
  assert.ok(run(5_000, false).perSecond > 1_900)
  assert.equal(rate.room(5_000), Number.POSITIVE_INFINITY)
})

test('while clients ask they do not wait long, and the rest of the time is used', () => {
  const { run } = makeNode(0.05)
  run(5_000, true)
  const { perSecond, delayMs } = run(20_000, true)
  assert.ok(delayMs < 1.5 * delayMsMax, `events wait for ${delayMs} ms`)
  assert.ok(perSecond > 4_000, `${perSecond} a second leave too much unused`)
  run(1_000, false)
  assert.ok(run(1_000, false).perSecond > 19_000, 'they are gone')
})

test('a node that is alone may take longer: a call passes fewer loops', () => {
  const [one, among] = [makeNode(0.05, { isAlone: true }), makeNode(0.05)]
  for (const { run } of [one, among]) run(5_000, true)
  const { perSecond, delayMs } = one.run(20_000, true)
  assert.ok(delayMs < 1.5 * delayAloneMsMax, `events wait for ${delayMs} ms`)
  assert.ok(perSecond > 1.2 * among.run(20_000, true).perSecond)
})

test('a quick node finds its pace within two seconds', () => {
  const { run } = makeNode(0.02)
  run(2_000, true)
  assert.ok(run(1_000, true).perSecond > 10_000)
})

test('in a stall of something else few are started, and soon after as many again', () => {
  const { run, stall } = makeNode(0.05)
  run(20_000, true)
  const usual = run(1_000, true).perSecond
  let during = 0
  // As when the heap is collected: it gets its turn now and then.
  for (let i = 0; i < 10; i += 1) {
    stall(60)
    during += run(10, true).perSecond / 100
  }
  assert.ok(during < 0.25 * usual, `${during} in 700 ms, usual are ${usual} a second`)
  assert.ok(run(1_000, true).perSecond > 0.3 * usual)
})

test('however busy a node is, what is due goes on', () => {
  const { run } = makeNode(1.9)
  run(5_000, true)
  assert.ok(run(5_000, true).perSecond >= 0.95 * rateMin)
})

test('the target delay grows while a burst stays throttled', () => {
  const { run } = makeNode(0.5)
  run(5_000, true)
  const before = run(20_000, true)
  run(3 * delayDoublingMs, true)
  const later = run(20_000, true)
  assert.ok(later.perSecond > 1.3 * before.perSecond, `${later.perSecond}, ${before.perSecond}`)
})

test('what is no burst is started at once', () => {
  const { run } = makeNode(0.5, { waiting: burstMin - 1 })
  assert.ok(run(5_000, true).perSecond > 1_900)
})

test('a burst does not take from what a node usually does', () => {
  const { run, node } = makeNode(1.4, { waiting: 3 })
  const usual = run(3 * usualMs, true).perSecond
  node.waiting = 100_000
  run(5_000, true)
  assert.ok(run(5_000, true).perSecond > 0.95 * usual)
})

test('each burst is held back, whatever went before it', () => {
  const { run, node } = makeNode(0.05)
  for (let bursts = 0; bursts < 3; bursts += 1) {
    node.waiting = 100_000
    run(5_000, false)
    run(2_000, true)
    const { perSecond, delayMs } = run(5_000, true)
    assert.ok(delayMs < 1.5 * delayMsMax, `events wait for ${delayMs} ms`)
    assert.ok(perSecond > 4_000)
    node.waiting = 0
    run(2_000, true)
  }
})

test('a step says whether tasks were held back since the one before', () => {
  const { rate } = makeNode(1)
  rate.stepped(0, true)
  rate.room(0)
  rate.heldBack()
  assert.equal(rate.stepped(0, true), heldStepMsMax)
  assert.equal(rate.stepped(5, true), 0)
})
