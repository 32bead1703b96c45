// What the transport between nodes needs of a node, taken from its parts: who it is, what it says
// of itself, and what becomes of what its peers say.
// Owns: putting it together.  Does not: carry anything (transport/).

import type { NodeId } from '#base/brand'
import {
  type RemovalTombstone,
  storeTombstone,
  tombstoneError,
  tombstoneFor,
} from '#engine/cluster/membership/removal-tombstone'
import { storedTopology } from '#engine/cluster/metadata/metadata-machine'
import type { Topology } from '#engine/cluster/metadata/topology'
import type { PeerTransportOptions } from '#engine/cluster/transport/peer-transport'
import { version } from '#engine/kernel/version'
import type { StateStore } from '#storage'
import type { SchedNode } from './node.ts'

type PeerWork = Omit<PeerTransportOptions, 'incarnation' | 'admit' | 'onCall' | 'isDraining'>

export function peerWork(
  node: SchedNode,
  own: {
    readonly store: StateStore
    /** As it runs; undefined: not yet. */
    readonly directory: () => Topology | undefined
    readonly onFatal: (error: unknown) => void
  },
): PeerWork {
  const { self, config, clock, sessionId } = node
  const { store, directory, onFatal } = own
  const stored = storedTopology(store)
  let isTold = false
  const told = async (farewell: RemovalTombstone): Promise<void> => {
    await storeTombstone(store, farewell)
    const error = tombstoneError(self, farewell)
    // It may still run what others have given it, and ends that first.
    if (farewell === 'removed') node.tell({ type: 'removed', message: error.message })
    else onFatal(error)
  }
  return {
    self,
    clusterId: config.cluster.name,
    version,
    sessionId,
    listen: node.ownAddress().peer,
    peers: config.cluster.nodes
      .filter(({ id }) => id !== self)
      .map(({ id, peer }) => ({ node: id as NodeId, address: peer })),
    clock,
    surplus: () => node.shards.surplus(),
    tombstoneFor: (peer, theirs) => tombstoneFor(directory() ?? stored, peer, theirs),
    onTombstone: (farewell) => {
      if (isTold) return
      isTold = true
      told(farewell).catch(onFatal)
    },
    onPong: (peer, pong, times) => {
      node.clocks.observe(peer, { ...times, peerWallMs: pong.wallMs })
      node.shards.taker.hear(pong.surplusShards)
      const process = node.peers.heard(peer, pong, times.receivedMs)
      if (process !== 'same') node.shards.sessionsChanged()
      if (process === 'restarted') node.tell({ type: 'peerRestarted', node: peer })
    },
    warn: (message, fields) => node.warn(message, fields),
  }
}
