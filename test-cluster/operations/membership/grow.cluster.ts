// Reshapes one cluster under load: it gets more replicas, a node joins, and another leaves. A
// failure means that a cluster cannot grow, loses tasks on the way, or puts two replicas on one
// machine.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import test from 'node:test'
import { promisify } from 'node:util'
import { ProcessCluster } from '#cli/local-cluster'
import { awaitOperationSuccess, listReplicaNodes } from '#test-cluster/rig/checkers/placement-check'
import { startLoad } from '../faults/background-load.ts'
import {
  eventually,
  retryWhileRefused,
  startFixture,
  within,
} from '#test-cluster/rig/cluster-fixture'

const main = join(import.meta.dirname, '../../../cli/main.ts')
const shards = 3
/** The exit code of a node that was removed from its cluster. */
const removedExit = 77

test('a cluster changes its replicas and nodes while it delivers tasks', async (t) => {
  const fixture = await startFixture(t, {
    cluster: { shards, replicationFactor: 1, machines: ['one', 'two', 'three'] },
    client: { deadlineMs: 60_000 },
  })
  const { cluster, client } = fixture
  const schedctl = async (line: string): Promise<string> => {
    const args = [main, '-e', cluster.endpoints.join(), ...line.split(' ')]
    return (await promisify(execFile)(process.execPath, args)).stdout
  }
  const nodes = async () => (await client.call('ListNodes', {})).nodes
  const change = (replicationFactor: number, dryRun = false) =>
    client.call('ChangeReplicationFactor', { replicationFactor, dryRun, maxParallel: 2 })
  const load = startLoad(t, fixture, { perSecond: 2 })
  await load.awaitMore(5)

  await t.test('one replica of each shard becomes three', async () => {
    assert.deepEqual((await listReplicaNodes(client)).slice(1), ['1', '2', '3'])
    await assert.rejects(change(5), /5 replicas need as many nodes, and 3 can take some: add nodes/)
    await assert.rejects(
      client.call('RemoveReplica', { shardId: 1, nodeId: 1 }),
      /no other replica/,
    )
    const { moves } = await change(3, true)
    assert.equal(moves.filter(({ leadership }) => !leadership).length, 2 * shards)
    await awaitOperationSuccess(client, (await change(3)).operation?.operationId)
    assert.deepEqual(await listReplicaNodes(client), Array(shards + 1).fill('1 2 3'))
  })

  await t.test('a second node joins on the first machine', async () => {
    const place = { zone: 'zone-d', host: 'one' }
    const addresses = await ProcessCluster.freeAddresses()
    const { node, joinToken } = await client.call('AddNode', {
      node: {
        ...place,
        clientAddress: addresses.client,
        peerAddress: addresses.peer,
        adminAddress: addresses.admin,
      },
    })
    assert.equal(node?.nodeId, 4)
    assert.equal(node.state, 'NODE_STATE_JOINING')
    const fourth = cluster.prepareJoiningNode({ id: 4, ...place, ...addresses }, joinToken)
    fourth.start()
    await within(60_000, 'the new node is ready', fourth.event('ready'))
    assert.doesNotMatch(await schedctl('cluster health --wait 1m'), /^! +machines/m)
  })

  await t.test('no request gives a machine a second replica (TOPOLOGY-19)', async () => {
    const taken = /node 4 is on the machine one, which has a replica of shard 1 already/
    await assert.rejects(client.call('AddReplica', { shardId: 1, nodeId: 4 }), taken)
    const move = { shardId: 1, fromNodeId: 3, toNodeId: 4 }
    await assert.rejects(client.call('MoveReplica', move), taken)
    await assert.rejects(client.call('RemoveNode', { nodeId: 3 }), /every other machine has/)
  })

  await t.test('a machine is drained and undrained as a whole', async () => {
    await schedctl('node drain --host one --wait')
    await eventually('the drain', async () => {
      const states = (await nodes()).map(({ state }) => state.replace('NODE_STATE_', '')).join()
      return states === 'DRAINED,ACTIVE,ACTIVE,DRAINED' || states
    })
    assert.match(await schedctl('node undrain --host one'), /node\/1 may.*\nnode\/4 may/)
    await assert.rejects(schedctl('node drain --host on'), /the machines are one, two, three/)
  })

  await t.test('the health check warns of a machine with two replicas of a shard', async () => {
    await client.call('UpdateNode', { node: { nodeId: 3, host: 'one' } })
    await eventually('the warnings', async () => {
      const health = await schedctl('cluster health --wait 1m')
      const lines = /! +machines +the cluster is not safe yet.*\n.*one holds several replicas of 3/
      return lines.test(health) || health
    })
  })

  await t.test('rebalancing gives the new node its share of the replicas', async () => {
    await client.call('UpdateNode', { node: { nodeId: 3, host: 'three' } })
    await client.call('UpdateNode', { node: { nodeId: 4, host: 'four' } })
    // Retry until the node that answers knows about these changes.
    await eventually('something is to move', async () => {
      const { moves } = await client.call('RebalanceCluster', { dryRun: true })
      return moves.length >= shards / 2 || `${moves.length} moves`
    })
    const balancing = await client.call('RebalanceCluster', { maxParallel: 2 })
    await awaitOperationSuccess(client, balancing.operation?.operationId)
    const spread = (await listReplicaNodes(client)).slice(1)
    const held = [1, 2, 3, 4].map((id) => spread.filter((nodes) => nodes.includes(`${id}`)).length)
    assert.ok(Math.max(...held) - Math.min(...held) <= 1, `replicas per node: ${held.join(' ')}`)
  })

  await t.test('a removed node hands over its replicas, exits and cannot return', async () => {
    // The leaving node may lead the metadata group, and so run the operation that removes it.
    const leaving = await client.call('RemoveNode', { nodeId: 1 })
    await awaitOperationSuccess(client, leaving.operation?.operationId)
    assert.deepEqual(await listReplicaNodes(client), Array(shards + 1).fill('2 3 4'))
    const removed = cluster.process(1)
    assert.equal(await within(60_000, 'it ends by itself', removed.ended()), removedExit)
    removed.start()
    assert.equal(await within(60_000, 'it does not start again', removed.ended()), removedExit)
    await assert.rejects(client.call('GetNode', { nodeId: 1 }), /there is no node 1/)
  })

  await t.test('the added replicas keep a majority while a node is down', async () => {
    await cluster.process(2).kill()
    await load.awaitMore()
    const without = client.call('RemoveReplica', { shardId: 1, nodeId: 3 })
    await assert.rejects(without, /without node 3 shard 1 has no majority \(1 of 2 other replicas/)
    await within(60_000, 'a node is back', cluster.restart(2))
  })

  await t.test('a single replica is removed and added again', async () => {
    const { shard } = await retryWhileRefused(/has no majority/, () =>
      client.call('RemoveReplica', { shardId: 1, nodeId: 3 }),
    )
    assert.deepEqual(
      shard?.replicas.map(({ nodeId }) => nodeId),
      [2, 4],
    )
    const added = await client.call('AddReplica', { shardId: 1, nodeId: 3 })
    await awaitOperationSuccess(client, added.operation?.operationId)
  })

  await t.test('three replicas of each shard become one', async () => {
    await awaitOperationSuccess(client, (await change(1)).operation?.operationId)
    const alone = (await listReplicaNodes(client)).slice(1)
    assert.deepEqual([...alone].sort(), ['2', '3', '4'])
  })

  await load.finish()
})
