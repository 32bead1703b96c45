// Finds the ports that a configuration exposes to the network without access control or TLS, so
// that the node can warn about them. `insecure: true` turns the check off.

import { isLoopback } from './addresses.ts'
import type { NodeConfig } from './config.ts'

/** Nodes report these to each other, so the names are a wire format. */
export type Exposure = 'noAccessControl' | 'plainClients' | 'plainPeers'

export function findExposures(config: NodeConfig): Exposure[] {
  const { access, tls, node, cluster, insecure } = config
  const own = cluster.nodes.find(({ id }) => id === node.id)
  if (insecure || own === undefined) return []
  const isReachable = (['client', 'admin'] as const).some((port) => {
    const { listenHost } = config[port]
    return !isLoopback(listenHost === undefined ? own[port] : `${listenHost}:0`)
  })
  const exposures: Exposure[] = []
  if (isReachable && access === undefined) exposures.push('noAccessControl')
  if (isReachable && (tls?.clients ?? 'accepted') === 'accepted') exposures.push('plainClients')
  if (!isLoopback(own.peer) && tls?.peers !== 'required') exposures.push('plainPeers')
  return exposures
}
