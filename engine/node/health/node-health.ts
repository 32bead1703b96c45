// Examines this node a few times a second. The nodes exchange their vitals in the answers to the
// pings that they send anyway, so a healthy cluster pays no message and no write for this.
//
//   disk, clock, keys ──▶ own vitals ──┐
//                                      ├─▶ symptoms.ts ─▶ stand-aside.ts ─▶ leaderships, problems
//   answers to pings ──▶ peers' vitals ┘

import type { NodeId, RaftGroupId } from '#base/brand'
import type { Clock } from '#base/clock'
import type { Keyring } from '#engine/catalog/secrets/keyring'
import { findMissingKeyIds } from '#engine/catalog/secrets/secret-records'
import type { MetadataClient } from '#engine/cluster/metadata/metadata-client'
import { invitationOf, metadataGroupId, type Topology } from '#engine/cluster/metadata/topology'
import { type PeerRegistry, spikeLimits } from '#engine/cluster/peer-registry'
import type { WireVitals } from '#engine/cluster/transport/wire'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import { loadLimits } from '#engine/kernel/load/load-limits'
import type { LoadMeter } from '#engine/kernel/load/load-meter'
import type { NodeConfig } from '#engine/kernel/config'
import { parseMemory } from '#engine/kernel/memory-setting'
import { RecentEvents } from '#engine/kernel/recent-events'
import type { ClockQuorum } from '#engine/leader/clock-quorum'
import type { Host, RaftGroupHandle } from '#raft/host'
import { measureClockSkew } from './clock-health.ts'
import { DiskHealth } from './disk-health.ts'
import { MemoryWatch } from './memory-watch.ts'
import { MetadataLag } from './metadata-lag.ts'
import { hasLeader, isMajorityAlive, outageAfterMs } from './outage-watch.ts'
import { ReachedLimits } from './reached-limits.ts'
import { asideLimits, type Headcount, StandAside } from './stand-aside.ts'
import {
  type Comparison,
  findBadLink,
  findLackingKeys,
  findPacketLoss,
  findSlowAnswers,
  findSlowDisk,
  findWrongClock,
  isLinked,
} from './symptoms.ts'
import type { Withdrawal } from './withdrawal.ts'

/** A suspect disk that has been idle for this long gets a write, to see if it is still slow. */
const probeAfterMs = 500

