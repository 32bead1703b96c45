// Tests when a rebalance starts automatically. A failure means that a new node stays empty, or that
// an operator's placement is undone.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { emptyTopology } from '#engine/cluster/metadata/topology'
import { hasRoomToGrow } from './auto-rebalance.ts'

/**
 * Each letter of `hosts` is a node on the machine of that name. The digits of each shard are the
 * nodes that hold it.
 */
function grows(hosts: string, shards: readonly number[], down = 0): boolean {
  const nodes = hosts.split('').map((host, i) => {
    return { id: i + 1, zone: 'z', host, client: '', peer: '', admin: '' }
  })
  const placement = shards.map((ids) => String(ids).split('').map(Number))
  const state = { ...emptyTopology, nodes, placement, replicationFactor: 3 }
  return hasRoomToGrow(state, (node) => node !== down)
}

test('a rebalance starts for a missing replica or an empty node, if it can help', () => {
  assert.equal(grows('abc', [123, 12]), true)
  assert.equal(grows('abc', [123, 12], 3), false)
  assert.equal(grows('aa', [1, 2]), false, 'there is no second machine')
  assert.equal(grows('abcc', [123, 123]), true)
  assert.equal(grows('abcc', [123]), false, 'a move would only empty another node')
  assert.equal(grows('abcc', [123, 123, 123, 124]), false, 'an imbalance is left alone')
})
