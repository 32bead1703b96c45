// Watches the free space of this node's disk, and learns from the pings which peers have run short.
// storage/disk/disk-budget.ts says when a disk counts as full.
//   SPACE-4. A node refuses new work while any running node that holds a shard has a full disk. A
//       follower stores whatever its leader accepts, so it has to be protected at the door. A node
//       that has withdrawn (withdrawal.ts) does not count.
//   SPACE-9. A node accepts work only if each of those disks has room for it, beside the work that
//       was accepted too recently to show in the disk's last measurement.

import type { NodeId } from '#base/brand'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { DataDisk } from '#storage'
import type { Clock } from '#base/clock'
import type { Topology } from '#engine/cluster/metadata/topology'
import type { PeerRegistry, PeerState } from '#engine/cluster/peer-registry'
import { AcceptedBytes } from './accepted-bytes.ts'

const checkEveryMs = 200
/**
 * A peer's report counts for this long. A busy peer may miss a few pings, but one that has stopped
 * writes nothing, and must not keep the others from working.
 */
export const reportValidMs = 10_000
/** Accepted work takes at most about this long to be applied on every replica, and measured there. */
export const settleMs = 2_000

/** How many bytes of new work a disk could take at a time of this node's monotonic clock. */
interface Room {
  readonly bytes: number
  readonly atMs: number
}

interface Node {
  readonly self: NodeId
  readonly clock: Clock
  readonly peers: PeerRegistry
  readonly topology: Pick<Topology, 'placement'>
  readonly withdrawal: { readonly isWithdrawn: boolean }
  readonly shards: { readonly flushScheduler: { readonly unwrittenBytes: number } }
  nodeIds(): readonly NodeId[]
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class DiskSpace {
  /** Whether this node's own disk is too full for new work. */
  isFull = false
  readonly #node: Node
  readonly #disk: Pick<DataDisk, 'check'> | undefined
  readonly #accepted = new AcceptedBytes(reportValidMs + settleMs)
  #room: Room = { bytes: Infinity, atMs: 0 }

  /** A node without `disk` keeps its data in memory, and never runs short. */
  constructor(node: Node, disk: Pick<DataDisk, 'check'> | undefined) {
    this.#node = node
    this.#disk = disk
  }

  get forbidsWork(): boolean {
    return this.isFull && !this.#node.withdrawal.isWithdrawn
  }

  /** The room that this node tells its peers, who take 0 for no limit. */
  get reportedRoomBytes(): number {
    const { bytes = Infinity } = this.#findRoom(this.#node.self) ?? {}
    return bytes === Infinity ? 0 : Math.max(1, bytes)
  }

  /** Returns a node whose full disk forbids new work, if there is one (SPACE-4). */
  readonly findFullNode = (): NodeId | undefined =>
    this.#node.nodeIds().find((id) => this.#reportsFull(id) && this.#holdsShard(id))

  /** Counts `bytes` as accepted, or else returns a node that has no room for them (SPACE-9). */
  readonly claimRoom = (bytes: number): NodeId | undefined => {
    const nodes = this.#node.nodeIds()
    const lacking = nodes.find((id) => {
      const room = this.#findRoom(id)
      if (room === undefined || !this.#holdsShard(id)) return false
      // Every node accepts work, and knows only its own. It assumes that the others were as busy.
      const unmeasuredBytes = nodes.length * this.#accepted.sumSince(room.atMs - settleMs)
      return unmeasuredBytes + bytes > room.bytes
    })
    if (lacking === undefined) this.#accepted.add(this.#node.clock.monotonicMs(), bytes)
    return lacking
  }

  backgroundJobs(): BackgroundJob[] {
    if (this.#disk === undefined) return []
    return [{ name: 'check the disk space', everyMs: checkEveryMs, run: () => this.check() }]
  }

  async check(): Promise<void> {
    const atMs = this.#node.clock.monotonicMs()
    const { unwrittenBytes } = this.#node.shards.flushScheduler
    const found = await this.#disk?.check(this.isFull, unwrittenBytes).catch(retryAtNextRun)
    if (found === undefined) return
    const { isFull, roomBytes } = found
    this.#room = { bytes: roomBytes, atMs }
    if (isFull === this.isFull) return
    this.isFull = isFull
    const message = isFull
      ? 'the disk is nearly full: delete tasks, or enlarge the disk'
      : 'the disk has room for new work again'
    this.#node.warn(message, {})
  }

  #reportsFull(id: NodeId): boolean {
    return id === this.#node.self ? this.forbidsWork : this.#findReport(id)?.isDiskFull === true
  }

  /** Returns undefined if the node's disk sets no limit. */
  #findRoom(id: NodeId): Room | undefined {
    if (id === this.#node.self) {
      const isUnlimited = this.#room.bytes === Infinity || this.#node.withdrawal.isWithdrawn
      return isUnlimited ? undefined : this.#room
    }
    const peer = this.#findReport(id)
    const bytes = peer?.vitals?.diskRoomBytes ?? 0
    return peer === undefined || bytes === 0 ? undefined : { bytes, atMs: peer.lastSeenMs }
  }

  #findReport(id: NodeId): PeerState | undefined {
    const { peers, clock } = this.#node
    const peer = peers.get(id)
    return peer && clock.monotonicMs() - peer.lastSeenMs < reportValidMs ? peer : undefined
  }

  #holdsShard(id: NodeId): boolean {
    return this.#node.topology.placement.some((nodes) => nodes.includes(id))
  }
}
