// Determines the version whose features a cluster may use (TOPOLOGY-18). It is the version of the
// last finalized upgrade, or else the one that created the cluster. Merely running a newer version
// changes nothing, so a rollback needs no preparation.

import { latestLevel, oldestLevel } from '#base/feature-levels'
import { type ClusterVersion, readClusterVersion } from '#engine/catalog/cluster-version'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { isOlder, version } from '#engine/kernel/version'
import type { Topology } from './topology.ts'

export const ownVersion: ClusterVersion = { version, level: latestLevel }

/**
 * The default, because 0.1.0 is the only release that did not record its version in the topology.
 */
const firstRelease: ClusterVersion = { version: '0.1.0', level: oldestLevel }

export function versionInForce(
  { foundedBy }: Pick<Topology, 'foundedBy'>,
  resources: ResourceReader,
): ClusterVersion {
  return readClusterVersion(resources) ?? foundedBy ?? firstRelease
}

/**
 * Returns a refusal message if the node is older than the version in force. Such a node would stop
 * at new log entries, or apply them differently.
 */
export function checkNodeVersion(
  { topology, table }: { readonly topology: Topology; readonly table: ResourceReader },
  node: number,
  itsVersion: string,
): string | undefined {
  const needed = versionInForce(topology, table).version
  if (!isOlder(itsVersion, needed)) return undefined
  return `node ${node} runs ${itsVersion}, but the cluster uses ${needed}: upgrade it`
}
