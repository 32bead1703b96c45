// Warns if nodes run without access control or TLS, or with different root keys.

import { isLoopback } from '#engine/kernel/addresses'
import type { Exposure } from '#engine/kernel/exposures'

export interface NodeAccess {
  readonly id: number
  /** The addresses at which clients and browsers reach the node. */
  readonly addresses: readonly string[]
  /**
   * The fingerprint of the node's root key. It is '' if access control is off, and undefined if the
   * node did not answer.
   */
  readonly rootKeyId: string | undefined
  /** The security risks that the node reports about itself, or undefined if it did not answer. */
  readonly exposures?: readonly Exposure[] | undefined
}

const accessAdvice = 'docs/operate/security.md says how to change it'
const tlsAdvice = 'require TLS (docs/operate/security.md), or set "insecure: true"'
const withoutTls = [
  ['plainClients', 'keys and payloads can cross the network unencrypted'],
  ['plainPeers', 'whoever reaches the peer port can act as a node'],
] as const

export function accessWarnings(nodes: readonly NodeAccess[]): string[] {
  const open = nodes.filter(({ rootKeyId }) => rootKeyId === '')
  const guarded = nodes.filter(({ rootKeyId }) => rootKeyId)
  const groups = Map.groupBy(guarded, ({ rootKeyId }) => rootKeyId)
  const warnings: string[] = []
  const isReached = open.some(
    ({ addresses, exposures }) =>
      exposures?.includes('noAccessControl') ?? addresses.some((one) => !isLoopback(one)),
  )
  if (groups.size > 0 && open.length > 0) {
    const where = `at ${formatNodeList(open)}, though not at ${formatNodeList(guarded)}`
    warnings.push(`everybody may do everything ${where}: set access there, too`)
  } else if (isReached) {
    warnings.push(`whoever reaches a port of the cluster may do everything: ${accessAdvice}`)
  }
  for (const [exposure, risk] of withoutTls) {
    const exposed = nodes.filter(({ exposures }) => exposures?.includes(exposure))
    if (exposed.length > 0) warnings.push(`${risk} at ${formatNodeList(exposed)}: ${tlsAdvice}`)
  }
  if (groups.size > 1) {
    const each = [...groups.values()].sort((a, b) => b.length - a.length).map(formatNodeList)
    warnings.push(`${each.join(' and ')} have different root keys: give all nodes the same file`)
  }
  return warnings
}

function formatNodeList(nodes: readonly NodeAccess[]): string {
  const sorted = nodes.map(({ id }) => id).sort((a, b) => a - b)
  return `${sorted.length === 1 ? 'node' : 'nodes'} ${sorted.join(', ')}`
}
