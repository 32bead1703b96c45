// Computes the initial placement of shard replicas on nodes, and ranks the candidates for a new
// replica. Several nodes may run on one machine (`host`). All functions are deterministic.
//   TOPOLOGY-1. A shard's replicas are on different nodes, and in different zones if possible.
//   TOPOLOGY-2. Replicas and preferred leaders are spread evenly.
//   TOPOLOGY-19. No placement gives a machine a second replica of a shard. Instead the shard has
//       fewer replicas, or waits for a machine that is down.

import { assert } from '#base/assert'
import { compareText } from '#base/order'
import type { NodeConfig } from '#engine/kernel/config'
import { LeaderCounts } from './leader-counts.ts'
import { hostOf, machineCount, type PlacedNode, type Topology } from './topology.ts'
import { ownVersion } from './version-in-force.ts'

export function initialTopology(cluster: NodeConfig['cluster'], createdMs: number): Topology {
  const { name: clusterName, shards, replicationFactor, nodes } = cluster
  const placement = placeShards(nodes, shards, replicationFactor)
  const foundedBy = ownVersion
  return { clusterName, shards, replicationFactor, nodes, placement, createdMs, foundedBy }
}

/** Returns the node ids of each shard, with the preferred leader first. Index 0 is shard 1. */
export function placeShards(
  nodes: readonly PlacedNode[],
  shards: number,
  replicationFactor: number,
): number[][] {
  const replicas = Math.min(replicationFactor, machineCount(nodes))
  assert(replicas >= 1, 'a cluster has nodes')
  const held = new Map<number, number>(nodes.map((node) => [node.id, 0]))
  const led = new LeaderCounts(nodes)
  const placement: number[][] = []
  for (let shard = 0; shard < shards; shard += 1) {
    const chosen: PlacedNode[] = []
    while (chosen.length < replicas) {
      const candidates = nodes.filter((node) => mayHold(node, chosen))
      chosen.push(chooseBestNode(candidates, chosen, held) as PlacedNode)
    }
    chosen.sort((a, b) => led.compare(a.id, b.id) || a.id - b.id)
    const leader = chosen[0] as PlacedNode
    led.add(leader.id, 1)
    for (const node of chosen) held.set(node.id, (held.get(node.id) ?? 0) + 1)
    placement.push(chosen.map((node) => node.id))
  }
  return placement
}

/**
 * Returns whether `node` may get a replica of a shard that is on the nodes `placed`, in place of
 * the replica on node `from` (TOPOLOGY-19). A move within a machine is always allowed, so that a
 * cluster whose machines hold several replicas can still replace its nodes.
 */
export function mayHold(node: PlacedNode, placed: readonly PlacedNode[], from = 0): boolean {
  const neighbours = placed.filter((other) => hostOf(other) === hostOf(node))
  return neighbours.length === 0 || neighbours.some(({ id }) => id === from)
}

/**
 * Chooses the node for another replica of a shard that is on the nodes `taken`. It prefers the
 * machine, and then the zone, with the fewest of the shard's replicas, and then the node with the
 * fewest replicas overall (`held`).
 */
export function chooseBestNode<Node extends PlacedNode>(
  candidates: readonly Node[],
  taken: readonly PlacedNode[],
  held: ReadonlyMap<number, number>,
): Node | undefined {
  const countNeighbours = (node: PlacedNode): { zone: number; host: number } => ({
    zone: taken.filter(({ zone }) => zone === node.zone).length,
    host: taken.filter((other) => hostOf(other) === hostOf(node)).length,
  })
  const ranked = candidates.map((node) => ({
    node,
    ...countNeighbours(node),
    held: held.get(node.id) ?? 0,
  }))
  ranked.sort(
    (a, b) =>
      a.host - b.host ||
      a.zone - b.zone ||
      a.held - b.held ||
      compareText(a.node.zone, b.node.zone) ||
      a.node.id - b.node.id,
  )
  return ranked[0]?.node
}
