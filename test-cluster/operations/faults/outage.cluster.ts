// Checks that an outage shows in the log and to load balancers, and that nodes with intact data
// find each other at new addresses.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { credentials, makeGenericClientConstructor } from '@grpc/grpc-js'
import { service as healthService } from 'grpc-health-check'
import { ProcessCluster } from '#cli/local-cluster'
import { version } from '#engine'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'

test('logs and health checks show when an outage begins and ends', async (t) => {
  const cluster = await clusterFor(t, { shards: 2 })
  await t.test('a node that waits for its peers is alive', () => waitAlone(cluster))
  await cluster.start()
  await t.test('a node without a majority does not serve', () => loseMajority(cluster))
  await t.test('all nodes move to new addresses', (sub) => moveAll(sub, cluster))
})

function answers(cluster: ProcessCluster, path: string, status: number): Promise<true> {
  return eventually(`${status} at ${path}`, async () => {
    const answer = await fetch(`http://${cluster.nodes[0]?.admin}${path}`).catch(String)
    if (typeof answer === 'string') return answer
    const text = await answer.text()
    return answer.status === status || `${answer.status} ${text}`
  })
}

function grpcHealth(cluster: ProcessCluster, service: string): Promise<unknown> {
  const Health = makeGenericClientConstructor(healthService, 'Health')
  const client = new Health(cluster.endpoints[0] ?? '', credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
  })
  return new Promise((resolve) => {
    client['Check']?.({ service }, (error: unknown, answer?: { status: string }) =>
      resolve(error ?? answer?.status),
    )
  }).finally(() => client.close())
}

async function waitAlone(cluster: ProcessCluster): Promise<void> {
  const first = cluster.process(1)
  first.start()
  assert.partialDeepStrictEqual(await first.event('starting'), { version, cluster: 'local' })
  const waiting = await first.event('warning', ({ msg }) => /waits for node 2, 3/.test(String(msg)))
  assert.match(JSON.stringify(waiting['errors']), /ECONNREFUSED/)
  await answers(cluster, '/livez', 200)
  for (const path of ['/readyz', '/servingz', '/v1/caller']) await answers(cluster, path, 503)
}

async function loseMajority(cluster: ProcessCluster): Promise<void> {
  const first = cluster.process(1)
  await answers(cluster, '/caughtupz', 200)
  await Promise.all([2, 3].map((id) => cluster.process(id).kill()))
  const lost = await first.event('peerLost', ({ peer, error }) => {
    return peer === 3 && /ECONNREFUSED/.test(String(error))
  })
  assert.partialDeepStrictEqual(lost, { level: 'warn', address: cluster.nodes[2]?.peer })
  await answers(cluster, '/servingz', 503)
  await first.event('leadersLost', ({ groups }) => String(groups) === '0,1,2')
  await answers(cluster, '/caughtupz', 503)
  await answers(cluster, '/readyz', 200)
  assert.equal(await grpcHealth(cluster, 'serving'), 'NOT_SERVING')
  assert.equal(await grpcHealth(cluster, ''), 'SERVING')

  await cluster.start()
  await first.event('peerBack', ({ peer }) => peer === 3)
  await first.event('leadersBack')
  await answers(cluster, '/servingz', 200)
  assert.equal(await grpcHealth(cluster, 'serving'), 'SERVING')
}

async function moveAll(t: TestContext, cluster: ProcessCluster): Promise<void> {
  const before = clientFor(t, cluster, { deadlineMs: 60_000 })
  await before.createTask({ taskId: 'kept', worker: {} })
  before.close()
  await Promise.all(cluster.processes.map((node) => node.stop()))
  // Each gets the peer address of the next, so a call to a stored address reaches a wrong node.
  const peers = cluster.nodes.map(({ peer }) => peer)
  for (const [at, node] of cluster.nodes.entries()) {
    const peer = peers[(at + 1) % 3] ?? ''
    cluster.nodes[at] = { ...node, ...(await ProcessCluster.freeAddresses()), peer }
  }
  const restartWith = async (addressesFrom: string, ids: readonly number[]): Promise<void> => {
    await cluster.killAll()
    for (const node of cluster.processes) {
      const config = JSON.parse(readFileSync(node.configPath, 'utf8')) as { cluster: object }
      config.cluster = { ...config.cluster, nodes: cluster.nodes, addressesFrom }
      writeFileSync(node.configPath, JSON.stringify(config))
      if (ids.includes(node.id)) node.start()
    }
  }
  const first = cluster.process(1)
  await restartWith('cluster', [1, 2])
  const { differences } = await first.event('addressesDiffer')
  assert.ok(String(differences).includes(`node 2 peer: ${peers[2]} here, ${peers[1]} stored`))
  await first.event('peerLost', ({ peer }) => peer === 3)

  await restartWith('file', [1, 2, 3])
  await Promise.all(cluster.processes.map((node) => node.event('addressesStored')))
  const client = clientFor(t, cluster, { deadlineMs: 60_000 })
  await eventually('the stored addresses', async () => {
    const { nodes } = await client.call('ListNodes', {})
    const stored = nodes.map((one) => [one.clientAddress, one.peerAddress, one.adminAddress]).join()
    return stored === cluster.nodes.map((one) => [one.client, one.peer, one.admin]).join() || stored
  })
  // Stop gracefully, so that each node stores what it has applied.
  await Promise.all(cluster.processes.map((node) => node.stop()))
  await restartWith('cluster', [1, 2])
  await first.event('ready')
  assert.equal((await client.getTask('kept')).taskId, 'kept')
}
