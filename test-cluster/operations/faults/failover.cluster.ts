// Kills a node of a real cluster while it delivers tasks. A failure means that the loss of one
// machine loses tasks, repeats them needlessly or stops the clock.
// Run: quick

import assert from 'node:assert/strict'
import test from 'node:test'
import { repetitionFaults } from '#test-cluster/rig/checkers/records-check'
import { startFixture } from '#test-cluster/rig/cluster-fixture'
import { startLoad } from './background-load.ts'

test('after a leader is killed, every task is delivered and only its attempts repeat', async (t) => {
  const fixture = await startFixture(t, {
    client: { deadlineMs: 60_000 },
    receiver: {
      respond: ({ taskId, attempt }) => (taskId === 'held' && attempt === 1 ? { hang: 'all' } : {}),
    },
  })
  const { cluster, client, receiver } = fixture
  const load = startLoad(t, fixture, { perSecond: 10 })
  await load.awaitMore(20)
  // This attempt gets no answer, so it is certain to be in flight when its node dies.
  await client.createTask({ taskId: 'held', webhook: receiver.url })
  await receiver.waitFor(({ taskId }) => taskId === 'held')
  const { inFlightAttempt } = await client.getTask('held')
  const nodeId = Number(inFlightAttempt?.executor.replace('node/', ''))
  await cluster.process(nodeId).kill()
  const kills = [{ nodeId, atMs: Date.now() }]

  await load.awaitMore(30)
  const { repeated } = await load.finish()
  assert.equal((await client.waitTask('held', { timeoutMs: 60_000 })).state, 'COMPLETED')
  assert.equal(receiver.of('held').length, 2)
  repeated.set('held', receiver.of('held'))
  assert.deepEqual(await repetitionFaults(client, repeated, kills), [])
})
