// Tests how nodes and clients resolve host names. A failure means that a pod that comes back under
// another address cannot be called for minutes, or a proxy in the environment keeps nodes and
// clients apart.
// Run: slow

import assert from 'node:assert/strict'
import { promises as dns } from 'node:dns'
import { createServer } from 'node:net'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js'
import type { NodeId } from '#base/brand'
import { systemClock } from '#base/clock'
import { insecurePeers } from '#engine/cluster/tls/peer-security'
import { PeerLink, silentMsMax } from '#engine/cluster/transport/peer-link'
import { peerChannelOptions, type WirePing } from '#engine/cluster/transport/wire'
import { proxyServer } from '#engine/delivery/testing/test-servers'
import { hostAndPort } from '#engine/kernel/addresses'
import { SchedulerClient } from '#sdk'

/** Less than the 30 s for which gRPC keeps an address by default. */
const deadlineMs = 25_000

/** The name of a server; its first lookup gives an address where nothing listens. */
async function movedServer(t: TestContext): Promise<string> {
  const server = new Server()
  const bind = promisify(server.bindAsync.bind(server))
  const port = await bind('127.0.0.1:0', ServerCredentials.createInsecure())
  t.after(() => server.forceShutdown())
  const stale = ['127.0.0.2']
  t.mock.method(dns, 'lookup', async () => [{ address: stale.pop() ?? '127.0.0.1', family: 4 }])
  // gRPC would also ask a name server for a service configuration.
  t.mock.method(dns, 'resolveTxt', async () => [])
  return `moved.test:${port}`
}

test('a node finds a peer at its new address', async (t) => {
  const client = new Client(await movedServer(t), credentials.createInsecure(), peerChannelOptions)
  t.after(() => client.close())
  await promisify(client.waitForReady.bind(client))(Date.now() + deadlineMs)
})

test('the SDK finds a node at its new address', async (t) => {
  const client = new SchedulerClient({ endpoints: [await movedServer(t)], deadlineMs })
  t.after(() => client.close())
  await assert.rejects(client.getTask('any'), /does not implement/)
})

const withSecondLoopback = { skip: process.platform === 'darwin' && 'macOS has no 127.0.0.2' }

/** The old address says nothing, like that of a vanished machine. Resolves when it is tried. */
async function silenceOldAddress(t: TestContext, address: string): Promise<void> {
  const silent = createServer().listen(hostAndPort(address).port, '127.0.0.2')
  t.after(() => silent.close())
  await new Promise<void>((resolve) => {
    silent.on('connection', (socket) => {
      t.after(() => socket.on('error', () => {}).destroy())
      resolve()
    })
  })
}

function linkTo(t: TestContext, address: string): PeerLink {
  const [self, node] = [1 as NodeId, 2 as NodeId]
  const peers = { self, node, incarnation: 1, clusterId: 'test', security: insecurePeers }
  const link = new PeerLink({ ...peers, address, clock: systemClock, onLost: () => {} })
  t.after(() => link.close())
  return link
}

const pingOf = (link: PeerLink) => link.ping({} as WirePing, 5_000)

function passTime(t: TestContext, ms: number): void {
  const now = performance.now.bind(performance)
  t.mock.method(performance, 'now', () => now() + ms)
}

test('a node finds a peer whose old address has fallen silent', withSecondLoopback, async (t) => {
  const address = await movedServer(t)
  const tried = silenceOldAddress(t, address)
  const link = linkTo(t, address)
  const first = assert.rejects(pingOf(link))
  await tried
  passTime(t, silentMsMax)
  link.reconnectIfSilent()
  await assert.rejects(pingOf(link), /does not implement/)
  await first
})

test('the SDK finds a node whose old address has fallen silent', withSecondLoopback, async (t) => {
  const address = await movedServer(t)
  const tried = silenceOldAddress(t, address)
  const client = new SchedulerClient({ endpoints: [address], deadlineMs })
  t.after(() => client.close())
  const waiting = assert.rejects(client.cancelTask('any'), /does not implement/)
  await tried
  passTime(t, 10_000)
  await assert.rejects(client.getTask('any'), /does not implement/)
  await waiting
})

test('peers and loopback bypass a proxy, and the SDK names one that is in its way', async (t) => {
  const address = await movedServer(t)
  const proxy = await proxyServer(t)
  t.mock.property(process, 'env', { http_proxy: proxy.url })
  const clientOf = (endpoint: string, deadlineMs: number): SchedulerClient => {
    const client = new SchedulerClient({ endpoints: [endpoint], deadlineMs })
    t.after(() => client.close())
    return client
  }
  const local = address.replace('moved.test', '127.0.0.1')
  await assert.rejects(pingOf(linkTo(t, local)), /does not implement/)
  await assert.rejects(clientOf(local, 5_000).getTask('any'), /does not implement/)
  assert.deepEqual(proxy.asked, [])
  const named = new RegExp(`through the proxy 127.0.0.1:${proxy.port} .*no_proxy`)
  await assert.rejects(clientOf(address, 2_000).getTask('any'), named)
})
