// Checks that a node does not confirm a pause while attempts are still about to start.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nextTurn } from '#engine/testing/solo-raft-group'
import { createWork, startSoloMatcher } from '#engine/testing/solo-matcher'
import { type BarrierNode, pauseBarrier } from './pause-barrier.ts'

/** Waits for enough turns of the event loop that all pending work has run. */
async function turns(): Promise<void> {
  for (let i = 0; i < 200; i += 1) await nextTurn()
}

test('PAUSE-1, PAUSE-2, PAUSE-3: a node confirms a pause only when it is on disk and all earlier grants have settled', async (t) => {
  const shard = await startSoloMatcher(t)
  const { clock, scheduler, log } = shard
  t.after(() => clock.pass(60_000))
  const order = {}
  const leaseRequests = new Set<object>()
  const done: string[] = []
  const node: BarrierNode = {
    clock,
    metadata: {
      client: { refresh: async () => void done.push('known') },
      machine: { flush: async () => void done.push('on disk') },
    } as never,
    shards: { shards: new Map([[1, { scheduler }]]) },
    router: { leaseRequests },
  }
  const pass = (): Promise<unknown> => pauseBarrier(node, 60_000).then(() => done.push('passed'))
  await createWork(shard, 'a')
  log.hold()
  scheduler.runPass()
  assert.ok(!scheduler.isSettled, 'its clock moves')
  const planned = pass()
  await turns()
  assert.deepEqual(done, ['known', 'on disk'])
  log.letThrough()
  await planned
  assert.ok(scheduler.isSettled)

  leaseRequests.add(order)
  const ordered = pass()
  await turns()
  assert.equal(done.length, 5)
  leaseRequests.delete(order)
  // Requests for tasks that were made after the pause do not delay the barrier.
  leaseRequests.add({})
  await ordered

  leaseRequests.add(order)
  const late = pauseBarrier(node, 20)
  clock.pass(20)
  await assert.rejects(late, /did not settle in time/)
})
