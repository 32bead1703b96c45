// Says which shard coordinates the limits of a namespace, and which shards report to it.

import type { RaftGroupId } from '#base/brand'
import { shardOf } from '#proto'
import type { BucketStore } from './bucket-store.ts'
import type { CoordinatorOptions } from './coordinator.ts'

export interface Coordination
  extends Pick<CoordinatorOptions, 'shards' | 'buckets' | 'createSupply'> {
  readonly homeOf: (namespace: string) => RaftGroupId
}

export function coordinateByNamespace(shardCount: number, buckets?: BucketStore): Coordination {
  const homes = new Map<string, RaftGroupId>()
  const homeOf = (namespace: string): RaftGroupId => {
    const home = homes.get(namespace) ?? findHome(namespace, shardCount)
    homes.set(namespace, home)
    return home
  }
  const shards = Array.from({ length: shardCount }, (_, at) => (at + 1) as RaftGroupId)
  return { homeOf, shards, buckets }
}

export function findHome(name: string, shardCount: number): RaftGroupId {
  return shardOf('', name, shardCount) as RaftGroupId
}
