// Tests that closing a client ends its sockets and loops. A failure means that a program which has
// finished its work never exits.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { test, type TestContext } from 'node:test'
import type { ServerWritableStream } from '@grpc/grpc-js'
import { retryThroughOutages } from './calls/call-retry-state.ts'
import { SchedulerClient } from './index.ts'
import { FakeNode, type FakeNodeOptions } from './testing/fake-node.ts'

async function connect(t: TestContext, options: FakeNodeOptions): Promise<SchedulerClient> {
  const node = await new FakeNode(options).start()
  const client = new SchedulerClient({ endpoints: [node.address], retry: { attemptsMax: 3 } })
  t.after(() => {
    client.close()
    node.stop()
  })
  return client
}

function serveWatch(serve: (call: ServerWritableStream<object, object>) => void): FakeNodeOptions {
  return { createHandler: (method) => (method.endsWith('WatchEvents') ? serve : undefined) }
}

test('closing ends a TLS handshake that a frozen node never answers', async (t) => {
  const frozen = createServer().listen(0, '127.0.0.1')
  t.after(() => frozen.close())
  await once(frozen, 'listening')
  const { port } = frozen.address() as AddressInfo
  const client = new SchedulerClient({ endpoints: [`127.0.0.1:${port}`], tls: {} })
  const refused = assert.rejects(client.getTask('a'))
  const [socket] = (await once(frozen, 'connection')) as [Socket]
  await once(socket, 'data')
  client.close()
  await Promise.all([refused, once(socket, 'close')])
})

test('a call in flight still gets its answer', async (t) => {
  const client: SchedulerClient = await connect(t, {
    answer: async ({ method }) => {
      if (!method.endsWith('GetTask')) return {}
      client.close()
      for (let turn = 0; turn < 10; turn += 1) await new Promise(setImmediate)
      return { task: { taskId: 'a' } }
    },
  })
  assert.equal((await client.call('GetTask', { taskId: 'a' })).task?.taskId, 'a')
})

test('closing ends a wait that outlasts outages', async (t) => {
  const client = await connect(t, {})
  client.close()
  await assert.rejects(
    retryThroughOutages(() => client.getTask('a'), {}),
    { code: 'CLOSED' },
  )
})

test('closing ends a watch', async (t) => {
  const client = await connect(
    t,
    serveWatch((call) => call.write({ resumeToken: 'a' })),
  )
  for await (const _ of client.watchEvents()) client.close()
})

test('a watch backs off if its streams end at once', async (t) => {
  const client = await connect(
    t,
    serveWatch((call) => call.end()),
  )
  await assert.rejects(client.watchEvents().next(), /the stream ended/)
})
