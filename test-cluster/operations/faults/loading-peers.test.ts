// Tests who gets a node's leaderships while its peers load their backlogs, as in a rolling restart.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { defined } from '#base/assert'
import { unlimitedBudget } from '#engine/shard/backlog-budget'
import { playScene, type Scene } from '#test-cluster/sim/scene'

const backlog = { ...unlimitedBudget, oldTasksMin: 2 }

function nodeAt(scene: Scene, id: number) {
  return defined(scene.cluster.machines[id - 1]?.process?.node, 'the node runs')
}

function countLed(scene: Scene, id: number): number {
  return nodeAt(scene, id)
    .shards.handles()
    .filter(({ isLeader }) => isLeader).length
}

/** Restarts these nodes in turn with a backlog. They load it only once the result is called. */
async function restartWithBacklog(scene: Scene, ids: readonly number[]): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  await scene.createTasks('job', 60, { target: { worker: { handler: 'send' } } })
  await scene.pass(30)
  for (const id of ids) {
    scene.kill(id)
    defined(scene.cluster.machines[id - 1], 'a node').disk.rows.longScanEnd = promise
    await scene.start()
    await scene.pass(10)
    assert.ok(nodeAt(scene, id).shards.isLoading)
  }
  return resolve
}

test('a node gets its leaderships back only when it has loaded its backlog', () =>
  playScene({ shards: 3, backlog }, async (scene) => {
    const endLoad = await restartWithBacklog(scene, [2])
    assert.equal(countLed(scene, 2), 0)
    endLoad()
    await scene.waitUntil(() => countLed(scene, 2) === 1)
  }))

test('a node with a full disk gives way although all its peers are loading', () =>
  playScene({ shards: 3, backlog }, async (scene) => {
    await restartWithBacklog(scene, [2, 3])
    assert.equal(countLed(scene, 1), 3)
    defined(scene.cluster.machines[0], 'a node').isDiskFull = true
    await scene.waitUntil(() => nodeAt(scene, 1).health.aside.isUrgent)
    await scene.pass(3)
    assert.equal(countLed(scene, 1), 0)
  }))

test('a node that stops prefers a successor that is not loading', () =>
  playScene({ shards: 6, backlog }, async (scene) => {
    await restartWithBacklog(scene, [2])
    await nodeAt(scene, 1).finishAttempts()
    await scene.pass(0.1)
    assert.deepEqual([countLed(scene, 2), countLed(scene, 3)], [0, 6])
  }))
