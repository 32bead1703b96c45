// Pauses a queue while one node gets heartbeats, but no log entries. A failure means that this node
// starts the paused queue's tasks, or that the remedy stops work when nobody has missed anything.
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

test('a node that gets no entries at all stands aside, so the pause holds', () =>
  playScene({ shards: 6, timing }, async (scene) => {
    await pauseBesideSickNode(scene, scene.cluster.network.losingAllEntries)
    assert.equal(scene.requests().length, 0)
    const { findings } = await scene.call('GetClusterStatus', {})
    assert.match(JSON.stringify(findings), /stays behind its peers', so it stands aside/)
    await scene.call('ResumeQueue', { queueId: 'charges' })
    await scene.pass(10)
    assert.equal(scene.requests().length, 40)
  }))

test('ASIDE-5: a metadata group without a leader stops no dispatch', () =>
  playScene({ shards: 6, timing }, async (scene) => {
    await scene.pass(10)
    const scheduleTime = toTimestamp(scene.nowMs + 20_000)
    await scene.createTasks('mail', 40, () => ({ scheduleTime }))
    scene.cluster.network.silencedGroups.add(0)
    await scene.pass(25)
    assert.equal(scene.requests().length, 40)
  }))
