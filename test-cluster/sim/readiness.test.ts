// Checks when a restarted node says that it is ready. A failure means that a load balancer sends
// calls to a node which is still replaying its log.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { playScene } from './scene.ts'

test('a node is ready only once the leaders of its shards have replayed their logs', async () => {
  await playScene({ nodes: 1, shards: 2 }, async (scene) => {
    const [machine = assert.fail()] = scene.cluster.machines
    scene.kill(1)
    machine.disk.slowness = 2_000
    await scene.start()
    const shards = [...(machine.process?.node?.shards.locals.values() ?? [])]
    assert.deepEqual(
      shards.map(({ handle, replica }) => replica.appliedTerm === handle.status().term),
      [true, true],
    )
  })
})
