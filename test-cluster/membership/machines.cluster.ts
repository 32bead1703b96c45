// Tests several nodes on one machine. A failure means that two replicas of a shard can be placed on
// one machine, that existing cases go unreported, or that a whole machine cannot be drained.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'

const main = join(import.meta.dirname, '..', '..', 'cli', 'main.ts')

test('four nodes on three machines', async (t) => {
  const machines = ['one', 'one', 'two', 'three']
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 4, shards: 2, machines } })
  const schedctl = async (line: string): Promise<string> => {
    const args = [main, '-e', cluster.endpoints.join(), ...line.split(' ')]
    return (await promisify(execFile)(process.execPath, args)).stdout
  }
  const nodes = async () => (await client.call('ListNodes', {})).nodes
  assert.doesNotMatch(await schedctl('cluster health --wait 1m'), /machines/)

  await t.test('no request gives a machine a second replica (TOPOLOGY-19)', async () => {
    const taken = /node 2 is on the machine one, which has a replica of shard 1 already/
    await assert.rejects(client.call('AddReplica', { shardId: 1, nodeId: 2 }), taken)
    const move = { shardId: 1, fromNodeId: 3, toNodeId: 2 }
    await assert.rejects(client.call('MoveReplica', move), taken)
    await assert.rejects(client.call('RemoveNode', { nodeId: 3 }), /every other machine has/)
  })

  await t.test('a machine is drained and undrained as a whole', async () => {
    await schedctl('node drain --host one --wait')
    await eventually('the drain', async () => {
      const states = (await nodes()).map(({ state }) => state.replace('NODE_STATE_', '')).join()
      return states === 'DRAINED,DRAINED,ACTIVE,ACTIVE' || states
    })
    assert.match(await schedctl('node undrain --host one'), /node\/1 may.*\nnode\/2 may/)
    await assert.rejects(schedctl('node drain --host on'), /the machines are one, two, three/)
  })

  await t.test('a cluster that breaks the rule stays healthy, and is told', async () => {
    await client.call('UpdateNode', { node: { nodeId: 3, host: 'one' } })
    await eventually('the warnings', async () => {
      const health = await schedctl('cluster health --wait 1m')
      const lines = /! +machines +the cluster is not safe yet.*\n.*one holds several replicas of 2/
      return lines.test(health) || health
    })
  })
})

test('the only node refuses a drain, and goes on delivering', async (t) => {
  const { client, receiver } = await startFixture(t, { cluster: { nodes: 1, shards: 1 } })
  await assert.rejects(client.call('DrainNode', { nodeId: 1 }), /is the only one.*just stop it/)
  assert.equal((await client.call('GetNode', { nodeId: 1 })).node?.state, 'NODE_STATE_ACTIVE')
  const { taskId } = await client.createTask({ webhook: receiver.url })
  assert.equal((await client.waitTask(taskId, { timeoutMs: 60_000 })).state, 'COMPLETED')
})
