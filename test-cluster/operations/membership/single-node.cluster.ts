// Tests the drain and the graceful stop of a node that has no peer to hand its work to.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import test from 'node:test'
import { eventually, startFixture } from '#test-cluster/rig/cluster-fixture'

test('the only node refuses a drain, and answers calls until its stop times out', async (t) => {
  const { cluster, client } = await startFixture(t, {
    cluster: { nodes: 1, timing: { stopTimeoutMs: 5_000 } },
  })
  await assert.rejects(client.call('DrainNode', { nodeId: 1 }), /is the only one.*just stop it/)
  assert.equal((await client.call('GetNode', { nodeId: 1 })).node?.state, 'NODE_STATE_ACTIVE')

  const open = new Map<string | undefined, ServerResponse>()
  const server = createServer((request, response) => open.set(request.url, response))
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const create = (taskId: string) =>
    client.createTask({ taskId, webhook: `${url}/${taskId}`, deliveryGuarantee: 'AT_MOST_ONCE' })
  await Promise.all([create('answered'), create('hanging')])
  await eventually('both attempts run', async () => open.size === 2 || `${open.size} run`)

  const node = cluster.process(1)
  const stopped = node.stop()
  assert.equal((await node.event('stopping'))['attempts'], 2)
  assert.equal((await fetch(`http://${cluster.nodes[0]?.admin}/readyz`)).status, 503)
  await create('later')
  open.get('/answered')?.end()
  assert.equal(await stopped, 0)
  assert.equal(open.has('/later'), false)

  await cluster.restart(1)
  assert.equal((await client.getTask('answered')).state, 'COMPLETED')
  assert.equal((await client.getTask('hanging')).endReason, 'OUTCOME_UNKNOWN')
  await eventually('the later task starts', async () => open.has('/later') || 'it has not')
})
