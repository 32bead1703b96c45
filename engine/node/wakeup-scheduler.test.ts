// If this breaks: of many shards that have tasks waiting, the same one always gets the free slots.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { nextTurn } from '#engine/testing/solo-group'
import { WakeupScheduler } from './wakeup-scheduler.ts'

test('each of those that are pumped together is first now and then', async () => {
  const wakeups = new WakeupScheduler(systemClock, (error) => assert.fail(String(error)))
  const first = new Set<string>()
  let order: string[] = []
  const shards = ['a', 'b', 'c'].map((name) => ({ pump: () => void order.push(name) }))
  for (let runs = 0; runs < 6; runs += 1) {
    order = []
    for (const shard of shards) wakeups.soon(shard)
    while (order.length < shards.length) await nextTurn()
    first.add(order[0] as string)
  }
  wakeups.stop()
  assert.deepEqual([...first].sort(), ['a', 'b', 'c'])
})
