// What the leader of the directory needs for what it does for the whole cluster beside deciding:
// operations, keeping what has ended within its bounds, telling of nodes that are missed.
// Owns: putting their parts together.  Does not: run them (cluster/metadata/metadata-group.ts).

import type { NodeId } from '#base/brand'
import { operationSteps } from '#engine/api/operation-steps'
import { ResourceView } from '#engine/catalog/resource-view'
import { reportedGroupStatus } from '#engine/cluster/group-status'
import { commandLevel } from '#engine/cluster/metadata/feature-levels'
import type { MetadataGroupOptions } from '#engine/cluster/metadata/metadata-group'
import type { SchedNode } from './node.ts'

type DirectoryWork = Pick<
  MetadataGroupOptions,
  | 'cluster'
  | 'allowNetworks'
  | 'clock'
  | 'steps'
  | 'self'
  | 'router'
  | 'isAlive'
  | 'clockOffsetMs'
  | 'reportedGroupStatus'
  | 'levelOf'
  | 'warn'
>

export function directoryWork(node: SchedNode): DirectoryWork {
  const { router, cluster, doors, quorumBoundedClock } = node
  const { random } = doors
  const shardCount = (): number => node.topology.shards
  return {
    steps: (door) =>
      operationSteps({
        ...{ router, random, shardCount, door, view: new ResourceView(door), cluster },
        clock: quorumBoundedClock,
        topology: () => node.topology,
        isAlive: (other) => node.isAlive(other),
        propose: (command, timeoutMs) => door.propose(command, timeoutMs),
      }),
    cluster: node.config.cluster,
    allowNetworks: node.config.webhook.allowNetworks,
    clock: node.clock,
    warn: (message, fields) => node.warn(message, fields),
    self: node.self,
    router,
    isAlive: (other) => other === node.self || node.isAlive(other as NodeId),
    reportedGroupStatus: (nodes) => reportedGroupStatus(cluster, nodes),
    levelOf: (other) =>
      other === node.self ? commandLevel : node.peers.get(other as NodeId)?.commandLevel,
    clockOffsetMs: (other) => node.clocks.peers().find((peer) => peer.node === other)?.offsetMs,
  }
}
