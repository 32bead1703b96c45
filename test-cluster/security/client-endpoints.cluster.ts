// Tests how the Node client finds a cluster from the environment. A failure means that it does not
// accept the SCHEDD_ENDPOINTS that the other clients do, or leaves its user guessing when TLS or
// the CA is missing.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { makeCa, makeNodeCertificate } from '#engine'
import { application, job } from '#sdk'
import { clusterFor } from '../rig/cluster-fixture.ts'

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
  const { greet } = connect(t, endpoints, authority, 1_500)
  await assert.rejects(greet.enqueue('Ada'), { message }, endpoints)
}

test('without TLS, the URL of an admin port leads to gRPC, also after a restart', async (t) => {
  const cluster = await clusterFor(t, { nodes: 1, shards: 1 })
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
  const directory = mkdtempSync(join(tmpdir(), 'schedd-tls-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const of = { cluster: 'local', days: 1 }
  const { certificateFile: authorityFile } = makeCa(directory, of)
  const { certificateFile: otherFile } = makeCa(join(directory, 'other'), of)
  const tls = (node: number) => ({
    ...makeNodeCertificate(directory, { ...of, node, hosts: ['127.0.0.1'] }),
    authorityFile,
    clients: 'required',
  })
  const cluster = await clusterFor(t, { nodes: 1, shards: 1, tls })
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