interface Node {
  readonly self: NodeId
  readonly clock: Clock
  readonly clocks: ClockQuorum
  readonly config: NodeConfig
  readonly peers: PeerRegistry
  readonly withdrawal: Withdrawal
  readonly diskSpace: { readonly reportedRoomBytes: number }
  readonly host: Host
  readonly keyring: Keyring
  readonly resources: MetadataClient
  readonly startedMetadata: { readonly machine: { readonly appliedIndex: number } } | undefined
  readonly topology: Topology
  readonly background: { readonly load: LoadMeter }
  readonly shards: {
    readonly isLoading: boolean
    readonly locals: ReadonlyMap<RaftGroupId, { readonly handle: RaftGroupHandle }>
  }
  nodeIds(): readonly NodeId[]
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class NodeHealth {
  readonly disk: DiskHealth
  readonly memory: MemoryWatch
  readonly aside: StandAside
  readonly reachedLimits: ReachedLimits
  /** True if this node misses shards that another node may reach, so that callers should leave. */
  isCutOff = false
  readonly #node: Node
  /**
   * The number of consecutive checks at which the node had no majority. A starting node answers
   * pings long before it sends any. It counts as isolated, or its peers would blame their links.
   */
  #isolatedCount = 1
  #isDiskSuspect = false
  readonly #stalls = new RecentEvents(spikeLimits.windowMs)
  readonly #metadataLag = new MetadataLag()
  #checkedAtMs = Infinity
  #keys = { generation: -1, areLacking: false }

  constructor(node: Node) {
    const { electionTicks, tickMs } = node.config.timing
    this.#node = node
    this.disk = new DiskHealth(node.clock, (electionTicks * tickMs) / 2)
    const { memory } = node.config.node
    this.memory = new MemoryWatch(node.warn, memory === undefined ? Infinity : parseMemory(memory))
    this.aside = new StandAside(node.warn)
    this.reachedLimits = new ReachedLimits(node.clock, node.warn)
  }

  readVitals(): WireVitals {
    const { startedMetadata } = this.#node
    return {
      links: this.#node.peers.listLinks(),
      writeMs: Math.ceil(this.disk.currentMs),
      isolated: this.#isolatedCount > 0,
      aside: this.aside.isAside,
      lacksKeys: this.#keys.areLacking,
      diskRoomBytes: this.#node.diskSpace.reportedRoomBytes,
      ...(startedMetadata && { metadataIndex: startedMetadata.machine.appliedIndex }),
    }
  }

  /** A slow disk or a wrong clock is no reason, since the node passes calls on as fast as ever. */
  whyNotServing(): string | undefined {
    if (this.isCutOff) return 'it is cut off from some shards'
    if (this.#metadataLag.isBehind && this.aside.has('metadata')) return 'its metadata is behind'
    return this.aside.isAsideFor('answers') ? 'it is much slower than its peers' : undefined
  }

  backgroundJobs(): BackgroundJob[] {
    const probe = { group: metadataGroupId, entries: [], isProbe: true }
    return [
      { name: 'watch for pauses', run: () => this.disk.tick() },
      { name: 'compare with peers', everyMs: asideLimits.checkEveryMs, run: () => this.#check() },
      {
        name: 'probe the disk',
        isEnabled: () => this.#isDiskSuspect && this.disk.idleMs >= probeAfterMs,
        run: () => this.#node.host.write([probe]).catch(retryAtNextRun),
      },
    ]
  }

  #check(): void {
    const { self, clock, clocks, config, peers, topology, background } = this.#node
    const nodes = this.#node.nodeIds().filter((id) => invitationOf(topology, id) === undefined)
    const living = nodes.filter((id) => id !== self && peers.isAlive(id))
    this.#checkKeys()
    const comparison: Comparison = {
      self,
      own: this.readVitals(),
      peers: new Map(living.map((id) => [id, peers.get(id)?.vitals])),
      noiseMs: config.timing.tickMs,
      isSaturated: background.load.utilization >= loadLimits.blamed,
    }
    const disk = findSlowDisk(comparison, this.disk)
    // A node that is slow because of its own work would only pass that work on (NODE-8). One that
    // is short of memory may be busy with collecting garbage instead.
    const isWorking = background.load.isWorkingHard && !this.memory.isHeapCritical
    // A node that loads its backlog takes no leaderships anyway, and needs no rest afterwards.
    const isExcused = isWorking || this.#node.shards.isLoading || background.load.defers('handover')
    const loss = findPacketLoss(comparison, this.#countStalls(clock.monotonicMs()))
    const ofDisk = {
      disk: isExcused && !this.disk.isStalling ? undefined : disk,
      space: this.#node.withdrawal.symptom,
    }
    const ofPeers = {
      link: findBadLink(comparison, nodes),
      answers: isExcused
        ? undefined
        : (findSlowAnswers(comparison, this.aside.has('answers')) ?? loss),
      clock: findWrongClock(
        measureClockSkew(clocks, this.#node.nodeIds(), this.aside.has('clock')),
      ),
      keys: findLackingKeys(comparison, this.aside.has('keys')),
      metadata: this.#metadataLag.judge(clock.monotonicMs(), comparison),
    }
    // A node that hears nobody cannot tell whether it has recovered.
    const symptoms = living.length === 0 && nodes.length > 1 ? ofDisk : { ...ofDisk, ...ofPeers }
    this.aside.update(clock.monotonicMs(), symptoms, this.#countHeads(nodes.length, living))
    this.#isDiskSuspect = disk !== undefined && disk.severity !== 'SHARED'

    const reaches = (id: NodeId): boolean => isLinked(comparison, id)
    this.#isolatedCount = isMajorityAlive(nodes, reaches) ? 0 : this.#isolatedCount + 1
    const isIsolated = this.#isolatedCount * asideLimits.checkEveryMs >= outageAfterMs
    this.isCutOff = (isIsolated || this.aside.has('link')) && !this.#reachesAllShards(reaches)
  }

  /** A check that comes late shows that the event loop has paused. */
  #countStalls(nowMs: number): number {
    const lateMs = nowMs - this.#checkedAtMs - asideLimits.checkEveryMs
    if (lateMs > 0.75 * spikeLimits.delayMs) this.#stalls.add(nowMs)
    this.#checkedAtMs = nowMs
    return this.#stalls.count(nowMs)
  }

  #checkKeys(): void {
    const { keyring, resources } = this.#node
    const { generation } = resources.table
    if (generation === this.#keys.generation && !this.#keys.areLacking) return
    this.#keys = { generation, areLacking: findMissingKeyIds(keyring, resources.table).length > 0 }
  }

  #countHeads(nodes: number, living: readonly NodeId[]): Headcount {
    const peers = living.map((id) => this.#node.peers.get(id))
    return {
      nodes,
      peersAside: peers.filter((peer) => peer?.vitals?.aside === true).length,
      isLastResort: peers.length > 0 && peers.every((peer) => peer?.isDraining === true),
    }
  }

  #reachesAllShards(reaches: (id: NodeId) => boolean): boolean {
    const { self, topology, shards } = this.#node
    return topology.placement.every((nodes, at) => {
      const handle = shards.locals.get((at + 1) as RaftGroupId)?.handle
      return handle ? hasLeader(handle, self, reaches) : isMajorityAlive(nodes as NodeId[], reaches)
    })
  }
}
