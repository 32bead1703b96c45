// What a node's configuration means to its replicas.
// Owns: the way from one to the other.  Does not: know defaults of either.

import type { NodeId } from '#base/brand'
import type { RandomInt } from '#base/prng'
import type { NodeConfig } from '#engine/kernel/config'
import { defaultRaftConfig, type RaftConfig } from '#raft/core'

/** As the node itself; in a group it may be another member. */
export function raftConfigOf({ node, timing }: NodeConfig, seed: number): RaftConfig {
  const { electionTicks, heartbeatTicks } = timing
  return { ...defaultRaftConfig, self: node.id as NodeId, seed, electionTicks, heartbeatTicks }
}

/**
 * Followers of a shard may hear of a commit a heartbeat later. Calls are answered by leaders, and
 * executors are told of the leases that they lose; the directory is read on every node.
 */
export function raftConfigOfShard(
  { raftConfig, random }: { readonly raftConfig: RaftConfig; readonly random: RandomInt },
  self: NodeId,
): RaftConfig {
  return { ...raftConfig, self, seed: random(0, 2 ** 31), tellsCommits: false }
}
