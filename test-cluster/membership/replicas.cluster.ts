// Raises a cluster from one replica per shard to three, and checks that it then survives the loss
// of a node.

import assert from 'node:assert/strict'
import test from 'node:test'
import { eventually, retryWhileRefused, startFixture, within } from '../rig/cluster-fixture.ts'
import { checkDeliveries } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import { listReplicaNodes, awaitOperationSuccess } from '../checkers/placement-check.ts'
import { checkTasksEnded } from '../checkers/records-check.ts'

const shards = 3

// If this broke, a cluster that began small could never become safe, or would lose tasks on the
// way.
test('one replica of each shard becomes three, and one again', { timeout: 170_000 }, async (t) => {
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { shards, replicationFactor: 1 },
  })
  const load = new Load({
    client,
    prefix: 'f',
    count: 100_000,
    perSecond: 100,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    dueInMs: (position) => 200 + ((position * 7_919) % 3_000),
  })
  const running = load.run()
  await within(30_000, 'some tasks are there', load.awaitAcknowledged(200))
  assert.deepEqual((await listReplicaNodes(client)).slice(1), ['1', '2', '3'])

  const change = (replicationFactor: number, dryRun = false) =>
    client.call('ChangeReplicationFactor', { replicationFactor, dryRun, maxParallel: 2 })
  await assert.rejects(change(5), /5 replicas need as many nodes, and 3 can take some: add nodes/)
  await assert.rejects(client.call('RemoveReplica', { shardId: 1, nodeId: 1 }), /no other replica/)
  const { moves } = await change(3, true)
  assert.equal(moves.filter(({ leadership }) => !leadership).length, 2 * shards)
  await awaitOperationSuccess(client, (await change(3)).operation?.operationId)
  assert.deepEqual(await listReplicaNodes(client), Array(shards + 1).fill('1 2 3'))

  // Killing node 2 costs each shard either its original replica or an added one.
  const before = load.acknowledged.size
  await cluster.process(2).kill()
  await within(60_000, 'the load goes on', load.awaitAcknowledged(before + 200))
  const without = client.call('RemoveReplica', { shardId: 1, nodeId: 3 })
  await assert.rejects(without, /without node 3 shard 1 has no majority \(1 of 2 other replicas/)
  await within(60_000, 'a node is back', cluster.restart(2))

  const { shard } = await retryWhileRefused(/has no majority/, () =>
    client.call('RemoveReplica', { shardId: 1, nodeId: 3 }),
  )
  assert.deepEqual(
    shard?.replicas.map(({ nodeId }) => nodeId),
    [1, 2],
  )
  const added = await client.call('AddReplica', { shardId: 1, nodeId: 3 })
  await awaitOperationSuccess(client, added.operation?.operationId)
  await awaitOperationSuccess(client, (await change(1)).operation?.operationId)
  const alone = (await listReplicaNodes(client)).slice(1)
  assert.deepEqual([...alone].sort(), ['1', '2', '3'])
  load.stop()
  await within(60_000, 'all is registered', running)
  assert.equal(load.errors.length, 0, String(load.errors[0]?.message))
  await eventually('every task is at its end', () => checkTasksEnded(client, load.acknowledged))
  const report = checkDeliveries(load.acknowledged, receiver.arrivals)
  assert.deepEqual([...report.missing, ...report.faults, ...report.strangers], [])
})
