// Says which shard coordinates the limits of a namespace, and which shards report to it.

import type { RaftGroupId } from '#base/brand'
import { shardOf } from '#proto'

/** Returns a `findHome` that hashes each namespace only once. */
export function createHomeFinder(shardCount: number): (namespace: string) => RaftGroupId {
  const homes = new Map<string, RaftGroupId>()
  return (namespace) => {
    const home = homes.get(namespace) ?? findHome(namespace, shardCount)
    homes.set(namespace, home)
    return home
  }
}

export function listShards(shardCount: number): RaftGroupId[] {
  return Array.from({ length: shardCount }, (_, at) => (at + 1) as RaftGroupId)
}

export function findHome(namespace: string, shardCount: number): RaftGroupId {
  return shardOf('', namespace, shardCount) as RaftGroupId
}
