// Tests what an operator does to a running cluster: reading its status, moving leaders, draining
// and restarting nodes, and compacting and scrubbing a shard.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import type { NodeProcess } from '#cli/local-cluster'
import type { Operation__Output } from '#proto'
import type { SchedulerClient } from '#sdk'
import { openWal } from '#storage'
import {
  awaitEqualReplicas,
  awaitOperationSuccess,
} from '#test-cluster/rig/checkers/placement-check'
import { listAll } from '#test-cluster/rig/checkers/records-check'
import { patiently, startLoad, steadyLeaders } from '../faults/background-load.ts'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { readStoredShards } from '#test-cluster/rig/stored-state'

const shards = 3
const options = { client: { deadlineMs: 60_000 } }
const joinCluster = shareCluster({ shards, timing: steadyLeaders })

async function leadersOf(client: SchedulerClient): Promise<number[]> {
  const answer = await client.call('ListShards', {})
  return answer.shards.map(({ leaderNodeId }) => leaderNodeId)
}

function awaitLeaders(
  client: SchedulerClient,
  what: string,
  fits: (leaders: number[]) => boolean,
): Promise<true> {
  const ask = async (): Promise<true | string> => {
    const leaders = await leadersOf(client)
    return fits(leaders) || `the leaders are ${leaders.join(' ')}`
  }
  return eventually(what, ask, patiently)
}

function awaitHealth(client: SchedulerClient, wanted: RegExp): Promise<true> {
  const ask = async (): Promise<true | string> => {
    const { health, warnings } = await client.call('GetClusterStatus', {})
    const status = [health, ...warnings].join('\n')
    return wanted.test(status) || status
  }
  return eventually(`the status matches ${wanted}`, ask, patiently)
}

