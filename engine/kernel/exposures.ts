// Finds the ports that a configuration exposes to the network without access control or TLS.
// Such a node does not start, unless it says `insecure: true` or is on its way to TLS.

import { isLoopback } from './addresses.ts'
import { ConfigError, type NodeConfig } from './config.ts'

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

/**
 * Whether the node must not start. With a section `tls`, a port is plain only in the modes
 * `accepted` and `preferred`. A cluster passes through them to turn TLS on, so they only warn.
 */
export function isOpenByAccident(config: NodeConfig): boolean {
  return listMissingSections(config).length > 0
}

export function assertNotOpenByAccident(config: NodeConfig): void {
  const missing = listMissingSections(config)
  if (missing.length === 0) return
  const risks = missing.map((section) => `without "${section}", ${riskWithout[section]}`)
  const sections = missing.map((section) => `"${section}"`).join(' and ')
  throw new ConfigError('this node is open to a network', [
    `${risks.join('; ')}. Add ${sections} (docs/operate/security.md), or add the line ` +
      '"insecure: true" if you trust everybody on that network',
  ])
}

const riskWithout = {
  access: 'whoever reaches it may do everything',
  tls: 'its traffic can be read and forged',
} as const

function listMissingSections(config: NodeConfig): (keyof typeof riskWithout)[] {
  const exposures = findExposures(config)
  const isPlain = exposures.some((one) => one !== 'noAccessControl')
  return [
    ...(exposures.includes('noAccessControl') ? (['access'] as const) : []),
    ...(isPlain && config.tls === undefined ? (['tls'] as const) : []),
  ]
}
