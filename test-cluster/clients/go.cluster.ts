// Tests the Go client against real nodes. A failure means that the Go client loses or repeats work
// when the cluster has a fault, or one of its calls no longer fits the API.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { makeCa, makeClientCertificate, makeNodeCertificate } from '#engine'
import { runConformance } from '../conformance/suite.ts'
import { clusterFor } from '../rig/cluster-fixture.ts'
import { goFor, writeTestServerScript } from '../servers/go.ts'
import { startPostgres } from '../servers/postgresql.ts'
import { serverFor } from '../servers/server-for.ts'
import { buildGoDriver, writePostgresWorkspace } from './drivers.ts'

const module = join(import.meta.dirname, '../../clients/go')
const scratch = mkdtempSync(join(tmpdir(), 'schedd-go-'))
after(() => rmSync(scratch, { recursive: true }))

/**
 * Asserts from the verbose output that no Go test skipped itself, for example for lack of a server.
 */
function assertAllRan(output: string): void {
  assert.match(output, /--- PASS/)
  assert.doesNotMatch(output, /--- SKIP/)
}

test('gofmt and go vet find nothing, and only the standard library is used', async (t) => {
  const go = await goFor(t)
  if (go === undefined) return
  assert.equal(await go.run('gofmt -s -l .; go vet ./...', module), '')
  assert.equal(await go.run('go list -m all', module), 'schedd.invalid/schedd.git/clients/go\n')
})

test('go test passes, against a node with mutual TLS and API keys', async (t) => {
  const go = await goFor(t)
  if (go === undefined) return
  const validity = { cluster: 'local', days: 30 }
  const { certificateFile: authorityFile } = makeCa(scratch, validity)
  const client = makeClientCertificate(scratch, { name: 'go', days: validity.days })
  const ofNode = makeNodeCertificate(scratch, { ...validity, node: 1, hosts: ['127.0.0.1'] })
  const [key, rootKeyFile] = ['root'.repeat(10), join(scratch, 'root.key')]
  writeFileSync(rootKeyFile, key, { mode: 0o600 })
  const tls = () => ({ ...ofNode, authorityFile, clients: 'certified' }) // released name
  const cluster = await clusterFor(t, { nodes: 1, shards: 2, tls, access: { rootKeyFile } })
  await cluster.start()
  const output = await go.run(
    'go test -count=1 -v ./schedd ./webhook ./internal/protojson ./internal/strictjson',
    module,
    {
      SCHEDD_TEST_ENDPOINT: `https://${cluster.nodes[0]?.admin}`,
      SCHEDD_TEST_KEY: key,
      SCHEDD_TEST_CA: authorityFile,
      SCHEDD_TEST_CERT: client.certificateFile,
      SCHEDD_TEST_CERT_KEY: client.keyFile,
    },
  )
  assertAllRan(output)
})

test('the PostgreSQL store works with a real server and driver', async (t) => {
  const go = await goFor(t)
  const GOWORK = go && (await writePostgresWorkspace(t))
  if (go === undefined || GOWORK === undefined) return
  const server = await serverFor(t, startPostgres)
  if (server === undefined) return
  const folder = join(module, 'internal/pgtest')
  const SCHEDD_TEST_POSTGRES = `postgres://postgres@127.0.0.1:${server.port}/?sslmode=disable`
  const script = 'go test -vet=all -count=1 -v .'
  const env = { GOWORK, SCHEDD_TEST_POSTGRES, SCHEDD_TESTING_BIN: writeTestServerScript(scratch) }
  assertAllRan(await go.run(script, folder, env))
})

test('the Go client passes the conformance suite', async (t) => {
  const driver = await buildGoDriver(t)
  if (driver !== undefined) await runConformance(t, driver)
})
