// A failure means that a worker releases a task that it has run, so that it runs twice.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReceivedLeases } from './received-leases.ts'

test('only a lease that certainly never arrived is released (WORKER-13)', () => {
  const received = new ReceivedLeases()
  const isReleased = (shard: number, taskId: string, token: number): boolean =>
    'released' in received.buildAnswer(shard, { taskId, leaseToken: String(token) })
  received.add(2, { taskId: 'quiet', leaseToken: '5' })
  const tokens = Array.from({ length: 45_000 }, (_, at) => at + 1)
  for (const token of tokens) received.add(1, { taskId: 'a', leaseToken: String(token) })
  assert.ok(!tokens.some((token) => isReleased(1, 'a', token)))
  assert.ok(!isReleased(2, 'quiet', 5))
  assert.ok(isReleased(2, 'quiet', 6))
  assert.ok(isReleased(1, 'lost', 40_000))
})
