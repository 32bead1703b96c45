// Checks the placement of replicas on machines, each of which may run several nodes. It refuses a
// move that would give a machine a second replica of a shard (TOPOLOGY-19), and warns if losing one
// machine would stop the cluster or lose data.

import { mayHold } from '#engine/cluster/metadata/placement'
import type { NodeReport } from '#engine/cluster/metadata/node-status'
import {
  hostOf,
  isInMetadataGroup,
  machineCount,
  nodesOfShard,
  safeMachinesMin,
  type Topology,
} from '#engine/cluster/metadata/topology'
import { createFinding, type Finding } from '#proto/findings'
import { replicaUnfitError } from './api-node.ts'

/**
 * Throws if the move would put two replicas of the shard on one machine. `from` is 0 if a replica
 * is added rather than moved.
 */
export function assertMayHold(
  state: Topology,
  { group, from, to }: Readonly<Record<'group' | 'from' | 'to', number>>,
): void {
  const node = state.nodes.find(({ id }) => id === to)
  if (node === undefined || mayHold(node, nodesOfShard(state, group), from)) return
  throw replicaUnfitError(
    `node ${to} is on the machine ${hostOf(node)}, which has a replica of shard ${group} ` +
      'already: choose a node of another machine',
  )
}

export function listPlacementFindings(
  state: Topology,
  reports: ReadonlyMap<number, Pick<NodeReport, 'backup'>>,
): Finding[] {
  // Any node's schedule counts, so that all nodes of a machine give the same answer (HEALTH-3).
  // Failing backups and differing settings are problems of their own.
  const isBackedUp = [...reports.values()].some(({ backup }) => backup?.isScheduled)
  const findings = listPlacementWarnings(state).map((text, at) =>
    createFinding('PLACEMENT', text, { subject: String(at + 1) }),
  )
  const namesakes = findSharedHostNames(state)
  if (namesakes.length > 0) return [...findings, ...namesakes]
  if (!isBackedUp || countMachines(state) > 1) return findings
  // One server with backups is a supported size. A second machine shows that the operator wants
  // redundancy, which two cannot give.
  return findings.slice(1)
}

const countMachines = (state: Topology): number =>
  machineCount(state.nodes.filter(({ id }) => isInMetadataGroup(state, id)))

/**
 * One machine lies in one zone, so nodes of several zones with one host name are probably cloned
 * machines. Invited nodes count too, so that `schedd join` can warn before its node has started.
 */
function findSharedHostNames(state: Topology): Finding[] {
  if (state.replicationFactor === 1 || countMachines(state) >= safeMachinesMin) return []
  return [...Map.groupBy(state.nodes, hostOf)].flatMap(([host, nodes]) => {
    // Two nodes of one zone may really share a machine, so the example renames one of another zone.
    const stranger = nodes.find(({ zone }) => zone !== nodes[0]?.zone)
    if (stranger === undefined) return []
    const ids = nodes.map(({ id }) => id)
    const text =
      `nodes ${ids.join(', ')} share the host name ${host}, so they count as one machine; if ` +
      `they are not, name each machine, as in "schedctl node update ${stranger.id} --host NAME"`
    return createFinding('PLACEMENT', text, { subject: `host/${host}` })
  })
}

function listPlacementWarnings(state: Topology): string[] {
  const machines = countMachines(state)
  const warnings: string[] = []
  if (state.replicationFactor > 1 && machines < safeMachinesMin) {
    warnings.push(
      `the cluster is not safe yet: it has ${machines} of the ${safeMachinesMin} machines that ` +
        'it needs to outlive the loss of one; add machines (docs/operate/scale.md)',
    )
  }
  const shared = state.placement.flatMap((_, position) => {
    const byHost = Map.groupBy(nodesOfShard(state, position + 1), hostOf)
    return [...byHost].flatMap(([host, nodes]) => (nodes.length > 1 ? [host] : []))
  })
  for (const [host, { length }] of Map.groupBy(shared, (each) => each)) {
    const shards = length === 1 ? 'one shard' : `${length} shards`
    const remedy = machines < state.replicationFactor ? 'add machines, then run' : 'run'
    warnings.push(
      `the machine ${host} holds several replicas of ${shards}: ` +
        `${remedy} "schedctl cluster rebalance"`,
    )
  }
  return warnings
}
