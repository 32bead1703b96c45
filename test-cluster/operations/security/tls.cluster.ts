// Tests the modes of TLS, and how the Node client finds a node from the environment. A failure
// means that a mode admits the wrong clients, that the client does not accept the SCHEDD_ENDPOINTS
// that the other clients do, or that it leaves its user guessing when TLS or the CA is missing.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { makeClientCertificate } from '#engine'
import { application, job, type SchedulerError } from '#sdk'
import { clientFor, clusterFor, startFixture } from '#test-cluster/rig/cluster-fixture'
import { makeCertificates } from './certificates.ts'

test('a node can require a certificate from its clients', async (t) => {
  const { directory, authority, tls: mutual } = makeCertificates(t, 'certified') // released name
  const files = makeClientCertificate(directory, { name: 'alice', days: 1 })
  const certificate = readFileSync(files.certificateFile, 'utf8')
  const tls = { authority, certificate, key: readFileSync(files.keyFile, 'utf8') }
  const options = { cluster: { nodes: 1, tls: mutual }, client: { tls } }
  const { cluster: running, client, receiver } = await startFixture(t, options)
  await client.createTask({ taskId: 'a', delayMs: 0, webhook: { url: receiver.url } })
  assert.equal((await client.waitTask('a')).state, 'COMPLETED')
  const nobody = clientFor(t, running, { tls: { authority }, deadlineMs: 1_000 })
  await assert.rejects(nobody.getTask('a'), (error: SchedulerError) => !error.answered)
})

test('a node can accept clients with and without TLS', async (t) => {
  const { authority, tls } = makeCertificates(t, 'accepted')
  const options = { cluster: { nodes: 1, tls }, client: { tls: { authority } } }
  const { cluster: running, client, receiver } = await startFixture(t, options)
  await client.createTask({ taskId: 'a', delayMs: 0, webhook: { url: receiver.url } })
  assert.equal((await clientFor(t, running).waitTask('a')).state, 'COMPLETED')
  const [node] = running.nodes
  const { status } = await fetch(`http://${node?.admin}/v1/namespaces/default/tasks/a`)
  assert.equal(status, 200)
})

function connect(t: TestContext, endpoints: string, authority = '', deadlineMs = 30_000) {
  Object.assign(process.env, { SCHEDD_ENDPOINTS: endpoints, SCHEDD_AUTHORITY: authority })
  const greet = job('greet', { run: (name: string) => `hello ${name}` })
  const app = application({ name: 'shop', jobs: [greet], client: { deadlineMs } })
  t.after(() => app.close())
  return { app, greet }
}

async function assertRunsJobs({ app, greet }: ReturnType<typeof connect>): Promise<void> {
  await using _ = await app.start({ log() {} })
  assert.equal(await (await greet.enqueue('Ada')).result(), 'hello Ada')
}

async function assertSays(t: TestContext, endpoints: string, message: RegExp, authority = '') {
  const { greet } = connect(t, endpoints, authority, 3_000)
  await assert.rejects(greet.enqueue('Ada'), { message }, endpoints)
}

test('without TLS, the URL of an admin port leads to gRPC, also after a restart', async (t) => {
  const cluster = await clusterFor(t, { nodes: 1 })
  await cluster.start()
  const [admin = '', grpc = ''] = [cluster.nodes[0]?.admin, cluster.endpoints[0]]
  const connected = connect(t, ` http://${admin}/, `)
  await assertRunsJobs(connected)
  await cluster.process(1).kill()
  await assertSays(t, `http://${admin}`, /no answer from http:.*ECONNREFUSED/)
  await cluster.restart(1)
  await assertRunsJobs(connected)

  await assertSays(t, admin, /does not speak gRPC; .*URL/)
  await assertSays(t, `http://${grpc}`, /looks like a gRPC port/)
  await assertSays(t, `https://${admin}`, /does not use TLS: write http:/)
})

test('with TLS, SCHEDD_AUTHORITY names the CA, and each mistake has its message', async (t) => {
  const { directory, authorityFile, tls } = makeCertificates(t)
  const { authorityFile: otherFile } = makeCertificates(t)
  const cluster = await clusterFor(t, { nodes: 1, tls })
  await cluster.start()
  const [admin = '', grpc = ''] = [cluster.nodes[0]?.admin, cluster.endpoints[0]]
  await assertRunsJobs(connect(t, `https://${admin}`, authorityFile))
  await assertRunsJobs(connect(t, grpc, authorityFile))

  const untrusted = /not signed by a CA that this client trusts.*SCHEDD_AUTHORITY/
  await assertSays(t, `https://${admin}`, untrusted)
  await assertSays(t, grpc, untrusted, otherFile)
  for (const plain of [grpc, `http://${admin}`]) {
    await assertSays(t, plain, /If the node uses TLS.*SCHEDD_AUTHORITY/)
  }
  await assertSays(t, `http://${admin}`, /SCHEDD_AUTHORITY: is for TLS/, authorityFile)
  await assertSays(
    t,
    grpc,
    /SCHEDD_AUTHORITY: .*missing cannot be read/,
    join(directory, 'missing'),
  )
  await assertSays(t, grpc, /SCHEDD_AUTHORITY: .* holds no certificate/, import.meta.filename)
  await assertSays(t, `https://${admin},http://${admin}`, /would not use TLS/)
})
