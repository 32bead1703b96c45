// The initial placement of replicas, and the ranking of candidate nodes. Deterministic.
//   TOPOLOGY-1. A shard's replicas are on different nodes, and in different zones if possible.
//   TOPOLOGY-2. Replicas and preferred leaders are spread evenly.

import { assert } from '#base/assert'
import { compareText } from '#base/order'
import type { NodeConfig } from '#engine/kernel/config'
import type { Topology } from './topology.ts'
import { ownVersion } from './version-in-force.ts'

export interface PlacedNode {
  readonly id: number
  readonly zone: string
  /** Absent: a machine of its own. */
  readonly host?: string | undefined
}

export function initialTopology(cluster: NodeConfig['cluster'], createdMs: number): Topology {
  const { name: clusterName, shards, replicationFactor, nodes } = cluster
  const placement = placeShards(nodes, shards, replicationFactor)
  const foundedBy = ownVersion
  return { clusterName, shards, replicationFactor, nodes, placement, createdMs, foundedBy }
}

/** For each shard (index 0 is shard 1) the ids of its nodes; the first is the preferred leader. */
export function placeShards(
  nodes: readonly PlacedNode[],
  shards: number,
  replicationFactor: number,
): number[][] {
  const replicas = Math.min(replicationFactor, nodes.length)
  assert(replicas >= 1, 'a cluster has nodes')
  const held = new Map<number, number>(nodes.map((node) => [node.id, 0]))
  const led = new Map<number, number>(nodes.map((node) => [node.id, 0]))
  const placement: number[][] = []
  for (let shard = 0; shard < shards; shard += 1) {
    const chosen: PlacedNode[] = []
    while (chosen.length < replicas) {
      const candidates = nodes.filter((node) => !chosen.includes(node))
      chosen.push(bestNode(candidates, chosen, held) as PlacedNode)
    }
    chosen.sort((a, b) => (led.get(a.id) ?? 0) - (led.get(b.id) ?? 0) || a.id - b.id)
    const leader = chosen[0] as PlacedNode
    led.set(leader.id, (led.get(leader.id) ?? 0) + 1)
    for (const node of chosen) held.set(node.id, (held.get(node.id) ?? 0) + 1)
    placement.push(chosen.map((node) => node.id))
  }
  return placement
}

/**
 * The best node for a replica besides those on `taken`: the zone, then the machine, with the fewest
 * of them, then the least loaded node.
 */
export function bestNode<Node extends PlacedNode>(
  candidates: readonly Node[],
  taken: readonly PlacedNode[],
  held: ReadonlyMap<number, number>,
): Node | undefined {
  const beside = (node: PlacedNode): { zone: number; host: number } => ({
    zone: taken.filter(({ zone }) => zone === node.zone).length,
    host: taken.filter((other) => hostOf(other) === hostOf(node)).length,
  })
  const ranked = candidates.map((node) => ({ node, ...beside(node), held: held.get(node.id) ?? 0 }))
  ranked.sort(
    (a, b) =>
      a.zone - b.zone ||
      a.host - b.host ||
      a.held - b.held ||
      compareText(a.node.zone, b.node.zone) ||
      a.node.id - b.node.id,
  )
  return ranked[0]?.node
}

export const hostOf = ({ id, host }: PlacedNode): string => host ?? `#${id}`
