// Reconciles the node addresses in the configuration file with those in the replicated topology.
// The topology normally wins, but changing it takes a majority, which nodes that have moved to new
// addresses cannot form. With `cluster.addressesFrom: file` the nodes connect at the file's
// addresses instead, and each then stores its own addresses in the topology.

import type { NodeId } from '#base/brand'
import { type ClusterNode, drainOf, type Topology } from '#engine/cluster/metadata/topology'
import type { PeerAddress } from '#engine/cluster/transport/peer-network'
import type { NodeConfig } from '#engine/kernel/config'
import type { NodeContext } from '../replicas/node-context.ts'

type Cluster = Pick<NodeConfig['cluster'], 'nodes' | 'addressesFrom'>

const ports = ['client', 'peer', 'admin'] as const
const storeTimeoutMs = 5_000

export function toPeerAddresses(nodes: readonly Pick<ClusterNode, 'id' | 'peer'>[]): PeerAddress[] {
  return nodes.map(({ id, peer }) => ({ node: id as NodeId, address: peer }))
}

/** Returns the addresses at which this node contacts its peers. */
export function addressesInUse(cluster: Cluster, stored: readonly PeerAddress[]): PeerAddress[] {
  const preferred = cluster.addressesFrom === 'file' ? toPeerAddresses(cluster.nodes) : []
  return stored.map((peer) => preferred.find(({ node }) => node === peer.node) ?? peer)
}

/** Describes each address in the file that differs from the one in the topology. */
export function listAddressDifferences(
  listed: Cluster['nodes'],
  { nodes }: Pick<Topology, 'nodes'>,
): string[] {
  return listed.flatMap((inFile) => {
    const stored = nodes.find(({ id }) => id === inFile.id) ?? inFile
    return ports
      .filter((port) => stored[port] !== inFile[port])
      .map((port) => `node ${inFile.id} ${port}: ${inFile[port]} here, ${stored[port]} stored`)
  })
}

/**
 * Stores the addresses at which this node listens. Returns false if there was nothing to change.
 */
export async function storeOwnAddresses(node: NodeContext): Promise<boolean> {
  // Refresh first. PutNode replaces the node's whole entry or adds one, so it must be based on the
  // latest topology.
  await node.resources.refresh(storeTimeoutMs)
  const own = node.ownAddress()
  const stored = node.topology.nodes.find(({ id }) => id === node.self)
  if (stored === undefined || drainOf(node.topology, node.self)?.leaves === true) return false
  if (listAddressDifferences([own], node.topology).length === 0) return false
  const moved = { ...stored, client: own.client, peer: own.peer, admin: own.admin }
  await node.resources.propose({ type: 'PutNode', node: moved }, storeTimeoutMs)
  return true
}
