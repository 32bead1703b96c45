// Starts the node with TLS and access control that the Python client's tests/live_calls.py needs.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'

/** Writes the node's keys to `scratch`, and returns the variables by which the tests find it. */
export async function startGuardedNode(
  t: TestContext,
  scratch: string,
): Promise<NodeJS.ProcessEnv> {
  const subject = { cluster: 'local', days: 30 }
  const { certificateFile: authorityFile } = makeCa(scratch, subject)
  const own = makeNodeCertificate(scratch, { ...subject, node: 1, hosts: ['127.0.0.1'] })
  const [key, rootKeyFile] = ['root'.repeat(10), join(scratch, 'root.key')]
  writeFileSync(rootKeyFile, key, { mode: 0o600 })
  const tls = () => ({ ...own, authorityFile, clients: 'required' })
  const cluster = await clusterFor(t, { nodes: 1, tls, access: { rootKeyFile } })
  await cluster.start()
  return { ENDPOINT: cluster.nodes[0]?.admin, API_KEY: key, AUTHORITY: authorityFile }
}
