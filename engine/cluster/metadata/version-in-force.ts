// The version whose features a cluster may use (TOPOLOGY-18). It is the finalized one, or the one
// that founded the cluster, so a rollback needs no preparation.

import { type ClusterVersion, clusterVersionOf } from '#engine/catalog/cluster-version'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { isOlder, version } from '#engine/kernel/version'
import { commandLevel, oldestLevel } from './feature-levels.ts'
import type { Topology } from './topology.ts'

export const ownVersion: ClusterVersion = { version, level: commandLevel }

/** The only release that did not record itself as the founder. */
const firstRelease: ClusterVersion = { version: '0.1.0', level: oldestLevel }

export function versionInForce(
  { foundedBy }: Pick<Topology, 'foundedBy'>,
  resources: ResourceReader,
): ClusterVersion {
  return clusterVersionOf(resources) ?? foundedBy ?? firstRelease
}

/** Why a node may not take part: it would stop at new entries, or apply them otherwise. */
export function versionRefusal(
  { topology, table }: { readonly topology: Topology; readonly table: ResourceReader },
  node: number,
  itsVersion: string,
): string | undefined {
  const needed = versionInForce(topology, table).version
  if (!isOlder(itsVersion, needed)) return undefined
  return `node ${node} runs ${itsVersion}, but the cluster uses ${needed}: upgrade it`
}
