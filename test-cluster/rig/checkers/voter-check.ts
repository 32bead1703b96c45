// Waits until a node's replicas are voters again, for example after it has lost its disk.

import type { TestContext } from 'node:test'
import type { SchedulerClient } from '#sdk'
import { clientFor, eventually } from '../cluster-fixture.ts'
import type { ProcessCluster } from '#cli/local-cluster'

/** Waits until every replica of the node is a voter. */
export async function awaitAllReplicasVote(
  t: TestContext,
  cluster: ProcessCluster,
  id: number,
): Promise<void> {
  // Ask the node itself. The others may not know yet that it has rejoined as a new member.
  const client = clientFor(t, cluster, { endpoints: [cluster.endpoints[id - 1] ?? ''] })
  await eventually(`every replica of node ${id} votes`, () => checkAllReplicasVote(client, [id]))
}

/**
 * Returns true if all replicas of these nodes vote and no membership change is in progress, and
 * otherwise a description. During a change, a shard also needs a majority of its former members.
 * This assumes that every shard has a replica on each of the nodes.
 */
export async function checkAllReplicasVote(
  client: SchedulerClient,
  ids: readonly number[],
): Promise<true | string> {
  const { shards, shardCount } = await client.clusterStatus()
  const open: string[] = []
  for (const { shardId, replicas, membershipChanging } of shards) {
    if (membershipChanging) open.push(`shard ${shardId} changes its members`)
    for (const id of ids) {
      const role = replicas.find(({ nodeId }) => nodeId === id)?.role ?? 'no replica'
      if (role !== 'LEADER' && role !== 'FOLLOWER') open.push(`shard ${shardId}: ${role}`)
    }
  }
  return shards.length === shardCount && open.length === 0 ? true : open.join(', ')
}
