// Tests the planning of replica moves. A failure means that new nodes stay unused, the moves never
// end, or a shard ends up in fewer zones.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { placeShards } from './placement.ts'
import {
  placementAfterMove,
  nextCorrection,
  nextMove,
  findLeaderChange,
  chooseReplacement,
} from './rebalance.ts'
import { emptyTopology, type Topology } from './topology.ts'

const everybody = (): boolean => true

function clusterOf(zones: readonly number[], placement: readonly (readonly number[])[]): Topology {
  const nodes = zones.map((zone, i) => {
    return { id: i + 1, zone: `z${zone}`, client: '', peer: '', admin: '' }
  })
  const replicationFactor = 3
  return { ...emptyTopology, nodes, placement, shards: placement.length, replicationFactor }
}

const zonesOf = (state: Topology, nodes: readonly number[]): number =>
  new Set(nodes.map((id) => state.nodes[id - 1]?.zone)).size

const placed = (state: Topology, raftGroup: number, nodes: readonly number[]): Topology => ({
  ...state,
  placement: state.placement.map((each, at) => (at === raftGroup - 1 ? nodes : each)),
})

test('moves end, and leave every shard in as many zones as there are (TOPOLOGY-12)', async () => {
  const clusters = fc.record({
    zones: fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 3, maxLength: 9 }),
    // The cluster began on the first nodes; the others came later.
    firsts: fc.integer({ min: 3, max: 9 }),
    shards: fc.integer({ min: 1, max: 32 }),
  })
  await fc.assert(
    fc.property(clusters, ({ zones, firsts, shards }) => {
      const began = clusterOf(zones.slice(0, firsts), [])
      let state = clusterOf(zones, placeShards(began.nodes, shards, 3))
      let moves = 0
      for (let move = nextMove(state, everybody); move !== undefined;) {
        moves += 1
        assert.ok(moves <= 3 * shards * 3, 'they end')
        const before = zonesOf(state, state.placement[move.group - 1] ?? [])
        state = placed(state, move.group, placementAfterMove(state, move))
        const after = state.placement[move.group - 1] ?? []
        assert.equal(new Set(after).size, 3)
        assert.ok(zonesOf(state, after) >= before, 'no shard is spread less')
        move = nextMove(state, everybody)
      }
      const possible = Math.min(3, new Set(zones).size)
      for (const nodes of state.placement) assert.equal(zonesOf(state, nodes), possible)
      for (let next = findLeaderChange(state, everybody); next !== undefined;) {
        const { group, node } = next
        const others = (state.placement[group - 1] ?? []).filter((other) => other !== node)
        state = placed(state, group, [node, ...others])
        moves += 1
        assert.ok(moves <= 6 * shards * 3 + 100, 'leaderships come to rest')
        next = findLeaderChange(state, everybody)
      }
    }),
  )
})

test('each shard gets as many replicas as it should have, well spread (TOPOLOGY-12)', async () => {
  const factor = fc.constantFrom(1, 3, 5)
  const clusters = fc.record({
    zones: fc.array(fc.integer({ min: 0, max: 5 }), { minLength: 5, maxLength: 9 }),
    shards: fc.integer({ min: 1, max: 32 }),
    before: factor,
    after: factor,
  })
  await fc.assert(
    fc.property(clusters, ({ zones, shards, before, after }) => {
      const placement = placeShards(clusterOf(zones, []).nodes, shards, before)
      let state: Topology = clusterOf(zones, placement)
      state = { ...state, replicationFactor: after }
      for (let count = 0; ; count += 1) {
        const move = nextCorrection(state, everybody)
        if (move === undefined) break
        assert.ok(count < 4 * shards, 'one replica of one shard at a time, and no more than needed')
        const nodes = placementAfterMove(state, move)
        const difference = nodes.length - (state.placement[move.group - 1] ?? []).length
        assert.equal(Math.abs(difference), 1)
        state = placed(state, move.group, nodes)
      }
      const possible = Math.min(after, new Set(zones).size)
      for (const nodes of state.placement) {
        assert.equal(new Set(nodes).size, after)
        assert.equal(zonesOf(state, nodes), possible)
      }
    }),
  )
})

test('an excess replica is removed from a down node first, from the leader last', () => {
  const state = { ...clusterOf([0, 1, 2, 3, 4], [[2, 1, 3, 4, 5]]), replicationFactor: 3 }
  const move = nextCorrection(state, (node) => node !== 2)
  assert.deepEqual([move?.from, move?.to], [2, 0])
  assert.notEqual(nextCorrection(state, everybody)?.from, 2)
  assert.equal(
    nextCorrection(state, everybody, () => true),
    undefined,
    'it is busy',
  )
})

test('a fourth node in a zone of its own gets its share', () => {
  let state: Topology = clusterOf([0, 1, 2, 3], placeShards(clusterOf([0, 1, 2], []).nodes, 16, 3))
  for (let move = nextMove(state, everybody); move !== undefined;) {
    state = placed(state, move.group, placementAfterMove(state, move))
    move = nextMove(state, everybody)
  }
  const counts = [1, 2, 3, 4].map((id) => state.placement.filter((p) => p.includes(id)).length)
  assert.deepEqual(counts, [12, 12, 12, 12])
})

test('a replacement goes to a zone without a replica', () => {
  const state = clusterOf([0, 1, 2, 2, 0], [[1, 2, 3]])
  assert.equal(chooseReplacement(state, { group: 1, from: 3 }, everybody), 4)
  assert.equal(chooseReplacement(state, { group: 1, from: 1 }, everybody), 5)
  assert.equal(
    chooseReplacement(state, { group: 1, from: 1 }, (id) => id < 4),
    undefined,
  )
})
