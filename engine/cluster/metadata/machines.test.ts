// Tests the placement of replicas when nodes share a machine. A failure means that the loss of one
// machine with several nodes could take a majority with it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { placeShards } from './placement.ts'
import { placementAfterMove, nextMove, chooseReplacement, findLeaderChange } from './rebalance.ts'
import {
  emptyTopology,
  machineCount,
  chooseMetadataMembers,
  nodesOfShard,
  type Topology,
} from './topology.ts'

/** Each letter is a node on the machine of that name. Machines a and b are in one zone. */
function clusterOf(hosts: Iterable<string>, placement: Topology['placement'] = []): Topology {
  const nodes = [...hosts].map((host, i) => {
    return { id: i + 1, zone: host < 'c' ? 'x' : 'y', host, client: '', peer: '', admin: '' }
  })
  return { ...emptyTopology, nodes, placement, replicationFactor: 3 }
}

const anyHost = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f')
const hostLists = fc.array(anyHost, { minLength: 1, maxLength: 12 })
const everybody = (): boolean => true

function rebalanced(start: Topology, check: (state: Topology) => void = () => {}): Topology {
  let state = start
  for (let count = 0; ; count += 1) {
    check(state)
    const move = nextMove(state, everybody)
    if (move === undefined) return state
    assert.ok(count < 200, 'the moves end')
    state = {
      ...state,
      placement: state.placement.with(move.group - 1, placementAfterMove(state, move)),
    }
  }
}

function assertApart(state: Topology): void {
  for (const [position, { length }] of state.placement.entries()) {
    assert.equal(machineCount(nodesOfShard(state, position + 1)), length)
  }
}

test('a cluster is founded and grows without two replicas on a machine (TOPOLOGY-19)', async () => {
  await fc.assert(
    fc.property(hostLists, fc.integer({ min: 1, max: 12 }), (hosts, founders) => {
      const first = placeShards(clusterOf(hosts.slice(0, founders)).nodes, 5, 3)
      const { placement } = rebalanced(clusterOf(hosts, first), assertApart)
      for (const { length } of placement) assert.equal(length, Math.min(3, new Set(hosts).size))
    }),
  )
})

test('a replica on a machine that is down waits for it, or for a new one (TOPOLOGY-19)', () => {
  const lost = { group: 1, from: 5 }
  const isUp = (node: number): boolean => node !== 5 && node !== 6
  assert.equal(chooseReplacement(clusterOf('aabbcc', [[1, 3, 5]]), lost, isUp), undefined)
  assert.equal(chooseReplacement(clusterOf('aabbccd', [[1, 3, 5]]), lost, isUp), 7)
  assert.equal(chooseReplacement(clusterOf('aabbcc', [[1, 3, 5]]), lost, everybody), 6)
})

test('replicas that share a machine can be replaced there, and a rebalance parts them', () => {
  const crowded = [[1, 2, 4]]
  assert.equal(chooseReplacement(clusterOf('aaabb', crowded), { group: 1, from: 2 }, everybody), 3)
  assertApart(rebalanced(clusterOf('aaabbc', crowded)))
})

test('from three machines on, each has at most one vote in the metadata (TOPOLOGY-20)', async () => {
  await fc.assert(
    fc.property(hostLists, (hosts) => {
      const { voters, learners } = chooseMetadataMembers(clusterOf(hosts).nodes)
      assert.equal(new Set([...voters, ...learners]).size, hosts.length)
      const machines = new Set(hosts).size
      if (machines < 3) return
      assert.equal(voters.length, machines < 5 ? 3 : 5)
      assert.equal(new Set(voters.map((id) => hosts[id - 1])).size, voters.length)
    }),
  )
  assert.deepEqual(chooseMetadataMembers(clusterOf('aaa').nodes).voters, [1, 2, 3])
})

function spreadLeaders(state: Topology): Topology {
  const change = findLeaderChange(state, everybody)
  if (change === undefined) return state
  const { group, node } = change
  const others = state.placement[group - 1]?.filter((id) => id !== node) ?? []
  return spreadLeaders({ ...state, placement: state.placement.with(group - 1, [node, ...others]) })
}

test('leaders are spread over machines and nodes, at the founding and after joins', () => {
  for (const [each, shards] of [
    [2, 16],
    [3, 18],
    [4, 16],
    [4, 24],
    [8, 16],
  ] as const) {
    const hosts = ['a', 'b', 'c'].map((host) => host.repeat(each)).join('')
    const founded = placeShards(clusterOf(hosts).nodes, shards, 3)
    let joined: Topology['placement'] = placeShards(clusterOf('a').nodes, shards, 3)
    for (let count = 2; count <= hosts.length; count += 1) {
      joined = spreadLeaders(rebalanced(clusterOf(hosts.slice(0, count), joined))).placement
    }
    for (const placement of [founded, joined]) {
      const countMost = (keyOf: (id: number) => unknown): number => {
        const led = Map.groupBy(placement, ([id = 0]) => keyOf(id))
        return Math.max(...[...led.values()].map(({ length }) => length))
      }
      assert.deepEqual(
        [each, countMost((id) => hosts[id - 1]), countMost((id) => id)],
        [each, Math.ceil(shards / 3), Math.ceil(shards / hosts.length)],
      )
    }
  }
})
