// Leader balancing: transfers leaderships to healthy preferred leaders, and all of them while this
// node stands aside (health/stand-aside.ts) or is drained. Nothing is forced: a failed transfer is
// retried, and a leader without a fit successor stays.
//   NODE-6. A leader that sends a snapshot stays until the replica has caught up from it: the next
//       leader would start over, so a slow replica might never finish. Only a drain or a grave
//       symptom, such as a hanging disk, overrides this.
//   NODE-8. The same holds for a leader that a peak overloads. Its writes look slow because its
//       event loop lags. A successor would first apply its backlog, lag too, and pass the shard on.

import { type NodeId, nodeOf } from '#base/brand'
import { promotionLagMax } from '#engine/cluster/membership/membership-step'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { LoadMeter } from '#engine/kernel/load/load-meter'
import type { RaftGroupHandle } from '#raft/host'
import type { StandAside } from '../health/stand-aside.ts'

const balanceIntervalMs = 2_000
/** A transfer is given up after an election timeout; then it may be tried again. */
const giveWayIntervalMs = 1_000
/** Entries that a node may lag behind and still be given the leadership. */
const lagEntriesMax = 100

/** A Raft group that has a replica on this node. */
export interface Replica {
  readonly handle: RaftGroupHandle
  /** The nodes that hold a replica, preferred leader first. Empty means no preference. */
  readonly nodes: readonly NodeId[]
  /** The replica has not loaded all of its backlog, so any other would be a better leader. */
  readonly isLoading?: boolean
}

export interface LeadershipsOptions {
  readonly self: NodeId
  readonly aside: Pick<StandAside, 'isAside' | 'isUrgent'>
  readonly replicas: () => readonly Replica[]
  /** Whether a peer is alive and takes leaderships. */
  readonly isFit: (peer: NodeId) => boolean
  /** Whether a peer is alive, healthy and not drained, although it may be loading its backlog. */
  readonly isHealthy?: (peer: NodeId) => boolean
  /** This node is drained, stopping or migrating, so it should lead nothing. */
  readonly isDrained: () => boolean
  readonly load: Pick<LoadMeter, 'defers'>
}

export class Leaderships {
  private readonly options: LeadershipsOptions

  constructor(options: LeadershipsOptions) {
    this.options = options
  }

  /** The node is shedding its leaderships and should not receive any. */
  get isGivingWay(): boolean {
    return this.options.aside.isAside || this.options.isDrained()
  }

  backgroundJobs(): BackgroundJob[] {
    const { self, replicas, isFit } = this.options
    return [
      { name: 'campaign as the only voter', run: () => leadAlone(replicas()) },
      {
        name: 'shed leaderships',
        everyMs: giveWayIntervalMs,
        isEnabled: () => this.isGivingWay,
        run: () => this.shed(),
      },
      {
        name: 'shed the leaderships of loading replicas',
        everyMs: giveWayIntervalMs,
        run: () => void giveWay(self, this.listLoading(), isFit),
      },
      {
        name: 'balance leaders',
        everyMs: balanceIntervalMs,
        run: () => void balanceLeaders(self, this.listMovable(), isFit),
      },
    ]
  }

  private listLoading(): Replica[] {
    return this.options.replicas().filter(({ isLoading }) => isLoading === true)
  }

  /**
   * Transfers these leaderships before a stop, however far the best follower lags. A peer that
   * stands aside gets one only if no other can take it.
   */
  handOverAll(handles: readonly RaftGroupHandle[]): void {
    const { self, isFit } = this.options
    for (const handle of handles) {
      if (!handOver(handle, isFit, Infinity)) handOver(handle, (node) => node !== self, Infinity)
    }
  }

  private shed(): void {
    const { self, replicas, aside, isFit, isHealthy } = this.options
    const isUrgent = aside.isUrgent || this.options.isDrained()
    // A loading peer serves most queues, but a node with a grave symptom may serve none. A node
    // that is loading itself is no better than that peer.
    const acceptsLoading = aside.isUrgent || this.listLoading().length > 0
    for (const replica of isUrgent ? replicas() : this.listMovable()) {
      if (giveWay(self, [replica], isFit) > 0) continue
      if (acceptsLoading && isHealthy) giveWay(self, [replica], isHealthy)
    }
  }

  /** Returns the leaderships that may move without an urgent reason (NODE-6, NODE-8). */
  private listMovable(): readonly Replica[] {
    if (this.options.load.defers('handover')) return []
    return this.options.replicas().filter(({ handle }) => {
      if (!handle.isLeader) return false
      const { peers, lastIndex } = handle.status()
      return !peers.some(({ node, state, recentActive, match }) => {
        if (state === 'snapshot' && recentActive) return true
        // A replica is silent while it installs, so only its node shows whether it is alive.
        const catchUp = this.options.isFit(nodeOf(node)) ? handle.findCatchUp(node) : undefined
        return catchUp !== undefined && match < Math.max(catchUp.index, lastIndex - promotionLagMax)
      })
    })
  }
}

/**
 * A single voter need not wait for an election timeout. But its shard must first know decisions
 * such as a paused queue, so this applies only once the node is also the sole metadata leader and
 * has applied its whole log. With other voters, the election timeout leaves time to catch up.
 */
export function leadAlone(replicas: readonly Replica[]): void {
  // A candidate is waiting for its disk; another campaign would restart that wait.
  const waiting = replicas.filter(({ handle }) => {
    return handle.leader === 0 && handle.isOnlyVoter && handle.status().role === 'follower'
  })
  if (waiting.length === 0) return
  const directory = replicas.find(({ handle }) => handle.id === metadataGroupId)?.handle
  if (directory?.isLeader !== true || !directory.isOnlyVoter) return
  const { applied, lastIndex } = directory.status()
  if (applied === lastIndex) for (const { handle } of waiting) handle.campaign()
}

/** Transfers leaderships to their preferred leaders; returns how many. */
export function balanceLeaders(
  self: NodeId,
  replicas: readonly Replica[],
  isFit: (peer: NodeId) => boolean,
): number {
  const mayLead = (node: NodeId): boolean => node !== self && isFit(node)
  const handed = replicas.filter(({ handle, nodes }) =>
    handOver(handle, (node) => node === nodes[0] && mayLead(node)),
  )
  return handed.length
}

/** Transfers all leaderships to fit nodes; returns how many. */
export function giveWay(
  self: NodeId,
  replicas: readonly Replica[],
  isFit: (peer: NodeId) => boolean,
): number {
  const mayLead = (node: NodeId): boolean => node !== self && isFit(node)
  return replicas.filter(({ handle }) => handOver(handle, mayLead)).length
}

/** Transfers to the most up-to-date eligible voter, if it lags by at most `lagMax` entries. */
function handOver(
  handle: RaftGroupHandle,
  mayLead: (node: NodeId) => boolean,
  lagMax = lagEntriesMax,
): boolean {
  if (!handle.isLeader) return false
  const { peers, lastIndex } = handle.status()
  const candidates = peers.filter(
    ({ node, recentActive, learner }) => recentActive && !learner && mayLead(nodeOf(node)),
  )
  const match = Math.max(...candidates.map((peer) => peer.match))
  const best = candidates.filter((peer) => peer.match === match).sort((a, b) => a.node - b.node)
  // Shards go to equal candidates in turn, so that no single node has to catch up in all of them.
  const target = best[Math.max(0, handle.id - 1) % best.length]
  if (target === undefined || lastIndex - target.match > lagMax) return false
  handle.transferLeadership(target.node)
  return true
}
