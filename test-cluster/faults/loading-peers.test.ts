// Tests who gets a node's leaderships while its peers load their backlogs, as in a rolling restart.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { defined } from '#base/assert'
import { playScene, type Scene } from '../sim/scene.ts'

function nodeAt(scene: Scene, id: number) {
  return defined(scene.cluster.machines[id - 1]?.process?.node, 'the node runs')
}

function countLed(scene: Scene, id: number): number {
  return nodeAt(scene, id)
    .shards.handles()
    .filter(({ isLeader }) => isLeader).length
}

/** A simulated load takes no time, so these nodes only tell their peers that they are loading. */
async function announceLoad(scene: Scene, ids: readonly number[]): Promise<void> {
  await scene.pass(10)
  for (const id of ids)
    Object.defineProperty(nodeAt(scene, id).shards, 'isLoading', { value: true })
  await scene.pass(3)
}

for (const loading of [[], [2, 3]]) {
  test(`a node with a full disk gives way while ${loading.length} peers are loading`, () =>
    playScene({ shards: 3 }, async (scene) => {
      await announceLoad(scene, loading)
      assert.equal(countLed(scene, 1), 1)
      defined(scene.cluster.machines[0], 'a node').isDiskFull = true
      await scene.waitUntil(() => nodeAt(scene, 1).health.aside.isUrgent)
      await scene.pass(3)
      assert.equal(countLed(scene, 1), 0)
    }))
}

test('a node that stops prefers a successor that is not loading', () =>
  playScene({ shards: 6 }, async (scene) => {
    await announceLoad(scene, [2])
    await nodeAt(scene, 1).finishAttempts()
    await scene.pass(0.5)
    assert.deepEqual([countLed(scene, 2), countLed(scene, 3)], [2, 4])
  }))
