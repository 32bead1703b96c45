// Adds a node to a running cluster, rebalances replicas onto it, and removes an old node.

import assert from 'node:assert/strict'
import test from 'node:test'
import { clientFor, eventually, startFixture, within } from '../rig/cluster-fixture.ts'
import { ProcessCluster } from '#cli/local-cluster'
import { checkDeliveries } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import { listReplicaNodes, awaitOperationSuccess } from '../checkers/placement-check.ts'
import { checkTasksEnded } from '../checkers/records-check.ts'

const shards = 6
/** The exit code of a node that was removed from its cluster. */
const removedExit = 77

// If this broke, a cluster could never be given more machines, or would lose tasks when it gets
// them.
test('a node joins, takes replicas, and another one leaves', { timeout: 170_000 }, async (t) => {
  const { cluster, client, receiver } = await startFixture(t, { cluster: { shards } })
  const load = new Load({
    client,
    prefix: 'g',
    count: 100_000,
    perSecond: 100,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    dueInMs: (position) => 200 + ((position * 7_919) % 5_000),
  })
  const running = load.run()
  await within(30_000, 'some tasks are there', load.awaitAcknowledged(300))

  const addresses = await ProcessCluster.freeAddresses()
  const { node, joinToken } = await client.call('AddNode', {
    node: {
      zone: 'zone-d',
      clientAddress: addresses.client,
      peerAddress: addresses.peer,
      adminAddress: addresses.admin,
    },
  })
  assert.equal(node?.nodeId, 4)
  assert.equal(node.state, 'NODE_STATE_JOINING')
  const fourth = cluster.prepareJoiningNode({ id: 4, zone: 'zone-d', ...addresses }, joinToken)
  fourth.start()
  await within(60_000, 'the new node is ready', fourth.event('ready'))

  // Retry until the node that answers knows about the new node.
  await eventually('something is to move', async () => {
    const { moves } = await client.call('RebalanceCluster', { dryRun: true })
    return moves.length >= shards / 2 || `${moves.length} moves`
  })
  const balancing = await client.call('RebalanceCluster', { maxParallel: 2 })
  await awaitOperationSuccess(client, balancing.operation?.operationId)
  const spread = (await listReplicaNodes(client)).slice(1)
  const held = [1, 2, 3, 4].map((id) => spread.filter((nodes) => nodes.includes(`${id}`)).length)
  assert.ok(Math.max(...held) - Math.min(...held) <= 1, `replicas per node: ${held.join(' ')}`)

  // The leaving node may lead the metadata group, and so run the operation that removes it.
  const leaving = await client.call('RemoveNode', { nodeId: 1 })
  await awaitOperationSuccess(client, leaving.operation?.operationId)
  assert.deepEqual(await listReplicaNodes(client), Array(shards + 1).fill('2 3 4'))
  const removed = cluster.process(1)
  assert.equal(await within(30_000, 'it ends by itself', removed.ended()), removedExit)
  removed.start()
  assert.equal(await within(30_000, 'it does not start again', removed.ended()), removedExit)
  const others = clientFor(t, cluster, { endpoints: cluster.endpoints.slice(1) })
  await assert.rejects(others.call('GetNode', { nodeId: 1 }), /there is no node 1/)

  // Without node 2, a majority depends on the new node.
  const before = load.acknowledged.size
  await cluster.process(2).kill()
  await within(60_000, 'the load goes on', load.awaitAcknowledged(before + 300))
  await within(60_000, 'a node is back', cluster.restart(2))
  load.stop()
  await within(60_000, 'all is registered', running)
  assert.equal(load.errors.length, 0, String(load.errors[0]?.message))
  await eventually('every task is at its end', () => checkTasksEnded(others, load.acknowledged))
  const report = checkDeliveries(load.acknowledged, receiver.arrivals)
  assert.deepEqual([...report.missing, ...report.faults, ...report.strangers], [])
})
