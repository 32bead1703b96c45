// Creates all parts of a node and connects them. A node starts its peer connections first, then the
// metadata group and then the shards. It stops them in reverse order.

import { defined } from '#base/assert'
import type { RaftGroupId, NodeId } from '#base/brand'
import type { Clock } from '#base/clock'
import { restrictToAllowedHosts } from '#engine/api/access/allowed-hosts'
import { Keyring } from '#engine/catalog/secrets/keyring'
import { StoredSecrets } from '#engine/catalog/secrets/secret-source'
import type { Archiver } from '#engine/cluster/backup/archiver'
import { awaitAdmission, PeerIncarnations } from '#engine/cluster/membership/admission'
import { createCheckInSender, type SendCheckIn } from '#engine/cluster/membership/admission-handler'
import { MemberRecords, createMembership } from '#engine/cluster/membership/member-record'
import { MembershipDriver } from '#engine/cluster/membership/membership-driver'
import { restoreRaftGroup } from '#engine/cluster/membership/restore-raft-group'
import { allowsAt, oldestLevel, type ShardFeature } from '#engine/cluster/metadata/feature-levels'
import { rememberUnlistedPeers, readUnlistedPeers } from '#engine/cluster/membership/unlisted-peers'
import type { MetadataClient } from '#engine/cluster/metadata/metadata-client'
import { MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import { type Propose, readStoredTopology } from '#engine/cluster/metadata/metadata-machine'
import {
  drainOf,
  metadataGroupId,
  chooseMetadataMembers,
  shareMachine,
  type Topology,
  getWantedMembers,
} from '#engine/cluster/metadata/topology'
import { NodeCalls } from '#engine/cluster/node-calls'
import { createRemoteShardCaller } from '#engine/cluster/peer-calls'
import { PeerRegistry } from '#engine/cluster/peer-registry'
import { Router } from '#engine/cluster/router'
import type { PeerNetwork } from '#engine/cluster/transport/peer-network'
import type { Executor } from '#engine/delivery/attempt'
import { ConnectionRegistry } from '#engine/delivery/brokers/connection-registry'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import type { NodeConfig } from '#engine/kernel/config'
import { readMemoryPlan } from '#engine/kernel/memory-plan'
import { ClockQuorum, quorumBoundedClock } from '#engine/leader/clock-quorum'
import type { StateFormat } from '#engine/shard/codec/record-codec'
import { defaultRaftConfig, type RaftConfig } from '#raft/core'
import { createHost, type Host } from '#raft/host'
import type { LogStore, RecoveredRaftGroup } from '#raft/host/ports'
import type { DataDirectory, StateStore } from '#storage'
import { createArchiver } from './wiring/backup-wiring.ts'
import { NodeHealth } from './health/node-health.ts'
import { Withdrawal } from './health/withdrawal.ts'
import { DiskSpace } from './health/disk-space.ts'
import type { NodeEnvironment } from './process/environment.ts'
import { finishAttempts, leaveShards } from './graceful-shutdown.ts'
import { Leaderships } from './replicas/leaderships.ts'
import { MemberFile } from './process/member-file.ts'
import { createLeaderWork, type LeaderWork, startMetadataGroup } from './wiring/metadata-wiring.ts'
import { addressesInUse, toPeerAddresses } from './wiring/node-addresses.ts'
import { nodeCallHandlers } from './wiring/node-call-handlers.ts'
import type { NodeEvent } from './process/node-events.ts'
import { listNodeJobs } from './wiring/node-jobs.ts'
import { ReplicaManager } from './replicas/replica-manager.ts'
import { introduceIfSameRestore } from './wiring/restored-start.ts'
import { areShardsAnswering } from './health/readiness.ts'
import { Scrubber } from './health/scrub.ts'
import { type NodeParts, ShardSet } from './replicas/shard-set.ts'
import { SpaceReclaimer } from './replicas/space-reclaimer.ts'
import { connectPeers } from './wiring/transport-wiring.ts'
import { WakeupScheduler } from '#engine/dispatch/pass/wakeup-scheduler'

const refreshTimeoutMs = 3_000

export class SchedNode implements NodeParts {
  readonly self: NodeId
  readonly sessionId: number
  /** The current configuration. `reconfigure` replaces it. */
  config: NodeConfig
  readonly clock: Clock
  readonly clocks: ClockQuorum
  readonly quorumBoundedClock: Clock
  private nodeIdCache = { of: [] as readonly unknown[], ids: [] as readonly NodeId[] }
  readonly router: Router
  readonly shards: ShardSet
  readonly executor: Executor
  readonly health: NodeHealth
  readonly keyring: Keyring
  readonly connections: ConnectionRegistry
  readonly startedMs: number
  readonly peers: PeerRegistry
  readonly cluster: NodeCalls
  readonly host: Host
  readonly files: DataDirectory
  readonly store: StateStore
  private readonly log: LogStore
  readonly emit: (event: NodeEvent) => void
  readonly environment: NodeEnvironment
  readonly transport: PeerNetwork
  readonly wakeups: WakeupScheduler
  readonly background: BackgroundScheduler
  readonly diskSpace: DiskSpace
  readonly withdrawal: Withdrawal = new Withdrawal(this)
  readonly reclaimer: SpaceReclaimer
  readonly scrubber: Scrubber
  readonly archiver: Archiver
  readonly members: MembershipDriver
  readonly leaderships: Leaderships
  readonly raftConfig: RaftConfig
  /** The Raft groups that were found in the write-ahead log at startup. */
  private readonly recovered = new Map<RaftGroupId, RecoveredRaftGroup>()
  private readonly records: MemberRecords
  private readonly incarnations: PeerIncarnations
  /** The members that have called this node without being known to it (NODE-9). */
  private readonly callers = new Set<NodeId>()
  private readonly memberFile: MemberFile
  readonly replicas: ReplicaManager
  private readonly checkIn: SendCheckIn
  startedMetadata: MetadataGroup | undefined
  leaderWork: LeaderWork | undefined
  private wasBootstrapped = false
  private ready = false
  private failed = false
  /** The first phase of a graceful stop, once it has begun. `stopping` marks the second. */
  private finishing: Promise<void> | undefined
  stopping = false
  /** True while the ports for clients are being opened, which may end after the shards answer. */
  isOpeningPorts = false

  constructor(options: {
    readonly config: NodeConfig
    readonly environment: NodeEnvironment
    readonly onEvent: (event: NodeEvent) => void
    readonly directory: DataDirectory
    readonly store: StateStore
    readonly log: LogStore
    readonly incarnation: number
  }) {
    const { config, environment, store, incarnation } = options
    const { clock } = environment
    const { onFatal } = this
    this.config = config
    this.environment = environment
    this.clock = clock
    this.emit = options.onEvent
    this.files = options.directory
    this.store = options.store
    this.log = options.log
    this.self = config.node.id as NodeId
    this.startedMs = clock.wallMs()
    // The session id is unique to this process. It combines the node's id with the start time in
    // milliseconds, which wraps around after 34 years.
    this.sessionId = this.self * 2 ** 40 + (this.startedMs % 2 ** 40)
    this.clocks = new ClockQuorum(this.self, clock)
    this.quorumBoundedClock = quorumBoundedClock(clock, this.clocks, this)
    this.peers = new PeerRegistry(this.self, this.sessionId, clock)
    const { self } = this
    const { electionTicks, heartbeatTicks } = config.timing
    const seed = environment.random(0, 2 ** 31)
    this.raftConfig = { ...defaultRaftConfig, self, seed, electionTicks, heartbeatTicks }
    this.wakeups = new WakeupScheduler(clock, (act) => this.host.beforeRound(act), onFatal)
    this.background = new BackgroundScheduler(clock, onFatal)
    this.diskSpace = new DiskSpace(this, environment.dataDisk?.(this.files.path))
    this.reclaimer = new SpaceReclaimer(this, this.log)
    this.scrubber = new Scrubber({ store, clock })
    this.archiver = createArchiver(this)
    this.keyring = new Keyring(
      config.secrets,
      (path) => environment.readKeyFile(path),
      environment.random,
    )
    const secrets = this.openSecrets()
    this.connections = new ConnectionRegistry({
      clock,
      resources: () => this.resources.table,
      allowNetworks: () => this.config.webhook.allowNetworks,
      aws: () => this.config.aws,
      secrets,
      warn: this.warn,
    })
    this.executor = this.createExecutor(secrets)
    this.health = new NodeHealth(this)
    this.records = new MemberRecords(store)
    this.incarnations = new PeerIncarnations(store, onFatal)
    this.memberFile = new MemberFile(environment.memberFile?.(this.files))
    const onCaller = (peer: NodeId): void => void this.callers.add(peer)
    const transport = connectPeers(this, incarnation, this.incarnations, onCaller)
    this.transport = transport
    this.checkIn = createCheckInSender({
      transport,
      node: self,
      incarnation,
      peers: () => this.peerIds(),
      // Use the nodes that the check-in response lists. Until it has a topology, a joining node
      // knows only some of the nodes.
      onNodes: (nodes) =>
        this.wasBootstrapped || transport.setPeers(addressesInUse(config.cluster, nodes)),
    })
    this.leaderships = this.createLeaderships()
    const log = this.health.disk.watch(this.log)
    const tuning = { ...config.timing, ...config.raft, keptAfter: this.archiver.keptAfter }
    const ports = { log, clock, transport: this.withdrawal.filter(transport) }
    const { laggingLogBytesMax, catchUpLogBytesMax: catchUpBytesMax } = readMemoryPlan()
    const kept = { laggingBytesMax: laggingLogBytesMax / config.cluster.shards, catchUpBytesMax }
    this.host = createHost({ self, ...ports, ...tuning, ...kept, onFatal })
    for (const raftGroup of this.log.recovered()) this.recovered.set(raftGroup.group, raftGroup)
    this.shards = new ShardSet(this)
    this.router = this.createRouter()
    this.members = this.createMembershipDriver()
    this.cluster = new NodeCalls(self, transport, nodeCallHandlers(this), (id) =>
      this.peers.isSilent(id),
    )
    this.replicas = this.createReplicaManager()
  }

  private openSecrets(): StoredSecrets {
    const { keyring, quorumBoundedClock: clock } = this
    return new StoredSecrets({ keyring, clock, table: () => this.resources.table })
  }

  private createExecutor(secrets: StoredSecrets): Executor {
    const { config, environment, quorumBoundedClock: clock } = this
    const executor = environment.createExecutor(config, clock, secrets, this)
    return restrictToAllowedHosts(executor, { resources: () => this.resources, clock })
  }

  private createReplicaManager(): ReplicaManager {
    return new ReplicaManager({
      self: this.self,
      clock: this.clock,
      store: this.store,
      records: this.records,
      recovered: this.recovered,
      write: (writes) => this.host.write(writes),
      canRebuild: (raftGroup) => this.hasReplicaElsewhere(raftGroup),
      checkIn: (lost) => this.checkIn({ isNew: false, lost }),
      startShard: (raftGroup, nodes, member) => this.shards.start(raftGroup, nodes, member),
      endShard: (raftGroup) => this.shards.end(raftGroup),
      refresh: () => this.resources.refresh(refreshTimeoutMs),
      isStopping: () => this.stopping,
      onFatal: this.onFatal,
      note: (raftGroup, message) => this.emit({ type: 'replica', group: raftGroup, message }),
      warn: this.warn,
    })
  }
  /**
   * Whether the data could be rebuilt from peers after a disk loss, judging by the configuration
   * alone.
   */
  private get isReplicated(): boolean {
    return this.config.cluster.replicationFactor > 1 || this.config.node.joinToken !== undefined
  }

  private hasReplicaElsewhere(raftGroup: RaftGroupId): boolean {
    const state = this.startedMetadata?.state ?? readStoredTopology(this.store)
    if (state === undefined || state.clusterName === '') return this.isReplicated
    if (raftGroup === metadataGroupId) return state.nodes.some(({ id }) => id !== this.self)
    return (state.placement[raftGroup - 1] ?? []).some((node) => node !== this.self)
  }

  readonly restoreRaftGroup: NodeParts['restoreRaftGroup'] = (raftGroup, durable, bootstrap) =>
    restoreRaftGroup({
      group: raftGroup,
      durable,
      bootstrap,
      store: this.store,
      recovered: this.recovered.get(raftGroup),
      write: (writes) => this.host.write(writes),
    })

  private createMembershipDriver(): MembershipDriver {
    return new MembershipDriver({
      self: this.self,
      clock: this.clock,
      wanted: (raftGroup) => getWantedMembers(this.topology, raftGroup),
      shareMachine: (one, other) => shareMachine(this.topology, one, other),
      onStep: (raftGroup, step) => this.emit({ type: 'members', group: raftGroup, step }),
      leaving: () => this.topology.leaving ?? [],
      propose: this.propose,
    })
  }

  private createLeaderships(): Leaderships {
    const { self } = this
    return new Leaderships({
      self,
      aside: this.health.aside,
      replicas: () => [
        ...this.shards.handles().map((handle) => ({
          handle,
          nodes: this.replicasOf(handle.id),
          isLoading: this.shards.locals.get(handle.id)?.replica.isLoading === true,
        })),
        { handle: this.metadata.handle, nodes: [] },
      ],
      isFit: (peer) =>
        this.isAlive(peer) && !this.isDrained(peer) && this.peers.get(peer)?.isDraining === false,
      isHealthy: (peer) =>
        this.isAlive(peer) &&
        !this.isDrained(peer) &&
        this.peers.get(peer)?.vitals?.aside === false,
      isDrained: () => this.isDrained() || this.finishing !== undefined || this.isMigrating,
      load: this.background.load,
    })
  }

  readonly level = (): number => this.startedMetadata?.clusterLevel ?? oldestLevel
  readonly allows = (feature: ShardFeature): boolean => allowsAt(this.level(), feature)
  readonly stateFormat = (): StateFormat => {
    if (this.allows('stateFormat4')) return 4
    if (this.allows('stateFormat3')) return 3
    return this.allows('packedState') ? 2 : 1
  }
  readonly propose: Propose = (command, timeoutMs) => this.resources.propose(command, timeoutMs)

  get isMigrating(): boolean {
    return this.startedMetadata?.migration.isPending === true
  }

  isDrained(node = this.self): boolean {
    return (
      this.startedMetadata !== undefined && drainOf(this.startedMetadata.state, node) !== undefined
    )
  }

  private createRouter(): Router {
    const { clock } = this
    return new Router({
      self: this.self,
      clock,
      level: this.level,
      shards: this.shards.locals,
      replicasOf: (raftGroup) => this.replicasOf(raftGroup),
      isHealthy: (id) => this.isAlive(id) && !this.peers.isAside(id),
      remote: createRemoteShardCaller(this.transport, this.self, this.level),
    })
  }

  readonly warn: NodeParts['warn'] = (message, fields) => {
    this.emit({ type: 'warning', message, fields })
  }

  ownAddress(): NodeConfig['cluster']['nodes'][number] {
    const own = this.config.cluster.nodes.find((node) => node.id === this.self)
    return defined(own, 'a validated configuration lists the node itself')
  }

  nodeIds(): readonly NodeId[] {
    const state = this.startedMetadata?.state
    const isKnown = state !== undefined && state.clusterName !== ''
    const nodes = isKnown ? state.nodes : this.config.cluster.nodes
    // The list is cached, because the quorum-bounded clock calls this for every timestamp.
    if (nodes !== this.nodeIdCache.of)
      this.nodeIdCache = { of: nodes, ids: nodes.map(({ id }) => id as NodeId) }
    return this.nodeIdCache.ids
  }

  readonly replicaCount = (): number =>
    this.startedMetadata?.state.replicationFactor || this.config.cluster.replicationFactor

  private peerIds(): NodeId[] {
    const unlisted = this.wasBootstrapped
      ? []
      : readUnlistedPeers(this.store).map(({ node }) => node)
    const all = new Set([...this.nodeIds(), ...unlisted, ...this.callers])
    return [...all].filter((id) => id !== this.self)
  }

  async start(): Promise<void> {
    const { joinToken } = this.config.node
    const invited = joinToken === undefined ? {} : { joinToken }
    await this.replicas.recordDamage([
      ...this.log.damagedRaftGroups(),
      ...this.store.damagedRaftGroups,
    ])
    await this.diskSpace.check()
    await this.transport.listen()
    try {
      await awaitAdmission({
        clock: this.clock,
        store: this.store,
        records: this.records,
        self: this.self,
        peers: this.peerIds(),
        callers: () => this.callers,
        introduce: (peer) => introduceIfSameRestore(this, peer),
        readmit: this.isReplicated
          ? (replaces) => this.checkIn({ isNew: true, replaces, ...invited, lost: [] })
          : undefined,
        joins: joinToken !== undefined || this.files.awaitsCluster === true,
        say: (message) => this.warn(message, { errors: this.peers.listFailureReasons() }),
      })
      const { voters, learners } = chooseMetadataMembers(this.config.cluster.nodes)
      await this.replicas.startMetadata(createMembership(voters, learners), async (member) => {
        this.startedMetadata = await startMetadataGroup(this, member, (state) =>
          this.topologyChanged(state),
        )
      })
      let entries = 0
      for (const raftGroup of this.recovered.values()) entries += raftGroup.entries.length
      this.emit({ type: 'recovered', groups: this.recovered.size, entries })
      await this.reconcileTopology(this.topology)
      this.host.start()
      this.leaderWork = createLeaderWork(this)
      this.background.add(...listNodeJobs(this, this.leaderWork))
      this.background.start()
    } catch (error) {
      await this.transport.close()
      throw error
    }
  }

  /**
   * Applies a new configuration. It may differ from the current one only in the sections that can
   * be reloaded (reload.ts).
   */
  reconfigure(config: NodeConfig): void {
    this.config = config
    this.executor.configure?.(config.webhook)
  }

  get metadata(): MetadataGroup {
    return defined(this.startedMetadata, 'the metadata group is started before anything is served')
  }

  get topology(): Topology {
    return this.metadata.state
  }

  get resources(): MetadataClient {
    return this.metadata.client
  }

  get isReady(): boolean {
    return this.ready && !this.failed && !this.isShuttingDown
  }

  /** Whether a graceful stop has begun. It can take minutes, in which the node still answers. */
  get isShuttingDown(): boolean {
    return this.finishing !== undefined
  }

  private topologyChanged(state: Topology): void {
    if (state.clusterName !== '' && !this.wasBootstrapped) {
      this.wasBootstrapped = true
      this.emit({ type: 'bootstrapped', shards: state.shards })
    }
    this.reconcileTopology(state).catch(this.onFatal)
  }

  /** Reconciles peers and local replicas with the topology. */
  private async reconcileTopology(state: Topology): Promise<void> {
    if (state.clusterName === '') return
    this.wasBootstrapped = true
    this.transport.setPeers(addressesInUse(this.config.cluster, toPeerAddresses(state.nodes)))
    this.callers.clear()
    this.memberFile.save(state.nodes.map(({ client }) => client))
    await this.incarnations.adopt(state.admissions ?? [], this.self)
    const listed = toPeerAddresses(this.config.cluster.nodes)
    await rememberUnlistedPeers(this.store, { all: toPeerAddresses(state.nodes), listed })
    await this.replicas.reconcile(
      () => this.topology,
      () => this.metadata.machine.appliedIndex,
    )
  }

  /** A node becomes ready once, when each of its shards has first answered a call. */
  async announceIfReady(): Promise<void> {
    if (this.ready || this.isMigrating || !this.shards.areLed(this.topology)) return
    if (!(await areShardsAnswering(this)) || this.failed || this.isShuttingDown) return
    this.ready = true
    this.emit({ type: 'ready' })
  }

  isAlive(node: NodeId): boolean {
    return this.peers.isAlive(node)
  }

  private replicasOf(raftGroup: RaftGroupId): readonly NodeId[] {
    return (this.topology.placement[raftGroup - 1] ?? []) as NodeId[]
  }

  readonly onFatal = (error: unknown): void => {
    if (this.failed) return
    this.failed = true
    this.background.stop()
    this.emit({ type: 'fatal', error })
  }

  /** Begins a graceful stop. The node still answers calls, but starts no further attempt. */
  finishAttempts(): Promise<void> {
    this.finishing ??= this.failed ? Promise.resolve() : finishAttempts(this)
    return this.finishing
  }

  /** Transfers leaderships, finishes running attempts, flushes and closes. */
  async stop(): Promise<void> {
    await this.finishAttempts()
    if (this.stopping) return
    this.stopping = true
    this.background.stop()
    if (!this.failed) await leaveShards(this, () => !this.failed)
    if (!this.failed) await this.archiver.stop()
    this.wakeups.stop()
    for (const { limits } of this.shards.shards.values()) limits.follow()
    this.leaderWork?.abortRequests()
    await this.startedMetadata?.journal.stop()
    this.router.stop()
    await this.replicas.stop()
    if (!this.failed) {
      await this.shards.stop()
      await this.startedMetadata?.machine.flush()
    }
    await this.host.stop()
    await this.transport.close()
    this.connections.close()
    await this.log.close()
    await this.store.close()
    await this.memberFile.close()
    await this.files.release()
  }
}
