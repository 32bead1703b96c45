// Tests the order of a pass. A failure means that one shard takes the whole dispatch window again
// and again, while the tasks of the others wait.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextTurn, systemClock } from '#base/clock'
import { yieldAfterMs, WakeupScheduler } from './wakeup-scheduler.ts'

test('the shard that has waited longest goes first', async () => {
  const wakeups = new WakeupScheduler(systemClock, setImmediate, assert.ifError)
  const order: number[] = []
  for (const grantedAtMs of [2, 3, 1]) {
    wakeups.soon({ grantedAtMs, runPass: () => void order.push(grantedAtMs) })
  }
  await nextTurn(systemClock)
  assert.deepEqual(order, [1, 2, 3])
})

// If this broke, a node that leads dozens of shards would lose them at the start of a peak.
test('a long run yields, and reaches every shard before it repeats one', async () => {
  let nowMs = 0
  const wakeups = new WakeupScheduler(
    { ...systemClock, monotonicMs: () => nowMs },
    setImmediate,
    assert.ifError,
  )
  const order: number[] = []
  const shards = [1, 2, 3, 4].map((grantedAtMs) => ({
    grantedAtMs,
    runPass() {
      nowMs += yieldAfterMs / 2
      if (order.push(grantedAtMs) === 1) wakeups.soon(this)
    },
  }))
  for (const shard of shards) wakeups.soon(shard)
  await nextTurn(systemClock)
  assert.deepEqual(order, [1, 2])
  wakeups.remove(shards[2] ?? assert.fail())
  await nextTurn(systemClock)
  await nextTurn(systemClock)
  assert.deepEqual(order, [1, 2, 4, 1])
})

test('on a busy node, only a backlog and waiting workers are served before the batch ends (PEAK-9)', async () => {
  const wakeups = new WakeupScheduler(systemClock, setImmediate, assert.ifError)
  const served: string[] = []
  const shardOf = (name: string, hasBacklog = false) => ({
    grantedAtMs: 0,
    hasBacklog,
    runPass: () => void served.push(name),
    serveWorkers: () => void served.push(`workers of ${name}`),
  })
  wakeups.paceBy({ endPass: () => 0, batchMs: () => 60_000 })
  await new Promise((runPass) => wakeups.soon({ grantedAtMs: 0, runPass: () => runPass(0) }))
  const steady = shardOf('steady')
  wakeups.soon(steady)
  wakeups.hurry(steady)
  wakeups.soon(shardOf('backlog', true))
  await nextTurn(systemClock)
  wakeups.stop()
  assert.deepEqual(served, ['workers of steady', 'backlog'])
})
