// Tests the warnings about nodes' access settings. A failure means that a node without
// authentication goes unnoticed in an otherwise protected cluster.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isLoopback } from '#engine/kernel/addresses'
import { accessWarnings } from './access-warnings.ts'

/** Returns the warnings for nodes with these root key ids. An empty id means no authentication. */
function warned(keys: readonly (string | undefined)[], host = '10.0.0.1'): readonly string[] {
  const addresses = [`${host}:7400`]
  return accessWarnings(keys.map((rootKeyId, at) => ({ id: at + 1, addresses, rootKeyId })))
}

test('nodes that let everybody in, or have another root key, are named', () => {
  assert.deepEqual(warned(['a', 'a', 'a']), [])
  assert.deepEqual(warned(['a', undefined, 'a']), [], 'an older build says nothing')
  const [open, ...others] = warned(['a', '', 'a'])
  assert.match(open ?? '', /^everybody may do everything at node 2, though not at nodes 1, 3/)
  assert.deepEqual(others, [])
  assert.match(warned(['b', 'a', 'a']).join(), /^nodes 2, 3 and node 1 have different root keys/)
  assert.match(warned(['', '']).join(), /^whoever reaches a port/)
  assert.deepEqual(warned(['', ''], '127.0.0.1'), [], 'one machine')
  assert.deepEqual(
    ['localhost:1', '[::1]:1', '127.1.1.1:1', '127.example.com:1', '10.0.0.1:1'].map(isLoopback),
    [true, true, true, false, false],
  )
})

test('a lack of TLS is named, and nothing of a node that is insecure on purpose', () => {
  const node = { id: 1, addresses: ['10.0.0.1:7400'], rootKeyId: 'a' }
  const nodes = [node, { ...node, id: 2, exposures: ['plainClients', 'plainPeers'] as const }]
  assert.match(accessWarnings(nodes).join('\n'), /unencrypted at node 2: .*\n.*as a node at node 2/)
  assert.deepEqual(accessWarnings([{ ...node, rootKeyId: '', exposures: [] }]), [])
})
