// Checks that a failed start closes everything that it opened. Otherwise a process that retries, as
// it does every ten seconds on a full disk, would leak resources.
// Run: slow, own process

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { freePorts } from '#engine/kernel/free-ports'
import { until } from '#engine/testing/solo-raft-group'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { installed, orSkip } from '#test-tools'
import { makeCa, makeNodeCertificate, type NodeConfig, parseConfig, startNode } from './index.ts'

/** Creates the configuration of a single-node cluster with TLS. */
async function createConfig(t: TestContext): Promise<NodeConfig> {
  const directory = temporaryDirectory(t)
  const owner = { cluster: 'tests', days: 30 }
  makeCa(directory, owner)
  const files = makeNodeCertificate(directory, { ...owner, node: 1, hosts: ['127.0.0.1'] })
  const [client, peer, admin] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  return parseConfig(
    {
      node: { id: 1, dataDirectory: join(directory, 'data') },
      cluster: { name: 'tests', nodes: [{ id: 1, client, peer, admin }], shards: 1 },
      tls: { ...files, authorityFile: join(directory, 'authority.pem') },
      log: { level: 'error' },
    },
    'schedd.yaml',
  )
}

/** Lists the timers that keep the process alive, and the number of listeners on stdout. */
function listOpenResources(): readonly string[] {
  const kinds = process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout')
  return [...kinds, `${process.stdout.listenerCount('error')} listeners`].sort()
}

test('a start that is refused closes all that it opened', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const config = await createConfig(t)
  const { dataDirectory } = config.node
  writeFileSync(dataDirectory, '')
  await assert.rejects(startNode(config), /node\.dataDirectory/)
  const before = listOpenResources()
  for (let tries = 0; tries < 3; tries += 1) {
    await assert.rejects(startNode(config), /node\.dataDirectory/)
  }
  assert.deepEqual(listOpenResources(), before)
  assert.ok(!before.includes('Timeout'), 'nor did the first leave a timer')
  rmSync(dataDirectory)

  const { client = '' } = config.cluster.nodes[0] ?? {}
  const taken = createServer().listen(Number(client.split(':')[1]), '127.0.0.1')
  await once(taken, 'listening')
  await assert.rejects(startNode(config), /EADDRINUSE|in use/)
  await once(taken.close(), 'close')
  // The webhook thread reports its stop just before it exits; until then it pipes to stdout.
  // A background call that was waiting for a leader also ends its pause of up to 200 ms.
  await until(() => isDeepStrictEqual(listOpenResources(), before))
})
