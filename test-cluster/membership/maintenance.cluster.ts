// Tests two maintenance operations on a running shard: compacting its log and scrubbing its files.

import assert from 'node:assert/strict'
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import type { Operation__Output } from '#proto'
import type { SchedulerClient } from '#sdk'
import { openWal } from '#storage'
import { eventually, startFixture, within } from '../rig/cluster-fixture.ts'
import type { NodeProcess } from '#cli/local-cluster'

const hourMs = 3_600_000

async function createTasks(client: SchedulerClient, prefix: string, count: number): Promise<void> {
  const url = 'http://127.0.0.1:9/never'
  await Promise.all(
    Array.from({ length: count }, (_, i) =>
      client.createTask({ taskId: `${prefix}-${i}`, delayMs: hourMs, webhook: url }),
    ),
  )
}

/** Where the log of shard 1 begins and ends on the disk of a node that does not run. */
async function logOf(process: NodeProcess): Promise<{ start: number; end: number }> {
  const log = await openWal({ directory: join(process.directory, 'data', 'wal') })
  try {
    const found = log.recovered().find(({ group }) => group === 1)
    assert.ok(found)
    return { start: found.snapshot.index, end: found.entries.at(-1)?.index ?? found.snapshot.index }
  } finally {
    await log.close()
  }
}

// If this broke, logs would keep growing, or a replica would lose the entries that it compacted.
test('a shard whose log was let go of goes on, over a crash too', async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 3, shards: 1 } })
  await createTasks(client, 'before', 100)
  const { compactedIndex } = await client.call('CompactShard', { shardId: 1, nodeId: 0 })
  assert.ok(Number(compactedIndex) > 0)
  await createTasks(client, 'behind', 10)
  await cluster.killAll()
  let holders = 0
  for (const process of cluster.processes) {
    const { start, end } = await logOf(process)
    assert.ok(start >= Number(compactedIndex), `node ${process.id}: ${start} < ${compactedIndex}`)
    if (end > start || start > Number(compactedIndex)) holders += 1
  }
  assert.ok(holders >= 2, 'a majority has the entries after the compaction')
  await within(60_000, 'all nodes are back', cluster.start())
  await createTasks(client, 'after', 10)
  for (const id of ['before-0', 'before-99', 'behind-9', 'after-9']) {
    const task = await client.getTask(id)
    assert.equal(task.taskId, id)
  }
  await eventually('the replicas hold the same', async () => {
    const { equal } = await client.call('CompareShardDigests', { shardId: 1 })
    return equal || 'they differ'
  })
})

// If this broke, corruption could go unnoticed until the other replicas are gone.
test('a flipped bit on the disk of a follower is found by a scrub, by node and file', async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 3, shards: 1 } })
  await createTasks(client, 'some', 200)
  const scrub = async (): Promise<Operation__Output> => {
    const { operation } = await client.call('ScrubShard', { shardId: 1, nodeId: 0 })
    const operationId = operation?.operationId ?? ''
    return await eventually('it ends', async () => {
      const now = (await client.call('WaitOperation', { operationId })).operation
      return now?.state === 'OPERATION_STATE_SUCCEEDED' ? now : String(now?.state)
    })
  }
  // The torn tail that a crash leaves must not count as damage.
  await cluster.process(3).kill()
  await cluster.restart(3)
  const sound = await scrub()
  assert.deepEqual([sound.unchangedCount, sound.failures], ['3', []])
  const { shard } = await client.call('GetShard', { shardId: 1 })
  const follower = shard?.leaderNodeId === 2 ? 3 : 2
  const folder = join(cluster.process(follower).directory, 'data', 'wal')
  const segment = readdirSync(folder).find((name) => name.startsWith('wal-')) as string
  const bytes = readFileSync(join(folder, segment))
  // Flip a bit inside the frames. The zeros after them are preallocated space, not data.
  const offset = Math.floor(bytes.findLastIndex((byte) => byte !== 0) / 2)
  const file = openSync(join(folder, segment), 'r+')
  writeSync(file, Buffer.from([bytes.readUInt8(offset) ^ 4]), 0, 1, offset)
  closeSync(file)
  const damaged = await scrub()
  assert.deepEqual(
    damaged.failures.map(({ resourceId }) => resourceId),
    [`node ${follower}: wal/${segment}`],
  )
  await createTasks(client, 'more', 10)
})
