// Connects a node's own executor to those of its peers, so that they can send for each other.

import type { NodeId } from '#base/brand'
import type { Executor } from '#engine/delivery/attempt'
import { DetourExecutor } from '../dispatch/detours.ts'
import { RelayDesk } from '../dispatch/relay-desk.ts'
import type { NodeParts } from '../replicas/shard-set.ts'

export function createDetours(node: NodeParts, local: Executor): DetourExecutor {
  const { quorumBoundedClock: clock, onFatal } = node
  return new DetourExecutor({
    local,
    clock,
    onFatal,
    cluster: () => node.cluster,
    listPeers: () => listRelayPeers(node),
  })
}

export function createRelayDesk(node: NodeParts, local: Executor): RelayDesk {
  return new RelayDesk({
    local,
    clock: node.clock,
    sessionId: node.sessionId,
    // The allowed hosts and the secrets come from the metadata, so it must have caught up.
    hasRoom: () =>
      node.startedMetadata?.isCurrent === true &&
      !node.isDrained() &&
      node.shards.executing.room > 0,
    onEnd: () => node.shards.dispatch.onSlotFree(),
  })
}

/** Other zones come first, because a zone's nodes usually share their way out. */
function listRelayPeers({ self, topology, peers }: NodeParts): NodeId[] {
  const ownZone = topology.nodes.find(({ id }) => id === self)?.zone
  const candidates = topology.nodes.flatMap(({ id, zone }) => {
    const peer = peers.get(id as NodeId)
    // A peer without vitals is too old to know the calls.
    if (peer?.vitals === undefined || !peers.isAlive(id as NodeId)) return []
    return { id: id as NodeId, rank: 2 * Number(peer.isDraining) + Number(zone === ownZone) }
  })
  return candidates.sort((a, b) => a.rank - b.rank).map(({ id }) => id)
}
