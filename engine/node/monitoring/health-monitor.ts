// Monitors a running node for its operator. It logs outages, warns if the configured addresses
// differ from those that the cluster has stored, and answers the health checks. The node itself
// does not depend on it.

import type { Logger } from 'pino'
import { type RaftGroupId, nodeOf } from '#base/brand'
import type { Timer } from '#base/clock'
import { metadataGroupId, getWantedMembers } from '#engine/cluster/metadata/topology'
import { retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { RaftGroupHandle } from '#raft/host'
import { adviseOnReadAhead } from '../health/device-read-ahead.ts'
import { readMachineBytes } from '#engine/kernel/machine-memory'
import { readMemoryPlan } from '#engine/kernel/memory-plan'
import { logEvent } from '../process/log.ts'
import {
  listAddressDifferences,
  addressesInUse,
  toPeerAddresses,
  storeOwnAddresses,
} from '../wiring/node-addresses.ts'
import type { SchedNode } from '../node.ts'
import { OutageWatch } from '../health/outage-watch.ts'

const checkEveryMs = 500
/** A replica has this long to show that it has caught up. */
const catchUpMsMax = 2_000

const movedAdvice =
  'the addresses in the file are not those that the cluster has stored, and the stored ones are ' +
  'used. If nodes have moved, see docs/operate/scale.md, "Change addresses"'

export class HealthMonitor {
  private readonly node: SchedNode
  private readonly logger: Logger
  private readonly outages: OutageWatch
  private loggedDifferences = ''
  private wasServing = false
  private isStopped = false
  private timer: Timer | undefined

  constructor(node: SchedNode, logger: Logger) {
    this.node = node
    this.logger = logger
    this.outages = new OutageWatch({
      self: node.self,
      topology: () => node.topology,
      peers: () => {
        const { cluster } = node.config
        const { nodes } = node.topology.clusterName === '' ? cluster : node.topology
        return addressesInUse(cluster, toPeerAddresses(nodes))
      },
      isAlive: (peer) => node.isAlive(peer),
      failureOf: (peer) => node.peers.failureOf(peer)?.reason,
      replicaOf: (raftGroup) => this.replicaOf(raftGroup),
      emit: (event) => logEvent(logger, event),
    })
  }

  /** Starts monitoring. `onChange` is called whenever the node starts or stops serving. */
  start(onChange: (isServing: boolean) => void): void {
    this.node.background.add({
      name: 'store changed addresses',
      everyMs: checkEveryMs,
      isEnabled: () =>
        this.node.metadata.isCurrent && this.node.config.cluster.addressesFrom === 'file',
      run: () => this.storeChangedAddresses().catch(retryAtNextRun),
    })
    this.node.background.add({
      name: "check the disk's read-ahead",
      everyMs: 24 * 3_600_000,
      run: () => this.checkReadAhead().catch(retryAtNextRun),
    })
    this.checkHealth(onChange)
  }

  private async checkReadAhead(): Promise<void> {
    const { environment, files, warn } = this.node
    const advice = await adviseOnReadAhead(files.state)
    if (advice === undefined) return
    const { diskUsedBytes } = await environment.measure(files)
    if (diskUsedBytes > readMachineBytes() / readMemoryPlan().nodesOnMachine) warn(advice, {})
  }

  /** This has its own timer, because it must report a fatal error, which ends background jobs. */
  private checkHealth(onChange: (isServing: boolean) => void): void {
    const { clock } = this.node
    this.outages.check(clock.monotonicMs())
    this.checkAddresses()
    const isServing = this.whyNotServing() === undefined
    if (isServing !== this.wasServing) onChange(isServing)
    this.wasServing = isServing
    this.timer = clock.after(checkEveryMs, () => this.checkHealth(onChange))
  }

  stop(): void {
    this.isStopped = true
    this.timer?.cancel()
  }

  whyNotServing(): string | undefined {
    if (this.isStopped) return 'it is shutting down'
    if (!this.outages.hasMajority) return 'it reaches no majority'
    return this.node.isReady ? this.node.health.whyNotServing() : 'not ready'
  }

  /**
   * Returns why the node has not caught up. Returns undefined if every replica placed on it is a
   * voter and has all entries that are committed now.
   */
  async whyNotCaughtUp(): Promise<string | undefined> {
    const { self, topology, clock } = this.node
    const why = this.whyNotServing()
    if (why !== undefined) return why
    const shards = topology.placement.flatMap((nodes, at) => (nodes.includes(self) ? at + 1 : []))
    const deadlineMs = clock.monotonicMs() + catchUpMsMax
    const raftGroups = [metadataGroupId, ...shards] as RaftGroupId[]
    const answers = await Promise.all(
      raftGroups.map((raftGroup) => this.hasCaughtUp(raftGroup, deadlineMs)),
    )
    const behind = raftGroups.filter((_, at) => !answers[at])
    return behind.length === 0 ? undefined : `behind in shard ${behind.join(', ')}`
  }

  private hasCaughtUp(raftGroup: RaftGroupId, deadlineMs: number): Promise<boolean> {
    const replica = this.replicaOf(raftGroup)
    const { self, topology } = this.node
    // Require a vote only if the replica is meant to have one. In a large cluster, some nodes
    // remain learners of the metadata group.
    const wanted = getWantedMembers(topology, raftGroup).voters.find(
      (member) => nodeOf(member) === self,
    )
    if (replica === undefined || (wanted !== undefined && !replica.voters.includes(wanted))) {
      return Promise.resolve(false)
    }
    return new Promise((resolve) => {
      replica.read(deadlineMs, ({ type }) => resolve(type === 'ready'))
    })
  }

  private replicaOf(raftGroup: RaftGroupId): RaftGroupHandle | undefined {
    const { metadata, shards } = this.node
    return raftGroup === metadataGroupId ? metadata.handle : shards.locals.get(raftGroup)?.handle
  }

  private async storeChangedAddresses(): Promise<void> {
    const { node, logger } = this
    if (listAddressDifferences([node.ownAddress()], node.topology).length === 0) return
    if (!(await storeOwnAddresses(node))) return
    const { client, peer, admin } = node.ownAddress()
    logger.info({ event: 'addressesStored', client, peer, admin }, 'its addresses are stored')
  }

  private checkAddresses(): void {
    const { node, logger } = this
    // Wait until the metadata replica has caught up. Before that, its topology may be out of date.
    if (!node.metadata.isCurrent) return
    const { nodes, addressesFrom } = node.config.cluster
    if (addressesFrom === 'file') return
    const differences = listAddressDifferences(nodes, node.topology)
    if (differences.join() === this.loggedDifferences) return
    this.loggedDifferences = differences.join()
    if (differences.length > 0) logger.warn({ event: 'addressesDiffer', differences }, movedAdvice)
  }
}
