// The interface of a node (node.ts) that its wiring code uses. That code runs while the node is
// still being constructed, so members that are created later must be read lazily.

import type { RaftGroupId, NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { Keyring } from '#engine/catalog/secrets/keyring'
import type { ShardFeature } from '#engine/cluster/metadata/feature-levels'
import type { Archiver } from '#engine/cluster/backup/archiver'
import type { MetadataClient } from '#engine/cluster/metadata/metadata-client'
import type { MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import type { Topology } from '#engine/cluster/metadata/topology'
import type { NodeCalls } from '#engine/cluster/node-calls'
import type { PeerRegistry } from '#engine/cluster/peer-registry'
import type { Router } from '#engine/cluster/router'
import type { PeerNetwork } from '#engine/cluster/transport/peer-network'
import type { Executor } from '#engine/delivery/attempt'
import type { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import type { NodeConfig } from '#engine/kernel/config'
import type { ClockQuorum } from '#engine/leader/clock-quorum'
import type { StateFormat } from '#engine/shard/codec/record-codec'
import type { Membership, RaftConfig, RestoredState, SnapshotMeta } from '#raft/core'
import type { Host } from '#raft/host'
import type { DataDirectory, StateStore } from '#storage'
import type { NodeHealth } from '../health/node-health.ts'
import type { Withdrawal } from '../health/withdrawal.ts'
import type { DiskSpace } from '../health/disk-space.ts'
import type { NodeEnvironment } from '../process/environment.ts'
import type { Leaderships } from './leaderships.ts'
import type { NodeEvent } from '../process/node-events.ts'
import type { Scrubber } from '../health/scrub.ts'
import type { WakeupScheduler } from '#engine/dispatch/pass/wakeup-scheduler'

export interface NodeContext {
  readonly self: NodeId
  readonly sessionId: number
  readonly startedMs: number
  readonly config: NodeConfig
  readonly keyring: Keyring
  readonly raftConfig: RaftConfig
  readonly environment: NodeEnvironment
  readonly files: DataDirectory
  readonly store: StateStore
  readonly clock: Clock
  readonly clocks: ClockQuorum
  /**
   * The node's clock, kept close to the time that a majority of nodes report. All stored timestamps
   * come from it (CLOCK-3).
   */
  readonly quorumBoundedClock: Clock
  readonly peers: PeerRegistry
  readonly wakeups: WakeupScheduler
  readonly background: BackgroundScheduler
  readonly diskSpace: DiskSpace
  readonly withdrawal: Withdrawal
  readonly scrubber: Scrubber
  readonly archiver: Archiver
  readonly executor: Executor
  readonly health: NodeHealth
  readonly transport: PeerNetwork
  readonly leaderships: Leaderships
  readonly host: Host
  readonly router: Router
  readonly cluster: NodeCalls
  /**
   * The metadata group, or undefined until it has started. Until then, reading `metadata`,
   * `topology` or `resources` throws.
   */
  readonly startedMetadata: MetadataGroup | undefined
  readonly metadata: MetadataGroup
  readonly topology: Topology
  readonly resources: MetadataClient
  readonly stopping: boolean
  /** Whether the cluster's data is still below `minimumLevel`, so that no work may start. */
  readonly isMigrating: boolean
  /**
   * Returns whether shards may use a feature, which requires that every node supports it
   * (TOPOLOGY-17).
   */
  readonly allows: (feature: ShardFeature) => boolean
  /** The cluster's feature level. */
  readonly level: () => number
  /**
   * Returns the newest state format that may be written. A format is used only once no node can be
   * rolled back to a version that cannot read it (FORMAT-1).
   */
  readonly stateFormat: () => StateFormat
  readonly emit: (event: NodeEvent) => void
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  readonly onFatal: (error: unknown) => void
  /** All known nodes of the cluster, including this one. */
  nodeIds(): readonly NodeId[]
  ownAddress(): NodeConfig['cluster']['nodes'][number]
  /**
   * Returns whether an operator has drained this node, so that it should lead no shard and take no
   * work from other nodes.
   */
  isDrained(): boolean
  restoreRaftGroup(
    raftGroup: RaftGroupId,
    durable: SnapshotMeta,
    bootstrap: Membership,
  ): Promise<RestoredState>
}
