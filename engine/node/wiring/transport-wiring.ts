// Connects the peer transport to the node's parts.

import type { NodeId } from '#base/brand'
import type { PeerIncarnations } from '#engine/cluster/membership/admission'
import { acceptTombstone, findTombstone } from '#engine/cluster/membership/removal-tombstone'
import { readUnlistedPeers } from '#engine/cluster/membership/unlisted-peers'
import { readStoredTopology } from '#engine/cluster/metadata/metadata-machine'
import { checkNodeVersion } from '#engine/cluster/metadata/version-in-force'
import { serveCall } from '#engine/cluster/peer-calls'
import type { PeerNetwork, RemovalTombstone } from '#engine/cluster/transport/peer-network'
import { MessageBudget } from '#engine/kernel/load/message-budget'
import { version } from '#engine/kernel/version'
import { toPeerAddresses } from './node-addresses.ts'
import { assertSameRestore } from './restored-start.ts'
import type { NodeParts } from '../replicas/shard-set.ts'

export function connectPeers(
  node: NodeParts,
  incarnation: number,
  incarnations: PeerIncarnations,
  onCaller: (peer: NodeId) => void,
): PeerNetwork {
  const { self, config, clock, sessionId, store, warn, onFatal } = node
  const stored = readStoredTopology(store)
  const listed = config.cluster.nodes
  const answers = new MessageBudget(clock)
  let leaving: Promise<void> | undefined
  const leave = async (tombstone: RemovalTombstone): Promise<void> => {
    const error = await acceptTombstone(store, self, tombstone)
    // A removed node may still be running attempts that it took over from other nodes, so it stops
    // gracefully.
    if (tombstone === 'removed') node.emit({ type: 'removed', message: error.message })
    else onFatal(error)
  }
  return node.environment.connectPeers({
    self,
    version,
    sessionId,
    incarnation,
    clock,
    warn,
    clusterId: config.cluster.name,
    listen: node.ownAddress().peer,
    peers: [
      ...toPeerAddresses(listed.filter(({ id }) => id !== self)),
      ...readUnlistedPeers(store).filter((peer) => !listed.some(({ id }) => id === peer.node)),
    ],
    isMember: () => node.startedMetadata?.state.nodes.some(({ id }) => id === self) === true,
    onCaller,
    isDraining: () => node.stopping || node.leaderships.isGivingWay || node.shards.isLoading,
    isDiskFull: () => node.diskSpace.forbidsWork,
    readVitals: () => node.health.readVitals(),
    admit: async (peer, theirs) => {
      if (!incarnations.knows(peer)) await assertSameRestore(node, peer)
      return await incarnations.admit(peer, theirs)
    },
    onCall: (call, recipient) => {
      if (node.stopping) return serveCall(call, { node: node.cluster })
      const metadata = node.startedMetadata?.client
      const takeTurn = recipient && ((bytes: number) => answers.takeTurn(bytes, recipient))
      return serveCall(call, { node: node.cluster, shards: node.shards.locals, metadata, takeTurn })
    },
    backlogged: () => node.shards.backlogged(),
    tombstoneFor: (peer, theirs) =>
      findTombstone(node.startedMetadata?.state ?? stored, peer, theirs),
    onTombstone: (tombstone) => {
      leaving ??= leave(tombstone).catch(onFatal)
    },
    versionRefusal: (peer, theirs) => checkNodeVersion(node.startedMetadata?.client, peer, theirs),
    onPingFailed: (peer, failure) => node.peers.recordFailure(peer, failure),
    onPong: (peer, pong, times, isStreamStalled) => {
      node.clocks.observe(peer, { ...times, peerWallMs: pong.wallMs })
      node.shards.stealer.recordBacklogs(pong.surplusShards) // released name
      const process = node.peers.recordPong(peer, pong, times.receivedMs, isStreamStalled)
      node.peers.recordRoundTrip(peer, times.receivedMs - times.sentMs)
      if (process !== 'same') node.shards.sessionsChanged()
      if (process === 'restarted') node.emit({ type: 'peerRestarted', peer })
    },
  })
}
