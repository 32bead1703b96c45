// Watches the free space of this node's disk, and learns from the pings which peers have run short.
// storage/disk/disk-budget.ts says when a disk counts as full.
//   SPACE-4. A node refuses new work while any running node that holds a shard has a full disk. A
//       follower stores whatever its leader accepts, so it has to be protected at the door. A node
//       that has withdrawn (withdrawal.ts) does not count.

import type { NodeId } from '#base/brand'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { DataDisk } from '#storage'
import type { Clock } from '#base/clock'
import type { Topology } from '#engine/cluster/metadata/topology'
import type { PeerRegistry } from '#engine/cluster/peer-registry'

const checkEveryMs = 200
/**
 * A peer's report counts for this long. A busy peer may miss a few pings, but one that has stopped
 * writes nothing, and must not keep the others from working.
 */
export const reportValidMs = 10_000

interface Node {
  readonly self: NodeId
  readonly clock: Clock
  readonly peers: PeerRegistry
  readonly topology: Pick<Topology, 'placement'>
  readonly withdrawal: { readonly isWithdrawn: boolean }
  nodeIds(): readonly NodeId[]
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class DiskSpace {
  /** Whether this node's own disk is too full for new work. */
  isFull = false
  readonly #node: Node
  readonly #disk: Pick<DataDisk, 'check'> | undefined

  /** A node without `disk` keeps its data in memory, and never runs short. */
  constructor(node: Node, disk: Pick<DataDisk, 'check'> | undefined) {
    this.#node = node
    this.#disk = disk
  }

  get forbidsWork(): boolean {
    return this.isFull && !this.#node.withdrawal.isWithdrawn
  }

  /** Returns a node whose full disk forbids new work, if there is one (SPACE-4). */
  readonly findFullNode = (): NodeId | undefined =>
    this.#node.nodeIds().find((id) => this.#reportsFull(id) && this.#holdsShard(id))

  backgroundJobs(): BackgroundJob[] {
    if (this.#disk === undefined) return []
    return [{ name: 'check the disk space', everyMs: checkEveryMs, run: () => this.check() }]
  }

  async check(): Promise<void> {
    const isFull = await this.#disk?.check(this.isFull).catch(retryAtNextRun)
    if (isFull === undefined || isFull === this.isFull) return
    this.isFull = isFull
    const message = isFull
      ? 'the disk is nearly full: delete tasks, or enlarge the disk'
      : 'the disk has room for new work again'
    this.#node.warn(message, {})
  }

  #reportsFull(id: NodeId): boolean {
    const { self, peers, clock } = this.#node
    if (id === self) return this.forbidsWork
    const peer = peers.get(id)
    return peer?.isDiskFull === true && clock.monotonicMs() - peer.lastSeenMs < reportValidMs
  }

  #holdsShard(id: NodeId): boolean {
    return this.#node.topology.placement.some((nodes) => nodes.includes(id))
  }
}
