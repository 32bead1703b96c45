// Tests which configurations keep a node from starting. A failure means that a node is open to a
// network by accident, or that a cluster cannot turn TLS on while it runs.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pino } from 'pino'
import { ConfigError, type NodeConfig, parseConfig } from '#engine/kernel/config'
import { reload } from './reload.ts'
import { assertMayStart } from './start-refusals.ts'

const access = { rootKeyFile: 'root.key' }
const tls = { certificateFile: 'node.pem', keyFile: 'node.key', authorityFile: 'authority.pem' }
const [local, reachable] = ['127.0.0.1', '203.0.113.7']

function configAt(host: string, more: object = {}, peerHost: string = host): NodeConfig {
  const own = { id: 1, client: `${host}:1`, peer: `${peerHost}:2`, admin: `${host}:3` }
  const node = { id: 1, dataDirectory: 'data' }
  return parseConfig({ node, cluster: { name: 'a', nodes: [own] }, ...more }, 'a test')
}

/** Returns the sections that the refusal asks for, or undefined if the node may start. */
function findMissing(config: NodeConfig): string | undefined {
  try {
    assertMayStart(config)
    return undefined
  } catch (error) {
    assert.ok(error instanceof ConfigError)
    assert.match(error.message, /"insecure: true"/)
    return /Add (.*) \(docs/.exec(error.message)?.[1] ?? error.message
  }
}

test('a node that is open to a network is refused, and told what it lacks', () => {
  assert.equal(findMissing(configAt(reachable)), '"access" and "tls"')
  assert.equal(findMissing(configAt(reachable, { access })), '"tls"')
  assert.equal(findMissing(configAt(reachable, { tls })), '"access"')
  assert.equal(findMissing(configAt(reachable, { tls: { ...tls, peers: 'accepted' } })), '"access"')
  assert.equal(findMissing(configAt(local, {}, reachable)), '"tls"')
  for (const port of ['client', 'admin']) {
    const config = configAt(local, { [port]: { listenHost: '0.0.0.0' } })
    assert.equal(findMissing(config), '"access" and "tls"')
  }
})

test('a node starts on loopback, if it is insecure on purpose, and on its way to TLS', () => {
  assertMayStart(configAt(local))
  assertMayStart(configAt(local, { tls }, reachable))
  assertMayStart(configAt(reachable, { insecure: true }))
  for (const peers of ['accepted', 'preferred', 'required']) {
    assertMayStart(configAt(reachable, { access, tls: { ...tls, peers, clients: 'accepted' } }))
  }
})

test('a reload never leaves a node with settings that it could not start with', () => {
  const reloadWith = (more: object): NodeConfig => {
    const node = {
      config: configAt(reachable, { insecure: true }),
      reconfigure(config: NodeConfig): void {
        node.config = config
      },
    }
    const written = configAt(reachable, { log: { level: 'debug' }, ...more })
    reload(node, pino({}, { write: () => {} }), () => written)
    assertMayStart(node.config)
    return node.config
  }
  assert.equal(reloadWith({}).log.level, 'info')
  assert.equal(reloadWith({ access, tls }).log.level, 'debug')
})
