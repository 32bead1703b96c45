// Tests how an update is merged into a node. A failure means that it loses an address or its zone.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Violations } from '#engine/kernel/violations'
import { fromJson } from '#proto'
import { mergeNodeUpdate } from './node-input.ts'

const labels = { rack: '1' }
const current = {
  id: 1,
  name: 'n',
  host: 'h',
  zone: 'a',
  client: 'c',
  peer: 'p',
  admin: 'x',
  labels,
}
const addresses = { clientAddress: 'c', peerAddress: 'p', adminAddress: 'x' }
const stored = { name: 'n', host: 'h', zone: 'a', labels, ...addresses }

const merge = (node: Record<string, string>, updateMask = ''): object =>
  mergeNodeUpdate(new Violations(), current, fromJson('UpdateNodeRequest', { node, updateMask }))

test('UPDATE-1: an update of a node changes what it sends, or exactly what its mask names', () => {
  assert.deepEqual(merge({ zone: 'b' }), { ...stored, zone: 'b' })
  assert.deepEqual(merge({ zone: 'b' }, 'name'), { ...stored, name: '' })
})
