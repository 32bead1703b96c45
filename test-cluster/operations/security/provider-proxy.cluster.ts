// Tests a node that reaches its identity provider through the environment's proxy. A failure means
// that nobody can sign in behind such a proxy, or that a node uses one that it was not told to use.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { clientFor, clusterFor } from '#test-cluster/rig/cluster-fixture'

/** Calls a node with a token whose key only the proxy has, and returns the call's error. */
async function callWithToken(t: TestContext, env: Record<string, string>): Promise<string> {
  const folder = temporaryDirectory(t)
  const of = { cluster: 'test', days: 1 }
  const ca = makeCa(folder, of)
  const files = makeNodeCertificate(folder, { ...of, node: 1, hosts: ['127.0.0.1'] })
  const { publicKey, privateKey } = await generateKeyPair('EdDSA')
  const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] })
  const tls = { cert: readFileSync(files.certificateFile), key: readFileSync(files.keyFile) }
  const proxy = createServer(tls).on('connect', (_, socket) => {
    socket.on('error', () => socket.destroy()).write('HTTP/1.1 200 OK\r\n\r\n')
    socket.once('data', () => socket.end(`HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n${keys}`))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  t.after(() => proxy.close())
  const { port } = proxy.address() as AddressInfo
  const rootKeyFile = join(folder, 'root.key')
  writeFileSync(rootKeyFile, randomBytes(32).toString('hex'), { mode: 0o600 })
  // A direct request fails, because that port expects TLS.
  const tokens = { issuer: 'us', audience: 'schedd', keysUrl: `http://127.0.0.1:${port}/keys` }
  const cluster = await clusterFor(t, {
    nodes: 1,
    access: { rootKeyFile, tokens },
    env: {
      http_proxy: `https://127.0.0.1:${port}`,
      no_proxy: '',
      NODE_USE_ENV_PROXY: '',
      NODE_EXTRA_CA_CERTS: ca.certificateFile,
      ...env,
    },
  })
  await cluster.start()
  const apiKey = await new SignJWT({ iss: 'us', aud: 'schedd', sub: 'nobody' })
    .setExpirationTime('1h')
    .setProtectedHeader({ alg: 'EdDSA' })
    .sign(privateKey)
  return await clientFor(t, cluster, { apiKey }).getTask('a').then(String, String)
}

test("a provider's keys come through an https:// proxy that is given by its IP address", async (t) => {
  // The node names the token's subject only after it has verified the token.
  assert.match(await callWithToken(t, { NODE_USE_ENV_PROXY: '1' }), /nobody/)
})

test("Node's flag asks for the proxy just as the variable does", async (t) => {
  assert.match(await callWithToken(t, { NODE_OPTIONS: '--use-env-proxy' }), /nobody/)
})

test("the environment's proxy is not used unless the operator asks for it", async (t) => {
  const overruled = { NODE_USE_ENV_PROXY: '1', NODE_OPTIONS: '--no-use-env-proxy' }
  for (const env of [{}, overruled]) {
    assert.match(await callWithToken(t, env), /signing keys cannot be fetched/)
  }
})
