// Whether what this node loses can be made anew from what others have.
// Owns: the answer, as far as disk, directory and configuration know.  Does not: rebuild.

import type { GroupId, NodeId } from '#base/brand'
import type { NodeConfig } from '#engine/kernel/config'
import type { StateStore } from '#storage'
import { storedTopology } from '../metadata/metadata-machine.ts'
import { metadataGroupId, type Topology } from '../metadata/topology.ts'

/** An empty disk can be filled by the others, as far as its configuration knows. */
export function canBeginAnew({ node, cluster }: NodeConfig): boolean {
  return cluster.replicationFactor > 1 || node.joinToken !== undefined
}

/** Somebody else has a replica of the group. `state`: of the directory, when it runs. */
export function isElsewhere(
  group: GroupId,
  known: {
    readonly state: Topology | undefined
    readonly store: Pick<StateStore, 'get'>
    readonly config: NodeConfig
  },
): boolean {
  const state = known.state ?? storedTopology(known.store)
  if (state === undefined || state.clusterName === '') return canBeginAnew(known.config)
  const self = known.config.node.id as NodeId
  const isDirectory = group === metadataGroupId
  const nodes = isDirectory ? state.nodes.map(({ id }) => id) : (state.placement[group - 1] ?? [])
  return nodes.some((node) => node !== self)
}
