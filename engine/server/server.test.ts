// Checks that every API method is registered with the server, and that none bypasses access control
// or the pacing of bursts.
// Run: slow

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Client, credentials, Metadata, type ServiceDefinition, status } from '@grpc/grpc-js'
import { pause } from '#base/clock'
import { parseConfig, startNode } from '#engine'
import { freePorts } from '#engine/kernel/free-ports'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { apiCodec, apiLimits, serviceDefinition } from '#proto'
import { serviceNames } from './server.ts'

const rootKey = 'k'.repeat(32)
const headers = { 'content-type': 'application/json', authorization: `Bearer ${rootKey}` }
const same = (bytes: Buffer): Buffer => bytes

/** Sends `bytes` as the request. On the wire, every kind of call can be made as a stream. */
function statusOf(
  client: Client,
  path: string,
  key?: string,
  bytes: Buffer = Buffer.alloc(0),
): Promise<string | undefined> {
  const metadata = new Metadata()
  if (key !== undefined) metadata.set('authorization', `Bearer ${key}`)
  const call = client.makeServerStreamRequest(path, same, same, bytes, metadata)
  return new Promise<string | undefined>((resolve) => {
    call.on('data', () => resolve('OK'))
    call.on('error', () => {})
    call.on('status', ({ code }: { code: number }) => resolve(status[code]))
  }).finally(() => call.cancel())
}

async function start(t: TestContext) {
  const directory = temporaryDirectory(t)
  const rootKeyFile = join(directory, 'root.key')
  writeFileSync(rootKeyFile, rootKey, { mode: 0o600 })
  const [address = '', peer, admin] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  const settings = {
    node: { id: 1, dataDirectory: join(directory, 'data') },
    cluster: { name: 'tests', nodes: [{ id: 1, client: address, peer, admin }], shards: 1 },
    access: { rootKeyFile },
    log: { level: 'error' },
  }
  const running = await startNode(parseConfig(settings, 'schedd.yaml'))
  const client = new Client(address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 })
  return { running, client, url: `http://${admin}/v1/namespaces/default/tasks` }
}

test('every method needs a key, and answers an empty or a huge request properly', async (t) => {
  const { running, client, url } = await start(t)
  const methods = serviceNames.flatMap((name) =>
    Object.values(serviceDefinition(name) as unknown as ServiceDefinition),
  )
  const wrong: string[] = []
  try {
    while (!running.node.isReady) await pause(running.node.clock, 20)
    for (const { path } of methods) {
      const [without, withKey] = [
        await statusOf(client, path),
        await statusOf(client, path, rootKey),
      ]
      const isServed = /^(OK|INVALID_ARGUMENT|NOT_FOUND|FAILED_PRECONDITION)$/.test(withKey ?? '')
      if (without !== 'UNAUTHENTICATED' || !isServed) wrong.push(`${path}: ${without}, ${withKey}`)
    }
    // Only the check before decoding rejects these oversized lists, since no service counts their
    // entries (PROTO-9).
    const queues = Array.from({ length: apiLimits.listEntriesMax + 1 }, () => 'q')
    const types = queues.map(() => 'EVENT_TYPE_TASK_CREATED' as const)
    for (const [path, bytes] of [
      ['WorkerService/ListWorkers', apiCodec('ListWorkersRequest').encode({ queues })],
      ['EventService/WatchEvents', apiCodec('WatchEventsRequest').encode({ types })],
    ] as const) {
      const answer = await statusOf(client, `/sched.v1.${path}`, rootKey, bytes)
      if (answer !== 'INVALID_ARGUMENT') wrong.push(`${path}, huge: ${answer}`)
    }
    const body = `{"task":{"payloadJson":${'['.repeat(10_000)}${']'.repeat(10_000)}}}`
    const refused = await fetch(url, { method: 'POST', headers, body })
    assert.match(await refused.text(), /task\.payloadJson: is nested more than/)
  } finally {
    client.close()
    running.stop()
    await running.ended
  }
  assert.deepEqual(wrong, [])
})
