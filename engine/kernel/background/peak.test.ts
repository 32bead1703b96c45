// Tests the detection of peaks, which are periods in which many tasks start late. A failure means
// that background work competes with late tasks, starves, or resumes all at once.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Peak, peakLimits } from './peak.ts'

const { lateCount, windowMs, postponeMsMin, postponeMsMax, calmMs } = peakLimits

test('a peak begins with enough late starts in one window, and ends a window later', () => {
  const peak = new Peak()
  const nowMs = windowMs + 1
  peak.noteLateStarts(lateCount - 1, 0)
  peak.noteLateStarts(lateCount - 1, nowMs)
  assert.equal(peak.postpones('flush', nowMs), false)
  peak.noteLateStarts(1, nowMs)
  assert.equal(peak.postpones('flush', nowMs + windowMs - 1), true)
  assert.equal(peak.postpones('flush', nowMs + windowMs), false)
})

test('PEAK-1: under a lasting load, each kind of work resumes at its own time', () => {
  const resumedMs = ['flush', 'scrub', 'slices'].map((name) => {
    const peak = new Peak()
    for (let nowMs = 0; nowMs <= postponeMsMax; nowMs += 100) {
      peak.noteLateStarts(lateCount, nowMs)
      if (!peak.postpones(name, nowMs)) return nowMs
    }
    return assert.fail(`${name} never resumed`)
  })
  assert.ok(Math.min(...resumedMs) >= postponeMsMin)
  assert.equal(new Set(resumedMs).size, resumedMs.length)
})

test('PEAK-1: work that has resumed is postponed again only after a calm', () => {
  for (const lullMs of [calmMs - 1, calmMs]) {
    const peak = new Peak()
    for (let atMs = 0; atMs <= postponeMsMax; atMs += 1_000) peak.noteLateStarts(lateCount, atMs)
    const nowMs = postponeMsMax + windowMs + lullMs
    peak.noteLateStarts(lateCount, nowMs)
    assert.equal(peak.postpones('flush', nowMs), lullMs === calmMs)
  }
})

test('PEAK-4: a node is overloaded only while tasks are late and wait for it in whole batches', () => {
  const peak = new Peak()
  peak.noteOverload(0)
  assert.equal(peak.isOverloaded(0), false, 'no task is late')
  peak.noteLateStarts(lateCount, calmMs - 1)
  assert.equal(peak.isOverloaded(calmMs - 1), true)
  assert.equal(peak.isOverloaded(calmMs), false, 'the tasks wait for something else now')
})

test('PEAK-7: creations shorten a postponement, unless they are few or came before the peak', () => {
  const postponesAfter = (seconds: number, createdPerSecond: number) => {
    const peak = new Peak()
    peak.noteCreations(1_000_000)
    for (let second = 0; second <= seconds; second += 1) {
      peak.noteLateStarts(1_000, second * 1_000)
      peak.noteCreations(createdPerSecond)
    }
    return peak.postpones('flush', seconds * 1_000)
  }
  assert.equal(postponesAfter(9, 500), true)
  assert.equal(postponesAfter(20, 500), false)
  assert.equal(postponesAfter(100, 499), true)
})
