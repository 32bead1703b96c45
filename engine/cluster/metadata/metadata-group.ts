// Runs this node's replica of the metadata group, the Raft group that holds the cluster's topology
// and resources. It starts the replica, bootstraps a new cluster, catches up after a start, and
// creates the jobs that only the group's leader runs.

import type { RaftGroupId, NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { NodeConfig } from '#engine/kernel/config'
import {
  createRaftNode,
  type Membership,
  type RaftConfig,
  type RestoredState,
  type SnapshotMeta,
} from '#raft/core'
import type { RaftGroupHandle, Host } from '#raft/host'
import type { StateStore } from '#storage'
import { FailureDetector } from './failure-detector.ts'
import {
  assertKnown,
  computeClusterLevel,
  type KnownLevels,
  receivingNodes,
} from './feature-levels.ts'
import type { ReportedRaftGroupStatus } from './raft-group-status.ts'
import { JournalWriter } from './journal-writer.ts'
import { createMetadataEvent } from './journal.ts'
import { MetadataClient, type MetadataClientOptions } from './metadata-client.ts'
import { encodeMetadataCommand, MetadataMachine } from './metadata-machine.ts'
import { type Member, Migration } from './migration.ts'
import { initialTopology } from './placement.ts'
import { isAbandoned } from './recovery.ts'
import { createFitnessCheck, type Replacement, Replacer } from './replacer.ts'
import { metadataGroupId, type Topology } from './topology.ts'
import { versionInForce } from './version-in-force.ts'

/** The first leader proposes its configuration this often until it is committed. */
const bootstrapEveryMs = 1_000
const bootstrapTimeoutMs = 5_000
/**
 * A starting node tries this long to catch up, then continues with its local state: shards that
 * have a majority must not depend on the metadata group having one.
 */
const catchUpMaxMs = 3_000

export interface MetadataGroupOptions {
  readonly cluster: NodeConfig['cluster']
  readonly store: StateStore
  readonly clock: Clock
  readonly host: Host
  readonly raftConfig: RaftConfig
  /** The metadata group's initial members. */
  readonly bootstrap: Membership
  readonly restore: (durable: SnapshotMeta) => Promise<RestoredState>
  readonly askLeader: MetadataClientOptions['askLeader']
  readonly self: NodeId
  readonly isAlive: (node: number) => boolean
  readonly clockOffsetMs: (node: number) => number | undefined
  readonly reportedRaftGroupStatus: (nodes: readonly number[]) => Promise<ReportedRaftGroupStatus>
  /** Returns the node's feature level, or undefined if it has not answered a ping. */
  readonly levelOf: (node: number) => number | undefined
  /** Returns the version that the node runs, or undefined if it does not answer. */
  readonly versionOf: (node: number) => string | undefined
  readonly onChange: (state: Topology) => void
  readonly onResources: () => void
  readonly onFatal: (error: unknown) => void
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class MetadataGroup {
  readonly machine: MetadataMachine
  readonly handle: RaftGroupHandle
  readonly client: MetadataClient
  readonly journal: JournalWriter
  private readonly options: MetadataGroupOptions
  readonly failureDetector: FailureDetector
  readonly replacer: Replacer
  readonly migration: Migration
  /**
   * Caches the cluster's feature level, which every shard proposal needs, until the next metadata
   * entry or background tick.
   */
  private cachedLevel: { readonly atIndex: number; readonly level: number } | undefined
  /** True once the replica has every write from before this process started, or gave up waiting. */
  isCurrent = false
  /**
   * The deadline for catching up. It counts from the first try, because the node may spend seconds
   * opening its shards before that.
   */
  private catchUpUntilMs: number | undefined

  /** Opens and starts the replica. Throws DataLossError if it has lost data. */
  static async start(options: MetadataGroupOptions): Promise<MetadataGroup> {
    const machine = await MetadataMachine.open({
      ...options,
      auditKeptDays: options.cluster.auditKeptDays,
      wallMs: () => options.clock.wallMs(),
    })
    return new MetadataGroup(options, machine, await options.restore(machine.durable))
  }

  private constructor(
    options: MetadataGroupOptions,
    machine: MetadataMachine,
    state: RestoredState,
  ) {
    const { host, raftConfig, bootstrap, clock, askLeader, warn, isAlive, levelOf } = options
    this.options = options
    this.machine = machine
    this.handle = host.addRaftGroup({
      id: metadataGroupId,
      core: createRaftNode(raftConfig, state),
      machine,
      onLeadership: () => {},
    })
    machine.bind(this.handle)
    this.client = new MetadataClient({
      machine,
      handle: this.handle,
      clock,
      askLeader,
      assertKnown: (type) => assertKnown(this.levels, type),
    })
    const { client, leads } = this
    this.journal = new JournalWriter({ client, clock, warn })
    const listMembers = (): Member[] =>
      this.members
        .filter((node) => !isAbandoned(this.state, node))
        .map((node) => ({ node, version: options.versionOf(node) }))
    this.migration = new Migration({ client, leads, listMembers, warn })
    this.failureDetector = new FailureDetector({
      client,
      clock,
      leads,
      isAlive,
      levelOf,
      health: () => machine.health,
      nodes: () => machine.state.nodes.map((node) => node.id),
      offsetMs: options.clockOffsetMs,
    })
    this.replacer = new Replacer({
      clock,
      leads,
      state: () => machine.state,
      isAlive,
      afterMs: options.cluster.replaceAfterMs,
      isFit: (node) => createFitnessCheck(machine.state, options.isAlive)(node),
      status: options.reportedRaftGroupStatus,
      propose: (command, timeoutMs) => client.propose(command, timeoutMs),
      onReplaced: (move) => this.recordReplacement(move),
    })
    const isFirst = state.hardState.term === 0 && bootstrap.voters[0] === raftConfig.self
    if (isFirst || this.handle.isOnlyVoter) this.handle.campaign()
  }

  get state(): Topology {
    return this.machine.state
  }

  /** The nodes that may receive an entry that is proposed now. */
  get members(): readonly number[] {
    return receivingNodes({ state: this.state, isAlive: this.options.isAlive })
  }

  /** The feature level that shards may use (TOPOLOGY-17). */
  get clusterLevel(): number {
    const atIndex = this.machine.appliedIndex
    if (this.cachedLevel?.atIndex !== atIndex) {
      this.cachedLevel = { atIndex, level: computeClusterLevel(this.levels) }
    }
    return this.cachedLevel.level
  }

  get levels(): KnownLevels {
    const { health, state, resources } = this.machine
    const { levelOf: heard, isAlive } = this.options
    return { state, health, heard, isAlive, finalized: versionInForce(state, resources).level }
  }

  readonly leads = (): boolean => this.handle.isLeader && this.state.clusterName !== ''

  backgroundJobs(): BackgroundJob[] {
    const { handle, machine } = this
    return [
      { name: 'expire the cached feature level', run: () => (this.cachedLevel = undefined) },
      {
        name: 'bootstrap the cluster',
        everyMs: bootstrapEveryMs,
        isEnabled: () => handle.isLeader && this.state.clusterName === '',
        run: () => this.proposeBootstrap(),
      },
      { name: 'catch up on metadata', isEnabled: () => !this.isCurrent, run: () => this.catchUp() },
      ...this.migration.backgroundJobs(),
      {
        name: 'flush metadata',
        isEnabled: () => machine.wantsFlush,
        run: () => machine.flush().catch(this.options.onFatal),
      },
    ]
  }

  private async catchUp(): Promise<void> {
    const { clock, onResources } = this.options
    this.catchUpUntilMs ??= clock.monotonicMs() + catchUpMaxMs
    try {
      await this.client.refresh(Math.max(1, this.catchUpUntilMs - clock.monotonicMs()))
    } catch {
      if (clock.monotonicMs() < this.catchUpUntilMs) return
    }
    this.isCurrent = true
    onResources()
  }

  /** Proposes the initial topology, which is taken from the first leader's configuration. */
  private proposeBootstrap(): void {
    const { cluster, clock } = this.options
    const nowMs = clock.monotonicMs()
    const state = initialTopology(cluster, clock.wallMs())
    const command = encodeMetadataCommand({ type: 'Bootstrap', state })
    this.handle.propose(command, nowMs + bootstrapTimeoutMs, () => {})
  }

  /** Records that this node has become a shard's leader. */
  recordLeader(shard: RaftGroupId, term: number): void {
    const { self, clock } = this.options
    const message = `node ${self} leads shard ${shard} in term ${term}`
    this.journal.event(createMetadataEvent('LEADER_CHANGED', clock.wallMs(), { message, shard }))
  }

  private recordReplacement({ group, from, to }: Replacement): void {
    const { clock, warn } = this.options
    const message = `node ${from} stays away: node ${to} gets its replica of shard ${group}`
    warn(message, { group, from, to })
    this.journal.event(createMetadataEvent('NODE_DOWN', clock.wallMs(), { message, shard: group }))
  }
}
