// A node: data directory → state → log → peers → directory → shards → services; stopped in reverse.
// Owns: the composition and its order.  Does not: contain any rule of the parts.

import { defined } from '#base/assert'
import type { GroupId, NodeId } from '#base/brand'
import { type Clock, pause, type Timer } from '#base/clock'
import { withinAllowedHosts } from '#engine/api/access/allowed-hosts'
import { Holds } from '#engine/catalog/holds'
import { ResourceView } from '#engine/catalog/resource-view'
import { Keyring } from '#engine/catalog/secrets/keyring'
import { StoredSecrets } from '#engine/catalog/secrets/secret-source'
import { awaitAdmission, PeerIncarnations } from '#engine/cluster/membership/admission'
import { type AskDirectory, askerOf } from '#engine/cluster/membership/admission-handler'
import { MemberRecords, membershipOf } from '#engine/cluster/membership/member-record'
import { MembershipDriver } from '#engine/cluster/membership/membership-driver'
import { canBeginAnew, isElsewhere } from '#engine/cluster/membership/rebuildable'
import type { MetadataClient } from '#engine/cluster/metadata/metadata-client'
import { MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import {
  drainOf,
  metadataGroupId,
  metadataMembers,
  type Topology,
  wantedIn,
} from '#engine/cluster/metadata/topology'
import { NodeCalls } from '#engine/cluster/node-calls'
import { remoteShards, serveCall } from '#engine/cluster/peer-calls'
import { PeerRegistry } from '#engine/cluster/peer-registry'
import { RecoveryNews } from '#engine/cluster/recovery/recovery-reporter'
import { Router } from '#engine/cluster/router'
import { callPeer } from '#engine/cluster/transport/peer-call'
import type { PeerNetwork } from '#engine/cluster/transport/peer-transport'
import type { Executor } from '#engine/delivery/attempt'
import { ConnectionRegistry } from '#engine/delivery/brokers/connection-registry'
import type { NodeConfig } from '#engine/kernel/config'
import { ClockQuorum, quorumBoundedClock } from '#engine/scheduler/clock-quorum'
import { ScheduleCache, sourcesOf } from '#engine/scheduler/schedules/schedule-times'
import type { RaftConfig } from '#raft/core'
import { createHost, type Host } from '#raft/host'
import type { LogStore, RecoveredGroup } from '#raft/host/ports'
import type { DataDirectory, StateStore } from '#storage'
import { ClockHealth } from './clock-health.ts'
import type { NodeEnvironment } from './environment.ts'
import { shutDownGracefully } from './graceful-shutdown.ts'
import { Leaderships } from './leaderships.ts'
import { directoryWork } from './metadata-wiring.ts'
import { nodeCallHandlers } from './node-call-handlers.ts'
import type { NodeEvent } from './node-events.ts'
import { raftConfigOf } from './raft-options.ts'
import { ReplicaManager, type RunningMember } from './replica-manager.ts'
import { Scrubber } from './scrub.ts'
import { ShardSet } from './shard-set.ts'
import { peerWork } from './transport-wiring.ts'
import { WakeupScheduler } from './wakeup-scheduler.ts'

const maintenanceMs = 100
const refreshTimeoutMs = 3_000

export class SchedNode {
  readonly self: NodeId
  readonly sessionId: number
  readonly config: NodeConfig
  readonly clock: Clock
  readonly clocks: ClockQuorum
  /** By which moments are written down (CLOCK-3). */
  readonly quorumBoundedClock: Clock
  private known = { of: [] as readonly unknown[], ids: [] as readonly NodeId[] }
  readonly router: Router
  readonly shards: ShardSet
  readonly executor: Executor
  /** Seals secrets, and opens them. */
  readonly keyring: Keyring
  readonly connections: ConnectionRegistry
  readonly startedMs: number
  readonly peers: PeerRegistry
  readonly cluster: NodeCalls
  readonly host: Host
  readonly files: DataDirectory
  readonly store: StateStore
  private readonly log: LogStore
  private readonly onEvent: (event: NodeEvent) => void
  readonly doors: NodeEnvironment
  private readonly transport: PeerNetwork
  private readonly pulse: WakeupScheduler
  readonly scrubber: Scrubber
  private readonly news: RecoveryNews
  private readonly members: MembershipDriver
  readonly leaderships: Leaderships
  private readonly raftConfig: RaftConfig
  /** What the log held at the start; handed out once. */
  private readonly recovered = new Map<GroupId, RecoveredGroup>()
  private readonly records: MemberRecords
  private readonly incarnation: number
  private readonly incarnations: PeerIncarnations
  private readonly keeper: ReplicaManager
  private readonly checkIn: AskDirectory
  private directory: MetadataGroup | undefined
  private wasBootstrapped = false
  private maintenance: Timer | undefined
  private ready = false
  private failed = false
  private stopping = false

  constructor(options: {
    readonly config: NodeConfig
    readonly doors: NodeEnvironment
    readonly onEvent: (event: NodeEvent) => void
    readonly directory: DataDirectory
    readonly store: StateStore
    readonly log: LogStore
    readonly incarnation: number
  }) {
    const { config, doors } = options
    const { clock } = doors
    this.config = config
    this.doors = doors
    this.clock = clock
    this.onEvent = options.onEvent
    this.files = options.directory
    this.store = options.store
    this.log = options.log
    this.self = config.node.id as NodeId
    this.startedMs = clock.wallMs()
    // Unique per process: the node, and the millisecond of its start (of a span of 34 years).
    this.sessionId = this.self * 2 ** 40 + (this.startedMs % 2 ** 40)
    this.clocks = new ClockQuorum(this.self, clock)
    this.quorumBoundedClock = quorumBoundedClock(clock, this.clocks, this)
    this.peers = new PeerRegistry(this.self, this.sessionId, clock)
    this.raftConfig = raftConfigOf(config, doors.random(0, 2 ** 31))
    this.pulse = new WakeupScheduler(clock, (error) => this.fatal(error))
    this.scrubber = new Scrubber({ store: options.store, clock, onDamage: (e) => this.fatal(e) })
    this.news = new RecoveryNews(options.store, clock, (error) => this.fatal(error))
    this.keyring = new Keyring(config.secrets, (path) => doors.readKeyFile(path), doors.random)
    const secrets = this.openSecrets()
    this.connections = new ConnectionRegistry({
      clock,
      resources: () => this.resources.table,
      allowNetworks: config.webhook.allowNetworks,
      secrets,
    })
    this.executor = this.createExecutor(secrets)
    this.records = new MemberRecords(options.store)
    this.incarnation = options.incarnation
    this.incarnations = new PeerIncarnations(options.store, (error) => this.fatal(error))
    this.transport = this.createTransport()
    this.checkIn = askerOf({
      transport: this.transport,
      node: this.self,
      incarnation: this.incarnation,
      peers: () => this.peerIds(),
      // Until its directory says so itself: one that joins was told of some nodes only.
      onNodes: (nodes) => this.wasBootstrapped || this.transport.setPeers(nodes),
    })
    this.leaderships = this.createLeaderships()
    const log = this.leaderships.disk.watch(this.log)
    const onFatal = (error: unknown): void => this.fatal(error)
    const { self, transport } = this
    this.host = createHost({
      self,
      log,
      transport,
      clock,
      ...config.timing,
      ...config.raft,
      onFatal,
    })
    for (const group of this.log.recovered()) this.recovered.set(group.group, group)
    this.shards = this.createShards()
    this.router = this.createRouter()
    this.members = this.createMembershipDriver()
    this.cluster = new NodeCalls(self, transport, nodeCallHandlers(this))
    this.keeper = this.createKeeper()
  }

  private openSecrets(): StoredSecrets {
    const { keyring, quorumBoundedClock: clock } = this
    return new StoredSecrets({ keyring, clock, table: () => this.resources.table })
  }

  private createExecutor(secrets: StoredSecrets): Executor {
    const { config, doors, connections, quorumBoundedClock: clock } = this
    const executor = doors.createExecutor(config, clock, secrets, connections)
    return withinAllowedHosts(executor, { resources: () => this.resources, clock })
  }

  private createShards(): ShardSet {
    const { self, sessionId, host, store, recovered, clock, clocks, quorumBoundedClock } = this
    const { pulse, executor, raftConfig } = this
    const { random } = this.doors
    return new ShardSet({
      ...{ self, sessionId, host, store, recovered, clock, clocks, quorumBoundedClock, random },
      ...{ pulse, executor, raftConfig, hasNews: this.hasNews },
      sessionTtlMs: this.config.timing.sessionTtlMs,
      holds: new Holds(
        { table: () => this.resources.table, isCurrent: () => this.part.isCurrent },
        this.quorumBoundedClock,
      ),
      resources: () => this.resources.table,
      shardCount: () => this.topology.shards,
      isAlone: () => this.nodeIds().length === 1,
      router: () => this.router,
      isDrained: () => this.stopping || this.isDrained(),
      webhook: this.config.webhook,
      door: () => this.resources,
      revoke: (node, group, leases) => void this.cluster.tryCall(node, 'revoke', { group, leases }),
      currentSession: (node) => this.peers.sessionOf(node),
      schedules: new ScheduleCache(sourcesOf(() => new ResourceView(this.resources), random)),
      onFatal: (error) => this.fatal(error),
      warn: (message, fields) => this.warn(message, fields),
      onLeader: (group, leading, term) => {
        this.onEvent({ type: 'leader', group, leading, term })
        if (leading) this.directory?.tellLeader(group, term)
      },
    })
  }

  private createKeeper(): ReplicaManager {
    return new ReplicaManager({
      self: this.self,
      clock: this.clock,
      store: this.store,
      records: this.records,
      recovered: this.recovered,
      write: (writes) => this.host.write(writes),
      canRebuild: (group) => {
        const { config, store, directory } = this
        return isElsewhere(group, { config, store, state: directory?.state })
      },
      checkIn: (lost) => this.checkIn({ isNew: false, lost }),
      startShard: (group, nodes, member) => this.shards.start(group, nodes, member),
      endShard: (group) => this.shards.end(group),
      refresh: () => this.resources.refresh(refreshTimeoutMs),
      isStopping: () => this.stopping,
      pause: (ms) => pause(this.clock, ms),
      onFatal: (error) => this.fatal(error),
      say: (message, fields) => this.warn(message, fields),
    })
  }

  private createMembershipDriver(): MembershipDriver {
    return new MembershipDriver({
      self: this.self,
      clock: this.clock,
      wanted: (group) => wantedIn(this.topology, group),
      onStep: (group, step) => this.onEvent({ type: 'members', group, step }),
      leaving: () => this.topology.leaving ?? [],
      propose: (command, timeoutMs) => this.resources.propose(command, timeoutMs),
    })
  }

  private createLeaderships(): Leaderships {
    const { self, clock, config } = this
    return new Leaderships({
      self,
      clock,
      slowWriteMs: (config.timing.electionTicks * config.timing.tickMs) / 2,
      clockHealth: new ClockHealth(clock, this.clocks, () => this.nodeIds()),
      replicas: () => [
        ...this.shards.handles().map((handle) => ({ handle, nodes: this.replicasOf(handle.id) })),
        { handle: this.part.handle, nodes: [] },
      ],
      isFit: (peer) =>
        this.isAlive(peer) && !this.isDrained(peer) && this.peers.get(peer)?.isDraining === false,
      isDrained: () => this.isDrained(),
      warn: (message, fields) => this.warn(message, fields),
    })
  }

  private readonly hasNews = (): boolean => this.directory?.hasShardNews === true

  /** An operator wants the node to lead nothing, and to take on nothing. */
  private isDrained(node = this.self): boolean {
    return this.directory !== undefined && drainOf(this.directory.state, node) !== undefined
  }

  private createRouter(): Router {
    const { clock } = this
    return new Router({
      ...{ self: this.self, clock, hasNews: this.hasNews },
      shards: this.shards.locals,
      replicasOf: (group) => this.replicasOf(group),
      remote: remoteShards(this.transport, this.self),
    })
  }

  private createTransport(): PeerNetwork {
    const { store, incarnation, incarnations } = this
    const onFatal = (error: unknown): void => this.fatal(error)
    return this.doors.connectPeers({
      ...peerWork(this, { store, directory: () => this.directory?.state, onFatal }),
      isDraining: () => this.stopping || this.leaderships.isGivingWay,
      incarnation,
      admit: (peer, theirs) => incarnations.admit(peer, theirs),
      onCall: (call) =>
        serveCall(
          call,
          this.stopping
            ? { node: this.cluster }
            : { node: this.cluster, shards: this.shards.locals, metadata: this.directory?.door },
        ),
    })
  }

  tell(event: NodeEvent): void {
    this.onEvent(event)
  }

  warn(message: string, fields: Readonly<Record<string, unknown>>): void {
    this.onEvent({ type: 'warning', message, fields })
  }

  ownAddress(): NodeConfig['cluster']['nodes'][number] {
    const own = this.config.cluster.nodes.find((node) => node.id === this.self)
    if (own === undefined) throw new Error('the configuration was checked: the node is in it')
    return own
  }

  /** All nodes of the cluster, as far as this one knows them. */
  nodeIds(): readonly NodeId[] {
    const state = this.directory?.state
    const isKnown = state !== undefined && state.clusterName !== ''
    const nodes = isKnown ? state.nodes : this.config.cluster.nodes
    // Asked for with every moment that is written down.
    if (nodes !== this.known.of)
      this.known = { of: nodes, ids: nodes.map(({ id }) => id as NodeId) }
    return this.known.ids
  }

  readonly replicaCount = (): number =>
    this.directory?.state.replicationFactor || this.config.cluster.replicationFactor

  private peerIds(): NodeId[] {
    return this.nodeIds().filter((id) => id !== this.self)
  }

  async start(): Promise<void> {
    const { joinToken } = this.config.node
    const invited = joinToken === undefined ? {} : { joinToken }
    await this.keeper.noteDamage([...this.log.damagedGroups(), ...this.store.damagedGroups])
    await this.transport.listen()
    try {
      await awaitAdmission({
        clock: this.clock,
        store: this.store,
        records: this.records,
        self: this.self,
        peers: this.peerIds(),
        introduce: (peer) => this.transport.introduce(peer),
        readmit: canBeginAnew(this.config)
          ? (replaces) => this.checkIn({ isNew: true, replaces, ...invited, lost: [] })
          : undefined,
        joins: joinToken !== undefined,
        say: (message) => this.onEvent({ type: 'warning', message, fields: {} }),
      })
      const { voters, learners } = metadataMembers(this.config.cluster.nodes)
      await this.keeper.startDirectory(membershipOf(voters, learners), (member) =>
        this.startDirectory(member),
      )
      let entries = 0
      for (const group of this.recovered.values()) entries += group.entries.length
      this.onEvent({ type: 'recovered', groups: this.recovered.size, entries })
      await this.follow(this.topology)
      this.host.start()
      this.maintainLater()
    } catch (error) {
      await this.transport.close()
      throw error
    }
  }

  get part(): MetadataGroup {
    return defined(this.directory, 'the directory is started before anything is served')
  }

  get topology(): Topology {
    return this.part.state
  }

  get traffic(): ReturnType<PeerNetwork['traffic']> {
    return this.transport.traffic()
  }

  /** Reads and changes what the whole cluster agrees on. */
  get resources(): MetadataClient {
    return this.part.door
  }

  get isReady(): boolean {
    return this.ready && !this.failed && !this.stopping
  }

  private async startDirectory({ id, bootstrap }: RunningMember): Promise<void> {
    this.directory = await MetadataGroup.start({
      store: this.store,
      host: this.host,
      raftConfig: { ...this.raftConfig, self: id },
      bootstrap,
      recovered: this.recovered.get(metadataGroupId),
      askLeader: (to, body, timeoutMs) =>
        callPeer(this.transport, { kind: 'directory', from: this.self, to, body, timeoutMs }),
      ...directoryWork(this),
      onChange: (state) => this.directoryChanged(state),
      onResources: () => this.shards.resourcesChanged(),
      onFatal: (error) => this.fatal(error),
    })
  }

  private directoryChanged(state: Topology): void {
    if (state.clusterName !== '' && !this.wasBootstrapped) {
      this.wasBootstrapped = true
      this.onEvent({ type: 'bootstrapped', shards: state.shards })
    }
    this.follow(state).catch((error: unknown) => this.fatal(error))
  }

  /** Peers, and replicas of this node, are what the directory says. */
  private async follow(state: Topology): Promise<void> {
    if (state.clusterName === '') return
    this.wasBootstrapped = true
    this.transport.setPeers(
      state.nodes.map(({ id, peer }) => ({ node: id as NodeId, address: peer })),
    )
    await this.incarnations.learn(state.admissions ?? [], this.self)
    await this.keeper.follow(
      () => this.topology,
      () => this.part.directory.appliedIndex,
    )
  }

  private maintainLater(): void {
    this.maintenance = this.clock.after(maintenanceMs, () => {
      this.maintain()
      if (!this.failed && !this.stopping) this.maintainLater()
    })
  }

  private maintain(): void {
    if (this.failed || this.stopping) return
    // Whoever met the failure may have been told of it and gone on (STORAGE-8).
    if (this.store.failure !== undefined) return this.fatal(this.store.failure)
    try {
      this.part.maintain()
      this.keeper.maintain()
      this.news.maintain((command, timeoutMs) => this.resources.propose(command, timeoutMs))
      this.members.maintain([this.part.handle, ...this.shards.handles()])
      this.shards.maintain()
      this.scrubber.maintain()
      this.leaderships.maintain()
      if (!this.ready && this.shards.areLed(this.topology)) {
        this.ready = true
        this.onEvent({ type: 'ready' })
      }
    } catch (error) {
      this.fatal(error)
    }
  }

  isAlive(node: NodeId): boolean {
    return this.peers.isAlive(node)
  }

  private replicasOf(group: GroupId): readonly NodeId[] {
    return (this.topology.placement[group - 1] ?? []) as NodeId[]
  }

  private fatal(error: unknown): void {
    if (this.failed) return
    this.failed = true
    this.onEvent({ type: 'fatal', error })
  }

  /** Gives the leaderships away, finishes what runs, flushes, closes. */
  async stop(): Promise<void> {
    if (this.stopping) return
    this.stopping = true
    if (!this.failed) {
      const { self, clock, executor, shards } = this
      const isAlone = this.nodeIds().length === 1
      const goesOn = (): boolean => !this.failed
      await shutDownGracefully({ self, clock, executor, shards, isAlone, goesOn })
    }
    this.maintenance?.cancel()
    this.pulse.stop()
    await this.directory?.stopOperations()
    this.scrubber.stop()
    this.router.stop()
    await this.keeper.stop()
    if (!this.failed) {
      await this.shards.stop()
      await this.directory?.stop()
    }
    await this.host.stop()
    await this.transport.close()
    await this.log.close()
    await this.store.close()
    this.files.release()
  }
}
