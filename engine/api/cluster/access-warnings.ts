// Whether all nodes ask who calls, and by the same root key.
// Owns: what is wrong with it, in words.  Does not: ask anybody (access/).

import { isLoopback } from '#engine/kernel/addresses'

export interface NodeAccess {
  readonly id: number
  /** Where clients and browsers reach it. */
  readonly addresses: readonly string[]
  /** The id of its root key; '' : it lets everybody in; undefined: it did not say. */
  readonly rootKeyId: string | undefined
}

const byHand = 'docs/security.md says how to change it'

export function accessWarnings(nodes: readonly NodeAccess[]): string[] {
  const open = nodes.filter(({ rootKeyId }) => rootKeyId === '')
  const groups = new Map<string, number[]>()
  for (const { id, rootKeyId } of nodes) {
    if (rootKeyId) groups.set(rootKeyId, [...(groups.get(rootKeyId) ?? []), id])
  }
  const warnings: string[] = []
  const isReached = open.some(({ addresses }) => addresses.some((one) => !isLoopback(one)))
  if (groups.size > 0 && open.length > 0) {
    const others = named([...groups.values()].flat())
    const where = named(open.map(({ id }) => id))
    warnings.push(
      `everybody may do everything at ${where}, though not at ${others}: set access there, too`,
    )
  } else if (isReached) {
    warnings.push(`whoever reaches a port of the cluster may do everything: ${byHand}`)
  }
  if (groups.size > 1) {
    const each = [...groups.values()].sort((a, b) => b.length - a.length).map(named)
    warnings.push(`${each.join(' and ')} have different root keys: give all nodes the same file`)
  }
  return warnings
}

function named(ids: readonly number[]): string {
  const sorted = [...ids].sort((a, b) => a - b)
  return `${sorted.length === 1 ? 'node' : 'nodes'} ${sorted.join(', ')}`
}
