// Tests requests through a proxy that speaks TLS. A failure means that backups and alerts cannot
// leave through it, or that they would trust a server that is not the proxy.
// Run: slow

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { test, type TestContext } from 'node:test'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { createProxyAgent } from './proxy-agent.ts'

/** The proxy answers the request in the tunnel itself. Its certificate names only `certified`. */
async function requestThroughProxy(t: TestContext, certified: string): Promise<number> {
  const folder = temporaryDirectory(t)
  const of = { cluster: 'test', days: 1 }
  const ca = readFileSync(makeCa(folder, of).certificateFile)
  const files = makeNodeCertificate(folder, { ...of, node: 1, hosts: [certified] })
  const tls = { cert: readFileSync(files.certificateFile), key: readFileSync(files.keyFile) }
  const proxy = createServer(tls).on('connect', (_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    socket.once('data', () => socket.end('HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n'))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  t.after(() => proxy.close())
  const uri = `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  const agent = createProxyAgent({ uri, proxyTls: { ca } })
  t.after(() => agent.destroy())
  return (await agent.request({ origin: 'http://127.0.0.1:1', path: '/', method: 'GET' }))
    .statusCode
}

test('a proxy may be given by an IP address, which its certificate must name', async (t) => {
  assert.equal(await requestThroughProxy(t, '127.0.0.1'), 204)
  await assert.rejects(requestThroughProxy(t, 'localhost'), { name: 'SecureProxyConnectionError' })
})
