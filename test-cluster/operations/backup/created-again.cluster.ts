// Restores one backup twice, and creates a lost webhook again each time. A failure means that our
// receiver does its work twice (RECEIVER-15), or that a restore changes what happens to dead letters.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { SchedulerClient } from '#sdk'
import { createReceiver, memoryStore } from '#sdk/receiver'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { awaitOperation, schedctl, startWith } from './operator.ts'

test('a webhook that is created again after each restore of a backup runs once', async (t) => {
  const handled: string[] = []
  const handle = ({ id }: { id: string }) => {
    handled.push(id.replace(/.*\//, ''))
    return { status: id.endsWith('dead') ? 422 : 200 }
  }
  const receiver = createReceiver({ secrets: 'UNSIGNED', store: memoryStore(), handle })
  await using server = createServer(receiver.node).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const webhook = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const send = async (client: SchedulerClient, taskId: string): Promise<void> => {
    await client.createTask({ taskId, webhook })
    const hasEnded = async () => (await client.getTask(taskId)).endTime !== undefined || 'not yet'
    await eventually(`${taskId} ends`, hasEnded)
  }

  const location = temporaryDirectory(t)
  const { cluster, client } = await startWith(t, { nodes: 1, shards: 1 }, { location })
  await send(client, 'dead')
  const { operation } = await client.call('CreateBackup', {})
  assert.equal(await awaitOperation(client, operation?.operationId), '')
  await send(client, 'lost')
  await cluster.killAll()

  for (const round of [1, 2]) {
    const restored = await clusterFor(t, { nodes: 1, shards: 1, name: 'new' })
    const args = ['-d', location, '-c', restored.process(1).configPath]
    const { code, text } = await schedctl(t, 'backup', 'restore', ...args)
    assert.equal(code, 0, text)
    await restored.start()
    const again = clientFor(t, restored, { deadlineMs: 60_000 })
    for (const taskId of ['lost', 'later', `reused-${round}`]) await send(again, taskId)
    await again.deleteTask(`reused-${round}`)
    await send(again, `reused-${round}`)
    const dead = await again.getTask('dead')
    assert.deepEqual([dead.state, dead.expireTime], ['FAILED', undefined])
    await again.cancelTask('dead')
    assert.equal((await again.getTask('dead')).state, 'CANCELLED')
    await restored.killAll()
  }
  const reused = ['reused-1', 'reused-1', 'reused-2', 'reused-2']
  assert.deepEqual(handled, ['dead', 'lost', 'later', ...reused])
})
