// Counts the log entries and flushes of a light, steady load that has lasted longer than its
// retention, so that one task is removed for each that ends. A failure means that a quiet cluster
// has become more expensive.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { playScene } from '../../test-cluster/sim/scene.ts'

/** One shard's part of a hundred webhooks a second. */
const perSecond = 6
const retentionSeconds = 60

test('under a light load, removals share entries and flushes are rare', () =>
  playScene({ nodes: 1, shards: 1, timing: {} }, async (scene) => {
    const [shard] = scene.cluster.machines[0]?.process?.node?.shards.locals.values() ?? []
    const { replica } = shard ?? assert.fail('the node has no shard')
    let createdCount = 0
    const play = async (seconds: number): Promise<void> => {
      for (let at = 0; at < seconds * perSecond; at += 1) {
        createdCount += 1
        await scene.createTasks(`t${createdCount}`, 1, { retention: { seconds: retentionSeconds } })
        // Uneven gaps keep the removals from coinciding with later tasks.
        await scene.pass((0.5 + ((createdCount * 0.618) % 1)) / perSecond)
      }
    }
    await play(retentionSeconds + 5)
    const [index, flushCount] = [replica.appliedIndex, replica.flusher.flushCount]
    await play(60)
    const entries = (replica.appliedIndex - index) / (60 * perSecond)
    const flushes = replica.flusher.flushCount - flushCount
    const figures = `${entries} entries for a task, and ${flushes} flushes in a minute`
    // A task's entries are its creation, its lease and its result.
    assert.ok(entries <= 3.05 && flushes <= 9, figures)
    assert.ok(replica.machine.taskCount <= (retentionSeconds + 2) * perSecond, 'removals keep up')
  }))
