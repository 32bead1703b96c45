// Tests a client with the application's own gRPC credentials. A failure means that it cannot reach
// a node by its IP address, or that it would trust a certificate for another host.
// Run: slow

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { credentials, type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import { serviceDefinition } from '#proto'
import { SchedulerClient } from '#sdk'
import { temporaryDirectory } from '#engine/testing/solo-shard'

async function connectByAddress(t: TestContext, certified: string): Promise<SchedulerClient> {
  const folder = temporaryDirectory(t)
  const of = { cluster: 'test', days: 1 }
  const ca = readFileSync(makeCa(folder, of).certificateFile)
  const node = makeNodeCertificate(folder, { ...of, node: 1, hosts: [certified] })
  const pair = {
    cert_chain: readFileSync(node.certificateFile),
    private_key: readFileSync(node.keyFile),
  }
  const GetTask: handleUnaryCall<object, object> = (_, done) =>
    done(null, { task: { taskId: 'a' } })
  const server = new Server()
  server.addService(serviceDefinition('TaskService'), { GetTask })
  t.after(() => server.forceShutdown())
  const bind = promisify(server.bindAsync.bind(server))
  const port = await bind('127.0.0.1:0', ServerCredentials.createSsl(null, [pair]))
  const client = new SchedulerClient({
    endpoints: [`127.0.0.1:${port}`],
    credentials: credentials.createSsl(ca),
  })
  t.after(() => client.close())
  return client
}

test('own credentials reach an IP address, which the certificate must name', async (t) => {
  const trusting = await connectByAddress(t, '127.0.0.1')
  assert.equal((await trusting.call('GetTask', { taskId: 'a' })).task?.taskId, 'a')
  const misled = await connectByAddress(t, 'localhost')
  await assert.rejects(misled.call('GetTask', { taskId: 'a' }, { deadlineMs: 1_000 }))
})