async function createTasks(client: SchedulerClient, prefix: string, bytes = 10): Promise<void> {
  const ids = Array.from({ length: 30 }, (_, i) => `${prefix}-${i}`)
  const task = { worker: {}, payload: randomBytes(bytes) }
  await Promise.all(ids.map((taskId) => client.createTask({ ...task, taskId })))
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

test('one node reports the measurements of all, and lists the shards in pages', async (t) => {
  const { client } = await joinCluster(t, options)
  await awaitLeaders(
    client,
    'each node leads a shard',
    (all) => all.slice(1).map(String).sort().join() === '1,2,3',
  )
  await awaitHealth(client, /HEALTH_OK/)
  const { nodes } = await client.call('ListNodes', {})
  assert.ok(nodes.every(({ fsyncP99 }) => fsyncP99 !== null))
  assert.equal(nodes.filter(({ roundTrip }) => roundTrip !== null).length, 2)
  const { shards: all } = await client.call('ListShards', {})
  for (const { shardId, leaderNodeId, replicas } of all) {
    for (const { nodeId, lastContactTime } of replicas) {
      const isLeader = nodeId === leaderNodeId
      assert.equal(lastContactTime === null, isLeader, `node ${nodeId} of shard ${shardId}`)
    }
  }
  await assert.rejects(client.call('GetNode', { nodeId: 9 }), /there is no node 9/)
  await assert.rejects(client.call('GetShard', { shardId: 9 }), /shard_id: must be 0 .* to 3/)
  const page = await client.call('ListShards', { pageSize: 3 })
  const rest = await client.call('ListShards', { pageSize: 3, pageToken: page.nextPageToken })
  assert.deepEqual(
    [...page.shards, ...rest.shards].map(({ shardId }) => shardId),
    [0, 1, 2, 3],
  )
})

// If this broke, every upgrade would repeat deliveries, or end tasks that may be tried only once.
test('moving leaders, draining and restarting nodes lose and repeat no attempt', async (t) => {
  const fixture = await joinCluster(t, {
    ...options,
    receiver: { respond: ({ taskId }) => ({ delayMs: taskId === 'long' ? 9_000 : 500 }) },
  })
  const { cluster, client, receiver } = fixture
  // With a single attempt, a task fails if a stopping node uses that attempt up without sending it.
  const task = { webhook: receiver.url, retry: { maxAttempts: 1 } }
  const load = startLoad(t, fixture, {
    task: (_, at) => ({ ...task, deliveryGuarantee: at % 2 ? 'AT_LEAST_ONCE' : 'AT_MOST_ONCE' }),
  })
  // Leaderships are balanced every two seconds, and this many tasks take longer.
  const awaitBalancing = (): Promise<void> => load.awaitMore(15)

  await t.test('a leadership stays where an operator has moved it', async () => {
    const first = (await client.call('GetShard', { shardId: 1 })).shard
    const target = first?.leaderNodeId === 2 ? 3 : 2
    const moved = await client.call('TransferLeader', { shardId: 1, targetNodeId: target })
    assert.equal(moved.shard?.leaderNodeId, target)
    await awaitBalancing()
    // An election may move the leadership away, but it must be handed back.
    await awaitLeaders(client, 'the target leads', (leaders) => leaders[1] === target)
  })

  await t.test(
    'a drained node leads nothing, even after a restart, until it is undrained',
    async () => {
      const { operation } = await client.call('DrainNode', { nodeId: 3, reason: 'a new disk' })
      await awaitOperationSuccess(client, operation?.operationId)
      assert.ok(!(await leadersOf(client)).includes(3), 'it leads nothing')
      const shown = (await client.call('GetNode', { nodeId: 3 })).node
      assert.equal(shown?.state, 'NODE_STATE_DRAINED')
      assert.match(shown?.warnings.join() ?? '', /a new disk/)
      await assert.rejects(
        client.call('TransferLeader', { shardId: 2, targetNodeId: 3 }),
        /node 3 can not lead shard 2: it is drained/,
      )
      assert.equal(await cluster.process(3).stop(), 0)
      await awaitHealth(client, /HEALTH_DEGRADED/)
      await cluster.restart(3)
      await awaitBalancing()
      assert.ok(!(await leadersOf(client)).includes(3), 'it still leads nothing')
      await client.call('UndrainNode', { nodeId: 3 })
      await awaitLeaders(client, 'node 3 leads again', (leaders) => leaders.includes(3))
    },
  )

  await t.test('a stopping leader finishes an attempt that outlasts its session', async () => {
    await client.createTask({ ...task, taskId: 'long' })
    await receiver.waitFor(({ taskId }) => taskId === 'long')
    const { inFlightAttempt } = await client.getTask('long')
    const node = cluster.process(Number(inFlightAttempt?.executor.replace('node/', '')))
    assert.equal(await node.stop(), 0)
    const attempts = await client.listAttempts('long')
    assert.deepEqual(
      attempts.map((one) => [one.outcome, one.lateSuccessTime]),
      [['SUCCEEDED', undefined]],
    )
  })

  assert.deepEqual([...(await load.finish()).repeated.keys()], [])
})

test('a dead node is reported, and catches up by a snapshot after a compaction', async (t) => {
  const { cluster, client } = await joinCluster(t, options)
  const countLosses = (): number => cluster.process(1).count('peerLost', ({ peer }) => peer === 3)
  await awaitHealth(client, /HEALTH_OK/)
  const before = countLosses()
  await cluster.process(3).kill()
  await awaitHealth(client, /HEALTH_DEGRADED.*^node 3 [^\n]*does not answer/ms)
  const unhealthy = await client.call('ListShards', { onlyUnhealthy: true })
  assert.equal(unhealthy.shards.length, shards + 1)
  // A leader keeps the last MiB of its log in memory, and more for a follower that seems alive.
  await eventually('node 3 is given up', async () => countLosses() > before || 'not yet')
  await createTasks(client, 'missed', 240_000)
  for (const nodeId of [1, 2]) await client.call('CompactShard', { shardId: 1, nodeId })
  await cluster.restart(3)
  await createTasks(client, 'before')
  await awaitEqualReplicas(client)

  await t.test('the compacted logs and the snapshot survive a crash of all nodes', async () => {
    const { compactedIndex } = await client.call('CompactShard', { shardId: 1, nodeId: 0 })
    assert.ok(Number(compactedIndex) > 0)
    await createTasks(client, 'behind')
    await cluster.killAll()
    let holders = 0
    for (const process of cluster.processes) {
      const { start, end } = await logOf(process)
      assert.ok(start >= Number(compactedIndex), `node ${process.id}: ${start} < ${compactedIndex}`)
      if (end > start || start > Number(compactedIndex)) holders += 1
    }
    assert.ok(holders >= 2, 'a majority has the entries after the compaction')
    const stored = await readStoredShards(
      join(cluster.process(3).directory, 'data', 'state'),
      shards,
    )
    assert.ok((stored.get(1)?.installedIndex ?? 0) > 0, 'node 3 has installed a snapshot')
    await cluster.start()
    await createTasks(client, 'after')
    assert.equal((await listAll(client)).size, 120)
    await awaitEqualReplicas(client)
  })
})

// If this broke, corruption could go unnoticed until the other replicas are gone.
test('a scrub finds a flipped bit on a follower, and names the node and the file', async (t) => {
  const { cluster, client } = await joinCluster(t, options)
  await createTasks(client, 'some')
  const scrub = async (): Promise<Operation__Output> => {
    const { operation } = await client.call('ScrubShard', { shardId: 1, nodeId: 0 })
    const operationId = operation?.operationId ?? ''
    return await eventually('it ends', async () => {
      const now = (await client.call('WaitOperation', { operationId })).operation
      return now?.state === 'OPERATION_STATE_SUCCEEDED' ? now : String(now?.state)
    })
  }
  // The torn tails that the previous test's crash has left must not count as damage.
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
  await createTasks(client, 'more')
})
