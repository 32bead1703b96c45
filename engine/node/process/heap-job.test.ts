// Tests when the garbage collector changes its goal. A failure means that calls get long pauses in
// a burst, or keep them after an overload.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { peakLimits } from '#engine/kernel/background/peak'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { createHeapJob } from './heap-job.ts'

test('the heap is tuned for throughput only while an overload outlasts its postponement', async () => {
  let nowMs = 0
  const clock = { ...systemClock, monotonicMs: () => nowMs }
  const background = new BackgroundScheduler(clock, assert.ifError)
  const goals: string[] = []
  const job = createHeapJob(background, { setHeapGoal: (goal) => goals.push(goal) })
  const overloadUntil = async (untilMs: number) => {
    for (; nowMs < untilMs; nowMs += 1_000) {
      background.noteLateStarts(peakLimits.lateCount)
      background.noteOverload()
      await job.run()
    }
  }
  await overloadUntil(peakLimits.postponeMsMin)
  assert.equal(goals.length, 0)
  await overloadUntil(peakLimits.postponeMsMax + 5_000)
  assert.deepEqual(goals, ['throughput'])
  nowMs += peakLimits.windowMs
  await job.run()
  assert.deepEqual(goals, ['throughput', 'shortPauses'])
})
