// Lets a node whose disk is nearly full stop storing its shards' entries, so that the others can go
// on accepting work. To their leaders its replicas look dead. It still votes, follows the metadata
// group and passes calls on. Raft is safe whatever messages are lost, so this risks no data.
//   SPACE-8. A full node withdraws only if each of its shards has a majority of other voters with
//       much more room. It rejoins when it has room, when a shard needs it for a majority, or when
//       catching up would free its disk because tasks have been deleted.

import type { NodeId, RaftGroupId } from '#base/brand'
import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { metadataGroupId, type Topology } from '#engine/cluster/metadata/topology'
import type { NodeCalls } from '#engine/cluster/node-calls'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { Transport } from '#raft/host/ports'
import type { Symptom } from './stand-aside.ts'

const checkEveryMs = 500
/** Rejoining may overflow the disk, so a peer that misses a few checks does not cause it. */
const doubtsMax = 8
/** Disks that fill up together must all keep their replicas, and refuse work instead. */
const roomFactor = 4
const gainBytesMin = 1 << 20

interface Node {
  readonly self: NodeId
  readonly cluster: NodeCalls
  readonly topology: Topology
  readonly diskSpace: { readonly isFull: boolean }
  nodeIds(): readonly NodeId[]
  isAlive(node: NodeId): boolean
}

/**
 * A node is UNDECIDED from its start until it has heard its peers. If it is full, it stores nothing
 * in that time, since it may have been withdrawn and have more to catch up on than fits. A LEAVING
 * node is handing over its leaderships.
 */
type Phase = 'UNDECIDED' | 'STORING' | 'LEAVING' | 'WITHDRAWN'

export class Withdrawal {
  readonly #node: Node
  #phase: Phase = 'UNDECIDED'
  #doubtCount = 0
  /** It lasts until the disk has room, since a node that rejoins for a majority is still full. */
  #hasLeft = false

  constructor(node: Node) {
    this.#node = node
  }

  get isWithdrawn(): boolean {
    return this.#phase === 'WITHDRAWN'
  }

  get symptom(): Symptom | undefined {
    if (!this.#hasLeft) return undefined
    const text = 'its disk is too full to store new tasks'
    return { text, remedy: 'make room on it', patienceMs: 0, severity: 'GRAVE' }
  }

  backgroundJobs(): BackgroundJob[] {
    const isEnabled = (): boolean =>
      this.#node.diskSpace.isFull || this.#hasLeft || this.#phase !== 'STORING'
    return [
      { name: 'withdraw if full', everyMs: checkEveryMs, isEnabled, run: () => this.#check() },
    ]
  }

  /**
   * Wraps the Raft transport. Heartbeats still come in, so the node knows the leaders. Its replies
   * are dropped, because each would make the leader send the missing entries again.
   */
  filter(transport: Transport): Transport {
    const keep = <
      T extends { readonly group: RaftGroupId; readonly message: { readonly type: string } },
    >(
      all: readonly T[],
      dropped: string,
    ): T[] =>
      all.filter(({ group, message }) => group === metadataGroupId || message.type !== dropped)
    return {
      start: (handler) =>
        transport.start({
          ...handler,
          onMessages: (from, messages) =>
            handler.onMessages(
              from,
              this.#isDeclining ? keep(messages, 'AppendEntries') : messages,
            ),
          onSnapshot: async (route, stream) =>
            this.#isDeclining && route.group !== metadataGroupId
              ? { staged: false, chunks: 0 }
              : await handler.onSnapshot(route, stream),
        }),
      sendBeat: (to, beat) =>
        transport.sendBeat(
          to,
          this.#isDeclining ? { ...beat, messages: keep(beat.messages, 'HeartbeatReply') } : beat,
        ),
      send: (to, group, message) => transport.send(to, group, message),
      flush: () => transport.flush(),
      sendSnapshot: (route, stream) => transport.sendSnapshot(route, stream),
      askSnapshot: (route, head) => transport.askSnapshot(route, head),
      close: () => transport.close(),
    }
  }

  get #isDeclining(): boolean {
    return this.#phase !== 'STORING' && this.#node.diskSpace.isFull
  }

  async #check(): Promise<void> {
    const { self, diskSpace, cluster } = this.#node
    if (!diskSpace.isFull) {
      this.#phase = 'STORING'
      this.#hasLeft = false
      return
    }
    const living = this.#node.nodeIds().filter((id) => this.#node.isAlive(id))
    const ask = async (id: number) => [id, await cluster.tryCall(id, 'status', {})] as const
    const reports = new Map(await Promise.all(living.map(ask)))
    const own = reports.get(self)
    reports.delete(self)
    if (own !== undefined && this.#isDispensable(own, reports) && !wouldShrink(own, reports)) {
      this.#doubtCount = 0
      this.#hasLeft = true
      const isLeading = own.groups.some(({ group, leads }) => leads && group !== metadataGroupId)
      this.#phase = isLeading ? 'LEAVING' : 'WITHDRAWN'
      return
    }
    this.#doubtCount += 1
    if (this.#doubtCount >= doubtsMax) this.#phase = 'STORING'
  }

  #isDispensable(own: NodeReport, peers: Reports): boolean {
    const { self, topology } = this.#node
    const canStandIn = (id: number, shard: number): boolean => {
      const peer = peers.get(id)
      const [ours, theirs] = [own, peer].map((one) =>
        one?.groups.find(({ group }) => group === shard),
      )
      const members = theirs?.members ?? []
      if (peer === undefined || !members.some(({ node, votes }) => node === id && votes))
        return false
      // A peer that fills up later refuses work itself, and this node's return would not help it.
      if (this.isWithdrawn) return peer.isWithdrawn !== true
      // Nothing would commit until a lagging peer had caught up.
      if ((theirs?.last ?? 0) < (ours?.commit ?? 0)) return false
      return peer.isDiskFull !== true && peer.diskFreeBytes > roomFactor * own.diskFreeBytes
    }
    return (
      topology.shards > 0 &&
      topology.placement.every(
        (nodes, at) =>
          !nodes.includes(self) ||
          2 * nodes.filter((id) => canStandIn(id, at + 1)).length > nodes.length,
      )
    )
  }
}

type Reports = ReadonlyMap<number, NodeReport | undefined>

/** Returns whether the shards now hold much less than this node's replicas, and would fit. */
function wouldShrink(own: NodeReport, peers: Reports): boolean {
  const led = [...peers.values()].flatMap((peer) => peer?.groups.filter(({ leads }) => leads) ?? [])
  let [ownBytes, currentBytes] = [0, 0]
  for (const { group, tasks } of own.groups) {
    const bytes = tasks?.storedBytes ?? 0
    ownBytes += bytes
    currentBytes += led.find((one) => one.group === group)?.tasks?.storedBytes ?? bytes
  }
  return currentBytes < own.diskFreeBytes && 2 * currentBytes + gainBytesMin < ownBytes
}
