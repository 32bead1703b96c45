// Cluster status and shard map in the SDK's types.

import type { ResponseOf } from '../calls/methods.ts'
import { counts, dateOf, msOf, pick, shortName } from '../base/wire-values.ts'

export interface ClusterStatus {
  readonly clusterId: string
  readonly version: string
  /**
   * The cluster is `DEGRADED` if a replica is missing, and `UNAVAILABLE` if a shard has no leader.
   */
  readonly health: 'OK' | 'DEGRADED' | 'UNAVAILABLE' | 'UNSPECIFIED'
  readonly warnings: readonly string[]
  readonly shardCount: number
  readonly replicationFactor: number
  readonly nodes: readonly NodeStatus[]
  readonly shards: readonly ShardStatus[]
  /** The node that responded. Its view of shards that it does not lead may be outdated. */
  readonly answeringNodeId: number
  readonly answerTime: Date | undefined
}

export interface NodeStatus {
  readonly nodeId: number
  readonly zone: string
  readonly host: string
  readonly clientAddress: string
  readonly adminAddress: string
  readonly version: string
  readonly alive: boolean
  readonly state: string
  /**
   * The offset of this node's clock from the cluster's median, or undefined if it has not been
   * measured.
   */
  readonly clockOffsetMs: number | undefined
  readonly lastSeenTime: Date | undefined
  readonly startTime: Date | undefined
  readonly replicaCount: number
  readonly leaderCount: number
}

export interface ShardStatus {
  readonly shardId: number
  /** The id of the shard's leader, or 0 if no leader is known. */
  readonly leaderNodeId: number
  readonly term: number
  readonly commitIndex: number
  readonly appliedIndex: number
  readonly clockTime: Date | undefined
  readonly available: boolean
  /**
   * Whether the shard is in joint consensus, in which it also needs a majority of its former
   * members.
   */
  readonly membershipChanging: boolean
  readonly liveTaskCount: number
  readonly readyCount: number
  readonly leaseCount: number
  readonly replicas: readonly ReplicaStatus[]
}

export interface ReplicaStatus {
  readonly nodeId: number
  readonly role: string
  readonly alive: boolean
  readonly lagEntries: number
}

export interface ShardMap {
  readonly shardCount: number
  readonly shards: readonly {
    readonly shardId: number
    /** The id of the shard's leader, or 0 if no leader is known. */
    readonly leaderNodeId: number
    readonly replicaNodeIds: readonly number[]
  }[]
  readonly nodes: readonly {
    readonly nodeId: number
    readonly address: string
    readonly zone: string
    readonly alive: boolean
  }[]
}

type WireStatus = ResponseOf<'GetClusterStatus'>

export function toClusterStatus(wire: WireStatus): ClusterStatus {
  return {
    ...pick(wire, 'clusterId', 'warnings', 'shardCount', 'replicationFactor', 'answeringNodeId'),
    version: wire.clusterVersion,
    health: shortName('CLUSTER_HEALTH_', wire.health),
    nodes: wire.nodes.map(toNodeStatus),
    shards: wire.shards.map(toShardStatus),
    answerTime: dateOf(wire.answerTime),
  }
}

function toNodeStatus(wire: WireStatus['nodes'][number]): NodeStatus {
  return {
    ...pick(wire, 'nodeId', 'zone', 'host', 'clientAddress', 'adminAddress', 'version', 'alive'),
    state: shortName('NODE_STATE_', wire.state),
    clockOffsetMs: msOf(wire.clockOffset),
    lastSeenTime: dateOf(wire.lastSeenTime),
    startTime: dateOf(wire.startTime),
    replicaCount: wire.replicaCount,
    leaderCount: wire.leaderCount,
  }
}

function toShardStatus(wire: WireStatus['shards'][number]): ShardStatus {
  return {
    ...pick(wire, 'shardId', 'leaderNodeId', 'available', 'membershipChanging'),
    ...counts(wire, 'term', 'commitIndex', 'appliedIndex'),
    clockTime: dateOf(wire.clockTime),
    ...counts(wire, 'liveTaskCount', 'readyCount', 'leaseCount'),
    replicas: wire.replicas.map((replica) => ({
      nodeId: replica.nodeId,
      role: shortName('REPLICA_ROLE_', replica.role),
      alive: replica.alive,
      lagEntries: Number(replica.lagEntries),
    })),
  }
}

export function toShardMap(wire: ResponseOf<'GetShardMap'>): ShardMap {
  const { shardCount = 0, routes = [], nodes = [] } = wire.shardMap ?? {}
  return {
    shardCount,
    shards: routes.map((route) => pick(route, 'shardId', 'leaderNodeId', 'replicaNodeIds')),
    nodes: nodes.map((node) => ({
      ...pick(node, 'nodeId', 'zone', 'alive'),
      address: node.clientAddress,
    })),
  }
}
