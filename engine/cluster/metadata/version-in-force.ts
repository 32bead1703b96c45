// Determines the version whose features a cluster may use (TOPOLOGY-18). It is the version of the
// last finalized upgrade, or else the one that created the cluster. Merely running a newer version
// changes nothing, so a rollback needs no preparation.

import { latestLevel, minimumLevel, oldestLevel } from '#base/feature-levels'
import { type ClusterVersion, readClusterVersion } from '#engine/catalog/cluster-version'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { isOlder, version } from '#engine/kernel/version'
import type { Topology } from './topology.ts'

export const ownVersion: ClusterVersion = { version, level: latestLevel }

/** The oldest release that this build can share a cluster with. */
export const minimumVersion: ClusterVersion = { version: '0.12.0', level: minimumLevel }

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
 * at new log entries, or apply them differently. A node that is older than `minimumVersion` is
 * refused even before the metadata has been read, since this build does not speak its protocol.
 */
export function checkNodeVersion(
  metadata: { readonly topology: Topology; readonly table: ResourceReader } | undefined,
  node: number,
  itsVersion: string,
): string | undefined {
  const used = metadata && versionInForce(metadata.topology, metadata.table).version
  if (used !== undefined && isOlder(itsVersion, used)) {
    return `node ${node} runs ${itsVersion}, but the cluster uses ${used}: upgrade it`
  }
  if (!isOlder(itsVersion, minimumVersion.version)) return undefined
  return (
    `node ${node} runs ${itsVersion}, and ${version} works only beside ${minimumVersion.version} ` +
    `or later: start ${version} on all nodes, or on none`
  )
}
