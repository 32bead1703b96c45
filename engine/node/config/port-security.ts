// Derives each port's TLS settings from the configuration; all share one certificate.

import type { Clock } from '#base/clock'
import { type Issuer, NodeCertificate } from '#engine/cluster/tls/node-certificate'
import { openIssuer, readAuthority } from '#engine/cluster/tls/own-issuer'
import { mutualTlsPeers, type PeerSecurity } from '#engine/cluster/tls/peer-security'
import type { PortSecurity } from '#engine/cluster/tls/secure-port'
import type { NodeConfig } from '#engine/kernel/config'

export interface NodeSecurity {
  /**
   * The TLS settings of the peer port. This and the next two fields are undefined if TLS is off.
   */
  readonly peers: PeerSecurity | undefined
  readonly clients: PortSecurity | undefined
  readonly admin: PortSecurity | undefined
  close(): void
}

interface Environment {
  readonly clock: Clock
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

/** Rejects with a ConfigError for files that can not be used. */
export async function openSecurity(
  config: NodeConfig,
  environment: Environment,
): Promise<NodeSecurity> {
  const { tls } = config
  if (tls?.authorityKeyFile === undefined) return buildNodeSecurity(config, environment)
  return buildNodeSecurity(config, {
    ...environment,
    issuer: await openIssuer(config, tls, environment.clock),
  })
}

/** Throws what `openSecurity` would reject with. */
export function checkSecurity(config: NodeConfig, environment: Environment): void {
  if (config.tls?.authorityKeyFile === undefined) buildNodeSecurity(config, environment).close()
  else readAuthority(config.tls)
}

function buildNodeSecurity(
  config: NodeConfig,
  environment: Environment & { readonly issuer?: Issuer },
): NodeSecurity {
  const { tls, cluster, node } = config
  if (tls === undefined) {
    return { peers: undefined, clients: undefined, admin: undefined, close: () => {} }
  }
  const certificate = new NodeCertificate(
    tls,
    { cluster: cluster.name, node: node.id },
    environment,
  )
  const takesPlain = tls.clients === 'accepted'
  const requiresCertificate = tls.clients === 'certified' // released name
  const common = { certificate, takesPlain, requiresCertificate }
  return {
    peers: mutualTlsPeers(certificate, {
      mode: tls.peers,
      refused: (from) =>
        environment.warn('the peer port refused a certificate that names no node', { from }),
    }),
    clients: { ...common, protocols: ['h2'] },
    admin: { ...common, protocols: ['http/1.1'] },
    close: () => certificate.close(),
  }
}
