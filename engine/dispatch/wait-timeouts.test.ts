// Tests the timers that end tasks which have waited too long (LIMIT-11, LIMIT-16). A failure means
// that such a task stays pending for as long as its pause or its host's outage lasts.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import { lateRetry } from '#engine/testing/memory-shard'
import { connectionCount, HostNode } from './admissions/testing/host-node.ts'
import { TimeSlice } from './pass/time-slice.ts'
import { endsPerEntryMax, WaitTimeouts } from './wait-timeouts.ts'

const pausedQueue = 'default/default'

function createShard() {
  const node = new HostNode()
  const shard = node.addShard()
  let wakeAtMs = Infinity
  const clock = { ...systemClock, wallMs: () => node.nowMs, monotonicMs: () => node.nowMs }
  const wakeAt = (atMs: number): void => void (wakeAtMs = Math.min(wakeAtMs, atMs))
  const pauses = { isPausedOnPurpose: () => true }
  const timeouts = new WaitTimeouts({ due: shard.due, clock, wakeAt, pauses }, shard.hosts)
  const planPass = () => timeouts.plan(node.nowMs, new TimeSlice(clock, 1))
  const parkInPause = (): void => {
    for (const task of shard.due().takeReady(Infinity)) {
      shard.due().park(task.key, pausedQueue)
      timeouts.note(task, pausedQueue, node.nowMs)
    }
  }
  /** Lets time pass, runs the passes that timers or entries cause, and returns their number. */
  const run = (ms: number): number => {
    const untilMs = node.nowMs + ms
    let passCount = 0
    for (wakeAtMs = node.nowMs; wakeAtMs <= untilMs; passCount += 1) {
      node.nowMs = wakeAtMs
      wakeAtMs = Infinity
      const plan = planPass()
      shard.commit(plan)
      if (plan !== undefined) wakeAt(node.nowMs)
    }
    node.nowMs = untilMs
    return passCount
  }
  return { node, shard, timeouts, planPass, parkInPause, run }
}

test('paused tasks end just after their start deadline, behind the timers of those that left', () => {
  const { shard, parkInPause, run } = createShard()
  shard.create('resumed', 2 * endsPerEntryMax, { startDeadlineMs: 10_000 })
  parkInPause()
  shard.due().release(pausedQueue, Infinity)
  shard.lease(shard.due().takeReady(Infinity))
  shard.create('paused', 1, { startDeadlineMs: 10_000 })
  parkInPause()
  run(10_000)
  assert.equal(shard.read('paused-0').state, 'PENDING')
  run(5)
  assert.equal(shard.read('paused-0').endReason, 'START_DEADLINE')
  assert.equal(shard.read('resumed-0').state, 'RUNNING')
})

test('a task still ends if the entry that should have ended it was dropped', () => {
  const { node, shard, planPass, parkInPause, run } = createShard()
  shard.create('paused', 1, { startDeadlineMs: 1_000 })
  parkInPause()
  node.nowMs += 2_000
  const plan = planPass() ?? assert.fail()
  plan.settle(new SchedulerError('PROPOSAL_DROPPED', 'the leader is overloaded'), [])
  run(1)
  assert.equal(shard.read('paused-0').endReason, 'START_DEADLINE')
})

test('a task that outlived its maximum age at a slow host ends soon after the host dies', (t) => {
  const { node, shard, timeouts, run } = createShard()
  shard.create('app', 10 * connectionCount, { retry: { ...lateRetry, maxAgeMs: 1_000 } })
  const running = shard.settle()
  const last = shard.read('app-39')
  timeouts.note(last, shard.hosts.nameWaitList(last), node.nowMs)
  const { mock } = t.mock.method(shard.due().machine, 'readTask')
  for (let count = 0; count < 4; count += 1) run(1_000)
  assert.equal(mock.callCount(), 1, 'the task is not read in each pass')
  assert.equal(shard.read('app-39').state, 'PENDING')
  shard.end(running, 'FAILED_RETRYABLE', { kind: 'CONNECT' })
  shard.hosts.begin(shard.due())
  run(60_000)
  assert.equal(shard.read('app-39').endReason, 'MAX_AGE')
})

test('the timers of tasks that have left their wait lists do not pile up', () => {
  const { shard, parkInPause, run } = createShard()
  shard.create('waiting', 1, { startDeadlineMs: 10_000 })
  parkInPause()
  for (let round = 0; round < 42; round += 1) {
    shard.create('brief', 100, { startDeadlineMs: 10_000, priority: 1 })
    parkInPause()
    shard.due().release(pausedQueue, 100)
    shard.due().takeReady(100)
  }
  const passCount = run(11_000)
  assert.ok(passCount < 10, `the stale timers took ${passCount} passes`)
  assert.equal(shard.read('waiting-0').endReason, 'START_DEADLINE')
})
