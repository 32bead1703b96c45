// Pauses a queue while one node gets heartbeats, but no log entries. docs/reference/queue-rules.md
// states the known fault. If its test fails because no task starts, correct that page and the test.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toTimestamp } from '#engine/kernel/wire-time'
import { playScene, type Scene } from '../scene.ts'

const timing = { tickMs: 100, electionTicks: 8, heartbeatTicks: 2 }

/** The first task is due twenty seconds after the pause, and the last one a minute after it. */
async function pauseBesideSickNode(scene: Scene, losingNodes: Set<number>): Promise<void> {
  await scene.pass(10)
  await scene.call('CreateQueue', { queue: { queueId: 'charges' } })
  const firstMs = scene.nowMs + 25_000
  await scene.createTasks('charge', 40, (n) => ({
    queue: 'charges',
    scheduleTime: toTimestamp(firstMs + n * 1_000),
  }))
  losingNodes.add((await scene.leaderOf(0)) === 3 ? 2 : 3)
  await scene.pass(5)
  await scene.call('PauseQueue', { queueId: 'charges' })
  await scene.pass(70)
}

test("a node that gets only the metadata group's entries obeys a pause", () =>
  playScene({ shards: 6, timing }, async (scene) => {
    await pauseBesideSickNode(scene, scene.cluster.network.losingEntries)
    assert.equal(scene.requests().length, 0)
  }))

test('known fault: a node that gets no entries at all starts the tasks of a paused queue', () =>
  playScene({ shards: 6, timing }, async (scene) => {
    await pauseBesideSickNode(scene, scene.cluster.network.losingAllEntries)
    assert.notEqual(scene.requests().length, 0)
    // The manual tells the operator to look for this finding.
    const { findings } = await scene.call('GetClusterStatus', {})
    assert.ok(findings.some(({ kind }) => kind === 'FINDING_KIND_REPLICA_BEHIND'))
  }))
