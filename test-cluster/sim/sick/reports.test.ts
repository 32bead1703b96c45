// Tests that the cluster's status is true. A failure means that an operator stops a node although
// another stores nothing, or looks for a fault on a healthy node.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { playScene, type Scene } from '../scene.ts'
import { checkAgreement } from './agreement.ts'

const timing = { tickMs: 100, electionTicks: 8, heartbeatTicks: 2 }

async function listBlamed(scene: Scene, kind: string): Promise<number[]> {
  const { findings } = await scene.call('GetClusterStatus', {})
  const ofKind = findings.filter((one) => one.kind === `FINDING_KIND_${kind}`)
  return [...new Set(ofKind.map(({ nodeId }) => nodeId))]
}

test('HEALTH-2: a follower counts only while it stores entries', () =>
  playScene({ shards: 2, timing }, async (scene) => {
    const { network, machines } = scene.cluster
    const expectBehind = async (expected: number[], when: string): Promise<void> =>
      assert.deepEqual(await listBlamed(scene, 'REPLICA_BEHIND'), expected, when)
    await scene.pass(15)
    await expectBehind([], 'the shards sleep')
    const { disk } = machines[2] ?? assert.fail()
    disk.slowness = 200
    for (let count = 0; count < 20; count += 1, await scene.pass(0.3)) {
      await scene.createTasks(`busy${count}`, 4)
      await expectBehind([], 'node 3 is merely slow')
    }
    disk.slowness = 1
    network.losingEntries.add(3)
    await scene.createTasks('lost', 10)
    await scene.pass(4)
    await expectBehind([3], 'node 3 stores nothing')
    for (const shardId of [1, 2]) {
      const { shard } = await scene.call('GetShard', { shardId })
      await scene.call('TransferLeader', {
        shardId,
        targetNodeId: shard?.leaderNodeId === 1 ? 2 : 1,
      })
    }
    for (let count = 0; count < 10; count += 1, await scene.pass(0.5)) {
      await expectBehind([3], 'the shards have new leaders')
    }
    network.losingEntries.clear()
    await scene.pass(3)
    await expectBehind([], 'node 3 has caught up')
  }))

for (const offsetMs of [400, -400]) {
  test(`HEALTH-3: a node whose clock is ${offsetMs} ms off blames only itself`, () =>
    playScene({ shards: 1, timing }, async (scene) => {
      scene.cluster.machines[0]?.clock.set(offsetMs, 1)
      await scene.pass(12)
      assert.deepEqual(await listBlamed(scene, 'CLOCK_OFFSET'), [1])
      await checkAgreement(scene)
      scene.kill(3)
      await scene.pass(12)
      assert.deepEqual(await listBlamed(scene, 'CLOCK_OFFSET'), [1], 'one witness is left')
      await checkAgreement(scene)
    }))
}

test('HEALTH-3: of two clocks that disagree, both are named', () =>
  playScene({ nodes: 2, replicationFactor: 1, shards: 1, timing }, async (scene) => {
    scene.cluster.machines[0]?.clock.set(300, 1)
    await scene.pass(12)
    assert.deepEqual(await listBlamed(scene, 'CLOCK_OFFSET'), [1, 2])
    await checkAgreement(scene)
  }))
