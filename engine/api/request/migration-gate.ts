// Refuses the calls of applications while a node waits for the migration of old data (MIGRATION-1).
// The node still answers the calls with which an operator sees why it waits, and ends the wait.

import type { Migration } from '#engine/cluster/metadata/migration'
import type { MetadataClient } from '#engine/cluster/metadata/metadata-client'
import type { MethodPath } from './method-table.ts'
import type { Handler, Handlers } from './methods.ts'
import type { StreamHandler } from './status.ts'

/** Every release can read what these methods write. */
const openMethods: ReadonlySet<string> = new Set<MethodPath>([
  'AccessService/GetCaller',
  'ClusterService/GetClusterStatus',
  'ClusterService/GetShardMap',
  'ClusterService/WatchShardMap',
  'ClusterService/ListNodes',
  'ClusterService/GetNode',
  'ClusterService/ListShards',
  'ClusterService/GetShard',
  'ClusterService/UpdateNode',
  'ClusterService/UndrainNode',
  'ClusterService/RemoveNode',
  'ClusterService/RecoverCluster',
  'ClusterService/FinalizeUpgrade',
  'OperationService/GetOperation',
  'OperationService/ListOperations',
  'OperationService/WaitOperation',
])

interface Node {
  readonly self: number
  readonly resources: MetadataClient
  readonly metadata: { readonly migration: Migration }
}

export function withMigrationGate(handlers: Handlers, node: Node): Handlers {
  const { self, resources, metadata } = node
  return gateEach(handlers, (handler): Handler => {
    const checked: Handler = (request, call) =>
      metadata.migration.isPending
        ? Promise.reject(metadata.migration.buildRefusal(self))
        : handler(request, call)
    // After a crash, the topology and the cluster's version may be only in the metadata log.
    return (request, call) =>
      resources.topology.clusterName === ''
        ? resources.refresh(call.timeoutMs).then(() => checked(request, call))
        : checked(request, call)
  })
}

export function withMigrationGateOnStreams(
  streams: Readonly<Record<string, StreamHandler>>,
  { self, metadata }: Node,
): Readonly<Record<string, StreamHandler>> {
  return gateEach(
    streams,
    (open): StreamHandler =>
      (call, demand) =>
        metadata.migration.isPending
          ? Promise.reject(metadata.migration.buildRefusal(self))
          : open(call, demand),
  )
}

function gateEach<T>(methods: Readonly<Record<string, T>>, gate: (one: T) => T): Record<string, T> {
  return Object.fromEntries(
    Object.entries(methods).map(([path, one]) => [path, openMethods.has(path) ? one : gate(one)]),
  )
}
