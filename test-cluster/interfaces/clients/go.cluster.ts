// Runs the Go client's own tests, with the node, the test kit and the database that they need.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  makeCa,
  makeClientCertificate,
  makeNodeCertificate,
} from '#engine/cluster/tls/make-certificates'
import { firstSeed } from '#seeds'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'
import { goFor } from '#test-cluster/rig/servers/go'
import { writeTestServer } from '#test-cluster/rig/servers/test-server'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { goModule, writePostgresWorkspace } from './drivers.ts'
import { createScratchFolder } from './programs.ts'

const scratch = createScratchFolder()
const SCHEDD_TESTING_BIN = writeTestServer(scratch)
/** static-checks.cluster.ts runs `go vet`. */
const goTest = 'go test -vet=off -p=1 -count=1 -v ./...'

/**
 * Asserts from the verbose output that no Go test skipped itself, for example for lack of a server.
 */
function assertAllRan(output: string): void {
  assert.match(output, /--- PASS/)
  assert.doesNotMatch(output, /--- SKIP/)
}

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
  const output = await go.run(goTest, goModule, {
    SCHEDD_TESTING_BIN,
    SEED: String(firstSeed),
    SCHEDD_TEST_ENDPOINT: `https://${cluster.nodes[0]?.admin}`,
    SCHEDD_TEST_KEY: key,
    SCHEDD_TEST_CA: authorityFile,
    SCHEDD_TEST_CERT: client.certificateFile,
    SCHEDD_TEST_CERT_KEY: client.keyFile,
  })
  assertAllRan(output)
})

test('the PostgreSQL store works with a real server and driver', async (t) => {
  const go = await goFor(t)
  const workspace = go && (await writePostgresWorkspace(t))
  if (go === undefined || workspace === undefined) return
  const server = await serverFor(t, startPostgres)
  if (server === undefined) return
  const folder = join(goModule, 'internal/pgtest')
  const SCHEDD_TEST_POSTGRES = `postgres://postgres@127.0.0.1:${server.port}/?sslmode=disable`
  const env = { ...workspace, SCHEDD_TEST_POSTGRES, SCHEDD_TESTING_BIN }
  assertAllRan(await go.run(goTest, folder, env))
})
