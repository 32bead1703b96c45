// If this breaks, a pod that comes back under another address cannot be called for half a minute.

import assert from 'node:assert/strict'
import { promises as dns } from 'node:dns'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js'
import { peerChannelOptions } from '#engine/cluster/transport/wire'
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
