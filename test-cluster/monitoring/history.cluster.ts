// Tests the history of task counts on real nodes. A failure means that it is lost in a failover or
// restart, counts something twice, or shows missing data as a quiet period.

import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import { runShownCommand } from '../dashboard/support.ts'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'

test('the history outlives a failover and a restart of all nodes, and admits its loss', {
  timeout: 240_000,
}, async (t) => {
  const fixture = await startFixture(t, {
    cluster: { shards: 2 },
    client: { deadlineMs: 60_000 },
    receiver: { respond: ({ head }) => (head.includes('/broken') ? { status: 500 } : undefined) },
  })
  const { cluster, client, receiver } = fixture
  await client.call('CreateQueue', { queue: { queueId: 'mail' } })
  const work = async (): Promise<void> => {
    const good = { webhook: receiver.url }
    const bad = { webhook: `${receiver.url}broken`, queue: 'mail', retry: { maxAttempts: 1 } }
    const tasks = await Promise.all([good, good, good, bad].map((one) => client.createTask(one)))
    await Promise.all(tasks.map(({ taskId }) => client.waitTask(taskId)))
  }
  // A follower may answer, and be a moment behind.
  const expect = (expected: readonly number[], request: object = {}) =>
    eventually(`a complete history of ${expected.join()}`, async () => {
      const { steps, total } = await client.call('GetHistory', request)
      if (steps.some(({ incomplete }) => incomplete)) return 'it has a gap'
      const found = [total?.createdCount, total?.succeededCount, total?.deadLetterCount].join()
      return found === expected.join() || `it has ${found}`
    })
  const restartAll = async (meanwhile: (id: number) => void = () => {}): Promise<void> => {
    await Promise.all(cluster.nodes.map(({ id }) => cluster.process(id).stop()))
    for (const { id } of cluster.nodes) meanwhile(id)
    await Promise.all(cluster.nodes.map(({ id }) => cluster.restart(id)))
  }

  await work()
  await expect([4, 3, 1])
  const leader = (await client.shardMap()).shards[0]?.leaderNodeId ?? 1
  await cluster.process(leader).kill()
  await work()
  await expect([8, 6, 2])
  await cluster.restart(leader)
  await restartAll()
  await work()
  await expect([12, 9, 3])
  await expect([3, 0, 3], { queue: 'mail' })
  await expect([0, 9, 0], { receiver: receiver.url })
  await assert.rejects(client.call('GetHistory', { queue: 'mial' }), /mial/)
  const text = await runShownCommand(fixture, "schedctl history --from '7d ago'")
  assert.match(text, /^dead letters +3 {2}·+[▁-█]+$/m)
  assert.match(text, /^mail +3 +0 +3 +3 +0 +0 .*\ndefault +9 +9 +0 /m)
  assert.match(text, /^http:\S+ +9 +3 /m)

  await restartAll((id) => rmSync(join(cluster.process(id).directory, 'data', 'history')))
  const { steps, total } = await client.call('GetHistory', {})
  assert.deepEqual(
    [steps.slice(0, -1).every((one) => one.incomplete), total?.createdCount],
    [true, '0'],
  )
  // The last bar is complete if it began after the restart.
  assert.match(await runShownCommand(fixture, 'schedctl history'), /^created +0 {2}\?{48,}·?$/m)
})
