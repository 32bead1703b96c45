// A node's replica of the directory, and all that is done with it: started, bootstrapped, kept.
// Owns: the composition of group 0 on a node.  Does not: contain any rule of its parts.

import type { GroupId, NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import { CalendarChanges } from '#engine/api/calendars/calendar-changes'
import { CalendarFollower } from '#engine/api/calendars/calendar-follower'
import { IcalDownloads } from '#engine/api/calendars/ical-download'
import { OperationRunner, type OperationSteps } from '#engine/api/operations/operation-runner'
import { statsReader } from '#engine/api/queues/queue-stats-reader'
import { QueueWatch } from '#engine/api/queues/queue-watch'
import { Trimmer } from '#engine/api/queues/trimmer'
import { clusterVersionOf } from '#engine/catalog/cluster-version'
import { ResourceView } from '#engine/catalog/resource-view'
import type { NodeConfig } from '#engine/kernel/config'
import { createRaftNode, type Membership, type RaftConfig, type RestoredState } from '#raft/core'
import type { GroupHandle, Host } from '#raft/host'
import type { RecoveredGroup } from '#raft/host/ports'
import type { StateStore } from '#storage'
import type { ReportedGroupStatus } from '../group-status.ts'
import { restoreGroup } from '../membership/restore-group.ts'
import type { Router } from '../router.ts'
import { NodeWatch } from './failure-detector.ts'
import {
  assertKnown,
  type Known,
  type KnownLevels,
  knowShardNews,
  nodesMeeting,
} from './feature-levels.ts'
import { JournalWriter } from './journal-writer.ts'
import { metadataEvent } from './journal.ts'
import { MetadataClient, type MetadataClientOptions } from './metadata-client.ts'
import { Directory, encodeMetadataCommand } from './metadata-machine.ts'
import { placeShards } from './placement.ts'
import { isFitIn, type Replacement, Replacer } from './replacer.ts'
import { metadataGroupId, type Topology } from './topology.ts'

/** The first leader asks this often that its configuration is written down. */
const bootstrapEveryMs = 1_000
const bootstrapTimeoutMs = 5_000
/**
 * Whoever starts asks for so long what was decided while it was away. Then it goes on with what it
 * knows: shards that have a majority need none of the directory.
 */
const catchUpMaxMs = 3_000

export interface MetadataGroupOptions {
  readonly cluster: NodeConfig['cluster']
  /** Networks that files of calendars may be in although they are private, as CIDR. */
  readonly allowNetworks: readonly string[]
  readonly store: StateStore
  readonly clock: Clock
  readonly host: Host
  readonly raftConfig: RaftConfig
  /** The members that the directory was created with. */
  readonly bootstrap: Membership
  /** What the log holds of it. */
  readonly recovered: RecoveredGroup | undefined
  readonly askLeader: MetadataClientOptions['askLeader']
  readonly steps: (door: MetadataClient) => OperationSteps
  readonly self: NodeId
  readonly router: Router
  readonly isAlive: (node: number) => boolean
  readonly clockOffsetMs: (node: number) => number | undefined
  readonly reportedGroupStatus: (nodes: readonly number[]) => Promise<ReportedGroupStatus>
  /** Which commands a node said that it knows; undefined: it was not heard. */
  readonly levelOf: (node: number) => number | undefined
  readonly onChange: (state: Topology) => void
  readonly onResources: () => void
  readonly onFatal: (error: unknown) => void
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class MetadataGroup {
  readonly directory: Directory
  readonly handle: GroupHandle
  readonly door: MetadataClient
  /** For who has something to tell of the cluster, or of who did what. */
  readonly notes: JournalWriter
  private readonly o: MetadataGroupOptions
  private readonly operations: OperationRunner
  private readonly trimmer: Trimmer
  private readonly queueWatch: QueueWatch
  private readonly calendarFollower: CalendarFollower
  private readonly calendarChanges: CalendarChanges
  private readonly nodeWatch: NodeWatch
  private readonly replacer: Replacer
  private bootstrapAskedMs = 0
  /** As of the last `maintain`: each entry of each shard asks (TOPOLOGY-17). */
  hasShardNews = false
  /** It has all that was acknowledged before this process began, as far as anybody could say. */
  isCurrent = false
  private isCatchingUp = false
  /** Counted from the first try: until then the node may have opened its shards for seconds. */
  private catchUpUntilMs: number | undefined

  /** Throws DataLossError when the replica is not what it was. */
  static async start(options: MetadataGroupOptions): Promise<MetadataGroup> {
    const { store, host, bootstrap, recovered, onChange, onResources, onFatal } = options
    const directory = await Directory.open({
      ...{ store, bootstrap, onChange, onResources, onFatal },
      auditKeptDays: options.cluster.auditKeptDays,
      wallMs: () => options.clock.wallMs(),
    })
    const restored = await restoreGroup({
      group: metadataGroupId,
      recovered,
      durable: directory.durable,
      bootstrap,
      write: (writes) => host.write(writes),
      store,
    })
    return new MetadataGroup(options, directory, restored)
  }

  private constructor(options: MetadataGroupOptions, directory: Directory, state: RestoredState) {
    const { host, raftConfig, bootstrap, clock, askLeader, steps, warn } = options
    this.o = options
    this.directory = directory
    this.handle = host.addGroup({
      id: metadataGroupId,
      core: createRaftNode(raftConfig, state),
      machine: directory,
      onLeadership: () => {},
    })
    directory.bind(this.handle)
    this.door = new MetadataClient({
      ...{ directory, handle: this.handle, clock, askLeader },
      assertKnown: (type) => this.assertKnown(type),
    })
    const leads = (): boolean => this.handle.isLeader && this.isBootstrapped
    const { door } = this
    const shardCount = (): number => directory.state.shards
    this.operations = new OperationRunner({ door, clock, steps: steps(door), leads, warn })
    this.notes = new JournalWriter({ door, clock, warn })
    this.trimmer = new Trimmer({
      ...{ door, clock, leads, warn, router: options.router, view: new ResourceView(door) },
      shardCount,
      tell: (event) => this.notes.event(event),
    })
    this.queueWatch = new QueueWatch({
      ...{ door, clock, leads, warn, view: new ResourceView(door) },
      stats: statsReader({ router: options.router, clock, shardCount }),
      tell: (event) => this.notes.event(event),
    })
    const view = new ResourceView(door)
    const { allowNetworks } = options
    const downloads = new IcalDownloads({ clock, view, allowNetworks })
    this.calendarFollower = new CalendarFollower({ door, view, downloads, clock, leads, warn })
    const { router } = options
    this.calendarChanges = new CalendarChanges({ view, router, clock, shardCount, leads, warn })
    this.nodeWatch = new NodeWatch({
      ...{ door, clock, leads },
      signs: () => directory.signs,
      nodes: () => directory.state.nodes.map((node) => node.id),
      isAlive: options.isAlive,
      levelOf: options.levelOf,
      offsetMs: options.clockOffsetMs,
    })
    this.replacer = new Replacer({
      ...{ clock, leads, state: () => directory.state, isAlive: options.isAlive },
      afterMs: options.cluster.replaceAfterMs,
      isFit: (node) => isFitIn(directory.state, options.isAlive)(node),
      word: options.reportedGroupStatus,
      propose: (command, timeoutMs) => door.propose(command, timeoutMs),
      tell: (move) => this.tellReplacement(move),
    })
    const isFirst = state.hardState.term === 0 && bootstrap.voters[0] === raftConfig.self
    if (isFirst || this.handle.isOnlyVoter) this.handle.campaign()
  }

  get state(): Topology {
    return this.directory.state
  }

  /** Throws NODE_TOO_OLD if a node does not know such a command (TOPOLOGY-13). */
  assertKnown(type: Known): void {
    assertKnown(this.levels, type)
  }

  /** Nodes that may meet what is proposed now. */
  get members(): readonly number[] {
    return nodesMeeting({ state: this.state, isAlive: this.o.isAlive })
  }

  private get levels(): KnownLevels {
    const { signs, state, resources } = this.directory
    const { levelOf: heard, isAlive } = this.o
    return { state, signs, heard, isAlive, finalized: clusterVersionOf(resources)?.level }
  }

  private get isBootstrapped(): boolean {
    return this.state.clusterName !== ''
  }

  /** Called every fraction of a second. */
  maintain(): void {
    this.hasShardNews = knowShardNews(this.levels)
    this.bootstrapIfNeeded()
    this.catchUp()
    this.directory.maintain()
    this.operations.maintain()
    this.trimmer.maintain()
    this.queueWatch.maintain()
    this.calendarFollower.maintain()
    this.calendarChanges.maintain()
    this.nodeWatch.maintain()
    this.replacer.maintain()
  }

  private catchUp(): void {
    if (this.isCurrent || this.isCatchingUp) return
    this.isCatchingUp = true
    const { clock, onResources, onFatal } = this.o
    this.catchUpUntilMs ??= clock.monotonicMs() + catchUpMaxMs
    const untilMs = this.catchUpUntilMs
    const asked = this.door.refresh(Math.max(1, untilMs - clock.monotonicMs()))
    const answered = asked.then(
      () => true,
      () => clock.monotonicMs() >= untilMs,
    )
    const heed = (isCurrent: boolean): void => {
      this.isCatchingUp = false
      this.isCurrent = isCurrent
      if (isCurrent) onResources()
    }
    answered.then(heed).catch(onFatal)
  }

  /**
   * The first leader of the directory writes what its configuration says; it is fixed from then on.
   */
  private bootstrapIfNeeded(): void {
    if (!this.handle.isLeader || this.isBootstrapped) return
    const { cluster, clock } = this.o
    const nowMs = clock.monotonicMs()
    if (nowMs - this.bootstrapAskedMs < bootstrapEveryMs) return
    this.bootstrapAskedMs = nowMs
    const state: Topology = {
      clusterName: cluster.name,
      shards: cluster.shards,
      replicationFactor: cluster.replicationFactor,
      nodes: cluster.nodes,
      placement: placeShards(cluster.nodes, cluster.shards, cluster.replicationFactor),
      createdMs: clock.wallMs(),
    }
    const command = encodeMetadataCommand({ type: 'Bootstrap', state })
    this.handle.propose(command, nowMs + bootstrapTimeoutMs, () => {})
  }

  /** A replica of this node leads a shard now. */
  tellLeader(shard: GroupId, term: number): void {
    const { self, clock } = this.o
    const message = `node ${self} leads shard ${shard} in term ${term}`
    this.notes.event(metadataEvent('LEADER_CHANGED', clock.wallMs(), { message, shard }))
  }

  private tellReplacement({ group, from, to }: Replacement): void {
    const { clock, warn } = this.o
    const message = `node ${from} stays away: node ${to} gets its replica of shard ${group}`
    warn(message, { group, from, to })
    this.notes.event(metadataEvent('NODE_DOWN', clock.wallMs(), { message, shard: group }))
  }

  async stopOperations(): Promise<void> {
    this.operations.stop()
    this.trimmer.stop()
    this.calendarFollower.stop()
    this.calendarChanges.stop()
    await this.notes.stop()
  }

  async stop(): Promise<void> {
    await this.directory.stop()
  }
}
