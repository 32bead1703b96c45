// Detects the peers and the Raft group leaders that a node cannot reach. It emits an event at the
// start and the end of each outage, and decides whether the node can serve clients. It only
// observes: it sends no messages, and the cluster does not act on its findings.

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import { invitationOf, metadataGroupId, type Topology } from '#engine/cluster/metadata/topology'
import type { RaftGroupHandle } from '#raft/host'
import type { OutageEvent } from '../process/node-events.ts'

/** A shorter interruption, such as an election or a quick restart, does not count as an outage. */
export const outageAfterMs = 3_000
/**
 * A continuing outage is logged again at this interval, so that it is visible at the end of the
 * log.
 */
export const remindEveryMs = 60_000

export type RaftGroupView = Pick<RaftGroupHandle, 'leader' | 'voters'>

export interface OutageWatchOptions {
  readonly self: NodeId
  readonly topology: () => Topology
  /** Returns the cluster's nodes, with the addresses at which this node contacts them. */
  readonly peers: () => readonly { readonly node: NodeId; readonly address: string }[]
  readonly isAlive: (node: NodeId) => boolean
  /** Returns why the last ping of a node failed. */
  readonly failureOf: (node: NodeId) => string | undefined
  /** Returns this node's replica of a Raft group, or undefined if it has none. */
  readonly replicaOf: (raftGroup: RaftGroupId) => RaftGroupView | undefined
  readonly emit: (event: OutageEvent) => void
}

interface Outage {
  readonly sinceMs: number
  reportedMs: number | undefined
}

export class OutageWatch {
  private readonly options: OutageWatchOptions
  private readonly silentPeers = new Map<NodeId, Outage>()
  private leaderlessSinceMs = new Map<RaftGroupId, number>()
  /** The current outage of leaders, with the Raft groups that its last event named. */
  private reportedOutage: (Outage & { readonly groups: string }) | undefined
  /**
   * True if the node reaches the leaders of most Raft groups. Not all are required, because one
   * lost shard must not take every node out of service.
   */
  hasMajority = true

  constructor(watched: OutageWatchOptions) {
    this.options = watched
  }

  /** Checks for outages. It is called several times a second, with the monotonic time. */
  check(nowMs: number): void {
    this.checkPeers(nowMs)
    this.checkRaftGroups(nowMs)
  }

  private checkPeers(nowMs: number): void {
    const { self, peers, topology, isAlive, failureOf, emit } = this.options
    const expected = peers().filter(({ node }) => node !== self && !invitationOf(topology(), node))
    for (const peer of this.silentPeers.keys()) {
      if (!expected.some(({ node }) => node === peer)) this.silentPeers.delete(peer)
    }
    for (const { node: peer, address } of expected) {
      const outage = this.silentPeers.get(peer) ?? { sinceMs: nowMs, reportedMs: undefined }
      const seconds = elapsedSeconds(outage, nowMs)
      if (isAlive(peer)) {
        this.silentPeers.delete(peer)
        if (outage.reportedMs !== undefined) emit({ type: 'peerBack', peer, address, seconds })
        continue
      }
      this.silentPeers.set(peer, outage)
      if (!isDue(outage, nowMs)) continue
      outage.reportedMs = nowMs
      // gRPC appends "Resolution note:" to its message even when there is no note.
      const error = failureOf(peer)?.replace(/\s*Resolution note: $/, '') ?? 'no answer'
      emit({ type: 'peerLost', peer, address, seconds, error })
    }
  }

  private checkRaftGroups(nowMs: number): void {
    const { topology, emit } = this.options
    const all = Array.from(
      { length: topology().shards + 1 },
      (_, raftGroup) => raftGroup as RaftGroupId,
    )
    const leaderless = all.filter((raftGroup) => !this.isLed(raftGroup))
    this.leaderlessSinceMs = new Map(
      leaderless.map((raftGroup) => [raftGroup, this.leaderlessSinceMs.get(raftGroup) ?? nowMs]),
    )
    const lasting = [...this.leaderlessSinceMs].filter(([, ms]) => nowMs - ms >= outageAfterMs)
    const raftGroups = lasting.map(([raftGroup]) => raftGroup)
    this.hasMajority = 2 * raftGroups.length < all.length
    const { reportedOutage } = this
    if (raftGroups.length === 0) {
      this.reportedOutage = undefined
      if (reportedOutage !== undefined)
        emit({ type: 'leadersBack', seconds: elapsedSeconds(reportedOutage, nowMs) })
      return
    }
    // Limit the rate of events. Leaders are lost and elected one by one, and a line for each would
    // flood the log.
    const waitMs = reportedOutage?.groups === raftGroups.join() ? remindEveryMs : outageAfterMs
    if (nowMs - (reportedOutage?.reportedMs ?? Number.NEGATIVE_INFINITY) < waitMs) return
    const sinceMs = reportedOutage?.sinceMs ?? Math.min(...lasting.map(([, ms]) => ms))
    this.reportedOutage = { sinceMs, reportedMs: nowMs, groups: raftGroups.join() }
    emit({
      type: 'leadersLost',
      groups: raftGroups,
      seconds: elapsedSeconds(this.reportedOutage, nowMs),
    })
  }

  private isLed(raftGroup: RaftGroupId): boolean {
    const { self, topology, replicaOf, isAlive } = this.options
    const replica = replicaOf(raftGroup)
    if (replica !== undefined && replica.voters.length > 0) return hasLeader(replica, self, isAlive)
    if (raftGroup === metadataGroupId) return false
    // Without a local replica the node cannot see the leader, so it checks whether an election
    // could succeed.
    return isMajorityAlive((topology().placement[raftGroup - 1] ?? []) as NodeId[], isAlive)
  }
}

/**
 * Returns whether a Raft group has a working leader. It also checks that the nodes are alive,
 * because an idle Raft group sends no heartbeats and may not have noticed that they are gone.
 */
export function hasLeader(
  { leader, voters }: RaftGroupView,
  self: NodeId,
  isAlive: (node: NodeId) => boolean,
): boolean {
  if (leader === 0) return false
  return nodeOf(leader) === self ? isMajorityAlive(voters, isAlive) : isAlive(nodeOf(leader))
}

export function isMajorityAlive(
  members: readonly NodeId[],
  isAlive: (node: NodeId) => boolean,
): boolean {
  return 2 * members.filter((member) => isAlive(nodeOf(member))).length > members.length
}

function isDue({ sinceMs, reportedMs }: Outage, nowMs: number): boolean {
  return reportedMs === undefined
    ? nowMs - sinceMs >= outageAfterMs
    : nowMs - reportedMs >= remindEveryMs
}

const elapsedSeconds = ({ sinceMs }: Outage, nowMs: number): number =>
  Math.round((nowMs - sinceMs) / 1_000)
