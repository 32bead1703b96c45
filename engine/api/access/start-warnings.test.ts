// Checks that a node warns at startup if a key file is readable by everyone, or if its move to TLS
// is unfinished.

import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseConfig } from '#engine/kernel/config'
import { listStartupWarnings } from './start-warnings.ts'

test('plain ports and publicly readable keys cause warnings at startup', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-start-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const rootKeyFile = join(folder, 'root.key')
  writeFileSync(rootKeyFile, 'x')
  const told = (host: string, more: object = {}): readonly string[] => {
    const own = { id: 1, client: `${host}:1`, peer: `${host}:2`, admin: `${host}:3` }
    const node = { id: 1, dataDirectory: folder }
    const config = parseConfig({ node, cluster: { name: 'a', nodes: [own] }, ...more }, 'a test')
    return listStartupWarnings(config).map(({ message }) => message)
  }
  assert.deepEqual(told('127.0.0.1'), [])
  const plain = 'keys and payloads can cross the network unencrypted'
  const anyPeer = 'whoever reaches the peer port of this node can act as a node'
  const access = { rootKeyFile }
  const tls = { certificateFile: 'node.pem', keyFile: 'node.key', authorityFile: 'authority.pem' }
  chmodSync(rootKeyFile, 0o644)
  assert.deepEqual(told('10.0.0.1', { access, tls }), ['everybody on this machine can read a key'])
  chmodSync(rootKeyFile, 0o640)
  assert.deepEqual(told('10.0.0.1', { access, tls }), [])
  assert.deepEqual(told('10.0.0.1', { insecure: true, tls: { ...tls, peers: 'accepted' } }), [])
  assert.deepEqual(told('10.0.0.1', { access, tls: { ...tls, peers: 'preferred' } }), [anyPeer])
  assert.deepEqual(told('10.0.0.1', { access, tls: { ...tls, clients: 'accepted' } }), [plain])
})
