// The interface through which the API uses the node that it runs on. engine/node implements it.

import type { RaftGroupId, NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { RandomInt } from '#base/prng'
import { Keyring } from '#engine/catalog/secrets/keyring'
import { MetadataClient } from '#engine/cluster/metadata/metadata-client'
import { MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import type { MetadataCommand, MetadataOutcome } from '#engine/cluster/metadata/metadata-machine'
import type { IsFit } from '#engine/cluster/metadata/rebalance'
import { createFitnessCheck } from '#engine/cluster/metadata/replacer'
import type { ClusterNode, Topology } from '#engine/cluster/metadata/topology'
import { NodeCalls } from '#engine/cluster/node-calls'
import { PeerRegistry } from '#engine/cluster/peer-registry'
import { Router } from '#engine/cluster/router'
import { ConnectionRegistry } from '#engine/delivery/brokers/connection-registry'
import type { Route } from '#engine/delivery/webhook/connector'
import type { NodeConfig } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { ClockQuorum } from '#engine/leader/clock-quorum'
import { LocalShard } from '#engine/leader/local-shard'
import type { TaskTracer } from '#engine/shard/task-tracer'
import type { CallContext, ResourceContext } from '../request/context.ts'
import type { OnRefusal } from '../request/long-polls.ts'
import { notFound } from '../request/resource-calls.ts'
import type { Warn } from '../service/leader-job.ts'

export interface ApiNode {
  readonly self: NodeId
  readonly config: NodeConfig
  readonly clock: Clock
  readonly quorumBoundedClock: Clock
  readonly clocks: ClockQuorum
  readonly environment: {
    readonly random: RandomInt
    readonly tracer?: TaskTracer | undefined
    readonly route?: Route
    readonly auditsFully?: boolean
    readKeyFile(path: string): string
  }
  readonly router: Router
  readonly cluster: NodeCalls
  readonly diskSpace: {
    readonly findFullNode: () => number | undefined
    readonly claimRoom: (bytes: number) => number | undefined
  }
  readonly health: {
    readonly isCutOff: boolean
    readonly aside: { readonly isAside: boolean }
    readonly reachedLimits: { readonly record: OnRefusal }
  }
  readonly peers: PeerRegistry
  readonly metadata: MetadataGroup
  readonly resources: MetadataClient
  readonly topology: Topology
  readonly shards: {
    readonly shards: ReadonlyMap<RaftGroupId, { readonly local: LocalShard }>
    readonly backlog: { readonly fullQueues: readonly string[] }
  }
  readonly keyring: Keyring
  readonly connections: ConnectionRegistry
  readonly isReady: boolean
  readonly isShuttingDown: boolean
  isAlive(node: number): boolean
  nodeIds(): readonly NodeId[]
  ownAddress(): { readonly client: string }
  readonly warn: Warn
}

export interface ClusterContext extends ResourceContext {
  readonly node: ApiNode
}

/** Commits a topology change, and waits until this node has applied it. */
export async function changeTopology(
  { resources }: ApiNode,
  command: MetadataCommand,
  call: CallContext,
): Promise<MetadataOutcome> {
  const outcome = await resources.propose(command, call.timeoutMs)
  await resources.refresh(call.timeoutMs)
  return outcome
}

export function findNode({ topology }: ApiNode, id: number): ClusterNode {
  const found = topology.nodes.find((node) => node.id === id)
  if (found === undefined) throw notFound('node', String(id))
  return found
}

/**
 * Returns a predicate that says whether a node is fit to take replicas: it is alive, has joined and
 * is not drained.
 */
export const buildFitnessCheck = (node: ApiNode): IsFit =>
  createFitnessCheck(node.topology, (id) => node.isAlive(id))

export const replicaUnfitError = (why: string): SchedulerError =>
  new SchedulerError('REPLICA_UNFIT', why)
